"""Usage, bills, admin keys and tenant states across two recoveries. The clock is set, so the hours are always the same."""

import json
import time
from datetime import datetime, timezone

from backups import JOB_FAILED, status
from disaster import Repository, flush
from disk_tenant import succeeds
from operator_cli import admin, admin_json, local_admin
from outcome import check, check_equal, run_test, say, wait_until
from s3 import Credentials
from server import Server
from shifted import SharedShift, ShiftedClient

PRICES = """
currency = "{}"
issuer = "Example"
[storage]
STANDARD = 1000000
[requests]
write = 1
[traffic]
out = 1000
"""
HOUR = 3600
YEAR = datetime.now(timezone.utc).year + 1
FEBRUARY = datetime(YEAR, 2, 1, tzinfo=timezone.utc).timestamp()  # hour 0
KEPT, LATE = 50_000, 7_000


def date_of(hour):
    return datetime.fromtimestamp(FEBRUARY + hour * HOUR, timezone.utc).isoformat()


def credentials_of(made):
    return Credentials(made["accessKey"], made["secretKey"])


def hours(server, first, end, *tenant):
    return admin_json(server, "usage", *tenant, "--from", date_of(first), "--to", date_of(end), "--by", "hour")["items"]


def byte_hours(items):
    return sum(stored["byteHours"] for item in items for stored in item["storage"])


def traffic(items):
    return [{name: value for name, value in item.items() if name != "storage"} for item in items if item["writes"]]


def january(server):
    def bills():
        return [admin_json(server, "bill", tenant, "--month", f"{YEAR}-01") for tenant in ("acme", "zeta")]

    wait_until(lambda: all(bill["final"] for bill in bills()), 60, "January is final")
    return bills()


def revoked(job):
    return sorted(each["reason"].split(".")[0] for each in job["findings"] if each["what"] == "revoked")


class Provider:
    def __init__(self, directory):
        self.directory, self.clock, self.keys = directory, SharedShift(directory / "shift"), {}
        self.prices = directory / "prices.toml"
        self.prices.write_text(PRICES.format("EUR"))

    def now(self):
        return (time.time() + self.clock.seconds - FEBRUARY) / HOUR

    def move_to(self, hour, *restarted):
        """A server that stops has written the stock page of its hour."""
        self.clock.set(round(FEBRUARY + hour * HOUR - time.time()))
        for server in restarted:
            server.restart()

    def start(self, name):
        arguments = ["--usage-prices", str(self.prices), "--backup-interval", "1"]
        server = Server(self.directory / name, drives=1, arguments=arguments, environment=self.clock.environment)
        server.admin_environment = self.clock.environment
        return server.start()

    def s3(self, server, tenant):
        return ShiftedClient("127.0.0.1", server.port, self.keys[tenant], self.clock.seconds)

    def signs(self, server, name):
        key = {"GABION_ROOT_ACCESS_KEY": self.keys[name].access_key, "GABION_ROOT_SECRET_KEY": self.keys[name].secret_key}
        return local_admin(server, "--endpoint", server.admin_endpoint, "usage", **key, **self.clock.environment).returncode == 0


def recover(repository, server, *more, code=0):
    return json.loads(repository.restore(server, *more, "--yes", "--wait", "--json", code=code).stdout)


def live_through_new_month(provider, old, standby, repository):
    """Returns a time before a key was revoked and a tenant restricted."""
    for name in ("billing", "leaked"):
        provider.keys[name] = credentials_of(admin_json(old, "admin-key", "create", name, "--allow", "usage"))
    for tenant in ("acme", "zeta"):
        provider.keys[tenant] = credentials_of(admin_json(old, "tenant", "create", tenant))
        # A recovery creates them in another order.
        for bucket, size in (("zoo", KEPT), ("gone", 30_000), ("ant", 0)):
            succeeds(provider.s3(old, tenant).create_bucket(bucket))
            succeeds(provider.s3(old, tenant).put(bucket, "file", b"x" * size))
    repository.add(old)
    old.stop()
    provider.move_to(-1.9, standby)  # only the standby has a page of this hour
    provider.move_to(-0.9)
    old.start()
    for tenant in ("acme", "zeta"):
        succeeds(provider.s3(old, tenant).get("zoo", "file"))
        succeeds(provider.s3(old, tenant).delete("gone", "file"))
        succeeds(provider.s3(old, tenant).request("DELETE", "/gone"))
    old.restart()
    provider.prices.write_text(PRICES.format("USD"))
    provider.move_to(0.1, old, standby)
    flush(old)
    before = date_of(provider.now())
    admin(old, "admin-key", "revoke", "leaked")
    admin(old, "tenant", "restrict", "zeta")
    flush(old)
    return before


