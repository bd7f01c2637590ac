"""Every address that the server gives for a tenant's object leads to it, while other tenants have buckets of the same name."""

import json
import socket
import urllib.parse

from console_api import Console
from outcome import check, check_equal, run_test, say
from replication import ODD_KEYS, must, put_document
from s3 import S3, xml_text
from server import ROOT, Server
from swift_api import Account, send
from tenancy import Admin, client

import boto3
from botocore.config import Config

CONFIG = """
domains = ["s3.test"]
[s3]
website_domains = ["web.test", "zeta:zeta.web.test"]
[swift]
domains = ["swift.test"]
"""
# Each tenant, its bucket, and the name of that in a URL. `friend` shares the names of `default`, and `partner` those of `acme`.
BUCKETS = [("default", "media", "media"), ("acme", "media", "acme:media"), ("zeta", "media", "zeta:media"),
           ("friend", "files", "files"), ("partner", "files", "partner:files"), ("zeta", "files", "zeta:files")]  # fmt: skip


class Hosted(S3):
    """Connects to loopback, whatever its host name is. With `bucket`, that is in the host name."""

    def __init__(self, server, host, credentials, bucket=""):
        super().__init__(f"{bucket}.{host}" if bucket else host, server.port, credentials)
        self.prefix = f"/{bucket}" if bucket else ""

    def request(self, method, path, *arguments, **named):
        return super().request(method, path.removeprefix(self.prefix) or "/", *arguments, **named)

    def _connect(self):
        connection = super()._connect()
        connection.connect = lambda: setattr(connection, "sock", socket.create_connection(("127.0.0.1", self.port), self.timeout))
        return connection


def visit(server, url, method="GET", headers=None, body=None):
    """Resolves "." and ".." in the path, as a browser does."""
    parts = urllib.parse.urlsplit(url)
    segments = []
    for segment in parts.path.split("/"):
        if segment == "..":
            segments.pop()
        elif segment != ".":
            segments.append(segment)
    return send(server, method, "/".join(segments), {"Host": parts.netloc, **(headers or {})}, body)


def check_leads_to(server, url, owner, content):
    parts = urllib.parse.urlsplit(url)
    check_equal(visit(server, url).body, content, f"a visitor at {url}")
    # Some clients sign the path as it is, and others its canonical form.
    s3 = Hosted(server, parts.hostname, owner)
    for signed in (parts.path, urllib.parse.quote(urllib.parse.unquote(parts.path))):
        check_equal(s3.send("GET", parts.path, s3.head_of("GET", signed)[1]).body, content, f"the owner at {url}")


def allow(s3, bucket, principal="*", action="s3:GetObject"):
    statement = {"Effect": "Allow", "Principal": principal, "Action": action, "Resource": f"arn:aws:s3:::{bucket}/*"}
    must(s3.request("PUT", f"/{bucket}", [("policy", "")], body=json.dumps({"Statement": statement}).encode()))


