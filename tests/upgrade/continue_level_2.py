"""Continues, with the program under test, what record_level_2.py left unfinished or changeable on a drive set."""

from console_api import Console
from continue_level_1 import content
from disk_api import DiskApi, parsed
from disk_tenant import succeeds
from drive_set import SECONDS
from outcome import check, check_equal, wait_until
from outside import start_directory
from payload import stream
from record_level_1 import ACME, PASSWORD, SMALL, WAIT
from record_level_2 import APPLICANT, DIRECTORY, problems, signed_in
from slapd import password_of
from swift_api import send
from tiers import COLD, blocks


def disk_of(drives, manifest, who, name):
    return DiskApi(drives.client(manifest["keys"][who])).disk(name)


def fetch_device_key(drives, manifest):
    """Comes first, because an approval lasts only minutes."""
    key = parsed(DiskApi(drives.client(manifest["keys"]["acme"])).request("POST", "login", APPLICANT, signed=False))
    check("access_key" in key, f"the approved device gets no key: {key}")
    drives.admin("disk", "device", "revoke", *ACME, key["access_key"])


def use_share(drives, manifest):
    recorded = manifest["live"]["share"]
    disk, share = disk_of(drives, manifest, "olga", "projects"), disk_of(drives, manifest, "sam", recorded["name"])
    disk.mkdir("moved")
    disk.move("Site/", "moved/Site/")
    share.put("new", b"new")
    check_equal(share.contents(), {"old": b"old", "new": b"new"}, "the shared folder after a move")
    check_equal([change["name"] for change in share.changes(recorded["cursor"])[0]], ["new"], "the share's feed")
    disk.must("PUT", "favorites", path="private")
    check_equal({entry["path"] for entry in disk.must("GET", "favorites")["entries"]}, {"moved/Site/old", "private"}, "favorites")
    disk.must("POST", "approvals", {"approval": "BBBBBBBB"})
    check_equal(sorted(disk.must("GET", "approvals")["approvals"]), ["AAAAAAAA", "BBBBBBBB"], "the approved deletions")


def end_link(drives, manifest):
    link, disk = manifest["live"]["link"], disk_of(drives, manifest, "olga", "projects")
    shown = disk_of(drives, manifest, "direct", "projects").must("GET", "link", id=link["id"])
    check(shown.get("url", "").endswith(link["url"]), f"the link's URL is not shown again: {shown}")
    succeeds(send(drives.servers[0], "GET", f"{link['url']}/content"))
    disk.must("DELETE", "members", user="direct")
    disk.share("editor", user="direct")
    wait_until(lambda: send(drives.servers[0], "GET", f"{link['url']}/content").status == 404, SECONDS, "the link ends", step=0.2)


def sign_in(drives, manifest):
    console, live = Console(drives.servers[-1].admin_port), manifest["live"]
    console.must("POST", "password-link/redeem", {"token": live["invitation"]["token"], "password": PASSWORD})
    codes = [live["recovery"][name] for name in ("used", "unused", "unused")]
    statuses = [console.sign_in(tenant="acme", user="mia", password=PASSWORD, code=code).status for code in codes]
    check_equal(statuses, [403, 200, 403], "sign-ins with a used recovery code, and twice with an unused one")


def use_directory(drives):
    """Needs the sealed password, the users' external ids, and the mark that the directory disabled Leo."""

    def states():
        return {user["name"]: user["state"] for user in drives.admin("user", "ls", *DIRECTORY)["items"]}

    check_equal(states(), {"lena": "enabled", "leo": "disabled"}, "the directory's users")
    ldap = start_directory("lena", "leo")
    drives.admin("ldap", "sync", *DIRECTORY, "--yes")
    check_equal(states(), {"lena": "enabled", "leo": "enabled"}, "the directory's users after one has returned")
    signed_in(drives, "leo", password_of("leo"), "directory")
    ldap.stop()


