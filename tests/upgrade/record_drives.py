"""Records the drive sets of a release: `record_drives.py FOLDER [SET...]`, with the release's binary in GABION. See README.md.

Each set holds the drives, their backup repository, and a manifest of requests with the release's own answers. Keys under
kept/ never change, so those answers must stay the same. Keys under live/ are for recorded_drives.py to continue with.
"""

import base64
import hashlib
import json
import sys
import time
from datetime import timedelta
from pathlib import Path

import record_level_1
import record_level_2
import record_level_3
import record_level_4
import record_level_5
from answers import answer_to, leaves
from drive_set import PASSPHRASE, REPOSITORY, SECONDS, DriveSet, create_archive, part_of
from outcome import check, check_equal, run_test, say, wait_until
from outside import METADATA_DRIVES, Outside
from payload import stream
from receivers import CERTIFICATE, Receivers
from s3 import xml_text
from server import ROOT
from shifted import DAY, content_md5

# Encrypted data does not compress, so the objects are as small as their storage form allows.
INLINE, SMALL, CODED = 300, 8200, 66_100
CLUSTER_AGE = 31 * DAY  # enough for a merge, and for a month to end
CUSTOMER_KEY = stream(1, 32)
SSE_C = {
    "x-amz-server-side-encryption-customer-algorithm": "AES256",
    "x-amz-server-side-encryption-customer-key": base64.b64encode(CUSTOMER_KEY).decode(),
    "x-amz-server-side-encryption-customer-key-md5": content_md5(CUSTOMER_KEY)["content-md5"],
}
VERSIONING = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
DOCUMENTS = {
    "tagging": "<Tagging><TagSet><Tag><Key>team</Key><Value>storage</Value></Tag></TagSet></Tagging>",
    "lifecycle": "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix>kept/</Prefix></Filter>"
    "<Expiration><Days>3650</Days></Expiration></Rule></LifecycleConfiguration>",
    "cors": "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>https://example.com</AllowedOrigin>"
    "</CORSRule></CORSConfiguration>",
    "website": "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>",
    "encryption": "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256"
    "</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>",
}
# Fields of `gabion admin` that change while a cluster runs.
VOLATILE = ("lastUsed", "leader", "objects", "rewrapping", "olderVersions", "stored", "removing", "members", "buckets",
            "uploadBytes")


def policy(**statement):
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def policy_file(**statement):
    Path("policy.json").write_text(policy(**statement))
    return "policy.json"


class Recorder:
    def __init__(self, drives, outside=None, receivers=None):
        self.drives, self.outside, self.receivers = drives, outside, receivers
        self.keys = {"root": [ROOT.access_key, ROOT.secret_key]}
        self.requests = []  # each with what its answer must contain, and whether a backup keeps that answer
        self.commands = []
        self.live = {}
        self.seed = 100

    def send(self, who, method, path, query=(), headers=None, body=b""):
        answer = self.drives.client(self.keys[who]).request(method, path, query, headers, body)
        check(answer.ok and not answer.error_code(), f"{method} {path} as {who}: {answer}")
        return answer

    def document(self, who, path, name, text):
        self.drives.client(self.keys[who]).put_document(path, name, text)

    def data(self, size):
        self.seed += 1
        return stream(self.seed, size)

    def put(self, who, bucket, key, data, headers=None):
        """Returns the version id, if there is one."""
        answer = self.send(who, "PUT", f"/{bucket}/{key}", (), content_md5(data) | (headers or {}), data)
        return answer.headers.get("x-amz-version-id")

    def expect_of(self, protocol, who, data=None, status=200, backed_up=True, **request):
        """See answers.py for the members of each protocol's requests."""
        wanted = {".status": status} | ({} if data is None else {".sha256": hashlib.sha256(data).hexdigest()})
        self.requests.append(({"protocol": protocol, "who": who, **request}, wanted, backed_up))

    def expect(self, who, bucket, key="", data=None, status=200, **request):
        self.expect_of("s3", who, data, status, bucket=bucket, key=key, **request)

    def expect_output(self, *command, volatile=(), below="", backed_up=True):
        """Of `gabion admin --json`: the fields whose path begins with `below`, and contains none of the volatile words."""
        self.commands.append((command, (*VOLATILE, *volatile), below, backed_up))

    def store(self, who, bucket, key, size, headers=None):
        data = self.data(size)
        self.put(who, bucket, key, data, headers)
        self.expect(who, bucket, key, data, headers={"x-amz-checksum-mode": "ENABLED"})
        return data

    def begin_upload(self, key, data):
        """An upload with part 2 alone, since all parts but the last must have 5 MiB."""
        upload = xml_text(self.send("acme", "POST", f"/plain/{key}", [("uploads", "")]).body, "UploadId")
        answer = self.send("acme", "PUT", f"/plain/{key}", [("partNumber", "2"), ("uploadId", upload)], body=data)
        return upload, answer.headers["etag"]

    def remember(self, name, made):
        self.keys[name] = [made["accessKey"], made["secretKey"]]

    def manifest(self):
        requests = []
        for request, wanted, backed_up in self.requests:
            answer = answer_to(request, self.drives, self.keys)
            check_equal({path: answer.get(path) for path in wanted}, wanted, f"the release's answer to {request}")
            requests.append({"request": request, "answer": answer, "backed_up": backed_up})
        commands = []
        for command, volatile, below, backed_up in self.commands:
            found = leaves(self.drives.admin(*command))
            answer = {path: value for path, value in found if path.startswith(below) and not any(v in path for v in volatile)}
            commands.append({"command": command, "answer": answer, "backed_up": backed_up})
        described = {"nodes": len(self.drives.servers), "level": self.drives.level(), "keys": self.keys, "live": self.live}
        return described | {"requests": requests, "commands": commands}


