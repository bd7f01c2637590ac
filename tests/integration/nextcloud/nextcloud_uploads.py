"""Chunked uploads: their forms, resuming, the rules of the final MOVE, where the chunks wait, and quotas."""

import base64
import concurrent.futures
import hashlib
import random
import socket

from disk_dav import Dav
from disk_tenant import Tenant, succeeds
from nextcloud_api import ANDROID, DESKTOP, IOS, App, Upload, app_password
from outcome import check, check_equal, run_test, say, wait_until
from s3 import xml_text
from server import Server
from tenancy import Admin

MiB = 2**20


def expect(response, status, what):
    check_equal(response.status, status, f"{what}: {response}")
    return response


class Office:
    """A new tenant, in which ann and bob edit the disk `team`."""

    def __init__(self, server, name):
        self.server, self.tenant = server, Tenant(server, name)
        self.team = self.tenant.api.create("team")
        self.ann, self.bob = self.tenant.user("ann"), self.tenant.user("bob")
        for user in ("ann", "bob"):
            self.team.share("editor", user=user)
        self.app = App(self.ann.s3, "ann")
        self.app.list()
        self.home = self.ann.disk("home-ann")

    def device(self, headers):
        return App(self.ann.s3.clone(), "ann", headers)

    def set_quota(self, size, *subject):
        """Returns when it binds ann's uploads to the team's disk."""
        self.tenant.admin("quota", "set", *subject, "--bytes", str(size))
        names = ("d:quota-used-bytes", "d:quota-available-bytes")
        wait_until(lambda: sum(map(int, self.app.entry("team", names).values())) == size, 30, "the quota applies")


def unfinished(disk):
    return [each["path"] for each in disk.must("GET", "space")["uploads"]["largest"]]


def staged(app, name, path, *chunks):
    """An upload with chunks from 1. Without a path it has no destination."""
    upload = Upload(app, name, {"destination": app.url(path)} if path else {})
    expect(upload.begin(), 201, "MKCOL")
    for number, data in enumerate(chunks, 1):
        expect(upload.put(f"{number:05}", data), 201, "a chunk")
    return upload


def old_desktop(office):
    upload = Upload(office.app, "123456")
    expect(upload.begin({"oc-total-length": "11"}), 201, "MKCOL")
    for number, data in enumerate((b"hello ", b"world")):
        expect(upload.put(f"{number:016}", data), 201, "a chunk")
    check_equal((upload.chunks(), unfinished(office.home)), ({0: 6, 1: 5}, [".nextcloud-upload"]), "the chunks and their place")
    check_equal(office.home.contents(), {}, "the files of the home")
    digest = hashlib.sha256(b"hello world").hexdigest()
    headers = {"oc-total-length": "11", "oc-checksum": f"SHA256:{digest}", "x-oc-mtime": "1700000000"}
    done = expect(upload.finish("team/a b.txt", headers), 201, "MOVE")
    entry = office.app.entry("team/a b.txt")
    check_equal([done.headers[name] for name in ("oc-fileid", "etag", "oc-etag", "x-oc-mtime")],
                [entry["oc:id"], entry["d:getetag"], entry["d:getetag"], "accepted"], "the headers of the MOVE")
    check_equal((entry["d:getlastmodified"], entry["oc:checksums"]), ("Tue, 14 Nov 2023 22:13:20 GMT", f"SHA256:{digest}"),
                "the time and the digest")
    expect(upload.finish("team/a b.txt", headers), 404, "a repeated MOVE")
    expect(upload.put("0", b"late"), 404, "a late chunk")
    check_equal((office.team.contents(), len(office.team.history("a b.txt"))), ({"a b.txt": b"hello world"}, 1), "the result")
    check_equal(unfinished(office.home), [], "what is left")


