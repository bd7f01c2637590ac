"""The tree that Nextcloud's apps see, and the ways in which they would lose data against a careless server."""

import collections
import json
import threading
import time

import swift_api
from company import deny
from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import Tenant, run_cases, succeeds
from nextcloud_api import ANDROID, IOS, App, entries
from outcome import check, check_equal, run_test, wait_until
from s3 import Unknown
from server import Server
from tenancy import Admin

PAGE = 10_000


def join(tenant, disk, role="editor"):
    """The app of a new user who is a member of the disk, and that user's home."""
    api = tenant.user(disk.name)
    if role:
        disk.share(role, user=disk.name)
    (home,) = [each["name"] for each in api.disks() if each["home"]]
    return App(api.s3, disk.name), api.disk(home)


def set_policy(tenant, user, *statements):
    tenant.iam("PutUserPolicy", UserName=user, PolicyName="test", PolicyDocument=json.dumps({"Statement": statements}))


def walk(app, folder=""):
    """What a sync finds: the properties of all entries by path."""
    listed = app.list(folder)
    found = dict(listed)
    for path, properties in listed.items():
        if path != folder and path.endswith("/"):
            below = walk(app, path)
            check_equal(below[path]["d:getetag"], properties["d:getetag"], f"the ETag of {path} in its own listing")
            found.update(below)
    check_equal(app.entry(folder)["d:getetag"], listed[folder]["d:getetag"], f"the ETag of {folder!r} at Depth 0")
    return found


def rights(properties):
    """Without the right to make links."""
    return properties["oc:permissions"].replace("R", "")


def folder_tags(app):
    return {path: each["d:getetag"] for path, each in walk(app).items() if path.endswith("/") or not path}


def tags(tenant, disk):
    disk.fill({"a/b/c/file": b"1", "a/b/c/stays": b"1", "a/b/empty/": None, "a/other/file": b"1", "z/file": b"1"})
    app, _ = join(tenant, disk)
    swift, dav = swift_api.Account.of(tenant.server, tenant.root), Dav(disk.s3, disk.name)
    above = {"", "tags/", "tags/a/", "tags/a/b/", "tags/a/b/c/"}
    cursor, seen = disk.head(), folder_tags(app)
    fingerprint = app.entry("")["oc:data-fingerprint"]
    changes = {
        "S3": (lambda: succeeds(disk.s3.put(disk.name, "a/b/c/file", b"2")), above),
        "Swift": (lambda: swift.must("PUT", f"{disk.name}/a/b/c/file", body=b"3"), above),
        "WebDAV": (lambda: succeeds(dav.request("PUT", "a/b/c/file", body=b"4")), above),
        "a deletion": (lambda: succeeds(disk.s3.delete(disk.name, "a/b/c/file")), above),
        "the trash": (lambda: disk.do("restore", path="a/b/c/file"), above),
        "a move": (lambda: disk.move("a/b/c/file", "z/moved"), above | {"tags/z/"}),
        "a rewind": (lambda: disk.must("POST", "rewind", {"cursor": cursor}), above | {"tags/z/"}),
        "a folder's move": (lambda: disk.move("a/b/empty", "z/empty"), above - {"tags/a/b/c/"} | {"tags/z/", "tags/z/empty/"}),
        "a new role": (lambda: disk.share("reader", user=disk.name), None),
        "a new policy": (lambda: set_policy(tenant, disk.name, deny("s3:GetObject", "tags/z/*")), None),
    }
    for name, (change, expected) in changes.items():
        change()
        before, seen = seen, folder_tags(app)
        changed = {path for path in seen if seen[path] != before.get(path)}
        check_equal(changed, expected or set(seen), f"the folders that changed by {name}")
    check_equal(folder_tags(app), seen, "the ETags without a change")
    check_equal(app.entry("")["oc:data-fingerprint"], fingerprint, "the fingerprint after a rewind")


