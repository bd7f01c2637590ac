"""Compressed objects come back the same however they were written, and after everything that maintains or moves them. The savings
follow what is stored."""

import shutil

from disaster import SETTINGS, Repository, flush, restore
from disk_api import DiskApi, copy_record, digest, literal_record
from disk_tenant import succeeds
from one_of_everything import CUSTOMER_KEY, configure
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from payload import access_log, stream
from s3 import xml_text
from server import Server
from swift_api import Account
from tenancy import Admin, client

KIB, MIB = 1 << 10, 1 << 20
PATIENCE = 120
REFUSED = 5
LOG = access_log(1, 6 * MIB)
MIXED = LOG[:MIB] + stream(1, 9 * MIB) + LOG[MIB:2 * MIB + 1]
COOLING = ("<LifecycleConfiguration><Rule><ID>cool</ID><Filter><Prefix>parts</Prefix></Filter><Status>Enabled</Status>"
           "<Transition><Days>1</Days><StorageClass>STANDARD_IA</StorageClass></Transition></Rule></LifecycleConfiguration>")


def savings(server, tenant="default"):
    """Stored, and saved."""
    found = [item for item in admin_json(server, "capacity")["compressed"] if item["tenant"] == tenant]
    return (found[0]["storedBytes"], found[0]["savedBytes"]) if found else (0, 0)


def switches(server):
    lists = (admin_json(server, "compression", "get", "--tenant", tenant)["items"] for tenant in ("default", "acme"))
    return [(item["name"], item["compress"]) for items in lists for item in items]


class Objects:
    """What the default tenant has written, by bucket and key."""

    def __init__(self, server):
        self.server, self.s3, self.known = server, server.s3(), {}

    def write(self, bucket, key, data, how=None, compressed=None):
        """`compressed`: so many more bytes are in compressed leaves afterwards; by default all of these."""
        before = savings(self.server)
        (how or (lambda: succeeds(self.s3.put(bucket, key, data))))()
        self.known[bucket, key] = data
        grown = sum(savings(self.server)) - sum(before)
        check_equal(grown, len(data) if compressed is None else compressed, f"the compressed bytes of {bucket}/{key}")

    def check(self, when, server=None):
        s3 = (server or self.server).s3()
        for (bucket, key), data in self.known.items():
            check(succeeds(s3.get(bucket, key)).body == data, f"{when}: {bucket}/{key} differs")
            first, last = len(data) // 3, len(data) - 7
            part = succeeds(s3.get(bucket, key, {"range": f"bytes={first}-{last}"})).body
            check(part == data[first:last + 1], f"{when}: a range of {bucket}/{key} differs")


def settings(server):
    root = Admin(server).key("tenant", "create", "acme")
    owner, s3 = Admin(server, root), client(server, root)
    wait_until(lambda: s3.create_bucket("logs").ok, PATIENCE, "acme can make a bucket")
    succeeds(s3.put("logs", "before", LOG[:MIB]))
    check_equal(savings(server, "acme"), (0, 0), "it is off by default")
    admin(server, "compression", "set", "maybe", code=2)
    owner.run("compression", "set", "on", "--tenant", "acme", code=REFUSED)
    owner.run("compression", "set", "on", "--tenant", "acme", "--bucket", "logs")
    succeeds(s3.put("logs", "after", LOG[:MIB]))
    tenant, bucket = admin_json(server, "compression", "get", "--tenant", "acme")["items"]
    check_equal((tenant["compress"], bucket["name"], bucket["compress"]), (False, "logs", True), "the settings")
    check(tenant["storedBytes"] * 3 < tenant["storedBytes"] + tenant["savedBytes"] == MIB, f"logs shrink threefold: {tenant}")
    total = admin(server, "capacity").stdout.splitlines()[-1].split("\t")
    check_equal(total[6], f"{tenant['savedBytes'] / KIB:.1f} KiB", "the savings in the table")
    wait_until(lambda: "compress" in admin(server, "audit", "export").stdout, PATIENCE, "the audit log has the change", step=0.2)

    admin(server, "range", "split", "--bucket", "acme:logs", "--key", "m", "--yes", "--wait")
    succeeds(s3.copy("logs", "z", "logs", "after"))
    for key in ("before", "after"):
        succeeds(s3.delete("logs", key))
    check(s3.get("logs", "z").body == LOG[:MIB], "a copy in another range differs")
    once = (tenant["storedBytes"], tenant["savedBytes"])
    wait_until(lambda: savings(server, "acme") == once, PATIENCE, "the savings have moved with the data")
    succeeds(s3.delete("logs", "z"))
    check_equal(savings(server, "acme"), (0, 0), "the savings of what was deleted")


def copy_parts(s3, key, source, ranges):
    upload = xml_text(succeeds(s3.request("POST", f"/logs/{key}", [("uploads", "")])).body, "UploadId")
    listed = ""
    for number, (first, end) in enumerate(ranges, 1):
        headers = {"x-amz-copy-source": source, "x-amz-copy-source-range": f"bytes={first}-{end - 1}"}
        copied = succeeds(s3.request("PUT", f"/logs/{key}", [("partNumber", str(number)), ("uploadId", upload)], headers))
        listed += f"<Part><PartNumber>{number}</PartNumber><ETag>{xml_text(copied.body, 'ETag')}</ETag></Part>"
    completion = f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode()
    succeeds(s3.request("POST", f"/logs/{key}", [("uploadId", upload)], body=completion))


