"""Every way out of the cluster is metered once, throttled requests are free, and Requester Pays bills the requester.
Arguments choose cases."""

import http.client
import json
import os
import sys
import urllib.parse
from collections import Counter
from datetime import datetime, timedelta, timezone

from console_api import Console
from disk_dav import Dav
from disk_tenant import Tenant, allow, succeeds
from link_visitor import new_link
from meddler import Meddler
from operator_cli import admin_json
from outcome import check, check_equal, run_test, say, wait_until
from pictures import png
from replication import MIB, add_remote, put_document, put_rules, remove_versions, rule, versioned_bucket
from s3 import S3, xml_text
from server import Server, free_port
from swift_api import Account, temp_url

DATA = os.urandom(100_000)
PATIENCE = 90
QUANTITIES = ("reads", "writes", "deletes", "bytesIn", "bytesOut")
AGREES = {"x-amz-request-payer": "requester"}


class Customer(Tenant):
    """A tenant, and what the meter has added for it since the last look."""

    def __init__(self, server, name):
        super().__init__(server, name)
        self.s3, self.swift, self.seen = self.api.s3, Account.of(server, self.root), Counter()

    def unseen(self):
        """By (bucket, quantity). The line without a bucket has the name ""."""
        succeeds(self.server.s3().request("GET", "/"))  # with usage.durable, this saves all that was counted before
        first, last = ((datetime.now(timezone.utc) + timedelta(days=days)).strftime("%Y-%m-%d") for days in (-1, 2))
        totals = Counter()
        for item in admin_json(self.server, "usage", self.name, "--from", first, "--to", last)["items"]:
            totals.update({(item.get("bucket", ""), name): item[name] for name in QUANTITIES})
        return totals - self.seen

    def look(self):
        added = self.unseen()
        self.seen += added
        return dict(added)

    def paid(self, what, bucket="", **quantities):
        check_equal(self.look(), line(bucket, **quantities), f"what {self.name} pays for {what}")

    def allow_everybody(self, bucket, actions="s3:GetObject"):
        policy = {"Version": "2012-10-17", "Statement": [allow(actions, bucket, f"{bucket}/*", Principal="*")]}
        succeeds(self.s3.request("PUT", f"/{bucket}", [("policy", "")], body=json.dumps(policy).encode()))


def line(bucket, **quantities):
    return {(bucket, name): amount for name, amount in quantities.items() if amount}


def fetch(url):
    parts = urllib.parse.urlsplit(url)
    return S3("127.0.0.1", parts.port, None).send("GET", url.partition(parts.netloc)[2], {"host": parts.netloc})


def downloads(world):
    acme = Customer(world.server, "downloads")
    disk, swift = acme.api.create("team"), acme.swift
    disk.fill({"folder/a": DATA[:9000], "folder/b.png": png()})
    link = new_link(world.server, disk, "folder")
    swift.must("PUT", "files", {"X-Container-Meta-Temp-Url-Key": "key"})
    swift.must("PUT", "segments")
    for name in ("files/a", "segments/s1", "segments/s2"):
        swift.must("PUT", name, body=DATA)
    swift.must("PUT", "files/dynamic", {"X-Object-Manifest": "segments/s"})
    swift.must("PUT", "files/static", body='[{"path": "/segments/s1"}, {"path": "/segments/s2"}]', query="multipart-manifest=put")
    swift.must("PUT", "files/symlink", {"X-Symlink-Target": "segments/s1"})
    swift.must("PUT", "pages", {"X-Container-Read": ".r:*", "X-Container-Meta-Web-Index": "index"})
    swift.must("PUT", "pages/folder/index", body=DATA)
    console = Console(world.web_port)
    succeeds(console.sign_in(access_key=acme.root.access_key, secret_key=acme.root.secret_key))
    signed = console.presign("download", "files", "a")
    ways = {
        "a range": ("files", lambda: acme.s3.get("files", "a", {"range": "bytes=10-5000"})),
        "a large object through S3": ("files", lambda: acme.s3.get("files", "static")),
        "a static large object": ("files", lambda: swift.request("GET", "files/static")),
        "a dynamic large object": ("files", lambda: swift.request("GET", "files/dynamic")),
        "a symlink": ("files", lambda: swift.request("GET", "files/symlink")),
        "a cross-origin request": ("files", lambda: swift.request("GET", "files/a", {"Origin": "http://a.test"})),
        "a temporary URL": ("files", lambda: temp_url(swift, "key", "GET", "files/a")),
        "the console's URL": ("files", lambda: fetch(signed)),
        "WebDAV": ("team", lambda: Dav(acme.s3, "team").request("GET", "folder/a")),
        "a zip": ("team", lambda: disk.call("GET", "zip", path="folder")),
        "a thumbnail": ("team", lambda: disk.call("GET", "thumbnail", path="folder/b.png")),
        "a link": ("team", lambda: link.get("content", path="a")),
        "a link's zip": ("team", lambda: link.get("zip")),
        "a link's thumbnail": ("team", lambda: link.get("thumbnail", path="b.png")),
    }
    acme.look()
    for what, (bucket, download) in ways.items():
        acme.paid(what, bucket, reads=1, bytesOut=len(succeeds(download()).body))

    sent = len(succeeds(disk.call("POST", "contents", {"files": [{"path": "folder/a"}]})).body)
    check_equal(acme.look()["team", "bytesOut"], sent, "the traffic of small files in one request")
    check_equal(succeeds(swift.anonymous().request("GET", "pages/folder/index")).body, DATA, "a page of Swift's static web")
    acme.paid("Swift's static web", "pages", reads=1, bytesOut=len(DATA))


