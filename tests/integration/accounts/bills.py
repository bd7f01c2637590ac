"""What a billing system relies on: a bill is right or says why not, a report states its period, and tenants and Prometheus get
their figures. The clock is set, so the hours are always the same."""

import base64
import json
import re
from collections import Counter
from decimal import Decimal

from billing import AdminApi, SetClock, SigningClient, wait_recorded
from console_api import Console
from disk_tenant import succeeds
from operator_cli import admin, admin_json, local_admin, problems, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from s3 import Credentials
from server import ROOT, Server
from usage_ledger import COUNTS, HOUR, text_of, time_of

PRICES = """
currency = "EUR"
issuer = "Example"
[requests]
write = 3.3
[storage]
STANDARD = 1000000
"""
MONTH, LAST_DAY, END = "2036-01", int(time_of("2036-01-31T00:00:00Z")), int(time_of("2036-02-01T00:00:00Z"))
BUCKETS, SIZE = 30, 50_000
DENIED, NOT_FOUND = 3, 4  # exit codes


def credentials_of(made):
    return Credentials(made["accessKey"], made["secretKey"])


class Provider:
    def __init__(self, directory):
        self.directory, self.clock, self.keys = directory, SetClock(directory / "shift", LAST_DAY + 1800), {}
        self.prices = directory / "prices.toml"
        self.prices.write_text(PRICES)
        self.server = self.clock.govern(Server(directory / "server", drives=1, arguments=["--usage-prices", str(self.prices)]))

    @property
    def api(self):
        return AdminApi(self.server, self.clock)

    def s3(self, tenant):
        if tenant not in self.keys:
            self.keys[tenant] = credentials_of(admin_json(self.server, "tenant", "create", tenant))
        return SigningClient(self.server.port, self.keys[tenant], self.clock)

    def admin_key(self, name, permission):
        return credentials_of(admin_json(self.server, "admin-key", "create", name, "--allow", permission))

    def store(self, tenant, bucket, storage_class="STANDARD"):
        s3 = self.s3(tenant)
        succeeds(s3.create_bucket(bucket))
        succeeds(s3.put(bucket, "file", bytes(SIZE), {"x-amz-storage-class": storage_class}))

    def bill_at(self, tenant, prices, *more):
        """The finished process."""
        other = self.directory / "other.toml"
        other.write_text(prices)
        return admin(self.server, "bill", tenant, "--month", MONTH, "--prices", str(other), *more, code=None)


def prices_in(bill):
    return {charge["item"]: charge["price"] for charge in bill["items"]}


def fill(provider):
    admin(provider.server, "class", "set", "STANDARD_IA", "1+0", "--yes")
    provider.server.restart()  # a running gateway learns of a class only after a moment
    wait_recorded(provider.server)
    for number in range(BUCKETS):
        provider.store("acme", f"bucket-{number}")
    provider.store("thrifty", "photos", "REDUCED_REDUNDANCY")
    provider.store("cold", "photos", "STANDARD_IA")
    provider.store("leaver", "photos")
    s3 = provider.s3("acme")
    succeeds(s3.get("bucket-0", "file"))
    succeeds(s3.delete("bucket-1", "missing"))


def metrics_agree_with_the_report(provider):
    def scrape(key):
        basic = key and base64.b64encode(f"{key.access_key}:{key.secret_key}".encode()).decode()
        headers = {"authorization": f"Basic {basic}"} if key else {}
        return provider.api.send("GET", "/metrics/tenants", {"host": "127.0.0.1", **headers})

    def reported():
        sums = Counter()
        for item in provider.api.usage(None, {})["items"]:
            sums.update({(item["tenant"], name): item[name] for name in COUNTS})
            for stored in item["storage"]:
                sums.update({(item["tenant"], name): stored[name] for name in ("bytes", "objects")})
        return +sums

    def scraped():
        names = {("stored_bytes", ""): "bytes", ("stored_objects", ""): "objects", ("requests_total", "read"): "reads",
                 ("requests_total", "write"): "writes", ("requests_total", "delete"): "deletes",
                 ("traffic_bytes_total", "in"): "bytesIn", ("traffic_bytes_total", "out"): "bytesOut"}
        text = succeeds(scrape(key)).body.decode()
        series = re.findall(r'^gabion_tenant_(\w+)\{tenant="(\w+)"(?:,\w+="(\w+)")?\} (\d+)$', text, re.M)
        return +Counter({(tenant, names[name, label]): int(value) for name, tenant, label, value in series})

    key = provider.admin_key("prometheus", "usage")
    wait_until(lambda: reported()["acme", "deletes"] == 1 and reported() == scraped(), 60, "the metrics agree", step=0.3)
    stored = BUCKETS * SIZE
    wanted = {"bytes": stored, "objects": BUCKETS, "reads": 1, "writes": 2 * BUCKETS, "deletes": 1, "bytesIn": stored,
              "bytesOut": SIZE}
    check_equal({name: value for (tenant, name), value in scraped().items() if tenant == "acme"}, wanted, "acme's metrics")

    admin(provider.server, "admin-key", "revoke", "prometheus")
    guessed = Credentials(provider.admin_key("guessed", "usage").access_key, "wrong")
    others = {"no key": None, "root": ROOT, "a tenant": provider.keys["acme"], "a wrong secret": guessed, "a revoked key": key,
              "another permission": provider.admin_key("monitor", "health")}
    for what, other in others.items():
        response = scrape(other)
        check_equal((response.status, b"acme" in response.body), (401, False), f"the metrics with {what}")
    check(b"acme" not in provider.server.admin("/metrics")[2], "the open metrics name a tenant")


