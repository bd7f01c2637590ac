"""Files on demand as their manual describes them, on a real mount. Arguments choose cases."""

import os
import shutil

from disk_tenant import succeeds
from outcome import check, check_equal, wait_until
from sync_client import SECONDS, check_same_tree, run_cases
from sync_mount import MIB, Mounted, check_fails, is_mounted, mounted, need_mounts

LARGE = os.urandom(12 * MIB + 3)


def put_large(disk, path, data=LARGE):
    """The server has no digest for it."""
    succeeds(disk.s3.put(disk.name, path, data))


def fetches_what_is_read(scene):
    scene.disk.fill({"docs/": None, "docs/a 报告.txt": b"a", "empty": b""})
    put_large(scene.disk, "film")
    laptop = mounted(scene, "--cache", "4MiB")
    check_equal(((laptop.folder / "film").stat().st_size, laptop.usage()["programs"]), (len(LARGE), []), "a listed file")
    laptop.says("It is fetched when it is read", "why", "Gabion/film")
    with open(laptop.folder / "film", "rb", buffering=0) as film:
        check_equal(film.read(16), LARGE[:16], "the first bytes")
    check_equal(laptop.usage()["programs"], [{"name": "python3", "bytes": 128 << 10}], "what they fetch")
    laptop.says("128.0 KiB fetched by python3", "status")
    check(laptop.read("film") == LARGE, "a file that is larger than the cache")
    wait_until(lambda: laptop.usage()["cached_bytes"] <= 4 * MIB, SECONDS, "the cache keeps its limit")
    check_same_tree(laptop.tree(), scene.disk.contents(), "the folder")
    for action in (os.link, os.symlink):
        check_fails(lambda: action(laptop.folder / "empty", laptop.folder / "link"), "EPERM", action.__name__)


def uploads_changes(scene):
    disk = scene.disk
    disk.fill({"a": b"a", "gone": b"gone", "both": b"base"})
    disk.s3.multipart(disk.name, "film", [LARGE[:6 * MIB], LARGE[6 * MIB:]])
    put_large(disk, "emptied")
    laptop = mounted(scene)
    film = laptop.folder / "moved"
    with open(laptop.folder / "film", "rb", buffering=0) as reader:
        reader.read(1)
        (laptop.folder / "film").rename(film)
        os.utime(film, ns=(0, 1_900_000_000_000_000_001))
        (laptop.folder / "gone").unlink()
        laptop.write({"emptied": b"new", "dir/b": b"b"})
        laptop.sync()
        check_equal(disk.entry("moved")["mtime_ns"], 1_900_000_000_000_000_001, "the time of a touched placeholder")
        check(laptop.status()["received_bytes"] < MIB, "moving, touching or overwriting has fetched a file")
        check(reader.read() == LARGE[1:], "a file that was moved and touched while it was open")
    for tail in (b"first", b"second"):
        sent = laptop.status()["sent_bytes"]
        laptop.run("free", film)
        with open(film, "ab") as file:
            file.write(tail)
        laptop.sync()
        check(laptop.status()["sent_bytes"] - sent < 9 * MIB, f"the {tail} edit was not sent as a delta")
    laptop.run("pause")
    laptop.write({"both": b"here"})
    laptop.says("Kept 1 file", "free", laptop.folder, code=1)
    disk.put("both", b"there")
    laptop.run("resume")
    laptop.sync()
    laptop.wait_file("both", b"there")
    (copy,) = laptop.folder.glob("both (conflict*")
    laptop.run("free", laptop.folder)
    wanted = {"a": b"a", "both": b"there", copy.name: b"here", "moved": LARGE + b"firstsecond", "emptied": b"new", "dir/": None,
              "dir/b": b"b"}
    check_same_tree(disk.contents(), wanted, "the disk")
    check_same_tree(laptop.tree(), wanted, "the folder")


def open_file_keeps_its_version(scene):
    disk = scene.disk
    put_large(disk, "dir/film")
    laptop = mounted(scene)
    changes = [lambda: laptop.run("pause") and laptop.run("resume"), lambda: disk.put("dir/film", b"other"),
               lambda: disk.move("dir/", "other/"), lambda: disk.delete("other/")]
    with open(laptop.folder / "dir/film", "rb") as film:
        for step, change in enumerate(changes):
            change()
            laptop.sync()
            at = 2 * step * MIB
            check_equal(os.pread(film.fileno(), 99, at), LARGE[at:at + 99], f"the open file after change {step}")
        disk.must("DELETE", "trash", all="true")
        check_fails(lambda: os.pread(film.fileno(), 99, 10 * MIB), "EIO", "reading an erased version")


