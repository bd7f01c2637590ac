"""What the marks add to a listing of 1,000 entries, three folders deep. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/disk/marks.py

Listings with and without marks take turns. The figures are medians of the server's CPU time.
"""

import statistics
import time

from benchmark import DISK, cpu_seconds
from disk_api import DiskApi
from outcome import check, check_equal, run_test, say
from server import Server
from shares import user

FOLDER = "Work/Clients/Acme/"
PATHS = [f"{FOLDER}offer {number:04}.pdf" for number in range(1000)]
ROUNDS = 401


def cost(server, disk, marks):
    before = cpu_seconds(server)
    check(disk.call("GET", "children", path=FOLDER, marks=marks).ok, "a listing failed")
    time.sleep(0.005)  # the kernel counts a thread's time when it stops running
    return (cpu_seconds(server) - before) * 1000


def body(directory):
    with Server(directory, drives=1) as server:
        disk = user(server, "ann").disk(DISK)
        user(server, "bob")
        DiskApi.of(server).create(DISK).share("manager", user="ann")
        disk.fill(dict.fromkeys(PATHS, b"x"))
        done = 0
        for count in (0, 10, 50, 500):
            for number in range(done, count):
                disk.share("reader", user="bob", path=PATHS[2 * number])
                disk.must("POST", "links", {"path": PATHS[2 * number + 1], "access": "view"})
            done = count
            first = cost(server, disk, "true")
            check_equal(sum("marks" in each for each in disk.children(FOLDER, marks="true")), 2 * count, "marked entries")
            pairs = [(cost(server, disk, None), cost(server, disk, "true")) for _ in range(ROUNDS)]
            plain, added = statistics.median(a for a, _ in pairs), statistics.median(b / a - 1 for a, b in pairs)
            say(f"{count} shares and {count} links: {plain:.2f} ms, marks add {added:.1%}; after a link's change {first:.1f} ms")


if __name__ == "__main__":
    run_test(body)
