"""A plain folder becomes an on-demand one and back, and what `remove` says and advises. Arguments choose cases."""

import os

from disk_tenant import succeeds
from outcome import check, check_equal, wait_until
from sync_client import SECONDS, check_same_tree, run_cases
from sync_mount import MIB, Mounted, is_mounted, mounted, need_mounts, with_small_drive

NAMES = ("mine", "theirs", "saved", "deleted here", "deleted there", "a/b/moved", "a/b/unread", "old/x")
FILM, SECRET = os.urandom(2 * MIB), {"secret": b"secret"}


def plain(scene, laptop=None):
    if not laptop:
        scene.computers.append(laptop := Mounted(scene.directory / "laptop"))
    laptop.add(scene.url, scene.tenant.root)
    laptop.sync()
    return laptop


def fill(disk):
    disk.fill({"a/": None, "a/b/": None, "old/": None, "empty/": None} | {name: name.encode() for name in NAMES})
    succeeds(disk.s3.put(disk.name, "film", FILM))  # without a digest


def convert_amid_changes(scene, laptop, flag, deletes=True):
    disk, folder, wanted = scene.disk, laptop.folder, scene.disk.contents()
    node = disk.entry("a/b/moved")["id"]
    laptop.run("pause")
    laptop.write({"mine": b"new", "draft": b"new", ".gabion/ignore": b"secret\n", "script": b"new"} | SECRET)
    (folder / "script").chmod(0o500)
    for source, target in (("draft", "saved"), ("a/b/moved", "moved"), ("old", "renamed")):
        (folder / source).rename(folder / target)
    (folder / "deleted here").unlink()
    disk.put("theirs", b"new")
    if deletes:
        disk.delete("deleted there")
        del wanted["deleted there"]
    cursor = disk.head()
    laptop.add(scene.url, scene.tenant.root, flag)
    laptop.run("resume")
    laptop.sync()
    del wanted["deleted here"], wanted["old/"]
    added = {"moved": wanted.pop("a/b/moved"), "renamed/": None, "renamed/x": wanted.pop("old/x")}
    wanted |= added | dict.fromkeys(("mine", "theirs", "saved", "script"), b"new")
    check_equal(is_mounted(folder), flag == "--on-demand", "whether it is mounted")
    check_same_tree(disk.contents(), wanted, "the disk")
    check_same_tree(laptop.tree(), wanted | SECRET, "the folder")
    check_equal({change["name"] for change in disk.changes(cursor)[0]},
                {"mine", "saved", "script", "moved", "renamed", "deleted here"}, "the changes on the disk")
    check_equal((disk.entry("moved")["id"], (folder / "script").stat().st_mode & 0o777), (node, 0o500), "a node and a mode")
    return wanted


def to_on_demand(scene):
    fill(scene.disk)
    laptop = plain(scene).start()
    wanted = convert_amid_changes(scene, laptop, "--on-demand")
    check(laptop.status()["received_bytes"] < MIB, "files were downloaded again")
    laptop.says("Kept 4 files", "free", laptop.folder, code=1)  # the rules, the secret, and two in the local trash
    check_same_tree(laptop.tree(), wanted | SECRET, "the folder after an eviction")


def to_plain(scene):
    fill(scene.disk)
    laptop = mounted(scene)
    for name in ("film", "theirs", "deleted there"):
        laptop.read(name)
    convert_amid_changes(scene, laptop, "--plain")
    check(laptop.status()["received_bytes"] < len(FILM) + MIB, "files were downloaded again")
    check_equal(list(laptop.state.rglob("tree.db")), [], "what is left of the cache")


def state_on_another_drive(scene):
    fill(scene.disk)
    if laptop := with_small_drive(scene, 200):
        wanted = convert_amid_changes(scene, plain(scene, laptop).start(), "--on-demand", deletes=False)
        laptop.add(scene.url, scene.tenant.root, "--plain")
        laptop.sync()
        check_equal((laptop.tree() == wanted | SECRET, scene.disk.contents() == wanted), (True, True), "both sides agree")


def refusals(scene):
    fill(scene.disk)
    laptop, key, cursor = plain(scene), scene.tenant.root, scene.disk.head()
    (laptop.folder / "old/link").symlink_to("x")
    check("old/link" in laptop.add(scene.url, key, "--on-demand", code=1), "the link is not named")
    (laptop.folder / "old/link").unlink()
    with open(laptop.folder / "theirs", "ab"):
        check("is writing" in laptop.add(scene.url, key, "--on-demand", code=1), "the open file is not named")
    laptop.sync()
    check_same_tree(laptop.tree(), scene.disk.contents(), "the folder after refusals")
    laptop.add(scene.url, key, "--on-demand")
    laptop.write({"stray": b"written while nothing was mounted"})
    check("not empty" in laptop.add(scene.url, key, "--plain", code=1), "files in the mount point are not reported")
    (laptop.folder / "stray").unlink()
    laptop.mount().sync()
    check_equal(scene.disk.changes(cursor)[0], [], "the changes on the disk")


def killed_halfway(scene):
    scene.disk.fill({f"{number:03}/file": b"%d" % number for number in range(150)})
    laptop, key, wanted, cursor = plain(scene), scene.tenant.root, scene.disk.contents(), scene.disk.head()
    folder, state = laptop.folder, next(laptop.state.rglob("state.db")).parent
    laptop.write({"unsent": b"unsent"})
    moments = [("--on-demand", lambda: any(state.glob("files/2?"))),
               ("--on-demand", lambda: not (folder / "001/file").exists()),
               ("--plain", (folder / ".gabion/converted/001").exists), ("--plain", (folder / "001").exists)]
    for flag, has_come in moments:
        other = "--plain" if flag == "--on-demand" else "--on-demand"
        for afterwards in (flag, other):
            laptop.add(scene.url, key, other)
            with laptop.spawn("add", folder, scene.url, flag) as command:
                wait_until(lambda: has_come() or command.poll() is not None, SECONDS, "the moment", 0.0002)
                command.kill()
            laptop.add(scene.url, key, afterwards)
            laptop.status()
    laptop.mount().sync()
    check_same_tree(laptop.tree(), wanted | {"unsent": b"unsent"}, "the folder")
    check_equal([change["name"] for change in scene.disk.changes(cursor)[0]], ["unsent"], "the changes on the disk")


def advice_after_removal(scene):
    disk, key = scene.disk, scene.tenant.root
    disk.fill({"stale": b"old"})
    laptop = mounted(scene)
    laptop.run("pin", laptop.folder)
    laptop.sync()
    laptop.run("pause")
    laptop.write({"unsent": b"unsent"})
    disk.put("stale", b"newer")
    laptop.says("changes of 1 file. To upload them, add the folder again without --on-demand", "remove", laptop.folder)
    plain(scene, laptop).add(scene.url, key, "--on-demand")
    laptop.sync()
    check_equal([disk.read("stale"), disk.read("unsent"), laptop.read("stale")], [b"newer", b"unsent", b"newer"], "the files")


def removal_names_unsent_files(scene):
    scene.disk.fill({"a": b"a", "b": b"b"})
    laptop = plain(scene)
    laptop.write({"b": b"edited", "new/c": b"c"})
    laptop.says('The server lacks the changes of 2 files, such as "b"', "remove", laptop.folder)
    plain(scene, laptop).says("here and on the server", "remove", laptop.folder)


CASES = [to_on_demand, to_plain, state_on_another_drive, refusals, killed_halfway, advice_after_removal,
         removal_names_unsent_files]


if __name__ == "__main__":
    need_mounts()
    run_cases(CASES)