def websites(world):
    acme = Customer(world.server, "sites")
    succeeds(acme.s3.create_bucket("site"))
    succeeds(acme.s3.put("site", "index.html", DATA))
    acme.allow_everybody("site")

    def visit(path, error_document=""):
        settings = f"<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument>{error_document}"
        succeeds(put_document(acme.s3, "/site", "website", settings + "</WebsiteConfiguration>"))
        acme.look()
        return acme.s3.send("GET", path, {"host": "site.web.test"})

    succeeds(visit("/"))
    acme.paid("a page", "site", reads=1, bytesOut=len(DATA))
    check_equal(visit("/missing").status, 403, "a missing page")
    acme.paid("a refusal")
    page = visit("/missing", "<ErrorDocument><Key>index.html</Key></ErrorDocument>")
    check_equal((page.status, page.body), (403, DATA), "the error document")
    acme.paid("an error document", "site", reads=1, bytesOut=len(DATA))


def listings(world):
    acme = Customer(world.server, "listings")
    disk, dav = acme.api.create("team"), Dav(acme.s3, "team")
    disk.put("a", b"a")
    cursor = disk.head()
    requests = {
        "PROPFIND of a folder's content": ("writes", lambda: dav.request("PROPFIND", "", {"depth": "1"})),
        "PROPFIND of one item": ("reads", lambda: dav.request("PROPFIND", "a", {"depth": "0"})),
        "the children of a folder": ("writes", lambda: disk.call("GET", "children")),
        "a search": ("writes", lambda: disk.call("GET", "search", q="a")),
        "a node": ("reads", lambda: disk.call("GET", "node", path="a")),
        "the feed": ("reads", lambda: disk.call("GET", "changes", cursor=cursor)),
    }
    acme.look()
    for what, (kind, request) in requests.items():
        acme.paid(what, "team", bytesOut=len(succeeds(request()).body), **{kind: 1})


