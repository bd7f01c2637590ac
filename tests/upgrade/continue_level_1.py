"""Continues, with the program under test, what record_level_1.py left unfinished or changeable on a drive set."""

from console_api import Console
from disk_api import DiskApi, digest
from disk_dav import Dav
from disk_tenant import succeeds
from drive_set import SECONDS
from nextcloud_api import App
from outcome import check, check_equal, wait_until
from payload import stream
from record_level_1 import ACME, PASSWORD, SMALL, WAIT
from swift_api import send

TEAM_FOLDERS = ("", "team/", "team/implied/", "team/implied/deep/", "team/papers/", "team/empty/")


def content(manifest, name):
    return stream(manifest["live"][name]["seed"], manifest["live"][name]["size"])


def check_replicated(drives, manifest, key, data):
    drives.admin("replication", "status", *ACME, "original", WAIT)
    check_equal(drives.client(manifest["keys"]["mirror"]).get("replica", key).body, data, f"the replica of {key}")


def before_finish(drives, manifest):
    """Background work does not wait for `upgrade finish`."""
    client = drives.client(manifest["keys"]["acme"])
    wait_until(lambda: client.get("live", "expired").status == 404, SECONDS, "the expired object is deleted", step=0.2)
    check_replicated(drives, manifest, "live/last-write", content(manifest, "unsent"))
    drives.admin("backup", "now", "main", WAIT)


def use_disk(drives, manifest):
    server, live, client = drives.servers[-1], manifest["live"], drives.client(manifest["keys"]["ann"])
    disk, deleted = DiskApi(client).disk("work"), content(manifest, "deleted")
    succeeds(Console(server.admin_port).sign_in(tenant="acme", user="ann", password=PASSWORD))
    cursor = disk.head()

    disk.move("reports/", "newer-reports/")
    (entry,) = [each for each in disk.trash() if each["id"] == live["deleted"]["node"]]
    disk.do("restore", path=entry["path"], deletion=entry["deletion"])
    disk.move(disk.must("GET", "node", node=entry["id"])["path"], "older-reports/")
    disk.move("newer-reports/", "reports/")

    statuses = [send(server, "PUT", f"{live['inbox']['url']}/upload?name={name}", body=b"more").status for name in ("2", "3")]
    check_equal(statuses, [201, 403], "two uploads through a link that has room for one")

    dav, token = Dav(client, "work"), live["lock"]["token"]
    check_equal(dav.request("PUT", "live", body=b"changed").status, 423, "a write without the lock's token")
    succeeds(dav.request("PUT", "live", {"if": f"({token})"}, b"changed"))
    succeeds(dav.request("UNLOCK", "live", {"lock-token": token}))

    note = succeeds(client.get("home-ann", "note")).body
    disk.must("POST", "instant", {"path": "instant", "size": len(note), "digest": digest(note)})
    check("instant" in [change["name"] for change in disk.changes(cursor)[0]], "the feed lacks the last change")
    files = {"older-reports/old": deleted, "inbox/first": b"first", "inbox/2": b"more", "live": b"changed", "instant": note}
    return {("work", path): data for path, data in files.items()}


def after_finish(drives, manifest):
    """Returns what must be readable from now on, by bucket and key."""
    client, new = drives.client(manifest["keys"]["acme"]), stream(2, SMALL)
    succeeds(client.put("original", "live/new", new))
    check_replicated(drives, manifest, "live/new", new)
    succeeds(drives.client(manifest["keys"]["mirror"]).put("imported", "live/new", new))
    drives.admin("import", "finish", "mirror", "--yes", WAIT)
    log = succeeds(client.get("compressed", "kept/log")).body
    succeeds(client.put("compressed", "live/log", log))
    succeeds(client.copy("plain", "live/log", "compressed", "kept/log"))
    written = {("original", "live/last-write"): content(manifest, "unsent"), ("imported", "live/new"): new}
    return written | {("compressed", "live/log"): log, ("plain", "live/log"): log} | use_disk(drives, manifest)


