"""Requests about many keys share their commits, through S3, Swift and the disk API."""

import contextlib
import io
import json
import tarfile

from disk_api import DiskApi
from operator_cli import admin
from outcome import check, check_equal, run_test, say
from server import Server
from swift_api import Account
from swift_archives import archive, delete, extract

KEYS = [f"{number:03}" for number in range(400)]
excess = []


@contextlib.contextmanager
def few_commits(server, what):
    before = server.metric_sum("gabion_metadata_rounds_total")
    yield
    commits = server.metric_sum("gabion_metadata_rounds_total") - before
    say(f"{what}: {commits:g} commits for {len(KEYS)} keys")
    if commits > len(KEYS) / 3:
        excess.append(what)


def fill(account, container):
    report = extract(account, container, archive({key: key.encode() for key in KEYS}))
    check_equal((report["Number Files Created"], account.names(container)), (len(KEYS), KEYS), "the extracted files")


def swift(server, account):
    with few_commits(server, "archive extraction"):
        fill(account, "parts")
    account.must("PUT", "parts/whole", {}, json.dumps([{"path": f"parts/{key}"} for key in KEYS]), "multipart-manifest=put")
    check_equal(account.must("GET", "parts/whole").body, "".join(KEYS).encode(), "the contents")
    with few_commits(server, "deletion of a large object"):
        account.must("DELETE", "parts/whole", query="multipart-manifest=delete")
    check_equal(account.names("parts"), [], "what is left")
    fill(account, "parts")
    with few_commits(server, "bulk deletion"):
        delete(account, [f"parts/{key}" for key in KEYS])
    check_equal(account.names("parts"), [], "what is left")


def extraction_keeps_order_and_quotas(account):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, size in (("first", 1), ("a", 200_000), ("a", 2), ("b", 3), ("b", 400_000)):
            entry = tarfile.TarInfo(name)
            entry.size = size
            tar.addfile(entry, io.BytesIO(bytes(size)))
    extract(account, "twice", buffer.getvalue())
    check_equal([len(account.must("GET", f"twice/{name}").body) for name in "ab"], [2, 400_000], "the last entry of a name wins")
    account.must("PUT", "limited", {"X-Container-Meta-Quota-Count": "5"})
    report = extract(account, "", archive({"twice/first": b"x"} | {f"limited/{key}": b"x" for key in KEYS[:100]}))
    check_equal((account.names("limited"), len(report["Errors"])), (KEYS[:5], 95), "an archive in a container with a quota")


def disk_api(server):
    disk = DiskApi.of(server).create("team")
    files = {f"{key[:2]}/{key}/file": key.encode() for key in KEYS}

    def below(top):
        return {f"{top}/{path}": data for path, data in files.items()}

    def stored(top):
        return {path: data for path, data in disk.contents(top).items() if data is not None}

    with few_commits(server, "a batch of operations"):
        disk.fill(below("tree"))
    with few_commits(server, "a copy of many folders"):
        disk.do("copy", node=disk.entry("tree")["id"], path="copy")
    with few_commits(server, "their deletion"):
        disk.delete("tree")
    check_equal(stored(""), below("copy"), "the files after the deletion")
    with few_commits(server, "their restoration"):
        disk.do("restore", path="tree/")
    check_equal(stored("tree"), below("tree"), "the restored files")


def s3_after_split(server, account):
    fill(account, "split")
    admin(server, "range", "split", "--bucket", "split", "--yes", "--wait")
    with few_commits(server, "DeleteObjects after a split"):
        check(server.s3().delete_many("split", KEYS).ok, "DeleteObjects")
    check_equal(account.names("split"), [], "what is left")


def body(directory):
    with Server(directory, drives=1, arguments=["--threads", "4"]) as server:
        account = Account.of(server)
        swift(server, account)
        extraction_keeps_order_and_quotas(account)
        disk_api(server)
        s3_after_split(server, account)
    check(not excess, f"too many commits: {', '.join(excess)}")


if __name__ == "__main__":
    run_test(body)
