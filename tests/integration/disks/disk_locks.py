"""A WebDAV lock binds every protocol, and no edit disappears under its holder's save."""

import re
import sys

from disk_api import failure, put_operation
from disk_dav import Dav
from disk_tenant import Tenant, succeeds
from outcome import check, check_equal, run_test
from server import Server
from swift_api import Account
from sync_client import run_scenes

PATH = "a/b/budget.xlsx"


def editor(scene, name):
    name = f"{name}-{scene.disk.name}"
    api = scene.tenant.user(name)
    scene.disk.share("editor", user=name)
    return api.disk(scene.disk.name), Dav(api.s3, scene.disk.name)


def every_protocol(scene):
    disk, (ann, _), (_, bob) = scene.disk, editor(scene, "ann"), editor(scene, "bob")
    disk.fill({PATH: b"base", "other": b"other", "x": b"x", "y": b"y"})
    token = bob.lock(PATH)
    s3, name, file = disk.s3, disk.name, disk.entry(PATH)
    refused = [s3.put(name, PATH, b"x"), s3.copy(name, PATH, name, "other"), s3.multipart(name, PATH, [b"x"]),
               s3.delete(name, PATH), s3.request("DELETE", f"/{name}/{PATH}", [("versionId", file["revision"])])]
    check_equal({failure(response) for response in refused}, {(423, "FileLocked")}, "the S3 requests")
    check(b"bob-every-protocol has this file open" in refused[0].body, "the refusal names the holder")
    swift = Account.of(scene.server, scene.tenant.root)
    check_equal(swift.request("PUT", f"{name}/{PATH}", body=b"x").status, 423, "a Swift upload")
    check_equal(swift.request("POST", f"{name}/{PATH}", headers={"x-delete-after": "1"}).status, 423, "a Swift expiry time")
    batch = s3.delete_many(name, ["x", PATH, "y"]).body
    check_equal(re.findall(rb"<Error><Key>(.*?)</Key>", batch), [PATH.encode()], "the refused keys of a batch")
    top, other = disk.entry("a")["id"], disk.entry("other")["id"]
    for operation in (put_operation(b"x", path=PATH), {"op": "move", "node": file["id"], "path": "z"},
                      {"op": "move", "node": top, "path": "z"}, {"op": "move", "node": other, "path": PATH, "replace": "*"},
                      {"op": "delete", "node": top, "recursive": True}):
        check_equal(ann.attempt(if_revision="*", **operation), "FileLocked", f"{operation}")
    ann.put(PATH + ".txt", b"beside")
    for data in (b"first save", b"second save"):
        succeeds(bob.request("PUT", PATH, {"if": token}, data))
    check_equal(set(disk.contents().values()), {None, b"other", b"beside", b"second save"}, "the files")

    listed = [(lock["path"], lock["holder"], lock["mine"]) for lock in ann.must("GET", "locks")["locks"]]
    check_equal(listed, [(PATH, "bob-every-protocol", False)], "the locks")
    check_equal(ann.call("DELETE", "locks", path=PATH).status, 403, "an editor removes another's lock")
    disk.must("DELETE", "locks", path=PATH)
    ann.put(PATH, b"Ann's")
    check_equal(bob.request("PUT", PATH, {"if": token}, b"late").status, 412, "a save after a manager has removed the lock")


def folders_and_shares(scene):
    disk, dav = scene.disk, Dav(scene.disk.s3, scene.disk.name)
    disk.fill({PATH: b"base", "a/private": b"x"})
    guest = scene.tenant.user("guest")
    disk.share("editor", user="guest", path="a/b")
    (share,) = [guest.disk(each["name"]) for each in guest.disks() if each.get("shared")]
    for path, seen in (("a/private", []), (PATH, [("budget.xlsx", "root")]), ("a/", [("", None)])):
        dav.lock(path)
        check_equal([(lock["path"], lock.get("holder")) for lock in share.must("GET", "locks")["locks"]], seen, "a share's locks")
        check_equal(share.s3.put(share.name, "budget.xlsx", b"x").status, 423 if seen else 200, f"a write under a lock of {path}")
        disk.must("DELETE", "locks", path=path)
    check_equal(guest.disk(disk.name).call("GET", "locks").status, 403, "the locks of the whole disk")