def large_file_in_any_order(office):
    data = random.Random(1).randbytes(MiB) * 65
    pieces = [data[first : first + 9_000_001] for first in range(0, len(data), 9_000_001)]
    upload = staged(office.app, "large", "team/large", b"replaced later")

    def send(number):
        return Upload(office.device(DESKTOP), "large", upload.headers).put(f"{number + 1:05}", pieces[number]).status

    order = [*reversed(range(len(pieces))), 3]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        check_equal(set(pool.map(send, order)), {201}, "chunks in parallel")
    office.set_quota(100 * MiB, "--bucket", "team")
    expect(upload.finish("team/large", {"oc-total-length": str(len(data))}), 201, "MOVE with room for one copy")
    check(office.team.read("large") == data, "the file has other bytes")
    expect(office.app.request("PUT", "plain", body=data), 201, "a PUT of the same bytes")
    chunked, plain = office.team.entry("large"), office.home.entry("plain")
    check_equal((chunked["digest"], chunked["etag"]), (plain["digest"], plain["etag"]), "the digest and the ETag")


def resuming(office):
    upload = staged(office.app, "resumed", "team/film", b"one ", b"two ")
    basic = base64.b64encode(f"ann:{office.app.password}".encode()).decode()
    with socket.create_connection(("127.0.0.1", office.server.port), timeout=60) as connection:
        connection.sendall(f"PUT {upload.url}/00003 HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Basic {basic}\r\n"
                           "Content-Length: 100\r\nExpect: 100-continue\r\n\r\n".encode())
        check(connection.recv(100).startswith(b"HTTP/1.1 100"), "the server does not read the chunk")
        connection.sendall(b"half")
        check_equal(upload.chunks(), {1: 4, 2: 4}, "the chunks while one arrives")
        office.server.kill()
    office.server.start()
    office.ann.s3.close()
    office.team.s3.close()
    expect(upload.begin(), 201, "a repeated MKCOL")
    check_equal(upload.chunks(), {1: 4, 2: 4}, "the chunks after a crash")
    expect(upload.put("00003", b"three"), 201, "the last chunk")
    expect(upload.finish("team/film"), 201, "MOVE")
    check_equal((office.team.read("film"), unfinished(office.team)), (b"one two three", []), "the result")


def incomplete_uploads(office):
    upload = staged(office.app, "gaps", "team/file")
    expect(upload.finish("team/file"), 400, "MOVE without chunks")
    for name in ("2", "3", "5"):
        expect(upload.put(name, name.encode()), 201, "a chunk")
    expect(upload.finish("team/file"), 400, "MOVE without the first chunk")
    expect(upload.put("1", b"1"), 201, "a chunk")
    expect(upload.finish("team/file", {"oc-total-length": "4"}), 400, "MOVE with a gap")
    expect(office.app.send("DELETE", f"{upload.url}/00005"), 204, "DELETE of a chunk")
    check_equal(upload.chunks(), {1: 1, 2: 1, 3: 1}, "the chunks")
    for total in ("2", "4", "three"):
        expect(upload.finish("team/file", {"oc-total-length": total}), 400, "MOVE with another length")
    for name in ("10000", "first", "1-", "-1"):
        expect(upload.put(name, b"x"), 400, f"the chunk {name}")
    check_equal(office.team.contents(), {}, "the files after refusals")
    expect(upload.finish("team/file", {"oc-total-length": "3"}), 201, "MOVE")

    damaged = staged(office.app, "damaged", "team/other", b"abc")
    expect(damaged.finish("team/other", {"oc-checksum": "SHA1:" + hashlib.sha1(b"abd").hexdigest()}), 400, "a wrong checksum")
    expect(damaged.propfind(), 404, "damaged chunks")
    dropped = staged(office.app, "dropped", "team/other", b"abc")
    expect(office.app.send("DELETE", dropped.url), 204, "DELETE of an upload")
    check_equal((office.team.contents(), unfinished(office.team)), ({"file": b"123"}, []), "the result")