def use_tier(drives, manifest, outside):
    """The remote's token is still accepted, so objects move in both directions."""
    client, new = drives.client(manifest["keys"]["acme"]), stream(3, SMALL)
    succeeds(client.request("DELETE", "/recalled", [("lifecycle", "")]))
    drives.admin("class", "recall", COLD, *ACME, "--bucket", "recalled")
    client.close()
    check_equal(succeeds(client.head("recalled", "live/cold")).headers.get("x-amz-storage-class"), None, "a recalled class")
    succeeds(client.put("tiered", "live/new", new))

    def has_moved():
        drives.admin("backup", "now", "main", WAIT)  # blocks stay until the backup has seen the new class
        return drives.admin("class", "show", COLD)["remoteBytes"] == 2 * SMALL

    wait_until(has_moved, 3 * SECONDS, "a new object is at the remote", step=1)
    check(set(manifest["live"]["tier"]["blocks"]) < set(blocks(outside.client())), "a block was erased before --keep-deleted")
    drives.admin("class", "verify", COLD, "--read", "100%")
    return {("tiered", "live/new"): new, ("recalled", "live/cold"): content(manifest, "recalled")}


def after_finish(drives, manifest, outside):
    """Returns what must be readable from now on, by bucket and key."""
    client = drives.client(manifest["keys"]["acme"])
    succeeds(client.put("events", "new", b"new"))
    succeeds(client.delete("plain", "live/linked"))  # its copy in another range is among the recorded answers
    for step in (use_share, end_link, sign_in):
        step(drives, manifest)
    if "directory" in manifest["live"]:
        use_directory(drives)
    written = use_tier(drives, manifest, outside)
    wait_until(lambda: "new" in outside.webhook.keys, SECONDS, "a new event is delivered", step=0.2)
    check_equal(outside.webhook.keys, {"waiting", "new"}, "the keys of the delivered events")
    wait_until(lambda: "EVENTS_FAILING" not in problems(drives), SECONDS, "the recorded alarm ends", step=0.5)
    return written | {("projects", "moved/Site/new"): b"new"}


def split_merged_range(drives, manifest):
    group = drives.admin("range", "split", "--bucket", "merged", "--key", "kept/m", "--yes", WAIT)["group"]
    check(group > manifest["live"]["merged"]["group"], f"the number {group} of the merged group is used again")
    client = drives.client(manifest["keys"]["root"])
    succeeds(client.copy("merged", "live/copy", "merged", "live/source"))
    succeeds(client.delete("merged", "live/source"))
    for key in ("kept/a-copy", "live/copy"):
        check_equal(client.get("merged", key).body, content(manifest, "merged"), f"{key} after the merged range was split")


def check_backups(drives, manifest, outside):
    """The locked repository is continued with locks, and the attached one is still readable."""
    drives.admin("backup", "now", "vault", WAIT)
    drives.admin("backup", "verify", "vault", "--read", "100%", WAIT)
    far = outside.client()
    modes = {far.head("vault", key).headers.get("x-amz-object-lock-mode") for key in far.list("vault") if "packs/" in key}
    check_equal(modes, {"COMPLIANCE"}, "the locks of the repository's packs")
    for name in ("vault", "attached"):
        drives.admin("backup", "restore", name, *ACME, "--bucket", "events", "--to", f"from-{name}", "--at", "latest", WAIT)
        keys = drives.client(manifest["keys"]["acme"]).list(f"from-{name}")
        check_equal(sorted(keys), ["before", "new", "waiting"], f"the keys that were restored from {name}")


def after_restart(drives, manifest, outside):
    """What changes the recorded answers, and so comes after their last comparison."""
    if "merged" in manifest["live"]:
        split_merged_range(drives, manifest)
    check_backups(drives, manifest, outside)
    check("127.113.0.254" in drives.run("edge", "set", "branch", "--size", "2GiB").stdout, "a changed edge has lost its origin")
    signed_in(drives, "invited")
