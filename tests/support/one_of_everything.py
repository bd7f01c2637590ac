"""Fills a cluster with one of everything that a backup must keep, and describes it as its users see it."""

import base64
import hashlib
import json
import os
import re
import time
import urllib.parse
import xml.etree.ElementTree as ET

import swift_api
from console_api import Console
from disk_api import DiskApi
from disk_tenant import Tenant, allow, succeeds
from operator_cli import admin, admin_json
from outcome import wait_until
from s3 import NAMESPACE, object_path, xml_text
from tenancy import Admin, client
from totp import one_time_code

MIB = 1 << 20
PASSWORD = "Correct-horse-7"
FAR = "2099-01-01T00:00:00Z"
BUCKETS = ("plain", "versions", "locked", "suspended", "team", "swift")
DOCUMENTS = ("versioning", "policy", "tagging", "cors", "object-lock", "encryption", "acl", "ownershipControls", "website")
LIFECYCLE = ("<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter>"
             "<Expiration><Days>3650</Days></Expiration></Rule></LifecycleConfiguration>")
VOLATILE_HEADERS = ("date", "x-amz-request-id", "x-amz-id-2", "x-trans-id", "x-openstack-request-id", "x-amz-expiration")


def b64(data):
    return base64.b64encode(data).decode()


SECRET = b"k" * 32
CUSTOMER_KEY = {"x-amz-server-side-encryption-customer-algorithm": "AES256",
                "x-amz-server-side-encryption-customer-key": b64(SECRET),
                "x-amz-server-side-encryption-customer-key-md5": b64(hashlib.md5(SECRET).digest())}


