"""Statuses, headers and fields that are known from recorded responses of AWS: copies, grants, tags, checksums, encryption,
buckets, forms and websites."""

import base64
import hashlib
import hmac
import json
import re

from outcome import check, check_equal, run_test
from s3 import xml_text
from server import ROOT, Server

FAR = "2090-01-01T00:00:00"
CUSTOMER = "x-amz-server-side-encryption-customer-"


def error_of(answer, *members):
    return answer.status, answer.error_code(), *(xml_text(answer.body, member) for member in members)


def configure(s3, path, name, document):
    return s3.request("PUT", path, [(name, "")], body=document.encode())


def customer_key(byte):
    key = bytes([byte]) * 32
    return {CUSTOMER + "algorithm": "AES256", CUSTOMER + "key": base64.b64encode(key).decode(),
            CUSTOMER + "key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()}


def check_copy_sources(s3):
    s3.put("box", "a b", b"space")
    s3.put("box", "a+b", b"plus")
    upload = [("uploadId", xml_text(s3.request("POST", "/box/copy", [("uploads", "")]).body, "UploadId"))]
    for source, data in (("box%2Fa+b", b"space"), ("box/a%20b", b"space"), ("/box/a%2Bb", b"plus"),
                         (f"http://{s3.host}:{s3.port}/box/a%20b", b"space")):
        s3.delete("box", "copy")
        s3.put("box", "copy", b"", {"x-amz-copy-source": source})
        check_equal(s3.get("box", "copy").body, data, f"a copy of {source}")
        part = s3.request("PUT", "/box/copy", [*upload, ("partNumber", "1")], {"x-amz-copy-source": source})
        check_equal(xml_text(part.body, "ETag").strip('"'), hashlib.md5(data).hexdigest(), f"a part from {source}")
    check_equal(s3.put("box", "copy", b"", {"x-amz-copy-source": "http://elsewhere/box/a+b"}).status, 400, "another host")
    s3.request("PUT", "/box/renamed", [("renameObject", "")], {"x-amz-rename-source": "a%20b"})
    check_equal(s3.get("box", "renamed").body, b"space", "the renamed object")


def check_copies_onto_themselves(s3):
    s3.put("box", "named", b"x", {"x-amz-server-side-encryption": "aws:kms"})
    check_equal([s3.copy("box", "named", "box", "named").status for _ in range(2)], [200, 400], "a change of the key, then none")
    rule = "<Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault>"
    configure(s3, "/box", "encryption", f"<ServerSideEncryptionConfiguration>{rule}</Rule></ServerSideEncryptionConfiguration>")
    check_equal(s3.copy("box", "named", "box", "named").status, 200, "a copy that applies the default")
    check_equal(xml_text(s3.request("GET", "/box", [("encryption", "")]).body, "SSEAlgorithm"), "AES256", "the default")
    s3.request("DELETE", "/box", [("encryption", "")])
    check_equal(s3.copy("box", "named", "box", "named").status, 400, "a copy after the default was deleted")


def check_versions(s3):
    s3.create_bucket("paused")
    s3.put("paused", "key", b"x")
    configure(s3, "/paused", "versioning", "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>")
    copied = s3.copy("paused", "copy", "paused", "key").headers
    check_equal((copied.get("x-amz-version-id"), copied.get("x-amz-copy-source-version-id")), ("null", None), "null versions")
    s3.delete("paused", "key")
    check_equal([s3.request("GET", "/paused/key", [(name, "")]).status for name in ("tagging", "acl")], [405, 404], "a marker")


def check_grants(s3):
    s3.request("PUT", "/open", headers={"x-amz-acl": "public-read"})
    s3.put("open", "key", b"x", {"x-amz-acl": "public-read"})
    for path in ("/open", "/open/key"):
        acl = s3.request("GET", path, [("acl", "")]).body.decode()
        check_equal(re.findall("<Permission>(.*?)<", acl), ["FULL_CONTROL", "READ"], f"the grants of {path}")
    unknown = configure(s3, "/open/key", "acl", acl.replace("<Owner><ID>default", "<Owner><ID>nobody"))
    check_equal(error_of(unknown, "ArgumentName"), (400, "InvalidArgument", "CanonicalUser/ID"), "an unknown owner")
    listing = s3.send("GET", "/open", {"host": "localhost"}).body
    check(b"<Key>" in listing and b"<Owner>" not in listing, f"an anonymous listing: {listing}")


def check_tags(s3):
    s3.put("box", "tagged", b"", {"x-amz-tagging": "&a=1&&&b&"})
    check_equal(re.findall(b"<Key>(.*?)<", s3.request("GET", "/box/tagged", [("tagging", "")]).body), [b"a", b"b"], "empty pairs")
    check_equal(s3.put("box", "tagged", b"", {"x-amz-tagging": "a=1,b=2"}).error_code(), "InvalidArgument", "a wrong separator")
    for empty in ("<Tagging><TagSet/></Tagging>", "<Tagging/>"):
        configure(s3, "/box", "tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>")
        check_equal(configure(s3, "/box", "tagging", empty).status, 204, empty)
        tags = s3.request("GET", "/box", [("tagging", "")])
        check(tags.ok and b"<Key>" not in tags.body, f"the tags after {empty}: {tags}")


def check_multipart(s3):
    begun = s3.request("POST", "/box/parts", [("uploads", "")], {"x-amz-checksum-algorithm": "SHA256"})
    upload = [("uploadId", xml_text(begun.body, "UploadId"))]
    part = s3.request("PUT", "/box/parts", [*upload, ("partNumber", "1")], body=b"x").headers

    def complete(checksum, headers=None):
        listed = f"<Part><PartNumber>1</PartNumber><ETag>{part['etag']}</ETag>{checksum}</Part>"
        document = f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>"
        return s3.request("POST", "/box/parts", upload, headers, document.encode())

    right = f"<ChecksumSHA256>{part['x-amz-checksum-sha256']}</ChecksumSHA256>"
    check_equal(s3.request("POST", "/box/parts", upload).error_code(), "InvalidRequest", "a completion without a body")
    check_equal(complete("<ChecksumCRC32>AAAAAA==</ChecksumCRC32>").error_code(), "BadDigest", "a part's other algorithm")
    check_equal(complete(right, {"x-amz-checksum-crc32": "AAAAAA=="}).error_code(), "BadDigest", "the object's other algorithm")
    check(b"COMPOSITE checksum mode" in complete("", {"x-amz-checksum-type": "FULL_OBJECT"}).body, "another checksum type")
    composite = xml_text(complete(right).body, "ChecksumSHA256")
    asked = {"x-amz-object-attributes": "Checksum,ObjectParts", "x-amz-part-number-marker": "7"}
    attributes = s3.request("GET", "/box/parts", [("attributes", "")], asked).body
    check_equal(xml_text(attributes, "ChecksumSHA256") + "-1", composite, "the composite checksum among the attributes")
    check_equal(xml_text(attributes, "NextPartNumberMarker"), "0", "the marker after the last part")
    check_equal(s3.request("POST", "/box/parts", upload).error_code(), "NoSuchUpload", "no body for a finished upload")
    check(b"The specified upload does not" in s3.request("GET", "/box/parts", upload).body, "the message for an unknown upload")
    check(b"you specified was invalid." in s3.put("box", "key", b"", {"content-md5": "?"}).body, "the message for a bad digest")
    several = s3.put("box", "key", b"", {"x-amz-checksum-crc32": "?", "x-amz-checksum-sha1": "?"})
    check(b"Expecting a single" in several.body, f"two checksums: {several}")


def check_customer_keys(s3):
    for change, code in (({CUSTOMER + "algorithm": "DES"}, "InvalidEncryptionAlgorithmError"),
                         ({CUSTOMER + "algorithm": "DES", "x-amz-server-side-encryption": "AES256"}, "InvalidArgument"),
                         ({CUSTOMER + "key": "AAAA"}, "InvalidArgument"), ({CUSTOMER + "key-md5": "AAAA"}, "InvalidArgument")):
        refused = s3.put("box", "secret", b"x", customer_key(1) | change)
        check_equal(error_of(refused, "ArgumentName"), (400, code, "x-amz-server-side-encryption"), str(change))
    s3.put("box", "secret", b"x", customer_key(1))
    check(b"the correct secret key" in s3.get("box", "secret", customer_key(2)).body, "the message for another key")


def check_locks(s3):
    s3.request("PUT", "/locked", headers={"x-amz-bucket-object-lock-enabled": "true"})
    until = "x-amz-object-lock-retain-until-date"
    s3.put("locked", "key", b"x", {"x-amz-object-lock-mode": "GOVERNANCE", until: FAR})
    check_equal(s3.head("locked", "key").headers.get(until), FAR + ".000Z", "a header's date without a zone")
    later = FAR.replace("2090", "2091")
    configure(s3, "/locked/key", "retention",
              f"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{later}</RetainUntilDate></Retention>")
    check_equal(s3.head("locked", "key").headers.get(until), later + ".000Z", "a document's date without a zone")
    check_equal(s3.get("locked", "key", {"if-unmodified-since": "Sat, 01 Jan 2000 00:00:00"}).status, 412, "a condition's date")
    check_equal(configure(s3, "/box/key", "legal-hold", "").error_code(), "MalformedXML", "a legal hold without a body")


def check_buckets(s3):
    arn = "arn:aws:s3:::fresh"
    check_equal(s3.create_bucket("fresh").headers.get("x-amz-bucket-arn"), arn, "CreateBucket's ARN")
    head = s3.request("HEAD", "/fresh").headers
    check_equal((head.get("x-amz-bucket-arn"), head.get("x-amz-access-point-alias")), (arn, "false"), "HeadBucket")
    listed = s3.request("GET", "/", [("prefix", "fresh")]).body
    check_equal((xml_text(listed, "BucketArn"), xml_text(listed, "CreationDate")[-5:]), (arn, ".000Z"), "ListBuckets")
    for constraint, code in (("EU", "IllegalLocationConstraintException"), ("nowhere", "InvalidLocationConstraint")):
        document = f"<CreateBucketConfiguration><LocationConstraint>{constraint}</LocationConstraint></CreateBucketConfiguration>"
        check_equal(s3.request("PUT", "/abroad", body=document.encode()).error_code(), code, constraint)
    size = s3.request("PUT", "/fresh", [("lifecycle", "")], {"x-amz-transition-default-minimum-object-size": "1"})
    check_equal(size.error_code(), "InvalidRequest", "an unknown minimum size")
    place = "<S3BucketDestination><Bucket>box</Bucket><Format>CSV</Format></S3BucketDestination>"
    inventory = f"<Id>a</Id><IsEnabled>true</IsEnabled><IncludedObjectVersions>All</IncludedObjectVersions><Destination>{place}"
    refused = configure(s3, "/fresh", "inventory", f"<InventoryConfiguration>{inventory}</Destination></InventoryConfiguration>")
    check_equal(refused.error_code(), "InvalidS3DestinationBucket", "a destination that is no ARN")
    for target, member in (("queue", "ArgumentValue"), ("arn:gabion:sqs::missing:webhook", "ArgumentName1")):
        queue = f"<QueueConfiguration><Queue>{target}</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration>"
        refused = configure(s3, "/fresh", "notification", f"<NotificationConfiguration>{queue}</NotificationConfiguration>")
        check_equal(error_of(refused, member), (400, "InvalidArgument", target), "an unknown queue")


def post_form(s3, fields, expiration=FAR + "Z", conditions=(), without=(), file_name='; filename="f"', headers=None):
    covered = [{"bucket": "box"}, *(["starts-with", f"${name}", ""] for name in fields), *conditions]
    policy = base64.b64encode(json.dumps({"expiration": expiration, "conditions": covered}).encode())
    signature = base64.b64encode(hmac.digest(ROOT.secret_key.encode(), policy, "sha1"))
    fields = fields | {"AWSAccessKeyId": ROOT.access_key, "policy": policy.decode(), "signature": signature.decode()}
    start = "--b\r\nContent-Disposition: form-data; name="
    parts = [f'{start}"{name}"\r\n\r\n{value}\r\n' for name, value in fields.items() if name not in without]
    form = "".join([*parts, f'{start}"file"{file_name}\r\n\r\nx\r\n--b--\r\n']).encode()
    framing = {"host": "localhost", "content-type": "multipart/form-data; boundary=b", "content-length": str(len(form))}
    return s3.send("POST", "/box", framing | (headers or {}), form)


def check_write_conditions(s3):
    key, etag = {"key": "guarded"}, s3.put("box", "guarded", b"old").headers["etag"]
    for name, value, status in (("If-None-Match", "*", 412), ("If-Match", '"other"', 412), ("If-Match", 'W/"other"', 412),
                                ("If-Unmodified-Since", "Sat, 01 Jan 2000 00:00:00 GMT", 412),
                                ("x-gabion-if-revision", "1", 400)):
        header = {name.lower(): value}
        answers = [post_form(s3, key | {name: value}), post_form(s3, key, headers=header),
                   post_form(s3, key | {name: value}, headers=header), s3.put("box", "guarded", b"x", header),
                   s3.request("DELETE", "/box/guarded", headers=header)]
        check_equal([answer.status for answer in answers], [status] * 5, f"writes with {header}")
        if name.startswith("If-"):
            begun = s3.request("POST", "/box/guarded", [("uploads", "")], header)
            check_equal(begun.status, 412, f"a new upload with {header}")
    check_equal(post_form(s3, key | {"If-Match": '"other"'}, headers={"if-match": etag}).status, 400, "a header against a field")
    check_equal(s3.get("box", "guarded", {"if-match": f"W/{etag}"}).body, b"old", "a read with a weak tag, after the refusals")
    check_equal(post_form(s3, key | {"If-Match": f'"other", W/{etag}'}).status, 204, "an If-Match that holds")
    check_equal(post_form(s3, {"key": "unguarded", "If-None-Match": "*"}).status, 204, "an If-None-Match that holds")


def check_forms(s3):
    key = {"key": "form"}
    for expiration in (FAR + "Z", FAR + ".123456Z", FAR + "+00:00", "2090-01-01 00:00:00.5+02:00", "20900101T000000Z"):
        check_equal(post_form(s3, key, expiration).status, 204, expiration)
    for expiration in (FAR, "2090-01-01", "2090-13-01T00:00:00Z", "Z", ""):
        check_equal(error_of(post_form(s3, key, expiration)), (400, "InvalidPolicyDocument"), f"the expiration {expiration!r}")
    for condition in (["eq", "key", "form"], ["content-length-range", "few", "9"]):
        check_equal(error_of(post_form(s3, key, conditions=[condition]), "Message"),
                    (403, "AccessDenied", f"Invalid according to Policy: Policy Condition failed: {json.dumps(condition)}"), "it")
    check_equal(xml_text(post_form(s3, key, without=["signature"]).body, "ArgumentName"), "Signature", "a missing field")
    check_equal(post_form(s3, key, without=["signature", "AWSAccessKeyId"]).status, 403, "a policy alone")

    post_form(s3, {"key": "up/${filename}"}, file_name="")
    post_form(s3, {"key": "up/${filename}"})
    check_equal(list(s3.list("box", "up/")), ["up/${filename}", "up/f"], "keys without and with a file name")
    word = "=?UTF-8?Q?plain?="
    post_form(s3, key | {"Cache-Control": "café§€😀.", "x-amz-meta-word": word, "x-amz-meta-lines": "a\nb"})
    head = s3.head("box", "form").headers
    check_equal([head.get(name) for name in ("cache-control", "x-amz-meta-word", "x-amz-meta-lines")],
                ["café§€😀.".encode().decode("latin-1"), word, "=?UTF-8?B?YQpi?="], "headers from fields")


def check_browsers(s3):
    def visit(method="GET"):
        return s3.send(method, "/missing", {"host": "site.web.test"})

    public = {"x-amz-acl": "public-read"}
    s3.request("PUT", "/site", headers=public)
    check(b"<li>BucketName: site</li>" in visit().body, "a bucket without a website")
    documents = "<IndexDocument><Suffix>index</Suffix></IndexDocument><ErrorDocument><Key>sorry</Key></ErrorDocument>"
    configure(s3, "/site", "website", f"<WebsiteConfiguration>{documents}</WebsiteConfiguration>")
    check_equal(re.findall(b"<li>Key: (.*?)<", visit().body), [b"missing", b"sorry"], "a missing error document")
    check(b"ResourceType: OBJECT" in visit("DELETE").body, "another method")
    s3.put("site", "sorry", b"", public | {"x-amz-website-redirect-location": "/elsewhere"})
    moved = visit()
    check_equal((moved.status, moved.headers.get("location")), (301, "/elsewhere"), "an error document that redirects")

    rule = "<AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod><AllowedHeader>x-one</AllowedHeader>"
    configure(s3, "/site", "cors", f"<CORSConfiguration><CORSRule>{rule}</CORSRule></CORSConfiguration>")
    for name, allowed in (("x-one", "*"), ("x-two", None)):
        answer = s3.get("site", "sorry", {"origin": "http://a", "access-control-request-headers": name})
        check_equal(answer.headers.get("access-control-allow-origin"), allowed, f"a GET that announces {name}")


def body(directory):
    with Server(directory, drives=1, arguments=["--website-domain", "web.test"]) as server:
        s3 = server.s3()
        s3.create_bucket("box")
        for part in (check_copy_sources, check_copies_onto_themselves, check_versions, check_grants, check_tags, check_multipart,
                     check_customer_keys, check_locks, check_buckets, check_forms, check_write_conditions, check_browsers):
            part(s3)


run_test(body)
