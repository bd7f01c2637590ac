"""A store fills up, and a seventh of the objects is deleted or a drive is added. Writes resume with the default settings."""

import os
import shutil
import subprocess

from health import codes
from operator_cli import admin, admin_json, wait_status
from outcome import at_end, can_mount, check, check_equal, run_test, wait_until
from server import Server, pause

BLOB = os.urandom(1 << 20)
PARTIAL = 8


def reclaimable(server):
    return admin_json(server, "capacity")["total"]["reclaimableBytes"]


def compacts_on_request(directory):
    blob = BLOB[:1_000_000]  # its shards are too small for holes
    with Server(directory, drives=3, arguments=["--gc-grace", "1"]) as server:
        s3 = server.s3()
        check(s3.create_bucket("data").ok and all(s3.put("data", str(i), blob).ok for i in range(30)), "cannot store objects")
        check(all(s3.delete("data", str(i)).ok for i in range(0, 30, 10)), "cannot delete objects")
        wait_until(lambda: (reclaimable(server) or 0) > 4 * len(blob), 30, "the garbage is reported", 0.3)
        admin(server, "compact")
        check(server.metric_sum("gabion_drive_compacted_segments_total") >= 3, "nothing was compacted")
        wait_until(lambda: reclaimable(server) == 0, 30, "no garbage is left", 0.3)
        check(all(s3.get("data", str(i)).body == blob for i in range(30) if i % 10), "an object has changed")
        check(all(s3.delete("data", str(i)).ok for i in range(30) if i % 10), "cannot delete objects")
        used = admin_json(server, "capacity")["total"]["usedBytes"]
        check(s3.put("data", "small", BLOB[:200_000]).ok and s3.delete("data", "small").ok, "cannot store and delete")
        check(all(s3.put("data", f"inline{i}", BLOB[:1000]).ok for i in range(100)), "cannot store objects")
        check_equal(admin_json(server, "capacity")["storedBytes"], 100_000, "the size of the inline objects")
        wait_until(lambda: server.metric_sum("gabion_drive_shards") == 0, 30, "the garbage is collected", 0.3)
        check_equal(admin_json(server, "compact")["items"][0]["reclaimableBytes"] < 50_000, True, "a small store is compacted")
        # Each of its two copies has up to 1 MiB of zeros ahead of the log.
        wait_until(lambda: 100_000 < admin_json(server, "capacity")["total"]["usedBytes"] < min(used, 3 * len(BLOB)), 30,
                   "the metadata counts as used", 0.3)
        shutil.rmtree(server.drives[2])
        wait_status(server, lambda status: "DRIVE_DOWN" in codes(status), "the drive is down")
        check("too few drives are up" in admin(server, "status").stdout, "the status does not say that writes fail")
        check(not s3.put("data", "refused", BLOB).ok, "a write succeeds with two of three drives")
        check("n1/drive3 is down" in admin(server, "compact", code=PARTIAL).stdout, "the skipped drive is not named")


def mounted(drive, size):
    drive.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", drive], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", drive], check=True))
    return drive


def has_a_way_out(directory):
    drives = [mounted(directory / f"drive{number}", "256m") for number in range(3)]
    with Server(directory, drives=drives) as server:
        s3, count = server.s3(), 0
        check(s3.create_bucket("data").ok, "cannot create the bucket")
        while s3.put("data", str(count), BLOB).ok:
            count += 1
        wait_status(server, lambda status: "DRIVE_FULL" in codes(status), "the full drives are reported")
        check(all(s3.delete("data", str(i)).ok for i in range(0, count, 7)), "cannot delete objects")
        for i in range(count // 14):
            wait_until(lambda i=i: s3.put("data", f"again{i}", BLOB).ok, 90, "a write succeeds", 0.5)
        check_equal([i for i in range(count) if i % 7 and s3.get("data", str(i)).body != BLOB], [], "the objects that changed")

        admin(server, "compact")  # or compaction makes room again before the plan is made
        while s3.put("data", f"more{count}", BLOB).ok:
            count += 1
        wait_status(server, lambda status: sum(p["code"] == "DRIVE_FULL" for p in status["problems"]) >= 1, "the store is full")
        plans = [admin(server, "drive", "add", "n1", str(mounted(directory / name, "256m")), "--yes").stderr for name in "ab"]
        check("will stay full" in plans[0], f"the fourth drive is spent on parity: {plans[0]}")
        check("not enough" not in plans[1], f"the fifth drive makes room: {plans[1]}")
        for i in range(10):
            wait_until(lambda i=i: s3.put("data", f"grown{i}", BLOB).ok, 90, "a write succeeds after a drive was added", 0.5)


def is_full_of_inline_objects(directory):
    small = BLOB[:8000]
    with Server(directory, drives=[mounted(directory / f"drive{number}", "200m") for number in range(2)]) as server:
        s3, count = server.s3(), 0
        check(s3.create_bucket("data").ok, "cannot create the bucket")

        def fill_and_see_report():
            nonlocal count
            while s3.put("data", str(count), small).ok:
                count += 1
            pause(1)
            return "METADATA_DRIVE_FULL" in codes(wait_status(server, bool, "the status is known"))

        for _ in range(7):  # a checkpoint or a rewrite makes some room again, also after these rounds
            fill_and_see_report()
        wait_until(fill_and_see_report, 90, "the full drives are reported")
        rule = "<Rule><Status>Enabled</Status><Filter/><Expiration><Days>9</Days></Expiration></Rule>"
        rules = f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>".encode()
        check_equal(s3.request("PUT", "/data", [("lifecycle", "")], body=rules).status, 200, "setting a lifecycle rule")
        check(s3.delete_many("data", [str(i) for i in range(0, count, 7)][:1000]).ok, "cannot delete objects")
        for i in range(min(count // 14, 500)):
            wait_until(lambda i=i: s3.put("data", f"again{i}", small).ok, 60, "a write succeeds", 0.5)
        server.restart()
        check(all(server.s3().get("data", str(i)).body == small for i in range(1, count, 70)), "an object has changed")


def main(directory):
    compacts_on_request(directory / "roomy")
    if can_mount(directory):
        has_a_way_out(directory / "full")
        is_full_of_inline_objects(directory / "inline")


run_test(main)
