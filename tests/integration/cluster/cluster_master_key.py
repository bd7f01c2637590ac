"""The master key of a cluster is replaced while it serves: the change waits for a node that is away, which gets the new key from the
others when it is back; every request succeeds, and afterwards nodes start, and others join, with the new key alone."""

from pathlib import Path

from cluster import Cluster
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from stolen import Owner

DATA = stream(1, 300_000)


def state(cluster, asked):
    return cluster.admin_json("cluster", "master-key", via=asked)


def kept_keys(cluster, name):
    """What the drives of the node have of master keys."""
    drives = cluster.nodes[name]["drives"]
    found = {Owner(drives).master_keys(drive) for drive in drives if (Path(drive) / "master.key").exists()}
    check(len(found) == 1, f"{name} has {len(found)} different copies of its keys")
    return found.pop()


def body(directory):
    with Cluster(directory / "cluster", nodes=3) as cluster:
        client = cluster.s3()
        check(client.create_bucket("data").ok and client.put("data", "old", DATA).ok, "an object")
        old = kept_keys(cluster, "n1")
        away = next(name for name in cluster.nodes if name != cluster.leader())
        asked = next(name for name in cluster.nodes if name != away)
        cluster.kill(away)
        cluster.admin("cluster", "rotate-master-key", via=asked)
        cluster.admin("cluster", "rotate-master-key", via=asked, code=6)
        wait_until(lambda: state(cluster, asked)["waitsFor"] == [cluster.number_of(away)], 30, "the change waits for who is away",
                   step=0.3)
        listed = cluster.admin_json("job", "ls", via=asked)["services"]
        check([job["name"] for job in listed] == ["master-key"], f"the list of jobs has {listed}")
        check(cluster.s3(asked).get("data", "old").body == DATA, "the object is another one during the change")
        cluster.start(away)
        wait_until(lambda: not state(cluster, asked)["changing"], 60, "the change is over", step=0.3)
        keys = {kept_keys(cluster, name) for name in cluster.nodes}
        check_equal(len(keys), 1, "the nodes' master keys")
        check(old not in keys.pop(), "the old master key is still on a drive")
        cluster.kill(*cluster.nodes)
        cluster.start(*cluster.nodes)
        cluster.wait_up()
        cluster.add()
        cluster.wait_up()
        for name in cluster.nodes:
            check(cluster.s3(name).get("data", "old").body == DATA, f"{name} gives another object after the change")
    say("the master key was replaced")


if __name__ == "__main__":
    run_test(body)
