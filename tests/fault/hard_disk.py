"""ext4 on modelled hard disks (see harddisk.cc), and what a piece of work costs them."""

import collections
import contextlib
import os
import subprocess
from pathlib import Path

from blocklog import Loop, need_loop_devices, run
from lossy import tool, unmount
from outcome import check, wait_until

READ_AHEAD_KIB = 2048


class HardDisks(contextlib.ExitStack):
    """`drives` has an empty directory on each disk. They wait for nothing until slow() is called."""

    def __init__(self, directory, count=6):
        need_loop_devices()
        super().__init__()
        self.controls, self.drives = [], []
        try:
            for number in range(count):
                self.add(Path(directory) / f"disk{number}")
        except BaseException:
            self.close()
            raise

    def add(self, home):
        device = home / "device"
        device.mkdir(parents=True)
        process = subprocess.Popen([tool("harddisk"), device])
        self.callback(process.wait)
        self.callback(process.kill)
        self.callback(unmount, device)
        wait_until((device / "disk").exists, 30, "harddisk has mounted")
        made = run("mkfs.ext4", "-q", "-F", "-E", "assume_storage_prezeroed=1,nodiscard", device / "disk")
        check(made.returncode == 0, f"mkfs.ext4: {made.stderr}")
        loop = self.enter_context(Loop(device / "disk", home / "files", "noatime,no_prefetch_block_bitmaps"))
        setting = Path("/sys/block", Path(loop.device).name, "queue/read_ahead_kb")
        self.callback(setting.write_text, setting.read_text())
        setting.write_text(str(READ_AHEAD_KIB))
        self.controls.append(device / "control")
        self.drives.append(loop.point / home.name)
        self.drives[-1].mkdir()

    def slow(self, factor):
        for control in self.controls:
            with control.open("r+b", buffering=0) as file:
                file.write(str(factor).encode())

    def sync(self):
        run("sync", "--file-system", *self.drives)

    def used_bytes(self):
        return sum((space.f_blocks - space.f_bfree) * space.f_frsize for space in map(os.statvfs, self.drives))

    def counters(self):
        total = collections.Counter()
        for control in self.controls:
            total.update({name: float(value) for name, value in (word.split("=") for word in control.read_text().split())})
        return total

    @contextlib.contextmanager
    def measured(self, slowdown=1):
        """Afterwards the result has the sums of all disks, with the writes that the file systems had put off."""
        self.sync()
        before, cost = self.counters(), collections.Counter()
        self.slow(slowdown)
        try:
            yield cost
        finally:
            self.slow(0)
        self.sync()
        cost.update(self.counters() - before)
