"""What requests cost the server through Swift and through S3, and how long a large Swift listing takes. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/swift/cost.py

The two APIs take short turns in a random order on one server, and each round compares their CPU time for the same requests. S3
does not hash the payload for its signature, as Swift does not either.
"""

import argparse
import os
import random
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from outcome import check, check_equal, run_test, say
from s3 import UNSIGNED
from server import ROOT, Server, binary
from swift_api import Account

CONNECTIONS = 8
# Method, object size, and requests of one connection in a turn.
CASES = [("PUT", 1024, 100), ("GET", 1024, 100), ("PUT", 16 << 20, 2), ("GET", 16 << 20, 2)]


def cpu_seconds(server):
    """Of all threads, to the nanosecond."""
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{server.pid()}/task").glob("*/schedstat")) / 1e9


def turn(server, account, api, case):
    """The server's CPU time for one turn."""
    method, size, count = case
    body = os.urandom(size) if method == "PUT" else b""

    def work(number):
        client, path = server.s3(timeout=300), f"/cost/{size}-{number}"
        for _ in range(count):
            if api == "s3":
                response = client.request(method, path, body=body, payload_hash=UNSIGNED)
            else:
                headers = {"host": client.host, "x-auth-token": account.token, "content-length": str(len(body))}
                response = client.send(method, account.path + path, headers, body)
            check(response.ok, f"{method} through {api}: {response}")
        client.close()

    before = cpu_seconds(server)
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(work, range(CONNECTIONS)))
    return cpu_seconds(server) - before


def compare(server, account, rounds):
    for case in CASES:
        times = [{api: turn(server, account, api, case) for api in random.sample(["s3", "swift"], 2)} for _ in range(rounds)]
        low, median, high = statistics.quantiles(each["swift"] / each["s3"] for each in times)
        say(f"{case[0]} of {case[1]} bytes: Swift takes {median:.2f} times the CPU of S3 (quartiles {low:.2f} and {high:.2f})")


def list_many(server, account, objects):
    environment = {**os.environ, "AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
    fill = ["--op", "put", "--once", "--size", "1", "--objects", str(objects), "--concurrency", "256", "--bucket", "many"]
    subprocess.run([binary(), "bench", "--endpoint", server.endpoint, *fill], env=environment, check=True, capture_output=True)
    for form in ("plain", "json"):
        seconds = []
        for start in random.sample(range(objects - 10_000), 21):
            marker = f"bench/{start:010}"
            began = time.monotonic()
            page = account.must("GET", "many", query=f"format={form}&marker={marker}").body
            seconds.append(time.monotonic() - began)
            check_equal(page.count(b"bench/"), 10_000, "the names of a page")
        say(f"10,000 of {objects} names as {form}: {statistics.median(seconds) * 1000:.1f} ms (median of 21)")


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--objects", type=int, default=1_000_000, help="in the container that is listed")
    options = parser.parse_args()
    with Server(directory / "server") as server:
        account = Account.of(server)
        account.must("PUT", "cost")
        compare(server, account, options.rounds)
        list_many(server, account, options.objects)


if __name__ == "__main__":
    run_test(body)
