"""rclone with the vendor `nextcloud`, from conda-forge, as Debian 12's sends no chunks. The argument is where it is installed."""

import json
import os
import random
import subprocess
import sys

from conda import conda_prefix
from disk_tenant import Tenant
from outcome import check, check_equal, run_test
from server import Server

FILES = {"small.txt": b"small", "empty": b"", "a #1 + 50%/报告?.txt": b"report",
         "large.bin": random.Random(1).randbytes(3_500_000)}


class Rclone:
    def __init__(self, home, server, key):
        self.program, self.home = conda_prefix(sys.argv[1], "rclone=1.73.3") / "bin/rclone", home
        self.environment = {"HOME": str(home), "LANG": "C.UTF-8"}
        self.run("config", "create", "nc", "webdav", f"url={server.endpoint}/_nc/remote.php/dav/files/me/", "vendor=nextcloud",
                 f"user={key.access_key}", f"pass={key.secret_key}", "nextcloud_chunk_size=1M", "--obscure")

    def run(self, *arguments):
        done = subprocess.run([self.program, "--retries=1", "--low-level-retries=1", *arguments], cwd=self.home,
                              env=self.environment, capture_output=True, text=True, timeout=120)
        check(done.returncode == 0, f"rclone {arguments[0]}: {done.stderr}")
        return done


def files_of(disk):
    return {path: data for path, data in disk.contents().items() if data is not None}


def mirror(rclone, local, remote, disk):
    for name, data in FILES.items():
        (local / name).parent.mkdir(parents=True, exist_ok=True)
        (local / name).write_bytes(data)
        os.utime(local / name, (1_700_000_000,) * 2)
    log = rclone.run("copy", "-vv", "--dump=headers", local, remote).stderr
    check_equal(log.count("PUT /_nc/remote.php/dav/uploads/"), 4, "the chunks that were sent")
    check(files_of(disk) == FILES, "the disk has other files")
    check_equal(disk.entry("large.bin")["mtime_ns"], 1_700_000_000 * 10**9, "the time of the large file")
    rclone.run("check", "--download", "--one-way", local, remote)
    head = disk.head()
    rclone.run("copy", local, remote)
    check_equal(disk.changes(head)[0], [], "the changes of a second run")

    edited = FILES["large.bin"][::-1]
    (local / "large.bin").write_bytes(edited)
    rclone.run("copy", local, remote)
    check_equal(len(disk.history("large.bin")), 2, "the versions after an edit")
    rclone.run("touch", "--timestamp=2020-01-01T00:00:00", remote + "small.txt")
    listed = json.loads(rclone.run("lsjson", remote + "small.txt").stdout)
    check_equal(listed[0]["ModTime"], "2020-01-01T00:00:00Z", "the time after a touch")
    rclone.run("moveto", remote + "large.bin", remote + "moved/large.bin")
    rclone.run("copyto", remote + "small.txt", remote + "empty")
    rclone.run("purge", remote + "a #1 + 50%")
    check(files_of(disk) == {"small.txt": b"small", "empty": b"small", "moved/large.bin": edited}, "the disk after changes")
    check_equal(disk.must("GET", "space")["uploads"]["count"], 0, "the unfinished uploads")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        ann, team = tenant.user("ann"), tenant.api.create("team")
        team.share("editor", user="ann")
        rclone = Rclone(directory, server, ann.s3.credentials)
        mirror(rclone, directory / "one", "nc:team/", team)
        mirror(rclone, directory / "two", "nc:", ann.disk("home-ann"))


run_test(body)
