"""No restore brings back a right that was taken away, and a copy admits only those whom the operator lets in."""

import json
import re
import shlex
import time
import urllib.parse

from disaster import Repository, flush, moment, restore
from disk_tenant import Tenant, allow, succeeds
from operator_cli import admin
from outcome import check, check_equal, run_test, say
from server import Server
from swift_api import Account, send, signature
from tenancy import Admin, client

SECRET = b"salaries"
KEY = "an old TempURL key"
DISKS, BUCKETS = ("team", "gone-team"), ("files", "gone-files")


def user_arn(name):
    return {"AWS": f"arn:aws:iam::acme:user/{name}"}


class World:
    """Rights are taken away after the moment `then`, and the disk and bucket named "gone" are deleted."""

    def __init__(self, directory):
        self.server = server = Server(directory / "node", drives=1).start()
        self.tenant = tenant = Tenant(server, "acme")
        self.s3, self.swift = tenant.api.s3, Account.of(server, tenant.root)
        originals = [f"{name}/hr/*" for name in DISKS + BUCKETS]
        everything = (allow("s3:*", "*"), {**allow("s3:*", *originals), "Effect": "Deny"})
        self.users = {"denied": tenant.user("denied", *everything).s3}
        self.users.update((name, tenant.user(name).s3) for name in ("removed", "kept"))
        narrowing = json.dumps({"Statement": everything})
        self.narrowed = client(server, Admin(server).key("key", "create", "--tenant", "acme", "--root", "--policy", narrowing))
        self.links = {}
        for name in DISKS:
            disk = tenant.api.create(name)
            disk.put("hr/pay", SECRET)
            for user in self.users:
                disk.share("editor", user=user)
            self.links[name] = [disk.must("POST", "links", {"path": "hr/pay", "access": "download"}) for _ in range(2)]
        for name in BUCKETS:
            succeeds(self.s3.create_bucket(name))
            succeeds(self.s3.put(name, "hr/pay", SECRET))
            self.set_policy(name, "*", user_arn("removed"), user_arn("kept"))
            self.swift.must("POST", name, {"X-Container-Read": ".r:*", "X-Container-Meta-Temp-URL-Key": KEY})
        succeeds(self.s3.put("files", "shown", SECRET, {"x-amz-acl": "public-read"}))
        Repository(directory).add(server)
        flush(server)
        self.then = moment()
        self.revoke()
        flush(server)
        self.delete()
        flush(server)

    def set_policy(self, bucket, *principals):
        statements = [{**allow("s3:GetObject", f"{bucket}/*"), "Principal": principal} for principal in principals]
        succeeds(self.s3.request("PUT", f"/{bucket}", [("policy", "")], body=json.dumps({"Statement": statements}).encode()))

    def revoke(self):
        for name in DISKS:
            disk = self.tenant.api.disk(name)
            disk.must("DELETE", "members", user="removed")
            disk.share("reader", user="kept")
            disk.must("DELETE", "links", id=self.links[name][0]["id"])
        for name in BUCKETS:
            self.set_policy(name, user_arn("kept"))
            self.swift.must("POST", name, {"X-Remove-Container-Read": "x", "X-Remove-Container-Meta-Temp-URL-Key": "x"})
        succeeds(self.s3.put("files", "shown", b"rewritten, and private"))

    def delete(self):
        disk = self.tenant.api.disk("gone-team")
        disk.delete("hr")
        disk.must("DELETE", "trash", all="true")
        succeeds(self.s3.delete("gone-files", "hr/pay"))
        for name in ("gone-team", "gone-files"):
            succeeds(self.s3.request("DELETE", f"/{name}"))

    def restore(self, bucket, *how):
        return restore(self.server, "--tenant", "acme", "--bucket", bucket, "--at", self.then, *how)

    def readers(self, bucket, key="hr/pay"):
        path, expires = f"{self.swift.path}/{bucket}/{key}", int(time.time()) + 600
        temp_url = f"{path}?temp_url_sig={signature(KEY, 'GET', expires, path)}&temp_url_expires={expires}"
        responses = {name: s3.get(bucket, key) for name, s3 in {"root": self.s3, "narrowed": self.narrowed, **self.users}.items()}
        for name, target in (("anonymous", f"/acme:{bucket}/{key}"), ("Swift's ACL", path), ("TempURL", temp_url)):
            responses[name] = send(self.server, "GET", target)
        return [name for name, response in responses.items() if response.body == SECRET]

    def working_links(self, disk):
        paths = [urllib.parse.urlsplit(link["url"]).path for link in self.links[disk]]
        return [send(self.server, "GET", path).ok for path in paths]


def advice(job, program):
    """The arguments of the command that a note names."""
    (command,) = re.findall(f"{program} (.*)", "\n".join(job["notes"]))
    return shlex.split(command)


def copied_disks(w):
    for name in DISKS:
        copy = f"{name}-copy"
        job = w.restore(name, "--to", copy)
        check_equal(w.readers(copy), ["root"], f"who reads a copy of {name}")
        check_equal(w.users["denied"].request("DELETE", f"/{copy}", [("policy", "")]).status, 403, "opening the copy as a user")
        admin(w.server, *("kept" if word == "USER" else word for word in advice(job, "gabion admin")))
        check_equal(w.readers(copy), ["root", "kept"], "who reads it after the advice was followed")


def copied_buckets(w):
    for name in BUCKETS:
        copy = f"{name}-copy"
        job = w.restore(name, "--to", copy)
        check_equal(w.readers(copy), ["root"], f"who reads a copy of {name}")
        check_equal(advice(job, "aws s3api"), ["delete-bucket-policy", "--bucket", copy], "the advice")
        succeeds(w.s3.request("DELETE", f"/{copy}", [("policy", "")]))
        check_equal(w.readers(copy), ["root", "narrowed", "denied"], "who reads it after the advice was followed")
    check("anonymous" not in w.readers("files-copy", "shown"), "an object's old ACL holds in the copy")
    said = admin(w.server, "backup", "restore", "main", "--tenant", "acme", "--bucket", "files", "--to", "unwatched").stdout
    check("only the root user" in said, f"without --wait the command must say who has access: {said}")


def in_place(w):
    for name in ("team", "files"):
        w.restore(name, "--in-place", "--yes")
        check_equal(w.readers(name), ["root", "kept"], f"who reads {name} after a restore in place")
    check_equal(w.working_links("team"), [False, True], "the links")
    readers = w.readers("files", "shown")
    check("root" in readers and "anonymous" not in readers, f"who reads an object that was public at the time: {readers}")


def deleted(w):
    notes = {name: "\n".join(w.restore(name, "--in-place")["notes"]) for name in ("gone-team", "gone-files")}
    for name in notes:
        check_equal(w.readers(name), ["root", "kept"], f"who reads {name} after it was brought back")
    check_equal(w.users["kept"].put("gone-team", "new", b"").status, 403, "a write by an editor who had become a reader")
    check_equal(w.working_links("gone-team"), [False, True], "the links")
    check("denied as editor, kept as reader, 1 share link" in notes["gone-team"], f"the grants are named: {notes}")
    check("its grants: a bucket policy" in notes["gone-files"], f"the grants are named: {notes}")


def body(directory):
    world = World(directory)
    for case in (copied_disks, copied_buckets, in_place, deleted):
        say(case.__name__)
        case(world)
    world.server.stop()


run_test(body)
