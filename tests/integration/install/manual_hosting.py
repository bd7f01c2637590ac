"""Runs the guide "Host many tenants" and the page on quotas and billing as printed, across the end of a month. The guide's script
gets a terminal of its own, which has only the admin key."""

import json
import os
import re
import time
from datetime import datetime, timezone

from disk_tenant import succeeds
from manual import DOCS, FENCE, Page, Terminal
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, wait_until
from s3 import Credentials
from server import Server, binary, clean_environment
from shifted import SharedShift, ShiftedClient

GUIDE, BILLING = "operate/hosting.md", "operate/quotas-and-billing.md"
LAST_EVENING = int(datetime(2027, 1, 31, 22, 5, tzinfo=timezone.utc).timestamp())
HOUR = 3600
FILM = bytes(5_000_000)


def block_of(page, language):
    (code,) = [found[3] for found in FENCE.finditer((DOCS / page).read_text()) if found[2] == language]
    return code


def key_in(printed):
    return Credentials(*(re.search(rf"^{name} ?[kK]ey\s+(\S+)", printed, re.M)[1] for name in ("access", "secret")))


def follow_guide(server, clock, root, billing):
    def state():
        return admin_json(server, "tenant", "show", "acme")["state"]

    page = Page(GUIDE, root)
    key = key_in(page.follow("1. Create an admin key"))
    page.follow("2. Set default quotas")
    page.terminal = billing
    page.follow("3. Install the script", values={"https://node1.example.com:9001": server.admin_endpoint,
                                                 r"(?<=_ID=)\.\.\.": key.access_key, r"(?<=_KEY=)\.\.\.": key.secret_key})
    s3 = ShiftedClient("127.0.0.1", server.port, key_in(page.follow("Onboard a tenant")), clock.seconds)
    quotas = {each["of"]: each["bytes"] for each in admin_json(server, "quota", "ls", "--tenant", "acme")["items"]}
    check_equal(quotas, {"tenant": 1 << 40, "new-users": 100 << 30}, "the new tenant's quotas")
    succeeds(s3.create_bucket("photos"))
    succeeds(s3.put("photos", "film", FILM))
    for _ in range(50):
        succeeds(s3.get("photos", "film"))

    check("not final" in billing.run("! ./tenant bill acme 2027-01"), "the script bills a month that is not over")
    clock.set(clock.seconds + 2 * HOUR)
    s3.shift = clock.seconds
    wait_until(lambda: admin_json(server, "bill", "acme", "--month", "2027-01")["final"], 120, "the bill is final", step=0.5)
    check(re.search(r"TOTAL +EUR +0\.02$", page.follow("Bill a month")), "the bill lacks 0.25 GB of traffic")

    page.follow("Restrict a tenant who does not pay", 1)
    check_equal((s3.put("photos", "new", b"").error_code(), s3.head("photos", "film").ok), ("AccountReadOnly", True), "read-only")
    for wanted in ("suspended", "active"):
        page.follow("Restrict a tenant who does not pay", 1)
        check_equal(state(), wanted, "the state")

    follow_billing_page(root)
    page.follow("Remove a tenant")
    admin(server, "tenant", "show", "acme", code=4)
    page.finish()

    def audited():
        records = map(json.loads, admin(server, "audit", "export").stdout.splitlines())
        return {each["principal"] for each in records if each.get("path", "").endswith("/destroy")}

    principals = wait_until(audited, 30, "the deletion is audited", step=0.2)
    check_equal(principals, {"arn:aws:iam::default:admin-key/billing"}, "who deleted")


def follow_billing_page(root):
    page = Page(BILLING, root)
    root.run("gabion admin user create --tenant acme ann")
    while page.steps:
        page.follow(page.steps[0].section)
    page.finish()


def body(home):
    (home / "bin").mkdir()
    (home / "bin/gabion").symlink_to(os.path.abspath(binary()))
    (home / "tenant").write_text(block_of(GUIDE, "bash"))
    (home / "prices.toml").write_text(block_of(BILLING, "toml"))
    clock = SharedShift(home / "shift")
    clock.set(LAST_EVENING - int(time.time()))
    server = Server(home / "server", 1, ["--usage-prices", str(home / "prices.toml")], environment=clock.environment)
    server.admin_environment = clock.environment
    common = clean_environment(home) | clock.environment | {"PATH": f"{home}/bin:/usr/bin:/bin"}
    as_root = common | server.credentials_environment | {"GABION_ADMIN_ENDPOINT": server.admin_endpoint}
    with server, Terminal(home, as_root) as root, Terminal(home, common) as billing:
        follow_guide(server, clock, root, billing)


run_test(body)