def expiry(tenant, disk):
    disk.fill({"a/b/old": b"1", "a/b/stays": b"1"})
    app, _ = join(tenant, disk)
    before = folder_tags(app)
    rule = "<Rule><Status>Enabled</Status><Filter><Prefix>a/b/old</Prefix></Filter><Expiration><Days>1</Days></Expiration></Rule>"
    body = f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>".encode()
    succeeds(disk.s3.request("PUT", f"/{disk.name}", [("lifecycle", "")], body=body))
    wait_until(lambda: "expiry/a/b/old" not in app.list("expiry/a/b/"), 60, "the rule deletes the file")
    check_equal([path for path, tag in folder_tags(app).items() if tag == before[path]], [], "the folders with their old ETag")


def ids(tenant, disk):
    app, _ = join(tenant, disk)
    folder = succeeds(app.request("MKCOL", "ids/dir")).headers["oc-fileid"]
    put = succeeds(app.request("PUT", "ids/dir/file", {"x-oc-mtime": "1500000000"}, b"first"))
    first = app.entry("ids/dir/file")
    check_equal((first["oc:id"], first["d:getetag"]), (put.headers["oc-fileid"], put.headers["etag"]), "the listed file")
    check_equal(first["d:getlastmodified"], "Fri, 14 Jul 2017 02:40:00 GMT", "its time")
    check_equal(first["oc:checksums"], app.request("GET", "ids/dir/file").headers["oc-checksum"], "its checksum")
    check(0 < int(first["oc:fileid"]) < 2**63, f"the numeric id {first}")
    check_equal(app.move("ids/dir/file", "ids/dir/renamed").status, 201, "a rename")
    check_equal(app.move("ids/dir", "ids/moved").headers["oc-fileid"], folder, "the id of a moved folder")
    check_equal(app.entry("ids/moved/renamed"), first, "the file after two moves")
    succeeds(disk.s3.put(disk.name, "moved/renamed", b"second"))
    check_equal(app.entry("ids/moved/renamed")["oc:id"], first["oc:id"], "the id after an overwrite")
    link = app.entry("ids/moved/renamed", ["oc:privatelink"])["oc:privatelink"]
    console = app.send("GET", "/_nc/", {"user-agent": "Firefox"}).headers["location"]
    nodes = [disk.entry(path)["id"] for path in ("moved", "moved/renamed")]
    check_equal(link, f"{console}#/disks/ids?&folder={nodes[0]}&preview={nodes[1]}", "its address in the web application")
    disk.share("editor", user=disk.name, path="moved")
    everything = [each["oc:id"] for each in walk(app).values()]
    check_equal((len(everything), len(set(everything))), (6, 6), "the ids of a folder that is seen twice")


