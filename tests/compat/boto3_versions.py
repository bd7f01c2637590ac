"""boto3, unmodified: versioning, object lock and MFA delete, also over a restart of the server."""

import base64
import datetime
import time

from boto3_client import boto3, expect_error
from client import Client, client_test
from outcome import check, check_equal
from score import passed
from server import ROOT
from totp import one_time_code

BUCKET = "kept"


def versions_of(s3, bucket=BUCKET, size=1000):
    """(key, id, whether it is a delete marker) in the order of the listing, page by page."""
    found, markers = [], {}
    while True:
        page = s3.list_object_versions(Bucket=bucket, MaxKeys=size, **markers)
        entries = [(v["Key"], v["LastModified"], v["VersionId"], False) for v in page.get("Versions", [])]
        entries += [(m["Key"], m["LastModified"], m["VersionId"], True) for m in page.get("DeleteMarkers", [])]
        found += [(key, version, marker) for key, _, version, marker in entries]
        if not page["IsTruncated"]:
            return found
        markers = {"KeyMarker": page["NextKeyMarker"], "VersionIdMarker": page["NextVersionIdMarker"]}


def set_versioning(s3, status, **options):
    s3.put_bucket_versioning(Bucket=BUCKET, VersioningConfiguration={"Status": status, **options.pop("more", {})}, **options)


def versioning(s3):
    s3.create_bucket(Bucket=BUCKET)
    s3.put_object(Bucket=BUCKET, Key="a", Body=b"before")
    set_versioning(s3, "Enabled")
    check_equal(s3.get_bucket_versioning(Bucket=BUCKET)["Status"], "Enabled", "the status")
    ids = [s3.put_object(Bucket=BUCKET, Key="a", Body=b"%d" % i)["VersionId"] for i in range(5)]
    for i, version in enumerate(ids):
        got = s3.get_object(Bucket=BUCKET, Key="a", VersionId=version)
        check_equal((got["Body"].read(), got["VersionId"]), (b"%d" % i, version), "a version by its id")
    check_equal(s3.get_object(Bucket=BUCKET, Key="a", VersionId="null")["Body"].read(), b"before", "the null version")
    want = [("a", version, False) for version in [*reversed(ids), "null"]]
    for size in (1, 2, 1000):
        check_equal(versions_of(s3, size=size), want, f"all versions, {size} a page")

    marker = s3.delete_object(Bucket=BUCKET, Key="a")
    check(marker["DeleteMarker"], "a deletion makes a marker")
    expect_error("NoSuchKey", s3.get_object, Bucket=BUCKET, Key="a")
    check_equal(expect_error("405", s3.head_object, Bucket=BUCKET, Key="a", VersionId=marker["VersionId"]), 405, "a marker")
    s3.delete_object(Bucket=BUCKET, Key="a", VersionId=marker["VersionId"])
    check_equal(s3.get_object(Bucket=BUCKET, Key="a")["Body"].read(), b"4", "the object is back")
    s3.copy_object(Bucket=BUCKET, Key="a", CopySource={"Bucket": BUCKET, "Key": "a", "VersionId": ids[1]})
    check_equal(s3.get_object(Bucket=BUCKET, Key="a")["Body"].read(), b"1", "an older version is restored")
    return ids


def suspended(s3):
    set_versioning(s3, "Suspended")
    check("VersionId" not in s3.put_object(Bucket=BUCKET, Key="a", Body=b"null again"), "a put while suspended makes no id")
    check_equal(sum(version == "null" for _, version, _ in versions_of(s3)), 1, "null versions")
    expect_error("BucketNotEmpty", s3.delete_bucket, Bucket=BUCKET)


def empty(s3, bucket):
    objects = [{"Key": key, "VersionId": version} for key, version, _ in versions_of(s3, bucket)]
    gone = s3.delete_objects(Bucket=bucket, Delete={"Objects": objects})
    check_equal((len(gone["Deleted"]), gone.get("Errors")), (len(objects), None), "each version is deleted")
    s3.delete_bucket(Bucket=bucket)


