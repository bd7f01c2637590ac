"""Three tenants with the same bucket names work at random through every protocol, across restarts, kills, outages and two ends
of a month. Every report and bill must agree with the test's own ledger. GABION_USAGE_SEED chooses another run.

The test sets the clock, and sends nothing near the end of an hour, so it knows the hour of each request.
"""

import os
import random
from collections import Counter
from typing import NamedTuple

from billing import AdminApi, SetClock, SigningClient, wait_recorded
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3
from server import Server
from usage_ledger import COUNTS, DAY, HOUR, Ledger, Moment, PriceList, next_border, periods, text_of, time_of
from usage_steps import PLAIN, STEPS, Customer

SEED = int(os.environ.get("GABION_USAGE_SEED", "1"))
DECEMBER, JANUARY, FEBRUARY = (int(time_of(f"{month}-01T00:00:00Z")) for month in ("2035-12", "2036-01", "2036-02"))
BEGINNING = JANUARY - 2 * DAY + 12 * HOUR
SPANS = ("hour", "day", "month")
# Tiers are (up to, price). They are such that a run reaches several, and that single requests show in the amounts.
EUROS = {"storage-STANDARD": [(1e-5, 230_000), (1e-3, 21_000), (None, 1900)], "storage-STANDARD_IA": [(None, 12_500)],
         "requests-read": [(None, 4.1)], "requests-write": [(0.05, 53), (None, 47)], "requests-delete": [(None, 1.7)],
         "traffic-in": [(None, 11)], "traffic-out": [(1e-4, 0), (None, 900)]}
YEN = {item: [(None, tiers[-1][1] * 163)] for item, tiers in EUROS.items()} | {"storage-REDUCED_REDUNDANCY": [(None, 777_777)]}


class Exchange(NamedTuple):
    request: str
    size: int  # of its body
    moment: Moment


