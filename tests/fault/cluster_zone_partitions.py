"""Twelve nodes in three zones, in network namespaces. Each zone is cut off in turn; then one hears nothing, one cannot be called,
and one loses large packets. Each time, health names that zone's nodes and no others, and the other zones read every object and
write new ones. The history of clients that use all gateways meanwhile is linearizable."""

import json
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, check_cluster, filled, read_patiently
from cluster_linear import BUCKET, Worker, check_linearizable
from faults import can_partition
from health import codes, wait_settled
from histories import Histories
from ledger import judge
from load import KIB, perform
from outcome import SKIPPED, check, need, run_test, say, wait_until

ZONES, NODES = 3, 12
STORED = "stored"
SIZES = (300, 20 * KIB, 400 * KIB)
NAMED_SECONDS = 30


def work_until(stop, worker):
    while not stop.wait(0.2):
        worker.run(time.monotonic() + 0.02)


def wait_counted_down(cluster, zone, rest, code):
    def counted():
        status = cluster.cluster_status(rest[0])
        if status is None or code not in codes(status) or status["nodesUp"] != len(rest):
            return False
        done = cluster.admin("--json", "node", "ls", code=None, via=rest[0])
        return done.returncode == 0 and all((cluster.name_at(node["address"]) in zone) == (node["state"] == "down")
                                            for node in json.loads(done.stdout)["items"])
    began = time.monotonic()
    wait_until(counted, NAMED_SECONDS, f"{code}, and exactly {zone} are down", step=0.5)
    say(f"{code} after {time.monotonic() - began:.0f} s")


def check_service(cluster, ledger, names, when):
    clients = [cluster.s3(name) for name in names]
    for number, client in enumerate(clients):
        for size in SIZES:
            key = f"{when}/{number}-{size}".replace(" ", "-")
            perform(ledger, client, "put", STORED, key, size=size)
            check(ledger.certain(STORED, key)[1] is not None, f"{when}: {names[number]} did not store {size} bytes")
    for number, (bucket, key) in enumerate(ledger.keys()):
        answer = read_patiently([clients[number % len(clients)]], bucket, key)
        problem = judge(ledger, bucket, key, answer.status, answer.body) if answer else f"no answer for {key}"
        check(not problem, f"{when}: {problem}")


def strike_zones(cluster, ledger):
    kinds = {"cut off": (lambda zone, _: cluster.partition(*zone), "NODE_DOWN"),
             "deaf": (lambda zone, _: cluster.partition(*zone, one_way=True), "NODE_DOWN"),
             "behind a firewall": (lambda zone, rest: cluster.block(rest, zone), "NODE_UNREACHABLE"),
             "without large packets": (lambda zone, rest: cluster.block(rest, zone, larger_than=1400), "NODE_UNREACHABLE")}
    for number, kind in enumerate(["cut off"] * (ZONES - 1) + list(kinds)):
        zone = list(cluster.nodes)[number % ZONES::ZONES]
        rest = [name for name in cluster.nodes if name not in zone]
        when = f"zone-{number % ZONES + 1} {kind}"
        say(when)
        fault, code = kinds[kind]
        fault(zone, rest)
        wait_counted_down(cluster, zone, rest, code)
        check_service(cluster, ledger, rest, when)
        check("NOT ok" in cluster.admin("node", "ok-to-stop", *rest[:2], code=None, via=rest[0]).stdout, f"{when}: more may stop")
        cluster.heal()
        cluster.wait_up()
        wait_settled(cluster)


def body(directory):
    need("nft")
    if not can_partition():
        sys.exit(SKIPPED)
    with Cluster(directory / "cluster", nodes=NODES, drives_per_node=1, zones=ZONES, partitions=True) as cluster:
        wait_settled(cluster)
        ledger = filled(cluster, directory, STORED, SIZES, count=15)
        check(cluster.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
        wait_settled(cluster)
        histories, stop = Histories(), threading.Event()
        with ThreadPoolExecutor(6) as threads:
            clients = [threads.submit(work_until, stop, Worker(cluster, histories, number, SIZES)) for number in range(6)]
            try:
                strike_zones(cluster, ledger)
            finally:
                stop.set()
        for client in clients:
            client.result()
        say(f"{check_linearizable(histories, directory)} operations are linearizable")
        check_cluster(cluster, ledger, "after the partitions")


if __name__ == "__main__":
    run_test(body)
