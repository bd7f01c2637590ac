"""Clients that put the bucket into the host name, as SDKs do by default, against a server without the setting `domains`."""

import base64
import hashlib
import hmac
import json
import socket
import urllib.parse

from console_api import Console
from outcome import check, check_equal, run_test, say
from replication import must, put_document
from s3 import S3, xml_text
from server import ROOT, Server
from swift_api import send
from tenancy import Admin, client

import boto3
from botocore.config import Config

NEVER = 4_000_000_000


class Hosted(S3):
    """Connects to loopback, whatever its host name is."""

    def _connect(self):
        connection = super()._connect()
        connection.connect = lambda: setattr(connection, "sock", socket.create_connection(("127.0.0.1", self.port), self.timeout))
        return connection


def at(server, host, credentials=ROOT):
    return Hosted(host, server.port, credentials)


def visit(server, method, url, headers=None, body=None):
    parts = urllib.parse.urlsplit(url)
    return send(server, method, f"{parts.path}?{parts.query}".rstrip("?"), {"Host": parts.netloc, **(headers or {})}, body)


def sdk(server, credentials, version, host="localhost"):
    """Only for signing: it sends nothing."""
    return boto3.client("s3", endpoint_url=f"http://{host}:{server.port}", region_name=credentials.region,
                        aws_access_key_id=credentials.access_key, aws_secret_access_key=credentials.secret_key,
                        config=Config(signature_version=version, s3={"addressing_style": "virtual"}))  # fmt: skip


def signed_requests(server, acme):
    s3, shop = server.s3(), at(server, "Shop.localhost")
    check_equal(shop.request("HEAD", "/").status, 404, "a bucket that is not there yet")
    check_equal(shop.request("GET", "/", [("list-type", "2")]).error_code(), "NoSuchBucket", "its listing")
    must(shop.request("PUT", "/"))
    for bucket in ("photos", "shop.eu"):
        must(s3.create_bucket(bucket))
    must(s3.put("photos", "cat.jpg", b"the photo"))
    keys = ["photos/cat.jpg", "report.pdf", "shop/a", "uploads/", "v1/data", "v3/data"]
    for key in keys:
        must(shop.request("PUT", f"/{key}", body=b"hosted"))
    check_equal((sorted(s3.list("shop")), s3.get("photos", "cat.jpg").body), (keys, b"the photo"), "what was written")
    check_equal(xml_text(shop.request("GET", "/").body, "Key"), keys[0], "ListObjects")
    must(at(server, "shop.eu.localhost").request("PUT", "/dotted", body=b"x"))
    check_equal(list(s3.list("shop.eu")), ["dotted"], "a bucket with a dot in its name")
    check_equal(at(server, "shop.s3.localhost").request("GET", "/report.pdf").body, b"hosted", "an endpoint below .localhost")
    for host in ("s3.localhost", "files.localhost", "localhost", "shop.example.com"):
        check_equal(at(server, host).get("photos", "cat.jpg").body, b"the photo", f"path style at {host}")
        check(b"<Name>photos<" in at(server, host).request("GET", "/").body, f"ListBuckets at {host}")
    must(client(server, acme).create_bucket("theirs"))
    must(at(server, "shop.localhost", acme).put("theirs", "a", b"x"))
    must(at(server, "theirs.localhost", acme).request("PUT", "/b", body=b"x"))
    check_equal(sorted(client(server, acme).list("theirs")), ["a", "b"], "only the caller's own buckets count")


