"""What a shared folder costs its member, beside the owner of a disk of a million files. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/disk/shares.py [FILES]

The owner is an ordinary user who manages the disk. Both take turns, and the figures are medians of the server's CPU time.
"""

import statistics
import sys

from benchmark import DISK, connect, cpu_seconds, fill, write_batches
from disk_api import DiskApi
from outcome import check, run_test, say
from server import Server
from tenancy import Admin

ROUNDS = 7
SHARED = "large/"


def user(server, name):
    Admin(server).run("user", "create", name)
    return DiskApi.of(server, Admin(server).key("key", "create", name), timeout=300)


def compare(server, what, work, sides, rounds=ROUNDS):
    seconds = [[], []]
    for _ in range(rounds):
        for each, side in zip(seconds, sides):
            side[0].s3.close()  # the server may have ended it as idle
            before = cpu_seconds(server)
            check(work(*side), f"{what} gives nothing")
            each.append(cpu_seconds(server) - before)
    owner, member = map(statistics.median, seconds)
    say(f"{what}: the owner {owner * 1000:.0f} ms, the member {member * 1000:.0f} ms, {member / owner:.2f} times")


def body(directory):
    with Server(directory / "server") as server:
        DiskApi.of(server).create(DISK)
        fill(server, int(sys.argv[1]) if sys.argv[1:] else 1_000_000)
        disk, owner, member = connect(server), user(server, "owner").disk(DISK), user(server, "member")
        disk.share("manager", user="owner")
        (share,) = disk.must("PUT", "members", {"user": "member", "role": "editor", "path": SHARED})["shares"]
        member = member.disk(share["name"])
        sides = [(owner, SHARED), (member, "")]
        cursors = {each: each.head() for each in (owner, member)}
        write_batches(server, [(SHARED + "new", 90_000_000 + number) for number in range(10)], 100)
        names = [entry["path"] for entry in member.children("new")]

        def download(each, top):
            batches = [[{"path": top + name} for name in names[first : first + 200]] for first in range(0, len(names), 200)]
            return all("data" in each.must("POST", "contents", {"files": batch})["results"][0] for batch in batches)

        compare(server, "listing the folder", lambda each, top: each.children(top), sides)
        compare(server, "listing it through S3", lambda each, top: each.s3.list(each.name, top), sides)
        compare(server, "a sync client's first listing", lambda each, _: each.pages("nodes", "nodes", limit=2000), sides, 1)
        compare(server, "10,000 changes", lambda each, _: each.changes(cursors[each], limit=2000)[0], sides)
        compare(server, "10,000 small files in batches", download, sides)
        compare(server, "1,000 small GETs", lambda each, top: [each.read(top + name) for name in names[:1000]], sides)


if __name__ == "__main__":
    run_test(body)
