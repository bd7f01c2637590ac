"""What feature level 2 stores, for record_drives.py. Each step takes its Recorder. continue_level_2.py continues this work.

The disk "office" never changes; the disk "projects" does. The steps of level 1 also store the block index, the authors and folder
times of disks, and the creators of Swift's links and ACL entries.
"""

import base64
import json
import time
import urllib.parse
from pathlib import Path

from console_api import Console
from disk_api import DiskApi, parsed
from disk_tenant import allow, succeeds
from drive_set import PASSPHRASE, REPOSITORY, SECONDS
from outcome import check_equal, wait_until
from outside import LDAP_ADDRESS, start_directory
from record_level_1 import ACME, PASSWORD, SMALL, TINY, WAIT, disk_of, set_password, swift_of
from replication import versioned_bucket
from s3 import Credentials, xml_text
from server import ROOT
from shifted import DAY
from slapd import password_of, user_dn
from swift_api import Account, signature
from tiers import COLD, blocks, restore
from totp import one_time_code

SECOND_PASSPHRASE = "a second passphrase for tests only"
DIRECTORY = ("--tenant", "directory")
APPLICANT = {"secret": "5e" * 32, "device": "tablet"}
SUBSCRIPTION = (
    "<NotificationConfiguration><QueueConfiguration><Id>new</Id><Queue>arn:gabion:sqs::hook:webhook</Queue>"
    "<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>"
)
TRANSITION = (  # only a size filter lets small objects move
    "<LifecycleConfiguration><Rule><ID>cold</ID><Status>Enabled</Status><Filter><ObjectSizeGreaterThan>1</ObjectSizeGreaterThan>"
    f"</Filter><Transition><Date>2020-01-01T00:00:00Z</Date><StorageClass>{COLD}</StorageClass></Transition></Rule>"
    "</LifecycleConfiguration>"
)


def problems(drives):
    return {problem["code"] for problem in json.loads(drives.run("--json", "cluster", "status").stdout)["problems"]}


def add_user(r, name):
    r.drives.admin("user", "create", *ACME, name)
    r.remember(name, r.drives.admin("key", "create", *ACME, name))


def signed_in(drives, user, password=PASSWORD, tenant="acme", **more):
    console = Console(drives.servers[0].admin_port)
    succeeds(console.sign_in(tenant=tenant, user=user, password=password, **more))
    return console


def live_data(r, name, size=SMALL):
    data = r.data(size)
    r.live[name] = {"seed": r.seed, "size": size}
    return data


def merged_ranges(r):
    """Three nodes split a range, which they merge once it is a month old."""
    drives = r.drives
    r.send("root", "PUT", "/merged")
    r.store("root", "merged", "kept/z-before-split", TINY)
    group = drives.admin("range", "split", "--bucket", "merged", "--key", "kept/m", "--yes", WAIT)["group"]
    r.store("root", "merged", "kept/z-after-split", TINY)
    data = live_data(r, "merged")
    r.live["merged"]["group"] = group
    r.put("root", "merged", "live/source", data)
    r.send("root", "PUT", "/merged/kept/a-copy", headers={"x-amz-copy-source": "/merged/live/source"})
    r.expect("root", "merged", "kept/a-copy", data)
    r.expect("root", "merged", query={"list-type": "2", "prefix": "kept/"})


def wait_merged(r):
    drives, group = r.drives, r.live["merged"]["group"]
    wait_until(lambda: not list(Path().glob(f"n*/*/metadata/groups/{group}")), 10 * SECONDS, "the range is merged", step=0.5)
    check_equal([item["group"] for item in drives.admin("range", "ls")["items"]], [0], "the ranges after the merge")


def linked_groups(r):
    """A copy into another range. The split between kept/coded and later keys has left links too."""
    data = live_data(r, "linked")
    r.put("acme", "plain", "live/linked", data)
    r.send("acme", "PUT", "/plain/kept/across", headers={"x-amz-copy-source": "/plain/live/linked"})
    r.expect("acme", "plain", "kept/across", data)