def month_ends(provider):
    bill = provider.api.bill("acme", MONTH)
    check_equal((bill["final"], bool(bill.get("notFinalBecause"))), (False, True), "final and why not, while the month lasts")
    check("not final" in admin(provider.server, "bill", "acme", "--month", MONTH).stderr, "the command does not warn")
    provider.clock.move_to(LAST_DAY + HOUR - 900)
    admin(provider.server, "tenant", "delete", "leaver", "--with-data", "--confirm", "leaver")
    provider.server.stop()
    provider.clock.move_to(END + 600)
    provider.server.start()
    wait_until(lambda: provider.api.bill("acme", MONTH)["final"], 60, "the bill is final")
    check_equal(admin(provider.server, "bill", "acme", "--month", MONTH).stderr, "", "the notes on a final bill")


def unknown_and_deleted_tenants(provider):
    for route, query in (("usage", {}), ("bill", {"month": MONTH})):
        check_equal(provider.api.post(f"tenants/acne/{route}", query).status, 404, f"the {route} of an unknown tenant")
    admin(provider.server, "usage", "acne", code=NOT_FOUND)
    check_equal(provider.bill_at("acne", PRICES).returncode, NOT_FOUND, "an unknown tenant's bill at other prices")

    check("leaver" not in admin(provider.server, "tenant", "ls").stdout, "the tenant is not deleted")
    bill = provider.api.bill("leaver", MONTH)
    quantities = {(charge["bucket"], charge["item"]): charge["quantity"] for charge in bill["items"]}
    check_equal(quantities["photos", "requests-write"], 0.002, "the writes of a deleted tenant")
    hours = quantities["photos", "storage-STANDARD"] * 1e9 * 31 * 24 / SIZE
    check(bill["final"] and 0.1 < hours < 0.4, f"a deleted tenant is billed for {hours} hours instead of a quarter: {bill}")


def missing_price(provider):
    server = provider.server
    message = problems(wait_code(server, "PRICE_MISSING"))["PRICE_MISSING"]
    check_equal(re.findall(r"[A-Z_]{5,}", message), ["STANDARD_IA"], f"the classes in {message!r}")
    refused = admin(server, "bill", "cold", "--month", MONTH, code=None)
    check(refused.returncode != 0 and "STANDARD_IA" in refused.stderr, f"a bill without a price: {refused}")
    provider.prices.write_text(PRICES + "STANDARD_IA = 500\n")
    server.restart()
    wait_code_gone(server, "PRICE_MISSING")
    check_equal(prices_in(provider.api.bill("cold", MONTH))["storage-STANDARD_IA"], 500, "the added price, in a past month")


def reduced_redundancy(provider):
    item = "storage-REDUCED_REDUNDANCY"
    check_equal(prices_in(provider.api.bill("thrifty", MONTH))[item], 1_000_000, "the price of a class that has none")
    own = json.loads(provider.bill_at("thrifty", PRICES + "REDUCED_REDUNDANCY = 7\n", "--json").stdout)
    check_equal(prices_in(own)[item], 7, "its own price")


def currencies(provider):
    """Each bucket's two writes cost 0.6666, and 30 of them 19.998."""
    prices = PRICES.replace("3.3", "333.3").replace("1000000", "0")
    cases = ("JPY", "20", {"0", "1"}), ("EUR", "20.00", {"0.66", "0.67"}), ("KWD", "19.998", {"0.666", "0.667"})
    for currency, due, amounts in cases:
        listed = prices.replace("EUR", currency)
        bill = json.loads(provider.bill_at("acme", listed, "--json").stdout)
        writes = [charge["amount"] for charge in bill["items"] if charge["item"] == "requests-write"]
        check_equal((bill["total"], bill["amountDue"], set(writes)), ("19.998000", due, amounts), f"a bill in {currency}")
        check_equal(sum(map(Decimal, writes)), Decimal(due), f"the sum of the amounts in {currency}")
        check_equal(provider.bill_at("acme", listed).stdout.split()[-3:], ["TOTAL", currency, due], "the table's last line")