def reading_writes_nothing(provider, server, repository):
    def wait_for_surveys():
        for _ in range(3):
            last = status(server)["protectedUntil"]
            wait_until(lambda last=last: status(server)["protectedUntil"] != last, 30, "the backup makes a survey", step=0.2)

    wait_for_surveys()
    heads = set(repository.path.glob("heads/*/*"))
    succeeds(provider.s3(server, "acme").get("zoo", "file"))
    wait_until(lambda: any(item["reads"] for item in hours(server, 0, 1)), 30, "the download is recorded", step=0.3)
    wait_for_surveys()
    check_equal(set(repository.path.glob("heads/*/*")) - heads, set(), "the commits after a download")


def damage_is_named_and_mended(repository, server, at):
    packs = repository.path / "packs/usage"
    aside = packs.rename(repository.path.parent / "aside")
    job = recover(repository, server, "--at", at, code=JOB_FAILED)
    check_equal({each["bucket"] for each in job["findings"] if each["what"] == "failed"}, {"$usage"}, "what has failed")
    aside.rename(packs)
    recover(repository, server, "--at", at)
    return job


def living_cluster_keeps_its_history(provider, repository):
    server = provider.start("living")
    admin(server, "tenant", "create", "other")
    admin(server, "backup", "attach", "old", str(repository.path), "--passphrase-file", str(repository.passphrase))
    admin(server, "backup", "restore", "old", "--tenant", "acme", "--yes", "--wait")
    check_equal(hours(server, -3, 8), [], "the usage from before a tenant's restore")
    check(not provider.signs(server, "billing"), "an admin key has come with a tenant")
    server.stop()


def body(directory):
    provider, repository = Provider(directory), Repository(directory)
    provider.move_to(-2.9)
    old, new = provider.start("old"), provider.start("new")
    at = live_through_new_month(provider, old, new, repository)
    reading_writes_nothing(provider, old, repository)
    provider.move_to(1.1, old, new)
    provider.move_to(2.2)  # nothing has changed, so this hour gets no page

    def meters_new_hour():
        succeeds(provider.s3(old, "acme").get("zoo", "file"))
        return any(item["reads"] for item in hours(old, 2, 3))

    wait_until(meters_new_hour, 30, "the meter has the new hour", step=0.5)
    bills = january(old)
    check_equal([(bill["currency"], float(bill["total"]) > 0) for bill in bills], [("EUR", True)] * 2, "the bills of January")
    succeeds(provider.s3(old, "acme").put("zoo", "late", b"x" * LATE))
    wait_until(lambda: any(item["bytesIn"] for item in hours(old, 2, 3)), 30, "the upload is recorded", step=0.3)
    provider.move_to(2.7)
    past, last_hour = hours(old, -3, 2), hours(old, 2, 3)
    flush(old)
    most = byte_hours(hours(old, 2, 3))
    old.kill()

    say("a recovery to an earlier time, hours later")
    provider.move_to(5.1, new)
    job = damage_is_named_and_mended(repository, new, at)
    check_equal(revoked(job), ["the admin key leaked is left out", "the tenant zeta is read-only"], "what stays revoked")
    check_equal([provider.signs(new, name) for name in ("billing", "leaked")], [True, False], "the admin keys after the recovery")
    check_equal(january(new), bills, "the bills of January")
    check_equal(hours(new, -3, 2), past, "the hours before the loss")
    check_equal(traffic(hours(new, 2, 3)), traffic(last_hour), "the traffic of the last hour")
    stored = byte_hours(hours(new, 2, 3))
    check(byte_hours(last_hour) <= stored <= most, f"the last hour has {stored} byte-hours, and the old cluster had {most}")
    check_equal(hours(new, 3, 5), [], "the hours without a cluster")
    provider.move_to(8.1, new)
    check_equal(byte_hours(hours(new, 6, 8)), 2 * 2 * KEPT, "the storage of two hours after the recovery")
    month = admin_json(new, "usage", "--from", date_of(0), "--to", date_of(8), "--by", "month")["items"]
    check(abs(byte_hours(month) - byte_hours(hours(new, 0, 8))) < 0.01, f"the month differs from the sum of its hours: {month}")

    say("a second recovery, in the same hour")
    second = Repository(directory / "second")
    second.add(new)
    past = hours(new, -3, 8)
    admin(new, "backup", "prune", "main")
    admin(new, "backup", "verify", "main", "--read", "100%")
    new.kill()
    third = provider.start("third")
    check_equal(revoked(recover(second, third)), [], "what stays revoked")
    check_equal([provider.signs(third, name) for name in ("billing", "leaked")], [True, False], "the admin keys that sign")
    check_equal(provider.s3(third, "zeta").put("zoo", "more", b"x").status, 403, "an upload of the restricted tenant")
    check_equal(january(third), bills, "the bills of January")
    provider.move_to(9.1, third)
    check_equal(hours(third, -3, 8), past, "the hours before the second loss")
    stored = byte_hours(hours(third, 8, 9))
    check(0.5 * 2 * KEPT < stored <= 2 * KEPT, f"the hour of the second recovery has {stored} byte-hours")
    third.stop()
    living_cluster_keeps_its_history(provider, second)


if __name__ == "__main__":
    run_test(body)
