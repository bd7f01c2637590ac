"""The store of the aged-store test: a real cluster, and a model of everything that it must hold."""

import json
import random
import subprocess
import time
from collections import Counter
from pathlib import Path
from types import SimpleNamespace

import payload
from aged_bulk import KeySet
from cluster import Cluster
from load import KIB, MIB, PART
from outcome import check
from s3 import Credentials
from server import binary, clean_environment
from shifted import ShiftedClient, shifted_environment
from swift_api import Account

TENANTS = ("default", "acme", "globex")
# Every tenant has these buckets. In MIXED they also use the same keys.
BULK, MIXED, COPIES = "bulk", "mixed", "copies"
# Both sides of each boundary between storage forms: inline, replicated, erasure-coded, several blocks, several parts.
SIZES = (0, 1, 200, 3 * KIB, 8 * KIB, 8 * KIB + 1, 40 * KIB, 128 * KIB, 128 * KIB + 1, MIB)
LARGE_SIZES = {"default": 8 * MIB + 1, "acme": PART + 100, "globex": PART + 300 * KIB}
# Objects of 8,000 bytes are stored in the metadata. This many fill more than 16 table files of the default size, and RocksDB
# opens only 16 when it starts: the others are cold, whatever the settings are.
WIDE_OBJECTS, WIDE_BYTES = 39_000, 8000
TABLES_WANTED, OPEN_FILES = 400, 64
RETRY_SECONDS = 120


class Store:
    def __init__(self, directory, objects):
        self.directory = directory
        self.scale = max(1, objects // 100_000)  # multiplies timeouts and samples
        self.random = random.Random(13)
        self.shift = 0
        self.credentials = {}
        self.objects = {}  # (tenant, bucket, key) to bytes, or None once deleted; everything but the bulk
        self.writes = 0
        self.swift_expiring = []  # keys of acme in MIXED; not empty once Swift has been used
        self.disk = None  # an AgedDisk once disks have been used
        wide = min(WIDE_OBJECTS, objects * 4 // 5) // len(TENANTS)
        small = -(-objects // len(TENANTS)) - wide
        sets = [KeySet(tenant, f"{tenant}/wide/", WIDE_BYTES, WIDE_BYTES, wide, wide) for tenant in TENANTS]
        sets += [KeySet(tenant, f"{tenant}/small/", 64, 512, small, small) for tenant in TENANTS]
        self.bulk = {keys.prefix: keys for keys in sets}
        table_size = max(64 * KIB, len(TENANTS) * (wide * WIDE_BYTES + small * 500) // TABLES_WANTED)
        # Variables rather than flags: a release that does not know them still starts.
        environment = [f"GABION_METADATA_TABLE_SIZE={table_size}", f"GABION_METADATA_OPEN_FILES={OPEN_FILES}"]
        self.cluster = Cluster(directory / "cluster", nodes=1, drives_per_node=3, environment=environment, patience=self.scale)

    @property
    def patience(self):
        """Seconds to wait for background work."""
        return 180 * self.scale

    def admin(self, *arguments):
        return json.loads(self.cluster.admin("--json", *arguments, timeout=self.patience + 60).stdout)

    def client(self, tenant, node="n1"):
        plain = self.cluster.s3(node)
        return ShiftedClient(plain.host, plain.port, self.credentials[tenant], self.shift)

    def swift(self, tenant, node="n1"):
        return Account.of(SimpleNamespace(endpoint=self.cluster.nodes[node]["endpoint"]), self.credentials[tenant])

    def bench(self, keys, *arguments):
        """Runs `gabion bench` on a set of keys and returns its report."""
        credentials = self.credentials[keys.tenant]
        environment = clean_environment(self.directory) | shifted_environment(self.shift)
        environment |= {"AWS_ACCESS_KEY_ID": credentials.access_key, "AWS_SECRET_ACCESS_KEY": credentials.secret_key}
        command = [binary(), "bench", "--json", "--endpoint", self.cluster.nodes["n1"]["endpoint"], "--bucket", BULK]
        command += ["--prefix", keys.prefix, "--objects", str(keys.live), "--concurrency", "128", *arguments]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=4 * self.patience, check=False)
        check(done.stdout, f"{' '.join(command)} ended with {done.returncode}: {done.stderr}")
        return json.loads(done.stdout)

    def tables(self):
        """The number of table files in the first node's largest metadata database."""
        drives = self.cluster.nodes["n1"]["drives"]
        folders = Counter(table.parent for drive in drives for table in (Path(drive) / "metadata").rglob("*.sst"))
        return max(folders.values(), default=0)

    def fill(self):
        self.credentials["default"] = self.cluster.credentials()
        for tenant in TENANTS[1:]:
            made = self.admin("tenant", "create", tenant)
            self.credentials[tenant] = Credentials(made["accessKey"], made["secretKey"])
        self.admin("dedup", "set", "on", "--tenant", "globex")
        for tenant in TENANTS:
            client = self.client(tenant)
            for bucket in (BULK, MIXED, COPIES):
                succeed(client.create_bucket, bucket)
            for size in SIZES:
                for number in range(3):
                    self.put(client, tenant, MIXED, f"sized/{size}-{number}", size)
            self.put(client, tenant, MIXED, "large", LARGE_SIZES[tenant], multipart=tenant != "default")
        for keys in self.bulk.values():
            # The prefill of --op get writes each key once, and retries. Every release has it. A report means that it succeeded.
            size = f"{keys.least}-{keys.most}"
            self.bench(keys, "--op", "get", "--size", size, "--unsigned-payload", "--warmup", "0", "--duration", "1ms")

    def content(self, tenant, bucket, key, size):
        self.writes += 1
        if size < payload.header_size(bucket, key):
            return payload.stream(self.writes, size)
        return payload.make(TENANTS.index(tenant), self.writes, bucket, key, size, self.writes)

    def put(self, client, tenant, bucket, key, size, multipart=False, headers=None):
        data = self.content(tenant, bucket, key, size)
        if multipart:
            answer = succeed(client.multipart, bucket, key, [data[:PART], data[PART:]])
        else:
            answer = succeed(client.put, bucket, key, data, headers)
        self.objects[tenant, bucket, key] = data
        return answer

    def churn(self):
        """Overwrites, deletes and recreates some objects, so that each round also has recent changes to get right."""
        for tenant in TENANTS:
            client = self.client(tenant)
            for size in self.random.sample(SIZES, 4):
                self.put(client, tenant, MIXED, f"sized/{size}-0", self.random.choice(SIZES))
            for size in self.random.sample(SIZES, 2):
                key = f"sized/{size}-{self.random.randrange(2)}"
                succeed(client.delete, MIXED, key)
                self.objects[tenant, MIXED, key] = None
        if self.disk:
            self.disk.churn()


def retried(request, *arguments):
    """The first answer that is not 503, which a cluster may send while it elects a leader."""
    end = time.monotonic() + RETRY_SECONDS
    while (answer := request(*arguments)).status == 503 and time.monotonic() < end:
        time.sleep(0.1)
    return answer


def succeed(request, *arguments):
    answer = retried(request, *arguments)
    check(answer.ok and not answer.error_code(), f"{request.__name__} {arguments[:2]!r:.200}: {answer}")
    return answer
