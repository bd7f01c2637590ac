"""The version ids that applications have stored keep working after an import, with the same rights as the new ones."""

import json

from import_rig import Target, boto, error_of
from outcome import check_equal, run_test
from server import ROOT, Server
from tenancy import Admin

PAPER = {"Bucket": "docs", "Key": "paper"}
GONE = "0b9e41c2-5d1f-4c57-9a63-7e2f8d40a1bc"


def check_denials(target, old, new):
    Admin(target.server).run("user", "create", "--tenant", "acme", "ann")
    ann = boto(target.server.endpoint, Admin(target.server).key("key", "create", "--tenant", "acme", "ann"))
    target.s3.put_object_tagging(**PAPER, VersionId=old, Tagging={"TagSet": [{"Key": "kind", "Value": "secret"}]})
    for condition in (None, {"s3:ExistingObjectTag/kind": "secret"}, {"s3:versionid": new}):
        statements = [{"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::acme:user/ann"}, "Action": "s3:*",
                       "Resource": "arn:aws:s3:::docs/*"}]
        if condition:
            statements.append(statements[0] | {"Effect": "Deny", "Condition": {"StringEquals": condition}})
        target.s3.put_bucket_policy(Bucket="docs", Policy=json.dumps({"Statement": statements}))
        errors = [error_of(ann.get_object, **PAPER, VersionId=old),
                  error_of(ann.copy_object, Bucket="docs", Key="copy", CopySource=PAPER | {"VersionId": old})]
        check_equal(errors, ["AccessDenied" if condition else None] * 2, f"a read and a copy under {condition}")
    check_equal(error_of(ann.delete_object, **PAPER, VersionId=old), "AccessDenied", "a deletion")
    answer = ann.delete_objects(Bucket="docs", Delete={"Objects": [{"Key": "paper", "VersionId": old}]})
    check_equal(answer["Errors"][0]["Code"], "AccessDenied", "a deletion of several")


def body(directory):
    with Server(directory / "old", drives=1) as old, Server(directory / "new", drives=1) as server:
        source, target = boto(old.endpoint, ROOT), Target(server)
        source.create_bucket(Bucket="docs")
        source.put_bucket_versioning(Bucket="docs", VersioningConfiguration={"Status": "Enabled"})
        ids = [source.put_object(**PAPER, Body=b"%d" % number)["VersionId"] for number in range(120)]  # more than a page
        other = source.put_object(Bucket="docs", Key="paper2", Body=b"")["VersionId"]
        target.add_remote("old", old.endpoint, ROOT)
        target.start("old", "--wait")
        s3 = target.s3
        check_equal([s3.get_object(**PAPER, VersionId=ids[at])["Body"].read() for at in (0, 119)], [b"0", b"119"], "the contents")
        check_equal([error_of(s3.get_object, **PAPER, VersionId=each) for each in (other, GONE)], ["InvalidArgument", "NoSuchVersion"],
                    "the id of another key, and an unknown one of MinIO")
        check_denials(target, ids[1], s3.head_object(**PAPER, VersionId=ids[1])["VersionId"])
        s3.delete_object(**PAPER, VersionId=ids[2])
        s3.delete_object(**PAPER, VersionId=GONE)
        s3.delete_objects(Bucket="docs", Delete={"Objects": [{"Key": "paper", "VersionId": ids[119]}]})
        check_equal(len(s3.list_object_versions(Bucket="docs", Prefix="paper")["Versions"]), 119, "the versions that are left")
        check_equal(s3.get_object(**PAPER)["Body"].read(), b"118", "the current version")


run_test(body)