def replication(world):
    acme, far = Customer(world.server, "near"), Customer(world.server, "far")
    versioned_bucket(acme.s3, "photos")
    versioned_bucket(far.s3, "copy")
    succeeds(acme.s3.put("photos", "before", DATA))
    succeeds(acme.s3.multipart("photos", "parts", [bytes(5 * MIB), DATA]))
    received, rejections = [], []

    def count_and_forward(exchange):
        if exchange.target.split("?")[0] in ("/copy/before", "/copy/parts", "/copy/after"):
            received.append(len(exchange.body))
        if exchange.body == DATA and rejections:
            exchange.respond(rejections.pop(), {}, b"")
        else:
            exchange.forward()

    def paid(what, at_least):
        acme.admin("replication", "status", "photos", "--wait=50")
        check(sum(received) >= at_least, f"{what}: the target has received {received}")
        acme.paid(what, "photos", bytesOut=sum(received))
        received.clear()

    with Meddler(world.server.port) as target:
        target.rule = count_and_forward
        add_remote(world.server, "far", target.url, "--tenant", "near", credentials=far.root)
        acme.look()
        rules = rule("far:copy")
        succeeds(put_rules(acme.s3, "photos", rules))
        acme.seen += line("photos", writes=1, bytesIn=len(f"<ReplicationConfiguration><Role/>{rules}</ReplicationConfiguration>"))
        paid("existing objects", 5 * MIB + 2 * len(DATA))

        rejections.append(503)
        succeeds(acme.s3.put("photos", "after", DATA))
        acme.seen += line("photos", writes=1, bytesIn=len(DATA))
        paid("an object that the target rejects once", 2 * len(DATA))

        remove_versions(far.s3, "copy", "before", 0)
        acme.admin("replication", "resync", "photos")
        wait_until(lambda: far.s3.head("copy", "before").ok, PATIENCE, "the resync sends the missing object")
        paid("a resync", len(DATA))


def events(world):
    acme = Customer(world.server, "events")
    succeeds(acme.s3.create_bucket("photos"))
    accepted, rejections = [], [503]

    def take(exchange):
        is_rejected = b"Records" in exchange.body and rejections
        if not is_rejected:
            accepted.append(exchange.body)
        exchange.respond(rejections.pop() if is_rejected else 200, {}, b"")

    world.webhook.rule = take
    for origin in ("gabion", "minio"):
        wanted = f"<Queue>arn:{origin}:sqs::hook:webhook</Queue><Event>s3:ObjectCreated:*</Event>"
        document = f"<NotificationConfiguration><QueueConfiguration>{wanted}</QueueConfiguration></NotificationConfiguration>"
        succeeds(put_document(acme.s3, "/photos", "notification", document))
        succeeds(acme.s3.put("photos", f"for-{origin}", b"1"))
        wait_until(lambda: any(f"for-{origin}".encode() in each for each in accepted), PATIENCE, "the event arrives")
    sent = sum(map(len, accepted))
    wait_until(lambda: acme.unseen()["photos", "bytesOut"] == sent, PATIENCE, f"{sent} accepted bytes are metered", step=0.3)


def listening(world):
    acme = Customer(world.server, "listening")
    succeeds(acme.s3.create_bucket("photos"))
    acme.look()
    connection = http.client.HTTPConnection("127.0.0.1", world.server.port, timeout=PATIENCE)
    target, headers = acme.s3.head_of("GET", "/photos", [("events", "s3:ObjectCreated:*"), ("ping", "1")])
    connection.request("GET", target, headers=headers)
    stream, heard = connection.getresponse(), b""
    succeeds(acme.s3.put("photos", "heard", b"1"))
    while b"heard" not in heard:
        heard += stream.readline()
    wait_until(lambda: acme.unseen()["photos", "bytesOut"] >= len(heard), PATIENCE, "an open stream is metered", step=0.3)
    succeeds(acme.s3.delete("photos", "heard"))
    succeeds(acme.s3.request("DELETE", "/photos"))
    heard += stream.read()
    acme.paid("a stream that has ended", "photos", writes=2, deletes=2, bytesIn=1, bytesOut=len(heard))


def throttling(world):
    acme = Customer(world.server, "throttled")
    disk, dav = acme.api.create("team"), Dav(acme.s3, "team")
    disk.put("a", b"content")
    link, locked = new_link(world.server, disk, "a"), new_link(world.server, disk, "a", code="open sesame")
    wait_until(lambda: locked.try_code("wrong").status == 429, PATIENCE, "guesses are throttled")
    acme.look()
    check_equal(locked.try_code("wrong").status, 429, "another guess")
    acme.paid("a throttled guess")

    acme.admin("limit", "set", "--requests", "1")
    requests = {
        "S3": (503, "reads", 0, lambda: acme.s3.get("team", "a")),
        "an upload": (503, "writes", 3, lambda: acme.s3.put("team", "b", b"new")),
        "Swift": (498, "reads", 0, lambda: acme.swift.request("GET", "team/a")),
        "WebDAV": (503, "reads", 0, lambda: dav.request("GET", "a")),
        "the disk API": (503, "reads", 0, lambda: disk.call("GET", "node", path="a")),
        "a link": (503, "reads", 0, lambda: link.get("content")),
    }
    for what, (too_fast, kind, size, request) in requests.items():
        served = []

        def is_throttled():
            response = request()
            if response.status != too_fast:
                served.append(len(succeeds(response).body))
            return response.status == too_fast

        for _ in range(3):
            wait_until(is_throttled, PATIENCE, f"{what} is throttled")
        acme.paid(what, "team", bytesIn=size * len(served), bytesOut=sum(served), **{kind: len(served)})


