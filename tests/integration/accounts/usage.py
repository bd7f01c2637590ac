"""The meter against what was really stored and sent: by a tenant's own requests, over a crash and a clean restart; and the bill."""

import csv
import io
import json
import time
from datetime import datetime, timedelta, timezone

from outcome import check, check_equal, run_test, say, wait_until
from server import ROOT, Server, run_admin
from shifted import DAY, SharedShift
from tenancy import Admin, client

PRICES = """
currency = "EUR"
issuer = "Example"
[storage]
STANDARD = 1000000
[requests]
write = 1
[traffic]
out = 1000
"""
CAUGHT_UP = 30  # seconds in which a gateway has written down what it counted


class Sent:
    """One bucket through a client that counts for itself."""

    def __init__(self, s3, bucket):
        self.s3, self.bucket = s3, bucket
        self.traffic = dict.fromkeys(("reads", "writes", "deletes", "bytesIn", "bytesOut"), 0)
        self.stored = {}  # key -> size, not before, not after
        self.least = self.most = 0.0  # byte-seconds of what is gone

    def count(self, kind, answer, bytes_in=0):
        check(answer.ok, f"{kind}: {answer}")
        self.traffic[kind] += 1
        self.traffic["bytesIn"] += bytes_in
        self.traffic["bytesOut"] += len(answer.body)

    def put(self, key, data):
        self.replace(key, len(data), lambda: self.count("writes", self.s3.put(self.bucket, key, data), len(data)))

    def copy(self, key, source):
        self.replace(key, self.stored[source][0], lambda: self.count("writes", self.s3.copy(self.bucket, key, self.bucket, source)))

    def get(self, key):
        self.count("reads", self.s3.get(self.bucket, key))

    def delete(self, key):
        self.replace(key, None, lambda: self.count("deletes", self.s3.delete(self.bucket, key)))

    def replace(self, key, size, request):
        before = time.time()
        request()
        after = time.time()
        if key in self.stored:
            old, earliest, latest = self.stored.pop(key)
            self.least += old * max(0, before - latest)
            self.most += old * (after - earliest)
        if size is not None:
            self.stored[key] = (size, before, after)

    def byte_seconds(self, until):
        least = self.least + sum(size * (until - latest) for size, _, latest in self.stored.values())
        return least, self.most + sum(size * (until - earliest) for size, earliest, _ in self.stored.values())


def usage(admin, bucket="photos"):
    report = json.loads(admin.run("--json", "usage", "acme", "--bucket", bucket))
    return report, next(iter(report["items"]), None)


def reconcile(admin, sent):
    def same_traffic():
        found = usage(admin)[1]
        return found and {name: found[name] for name in sent.traffic} == sent.traffic
    wait_until(same_traffic, CAUGHT_UP, f"the meter has {sent.traffic}", step=0.3)
    report, found = usage(admin)
    stored = found["storage"][0]
    check_equal(stored["bytes"], sum(size for size, _, _ in sent.stored.values()), "bytes stored")
    check_equal(stored["objects"], len(sent.stored), "objects stored")
    until = datetime.strptime(report["storedUntil"], "%Y-%m-%dT%H:%M:%S.%fZ").replace(tzinfo=timezone.utc).timestamp()
    least, most = sent.byte_seconds(until)[0], sent.byte_seconds(until + 1)[1]  # the report tells whole seconds
    measured = stored["byteHours"] * 3600
    check(least <= measured <= most, f"{measured} byte-seconds are not between {least} and {most}")


def bill(server, admin, sent):
    prices = server.directory.parent / "prices.toml"
    month = datetime.now(timezone.utc).strftime("%Y-%m")
    made = json.loads(admin.run("--json", "bill", "acme", "--month", month, "--prices", str(prices)))
    items = {(item["bucket"], item["item"]): item for item in made["items"]}
    check_equal(round(items["photos", "requests-write"]["quantity"] * 1000), sent.traffic["writes"], "writes that are billed")
    check_equal(round(items["photos", "traffic-out"]["quantity"] * 1e9), sent.traffic["bytesOut"], "bytes out that are billed")
    rows = list(csv.DictReader(io.StringIO(admin.run("bill", "acme", "--month", month, "--prices", str(prices), "--csv"))))
    check_equal(len(rows), len(made["items"]), "rows of FOCUS")
    check(all(row["ServiceCategory"] == "Storage" and row["BillingCurrency"] == "EUR" for row in rows), f"FOCUS: {rows[0]}")
    admin.run("bill", "acme", "--month", "2026", "--prices", str(prices), code=2)
    served = json.loads(admin.run("--json", "bill", "acme", "--month", month))
    for one in (made, served):  # storage grows between two requests
        one["counted"] = [item for item in one["items"] if not item["item"].startswith("storage")]
    check_equal(served["counted"], made["counted"], "the charges by the server's price list")
    check(float(served["total"]) >= float(made["total"]) > 0, f"the totals: {served['total']} after {made['total']}")
    served_rows = list(csv.DictReader(io.StringIO(admin.run("bill", "acme", "--month", month, "--csv"))))
    check_equal([row["SkuId"] for row in served_rows], [row["SkuId"] for row in rows], "the server's rows of FOCUS")


