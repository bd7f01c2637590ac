"""The ring of a running cluster gets more partitions, and then a node, while clients read and write through every gateway."""

from cluster import Cluster, ClusterLoad, check_cluster, filled
from outcome import check, run_test

BUCKET = "growth"
USAGE = 2


def ring_of(cluster):
    return cluster.admin_json("ring", "show")


def main(directory):
    with Cluster(directory / "cluster", nodes=3, drives_per_node=3) as cluster:
        ledger = filled(cluster, directory, BUCKET, [200_000], 40)
        cluster.wait_jobs()
        before = ring_of(cluster)
        check(before["partitions"] == 1024, f"a small cluster has {before['partitions']} partitions")
        for wrong in (3000, 512, 32768):
            refused = cluster.admin("ring", "rebalance", "--partitions", wrong, "--yes", code=USAGE)
            check("power of two from 1024" in refused.stderr, f"--partitions {wrong}: {refused.stderr}")
        load = ClusterLoad(cluster, ledger, BUCKET, rest=0.05)
        load.start()
        try:
            cluster.admin("repair", "pause")
            cluster.admin("ring", "rebalance", "--partitions", 4096, "--yes")
            cluster.add()
            during = ring_of(cluster)
            check(during["partitions"] == 4096 and during["previousEpochs"], f"the ring is {during}")
            for name in cluster.nodes:
                for number in range(40):
                    answer = cluster.s3(name).get(BUCKET, f"seed/200000-{number}")
                    check(answer.status == 200, f"{name} answers {answer.status} before any shard has moved")
            cluster.admin("repair", "resume")
            cluster.wait_jobs()
        finally:
            load.stop()
        ledger.quiesce(0)
        after = ring_of(cluster)
        check(after["partitions"] == 4096 and not after["previousEpochs"], f"the ring is {after}")
        check_cluster(cluster, ledger, "after the ring has grown")


run_test(main)
