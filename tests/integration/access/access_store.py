"""What the buckets and disks of access_model.py hold, as their owner sees it. Every written content is a unique mark, so the
bytes of a version or a response tell where they came from.
"""

import re
import urllib.parse
import xml.etree.ElementTree as ET
from collections import namedtuple
from dataclasses import dataclass

from outcome import check
from replication import must

UNVERSIONED, VERSIONED, DISKS = ("plain", "attic"), ("docs", "vault"), ("team", "lab")
BUCKETS = UNVERSIONED + VERSIONED
EVERYWHERE = BUCKETS + DISKS
FOLDERS, NAMES = ("hr/", "pub/", "hr/old/", "pub/new/"), ("a.txt", "b.txt")
KEYS = [folder + name for folder in FOLDERS for name in NAMES]
REPLICATED_BUCKET, REPLICATED_PREFIX = "docs", "pub/"
ARCHIVED_BUCKET, ARCHIVE = UNVERSIONED
ARCHIVED_NAME = re.compile(r"[0-9a-f]{3}(.+)/[\d.]+")  # the length of the name, the name, and a time
REFERENCE_HEADERS = ("x-symlink-target", "x-object-manifest")
SET_ASIDE = re.compile(r" \((?:deleted|rewound) \w+\)")

Place = namedtuple("Place", "bucket key")


def mark(number):
    return b"<mark %d>" % number


def marks_in(data):
    return frozenset(map(int, re.findall(rb"<mark (\d+)>", data)))


@dataclass(frozen=True)
class Version:
    """A version of an object or file. Folders and delete markers are left out."""

    bucket: str
    key: str
    id: str
    is_current: bool
    place: Place  # whose rights apply; see Store.place_of
    content: bytes  # of a symlink or manifest: what it names
    marks: frozenset
    is_reference: bool
    is_tagged: bool

    @property
    def address(self):
        return Place(self.bucket, self.key)

    @property
    def identity(self):
        return self.bucket, self.key, self.id

    @property
    def archived_from(self):
        """The place that Swift moved it from, if it is in the archive container."""
        found = ARCHIVED_NAME.fullmatch(self.key) if self.bucket == ARCHIVE else None
        return found and Place(ARCHIVED_BUCKET, found[1])

    def __str__(self):
        return f"{self.bucket}/{self.key} ({'current' if self.is_current else 'old'}{', tagged' * self.is_tagged})"


class Store:
    def __init__(self, client, buckets):
        self.client = client
        self.versions = []  # those of a key from the newest to the oldest
        self.listings = dict.fromkeys(buckets, b"")
        self.by_bucket, self.contents = {}, {}
        self.originals = {}  # of restored copies

    def add_copy(self, name, original):
        self.originals[name] = original
        self.listings[name] = b""

    def refresh(self):
        """Returns the buckets that have changed."""
        changed = []
        for bucket, before in self.listings.items():
            if before and bucket in self.originals:  # no step writes to a copy
                continue
            self.listings[bucket] = self.list(bucket)
            if self.listings[bucket] != before:
                changed.append(bucket)
                self.by_bucket[bucket] = self.parse(bucket)
        self.versions = [version for versions in self.by_bucket.values() for version in versions]
        return changed

    def list(self, bucket):
        return must(self.client.request("GET", f"/{bucket}", [("versions", "")])).body

    def parse(self, bucket):
        page = ET.fromstring(self.listings[bucket])
        check(page.findtext("{*}IsTruncated") == "false", f"{bucket} has over 1,000 versions: use more seeds and fewer steps")
        rows = [{field.tag.rpartition("}")[2]: field.text for field in row} for row in page.iterfind("{*}Version")]
        versions = [self.version(bucket, row) for row in rows if not row["Key"].endswith("/")]
        return sorted(versions, key=lambda version: version.place)  # the names of folders that are set aside are random

    def place_of(self, bucket, key):
        """The server's own renames grant nothing. A restored copy has the rights of its original, and what a new folder or a
        rewind has set aside keeps those of its former name."""
        return Place(self.originals.get(bucket, bucket), SET_ASIDE.sub("", key))

    def version(self, bucket, row):
        key, version = row["Key"], row["VersionId"]
        known_as = (bucket, key, version, row["ETag"], row["LastModified"])
        if known_as not in self.contents:
            self.contents[known_as] = self.read(Place(bucket, key), version)
        return Version(bucket, key, version, row["IsLatest"] == "true", self.place_of(bucket, key), *self.contents[known_as])

    def read(self, address, version):
        """Swift shows what a symlink or manifest names. For a multipart upload it shows an empty list."""
        if self.originals.get(address.bucket, address.bucket) in BUCKETS:
            query = {"symlink": "get", "multipart-manifest": "get", **({} if version == "null" else {"version-id": version})}
            stored = must(self.client.swift("GET", address, query=query))
            target = "".join(urllib.parse.unquote(stored.headers.get(name, "")) for name in REFERENCE_HEADERS)
            if target or stored.body.startswith(b"[{"):
                return target.encode() or stored.body, frozenset(), True, False
        response = must(self.client.object("GET", address, {"versionId": version}))
        return response.body, marks_in(response.body), False, "x-amz-tagging-count" in response.headers

    def resolve(self, version):
        """What the owner reads, through symlinks and manifests; None if that fails."""
        response = self.client.object("GET", version.address, {"versionId": version.id})
        return response.body if response.status == 200 else None
