"""What clients spell differently means the same: dates with any zone wherever one is read, empty optional headers, and any region
where that is allowed. An early refusal reaches a client that sends a large body before it reads."""

import base64
import hmac
import json
from datetime import datetime, timedelta, timezone
from email.utils import format_datetime, parsedate_to_datetime

from outcome import check, check_equal, run_test
from s3 import S3, UNSIGNED, Credentials, xml_text
from server import ROOT, Server

ZONES = [timezone(timedelta(minutes=minutes)) for minutes in (0, 60, 330, -480)]
HOUR = timedelta(hours=1)
LOCKABLE = {"x-amz-bucket-object-lock-enabled": "true"}


def v2_signature(text):
    return base64.b64encode(hmac.digest(ROOT.secret_key.encode(), text.encode(), "sha1")).decode()


def post_form(s3, bucket, expiration, **more):
    conditions = [{"bucket": bucket}, {"key": "form"}]
    policy = base64.b64encode(json.dumps({"expiration": expiration, "conditions": conditions}).encode()).decode()
    fields = {"key": "form", "AWSAccessKeyId": ROOT.access_key, "policy": policy, "signature": v2_signature(policy), **more}
    parts = [f'--b\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in fields.items()]
    body = "".join([*parts, '--b\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\nx\r\n--b--\r\n']).encode()
    headers = {"host": "localhost", "content-type": "multipart/form-data; boundary=b", "content-length": str(len(body))}
    return s3.send("POST", f"/{bucket}", headers, body)


def check_dates(s3, zone):
    now = datetime.now(zone).replace(microsecond=0)
    for moment, status in ((now, 200), (now - HOUR, 403)):
        date = format_datetime(moment)
        signature = v2_signature(f"GET\n\n\n{date}\n/box/key")
        headers = {"host": "localhost", "date": date, "authorization": f"AWS {ROOT.access_key}:{signature}"}
        check_equal(s3.send("GET", "/box/key", headers).status, status, f"Signature Version 2 at {date}")

    modified = parsedate_to_datetime(s3.head("box", "key").headers["last-modified"]).astimezone(zone)
    for moment, statuses in ((modified, (304, 200)), (modified - timedelta(seconds=1), (200, 412))):
        got = tuple(s3.get("box", "key", {name: format_datetime(moment)}).status
                    for name in ("if-modified-since", "if-unmodified-since"))
        check_equal(got, statuses, f"conditions at {moment}")

    until = now + HOUR
    lock = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": until.isoformat()}
    check(s3.put("box", "locked", b"", lock | {"x-amz-checksum-crc32": "AAAAAA=="}).ok, f"a retention until {until}")
    check_equal(s3.head("box", "locked").headers["x-amz-object-lock-retain-until-date"],
                until.astimezone(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.000Z"), "the retention in UTC")

    midnight = datetime(2090, 1, 1, tzinfo=timezone.utc).astimezone(zone).isoformat()
    rule = f"<Rule><Filter/><Status>Enabled</Status><Expiration><Date>{midnight}</Date></Expiration></Rule>"
    s3.request("PUT", "/box", [("lifecycle", "")], body=f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>".encode())
    check_equal(xml_text(s3.request("GET", "/box", [("lifecycle", "")]).body, "Date"), "2090-01-01T00:00:00.000Z", midnight)
    s3.request("DELETE", "/box", [("lifecycle", "")])

    for moment, allowed in ((now + HOUR / 4, True), (now - HOUR / 4, False)):
        check_equal(post_form(s3, "box", moment.isoformat()).ok, allowed, f"a form that expires at {moment}")
        statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::box/*",
                     "Condition": {"DateLessThan": {"aws:CurrentTime": moment.strftime("%Y-%m-%dT%H:%M%z")}}}
        check(s3.request("PUT", "/box", [("policy", "")], body=json.dumps({"Statement": statement}).encode()).ok, "a policy")
        check_equal(s3.send("GET", "/box/key", {"host": "localhost"}).ok, allowed, f"a policy that ends at {moment}")


def check_empty_headers(s3):
    names = ("acl", "grant-read", "storage-class", "tagging", "checksum-algorithm", "website-redirect-location",
             "server-side-encryption", "server-side-encryption-aws-kms-key-id", "object-lock-mode", "object-lock-legal-hold",
             "object-lock-retain-until-date", "metadata-directive", "tagging-directive", "object-ownership")
    empty = {f"x-amz-{name}": "" for name in names}
    for answer in (s3.request("PUT", "/plain", headers=empty), s3.put("plain", "key", b"x", empty),
                   s3.put("plain", "copy", b"", empty | {"x-amz-copy-source": "plain/key"}),
                   s3.request("POST", "/plain/parts", [("uploads", "")], empty)):
        check(answer.ok, f"empty optional headers: {answer}")
    check_equal(s3.put("plain", "key", b"y", {"x-amz-expected-bucket-owner": ""}).status, 403, "an empty guard")


def check_regions(directory, strict):
    elsewhere = b"<CreateBucketConfiguration><LocationConstraint>auto</LocationConstraint></CreateBucketConfiguration>"
    with Server(directory / "lenient", drives=1, arguments=["--any-region", "yes"]) as lenient:
        for server, status in ((strict, 400), (lenient, 200)):
            for region in ("eu-central-1", "auto", ""):
                s3 = S3("127.0.0.1", server.port, Credentials(ROOT.access_key, ROOT.secret_key, region))
                check_equal(s3.request("GET", "/").status, status, f"a signature for the region {region!r}")
            check_equal(server.s3().request("PUT", "/located", body=elsewhere).status, status, "another location")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        s3 = server.s3()
        s3.request("PUT", "/box", headers=LOCKABLE)
        s3.put("box", "key", b"x")
        for zone in ZONES:
            check_dates(s3, zone)
        check_equal(post_form(s3, "box", "2090-01-01T00:00:00Z", Bucket="other").status, 403, "a form for another bucket")
        check_empty_headers(s3)
        large = bytes(200 * 1024 * 1024)
        for path, status in (("/box/key", 412), ("/missing/key", 404)):
            answer = s3.request("PUT", path, headers={"if-none-match": "*"}, body=large, payload_hash=UNSIGNED)
            check_equal(answer.status, status, "the early refusal of a large upload")
        check_regions(directory, server)


run_test(body)
