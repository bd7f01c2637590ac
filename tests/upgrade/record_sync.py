"""Records a computer with the release's sync client, and its server: `record_sync.py FOLDER`. See README.md.

The computer syncs four folders. "Home" uses a login and is in sync. "Team" uses an access key, and is paused with changes waiting
on both sides. "Down" and "Up" sync subfolders of a disk in one direction. The computer trusts the private CA of one more server.
In settings.toml, HOME_MARK stands for the home directory.
"""

import contextlib
import os
import sys
import time
import uuid
from pathlib import Path

from disk_api import DiskApi
from disk_tenant import succeeds
from drive_set import CLUSTER_PORT, DriveSet
from outcome import check, check_equal, run_test, say
from outside import fixed_address
from payload import stream
from private_ca import issue_certificate
from record_level_1 import ACME, PASSWORD, set_password
from s3 import Credentials
from server import Server
from sync_client import Computer, write_tree

HOME_MARK = "@HOME@"
TLS_PORT = CLUSTER_PORT + 4
SETTINGS = {"device": "laptop", "upload-limit": "50MB", "download-limit": "80MB", "proxy": "none"}
ONE_WAY = {"Down": "--download-only", "Up": "--upload-only"}
TEAM_BEFORE = {name: name.encode() for name in ("deleted here", "deleted there", "edited here", "edited there", "moved there")}
# Only the merge base tells these changes from conflicts and from new files.
TEAM_AFTER = {"edited here": b"new here", "edited there": b"new there", "archive/": None, "archive/moved": b"moved there"}


def fill_home(laptop, disk, origin):
    disk.fill({"Videos/": None, "Videos/excluded": b"excluded", "shared.txt": b"first", "replaced": b"first"})
    succeeds(disk.s3.put(disk.name, "without-digest", stream(1, 9000)))  # without the database, it is downloaded again
    laptop.run("add", laptop.home / "Home", f"{origin}/{disk.name}", "--exclude", "Videos")
    files = {"docs/deep/plan.txt": b"plan", "empty/": None, "Grüße 网盘": b"", "run.sh": b"#!/bin/sh\n"}
    files["large"] = stream(2, 40_000)
    rules = {".gabionignore": b"*.log\n", ".gabion/ignore": b"private\n", "build.log": b"ignored", "private": b"ignored here"}
    write_tree(laptop.home / "Home", files | rules)
    os.chmod(laptop.home / "Home/run.sh", 0o755)
    os.symlink("run.sh", laptop.home / "Home/unsyncable")
    laptop.sync()
    write_tree(laptop.home / "Home", {"shared.txt": b"edited here"})
    for path in ("shared.txt", "replaced"):  # a conflict copy, and a file in the local trash
        disk.put(path, b"edited there")
    laptop.sync()


def fill_team(laptop, disk, origin, key):
    folder = laptop.home / "Team"
    write_tree(folder, TEAM_BEFORE)
    laptop.add(f"{origin}/{disk.name}", key, folder=folder)
    laptop.sync()
    laptop.run("pause", folder)
    (folder / "deleted here").unlink()
    write_tree(folder, {"edited here": TEAM_AFTER["edited here"]})
    disk.delete("deleted there")
    disk.put("edited there", TEAM_AFTER["edited there"])
    disk.move("moved there", "archive/moved")


def fill_one_way(laptop, disk, origin, key):
    disk.fill({f"{name}/old": b"old" for name in ONE_WAY})
    for name, option in ONE_WAY.items():
        write_tree(laptop.home / name, {"old": b"old"})
        laptop.add(f"{origin}/{disk.name}/{name}", key, option, folder=laptop.home / name)


@contextlib.contextmanager
def private_server(home, environment=None):
    """Runs a server with the certificate in the home's folder "tls", and gives its origin, which is always the same."""
    tls = ["--tls-certificate", str(home / "tls/chain.pem"), "--tls-key", str(home / "tls/key.pem")]
    with Server(home.parent / "private", 1, tls, environment=environment) as server:
        fixed_address("127.0.0.1", TLS_PORT).target_port = server.port
        yield f"https://127.0.0.1:{TLS_PORT}"


def trust_private_ca(laptop):
    (laptop.home / "tls").mkdir()
    fingerprint = issue_certificate(laptop.home / "tls", "IP:127.0.0.1")
    with private_server(laptop.home) as origin:
        laptop.run("trust", origin, "--fingerprint", fingerprint)


def lasting_status(laptop):
    """What `status` says from the settings and the databases, without the daemon."""
    status = laptop.status()
    names = ("url", "state", "excluded", "conflicts", "unsyncable", "recent")
    return {"servers": status["servers"], "folders": [{name: folder[name] for name in names} for folder in status["folders"]]}


def pack_computer(drives, laptop, archive, manifest):
    drives.stop()
    settings = laptop.config / "settings.toml"
    settings.write_text(settings.read_text().replace(str(laptop.home.resolve()), HOME_MARK))
    for boot in laptop.home.glob("*/.gabion/downloads/_boot"):
        boot.write_text(f"{uuid.UUID(int=0)}\n")  # in place of the recording machine's boot id
    drives.pack(archive, manifest, "laptop")
    say(f"{archive.name}: {archive.stat().st_size} bytes")


def body(directory):
    check(len(sys.argv) == 2, "usage: record_sync.py FOLDER")
    archive = Path(sys.argv[1]).resolve() / "sync-client.tar.xz"
    drives = DriveSet(directory, 1)
    drives.create()
    made = drives.admin("tenant", "create", "acme")
    root = [made["accessKey"], made["secretKey"]]
    drives.admin("user", "create", *ACME, "ann")
    set_password(drives.client(root), "ann")
    laptop, api, origin = Computer(directory / "laptop"), DiskApi(drives.client(root)), drives.front.endpoint
    for setting in SETTINGS.items():
        laptop.run("config", *setting)
    laptop.run("login", origin, stdin=f"acme/ann\n{PASSWORD}\n")
    fill_home(laptop, api.disk("home-ann"), origin)
    fill_one_way(laptop, api.create("one-way"), origin, Credentials(*root))
    fill_team(laptop, api.create("team"), origin, Credentials(*root))
    trust_private_ca(laptop)
    status = lasting_status(laptop)
    check_equal([status["folders"][0][name]["count"] for name in ("conflicts", "unsyncable")], [1, 1], "the listed paths of Home")
    manifest = {"nodes": 1, "time": int(time.time()), "root": root, "status": status, "config": laptop.run("config")}
    pack_computer(drives, laptop, archive, manifest)


if __name__ == "__main__":
    run_test(body)
