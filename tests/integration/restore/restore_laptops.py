"""Sync clients meet a disk that is being restored, or was restored. Arguments: the cases to run; by default all.
GABION_BACKUP_SEED chooses the random changes."""

import os
import random
import shutil
import sys

from backed_up_site import AFTER, GOOD, LATER, change, files_of, left_out, run_sites, shuffle
from disaster import stalled
from disk_api import failure
from operator_cli import admin
from outcome import check, check_equal, run_test, wait_until
from protocols import DiskApiProtocol, S3OnDiskProtocol, SwiftProtocol, WebDavProtocol
from server import free_port
from sync_mount import Mounted, need_mounts
from trio import Snapshot

IN_PLACE = ("backup", "restore", "main", "--tenant", "acme", "--bucket", "team", "--in-place", "--yes", "--at")


def check_closed(site, laptop):
    wait_until(lambda: failure(site.disk.call("GET", "nodes")) == (503, "RestoreInProgress"), 30, "the disk is closed")
    for kind in (S3OnDiskProtocol, SwiftProtocol, WebDavProtocol, DiskApiProtocol):
        check_equal(kind(site.server, "acme", site.tenant.root).put("team", "early", b"x").status, 503, f"{kind.__name__} writes")
    check_equal(site.disk.s3.delete("team", "same").status, 503, "a deletion")
    laptop.says("is being restored", "run", "--once", code=9)


