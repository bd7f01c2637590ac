"""One fault after the other in a cluster of six under mixed load: kill -9 of the node that leads, of a whole zone, of all; a leader
and another node that stand still (SIGSTOP); a leader that is cut off while clients still reach it, then two nodes that only reach
each other; drives that are wiped and replaced; a node whose drives are full. Clients get nothing but errors for trying again, each
goes on within five seconds, and in the end every acknowledged object is read back byte for byte through every gateway. What this
machine cannot do (network namespaces, small file systems) is left out, and said. GABION_CLUSTER_ROUNDS kills more leaders."""

import time
from pathlib import Path

import payload
from cluster import Cluster, ClusterLoad, check_cluster, filled
from faults import can_partition
from health import wait_settled
from ledger import judge
from load import KIB, MIB
from outcome import can_mount, check, run_test, say, wait_until
from rounds import how_many
from s3 import Unknown
from server import pause

BUCKET, APART = "data", "apart"
SIZES = (300, 20 * KIB, 200 * KIB, 1 * MIB)
GAP_SECONDS = 5
FAULT_SECONDS = 7
DRIVE_MIB = 800
REST_SECONDS = 0.1  # of a client, who on a fast machine would fill such drives by himself


class Faults:
    def __init__(self, cluster, ledger, load):
        self.cluster, self.ledger, self.load = cluster, ledger, load
        self.gaps = {}

    def during(self, what, end, limit=None):
        """Waits until a client had time to be without service for too long, ends the fault, and notes how long one was."""
        def ending():
            pause(max(0.0, self.began + FAULT_SECONDS - time.monotonic()))
            self.gaps[what] = self.load.longest_gap(self.began)
            check(self.ledger.acks > self.acknowledged, f"{what}: nothing was acknowledged")
            check(limit is None or self.gaps[what] <= limit, f"{what}: a client went for {self.gaps[what]:.1f} s without a success")
            end()
            self.cluster.wait_up()
        self.began, self.acknowledged = time.monotonic(), self.ledger.acks
        return ending

    # Processes.

    def kill(self, what, gone):
        end = self.during(what, lambda: self.cluster.start(*gone), GAP_SECONDS)
        self.cluster.kill(*gone)
        self.read_seeds(gone)
        end()

    def read_seeds(self, gone):
        """No read fails, through whichever gateway that is left."""
        clients = [self.cluster.s3(name) for name in self.cluster.nodes if name not in gone]
        for number, (bucket, key) in enumerate(k for k in self.ledger.keys() if k[1].startswith("seed/")):
            answer = clients[number % len(clients)].get(bucket, key)
            problem = judge(self.ledger, bucket, key, answer.status, answer.body)
            check(not problem, f"without {' and '.join(gone)}: {problem}")

    def stop(self, what, victim):
        end = self.during(what, lambda: self.cluster.resume(victim))
        self.cluster.pause(victim)
        end()

    def kill_all(self):
        self.cluster.kill(*self.cluster.nodes)
        self.cluster.start(*self.cluster.nodes)
        self.cluster.wait_up()

    # The network.

    def part(self, what, victims):
        end = self.during(what, self.cluster.heal)
        self.cluster.partition(*victims)
        if len(victims) == 1:
            no_stale_answers(self.cluster, victims[0])
        end()

    # Drives.

    def drive(self, name):
        return next(d for d in self.cluster.drives() if d["name"] == name)

    def wipe(self, node, number):
        """A new drive takes the place of one that was wiped, at its path. With a restart behind it the next loss leaves a copy of
        what only the first drive's successor has."""
        victim = f"{self.cluster.number_of(node)}/drive{number}"
        before = self.drive(victim)["id"]
        self.cluster.tool("wipe-drive", node, str(number))
        wait_until(lambda: self.drive(victim)["state"] == "down", 30, "the wiped drive is seen down", step=0.3)
        self.cluster.admin("drive", "replace", victim, "--with", self.cluster.nodes[node]["drives"][number - 1], "--yes",
                           "--wait=120", timeout=180)
        self.cluster.kill(node, signal="TERM")
        self.cluster.start(node)
        self.cluster.wait_up()
        wait_until(lambda: self.drive(victim)["state"] == "up" and self.drive(victim)["shards"] > 0, 30,
                   f"the new {victim} is up and holds something", step=0.3)
        check(self.drive(victim)["id"] != before, "the drive in its place has the name of the lost one")

    def fill(self, node):
        drives = self.cluster.nodes[node]["drives"]
        end = self.during("full drives", lambda: [(Path(drive) / "ballast").unlink() for drive in drives])
        for drive in drives:
            fill_up(drive)
        end()


