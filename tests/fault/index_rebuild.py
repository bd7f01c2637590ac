"""A node serves while a drive's index is rebuilt, stops at any time, and takes the drive back by itself."""

import re
import shutil
from contextlib import contextmanager

from health import codes, wait_settled
from load import KIB, check_sweep, put_all
from operator_cli import admin, admin_json, problems, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from scenario import BUCKET, filled
from sickness import Sickness

SIZES = (300, 30 * KIB)
OUT_AFTER = ["--out-after", "1"]


@contextmanager
def long_scan(sickness, drive):
    """A scan syncs each segment, which then takes two seconds."""
    last = int(max((drive / "segments").iterdir()).stem, 16)
    for number in range(last + 100, last + 300):
        (drive / "segments" / f"{number:016x}.seg").touch()
    with sickness.of(drive / "segments", "slow"):
        yield


def wait_rebuilding(server, drive, percent=0):
    def is_named(status):
        pattern = rf"{drive.name}\) is not used until its index is rebuilt \((\d+)%"
        found = re.search(pattern, problems(status).get("DRIVE_INCOMPLETE", ""))
        return found and int(found[1]) >= percent

    return wait_status(server, is_named, f"health says that the index of {drive.name} is rebuilt, with {percent}% done")


def check_serves_without(server, ledger, drive, prefix):
    wait_rebuilding(server, drive)
    put_all(ledger, server.s3(), BUCKET, SIZES, prefix=prefix, count=3)
    check_sweep(ledger, server.s3(), prefix)
    status = wait_rebuilding(server, drive, percent=2)  # well after --out-after
    check_equal(codes(status) - {"REPAIR_WAITING"}, {"DRIVE_INCOMPLETE"}, "the problems")
    check_equal(status["drivesUp"], len(server.drives) - 1, "the drives that are up")


def check_returns(server, ledger, when):
    wait_settled(server, lambda status: status["drivesUp"] == len(server.drives), seconds=90)
    check_sweep(ledger, server.s3(), when)
    check_equal(server.metric_sum("gabion_data_bad_shards_total"), 0, "shards that reads took for missing")
    jobs = admin_json(server, "job", "ls")["items"]
    check(all(job["type"] != "rebalance" for job in jobs), f"data was moved: {jobs}")


def at_the_start(directory, sickness):
    server, ledger = filled(directory, sizes=SIZES, arguments=OUT_AFTER, environment=sickness.environment)
    drive = server.drives[0]
    server.stop()
    shutil.rmtree(drive / "index")
    with long_scan(sickness, drive):
        wait_rebuilding(server.start(), drive)
        server.stop()
        check("stopped" in server.log_tail(1), f"the stop was not clean:\n{server.log_tail()}")
        check_serves_without(server.start(), ledger, drive, "at-the-start")
    check_returns(server, ledger, "after the rebuild")
    server.stop()


def while_running(directory, sickness):
    """The drive is the only one, so it must keep serving the metadata."""
    server, ledger = filled(directory, drives=1, sizes=(9 * KIB,), count=300, arguments=OUT_AFTER, environment=sickness.environment)
    drive = server.drives[0]
    server.stop()
    with max((drive / "index").glob("*.sst"), key=lambda table: table.stat().st_size).open("r+b") as table:
        table.seek(6000)
        table.write(b"damage")
    client = server.start().s3()
    with long_scan(sickness, drive):
        answers = (client.get(BUCKET, key).status for _, key in ledger.keys())
        check_equal(next((status for status in answers if status != 200), None), 503, "the read that finds the damage")
        wait_rebuilding(server, drive)
        admin(server, "scrub", "start")  # which must not list the objects as lost
        status = wait_rebuilding(server, drive, percent=2)
        check_equal(codes(status), {"DRIVE_INCOMPLETE", "DATA_UNAVAILABLE"}, "the problems")
        check("rebuilt their indexes" in problems(status)["DATA_UNAVAILABLE"], f"health does not say why: {status['problems']}")
        check_equal(client.put(BUCKET, "sharded", bytes(30 * KIB)).status, 503, "a write that needs the drive")
        put_all(ledger, client, BUCKET, (300,), prefix="inline")
        check_equal((server.admin("/health/live")[0], server.ready()), (200, False), "live and ready")
    wait_until(server.ready, 90, "the node is ready again")
    check_returns(server, ledger, "after the rebuild")
    server.stop()


def main(directory):
    sickness = Sickness(directory / "sickness")
    for case in (at_the_start, while_running):
        say(case.__name__)
        case(directory / case.__name__, sickness)


if __name__ == "__main__":
    run_test(main)