def check_backup(drives, manifest, written):
    """The release's repository, which this program has continued, is sound and has the old and the new objects."""
    client = drives.client(manifest["keys"]["acme"])
    drives.admin("backup", "now", "main", WAIT)
    drives.admin("backup", "verify", "main", "--read", "100%", WAIT)
    status = drives.admin("backup", "status", "main")
    check_equal((status["state"], status["keep"]), ("current", "7d,4w"), "the backup's state and retention")
    spans = [(span["tenant"], span["bucket"]) for span in drives.admin("backup", "points", "main")["items"]]
    check(len(spans) == len(set(spans)), f"the backup of a bucket has a gap: {spans}")
    for bucket in ("original", "work"):
        drives.admin("backup", "restore", "main", *ACME, "--bucket", bucket, "--to", f"{bucket}-copy", "--at", "latest", WAIT)
        keys = client.list(bucket)
        check({key for name, key in written if name == bucket} < set(keys), f"{bucket} lacks old or new objects: {keys}")
        for key in keys:
            check_equal(client.get(f"{bucket}-copy", key).body, succeeds(client.get(bucket, key)).body, f"the restored {key}")


def check_folder_etags(drives, manifest):
    """Nextcloud's apps see a change in a disk whose folders may have no stamps."""
    client = drives.client(manifest["keys"]["ann"])
    app = App(client, "ann")
    before = [app.entry(path) for path in TEAM_FOLDERS]
    check_equal(len({each["oc:id"] for each in before}), len(TEAM_FOLDERS), "the number of distinct ids of the folders")
    succeeds(client.put("team", "implied/deep/new", b"new"))
    changed = [path for path, old in zip(TEAM_FOLDERS, before, strict=True) if app.entry(path)["d:getetag"] != old["d:getetag"]]
    check_equal(changed, list(TEAM_FOLDERS[:4]), "the folders with a new ETag")


def end_links_without_membership(drives, manifest):
    """At level 1, a disk stored no link rules, and a link neither its token nor its creator's membership."""
    disk, ann = (DiskApi(drives.client(manifest["keys"][who])).disk("team") for who in ("acme", "ann"))
    rules = {"creators": "readers", "code_required": False, "max_days": None, "uploads": True, "may_create": True}
    check_equal(ann.must("GET", "link-rules"), rules, "the link rules of a disk that has stored none")

    def links():
        return {link["id"]: link for link in disk.pages("links", "links")}

    def served():
        requests = [entry["request"] for entry in manifest["requests"] if entry["request"].get("protocol") == "link"]
        urls = {request["url"] for request in requests}
        return sum(send(drives.servers[0], "GET", f"{url}/info").status != 404 for url in urls)

    live = {number: link["creator"] for number, link in links().items() if "dead" not in link}
    check_equal(set(live.values()), {"root", "ann", "rita"}, "the creators of the working links")
    for number, creator in live.items():
        if creator == "ann":
            check_equal(ann.must("GET", "link", id=number).get("url"), None, "the URL of a link without a stored token")
    count = served()
    disk.share("editor", user="ann")
    check_equal(([number for number in live if "dead" in links()[number]], served()), ([], count), "links after a change of role")
    disk.must("DELETE", "members", user="ann")
    disk.share("manager", user="ann")
    for verb in ("remove", "add"):
        drives.admin("group", verb, *ACME, "viewers", "rita")
    wait_until(lambda: served() == 1, SECONDS, "only the root user's link is served", step=0.2)
    deaths = {(creator, links()[number].get("dead")) for number, creator in live.items()}
    check_equal(deaths, {("root", None), ("ann", "creator_removed"), ("rita", "creator_removed")}, "the links after the return")


def after_restart(drives, manifest, written):
    """What changes the recorded answers, and so comes after their last comparison."""
    check_backup(drives, manifest, written)
    check_folder_etags(drives, manifest)
    if manifest["level"] == 1:
        end_links_without_membership(drives, manifest)