def write_every_way(server):
    objects = Objects(server)
    s3, write = objects.s3, objects.write
    admin(server, "compression", "set", "on")
    admin(server, "compression", "set", "off", "--bucket", "videos")
    admin(server, "dedup", "set", "on", "--bucket", "once")
    for bucket in ("logs", "videos", "once"):
        succeeds(s3.create_bucket(bucket))
    write("logs", "small", LOG[:20 * KIB])
    write("logs", "mixed", MIXED)
    write("logs", "inline", LOG[:4 * KIB], compressed=0)
    write("logs", "noise", stream(2, MIB), compressed=0)
    write("videos", "log", LOG[:MIB], compressed=0)
    parts = [stream(3, 5 * MIB), LOG]
    write("logs", "parts", b"".join(parts), lambda: succeeds(s3.multipart("logs", "parts", parts)), len(LOG))
    ranges = [(MIB + 3, 7 * MIB + 1), (8 * MIB + 5, 9 * MIB)]
    cut = b"".join(objects.known["logs", "parts"][first:end] for first, end in ranges)
    write("logs", "cut", cut, lambda: copy_parts(s3, "cut", "logs/parts", ranges), 0)
    write("videos", "copy", MIXED, lambda: succeeds(s3.copy("videos", "copy", "logs", "mixed")), 0)
    more, at = LOG[20 * KIB:MIB], {"x-amz-write-offset-bytes": str(20 * KIB)}
    write("logs", "small", LOG[:MIB], lambda: succeeds(s3.put("logs", "small", more, at)), len(more))
    write("once", "first", LOG)
    write("once", "second", LOG, compressed=0)
    write("once", "small", LOG[:50 * KIB])
    chunks = (LOG[at:at + 100_000] for at in range(0, 700_000, 100_000))
    write("logs", "swift", LOG[:700_000], lambda: Account.of(server).must("PUT", "logs/swift", body=chunks))

    disk, old = DiskApi.of(server).create("team"), LOG[:200 * KIB]
    write("team", "file", old)
    base, new = disk.entry("file"), old[100:] + b"inserted"
    query = {"base": base["id"], "base_revision": base["revision"], "size": len(new), "digest": digest(new)}
    records = copy_record(100, len(old) - 100) + literal_record(b"inserted")
    write("team", "file", new, lambda: disk.must("PUT", "delta", records, **query))

    before = savings(server)
    succeeds(s3.put("logs", "customer", LOG[:MIB], CUSTOMER_KEY))
    check(savings(server) == before and s3.get("logs", "customer", CUSTOMER_KEY).body == LOG[:MIB], "SSE-C is not compressed")
    succeeds(s3.delete("logs", "customer"))
    objects.check("as written")
    located = admin_json(server, "object", "locate", "logs", "mixed")["items"]
    check_equal((len(located), sum(block["bytes"] for block in located)), (2, len(MIXED)), "the blocks that hold an object")
    return objects


def maintain(server, objects):
    s3 = objects.s3
    admin(server, "class", "set", "STANDARD_IA", "4+2", "--yes")
    wait_until(lambda: s3.put("logs", "probe", b"", {"x-amz-storage-class": "STANDARD_IA"}).ok, PATIENCE, "the class is known")
    before = sum(savings(server))
    configure(s3, "/logs", "lifecycle", COOLING)
    wait_until(lambda: s3.head("logs", "parts").headers.get("x-amz-storage-class") == "STANDARD_IA", PATIENCE, "the transition")
    check_equal(sum(savings(server)) - before, len(objects.known["logs", "parts"]), "the bytes that a transition compressed")
    before = savings(server)
    admin(server, "kms", "rotate", "default")
    admin(server, "class", "set", "STANDARD_IA", "3+3", "--yes")
    wait_until(lambda: admin_json(server, "object", "locate", "logs", "parts")["items"][0]["code"] == "3+3", PATIENCE,
               "the object is re-encoded", step=0.3)
    admin(server, "scrub", "start", "--deep", f"--wait={PATIENCE}")
    findings = admin_json(server, "scrub", "status")["job"]["findings"]
    check(findings["verifiedObjects"] >= len(objects.known) and findings["lostObjects"] == 0, f"the deep scrub: {findings}")
    check_equal(savings(server), before, "the savings after maintenance")
    objects.check("after maintenance")


def lose_a_drive(server, objects):
    server.kill()
    for segment in (server.drives[-1] / "segments").iterdir():
        segment.unlink()
    shutil.rmtree(server.drives[-1] / "index")
    server.start()
    objects.check("without a drive's shards")
    admin(server, "scrub", "start", f"--wait={PATIENCE}", code=None)  # it fails if the reads have left it anything to find

    def repaired():
        blocks = admin_json(server, "object", "locate", "logs", "mixed")["items"]
        return all(shard["state"] == "ok" for block in blocks for shard in block["shards"])

    wait_until(repaired, PATIENCE, "the shards are rebuilt", step=0.3)


def body(directory):
    repository = Repository(directory)
    arguments = [*SETTINGS, "--lifecycle-day", "1", "--lifecycle-interval", "1"]
    with Server(directory / "old", drives=6, arguments=arguments) as server:
        settings(server)
        objects = write_every_way(server)
        say("every way to write compresses")
        maintain(server, objects)
        lose_a_drive(server, objects)
        say("maintenance keeps the objects")
        repository.add(server)
        flush(server)
        restore(server, "--bucket", "once", "--to", "again", "--at", "latest")
        check(server.s3().get("again", "first").body == LOG, "a restored bucket differs")
        flush(server)  # the restored bucket is new to the backup
        wanted = switches(server)
    with Server(directory / "new", drives=6, arguments=SETTINGS) as server:
        repository.restore(server, "--yes", "--wait")
        objects.check("after a restore", server)
        check_equal(switches(server), wanted, "the restored settings")
        check(savings(server)[1] > 2 * len(LOG), f"what was restored is compressed: {savings(server)}")
        say("a backup brings the settings back")


if __name__ == "__main__":
    run_test(body)