def pins(scene):
    disk = scene.disk
    disk.fill({"other": b"other", "trip/a": b"a", "trip/empty": b""})
    put_large(disk, "trip/film")
    laptop = mounted(scene, "--cache", "1MB")
    laptop.says("has no", "pin", "Gabion/tirp", code=4)
    laptop.run("pin", "Gabion/trip")
    laptop.sync()
    disk.fill({"trip/sub/later": b"later"})
    put_large(disk, "trip/a", b"edited")
    laptop.sync()
    laptop.stop()
    scene.server.stop()
    laptop.mount()
    check([laptop.read(f"trip/{name}") for name in ("a", "sub/later", "film")] == [b"edited", b"later", LARGE], "pinned files")
    check_fails(lambda: laptop.read("other"), "EIO", "reading another file offline")
    (laptop.folder / "other").rename(laptop.folder / "trip/other")
    laptop.write({"offline": b"offline"})
    laptop.sync(code=9)
    scene.server.start()
    disk.s3.close()
    wait_until(lambda: "Up to date" in laptop.sync(code=(0, 1, 9)), SECONDS, "the folder is synced again", 0.5)
    laptop.says("It is pinned, and on this computer", "why", "Gabion/trip/other")
    check_equal((disk.read("offline"), disk.read("trip/other")), (b"offline", b"other"), "the changes that were made offline")
    laptop.run("unpin", "Gabion/trip")
    wait_until(lambda: "fetched when" in laptop.run("why", "Gabion/trip/film"), SECONDS, "an unpinned file is evicted", 0.2)
    laptop.run("free", "Gabion/trip")
    check_equal(laptop.read("trip/a"), b"edited", "a file whose digest only this computer knows")


def ignored_paths(scene):
    disk = scene.disk
    disk.fill({".gabionignore": b"/private\n", "a": b"a", "sub/.gabionignore": b"*.log\n"})
    laptop = mounted(scene)
    laptop.write({"private/secret": b"secret", "sub/x.log": b"log"})
    (laptop.folder / "a").rename(laptop.folder / "private/a")
    laptop.wait_state("idle")
    wait_until(lambda: "a" not in disk.walk(), SECONDS, "the server's file goes")
    disk.must("DELETE", "trash", all="true")
    laptop.says("Kept 3 files", "free", laptop.folder, code=1)
    check_equal(laptop.read("private/a"), b"a", "a placeholder that was moved to an ignored path")
    check_equal(sorted(disk.walk()), [".gabionignore", "sub/", "sub/.gabionignore"], "the disk")


def rejected_deletions(scene):
    disk = scene.disk
    disk.fill({"many/": None, **{f"many/{i}": b"%d" % i for i in range(110)}})
    put_large(disk, "many/film")
    before, laptop = disk.contents(), mounted(scene)
    for delete in (lambda: shutil.rmtree(laptop.folder / "many"), lambda: disk.delete("many/")):
        laptop.run("pause")
        delete()
        laptop.run("resume")
        laptop.sync(code=5)
        laptop.run("reject-deletes")
        laptop.sync()
    disk.must("DELETE", "trash", all="true")
    check_same_tree(disk.contents(), before, "the disk")
    check_same_tree(laptop.tree(), before, "the folder")


def adding_and_removing(scene):
    scene.disk.fill({"pinned": b"pinned", "remote": b"remote"})
    laptop, key = Mounted(scene.directory / "laptop"), scene.tenant.root
    laptop.write({"mine": b"mine"})
    for options, text in ((["--on-demand"], "not empty"), (["--cache", "1GB"], "needs --on-demand"),
                          (["--on-demand", "--cache", "20"], "not a cache size"),
                          (["--on-demand", "--upload-only"], "upload-only")):
        check(text in laptop.add(scene.url, key, *options, code=2), f"{options} is not refused with {text!r}")
    (laptop.folder / "mine").unlink()
    laptop.add(scene.url, key, "--on-demand")
    laptop.sync()
    laptop.run("pin", "Gabion/pinned")
    laptop.sync()
    laptop.write({"stray": b"written while nothing was mounted"})
    check("would hide" in laptop.start().wait_state("stopped")["message"], "files in the mount point are not reported")
    (laptop.folder / "stray").unlink()
    laptop.wait_state("idle")
    laptop.run("pause")
    laptop.write({"dir/unsent": b"unsent"})
    laptop.add(scene.url, key, "--cache", "1.5 GB")
    check_equal(laptop.usage()["cache_limit"], 1_500_000_000, "the changed limit")
    laptop.kill()
    laptop.says("2 files", "remove", laptop.folder)
    check(not is_mounted(laptop.folder), "the folder is still mounted")
    check_same_tree(laptop.tree(), {"pinned": b"pinned", "dir/": None, "dir/unsent": b"unsent"}, "what a removed folder keeps")
    laptop.add(scene.url, key)
    laptop.says("without --on-demand", "pin", laptop.folder, code=2)


CASES = [fetches_what_is_read, uploads_changes, open_file_keeps_its_version, pins, ignored_paths, rejected_deletions,
         adding_and_removing]


if __name__ == "__main__":
    need_mounts()
    run_cases(CASES)
