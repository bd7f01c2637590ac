"""Requests that AWS rejects or reads otherwise, but that work with MinIO or an earlier release."""

import json
import subprocess
import urllib.parse

from outcome import check, check_equal, run_test
from s3 import xml_text
from server import ROOT, Server, run_admin

PAST = {"if-unmodified-since": "Sat, 01 Jan 2000 00:00:00 GMT"}
FUTURE = {"if-unmodified-since": "Sun, 01 Jan 2090 00:00:00 GMT"}
MINIO_JS = {"user-agent": "MinIO (linux; x64) minio-js/8.0.7"}


def deny(s3, condition):
    statement = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::box/*"}
    policy = {"Version": "2012-10-17", "Statement": [statement | {"Condition": {"StringEquals": condition}}]}
    check(s3.request("PUT", "/box", [("policy", "")], body=json.dumps(policy).encode()).ok, "the policy is stored")


def upload(s3, path, first, last=None, meanwhile=lambda: None, source=None):
    """The answer to the last step that was sent."""
    answer = s3.request("POST", path, [("uploads", "")], first)
    query = [("uploadId", xml_text(answer.body, "UploadId"))]
    if answer.ok:
        answer = s3.request("PUT", path, [*query, ("partNumber", "1")], source or last, b"" if source else b"new")
    if not answer.ok:
        return answer
    meanwhile()
    part = f"<Part><PartNumber>1</PartNumber><ETag>{answer.headers.get('etag') or xml_text(answer.body, 'ETag')}</ETag></Part>"
    document = f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>".encode()
    answer, again = (s3.request("POST", path, query, last, document) for _ in range(2))
    check_equal(again.status, answer.status, "a repeated completion")
    return answer


def check_plus(s3):
    ways = {
        "copy": lambda name, more: s3.put("box", "to", b"", {"x-amz-copy-source": f"box/{name}"} | more),
        "part": lambda name, more: upload(s3, "/box/to", {}, source={"x-amz-copy-source": f"box/{name}"} | more),
        "rename": lambda name, more: s3.request("PUT", "/box/to", [("renameObject", "")], {"x-amz-rename-source": name} | more),
    }
    cases = [("a+b", MINIO_JS, "a+b"), ("a+b", {}, 400), ("only+plus", {}, "only+plus"), ("only+space", {}, "only space"),
             ("only+space", MINIO_JS, 404), ("C++%20x", {}, "C++ x"), ("C%2B%2B+x", {}, "C++ x"), ("no+ne", {}, 404)]
    for way, send in ways.items():
        for name, headers, wanted in cases:
            for key in ("a+b", "a b", "only+plus", "only space", "C++ x", "C   x"):
                s3.put("box", key, key.encode())
            answer = send(name, headers)
            check_equal(s3.get("box", "to").body.decode() if answer.ok else answer.status, wanted, f"{way} of {name}, {headers}")
    deny(s3, {"s3:x-amz-copy-source": "box/only+plus"})
    for way in ("copy", "part"):
        check_equal([ways[way]("only+plus", more).status for more in ({}, MINIO_JS)], [403, 403], f"a denied {way}")


def check_uploads(s3, bucket):
    def check_upload(present, status, *arguments):
        s3.put(bucket, "key", b"old")
        if not present:
            s3.delete(bucket, "key")
        answer = upload(s3, f"/{bucket}/key", *arguments)
        check_equal((answer.status, s3.get(bucket, "key").body == b"new"), (status, status == 200), f"{bucket}: {arguments}")

    free, same = {"if-none-match": "*"}, {"if-match": s3.put(bucket, "key", b"old").headers["etag"]}
    for present, condition in ((False, free), (True, same), (True, FUTURE), (False, PAST)):
        check_upload(present, 200, condition)
        check_upload(present, 200, condition, condition)
        check_upload(present, 412, condition, {}, lambda: s3.put(bucket, "key", b"a colleague's"))
    for condition in (free, {"if-match": '"0"'}, PAST):
        check_upload(True, 412, condition)
        check_upload(True, 412, same, condition)
    check_upload(True, 412, same, {}, lambda: s3.delete(bucket, "key"))
    check_upload(True, 412, same, FUTURE, lambda: s3.put(bucket, "key", b"a colleague's"))
    tags = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
    check_upload(True, 200, same, {}, lambda: s3.request("PUT", f"/{bucket}/key", [("tagging", "")], body=tags))


def check_dates(s3, bucket):
    first = s3.put(bucket, "dated", b"x").headers
    s3.put(bucket, "source", b"x")
    writes = [("PUT", [], {}, b"y"), ("PUT", [], {"x-amz-copy-source": f"{bucket}/source"}, b"")]
    if "x-amz-version-id" in first:
        writes.append(("DELETE", [("versionId", first["x-amz-version-id"])], {}, b""))
    else:
        writes.append(("PUT", [], {"x-amz-write-offset-bytes": "1"}, b"z"))
    for method, query, headers, data in [*writes, ("DELETE", [], {}, b"")]:
        seen = {"if-unmodified-since": s3.head(bucket, "dated").headers["last-modified"]}
        stale, fresh = (s3.request(method, f"/{bucket}/dated", query, headers | date, data) for date in (PAST, seen))
        check(stale.status == 412 and fresh.ok, f"{bucket}: {method} {query} {headers}: {stale}, {fresh}")


def curl(server, path, *arguments, service="s3"):
    signing = ["--aws-sigv4", f"aws:amz:us-east-1:{service}", "--user", f"{ROOT.access_key}:{ROOT.secret_key}"]
    command = ["curl", "--silent", "--noproxy", "*", *signing, *arguments, server.endpoint + path]
    return subprocess.run(command, check=True, capture_output=True, timeout=60).stdout


def check_curl(server, s3):
    file = server.directory / "file"
    file.write_text("by curl")
    curl(server, "/box/curl", "-T", file)
    check_equal(curl(server, "/box/curl"), b"by curl", "an upload and a download without extra headers")
    deny(s3, {"s3:x-amz-content-sha256": "UNSIGNED-PAYLOAD"})
    check_equal(xml_text(curl(server, "/box/curl", "-T", file), "Code"), "AccessDenied", "where bodies must be signed")


def check_made_up_roles(server):
    for arn, code in (("arn:xxx:xxx:xxx:xxxx", ""), ("arn:aws:iam::123456789012:role/any", ""), ("reader", "ValidationError"),
                      ("arn:aws:iam::default:role/typo", "AccessDenied"), ("arn:aws:iam::defualt:role/a", "AccessDenied")):
        form = urllib.parse.urlencode({"Action": "AssumeRole", "Version": "2011-06-15", "RoleArn": arn, "RoleSessionName": "me"})
        answer = curl(server, "/", "--data", form, service="sts")
        check_equal((xml_text(answer, "Code"), b"<SessionToken>" in answer), (code, not code), arn)


def check_bucket_named_health(s3):
    check_equal(s3.get("health", "live").body, b"ok\n", "a signed probe")
    check(s3.create_bucket("health").ok, "the bucket is created")
    s3.put("health", "live", b"records")
    check_equal((s3.get("health", "live").body, s3.get("health", "ready").status), (b"records", 404), "its objects")
    check_equal(s3.send("GET", "/health/live", {"host": "localhost"}).body, b"ok\n", "the probe beside the bucket")


def stored_slashes(directory):
    with Server(directory, drives=1, arguments=["--leading-slash", "drop"]) as server:
        server.s3().create_bucket("box")
        server.arguments = []
        server.restart().s3().put("box", "/a", b"with a slash")
        server.stop()
        server.arguments = ["--leading-slash", "drop"]
        check(server.start(wait=False).wait_exit() != 0 and "would hide the key '/a'" in server.log_tail(), "a stored key is hidden")
        server.arguments = ["--leading-slash", "keep"]
        server.start().s3().delete("box", "/a")
        server.arguments = ["--leading-slash", "drop"]
        server.restart()


def body(directory):
    stored_slashes(directory / "slashes")
    with Server(directory, drives=1) as server:
        s3 = server.s3()
        s3.create_bucket("box")
        s3.request("PUT", "/versions", headers={"x-amz-bucket-object-lock-enabled": "true"})
        made = run_admin(server, "disk", "create", "files")
        check_equal(made.returncode, 0, made.stderr)
        check_plus(s3)
        for bucket in ("box", "versions", "files"):
            check_uploads(s3, bucket)
            check_dates(s3, bucket)
        check_curl(server, s3)
        check_made_up_roles(server)
        check_bucket_named_health(s3)


run_test(body)
