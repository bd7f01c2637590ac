"""How far replication lags behind writes at half the write capacity. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/replication/lag.py [--size 64KiB] [--seconds 30]

Source and target run on this machine. The capacity is the PUT rate with both of them being written to at once, which is what
replication asks of the machine. Each second's load comes as one burst. Meanwhile a probe is written five times a
second, and its lag is the time from its acknowledgement until the target has it.
"""

import argparse
import json
import statistics
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from outcome import check_equal, run_test, say
from replication import add_remote, drain, must, put_rules, rule, standing, versioned_bucket
from server import ROOT, Server, binary, clean_environment

CONNECTIONS = 16


def capacity(server, options):
    """PUT requests a second."""
    command = [binary(), "bench", "--endpoint", server.endpoint, "--bucket", "capacity", "--op", "put", "--size", str(options.size),
               "--concurrency", str(CONNECTIONS), "--duration", f"{max(1, options.seconds // 3)}s", "--warmup", "1s", "--json"]  # fmt: skip
    environment = {**clean_environment(server.directory), "AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
    return json.loads(subprocess.run(command, env=environment, capture_output=True, check=True).stdout)["operations_per_second"]


def write_at(server, rate, options):
    """The rate that was reached."""
    began = time.monotonic()
    environment = {**clean_environment(server.directory), "AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
    for second in range(options.seconds):
        command = [binary(), "bench", "--endpoint", server.endpoint, "--bucket", "data", "--op", "put", "--size", str(options.size),
                   "--concurrency", str(CONNECTIONS), "--prefix", f"{second}/", "--once", "--objects", str(rate)]  # fmt: skip
        subprocess.run(command, env=environment, capture_output=True, check=True)
        time.sleep(max(0, began + second + 1 - time.monotonic()))
    return rate * options.seconds / (time.monotonic() - began)


def probe(source, target, key):
    must(source.s3().put("data", key, b"probe"))
    began, client = time.monotonic(), target.s3()
    while not client.head("data", key).ok:
        time.sleep(0.05)
    return time.monotonic() - began


def measure(directory, options):
    with Server(directory / "source") as source, Server(directory / "target") as target, ThreadPoolExecutor(64) as pool:
        for server in (source, target):
            for bucket in ("capacity", "data"):
                versioned_bucket(server.s3(), bucket)
        most = min(pool.map(lambda server: capacity(server, options), (source, target)))
        add_remote(source, "target", target.endpoint, "--tenant", "default")
        must(put_rules(source.s3(), "data", rule("target:data")))
        drain(source, "data")
        rate, done = max(1, round(most / 2)), threading.Event()
        load = pool.submit(write_at, source, rate, options)
        load.add_done_callback(lambda _: done.set())
        probes = []
        while not done.wait(0.2):
            probes.append(pool.submit(probe, source, target, f"probe/{len(probes)}"))
        lags = [each.result() for each in probes]
        drain(source, "data")
        check_equal(standing(source, "data")["sentObjects"], rate * options.seconds + len(lags), "the versions that were sent")
        say(f"{options.size}: capacity {most:.0f} PUT/s, load {load.result():.0f} PUT/s, lag median {statistics.median(lags):.2f} s, "
            f"highest {max(lags):.2f} s, source's peak memory {source.memory()[1] >> 20} MiB")  # fmt: skip


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--size", default="64KiB")
    parser.add_argument("--seconds", type=int, default=30)
    given = parser.parse_args()
    run_test(lambda directory: measure(directory, given))
