"""Requests as they are on the wire: corners of AWS's documentation that not every SDK can ask for."""

import base64
import hashlib
import json
import urllib.parse
import zlib

from client import client_test
from outcome import check_equal
from s3 import S3, xml_text
from score import passed
from server import ROOT

TEXT = b"0123456789"
ENCRYPTION = "x-amz-server-side-encryption"


def encoded(raw):
    return base64.b64encode(raw).decode()


CRC = encoded(zlib.crc32(TEXT).to_bytes(4, "big"))


def send(s3, method, target, headers=None, body=""):
    path, _, query = target.partition("?")
    return s3.request(method, path, urllib.parse.parse_qsl(query, keep_blank_values=True), headers, body.encode())


class Upload:
    """Of TEXT, in one part."""

    def __init__(self, s3, path, headers):
        self.s3, self.etag = s3, hashlib.md5(TEXT).hexdigest()
        self.target = f"{path}?uploadId={xml_text(send(s3, 'POST', path + '?uploads', headers).body, 'UploadId')}"

    def part(self, headers=None):
        headers = {"x-amz-checksum-crc32": CRC, **(headers or {})}
        answer = send(self.s3, "PUT", self.target + "&partNumber=1", headers, TEXT.decode())
        self.etag = answer.headers.get("etag", self.etag)
        return answer.status

    def complete(self, headers=None):
        part = f"<Part><PartNumber>1</PartNumber><ETag>{self.etag}</ETag><ChecksumCRC32>{CRC}</ChecksumCRC32></Part>"
        return send(self.s3, "POST", self.target, headers, f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>").status


def demanded_headers(s3):
    s3.create_bucket("strict")
    older = Upload(s3, "/strict/key", {})
    for name, value in ((ENCRYPTION, "AES256"), ("x-amz-acl", "bucket-owner-full-control")):
        denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::strict/*",
                  "Condition": {"StringNotEquals": {"s3:" + name: value}}}
        check_equal(send(s3, "PUT", "/strict?policy", body=json.dumps({"Statement": denial})).status, 204, "the policy")
        check_equal((older.part(), older.complete()), (403, 403), f"an upload without {name}")
        upload = Upload(s3, "/strict/key", {name: value})
        check_equal(s3.send("PUT", upload.target + "&partNumber=1", {"host": s3.host}).status, 403, "a stranger")
        check_equal((upload.part(), upload.complete()), (200, 200), f"an upload with {name}")
    check_equal(s3.head("strict", "key").headers.get("x-amz-acl"), None, "what was kept for policies")
    passed("access", "policies that demand headers of uploads in parts")


def checksums(s3):
    upload = Upload(s3, "/bucket/parts", {"x-amz-checksum-algorithm": "CRC32"})
    check_equal((upload.part(), upload.complete({"x-amz-checksum-sha1": encoded(bytes(20))}), upload.complete()), (200, 400, 200),
                "a completion with another kind of checksum")
    source = {"x-amz-copy-source": "bucket/parts"}
    copy = s3.put("bucket", "copy", b"", {**source, "x-amz-checksum-algorithm": "CRC32"})
    check_equal(xml_text(copy.body, "ChecksumCRC32"), CRC, "the checksum of a copy")
    whole = s3.get("bucket", "copy", {"range": "bytes=0-", "x-amz-checksum-mode": "ENABLED"})
    check_equal((whole.status, whole.headers.get("x-amz-checksum-crc32")), (206, CRC), "a range of all bytes")
    check_equal(s3.put("bucket", "copy", b"", {**source, "x-amz-copy-source-range": "bytes=0-1"}).error_code(), "InvalidArgument",
                "a copy of a range")
    named = [s3.put("bucket", "named", TEXT, {"x-amz-checksum-algorithm": name}) for name in ("CRC32", "ADLER")]
    check_equal((named[0].headers.get("x-amz-checksum-crc32"), named[1].status), (CRC, 400), "an algorithm without a value")
    passed("multipart", "checksums of completions and copies")


def customer_keys(s3):
    right, wrong = ({f"{ENCRYPTION}-customer-algorithm": "AES256", f"{ENCRYPTION}-customer-key": encoded(key),
                     f"{ENCRYPTION}-customer-key-md5": encoded(hashlib.md5(key).digest())} for key in (b"r" * 32, b"w" * 32))
    upload = Upload(s3, "/bucket/secret", right)
    check_equal((upload.part(right), upload.complete(wrong), upload.complete(right)), (200, 400, 200), "keys of a completion")
    passed("encryption", "a completion with another key")


def odd_headers(s3):
    target, signed = s3.head_of("PUT", "/bucket/key", headers={"content-encoding": "br", "x-amz-meta-row": "a\tb"})
    etag = s3.send("PUT", target, {**signed, "Content-Encoding": "gzip", "content-length": "0"}).headers["etag"]
    stored = s3.head("bucket", "key").headers
    check_equal((stored["content-encoding"], stored.get("x-amz-meta-row")), ("br,gzip", "a\tb"), "two lines, and a tab")
    conditions = ({"if-match": etag}, {"if-match": '"other"'}, {"if-none-match": etag})
    check_equal([send(s3, "GET", "/bucket/key?attributes", {"x-amz-object-attributes": "ETag", **each}).status
                 for each in conditions], [200, 412, 304], "conditions of GetObjectAttributes")
    check_equal(xml_text(send(s3, "GET", "/bucket?list-type=2&fetch-owner=True").body, "ID"), "default", "True for true")
    passed("objects", "repeated headers, and conditions of attributes")


def forms(s3):
    def post(name, value):
        fields = "".join(f'--B\r\nContent-Disposition: form-data; name="{field}"\r\n\r\n{text}\r\n'
                         for field, text in (("key", "key"), (name, value), ("file", TEXT.decode())))
        form = f"{fields}--B--\r\n".encode()
        headers = {"host": s3.host, "content-type": "multipart/form-data; boundary=B", "content-length": str(len(form))}
        return s3.send("POST", "/forms", headers, form)

    send(s3, "PUT", "/forms", {"x-amz-acl": "public-read-write"})
    check_equal([post("Content-MD5", encoded(hashlib.md5(text).digest())).error_code() for text in (TEXT, b"other")],
                ["", "BadDigest"], "digests")
    address = urllib.parse.urlsplit(post("success_action_redirect", "http://example.com/#done").headers["location"])
    check_equal((address.query.split("&")[0], address.fragment), ("bucket=forms", "done"), "a redirect with a fragment")
    passed("objects", "digests and redirects of forms")


def ignored_grants(s3):
    paths = ("/open", "/open/key")
    for path in paths:
        send(s3, "PUT", path, {"x-amz-acl": "public-read"})
    for ignored, grants in (("true", 1), ("false", 2)):
        block = f"<PublicAccessBlockConfiguration><IgnorePublicAcls>{ignored}</IgnorePublicAcls></PublicAccessBlockConfiguration>"
        send(s3, "PUT", "/open?publicAccessBlock", body=block)
        check_equal([send(s3, "GET", path + "?acl").body.count(b"<Grant>") for path in paths], [grants, grants], block)
    passed("access", "ACLs as they are in effect")


def lifecycle_filters(s3):
    def put(rule):
        rules = f"<LifecycleConfiguration><Rule><Status>Enabled</Status>{rule}</Rule></LifecycleConfiguration>"
        return send(s3, "PUT", "/bucket?lifecycle", body=rules).error_code()

    check_equal(put("<Filter><Tag><Key>old</Key></Tag></Filter><Expiration><Days>1</Days></Expiration>"), "", "a key alone")
    check_equal(["x-amz-expiration" in s3.put("bucket", "key", TEXT, {"x-amz-tagging": tag}).headers for tag in ("old", "old=1")],
                [True, False], "what it is about")
    check_equal(put("<Prefix/><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>1"
                    "</NewerNoncurrentVersions></NoncurrentVersionExpiration>"), "", "no filter")
    passed("settings", "filters of lifecycle rules")


def body(server, _):
    s3 = S3("127.0.0.1", server.port, ROOT)
    s3.create_bucket("bucket")
    for case in (demanded_headers, checksums, customer_keys, odd_headers, forms, ignored_grants, lifecycle_filters):
        case(s3)


client_test(body)
