"""Subvolumes of btrfs are traced to their devices, and the safety line, the shards and the metadata go by those."""

import re
import subprocess
from contextlib import ExitStack

from absent_drives import refusal
from blocklog import need_loop_devices
from file_systems import mount_command, mounted
from health import wait_settled
from load import KIB, MIB, check_sweep
from operator_cli import admin, admin_json
from outcome import check, check_equal, need, run_test
from scenario import filled


def subvolumes(point, prefix, count):
    paths = [point / f"{prefix}{number}" for number in range(count)]
    for path in paths:
        subprocess.run(["btrfs", "subvolume", "create", path], check=True, capture_output=True)
    return paths


def shared(status):
    return [notice["drives"] for notice in status["notices"] if notice["code"] == "SHARED_DEVICE"]


def check_one_device(directory, pool):
    server, _ = filled(directory / "one", drives=subvolumes(pool, "all", 4), count=1)
    status = wait_settled(server)
    check_equal(shared(status), [["n1/all0", "n1/all1", "n1/all2", "n1/all3"]], "the drives that share a device")
    line = status["redundancy"]["summary"]
    check(line.startswith("some objects may not survive the loss of 1 device;"), f"the safety line is: {line}")
    server.stop()


def lose_device(server, lost):
    line = wait_settled(server)["redundancy"]["summary"]
    check(line.startswith("every object survives 1 device,"), f"the safety line is: {line}")
    now = admin_json(server, "ring", "rebalance", "--dry-run")["before"]["survives"]
    check(now.endswith("but only 1 device"), f"a plan says of the present: {now}")
    server.stop()
    for drive in server.drives:
        if drive.parent == lost:
            drive.rename(drive.with_name(f"lost-{drive.name}"))


def check_two_devices(directory, pools):
    server, ledger = filled(directory / "two", drives=subvolumes(pools[0], "a", 3) + subvolumes(pools[1], "b", 3), count=1)
    check_equal(shared(wait_settled(server)), [["n1/a0", "n1/a1", "n1/a2"], ["n1/b0", "n1/b1", "n1/b2"]], "the drives that share a device")
    check_equal([drive.name for drive in server.drives if (drive / "metadata/log").exists()], ["a0", "a1", "b0"], "the metadata drives")
    lose_device(server, pools[0])
    server.arguments = re.search(r"--accept-older-metadata \w+", refusal(server, "3 of 6 drives are absent"))[0].split()
    with server:
        check_sweep(ledger, server.s3(), "on one device of two")


def check_three_devices(directory, pools):
    """4+2 on seven drives or more survives a device only if the ring knows them, also that of a drive which is added."""
    *drives, added = subvolumes(pools[0], "c", 2) + subvolumes(pools[1], "d", 3) + subvolumes(pools[2], "e", 3)
    server, ledger = filled(directory / "three", drives=drives, count=8, sizes=[30 * KIB, MIB])
    admin(server, "drive", "add", "n1", str(added), "--yes", "--wait")
    server.drives.append(added)
    lose_device(server, pools[2])
    with server:
        check_sweep(ledger, server.s3(), "on two devices of three")


def check_growth_to_other_devices(directory, pools):
    server, ledger = filled(directory / "grown", drives=subvolumes(pools[0], "f", 4), count=1)
    for added in subvolumes(pools[1], "g", 2) + subvolumes(pools[2], "h", 1):
        admin(server, "drive", "add", "n1", str(added), "--yes", "--wait")
        server.drives.append(added)
    wait_settled(server, lambda status: status["redundancy"]["survivesDevices"] == 1, seconds=120)
    check_sweep(ledger, server.s3(), "after growth")
    server.stop()


def body(directory):
    need("mkfs.btrfs", "btrfs")
    need_loop_devices()
    pools = [directory / name / "pool" for name in ("first", "second", "third")]
    with ExitStack() as mounts:
        for pool in pools:
            pool.parent.mkdir()
            if not mounts.enter_context(mounted(pool, *mount_command(pool.parent, "btrfs"))):
                return
        check_one_device(directory, pools[0])
        check_two_devices(directory, pools)
        check_three_devices(directory, pools)
        check_growth_to_other_devices(directory, pools)


if __name__ == "__main__":
    run_test(body)
