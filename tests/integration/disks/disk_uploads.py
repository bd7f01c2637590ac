"""Uploads to a disk: S3 requests with conditions, instant and delta uploads, resumed multipart uploads, and quotas."""

import base64
import hashlib
import json
import urllib.parse
import xml.etree.ElementTree as ET

from disk_api import copy_record, digest, failure, literal_record, put_operation
from disk_tenant import Tenant, allow, run_cases, succeeds
from outcome import check, check_equal, run_test
from payload import stream
from s3 import NAMESPACE, UNSIGNED, object_path, xml_text
from server import Server

MIB = 1 << 20
DIGEST_PART = 64 * MIB


def checksum(hex_digest):
    return base64.b64encode(bytes.fromhex(hex_digest)).decode()


def put_with_digest(disk, path, data, headers=None):
    return disk.s3.put(disk.name, path, data, {"x-amz-checksum-sha256": checksum(digest(data)), **(headers or {})})


def known(data):
    return {"size": len(data), "digest": digest(data)}


def base_of(entry):
    return {"base": entry["id"], "base_revision": entry["revision"]}


class Upload:
    """An S3 multipart upload with SHA-256 checksums."""

    def __init__(self, disk, key, headers=None):
        self.disk, self.key, self.path = disk, key, object_path(disk.name, key)
        begun = disk.s3.request("POST", self.path, [("uploads", "")], {"x-amz-checksum-algorithm": "SHA256", **(headers or {})})
        self.id = xml_text(succeeds(begun).body, "UploadId")

    def put(self, number, data):
        query, headers = [("partNumber", str(number)), ("uploadId", self.id)], {"x-amz-checksum-sha256": checksum(digest(data))}
        succeeds(self.disk.s3.request("PUT", self.path, query, headers, data, UNSIGNED))

    def parts(self):
        """As the server lists them, in the form of CompleteMultipartUpload."""
        listing = ET.fromstring(succeeds(self.disk.s3.request("GET", self.path, [("uploadId", self.id)])).body)
        names = ("PartNumber", "ETag", "ChecksumSHA256")
        parts = listing.iter(NAMESPACE + "Part")
        return ["".join(f"<{name}>{part.findtext(NAMESPACE + name)}</{name}>" for name in names) for part in parts]

    def complete(self, headers=None):
        body = f"<CompleteMultipartUpload>{''.join(f'<Part>{part}</Part>' for part in self.parts())}</CompleteMultipartUpload>"
        return self.disk.s3.request("POST", self.path, [("uploadId", self.id)], headers, body.encode())


def s3_headers(_tenant, disk):
    folder, node = disk.mkdir("folder")["node"], "ab" * 16
    attributes = {"x-gabion-node": node, "x-gabion-mtime": "1500000000000000001", "x-gabion-mode": "755"}
    written = succeeds(put_with_digest(disk, "folder/f", b"one", {**attributes, "x-gabion-if-parent": folder})).headers
    entry = disk.entry("folder/f")
    got = [entry[name] for name in ("id", "mtime_ns", "mode", "digest", "revision", "revision")]
    wanted = [node, 1500000000000000001, 0o755, digest(b"one"), written["x-gabion-revision"], written["x-amz-version-id"]]
    check_equal(got, wanted, "a file written by S3")
    for response in (disk.s3.get(disk.name, "folder/f"), disk.s3.head(disk.name, "folder/f")):
        expected = {**attributes, "x-gabion-revision": entry["revision"]}
        check_equal({name: response.headers.get(name) for name in expected}, expected, "the headers of a read")
    first = {"x-gabion-if-revision": entry["revision"]}
    check_equal(succeeds(disk.s3.put(disk.name, "folder/f", b"two", first)).headers["x-gabion-node"], node, "an overwrite's id")
    cursor, path = disk.head(), object_path(disk.name, "folder/f")
    copy = {**first, "x-amz-copy-source": f"{path}?versionId={entry['revision']}"}
    for method, headers in (("PUT", first), ("PUT", copy), ("DELETE", first)):
        check_equal(failure(disk.s3.request(method, path, (), headers)), (412, "StaleRevision"), f"{method} with {headers}")
    refusals = [
        ("folder/f", {"if-none-match": "*"}, (412, "PreconditionFailed")),
        ("folder/f", {"x-gabion-node": "cd" * 16}, (409, "NameTaken")),
        ("folder/g", {"x-gabion-node": node}, (409, "NodeIdTaken")),
        ("renamed/g", {"x-gabion-if-parent": folder}, (409, "ParentMoved")),
        ("g", {"x-gabion-node": "xyz"}, (400, "InvalidArgument")),
        ("g", {"x-gabion-mtime": "noon"}, (400, "InvalidArgument")),
        ("g", {"x-gabion-mode": "999"}, (400, "InvalidArgument")),
    ]
    for key, headers, expected in refusals:
        check_equal(failure(disk.s3.put(disk.name, key, b"x", headers)), expected, f"a PUT of {key} with {headers}")
    check_equal(disk.changes(cursor)[0], [], "the changes of refused requests")
    succeeds(disk.s3.request("DELETE", path, (), {"x-gabion-if-revision": disk.entry("folder/f")["revision"]}))
    check_equal(disk.children("folder"), [], "the folder after a conditional DELETE")


