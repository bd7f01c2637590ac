"""The messages between nodes, and the wake-ups of their threads, that one small request causes in a cluster of six.

Heartbeats, timers and a busy machine add to the counts, so the least of several is compared with the limit.
"""

import contextlib
import re
import urllib.request
from pathlib import Path
from uuid import uuid4

from cluster import Cluster
from health import wait_settled
from outcome import check, run_test, say
from payload import stream

ATTEMPTS, REQUESTS = 150, 4
FOLLOWER, NO_REPLICA = "a follower", "a node without a replica"
SMALL, SHARDED = stream(1, 1024), stream(2, 65536)
# The request, and its most messages and wake-ups at a follower and at a node without a replica of the metadata.
CASES = {
    "GET 1 KiB": (lambda s3: s3.get("box", "small"), (2, 7), (6, 19)),
    "PUT 1 KiB": (lambda s3: s3.put("box", uuid4().hex, SMALL), (6, 27), (10, 39)),
    "GET 64 KiB": (lambda s3: s3.get("box", "sharded"), (6, 15), (10, 25)),
    "PUT 64 KiB": (lambda s3: s3.put("box", uuid4().hex, SHARDED), (11, 44), (15, 53)),
}


def messages(cluster):
    total = 0
    for node in cluster.nodes.values():
        with urllib.request.urlopen(node["admin_endpoint"] + "/metrics", timeout=30) as page:
            total += sum(map(int, re.findall(r"^gabion_rpc_served_total\S* (\d+)$", page.read().decode(), re.M)))
    return total


def wake_ups(cluster):
    """Of the request threads and the committer. Those of the drives' threads depend on the file system."""
    total = 0
    for node in cluster.nodes.values():
        for status in Path(f"/proc/{node['pid']}/task").glob("*/status"):
            with contextlib.suppress(OSError):
                if found := re.match(r"Name:\s*(?:io0|commit)\n.*\nvoluntary_ctxt_switches:\s*(\d+)", status.read_text(), re.S):
                    total += int(found[1])
    return total


def client_at(cluster, role):
    """Of a node with this role in the metadata."""
    members = cluster.admin_json("raft", "status")["items"][0]["members"]
    roles = {member["node"]: "the leader" if member["leader"] else FOLLOWER for member in members}
    return cluster.s3(next(name for name in cluster.nodes if roles.get(name, NO_REPLICA) == role))


def least(count, cluster, role, request, limit):
    """For one request, rounded down."""
    found = float("inf")
    for attempt in range(ATTEMPTS):
        if attempt % 20 == 0:  # on a busy machine, the leader may change
            s3 = client_at(cluster, role)
        before = count(cluster)
        for _ in range(REQUESTS):
            check(request(s3).ok, "a request failed")
        found = min(found, (count(cluster) - before) // REQUESTS)
        if found <= limit:
            break
    return found


def body(directory):
    with Cluster(directory / "cluster", nodes=6, drives_per_node=1, settings=["threads=1"]) as cluster:
        wait_settled(cluster, seconds=90)
        cluster.admin("class", "set", "STANDARD", "4+2", "--yes")
        cluster.wait_jobs()
        s3 = cluster.s3()
        check(s3.create_bucket("box").ok, "the bucket")
        check(s3.put("box", "small", SMALL).ok and s3.put("box", "sharded", SHARDED).ok, "the objects")
        for name, (request, *limits) in CASES.items():
            for role, (most_messages, most_wake_ups) in zip((FOLLOWER, NO_REPLICA), limits):
                counts = [least(count, cluster, role, request, limit)
                          for count, limit in ((messages, most_messages), (wake_ups, most_wake_ups))]
                found = f"{name} at {role}: {counts[0]} messages and {counts[1]} wake-ups"
                say(found)
                check(counts[0] <= most_messages and counts[1] <= most_wake_ups, found)


if __name__ == "__main__":
    run_test(body)
