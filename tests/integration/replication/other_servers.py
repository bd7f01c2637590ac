"""Backup, replication and import against a server that differs from Gabion as real providers do. A proxy makes the differences."""

import itertools
import json
import os
from pathlib import Path

from disaster import Repository, flush
from meddler import Exchange, Meddler
from operator_cli import admin, wait_code
from outcome import check, check_equal, run_test, say, wait_until
from replication import add_remote, drain, histories, must, put_document, put_rules, rule, status_of, versioned_bucket
from server import ROOT, Server, pause
from swift_api import Account
from trio import Snapshot

SLOW_DOWN = b"<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>"
FAILED = 10


def throttled_backup(server, far, proxy, directory):
    must(far.s3().create_bucket("offsite"))
    must(server.s3().create_bucket("saved"))
    for number in range(20):
        must(server.s3().put("saved", str(number), os.urandom(300_000)))
    numbers = itertools.count(1)
    proxy.rule = lambda exchange: exchange.respond(503, {}, SLOW_DOWN) if next(numbers) % 10 == 0 else exchange.forward()
    passphrase = str(Repository(directory).passphrase)
    admin(server, "backup", "add", "main", "far/offsite", "--passphrase-file", passphrase, "--bucket", "saved")
    flush(server)
    admin(server, "backup", "verify", "main", "--read", "100%")
    with Server(directory / "empty", drives=1) as empty:
        bundle = Path("/etc/ssl/certs/ca-certificates.crt")
        check(bundle.stat().st_size > 100_000, "the system's bundle is too small for this test")
        empty.admin_environment = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key,
                                   "AWS_CA_BUNDLE": str(bundle)}
        admin(empty, "backup", "restore", "--cluster", "--from", proxy.url + "/offsite", "--passphrase-file", passphrase, "--yes", "--wait")
        check_equal(empty.s3().get("saved", "7").body, server.s3().get("saved", "7").body, "a recovered object")


def without_headers(command, unwanted):
    def forward(exchange):
        status, headers, body = exchange.fetch()
        kept = {name: value for name, value in headers.items() if exchange.command != command or name.lower() != unwanted}
        exchange.respond(status, kept, body)

    return forward


def newer_object_at_the_target(server, far, proxy, _):
    proxy.rule = without_headers("HEAD", "x-gabion-replica")
    for each in (server, far):
        versioned_bucket(each.s3(), "photos")
    must(server.s3().put("photos", "x", b"before the failover"))
    pause(1.5)  # Last-Modified has whole seconds
    must(far.s3().put("photos", "x", b"during the failover"))
    must(put_rules(server.s3(), "photos", rule("far:photos")))
    proxy.requests.clear()
    admin(server, "replication", "resync", "photos", "--wait")
    check_equal([line for line in proxy.requests if line.startswith("PUT /photos/x")], [], "the writes to the target")


def swift_post(server, far, proxy, _):
    proxy.rule = without_headers("HEAD", "")
    swift = Account.of(server)
    swift.must("PUT", "photos/y", {"X-Object-Meta-State": "draft"}, b"y")
    drain(server, "photos")
    swift.must("POST", "photos/y", {"X-Object-Meta-State": "final"})
    drain(server, "photos")
    check_equal(far.s3().head("photos", "y").headers["x-amz-meta-state"], "final", "the replica's metadata")
    admin(server, "replication", "resync", "photos", "--wait")
    check_equal(len(histories(far.s3(), "photos")["y"]), 2, "the versions at the target after a resync")


def remove_newest(s3, key, bucket="photos"):
    must(s3.request("DELETE", f"/{bucket}/{key}", [("versionId", histories(s3, bucket)[key][-1][2])]))


def undelete(server, far, *_):
    must(server.s3().put("photos", "z", b"z"))
    must(server.s3().delete("photos", "z"))
    drain(server, "photos")
    remove_newest(server.s3(), "z")
    drain(server, "photos", code=FAILED)
    admin(server, "replication", "resync", "photos", "--wait", code=FAILED)
    check_equal(status_of(server.s3(), "photos", "z"), "FAILED", "the status while the replica is deleted")
    remove_newest(far.s3(), "z")
    admin(server, "replication", "retry", "photos", "--wait")
    check_equal(status_of(server.s3(), "photos", "z"), "COMPLETED", "the status after the remedy")


