"""What feature level 5 stores, for record_drives.py. Each step takes its Recorder. continue_level_5.py continues this work.

The tenant "customer" has the limits and the bill, and "cloud" uses Nextcloud's apps. The steps of earlier levels also store a
suspended tenant, the stamps of their folders, and the usage history in the backup.
"""

import contextlib
import json
import urllib.parse
from datetime import timedelta
from pathlib import Path

from console_api import Console
from disk_tenant import succeeds
from drive_set import LEAVER, SECONDS
from nextcloud_api import DESKTOP, App, Upload, propfind_body
from outcome import check_equal, wait_until
from outside import HOSTED_ADDRESS
from record_level_1 import PASSWORD, TINY, WAIT, disk_of, set_password
from record_level_2 import live_data, signed_in
from s3 import S3, Unknown
from server import ROOT
from swift_api import send

CUSTOMER, CLOUD = ("--tenant", "customer"), ("--tenant", "cloud")
PRICES = """currency = "{}"
issuer = "Example"
[storage]
STANDARD = 1000000
STANDARD_IA = 1
GLACIER = 1
[requests]
write = 1000
"""
DEFAULT_BYTES, BUCKET_BYTES = 1 << 40, 1 << 20
FOLDERS = ("Photos/", "Photos/2026/", "Notes/")
CHUNKED = "Photos/2026/film"


def set_prices(drives, currency):
    """While the nodes are stopped."""
    Path("prices.toml").write_text(PRICES.format(currency))
    for server in drives.servers:
        server.environment["GABION_USAGE_PRICES"] = "prices.toml"


def earlier_month(r):
    """The cluster runs in an earlier month. Its next start closes that month's bill."""
    r.remember("customer", r.drives.admin("tenant", "create", "customer"))
    r.send("customer", "PUT", "/photos")
    r.store("customer", "photos", "kept/cat", TINY)
    first = r.drives.client(r.keys["root"]).now().replace(day=1)
    following = (first + timedelta(days=31)).replace(day=1)
    r.live["bill"] = {"month": f"{first:%Y-%m}"}
    r.expect_output("bill", "customer", "--month", f"{first:%Y-%m}")
    r.expect_output("usage", "customer", "--from", f"{first:%Y-%m-%d}", "--to", f"{following:%Y-%m-%d}", "--by", "month")


def closed_bill(r):
    def final_bill():
        bill = r.drives.admin("bill", "customer", "--month", r.live["bill"]["month"])
        return bill["final"] and bill

    bill = wait_until(final_bill, SECONDS, "the bill is final", step=0.5)
    charged = {item["item"] for item in bill["items"] if float(item["cost"])}
    check_equal(charged, {"storage-STANDARD", "requests-write"}, "the items of the bill")


def survival_rule(r, level=None):
    done = r.drives.run("cluster", "survive", level or ("drive" if len(r.drives.servers) == 1 else "node"), "--yes", WAIT)
    check_equal(done.returncode, 0, f"gabion admin cluster survive: {done.stderr}")
    r.expect_output("cluster", "survive", volatile=("summary", "met"), below=".redundancy.rule.", backed_up=False)


def admin_keys(r):
    """One may read usage, one may only read health, and one is revoked."""
    for name, permission, status in (("billing", "usage", 200), ("monitor", "health", 403), ("leaked", "usage", 403)):
        r.remember(name, r.drives.admin("admin-key", "create", name, "--allow", permission, "--expires", "365d"))
        r.expect_of("admin", name, status=status, route="tenants/customer")
    r.drives.admin("admin-key", "revoke", "leaked")
    r.expect("billing", "", status=403)
    r.expect_output("admin-key", "ls")


def read_only_tenant(r):
    r.remember("debtor", r.drives.admin("tenant", "create", "debtor"))
    r.send("debtor", "PUT", "/unpaid")
    r.store("debtor", "unpaid", "kept/file", TINY)
    r.drives.admin("tenant", "restrict", "debtor")
    r.expect("debtor", "unpaid", "new", status=403, method="PUT")


def limits(r):
    """Defaults for new tenants and users, and a bucket's quota that the operator has set."""
    for scope in (("--default-for", "tenants"), (*CUSTOMER, "--default-for", "users")):
        r.drives.admin("quota", "set", *scope, "--bytes", str(DEFAULT_BYTES))
        r.drives.admin("limit", "set", *scope, "--requests", "4000")
        for noun in ("quota", "limit"):
            r.expect_output(noun, "get", *scope)
    r.drives.admin("quota", "set", *CUSTOMER, "--bucket", "photos", "--bytes", str(BUCKET_BYTES))
    r.expect_output("quota", "ls", *CUSTOMER)


