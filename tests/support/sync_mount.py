"""A Computer whose folder is mounted with files on demand."""

import errno
import os
import subprocess
from pathlib import Path

from outcome import Failed, at_end, can_mount, check_equal, need, skip, wait_until
from sync_client import SECONDS, Computer

MIB = 1 << 20


def need_mounts():
    need("fusermount3", "setpriv")
    if not os.access("/dev/fuse", os.R_OK | os.W_OK):
        skip("FUSE", "/dev/fuse is not usable here")


def unmount(path):
    subprocess.run(["fusermount3", "-uzq", path], check=False, capture_output=True)


def is_mounted(path):
    """A mount whose process has ended is not."""
    try:
        os.statvfs(path)
    except OSError:
        return False
    return os.path.ismount(path)


def drop_pages(path):
    """The next read reaches the client."""
    with open(path, "rb") as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def check_fails(action, code, text):
    try:
        action()
    except OSError as error:
        return check_equal(errno.errorcode[error.errno], code, text)
    raise Failed(f"{text} did not fail")


class Mounted(Computer):
    def __init__(self, home):
        super().__init__(home)
        at_end.append(lambda: unmount(self.folder))

    def mount(self, **options):
        self.start(**options)
        wait_until(lambda: is_mounted(self.folder), SECONDS, f"the folder is mounted: see {self.log_path}")
        return self

    def read(self, name):
        drop_pages(self.folder / name)
        return (self.folder / name).read_bytes()

    def usage(self):
        self.run("why", self.folder)  # brings the status up to date
        return self.status()["folders"][0]["on_demand"]

    def volume(self):
        (catalog,) = Path(self.state).rglob("tree.db")
        return catalog.parent


def with_small_drive(scene, mib):
    """A computer without a folder, whose state has a drive of its own. None if that cannot be mounted here."""
    computer = Mounted(scene.directory / "laptop")
    scene.computers.append(computer)
    computer.state.mkdir(parents=True)
    if not can_mount(computer.state):
        return None
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mib}m,mode=700", "gabion", computer.state], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", computer.state], check=False))
    return computer


def mounted(scene, *options, name="laptop", url=None, key=None):
    """A computer of the scene that has listed the disk."""
    computer = Mounted(scene.directory / name)
    scene.computers.append(computer)
    computer.add(url or scene.url, key or scene.tenant.root, "--on-demand", *options)
    computer.mount().sync()
    return computer
