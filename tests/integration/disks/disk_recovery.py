"""Nothing on a disk is lost within its retention: trash, history and rewind, whichever protocol did the damage. After the
retention, lifecycle rules erase it and cursors expire."""

import shutil
import subprocess
import time
from datetime import datetime, timedelta, timezone

from disk_api import failure
from disk_dav import Dav
from disk_replica import Replica
from disk_schema import CheckedApi
from disk_tenant import Tenant, run_cases, succeeds
from outcome import check, check_equal, run_test, wait_until
from s3 import object_path
from server import ROOT, Server, pause
from shifted import DAY, ShiftedClient, shifted_environment
from swift_api import Account

DAY_SECONDS = 1
PROJECT = {
    "project/": None,
    "project/empty/": None,
    "project/src/": None,
    "project/src/empty too/": None,
    "project/src/main.c": b"int main;" * 2000,
    "project/README": b"read me",
}


def trashed(disk):
    return sorted(entry["path"] for entry in disk.trash())


def ids(disk):
    return {path: entry["id"] for path, entry in disk.walk().items()}


def old_bytes(disk, path):
    """The content of each version, the newest first; None for a deletion."""

    def read(version):
        return succeeds(disk.s3.request("GET", object_path(disk.name, path), [("versionId", version["revision"])])).body

    return [None if version.get("deleted") else read(version) for version in disk.history(path)]


def every_protocol(tenant, disk):
    swift, dav = Account.of(tenant.server, tenant.root), Dav(disk.s3, disk.name)
    protocols = {
        "api": (disk.put, disk.delete),
        "dav": (lambda path, data: dav.request("PUT", path, body=data), lambda path: dav.request("DELETE", path)),
        "s3": (lambda path, data: disk.s3.put(disk.name, path, data), lambda path: disk.s3.delete(disk.name, path)),
        "s3 batch": (disk.put, lambda path: disk.s3.delete_many(disk.name, [path])),
        "swift": (
            lambda path, data: swift.must("PUT", f"{disk.name}/{path}", body=data),
            lambda path: swift.must("DELETE", f"{disk.name}/{path}"),
        ),
    }
    disk.fill({name: b"first" for name in protocols})
    before = ids(disk)
    for name, (write, delete) in protocols.items():
        write(name, name.encode())
        delete(name)
        check_equal(old_bytes(disk, name), [None, name.encode(), b"first"], f"the history after {name}")
    check_equal((disk.walk(), trashed(disk)), ({}, list(protocols)), "the disk and its trash")
    for entry in disk.trash():
        check_equal((entry["id"], entry["size"]), (before[entry["path"]], len(entry["path"])), "an entry of the trash")
        disk.do("restore", path=entry["path"])
    check_equal(disk.contents(), {name: name.encode() for name in protocols}, "the restored files")
    check_equal((ids(disk), trashed(disk)), (before, []), "the ids and the trash after restoring")


def folder_as_one_item(_tenant, disk):
    disk.fill({**PROJECT, "project/src/earlier": b"deleted before"})
    disk.delete("project/src/earlier")
    replica, before = Replica(disk), ids(disk)
    for delete in (disk.delete, lambda path: succeeds(Dav(disk.s3, disk.name).request("DELETE", path))):
        delete("project/")
        check_equal((disk.walk(), trashed(disk)), ({}, ["project/", "project/src/earlier"]), "the disk and its trash")
        disk.do("restore", path="project/")
        check_equal((disk.contents(), ids(disk)), (PROJECT, before), "the restored folder")
        check_equal(trashed(disk), ["project/src/earlier"], "the trash after restoring")
        replica.catch_up(disk)
    disk.delete("project")
    disk.do("restore", path="project/src/earlier")
    check_equal(list(disk.walk()), ["project/", "project/src/", "project/src/earlier"], "a file restored into deleted folders")
    check_equal(disk.attempt("restore", path="never/there"), "NoSuchKey", "restoring what never existed")
    replica.catch_up(disk)


def folder_deleted_file_by_file(_tenant, disk):
    disk.fill({**PROJECT, "project/apart": b"deleted on its own"})
    disk.delete("project/apart")
    before, top = ids(disk), disk.entry("project")
    for wrong in ("", "ab", "xy" * 16):
        operation = {"op": "delete", "node": top["id"], "if_revision": "*", "deletion": wrong}
        refused = disk.call("POST", "operations", {"operations": [operation]})
        check_equal(failure(refused), (400, "InvalidArgument"), f"the deletion {wrong!r}")
    for _, entry in sorted(disk.walk().items(), reverse=True):
        disk.do("delete", node=entry["id"], if_revision=entry["revision"], deletion="5a" * 16)
    check_equal(trashed(disk), ["project/", "project/apart"], "the trash")
    disk.do("restore", path="project/", deletion="5a" * 16)
    check_equal((disk.contents(), ids(disk)), (PROJECT, before), "the restored folder")


