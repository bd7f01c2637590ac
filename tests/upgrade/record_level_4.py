"""What feature level 4 stores, for record_drives.py. Each step takes its Recorder. continue_level_4.py continues this work.

The tenant "studio" has most of it. The steps of earlier levels also store who deleted a file and, on three nodes, the root
credentials of the cluster and the duplicates of the metadata.
"""

import base64
import re
import time
from datetime import datetime, timezone
from pathlib import Path

from console_api import Console
from disk_api import DiskApi, parsed
from drive_set import PASSPHRASE, SECONDS
from link_visitor import new_link
from meddler import Meddler
from outcome import check, check_equal, wait_until
from pictures import png
from record_level_1 import PASSWORD, WAIT, disk_of, set_password
from record_level_2 import problems, signed_in
from tiers import COLD

STUDIO = ("--tenant", "studio")
BRAND = {"name": "Studio 工作室", "logo": "data:image/png;base64," + base64.b64encode(png(width=8, height=8)).decode()}
ROTATED = "rotated"  # the ejected repository, beside the drives
ALARM_DELAY, ALARM_TOKEN = 2, "a-token-for-tests-only"
ORIGIN = "https://app.example.com"
QUOTA = 1000
IN_PARTS = b"sent in parts"


def session_of(console):
    return {"cookie": console.cookie.partition("=")[2], "key": console.key}


def shared_settings(r):
    """Only n1 is configured with it, from its next start on. Later programs run without it, and must take it from the record."""
    if len(r.drives.servers) == 1:
        return
    r.drives.servers[0].environment["GABION_CORS_ORIGINS"] = ORIGIN
    r.send("root", "PUT", "/without-cors")
    for origin, status in [(ORIGIN, 200)] * 3 + [("https://other.example.com", 403)]:  # a replay sends each to another node
        headers = {"origin": origin, "access-control-request-method": "PUT"}
        r.expect("root", "without-cors", "key", status=status, method="OPTIONS", headers=headers, backed_up=False)


def web_settings(r):
    """Both tenants have forbidden to stay signed in, and "studio" allows it again. Ida has a session from before and after."""
    admin = r.drives.admin
    for tenant in ("studio", "strict"):
        r.remember(tenant, admin("tenant", "create", tenant))
        admin("user", "create", "--tenant", tenant, "ida")
        set_password(r.drives.client(r.keys[tenant]), "ida")
    r.live["sessions"] = {"shortened": session_of(signed_in(r.drives, "ida", tenant="studio", stay=True))}
    for tenant, changes in (("strict", []), ("studio", [BRAND | {"stay_signed_in": True}])):
        root = Console(r.drives.servers[0].admin_port)
        root.must("POST", "session", dict(zip(("access_key", "secret_key"), r.keys[tenant])))
        for change in ({"stay_signed_in": False}, *changes):
            root.must("PUT", "organization", change)
    r.live["sessions"]["long"] = session_of(signed_in(r.drives, "ida", tenant="studio", stay=True))


def operator(r):
    for user in ("otto", "nora"):
        r.drives.admin("user", "create", user)
        set_password(r.drives.client(r.keys["root"]), user)
    r.drives.admin("user", "set", "otto", "--operator", "yes")
    r.expect_output("user", "show", "otto")


def upload_link(r):
    """It asks for the sender's name. A visitor holds the ticket of an upload that is not completed."""
    disk = DiskApi(r.drives.client(r.keys["studio"])).create("reception")
    disk.mkdir("inbox")
    visitor = new_link(r.drives.servers[0], disk, "inbox", "upload", ask_name=True)
    r.expect_of("link", None, url=visitor.base, route="info")
    r.expect_of("link", None, status=400, method="PUT", url=visitor.base, route="upload", query={"name": "without a sender"})
    ticket = parsed(visitor.request("POST", "uploads", name="film", size=len(IN_PARTS), sender="Vera", folder="Trip"))["upload"]
    etag = parsed(visitor.request("PUT", "parts", IN_PARTS, upload=ticket, number=1))["etag"]
    r.live["ticket"] = {"url": visitor.base, "upload": ticket, "etag": etag}


def changed_etags(r):
    """A proxy changes the ETags of the remote's blocks for one check. The next check notes the true ones again."""
    reads = []

    def change_etag(exchange):
        status, headers, content = exchange.fetch()
        if re.search(r"^/cold/.*/[0-9a-f]{32}$", exchange.target):
            reads.extend([exchange.target] if exchange.command == "GET" else [])
            headers |= {name: '"new' + value[1:] for name, value in headers.items() if name.lower() == "etag"}
        elif "list-type" in exchange.target:
            content = re.sub(rb"(<ETag>(?:&quot;|\"))", rb"\1new", content)
        exchange.respond(status, headers, content)

    def connect_to(port):
        r.outside.front.target_port = port
        r.outside.remote.restart()  # closes the open connections

    def count_reads():
        reads.clear()
        r.drives.admin("class", "verify", COLD, "--read", "0%")
        return len(reads)

    with Meddler(r.outside.remote.port) as proxy:
        proxy.rule = change_etag
        connect_to(proxy.server_address[1])
        check_equal([count_reads() > 0 for _ in range(2)], [True, False], "whether two checks read blocks with changed ETags")
        proxy.rule = lambda exchange: exchange.hang_up()
    connect_to(r.outside.remote.port)
    r.drives.admin("class", "verify", COLD, "--read", "0%")