def instant(tenant, disk):
    data, other = stream(1, 2 * MIB), tenant.api.create("elsewhere")
    check_equal(failure(disk.call("POST", "instant", {"path": "f", **known(data)})), (404, "UnknownContent"), "new content")
    succeeds(put_with_digest(other, "original", data))
    disk.must("POST", "instant", {"path": "a/f", **known(data)})
    other.delete("original")
    other.must("DELETE", "trash", all="true")
    disk.move("a", "b")
    disk.must("POST", "instant", {"path": "second", "size": len(data), "digest": digest(data).upper()})
    check(disk.read("b/f") == disk.read("second") == data, "an instant upload has other bytes")
    check_equal(disk.entry("second")["digest"], digest(data), "its digest")
    refusals = [
        ({"path": "g", **known(data), "size": 5}, (404, "UnknownContent")),
        ({"path": "second", **known(data)}, (409, "NameTaken")),
        ({"path": "g", **known(data), "digest": "abc"}, (400, "InvalidArgument")),
    ]
    for body, expected in refusals:
        check_equal(failure(disk.call("POST", "instant", body)), expected, f"an instant upload of {body}")
    disk.delete("b")
    disk.put("second", b"overwritten")
    check_equal(failure(disk.call("POST", "instant", {"path": "g", **known(data)})), (404, "UnknownContent"), "old content")


def delta(_tenant, disk):
    old = stream(2, 3 * MIB)
    succeeds(put_with_digest(disk, "file", old))
    first = disk.entry("file")
    new = old[2 * MIB :] + b"inserted" + old[7 : MIB + 1] + old[:10]
    records = copy_record(2 * MIB, MIB) + literal_record(b"inserted") + copy_record(7, MIB - 6) + copy_record(0, 10)
    query, cursor = {**base_of(first), **known(new)}, disk.head()
    refusals = [
        (records, {"digest": digest(old)}, "BadDigest"),
        (records, {"size": len(new) + 1}, "MalformedDelta"),
        (records, {"size": len(new) - 1}, "MalformedDelta"),
        (records[:-1], {}, "MalformedDelta"),
        (records + b"X", {}, "MalformedDelta"),
        (copy_record(len(old) - 1, 2), known(b"xx"), "MalformedDelta"),
        (copy_record((1 << 64) - 1, 2), known(b"xx"), "MalformedDelta"),
        (literal_record(b"xx")[:-1], known(b"xx"), "MalformedDelta"),
    ]
    for number, (body, changed, code) in enumerate(refusals):
        check_equal(failure(disk.call("PUT", "delta", body, **{**query, **changed})), (400, code), f"bad delta {number}")
    check_equal(disk.changes(cursor)[0], [], "the changes of refused deltas")
    disk.move("file", "moved")
    query.update(base_of(disk.entry("moved")))
    written = disk.must("PUT", "delta", records, **query)
    entry = disk.entry("moved")
    expected = (first["id"], written["revision"], digest(new), hashlib.md5(new).hexdigest())
    check_equal((entry["id"], entry["revision"], entry["digest"], entry["etag"].strip('"')), expected, "the file after a delta")
    check(disk.read("moved") == new, "a delta gave other bytes")
    check_equal(failure(disk.call("PUT", "delta", records, **query)), (412, "StaleRevision"), "a delta on a replaced base")
    disk.must("PUT", "delta", records, path="conflicted copy", **query)
    check(disk.read("conflicted copy") == new, "a delta from an earlier version gave other bytes")
    disk.must("PUT", "delta", b"", **base_of(entry), **known(b""))
    check_equal(disk.read("moved"), b"", "an empty delta")


