"""STANDARD widens only for drives that work: replacing lost nodes keeps the class, and a node that was down at a join counts once it
is back."""

import subprocess

from cluster import Cluster, check_cluster, fill, filled
from health import wait_settled
from load import KIB
from outcome import check_equal, run_test, wait_until
from server import binary

SIZES = (200 * KIB,)
METADATA = [f'n{number}:cluster.roles=["metadata","chunkserver","gateway"]' for number in range(4, 8)]


def status(cluster):
    return cluster.admin_json("cluster", "status")


def replace(cluster, *lost):
    for _ in lost:
        cluster.add(1)
    check_equal(status(cluster)["storageClass"], "1+1", "the class after the replacements have joined")
    for name in lost:
        cluster.forget(name)
        wait_until(lambda name=name: cluster.admin("node", "give-up", name, "--yes", code=None).returncode == 0, 30,
                   f"{name} is given up", step=0.5)
    cluster.wait_jobs()
    for name in lost:
        wait_until(lambda name=name: cluster.admin("node", "remove", name, "--yes", code=None).returncode == 0, 30,
                   f"{name} is removed", step=0.5)
    wait_settled(cluster)
    check_equal(status(cluster)["storageClass"], "1+1", "the class without the lost nodes")


def one_node_lost(directory):
    with Cluster(directory / "cluster", nodes=3, drives_per_node=1, settings=METADATA) as cluster:
        ledger = filled(cluster, directory, "data", SIZES, count=4)
        wait_settled(cluster)
        cluster.kill("n2")  # the leader still takes it for up during the join
        replace(cluster, "n2")

        cluster.kill("n3")
        fill(cluster, ledger, "degraded", SIZES, count=4)
        cluster.add(1)
        check_equal(status(cluster)["storageClass"], "1+1", "the class with three of four nodes up")
        cluster.start("n3")
        wait_until(lambda: status(cluster)["storageClass"] == "2+1", 30, "the class widens when the node is back", step=0.3)
        wait_settled(cluster)
        check_cluster(cluster, ledger, "after the widening")


def quorum_lost(directory):
    with Cluster(directory / "cluster", nodes=3, drives_per_node=1, settings=METADATA) as cluster:
        wait_settled(cluster)
        cluster.admin("class", "set", "STANDARD_IA", "1+2", "--yes", "--wait")
        cluster.admin("class", "default", "STANDARD_IA", "--tenant", "default")
        wait_settled(cluster)
        ledger = filled(cluster, directory, "data", SIZES, count=4)
        wait_settled(cluster)
        cluster.kill("n1", "n2", "n3")
        subprocess.run([binary(), "recover-metadata", "--config", cluster.nodes["n1"]["config"], "--lost", "n2,n3", "--yes"],
                       capture_output=True, timeout=120, check=True)
        cluster.start("n1")
        replace(cluster, "n2", "n3")
        check_cluster(cluster, ledger, "after the recovery")


def body(directory):
    for case in (one_node_lost, quorum_lost):
        (directory / case.__name__).mkdir()
        case(directory / case.__name__)


if __name__ == "__main__":
    run_test(body)
