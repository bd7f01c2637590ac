"""The real import follows a rehearsal, and both sides have changed in between. Nothing may differ without being named."""

import json

from import_rig import EXPIRY_RULE, Target, boto, error_of, findings
from operator_cli import admin
from outcome import check, check_equal, run_test, say
from server import ROOT, Server

FINAL = [{"Key": "state", "Value": "final"}]


def rehearse(s3, target):
    for bucket in ("settings", "gone", "again", "tested", "tagged", "shrunk"):
        s3.create_bucket(Bucket=bucket)
        if bucket == "tested":
            s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        s3.put_object(Bucket=bucket, Key="a", Body=b"a")
    public = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::settings/*"}
    s3.put_bucket_policy(Bucket="settings", Policy=json.dumps({"Version": "2012-10-17", "Statement": [public]}))
    s3.put_bucket_lifecycle_configuration(Bucket="settings", LifecycleConfiguration={"Rules": [EXPIRY_RULE]})
    for _ in range(2):
        target.start("old", "--wait")
        check_equal(target.document("finish", "--yes", "--wait")["notes"], [], "the notes while nothing differs")
        target.s3.put_bucket_policy(Bucket="settings", Policy=json.dumps({"Statement": public | {"Sid": ""}, "Version": "2012-10-17"}))
    target.run("finish", "--yes", "--wait")
    s3.put_object(Bucket="shrunk", Key="late", Body=b"late")
    check("shrunk/late" in target.run("finish", "--yes", "--wait", code=10).stdout, "a second finish does not name a late write")
    target.run("cancel")


def diverge(s3, target):
    s3.delete_bucket_policy(Bucket="settings")
    s3.delete_bucket_lifecycle(Bucket="settings")
    for bucket in ("gone", "again", "shrunk"):
        s3.delete_object(Bucket=bucket, Key="a")
    for bucket in ("gone", "again"):
        s3.delete_bucket(Bucket=bucket)
    s3.create_bucket(Bucket="again")
    s3.put_bucket_lifecycle_configuration(Bucket="tagged", LifecycleConfiguration={"Rules": [EXPIRY_RULE]})
    target.s3.delete_object(Bucket="tested", Key="a")
    target.s3.put_object_tagging(Bucket="tagged", Key="a", Tagging={"TagSet": FINAL})

    target.start("renamed", "--wait")
    named = ["again", "gone", "settings", "settings", "tested"]
    for step, more in ((["verify"], []), (["finish", "--yes"], ["tagged"])):
        status = target.document(*step, "--wait", code=10)
        check_equal(sorted(note["bucket"] for note in status["notes"]), sorted(named + more), f"the notes of {step[0]}")
    check_equal((list(findings(status["lastCopy"])), status["removedVersions"]), (["tagged/a"], 1), "the last pass")
    check_equal(target.s3.get_object_tagging(Bucket="tagged", Key="a")["TagSet"], FINAL, "the tags that were set here")
    check(error_of(target.s3.get_bucket_lifecycle_configuration, Bucket="tagged"), "rules act on disputed tags")


def follow_the_advice(s3, target):
    check(target.start("renamed", "--wait")["notes"], "a new import does not name the settings")
    target.s3.delete_bucket_policy(Bucket="settings")
    target.s3.delete_bucket_lifecycle(Bucket="settings")
    for bucket in ("gone", "again"):
        target.s3.delete_object(Bucket=bucket, Key="a")
        target.s3.delete_bucket(Bucket=bucket)
    [marker] = target.s3.list_object_versions(Bucket="tested")["DeleteMarkers"]
    target.s3.delete_object(Bucket="tested", Key="a", VersionId=marker["VersionId"])
    s3.put_object_tagging(Bucket="tagged", Key="a", Tagging={"TagSet": FINAL})
    admin(target.server, "import", "finish", "--yes", "--wait")
    check_equal(target.s3.get_bucket_lifecycle_configuration(Bucket="tagged")["Rules"], [EXPIRY_RULE], "the rules")


def body(directory):
    with Server(directory / "source", drives=1) as source, Server(directory / "target", drives=1) as server:
        s3, target = boto(source.endpoint, ROOT), Target(server)
        for remote in ("old", "renamed"):
            target.add_remote(remote, source.endpoint, ROOT)
        for case in (rehearse, diverge, follow_the_advice):
            say(case.__name__)
            case(s3, target)


run_test(body)