class Site:
    def __init__(self, directory):
        self.rng, self.ledger = random.Random(SEED), Ledger()
        self.clock = SetClock(directory / "shift", BEGINNING + 600)
        self.euros = PriceList(directory / "euros.toml", "EUR", "0.01", EUROS)
        self.yen = PriceList(directory / "yen.toml", "JPY", "1", YEN)
        self.server = Server(directory / "server", drives=1, arguments=["--usage-prices", str(self.euros.path)])
        self.clock.govern(self.server)
        self.connection, self.api = S3("127.0.0.1", self.server.port, None, timeout=120), AdminApi(self.server, self.clock)
        self.customers, self.last, self.final_bills = [], None, {}

    def client(self, credentials):
        client = SigningClient(self.server.port, credentials, self.clock)
        client.send = self.send
        return client

    def timed(self, request):
        sent = self.clock.now()
        return request(), Moment(sent, self.clock.now())

    def send(self, method, target, headers=None, body=b""):
        headers = {"host": f"127.0.0.1:{self.server.port}", "content-length": str(len(body)), **(headers or {})}
        response, moment = self.timed(lambda: self.connection.send(method, target, headers, body))
        self.last = Exchange(f"{method} {target}", len(body), moment)
        return response

    def work(self):
        """Each step once, and some more often."""
        steps = STEPS + self.rng.choices(STEPS, k=len(STEPS))
        self.rng.shuffle(steps)
        for step in steps:
            step(self.rng.choice(self.customers))
        self.send("GET", "/health/live")  # a request is counted after its response, but before the connection's next one

    def interrupt(self, how, until=None):
        """Stops or kills the server. `until` is when it is back, if that is not at once."""
        say(f"{how} at {text_of(self.clock.now())}" + (f", down until {text_of(until)}" if until else ""))
        (self.server.kill if how == "kill" else self.server.stop)()
        if until:
            self.clock.move_to(until)
        self.server.start()
        wait_recorded(self.server)
        self.connection.close()
        self.api.close()
        for customer in self.customers:
            customer.swift_session = None

    def later(self, least, most):
        """A time that is this many hours on, and far from its hour's end."""
        return (self.clock.now() // HOUR + self.rng.randint(least, most)) * HOUR + self.rng.randint(60, 2400)


def report(site, begin, end, by, tenant=None, bucket=None, **more):
    """Checks the report between any two times, and returns it."""
    query = {"from": text_of(begin), "to": text_of(end), "by": by, **({"bucket": bucket} if bucket else {}), **more}
    found, asked = site.timed(lambda: site.api.usage(tenant, query))
    site.ledger.check_report(found, asked, begin // HOUR * HOUR, end // HOUR * HOUR, by, tenant, bucket)
    return found


def paged_report(site, begin, end, by, tenant):
    whole = report(site, begin, end, by, tenant)
    limit = site.rng.randint(len(whole["items"]) // 12 + 1, len(whole["items"]) // 2 + 1)
    query = {"from": text_of(begin), "to": text_of(end), "by": by, "limit": limit}
    pages, asked = site.timed(lambda: list(site.api.usage_pages(tenant, query)))
    check(all(len(page["items"]) <= limit for page in pages), f"a page has more than {limit} items")
    joined = pages[-1] | {"items": [item for page in pages for item in page["items"]]}
    site.ledger.check_report(joined, asked, begin // HOUR * HOUR, end // HOUR * HOUR, by, tenant)


def sums(*reports):
    found = Counter()
    for item in (item for each in reports for item in each["items"]):
        line = item["tenant"], item.get("bucketId")
        found.update({(*line, name): item[name] for name in COUNTS})
        found.update({(*line, stored["class"]): stored["byteHours"] for stored in item["storage"]})
    return found


def check_adjacent_periods(site, times, tenant):
    """The ledger leaves storage some room, but the parts must add up without any."""
    parts = [report(site, begin, end, site.rng.choice(SPANS[1:]), tenant) for begin, end in zip(times, times[1:])]
    whole, added = sums(report(site, times[0], times[-1], "month", tenant)), sums(*parts)
    for key in {*whole, *added}:
        check(abs(whole[key] - added[key]) <= 1e-9 * whole[key], f"{key} is {whole[key]}, but {added[key]} when cut at {times}")


def check_reports(site, since):
    rng, now = site.rng, int(site.clock.now())
    tenants = [None, *(customer.name for customer in site.customers)]
    report(site, since, now + HOUR, "hour")
    report(site, DECEMBER, now + DAY, "day")
    report(site, DECEMBER, next_border(now, "month"), "month")
    worked = sorted(hour for hour in {*site.ledger.traffic, BEGINNING - HOUR, BEGINNING - 2 * HOUR} if hour <= now)

    def odd_times(count):
        """In different hours with work. The last second of an hour would mean its end."""
        return sorted(hour + rng.randint(1, HOUR - 2) for hour in rng.sample(worked, min(count, len(worked))))

    for by in SPANS:
        begin, end = odd_times(2)
        end = min(end, begin + 2 * DAY) if by == "hour" else end
        report(site, begin, end + HOUR, by, rng.choice(tenants), rng.choice((None, PLAIN)))
        paged_report(site, begin, end + HOUR, by, rng.choice(tenants))
    check_adjacent_periods(site, odd_times(4), rng.choice(tenants))


def check_bills(site):
    """A bill that was final never changes."""
    for begin, _ in periods(DECEMBER, site.clock.now(), "month"):
        month, chosen = text_of(begin)[:7], site.rng.choice(site.customers).name
        for tenant in (customer.name for customer in site.customers):
            bill, asked = site.timed(lambda: site.api.bill(tenant, month))
            site.ledger.check_bill(bill, asked, tenant, begin, site.euros)
            if bill["final"]:
                check_equal(bill, site.final_bills.setdefault((tenant, month), bill), f"the final bill of {tenant} for {month}")
        command = "bill", chosen, "--month", month, "--prices", str(site.yen.path)
        bill, asked = site.timed(lambda: admin_json(site.server, *command))
        site.ledger.check_bill(bill, asked, chosen, begin, site.yen)


def live(site, events):
    """An event is how the server stops, and the most hours that pass: while it is down or, for "idle", before it stops."""
    for how, hours in site.rng.sample(events, len(events)):
        since = int(site.clock.now())
        site.work()
        if how == "idle":
            site.clock.move_to(site.later(1, hours))
        site.interrupt(how, site.later(1, hours) if hours and how != "idle" else None)
        check_reports(site, since)
        check_bills(site)


def year_ends_while_running(site):
    site.interrupt("stop", JANUARY - 12 * HOUR + 3000)  # a jump of more than a day would have to be accepted
    site.interrupt("stop", JANUARY - 1800)
    site.work()
    site.clock.move_to(JANUARY - 2)
    wait_until(lambda: site.api.bill("acme", "2035-12")["final"], 120, "December is final", step=0.1)
    check_bills(site)


def month_ends_in_an_outage(site):
    site.work()
    site.interrupt("kill", FEBRUARY + site.rng.randint(1, 20) * HOUR + 900)
    check_equal(site.api.bill("acme", "2036-01")["final"], False, "whether a bill is final by a clock that has jumped")
    wait_until(lambda: admin(site.server, "clock", "accept", "--yes", code=None).returncode == 0, 60, "the time is accepted")
    wait_until(lambda: site.api.bill("acme", "2036-01")["final"], 120, "January is final", step=0.1)


def body(directory):
    say(f"GABION_USAGE_SEED={SEED}")
    site = Site(directory)
    with site.server:
        admin(site.server, "class", "set", "STANDARD_IA", "1+0", "--yes")
        site.interrupt("stop")  # a running gateway learns of a class only after a moment
        for name in ("acme", "acme-labs", "zeta"):
            site.customers.append(Customer(site, name))
            site.customers[-1].open_account()
        live(site, [("stop", 0), ("kill", 0), ("stop", 9), ("kill", 9), ("idle", 6)])
        year_ends_while_running(site)
        live(site, [("kill", 0), ("stop", 20)])
        month_ends_in_an_outage(site)
        live(site, [("stop", 0), ("idle", 3)])
        report(site, JANUARY, FEBRUARY, "hour", "acme")
        shown, asked = site.timed(lambda: admin_json(site.server, "usage"))
        site.ledger.check_report(shown, asked, FEBRUARY, next_border(int(asked.sent), "hour"), "month")


if __name__ == "__main__":
    run_test(body)
