"""Status names drives by where they are now, flags directories on one device and counts their capacity once, and
cluster.create = no or cluster.marker keeps a node from making a new cluster on empty mount points."""

import os
import shutil

from operator_cli import admin, admin_json, problems, wait_status
from outcome import check, check_equal, run_test, runs_on_temporary_storage
from server import Server


def ids_by_name(server):
    return {drive["name"]: drive["id"] for drive in admin_json(server, "drive", "ls")["items"]}


def empty_mount_points(server):
    server.arguments = ["--cluster-create", "no"]
    server.start(wait=False)
    check(server.wait_exit() != 0, "the node made a cluster although cluster.create is no")
    check("check that the drives are mounted" in server.log_tail(), f"no reason is given: {server.log_tail()}")
    check(not any(any(drive.iterdir()) for drive in server.drives), "something was written to the empty mount points")
    server.arguments = []
    server.start().stop()
    server.arguments = ["--cluster-create", "no"]  # an existing cluster starts with it
    server.start()


def remembered_node(directory):
    marker = directory / "marker"
    arguments = ["--cluster-marker", str(marker)]
    mounted = Server(directory / "mounted", drives=2).start()
    mounted.arguments = arguments  # as after an upgrade of the package
    mounted.restart().restart().stop()
    empty = Server(directory / "empty", drives=2, arguments=arguments)
    check(empty.start(wait=False).wait_exit() != 0 and f"delete {marker}" in empty.log_tail(1), f"no refusal: {empty.log_tail()}")
    check(not any(any(drive.iterdir()) for drive in empty.drives), "something was written to the empty mount points")
    marker.unlink()
    empty.start().stop()
    check(mounted.start(wait=False).wait_exit() != 0 and "another cluster" in mounted.log_tail(1), f"no refusal: {mounted.log_tail()}")


def shared_device(server):
    status = wait_status(server, lambda status: status["redundancy"]["known"], "all drives have reported")
    space = os.statvfs(server.drives[0])
    size = space.f_blocks * space.f_frsize
    check(size - 3 < status["capacity"]["rawBytes"] <= size, f"{status['capacity']} on a file system of {size} bytes")
    check_equal(status["health"], "ok", "health with a notice")
    notices = [(notice["code"], notice["drives"]) for notice in status["notices"]]
    codes = ["SHARED_DEVICE", "TEMPORARY_DRIVE"] if runs_on_temporary_storage() else ["SHARED_DEVICE"]
    check_equal(notices, [(code, ["n1/drive1", "n1/drive2", "n1/drive3"]) for code in codes], "notices")
    check_equal(status["redundancy"]["survivesDevices"], 0, "the devices that may be lost")
    check("may not survive the loss of 1 device" in status["redundancy"]["summary"], f"the safety line: {status['redundancy']}")
    check("SHARED_DEVICE" in admin(server, "cluster", "status").stdout, "the text of status has no notice")
    check_equal(admin(server, "drive", "ls").stdout.count("(shared)"), 3, "drives flagged in the listing")
    server.wait_log("will fail together")


def moved_mount_points(server):
    before = ids_by_name(server)
    server.stop()
    one, two, three = server.drives
    moved = one.with_name("moved")
    one.rename(moved)
    two.rename(one)
    server.drives = [one, moved, three]
    server.start()
    want = {"n1/moved": before["n1/drive1"], "n1/drive1": before["n1/drive2"], "n1/drive3": before["n1/drive3"]}
    check_equal(ids_by_name(server), want, "names after the mount points changed")

    # A disk dies, and at the next boot another one is mounted in its place.
    server.stop()
    shutil.rmtree(three)
    moved.rename(three)
    server.drives = [one, three]
    server.start()
    missing = "n1/missing-" + before["n1/drive3"][:8]
    want = {"n1/drive3": before["n1/drive1"], "n1/drive1": before["n1/drive2"], missing: before["n1/drive3"]}
    check_equal(ids_by_name(server), want, "names after a drive took the path of a lost one")
    status = wait_status(server, lambda status: "DRIVE_DOWN" in problems(status), "the lost drive is reported")
    down = problems(status)["DRIVE_DOWN"]
    check(missing in down and "drive3" not in down, f"status points at a healthy drive: {down}")


def body(directory):
    remembered_node(directory)
    server = Server(directory, drives=3)
    empty_mount_points(server)
    shared_device(server)
    moved_mount_points(server)
    server.stop()


if __name__ == "__main__":
    run_test(body)