def post_form(server, credentials, host, style, bucket, key, content):
    signer = boto3.client("s3", endpoint_url=f"http://{host}:{server.port}", region_name=credentials.region,
                          aws_access_key_id=credentials.access_key, aws_secret_access_key=credentials.secret_key,
                          config=Config(signature_version="s3v4", s3={"addressing_style": style}))  # fmt: skip
    status = {"success_action_status": "201"}
    form = signer.generate_presigned_post(bucket, key, status, [status])
    fields = [*form["fields"].items(), ("file", content)]
    body = "".join(f'--b\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in fields)
    headers = {"Content-Type": "multipart/form-data; boundary=b"}
    return must(visit(server, form["url"], "POST", headers, f"{body}--b--\r\n".encode()))


def new_buckets(server, keys):
    for tenant, bucket, name in BUCKETS:
        s3 = client(server, keys[tenant])
        check_equal(must(s3.create_bucket(bucket)).headers["location"], f"/{name}", f"CreateBucket of {tenant}")
        allow(s3, bucket)
        must(s3.put(bucket, "logo", f"of {tenant}".encode()))
    for tenant, location in (("default", "/hosted"), ("acme", f"http://s3.test:{server.port}/acme:hosted")):
        created = must(Hosted(server, "s3.test", keys[tenant], "hosted").create_bucket("hosted"))
        check_equal(created.headers["location"], location, f"CreateBucket of {tenant} in the host name")


def uploads(server, keys):
    for host, style in (("s3.test", "path"), ("s3.test", "virtual"), ("localhost", "virtual")):
        for tenant, bucket, name in BUCKETS:
            in_host = bucket if style == "virtual" else ""
            base = f"{bucket}.{host}:{server.port}" if in_host == name else f"{host}:{server.port}/{name}"
            content = f"of {tenant}, through {host} in {style} style"
            completed = must(Hosted(server, host, keys[tenant], in_host).multipart(bucket, "parts", [content.encode()]))
            posted = post_form(server, keys[tenant], host, style, bucket, "form", content)
            urls = [xml_text(completed.body, "Location"), xml_text(posted.body, "Location"), posted.headers["location"]]
            check_equal(urls, [f"http://{base}/{key}" for key in ("parts", "form", "form")], content)
            check_equal([xml_text(each.body, "Bucket") for each in (completed, posted)], [bucket] * 2, "the bucket's name")
            for url in urls:
                check_leads_to(server, url, keys[tenant], content.encode())


def odd_keys(server, keys):
    # XML 1.0 cannot hold a control character.
    for key in (key for key in ODD_KEYS if key.isprintable()):
        completed = must(client(server, keys["acme"]).multipart("media", key, [key.encode()]))
        check_leads_to(server, xml_text(completed.body, "Location"), keys["acme"], key.encode())


def signature_covers_tenant(server, keys):
    s3 = client(server, keys["acme"])
    moved = s3.send("GET", "/zeta:media/logo", s3.head_of("GET", "/acme:media/logo")[1])
    check_equal(moved.error_code(), "SignatureDoesNotMatch", "a signature for the bucket's namesake")


def upload_into_another_tenant(server, keys):
    controls = "<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>"
    for owner in ("default", "zeta"):
        must(put_document(client(server, keys[owner]), "/media", "ownershipControls", controls))
        allow(client(server, keys[owner]), "media", action=["s3:GetObject", "s3:PutObject"])
        completed = must(client(server, keys["acme"]).multipart(f"{owner}:media", "gift", [owner.encode()]))
        for reader in ("acme", owner):
            check_leads_to(server, xml_text(completed.body, "Location"), keys[reader], owner.encode())


def websites(server, keys):
    index = "<WebsiteConfiguration><IndexDocument><Suffix>logo</Suffix></IndexDocument></WebsiteConfiguration>"
    default = client(server, ROOT)
    must(default.create_bucket("media.zeta"))
    allow(default, "media.zeta")
    must(default.put("media.zeta", "logo", b"of a namesake"))
    for tenant, bucket in (("default", "media"), ("default", "media.zeta"), ("zeta", "media")):
        must(put_document(client(server, keys[tenant]), f"/{bucket}", "website", index))
    pages = [visit(server, f"http://{host}/").body for host in ("media.web.test", "media.zeta.web.test")]
    check_equal(pages, [b"of default", b"of zeta"], "a tenant's domain below that of another")


def swift_links(server, keys):
    account = Account.of(server, keys["acme"])
    account.must("PUT", "links", {"X-Container-Read": ".r:*"})
    account.must("PUT", "links/near", {"X-Symlink-Target": "media/logo"}, b"")
    account.must("PUT", "links/far", {"X-Symlink-Target": "media/logo", "X-Symlink-Target-Account": "AUTH_zeta"}, b"")
    for base in ("s3.test/v1/AUTH_acme/links", "acme.swift.test/links", "links.acme.swift.test"):
        for link, content in (("near", b"of acme"), ("far", b"of zeta")):
            url = f"http://{base}/{link}"
            target = urllib.parse.urljoin(url, must(visit(server, url)).headers["content-location"])
            check_equal(visit(server, target).body, content, f"the target of {url}, at {target}")


def shown(server, keys, tenant, bucket):
    """The public address that `bucket show` gives, after checking that the console gets the same."""
    info = json.loads(Admin(server).run("--json", "bucket", "show", f"{tenant}:{bucket}"))
    check_equal(info["public"], "url" in info, f"whether {bucket} is public, and whether it has an address")
    console = Console(server.admin_port)
    must(console.sign_in(access_key=keys[tenant].access_key, secret_key=keys[tenant].secret_key))
    path = must(console.send("HEAD", f"s3/{bucket}", headers={"x-gabion-usage": "true"})).headers.get("x-gabion-public-path")
    check_equal(path, urllib.parse.urlsplit(info["url"]).path if info["public"] else None, "the console's path")
    return info.get("url")


def public_buckets(server, keys):
    admin, acme, account = Admin(server), client(server, keys["acme"]), Account.of(server, keys["acme"])
    for tenant, bucket, name in BUCKETS:
        url = shown(server, keys, tenant, bucket)
        check_equal(url, f"{server.endpoint}/{name}/", "the address")
        check_leads_to(server, url + "logo", keys[tenant], f"of {tenant}".encode())
    lines = [line.split() for line in admin.run("bucket", "show", "acme:media").splitlines()]
    check(["public", "true"] in lines and ["url", f"{server.endpoint}/acme:media/"] in lines, f"the text: {lines}")

    check_equal(shown(server, keys, "acme", "hosted"), None, "a private bucket")
    allow(acme, "hosted", {"AWS": "zeta"})
    check_equal(shown(server, keys, "acme", "hosted"), None, "a bucket that one other tenant may read")
    must(acme.request("PUT", "/listed", headers={"x-amz-object-ownership": "ObjectWriter", "x-amz-acl": "public-read"}))
    for bucket in ("listed", "links"):
        check_equal(shown(server, keys, "acme", bucket), f"{server.endpoint}/acme:{bucket}/", "public by an ACL")
    account.must("PUT", "Our Photos", {"X-Container-Read": ".r:*"})
    account.must("PUT", "Our Photos/logo", body=b"of Swift")
    url = json.loads(admin.run("--json", "bucket", "show", "acme:Our Photos"))["url"]
    check_equal(visit(server, url + "logo").body, b"of Swift", f"a name that S3 cannot address, at {url}")

    admin.run("tenant", "set", "acme", "--public-access", "block")
    check_equal(visit(server, f"{server.endpoint}/acme:media/logo").status, 403, "a visitor after the block")
    check_equal([shown(server, keys, "acme", each) for each in ("media", "listed", "links")], [None] * 3, "blocked buckets")

    server.arguments += ["--web-s3-url", "http://s3.test/"]
    server.restart()
    check_equal(shown(server, keys, "zeta", "media"), "http://s3.test/zeta:media/", "the address with web.s3_url")


def body(directory):
    with Server(directory, drives=1, config=CONFIG) as server:
        admin, keys = Admin(server), {"default": ROOT}
        for tenant, names in (("acme", None), ("zeta", None), ("friend", "default"), ("partner", "acme")):
            keys[tenant] = admin.key("tenant", "create", tenant, *(["--share-names-with", names] if names else []))
        for case in (new_buckets, uploads, odd_keys, signature_covers_tenant, upload_into_another_tenant, websites, swift_links,
                     public_buckets):  # fmt: skip
            say(case.__name__)
            case(server, keys)


run_test(body)