def unseen_edits(scene):
    """Shared locks let another's write in."""
    disk, (_, ann), (_, bob) = scene.disk, editor(scene, "ann"), editor(scene, "bob")
    for way in ("put", "rename", "delete"):
        path = f"{way}/text.odt"
        disk.put(path, b"base")
        ann_token, bob_token = ({"if": each.lock(path, "shared")} for each in (ann, bob))
        succeeds(ann.request("PUT", path, ann_token, b"Ann's"))
        if way == "rename":
            succeeds(bob.request("PUT", "temporary", body=b"Bob's"))
            succeeds(bob.request("MOVE", "temporary", bob_token | {"destination": bob.root + path}))
        if way == "delete":
            succeeds(bob.request("DELETE", path, bob_token))
        succeeds(bob.request("PUT", path, {} if way == "delete" else bob_token, b"Bob's again"))
        found = [(re.sub(r" 2[-\d .]+\)", ")", name), data) for name, data in sorted(disk.contents(way).items())]
        check_equal(found, [(f"{way}/text (conflict).odt", b"Ann's"), (path, b"Bob's again")], f"the files after a save by {way}")


def save_by_rename_under_shared_locks(scene):
    disk, (_, ann), (_, bob) = scene.disk, editor(scene, "ann"), editor(scene, "bob")
    disk.put("text", b"base")
    _, token = (each.lock("text", "shared") for each in (ann, bob))
    succeeds(bob.request("PUT", "new.tmp", body=b"Bob's"))
    succeeds(bob.request("MOVE", "text", {"if": token, "destination": bob.root + "old.tmp"}))
    check_equal(ann.request("PUT", "text", body=b"Ann's").status, 423, "a write in the middle of the save")
    succeeds(bob.request("MOVE", "new.tmp", {"destination": bob.root + "text"}))
    check_equal(disk.contents(), {"text": b"Bob's", "old.tmp": b"base"}, "the files")


def saves_that_end_the_lock(scene):
    disk, (_, bob) = scene.disk, editor(scene, "bob")
    for way in "MOVE", "DELETE":
        path = f"{way}/doc"
        disk.put(path, b"base")
        aside = {"destination": f"{bob.root}{path}.tmp"}
        succeeds(bob.request(way, path, aside | {"if": bob.lock(path)}))
        check_equal(disk.s3.put(disk.name, path, b"between").status, 423 if way == "MOVE" else 200, "a write during the save")
        succeeds(bob.request("PUT", path, body=b"first"))
        disk.put(path, b"afterwards")
        for text in b"second", b"third":
            succeeds(bob.request(way, path, aside))
            succeeds(bob.request("PUT", path, body=text))
        copies = sorted(data for name, data in disk.contents(way).items() if "conflict" in name)
        check_equal(copies, [b"afterwards"] if way == "MOVE" else [b"afterwards", b"between"], f"the copies after saves by {way}")


def synced_folder(scene):
    disk, (_, bob) = scene.disk, editor(scene, "bob")
    disk.fill({PATH: b"base", "only read": b"base"})
    laptop = scene.computer("laptop")
    laptop.sync()
    token = bob.lock(PATH)
    bob.lock("only read")
    laptop.write({PATH: b"Ann's", "only read": b"Ann's too"})
    check("bob-synced-folder has this file open" in laptop.sync(code=tuple(range(1, 9))), "the client says why the edit waits")
    succeeds(bob.request("PUT", PATH, {"if": token}, b"Bob's"))
    disk.must("DELETE", "locks", path="only read")
    laptop.sync()
    check_equal(set(disk.contents().values()), {None, b"Ann's", b"Bob's", b"Ann's too"}, "the edits")
    check_equal(laptop.tree(), disk.contents(), "the synced folder")
    for command in (["status"], ["why", str(laptop.folder / PATH)]):
        laptop.says(f"bob-synced-folder has {PATH} open.", *command)


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_scenes(directory, Tenant(server, "acme"), [every_protocol, folders_and_shares, unseen_edits, synced_folder,
                                                       saves_that_end_the_lock, save_by_rename_under_shared_locks], sys.argv[1:])


if __name__ == "__main__":
    run_test(body)