def shared_folders(r):
    api = DiskApi(r.drives.client(r.keys["acme"]))
    for user in ("sam", "olga"):
        add_user(r, user)
    for name in ("office", "projects"):
        api.create(name).share("manager", user="olga")
    office, projects, plan = disk_of(r, "olga", "office"), disk_of(r, "olga", "projects"), r.data(TINY)
    office.must("PUT", "settings", {"title": "Büro 办公室", "min_history_days": 11})
    office.fill({"drafts/": None, "drafts/Plans/": None, "drafts/Plans/plan": plan, "memo": b"memo", "private": b"private"})
    projects.fill({"Site/": None, "Site/old": b"old", "private": b"private"})
    for disk, role, path in ((office, "reader", "drafts/Plans/"), (office, "reader", "memo"), (projects, "editor", "Site/")):
        disk.share(role, user="sam", path=path)
    office.move("drafts/", "final/")
    r.put("olga", "office", "private", b"private")  # the same bytes again
    names = {each["title"]: each["name"] for each in disk_of(r, "sam", "").api.disks() if each.get("shared")}
    r.live["share"] = {"name": names["Site"], "cursor": disk_of(r, "sam", names["Site"]).head()}
    r.expect("sam", names["Plans"], "plan", plan)
    r.expect("sam", names["Plans"], "plan", status=403, method="DELETE")
    r.expect("sam", names["Plans"], query={"list-type": "2"})
    r.expect("sam", names["memo"], "memo", b"memo")
    r.expect("sam", "office", "private", status=403)
    r.expect_of("dav", "sam", plan, disk=names["Plans"], path="plan")
    r.expect_of("disk", "sam", route="disks")

    for disk, path in ((office, "memo"), (projects, "Site/old"), (disk_of(r, "sam", names["Plans"]), "plan")):
        disk.must("PUT", "favorites", path=path)
    r.expect_of("disk", "sam", route=f"{names['Plans']}/favorites")
    for disk in (office, projects):
        disk.must("POST", "approvals", {"approval": "AAAAAAAA"})
    for route in ("members", "settings", "favorites"):
        r.expect_of("disk", "olga", route=f"office/{route}")
    r.expect_of("disk", "olga", route="office/history", query={"path": "private"})
    r.expect_of("disk", "olga", route="office/approvals", backed_up=False)
    r.expect_of("disk", "olga", route="office/activity", query={"path": "final/"}, backed_up=False)
    find = '<propfind xmlns="DAV:"><prop><getlastmodified/></prop></propfind>'
    request = {"method": "PROPFIND", "disk": "office", "path": "final/", "headers": {"depth": "1"}, "body": find}
    r.expect_of("dav", "olga", status=207, backed_up=False, **request)


def links_and_memberships(r):
    """A link stays dead when its creator gets back a role, or returns to a group."""
    admin, office, projects = r.drives.admin, disk_of(r, "olga", "office"), disk_of(r, "olga", "projects")

    def link(who, disk="office"):
        made = disk_of(r, who, disk).must("POST", "links", {"path": "private", "access": "download"})
        return {"url": urllib.parse.urlsplit(made["url"]).path, "id": made["id"]}

    for user in ("direct", "grouped"):
        add_user(r, user)
    admin("group", "create", *ACME, "clerks")
    admin("group", "add", *ACME, "clerks", "grouped")
    office.must("PUT", "link-rules", {"creators": "readers", "max_days": 400, "uploads": False})
    office.share("reader", user="direct")
    office.share("reader", group="clerks")
    for user in ("direct", "grouped"):
        r.expect_of("link", None, status=404, url=link(user)["url"], route="content")
    office.must("DELETE", "members", user="direct")
    office.share("reader", user="direct")
    for verb in ("remove", "add"):
        admin("group", verb, *ACME, "clerks", "grouped")
    for user in ("direct", "grouped"):
        r.expect_of("link", None, b"private", url=link(user)["url"], route="content")
    r.expect_of("disk", "olga", route="office/link-rules")
    r.expect_output("disk", "link", "ls", *ACME, "office", volatile=(".downloads",))
    projects.share("editor", user="direct")
    r.live["link"] = link("direct", "projects")


