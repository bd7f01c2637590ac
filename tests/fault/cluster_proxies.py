"""A leader that is cut off from the others, one that they hear and that hears nobody, and another node that hears nobody, under load:
the others go on, nobody is told what is out of date, nothing acknowledged is lost. Through proxies between the nodes, which work
where no network namespaces can be made and can part nodes one way."""

import time

from cluster import Cluster, ClusterLoad, check_cluster, filled
from cluster_faults import APART, no_stale_answers
from load import KIB
from outcome import check, run_test, say
from server import pause

BUCKET = "data"
SIZES = (300, 20 * KIB, 200 * KIB)
CUT_SECONDS = 8


def body(directory):
    with Cluster(directory / "cluster", nodes=4, proxies=True) as cluster:
        ledger = filled(cluster, directory, BUCKET, SIZES, count=2)
        check(cluster.s3().create_bucket(APART).ok, "the bucket cannot be made")
        load = ClusterLoad(cluster, ledger, BUCKET, workers=4, sizes=SIZES, seed=7).start()
        for what, deaf in (("leader cut off", False), ("leader deaf", True), ("another deaf", True)):
            victim = cluster.leader() if "leader" in what else "n4"
            began, acknowledged = time.monotonic(), ledger.acks
            cluster.partition(victim, one_way=deaf)
            if not deaf:
                no_stale_answers(cluster, victim)
            pause(max(0.0, began + CUT_SECONDS - time.monotonic()))
            check(ledger.acks > acknowledged, f"{what}: nothing was acknowledged")
            say(f"{what} ({victim}): the longest that a client went without a success: {load.longest_gap(began):.1f} s")
            cluster.heal()
            cluster.wait_up()
        load.stop()
        ledger.quiesce()
        check_cluster(cluster, ledger, "after the partitions")


if __name__ == "__main__":
    run_test(body)
