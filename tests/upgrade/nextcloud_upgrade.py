"""A disk from before level 5 gains ids and the ETags of its folders when the upgrade is finished, without a migration."""

from pathlib import Path

from disk_api import DiskApi
from drive_set import DriveSet, shift_for, unpack
from nextcloud_api import App
from outcome import check, check_equal, run_test

FOLDERS = ("", "old/", "old/a/", "old/a/b/", "old/z/")


def body(directory):
    manifest = unpack(Path(__file__).resolve().parent / "0.5.0" / "one-node-stopped.tar.xz", directory / "node")
    drives = DriveSet(directory / "node", 1, shift_for(manifest))
    drives.start()
    key = drives.admin("tenant", "create", "office")
    s3 = drives.client((key["accessKey"], key["secretKey"]))
    disk, app = DiskApi(s3).create("old"), App(s3, "root")
    disk.fill({"a/b/file": b"1", "a/b/stays": b"1", "z/file": b"1"})
    early = app.propfind()
    check(early.status == 503 and b"upgrade finish" in early.body, f"a listing at level 4: {early}")

    drives.finish_upgrade()
    before = [app.entry(path) for path in FOLDERS]
    check_equal(len({each["oc:id"] for each in before}), len(FOLDERS), "the ids of the folders")
    disk.delete("a/b/file")
    changed = [path for path, old in zip(FOLDERS, before, strict=True) if app.entry(path)["d:getetag"] != old["d:getetag"]]
    check_equal(changed, list(FOLDERS[:-1]), "the folders with a new ETag")
    drives.stop()


run_test(body)
