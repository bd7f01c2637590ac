"""As on AWS: SHA-512, MD5 and xxHash checksums, blocked encryption types, bucket tags through S3 Control, legal
holds that were never set, and conditional deletions of deleted keys."""

import base64
import ctypes
import hashlib
import xml.etree.ElementTree as ET
from concurrent.futures import ThreadPoolExecutor

from outcome import check, check_equal, run_test
from payload import stream
from s3 import xml_text
from server import Server
from tenancy import Admin, client


class Hash128(ctypes.Structure):
    _fields_ = [("low", ctypes.c_uint64), ("high", ctypes.c_uint64)]


def digest(algorithm, data):
    """xxHash by the library's one-shot functions, which share no state handling with the server's streams."""
    if not algorithm.startswith("XX"):
        return hashlib.new(algorithm.lower(), data).digest()
    name = {"XXHASH64": "XXH64", "XXHASH3": "XXH3_64bits", "XXHASH128": "XXH3_128bits"}[algorithm]
    function = ctypes.CDLL("libxxhash.so.0")[name]
    function.restype = Hash128 if algorithm == "XXHASH128" else ctypes.c_uint64
    value = function(data, ctypes.c_size_t(len(data)), ctypes.c_uint64(0))
    return (value.high << 64 | value.low).to_bytes(16, "big") if algorithm == "XXHASH128" else value.to_bytes(8, "big")


def text(raw):
    return base64.b64encode(raw).decode()