def key_creator(r):
    """A TempURL has the rights of the user who set its key."""
    add_user(r, "tim")
    denial = allow("s3:GetObject", "signed/denied") | {"Effect": "Deny"}

    def set_policy(*statements):
        text = json.dumps({"Version": "2012-10-17", "Statement": [allow("s3:*", "signed", "signed/*"), *statements]})
        r.drives.admin("policy", "put-inline", *ACME, "own", text, "--user", "tim")

    set_policy()
    account, expires = swift_of(r), int(time.time()) + 365 * DAY
    account.must("PUT", "signed")
    Account.of(r.drives.servers[0], Credentials(*r.keys["tim"])).must("POST", "signed", {"X-Container-Meta-Temp-URL-Key": "tim"})
    set_policy(denial)
    for name, data, status in (("signed/allowed", b"signed", 200), ("signed/denied", None, 401)):
        account.must("PUT", name, body=b"signed")
        query = f"temp_url_sig={signature('tim', 'GET', expires, f'{account.path}/{name}')}&temp_url_expires={expires}"
        r.expect_of("swift", None, data, status, name=name, query=query)


def tiered_objects(r):
    """At the remote, restored for some days, and deleted with its block still there."""
    admin, far = r.drives.admin, r.outside.client()
    succeeds(far.create_bucket("cold"))
    Path("secret").write_text(ROOT.secret_key)
    admin("remote", "add", "far", r.outside.front.endpoint, "--access-key", ROOT.access_key, "--secret-key-file", "secret")
    admin("class", "set", COLD, "--remote", "far/cold/site")
    data = r.data(SMALL)
    for bucket in ("tiered", "recalled"):
        r.send("acme", "PUT", f"/{bucket}")
    for key in ("kept/cold", "kept/restored", "live/deleted"):
        r.put("acme", "tiered", key, data)
    r.put("acme", "recalled", "live/cold", live_data(r, "recalled"))
    for bucket in ("tiered", "recalled"):
        r.document("acme", f"/{bucket}", "lifecycle", TRANSITION)

    def have_moved():
        admin("backup", "now", "main", WAIT)  # blocks stay until the backup has seen the new class
        return admin("class", "show", COLD)["remoteBytes"] == 4 * SMALL

    wait_until(have_moved, 3 * SECONDS, "the objects are at the remote", step=3)
    client = r.drives.client(r.keys["acme"])
    succeeds(restore(client, "tiered", "kept/restored"))
    wait_until(lambda: "false" in client.head("tiered", "kept/restored").headers["x-amz-restore"], SECONDS, "a restore", step=0.3)
    r.send("acme", "DELETE", "/tiered/live/deleted")
    r.live["tier"] = {"blocks": blocks(r.outside.client())}
    check_equal(len(r.live["tier"]["blocks"]), 4, "the blocks at the remote")
    for key in ("kept/cold", "kept/restored"):  # a recovery makes them STANDARD, which Swift does not show
        r.expect("acme", "tiered", key, data, backed_up=False)
        r.expect_of("swift", "acme", data, name=f"tiered/{key}")
    r.expect("acme", "tiered", "kept/cold", data[100:200], 206, headers={"range": "bytes=100-199"}, backed_up=False)
    r.expect("acme", "tiered", query={"list-type": "2", "prefix": "kept/"}, backed_up=False)