def requester_pays(world):
    owner, reader = Customer(world.server, "owner"), Customer(world.server, "reader")
    for bucket in ("data", "inbox"):
        succeeds(owner.s3.create_bucket(bucket))
        owner.allow_everybody(bucket, ["s3:GetObject", "s3:PutObject", "s3:ListBucket"])
    succeeds(owner.s3.put("data", "set", DATA))
    succeeds(reader.s3.create_bucket("own"))
    succeeds(put_document(owner.s3, "/data", "requestPayment",
                          "<RequestPaymentConfiguration><Payer>Requester</Payer></RequestPaymentConfiguration>"))
    upload = xml_text(succeeds(reader.s3.request("POST", "/own/parts", [("uploads", "")])).body, "UploadId")
    owner.look()
    reader.look()

    def reader_pays(what, response, bucket="", status=200, **quantities):
        check_equal((response.status, response.headers.get("x-amz-request-charged")), (status, "requester"), what)
        reader.paid(what, bucket, bytesOut=len(response.body), **quantities)
        owner.paid(what)

    def copy(path, query=()):
        return reader.s3.request("PUT", path, query, {**AGREES, "x-amz-copy-source": "/owner:data/set"})

    reader_pays("a download", reader.s3.get("owner%3Adata", "set", AGREES), reads=1)
    reader_pays("a missing key", reader.s3.get("owner%3Adata", "missing", AGREES), status=404, reads=1)
    reader_pays("an upload", reader.s3.put("owner%3Adata", "new", DATA, AGREES), writes=1, bytesIn=len(DATA))
    reader_pays("a copy to its own bucket", copy("/own/copy"), "own", writes=1)
    reader_pays("a copy of a part", copy("/own/parts", [("partNumber", "1"), ("uploadId", upload)]), "own", writes=1)
    reader_pays("a copy to the owner's bucket", copy("/owner%3Ainbox/copy"), writes=1)

    swift = Account(world.server, owner.swift.path, reader.swift.token)
    refused = [reader.s3.get("owner%3Adata", "set"), reader.s3.request("DELETE", "/owner%3Adata/set", headers=AGREES),
               reader.s3.send("GET", "/owner:data/set", {"host": "127.0.0.1", **AGREES}), swift.request("GET", "data/set")]
    check_equal([each.status for each in refused], [403] * 4, "without consent, without the right, anonymous, and through Swift")
    owner.paid("refusals")
    reader.paid("refusals")

    succeeds(owner.s3.get("data", "set", AGREES))
    owner.paid("its own download", "data", reads=1, bytesOut=len(DATA))
    succeeds(reader.s3.get("owner%3Ainbox", "copy", AGREES))
    owner.paid("a download without Requester Pays", "inbox", reads=1, bytesOut=len(DATA))
    reader.paid("a download without Requester Pays")


CASES = (downloads, websites, listings, replication, events, listening, throttling, requester_pays)


class World:
    def __init__(self, directory, webhook):
        self.webhook, self.web_port = webhook, free_port()
        arguments = ["--web-listen", f"127.0.0.1:{self.web_port}", "--website-domain", "sites:web.test",
                     "--events-webhook", f"hook={webhook.url}/events"]
        self.server = Server(directory, drives=1, arguments=arguments, environment={"GABION_USAGE_DURABLE": "yes"})


def body(directory):
    with Meddler(None) as webhook:
        world = World(directory, webhook)
        with world.server:
            for case in CASES:
                if case.__name__ in sys.argv[1:] or len(sys.argv) == 1:
                    say(case.__name__)
                    case(world)


run_test(body)
