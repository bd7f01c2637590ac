"""An on-demand folder whose state loses all that was not synced. What a program has synced, and what the server has, survive."""

import os
import shutil

from disk_api import DiskApi
from lossy import LossyDisk
from outcome import check, run_test
from server import ROOT, Server
from sync_client import check_same_tree
from sync_mount import Mounted, need_mounts


def append_durably(path, data):
    with open(path, "ab", buffering=0) as file:
        file.write(data)
        os.fsync(file.fileno())


def cut_power(laptop, drive, disk, step):
    wanted = disk.contents()
    laptop.run("free", laptop.folder)
    laptop.run("pin", "Gabion/pinned")
    wanted[f"uploaded{step}"] = os.urandom(5000)
    laptop.write({f"uploaded{step}": wanted[f"uploaded{step}"]})
    laptop.sync()
    laptop.run("pause")
    for name in ("edited", f"new{step}"):
        append_durably(laptop.folder / name, b"synced")
        wanted[name] = wanted.get(name, b"") + b"synced"
    laptop.read("cached")
    laptop.kill()
    drive.command(f"crash torn {step}" if step % 2 else "crash drop")
    laptop.run("resume")
    laptop.mount().sync()
    check_same_tree(disk.contents(), wanted, f"the disk after cut {step}")
    check_same_tree(laptop.tree(), wanted, f"the folder after cut {step}")


def body(directory):
    need_mounts()
    with Server(directory / "server", drives=1) as server, LossyDisk(directory) as drive:
        disk, laptop = DiskApi.of(server).create("files"), Mounted(directory / "laptop")
        disk.fill({name: os.urandom(300_000) for name in ("cached", "pinned", "edited")})
        laptop.add(f"{server.endpoint}/files", ROOT, "--on-demand")
        laptop.status()
        volume = laptop.volume()
        shutil.rmtree(volume)
        volume.symlink_to(*drive.drives(1))
        laptop.mount().sync()
        for step in range(6):
            cut_power(laptop, drive, disk, step)
        laptop.stop()
        check(drive.counters()["lost"] > 0, "the cuts have lost nothing")


if __name__ == "__main__":
    run_test(body)