def mounts(tenant, disk):
    disk.fill({"Plans/a": b"a", "notes.txt": b"n"})
    app, home = join(tenant, disk)
    other = tenant.api.create("other")
    other.fill({"Plans/b": b"b", "notes.txt": b"o"})
    disk.must("PUT", "settings", {"title": "R&D: 研发"})
    other.share("reader", user=disk.name, path="Plans")
    other.share("editor", user=disk.name, path="notes.txt")
    # Before a listing, as when another node has made that.
    check_equal(app.request("GET", "Plans/b").body, b"b", "a file in a new share")
    root = app.list()
    check_equal({path: rights(each) for path, each in root.items()},
                {"": "GCK", "R&D_ 研发/": "SGDNVCK", "Plans/": "SGDNV", "notes.txt": "SGDNVW"}, "the root")
    check_equal(rights(app.entry("Plans/b")), "G", "the rights to a reader's file")
    check_equal(app.request("PUT", "Plans/c", body=b"c").status, 403, "a reader's upload")
    succeeds(app.request("PUT", "notes.txt", {"if-match": root["notes.txt"]["d:getetag"]}, b"edited"))
    check_equal(other.read("notes.txt"), b"edited", "a shared file")

    before = (disk.contents(), other.contents())
    for name in ("R&D_ 研发", "Plans", "notes.txt"):
        check_equal((app.request("DELETE", name).status, app.move(name, "renamed").status), (204, 201), f"the desktop at {name}")
        for phone in (App(app.s3, app.user, ANDROID), App(app.s3, app.user, IOS)):
            check_equal((phone.request("DELETE", name).status, phone.move(name, "renamed").status), (403, 403), "a phone")
    check_equal((disk.contents(), other.contents(), home.contents()), (*before, {}), "the disks afterwards")

    mounted = {root[path]["oc:id"] for path in root if path}
    home.fill({"Plans/mine": b"m", "notes.txt": b"mine"})
    disk.must("PUT", "settings", {"title": "plans"})
    clashing = walk(app)
    check_equal({each["oc:id"] for each in clashing.values()} & mounted, mounted, "the mounts after their names were taken")
    files = {path: app.request("GET", path).body for path in clashing if path and not path.endswith("/")}
    check_equal(sorted(files.values()), [b"a", b"b", b"edited", b"m", b"mine", b"n"], f"the files {files}")
    check_equal((files["Plans/mine"], files["notes.txt"], files["plans (mounts)/Plans/a"]), (b"m", b"mine", b"a"), "their names")
    check_equal(app.propfind("R&D_ 研发").status, 404, "a former title")
    check_equal(clashing[""]["oc:data-fingerprint"], root[""]["oc:data-fingerprint"], "the fingerprint")
    check(clashing[""]["d:getetag"] != root[""]["d:getetag"], "the root has its old ETag")
    disk.must("PUT", "settings", {"title": "Photos"})
    check("Photos (mounts)/" in app.list(), "a team disk has the name of the phones' upload folder")


def refusals(tenant, disk):
    disk.fill({"open/a": b"a", "secret/b": b"b", "fixed/c": b"c"})
    app, _ = join(tenant, disk)
    set_policy(tenant, disk.name, deny(["s3:PutObject", "s3:DeleteObject"], "refusals/fixed/*"),
               deny("s3:ListBucket", disk.name, Condition={"StringLike": {"s3:prefix": "secret/*"}}))
    check_equal({path: rights(each) for path, each in app.list("refusals/").items()},
                {"refusals/": "SGDNVCK", "refusals/open/": "GDNVCK", "refusals/secret/": "GDNVCK", "refusals/fixed/": "G"},
                "a listing with folders that policies protect")
    check_equal([app.propfind(f"refusals/{name}").status for name in ("secret", "gone")], [403, 404], "two subfolders")
    check_equal(app.request("DELETE", "refusals/fixed/c").status, 403, "a denied deletion")
    Dav(disk.s3, disk.name).lock("open/a")
    check_equal(app.request("DELETE", "refusals/open/a").status, 423, "the deletion of a locked file")
    check_equal(app.request("PUT", "refusals/f-chunking-1-2-0", {"oc-chunked": "1"}, b"x").status, 400, "the oldest chunks")
    check_equal(App(app.s3, app.user, password=app.password + "x").propfind().status, 401, "a wrong password")

    set_policy(tenant, disk.name, deny("s3:ListBucket", "home-*"))
    check_equal(app.propfind().status, 403, "the root without the home")
    set_policy(tenant, disk.name, deny("s3:PutObject", "none/*"))

    tenant.admin("quota", "set", "--bucket", disk.name, "--bytes", "1000")
    quota = ("d:quota-used-bytes", "d:quota-available-bytes")
    wait_until(lambda: app.entry("refusals", quota) == dict(zip(quota, ("3", "997"), strict=True)), 30, "the quota is shown")
    check_equal(app.request("PUT", "refusals/large", body=bytes(2000)).status, 507, "an upload beyond the quota")

    def audited():
        records = map(json.loads, Admin(tenant.server).run("audit", "export").splitlines())
        return any((each.get("type"), each.get("key"), each.get("status")) == ("webdav", "fixed/c", 403) for each in records)
    wait_until(audited, 30, "the denied deletion is audited", step=0.3)


