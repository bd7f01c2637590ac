"""What the tests of `gabion admin import` share: a source with one of everything, and a description of a bucket that is equal
for the source and its import."""

import hashlib
import json
import os
from datetime import datetime, timedelta, timezone

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from operator_cli import admin, admin_json
from outcome import check_equal, wait_until
from s3 import Credentials

MIB = 1 << 20
ODD_KEYS = ["a b+c%20&d=<e>?#", "dir/", "dir/sub/file", "dir-1", "dir0", "é/日本語/😀", "tab\tand\x01control", " edge ", "q\"'\\"]
EXPIRY_RULE = {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 30}}


def boto(endpoint, credentials, attempts=1):
    config = Config(s3={"addressing_style": "path"}, retries={"total_max_attempts": attempts}, proxies={}, read_timeout=120)
    keys = {"aws_access_key_id": credentials.access_key, "aws_secret_access_key": credentials.secret_key}
    return boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1", config=config, **keys)


def error_of(call, **arguments):
    """S3's code, or None."""
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return None


def in_days(days):
    return (datetime.now(timezone.utc) + timedelta(days=days)).replace(microsecond=0)


def put_parts(s3, bucket, key, sizes, **more):
    upload = {"Bucket": bucket, "Key": key, "UploadId": s3.create_multipart_upload(Bucket=bucket, Key=key, **more)["UploadId"]}
    checksum = {"ChecksumAlgorithm": more["ChecksumAlgorithm"]} if "ChecksumAlgorithm" in more else {}
    parts = []
    for number, size in enumerate(sizes, 1):
        answer = s3.upload_part(PartNumber=number, Body=os.urandom(size), **upload, **checksum)
        parts.append({"PartNumber": number, **{name: answer[name] for name in ("ETag", "ChecksumSHA256") if name in answer}})
    s3.complete_multipart_upload(MultipartUpload={"Parts": parts}, **upload)


