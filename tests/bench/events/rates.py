"""Events per second into one broker, beside MinIO: from the first of many 1 KiB PUTs until the broker has all their events. Also
the rate at which Gabion works off a backlog.

Usage: rates.py DIRECTORY KIND..., where Kafka and MinIO are installed below DIRECTORY.
"""

import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

from brokers import PASSWORD, start_broker, subscribe
from minio_server import MINIO_ROOT, Minio, installed
from outcome import run_test, say, wait_until
from s3 import S3
from server import ROOT, Server, binary

PROGRAMS, EVENTS, BACKLOG, ROUNDS = Path(sys.argv[1]), 3000, 20000, 3


def cpu_seconds(server):
    return sum(map(int, Path(f"/proc/{server.process.pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def write(server, credentials, bucket, count):
    command = [binary(), "bench", "--endpoint", server.endpoint, "--bucket", bucket, "--prefix", f"{time.time_ns()}/", "--op", "put",
               "--size", "1KiB", "--once", "--objects", str(count)]
    environment = {"AWS_ACCESS_KEY_ID": credentials.access_key, "AWS_SECRET_ACCESS_KEY": credentials.secret_key}
    subprocess.run(command, env=environment, check=True, capture_output=True)


def measure(broker, name, server, credentials, events):
    with broker.counter(name) as count:
        wanted, cpu, start = count() + events, cpu_seconds(server), time.monotonic()
        write(server, credentials, name, events)
        wait_until(lambda: count() >= wanted, 120, f"all events of {name}")
        return events / (time.monotonic() - start), 1e6 * (cpu_seconds(server) - cpu) / events


def compare(directory, kind):
    broker = start_broker(kind, directory, PROGRAMS)
    for name in ("gabion", "theirs", "backlog"):
        broker.create(name)
    minio = Minio(installed(PROGRAMS / "minio"), directory / "minio", broker.minio_environment("theirs")).start()
    subscribe(S3("127.0.0.1", minio.port, MINIO_ROOT), "theirs", f"arn:minio:sqs::theirs:{kind}")
    password = broker.write("withheld", "wrong")
    flags = [f"--events-target=gabion={broker.url('gabion')}", f"--events-target=backlog={broker.url('backlog', password)}"]
    with Server(directory / "gabion", drives=1, arguments=flags) as server:
        for name in ("gabion", "backlog"):
            subscribe(server.s3(), name, f"arn:gabion:sqs::{name}:{kind}")
        sides = [("gabion", server, ROOT), ("theirs", minio, MINIO_ROOT)]
        rounds = [[measure(broker, *side, events) for side in sides] for events in [200] + [EVENTS] * ROUNDS][1:]
        minio.stop()
        for label, results in zip(("Gabion", "MinIO"), zip(*rounds)):
            rates, cpu = zip(*results)
            say(f"{kind}, {label}: {sorted(map(round, rates))} events/s, {statistics.median(cpu):.0f} µs of CPU per PUT and event")
        write(server, ROOT, "backlog", BACKLOG)
        password.write_text(PASSWORD)
        with broker.counter("backlog") as count:
            left = BACKLOG - wait_until(count, 120, "delivery resumes")
            start, cpu = time.monotonic(), cpu_seconds(server)
            wait_until(lambda: count() >= BACKLOG, 120, "the backlog is delivered")
            say(f"{kind}, backlog: {left / (time.monotonic() - start):.0f} events/s, {1e6 * (cpu_seconds(server) - cpu) / left:.0f} µs")
    broker.kill()


def body(directory):
    for kind in sys.argv[2:]:
        compare(directory / kind, kind)


if __name__ == "__main__":
    run_test(body)
