"""The pages under Cluster, on four real nodes in two zones."""

from types import SimpleNamespace

from browser import key_of, run_script
from cluster import TOOL, Cluster
from outcome import run_test


def body(directory):
    with Cluster(directory / "cluster", nodes=4, drives_per_node=2, zones=2) as cluster:
        leader = cluster.leader()
        entry, victim = [name for name in cluster.nodes if name != leader][:2]
        node = cluster.nodes[entry]
        server = SimpleNamespace(admin_endpoint=node["admin_endpoint"], endpoint=node["endpoint"], directory=directory)
        run_script(
            server,
            "cluster_nodes",
            root=key_of(cluster.credentials()),
            tool=[str(TOOL), "--dir", str(cluster.directory)],
            victim={"name": cluster.number_of(victim), "process": victim},
            others=[name for name in cluster.nodes if name not in (entry, victim)],
        )


if __name__ == "__main__":
    run_test(body)
