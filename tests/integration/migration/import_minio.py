"""Moving in from a real MinIO: its buckets, and accounts that may do here exactly what they could do there.

Usage: import_minio.py DIRECTORY, where MinIO is installed.
"""

import base64
import json
import os
import re
import sys
from concurrent.futures import ThreadPoolExecutor

from import_rig import EXPIRY_RULE, MIB, Target, boto, check_same, error_of, fill, findings, in_days, put_parts
from minio_server import MINIO_ROOT, Minio, installed
from outcome import check, check_equal, run_test, say
from replication import must, put_document
from s3 import S3, Credentials
from server import Server

KEYS = 1100  # more than a page
HIDDEN_KEYS = ["p", "p-1", "p/q", "p/q/r", "z"]  # MinIO does not list the keys below an object
POLICIES = {
    "plain-only": [{"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::plain/*"]}],
    "basic": [
        {"Effect": "Allow", "Action": ["s3:GetObject", "s3:ListBucket", "s3:DeleteObject"], "Resource": ["arn:aws:s3:::hist*"]}
    ],
    "no-writes": [{"Effect": "Deny", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::plain/*"]}],
    "home": [
        {"Effect": "Allow", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::plain/${aws:username}/*"]},
        {"Effect": "Allow", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::history/${aws:userid}/*"]},
        {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::*"],
         "Condition": {"StringEquals": {"aws:userid": "eve", "aws:username": "eve"}}},
    ],
}
POLICIES["basic"][0]["Resource"] += [f"arn:aws:s3:::one-of-many-{number}/*" for number in range(500)]  # more than IAM takes
EXPIRES = "<Expiration><Days>90</Days></Expiration>"
MOVES = "<Transition><Days>30</Days><StorageClass>WARM</StorageClass></Transition>"
KEEPS = "<NoncurrentVersionExpiration>{}<NewerNoncurrentVersions>1</NewerNoncurrentVersions></NoncurrentVersionExpiration>"
ODD_RULES = {
    "whole": EXPIRES,
    "both": f"<Prefix>a</Prefix><Filter/>{MOVES}{EXPIRES}",
    "moves": MOVES,
    "count": "<NoncurrentVersionExpiration><NewerNoncurrentVersions>500</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
    "tagged": f"<Filter><Tag><Key>a</Key><Value>b</Value></Tag></Filter>{EXPIRES}{KEEPS.format('')}",
    "second": KEEPS.format("<NoncurrentDays>1</NoncurrentDays>"),
    "all": "<Expiration><Days>99</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
    "markers": "<DelMarkerExpiration><Days>3</Days></DelMarkerExpiration>",
}
USERS = {"app": "readwrite", "bob": "plain-only", "carol": "readwrite", "dave": "basic", "eve": "home", "ops": "consoleAdmin"}
USERS.update({"off": "readwrite", "frank": None, "grace": "basic"})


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


def fill_odd_settings(minio, s3):
    """What MinIO stores, and AWS would not."""
    s3.create_bucket(Bucket="odd")
    s3.put_object(Bucket="odd", Key="open", Body=b"")
    minio.mc("version", "enable", "minio/odd", "--excluded-prefixes", "tmp/")
    everybody = {"Effect": "Allow", "Principal": "*"}
    statements = [
        {**everybody, "Sid": "a b", "Action": "s3:GetObject", "NotResource": "arn:aws:s3:::odd/closed"},
        {**everybody, "Action": ["s3:HeadBucket", "s3:ListBucket", "s3:ListenNotification"], "Resource": "arn:aws:s3:::odd"},
        {"Effect": "Allow", "Principal": {"AWS": ["default", "b*"]}, "Action": "s3:*", "Resource": "arn:aws:s3:::odd/*"},
        {**everybody, "Effect": "Deny", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::odd/*"},
    ]
    s3.put_bucket_policy(Bucket="odd", Policy=json.dumps({"Id": "x", "Version": "2012-10-17", "Statement": statements}))
    cold = Minio(minio.programs, minio.directory / "cold").start()
    cold.mc("mb", "minio/cold")
    keys = ("--access-key", MINIO_ROOT.access_key, "--secret-key", MINIO_ROOT.secret_key)
    minio.mc("ilm", "tier", "add", "minio", "minio", "WARM", "--endpoint", cold.endpoint, "--bucket", "cold", *keys)
    must(put_document(S3("127.0.0.1", minio.port, MINIO_ROOT), "/odd", "lifecycle", lifecycle_of(ODD_RULES)))


def lifecycle_of(rules):
    text = "".join(f"<Rule><ID>{name}</ID><Status>Enabled</Status>{rule}</Rule>" for name, rule in rules.items())
    return f"<LifecycleConfiguration>{text}</LifecycleConfiguration>"


def check_odd_settings(minio, server):
    fill_odd_settings(minio, boto(minio.endpoint, MINIO_ROOT))
    minio.mc("quota", "set", "minio/odd", "--size", "1GiB")
    target = Target(server, "odds")
    target.add_remote("odd", minio.endpoint, MINIO_ROOT)
    target.start("odd", "--bucket", "odd", "--wait")
    notes = [note["reason"] for note in target.document("finish", "odd", "--yes", "--wait")["notes"]]
    expected = ("versioning excludes", "name accounts", "a Deny",
                "'tagged'", "'second'", "without its transitions.*'both'", "is not copied.*'moves'", "quota")
    check(len(notes) == len(expected) and all(map(re.search, expected, notes)), f"the notes: {notes}")
    check(" 1 version," in target.run("verify", "odd", "--wait").stdout, "one version is counted in the singular")
    target.s3.put_object(Bucket="odd", Key="closed", Body=b"")
    rules = target.s3.get_bucket_lifecycle_configuration(Bucket="odd")["Rules"]
    check_equal([rule["ID"] for rule in rules], [name for name in ODD_RULES if name not in ("moves", "second")], "the rules")
    check_equal([rule["ID"] for rule in rules if "NoncurrentVersionExpiration" in rule], ["count"], "the counts")
    check("s3:DeleteObjectVersion" in target.s3.get_bucket_policy(Bucket="odd")["Policy"], "the Deny covers versions")
    statuses = [server.s3().send("GET", f"/odds:odd/{key}", {"host": "localhost"}).status for key in ("open", "closed")]
    check_equal(statuses, [200, 403], "what a visitor gets")
    check_equal(server.s3().get("odds%3Aodd", "closed").status, 403, "what the tenant gets that the policy happens to name")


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
    s3.put_object(Bucket="encrypted", Key="folder/", Body=b"", ServerSideEncryption="AES256")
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
        check("policy consoleAdmin: of admin:*" in done.stderr, "admin actions are named")
        check("MinIO does not list a key such as p/q" in done.stdout, "the warning about hidden keys is missing")
        check("s3.leading_slash" in done.stdout and "s3.object_acls" in done.stdout, "the advice about settings is missing")
        notes = target.document("verify", "--read", "--wait")["notes"]
        check_equal([(note["bucket"], "SSE-KMS" in note["reason"]) for note in notes], [("encrypted", True)], "the notes")

        say("cut over")
        s3.put_object(Bucket="history", Key="file", Body=b"last")
        s3.delete_object(Bucket="plain", Key="dir0")
        s3.put_object_tagging(Bucket="plain", Key="parts", Tagging={"TagSet": [{"Key": "new", "Value": "tag"}]})
        s3.put_object_retention(
            Bucket="locked", Key="compliance", Retention={"Mode": "COMPLIANCE", "RetainUntilDate": in_days(9)}
        )
        status = target.document("finish", "--yes", "--wait")
        check_equal((findings(status["lastCopy"]), status["notes"]), ({}, notes), "what was not carried over")
        target.s3.head_object(Bucket="encrypted", Key="folder/")
        for side in (s3, target.s3):
            side.delete_object(Bucket="encrypted", Key="folder/")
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

        say("odd settings")
        check_odd_settings(minio, server)


if __name__ == "__main__":
    run_test(body)