def throttled_parts(server, far, proxy, _):
    parts = itertools.count(1)
    proxy.rule = lambda exchange: exchange.respond(429, {}, b"") if "partNumber" in exchange.target and next(parts) % 3 == 0 else exchange.forward()
    must(server.s3().multipart("photos", "parts", [os.urandom(5 << 20) for _ in range(3)]))
    drain(server, "photos")
    check_equal(far.s3().head("photos", "parts").headers["etag"], server.s3().head("photos", "parts").headers["etag"], "the ETag")
    proxy.rule = Exchange.forward


def target_put_back(server, far, _, directory):
    for each in (server, far):
        versioned_bucket(each.s3(), "mirror")
    must(put_rules(server.s3(), "mirror", rule("far:mirror")))
    drain(server, "mirror")
    far.stop()
    snapshot = Snapshot(far.drives, directory)
    far.start()
    for key in "ab":
        must(server.s3().put("mirror", key, b"text"))
    drain(server, "mirror")
    server.stop()
    far.stop()
    snapshot.put_back()
    far.start()
    wait_code(server.start(), "REPLICATION_FAILED")
    admin(server, "replication", "retry", "mirror", "--wait")
    check_equal(sorted(far.s3().list("mirror")), ["a", "b"], "the replicas after the remedy")


def target_put_back_while_busy(server, far, _, directory):
    must(server.s3().put("mirror", "c", b"text"))
    drain(server, "mirror")
    far.stop()
    snapshot = Snapshot(far.drives, directory)
    far.start()
    must(server.s3().delete("mirror", "c"))
    drain(server, "mirror")
    far.stop()
    snapshot.put_back()
    far.start()
    must(server.s3().put("mirror", "later", b"text"))
    wait_code(server, "REPLICATION_FAILED")
    admin(server, "replication", "retry", "mirror", "--wait")
    check("c" not in far.s3().list("mirror"), "the delete marker is missing after the remedy")


def slash_is_dropped(server, far, proxy, _):
    def forward(exchange):
        if exchange.command == "HEAD" and exchange.target == "/slashes//name":
            exchange.respond(200, {"ETag": '"of-name"', "Content-Length": "5"}, b"")
        else:
            exchange.forward()

    for each in (server, far):
        versioned_bucket(each.s3(), "slashes")
    must(put_rules(server.s3(), "slashes", rule("far:slashes")))
    must(server.s3().put("slashes", "name", b"plain"))
    drain(server, "slashes")
    proxy.rule = forward
    must(server.s3().put("slashes", "/name", b"with a slash"))
    wait_until(lambda: status_of(server.s3(), "slashes", "/name") == "FAILED", 30, "the key has failed")
    check("PUT /slashes//name" not in proxy.requests, "the replica of the other key was replaced")
    proxy.rule = Exchange.forward
    admin(server, "replication", "retry", "slashes", "--wait")


def name_of_another_server(server, far, proxy, directory):
    start = ("import", "start", "far", "--tenant", "default", "--bucket", "site-data", "--wait")
    with Server(directory, drives=1) as other:
        for source, key in ((far, "first"), (other, "second")):
            pause(1)  # buckets are told apart by the second of their creation
            must(source.s3().create_bucket("site-data"))
            must(source.s3().put("site-data", key, b"text"))
        versioned_bucket(other.s3(), "mirror")
        admin(server, *start)
        admin(server, "remote", "set", "far", "--url", other.endpoint)
        check("another server" in admin(server, "import", "finish", "--wait", "--yes", code=FAILED).stdout, "the mix is not named")
        check_equal(sorted(server.s3().list("site-data")), ["first", "second"], "the objects of both servers")
        wait_until(lambda: sorted(other.s3().list("mirror")) == sorted(server.s3().list("mirror")), 30, "the new target is filled")
    admin(server, "remote", "set", "far", "--url", proxy.url)