def sign_ins(r):
    """An invitation, recovery codes of which one is used, and two sessions of which one has ended."""
    r.live["invitation"] = {"token": r.drives.run("user", "invite", *ACME, "invited").stdout.strip().rpartition("/")[2]}
    r.drives.admin("user", "invite", *ACME, "mia")  # with the right to add a second factor
    for user in ("mia", "olga"):
        set_password(r.drives.client(r.keys["acme"]), user)
    for status in (200, 401):
        console = signed_in(r.drives, "olga")
        session = {"cookie": console.cookie.partition("=")[2], "key": console.key}
        r.expect_of("console", None, status=status, backed_up=False, route="sessions", **session)
    succeeds(console.send("DELETE", "session"))

    console = signed_in(r.drives, "mia")
    made = succeeds(console.iam("CreateVirtualMFADevice", Path="/mia/", VirtualMFADeviceName="phone")).body
    seed, step = base64.b32decode(base64.b64decode(xml_text(made, "Base32StringSeed"))), int(time.time()) // 30
    codes = {f"AuthenticationCode{n + 1}": one_time_code(seed, step + n) for n in (0, 1)}
    succeeds(console.iam("EnableMFADevice", UserName="mia", SerialNumber=xml_text(made, "SerialNumber"), **codes))
    used, unused, *_ = console.must("POST", "recovery-codes", {})["codes"]
    signed_in(r.drives, "mia", code=used)
    r.live["recovery"] = {"used": used, "unused": unused}


def directory_users(r):
    """Lena is in the directory, and Leo was disabled after leaving it."""
    ldap, admin = start_directory("lena", "leo"), r.drives.admin
    admin("tenant", "create", "directory")
    admin("ldap", "set", *DIRECTORY, *ldap.settings("staff", url="ldap://%s:%d" % LDAP_ADDRESS))
    for user in ("lena", "leo"):
        signed_in(r.drives, user, password_of(user), "directory")
    ldap.delete(user_dn("leo"))
    admin("ldap", "sync", *DIRECTORY, "--yes")
    ldap.stop()
    r.expect_output("ldap", "show", *DIRECTORY, volatile=("problem",))
    r.expect_output("user", "show", *DIRECTORY, "lena")
    r.live["directory"] = {}


def edges_and_events(r):
    """The webhook rejects all messages, so one event waits and health reports it."""
    r.send("acme", "PUT", "/events")
    r.put("acme", "events", "before", b"before the subscription")
    r.document("acme", "/events", "notification", SUBSCRIPTION)
    r.put("acme", "events", "waiting", b"waiting")
    r.expect("acme", "events", query={"notification": ""})
    places = ("--address", "127.113.1.0/24", "--origin", r.drives.front.endpoint)
    r.drives.admin("edge", "add", "branch", *ACME, "--bucket", "events", "--keep", "3d", *places)
    r.expect_output("edge", "ls", backed_up=False)


def newer_backups(r):
    """A second passphrase, a repository under Object Lock at the remote, and the restore of one key from an attached one."""
    admin, passphrase = r.drives.admin, ("--passphrase-file", PASSPHRASE)
    Path("secret").write_text(SECOND_PASSPHRASE)
    admin("backup", "passphrase", "main", "--passphrase-file", "secret", "--add")
    versioned_bucket(r.outside.client(), "vault", lock=True)
    admin("backup", "add", "vault", "far/vault", *passphrase, "--lock", "30d", *ACME, "--bucket", "events")
    admin("backup", "now", "vault", WAIT)
    admin("backup", "attach", "attached", f"/proc/self/cwd/{REPOSITORY}", *passphrase)
    admin("backup", "restore", "attached", *ACME, "--bucket", "events", "--key", "before", "--to", "one", "--at", "latest", WAIT)
    r.expect("acme", "one", query={"list-type": "2"})
    r.expect_output("backup", "restore", "--status", "R-3", backed_up=False)
    admin("backup", "now", "main", WAIT)


def leave_work(r):
    """A device is approved, but has not fetched its key."""
    wait_until(lambda: "EVENTS_FAILING" in problems(r.drives), SECONDS, "the failing webhook is reported", step=0.5)
    pending = parsed(disk_of(r, "mirror", "").api.request("POST", "login", APPLICANT, signed=False))
    approval = {"digest": pending["url"].split("/")[-2], "code": pending["code"], "name": "tablet"}
    signed_in(r.drives, "ann").must("POST", "devices/approve", approval)


EARLY = (shared_folders, tiered_objects)  # before the restart
LATE = (edges_and_events, linked_groups, links_and_memberships, key_creator, sign_ins)