def alarms(r):
    """Mail with a password and a private CA, a webhook with a token, and a heartbeat."""
    admin, receivers = r.drives.admin, r.receivers
    receivers.mail.start()
    Path("secret").write_text(ALARM_TOKEN)
    admin("alarm", "delay", f"{ALARM_DELAY}s")
    admin(*receivers.mail.arguments())
    admin("alarm", "webhook", f"{receivers.url}/alarms", "--format", "json", "--secret-file", "secret")
    admin("alarm", "heartbeat", f"{receivers.url}/heartbeat")
    r.expect_output("alarm", "show", volatile=("notes",), backed_up=False)


def contacts(r):
    """Wei has a confirmed address, reads Chinese, and was told of a full quota. Ida has not yet confirmed her address."""
    admin, receivers = r.drives.admin, r.receivers

    def wait_mail(user, count):
        wait_until(lambda: len(receivers.mail_to(user)) == count, SECONDS, f"{user} has {count} messages", step=0.2)
        return receivers.mail_to(user)[-1]

    admin("user", "invite", *STUDIO, "wei", "--email", "wei@firm.test", "--language", "zh-CN")
    token, code = wait_mail("wei", 1).link.split("/")[-2:]
    redeemed = {"token": token, "password": PASSWORD, "mail_code": code}
    Console(r.drives.servers[0].admin_port).must("POST", "password-link/redeem", redeemed)
    console = signed_in(r.drives, "wei", tenant="studio")
    console.must("POST", "contact", {"uploads": False})
    r.expect_of("console", None, backed_up=False, route="contact", **session_of(console))
    r.remember("wei", admin("key", "create", *STUDIO, "wei"))
    admin("quota", "set", *STUDIO, "--user", "wei", "--bytes", str(QUOTA))
    disk_of(r, "wei", "").api.disks()  # creates the home
    disk_of(r, "wei", "home-wei").put("large", bytes(QUOTA - 50))
    wait_mail("wei", 2)
    admin("user", "set", *STUDIO, "ida", "--email", "ida@firm.test")
    r.live["address"] = {"code": wait_mail("ida", 1).link.rpartition("/")[2]}
    r.expect_output("user", "show", *STUDIO, "wei")
    admin("user", "invite", *STUDIO, "late")  # for leave_work, which must not change the recorded count of users


def backups(r):
    """A file is restored by today's path from a repository that is then ejected."""
    admin, disk = r.drives.admin, DiskApi(r.drives.client(r.keys["studio"])).create("renamed")
    disk.put("draft", b"good")
    admin("backup", "add", ROTATED, f"/proc/self/cwd/{ROTATED}", "--passphrase-file", PASSPHRASE, *STUDIO, "--bucket", "renamed")
    admin("backup", "now", ROTATED, WAIT)
    in_place = ("--bucket", "renamed", "--key", "final", "--in-place", "--at", datetime.now(timezone.utc).isoformat())
    disk.move("draft", "final")
    disk.put("final", b"bad")
    admin("backup", "now", ROTATED, WAIT)
    job = admin("backup", "restore", ROTATED, *STUDIO, *in_place, "--yes", WAIT)
    r.expect("studio", "renamed", "final", b"good")
    r.expect_output("backup", "restore", "--status", job["name"], backed_up=False)
    admin("backup", "eject", ROTATED, WAIT)


def leave_work(r):
    """The receivers are down. An invitation, the notice of a share, and the alarm about a pause of the repair wait for them."""
    admin, receivers = r.drives.admin, r.receivers
    receivers.mail.stop()
    receivers.webhook.answer = lambda call: (503, b"")
    admin("user", "invite", *STUDIO, "late", "--email", "late@firm.test")
    disk_of(r, "studio", "reception").share("reader", user="wei")
    admin("repair", "pause")
    time.sleep(4 * ALARM_DELAY)  # nothing shows that a message is queued
    wait_until(lambda: {"MAIL_FAILING", "WEBHOOK_FAILING"} <= problems(r.drives), SECONDS, "the alarms wait", step=0.5)
    admin("repair", "resume")
    check_equal(admin("backup", "status", ROTATED)["state"], "ejected", "the state of the ejected backup")


def check_duplicates(drives):
    for server in drives.servers:
        if len(server.drives) == 1:
            for pattern in ("metadata/state/duplicate/*/*.sst", "metadata/log/*.dup"):
                check(any(server.drives[0].glob(pattern)), f"{server.drives[0]} has no {pattern}")


EARLY = (shared_settings, web_settings, operator)  # before the restart
LATE = (upload_link, changed_etags, alarms, contacts, backups)