def resumed_upload(tenant, disk):
    parts, folder = [stream(3, 5 * MIB), b"the end"], disk.mkdir("before")["node"]
    upload = Upload(disk, "before/film", {"x-gabion-node": "ef" * 16, "x-gabion-mtime": "42"})
    upload.put(1, parts[0])
    check_equal(disk.children("before"), [], "the folder during an upload")
    tenant.server.kill()
    tenant.server.start()
    disk.s3.close()
    disk.move("before", "after ä")
    check_equal(len(upload.parts()), 1, "the parts after a crash and a move")
    upload.put(2, parts[1])
    check_equal(upload.complete({"x-gabion-if-parent": folder}).error_code(), "ParentMoved", "completing at the old path")
    succeeds(upload.complete({"x-gabion-if-parent": folder, "x-gabion-target": urllib.parse.quote("after ä/film")}))
    check(disk.contents() == {"after ä/": None, "after ä/film": b"".join(parts)}, f"after the upload: {list(disk.walk())}")
    entry = disk.entry("after ä/film")
    check_equal((entry["id"], entry["mtime_ns"]), ("ef" * 16, 42), "the attributes from the upload's start")
    late = Upload(disk, "after ä/film")
    late.put(1, b"late")
    disk.put("after ä/film", b"first")
    check_equal(late.complete({"x-gabion-if-revision": entry["revision"]}).error_code(), "StaleRevision", "a stale upload")