def closed_until_complete(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    nodes = {path: entry["id"] for path, entry in site.disk.walk().items()}
    laptop.write({"same": b"unsent"})
    site.destroy_disk()
    refused = admin(site.server, *IN_PLACE, then, "--undelete", "--key", "same", code=2)
    check("--to" in refused.stderr, f"a part of a deleted disk: {refused.stderr}")
    with stalled(next(site.repository.path.glob("packs/*-*/*"))):
        admin(site.server, *IN_PLACE, then, "--undelete")
        check_closed(site, laptop)
        site.server.kill()
    site.server.start()
    admin(site.server, "backup", "restore", "--status", "R-1", "--wait")
    check_equal({event["action"] for event in site.disk.pages("activity", "events", path="")}, {"restored"}, "the activity")
    site.check_settled({**GOOD, "same": b"unsent"}, laptop)
    check_equal({path: entry["id"] for path, entry in site.disk.walk().items()}, nodes, "the node ids")


def cancelling_opens(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    site.disk.put("same", b"other")
    site.disk.must("DELETE", "history", all="true")
    with stalled(min(site.repository.path.glob("packs/*-*/*"), key=lambda pack: pack.stat().st_mtime)):
        admin(site.server, *IN_PLACE, then)
        check_closed(site, laptop)
        admin(site.server, "backup", "restore", "--cancel", "R-1")
        site.check_settled({**GOOD, "same": b"other"}, laptop)
        site.server.kill()
    site.server.start()


def behind_through_two_recoveries(site):
    site.disk.fill(GOOD)
    laptop = site.computer()
    change(site)
    laptop.write({"moved/file": b"unsent"})
    site.recover(site.last_backup())
    site.add_backup()
    site.recover(site.repository)
    site.check_settled({**AFTER, "renamed/file": b"unsent"}, laptop)
    check_equal(left_out(laptop), {}, "what was set aside")


def lost_changes_are_sent_again(site):
    site.disk.fill(GOOD)
    first, second, backup = site.computer(), site.computer(), site.last_backup()
    change(site, first, second)
    site.recover(backup)
    site.disk.put("same", b"written since")
    want = {**AFTER, "docs/deleted": b"wanted", "same": b"written since"}
    site.check_settled(want, first)
    site.disk.put("docs/edited", b"edited again")
    site.disk.delete("new")
    del want["new/deep/file"]
    site.check_settled({**want, "docs/edited": b"edited again"}, second, first)


def left_out_changes_are_set_aside(site):
    site.disk.fill(GOOD)
    plain, down, mount = site.computer(), site.computer("--download-only"), site.computer("--on-demand", make=Mounted)
    then = site.point()
    change(site, plain, down, mount)
    mount.read("docs/edited")
    plain.write({"unsent": b"mine"})
    site.recover(site.repository, "--at", then)
    site.disk.put("same", b"written since")
    want = {**GOOD, "unsent": b"mine", "same": b"written since"}
    site.check_settled(want, plain, down, mount)
    check("new/" not in site.disk.walk(), "a folder that was left out is back")
    check_equal([left_out(each) for each in (plain, down, mount)], [LATER, LATER, {"docs/edited": b"later"}], "what was set aside")
    for computer, path in ((plain, "docs/replaced"), (mount, "docs/edited")):
        computer.says(".gabion/left-out", "run", "--once")
        (computer.folder / ".gabion/left-out" / path).rename(computer.folder / path)
        shutil.rmtree(computer.folder / ".gabion/left-out")
        check("left-out" not in computer.sync(), "the notice outlives the folder")
        want[path] = LATER[path]
    site.check_settled(want, plain, mount)


def folders_that_only_send(site):
    up, adding = site.computer("--upload-only"), site.computer("--add-only")
    up.write({"report": b"good"})
    up.sync()
    then = site.point()
    later = ((up, {"report": b"later", "more/file": b"more"}), (adding, {"scans/1": b"scan"}))
    for computer, files in later:
        computer.write(files)
        computer.sync()
    site.recover(site.repository, "--at", then)
    want = {"report": b"good"}
    for computer, files in later:
        computer.says("gabion-sync include", "run", "--once")
        site.check_settled(want)
        check_equal(files_of(computer.tree()), files, "the folder")
        computer.run("include", *(computer.folder / path.partition("/")[0] for path in files))
        computer.sync()
        want |= files
    site.check_settled(want)


def shared_folder(site):
    site.disk.fill(GOOD)
    bob = site.tenant.user("bob")
    site.disk.share("editor", user="bob", path="docs")
    (share,) = (disk["name"] for disk in bob.disks() if disk["name"].startswith("team--"))
    behind, ahead = (site.computer(disk=share, key=bob.s3.credentials) for _ in range(2))
    site.disk.put("docs/edited", b"better")
    then = site.point()
    change(site, ahead)
    site.recover(site.repository, "--at", then)
    for computer, aside in ((behind, {}), (ahead, {"edited": b"later", "replaced": b"second"})):
        computer.sync()
        check_equal(computer.tree(), {"edited": b"better", "deleted": b"wanted", "replaced": b"first"}, "the shared folder")
        check_equal(left_out(computer), aside, "what was set aside")
    site.check_settled({**GOOD, "docs/edited": b"better"})


def first_recovery_was_too_late(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    change(site, laptop)
    site.recover(site.last_backup())
    site.check_settled(AFTER, laptop)
    site.recover(site.repository, "--at", then)
    site.check_settled(GOOD, laptop)
    check_equal(left_out(laptop), LATER, "what was set aside")


def namesake_came_between(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    change(site, laptop)
    site.destroy_disk()
    site.tenant.api.create("team")
    laptop.says("another one of the same name", "run", "--once", code=9)
    site.destroy_disk()
    site.restore(then, "--undelete")
    site.check_settled(GOOD, laptop)
    check_equal(left_out(laptop), LATER, "what was set aside")


def new_address(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    change(site, laptop)
    site.server.port = free_port()
    site.recover(site.repository, "--at", then)
    laptop.add(f"{site.server.endpoint}/team", site.tenant.root)
    site.check_settled(GOOD, laptop)


def incomplete_restore(site):
    site.disk.fill(GOOD)
    node, stale = site.disk.entry("same")["id"], site.computer()
    intact = {pack.name for pack in site.last_backup().path.glob("packs/*-*/*")}
    site.disk.put("same", b"newest")
    laptop, backup = site.computer(), site.last_backup()
    for pack in backup.path.glob("packs/*-*/*"):
        if pack.name not in intact:
            pack.unlink()
    site.recover(backup, code=10)
    admin(site.server, "backup", "restore", "enable-rules")
    check_closed(site, laptop)
    admin(site.server, "health", "acknowledge", "RESTORE_INCOMPLETE")
    site.check_settled({**GOOD, "same": b"newest"}, laptop)
    check_equal(site.disk.entry("same")["id"], node, "the node id")
    site.recover(backup, code=10)
    stale.sync(code=9)
    shutil.copytree(site.repository.path / "packs", backup.path / "packs", dirs_exist_ok=True)
    backup.restore(site.server, "--yes", "--wait")
    site.check_settled({**GOOD, "same": b"newest"}, stale)


def in_place_after_a_recovery(site):
    site.disk.fill(GOOD)
    early, late, then = site.computer(), site.computer(), site.point()
    site.disk.put("same", b"the backup has this change")
    backup = site.last_backup()
    change(site, early, late)
    site.recover(backup)
    early.sync()
    site.attach(backup)
    site.restore(then)
    site.check_settled(GOOD, late, early)
    check_equal(left_out(late), LATER, "what was set aside")


def in_place_after_a_snapshot(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    site.server.stop()
    snapshot = Snapshot(site.server.drives, site.fresh("snapshot"))
    site.server.start()
    change(site, laptop)
    site.server.kill()
    snapshot.put_back()
    site.server.start()
    site.restore(then)
    site.check_settled(GOOD, laptop)


def older_lost_version_comes_first(site):
    site.disk.put("file", b"1")
    backup = site.last_backup()
    site.disk.put("file", b"2")
    behind = site.computer()
    site.disk.put("file", b"3")
    others = site.computer(), site.computer()
    site.recover(backup)
    site.check_settled({"file": b"3"}, behind, *others)


def random_changes(site):
    rng = random.Random(int(os.environ.get("GABION_BACKUP_SEED", "4")))
    shuffle(site.disk, rng)
    behind = site.computer()
    shuffle(site.disk, rng)
    good, then, backup = files_of(site.disk.contents()), site.point(), site.last_backup()
    shuffle(site.disk, rng)
    first, second, third = site.computer(), site.computer(), site.computer()
    later = files_of(first.tree())
    site.recover(backup, "--at", then)
    site.check_settled(good, first, behind)
    check(set(later.values()) - set(good.values()) <= set(left_out(first).values()), "a later version was not set aside")
    site.recover(backup)
    second.sync()
    merged = files_of(site.disk.contents())
    check(set(later.values()) <= set(merged.values()), "lost work is missing")
    # A deleted folder comes back, and may need its name.
    copies = [path for path in site.disk.walk() if path.rstrip("/").endswith(")")]
    check(not any(path.rpartition(" (conflict")[0] in merged for path in copies), f"a deleted file has its name back: {copies}")
    check(copies or later.items() <= merged.items(), "lost work is not back in its place")
    site.check_settled(merged, third, second)


CASES = (closed_until_complete, cancelling_opens, behind_through_two_recoveries, lost_changes_are_sent_again,
         left_out_changes_are_set_aside, folders_that_only_send, shared_folder, first_recovery_was_too_late,
         namesake_came_between, new_address, incomplete_restore, in_place_after_a_recovery, in_place_after_a_snapshot,
         older_lost_version_comes_first, random_changes)

need_mounts()
run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:]))
