"""Moving in from a real MinIO: its buckets, and accounts that may do here exactly what they could do there.

Usage: import_minio.py DIRECTORY, where MinIO is installed.
"""

import base64
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor

from import_rig import EXPIRY_RULE, MIB, Target, boto, check_same, error_of, fill, findings, in_days, put_parts
from minio_server import MINIO_ROOT, Minio, installed
from outcome import check, check_equal, run_test, say
from s3 import Credentials
from server import Server

KEYS = 1100  # more than a page
HIDDEN_KEYS = ["p", "p-1", "p/q", "p/q/r", "z"]  # MinIO does not list the keys below an object
POLICIES = {
    "plain-only": [{"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::plain/*"]}],
    "basic": [
        {"Effect": "Allow", "Action": ["s3:GetObject", "s3:ListBucket", "s3:DeleteObject"], "Resource": ["arn:aws:s3:::hist*"]}
    ],
    "no-writes": [{"Effect": "Deny", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::plain/*"]}],
    "home": [{"Effect": "Allow", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::plain/${aws:username}/*"]}],
}
USERS = {"app": "readwrite", "bob": "plain-only", "carol": "readwrite", "dave": "basic", "eve": "home", "ops": "consoleAdmin"}
USERS.update({"off": "readwrite", "frank": None, "grace": None})


def credentials_of(name):
    return Credentials(name, f"{name}/+secret")


def make_accounts(minio):
    """All their credentials."""
    for name, statements in POLICIES.items():
        (minio.directory / name).write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
        minio.mc("admin", "policy", "create", "minio", name, name)
    for name, policy in USERS.items():
        minio.mc("admin", "user", "add", "minio", name, credentials_of(name).secret_key)
        if policy:
            minio.mc("admin", "policy", "attach", "minio", policy, "--user", name)
    for group, member, policy in (
        ("audit", "carol", "no-writes"),
        ("readers", "frank", "readonly"),
        ("idle", "grace", "readwrite"),
    ):
        minio.mc("admin", "group", "add", "minio", group, member)
        minio.mc("admin", "policy", "attach", "minio", policy, "--group", group)
    minio.mc("admin", "group", "disable", "minio", "idle")
    minio.mc("admin", "user", "disable", "minio", "off")
    services = {
        "svc-all": ["app"],
        "svc-narrow": ["app", "--policy", "plain-only"],
        "svc-expiring": ["app", "--expiry", in_days(30).strftime("%Y-%m-%dT%H:%M:%SZ")],
        "svc-off": ["app"],
        "svc-root": [MINIO_ROOT.access_key],
    }
    for name, arguments in services.items():
        keys = ["--access-key", name, "--secret-key", credentials_of(name).secret_key]
        minio.mc("admin", "user", "svcacct", "add", "minio", *arguments, *keys)
    minio.mc("admin", "user", "svcacct", "disable", "minio", "svc-off")
    return [credentials_of(name) for name in (*USERS, *services)]


def rights(endpoint, credentials):
    s3, out = boto(endpoint, credentials, attempts=4), set()  # MinIO closes the connection after some refusals
    for bucket, key in (("plain", "empty"), ("history", "file")):
        for name, call, arguments in (
            ("list", s3.list_objects_v2, {}),
            ("versions", s3.list_object_versions, {}),
            ("get", s3.get_object, {"Key": key}),
            ("get a version", s3.get_object, {"Key": key, "VersionId": "null"}),
            ("put", s3.put_object, {"Key": "probe", "Body": b""}),
            ("put at home", s3.put_object, {"Key": "eve/probe", "Body": b""}),
            ("delete a version", s3.delete_object, {"Key": "nothing", "VersionId": "null"}),
        ):
            if error_of(call, Bucket=bucket, **arguments) is None:
                out.add(f"{name} in {bucket}")
    return out


def body(directory):
    key = "imports:" + base64.b64encode(os.urandom(32)).decode()
    minio = Minio(installed(sys.argv[1]), directory / "minio", {"MINIO_KMS_SECRET_KEY": key}).start()
    s3 = boto(minio.endpoint, MINIO_ROOT)
    fill(s3)
    s3.create_bucket(Bucket="encrypted")
    rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}
    s3.put_bucket_encryption(Bucket="encrypted", ServerSideEncryptionConfiguration={"Rules": [rule]})
    s3.put_object(Bucket="encrypted", Key="small", Body=b"small")
    s3.put_object(Bucket="encrypted", Key="kms", Body=b"kms", ServerSideEncryption="aws:kms", SSEKMSKeyId="imports")
    put_parts(s3, "encrypted", "parts", [5 * MIB, 100])
    s3.create_bucket(Bucket="many")
    s3.put_bucket_versioning(Bucket="many", VersioningConfiguration={"Status": "Enabled"})
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda n: s3.put_object(Bucket="many", Key=f"d{n % 7}/{n % 400} +", Body=b"%d" % n), range(KEYS)))
    s3.put_bucket_versioning(Bucket="many", VersioningConfiguration={"Status": "Suspended"})
    s3.put_object(Bucket="many", Key="d0/0 +", Body=b"null")
    s3.delete_object(Bucket="many", Key="d1/1 +")
    s3.create_bucket(Bucket="hidden")
    for name in HIDDEN_KEYS:
        s3.put_object(Bucket="hidden", Key=name, Body=name.encode())
    check_equal([each["Key"] for each in s3.list_objects_v2(Bucket="hidden")["Contents"]], ["p", "p-1", "z"], "what MinIO lists")
    check_equal(s3.list_objects_v2(Bucket="hidden", Prefix="p/")["KeyCount"], 0, "what MinIO lists below an object")
    accounts = make_accounts(minio)
    minio.mc("admin", "cluster", "iam", "export", "minio")

    with Server(directory / "gabion", drives=3) as server:
        target = Target(server)
        target.add_remote("minio", minio.endpoint, MINIO_ROOT)
        say("copy")
        export = minio.directory / "minio-iam-info.zip"
        options = ("--follow", "--interval", "1", "--iam", export, "--wait")
        done = target.run("start", "minio", "--tenant", "acme", *options)
        say(done.stderr + done.stdout)
        check("policy consoleAdmin: actions that are not S3's are left out: admin:*" in done.stderr, "admin actions are named")
        check("MinIO does not list a key such as p/q" in done.stdout, "the warning about hidden keys is missing")
        check_equal(target.document("verify", "--read", "--wait")["notes"], [], "the notes")

        say("cut over")
        s3.put_object(Bucket="history", Key="file", Body=b"last")
        s3.delete_object(Bucket="plain", Key="dir0")
        s3.put_object_tagging(Bucket="plain", Key="parts", Tagging={"TagSet": [{"Key": "new", "Value": "tag"}]})
        s3.put_object_retention(
            Bucket="locked", Key="compliance", Retention={"Mode": "COMPLIANCE", "RetainUntilDate": in_days(9)}
        )
        status = target.document("finish", "--yes", "--wait")
        check_equal((findings(status["lastCopy"]), status["notes"]), ({}, []), "what was not carried over")
        for bucket in ("plain", "history", "locked", "encrypted", "many"):
            check_same(s3, target.s3, bucket)
        check_equal(target.s3.get_bucket_lifecycle_configuration(Bucket="plain")["Rules"], [EXPIRY_RULE], "the lifecycle rules")
        check_equal(target.s3.get_bucket_versioning(Bucket="many")["Status"], "Suspended", "versioning")
        for call, bucket, member in (("get_bucket_policy", "plain", "Policy"), ("get_bucket_tagging", "plain", "TagSet")):
            check_equal(getattr(target.s3, call)(Bucket=bucket)[member], getattr(s3, call)(Bucket=bucket)[member], call)

        say("rights")
        for credentials in accounts:
            there, here = rights(minio.endpoint, credentials), rights(server.endpoint, credentials)
            check_equal((sorted(here - there), sorted(there - here)), ([], []), f"what {credentials.access_key} gains and loses")
        check_equal(
            len(boto(server.endpoint, credentials_of("app")).list_buckets()["Buckets"]), 6, "the buckets of an application"
        )


if __name__ == "__main__":
    run_test(body)
