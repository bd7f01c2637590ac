"""Looks at the backup "main" of a Server through `gabion admin`."""

import itertools

from disaster import restore
from operator_cli import admin_json, problems, wait_status
from outcome import check

JOB_FAILED = 10
copies = itertools.count()


def status(server):
    return admin_json(server, "backup", "status", "main")


def points(server):
    return admin_json(server, "backup", "points", "main")["items"]


def contents(s3, bucket):
    return {key: s3.get(bucket, key).body for key in s3.list(bucket)}


def saved(server, bucket, *more, code=0):
    """What a restore of a bucket of the default tenant gives."""
    name = f"restored-{next(copies)}"
    restore(server, "--bucket", bucket, "--to", name, *(more or ["--at", "latest"]), code=code)
    return contents(server.s3(), name)


def check_saved(server, bucket, when):
    got, want = saved(server, bucket), contents(server.s3(), bucket)
    wrong = [key for key in got.keys() | want.keys() if got.get(key) != want.get(key)]
    check(want and not wrong, f"{when}: the backup of {bucket} differs in {sorted(wrong)[:5]}")


def wait_problem(server, code, words):
    wait_status(server, lambda now: words in problems(now).get(code, ""), f"{code} says '{words}'")


def wait_no_problem(server):
    wait_status(server, lambda now: not any(code.startswith("BACKUP_") for code in problems(now)), "the backup has no problem")