def kms(name):
    return {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": name}


def configure(s3, path, what, text):
    body = text.encode()
    return succeeds(s3.request("PUT", path, [(what, "")], {"content-md5": b64(hashlib.md5(body).digest())}, body))


def set_versioning(s3, bucket, status="Enabled"):
    configure(s3, f"/{bucket}", "versioning", f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>")


def upload(s3, bucket, key, parts, headers):
    """With a SHA-256 checksum for each part."""
    path, listing = object_path(bucket, key), ""
    begun = succeeds(s3.request("POST", path, [("uploads", "")], {**headers, "x-amz-checksum-algorithm": "SHA256"}))
    which = ("uploadId", xml_text(begun.body, "UploadId"))
    for number, part in enumerate(parts, 1):
        digest = b64(hashlib.sha256(part).digest())
        sent = succeeds(s3.request("PUT", path, [("partNumber", str(number)), which],
                                   {**headers, "x-amz-checksum-sha256": digest}, part))
        listing += (f"<Part><PartNumber>{number}</PartNumber><ETag>{sent.headers['etag']}</ETag>"
                    f"<ChecksumSHA256>{digest}</ChecksumSHA256></Part>")
    succeeds(s3.request("POST", path, [which], headers, f"<CompleteMultipartUpload>{listing}</CompleteMultipartUpload>".encode()))


def stable(response):
    return response.status, {name: value for name, value in response.headers.items() if name not in VOLATILE_HEADERS}


def versions_of(s3, bucket):
    """Every version and delete marker of a small bucket, with its content and attributes, by key and version id."""
    listing = succeeds(s3.request("GET", f"/{bucket}", [("versions", ""), ("encoding-type", "url")]))
    found = {}
    for place, item in enumerate(ET.fromstring(listing.body)):
        if item.tag not in (NAMESPACE + "Version", NAMESPACE + "DeleteMarker"):
            continue
        key, version = urllib.parse.unquote(item.findtext(NAMESPACE + "Key")), item.findtext(NAMESPACE + "VersionId")
        facts = found[f"{key} {version}"] = {"listed": ET.tostring(item), "place": place}
        if item.tag == NAMESPACE + "DeleteMarker":
            continue
        path, which = object_path(bucket, key), ("versionId", version)
        headers = {"x-amz-checksum-mode": "ENABLED", **(CUSTOMER_KEY if key.startswith("customer") else {})}
        read = s3.request("GET", path, [which], headers)
        facts["read"] = stable(read), hashlib.sha256(read.body).hexdigest() if read.ok else read.error_code()
        facts["tags"] = s3.request("GET", path, [which, ("tagging", "")]).body
        headers["x-amz-object-attributes"] = "ObjectParts,Checksum"
        parts = s3.request("GET", path, [which, ("attributes", "")], headers)
        facts["parts"] = parts.body if parts.ok else parts.status
    return found


def tree_of(disk):
    entries = disk.walk()
    for path in filter(entries.get, ("implied/", "implied/deep/")):  # they exist only through the file below
        del entries[path]["modified"], entries[path]["revision"]
    history = {path: disk.history(path) for path in entries if not path.endswith("/")}
    # Only the change feed knows who deleted an item, and a backup does not have it.
    trash = [{name: value for name, value in entry.items() if not name.startswith("deleted_by")} for entry in disk.trash()]
    return {"entries": entries, "history": history, "trash": trash, "members": disk.must("GET", "members")["members"]}


def differences(got, want, where=""):
    if isinstance(got, dict) and isinstance(want, dict):
        return [line for name in sorted({*got, *want}) for line in differences(got.get(name), want.get(name), f"{where}/{name}")]
    return [] if got == want else [f"{where}: got {got!r}, want {want!r}"]


class Everything:
    """The server needs six drives and --customer-keys-over-http yes."""

    def __init__(self, server):
        self.tenant = Tenant(server, "acme")
        self.s3 = self.tenant.api.s3
        self.accounts(server)
        self.objects()
        self.versions()
        self.disks(server)
        self.swift(server)
        admin(server, "kms", "disable", "acme/frozen")
        self.tenant.admin("quota", "set", "--bucket", "plain", "--bytes", "1000")  # far less than it has

    def accounts(self, server):
        run = self.tenant.admin
        self.ann = self.tenant.user("ann", allow("s3:GetObject", "plain/*")).s3.credentials
        self.tenant.set_password("ann", PASSWORD)
        run("group", "create", "staff")
        run("group", "add", "staff", "ann")
        run("policy", "create", "Listing", json.dumps({"Version": "2012-10-17", "Statement": [allow("s3:ListBucket", "plain")]}))
        run("policy", "attach", "Listing", "--group", "staff")
        trust = {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::acme:user/ann"}, "Action": "sts:AssumeRole"}
        run("role", "create", "Night", json.dumps({"Version": "2012-10-17", "Statement": [trust]}))
        run("oidc", "create", "https://id.acme.example", "web")
        made = json.loads(run("--json", "mfa", "create", "phone"))
        self.serial, self.seed = made["serialNumber"], base64.b32decode(made["seed"])
        for name in ("payroll", "frozen"):
            run("kms", "create", name)
        admin(server, "class", "set", "STANDARD_IA", "3+3", "--yes")
        admin(server, "user", "create", "operator")
        self.operator = Admin(server).key("key", "create", "operator")
        admin(server, "tenant", "create", "former")
        admin(server, "tenant", "delete", "former", "--yes")

    def objects(self):
        s3 = self.s3
        succeeds(s3.create_bucket("plain"))
        wait_until(lambda: s3.put("plain", "cold", b"", {"x-amz-storage-class": "STANDARD_IA"}).ok, 60, "the class is known")
        described = {"content-type": "text/x", "cache-control": "max-age=5", "x-amz-meta-color": "blue", "x-amz-tagging": "a=1"}
        for key, size, headers in (("empty", 0, {}), ("Grüße & <more>", 300, described), ("coded", 300_000, {}),
                                   ("cold", 200_000, {"x-amz-storage-class": "STANDARD_IA"}), ("named", 20_000, kms("payroll")),
                                   ("frozen", 20_000, kms("frozen")), ("customer", 70_000, CUSTOMER_KEY)):
            succeeds(s3.put("plain", key, os.urandom(size), headers))
        upload(s3, "plain", "parts", [os.urandom(5 * MIB), os.urandom(1234)], {})
        upload(s3, "plain", "customer-parts", [os.urandom(5 * MIB), os.urandom(99)], CUSTOMER_KEY)
        succeeds(s3.copy("plain", "twin", "plain", "coded"))
        succeeds(s3.put("plain", "log", b"one"))
        succeeds(s3.put("plain", "log", b"two", {"x-amz-write-offset-bytes": "3"}))
        configure(s3, "/plain/coded", "tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>late</Value></Tag></TagSet></Tagging>")
        configure(s3, "/plain", "lifecycle", LIFECYCLE)
        configure(s3, "/plain", "cors", "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod>"
                                        "<AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>")
        denial = {**allow("s3:GetObject", "plain/coded"), "Effect": "Deny", "Principal": {"AWS": "arn:aws:iam::acme:user/ann"}}
        configure(s3, "/plain", "policy", json.dumps({"Version": "2012-10-17", "Statement": [denial]}))

    def versions(self):
        s3 = self.s3
        for bucket in ("versions", "suspended"):
            succeeds(s3.create_bucket(bucket))
            succeeds(s3.put(bucket, "report", b"before versioning"))
            set_versioning(s3, bucket)
            for text in (b"first", b"second"):
                succeeds(s3.put(bucket, "report", text))
                succeeds(s3.put(bucket, "gone", text))
            succeeds(s3.delete(bucket, "gone"))
        set_versioning(s3, "suspended", "Suspended")
        succeeds(s3.put("suspended", "report", b"null again"))
        succeeds(s3.request("PUT", "/locked", headers={"x-amz-bucket-object-lock-enabled": "true"}))
        lock = {"x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": FAR,
                "x-amz-object-lock-legal-hold": "ON", "content-md5": b64(hashlib.md5(b"contract").digest())}
        self.locked_version = succeeds(s3.put("locked", "contract", b"contract", lock)).headers["x-amz-version-id"]

    def disks(self, server):
        disk = self.tenant.api.create("team")
        disk.fill({"docs/": None, "docs/plan.txt": b"plan", "old/": None, "old/a": b"a", "empty/": None, "same": b"file"})
        disk.put("docs/plan.txt", b"better plan")
        succeeds(self.s3.put("team", "implied/deep/photo", os.urandom(150_000)))
        disk.move("docs/", "papers/")
        disk.delete("old/")
        disk.delete("same")
        disk.fill({"same/": None, "same/inside": b"a folder has the name of a deleted file"})
        disk.share("editor", group="staff")
        link = disk.must("POST", "links", {"path": "papers/plan.txt", "access": "download"})
        self.link = urllib.parse.urlsplit(link["url"]).path + "/content"
        disk.must("PUT", "link-rules", {"creators": "readers", "max_days": 400, "uploads": False})
        of_ann = DiskApi.of(server, self.ann).disk("team")
        of_ann.must("PUT", "favorites", path="papers/plan.txt")
        of_ann.must("POST", "links", {"path": "papers", "access": "view"})
        for action in ("RemoveUserFromGroup", "AddUserToGroup"):  # ends that link for good
            self.tenant.iam(action, GroupName="staff", UserName="ann")
        of_ann.must("POST", "links", {"path": "papers", "access": "view"})
        self.cursor = disk.head()
        self.device = DiskApi.of(server).log_in("ann", PASSWORD, "laptop", tenant="acme")

    def swift(self, server):
        account = swift_api.Account.of(server, self.tenant.root)
        account.must("POST", "", {"X-Account-Meta-Team": "storage"})
        account.must("PUT", "swift", {"X-Container-Meta-Temp-URL-Key": "sesame", "X-Container-Meta-Kind": "logs"})
        account.must("PUT", "swift/target", {"X-Delete-After": "100000"}, b"target")
        account.must("POST", "swift/target", {"X-Object-Meta-Posted": "later", "X-Delete-After": "200000"})
        account.must("PUT", "swift/alias", {"X-Symlink-Target": "swift/target"}, b"")

    def describe(self, server):
        """What must be the same after a restore."""
        s3 = client(server, self.tenant.root)
        seen = {"buckets": succeeds(s3.request("GET", "/")).body}
        for bucket in BUCKETS:
            seen[bucket] = versions_of(s3, bucket)
            for name in DOCUMENTS:
                read = s3.request("GET", f"/{bucket}", [(name, "")])
                seen[f"{bucket}?{name}"] = read.body if read.ok else read.error_code()
        seen["disk"] = tree_of(DiskApi.of(server, self.tenant.root).disk("team"))
        seen["device"] = [(disk["name"], disk["role"]) for disk in DiskApi.of(server, self.device).disks()]
        seen["link"] = swift_api.send(server, "GET", self.link).body
        team = DiskApi.of(server, self.tenant.root).disk("team")
        seen["links"] = team.must("GET", "link-rules"), {each["id"]: each.get("dead") for each in team.pages("links", "links")}
        favorites = DiskApi.of(server, self.ann).disk("team").must("GET", "favorites")["entries"]
        seen["favorites"] = [each["path"] for each in favorites]
        seen["ann"] = [client(server, self.ann).get("plain", key).status for key in ("named", "coded")]
        seen["operator"] = client(server, self.operator).request("GET", "/").error_code()
        seen["password"] = Console(server.admin_port).sign_in(tenant="acme", user="ann", password=PASSWORD).status
        account = swift_api.Account.of(server, self.tenant.root)
        for name in ("", "swift", "swift/target", "swift/alias"):
            seen[f"swift {name}"] = stable(account.must("HEAD", name))
        for noun in ("user", "group", "role", "policy", "mfa", "oidc"):
            listed = admin(server, "--json", noun, "ls", "--tenant", "acme").stdout
            seen[noun] = re.sub(r',?"last[A-Za-z]*":("[^"]*"|null)', "", listed)
        seen["tenants"] = [tenant["name"] for tenant in admin_json(server, "tenant", "ls")["items"]]
        keys = admin_json(server, "kms", "ls")["items"]
        seen["keys"] = {key["name"]: key["state"] for key in keys if key["tenant"] == "acme"}
        seen["quota"] = s3.put("plain", "more", b"x").error_code()
        return seen

    def use_second_factor(self, server):
        step = int(time.time()) // 30
        codes = [one_time_code(self.seed, step + n) for n in (0, 1)]
        admin(server, "mfa", "enable", "--tenant", "acme", self.serial, "ann", *codes)