def erases_one_item(_tenant, disk):
    earlier = {"project/src/earlier": b"file", "project/old/": None, "project/old/a": b"in a folder"}
    disk.fill({**PROJECT, **earlier})
    for path in ("project/src/earlier", "project/old/", "project/"):
        disk.delete(path)
    disk.must("DELETE", "trash", path="project/")
    check_equal(trashed(disk), ["project/old/", "project/src/earlier"], "the trash after one of its items was erased")
    for path in trashed(disk):
        disk.do("restore", path=path)
    check_equal(disk.contents(), {"project/": None, "project/src/": None, **earlier}, "the other items")


def name_reused(_tenant, disk):
    disk.fill({**PROJECT, "file": b"old", "other/": None, "other/x": b"x"})
    replica = Replica(disk)
    disk.delete("file")
    disk.mkdir("file")
    check_equal(disk.attempt("restore", path="file"), "NameTaken", "restoring a file whose name a folder has")
    disk.move("file/", "folder")
    disk.do("restore", path="file")
    disk.delete("file")
    disk.put("file", b"new")
    check_equal((old_bytes(disk, "file")[-1], trashed(disk)), (b"old", ["file"]), "a deleted file under a new one")
    disk.must("DELETE", "trash", path="file")
    disk.delete("project")
    disk.move("other", "project")
    check_equal(disk.contents("project/"), {"project/x": b"x"}, "a folder that took a deleted one's name")
    (aside,) = trashed(disk)
    disk.do("restore", path=aside)
    expected = {aside + path.removeprefix("project/"): data for path, data in PROJECT.items() if path != "project/"}
    check_equal(disk.contents(aside), expected, "the folder that was put aside")
    replica.catch_up(disk)


def history_across_moves(_tenant, disk):
    first = disk.put("a/f", b"one")
    disk.put("a/f", b"two")
    disk.move("a/f", "a/g")
    disk.move("a", "b")
    disk.put("b/g", b"three")
    check_equal(old_bytes(disk, "b/g"), [b"three", b"two", b"one"], "the history after two moves")
    check_equal(trashed(disk), [], "the trash after moves")
    disk.do("revert", node=first["node"], revision=first["revision"], if_revision="*")
    check_equal(old_bytes(disk, "b/g"), [b"one", b"three", b"two", b"one"], "the history after reverting")
    disk.put("b/g.tmp", b"saved")  # as editors save
    disk.move("b/g.tmp", "b/g", replace="*")
    check_equal(disk.entry("b/g")["id"], first["node"], "the id after saving through a temporary file")
    check_equal(old_bytes(disk, "b/g")[:5], [b"saved", b"one", b"three", b"two", b"one"], "the history after that")


def stolen_device(tenant, disk):
    """An editor can overwrite and delete, but not erase."""
    thief = tenant.user("editor").disk(disk.name)
    disk.share("editor", user="editor")
    disk.fill(PROJECT)
    cursor, path = disk.head(), "project/README"
    thief.put(path, b"encrypted")
    thief.delete("project")
    attempts = [
        thief.call("DELETE", "trash", all="true"),
        thief.call("DELETE", "trash", path=path),
        thief.call("PUT", "settings", {"history_days": 1}),
        thief.call("PUT", "members", {"user": "editor", "role": "manager"}),
        thief.s3.request("DELETE", f"/{disk.name}", [("lifecycle", "")]),
        thief.s3.request("DELETE", f"/{disk.name}"),
    ]
    for version in disk.history(path):
        attempts.append(thief.s3.request("DELETE", object_path(disk.name, path), [("versionId", version["revision"])]))
    check_equal({failure(response) for response in attempts}, {(403, "AccessDenied")}, "an editor's attempts to erase")
    rewind(thief, cursor=cursor)
    check_equal(disk.contents(), PROJECT, "the disk after the editor rewound it")
    disk.delete("project")
    check(disk.must("DELETE", "trash", path="project/")["erased"] >= 3, "a manager erased too little")
    check_equal((trashed(disk), disk.call("GET", "history", path=path).status), ([], 404), "what a manager erased")


def rewind(disk, **fields):
    report = disk.must("POST", "rewind", fields)
    check_equal((report["failed"], report["failures"]), (0, []), "the failures of a rewind")
    return report


