"""Sets up replication between servers of a test, and compares their buckets."""

import base64
import hashlib
import urllib.parse
import xml.etree.ElementTree as ET

from operator_cli import admin, admin_json
from outcome import check, check_equal
from s3 import object_path
from server import ROOT

MIB = 1 << 20
ODD_KEYS = ["a b+c&d=e?#%41", "dots/./x/../y", "/lead//double/", "ünï/ключ/鍵", "tab\tline\nend\x01", " ", "<x>\"'", "k" * 1024]


def must(response):
    check(response.ok, f"a request failed: {response}")
    return response


def put_document(client, path, name, xml, version=None):
    digest = base64.b64encode(hashlib.md5(xml.encode()).digest()).decode()
    query = [(name, "")] + ([("versionId", version)] if version else [])
    return client.request("PUT", path, query, {"content-md5": digest}, xml.encode())


def set_versioning(client, bucket, status="Enabled"):
    return put_document(client, f"/{bucket}", "versioning", f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>")


def versioned_bucket(client, bucket, lock=False):
    must(client.request("PUT", f"/{bucket}", headers={"x-amz-bucket-object-lock-enabled": "true"} if lock else {}))
    must(set_versioning(client, bucket))


def add_remote(server, name, url, *options, credentials=ROOT, verb="add", code=0):
    secret = server.directory / "remote.secret"
    secret.write_text(credentials.secret_key + "\r\n")
    where = [url] if verb == "add" else ["--url", url]
    keys = ["--access-key", credentials.access_key, "--secret-key-file", str(secret)]
    return admin(server, "remote", verb, name, *where, *keys, *options, code=code)


def rule(destination, selection="", markers="Enabled", more="", at_destination=""):
    return (f"<Rule><Status>Enabled</Status><Filter>{selection}</Filter>{more}"
            f"<DeleteMarkerReplication><Status>{markers}</Status></DeleteMarkerReplication>"
            f"<Destination><Bucket>arn:gabion:replication::{destination}</Bucket>{at_destination}</Destination></Rule>")  # fmt: skip


def put_rules(client, bucket, *rules):
    return put_document(client, f"/{bucket}", "replication", f"<ReplicationConfiguration><Role/>{''.join(rules)}</ReplicationConfiguration>")


def drain(server, bucket, code=0):
    admin(server, "replication", "status", bucket, "--wait=120", code=code)


def standing(server, bucket):
    return admin_json(server, "replication", "status", bucket)["items"][0]


def status_of(client, bucket, key):
    return must(client.head(bucket, key)).headers.get("x-amz-replication-status")


def histories(client, bucket):
    """By key, the versions as (ETag or "marker", time, version id), the oldest first."""
    found, markers = {}, []
    while True:
        page = ET.fromstring(must(client.request("GET", f"/{bucket}", [("versions", ""), ("encoding-type", "url"), *markers])).body)
        for entry in page:
            if entry.tag.endswith(("}Version", "}DeleteMarker")):
                etag = entry.findtext("{*}ETag") if entry.tag.endswith("Version") else "marker"
                version = (etag, entry.findtext("{*}LastModified"), entry.findtext("{*}VersionId"))
                found.setdefault(urllib.parse.unquote_plus(entry.findtext("{*}Key")), []).insert(0, version)
        if page.findtext("{*}IsTruncated") != "true":
            return found
        key = urllib.parse.unquote_plus(page.findtext("{*}NextKeyMarker"))
        markers = [("key-marker", key), ("version-id-marker", page.findtext("{*}NextVersionIdMarker"))]


def remove_versions(client, bucket, key, *places):
    """Deletes versions for good, by their places in the history."""
    versions = histories(client, bucket)[key]
    for place in places:
        must(client.request("DELETE", object_path(bucket, key), [("versionId", versions[place][2])]))


def check_same_histories(source, target, bucket, times=True):
    """Every version is there once, in order, with its ETag."""
    here, there = histories(source, bucket), histories(target, bucket)
    check(here, f"{bucket} is empty")
    check_equal(sorted(set(here) ^ set(there)), [], f"keys of {bucket} that only one side has")
    fields = 2 if times else 1
    for key, versions in here.items():
        check_equal([each[:fields] for each in there[key]], [each[:fields] for each in versions], f"the versions of {key!r}")


def tags_of(client, bucket, key, version=None):
    query = [("tagging", "")] + ([("versionId", version)] if version else [])
    tags = ET.fromstring(must(client.request("GET", object_path(bucket, key), query)).body).findall(".//{*}Tag")
    return {tag.findtext("{*}Key"): tag.findtext("{*}Value") for tag in tags}


def set_tags(client, bucket, key, tags, version=None):
    listed = "".join(f"<Tag><Key>{name}</Key><Value>{value}</Value></Tag>" for name, value in tags.items())
    must(put_document(client, object_path(bucket, key), "tagging", f"<Tagging><TagSet>{listed}</TagSet></Tagging>", version))


HEADERS = {"content-type": "text/x-odd; a=b", "cache-control": "max-age=5", "content-encoding": "gzip",
           "content-disposition": 'attachment; filename="a b.txt"', "x-amz-meta-spaced": "two  spaces"}  # fmt: skip
LOCK = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": "2090-01-01T00:00:00Z"}


def write_kinds(client, bucket, prefix, keys):
    """One object of each kind, into a bucket with object lock."""
    for size in (0, 1, 9000, 300_000, 5 * MIB + 1):
        must(client.put(bucket, f"{prefix}size/{size}", hashlib.shake_128(b"%d" % size).digest(size)))
    for key in keys:
        must(client.put(bucket, (prefix + key)[:1024], key.encode()))
    must(client.multipart(bucket, f"{prefix}parts", [b"a" * (5 * MIB + 3), b"b" * 6 * MIB, b"tail"]))
    must(client.multipart(bucket, f"{prefix}one-part", [b"alone"]))
    must(client.put(bucket, f"{prefix}headers", b"h", {**HEADERS, "x-amz-tagging": "a=b%20c%2Bd&empty="}))
    digest = base64.b64encode(hashlib.md5(b"l").digest()).decode()
    must(client.put(bucket, f"{prefix}locked", b"l", {**LOCK, "content-md5": digest}))
    for step in ("1", "2", None, "3", None):
        must(client.put(bucket, f"{prefix}history", step.encode()) if step else client.delete(bucket, f"{prefix}history"))


def check_kinds(source, target, bucket, prefix):
    for key in ("size/0", "size/9000", f"size/{5 * MIB + 1}", "parts"):
        check(must(target.get(bucket, prefix + key)).body == source.get(bucket, prefix + key).body, f"the content of {key} differs")
    headers = must(target.head(bucket, f"{prefix}headers")).headers
    check_equal({name: headers.get(name) for name in HEADERS}, HEADERS, "the headers")
    check_equal(tags_of(target, bucket, f"{prefix}headers"), {"a": "b c+d", "empty": ""}, "the tags")
    check_equal(target.head(bucket, f"{prefix}locked").headers["x-amz-object-lock-retain-until-date"][:10], "2090-01-01", "the lock")


def change_attributes(server, target, bucket, prefix):
    """Tags and locks follow, also those of a noncurrent version under a delete marker."""
    source, locked = server.s3(), object_path(bucket, f"{prefix}locked")
    set_tags(source, bucket, f"{prefix}headers", {})
    set_tags(source, bucket, f"{prefix}history", {"old": "yes"}, histories(source, bucket)[f"{prefix}history"][1][2])
    retention = "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2091-01-01T00:00:00Z</RetainUntilDate></Retention>"
    must(put_document(source, locked, "retention", retention))
    for hold in ("ON", "OFF"):
        must(put_document(source, locked, "legal-hold", f"<LegalHold><Status>{hold}</Status></LegalHold>"))
        drain(server, bucket)
        headers = must(target.head(bucket, f"{prefix}locked")).headers
        check_equal(headers.get("x-amz-object-lock-legal-hold"), hold, "the legal hold")
    check_equal(headers["x-amz-object-lock-retain-until-date"][:10], "2091-01-01", "the extended retention")
    check_equal(tags_of(target, bucket, f"{prefix}headers"), {}, "the removed tags")
    ids = [version[2] for version in histories(target, bucket)[f"{prefix}history"]]
    check_equal([tags_of(target, bucket, f"{prefix}history", each) for each in ids[:2]], [{}, {"old": "yes"}], "tags of old versions")
