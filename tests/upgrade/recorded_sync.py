"""gabion-sync takes over the settings, keys, databases and folders that an earlier release left. It transfers nothing that was in
sync, carries out the changes that were waiting, and syncs new ones in both directions. Arguments: archives; by default all."""

import json
import re
import sys
import tomllib
from pathlib import Path

from answers import differences, leaves
from disk_api import DiskApi
from drive_set import DriveSet, recordings, shift_for, unpack
from outcome import check, check_equal, need, run_test, say
from record_sync import HOME_MARK, ONE_WAY, TEAM_AFTER, lasting_status, private_server
from sync_client import Computer, check_same_tree, read_tree, write_tree
from sync_identities import update_identities

FEED = re.compile(r"GET /_disk/v1/[^/]+/changes\?")
TRANSFER = re.compile(r"(PUT|POST|DELETE) |GET /(?!_disk/)")


def move_home(unpacked, laptop):
    for entry in unpacked.iterdir():
        entry.rename(laptop.home / entry.name)
    settings = laptop.config / "settings.toml"
    settings.write_text(settings.read_text().replace(HOME_MARK, str(laptop.home.resolve())))


def install(unpacked, home):
    """The recorded computer, as if its folders had never left it."""
    laptop = Computer(home)
    move_home(unpacked, laptop)
    for folder in tomllib.loads((laptop.config / "settings.toml").read_text())["folder"]:
        update_identities(laptop.state / folder["id"] / "state.db", Path(folder["path"]))
    return laptop


def check_unchanged(laptop, disk, front):
    before, cursor = read_tree(laptop.home / "Home"), disk.head()
    front.reset()
    laptop.says("Home: 1 item is not synced", "run", "--once", code=1)  # a symbolic link. The other folder is paused
    check(any(map(FEED.match, front.requests)), f"the client did not read the feed: {front.requests}")
    # Each synced subfolder asks the server once to keep it.
    keeping = ["POST /_disk/v1/one-way/operations HTTP/1.1" for name in ONE_WAY if (laptop.home / name).exists()]
    check_equal(list(filter(TRANSFER.match, front.requests)), keeping, "the transfers for a folder that is in sync")
    check_equal([line for line in front.requests if "/nodes" in line], [], "listings in place of the recorded cursor")
    check_equal(disk.changes(cursor)[0], [], "the changes on the disk")
    check_same_tree(read_tree(laptop.home / "Home"), before, "the folder that was in sync")


def check_waiting_changes(laptop, disk):
    laptop.run("resume")
    laptop.sync()
    check_same_tree(read_tree(laptop.home / "Team"), TEAM_AFTER, "the folder that was paused")
    check_same_tree(disk.contents(), TEAM_AFTER, "the disk of the folder that was paused")


def check_new_changes(laptop, disk):
    folder, node = laptop.home / "Home", disk.entry("docs/deep/plan.txt")["id"]
    here, there = read_tree(folder), disk.contents()
    write_tree(folder, {"new here": b"here", "run.sh": b"#!/bin/bash\n"})
    (folder / "docs/deep/plan.txt").rename(folder / "plan.txt")
    (folder / "large").unlink()
    disk.put("new there", b"there")
    disk.put("replaced", b"third")
    disk.delete("without-digest")
    laptop.sync()
    changed = {"new here": b"here", "run.sh": b"#!/bin/bash\n", "plan.txt": b"plan", "new there": b"there", "replaced": b"third"}
    gone = {"docs/deep/plan.txt", "large", "without-digest"}
    for side, before, after in (("the folder", here, read_tree(folder)), ("the disk", there, disk.contents())):
        check_same_tree(after, {path: data for path, data in before.items() if path not in gone} | changed, side)
    check_equal(disk.entry("plan.txt")["id"], node, "the node of a moved file")
    check_equal(len(disk.history("run.sh")), 2, "the versions of an edited file")


def check_one_way(laptop, disk):
    """Each folder keeps its direction, and follows its subfolder to a new name."""
    for name in ONE_WAY:
        disk.move(f"{name}/", f"{name} renamed/")
        disk.put(f"{name} renamed/there", b"there")
        write_tree(laptop.home / name, {"here": b"here"})
    laptop.sync()
    here = {name: sorted(read_tree(laptop.home / name)) for name in ONE_WAY}
    there = {name: sorted(entry["name"] for entry in disk.children(f"{name} renamed/")) for name in ONE_WAY}
    check_equal(here, {"Down": ["here", "old", "there"], "Up": ["here", "old"]}, "the one-way folders")
    check_equal(there, {"Down": ["old", "there"], "Up": ["here", "old", "there"]}, "the subfolders of the one-way folders")


def check_trust(laptop, drives):
    with private_server(laptop.home, drives.environment) as origin:
        check(json.loads(laptop.run("trust", origin, "--json"))["trusted"], "the recorded CA is not trusted")


def take_over(archive, directory):
    manifest = unpack(archive, directory)
    drives = DriveSet(directory, manifest["nodes"], shift_for(manifest))
    drives.start()
    laptop, api = install(directory / "laptop", directory / "home"), DiskApi(drives.client(manifest["root"]))
    laptop.environment |= drives.environment
    check_equal(differences(dict(leaves(manifest["status"])), dict(leaves(lasting_status(laptop)))), [], "changes of the status")
    settings = {" ".join(line.split()) for line in laptop.run("config").splitlines()}
    check_equal({" ".join(line.split()) for line in manifest["config"].splitlines()} - settings, set(), "settings that are lost")
    check_unchanged(laptop, api.disk("home-ann"), drives.front)
    check_waiting_changes(laptop, api.disk("team"))
    drives.finish_upgrade()
    check_new_changes(laptop, api.disk("home-ann"))
    if archive.parent.name != "0.2.0":
        check_one_way(laptop, api.disk("one-way"))
    if (laptop.home / "tls").exists():
        check_trust(laptop, drives)
    drives.stop()
    say(f"{archive.parent.name}: the sync client continues")


def body(directory):
    for number, archive in enumerate(recordings("sync-client.tar.xz", sys.argv[1:])):
        take_over(archive, directory / str(number))


if __name__ == "__main__":
    need("setpriv")
    run_test(body)