def ignored_fields(provider):
    api = provider.api
    check_equal(api.usage("acme", {"form": text_of(LAST_DAY), "by": "day"}).get("ignoredFields"), ["form"], "of a report")
    check_equal(api.must("tenants/acme/bill", {"month": MONTH, "tax": 19}).get("ignoredFields"), ["tax"], "of a bill")
    check_equal(api.usage("acme", {"by": "day", "limit": 1}).get("ignoredFields"), None, "when all are known")


def periods_are_whole_hours(provider):
    cases = {("00:00:00", "23:59:59"): (0, 24), ("00:00:00", "23:59:58"): (0, 23), ("02:45:00", "12:30:00"): (2, 12),
             ("05:10:00", "05:50:00"): (5, 5)}
    for times, hours in cases.items():
        begin, end = (f"2036-01-31T{time}Z" for time in times)
        report = provider.api.usage("acme", {"from": begin, "to": end, "by": "hour", "bucket": "bucket-0"})
        covered = [(time_of(report[name]) - LAST_DAY) / HOUR for name in ("from", "to")]
        check_equal((*covered, len(report["items"])), (*hours, hours[1] - hours[0]), f"the hours and rows from {begin} to {end}")
    noted = admin(provider.server, "usage", "acme", "--from", "2036-01-31T02:45:00Z", "--to", "2036-01-31T12:30:00Z").stderr
    check("2036-01-31T02:00:00" in noted and "2036-01-31T12:00:00" in noted, f"the command does not state its period: {noted!r}")
    for query in ({"limit": 0}, {"after": "nonsense"}, {"from": text_of(END), "to": text_of(LAST_DAY)}):
        check_equal(provider.api.post("usage", query).status, 400, f"the usage for {query}")


def long_answers(provider):
    query = {"from": text_of(LAST_DAY), "to": text_of(END), "by": "hour"}
    rows = [item for page in provider.api.usage_pages("acme", query | {"limit": 50}) for item in page["items"]]
    check_equal(len(rows), 24 * BUCKETS, "the rows of all pages")
    console, key = Console(provider.server.admin_port), provider.keys["acme"]
    succeeds(console.sign_in(access_key=key.access_key, secret_key=key.secret_key))
    on_s3_port = AdminApi(provider.server, provider.clock, key, on_s3_port=True)
    ways = {"the admin port": lambda: provider.api.post("tenants/acme/usage", query),
            "the S3 port": lambda: on_s3_port.post("tenants/acme/usage", query),
            "the console": lambda: console.send("POST", "admin/tenants/acme/usage", query)}
    for what, request in ways.items():
        for _ in range(2):  # the connection stays usable
            response = succeeds(request())
            check_equal(response.headers.get("transfer-encoding"), "chunked", f"the encoding through {what}")
            report = json.loads(response.body)
            check_equal((report["kind"], report["final"], "next" in report), ("UsageReport", True, False), f"through {what}")
            check_equal(report["items"], rows, f"the rows through {what}")


def tenants_use_the_s3_port(provider):
    def run(key, *words):
        variables = {"GABION_ROOT_ACCESS_KEY": key.access_key, "GABION_ROOT_SECRET_KEY": key.secret_key}
        variables |= provider.clock.environment
        return local_admin(provider.server, "--endpoint", f"{provider.server.endpoint}/_account", "--json", *words, **variables)

    own = provider.keys["acme"]
    for words in (("usage", "acme", "--from", "2036-01-01", "--to", "2036-02-01"), ("bill", "acme", "--month", MONTH)):
        done = run(own, *words)
        check_equal(done.returncode, 0, f"{words} on the S3 port: {done.stderr}")
        check_equal(json.loads(done.stdout), admin_json(provider.server, *words), f"{words} on the S3 port")
    for words in (("usage",), ("usage", "cold"), ("bill", "cold", "--month", MONTH), ("tenant", "ls")):
        check_equal(run(own, *words).returncode, DENIED, f"a tenant's {words}")
    billing = provider.admin_key("billing", "usage")
    check(AdminApi(provider.server, provider.clock, billing).usage("acme", {})["items"], "an admin key's usage on the admin port")
    for what, key in (("root", ROOT), ("an admin key", billing)):
        for tenant in ("acme", "default"):
            check_equal(run(key, "usage", tenant).returncode, DENIED, f"{what} on the S3 port, for {tenant}")


CASES = (fill, metrics_agree_with_the_report, month_ends, unknown_and_deleted_tenants, missing_price, reduced_redundancy,
         currencies, ignored_fields, periods_are_whole_hours, long_answers, tenants_use_the_s3_port)


def body(directory):
    provider = Provider(directory)
    with provider.server:
        for case in CASES:
            say(case.__name__)
            case(provider)


if __name__ == "__main__":
    run_test(body)
