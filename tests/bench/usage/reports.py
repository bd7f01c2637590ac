"""What a tenant's report of a month by hour costs the node and another tenant. Run by hand:

    tools/build release clockshift
    GABION=build/dist/gabion GABION_TOOLS=build/release PYTHONPATH=tests/support python3 tests/bench/usage/reports.py

The clock is moved through a month. Every bucket is written to in some of its hours, each of which takes five seconds.
Then another tenant reads at a steady rate, in turns alone and while the report is fetched, whole and in pages.
"""

import argparse
import hashlib
import http.client
import json
import re
import statistics
import time
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

from billing import AdminApi, SetClock, SigningClient, wait_recorded
from disk_tenant import succeeds
from markdown_table import say_table
from operator_cli import admin_json
from outcome import check_equal, run_test, say
from s3 import Credentials
from server import Server
from steady_reader import SteadyReader

BEGIN, END = "2036-01-01T00:00:00Z", "2036-02-01T00:00:00Z"
HOUR, HOURS, MIB = 3600, 744, 1 << 20
PRICES = 'currency = "EUR"\nissuer = "Example"\nstorage.STANDARD = 0.02\nrequests.write = 0.005\n'
CONNECTIONS = 8
ROWS_PER_PAGE = 20_000  # as `gabion admin usage` asks


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--buckets", type=int, default=2000)
    parser.add_argument("--busy-hours", type=int, default=34, help="of the month's 744")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=10, help="for which the other tenant reads alone, in each round")
    parser.add_argument("--rate", type=int, default=100, help="GETs of the other tenant a second")
    return parser.parse_args()


def live_through_month(server, clock, s3, options):
    def for_each_bucket(request):
        def share(first):
            client = s3.clone()
            for number in range(first, options.buckets, CONNECTIONS):
                succeeds(request(client, f"bucket-{number}"))

        with ThreadPoolExecutor(CONNECTIONS) as pool:
            list(pool.map(share, range(CONNECTIONS)))

    for_each_bucket(lambda client, bucket: client.create_bucket(bucket))
    begin = datetime.fromisoformat(BEGIN).timestamp()
    for turn in range(1, options.busy_hours + 1):
        for_each_bucket(lambda client, bucket: client.put(bucket, "file", bytes(1000 + turn)))
        hour = begin + turn * HOURS // options.busy_hours * HOUR
        clock.move_to(hour + 600)
        wait_recorded(server, hour)


def fetch_report(api, limit):
    """The rows and the bytes. It runs in another process and does not parse, so that it takes little from the reader."""
    query, rows, size = {"from": BEGIN, "to": END, "by": "hour", **({"limit": limit} if limit else {})}, 0, 0
    connection, mark = http.client.HTTPConnection(api.host, api.port, timeout=300), b'"bytesOut"'
    while True:
        text = json.dumps(query).encode()
        nonce = [("nonce", str(time.time_ns()))]
        target, headers = api.head_of("POST", api.prefix + "tenants/big/usage", nonce, None, hashlib.sha256(text).hexdigest())
        connection.request("POST", target, text, headers)
        response, tail = connection.getresponse(), b""
        check_equal(response.status, 200, "the report")
        while piece := response.read(MIB):
            rows, size = rows + (tail[1 - len(mark) :] + piece).count(mark), size + len(piece)
            tail = (tail + piece[-1000:])[-1000:]
        if not (following := re.search(rb'"next":"([^"]*)"', tail)):
            return rows, size
        query["after"] = following[1].decode()


class Measurements:
    def __init__(self, server, reader):
        self.server, self.reader, self.runs = server, reader, {}

    def take(self, name, work):
        Path(f"/proc/{self.server.pid()}/clear_refs").write_text("5")  # the peak starts again
        before, began = self.server.memory()[0], time.monotonic()
        result = work()
        self.runs.setdefault(name, []).append((began, time.monotonic(), max(0, self.server.memory()[1] - before)))
        return result

    def rows(self):
        for name, runs in self.runs.items():
            taken = sorted(seconds for due, seconds in self.reader.samples
                           if any(began <= due <= ended for began, ended, _ in runs))
            latencies = [f"{1000 * taken[len(taken) * percent // 100]:.1f}" if len(taken) >= 100 else "" for percent in (50, 99)]
            seconds = statistics.median(ended - began for began, ended, _ in runs)
            yield name, f"{seconds:.2f}", f"{max(memory for _, _, memory in runs) / MIB:.0f}", *latencies


def body(directory):
    options, prices = parse(), directory / "prices.toml"
    prices.write_text(PRICES)
    clock = SetClock(directory / "shift", datetime.fromisoformat(BEGIN).timestamp() + 600)
    server = Server(directory / "server", drives=1, arguments=["--memory-total", "512MiB", "--usage-prices", str(prices)])
    with ProcessPoolExecutor(1) as fetcher, clock.govern(server):
        fetcher.submit(int).result()  # forks before there are threads
        made = [admin_json(server, "tenant", "create", name) for name in ("big", "quiet")]
        big, quiet = (SigningClient(server.port, Credentials(key["accessKey"], key["secretKey"]), clock) for key in made)
        succeeds(quiet.create_bucket("photos"))
        succeeds(quiet.put("photos", "file", bytes(1024)))
        live_through_month(server, clock, big, options)
        with SteadyReader(quiet, lambda client: succeeds(client.get("photos", "file")), options.rate, connections=4) as reader:
            measured = Measurements(server, reader)
            for _ in range(options.rounds):
                measured.take("No report", lambda: time.sleep(options.seconds))
                for name, limit in (("The whole report", None), (f"The report in pages of {ROWS_PER_PAGE:,}", ROWS_PER_PAGE)):
                    api = AdminApi(server, clock, big.credentials, on_s3_port=True)
                    rows, size = measured.take(name, lambda: fetcher.submit(fetch_report, api, limit).result())
                    check_equal(rows, HOURS * options.buckets, "the rows of the report")
                for name, tenant in (("The tenant's bill", "big"), ("The other tenant's bill", "quiet")):
                    measured.take(name, lambda: AdminApi(server, clock).bill(tenant, BEGIN[:7]))
        say(f"The report has {rows:,} rows in {size / MIB:.0f} MiB.")
        say_table(("Request", "Seconds", "More memory in MiB", "Other tenant's p50 in ms", "p99 in ms"), measured.rows())


if __name__ == "__main__":
    run_test(body)
