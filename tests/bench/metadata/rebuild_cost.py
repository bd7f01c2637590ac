"""What rebuilding a drive costs when the cluster also holds many objects that have no shard on it. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/metadata/rebuild_cost.py DIRECTORY

Two stores with three drives each (2+1) are kept in DIRECTORY. Both have the same large objects, and one also has many tiny ones,
which are stored inline. In alternating rounds, the drive without metadata is wiped and replaced. The cost is the server's CPU
time from that command until it is idle again, so it includes all that the new ring sets off. The defaults need about 16 GB.
"""

import argparse
import os
import shutil
import statistics
from pathlib import Path

from many_objects import MIB, RATIO_MAX, Store
from operator_cli import admin
from outcome import check, run_test, say, wait_until

LARGE = 64 * MIB
DATA_SHARDS = 2


class RebuiltStore(Store):
    def __init__(self, directory, objects, mib):
        super().__init__(directory / f"{mib}-mib", objects)
        self.drive_bytes = mib * MIB

    def fill(self):
        """The tiny objects are stored while there is one drive, which is faster."""
        super().fill()
        others = [self.server.directory / f"drive{number}" for number in (2, 3)]
        self.server.drives += filter(Path.exists, others)
        with self.server:
            for drive in others[len(self.server.drives) - 1:]:
                drive.mkdir()
                admin(self.server, "drive", "add", "n1", str(drive), "--yes", "--wait")
                self.server.drives.append(drive)
                self.wait_idle()
            client, content = self.server.s3(), os.urandom(LARGE)
            client.create_bucket("large")
            for number in range(len(client.list("large")), self.drive_bytes * DATA_SHARDS // LARGE):
                check(client.put("large", str(number), content).ok, "storing a large object")
            wait_until(lambda: self.server.metric_sum("gabion_block_index_complete"), 1800, "the index is complete", step=0.5)

    def rebuild(self):
        """CPU-seconds."""
        drive = self.server.drives[-1]
        check(not list(drive.rglob("master.key")), f"{drive} holds metadata")
        shutil.rmtree(drive)
        drive.mkdir()
        with self.server:
            self.wait_idle()
            before = self.cpu()
            admin(self.server, "drive", "replace", f"n1/{drive.name}", "--with", str(drive), "--yes", "--wait")
            self.wait_idle()
            check(self.server.metric_sum("gabion_rebalance_bytes_total") >= self.drive_bytes, "the drive was not rebuilt")
            return self.cpu() - before


def body(_):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path)
    parser.add_argument("--objects", type=int, default=10_000_000, help="that have no shard on the drive")
    parser.add_argument("--mib", type=int, default=1024, help="on the drive")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    if min(options.objects, options.mib, options.rounds) <= 0 or options.mib * MIB * DATA_SHARDS % LARGE:
        parser.error("all numbers must be above 0, and --mib a multiple of 32")
    stores = [RebuiltStore(options.directory.resolve(), count, options.mib) for count in (0, options.objects)]
    for store in stores:
        store.fill()
    ratios = []
    for _ in range(options.rounds):
        alone, crowded = (store.rebuild() for store in stores)
        say(f"{options.mib} MiB: {alone:.2f} CPU-seconds alone, {crowded:.2f} beside {options.objects} objects")
        ratios.append(crowded / alone)
    say(f"median ratio: {statistics.median(ratios):.2f}")
    check(statistics.median(ratios) <= RATIO_MAX, f"more than {RATIO_MAX} times the cost")


if __name__ == "__main__":
    run_test(body)
