"""Commands that cause copies of the metadata wait for them, and a drive cannot be removed before they are whole."""

import json

from drive_full import SmallDisks
from health import codes, wait_settled
from load import check_sweep
from metadata_drives import SIZES, admin, flag, holders, make_ssds, unmount
from outcome import check, run_test, say, wait_until
from scenario import filled
from server import run_admin

WAIT = ("--yes", "--wait=60")


def drives_of(server):
    return {drive["name"]: drive for drive in json.loads(admin(server, "--json", "drive", "ls"))["items"]}


def replaced_ssd(directory):
    ssds = make_ssds(directory, 4)
    server, ledger = filled(directory / "server", count=1, sizes=SIZES, arguments=flag(ssds[:3]))
    server.kill()
    unmount(ssds[0])
    wait_settled(server.start(), lambda status: "DRIVE_DOWN" in codes(status), healthy=False)
    admin(server, "drive", "replace", "n1/ssd1", "--with", str(ssds[0]), *WAIT)
    server.kill()
    unmount(*ssds[1:3])
    check_sweep(ledger, server.start().s3(), "from the replacement alone")
    wait_settled(server, lambda status: "DRIVE_DOWN" in codes(status), healthy=False)
    admin(server, "drive", "replace", drives_of(server)["n1/ssd2"]["id"], "--with", f"{ssds[3]}/", *WAIT)
    server.kill()
    check((ssds[3] / "metadata/state/current").exists(), "no copy on a replacement at another path")


def data_drives(directory):
    server, _ = filled(directory / "server", 1, count=1, sizes=SIZES)
    for number in range(2, 5):
        drive = directory / f"drive{number}"
        drive.mkdir()
        admin(server, "drive", "add", "n1", str(drive), *WAIT)
        server.drives.append(drive)
        check(all((each / "metadata/state/current").exists() for each in holders(server)), "a copy is not whole")
        check(len(holders(server)) >= 2, "the node has grown without a second copy")
    admin(server, "ring", "rebalance", "--partitions", "8192", *WAIT)
    check(not any("pendingMetadataCopies" in each for each in drives_of(server).values()), "copies are pending")
    server.kill()


def no_room(directory):
    def check_refused(*words):
        done = run_admin(server, "drive", *words, "--yes")
        check(done.returncode == 5 and "have room" in done.stderr, f"{words}: {done.returncode} {done.stderr}")

    ssds = make_ssds(directory)
    with SmallDisks(directory / "disks", 6) as disks:
        drives = [point / "drive" for point in disks.points]
        server, ledger = filled(directory / "server", drives, count=1, sizes=SIZES, arguments=flag(ssds))
        admin(server, "drive", "drain", "n1/ssd1", *WAIT)
        points = [drive.parent for drive in holders(server)]
        points = [point for point in disks.points if point not in points] + points[:1]
        for point in points:
            disks.fill(point)
        wait_until(lambda: "take the metadata from n1/ssd1" in run_admin(server, "cluster", "status").stdout, 60, "health tells", 0.5)
        check_refused("remove", "n1/ssd1")
        check_refused("drain", "n1/ssd2")
        for point in points:
            disks.free(point)
        wait_until(lambda: run_admin(server, "drive", "drain", "n1/ssd2", "--dry-run").returncode == 0, 60, "there is room", 0.5)
        admin(server, "drive", "drain", "n1/ssd2", *WAIT)
        for ssd in ssds:
            admin(server, "drive", "remove", f"n1/{ssd.name}", "--yes")
        server.kill()
        unmount(*ssds)
        server.arguments = []
        check_sweep(ledger, server.start().s3(), "from the data drives")
        server.kill()


def body(directory):
    for part in (replaced_ssd, data_drives, no_room):
        say(part.__name__)
        part(directory / part.__name__)


if __name__ == "__main__":
    run_test(body)