def locks(s3):
    s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    seconds = datetime.timedelta(seconds=1)
    until = datetime.datetime.now(datetime.timezone.utc) + 300 * seconds
    governed = s3.put_object(Bucket="locked", Key="a", Body=b"x", ObjectLockMode="GOVERNANCE",
                             ObjectLockRetainUntilDate=until)["VersionId"]
    expect_error("AccessDenied", s3.delete_object, Bucket="locked", Key="a", VersionId=governed)
    refused = s3.delete_objects(Bucket="locked", Delete={"Objects": [{"Key": "a", "VersionId": governed}]})
    check_equal(refused["Errors"][0]["Code"], "AccessDenied", "a locked version among many")
    shorter = {"Mode": "GOVERNANCE", "RetainUntilDate": until - 100 * seconds}
    expect_error("AccessDenied", s3.put_object_retention, Bucket="locked", Key="a", Retention=shorter)
    s3.put_object_retention(Bucket="locked", Key="a", Retention=shorter, BypassGovernanceRetention=True)
    s3.put_object_legal_hold(Bucket="locked", Key="a", LegalHold={"Status": "ON"})
    expect_error("AccessDenied", s3.delete_object, Bucket="locked", Key="a", VersionId=governed,
                 BypassGovernanceRetention=True)
    s3.put_object_legal_hold(Bucket="locked", Key="a", LegalHold={"Status": "OFF"})
    s3.delete_object(Bucket="locked", Key="a", VersionId=governed, BypassGovernanceRetention=True)

    rule = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}}
    s3.put_object_lock_configuration(Bucket="locked", ObjectLockConfiguration=rule)
    check_equal(s3.get_object_lock_configuration(Bucket="locked")["ObjectLockConfiguration"], rule, "the configuration")
    strict = s3.put_object(Bucket="locked", Key="strict", Body=b"x")["VersionId"]
    check_equal(s3.head_object(Bucket="locked", Key="strict")["ObjectLockMode"], "COMPLIANCE", "the default lock")
    return strict


def second_factor(s3, server, work):
    """MFA delete: the codes of a device that a user has enabled, sent by the tenant's root."""
    aws = Client(server, work)
    iam = ["aws", "--endpoint-url", server.endpoint, "iam"]
    aws.run(*iam, "create-user", "--user-name", "Ann")
    serial = "arn:aws:iam::default:mfa/key"
    aws.run(*iam, "create-virtual-mfa-device", "--virtual-mfa-device-name", "key", "--outfile", work / "seed",
            "--bootstrap-method", "Base32StringSeed")
    text = (work / "seed").read_text().strip()
    seed = base64.b32decode(text + "=" * (-len(text) % 8))
    step = int(time.time()) // 30
    aws.run(*iam, "enable-mfa-device", "--user-name", "Ann", "--serial-number", serial,
            "--authentication-code1", one_time_code(seed, step - 1), "--authentication-code2", one_time_code(seed, step))
    proof = f"{serial} {one_time_code(seed, step + 1)}"
    more = {"MFADelete": "Enabled"}
    set_versioning(s3, "Enabled", more=more, MFA=proof)
    check_equal(s3.get_bucket_versioning(Bucket=BUCKET)["MFADelete"], "Enabled", "MFA delete")
    version = s3.put_object(Bucket=BUCKET, Key="guarded", Body=b"x")["VersionId"]
    expect_error("AccessDenied", s3.delete_object, Bucket=BUCKET, Key="guarded", VersionId=version)
    # A code counts once.
    expect_error("AccessDenied", s3.delete_object, Bucket=BUCKET, Key="guarded", VersionId=version, MFA=proof)


def body(server, work):
    s3 = boto3.client("s3", endpoint_url=server.endpoint, aws_access_key_id=ROOT.access_key, region_name="us-east-1",
                      aws_secret_access_key=ROOT.secret_key)
    versioning(s3)
    suspended(s3)
    for case in ("by their ids", "in pages", "delete markers", "restored by a copy", "suspended", "null"):
        passed("versions", case)
    strict = locks(s3)
    for case in ("governance and its bypass", "legal hold", "a bucket's default retention"):
        passed("locks", case)
    before = versions_of(s3)
    server.kill()
    server.start()
    check_equal(versions_of(s3), before, "versions after a crash")
    expect_error("AccessDenied", s3.delete_object, Bucket="locked", Key="strict", VersionId=strict)
    passed("locks", "compliance, after a crash")
    empty(s3, BUCKET)
    s3.create_bucket(Bucket=BUCKET)
    second_factor(s3, server, work)
    passed("versions", "MFA delete")


if __name__ == "__main__":
    client_test(body)