def byte_ranges(office):
    upload = staged(office.app, "rclone-chunked-upload-1", None)
    expect(upload.put(f"{4:015}-{7:015}", b"efgh"), 400, "a range after a gap")
    for first, data in ((0, b"abcd"), (4, b"????"), (4, b"efgh"), (8, b"ij")):
        expect(upload.put(f"{first:015}-{first + len(data) - 1:015}", data), 201, "a range")
    expect(upload.put(f"{6:015}-{9:015}", b"ghij"), 400, "an overlapping range")
    expect(upload.finish("letters"), 201, "MOVE")
    check_equal(office.home.read("letters"), b"abcdefghij", "the file")


def rules_of_a_put(office):
    office.tenant.admin("kms", "create", "pay")
    under_key = {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": "pay"}
    succeeds(office.team.s3.put("team", "pay roll.xyz", b"old", {**under_key, "content-type": "text/csv"}))
    path = "team/pay roll.xyz"
    before = office.app.entry(path)
    upload, tag = staged(office.app, "edit", path, b"new"), f"<{office.app.url(path)}>"
    from_phone = Upload(office.device(IOS), "edit")
    expect(upload.finish(path), 412, "a new file of the desktop app with a namesake")
    expect(upload.finish(path, {"if": f'{tag} (["other"])'}), 412, "a stale If")
    expect(from_phone.finish(path, {"if-match": '"other"'}), 412, "a stale If-Match")
    expect(from_phone.finish(path, {"overwrite": "F"}), 412, "Overwrite: F")
    dav = Dav(office.bob.s3, "team")
    token = dav.lock("pay roll.xyz")
    expect(from_phone.finish(path), 423, "a locked file")
    succeeds(dav.request("UNLOCK", "pay roll.xyz", {"lock-token": token[1:-1]}))
    check_equal(office.team.read("pay roll.xyz"), b"old", "the file after refusals")
    done = expect(upload.finish(path, {"if": f"{tag} ([{before['d:getetag']}])"}), 204, "a current If")
    check_equal(done.headers["oc-fileid"], before["oc:id"], "the id after an overwrite")
    headers = {"if-match": done.headers["etag"], "content-type": "application/xml"}
    expect(staged(office.device(IOS), "again", path, b"newer").finish(path, headers), 204, "a current If-Match")
    stored = office.team.s3.get("team", "pay roll.xyz")
    key = stored.headers["x-amz-server-side-encryption-aws-kms-key-id"].rpartition("/")[2]
    check_equal((stored.body, key, stored.headers["content-type"], len(office.team.history("pay roll.xyz"))),
                (b"newer", "pay", "text/csv", 3), "the file, its key, type and history")
    check("x-amz-meta-nextcloud-upload" not in stored.headers, "the file has the upload's label")
    orphan = staged(office.app, "orphan", "team/no/file", b"x")
    expect(orphan.finish("team/no/file"), 409, "a missing folder")
    expect(orphan.finish("team/no/file", {"x-nc-webdav-auto-mkcol": "1"}), 201, "Auto-Mkcol")


def same_id(office):
    other_key = Admin(office.server).key("key", "create", "--tenant", office.tenant.name, "ann")
    apps = {"ann": office.device(ANDROID), "bob": App(office.bob.s3, "bob", ANDROID),
            "tablet": App(office.ann.s3, "ann", ANDROID, app_password(other_key))}
    # Bob imitates the label of ann's upload.
    label = hashlib.sha256(f"{office.ann.s3.credentials.access_key}/same".encode()).hexdigest()
    begun = succeeds(office.bob.s3.request("POST", "/team/file", [("uploads", "")], {"x-amz-meta-nextcloud-upload": label}))
    expect(Upload(apps["ann"], "same").propfind(), 404, "an upload that somebody else has labelled")
    succeeds(office.bob.s3.request("DELETE", "/team/file", [("uploadId", xml_text(begun.body, "UploadId"))]))
    uploads = {name: staged(app, "same", "team/file", name.encode()) for name, app in apps.items()}
    for name, upload in uploads.items():
        succeeds(upload.finish("team/file"))
        check_equal(office.team.read("file"), name.encode(), "the file of one device")

    first = staged(apps["ann"], "same", "team/first", b"of the ", b"first")
    second = staged(apps["ann"], "same", "second", b"other")
    check_equal((second.chunks(), unfinished(office.team)), ({1: 5}, []), "the chunks after a MKCOL for another file")
    expect(first.put("3", b"!"), 404, "a chunk of the first file")
    expect(first.finish("team/first"), 404, "MOVE of the first file")
    expect(second.finish("team/third", {"oc-total-length": "5"}), 201, "MOVE to another destination, with a length")
    check_equal((office.team.read("third"), unfinished(office.home)), (b"other", []), "the result")


def rights(office):
    upload = staged(office.app, "late", "team/file", b"data")
    office.team.share("reader", user="ann")
    wait_until(lambda: "CK" not in office.app.list()["team/"]["oc:permissions"], 30, "ann is a reader")
    check(not upload.finish("team/file").ok, "a reader has finished an upload")
    expect(Upload(office.app, "new", upload.headers).begin(), 403, "MKCOL of a reader")
    expect(staged(office.app, "old", None, b"data").finish("team/file"), 403, "MOVE of a reader")
    check_equal(office.team.contents(), {}, "the files")


def shares(office):
    office.home.fill({"plans/": None, "notes": b"old"})
    for path in ("plans/", "notes"):
        office.home.must("PUT", "members", {"role": "editor", "user": "bob", "path": path})
    phone = App(office.bob.s3, "bob", ANDROID)
    for path, status in (("plans/new", 201), ("notes", 204)):
        upload = staged(phone, "shared", path, b"from ", b"bob")
        check_equal((upload.chunks(), unfinished(office.home)), ({1: 5, 2: 3}, [path]), "the chunks and their place")
        expect(upload.finish(path), status, f"MOVE to {path}")
    check_equal(office.home.contents(), {"plans/": None, "plans/new": b"from bob", "notes": b"from bob"}, "the files")


def without_a_home(office):
    root = App(office.tenant.api.s3, "root")
    expect(staged(root, "one", None, b"one").finish("team/one"), 201, "an upload without a destination to the only disk")
    office.tenant.api.create("other")
    check_equal(sorted(root.list()), ["", "other/", "team/"], "the root's tree")
    expect(Upload(root, "two").begin(), 403, "MKCOL without a destination")
    expect(Upload(root, "two", {"destination": root.url("two")}).begin(), 403, "MKCOL for a file in the root")
    upload = staged(root, "two", "team/two", b"two")
    check_equal(upload.chunks(), {1: 3}, "the chunks")
    expect(upload.finish("team/two"), 201, "MOVE")
    check_equal(office.team.contents(), {"one": b"one", "two": b"two"}, "the files")


def quotas(office):
    data = bytes(600_000)
    office.tenant.admin("quota", "set", "--bucket", "home-ann", "--bytes", "700000")
    office.set_quota(1_500_000, "--user", "ann")
    expect(Upload(office.app, "huge").begin({"oc-total-length": "2000000"}), 507, "MKCOL of a file that cannot fit")
    expect(staged(office.app, "1", "team/1", data, data[:200_000]).finish("team/1"), 201, "a file that the home has no room for")
    expect(staged(office.app, "2", None, data).finish("team/2"), 201, "a file from the home, with room for one copy")
    expect(staged(office.app, "3", "team/3").put("1", data), 507, "a chunk beyond the quota")
    office.tenant.admin("quota", "rm", "--user", "ann")
    office.set_quota(1_600_000, "--bucket", "team")
    expect(staged(office.app, "4", None, data).finish("team/4"), 507, "a file from the home that the disk has no room for")
    check_equal(sorted(office.team.walk()), ["1", "2"], "the files")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (old_desktop, large_file_in_any_order, resuming, incomplete_uploads, byte_ranges, rules_of_a_put, same_id,
                     rights, shares, without_a_home, quotas):
            say(case.__name__)
            case(Office(server, case.__name__.replace("_", "-")))


run_test(body)
