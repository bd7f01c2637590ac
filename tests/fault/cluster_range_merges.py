"""Old, small ranges merge by themselves while a node is killed. Objects, versions, uploads, a quota, a backup and a
disk's change feed continue, and a recent split stays."""

import os

from aging_cluster import PATIENCE, replicas, shared_clock, split, start_cluster
from backups import check_saved
from disaster import Repository, flush
from disk_api import DiskApi
from disk_tenant import succeeds
from health import wait_settled
from one_of_everything import set_versioning, upload, versions_of
from operator_cli import admin, admin_json, wait_code
from outcome import check, check_equal, run_test, say, wait_until
from s3 import xml_text
from shifted import DAY

BUCKETS = ("cut", "whole", "limited")


def fill(server):
    """Returns the id of an upload that is left open, and the ETag of its part."""
    s3 = server.s3()
    for bucket in ("emptied", *BUCKETS, "recent"):
        succeeds(s3.create_bucket(bucket))
    set_versioning(s3, "cut")
    succeeds(s3.put("cut", "z/early", os.urandom(300_000)))
    for bucket in ("emptied", *BUCKETS):
        split(server, bucket)
    split(server, "cut", "--key", "m")
    succeeds(s3.request("DELETE", "/emptied"))
    for size in (10, 300_000):
        for key in ("a", "z"):
            succeeds(s3.put("cut", key, os.urandom(size)))
    succeeds(s3.copy("whole", "copy", "cut", "z"))
    upload(s3, "whole", "parts", [os.urandom(5 << 20), b"end"], {})
    admin(server, "quota", "set", "--bucket", "limited", "--objects", "2")
    succeeds(s3.put("limited", "one", b"1"))
    opened = xml_text(succeeds(s3.request("POST", "/whole/open", [("uploads", "")])).body, "UploadId")
    part = succeeds(s3.request("PUT", "/whole/open", [("uploadId", opened), ("partNumber", "1")], body=b"part"))
    return opened, part.headers["etag"]


def check_writes(server, opened, etag):
    s3 = server.s3()
    parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    succeeds(s3.request("POST", "/whole/open", [("uploadId", opened)], body=parts.encode()))
    check_equal(s3.get("whole", "open").body, b"part", "the upload that was open")
    succeeds(s3.put("limited", "two", b"2"))
    check_equal(s3.put("limited", "three", b"3").error_code(), "QuotaExceeded", "a write beyond the quota")
    for key in ("a", "z"):
        succeeds(s3.put("cut", key, b"after the merge"))
    flush(server)
    for bucket in ("cut", "whole"):
        check_saved(server, bucket, "after the merges")


def merge(directory, clock):
    first, *others = nodes = start_cluster(directory, clock)
    opened, etag = fill(first)
    disk = DiskApi.of(first).create("team")
    split(first, "team")
    disk.fill({"docs/": None, "docs/plan": b"plan"})
    cursor = disk.head()
    Repository(directory).add(first)
    before = {bucket: versions_of(first.s3(), bucket) for bucket in BUCKETS}
    old_groups = replicas(first)
    check_equal(len(old_groups), 6, "groups that were split off")

    say("three months pass")
    clock.set(91 * DAY)
    wait_code(first, "CLOCK_JUMPED")
    recent = split(first, "recent")
    admin(first, "clock", "accept", "--yes")
    wait_until(lambda: old_groups - replicas(first), PATIENCE, "a range merges")
    others[0].kill()
    others[0].start()
    wait_until(lambda: all(replicas(node) == {recent} for node in nodes), PATIENCE, "all old ranges merge", step=0.5)
    check_equal([item["group"] for item in admin_json(first, "range", "ls")["items"]], [0, recent], "the ranges")

    for node in nodes:
        check({bucket: versions_of(node.s3(), bucket) for bucket in BUCKETS} == before, "the objects have changed")
    check_writes(first, opened, etag)
    disk = DiskApi.of(first).disk("team")
    disk.put("docs/more", b"more")
    check_equal(len(disk.changes(cursor)[0]), 1, "the changes since the cursor from before the merge")
    check_equal(disk.contents(), {"docs/": None, "docs/plan": b"plan", "docs/more": b"more"}, "the disk")

    say("the merged range splits again, and all nodes restart")
    again = split(first, "cut", "--key", "m")
    for node in nodes:
        node.kill()
        node.start()
    wait_settled(first)
    check_equal(first.s3().get("cut", "z").body, b"after the merge", "an object")
    check_equal([replicas(node) for node in nodes], [{recent, again}] * 3, "the replicas")


def body(directory):
    with shared_clock(directory) as clock:
        merge(directory, clock)


run_test(body)