def check_rewind(disk, damage):
    """Previews the rewind, carries it out, and undoes it."""
    good, good_ids, replica = disk.contents(), ids(disk), Replica(disk)
    moment = replica.cursor
    damage()
    bad, cursor = disk.contents(), disk.head()
    check(bad != good, "the damage changed nothing")
    preview = rewind(disk, cursor=moment, preview=True)
    check_equal(disk.changes(cursor)[0], [], "the changes of a preview")
    done = rewind(disk, cursor=moment)
    check_equal((done["changes"], done["total"]), (preview["changes"], len(done["changes"])), "the rewind against its preview")
    check_equal(disk.contents(), good, "the disk after the rewind")
    check_equal(rewind(disk, cursor=moment, preview=True)["changes"], [], "what a second rewind would do")
    same_ids = ids(disk) == good_ids
    rewind(disk, cursor=done["undo"])
    check_equal(disk.contents(), bad, "the disk after undoing the rewind")
    rewind(disk, cursor=moment)
    check_equal(disk.contents(), good, "the disk after rewinding again")
    replica.catch_up(disk)
    return same_ids


def ransomware(_tenant, disk):
    files = {f"project/src/{number}.doc": b"%d" % number * 3000 for number in range(6)}
    disk.fill({**PROJECT, **files})

    def damage():
        for number, path in enumerate(files):
            if number % 3 == 0:
                disk.put(path, b"encrypted")
                disk.move(path, path + ".locked")
            elif number % 3 == 1:
                disk.move(path, path + ".locked")
                succeeds(disk.s3.put(disk.name, path + ".locked", b"encrypted"))
            else:
                succeeds(disk.s3.put(disk.name, path + ".locked", b"encrypted"))
                succeeds(disk.s3.delete(disk.name, path))
        disk.delete("project/empty")
        disk.move("project/src", "pay/us")
        disk.put("pay/README", b"ransom note")

    check(check_rewind(disk, damage), "the rewind changed ids")


def swaps(_tenant, disk):
    disk.fill({"a": b"a", "b": b"b", "x/": None, "x/1": b"1", "y/": None, "y/2": b"2", "file": b"f", "folder/": None})

    def damage():
        for one, other in (("a", "b"), ("x", "y"), ("file", "folder")):
            for source, target in ((one, "tmp"), (other, one), ("tmp", other)):
                disk.move(source, target)

    check(check_rewind(disk, damage), "the rewind changed ids")


def inversion(_tenant, disk):
    disk.fill({"outer/": None, "outer/inner/": None, "outer/o": b"o", "outer/inner/i": b"i"})

    def damage():
        disk.move("outer/inner", "inner")
        disk.move("outer", "inner/inner")
        disk.move("inner", "outer")

    check(check_rewind(disk, damage), "the rewind changed ids")


def replaced(_tenant, disk):
    disk.fill({**PROJECT, "a": b"a", "b": b"b", "c": b"c", "d": b"d", "e/": None, "e/f": b"f"})

    def damage():
        disk.move("a", "b", replace="*")
        disk.delete("c")
        disk.put("c", b"another c")
        disk.delete("d")
        disk.put("d/below", b"a folder now")
        disk.delete("project")
        disk.move("e", "project")

    check_rewind(disk, damage)


def one_folder(_tenant, disk):
    disk.fill({"in/": None, "in/edited": b"1", "in/leaves": b"2", "out/": None, "out/edited": b"3"})
    pause(0.05)
    moment = datetime.now(timezone(timedelta(hours=5, minutes=30))).isoformat()
    pause(0.05)
    for path in ("in/edited", "out/edited", "in/added", "out/added"):
        disk.put(path, b"later")
    disk.move("in/leaves", "out/leaves")
    changes = rewind(disk, path="in", time=moment)["changes"]
    expected = [("delete", "in/added"), ("move", "in/leaves"), ("revert", "in/edited")]
    check_equal(sorted((change["action"], change["path"]) for change in changes), expected, "the changes")
    check_equal(disk.contents("in/"), {"in/edited": b"1", "in/leaves": b"2"}, "the folder")
    check_equal(disk.contents("out/"), {"out/added": b"later", "out/edited": b"later"}, "what is outside of it")
    check_equal(disk.read("in/edited"), old_bytes(disk, "in/edited")[-1], "the first version")
    check(b"later" in old_bytes(disk, "in/edited") and "in/added" in trashed(disk), "the rewind erased what it replaced")
    for fields in ({"time": "yesterday"}, {"time": moment, "cursor": disk.head()}):
        check_equal(failure(disk.call("POST", "rewind", fields)), (400, "InvalidArgument"), f"a rewind with {fields}")