def protections_stay(server, far, *_):
    must(far.s3().request("PUT", "/held", headers={"x-amz-bucket-object-lock-enabled": "true"}))
    must(far.s3().put("held", "evidence", b"text"))
    admin(server, "import", "start", "far", "--tenant", "default", "--bucket", "held", "--wait")
    must(put_document(server.s3(), "/held/evidence", "legal-hold", "<LegalHold><Status>ON</Status></LegalHold>"))
    deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::held/*"}
    must(put_document(server.s3(), "/held", "policy", json.dumps({"Version": "2012-10-17", "Statement": [deny]})))
    said = admin(server, "import", "finish", "--wait", "--yes", code=FAILED).stdout
    check("it is locked here" in said and "denies access" in said, said)
    check(b"ON" in server.s3().request("GET", "/held/evidence", [("legal-hold", "")]).body, "the hold is lifted")
    check(b"Deny" in server.s3().request("GET", "/held", [("policy", "")]).body, "the policy is gone")
    admin(server, "import", "cancel")


def source_lacks_later_version(server, far, *_):
    for each in (server, far):
        versioned_bucket(each.s3(), "rolled-back")
    must(put_rules(server.s3(), "rolled-back", rule("far:rolled-back")))
    for text in (b"good", b"bad"):
        must(server.s3().put("rolled-back", "doc", text))
    drain(server, "rolled-back")
    remove_newest(server.s3(), "doc", "rolled-back")
    admin(server, "replication", "resync", "rolled-back", "--wait", code=FAILED)
    must(server.s3().put("rolled-back", "doc", b"good"))
    admin(server, "replication", "retry", "rolled-back", "--wait")
    check_equal(far.s3().get("rolled-back", "doc").body, b"good", "the replica")


def acls_and_settings(server, far, proxy, _):
    proxy.rule = Exchange.forward
    must(far.s3().request("PUT", "/site", headers={"x-amz-object-ownership": "ObjectWriter"}))
    must(far.s3().put("site", "index", b"text", {"x-amz-acl": "public-read"}))
    start = ("import", "start", "far", "--tenant", "default", "--bucket", "site", "--wait")
    admin(server, *start)
    check_equal(server.s3().send("GET", "/site/index", {"host": "localhost"}).status, 200, "an anonymous read")
    must(far.s3().request("PUT", "/site/index", [("acl", "")], {"x-amz-acl": "private"}))
    must(put_document(far.s3(), "/site", "tagging", "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>"))
    said = admin(server, "import", "verify", "--wait", code=FAILED).stdout
    check("it differs in ACL" in said and "its tagging configuration differs" in said, said)
    admin(server, "import", "finish", "--wait", "--yes")
    admin(server, "import", "verify", "--wait")
    check_equal(server.s3().send("GET", "/site/index", {"host": "localhost"}).status, 403, "an anonymous read of a private object")
    must(far.s3().request("PUT", "/site", [("acl", "")], {"x-amz-acl": "public-read"}))
    check("its acl configuration" in admin(server, *start, code=FAILED).stdout, "the note is missing")
    admin(server, "import", "status", "--wait", "--accept-notes")
    admin(server, "import", "cancel")


def unreadable_acl(server, far, proxy, _):
    error = b"<Error><Code>InvalidRequest</Code></Error>"
    proxy.rule = lambda exchange: exchange.respond(400, {}, error) if "/index?acl" in exchange.target else exchange.forward()
    must(far.s3().request("PUT", "/grants", headers={"x-amz-object-ownership": "ObjectWriter"}))
    must(far.s3().put("grants", "index", b"text", {"x-amz-acl": "public-read"}))
    said = admin(server, "import", "start", "far", "--tenant", "default", "--bucket", "grants", "--wait", code=FAILED).stdout
    check("the ACLs of its objects" in said, said)
    admin(server, "import", "cancel")


def tags_without_a_count(server, far, proxy, _):
    proxy.rule = without_headers("HEAD", "x-amz-tagging-count")
    must(far.s3().create_bucket("tagged"))
    for key, content in (("full", b"text"), ("empty", b"")):
        must(far.s3().put("tagged", key, content, {"x-amz-tagging": "keep=forever"}))
    admin(server, "import", "start", "far", "--tenant", "default", "--bucket", "tagged", "--wait")
    admin(server, "import", "finish", "--wait", "--yes")
    for key in ("full", "empty"):
        check(b"forever" in server.s3().request("GET", f"/tagged/{key}", [("tagging", "")]).body, f"{key} has lost its tag")


def main(directory):
    with Server(directory / "far", drives=1) as far, Server(directory / "near", drives=1) as server, Meddler(far.port) as proxy:
        add_remote(server, "far", proxy.url, "--tenant", "default")
        for case in (newer_object_at_the_target, swift_post, undelete, throttled_parts, target_put_back,
                     target_put_back_while_busy, slash_is_dropped, acls_and_settings, unreadable_acl, tags_without_a_count,
                     protections_stay, source_lacks_later_version, name_of_another_server,
                     throttled_backup):  # fmt: skip
            say(case.__name__)
            case(server, far, proxy, directory / case.__name__)


run_test(main)
