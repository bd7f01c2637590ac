"""Subvolumes of btrfs are traced to their devices, and both the safety line and the metadata go by those."""

import subprocess
from contextlib import ExitStack

from blocklog import need_loop_devices
from file_systems import mount_command, mounted
from health import wait_settled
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


def check_two_devices(directory, pools):
    server, _ = filled(directory / "two", drives=subvolumes(pools[0], "a", 2) + subvolumes(pools[1], "b", 2), count=1)
    status = wait_settled(server)
    check_equal(shared(status), [["n1/a0", "n1/a1"], ["n1/b0", "n1/b1"]], "the drives that share a device")
    line = status["redundancy"]["summary"]
    check(line.startswith("every object survives 1 device,"), f"the safety line is: {line}")
    server.stop()


def check_metadata_is_spread(directory, pools):
    server, _ = filled(directory / "spread", drives=subvolumes(pools[0], "c", 3) + subvolumes(pools[1], "d", 3), count=1)
    server.stop()
    check_equal([drive.name for drive in server.drives if (drive / "metadata/log").exists()], ["c0", "c1", "d0"], "the metadata drives")


def body(directory):
    need("mkfs.btrfs", "btrfs")
    need_loop_devices()
    pools = [directory / name / "pool" for name in ("first", "second")]
    with ExitStack() as mounts:
        for pool in pools:
            pool.parent.mkdir()
            if not mounts.enter_context(mounted(pool, *mount_command(pool.parent, "btrfs"))):
                return
        check_one_device(directory, pools[0])
        check_two_devices(directory, pools)
        check_metadata_is_spread(directory, pools)


if __name__ == "__main__":
    run_test(body)
