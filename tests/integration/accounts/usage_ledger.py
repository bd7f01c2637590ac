"""What tenants have sent and stored, by the test's own record, and the comparison of reports and bills with it.

It follows docs/operate/quotas-and-billing.md, and shares nothing with the server. Times are seconds since 1970.

Requests and bytes are exact. A request stores or removes data at some moment between its sending and its response, so storage has
a least and a most: the time for which data was certainly there, and that for which it may have been.
"""

import math
from collections import Counter, defaultdict
from dataclasses import dataclass
from datetime import datetime, timezone
from decimal import ROUND_HALF_UP, Decimal
from typing import NamedTuple

from outcome import check, check_equal

HOUR, DAY = 3600, 86400
COUNTS = ("reads", "writes", "deletes", "bytesIn", "bytesOut")
# By item of a bill: what it counts, and how many of those have one price.
ITEMS = {"requests-read": ("reads", 1e3), "requests-write": ("writes", 1e3), "requests-delete": ("deletes", 1e3),
         "traffic-in": ("bytesIn", 1e9), "traffic-out": ("bytesOut", 1e9)}


def text_of(time):
    return datetime.fromtimestamp(time, timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def time_of(text):
    return datetime.fromisoformat(text).timestamp()


def next_border(time, by):
    if by != "month":
        length = HOUR if by == "hour" else DAY
        return (time // length + 1) * length
    date = datetime.fromtimestamp(time, timezone.utc)
    return int(datetime(date.year + date.month // 12, date.month % 12 + 1, 1, tzinfo=timezone.utc).timestamp())


def periods(begin, end, by):
    while begin < end:
        border = min(next_border(begin, by), end)
        yield begin, border
        begin = border


def is_between(least, value, most):
    return least * (1 - 1e-9) <= value <= most * (1 + 1e-9)


class Moment(NamedTuple):
    """When a request was sent, and when its response had come."""

    sent: float
    got: float


NEVER = Moment(math.inf, math.inf)


@dataclass
class Piece:
    """A version, or a part of an upload."""

    size: int
    is_version: bool
    stored: Moment
    removed: Moment = NEVER


class Storage(NamedTuple):
    least: float = 0  # in byte-hours
    most: float = 0
    bytes: int = 0  # at the period's end
    objects: int = 0


class PriceList:
    """`prices` has the tiers (up to, price) of each item of a bill. The last tier has no limit."""

    def __init__(self, path, currency, smallest_amount, prices):
        self.path, self.currency, self.smallest_amount, self.prices = path, currency, Decimal(smallest_amount), prices
        lines = [f'currency = "{currency}"', 'issuer = "Example"']
        for item, tiers in prices.items():
            entries = [f"{{ up_to = {limit}, price = {price} }}" if limit else f"{{ price = {price} }}" for limit, price in tiers]
            lines.append(f"{item.replace('-', '.')} = [{', '.join(entries)}]")
        path.write_text("\n".join(lines) + "\n")

    def tiers(self, item):
        return self.prices.get(item) or self.prices[item.replace("REDUCED_REDUNDANCY", "STANDARD")]

    def cost(self, item, quantity):
        cost = below = 0
        for limit, price in self.tiers(item):
            reached = min(quantity, limit or math.inf)
            cost, below = cost + (reached - below) * price, reached
        return cost


class Ledger:
    """A line is (tenant, bucket). Requests that name no bucket of the payer are in the line of the bucket ""."""

    def __init__(self):
        self.traffic = defaultdict(lambda: defaultdict(Counter))  # by the beginning of the hour, and line
        self.pieces = defaultdict(list)  # by line and storage class

    def count(self, line, moment, **counts):
        check_equal(moment.got // HOUR, moment.sent // HOUR, "the hour in which a request has ended")
        self.traffic[int(moment.sent // HOUR * HOUR)][line].update(counts)

    def store(self, line, storage_class, size, moment, is_version=True):
        self.pieces[line, storage_class].append(Piece(size, is_version, moment))
        return self.pieces[line, storage_class][-1]

    def traffic_in(self, begin, end, tenant):
        lines = defaultdict(Counter)
        for hour, counted in self.traffic.items():
            for line, counts in counted.items() if begin <= hour < end else ():
                if tenant in (None, line[0]):
                    lines[line] += counts
        return lines

    def storage_in(self, begin, end, tenant, asked):
        """By line and class. A period that is not over when the server is `asked` ends then."""
        first_end, last_end = min(end, asked.sent), min(end, asked.got)
        found = {}
        for (line, storage_class), pieces in self.pieces.items():
            if tenant not in (None, line[0]) or begin > asked.got:
                continue
            least = most = size = objects = 0
            for piece in pieces:
                if piece.removed.got > begin and piece.stored.sent < end:
                    least += piece.size * max(0, min(piece.removed.sent, first_end) - max(piece.stored.got, begin))
                    most += piece.size * (min(piece.removed.got, last_end) - max(piece.stored.sent, begin))
                    if piece.removed.sent > last_end:
                        size, objects = size + piece.size, objects + piece.is_version
            if most or objects:
                found[line, storage_class] = Storage(least / HOUR, most / HOUR, size, objects)
        return found

    def check_report(self, report, asked, begin, end, by, tenant=None, bucket=None):
        """`begin` and `end` are whole hours."""
        what = f"the usage of {tenant or 'all'}:{bucket or '*'} from {text_of(begin)} to {text_of(end)} by {by}"
        check_equal(time_of(report["from"]), begin, f"{what}: where it begins")
        first_end, last_end = (max(begin, min(end, time)) for time in (int(asked.sent), asked.got))  # in whole seconds
        check(first_end <= time_of(report["to"]) <= last_end, f"{what} ends at {report['to']}")
        rows = defaultdict(list)
        for item in report["items"]:
            rows[time_of(item["from"]), time_of(item["to"])].append(item)
        for period in periods(begin, end, by):
            self.check_period(rows.pop(period, []), period, asked, (tenant, bucket), f"{what}, at {text_of(period[0])}")
        check_equal(list(rows), [], f"{what}: periods that were not asked for")

    def check_period(self, items, period, asked, scope, what):
        tenant, bucket = scope
        check_equal(len({(item["tenant"], item.get("bucketId")) for item in items}), len(items), f"{what}: different rows")
        traffic, storage = defaultdict(Counter), defaultdict(Counter)
        for item in items:  # a bucket that was made again has a row for each life
            line = item["tenant"], item.get("bucket", "")
            traffic[line] += Counter({name: item[name] for name in COUNTS})
            for stored in item["storage"]:
                storage[line, stored["class"]].update({name: stored[name] for name in ("byteHours", "bytes", "objects")})
        sent = {line: counts for line, counts in self.traffic_in(*period, tenant).items() if bucket in (None, line[1])}
        for line in sorted({*traffic, *sent}):
            check_equal(dict(traffic[line]), dict(sent.get(line, {})), f"{what}: the traffic of {line}")
        kept = {key: each for key, each in self.storage_in(*period, tenant, asked).items() if bucket in (None, key[0][1])}
        for key in sorted({*storage, *kept}):
            got, want = storage[key], kept.get(key, Storage())
            is_right = is_between(want.least, got["byteHours"], want.most) and (got["bytes"], got["objects"]) == want[2:]
            check(is_right, f"{what}: the storage of {key} is {dict(got)}, want {want}")

    def quantities(self, tenant, begin, end, asked):
        """The least and the most of each (item, bucket) of a month's bill."""
        found = {}
        for (_, bucket), counts in self.traffic_in(begin, end, tenant).items():
            found |= {(item, bucket): (counts[name] / unit,) * 2 for item, (name, unit) in ITEMS.items() if counts[name]}
        gigabyte_month = 1e9 * (end - begin) / HOUR
        for ((_, bucket), storage_class), stored in self.storage_in(begin, end, tenant, asked).items():
            found[f"storage-{storage_class}", bucket] = stored.least / gigabyte_month, stored.most / gigabyte_month
        return found

    def check_bill(self, bill, asked, tenant, begin, prices):
        end, what = next_border(begin, "month"), f"the bill of {tenant} for {text_of(begin)[:7]} in {prices.currency}"
        head = bill["tenant"], time_of(bill["from"]), time_of(bill["to"]), bill["currency"]
        check_equal(head, (tenant, begin, end, prices.currency), what)
        is_over = end < asked.sent
        check_equal((bill["final"], "notFinalBecause" in bill), (is_over, not is_over), f"{what}: final, and why not")
        billed, used, costs = Counter(), Counter(), Counter()
        for charge in bill["items"]:
            billed[charge["item"], charge["bucket"]] += charge["quantity"]
            used[charge["item"]] += charge["quantity"]
            costs[charge["item"]] += float(charge["cost"])
            check(abs(float(charge["cost"]) - charge["quantity"] * charge["price"]) < 1e-6, f"{what}: the cost of {charge}")
            amount = Decimal(charge["amount"])
            is_rounded = amount.same_quantum(prices.smallest_amount)
            is_near = abs(amount - Decimal(charge["cost"])) < prices.smallest_amount
            check(is_rounded and is_near, f"{what}: the amount of {charge}")
        wanted = self.quantities(tenant, begin, end, asked)
        for key in sorted({*billed, *wanted}):
            least, most = wanted.get(key, (0, 0))
            check(is_between(least, billed[key], most), f"{what}: {key} is {billed[key]}, want {least} to {most}")
        for item, quantity in used.items():  # tiers apply to all buckets together
            cost = prices.cost(item, quantity)
            check(abs(costs[item] - cost) < 1e-6 * len(bill["items"]), f"{what}: {item} costs {costs[item]}, want {cost}")
        total = sum((Decimal(charge["cost"]) for charge in bill["items"]), Decimal(0))
        check_equal(Decimal(bill["total"]), total, f"{what}: the total")
        check_equal(bill["amountDue"], str(total.quantize(prices.smallest_amount, ROUND_HALF_UP)), f"{what}: the amount due")
        amounts = sum(Decimal(charge["amount"]) for charge in bill["items"])
        check_equal(amounts, Decimal(bill["amountDue"]), f"{what}: the sum of the amounts")
