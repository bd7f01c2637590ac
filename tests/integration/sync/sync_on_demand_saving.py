"""Saving and deleting in an on-demand folder: a small drive, saves that fail, damaged bytes and the file manager's trash.
Arguments choose cases."""

import contextlib
import os

from disk_tenant import allow, succeeds
from outcome import check, check_equal, wait_until
from sync_client import SECONDS, check_same_tree, run_cases
from sync_mount import MIB, check_fails, mounted, need_mounts, with_small_drive
from sync_on_demand_keeping import local_file


def cramped(scene):
    """It has about 30 MiB for files."""
    if laptop := with_small_drive(scene, 124):
        laptop.add(scene.url, scene.tenant.root, "--on-demand")
        laptop.mount().sync()
        wait_until(lambda: list(laptop.state.rglob("ballast")), SECONDS, "the ballast")
    return laptop


def cache_leaves_room(scene):
    for number in range(12):
        succeeds(scene.disk.s3.put(scene.disk.name, str(number), bytes(3 * MIB)))
    if laptop := cramped(scene):
        laptop.tree()
        laptop.run("pause")
        laptop.write({"talk": bytes(10 * MIB)})
        check(laptop.usage()["cached_bytes"] > 8 * MIB, "the cache is not used")


def copy_waits_for_uploads(scene):
    if laptop := cramped(scene):
        files = {str(number): os.urandom(6 * MIB) for number in range(8)}
        laptop.run("config", "upload-limit", "10MB")
        laptop.write(files)
        laptop.sync()
        check_same_tree(scene.disk.contents(), files, "the disk")
        check_equal({len(scene.disk.history(name)) for name in files}, {1}, "the numbers of versions")


def failed_save_is_not_uploaded(scene):
    scene.disk.fill({"talk": b"whole"})
    if not (laptop := cramped(scene)):
        return
    for name in ("talk", "draft"):
        check_fails(lambda: laptop.write({name: bytes(40 * MIB)}), "ENOSPC", "a save that does not fit")
        os.truncate(laptop.folder / name, MIB)
        laptop.kill()
        check("Save it again" in laptop.mount().sync(code=1), "the failed save is not reported")
        check_equal(scene.disk.contents(), {"talk": b"whole"}, "the disk")
    (laptop.folder / "draft").unlink()
    laptop.write({"talk": b"shorter"})
    laptop.sync()
    check_equal(scene.disk.contents(), {"talk": b"shorter"}, "the disk after a good save")


def client_ends_during_a_save(scene):
    scene.disk.fill({"open": b"old", "closed": b"old"})
    laptop = mounted(scene)
    with contextlib.suppress(OSError), open(laptop.folder / "open", "wb", buffering=0) as file:
        file.write(b"ha")
        laptop.write({"closed": b"new"})
        laptop.kill()
    failed = laptop.mount().folder / "open"
    for mode in "ab", "r+b":
        with open(failed, mode) as file:
            file.write(b"+")
    check_fails(lambda: failed.rename(laptop.folder / "closed"), "EIO", "moving a failed save over another file")
    laptop.sync(code=1)
    check_equal(scene.disk.contents(), {"open": b"old", "closed": b"new"}, "the disk")
    laptop.run("remove", laptop.folder)
    check_equal(laptop.tree(), {"open (incomplete)": b"+a+"}, "what a removal leaves")


def damage_is_found(scene):
    disk, data = scene.disk, os.urandom(MIB)
    disk.fill({"pinned": data, "small": data[:2000], "updated": b"old"})
    for name in ("no digest", "edited", "removed"):
        succeeds(disk.s3.put(disk.name, name, data))
    laptop = mounted(scene)
    laptop.run("pin", laptop.folder)
    laptop.write({"uploaded": data})
    laptop.sync()
    disk.put("updated", data)
    laptop.sync()
    wanted = disk.contents()
    laptop.wait_file("updated", data)
    for name, content in wanted.items():
        path = local_file(laptop, name)
        sealed = path.stat().st_mtime_ns
        path.write_bytes(content[:-9] + bytes(9))
        os.utime(path, ns=(0, sealed))
    laptop.stop()
    laptop.mount()
    for name in ("pinned", "small", "updated", "no digest", "uploaded"):
        check(laptop.read(name) == wanted[name], f"damaged bytes were read from '{name}'")
    with open(laptop.folder / "edited", "ab") as file:
        file.write(b"+")
    laptop.sync(code=1)
    check(disk.read("edited") == data + b"+", "damaged bytes were uploaded")
    laptop.run("remove", laptop.folder)
    check("removed" not in laptop.tree(), "a damaged file is left under its own name")


def file_managers_trash(scene):
    trash = f".Trash-{os.getuid()}"
    scene.disk.fill({"a": b"a", "b": b"b"})
    laptop, stick = mounted(scene), scene.computer("stick")
    check_fails((laptop.folder / trash).mkdir, "EPERM", "making a trash")
    check_fails(lambda: (laptop.folder / "a").rename(laptop.folder / ".Trash"), "EPERM", "taking the name of a trash")
    # A plain folder has one if it is the top of its drive.
    stick.sync()
    stick.write({f"{trash}/files/": None})
    (stick.folder / "b").rename(stick.folder / trash / "files/b")
    stick.sync()
    check_equal((list(scene.disk.walk()), [each["path"] for each in scene.disk.trash()]), (["a"], ["b"]), "the disk and its trash")


def reader_with_a_policy(scene):
    scene.disk.fill({"inbox/": None})
    api = scene.tenant.user("scanner", allow("s3:PutObject", f"{scene.disk.name}/inbox/*"))
    scene.disk.share("reader", user="scanner")
    laptop = mounted(scene, key=api.s3.credentials)
    laptop.write({"inbox/scan": b"scan"})
    laptop.sync()
    check_equal(scene.disk.read("inbox/scan"), b"scan", "what the policy allows")


def colleagues_meanwhile(scene):
    """Of files that have no digest, and that this computer has never read."""
    disk = scene.disk
    for name in ("same", "changed", "inbox/taxes/a/x", "inbox/junk"):
        succeeds(disk.s3.put(disk.name, name, b"old"))
    laptop = mounted(scene)
    laptop.run("pause")
    laptop.write({"same": b"edited", "changed": b"mine"})
    (laptop.folder / "inbox/taxes").rename(laptop.folder / "taxes")
    succeeds(disk.s3.put(disk.name, "same", b"old"))
    succeeds(disk.s3.put(disk.name, "changed", b"new"))
    disk.delete("inbox")
    laptop.run("resume")
    laptop.sync()
    files = {path.split(" 2")[0]: data for path, data in disk.contents().items() if data}
    check_equal(files, {"same": b"edited", "changed": b"new", "changed (conflict": b"mine", "taxes/a/x": b"old"}, "the disk")


def withheld_after_removal(scene):
    scene.disk.fill({".gabionignore": b"*.env\n"})
    laptop = mounted(scene)
    laptop.write({"s.env": b"private"})
    laptop.sync()
    scene.disk.delete(".gabionignore")
    laptop.sync()
    laptop.run("remove", laptop.folder)
    laptop.add(scene.url, scene.tenant.root)
    laptop.sync()
    check_equal((laptop.tree(), scene.disk.contents()), ({"s.env": b"private"}, {}), "the folder and the disk")


CASES = [cache_leaves_room, copy_waits_for_uploads, failed_save_is_not_uploaded, client_ends_during_a_save, damage_is_found,
         file_managers_trash, reader_with_a_policy, colleagues_meanwhile, withheld_after_removal]


if __name__ == "__main__":
    need_mounts()
    run_cases(CASES)
