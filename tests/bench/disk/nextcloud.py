"""What a large disk costs Nextcloud's desktop client, and what the ETags of folders cost a writer. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/disk/nextcloud.py --baseline GABION_0_5_0

A user has a home and one team disk. Each side of a comparison has its own server with six drives, and the sides take turns.
"""

import argparse
import contextlib
import random
import statistics

from benchmark import DISK, cpu_seconds, s3_rate, timed
from disk_api import DiskApi
from disk_tenant import Tenant
from nextcloud_api import App
from nextcloud_cmd import Desktop
from outcome import check, check_equal, run_test, say
from server import Server

FEW = 100
POLLS = 500
FIRST_SYNC_SECONDS = 7200
# Connections, and the files of 4 KiB that they write in a turn.
WRITE_CASES = ((1, 500), (64, 5000))


def path_of(number):
    """The top has ten folders, however many files there are."""
    return "/".join(f"folder {number // 10**level % 10}" for level in range(3)) + f"/file {number}"


class Side:
    def __init__(self, server, count):
        tenant, files = Tenant(server, "acme"), {path_of(number): b"%d" % number for number in range(count)}
        ann = tenant.user("ann")
        self.server, self.count, self.app = server, count, App(ann.s3, "ann")
        self.disk = DiskApi.of(server, tenant.root, timeout=300).create(DISK)
        self.disk.fill(files)
        self.disk.share("editor", user="ann")
        self.desktop = Desktop(server.directory / "desktop", server, "ann", ann.s3.credentials)
        self.desktop.write({f"{DISK}/{path}": data for path, data in files.items()})  # this saves the downloads
        seconds, code = timed(lambda: self.desktop.run(FIRST_SYNC_SECONDS))
        check_equal(code, 0, "the exit code of the first sync")
        say(f"{count} files: the first sync took {seconds:.0f} s")

    def sync(self, what):
        seconds, code = timed(lambda: self.desktop.run(FIRST_SYNC_SECONDS))
        check_equal(code, 0, f"the exit code of {what}")
        listed = self.desktop.requested("PROPFIND")
        say(f"{self.count} files, {what}: {len(self.desktop.proxy.requests)} requests in {seconds:.1f} s, listing {listed}")
        return [path.strip("/") for path in listed]


def polls(sides):
    """The window asks for the root's ETag. A sync lists the root."""
    for what, request in (("the root's ETag", lambda app: app.entry("", ["d:getetag"])), ("the root's listing", App.list)):
        seconds = {side: [] for side in sides}
        for _ in range(POLLS):
            for side in sides:
                seconds[side].append(timed(lambda: request(side.app))[0])
        medians = [statistics.median(seconds[side]) for side in sides]
        figures = ", ".join(f"{median * 1000:.2f} ms with {side.count} files" for side, median in zip(sides, medians))
        say(f"{what}: {figures}, {medians[1] / medians[0]:.2f} times")


def syncs(side):
    check_equal(side.sync("a sync without changes"), [""], "the listed folders")
    path = path_of(FEW - 1)
    side.disk.put(path, b"changed")
    names = [DISK, *path.split("/")]
    ancestors = ["/".join(names[:depth]) for depth in range(len(names))]
    check_equal(side.sync("a sync after one change"), ancestors, "the listed folders")
    check_equal(side.desktop.requested("GET"), [f"{DISK}/{path}"], "the downloads")


def writes(baseline, server, rounds, scale):
    servers = [baseline, server]
    for each in servers:
        DiskApi.of(each).create(DISK)
    for depth in (1, 6):
        for connections, files in WRITE_CASES:
            rates, costs, count = {each: [] for each in servers}, {each: [] for each in servers}, max(1, int(files * scale))
            for turn in range(rounds):
                prefix = f"{depth}-{connections}-{turn}/" + "below/" * (depth - 1)
                for each in random.sample(servers, len(servers)):
                    before = cpu_seconds(each)
                    rates[each].append(s3_rate(each, DISK, "--op", "put", "--once", "--size", "4KiB", "--prefix", prefix,
                                               "--objects", str(count), "--concurrency", str(connections)))
                    costs[each].append((cpu_seconds(each) - before) / count)
            shares = sorted(100 * new / old for new, old in zip(rates[server], rates[baseline]))
            old_cost, new_cost = (statistics.median(costs[each]) * 1e6 for each in servers)
            say(f"writes at depth {depth} over {connections} connections: {statistics.median(rates[server]):.0f} a second, "
                f"{statistics.median(shares):.0f}% of the baseline (from {shares[0]:.0f}% to {shares[-1]:.0f}%); "
                f"{new_cost:.0f} µs of the server's CPU each, against {old_cost:.0f} µs")


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, default=100_000, help=f"on the large disk; more than {FEW}, or 0 for no such disk")
    parser.add_argument("--baseline", metavar="BINARY", help="also compare small writes with this server")
    parser.add_argument("--rounds", type=int, default=9, help="of that comparison")
    parser.add_argument("--scale", type=float, default=1, help="of the number of writes in a round")
    options = parser.parse_args()
    check(options.files > FEW or options.files == 0, f"--files must be above {FEW}, or 0")
    if options.files:
        with contextlib.ExitStack() as servers:
            sides = [Side(servers.enter_context(Server(directory / str(count))), count) for count in (FEW, options.files)]
            polls(sides)
            for side in sides:
                syncs(side)
    if options.baseline:
        with Server(directory / "baseline", command=[options.baseline]) as baseline, Server(directory / "server") as server:
            writes(baseline, server, options.rounds, options.scale)


if __name__ == "__main__":
    run_test(body)