def accounts(r):
    admin, acme = r.drives.admin, ("--tenant", "acme")
    r.remember("acme", admin("tenant", "create", "acme", "--email", "ops@example.com"))
    r.remember("suspended", admin("tenant", "create", "suspended"))
    admin("tenant", "suspend", "suspended")
    admin("user", "create", *acme, "bob")
    admin("group", "create", *acme, "readers")
    admin("group", "add", *acme, "readers", "bob")
    admin("policy", "create", *acme, "read", policy_file(Effect="Allow", Action="s3:GetObject", Resource="arn:aws:s3:::plain/*"))
    admin("policy", "attach", *acme, "read", "--group", "readers")
    assume = policy_file(Effect="Allow", Action="sts:AssumeRole", Principal={"AWS": "arn:aws:iam::acme:user/bob"})
    admin("role", "create", *acme, "auditor", assume)
    admin("policy", "attach", *acme, "AmazonS3ReadOnlyAccess", "--role", "auditor")
    r.remember("bob", admin("key", "create", *acme, "bob"))
    r.remember("disabled", admin("key", "create", *acme, "bob"))
    admin("key", "disable", *acme, r.keys["disabled"][0])
    admin("quota", "set", *acme, "--bytes", "1GiB")
    admin("limit", "set", *acme, "--requests", "5000")
    admin("kms", "create", *acme, "payroll")
    for command in (("kms", "ls"), ("receipt", "key")):
        r.expect_output(*command, backed_up=False)
    r.expect_output("range", "ls", volatile=("bytes", "PerSecond"), backed_up=False)
    r.expect_output("tenant", "ls")
    for noun in ("user", "group", "key", "quota", "limit"):
        r.expect_output(noun, "ls", *acme)
    for noun, name in (("role", "auditor"), ("user", "bob"), ("policy", "read")):
        r.expect_output(noun, "show", *acme, name)
    r.expect("suspended", "", status=403)
    r.expect("disabled", "plain", "kept/inline", status=403)
    r.expect("bob", "plain", status=403)


def plain_objects(r):
    for who in ("root", "acme"):
        r.send(who, "PUT", "/plain")
    r.store("root", "plain", "kept/inline", INLINE)  # the same name as another tenant's object
    attributes = {"content-type": "image/png", "cache-control": "max-age=60", "x-amz-meta-owner": "bob"}
    attributes |= {"x-amz-tagging": "a=1&b=2", "x-amz-acl": "public-read"}
    inline = r.store("acme", "plain", "kept/inline", INLINE, attributes)
    r.expect("bob", "plain", "kept/inline", inline)
    r.store("acme", "plain", "kept/empty", 0)
    r.store("acme", "plain", "kept/small", SMALL)
    r.store("acme", "plain", "kept/reduced", SMALL, {"x-amz-storage-class": "REDUCED_REDUNDANCY"})
    coded = r.store("acme", "plain", "kept/coded", CODED)
    r.expect("acme", "plain", "kept/coded", coded[65000:66000], 206, headers={"range": "bytes=65000-65999"})
    r.send("acme", "PUT", "/plain/kept/copy", headers={"x-amz-copy-source": "/plain/kept/coded"})
    r.expect("acme", "plain", "kept/copy", coded)
    digest = base64.b64encode(hashlib.sha256(inline).digest()).decode()
    r.put("acme", "plain", "kept/checksum", inline, {"x-amz-checksum-sha256": digest})
    r.expect("acme", "plain", "kept/checksum", inline, headers={"x-amz-checksum-mode": "ENABLED"})
    for name, text in DOCUMENTS.items():
        r.document("acme", "/plain", name, text)
    deny = policy(Effect="Deny", Principal="*", Action="s3:GetObject", Resource="arn:aws:s3:::plain/kept/empty")
    r.document("acme", "/plain", "policy", deny.replace('"*"', '{"AWS": "arn:aws:iam::acme:user/bob"}'))
    r.expect("bob", "plain", "kept/empty", status=403)
    for name in (*DOCUMENTS, "policy", "acl"):
        r.expect("acme", "plain", query={name: ""})
    for name in ("tagging", "acl"):
        r.expect("acme", "plain", "kept/inline", query={name: ""})
    r.expect("acme", "plain", query={"list-type": "2", "prefix": "kept/"})
    r.expect("acme", "")


