"""Drives of unequal and changing size: the promised room, the advice, weights, and what plans and the status say."""

import os
import subprocess

from health import summary, wait_settled
from load import MIB
from operator_cli import admin, admin_json, wait_code
from outcome import at_end, can_mount, check, check_equal, run_test, wait_until
from server import Server


def mount(point, mib):
    point.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mib}m", "tmpfs", point], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", point], check=True))
    return point


def resize(point, mib):
    subprocess.run(["mount", "-o", f"remount,size={mib}m", point], check=True)


def standard(server):
    return admin_json(server, "class", "ls")["items"][0]


def drive(server, name):
    return next(item for item in admin_json(server, "drive", "ls")["items"] if item["name"] == name)


def room(directory):
    drives = [mount(directory / f"d{number}", mib) for number, mib in enumerate((240, 240, 2000))]
    with Server(directory, drives=drives) as server:
        s3, data, stored = server.s3(), os.urandom(4 * MIB), 0
        s3.create_bucket("room")
        wait_settled(server)
        promised = standard(server)["availableBytes"]
        advice = admin(server, "class", "ls").stderr
        check("limited by n1/d0, n1/d1:" in advice, f"the small drives are not named: {advice}")
        while s3.put("room", str(stored), data).ok:
            stored += len(data)
        check(abs(promised - stored) <= stored / 10, f"{promised} bytes were promised, and {stored} fit")
        check("unreadable" not in summary(wait_code(server, "DRIVE_FULL")), "a full store is called unreadable")
        for small in drives[:2]:
            resize(small, 2000)
        wait_until(lambda: "roomLimit" not in standard(server), 60, "larger drives end the limit")
        wait_until(lambda: s3.put("room", "more", data).ok, 60, "writes go on")


def weights(directory):
    drives = [mount(directory / f"d{number}", 500) for number in range(8)]
    with Server(directory, drives=drives) as server:
        s3, data = server.s3(), os.urandom(100_000)
        s3.create_bucket("weighed")
        check(all(s3.put("weighed", str(number), data).ok for number in range(20)), "an upload failed")
        wait_settled(server)
        admin(server, "drive", "weight", "n1/d1", "100MiB", "--yes", "--wait")
        for bad in ("0", "4", "large"):
            check("SIZE must be" in admin(server, "drive", "weight", "n1/d1", bad, code=None).stderr, f"{bad} is a weight")
        for grown in drives[:2]:
            resize(grown, 5000)
        wait_settled(server, lambda _: drive(server, "n1/d0")["places"] == 1024)
        check(drive(server, "n1/d1")["places"] < 300, "a weight that was set has followed the size")
        admin(server, "drive", "weight", "n1/d1", "auto", "--yes", "--wait")
        check_equal(drive(server, "n1/d1")["places"], 1024, "the places of the other large drive")
        check(all(s3.get("weighed", str(number)).body == data for number in range(20)), "an object has changed")

        plan = admin_json(server, "drive", "add", "n1", str(mount(directory / "new", 700)), "--dry-run")
        check_equal(plan["after"]["capacityBytes"] - plan["before"]["capacityBytes"], 700 * MIB, "what the new drive adds")
        check("unequal" in " ".join(plan["warnings"]), f"the plan does not say that space is wasted: {plan}")
        resize(drives[2], 5000)
        wait_until(lambda: "code 1+2 would have room" in standard(server).get("roomLimit", ""), 60, "a better code is named")


def body(directory):
    if can_mount(directory):
        room(directory / "room")
        weights(directory / "weights")


run_test(body)
