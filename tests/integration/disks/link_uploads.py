"""Folders, senders and multipart uploads at an upload link, and a zip of a selection."""

import io
import json
import os
import re
import zipfile

from disk_api import failure, parsed
from disk_tenant import Tenant, allow, run_cases
from link_visitor import new_link
from outcome import check, check_equal, run_test
from server import Server

PART = 5 << 20
FILM = os.urandom(PART + 7)
INVALID, GONE = (400, "InvalidArgument"), (404, "NoSuchUpload")


def inbox(tenant, disk, **fields):
    disk.mkdir("Inbox")
    return new_link(tenant.server, disk, "Inbox", "upload", **fields)


def files(disk):
    return sorted((re.sub(r"\([0-9a-f]{8}\)", "(TAG)", path), data) for path, data in disk.contents().items() if path[-1] != "/")


def begin(visitor, **query):
    return parsed(visitor.request("POST", "uploads", name="film", size=len(FILM), **query))["upload"]


def send_parts(visitor, upload):
    parts = enumerate((FILM[:PART], FILM[PART:]), 1)
    return [parsed(visitor.request("PUT", "parts", data, upload=upload, number=number))["etag"] for number, data in parts]


def folders(tenant, disk):
    visitor = inbox(tenant, disk)
    disk.put("Inbox/Tax/private", b"0")
    for data, batch in ((b"1", "a"), (b"2", "a"), (b"3", "b")):
        parsed(visitor.request("PUT", "upload", data, name="scan", folder="Tax/Jan/", batch=batch))
    for folder in ("../out", "a/../..", "a/" * 33, "x" * 241):
        check_equal(failure(visitor.request("PUT", "upload", b"", name="x", folder=folder)), INVALID, f"the folder {folder}")
    arrived = "Inbox/Tax (TAG)/Jan/scan"
    check_equal(files(disk), [(arrived, b"1"), (arrived, b"3"), (f"{arrived} (TAG)", b"2"), ("Inbox/Tax/private", b"0")], "files")
    listed = disk.must("GET", "children", path="Inbox", marks="true")
    check_equal([entry.get("marks") for entry in listed["entries"]], [["new"], ["new"], None], "the marks of the folders")
    disk.must("PUT", "seen", path="Inbox", up_to=listed["unseen"])
    check("unseen" not in disk.must("GET", "children", path="Inbox", marks="true"), "the folders stay new")


def senders(tenant, disk):
    visitor = inbox(tenant, disk, ask_name=True)
    check(parsed(visitor.get("info"))["ask_name"], "the page is not told to ask")
    check_equal(failure(visitor.upload("a", b"")), INVALID, "an upload without a sender")
    parsed(visitor.request("PUT", "upload", b"1", name="a", sender=" ../<b>A/S Ltd. ", folder="Tax"))
    check_equal(files(disk), [("Inbox/..__b_A_S Ltd. (TAG)/Tax/a", b"1")], "the files")
    check_equal(failure(disk.call("POST", "links", {"path": "Inbox", "access": "view", "ask_name": True})), INVALID, "viewing")


def denied_folder(tenant, disk):
    user = tenant.user("ann", allow("s3:PutObject", f"{disk.name}/Inbox/*/secret/*") | {"Effect": "Deny"})
    disk.share("editor", user="ann")
    visitor = inbox(tenant, user.disk(disk.name))
    check_equal(failure(visitor.request("PUT", "upload", b"", name="x", folder="a/secret")), (403, "NotPermitted"), "a Deny")
    check_equal(files(disk), [], "the files")


def parts(tenant, disk):
    visitor = inbox(tenant, disk)
    upload = begin(visitor, folder="Trip")
    for number, data in ((0, b""), (3, b"x"), (2, b"too long")):
        check_equal(failure(visitor.request("PUT", "parts", data, upload=upload, number=number)), INVALID, f"part {number}")
    check(not visitor.request("PUT", "parts", iter([b"too long"]), upload=upload, number=2).ok, "a long chunked part is stored")
    etags = send_parts(visitor, upload)
    check_equal([part["etag"] for part in parsed(visitor.get("parts", upload=upload))["parts"]], etags, "the listed parts")
    check_equal(failure(new_link(tenant.server, disk, "Inbox", "upload").get("parts", upload=upload)), GONE, "another link")
    for body in ("{", "[1, 2]", json.dumps(etags[:1])):
        check_equal(failure(visitor.request("POST", "parts", body, upload=upload)), INVALID, f"the completion {body}")
    disk.move("Inbox", "Received")
    disk.mkdir("Inbox")
    for _ in range(2):
        parsed(visitor.request("POST", "parts", json.dumps(etags), upload=upload))
    check_equal(files(disk), [("Received/Trip (TAG)/film", FILM)], "the files")
    check_equal(failure(visitor.request("DELETE", "parts", upload=upload)), GONE, "a refund for a stored file")


def limits(tenant, disk):
    visitor = inbox(tenant, disk, max_bytes=len(FILM))
    first = begin(visitor)
    check_equal(failure(visitor.request("POST", "uploads", name="b", size=1)), (403, "UploadLimitReached"), "a second upload")
    parsed(visitor.request("DELETE", "parts", upload=first))
    second = begin(visitor)
    check_equal(failure(visitor.request("DELETE", "parts", upload=first)), GONE, "a second refund")
    etags = send_parts(visitor, second)
    disk.must("DELETE", "links", id=visitor.link["id"])
    check_equal(failure(visitor.request("POST", "parts", json.dumps(etags), upload=second)), (404, "NoSuchLink"), "revoked")
    check_equal(files(disk), [], "the files")


def selection(tenant, disk):
    disk.fill({"Top/a": b"", "Top/b": b"", "Top/c/b": b"", "outside": b""})
    visitor = new_link(tenant.server, disk, "Top")
    with zipfile.ZipFile(io.BytesIO(visitor.get("zip", only="a/c").body)) as archive:
        check_equal(archive.namelist(), ["Top/", "Top/a", "Top/c/", "Top/c/b"], "the zip")
    for only in ("a/missing", "../outside", ""):
        check_equal(failure(visitor.get("zip", only=only)), (404, "NoSuchFile"), f"the selection {only!r}")


def body(directory):
    with Server(directory, drives=1) as server:
        run_cases(Tenant(server, "acme"), [folders, senders, denied_folder, parts, limits, selection])


run_test(body)
