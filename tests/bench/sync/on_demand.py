"""Files on demand beside `rclone mount --vfs-cache-mode full`, with the server on the same machine. Run by hand:

    GABION=build/dist/gabion GABION_TOOLS=build/dist PYTHONPATH=tests/support python3 tests/bench/sync/on_demand.py

The contenders take turns, and each round has new mounts. The exit code is 1 if a target is missed.
"""

import argparse
import itertools
import os
import shutil
import statistics
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmark import FILES_PER_FOLDER, judge, missed
from contenders import PATIENCE, timed
from disk_api import DiskApi
from outcome import check, check_equal, need, run_test, say, wait_until
from server import ROOT, Server, pause
from sync_mount import MIB, Mounted, drop_pages, is_mounted, need_mounts

homes = itertools.count()


class Gabion(Mounted):
    def __init__(self, server, disk):
        super().__init__(server.directory / f"home{next(homes)}")
        self.start_seconds = timed(lambda: self.begin(server, disk))

    def begin(self, server, disk):
        self.add(f"{server.endpoint}/{disk.name}", ROOT, "--on-demand")
        self.mount()
        wait_until(lambda: "Up to date" in self.log_path.read_text(), PATIENCE, "the disk is listed", 0.1)

    def cpu_seconds(self):
        return sum(map(int, Path(f"/proc/{self.daemon.pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")

    def peak_mib(self):
        return int(Path(f"/proc/{self.daemon.pid}/status").read_text().partition("VmHWM:")[2].split()[0]) / 1024

    def measure(self, action):
        before = self.cpu_seconds()
        return timed(action), self.cpu_seconds() - before

    def find(self, count):
        found = subprocess.run(["find", self.folder, "-type", "f"], capture_output=True, check=True).stdout
        check_equal(found.count(b"\n"), count, "the files that find lists")

    def end(self):
        self.daemon.terminate()
        self.daemon.wait()
        check(not is_mounted(self.folder), "the folder is still mounted")
        shutil.rmtree(self.home)


class Rclone(Gabion):
    def begin(self, server, disk):
        remote = {"TYPE": "s3", "PROVIDER": "Other", "ENDPOINT": server.endpoint, "ACCESS_KEY_ID": ROOT.access_key,
                  "SECRET_ACCESS_KEY": ROOT.secret_key}
        self.folder.mkdir()
        self.environment |= {f"RCLONE_CONFIG_G_{name}": value for name, value in remote.items()}
        command = ["rclone", "mount", "-q", "--vfs-cache-mode", "full", f"g:{disk.name}", self.folder]
        self.daemon = subprocess.Popen(command, env=self.environment)
        wait_until(lambda: is_mounted(self.folder), PATIENCE, "rclone has mounted")


def report(samples):
    """Prints the medians of the seconds and the client's CPU seconds, and returns the former."""
    for (what, who), values in sorted(samples.items()):
        seconds, cpu = zip(*values)
        say(f"  {what}, {who}: {statistics.median(seconds):.3f} s ({min(seconds):.3f} to {max(seconds):.3f}), "
            f"CPU {statistics.median(cpu):.2f} s")
    return {key: statistics.median(seconds for seconds, _ in values) for key, values in samples.items()}


def reads(server, disk, options):
    parts = [os.urandom(64 * MIB) for _ in range(options.mib // 64)]
    disk.s3.multipart(disk.name, "film", parts)
    samples, kinds = defaultdict(list), ("cold", "warm", "warm, without the mount's pages")
    for contender in (Gabion, Rclone) * options.rounds:
        mount = contender(server, disk)
        film = mount.folder / "film"
        for kind in kinds:
            if kind == kinds[-1]:
                drop_pages(film)
            command = ["dd", f"if={film}", "of=/dev/null", "bs=1M", "status=none"]
            samples[kind, contender.__name__].append(mount.measure(lambda: subprocess.run(command, check=True)))
        with open(film, "rb") as file:
            check(all(file.read(len(part)) == part for part in parts), "the mount has other bytes")
        mount.end()
    seconds = report(samples)
    for kind in kinds:
        judge(seconds[kind, "Gabion"] <= seconds[kind, "Rclone"], f"at least as fast as rclone: {kind}")


def fill(server, disk, count):
    def put_some(first):
        numbers = range(first, min(first + 1000, count))
        DiskApi.of(server).disk(disk.name).fill(
            {f"{n // FILES_PER_FOLDER**2:03}/{n // FILES_PER_FOLDER:05}/file-{n:07}.dat": b"%d" % n for n in numbers})
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(put_some, range(0, count, 1000)))


def find(server, disk, options):
    fill(server, disk, options.files)
    samples = defaultdict(list)
    for contender in (Gabion, Rclone) * options.find_rounds:
        mount = contender(server, disk)
        samples["start", contender.__name__].append((mount.start_seconds, mount.cpu_seconds()))
        samples["first find", contender.__name__].append(mount.measure(lambda: mount.find(options.files)))
        mount.end()
    seconds = report(samples)
    judge(5 * seconds["first find", "Gabion"] <= seconds["first find", "Rclone"], "five times as fast as rclone")


def change(server, disk, options):
    mount, delays = Gabion(server, disk), []
    for number in range(9):
        pause(0.13 * number)
        disk.put("note", b"%d" % number)
        delays.append(timed(lambda: mount.wait_file("note", b"%d" % number)))
    mount.end()
    say(f"  until the new bytes are read: {statistics.median(delays):.2f} s, at most {max(delays):.2f} s")
    judge(max(delays) <= 2, "within 2 seconds")


def memory(server, disk, options):
    fill(server, disk, options.many)
    mount = Gabion(server, disk)
    say(f"  listed in {mount.start_seconds:.0f} s, with {mount.cpu_seconds():.0f} s of CPU")
    say(f"  find: {timed(lambda: mount.find(options.many)):.1f} s; peak memory: {mount.peak_mib():.0f} MiB")
    say(f"  databases: {sum(path.stat().st_size for path in mount.volume().glob('*.db')) / MIB:.0f} MiB")
    judge(mount.peak_mib() <= 200, "200 MiB")
    mount.end()


def main():
    parts = {part.__name__: part for part in (reads, find, change, memory)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts))
    for name, default in (("--mib", 256), ("--rounds", 5), ("--files", 100_000), ("--find-rounds", 1), ("--many", 1_000_000)):
        parser.add_argument(name, type=int, default=default, help="default: %(default)s")
    options = parser.parse_args()

    def body(directory):
        need_mounts()
        need("rclone")
        with Server(directory / "server", drives=1) as server:
            for name in options.only:
                say(name)
                parts[name](server, DiskApi.of(server).create(name), options)
    run_test(body)
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
