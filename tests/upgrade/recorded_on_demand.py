"""gabion-sync mounts the on-demand folder that an earlier release left. Its cache, pins and unsent changes are there without the
server, and the sync continues from them. Arguments: archives; by default all."""

import sys

from disk_api import DiskApi
from drive_set import DriveSet, recordings, shift_for, unpack
from outcome import check, check_equal, run_test, say
from record_on_demand import CACHED, HEAD, IGNORED, MOVED, PINNED, REMOTE, SUMMED, UNSENT, UPLOADED, WITHHELD
from record_on_demand import lasting_usage, read_head, usage_fields
from recorded_sync import move_home
from sync_client import check_same_tree
from sync_mount import Mounted, need_mounts

LOCAL = CACHED | PINNED | UPLOADED | UNSENT | IGNORED
SYNCED = CACHED | PINNED | UPLOADED | UNSENT | {name: data for name, data in REMOTE.items() if name != "deleted there"}
SYNCED |= {"pinned/": None, "new/": None, "pinned/edited there": b"new there", "moved": MOVED}


def check_offline(laptop, manifest, local):
    """The listing includes .gabion, where a repair would put files."""
    sizes = {str(path.relative_to(laptop.folder)): path.stat().st_size for path in laptop.folder.rglob("*") if path.is_file()}
    check_same_tree(sizes, {name: len(data) for name, data in (local | REMOTE | {"moved": MOVED}).items()}, "the listed sizes")
    check_equal(lasting_usage(laptop), manifest["usage"], "the limit, and the pinned and unsent bytes")
    check_same_tree({name: laptop.read(name) for name in local}, local, "the files on this computer")
    check_equal(read_head(laptop, "partly cached"), REMOTE["partly cached"][:HEAD], "the cached part of a file")


def check_waiting_changes(laptop, disk, front, synced, withheld):
    cursor, node = disk.head(), disk.entry("moved here")["id"]
    check_equal(laptop.read("deleted there"), REMOTE["deleted there"], "a placeholder that only its locator finds")
    laptop.run("resume")
    laptop.sync(code=(0, 1) if withheld else 0)
    check_same_tree(disk.contents(), synced, "the disk")
    changed = {change["name"] for change in disk.changes(cursor)[0]}
    check_equal(changed, {"new", "unsent", "edited here", "deleted here", "moved"}, "the changes on the disk")
    check_equal(disk.entry("moved")["id"], node, "the node of a moved placeholder")
    check_equal([line for line in front.requests if "/nodes" in line], [], "listings in place of the recorded cursor")
    check_same_tree(laptop.tree(), synced | IGNORED | withheld, "the folder")
    for name, data in withheld.items():
        laptop.run("include", laptop.folder / name)
        laptop.sync()
        check_equal(disk.read(name), data, "a withheld file after include")


def check_new_changes(laptop, drives, disk):
    """Stops the server."""
    disk.put("pinned/added", b"added")
    with open(laptop.folder / "cached", "ab") as file:
        file.write(b"more")
    laptop.sync()
    check_equal(disk.read("cached"), CACHED["cached"] + b"more", "a cached file that was appended to")
    before = laptop.usage()["cached_bytes"]
    laptop.run("free", laptop.folder / "written here", laptop.folder / "without-digest")
    check(laptop.usage()["cached_bytes"] < before, "nothing was evicted")
    laptop.stop()
    drives.stop()
    check_equal(laptop.mount().read("pinned/added"), b"added", "a new file below the recorded pin, without the server")
    laptop.stop()


def take_over(archive, directory):
    manifest = unpack(archive, directory)
    drives, laptop = DriveSet(directory, manifest["nodes"], shift_for(manifest)), Mounted(directory / "home")
    move_home(directory / "laptop", laptop)
    laptop.environment |= drives.environment
    summed, withheld = ({}, {}) if archive.parent.name == "0.3.0" else (SUMMED, WITHHELD)
    check_offline(laptop.mount(), manifest, LOCAL | summed | withheld)
    drives.start()
    disk = DiskApi(drives.client(manifest["root"])).disk("team")
    check_waiting_changes(laptop, disk, drives.front, SYNCED | summed, withheld)
    check_equal(set(manifest["fields"]) - usage_fields(laptop), set(), "fields that the status has lost")
    drives.finish_upgrade()
    check_new_changes(laptop, drives, disk)
    say(f"{archive.parent.name}: the on-demand folder continues")


def body(directory):
    for number, archive in enumerate(recordings("sync-on-demand.tar.xz", sys.argv[1:])):
        take_over(archive, directory / str(number))


if __name__ == "__main__":
    need_mounts()
    run_test(body)
