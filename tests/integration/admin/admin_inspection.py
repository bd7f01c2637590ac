"""`gabion admin bucket`, `object` and `trace`, on one node and then on two."""

import hashlib
import json
import os
import shutil
import signal

from operator_cli import admin, admin_json, founder, joiner, start_trace, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from tenancy import Admin, client

USAGE, DENIED, MISSING, REFUSED, CONFLICT, INTERRUPTED = 2, 3, 4, 5, 6, 130
MIB = 1 << 20


def buckets(server):
    tenant = Admin(server).key("tenant", "create", "acme")
    admin(server, "bucket", "create", "photos", "--tenant", "acme", "--versioning")
    admin(server, "bucket", "add", "s3://acme:locked", "--object-lock")
    admin(server, "bucket", "create", "acme:photos", code=CONFLICT)
    admin(server, "bucket", "create", "Not_Valid", code=USAGE)
    check(client(server, tenant).put("photos", "a", b"12345").ok, "the tenant cannot use its bucket")
    rows = [line.split("\t")[:5] for line in admin(server, "--bytes", "bucket", "ls", "--tenant", "acme").stdout.splitlines()]
    check_equal(rows, [["locked", "bucket", "0", "0", "enabled"], ["photos", "bucket", "1", "5", "enabled"]], "the buckets")
    check(admin_json(server, "bucket", "show", "acme:locked")["objectLock"], "object lock is off")
    check_equal(admin(server, "bucket", "ls").stdout, "", "the buckets of the default tenant")
    Admin(server, tenant).run("bucket", "ls", "--tenant", "acme", code=DENIED)
    Admin(server, tenant).run("trace", code=DENIED)
    admin(server, "bucket", "show", "photos", code=MISSING)
    admin(server, "bucket", "rm", "acme:locked/key", code=USAGE)
    check("destroy bucket" in admin(server, "bucket", "rm", "acme:photos", code=REFUSED).stderr, "no advice for a full bucket")
    admin(server, "bucket", "rm", "acme:locked")
    admin(server, "bucket", "rm", "acme:locked", code=MISSING)


def stat(server):
    s3 = server.s3()
    admin(server, "bucket", "create", "data", "--versioning")
    first = s3.put("data", "a/b c", b"old", {"x-amz-meta-colour": "red", "x-amz-tagging": "k=v", "content-type": "text/plain"})
    version = first.headers["x-amz-version-id"]
    check(s3.delete("data", "a/b c").ok, "the object is not deleted")
    check("delete marker" in admin(server, "object", "stat", "data/a/b c", code=MISSING).stderr, "the marker is not named")
    lines = set(admin(server, "object", "stat", "s3://data/a/b c", "--version-id", version).stdout.splitlines())
    wanted = {
        "bytes\t3",
        f"etag\t{hashlib.md5(b'old').hexdigest()}",
        "contentType\ttext/plain",
        "metadata\tcolour=red",
        "tag\tk=v",
    }
    check(wanted | {f"version\t{version}"} <= lines, f"object stat printed {lines}")
    admin(server, "object", "stat", "data", "none", code=MISSING)
    admin(server, "object", "stat", "data", code=USAGE)


def blocks_of(server, key):
    located = admin_json(server, "object", "locate", "plain", key)
    ends = [block["offset"] + block["bytes"] for block in located["items"]]
    check_equal([block["offset"] for block in located["items"]] + [located["bytes"]], [0, *ends], f"the blocks of {key} join up")
    return located["items"]


def locate(server):
    s3 = server.s3()
    admin(server, "bucket", "create", "plain")
    for key, size in (("empty", 0), ("inline", 10), ("copies", 8 * MIB + 5000), ("coded", 9 * MIB)):
        check(s3.put("plain", key, os.urandom(size)).ok, key)
    codes = [[block["code"] for block in blocks_of(server, key)] for key in ("empty", "inline", "copies", "coded")]
    check_equal(codes, [[], ["inline"], ["2+1", "2 copies"], ["2+1", "2+1"]], "the codes")
    for piece in range(40):  # more blocks than a page has
        check(s3.put("plain", "appended", bytes(9000), {"x-amz-write-offset-bytes": str(9000 * piece)}).ok, "an append")
    check_equal(len(blocks_of(server, "appended")), 40, "the blocks of an object of many pieces")

    def states():
        return {shard["drive"]: shard["state"] for shard in blocks_of(server, "coded")[0]["shards"]}

    check_equal(states(), {"n1/drive1": "ok", "n1/drive2": "ok", "n1/drive3": "ok"}, "the shards")
    server.stop()
    away = shutil.move(server.drives[2], server.directory / "away")
    server.start()
    check_equal(states()["n1/drive3"], "unreachable", "a shard of a missing drive")
    server.stop()
    shutil.move(away, server.drives[2])
    server.start()


def trace(first):
    with joiner(first, first.directory.parent / "second", 1) as second:
        wait_status(first, lambda status: status["nodesUp"] == 2, "the second node is up")
        for node in (first, second):  # a new node can count as up a moment before it can be called
            wait_until(lambda at=node: "no trace from" not in admin(at, "trace", "--duration", "1s").stderr, 90, "both nodes trace")
        check_equal(first.s3().get("data", "traced/before").status, 404, "a request before the trace")
        both = start_trace(first, "--json", "--bucket", "data", "--prefix", "traced/", "--count", "3")
        errors = start_trace(second, "--status", "4xx", "--node", "n1", "--count", "1")
        slow = start_trace(first, "--slower-than", "1h")
        second.s3().get("data", "other")
        second.s3().put("data", "traced/a", b"abc")
        first.s3().get("data", "traced/a")
        first.s3().get("data", "traced/\x1b[2J")
        seen = [json.loads(line) for line in both.communicate(timeout=120)[0].splitlines()]
        wanted = {
            ("n2", "PutObject", "traced/a", 200),
            ("n1", "GetObject", "traced/a", 200),
            ("n1", "GetObject", "traced/\x1b[2J", 404),
        }
        check_equal({(each["node"], each["operation"], each["key"], each["status"]) for each in seen}, wanted, "the trace")
        cells = errors.communicate(timeout=120)[0].rstrip("\n").split("\t")
        check_equal(cells[1:6] + cells[-1:], ["n1", "404", "s3", "GetObject", "data/traced/\\x1b[2J", "NoSuchKey"], "the errors")
        admin(first, "trace", "--status", "bad", code=USAGE)
        admin(first, "trace", "--node", "n9", code=MISSING)
    check("no trace from n2" in slow.stderr.readline(), "a node that is down is not named")
    with second:
        check("covers all nodes" in slow.stderr.readline(), "the return of a node is not reported")
        slow.send_signal(signal.SIGINT)
        check_equal((slow.communicate(timeout=120)[0], slow.returncode), ("", INTERRUPTED), "a trace that matched nothing")


def body(directory):
    server = founder(directory / "first", 3)
    for case in (buckets, stat, locate, trace):
        say(case.__name__)
        case(server)
    server.stop()


if __name__ == "__main__":
    run_test(body)
