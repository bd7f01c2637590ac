"""What it costs that the metadata is replicated: 1 KiB PUT through the node that leads, with one member of the metadata and with
three, alone and from many connections at once. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/cluster/replication.py

Objects of that size are in the metadata, so each PUT is a command to commit and nothing else. From one connection every command
is a commit of its own, from many those that wait share one. All nodes and the clients share this machine."""

import argparse
import json
import os
import subprocess
import urllib.request

from cluster import Cluster
from outcome import check, run_test, say
from server import binary


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=10, help="each measurement takes")
    parser.add_argument("--connections", type=int, default=64)
    return parser.parse_args()


def metadata_counters(node):
    """Commands and commits so far, of this node's members."""
    with urllib.request.urlopen(node["admin_endpoint"] + "/metrics", timeout=10) as answer:
        samples = dict(line.rsplit(" ", 1) for line in answer.read().decode().splitlines() if not line.startswith("#"))
    return tuple(float(samples[f"gabion_metadata_{name}_total"]) for name in ("commands", "rounds"))


def put(cluster, connections, seconds):
    credentials, node = cluster.credentials(), cluster.nodes[cluster.leader()]
    environment = {**os.environ, "AWS_ACCESS_KEY_ID": credentials.access_key, "AWS_SECRET_ACCESS_KEY": credentials.secret_key}
    before = metadata_counters(node)
    done = subprocess.run([binary(), "bench", "--op", "put", "--endpoint", node["endpoint"], "--size", "1KiB", "--concurrency",
                           str(connections), "--duration", f"{seconds}s", "--json"], env=environment, capture_output=True,
                          text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
    result = json.loads(done.stdout)
    latency = next(iter(result["operations"].values()))["latency_ms"]
    commands, commits = (after - b for after, b in zip(metadata_counters(node), before))
    say(f"  {connections:3} connections: {result['operations_per_second']:6.0f} PUT/s, p50 {latency['p50']:.2f} ms, "
        f"p99 {latency['p99']:.2f} ms; {commits * result['operations_per_second'] / commands:.0f} commits/s of "
        f"{commands / commits:.1f} commands")


def body(directory):
    options = parse()
    alone = [f'n{node}:cluster.roles=["gateway","chunkserver"]' for node in (2, 3)]
    for members, settings in ((1, alone), (3, [])):
        with Cluster(directory / f"members{members}", nodes=3, settings=settings) as cluster:
            check(len(cluster.admin_json("raft", "status")["items"][0]["members"]) == members, "the members of the metadata")
            say(f"metadata on {members} of 3 nodes")
            for connections in (1, options.connections):
                put(cluster, connections, options.seconds)


if __name__ == "__main__":
    run_test(body)