def put_until_taken(client, key, number):
    data = payload.make(99, number, APART, key, 500, number)
    for _ in range(20):
        try:
            if client.put(APART, key, data).ok:
                return
        except Unknown:
            pass
        time.sleep(0.5)
    check(False, "the majority takes no writes")


def no_stale_answers(cluster, leader):
    """Writes through the majority, reads through the one that is cut off."""
    others = [name for name in cluster.nodes if name != leader]
    majority, isolated = cluster.s3(only=others, timeout=10), cluster.s3(leader, timeout=2)
    refused = 0
    for number in range(1, 5):
        put_until_taken(majority, "fresh", number)
        try:
            answer = isolated.get(APART, "fresh")
        except Unknown:
            refused += 1
            continue
        if answer.status == 200:
            check(payload.parse(answer.body).op == number, f"the isolated leader told operation {payload.parse(answer.body).op}, "
                                                           f"{number} was acknowledged before")
        else:
            check(answer.status in (500, 503), f"the isolated leader answered {answer}")
            refused += 1
    say(f"the isolated leader refused {refused} of 4 reads and told nothing out of date")


def fill_up(drive):
    """Writes until nothing fits."""
    with open(Path(drive) / "ballast", "ab", buffering=0) as file:
        for piece in (1 << 20, 1 << 12, 1):
            try:
                while True:
                    file.write(bytes(piece))
            except OSError:
                continue


def body(directory):
    small = can_mount(directory)
    with Cluster(directory / "cluster", nodes=6, zones=3, partitions=can_partition(), drive_mib=DRIVE_MIB if small else 0,
                 settings=["background.gc_grace=30"]) as cluster:
        ledger = filled(cluster, directory, BUCKET, SIZES, count=2)
        check(cluster.s3().create_bucket(APART).ok, "the bucket cannot be made")
        load = ClusterLoad(cluster, ledger, BUCKET, REST_SECONDS, workers=4, keys_per_worker=8, sizes=SIZES, multipart=True,
                           seed=5).start()
        faults = Faults(cluster, ledger, load)
        for _ in range(how_many("GABION_CLUSTER_ROUNDS", 1)):
            faults.kill("leader killed", [cluster.leader()])
        first = int(cluster.leader().removeprefix("n"))
        faults.kill("a zone killed", [f"n{first}", f"n{first + 3}"])
        faults.stop("leader stopped", cluster.leader())
        faults.stop("another stopped", "n6")
        if cluster.partitions:
            faults.part("leader cut off", [cluster.leader()])
            faults.part("two cut off", ["n5", "n6"])
        for number in (2, 1):
            faults.wipe("n5", number)
        if small:
            faults.fill("n6")
        faults.kill_all()
        pause(1)
        load.stop()
        say("the longest that a client went without a success: " + ", ".join(f"{k} {v:.1f} s" for k, v in faults.gaps.items()))
        wait_settled(cluster, healthy=False)
        ledger.quiesce()
        check(ledger.acks > 200, f"only {ledger.acks} acknowledged operations prove little")
        check_cluster(cluster, ledger, "after all faults")
        cluster.kill("n6")
        check_cluster(cluster, ledger, "with a node gone", names=[n for n in cluster.nodes if n != "n6"])


if __name__ == "__main__":
    run_test(body)
