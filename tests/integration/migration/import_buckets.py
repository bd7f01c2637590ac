"""`gabion admin import` from a second Gabion, and from a small server that bends the rules."""

import contextlib
import hashlib
import os
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from import_rig import EXPIRY_RULE, MIB, Target, boto, check_same, describe, error_of, fill, findings, in_days, put_parts
from operator_cli import admin, admin_json, problems, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from payload import access_log
from relay import Relay
from s3 import S3
from server import ROOT, Server, free_port

BUCKETS = ("plain", "history", "locked")
CORS = {"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["https://example.com"]}]}


def kms_default(key):
    rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": key}}
    return {"ServerSideEncryptionConfiguration": {"Rules": [rule]}}


def refusals(target):
    for arguments, code, text in (
        (["start", "nowhere", "--tenant", "acme"], 4, "nowhere"),
        (["start", "old", "--tenant", "nobody"], 4, "no tenant"),
        (["start", "old", "--tenant", "acme", "--bucket", "absent"], 4, "absent"),
        (["start", "old", "--tenant", "acme", "--bucket", "No/Name"], 2, "no bucket name"),
        (["start", "old", "--tenant", "acme", "--iam", target.server.log_path], 2, "ZIP archive"),
        (["start", "old", "--tenant", "acme", "--iam", target.server.directory], 2, "users.json"),
        (["verify"], 4, "no import"),
    ):
        done = target.run(*arguments, code=code)
        check(text in done.stderr, f"{arguments} says why: {done.stderr}")


def first_copy(source, s3, target):
    fill(s3)
    s3.put_bucket_ownership_controls(Bucket="locked", OwnershipControls={"Rules": [{"ObjectOwnership": "ObjectWriter"}]})
    s3.put_bucket_acl(Bucket="locked", ACL="public-read")
    s3.put_bucket_cors(Bucket="plain", CORSConfiguration=CORS)
    admin(source, "kms", "create", "shared")
    admin(source, "kms", "create", "only-there")
    admin(target.server, "kms", "create", "shared", "--tenant", "acme")
    s3.put_bucket_encryption(Bucket="history", **kms_default("shared"))
    s3.put_bucket_encryption(Bucket="locked", **kms_default("only-there"))
    s3.put_object(Bucket="plain", Key="secret", Body=b"x", SSECustomerAlgorithm="AES256", SSECustomerKey=b"k" * 32)
    s3.copy_object(Bucket="plain", Key="twin", CopySource="plain/described")
    admin(target.server, "dedup", "set", "on", "--tenant", "acme", "--bucket", "plain")
    s3.put_object(Bucket="plain", Key="log", Body=access_log(1, 700_000))
    admin(target.server, "compression", "set", "on", "--tenant", "acme")

    status = target.start("old", "--wait", code=10)
    check_equal(admin_json(target.server, "dedup", "get", "--tenant", "acme")["items"][0]["savedBytes"], 300_000, "saved bytes")
    check(admin_json(target.server, "capacity")["compressed"], "nothing that was imported is compressed")
    check_equal(list(findings(status["lastCopy"])), ["plain/secret"], "what was not carried over")
    check("customer-provided key" in target.run("status").stdout, "the status says why")
    notes = [f"{it['bucket']}: {it['reason']}" for it in status["notes"]]
    check_equal([it.split()[:3:2] for it in notes], [["locked:", "encryption"], ["locked:", "acl"]], "the notes")
    check("only-there" in notes[0], "the missing key is named")
    s3.delete_object(Bucket="plain", Key="secret")
    for bucket in BUCKETS:
        check_same(s3, target.s3, bucket)
    for bucket, call, member in (
        ("plain", "get_bucket_policy", "Policy"),
        ("plain", "get_bucket_cors", "CORSRules"),
        ("plain", "get_bucket_tagging", "TagSet"),
        ("history", "get_bucket_versioning", "Status"),
        ("history", "get_bucket_encryption", "ServerSideEncryptionConfiguration"),
        ("locked", "get_object_lock_configuration", "ObjectLockConfiguration"),
    ):
        check_equal(getattr(target.s3, call)(Bucket=bucket)[member], getattr(s3, call)(Bucket=bucket)[member], call)
    check(target.s3.head_object(Bucket="history", Key="file")["SSEKMSKeyId"].endswith("shared"), "the bucket's key is used")
    checksums = [
        it.head_object(Bucket="plain", Key="one-part", ChecksumMode="ENABLED")["ChecksumSHA256"] for it in (s3, target.s3)
    ]
    check_equal(*checksums, "the checksum of the parts")
    check_equal(
        error_of(target.s3.get_bucket_lifecycle_configuration, Bucket="plain"), "NoSuchLifecycleConfiguration", "rules wait"
    )
    check_equal(target.start("old", "--wait")["copiedVersions"], status["copiedVersions"], "a second pass copies nothing")
    target.run("verify", "--read", "--wait")


def survives_a_kill(s3, target, relay):
    s3.create_bucket(Bucket="many")
    put_parts(s3, "many", "large", [40 * MIB, 25 * MIB, 5 * MIB])
    for number in range(60):
        s3.put_object(Bucket="many", Key=f"key-{number:03}", Body=os.urandom(number * 500))
    relay.reset(stall_after=68 * MIB)
    target.start("old", "--follow", "--interval", "1s")
    wait_until(relay.is_stalled, 120, "the transfer stalls")
    upload = wait_until(lambda: target.s3.list_multipart_uploads(Bucket="many").get("Uploads"), 60, "the upload of its pieces")[0]
    wait_until(lambda: target.s3.list_parts(Bucket="many", Key="large", UploadId=upload["UploadId"]).get("Parts"), 60, "a piece")
    target.run("verify", code=6)
    target.server.kill()
    relay.reset()
    target.server.start()
    target.run("status", "--wait")
    check_same(s3, target.s3, "many")
    check_equal(target.s3.list_multipart_uploads(Bucket="many").get("Uploads"), None, "uploads that are left")
    s3.delete_object(Bucket="many", Key="large")


def follows(s3, target):
    target.s3.put_object(Bucket="plain", Key="ours", Body=b"written here")
    target.s3.put_object(Bucket="plain", Key="dir0", Body=b"replaced here")
    s3.put_object(Bucket="plain", Key="dir-1", Body=b"replaced there")
    s3.put_object(Bucket="history", Key="file", Body=b"newer")
    s3.delete_object(Bucket="history", Key="file")
    passes = target.document("status", "old")["passes"]
    status = target.wait("old", lambda it: it["passes"] >= passes + 3, "further passes")
    reason = "the key was written here or imported from another server, and is left as it is"
    check_equal(findings(status["lastCopy"]), {"plain/dir0": reason}, "a client wins")
    check_equal(target.s3.get_object(Bucket="plain", Key="dir0")["Body"].read(), b"replaced here", "the client's object")
    check_same(s3, target.s3, "history")
    check("import old" in admin(target.server, "remote", "remove", "old", code=6).stderr, "the remote is in use")


def cuts_over(source, s3, target):
    s3.delete_object(Bucket="plain", Key="dir0")
    s3.delete_object(Bucket="plain", Key="empty")
    marker = s3.list_object_versions(Bucket="history", Prefix="deleted")["DeleteMarkers"][0]["VersionId"]
    s3.delete_object(Bucket="history", Key="deleted", VersionId=marker)
    s3.put_object_tagging(Bucket="plain", Key="described", Tagging={"TagSet": [{"Key": "new", "Value": "tag"}]})
    s3.put_object_retention(Bucket="locked", Key="compliance", Retention={"Mode": "COMPLIANCE", "RetainUntilDate": in_days(9)})
    s3.put_object_legal_hold(Bucket="locked", Key="free", LegalHold={"Status": "ON"})
    version = s3.head_object(Bucket="locked", Key="governance")["VersionId"]
    s3.delete_object(Bucket="locked", Key="governance", VersionId=version, BypassGovernanceRetention=True)
    s3.delete_bucket_policy(Bucket="plain")
    gone = "the source no longer has it"
    expected = {key: gone for key in ("many/large", "plain/empty", "history/deleted", "locked/governance")}
    expected.update({"plain/described": "it differs in tags", "locked/compliance": "it differs in retention"})
    expected.update({"locked/free": "it differs in legal hold", "plain/": "its policy configuration differs"})
    check_equal(findings(target.document("verify", "--wait", code=10)["verification"]), expected, "the differences")

    source.stop()
    target.run("finish", code=1)
    target.run("finish", "--yes")
    wait_status(target.server, lambda it: "IMPORT_WAITING" in problems(it), "health says that the import waits")
    check_equal(target.document("status", "old")["removedVersions"], 0, "nothing is removed without a listing")
    source.start()
    status = target.document("status", "--wait", code=10)
    check_equal((status["state"], status["removedVersions"], status["updatedVersions"]), ("finished", 3, 3), "the last pass")
    check_equal(findings(status["lastCopy"]), {"locked/governance": gone + ", but it is locked here"}, "a lock holds")
    wait_status(target.server, lambda it: "IMPORT_WAITING" not in problems(it), "health is good again")
    for key in ("ours", "dir0"):
        target.s3.head_object(Bucket="plain", Key=key)
        target.s3.delete_object(Bucket="plain", Key=key)
    version = target.s3.head_object(Bucket="locked", Key="governance")["VersionId"]
    target.s3.delete_object(Bucket="locked", Key="governance", VersionId=version, BypassGovernanceRetention=True)
    for bucket in (*BUCKETS, "many"):
        check_same(s3, target.s3, bucket)
    check_equal(target.s3.get_bucket_lifecycle_configuration(Bucket="plain")["Rules"], [EXPIRY_RULE], "the lifecycle rules")
    check_equal(error_of(target.s3.get_bucket_policy, Bucket="plain"), "NoSuchBucketPolicy", "the policy that the source dropped")
    target.run("verify", "--wait")
    target.s3.delete_bucket_lifecycle(Bucket="plain")
    differences = findings(target.document("verify", "--wait", code=10)["verification"])
    check_equal(differences, {"plain/": "its lifecycle configuration differs"}, "the differences after the last pass")
    admin(target.server, "scrub", "start", "--deep", "--wait")


class OddSource(BaseHTTPRequestHandler):
    """Knows no versions or settings, lists in its own order, and breaks off the first transfer of `broken`."""

    protocol_version = "HTTP/1.1"
    objects = {key: key.encode() * 40_000 for key in ("z", "a", "broken", "made-up", "word", "failing", "../out")}
    unlisted, ranges, years = set(), [], {}

    def log_message(self, *arguments):
        pass

    def etag(self, key):
        return {"made-up": "0" * 32, "word": "no-digest"}.get(key) or hashlib.md5(self.objects[key]).hexdigest()

    def answer(self, status, body, headers=(), cut=None):
        self.send_response(status)
        for name, value in (*headers, ("Content-Length", len(body))):
            self.send_header(name, str(value))
        with contextlib.suppress(ConnectionError):  # the next command ends the requests of a pass
            self.end_headers()
            self.wfile.write(b"" if self.command == "HEAD" else body[:cut])
        self.close_connection = cut is not None

    def listing(self, prefix):
        keys = [key for key in self.objects if key.startswith(prefix) and (prefix or key not in self.unlisted)]
        entry = "<Contents><Key>{}</Key><LastModified>{}-01-02T03:04:05.678Z</LastModified>"
        entry += '<ETag>"{}"</ETag><Size>{}</Size></Contents>'
        entries = "".join(entry.format(key, self.years.get(key, 2020), self.etag(key), len(self.objects[key])) for key in keys)
        self.answer(200, f"<ListBucketResult><IsTruncated>false</IsTruncated>{entries}</ListBucketResult>".encode())

    def do_GET(self):
        path, _, query = self.path.partition("?")
        key, parameters = path.removeprefix("/odd").removeprefix("/"), urllib.parse.parse_qs(query)
        if path == "/":
            self.answer(
                200, b"<ListAllMyBucketsResult><Buckets><Bucket><Name>odd</Name></Bucket></Buckets></ListAllMyBucketsResult>"
            )
        elif "list-type" in parameters:
            self.listing(parameters.get("prefix", [""])[0])
        elif not key or key == "failing":
            code = "InternalError" if key else "NotImplemented"
            self.answer(500 if key else 501, f"<Error><Code>{code}</Code></Error>".encode())
        elif wanted := self.headers["Range"]:
            self.ranges.append(wanted)
            body, first = self.objects[key], int(wanted.removeprefix("bytes=").rstrip("-"))
            headers = [("ETag", self.etag(key)), ("Content-Range", f"bytes {first}-{len(body) - 1}/{len(body)}")]
            self.answer(206, body[first:], headers)
        else:
            self.answer(200, self.objects[key], [("ETag", self.etag(key))], cut=100_000 if key == "broken" and not query else None)

    do_HEAD = do_GET


def odd_source(target):
    server = ThreadingHTTPServer(("127.0.0.1", free_port()), OddSource)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    target.add_remote("odd", f"http://127.0.0.1:{server.server_port}", ROOT)
    status = target.start("odd", "--wait", code=10)
    check_equal(sorted(findings(status["lastCopy"])), ["odd/../out", "odd/failing"], "what was not carried over")
    check_equal(sorted(it.get("key", "") for it in status["notes"]), ["", "made-up"], "notes about ETags")
    check(OddSource.ranges, "the broken transfer was continued")
    target.run("verify", code=2)  # which of the two?
    del OddSource.objects["failing"], OddSource.objects["../out"]
    for key, content in OddSource.objects.items():
        check_equal(target.s3.get_object(Bucket="odd", Key=key)["Body"].read(), content, f"the content of {key}")
    before = describe(target.s3, "odd")

    OddSource.unlisted.add("a")
    status = target.document("finish", "odd", "--yes", "--wait")
    check_equal((status["copiedVersions"], status["removedVersions"]), (5, 0), "order and gaps of a listing do no harm")
    OddSource.objects["z"], OddSource.years["z"] = b"from a snapshot", 2019
    target.start("odd")
    status = target.document("finish", "odd", "--yes", "--wait", code=10)
    check("an older version" in findings(status["lastCopy"])["odd/z"], "the source that was put back is not named")
    OddSource.objects.clear()
    target.start("odd")
    status = target.document("finish", "odd", "--yes", "--wait", code=10)
    check_equal(status["lastCopy"]["findingCount"], 5, "an empty source is not believed")
    check_equal(describe(target.s3, "odd"), before, "the bucket")
    check_equal(target.document("cancel", "odd")["state"], "cancelled", "the state")
    target.run("status", "odd", code=4)
    admin(target.server, "remote", "remove", "odd")
    server.shutdown()


def body(directory):
    with Server(directory / "source", drives=1) as source, Server(directory / "target", drives=3) as server:
        s3, target, relay = boto(source.endpoint, ROOT), Target(server), Relay(source.port)
        target.add_remote("old", relay.endpoint, ROOT)
        for case, arguments in (
            (refusals, [target]),
            (first_copy, [source, s3, target]),
            (survives_a_kill, [s3, target, relay]),
            (follows, [s3, target]),
            (cuts_over, [source, s3, target]),
            (odd_source, [target]),
        ):
            say(case.__name__)
            case(*arguments)
        check_equal(S3("127.0.0.1", server.port, ROOT).request("GET", "/plain").status, 404, "the default tenant has nothing")


if __name__ == "__main__":
    run_test(body)