def namesakes(tenant, disk):
    disk.fill({"a": b"theirs", "b": b"b", "dir/seen": b"s"})
    app, _ = join(tenant, disk)
    check_equal(app.request("PUT", "namesakes/a", body=b"mine").status, 412, "the desktop's new file")
    check_equal(app.request("PUT", "namesakes/a", {"if-match": '"older"'}, b"mine").status, 412, "its edit of an older version")
    check_equal(app.move("namesakes/b", "namesakes/a").status, 412, "its move")
    check_equal(disk.read("a"), b"theirs", "the file afterwards")
    phone = App(app.s3, app.user, ANDROID)
    check_equal(phone.request("PUT", "namesakes/a", body=b"phone").status, 204, "a phone's upload")
    check_equal(phone.move("namesakes/b", "namesakes/a", {"overwrite": "T"}).status, 204, "a phone's move")
    check_equal(sorted(each["size"] for each in disk.history("a")), [1, 5, 6], "the history")

    disk.put("dir/unseen", b"u")
    succeeds(app.request("DELETE", "namesakes/dir"))
    disk.do("restore", path="dir/")
    check_equal(disk.contents("dir/"), {"dir/seen": b"s", "dir/unseen": b"u"}, "a deleted folder, from the trash")


def durable(tenant, disk):
    app, _ = join(tenant, disk)
    succeeds(App(app.s3, app.user, ANDROID).request("PUT", "durable/photo", body=b"the only copy"))
    before = walk(app)
    tenant.server.kill()
    tenant.server.start()
    for client in (app.s3, disk.s3):
        client.close()
    check_equal((walk(app), app.request("GET", "durable/photo").body), (before, b"the only copy"), "the tree after a crash")


def renames(tenant, disk):
    """A file goes back and forth between the first and the last page of a listing."""
    disk.fill({"big/" + name: b"" for name in ["a", *(f"m{number}" for number in range(PAGE + 50))]})
    app, _ = join(tenant, disk)
    done, moves = threading.Event(), []

    def rename():
        own = DiskApi.of(tenant.server, tenant.root).disk(disk.name)
        names = ["big/a", "big/z"]
        while not done.is_set():
            moves.append(own.move(*names))
            names.reverse()

    def listing():
        try:
            listed = entries(app.propfind("renames/big/", names=["oc:id"]), app.files)
        except Unknown:
            return "cut off"
        check_equal((len(listed), len({each["oc:id"] for each in listed.values()})), (PAGE + 52,) * 2, "the entries")
        return "complete"

    thread = threading.Thread(target=rename)
    thread.start()
    results = collections.Counter()
    try:
        deadline = time.monotonic() + 120
        while results["cut off"] < 5 and time.monotonic() < deadline:
            results[listing()] += 1
    finally:
        done.set()
        thread.join()
    check_equal(results["cut off"], 5, f"the listings that met a rename, of {results}")
    check_equal(listing(), "complete", "the listing afterwards")


def homeless(tenant, disk):
    disk.fill({"a": b"a"})
    app = App(disk.s3, "root")
    root = app.list()
    check_equal((rights(root[""]), "homeless/" in root), ("G", True), "the root of a caller without a home")
    check_equal([path for path in root if path.startswith("home-")], [], "the homes of others")
    check_equal([app.request(method, "new").status for method in ("PUT", "MKCOL", "GET", "DELETE")], [403, 403, 404, 404],
                "requests in that root")
    check_equal(app.request("GET", "homeless/a").body, b"a", "a file in a disk")


def body(directory):
    with Server(directory, drives=1, arguments=["--lifecycle-day", "1", "--lifecycle-interval", "1"]) as server:
        early = App(server.s3(), "ann", password="gabion-app-KEY-secret").propfind()
        check_equal(early.status, 503, "an app at a server that has yet to be recovered")
        run_cases(Tenant(server, "acme"), [tags, expiry, ids, mounts, refusals, namesakes, durable, renames, homeless])


if __name__ == "__main__":
    run_test(body)
