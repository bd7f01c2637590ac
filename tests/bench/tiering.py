"""Gabion's and MinIO's tiering to the same server, in alternating rounds. Run by hand, with a folder for MinIO's programs:
GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/tiering.py build/release/minio"""

import os
import statistics
import sys
import time
from pathlib import Path

from minio_server import MINIO_ROOT, Minio, installed
from operator_cli import admin
from outcome import check, run_test, say, wait_until
from relay import Relay
from replication import MIB, must
from s3 import S3
from server import ROOT, Server
from tiers import PATIENCE, QUICK, blocks, define, set_rule, shown

ROUNDS, SIZE, DELAY = 5, 128 * MIB, 0.05


def cpu_seconds(pid):
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def cost(pid, work):
    before = cpu_seconds(pid)
    work()
    return cpu_seconds(pid) - before


def measure(s3, pid, key, has_moved, relay):
    """MinIO moves an object as soon as it is written, so for both the cost of a plain PUT is subtracted."""
    content = os.urandom(SIZE)
    relay.delay = 0
    written = cost(pid, lambda: must(s3.put("data", "hot", content)))
    moved = cost(pid, lambda: (must(s3.put("data", key, content)), wait_until(has_moved, PATIENCE, "the move", step=0.3)))
    relay.delay = DELAY
    start = time.monotonic()
    got = must(s3.get("data", key)).body
    seconds = time.monotonic() - start
    check(got == content, "other bytes")
    relay.reset()
    must(s3.get("data", key, {"range": f"bytes={MIB - 2048}-{MIB + 2047}"}))
    return (moved - written) * 1024 * MIB / SIZE, SIZE / seconds / 1e6, relay.received / 1024


def body(directory):
    minio = Minio(installed(sys.argv[1]), directory / "minio").start()
    with Server(directory / "far", 1) as far, Server(directory / "near", 6, QUICK) as server:
        relay, theirs, ours = Relay(far.port), S3("127.0.0.1", minio.port, MINIO_ROOT), server.s3()
        for s3, bucket in ((far.s3(), "cold"), (far.s3(), "theirs"), (theirs, "data"), (ours, "data")):
            must(s3.create_bucket(bucket))
        define(server, relay.endpoint)
        set_rule(ours, "data", "old")
        keys = ("--access-key", ROOT.access_key, "--secret-key", ROOT.secret_key)
        minio.mc("ilm", "tier", "add", "minio", "minio", "FAR", "--endpoint", relay.endpoint, *keys, "--bucket", "theirs")
        minio.mc("ilm", "rule", "add", "minio/data", "--prefix", "old", "--transition-days", "0", "--transition-tier", "FAR")
        results = {"Gabion": [], "MinIO": []}
        for number in range(1, ROUNDS + 1):
            key = f"old{number}"

            def ours_moved(size=number * SIZE):
                return shown(server)["remoteBytes"] == size

            def theirs_moved(key=key):
                return theirs.head("data", key).headers.get("x-amz-storage-class") == "FAR"

            results["Gabion"].append(measure(ours, server.pid(), key, ours_moved, relay))
            results["MinIO"].append(measure(theirs, minio.process.pid, key, theirs_moved, relay))
        for name, rounds in results.items():
            for title, values in zip(("CPU-s for each GiB moved", "MB/s of a read", "KiB for 4 KiB"), zip(*rounds, strict=True), strict=True):
                say(f"{name}: {statistics.median(values):.1f} {title} ({min(values):.1f} to {max(values):.1f})")
        admin(server, "destroy", "bucket", "data", "--confirm", "data")
        wait_until(lambda: not blocks(far.s3()), PATIENCE, "the remote has no blocks", step=0.3)


run_test(body)
