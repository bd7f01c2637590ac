"""Records a computer whose sync client withholds files, and its server: `record_withheld.py FOLDER`. See README.md.

Each folder syncs the disk of its name. A withheld file contains its own path, so a test can find it anywhere.
"""

import sys
import time
from pathlib import Path

from disk_api import DiskApi
from drive_set import DriveSet
from outcome import check, check_equal, run_test
from record_sync import pack_computer
from s3 import Credentials
from server import ROOT
from sync_client import Computer, paths_in, write_tree


def write_work(laptop, *paths):
    write_tree(laptop.home, {path: path.encode() for path in paths})


def listed_paths(laptop):
    """What `status` asks the user to look at, relative to the home directory."""
    lists = [(Path(each["path"]).name, each[name]) for each in laptop.status()["folders"] for name in ("failures", "unsyncable")]
    return sorted(f"{folder}/{path}" for folder, problems in lists for path in paths_in(problems))


def sync(laptop):
    laptop.sync(code=(0, 1))


def departures(laptop, disk):
    """Work whose file or folder went to another disk or into an excluded folder."""
    disk.fill({"left/edited": b"old", "hidden": b"old", "excluded/": None})
    disk.put("encrypted", b"old", kms_key="named")
    sync(laptop)
    laptop.run("exclude", laptop.home / "work/excluded")
    paths = ("work/left/edited", "work/left/new", "work/encrypted", "work/hidden")
    write_work(laptop, *paths)
    nodes = [disk.entry(path)["id"] for path in ("left/", "encrypted")]
    disk.must("POST", "moves", {"nodes": nodes, "disk": "other", "parent": "root"})
    disk.move("hidden", "excluded/hidden")
    return {path: path for path in paths}


def removed_rule(laptop, disk):
    disk.fill({"code/": None, "code/.gabionignore": b"secret\n"})
    sync(laptop)
    write_work(laptop, "work/code/secret")
    sync(laptop)
    disk.delete("code/.gabionignore")
    return {"work/code/secret": "work/code/secret"}


def former_reader(laptop, disk):
    disk.share("reader", user="ann")
    write_work(laptop, "library/note")
    sync(laptop)
    disk.share("editor", user="ann")
    return {"library/note": "library/note"}


def left_out(laptop, disk):
    cursor = disk.head()
    write_work(laptop, "camera/photo")
    sync(laptop)
    disk.must("POST", "rewind", {"cursor": cursor})
    return {"camera/photo": "camera/photo"}


# By folder. Each returns the paths that `include` takes, with the file that waits for it.
CAUSES = {"work": (departures, removed_rule), "library": (former_reader,), "camera": (left_out,)}


def body(directory):
    check(len(sys.argv) == 2, "usage: record_withheld.py FOLDER")
    archive = Path(sys.argv[1]).resolve() / "sync-withheld.tar.xz"
    drives, root = DriveSet(directory, 1), [ROOT.access_key, ROOT.secret_key]
    drives.create()
    drives.admin("kms", "create", "named")
    drives.admin("user", "create", "ann")
    made = drives.admin("key", "create", "ann")
    key = Credentials(made["accessKey"], made["secretKey"])
    laptop, api, withheld = Computer(directory / "laptop"), DiskApi(drives.client(root)), {}
    laptop.run("config", "device", "laptop")
    api.create("other")
    for name, causes in CAUSES.items():
        api.create(name).share("editor", user="ann")
        laptop.add(f"{drives.front.endpoint}/{name}", key, "--add-only" if name == "camera" else "--two-way", folder=name)
        for cause in causes:
            withheld |= cause(laptop, api.disk(name))
            sync(laptop)
    check_equal(set(withheld) - set(listed_paths(laptop)), set(), f"what the release does not list in {listed_paths(laptop)}")
    pack_computer(drives, laptop, archive, {"nodes": 1, "time": int(time.time()), "root": root, "withheld": withheld})


if __name__ == "__main__":
    run_test(body)