def retention(aged, days):
    """The files of `aged` are older than its retention, which must count from when they were replaced or deleted."""
    began = time.monotonic()
    aged.move("old source", "old target", replace="*")
    aged.delete("project")
    aged.put("edited", b"new")

    def kept():
        return [len(aged.history("old target")) > 1, bool(aged.trash()), len(aged.history("edited")) > 1]

    wait_until(lambda: not all(kept()), 60, "something expires", step=0.1)
    check(time.monotonic() - began >= days * DAY_SECONDS, f"of the replaced, deleted and edited files only {kept()} are kept")
    wait_until(lambda: not any(kept()), 60, "everything expires", step=0.1)
    check_equal(aged.contents(), {"edited": b"new", "old target": b"source", "stays/": None, "stays/f": b"f"}, "the live files")
    check_equal(aged.attempt("restore", path="project/"), "NoSuchKey", "restoring what has expired")


def expired_cursors(tenant):
    busy, idle = tenant.api.create("busy"), tenant.api.create("idle")
    early = busy.head()
    moment = datetime.now(timezone.utc).isoformat()
    for disk in (busy, idle):
        disk.put("file", b"x")
    cursors = {disk.name: disk.head() for disk in (busy, idle)}

    def after(days):
        tenant.server.stop()
        tenant.server.environment.update(shifted_environment(days * DAY))
        tenant.server.start()
        operator = ShiftedClient("127.0.0.1", tenant.server.admin_port, ROOT, days * DAY)
        check(operator.request("POST", "/admin/v1/clock/accept").ok, "the later time was not accepted")
        return CheckedApi(ShiftedClient("127.0.0.1", tenant.server.port, tenant.root, days * DAY))

    busy = after(80).disk("busy")
    busy.put("later", b"x")
    pause(1.5)  # the journal is trimmed once a second
    check_equal(len(busy.changes(early)[0]), 2, "the changes of 80 days")
    api = after(100)
    busy, idle = api.disk("busy"), api.disk("idle")
    wait_until(lambda: not busy.call("GET", "changes", cursor=early).ok, 60, "the oldest cursor expires", step=0.1)
    check_equal(failure(busy.call("GET", "changes", cursor=early, wait=50)), (410, "CursorExpired"), "an expired cursor")
    for fields in ({"cursor": early}, {"time": moment}):
        check_equal(failure(busy.call("POST", "rewind", fields)), (410, "CursorExpired"), f"a rewind to {fields}")
    check_equal([node["name"] for node in busy.changes(cursors["busy"])[0]], ["later"], "a cursor that missed nothing")
    check_equal(idle.changes(cursors["idle"])[0], [], "the cursor of an idle disk")


def restored_snapshot(tenant):
    """The restored server uses the same sequences again."""
    server, disk = tenant.server, tenant.api.create("snapshot")
    drive, snapshot = server.drives[0], server.directory / "snapshot"

    def while_stopped(action):
        server.stop()
        action()
        server.start()
        disk.s3.close()

    def write(count):
        """The cursor after each write."""
        return [disk.put("file", b"x") and disk.head() for _ in range(count)]

    (kept,) = write(1)
    while_stopped(lambda: subprocess.run(["cp", "-a", drive, snapshot], check=True))
    lost = write(20)
    while_stopped(lambda: (shutil.rmtree(drive), snapshot.rename(drive)))
    write(60)
    check_equal(len(disk.changes(kept)[0]), 60, "the changes since a cursor that the snapshot has")
    # The first one shows the rollback. The holder of any other may have made changes that are lost.
    for cursor in (*lost, kept):
        check_equal(failure(disk.call("GET", "changes", cursor=cursor)), (410, "ForeignCursor"), "a cursor from before")


CASES = [every_protocol, folder_as_one_item, erases_one_item, folder_deleted_file_by_file, name_reused, history_across_moves, stolen_device]
REWINDS = [ransomware, swaps, inversion, replaced, one_folder]


def body(directory):
    arguments = ["--lifecycle-day", str(DAY_SECONDS), "--lifecycle-interval", "1"]
    with Server(directory / "short-days", drives=1, arguments=arguments) as short_days:
        days = 3
        aged = Tenant(short_days, "acme").api.create("aged", history_days=days)
        aged.fill({**PROJECT, "old source": b"source", "edited": b"old", "stays/": None, "stays/f": b"f"})
        aged.put("old target", b"target")
        filled = time.monotonic()
        with Server(directory / "server", drives=1, arguments=["--gc-grace", "1"]) as server:
            tenant = Tenant(server, "acme")
            run_cases(tenant, CASES + REWINDS)
            restored_snapshot(tenant)
            expired_cursors(tenant)
        pause(max(0, filled + (days + 2) * DAY_SECONDS - time.monotonic()))
        aged.s3.close()
        retention(aged, days)


if __name__ == "__main__":
    run_test(body)