def check_checksum(s3, algorithm):
    header, element, data = f"x-amz-checksum-{algorithm.lower()}", f"Checksum{algorithm}", stream(1, 300_000)
    value = text(digest(algorithm, data))

    def stored(key):
        return s3.get("box", key, {"x-amz-checksum-mode": "ENABLED"}).headers.get(header)

    def with_trailer(content):
        framed = b"%x\r\n%s\r\n0\r\n%s:%s\r\n\r\n" % (len(content), content, header.encode(), value.encode())
        headers = {"content-encoding": "aws-chunked", "x-amz-trailer": header, "x-amz-decoded-content-length": str(len(content))}
        return s3.request("PUT", "/box/trailer", (), headers, framed, "STREAMING-UNSIGNED-PAYLOAD-TRAILER")

    for content, code in ((data, ""), (data[1:], "BadDigest")):
        check_equal(s3.put("box", "header", content, {header: value}).error_code(), code, f"{algorithm} in a header")
        check_equal(with_trailer(content).error_code(), code, f"{algorithm} in a trailer")
    s3.put("box", "source", data)
    s3.put("box", "copy", b"", {"x-amz-copy-source": "box/source", "x-amz-checksum-algorithm": algorithm})
    check_equal([stored(key) for key in ("header", "trailer", "copy")], [value] * 3, f"the stored {algorithm}")

    begun = s3.request("POST", "/box/parts", [("uploads", "")], {"x-amz-checksum-algorithm": algorithm})
    upload = [("uploadId", xml_text(begun.body, "UploadId"))]
    etag = s3.request("PUT", "/box/parts", [*upload, ("partNumber", "1")], {header: value}, data).headers["etag"]
    part = f"<Part><PartNumber>1</PartNumber><ETag>{etag}</ETag><{element}>{value}</{element}></Part>"
    done = s3.request("POST", "/box/parts", upload, body=f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>".encode())
    composite = text(digest(algorithm, digest(algorithm, data)))
    check_equal((xml_text(done.body, element), stored("parts")), (composite + "-1",) * 2, f"the composite {algorithm}")
    attributes = s3.request("GET", "/box/parts", [("attributes", "")], {"x-amz-object-attributes": "Checksum"})
    check_equal(xml_text(attributes.body, element), composite, f"{algorithm} in the attributes")


def check_blocked_types(s3):
    prefix, key = "x-amz-server-side-encryption-customer", bytes(32)
    own_key = {f"{prefix}-algorithm": "AES256", f"{prefix}-key": text(key), f"{prefix}-key-md5": text(hashlib.md5(key).digest())}

    def block(kind):
        rule = f"<Rule><BlockedEncryptionTypes><EncryptionType>{kind}</EncryptionType></BlockedEncryptionTypes></Rule>"
        document = f"<ServerSideEncryptionConfiguration>{rule}</ServerSideEncryptionConfiguration>"
        return s3.request("PUT", "/box", [("encryption", "")], body=document.encode())

    s3.put("box", "earlier", b"kept", own_key)
    for kind, status in (("SSE-C", 403), ("NONE", 200)):
        check(block(kind).ok, f"blocking {kind}")
        check_equal(xml_text(s3.request("GET", "/box", [("encryption", "")]).body, "EncryptionType"), kind, "what is blocked")
        answers = [s3.put("box", "own", b"x", own_key), s3.request("POST", "/box/own", [("uploads", "")], own_key),
                   s3.put("box", "own", b"", own_key | {"x-amz-copy-source": "box/source"})]
        check_equal([answer.status for answer in answers], [status] * 3, f"writes with a customer's key while {kind} is blocked")
        check(s3.put("box", "usual", b"x").ok and s3.get("box", "earlier", own_key).body == b"kept", "all else goes on")
    check_equal(block("SSE-S3").error_code(), "MalformedXML", "another type")


def check_control(server, s3):
    def control(who, method, query=(), bucket="box", **tags):
        listed = "".join(f"<Tag><Key>{key}</Key><Value>{value}</Value></Tag>" for key, value in tags.items())
        content = f"<TagResourceRequest><Tags>{listed}</Tags></TagResourceRequest>".encode() if tags else b""
        return who.request(method, f"/v20180820/tags/arn%3Aaws%3As3%3A%3A%3A{bucket}", query, {"x-amz-account-id": "1"}, content)

    def tags_in(answer):
        return {tag[0].text: tag[1].text for tag in ET.fromstring(answer.body).iterfind(".//{*}Tag")}

    check_equal(tags_in(control(s3, "GET")), {}, "no tags")
    with ThreadPoolExecutor(6) as pool:
        statuses = list(pool.map(lambda name: control(s3.clone(), "POST", **{name: "1"}).status, "abcdef"))
    check_equal(statuses, [204] * 6, "concurrent TagResource")
    control(s3, "POST", a="2")
    control(s3, "DELETE", [("tagKeys", name) for name in "cdex"])
    for answer in (control(s3, "GET"), s3.request("GET", "/box", [("tagging", "")])):
        check_equal(tags_in(answer), {"a": "2", "b": "1", "f": "1"}, "the tags")
    check_equal(control(s3, "POST", **{f"k{n}": "" for n in range(48)}).error_code(), "InvalidTag", "the 51st tag")
    control(s3, "DELETE", [("tagKeys", name) for name in "abf"])
    check_equal(s3.request("GET", "/box", [("tagging", "")]).error_code(), "NoSuchTagSet", "after the last tag")

    Admin(server).run("user", "create", "nobody")
    nobody = client(server, Admin(server).key("key", "create", "nobody"))
    for answer, code in ((control(nobody, "GET"), "AccessDenied"), (control(nobody, "POST", a="1"), "AccessDenied"),
                         (control(s3, "GET", bucket="missing"), "NoSuchBucket"),
                         (s3.request("GET", "/v20180820/accesspoint", headers={"x-amz-account-id": "1"}), "NotImplemented")):
        check_equal((ET.fromstring(answer.body).tag, answer.error_code()), ("ErrorResponse", code), "an error of S3 Control")


def check_legal_holds(s3):
    retention = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": "2090-01-01T00:00:00Z"}

    def hold(key):
        document = s3.request("GET", f"/locks/{key}", [("legal-hold", "")])
        header = s3.head("locks", key).headers.get("x-amz-object-lock-legal-hold")
        check_equal(xml_text(document.body, "Status") or None, header, "GetObjectLegalHold agrees with HeadObject")
        return header

    checked = {"x-amz-checksum-crc32": "AAAAAA=="}
    s3.put("locks", "never", b"", retention | checked)
    s3.put("locks", "off", b"", retention | checked | {"x-amz-object-lock-legal-hold": "OFF"})
    check_equal((hold("never"), hold("off")), (None, "OFF"), "the holds of retained versions")
    ended = s3.request("PUT", "/locks/never", [("retention", "")], {"x-amz-bypass-governance-retention": "true"}, b"<Retention/>")
    check(ended.ok and hold("never") is None, f"a retention that was removed leaves no hold: {ended}")
    for status in ("ON", "OFF"):
        s3.request("PUT", "/locks/off", [("legal-hold", "")], body=f"<LegalHold><Status>{status}</Status></LegalHold>".encode())
        check_equal(hold("off"), status, "a hold that was set")


def check_conditional_deletions(s3):
    etag = s3.put("locks", "gone", b"x").headers["etag"]
    s3.delete("locks", "gone")
    for condition in ({"if-match": "*"}, {"if-match": etag}, {"x-amz-if-match-size": "1"}):
        statuses = [s3.request("DELETE", f"/locks/{key}", headers=condition).status for key in ("gone", "go")]
        check_equal(statuses, [412, 204], f"{condition} on a delete marker, and on a key that never was")
    batch = "".join(f"<Object><Key>{key}</Key><ETag>*</ETag></Object>" for key in ("gone", "never"))
    batch = f"<Delete>{batch}</Delete>".encode()
    answer = s3.request("POST", "/locks", [("delete", "")], {"content-md5": text(hashlib.md5(batch).digest())}, batch)
    results = [(result.findtext("{*}Key"), result.findtext("{*}Code")) for result in ET.fromstring(answer.body)]
    check_equal(results, [("gone", "PreconditionFailed"), ("never", None)], "a batch")
    check_equal(s3.request("GET", "/locks", [("versions", ""), ("prefix", "go")]).body.count(b"<DeleteMarker>"), 1, "markers")


def body(directory):
    with Server(directory, drives=1) as server:
        s3 = server.s3()
        s3.create_bucket("box")
        s3.request("PUT", "/locks", headers={"x-amz-bucket-object-lock-enabled": "true"})
        for algorithm in ("SHA512", "MD5", "XXHASH64", "XXHASH3", "XXHASH128"):
            check_checksum(s3, algorithm)
        check_blocked_types(s3)
        check_control(server, s3)
        check_legal_holds(s3)
        check_conditional_deletions(s3)


run_test(body)
