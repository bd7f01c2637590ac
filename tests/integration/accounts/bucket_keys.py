"""A key that is limited to one bucket lists that bucket's name and no other, through S3 and Swift."""

import json
import re

from operator_cli import admin
from outcome import check, check_equal, run_test
from replication import must
from server import Server
from swift_api import Account
from tenancy import Admin, client

PHOTOS = ["arn:aws:s3:::photos", "arn:aws:s3:::photos/*"]
WITH_SEGMENTS = [*PHOTOS, "arn:aws:s3:::photos_segments", "arn:aws:s3:::photos_segments/*"]


def allow(resources):
    return {"Effect": "Allow", "Action": ["s3:ListBucket", "s3:GetObject", "s3:PutObject"], "Resource": resources}


def deny_others(resources):
    """As in the keys that the console makes."""
    return {"Effect": "Deny", "Action": "s3:*", "NotResource": resources}


def deny_list(resource):
    return {"Effect": "Deny", "Action": "s3:ListAllMyBuckets", "Resource": resource}


def key_with(server, name, *statements):
    document = server.directory / "policy.json"
    document.write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
    admin(server, "user", "create", name)
    admin(server, "policy", "create", name, str(document))
    admin(server, "policy", "attach", name, "--user", name)
    return Admin(server).key("key", "create", name)


def listed(server, key, *query):
    answer = client(server, key).request("GET", "/", query)
    return re.findall("<Name>(.*?)<", answer.body.decode()) if answer.ok else answer.status


def body(directory):
    with Server(directory, drives=1) as server:
        owner = Account.of(server)
        for bucket in ("payroll", "photos", "photos_segments"):
            owner.must("PUT", bucket)
            owner.must("PUT", f"{bucket}/a", body=b"text")
        owner.must("POST", headers={"X-Account-Meta-Note": "private"})
        for name, statements in (("plain", [allow(PHOTOS)]), ("confined", [allow(PHOTOS), deny_others(PHOTOS)])):
            key = key_with(server, name, *statements)
            check_equal([listed(server, key), listed(server, key, ("prefix", "pay"))], [["photos"], []], f"the buckets of {name}")
            account = Account.of(server, key)
            headers = account.must("HEAD").headers
            check_equal((account.names(), headers["x-account-bytes-used"]), (["photos"], "4"), f"the account of {name}")
            check("x-account-meta-note" not in headers, "the account's metadata is shown")
        locator = Account.of(server, key_with(server, "locator", allow(PHOTOS) | {"Action": "s3:GetBucketLocation"}))
        check_equal((locator.names(), locator.must("HEAD").headers["x-account-bytes-used"]), (["photos"], "0"), "without s3:ListBucket")
        refused = ([allow(PHOTOS), deny_list("*")], [allow(PHOTOS), deny_list("arn:aws:s3:::*")], [allow("arn:aws:s3:::absent")])
        for number, statements in enumerate(refused):
            key = key_with(server, f"refused{number}", *statements)
            answers = [listed(server, key, *query) for query in ((), [("prefix", "ph")], [("bucket-region", "elsewhere")])]
            check_equal([*answers, Account.of(server, key).request("GET").status], [403] * 4, f"the lists with {statements}")
        large = Account.of(server, key_with(server, "large", allow(WITH_SEGMENTS), deny_others(WITH_SEGMENTS)))
        large.must("PUT", "photos_segments/film/1", body=b"part")
        large.must("PUT", "photos/film", {"X-Object-Manifest": "photos_segments/film/"}, b"")
        check_equal(must(large.request("GET", "photos/film")).body, b"part", "a large object with the manual's rights")


run_test(body)