def fill(s3):
    """The buckets plain, history and locked."""
    s3.create_bucket(Bucket="plain")
    for key in ODD_KEYS:
        s3.put_object(Bucket="plain", Key=key, Body=b"" if key.endswith("/") else key.encode())
    headers = {
        "ContentType": "text/x-test",
        "CacheControl": "max-age=7",
        "ContentDisposition": "inline",
        "ContentEncoding": "gzip",
    }
    s3.put_object(
        Bucket="plain", Key="described", Body=os.urandom(300_000), Metadata={"who": "me"}, Tagging="a=1&b=x%20y", **headers
    )
    s3.put_object(Bucket="plain", Key="empty", Body=b"")
    put_parts(s3, "plain", "parts", [5 * MIB + 1, 6 * MIB, 17], Tagging="large=yes")
    put_parts(s3, "plain", "one-part", [1000], ChecksumAlgorithm="SHA256")
    statement = {
        "Effect": "Allow",
        "Principal": {"AWS": ["*"]},
        "Action": ["s3:GetObject"],
        "Resource": ["arn:aws:s3:::plain/dir/*"],
    }
    s3.put_bucket_policy(Bucket="plain", Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
    s3.put_bucket_tagging(Bucket="plain", Tagging={"TagSet": [{"Key": "team", "Value": "storage"}]})
    s3.put_bucket_lifecycle_configuration(Bucket="plain", LifecycleConfiguration={"Rules": [EXPIRY_RULE]})

    s3.create_bucket(Bucket="history")
    s3.put_object(Bucket="history", Key="file", Body=b"before versioning")
    s3.put_bucket_versioning(Bucket="history", VersioningConfiguration={"Status": "Enabled"})
    for body in (b"one", b"same", b"same", None, b"back"):
        s3.put_object(Bucket="history", Key="file", Body=body) if body else s3.delete_object(Bucket="history", Key="file")
    s3.put_object(Bucket="history", Key="deleted", Body=b"gone", Tagging="old=1")
    s3.delete_object(Bucket="history", Key="deleted")

    s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    s3.put_object(Bucket="locked", Key="free", Body=b"free")
    for mode in ("GOVERNANCE", "COMPLIANCE"):
        s3.put_object(Bucket="locked", Key=mode.lower(), Body=b"kept", ObjectLockMode=mode, ObjectLockRetainUntilDate=in_days(3))
    s3.put_object(Bucket="locked", Key="held", Body=b"held", ObjectLockLegalHoldStatus="ON")
    rule = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 2}}
    s3.put_object_lock_configuration(Bucket="locked", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": rule})


def describe_version(s3, bucket, listed):
    name = {"Bucket": bucket, "Key": listed["Key"], "VersionId": listed["VersionId"]}
    answer = s3.get_object(**name)
    names = (
        "ContentType",
        "CacheControl",
        "ContentDisposition",
        "ContentEncoding",
        "ObjectLockMode",
        "ObjectLockRetainUntilDate",
    )
    out = {member: answer.get(member) for member in (*names, "ObjectLockLegalHoldStatus", "ETag", "LastModified")}
    out["metadata"] = {key.lower(): value for key, value in answer["Metadata"].items()}
    out["content"] = hashlib.sha256(answer["Body"].read()).hexdigest()
    if answer.get("TagCount"):
        out["tags"] = sorted((tag["Key"], tag["Value"]) for tag in s3.get_object_tagging(**name)["TagSet"])
    count = int(listed["ETag"].strip('"').partition("-")[2] or 0)
    out["parts"] = [s3.head_object(PartNumber=number + 1, **name)["ContentLength"] for number in range(count)]
    return out


def describe(s3, bucket):
    """By key, its versions and its markers, each the newest first."""
    out = {}
    for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket):
        for listed in page.get("Versions", []) + page.get("DeleteMarkers", []):
            time = listed["LastModified"].replace(microsecond=0)  # MinIO lists milliseconds; Gabion, like AWS, does not
            item = {"time": time, "latest": listed["IsLatest"], "null": listed["VersionId"] == "null"}
            if "ETag" in listed:
                item.update(describe_version(s3, bucket, listed))
            out.setdefault((listed["Key"], "ETag" in listed), []).append(item)
    return out


def check_same(source, target, bucket):
    theirs, ours = describe(source, bucket), describe(target, bucket)
    check_equal(sorted(ours), sorted(theirs), f"the keys of {bucket}")
    for key, versions in theirs.items():
        check_equal(len(ours[key]), len(versions), f"the number of versions of {key}")
        for got, want in zip(ours[key], versions):
            for member in want.keys() | got.keys():
                check_equal(got.get(member), want.get(member), f"{member} of {bucket}/{key}")


class Target:
    """A running Server with a tenant that imports."""

    def __init__(self, server, tenant="acme"):
        self.server, self.tenant = server, tenant
        made = admin_json(server, "tenant", "create", tenant)
        self.s3 = boto(server.endpoint, Credentials(made["accessKey"], made["secretKey"]))

    def add_remote(self, name, endpoint, credentials):
        secret = self.server.directory / f"{name}.secret"
        secret.write_text(credentials.secret_key)
        admin(
            self.server, "remote", "add", name, endpoint, "--access-key", credentials.access_key, "--secret-key-file", str(secret)
        )

    def run(self, *arguments, code=0):
        notes = ["--accept-notes"] if "--wait" in arguments else []
        return admin(self.server, "import", *map(str, arguments), *notes, code=code)

    def document(self, *arguments, code=0):
        return json.loads(self.run(*arguments, "--json", code=code).stdout)

    def start(self, remote, *arguments, code=0):
        return self.document("start", remote, "--tenant", self.tenant, *arguments, code=code)

    def wait(self, remote, condition, what):
        def met():
            status = self.document("status", remote)
            return status if condition(status) else None

        return wait_until(met, 120, what, step=0.2)


def findings(passed):
    return {f"{it['bucket']}/{it.get('key', '')}": it["reason"] for it in passed["findings"]}