def large_file(tenant, disk):
    """Above 64 MiB the digest is composite, a delta goes part by part, and an instant upload is still one request."""

    def composite(*parts):
        return digest(b"".join(hashlib.sha256(part).digest() for part in parts)) + f"-{len(parts)}"

    head = stream(4, MIB) * (DIGEST_PART // MIB)
    succeeds(put_with_digest(disk, "seed", head[:MIB]))
    base, upload = base_of(disk.entry("seed")), Upload(disk, "large")
    for number, (records, data) in enumerate([(copy_record(0, MIB) * 64, head), (literal_record(b"tail"), b"tail")], 1):
        disk.must("PUT", "delta", records, upload=upload.id, part=number, path="large", **base, **known(data))
    succeeds(upload.complete())
    whole = {"size": DIGEST_PART + 4, "digest": composite(head, b"tail")}
    other = tenant.api.create("copies")
    other.must("POST", "instant", {"path": "large", **whole})
    for each in (disk, other):
        entry = each.entry("large")
        check_equal({name: entry.get(name) for name in whole}, whole, f"the large file of {each.name}")
    end = other.s3.get(other.name, "large", {"range": f"bytes={DIGEST_PART - MIB - 5}-"}).body
    check(end == head[-MIB - 5 :] + b"tail", "the end of the large file has other bytes")

    upload = Upload(disk, "other parts")
    for number, megabytes in enumerate((40, 25), 1):
        fields = {"upload": upload.id, "part": number, "path": "other parts", **base, **known(head[: megabytes * MIB])}
        disk.must("PUT", "delta", copy_record(0, MIB) * megabytes, **fields)
    succeeds(upload.complete())
    check_equal(disk.entry("other parts").get("digest"), None, "the digest of two parts of other sizes")


def content_types(_tenant, disk):
    succeeds(disk.s3.put(disk.name, "guessed.JPG", b"x"))
    succeeds(disk.s3.put(disk.name, "given.jpg", b"x", {"content-type": "text/plain"}))
    upload = Upload(disk, "parts.mp4")
    upload.put(1, b"x")
    succeeds(upload.complete())
    types = {path: entry["content_type"] for path, entry in disk.walk().items()}
    check_equal(types, {"guessed.JPG": "image/jpeg", "given.jpg": "text/plain", "parts.mp4": "video/mp4"}, "the content types")


def quota(tenant, disk):
    """History and trash count; a move does not."""
    data = stream(5, 10_000)
    tenant.admin("quota", "set", "--bucket", disk.name, "--bytes", "25000")
    disk.put("a/file", data[::-1])
    disk.put("a/file", data)
    disk.move("a/file", "a/renamed")
    disk.move("a", "b")
    entry = disk.entry("b/renamed")
    check_equal(disk.attempt(**put_operation(data, path="more")), "QuotaExceeded", "a put")
    check_equal(disk.attempt("copy", node=entry["id"], path="more"), "QuotaExceeded", "a copy")
    over = [
        disk.call("POST", "instant", {"path": "more", **known(data)}),
        disk.call("PUT", "delta", copy_record(0, len(data)), path="more", **base_of(entry), **known(data)),
    ]
    check_equal([failure(response) for response in over], [(403, "QuotaExceeded")] * 2, "an instant and a delta upload")
    disk.delete("b")
    check_equal(disk.attempt(**put_operation(data, path="more")), "QuotaExceeded", "a put while the trash is full")
    disk.do("restore", path="b/")
    disk.delete("b")
    disk.must("DELETE", "trash", all="true")
    disk.fill({"one": data, "two": data})
    check_equal(list(disk.walk()), ["one", "two"], "the files after the trash was emptied")


def staged_delta(tenant, disk):
    records = literal_record(b"0123456789")
    upload = xml_text(succeeds(disk.s3.request("POST", f"/{disk.name}/secret", [("uploads", "")])).body, "UploadId")
    for number, piece in (("1", records[:3]), ("2", records[3:9])):
        succeeds(disk.s3.request("PUT", f"/{disk.name}/secret", [("uploadId", upload), ("partNumber", number)], body=piece))
    query = {"path": "file", "staged": upload, "staged_path": "secret", "staged_parts": 2, **known(b"0123456789")}
    denied = tenant.user("denied", allow("s3:GetObject", f"{disk.name}/secret", Effect="Deny")).disk(disk.name)
    disk.share("editor", user="denied")
    for caller, wrong, code in ((denied, {}, "AccessDenied"), (denied, {"staged_path": "file"}, "NoSuchUpload"),
                                (disk, {"staged_parts": 3}, "InvalidPart"), (disk, {"digest": digest(b"")}, "BadDigest"),
                                (disk, {"parent": "1" * 32}, "ParentMoved")):
        check_equal(failure(caller.call("PUT", "delta", records[9:], **query | wrong))[1], code, f"a staged delta with {wrong}")
    disk.must("PUT", "delta", records[9:], **query)
    check_equal(disk.contents(), {"file": b"0123456789"}, "the disk")


def named_key(tenant, disk):
    tenant.admin("kms", "create", "pay")
    disk.must("PUT", "delta", literal_record(b"x"), path="a", kms_key="pay", **known(b"x"))
    check_equal(disk.entry("a")["kms_key"], "pay", "the key")
    for key in "none", "a b":
        refused = disk.call("PUT", "delta", literal_record(b"x"), path="b", kms_key=key, **known(b"x"))
        check_equal(refused.status, 400, f"a write with the key '{key}'")


def attached_bytes(_tenant, disk):
    puts = [{"op": "put", "path": "a", "length": 2}, put_operation(b"b", path="b"), {"op": "put", "path": "c", "length": 1}]
    for attached, status in ((b"\0a", 400), (b"\0acc", 400), (b"\0ac", 200)):
        batch = json.dumps({"operations": puts}).encode() + b"\0" + attached
        check_equal(disk.s3.request("POST", f"/_disk/v1/{disk.name}/operations", body=batch).status, status, f"with {attached}")
    check_equal(disk.contents(), {"a": b"\0a", "b": b"b", "c": b"c"}, "the disk")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_cases(Tenant(server, "acme"), [s3_headers, instant, delta, resumed_upload, large_file, content_types, quota,
                                           staged_delta, named_key, attached_bytes])


if __name__ == "__main__":
    run_test(body)