def encrypted_objects(r):
    kms = {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": "payroll"}
    r.store("acme", "plain", "kept/before-rotation", SMALL, kms)
    r.drives.admin("kms", "rotate", "acme/payroll")
    wait_until(lambda: r.drives.admin("kms", "ls").get("rewrapping", {}).get("ended"), SECONDS, "rewrapping ends", step=0.2)
    r.store("acme", "plain", "kept/after-rotation", INLINE, kms)
    secret = r.data(SMALL)
    r.put("acme", "plain", "kept/sse-c", secret, SSE_C)
    r.expect("acme", "plain", "kept/sse-c", secret, headers=SSE_C)
    r.expect("acme", "plain", "kept/sse-c", status=400)


def deduplicated_objects(r):
    r.send("acme", "PUT", "/dedup")
    for feature in ("dedup", "compression"):  # a chunk has at least 256 KiB, which only fits the archive if it is compressed
        r.drives.admin(feature, "set", "on", "--tenant", "acme", "--bucket", "dedup")
    time.sleep(1.5)  # settings reach every gateway within a second
    data = r.data(100) * 3000
    r.live["twin"] = {"seed": r.seed, "size": 100, "times": 3000}
    for key in ("kept/twin", "live/twin"):
        r.put("acme", "dedup", key, data)
    check(r.drives.servers[0].metric_sum("gabion_data_known_bytes_total") > 0, "the twin is not deduplicated")
    r.expect("acme", "dedup", "kept/twin", data)
    r.expect("acme", "dedup", query={"list-type": "2", "prefix": "kept/"})


def versions_and_locks(r):
    r.send("acme", "PUT", "/versions")
    null = r.data(INLINE)
    r.put("acme", "versions", "kept/file", null)
    r.expect("acme", "versions", "kept/file", null, query={"versionId": "null"})
    r.document("acme", "/versions", "versioning", VERSIONING)
    for key in ("kept/file", "kept/file", "kept/deleted"):
        data = r.data(SMALL)
        r.expect("acme", "versions", key, data, query={"versionId": r.put("acme", "versions", key, data)})
    r.send("acme", "DELETE", "/versions/kept/deleted")
    r.expect("acme", "versions", "kept/deleted", status=404)
    r.expect("acme", "versions", query={"versions": "", "prefix": "kept/"})
    r.expect("acme", "versions", query={"versioning": ""})
    r.put("acme", "versions", "live/file", r.data(INLINE))
    r.live["version"] = {"seed": r.seed, "size": INLINE}

    r.send("acme", "PUT", "/locked", headers={"x-amz-bucket-object-lock-enabled": "true"})
    r.expect("acme", "locked", query={"object-lock": ""})
    until = (r.drives.client(r.keys["acme"]).now() + timedelta(days=365)).strftime("%Y-%m-%dT%H:%M:%SZ")
    locks = {
        "retention": {"x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": until},
        "legal-hold": {"x-amz-object-lock-legal-hold": "ON"},
    }
    for name, headers in locks.items():
        data = r.data(INLINE)
        version = r.put("acme", "locked", f"kept/{name}", data, headers)
        r.expect("acme", "locked", f"kept/{name}", status=403, method="DELETE", query={"versionId": version})
        r.expect("acme", "locked", f"kept/{name}", data)
        r.expect("acme", "locked", f"kept/{name}", query={name: ""})


def uploads_and_appends(r):
    data = r.data(SMALL)
    upload, etag = r.begin_upload("kept/multipart", data)
    parts = f"<CompleteMultipartUpload><Part><PartNumber>2</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    r.send("acme", "POST", "/plain/kept/multipart", [("uploadId", upload)], body=parts.encode())
    r.expect("acme", "plain", "kept/multipart", data)
    r.expect("acme", "plain", "kept/open", query={"uploadId": r.begin_upload("kept/open", r.data(INLINE))[0]}, backed_up=False)
    r.expect("acme", "plain", query={"uploads": "", "prefix": "kept/"}, backed_up=False)
    upload, etag = r.begin_upload("live/open", r.data(SMALL))
    r.live["upload"] = {"seed": r.seed, "size": SMALL, "id": upload, "etag": etag}

    data = r.data(INLINE + SMALL)
    for key in ("kept/appended", "live/appended"):
        r.put("acme", "plain", key, data[:INLINE])
        r.put("acme", "plain", key, data[INLINE:], {"x-amz-write-offset-bytes": str(INLINE)})
    r.expect("acme", "plain", "kept/appended", data)
    r.live["appended"] = {"seed": r.seed, "size": len(data)}

    data = r.data(INLINE)
    r.put("acme", "plain", "kept/old-name", data)
    r.send("acme", "PUT", "/plain/kept/renamed", [("renameObject", "")], {"x-amz-rename-source": "kept/old-name"})
    r.expect("acme", "plain", "kept/renamed", data)
    r.expect("acme", "plain", "kept/old-name", status=404)


def is_idle(drives):
    return all(job["state"] in ("done", "cancelled") for job in drives.admin("job", "ls")["items"])


def move_to_present(drives):
    drives.stop()
    drives.set_shift(0)
    drives.start()
    wait_until(lambda: "CLOCK_JUMPED" in record_level_2.problems(drives), SECONDS, "the jump is noticed", step=0.3)
    drives.admin("clock", "accept", "--yes")


def record(directory, archive, nodes, killed):
    drives = DriveSet(directory, nodes)
    for path in METADATA_DRIVES:
        path.mkdir(parents=True)
    outside = Outside(drives, accepts_events=False)
    receivers = Receivers(drives)
    drives.set_shift(-CLUSTER_AGE)
    record_level_5.set_prices(drives, "EUR")
    if nodes == 1:  # a pass that the end cuts short would leave the repository without a part of the cluster
        drives.servers[0].environment["GABION_BACKUP_INTERVAL"] = "3600"
    drives.create()
    wait_until(lambda: is_idle(drives), SECONDS, "the ring is balanced", step=0.2)
    recorder = Recorder(drives, outside, receivers)
    record_level_5.earlier_month(recorder)
    if nodes == 3:  # a merge needs three replicas
        record_level_2.merged_ranges(recorder)
    move_to_present(drives)
    if nodes == 3:
        record_level_2.wait_merged(recorder)
        record_level_3.large_shard(recorder)  # in one set only, as it does not compress
    elif not killed:  # in one set only, so that the others need no slapd
        record_level_2.directory_users(recorder)
    early = (*record_level_1.EARLY, *record_level_2.EARLY, *record_level_3.EARLY, *record_level_4.EARLY, *record_level_5.EARLY)
    for step in (record_level_3.layout, accounts, *early, plain_objects, encrypted_objects, deduplicated_objects):
        step(recorder)
    drives.admin("range", "split", "--bucket", "acme:plain", "--key", "kept/d", "--yes", f"--wait={SECONDS}")
    drives.stop()  # what came so far is in table files
    drives.start()
    for step in (versions_and_locks, uploads_and_appends, *record_level_3.LATE, *record_level_2.LATE, *record_level_1.LATE):
        step(recorder)
    record_level_2.newer_backups(recorder)
    for step in (*record_level_4.LATE, *record_level_5.LATE):
        step(recorder)
    record_level_3.restore_points(recorder)
    manifest = recorder.manifest()
    record_level_4.leave_work(recorder)
    record_level_5.leave_work(recorder)
    record_level_2.leave_work(recorder)
    record_level_3.leave_work(recorder)
    record_level_1.leave_work(recorder)
    record_level_5.begin_deletion(recorder)
    manifest["time"] = int(time.time())
    drives.kill() if killed else drives.stop()
    outside.stop()
    # Table files share key prefixes between rows, so only the end of the name is certain to appear.
    in_tables = any(b"ast-write" in path.read_bytes() for path in drives.files() if path.suffix == ".sst")
    check_equal(in_tables, not killed, "whether the last write is in a table file rather than only in the log")
    record_level_4.check_duplicates(drives)
    create_archive(part_of(archive, "backups"), REPOSITORY, record_level_4.ROTATED, PASSPHRASE)
    create_archive(part_of(archive, "outside"), *outside.remote.drives, *METADATA_DRIVES, CERTIFICATE)
    drives.pack(archive, manifest)
    say(f"{archive.name}: {archive.stat().st_size} bytes, {len(manifest['requests'])} requests")


def body(directory):
    check(len(sys.argv) >= 2, "usage: record_drives.py FOLDER [SET...]")
    folder = Path(sys.argv[1]).resolve()
    folder.mkdir(parents=True, exist_ok=True)
    for nodes, size in ((1, "one-node"), (3, "three-nodes")):
        for ending in ("stopped", "killed"):
            if (name := f"{size}-{ending}") in sys.argv[2:] or not sys.argv[2:]:
                record(directory / name, folder / f"{name}.tar.xz", nodes, ending == "killed")


if __name__ == "__main__":
    run_test(body)
