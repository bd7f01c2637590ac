"""A deep scrub passes every kind of intact object, and reports none under a disabled or destroyed key. With three of six drives
away a scrub fails, names the drives and lists the unreadable objects. The list empties as objects are
deleted, replaced or readable again."""

import base64
import hashlib
import json

import boto3
from disk_api import DiskApi
from botocore.config import Config
from health import codes, wait_settled
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from server import ROOT, Server
from tenancy import Admin, client

KIB, MIB = 1 << 10, 1 << 20
JOB_FAILED = 10
PATIENCE = 120
CUSTOMER = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": stream(9, 32)}
FROM_CUSTOMER = {f"CopySource{name}": value for name, value in CUSTOMER.items()}


def ask(admin, *words):
    return json.loads(admin.run("--json", *words))


def scrub(admin, *flags, code=0):
    admin.run("scrub", "start", *flags, f"--wait={PATIENCE}", code=code, seconds=PATIENCE + 30)
    return ask(admin, "scrub", "status")["job"]["findings"]


def lost(admin):
    return [(item["tenant"], item["bucket"], item["key"], item["version"], item["state"]) for item in ask(admin, "repair", "lost")["items"]]


def append(s3, key, offset, data):
    check(s3.put("plain", key, data, {"x-amz-write-offset-bytes": str(offset)}).ok, f"append to {key}")


def put_composite(boto, key):
    """A multipart object with a composite checksum: a range of another object, then an uploaded part."""
    upload = {"Bucket": "plain", "Key": key}
    upload["UploadId"] = boto.create_multipart_upload(**upload, ChecksumAlgorithm="SHA256")["UploadId"]
    copied = boto.upload_part_copy(**upload, PartNumber=1, CopySource="plain/blocks", CopySourceRange=f"bytes={3 * MIB + 5}-{9 * MIB - 7}")
    tail = stream(5, 1000)
    sent = boto.upload_part(**upload, PartNumber=2, Body=tail, ChecksumSHA256=base64.b64encode(hashlib.sha256(tail).digest()).decode())
    parts = [
        {"PartNumber": number, "ETag": part["ETag"], "ChecksumSHA256": part["ChecksumSHA256"]}
        for number, part in enumerate((copied["CopyPartResult"], sent), 1)
    ]
    boto.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})


def put_every_kind(server, admin):
    """Returns the number of versions that have an ETag or checksum to compare."""
    s3 = server.s3()
    boto = boto3.client(
        "s3",
        endpoint_url=server.endpoint,
        region_name=ROOT.region,
        aws_access_key_id=ROOT.access_key,
        aws_secret_access_key=ROOT.secret_key,
        config=Config(s3={"addressing_style": "path"}),
    )
    for bucket in ("plain", "other"):
        boto.create_bucket(Bucket=bucket)
    sizes = {"empty": 0, "inline": 300, "small": 30 * KIB, "blocks": 9 * MIB, "log": 200 * KIB, "was empty": 0}
    for key, size in sizes.items():
        check(s3.put("plain", key, stream(size, size)).ok, f"put of {key}")
    append(s3, "log", 200 * KIB, b"a line")
    append(s3, "log", 200 * KIB + 6, stream(1, 50 * KIB))
    append(s3, "was empty", 0, b"a line")
    for key in ("parts", "longer parts"):
        check(s3.multipart("plain", key, [stream(2, 5 * MIB), stream(3, 100)]).ok, f"upload of {key}")
    append(s3, "longer parts", 5 * MIB + 100, b"a line")
    put_composite(boto, "composite")
    copied = ("inline", "log", "composite")
    for key in copied:
        boto.copy_object(Bucket="other", Key=key, CopySource=f"plain/{key}")
        boto.copy_object(Bucket="other", Key=f"rewritten {key}", CopySource=f"plain/{key}", StorageClass="REDUCED_REDUNDANCY")
    boto.put_object(Bucket="plain", Key="customer", Body=stream(4, 200 * KIB), **CUSTOMER)
    boto.copy_object(Bucket="plain", Key="was customer", CopySource="plain/customer", **FROM_CUSTOMER)

    acme = client(server, admin.key("tenant", "create", "acme"))
    admin.run("dedup", "set", "on", "--tenant", "acme")
    wait_until(lambda: acme.create_bucket("backups").ok, PATIENCE, "acme can make a bucket")
    for key in ("monday", "tuesday"):
        check(acme.put("backups", key, stream(6, 3 * MIB) + key.encode()).ok, f"put of {key}")
    return len(sizes) + 3 + 2 * len(copied) + 2


