"""Reads an aged store in the patterns of real clients and compares every byte with the model."""

import urllib.parse
import xml.etree.ElementTree as ET

from aged_model import BULK, COPIES, TENANTS, retried, succeed
from outcome import check, check_equal
from s3 import NAMESPACE

PAGE = 10
SAMPLE_MAX = 400


class Reader:
    """One connection for each tenant, as a client keeps it: the server's per-thread and per-connection state is reused."""

    def __init__(self, store, node):
        self.store, self.node = store, node
        self.clients = {tenant: store.client(tenant, node) for tenant in TENANTS}
        self.sample = min(SAMPLE_MAX, 30 * store.scale)  # for each set of keys and pattern
        self.reads = 0
        self.wrong, self.failed = [], []

    def expect(self, tenant, bucket, key, wanted, span=None):
        """`wanted` is the content, None for a missing key, or a function from the body to the content. Returns a correct body."""
        headers = {"range": f"bytes={span.start}-{span.stop - 1}"} if span else None
        answer = retried(self.clients[tenant].get, bucket, key, headers)
        self.reads += 1
        name = f"{tenant}:{bucket}/{key}"
        if not answer.ok:
            if wanted is not None or answer.error_code() != "NoSuchKey":
                self.failed.append(f"{name} answers {answer}")
            return None
        if callable(wanted):
            wanted = wanted(answer.body)
        if wanted is not None and answer.body == (wanted[span] if span else wanted):
            return answer.body
        self.wrong.append(f"{name} answers {answer.status} with {len(answer.body)} bytes: {answer.body[:56]!r}")
        return None

    def expect_bulk(self, keys, number):
        key = keys.key(number)
        return self.expect(keys.tenant, BULK, key, (lambda body: keys.expected(key, body)) if number < keys.live else None)

    def page(self, keys, after):
        query = [("list-type", "2"), ("prefix", keys.prefix), ("max-keys", str(PAGE)), ("encoding-type", "url")]
        answer = succeed(self.clients[keys.tenant].request, "GET", f"/{BULK}", [*query, ("start-after", keys.key(after))])
        return [urllib.parse.unquote(key.text or "") for key in ET.fromstring(answer.body).iter(NAMESPACE + "Key")]


def hot_key(reader):
    """One key again and again, between reads of cold keys: its neighbours, or those of another tenant."""
    store = reader.store
    for keys in store.bulk.values():
        for turn in range(reader.sample // 2):
            hot = store.random.choice(list(store.bulk.values())) if turn % 2 else keys
            reader.expect_bulk(hot, 0)
            reader.expect_bulk(hot, 0)
            reader.expect_bulk(keys, store.random.randrange(keys.written))


def list_then_get(reader):
    """As `aws s3 sync` does, after another object was read. One page is at the end of the live keys."""
    for keys in reader.store.bulk.values():
        for _ in range(2):
            reader.expect_bulk(keys, 0)
        starts = [reader.store.random.randrange(keys.live) for _ in range(-(-reader.sample // PAGE))]
        for after in [*starts, max(0, keys.live - 5)]:
            numbers = range(after + 1, min(after + 1 + PAGE, keys.live))
            check_equal(reader.page(keys, after), [keys.key(n) for n in numbers], f"the keys after {keys.key(after)}")
            for number in numbers:
                reader.expect_bulk(keys, number)


def missing_keys(reader):
    """Keys that sort between stored ones, and keys that only another tenant has."""
    store = reader.store
    for keys in store.bulk.values():
        other = TENANTS[TENANTS.index(keys.tenant) - 1]
        for _ in range(reader.sample // 3):
            key = keys.key(store.random.randrange(keys.written))
            reader.expect(keys.tenant, BULK, key + "x", None)
            reader.expect(other, BULK, key, None)


def all_sizes(reader):
    """Everything but the bulk, whole and in ranges, and the listings of its buckets."""
    store = reader.store
    listings: dict = {}
    for (tenant, bucket, key), data in store.objects.items():
        reader.expect(tenant, bucket, key, data)
        sizes = listings.setdefault((tenant, bucket), {})
        if data is not None:
            sizes[key] = len(data)
        if data and len(data) > 8000:
            start = store.random.randrange(len(data))
            reader.expect(tenant, bucket, key, data, slice(start, min(len(data), start + 100_000)))
    for (tenant, bucket), sizes in listings.items():
        listed = reader.clients[tenant].list(bucket)
        check_equal(sorted(listed.items() ^ sizes.items()), [], f"differences in the listing of {tenant}:{bucket}")


def copies(reader):
    """Copies cold objects to another bucket, which rewraps their keys, and then reads both."""
    store = reader.store
    for keys in store.bulk.values():
        for _ in range(3):
            number = store.random.randrange(keys.live)
            target = f"{keys.prefix}{store.random.randrange(8)}"
            succeed(reader.clients[keys.tenant].copy, COPIES, target, BULK, keys.key(number))
            store.objects[keys.tenant, COPIES, target] = data = reader.expect_bulk(keys, number)
            reader.expect(keys.tenant, COPIES, target, data)
    for tenant, bucket, key in store.random.sample([name for name, data in store.objects.items() if data], 6):
        if bucket != COPIES:
            succeed(reader.clients[tenant].copy, COPIES, f"of/{key}", bucket, key)
            store.objects[tenant, COPIES, f"of/{key}"] = data = store.objects[tenant, bucket, key]
            reader.expect(tenant, bucket, key, data)
            reader.expect(tenant, COPIES, f"of/{key}", data)


def through_swift(reader):
    """The exact counts of the bulk containers, and the objects that Swift wrote."""
    store = reader.store
    if not store.swift_expiring:
        return
    for tenant in TENANTS:
        account = store.swift(tenant, reader.node)
        live = sum(keys.live for keys in store.bulk.values() if keys.tenant == tenant)
        counted = succeed(account.request, "HEAD", BULK).headers["x-container-object-count"]
        check_equal(int(counted), live, f"the object count of {tenant}:{BULK}")
        for (owner, bucket, key), data in store.objects.items():
            if owner == tenant and "swift" in key:
                answer = retried(account.request, "GET", f"{bucket}/{key}")
                reader.reads += 1
                check(answer.body == data if data else answer.status == 404, f"Swift's GET of {bucket}/{key}: {answer}")


def through_disk(reader):
    if reader.store.disk:
        reader.store.disk.read(reader)


# The first finds the most tables cold: a listing caches the rows of objects and leaves their manifests on the drive.
PATTERNS = (list_then_get, hot_key, missing_keys, copies, all_sizes, through_swift, through_disk)


def report(problems, what, reads):
    check(not problems, f"{what} in {len(problems)} of {reads} reads: " + "; ".join(problems[:3]))


def read_like_clients(store, node, when):
    """Returns the number of reads."""
    reader = Reader(store, node)
    for pattern in PATTERNS:
        pattern(reader)
        report(reader.wrong, f"{when}, {pattern.__name__} through {node}: wrong bytes", reader.reads)
    report(reader.failed, f"{when}, through {node}: errors", reader.reads)
    return reader.reads
