"""Nodes with some of the roles each, and one that is lost for good: the first one, which holds metadata as well. It is given up,
another takes its place among the metadata's members, a fresh node joins, and another member may go."""

import json
from pathlib import Path

from cluster import Cluster, check_cluster, fill, filled
from health import wait_settled
from load import KIB, MIB
from outcome import check, check_equal, run_test, say, wait_until

BUCKET = "data"
ROLES = {"n1": ["gateway", "metadata", "chunkserver"], "n2": ["metadata"], "n3": ["gateway", "metadata"],
         "n4": ["metadata", "chunkserver"], "n5": ["chunkserver"], "n6": ["gateway"], "n7": ["gateway", "chunkserver"]}


class Gateways(Cluster):
    """Clients of nodes that are gateways."""

    gone = set()

    def gateways(self):
        return [name for name in self.nodes if name not in self.gone and "gateway" in ROLES.get(name, ["gateway"])]

    def s3(self, name=None, **options):
        return super().s3(name, **options) if name else super().s3(only=self.gateways(), **options)


def members(cluster):
    groups = cluster.admin_json("raft", "status")["items"]
    return [{m["node"] for m in group["members"] if m["role"] == "voter"} for group in groups]


def lose(cluster, name):
    """The node is gone with all its drives."""
    number = cluster.number_of(name)
    cluster.admin("node", "give-up", number, "--yes", code=5)  # it is up
    cluster.kill(name)
    cluster.gone.add(name)
    for drive in (1, 2):
        cluster.tool("wipe-drive", name, drive)
    wait_until(lambda: cluster.admin("node", "give-up", number, "--yes", "--wait=120", code=None, timeout=180).returncode == 0, 60,
               "the lost node is given up", step=0.5)
    wait_settled(cluster, healthy=False)
    spare = cluster.number_of("n4")
    wait_until(lambda: all(spare in group and number not in group for group in members(cluster)), 60,
               "another node takes its place in the metadata", step=0.3)
    cluster.admin("node", "remove", number, "--yes")


def change_roles(cluster):
    """What a node cannot become is refused when it starts, and told."""
    config = Path(cluster.nodes["n6"]["config"])
    before = config.read_text()
    cluster.kill("n6", signal="TERM")
    config.write_text(before.replace('["gateway"]', '["gateway", "metadata"]'))
    refused = cluster.tool("start", "n6", code=1)
    check("joined without the role metadata" in refused.stderr, f"it does not say why: {refused.stderr}")
    config.write_text(before)
    cluster.start("n6")


def body(directory):
    settings = [f"{name}:cluster.roles={json.dumps(roles)}" for name, roles in ROLES.items()]
    with Gateways(directory / "cluster", nodes=len(ROLES), settings=settings) as cluster:
        for item in cluster.admin_json("node", "ls")["items"]:
            name = cluster.name_at(item["address"])
            check_equal(sorted(item["roles"]), sorted(ROLES[name]), f"the roles of {name}")
            check_equal(item["drives"], 2 if "chunkserver" in ROLES[name] else 0, f"drives of {name} that take data")
        ledger = filled(cluster, directory, BUCKET, (300, 200 * KIB, 1 * MIB), count=4)
        check_cluster(cluster, ledger, "with few roles each", names=cluster.gateways())
        change_roles(cluster)
        lose(cluster, "n1")
        check_cluster(cluster, ledger, "with the first node lost", names=cluster.gateways())
        fresh = cluster.add()
        wait_settled(cluster, healthy=False)
        cluster.kill("n2")
        fill(cluster, ledger, "later", (20 * KIB,), count=2)
        check_cluster(cluster, ledger, f"with {fresh} added and a member of the metadata gone", names=cluster.gateways())
        say("nodes have the roles that they were given")


if __name__ == "__main__":
    run_test(body)
