"""Imports from MinIO of 2023 and early 2024, whose exports lack the claims and the expiry of service accounts, with names that
IAM does not allow. Argument: the prefix of the folders for MinIO's programs."""

import base64
import json
import os
import sys
import time

from conda import conda_prefix
from import_rig import Target, boto, error_of
from minio_server import MINIO_ROOT, Minio, installed
from operator_cli import admin
from outcome import check, check_equal, run_test, say
from s3 import Credentials
from server import Server

SECRET, LIFETIME = "secret-of-all", 16 * 60  # MinIO's least is 15 minutes
READS = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::*"]}]}
USERS = ["app", "App", "jörg", "build#1"]
KEYS = {"APPKEY": "app", "SHORT": "app", "ROOT!KEY": MINIO_ROOT.access_key, "OFJOERG": "jörg"}
REVOKED = "REVOKED"  # after the export


def fill(minio):
    (minio.directory / "reads").write_text(json.dumps(READS))
    minio.mc("admin", "policy", "create", "minio", "read: all", "reads")
    for user in USERS:
        minio.mc("admin", "user", "add", "minio", user, SECRET)
    minio.mc("admin", "group", "add", "minio", "Team A", *USERS)
    minio.mc("admin", "policy", "attach", "minio", "read: all", "--group", "Team A")
    expiry = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + LIFETIME))
    for key, user in KEYS.items():
        minio.mc("admin", "user", "svcacct", "add", "minio", user, "--access-key", key, "--secret-key", SECRET,
                 *(["--expiry", expiry] if key == "SHORT" else []))
    minio.mc("admin", "user", "svcacct", "add", "minio", "app", "--access-key", REVOKED, "--secret-key", SECRET)
    minio.mc("admin", "cluster", "iam", "export", "minio")
    minio.mc("admin", "user", "svcacct", "rm", "minio", REVOKED)
    s3 = boto(minio.endpoint, MINIO_ROOT)
    s3.create_bucket(Bucket="docs", ObjectLockEnabledForBucket=True)
    version = s3.put_object(Bucket="docs", Key="paper", Body=b"old", ServerSideEncryption="aws:kms")["VersionId"]
    s3.put_object(Bucket="docs", Key="paper", Body=b"new")
    return expiry, version


def check_release(directory, release):
    program = conda_prefix(f"{sys.argv[1]}-{release[:4]}", f"minio-server={release}") / "bin/minio"
    kms = {"MINIO_KMS_SECRET_KEY": "key:" + base64.b64encode(os.urandom(32)).decode()}
    minio = Minio(installed(sys.argv[1]), directory / "minio", kms).start(program)
    expiry, version = fill(minio)
    with Server(directory / "gabion", drives=1) as server:
        target = Target(server)
        target.add_remote("old", minio.endpoint, MINIO_ROOT)
        for _ in range(2):
            done = target.run("start", "old", "--tenant", "acme", "--iam", minio.directory / "minio-iam-info.zip", "--wait")
        check("SSE-KMS" in done.stdout and "'Team_A-" in done.stderr, f"the notes: {done.stdout}{done.stderr}")
        for key in [*USERS, *KEYS]:
            s3 = boto(server.endpoint, Credentials(key, SECRET))
            check_equal(s3.get_object(Bucket="docs", Key="paper", VersionId=version)["Body"].read(), b"old", f"a read by {key}")
            refusal = None if key == "ROOT!KEY" else "AccessDenied"
            check_equal(error_of(s3.put_object, Bucket="docs", Key="other"), refusal, f"a write by {key}")
        check_equal(error_of(boto(server.endpoint, Credentials(REVOKED, SECRET)).list_buckets), "InvalidAccessKeyId", "a revoked key")
        keys = admin(server, "--json", "key", "ls", "--tenant", "acme").stdout
        check_equal(keys.count(expiry.removesuffix("Z")), 1, f"the keys with an expiry in {keys}")
    minio.stop()


def body(directory):
    for release in ("2023.08.23.10.07.06", "2024.02.06.21.36.22"):
        say(release)
        check_release(directory / release, release)


run_test(body)