def who_may_ask(server, root):
    own = Admin(server, root)
    check(usage(own)[1] is not None, "the root of a tenant sees what it has used")
    for others in ([], ["default"]):
        own.run("usage", *others, code=3)
    own.run("bill", "acme", "--month", "2026-01")
    own.run("bill", "default", "--month", "2026-01", code=3)


def no_trace_of_others(server, admin):
    """What a tenant is charged does not tell it whether another one has a bucket."""
    asked = {"right": "acme:photos", "wrong": "acme:photoz", "astray": "acne:photos"}
    for tenant, bucket in asked.items():
        s3 = client(server, admin.key("tenant", "create", tenant))
        check_equal(s3.request("GET", f"/{bucket.replace(':', '%3A')}/k3").status, 403, bucket)
    server.restart()
    for tenant, bucket in asked.items():
        check_equal(json.loads(admin.run("--json", "usage", tenant))["items"], [], f"the usage of who asked for {bucket}")


def new_prices(directory, prices):
    clock, later = SharedShift(directory / "shift"), datetime.now(timezone.utc) + timedelta(days=62)
    prices.write_text(PRICES)
    with Server(directory / "priced", drives=1, arguments=["--usage-prices", str(prices)], environment=clock.environment) as server:
        server.admin_environment = clock.environment

        def wait_recorded(count):
            wait_until(lambda: sum("recorded the price list" in line for line in server.log_lines()) >= count, 90, "the list is recorded")

        def change_to(currency):
            prices.write_text(PRICES.replace("EUR", currency))
            server.restart()

        wait_recorded(1)
        change_to("USD")
        wait_recorded(2)
        clock.set(62 * DAY)
        wait_until(lambda: run_admin(server, "clock", "accept", "--yes").returncode == 0, 60, "the new time is accepted")
        change_to("CHF")
        months = [(later - timedelta(days=days)).strftime("%Y-%m") for days in (200, 31, 0)]
        found = [json.loads(run_admin(server, "--json", "bill", "default", "--month", month).stdout)["currency"] for month in months]
        check_equal(found, ["EUR", "USD", "CHF"], "the price lists of three months")


def without_usable_prices(server, admin, prices):
    server.stop()
    prices.write_text(PRICES + "up = 1\n")
    check(server.start(wait=False).wait_exit() != 0, "a node with a wrong price list does not start")
    server.wait_log(f"usage.prices: {prices}: traffic.up: unknown price item")
    server.arguments = []
    server.start()
    admin.run("bill", "acme", "--month", "2026-01", code=4)


def body(directory):
    prices = directory / "prices.toml"
    prices.write_text(PRICES)
    with Server(directory / "server", drives=1, arguments=["--usage-prices", str(prices)]) as server:
        admin = Admin(server, ROOT)
        root = admin.key("tenant", "create", "acme")
        s3 = client(server, root)
        check(s3.create_bucket("photos").ok, "a bucket")
        sent = Sent(s3, "photos")
        sent.traffic["writes"] += 1  # the bucket itself
        for i, size in enumerate((1, 1000, 9000, 300_000)):
            sent.put(f"k{i}", b"x" * size)
            sent.get(f"k{i}")
        sent.copy("copy", "k3")
        sent.put("k1", b"y" * 5000)
        sent.delete("k0")
        reconcile(admin, sent)
        say("stored and sent")

        for _ in range(3):
            sent.put("k2", b"w" * 700)
            sent.get("k3")
            s3.request("GET", "/health/live")  # on the same connection: the request before it is over
            server.kill()  # before that is written down
            server.start()
            s3.close()
        sent.put("k2", b"z" * 20_000)
        sent.get("k3")
        reconcile(admin, sent)
        say("after kill -9")

        sent.get("k3")
        server.restart()  # at once: a clean stop loses nothing
        s3.close()
        reconcile(admin, sent)
        bill(server, admin, sent)
        who_may_ask(server, root)
        no_trace_of_others(server, admin)
        listed = admin.run("usage", "--by", "hour", "--from", "2d", "--csv").splitlines()
        check_equal(listed[0], "from,to,tenant,bucket,measure,storage_class,quantity,unit", "the columns")
        without_usable_prices(server, admin, prices)
        say("bill and CSV")
    new_prices(directory, prices)


if __name__ == "__main__":
    run_test(body)
