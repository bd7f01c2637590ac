"""What a restore has undone does not return from a synced folder: one that is added again, copied or put back, or that only
sends. Arguments: the cases to run; by default all."""

import shutil
import sys

from backed_up_site import AFTER, GOOD, change, files_of, left_out, run_sites
from disk_api import DiskApi
from outcome import check, check_equal, run_test
from sync_mount import Mounted, need_mounts


def files_that_a_restore_in_place_deletes(site):
    site.disk.fill(GOOD)
    scanner, then = site.computer("--add-only"), site.point()
    scanner.write({"scans/1": b"scan", "sorted": b"deleted by a person"})
    scanner.sync()
    site.disk.delete("sorted")
    site.disk.put("note", b"evil")
    mover = site.computer()
    (mover.folder / "note").rename(mover.folder / "docs/note")
    site.restore(then)
    site.check_settled(GOOD, mover)
    check_equal(left_out(mover), {"docs/note": b"evil"}, "what was set aside")
    said = scanner.sync()
    check("scans/1" in said and "gabion-sync include" in said and "sorted" not in said, said)
    scanner.run("include", scanner.folder / "scans")
    scanner.sync()
    site.check_settled({**GOOD, "scans/1": b"scan"})


def removed_and_added_again(site):
    site.disk.fill(GOOD)
    behind, ahead, sender, then = site.computer(), site.computer(), site.computer("--upload-only"), site.point()
    mount = site.computer("--on-demand", make=Mounted)
    sender.write({"sent": b"later"})
    change(site, ahead, sender, mount)
    mount.tree()
    mount.stop()
    site.recover(site.repository, "--at", then)
    sender.sync()
    disk = f"{site.server.endpoint}/team", site.tenant.root
    for computer in (behind, ahead, sender, mount):
        computer.run("remove", computer.folder)
    behind.add(*disk)
    for computer in (ahead, sender, mount):
        check("must not come back" in computer.add(*disk, code=2), "the refusal")
    site.check_settled(GOOD, behind)
    check_equal(files_of(ahead.tree()), AFTER, "the removed folder")
    (sender.folder / ".gabion/last-sync").unlink()
    sender.add(*disk)
    site.check_settled({**GOOD, "sent": b"later"}, sender)


def shared_again(site):
    site.disk.fill(GOOD)
    bob, then = site.tenant.user("bob"), site.point()

    def share():
        site.disk.share("editor", user="bob", path="docs")
        return next(disk["name"] for disk in DiskApi.of(site.server, bob.s3.credentials).disks() if "--" in disk["name"])

    laptop = site.computer(disk=share(), key=bob.s3.credentials)
    change(site, laptop)
    site.recover(site.repository, "--at", then)
    laptop.run("remove", laptop.folder)
    check("must not come back" in laptop.add(f"{site.server.endpoint}/{share()}", bob.s3.credentials, code=2), "the refusal")


def replace_by_copy(computer, copy=None):
    copy = copy or shutil.copytree(computer.folder, computer.home / "copy")
    shutil.rmtree(computer.folder)
    copy.rename(computer.folder)


def folders_without_merge_bases(site):
    site.disk.fill(GOOD)
    copied, put_back, ignoring, unmarked = (site.computer() for _ in range(4))
    sender = site.computer("--upload-only")
    sender.write({"sent": b"good"})
    sender.sync()
    good, then = {**GOOD, "sent": b"good"}, site.point()
    sender.write({"sent": b"later"})
    site.disk.put("note", b"later")
    for computer in (sender, copied, put_back, ignoring, unmarked):
        computer.sync()
    earlier = shutil.copytree(put_back.folder, put_back.home / "earlier")
    site.recover(site.repository, "--at", then)
    (ignoring.folder / ".gabion/ignore").write_text("note\nsent\n")
    for computer in (put_back, ignoring, sender):
        computer.sync()
    (ignoring.folder / ".gabion/ignore").write_text("")
    for computer, copy in ((copied, None), (sender, None), (put_back, earlier)):
        replace_by_copy(computer, copy)
    sender.says("gabion-sync include", "run", "--once")
    site.check_settled(good, copied, put_back, ignoring)
    for computer in (copied, put_back, ignoring):
        check_equal(left_out(computer), {"note": b"later", "sent": b"later"}, "what was set aside")
    (copied.folder / ".gabion/left-out/note").rename(copied.folder / "note")
    site.check_settled({**good, "note": b"later"}, copied)
    sender.run("include", sender.folder / "sent")
    sender.sync()
    check_equal(site.disk.read("sent"), b"later", "the included file")
    shutil.rmtree(unmarked.folder / ".gabion")
    check("must not come back" in unmarked.add(f"{site.server.endpoint}/team", site.tenant.root, code=2), "the refusal")


def copied_after_a_restore_in_place(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    for path in ("same", "note"):
        site.disk.put(path, b"later")
    laptop.sync()
    site.restore(then)
    replace_by_copy(laptop)
    site.check_settled(GOOD, laptop)


CASES = (files_that_a_restore_in_place_deletes, removed_and_added_again, shared_again, folders_without_merge_bases,
         copied_after_a_restore_in_place)

need_mounts()
run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:], ["--lifecycle-interval", "1"]))
