"""boto3, unmodified: keys of the client's (SSE-C), SSE-KMS and a bucket's default encryption. No client's key is in any log."""

import hashlib
import os

from client import MIB, Client, client_test
from operator_cli import admin
from outcome import check, check_equal, wait_until
from payload import stream
from score import passed
from server import ROOT, binary

import boto3
from boto3.s3.transfer import TransferConfig
from boto3_client import expect_error
from botocore.config import Config
from botocore.exceptions import ClientError

BUCKET = "encrypted"


def by(key, prefix="SSECustomer"):
    return {f"{prefix}Algorithm": "AES256", f"{prefix}Key": key}


def customers_keys(s3, work):
    key, other = os.urandom(32), os.urandom(32)
    data = stream(1, 3 * MIB + 5)
    put = s3.put_object(Bucket=BUCKET, Key="own", Body=data, **by(key))
    check_equal(put["SSECustomerAlgorithm"], "AES256", "the algorithm that PUT tells")
    check(put["ETag"] != f'"{hashlib.md5(data).hexdigest()}"', "the ETag tells of the content")
    got = s3.get_object(Bucket=BUCKET, Key="own", Range="bytes=1000003-2000000", **by(key))
    check(got["Body"].read() == data[1000003:2000001], "a range")
    check_equal(s3.head_object(Bucket=BUCKET, Key="own", **by(key))["ContentLength"], len(data), "the length")
    check_equal(expect_error("InvalidRequest", s3.get_object, Bucket=BUCKET, Key="own"), 400, "no key")
    check_equal(expect_error("AccessDenied", s3.get_object, Bucket=BUCKET, Key="own", **by(other)), 403, "another key")

    s3.copy_object(Bucket=BUCKET, Key="copy", CopySource={"Bucket": BUCKET, "Key": "own"}, **by(key, "CopySourceSSECustomer"),
                   **by(other))
    check(s3.get_object(Bucket=BUCKET, Key="copy", **by(other))["Body"].read() == data, "a copy under another key")
    large = work / "large"
    large.write_bytes(stream(2, 17 * MIB))
    s3.upload_file(str(large), BUCKET, "large", ExtraArgs=by(key), Config=TransferConfig(multipart_threshold=5 * MIB))
    s3.download_file(BUCKET, "large", str(work / "back"), ExtraArgs=by(key), Config=TransferConfig(multipart_threshold=5 * MIB))
    check((work / "back").read_bytes() == large.read_bytes(), "a multipart upload")
    return key


def refused(s3, key):
    try:
        s3.get_object(Bucket=BUCKET, Key=key)
    except ClientError as error:
        return error.response["Error"]["Code"] == "KMS.DisabledException"
    return False


def kms(s3, server, work):
    put = s3.put_object(Bucket=BUCKET, Key="kms", Body=b"text", ServerSideEncryption="aws:kms", BucketKeyEnabled=True)
    check_equal((put["ServerSideEncryption"], put["BucketKeyEnabled"]), ("aws:kms", True), "what PUT tells")
    head = s3.head_object(Bucket=BUCKET, Key="kms")
    check(head["SSEKMSKeyId"].startswith("arn:aws:kms:us-east-1:default:"), f"the key is {head['SSEKMSKeyId']}")
    expect_error("KMS.NotFoundException", s3.put_object, Bucket=BUCKET, Key="absent", Body=b"x", ServerSideEncryption="aws:kms",
                 SSEKMSKeyId="no-such-key")
    for call in (s3.put_object, s3.create_multipart_upload):
        expect_error("KMS.NotFoundException", call, Bucket=BUCKET, Key="empty", ServerSideEncryption="aws:kms", SSEKMSKeyId="no")

    def operate(*arguments):
        Client(server, work).run(binary(), "admin", "--endpoint", server.admin_endpoint, *arguments)
    operate("kms", "create", "payroll")
    named = s3.put_object(Bucket=BUCKET, Key="named", Body=b"text", ServerSideEncryption="aws:kms", SSEKMSKeyId="alias/payroll")
    check_equal(named["SSEKMSKeyId"], "arn:aws:kms:us-east-1:default:key/payroll", "the named key")
    check(s3.get_object(Bucket=BUCKET, Key="named")["Body"].read() == b"text", "an object under a named key")
    operate("kms", "disable", "default/payroll")
    wait_until(lambda: refused(s3, "named"), 5, "nothing under a disabled key is given out")

    rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}, "BucketKeyEnabled": True}
    s3.put_bucket_encryption(Bucket=BUCKET, ServerSideEncryptionConfiguration={"Rules": [rule]})
    told = s3.get_bucket_encryption(Bucket=BUCKET)["ServerSideEncryptionConfiguration"]["Rules"]
    check_equal(told, [rule], "the default")
    check_equal(s3.put_object(Bucket=BUCKET, Key="default", Body=b"x")["ServerSideEncryption"], "aws:kms", "by default")
    s3.delete_bucket_encryption(Bucket=BUCKET)
    check_equal(s3.put_object(Bucket=BUCKET, Key="default", Body=b"x")["ServerSideEncryption"], "AES256", "without a default")


def check_silence(server, key):
    """Neither the log, at its most talkative, nor the audit log has the key in any form."""
    import base64

    def export():
        text = admin(server, "audit", "export").stdout
        return text if '"key":"default"' in text else None

    text = server.log_path.read_bytes() + wait_until(export, 30, "the audit log has the requests", step=0.2).encode()
    for form in (key, base64.b64encode(key), key.hex().encode()):
        check(form not in text, "a client's key is in a log")


def body(server, work):
    s3 = boto3.client("s3", endpoint_url=server.endpoint, aws_access_key_id=ROOT.access_key, region_name="us-east-1",
                      aws_secret_access_key=ROOT.secret_key, config=Config(retries={"max_attempts": 0}, signature_version="s3v4"))
    s3.create_bucket(Bucket=BUCKET)
    key = customers_keys(s3, work)
    passed("encryption", "SSE-C: objects, ranges, copies, other keys refused")
    passed("encryption", "SSE-C: uploads in parts")
    kms(s3, server, work)
    passed("encryption", "SSE-KMS: the tenant's key and named ones, one that is disabled")
    passed("encryption", "a bucket's default")
    check_silence(server, key)
    passed("encryption", "no key of a client is in a log")


if __name__ == "__main__":
    client_test(body, arguments=["--log-level", "debug"])
