"""What deduplication saves on daily backups, and what it costs. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support:tests/integration/storage python3 tests/bench/deduplication/backups.py

A tree of files is put into one archive each day, as tar does, after some of its files were edited, replaced, added and removed. The
same archives go into two buckets, one of which is deduplicated, and so does data that nobody has: that shows what the search costs
where it finds nothing.
"""

import argparse
import random
import time
from pathlib import Path

from deduplication import bytes_of
from outcome import check, run_test, say
from payload import stream
from s3 import UNSIGNED, object_path
from server import Server
from tenancy import Admin

MIB = 1024 * 1024


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--days", type=int, default=10)
    parser.add_argument("--files", type=int, default=400)
    parser.add_argument("--changed", type=float, default=0.03, help="part of the files that change a day")
    parser.add_argument("--drives", type=int, default=6)
    return parser.parse_args()


class Tree:
    """Files of log-normal sizes, as they are found in homes and on file servers."""

    def __init__(self, files):
        self.random, self.made = random.Random(7), 0
        self.files = [self.new() for _ in range(files)]

    def new(self):
        self.made += 1
        return stream(self.made, min(64 * MIB, int(self.random.lognormvariate(11.5, 2.2)) + 1))

    def live_a_day(self, part):
        for _ in range(int(len(self.files) * part)):
            at = self.random.randrange(len(self.files))
            cut = self.random.randrange(len(self.files[at]) + 1)
            what = self.random.randrange(4)
            if what == 0:
                self.files[at] = self.new()
            elif what == 1:
                self.files.insert(at, self.new())
            elif what == 2:
                del self.files[at]
            else:
                self.files[at] = self.files[at][:cut] + stream(self.random.randrange(2**40), 500) + self.files[at][cut:]

    def archive(self):
        return b"".join(str(len(data)).encode().ljust(512, b"\0") + data + b"\0" * (-len(data) % 512) for data in self.files)


def processor_seconds(server):
    fields = Path(f"/proc/{server.pid()}/stat").read_text().rpartition(") ")[2].split()
    return (int(fields[11]) + int(fields[12])) / 100


class Costs:
    def __init__(self, server):
        self.server, self.s3, self.totals = server, server.s3(timeout=300), {}

    def put(self, bucket, key, data):
        began, used = time.monotonic(), processor_seconds(self.server)
        check(self.s3.request("PUT", object_path(bucket, key), body=data, payload_hash=UNSIGNED).ok, f"{bucket}/{key}")
        sums = self.totals.setdefault((bucket, key.partition("/")[0]), [0, 0, 0])
        for i, more in enumerate((len(data), time.monotonic() - began, processor_seconds(self.server) - used)):
            sums[i] += more

    def show(self):
        for (bucket, what), (size, seconds, processor) in sorted(self.totals.items()):
            say(f"{what:8} {bucket:6} {size / MIB:7.0f} MiB  {size / MIB / seconds:6.0f} MiB/s  "
                f"{1000 * processor / (size / MIB):5.2f} ms of processor a MiB")


def body(directory):
    options = parse()
    with Server(directory / "server", drives=options.drives) as server:
        admin, costs, tree = Admin(server), Costs(server), Tree(options.files)
        for bucket in ("plain", "once"):
            check(costs.s3.create_bucket(bucket).ok, "a bucket")
        admin.run("dedup", "set", "on", "--bucket", "once")
        logical = 0
        for day in range(1, options.days + 1):
            archive = tree.archive()
            logical += len(archive)
            order = ("plain", "once") if day % 2 else ("once", "plain")
            for bucket in order:
                costs.put(bucket, f"backup/{day:02}", archive)
            stored, _ = bytes_of(admin, "default")
            say(f"day {day:2}: {logical / MIB:7.0f} MiB of backups are stored in {stored / MIB:7.0f} MiB")
            tree.live_a_day(options.changed)
        for i in range(10):
            for bucket in ("plain", "once") if i % 2 else ("once", "plain"):
                costs.put(bucket, f"new/{i}", stream(10**6 + 2 * i + (bucket == "once"), 64 * MIB))
        costs.show()


if __name__ == "__main__":
    run_test(body)
