"""`gabion-sync run --once` beside `rclone copy` on a slow link, and pinning beside a plain download. Run by hand:

    GABION=build/dist/gabion GABION_TOOLS=build/dist PYTHONPATH=tests/support python3 tests/bench/sync/slow_link.py

Both have their default settings and use the same server. A relay on loopback adds the delay and limits the rate. The exit code
is 1 if a target is missed.
"""

import argparse
import itertools
import os
import statistics
import sys

from benchmark import judge, missed
from contenders import Device, timed
from disk_api import DiskApi
from outcome import need, run_test, say
from poor_link import PoorLink
from server import ROOT, Server, pause
from sync_client import check_same_tree, read_tree, sync_binary, write_tree
from sync_mount import MIB, need_mounts

LOADS = {"4KiB": (600, 4096), "400kB": (100, 400_000), "80MiB": (1, 80 * MIB)}
numbers = itertools.count()


class Round:
    """New files on a first device, and an empty disk."""

    def __init__(self, server, link, load):
        self.server, self.link = server, link
        self.disk = DiskApi.of(server).create(f"disk{next(numbers)}").name
        self.here, self.there = self.device(), self.device()
        count, size = LOADS[load]
        self.files = {str(number): os.urandom(size) for number in range(count)}
        write_tree(self.here.folder, self.files)
        pause(0.3)  # the client waits for a file that was just written

    def device(self):
        home = self.server.directory / f"home{next(numbers)}"
        remote = {"TYPE": "s3", "PROVIDER": "Other", "ENDPOINT": self.link.endpoint, "ACCESS_KEY_ID": ROOT.access_key,
                  "SECRET_ACCESS_KEY": ROOT.secret_key}
        variables = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key,
                     "AWS_ENDPOINT_URL": self.link.endpoint, "AWS_EC2_METADATA_DISABLED": "true"}
        return Device(home, home / "files", variables | {f"RCLONE_CONFIG_G_{name}": value for name, value in remote.items()})

    def sync(self, device, *options):
        device.run(sync_binary(), "add", device.folder, f"{self.link.endpoint}/{self.disk}", *options)
        return timed(lambda: device.run(sync_binary(), "run", "--once"))

    def gabion(self):
        seconds, laptop = {"up": self.sync(self.here), "down": self.sync(self.there)}, self.device()
        self.sync(laptop, "--on-demand")
        seconds["pin"] = timed(lambda: laptop.run(sync_binary(), "pin", laptop.folder)) + self.sync(laptop)
        laptop.run(sync_binary(), "remove", laptop.folder)  # leaves the pinned files
        for device in (self.there, laptop):
            check_same_tree(read_tree(device.folder), self.files, "the downloaded files")
        return seconds

    def rclone(self):
        up = timed(lambda: self.here.run("rclone", "copy", self.here.folder, f"g:{self.disk}"))
        down = timed(lambda: self.there.run("rclone", "copy", f"g:{self.disk}", self.there.folder))
        check_same_tree(read_tree(self.there.folder), self.files, "the files that rclone downloaded")
        return {"rclone up": up, "rclone down": down}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=LOADS, default=list(LOADS))
    for name, default in (("--round-trip-ms", 100), ("--mbit", 20), ("--rounds", 1)):
        parser.add_argument(name, type=int, default=default, help="default: %(default)s")
    options = parser.parse_args()

    def body(directory):
        need_mounts()
        need("rclone")
        with Server(directory / "server", drives=1) as server:
            link = PoorLink(server.port, options.round_trip_ms / 1000, options.mbit)
            for load in options.only:
                count, size = LOADS[load]
                say(f"{count} x {load}: the bytes alone take {count * size * 8e-6 / options.mbit:.1f} s")
                rounds = [Round(server, link, load).gabion() | Round(server, link, load).rclone() for _ in range(options.rounds)]
                seconds = {what: statistics.median(each[what] for each in rounds) for what in rounds[0]}
                say("  " + ", ".join(f"{what} {value:.2f} s" for what, value in seconds.items()))
                for way in ("up", "down"):
                    judge(seconds[way] <= seconds[f"rclone {way}"], f"at least as fast as rclone: {load} {way}")
                judge(seconds["pin"] <= 1.5 * seconds["down"], f"pinning within 1.5 times a download: {load}")
    run_test(body)
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