def intact_objects_pass(directory):
    with Server(directory, drives=3, arguments=["--customer-keys-over-http", "yes"]) as server:
        admin = Admin(server)
        count = put_every_kind(server, admin)
        admin.run("kms", "disable", "default")
        findings = scrub(admin, "--deep")
        check_equal((findings["verifiedObjects"], findings["lostObjects"]), (count, 0), "verified and lost objects")
        check(findings["decryptedObjects"] >= 1, "the SSE-C object was not decrypted")
        check_equal(lost(admin), [("default", "plain", "was customer", "null", "suspect")], "the list")
        admin.run("kms", "destroy", "acme", "--confirm", "acme")
        findings = scrub(admin, "--deep")
        check_equal((findings["destroyedObjects"], findings["lostObjects"]), (2, 0), "objects under destroyed keys, and lost ones")
        check_equal(ask(admin, "cluster", "status")["problems"], [], "problems")
    say(f"{count} objects of every kind are verified")


def unreadable_objects_are_listed(directory):
    with Server(directory, drives=6) as server:
        admin = Admin(server)
        acme = client(server, admin.key("tenant", "create", "acme"))
        wait_until(lambda: acme.create_bucket("photos").ok, PATIENCE, "acme can make a bucket")
        for key in ("deleted", "replaced"):
            check(acme.put("photos", key, stream(1, 200 * KIB)).ok, f"put of {key}")
        check(acme.put("photos", "inline", b"small").ok, "put")
        check(acme.create_bucket("history").ok, "create")
        enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        check(acme.request("PUT", "/history", query=[("versioning", "")], body=enable).ok, "versioning")
        version = wait_until(lambda: acme.put("history", "old", stream(2, 200 * KIB)).headers.get("x-amz-version-id"), 20, "a version")
        check(acme.delete("history", "old").ok, "delete")
        DiskApi(acme).create("team")
        on_disk = acme.put("team", "a/file", stream(3, 200 * KIB)).headers["x-amz-version-id"]
        server.stop()
        for drive in server.drives[3:]:
            drive.rename(drive.with_suffix(".away"))
            drive.mkdir()
        server.start(wait=False)  # too few drives to become ready
        wait_until(lambda: sum('"serving"' in line for line in server.log_lines()) == 2, PATIENCE, "the server has started again")
        acme.close()

        findings = scrub(admin, code=JOB_FAILED)
        check_equal(sorted(findings["unreadDrives"]), ["n1/drive4", "n1/drive5", "n1/drive6"], "the unread drives")
        check_equal((findings["unreadShards"], findings["lostObjects"]), (12, 4), "unread shards and lost objects")
        old = ("acme", "history", "old", version, "unavailable")
        expected = [old] + [("acme", "photos", key, "null", "unavailable") for key in ("deleted", "replaced")]
        check_equal(lost(admin), expected + [("acme", "team", "a/file", on_disk, "unavailable")], "the list")
        check("\t".join(old) in admin.run("repair", "lost"), "the piped list")
        status = ask(admin, "cluster", "status")
        check(status["health"] == "error" and {"OBJECTS_LOST", "DATA_UNAVAILABLE"} <= codes(status), f"problems: {codes(status)}")
        check("JOB_FAILED_BLOCKS" in codes(status), f"the failed scrub is not reported: {codes(status)}")

        check(acme.delete("photos", "deleted").ok and acme.put("photos", "replaced", b"small").ok, "delete and replace")
        team = DiskApi(acme).disk("team")
        team.move("a/file", "a/renamed")
        team.move("a/", "b/")
        moved = ("acme", "team", "b/renamed", team.entry("b/renamed")["revision"], "unavailable")
        wait_until(lambda: lost(admin) == [old, moved], PATIENCE, "deleted and replaced objects leave the list, and a moved one stays",
                   step=0.3)
        server.stop()
        for drive in server.drives[3:]:
            drive.rmdir()
            drive.with_suffix(".away").rename(drive)
        server.start()
        wait_until(lambda: not lost(admin), PATIENCE, "the readable object leaves the list", step=0.3)
        scrub(admin)
        wait_settled(server)
    say("unreadable objects are listed until they are not")


def body(directory):
    intact_objects_pass(directory / "intact")
    unreadable_objects_are_listed(directory / "unreadable")


if __name__ == "__main__":
    run_test(body)
