"""How many round trips between nodes a request takes, at the leader of the metadata and at another node."""

import hashlib
import json

from disk_api import DiskApi
from lockstep import LockstepTrio
from outcome import check, run_test, say
from payload import stream
from server import run_admin
from swift_api import Account

ATTEMPTS = 40
SMALL, SHARDED = stream(1, 1024), stream(2, 65536)


def raw(method, target, headers, body=b""):
    fields = {"host": "localhost", **headers, "content-length": len(body), "connection": "close"}
    return "\r\n".join([f"{method} {target} HTTP/1.1", *(f"{k}: {v}" for k, v in fields.items()), "", ""]).encode() + body


def signed(method, path, body=b"", query=(), headers=None):
    return lambda node: raw(method, *node.s3().head_of(method, path, query, headers, hashlib.sha256(body).hexdigest()), body)


def swift_get(node):
    account = Account.of(node)
    return raw("GET", f"{account.path}/far/small", {"x-auth-token": account.token})


# The request, how many of them begin at each hop, and the round trips at the leader and elsewhere.
CASES = {
    "HEAD": (signed("HEAD", "/far/small"), [1], 1, 2),
    "GET 1 KiB": (signed("GET", "/far/small"), [1], 1, 2),
    "16 overlapping GETs": (signed("GET", "/far/small"), [4] * 4, 1, 2),
    "LIST": (signed("GET", "/far", query=[("list-type", "2")]), [1], 1, 2),
    "PUT 1 KiB": (signed("PUT", "/far/small", SMALL), [1], 2, 3),
    "conditional PUT": (signed("PUT", "/far/small", SMALL, headers={"if-match": hashlib.md5(SMALL).hexdigest()}), [1], 4, 5),
    "DELETE": (signed("DELETE", "/far/absent"), [1], 2, 3),
    "GET 64 KiB": (signed("GET", "/far/sharded"), [1], 2, 3),
    "PUT 64 KiB": (signed("PUT", "/far/sharded", SHARDED), [1], 3, 4),
    "Swift GET": (swift_get, [1], 1, 2),
    "a disk's file": (signed("GET", "/team/file"), [1], 1, 2),
}


def leader_of(trio):
    """Its index, or None during an election."""
    done = run_admin(trio.nodes[0], "--json", "raft", "status")
    leader = done.returncode == 0 and json.loads(done.stdout)["items"][0].get("leader")
    return int(str(leader).lstrip("n")) - 1 if leader else None


def least_count(trio, make, waves, distance, wanted):
    least = float("inf")
    for _ in range(ATTEMPTS):
        if (leader := leader_of(trio)) is None:
            continue
        node = trio.nodes[(leader + distance) % 3]
        statuses, counts = zip(*trio.round_trips(node, [[make(node)] * count for count in waves]))
        check(all(status in (200, 204, 503) for status in statuses), f"the responses: {statuses}")
        check(min(counts) >= 1, "a request was answered without asking another node")
        if 503 not in statuses:
            least = min(least, max(counts))
        if least <= wanted:
            break
    return least


def body(directory):
    trio = LockstepTrio(directory)
    check(trio.nodes[0].s3().create_bucket("far").ok, "the bucket")
    DiskApi.of(trio.nodes[0]).create("team").put("file", SMALL)
    for node in trio.nodes:
        check(node.s3().put("far", "small", SMALL).ok and node.s3().put("far", "sharded", SHARDED).ok, "the objects")
    trio.delay = 0.002  # concurrent requests wait for each other's round trips unless the nodes are distant
    for name, (make, waves, *limits) in CASES.items():
        counts = [least_count(trio, make, waves, distance, limit) for distance, limit in enumerate(limits)]
        say(f"{name}: {counts[0]:g} at the leader, {counts[1]:g} elsewhere")
        check(all(count <= limit for count, limit in zip(counts, limits)), f"{name} takes {counts} round trips, not {limits}")


if __name__ == "__main__":
    run_test(body)