def browsers(server, acme):
    own = client(server, acme)
    rule = "<AllowedOrigin>https://app.test</AllowedOrigin><AllowedMethod>PUT</AllowedMethod>"
    must(put_document(own, "/theirs", "cors", f"<CORSConfiguration><CORSRule>{rule}</CORSRule></CORSConfiguration>"))
    asks = {"Origin": "https://app.test", "Access-Control-Request-Method": "PUT"}
    for version in ("s3v4", "s3"):
        signer = sdk(server, acme, version, "s3.localhost")
        url = signer.generate_presigned_url("put_object", {"Bucket": "theirs", "Key": f"urls/{version}"})
        check(url.startswith("http://theirs.s3.localhost"), f"the URL has path style: {url}")
        check_equal([visit(server, "OPTIONS", url, asks).status, visit(server, "PUT", url, body=b"x").status], [200, 200], url)
        form = signer.generate_presigned_post("theirs", f"forms/{version}")
        fields = [*form["fields"].items(), ("file", "x")]
        body = "".join(f'--b\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in fields)
        must(visit(server, "POST", form["url"], {"Content-Type": "multipart/form-data; boundary=b"}, f"{body}--b--\r\n".encode()))
    check_equal(sorted(own.list("theirs")), ["a", "b", "forms/s3", "forms/s3v4", "urls/s3", "urls/s3v4"], "the uploads")

    public = {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:*Object", "Resource": "arn:aws:s3:::photos/*"}}
    must(server.s3().request("PUT", "/photos", [("policy", "")], body=json.dumps(public).encode()))
    for url in ("http://photos.localhost/cat.jpg", "http://files.localhost/photos/cat.jpg"):
        check_equal(visit(server, "GET", url).body, b"the photo", f"a visitor at {url}")
    check_equal(visit(server, "PUT", "http://shop.localhost/photos/cat.jpg", body=b"x").status, 403, "a private bucket")


def web_application(server, _):
    console = Console(server.admin_port, host="shop.localhost")
    must(console.sign_in(access_key=ROOT.access_key, secret_key=ROOT.secret_key))
    check(b"<Name>photos<" in console.send("GET", "s3/").body, "the console's list of buckets")
    download = {"action": "download", "bucket": "photos", "key": "cat.jpg"}
    (url,) = console.must("POST", "presign", {"requests": [download], "at_guess": True})["urls"]
    check_equal((url.startswith("http://shop.localhost"), visit(server, "GET", url).body), (True, b"the photo"), "its download")


def other_hosts(server, _):
    def is_explained(answer):
        message = xml_text(answer.body, "Message")
        return not answer.ok and all(words in message for words in ("path-style", "'example.com'", "domains"))

    shop = at(server, "shop.example.com")
    text = f"GET\n\n\n{NEVER}\n/shop/report.pdf".encode()
    signature = base64.b64encode(hmac.new(ROOT.secret_key.encode(), text, hashlib.sha1).digest()).decode()
    query = urllib.parse.urlencode({"AWSAccessKeyId": ROOT.access_key, "Expires": NEVER, "Signature": signature})
    answers = [shop.request("PUT", "/report.pdf", body=b"%PDF"), shop.request("GET", "/report.pdf"),
               shop.request("PUT", "/a%20b/c", body=b"x"), shop.request("GET", "/", [("list-type", "2")]),
               shop.request("POST", "/film.mp4", [("uploads", "")]), at(server, "new.example.com").request("PUT", "/"),
               visit(server, "GET", f"http://shop.example.com/report.pdf?{query}")]  # fmt: skip
    check_equal([str(answer) for answer in answers if not is_explained(answer)], [], "errors without the remedy")
    plain = [at(server, "files.example.com").get("nowhere", "a"), shop.get("shop", "missing"),
             visit(server, "GET", "http://shop.example.com/nowhere/a")]  # fmt: skip
    check(not any(map(is_explained, plain)), "a path-style or anonymous request is told of a bucket in its host name")
    server.arguments += ["--domain", "example.com", "--domain", "shop.localhost"]
    server.restart()
    check_equal(at(server, "shop.example.com").request("GET", "/report.pdf").body, b"hosted", "after the advice")
    check_equal(at(server, "shop.localhost").get("photos", "cat.jpg").body, b"the photo", "a domain itself has path style")


def body(directory):
    with Server(directory, drives=1) as server:
        acme = Admin(server).key("tenant", "create", "acme")
        for case in (signed_requests, browsers, web_application, other_hosts):
            say(case.__name__)
            case(server, acme)


run_test(body)
