"""A scrub continues after a crash with what it has found, and a deep one follows objects that are renamed behind it."""

import os

from disk_api import DiskApi
from health import codes, wait_settled
from operator_cli import admin, admin_json, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from server import Server

SIZE = 64 << 10
OBJECTS = 120
JOB_FAILED = 10


def job(server):
    return admin_json(server, "scrub", "status")["job"]


def wait_read(server, least):
    wait_until(lambda: job(server)["bytesMoved"] >= least, 120, f"the scrub has read {least} bytes", 0.3)


def finish(server, code):
    admin(server, "repair", "set-rate", "1GiB")
    admin(server, "job", "watch", job(server)["name"], "--wait=50", code=code)
    return job(server)["findings"]


def flip(segment, offset):
    with segment.open("r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1]), offset)


def after_a_crash(server):
    """Damage that is done behind the position shows that the scrub does not read there again."""
    first, second = (max((drive / "segments").iterdir(), key=lambda path: path.stat().st_size) for drive in server.drives[:2])
    flip(first, 20_000)
    admin(server, "repair", "set-rate", "1MiB")
    admin(server, "scrub", "start")
    wait_read(server, 6 << 20)
    server.kill()
    flip(second, 50_000)  # in the next block
    check_equal(finish(server.start(), JOB_FAILED)["badShards"], 1, "what the interrupted scrub has found")
    wait_until(lambda: server.metric_sum("gabion_repair_shards_total") == 1, 60, "the shard is repaired", 0.3)
    admin(server, "scrub", "start")
    check_equal(finish(server, JOB_FAILED)["badShards"], 1, "what the next scrub has found")
    wait_until(lambda: server.metric_sum("gabion_repair_shards_total") == 2, 60, "the shard is repaired", 0.3)


def repaired_by_the_start(directory):
    """After a crash, a node drops the bad records of its last segment and rebuilds them, before the scrub can find them again."""
    with Server(directory, drives=2) as server:
        s3 = server.s3()
        check(s3.create_bucket("data").ok and all(s3.put("data", str(i), bytes(SIZE)).ok for i in range(20)), "cannot store")
        flip(max((server.drives[0] / "segments").iterdir()), 20_000)
        admin(server, "repair", "set-rate", "256KiB")
        admin(server, "scrub", "start")
        wait_until(lambda: server.metric_sum("gabion_drive_corrupt_reads_total"), 120, "the scrub meets the bad shard", 0.1)
        admin(server, "job", "pause", job(server)["name"], code=None)
        wait_until(lambda: job(server)["failedBlocks"] == 1, 30, "the scrub shows the bad shard", 0.1)
        server.kill()
        server.start()
        wait_status(server, lambda status: not {"DRIVE_INCOMPLETE", "REPAIR_WAITING"} & codes(status), "the shard is repaired")
        admin(server, "job", "resume", job(server)["name"], code=None)
        check_equal(finish(server, JOB_FAILED)["badShards"], 1, "what the scrub had found before the crash")


def renames(server):
    s3 = server.s3()
    admin(server, "repair", "set-rate", "1MiB")
    shards = OBJECTS * SIZE * 3 // 2
    admin(server, "scrub", "start", "--deep")
    wait_read(server, shards + 70 * SIZE)
    admin(server, "repair", "set-rate", "64KiB")
    DiskApi(s3).disk("team").move("z/", "a/")
    DiskApi(s3).disk("team").move("y", "b")
    check(s3.copy("early", "moved", "team", "x").ok and s3.delete("team", "x").ok, "cannot move to another bucket")
    check_equal(job(server)["state"], "running", "the scrub")
    server.restart()
    verified = finish(server, 0)["verifiedObjects"]
    admin(server, "scrub", "start", "--deep")
    check_equal(verified, finish(server, 0)["verifiedObjects"], "verified objects, compared with an undisturbed scrub")


def main(directory):
    repaired_by_the_start(directory / "small")
    with Server(directory / "server", drives=3, arguments=["--standard", "2+1"]) as server:
        s3 = server.s3()
        check(s3.create_bucket("early").ok, "cannot create the bucket")
        DiskApi(s3).create("team")
        for key in [f"k{i:03}" for i in range(OBJECTS - 4)] + ["x", "y", "z/one", "z/two"]:
            check(s3.put("team", key, os.urandom(SIZE)).ok, f"cannot store {key}")
        server.restart()  # seals the segments, which the start after a crash would otherwise verify
        after_a_crash(server)
        say("renames")
        renames(server)
        wait_settled(server)


run_test(main)
