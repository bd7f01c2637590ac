"""Compressed objects are the same through every gateway of a cluster, after a rebalance and with a node down."""

from cluster import Cluster
from disk_tenant import succeeds
from outcome import check, run_test, wait_until
from payload import access_log, stream

KIB, MIB = 1 << 10, 1 << 20
LOG = access_log(1, 6 * MIB)
OBJECTS = {"small": LOG[:60 * KIB], "mixed": LOG[:MIB] + stream(1, 9 * MIB) + LOG, **{f"log{i}": LOG[i:MIB] for i in range(12)}}


def check_objects(cluster, names, when):
    for name in names:
        s3 = cluster.s3(name)
        for key, data in OBJECTS.items():
            check(succeeds(s3.get("logs", key)).body == data, f"{when}: {key} differs through {name}")
            part = succeeds(s3.get("logs", key, {"range": f"bytes={len(data) // 3}-"})).body
            check(part == data[len(data) // 3:], f"{when}: a range of {key} differs through {name}")


def saved_bytes(cluster):
    return sum(item["savedBytes"] for item in cluster.admin_json("capacity")["compressed"])


def body(directory):
    with Cluster(directory / "cluster", nodes=4, drives_per_node=2) as cluster:
        cluster.wait_jobs()
        cluster.admin("compression", "set", "on")
        s3 = cluster.s3("n2")
        succeeds(s3.create_bucket("logs"))
        wait_until(lambda: s3.put("logs", "log0", OBJECTS["log0"]).ok and saved_bytes(cluster), 60, "n2 knows the setting")
        for key, data in OBJECTS.items():
            succeeds(s3.put("logs", key, data))
        saved = saved_bytes(cluster)
        check(saved > 12 * MIB, f"only {saved} bytes are saved")
        check_objects(cluster, ["n1", "n3"], "as written")

        before = {drive["id"] for drive in cluster.drives()}
        cluster.add()
        wait_until(lambda: any(drive["shards"] for drive in cluster.drives() if drive["id"] not in before), 120,
                   "shards move to the new node", step=0.3)
        cluster.wait_jobs()
        check(saved_bytes(cluster) == saved, "the rebalance changed the savings")
        cluster.kill("n3")
        check_objects(cluster, ["n5"], "after the rebalance, without n3")


if __name__ == "__main__":
    run_test(body)
