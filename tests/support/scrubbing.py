"""Stores every kind of object, runs scrubs, and lists the objects that they report as lost."""

import base64
import hashlib
import json

import boto3
from botocore.config import Config
from outcome import check, wait_until
from payload import stream
from server import ROOT
from tenancy import client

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