def app_of(drives, grant):
    return App(S3("127.0.0.1", drives.servers[-1].port, None), grant["user"], password=grant["password"])


def sign_in_app(r, user):
    server = r.drives.servers[0]
    flow = json.loads(succeeds(send(server, "POST", "/_nc/index.php/login/v2", DESKTOP)).body)
    approval = {"request": flow["login"].rpartition("/")[2], "name": "desktop"}
    signed_in(r.drives, user, tenant="cloud").must("POST", "devices/app", approval)
    form = DESKTOP | {"content-type": "application/x-www-form-urlencoded"}
    poll = urllib.parse.urlsplit(flow["poll"]["endpoint"]).path
    grant = json.loads(succeeds(send(server, "POST", poll, form, f"token={flow['poll']['token']}")).body)
    return {"user": grant["loginName"], "password": grant["appPassword"]}


def nextcloud(r):
    """An app password, folders with the stamps of a write and of a rename, and the first chunk of an upload."""
    r.remember("cloud", r.drives.admin("tenant", "create", "cloud"))
    r.drives.admin("user", "create", *CLOUD, "nina")
    set_password(r.drives.client(r.keys["cloud"]), "nina")
    grant = r.live["app"] = sign_in_app(r, "nina")
    app, note = app_of(r.drives, grant), r.data(TINY)
    for folder in FOLDERS:
        succeeds(app.request("MKCOL", folder))
    for path in ("Photos/2026/cat", "Notes/draft"):
        succeeds(app.request("PUT", path, body=note))
    succeeds(app.move("Notes/draft", "Notes/final"))
    r.expect_of("nextcloud", None, note, app=grant, path="Notes/final")
    find = propfind_body(("d:getetag", "oc:id", "oc:fileid")).decode()
    listing = {"method": "PROPFIND", "headers": {"depth": "1"}, "body": find}
    for folder in ("", "Photos/"):
        r.expect_of("nextcloud", None, status=207, backed_up=False, app=grant, path=folder, **listing)
    upload = Upload(app, "unfinished", {"destination": app.url(CHUNKED)})
    succeeds(upload.begin())
    succeeds(upload.put("1", live_data(r, "chunk", TINY)))


def bucket_urls(r):
    """One remote has the bucket in its host name, and one is a single bucket behind its own domain."""
    succeeds(r.outside.client().create_bucket("hosted"))
    Path("secret").write_text(ROOT.secret_key)
    for name, host in (("in-host", "{bucket}.localhost"), ("own-domain", "hosted=hosted.localhost")):
        keys = ("--access-key", ROOT.access_key, "--secret-key-file", "secret")
        r.drives.admin("remote", "add", name, f"http://{host}:{HOSTED_ADDRESS[1]}", *keys, "--bucket", "hosted")


def confirmed_address(r):
    r.drives.admin("user", "invite", *CLOUD, "paul", "--email", "paul@firm.test")
    (mail,) = wait_until(lambda: r.receivers.mail_to("paul"), SECONDS, "Paul is invited", step=0.2)
    token, code = mail.link.split("/")[-2:]
    redeemed = {"token": token, "password": PASSWORD, "mail_code": code}
    Console(r.drives.servers[0].admin_port).must("POST", "password-link/redeem", redeemed)


def leave_work(r):
    """The letter about a changed password waits for the mail server. A further tenant has a disk with a file."""
    r.drives.admin("user", "passwd", *CLOUD, "paul")
    r.remember(LEAVER, r.drives.admin("tenant", "create", LEAVER))
    disk_of(r, LEAVER, "").api.create("last").put("file", b"last")


def begin_deletion(r):
    """The job that deletes that tenant waits for three seconds at its start, so the nodes must stop right after this."""
    with contextlib.suppress(Unknown):
        S3("127.0.0.1", r.drives.servers[0].admin_port, ROOT, timeout=0.3).request("POST", f"/admin/v1/tenants/{LEAVER}/destroy")
    wait_until(lambda: r.drives.admin("tenant", "show", LEAVER)["state"] == "deleting", 2, "the tenant is being deleted")


EARLY = (closed_bill, survival_rule, admin_keys, read_only_tenant)  # before the restart
LATE = (limits, nextcloud, bucket_urls, confirmed_address)
