"""The random operations of usage_random.py. Each writes into the ledger what the manual says that it costs."""

import itertools
import json
import urllib.parse
from collections import defaultdict

from disk_api import DiskApi, parsed, put_operation
from disk_dav import Dav
from disk_tenant import allow
from operator_cli import admin, admin_json
from outcome import check, check_equal
from s3 import Credentials, xml_text
from shifted import content_md5

PLAIN, VERSIONED, DISK, BRIEF = "photos", "archive", "team", "scratch"  # every tenant has these buckets
PART_MIN = 5 << 20
CLASSES = ("STANDARD", "STANDARD", "REDUCED_REDUNDANCY", "STANDARD_IA")
# What the server does for a request in steps of its own is billed on top of the request.
INNER_REQUESTS = {"put": {"writes": 1}, "delete": {"deletes": 1}, "copy": {"reads": 1, "writes": 2},
                  "WebDAV's COPY": {"writes": 1}}


class Customer:
    """A tenant. `site` has the server, its clock, the ledger, and the one connection that all requests use."""

    def __init__(self, site, name):
        self.site, self.name, self.rng = site, name, site.rng
        made = admin_json(site.server, "tenant", "create", name)
        self.s3 = site.client(Credentials(made["accessKey"], made["secretKey"]))
        self.dav, self.disk = Dav(self.s3, DISK), DiskApi(self.s3).disk(DISK)
        self.objects = {PLAIN: {}, VERSIONED: {}, DISK: {}}  # the piece of each current key
        self.versions = defaultdict(list)  # of VERSIONED, by key: (id, piece), where a delete marker has no piece
        self.uploads = []
        self.names = (f"file-{number}" for number in itertools.count())
        self.swift_session, self.links = None, {}
        self.has_brief_bucket = False

    def open_account(self):
        for bucket in (PLAIN, VERSIONED):
            self.pay("writes", bucket, self.s3.create_bucket(bucket))
        policy = {"Version": "2012-10-17", "Statement": [allow("s3:GetObject", f"{PLAIN}/*", Principal="*")]}
        self.configure(PLAIN, "policy", json.dumps(policy))
        self.configure(VERSIONED, "versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        self.pay("writes", DISK, self.disk.api.call("POST", "disks", {"name": DISK}))
        admin(self.site.server, "disk", "set", DISK, "--tenant", self.name, "--history-days", "365", "--keep-all-versions")
        for access in ("download", "upload"):
            made = self.disk.call("POST", "links", {"path": "", "access": access, "expires": None})
            self.pay("writes", DISK, made)
            self.links[access] = urllib.parse.urlsplit(parsed(made)["url"]).path

    # The record.

    def pay(self, kind, bucket, response, status=None):
        """For the latest request, whose moment it returns."""
        check(response.status == status if status else response.ok, f"{self.name}, {self.site.last.request}: {response}")
        moment = self.site.last.moment
        self.site.ledger.count((self.name, bucket), moment, bytesIn=self.site.last.size, bytesOut=len(response.body), **{kind: 1})
        return moment

    def pay_inner_requests(self, operation):
        self.site.ledger.count((self.name, DISK), self.site.last.moment, **INNER_REQUESTS[operation])

    def written(self, bucket, key, size, response, storage_class="STANDARD"):
        moment = self.pay("writes", bucket, response)
        piece = self.site.ledger.store((self.name, bucket), storage_class, size, moment)
        if bucket == PLAIN and key in self.objects[PLAIN]:
            self.objects[PLAIN][key].removed = moment
        if bucket == VERSIONED:
            self.versions[key].append((response.headers["x-amz-version-id"], piece))
        self.objects[bucket][key] = piece

    def deleted(self, bucket, key, response, kind="deletes"):
        """Only a bucket without versions frees the space."""
        moment, piece = self.pay(kind, bucket, response), self.objects[bucket].pop(key)
        if bucket == PLAIN:
            piece.removed = moment
        if bucket == VERSIONED:
            self.versions[key].append((response.headers["x-amz-version-id"], None))

    # Choices.

    def data(self):
        return bytes(self.rng.randint(1, self.rng.choice((500, 8000, 200_000))))

    def any_bucket(self):
        return self.rng.choice((PLAIN, VERSIONED, DISK))

    def any_key(self, bucket):
        """Often one that exists."""
        return self.rng.choice([*self.objects[bucket], next(self.names)][-3:])

    def present_key(self, bucket):
        if not self.objects[bucket]:
            self.s3_put(bucket)
        return self.rng.choice(list(self.objects[bucket]))

    def any_class(self, bucket):
        return "STANDARD" if bucket == DISK else self.rng.choice(CLASSES)

    # S3.

    def configure(self, bucket, name, text):
        self.pay("writes", bucket, self.s3.request("PUT", f"/{bucket}", [(name, "")], content_md5(text.encode()), text.encode()))

    def s3_put(self, bucket=None):
        bucket = bucket or self.any_bucket()
        key, data, storage_class = self.any_key(bucket), self.data(), self.any_class(bucket)
        response = self.s3.put(bucket, key, data, {"x-amz-storage-class": storage_class})
        self.written(bucket, key, len(data), response, storage_class)

    def s3_read(self):
        bucket = self.any_bucket()
        key = self.present_key(bucket)
        self.pay("reads", bucket, self.s3.get(bucket, key, self.rng.choice(({}, {"range": "bytes=0-99"}))))
        self.pay("reads", bucket, self.s3.head(bucket, key))

    def s3_list(self):
        bucket = self.any_bucket()
        query = self.rng.choice(([], [("list-type", "2")], [("versions", "")], [("uploads", "")]))
        self.pay("writes", bucket, self.s3.request("GET", f"/{bucket}", query))
        self.pay("writes", "", self.s3.request("GET", "/"))

    def s3_miss(self):
        bucket = self.any_bucket()
        self.pay("reads", bucket, self.s3.get(bucket, "missing"), 404)
        self.pay("reads", "", self.s3.get("missing", "missing"), 404)

    def s3_copy(self):
        source, bucket = self.any_bucket(), self.any_bucket()
        original, key, storage_class = self.present_key(source), next(self.names), self.any_class(bucket)
        headers = {"x-amz-copy-source": f"/{source}/{original}", "x-amz-storage-class": storage_class}
        response = self.s3.request("PUT", f"/{bucket}/{key}", headers=headers)
        self.written(bucket, key, self.objects[source][original].size, response, storage_class)

    def s3_delete(self):
        bucket = self.any_bucket()
        key = self.present_key(bucket)
        self.deleted(bucket, key, self.s3.delete(bucket, key))

    def s3_delete_version(self):
        self.present_key(VERSIONED)
        key = self.rng.choice([key for key, versions in self.versions.items() if versions])
        versions = self.versions[key]
        version, piece = versions.pop(self.rng.randrange(len(versions)))
        moment = self.pay("deletes", VERSIONED, self.s3.request("DELETE", f"/{VERSIONED}/{key}", [("versionId", version)]))
        if piece:
            piece.removed = moment
        self.objects[VERSIONED].pop(key, None)
        if versions and versions[-1][1]:
            self.objects[VERSIONED][key] = versions[-1][1]

    def s3_upload_part(self):
        """Uploads stay unfinished for a while, and a part may replace an earlier one."""
        if len(self.uploads) < 2:
            bucket = self.any_bucket()
            key, storage_class = self.any_key(bucket), self.any_class(bucket)
            begun = self.s3.request("POST", f"/{bucket}/{key}", [("uploads", "")], {"x-amz-storage-class": storage_class})
            self.pay("writes", bucket, begun)
            self.uploads.append((bucket, key, storage_class, xml_text(begun.body, "UploadId"), {}))
        upload = self.uploads[-1] if not self.uploads[-1][-1] else self.rng.choice(self.uploads)
        self.send_part(upload, self.rng.randint(2, 3), self.rng.choice((self.data(), None)))

    def send_part(self, upload, number, data):
        """Without data, it copies an object."""
        bucket, key, storage_class, upload_id, parts = upload
        original = None if data else self.present_key(PLAIN)
        headers = {} if data else {"x-amz-copy-source": f"/{PLAIN}/{original}"}
        query = [("partNumber", str(number)), ("uploadId", upload_id)]
        response = self.s3.request("PUT", f"/{bucket}/{key}", query, headers, data or b"")
        moment = self.pay("writes", bucket, response)
        if number in parts:
            parts[number][1].removed = moment
        size = len(data) if data else self.objects[PLAIN][original].size
        piece = self.site.ledger.store((self.name, bucket), storage_class, size, moment, is_version=False)
        parts[number] = response.headers.get("etag") or xml_text(response.body, "ETag"), piece

    def oldest_upload(self):
        if not self.uploads:
            self.s3_upload_part()
        return self.uploads.pop(0)

    def s3_complete(self):
        """The parts that it leaves out are removed."""
        bucket, key, storage_class, upload_id, parts = upload = self.oldest_upload()
        numbers = [self.rng.choice(list(parts))]
        if self.rng.random() < 0.3:
            self.send_part(upload, 1, bytes(PART_MIN))
            numbers.insert(0, 1)
        listed = "".join(f"<Part><PartNumber>{number}</PartNumber><ETag>{parts[number][0]}</ETag></Part>" for number in numbers)
        document = f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode()
        response = self.s3.request("POST", f"/{bucket}/{key}", [("uploadId", upload_id)], body=document)
        self.written(bucket, key, sum(parts[number][1].size for number in numbers), response, storage_class)
        for _, piece in parts.values():
            piece.removed = self.site.last.moment

    def s3_abort(self):
        bucket, key, _, upload_id, parts = self.oldest_upload()
        moment = self.pay("deletes", bucket, self.s3.request("DELETE", f"/{bucket}/{key}", [("uploadId", upload_id)]))
        for _, piece in parts.values():
            piece.removed = moment

    def s3_brief_bucket(self):
        """A bucket that comes and goes."""
        line = self.name, BRIEF
        if self.has_brief_bucket:
            self.site.ledger.pieces[line, "STANDARD"][-1].removed = self.pay("deletes", BRIEF, self.s3.delete(BRIEF, "only"))
            self.pay("deletes", BRIEF, self.s3.request("DELETE", f"/{BRIEF}"))
        else:
            self.pay("writes", BRIEF, self.s3.create_bucket(BRIEF))
            data = self.data()
            self.site.ledger.store(line, "STANDARD", len(data), self.pay("writes", BRIEF, self.s3.put(BRIEF, "only", data)))
        self.has_brief_bucket = not self.has_brief_bucket

    def s3_strangers(self):
        """The owner pays for other callers, except for their 403s."""
        other = self.rng.choice([each for each in self.site.customers if each is not self])
        key = self.present_key(PLAIN)
        self.pay("reads", PLAIN, self.site.send("GET", f"/{self.name}:{PLAIN}/{key}"))
        self.pay("reads", PLAIN, other.s3.request("GET", f"/{self.name}%3A{PLAIN}/{key}"))
        check_equal(other.s3.request("GET", f"/{self.name}%3A{VERSIONED}/{key}").status, 403, "a stranger's download")

    # Swift, which shares the bucket without versions and the disk.

    def swift(self, method, name, headers=None, body=b""):
        if not self.swift_session:
            key = self.s3.credentials
            response = self.site.send("GET", "/auth/v1.0", {"x-auth-user": key.access_key, "x-auth-key": key.secret_key})
            check(response.ok, f"signing in, which is free: {response}")
            self.swift_session = urllib.parse.urlsplit(response.headers["x-storage-url"]).path, response.headers["x-auth-token"]
        path, token = self.swift_session
        return self.site.send(method, f"{path}/{name}", {"x-auth-token": token, **(headers or {})}, body)

    def swift_put(self):
        bucket = self.rng.choice((PLAIN, DISK))
        key, data = self.any_key(bucket), self.data()
        self.written(bucket, key, len(data), self.swift("PUT", f"{bucket}/{key}", body=data))

    def swift_read(self):
        bucket = self.any_bucket()
        self.pay("reads", bucket, self.swift(self.rng.choice(("GET", "HEAD")), f"{bucket}/{self.present_key(bucket)}"))
        self.pay("writes", bucket, self.swift("GET", bucket))

    def swift_copy(self):
        original, key = self.present_key(DISK), self.any_key(PLAIN)
        response = self.swift("COPY", f"{DISK}/{original}", {"destination": f"{PLAIN}/{key}"})
        self.written(PLAIN, key, self.objects[DISK][original].size, response)

    def swift_delete(self):
        bucket = self.rng.choice((PLAIN, DISK))
        key = self.present_key(bucket)
        self.deleted(bucket, key, self.swift("DELETE", f"{bucket}/{key}"))

    # WebDAV.

    def dav_put(self):
        key, data = self.any_key(DISK), self.data()
        self.written(DISK, key, len(data), self.dav.request("PUT", key, body=data))

    def dav_read(self):
        key = self.present_key(DISK)
        self.pay("reads", DISK, self.dav.request("GET", key))
        self.pay("reads", DISK, self.dav.request("PROPFIND", key, {"depth": "0"}))
        self.pay("writes", DISK, self.dav.request("PROPFIND", "", {"depth": "1"}))

    def dav_copy(self):
        original, key = self.present_key(DISK), next(self.names)
        self.written(DISK, key, self.objects[DISK][original].size, self.dav.transfer("COPY", original, key))
        self.pay_inner_requests("WebDAV's COPY")

    def dav_move(self):
        original, key = self.present_key(DISK), next(self.names)
        self.pay("writes", DISK, self.dav.transfer("MOVE", original, key))
        self.objects[DISK][key] = self.objects[DISK].pop(original)

    def dav_delete(self):
        key = self.present_key(DISK)
        self.deleted(DISK, key, self.dav.request("DELETE", key))

    # The disk API.

    def operate(self, **operation):
        response = self.disk.call("POST", "operations", {"operations": [operation]})
        check("error" not in parsed(response)["results"][0], f"{operation['op']}: {response}")
        self.pay_inner_requests(operation["op"])
        return response

    def node_of(self, key):
        response = self.disk.call("GET", "node", path=key)
        self.pay("reads", DISK, response)
        return parsed(response)["id"]

    def disk_put(self):
        key, data = self.any_key(DISK), self.data()
        self.written(DISK, key, len(data), self.operate(**put_operation(data, path=key, if_revision="*")))

    def disk_read(self):
        self.pay("reads", DISK, self.disk.call("GET", "changes", cursor="now"))
        self.pay("writes", DISK, self.disk.call("GET", self.rng.choice(("children", "trash"))))

    def disk_copy(self):
        original, key = self.present_key(DISK), next(self.names)
        self.written(DISK, key, self.objects[DISK][original].size, self.operate(op="copy", node=self.node_of(original), path=key))

    def disk_delete(self):
        key = self.present_key(DISK)
        self.deleted(DISK, key, self.operate(op="delete", node=self.node_of(key), if_revision="*"), kind="writes")

    # Share links.

    def link_download(self):
        link = self.links["download"]
        self.pay("reads", DISK, self.site.send("GET", f"{link}/content?path={self.present_key(DISK)}"))
        self.pay("writes", DISK, self.site.send("GET", f"{link}/list"))

    def link_upload(self):
        key, data = next(self.names), self.data()
        self.written(DISK, key, len(data), self.site.send("PUT", f"{self.links['upload']}/upload?name={key}", body=data))


STEPS = [step for name, step in vars(Customer).items() if name.startswith(("s3_", "swift_", "dav_", "disk_", "link_"))]
