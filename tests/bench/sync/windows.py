"""A first sync of small files by the client for Windows under Wine, beside the Linux client and rclone bisync. Run by hand:

    GABION=build/dist/gabion GABION_TOOLS=build/dist PYTHONPATH=tests/support python3 tests/bench/sync/windows.py

The programs take turns. The exit code is 1 if a target is missed.
"""

import argparse
import os
import statistics
import sys
from pathlib import Path

from benchmark import CONTENDERS, check_same, contender, judge, missed, positive, write_files
from contenders import ServerClient, timed
from outcome import run_test, say
from server import Server
from sync_client import sync_binary
from wine import Wine, windows_path


class SingleRuns(ServerClient):
    def __init__(self, directory, here, server, wine=None):
        super().__init__(directory, here, server, wine and wine.variables)
        self.command = ["wine", wine.client] if wine else [sync_binary()]
        for device in self.devices:
            device.environment["GABION_SYNC_HOME"] = windows_path(device.home)
            folder = windows_path(device.folder) if wine else device.folder
            device.run(*self.command, "add", folder, f"{server.endpoint}/{self.disk}")

    def first_sync(self):
        return [timed(lambda: device.run(*self.command, "run", "--once")) for device in self.devices]


def busy_seconds():
    """Of the whole machine, as Wine does much of a program's work in its own server."""
    return sum(map(int, Path("/proc/stat").read_text().split()[1:4])) / os.sysconf("SC_CLK_TCK")


def compare(directory, options):
    def fill(here):
        write_files(here, options.files, 1024)

    wine = Wine(directory)
    CONTENDERS.update(linux=SingleRuns, windows=lambda *arguments: SingleRuns(*arguments, wine))
    seconds = {name: [] for name in ["linux", "windows"] + ([] if options.without_rclone else ["rclone"])}
    with Server(directory / "server") as server:
        for number in range(options.rounds):
            for name, times in seconds.items():
                with contender(directory, server, name, f"round{number}", fill) as program:
                    before = busy_seconds()
                    up, down = program.first_sync()
                    say(f"{name}: upload {up:.1f} s, download {down:.1f} s, {busy_seconds() - before:.1f} s of CPU")
                    check_same(program)
                times.append(up + down)
    ratios = {name: statistics.median(seconds["windows"]) / statistics.median(times) for name, times in seconds.items()}
    judge(ratios["linux"] <= 3, f"at most 3 times the Linux client's time: {ratios['linux']:.1f} times")
    if "rclone" in ratios:
        judge(ratios["rclone"] < 1, f"sooner than rclone bisync on Linux: {ratios['rclone']:.2f} of its time")
    if missed:
        sys.exit(f"{len(missed)} of the targets are missed")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=positive, default=10_000, help="of 1 KiB (default: 10000)")
    parser.add_argument("--rounds", type=positive, default=3, help="(default: 3)")
    parser.add_argument("--without-rclone", action="store_true")
    options = parser.parse_args()
    run_test(lambda directory: compare(directory, options))


if __name__ == "__main__":
    main()
