"""Histories of concurrent PUT, conditional PUT, GET, DELETE and LIST through all gateways are linearizable while the ring changes:
a node and drives are added, others drained and taken back, so that blocks are on their way all the time. Meanwhile leaders are
killed, and the clocks of two nodes are an hour off, one fast and one slow: their gateways serve as all do, the cluster says which
clocks are wrong, and nothing expires before its time. GABION_LINEAR_SECONDS and GABION_LINEAR_SEED ask for more."""

import random
import time
from pathlib import Path

from cluster import Cluster
from cluster_linear import BUCKET, check_linearizable, clients_at_work
from histories import selftest
from lossy import tool
from outcome import check, check_equal, run_test, say, wait_until
from rounds import how_many
from server import pause

SIZES = (300, 20_000, 200_000)
WRONG = {"n3": 3600, "n5": -3600}  # seconds; most are right at every step while the nodes join
KEEPING = 6  # buckets whose objects expire within half an hour; a node looks after some of them
RULES = (b"<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter/><Expiration><Days>1</Days></Expiration></Rule>"
         b"</LifecycleConfiguration>")


class Changes:
    """Changes of the layout, one after the other, as far as they are not refused."""

    def __init__(self, cluster, rng):
        self.cluster, self.rng, self.done = cluster, rng, []

    def run(self, end):
        steps = [self.add_node, self.add_drive, self.drain_drive, self.drain_node, self.undrain_node]
        while time.monotonic() < end - 5:
            step = steps.pop(0)
            if step():
                self.done.append(step.__name__)
            steps.append(self.drain_drive if step in (self.add_node, self.add_drive) else step)
            pause(self.rng.uniform(0.5, 2))

    def admin(self, *arguments):
        return self.cluster.admin(*arguments, "--yes", code=None).returncode == 0

    def add_node(self):
        done = self.cluster.tool("add", code=None)
        if done.returncode == 0:
            self.cluster.describe(done.stdout)
        return done.returncode == 0

    def add_drive(self):
        path = Path(self.cluster.nodes["n3"]["drives"][0]).parent / f"more{len(self.done)}"
        path.mkdir(exist_ok=True)
        return self.admin("drive", "add", "n3", path)

    def drain_drive(self):
        number = self.rng.randint(1, 2)
        return self.admin("drive", "drain", f"n1/drive{number}") and self.admin("drive", "undrain", f"n1/drive{number}")

    def drain_node(self):
        return self.admin("node", "drain", "n5")

    def undrain_node(self):
        return self.admin("node", "undrain", "n5")


def kill_leaders(cluster, rng, end):
    count = 0
    while time.monotonic() < end - 6:
        pause(rng.uniform(2, 5))
        victim = cluster.leader()
        cluster.kill(victim)
        pause(rng.uniform(0.2, 2))
        cluster.start(victim)
        count += 1
    return count


def keep_some(cluster):
    """Objects that a node would remove which goes by a clock that is an hour fast."""
    for number in range(KEEPING):
        client = cluster.s3(list(cluster.nodes)[number % len(cluster.nodes)])
        check(client.create_bucket(f"kept{number}").ok and client.put(f"kept{number}", "object", b"x").ok, "an object that expires")
        answer = client.request("PUT", f"/kept{number}", query=[("lifecycle", "")], body=RULES)
        check(answer.ok, f"lifecycle rules: {answer}")


def wrong_clocks(cluster):
    status = cluster.admin("--json", "cluster", "status", code=None)
    return status.stdout.count("CLOCK_WRONG") if status.returncode == 0 else 0


def body(directory):
    selftest()
    library, seconds = tool("libclockshift.so"), how_many("GABION_LINEAR_SECONDS", 35)
    environment = [f"{node}:{text}" for node, shift in WRONG.items() for text in (f"LD_PRELOAD={library}", f"CLOCK_SHIFT={shift}")]
    settings = ["lifecycle.day_seconds=900", "lifecycle.interval=1", "background.gc_grace=1"]
    with Cluster(directory / "cluster", nodes=5, settings=settings, environment=environment) as cluster:
        wait_until(lambda: wrong_clocks(cluster) == len(WRONG), 10, "the cluster says whose clocks are wrong", step=0.3)
        keep_some(cluster)
        check(cluster.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
        end = time.monotonic() + seconds
        rng = random.Random(how_many("GABION_LINEAR_SEED", 7))
        changes = Changes(cluster, random.Random(rng.random()))
        with clients_at_work(cluster, end, changes.run, sizes=SIZES) as histories:
            kills = kill_leaders(cluster, rng, end)
        total = check_linearizable(histories, directory)
        check(len(changes.done) > 2, f"the changes {changes.done} prove little")
        cluster.wait_up()
        for number in range(KEEPING):
            check_equal(cluster.s3().get(f"kept{number}", "object").status, 200, "an object that does not expire yet")
        say(f"{total} operations ({histories.operations}) over {kills} leaders killed and {len(changes.done)} changes of the layout "
            f"({', '.join(changes.done)}) are linearizable")


if __name__ == "__main__":
    run_test(body)
