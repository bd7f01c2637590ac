"""Restores of single buckets and disks: in place, under another name, after deletion and destruction, and the drill."""

import json
import os
import time

from disaster import Repository, flush, moment, restore
from disk_api import DiskApi
from disk_tenant import succeeds
from one_of_everything import configure, differences, kms, set_versioning, tree_of, versions_of
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from server import Server


def contents(s3, bucket):
    return {key: s3.get(bucket, key).body for key in s3.list(bucket)}


def fill(s3, bucket, objects):
    for key, data in objects.items():
        succeeds(s3.delete(bucket, key) if data is None else s3.put(bucket, key, data))


def counts(job):
    return {name: job[name] for name in ("versions", "unchanged", "deleted", "destroyed") if job[name]}


THEN = {"a/changed": b"old", "a/deleted": b"here", "a/same": b"same", "b/changed": b"old"}
LATER = {"a/changed": b"new", "a/deleted": None, "a/added": b"added", "b/changed": b"new"}
FILES = {"docs/": None, "docs/plan": b"plan", "docs/sub/": None, "docs/sub/x": b"x", "swap": b"a file", "gone/": None}


class World:
    """Everything is written, then changed after the moment `then`."""

    def __init__(self, directory):
        self.server = server = Server(directory / "node", drives=4).start()
        self.s3 = s3 = server.s3()
        admin(server, "kms", "create", "doomed")
        for bucket in ("plain", "kept", "removed", "secrets", "burnt"):
            succeeds(s3.create_bucket(bucket))
        set_versioning(s3, "kept")
        policy = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::removed/closed/*"}
        configure(s3, "/removed", "policy", json.dumps({"Version": "2012-10-17", "Statement": [policy]}))
        self.disk = DiskApi.of(server).create("files")
        self.disk.fill(FILES)
        Repository(directory).add(server)
        for bucket in ("plain", "kept", "removed", "burnt"):
            fill(s3, bucket, THEN)
        fill(s3, "secrets", {"erased": b"private", "harmless": b"public"})
        succeeds(s3.put("secrets", "under-key", b"private", kms("doomed")))
        self.removed, self.tree = versions_of(s3, "removed"), tree_of(self.disk)
        self.then = moment()
        for bucket in ("plain", "kept"):
            fill(s3, bucket, LATER)
        fill(s3, "removed", dict.fromkeys(THEN))
        succeeds(s3.request("DELETE", "/removed"))
        self.disk.move("docs/", "moved/")
        self.disk.delete("gone/")
        self.disk.delete("swap")
        self.disk.fill({"swap/": None, "swap/inside": b"a folder"})
        self.later = moment()
        flush(server)


def refusals(w):
    def refused(code, text, *arguments):
        said = admin(w.server, "backup", "restore", *arguments, code=code).stderr
        check(text in said, f"restore {arguments} must say {text!r}: {said}")

    plain = ("main", "--bucket", "plain")
    for at in ("2001-01-01", "3 days ago", moment(time.time() + 3600)):
        refused(2, "it can be restored from 20", *plain, "--to", "other", "--at", at)
    refused(2, "is not a time", *plain, "--to", "other", "--at", "1766000000")
    refused(2, "--in-place", *plain)
    refused(2, "not a valid bucket name", *plain, "--to", "$usage")
    refused(6, "exists", *plain, "--to", "kept")
    refused(4, "no bucket 'none'", "main", "--bucket", "none", "--to", "other")
    refused(4, "nightly", "nightly", "--bucket", "plain", "--to", "other")
    refused(1, "keeps no versions", *plain, "--in-place", "--at", w.then)
    cluster = ("--cluster", "--yes", "--from", str(w.server.directory.parent / "repository"), "--passphrase-file")
    refused(5, "empty cluster", *cluster, str(w.server.directory.parent / "passphrase"))
    (w.server.directory / "wrong").write_text("another passphrase")
    refused(5, "passphrase", *cluster, str(w.server.directory / "wrong"))
    check_equal(admin_json(w.server, "backup", "restore", "--status")["items"], [], "the jobs after refusals")


def in_place(w):
    plain = ("--bucket", "plain", "--in-place", "--at", w.then, "--prefix", "a/")
    now = contents(w.s3, "plain")
    planned = [(each["what"], each["key"]) for each in restore(w.server, *plain, "--dry-run")["findings"]]
    check_equal(planned, [("delete", "a/added"), ("write", "a/changed"), ("write", "a/deleted")], "the dry run")
    check_equal(contents(w.s3, "plain"), now, "the bucket after a dry run")
    check_equal(counts(restore(w.server, *plain, "--yes")), {"versions": 2, "unchanged": 1, "deleted": 1}, "the counts")
    check_equal(contents(w.s3, "plain"), {**THEN, "b/changed": b"new"}, "the prefix after a restore in place")

    now, versions = contents(w.s3, "kept"), set(versions_of(w.s3, "kept"))
    restore(w.server, "--bucket", "kept", "--in-place", "--at", w.then)
    check_equal(contents(w.s3, "kept"), THEN, "a versioned bucket after a restore in place")
    check(versions < set(versions_of(w.s3, "kept")), "a restore in place must only add versions")
    restore(w.server, "--bucket", "kept", "--in-place", "--at", w.later)
    check_equal(contents(w.s3, "kept"), now, "the bucket after undoing the restore")


def deleted_bucket(w):
    restore(w.server, "--bucket", "removed", "--to", "revived", "--at", w.then)
    check_equal(w.s3.put("revived", "closed/x", b"").status, 403, "a write that the renamed policy denies")
    restore(w.server, "--bucket", "removed", "--in-place", "--at", w.then)
    check_equal(differences(versions_of(w.s3, "removed"), w.removed), [], "a deleted bucket that was restored")


def disks(w):
    api = w.disk.api
    restore(w.server, "--bucket", "files", "--to", "files-then", "--at", w.then)
    check_equal(differences(tree_of(api.disk("files-then")), w.tree), [], "a disk under another name")
    restore(w.server, "--bucket", "files", "--to", "part", "--at", w.then, "--prefix", "docs/sub/")
    check_equal(api.disk("part").contents(), {"docs/": None, "docs/sub/": None, "docs/sub/x": b"x"}, "one folder of a disk")
    cursor = w.disk.head()
    restore(w.server, "--bucket", "files", "--in-place", "--at", w.then)
    check_equal(w.disk.contents(), FILES, "a disk after a restore in place")
    check(w.disk.changes(cursor)[0], "sync clients must hear of a restore in place")


def destruction(w):
    """The orders are newer than the time that is restored, and than the repository's last snapshot."""
    admin(w.server, "destroy", "object", "secrets", "erased", "--confirm", "erased")
    admin(w.server, "kms", "destroy", "default/doomed", "--confirm", "default/doomed")
    job = restore(w.server, "--bucket", "secrets", "--to", "leftovers", "--at", w.then)
    check_equal(counts(job), {"versions": 1, "destroyed": 2}, "the counts")
    check_equal(contents(w.s3, "leftovers"), {"harmless": b"public"}, "what is restored")
    admin(w.server, "destroy", "bucket", "burnt", "--confirm", "burnt")
    job = restore(w.server, "--bucket", "burnt", "--to", "ashes", "--at", w.then, code=10)
    check("destroyed" in job["problem"] and w.s3.request("HEAD", "/ashes").status == 404, f"a destroyed bucket: {job}")


def drills(w):
    def drill_status():
        return admin_json(w.server, "backup", "status", "main").get("drill", {})

    succeeds(w.s3.put("plain", "large", os.urandom(400_000)))
    flush(w.server)
    buckets = w.s3.request("GET", "/").body
    job = admin_json(w.server, "backup", "drill", "main", "--wait")
    check(job["versions"] > 10 and job["bytes"] > 400_000, f"the drill's sample: {job}")
    first = drill_status()["lastGood"]
    check_equal(w.s3.request("GET", "/").body, buckets, "the buckets after a drill")
    tenants = {use["tenant"] for use in admin_json(w.server, "usage")["items"]}
    check(tenants and "$drill" not in tenants, f"the tenants with usage after a drill: {tenants}")
    w.server.arguments += ["--lifecycle-day", "1"]
    w.server.restart()
    wait_until(lambda: drill_status()["lastGood"] > first, 120, "the weekly drill has run", step=0.5)


def body(directory):
    world = World(directory)
    for case in (refusals, in_place, deleted_bucket, disks, destruction, drills):
        say(case.__name__)
        case(world)
    world.server.stop()


run_test(body)
