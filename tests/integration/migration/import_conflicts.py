"""An import never destroys what only this side has, and names each key that it leaves different from the source's."""

import json

from import_rig import Target, boto, error_of, findings, in_days
from meddler import Meddler
from outcome import check, check_equal, run_test, say
from providers import error
from server import ROOT, Server

DIFFERS = 10  # the exit code


def content(s3, bucket, key):
    return s3.get_object(Bucket=bucket, Key=key)["Body"].read()


def check_findings(passed, wanted):
    found = findings(passed)
    check_equal(sorted(found), sorted(wanted), f"the keys of the findings {found}")
    for name, words in wanted.items():
        check(words in found[name], f"{name} does not say {words!r}: {found[name]}")


def copy(target, bucket, code=0):
    return target.start("old", "--bucket", bucket, "--wait", code=code)


def finish(target, code):
    return target.document("finish", "--yes", "--wait", code=code)


def written_here(s3, target, _):
    for side, text in ((s3, b"theirs"), (target.s3, b"written here")):
        side.create_bucket(Bucket="both")
        side.put_object(Bucket="both", Key="same-name", Body=text)
    target.s3.put_object(Bucket="both", Key="only-here", Body=b"ours")
    check_findings(copy(target, "both", DIFFERS)["lastCopy"], {"both/same-name": "written here"})
    check_findings(finish(target, DIFFERS)["lastCopy"], {"both/same-name": "written here"})
    check_equal([content(target.s3, "both", key) for key in ("same-name", "only-here")], [b"written here", b"ours"], "the objects here")


def locked_here(s3, target, _):
    s3.create_bucket(Bucket="locks", ObjectLockEnabledForBucket=True)
    versions = {key: s3.put_object(Bucket="locks", Key=key, Body=b"kept")["VersionId"] for key in ("held", "retained", "free")}
    copy(target, "locks")
    retention = {"Mode": "GOVERNANCE", "RetainUntilDate": in_days(3)}
    target.s3.put_object_legal_hold(Bucket="locks", Key="held", LegalHold={"Status": "ON"})
    target.s3.put_object_retention(Bucket="locks", Key="retained", Retention=retention)
    for key in ("held", "free"):
        s3.delete_object(Bucket="locks", Key=key, VersionId=versions[key])
    check_findings(finish(target, DIFFERS)["lastCopy"], {"locks/held": "locked here", "locks/retained": "locked here"})
    check_equal([each["Key"] for each in target.s3.list_object_versions(Bucket="locks")["Versions"]], ["held", "retained"], "what is left")
    check_equal(target.s3.get_object_retention(Bucket="locks", Key="retained")["Retention"], retention, "the retention")


def emptied_source(s3, target, _):
    s3.create_bucket(Bucket="emptied")
    s3.put_object(Bucket="emptied", Key="last", Body=b"last")
    copy(target, "emptied")
    s3.delete_object(Bucket="emptied", Key="last")
    check_findings(finish(target, DIFFERS)["lastCopy"], {"emptied/last": "bucket is empty"})
    check_equal(content(target.s3, "emptied", "last"), b"last", "the only copy")


def denial_here(s3, target, _):
    def policy(effect):
        statement = {"Effect": effect, "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::guarded/secret"}
        return json.dumps({"Version": "2012-10-17", "Statement": [statement]})

    s3.create_bucket(Bucket="guarded")
    s3.put_object(Bucket="guarded", Key="secret", Body=b"secret")
    copy(target, "guarded")
    target.s3.put_bucket_policy(Bucket="guarded", Policy=policy("Deny"))
    s3.put_bucket_policy(Bucket="guarded", Policy=policy("Allow"))
    check("denies access" in str(finish(target, 0)["notes"]), "the policy that stays is not named")
    check_equal(error_of(target.s3.get_object, Bucket="guarded", Key="secret"), "AccessDenied", "a read against the Deny")


def changed_while_read(s3, target, link):
    def replace_once(exchange):
        if exchange.command == "GET" and exchange.target.startswith("/busy/file"):
            link.rule = type(exchange).forward
            s3.put_object(Bucket="busy", Key="file", Body=b"second")
        exchange.forward()

    s3.create_bucket(Bucket="busy")
    s3.put_object(Bucket="busy", Key="file", Body=b"first!")
    link.rule = replace_once
    copy(target, "busy")
    check(link.rule is not replace_once, "the import has not read the object")
    finish(target, 0)
    ours, theirs = (side.get_object(Bucket="busy", Key="file") for side in (target.s3, s3))
    check_equal((ours["Body"].read(), ours["ETag"]), (b"second", theirs["ETag"]), "the object")


def unreadable_version(s3, target, link):
    def hide_first(exchange):
        if first in exchange.target:
            return exchange.respond(*error(403, "AccessDenied"))
        exchange.forward()

    s3.create_bucket(Bucket="gaps")
    s3.put_bucket_versioning(Bucket="gaps", VersioningConfiguration={"Status": "Enabled"})
    first, _ = (s3.put_object(Bucket="gaps", Key="file", Body=text)["VersionId"] for text in (b"first", b"second"))
    usual, link.rule = link.rule, hide_first
    check_findings(copy(target, "gaps", DIFFERS)["lastCopy"], {"gaps/file": "cannot be read"})
    link.rule = usual
    check_findings(finish(target, DIFFERS)["lastCopy"], {"gaps/file": "delete all versions of the key here"})
    check_equal(content(target.s3, "gaps", "file"), b"second", "the current version")

    [only] = target.s3.list_object_versions(Bucket="gaps")["Versions"]
    target.s3.delete_object(Bucket="gaps", Key="file", VersionId=only["VersionId"])
    copy(target, "gaps")
    check_equal([each["Size"] for each in target.s3.list_object_versions(Bucket="gaps")["Versions"]], [6, 5], "after the advice")


def body(directory):
    with Server(directory / "source", drives=1) as source, Server(directory / "target", drives=1) as server, Meddler(source.port) as link:
        s3, target = boto(source.endpoint, ROOT), Target(server)
        target.add_remote("old", link.url, ROOT)
        for case in (written_here, locked_here, emptied_source, denial_here, changed_while_read, unreadable_version):
            say(case.__name__)
            case(s3, target, link)
            target.run("cancel", code=None)


run_test(body)
