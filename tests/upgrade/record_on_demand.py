"""Records a computer with the release's on-demand folder, and its server: `record_on_demand.py FOLDER`. See README.md.

The folder has placeholders, cached, partly cached, pinned and withheld files. It is paused with changes waiting on both sides,
and the client is killed, so its catalog is in the write-ahead log.
"""

import os
import sys
import time
from pathlib import Path

from disk_api import DiskApi
from disk_tenant import succeeds
from drive_set import DriveSet
from interface import fields
from outcome import check, check_equal, run_test
from payload import stream
from record_sync import pack_computer
from server import ROOT
from sync_mount import Mounted, need_mounts, unmount

BLOCK, HEAD = 128 * 1024, 100
CACHED = {"cached": stream(1, 9000), "without-digest": stream(2, 9000)}
PINNED = {"pinned/file": stream(3, 9000), "pinned/edited there": b"first"}
REMOTE = {"placeholder": stream(4, 9000), "partly cached": stream(5, 1000) * 150, "deleted there": b"deleted"}
UPLOADED = {"written here": b"uploaded", ".gabionignore": b"*.log\n"}
UNSENT = {"new/unsent": stream(6, 9000), "edited here": b"new here"}
IGNORED = {"build.log": b"ignored"}
MOVED = b"a placeholder that was moved"
# From 0.4.0 on.
SUMMED = {"pinned/two blocks": REMOTE["partly cached"]}
WITHHELD = {"withheld": b"an edit of a file that went to another disk"}


def read_head(laptop, name):
    with open(laptop.folder / name, "rb", buffering=0) as file:
        return file.read(HEAD)


def lasting_usage(laptop):
    """Without the cached bytes, which depend on the file system's block size."""
    usage = laptop.usage()
    return {name: usage[name] for name in ("cache_limit", "pinned_bytes", "unsynced_bytes")}


def usage_fields(laptop):
    """They are not in interface.txt, whose tour needs no FUSE."""
    return set(fields("gabion-sync status", laptop.usage(), ".folders[].on_demand"))


def withhold_edit(laptop, disk):
    laptop.run("pause")
    laptop.wait_state("paused")
    laptop.write(WITHHELD)
    disk.must("POST", "moves", {"nodes": [disk.entry("withheld")["id"]], "disk": disk.api.create("other").name, "parent": "root"})
    laptop.run("resume")
    laptop.says("gabion-sync include", "run", "--once", code=1)


def body(directory):
    check(len(sys.argv) == 2, "usage: record_on_demand.py FOLDER")
    archive = Path(sys.argv[1]).resolve() / "sync-on-demand.tar.xz"
    drives, root = DriveSet(directory, 1), [ROOT.access_key, ROOT.secret_key]
    drives.create()
    disk = DiskApi(drives.client(root)).create("team")
    disk.fill(PINNED | REMOTE | {"cached": CACHED["cached"], "edited here": b"old", "deleted here": b"gone", "moved here": MOVED})
    succeeds(disk.s3.put("team", "without-digest", CACHED["without-digest"]))
    succeeds(disk.s3.copy("team", *SUMMED, "team", "partly cached"))
    disk.put("withheld", b"old")
    laptop = Mounted(directory / "laptop")
    laptop.run("config", "device", "laptop")
    laptop.add(f"{drives.front.endpoint}/team", ROOT, "--on-demand", "--cache", "300MB")
    laptop.mount().sync()
    laptop.run("pin", laptop.folder / "pinned")
    laptop.write(UPLOADED)
    laptop.sync()
    check_equal({name: laptop.read(name) for name in CACHED}, CACHED, "the files that were read")
    before = laptop.usage()["cached_bytes"]
    read_head(laptop, "partly cached")
    check(BLOCK <= laptop.usage()["cached_bytes"] - before < len(REMOTE["partly cached"]), "the file is not partly cached")
    check(any(laptop.volume().glob("sums/*")), "no local file has block checksums")
    withhold_edit(laptop, disk)

    laptop.run("pause")
    laptop.wait_state("paused")
    (laptop.folder / "deleted here").unlink()
    (laptop.folder / "moved here").rename(laptop.folder / "moved")
    laptop.write(UNSENT | IGNORED)
    for name in UNSENT | IGNORED:
        with open(laptop.folder / name, "rb") as file:
            os.fsync(file.fileno())
    disk.delete("deleted there")
    disk.put("pinned/edited there", b"new there")
    manifest = {"nodes": 1, "time": int(time.time()), "root": root, "usage": lasting_usage(laptop)}
    manifest["fields"] = sorted(usage_fields(laptop))
    laptop.kill()
    unmount(laptop.folder)
    laptop.log_path.unlink()
    pack_computer(drives, laptop, archive, manifest)


if __name__ == "__main__":
    need_mounts()
    run_test(body)
