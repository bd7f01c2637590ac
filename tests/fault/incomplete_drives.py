"""One node whose drives lack files or are older copies. Whatever loss the status then says is survived, is survived."""

import os
import re
import shutil

from health import codes, survives, wait_settled
from load import KIB, check_sweep, put_all
from operator_cli import admin, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from scenario import BUCKET, filled, written_size
from trio import Snapshot

SIZES = (300, 6 * KIB, 200 * KIB)


def segments(drive):
    return sorted((drive / "segments").iterdir())


def metadata_drives(server):
    """The first three, and those that got a copy when the node started with only one of them."""
    return [drive for drive in server.drives if (drive / "metadata").exists()]


def check_claim(server, ledger, lost, when):
    """Takes away the drives that the status allows."""
    admin(server, "node", "ok-to-stop", "n1", code=None)  # waits for a new heartbeat
    status = wait_settled(server)
    check_equal(survives(status)[1], len(lost), f"{when}: the drives that may be lost")
    server.stop()
    for drive in lost:
        drive.rename(drive.with_suffix(".away"))
    check("health\tok" not in admin(server.start(), "status", code=None).stdout, f"{when}: the first status hides lost drives")
    check_sweep(ledger, server.s3(), when)
    server.stop()
    for drive in lost:
        drive.with_suffix(".away").rename(drive)


def missing_at_start(server, ledger, _):
    for segment in segments(server.drives[4]):
        segment.unlink()
    oldest = segments(server.drives[5])[0]
    os.truncate(oldest, written_size(oldest) // 2)
    check_claim(server.start(), ledger, server.drives[2:4], "segments were missing at the start")


def missing_while_running(server, ledger, _):
    put_all(ledger, server.start().s3(), BUCKET, SIZES, prefix="running", count=3)
    for segment in segments(server.drives[4]):
        segment.unlink()
    for segment in segments(server.drives[5]):
        os.truncate(segment, written_size(segment) // 2)
    put_all(ledger, server.s3(), BUCKET, SIZES, prefix="behind-the-cut")
    wait_until(lambda: server.metric_sum("gabion_drive_index_rebuilds_total") >= 2, 30, "the node has noticed")
    wait_until(lambda: server.metric_sum("gabion_repair_shards_total") > 0, 30, "the node rebuilds")
    check_claim(server, ledger, server.drives[2:4], "segments went missing while the node ran")


def older_drives(server, ledger, directory):
    snapshot = Snapshot([server.drives[0], server.drives[5]], directory)
    put_all(ledger, server.start().s3(), BUCKET, SIZES, prefix="newer", count=3)
    server.stop()
    snapshot.put_back()
    check_claim(server.start(), ledger, server.drives[2:4], "two drives were put back")


def removed_metadata(server, ledger, _):
    wait_settled(server.start())
    shutil.rmtree(server.drives[1] / "metadata")
    status = wait_status(server, lambda status: "DRIVE_DOWN" in codes(status), "the missing folder is reported")
    check(survives(status)[1] < 2, f"the status promises too much: {status['redundancy']}")
    check_claim(server.restart(), ledger, [server.drives[0], server.drives[2]], "a metadata folder was removed")


def swapped_while_running(server, ledger, directory):
    wait_settled(server.start())
    folders = [server.drives[1] / "metadata", server.drives[5]]
    copies = Snapshot(folders, directory).copies
    put_all(ledger, server.s3(), BUCKET, SIZES, prefix="before-the-swap")
    for number, folder in enumerate(folders):
        folder.rename(directory / f"displaced{number}")
        copies[folder].rename(folder)
    wait_status(server, lambda status: status["drivesUp"] == len(server.drives) - 2, "both drives are given up")
    check_claim(server.restart(), ledger, [server.drives[0], server.drives[2]], "folders were swapped for older copies")


def removed_master_key(server, ledger, _):
    wait_settled(server.start())
    for drives in (server.drives[:2], metadata_drives(server)):
        keys = [drive / "master.key" for drive in drives]
        for key in keys:
            key.unlink()
        wait_until(lambda keys=keys: all(key.exists() for key in keys), 30, "the node has restored its key", 0.2)
    check_claim(server, ledger, server.drives[1:3], "the master key was removed")


def only_a_stale_metadata_drive(server, ledger, _):
    def run_without(drives, act):
        for drive in drives:
            drive.rename(drive.with_suffix(".away"))
        act()
        for drive in drives:
            drive.with_suffix(".away").rename(drive)

    def write():
        put_all(ledger, server.start().s3(), BUCKET, SIZES, prefix="without-the-first")
        server.kill()

    wait_settled(server.start())
    server.stop()
    run_without(server.drives[:1], write)
    run_without(metadata_drives(server)[1:], lambda: check(server.start(wait=False).wait_exit() != 0, "the node started"))
    check("the metadata is older than" in server.log_tail(3), server.log_tail())
    check_claim(server.start(), ledger, server.drives[1:3], "the newest metadata drives are back")


def older_metadata(server, ledger, directory):
    old = Snapshot(metadata_drives(server), directory / "old")
    put_all(ledger, server.start().s3(), BUCKET, SIZES, prefix="newest")
    server.stop()
    newest = Snapshot(metadata_drives(server), directory / "newest")
    old.put_back()

    def refusal():
        check(server.start(wait=False).wait_exit() != 0, "the node ended without an error")
        check("the metadata is older than the drive" in server.log_tail(3), server.log_tail())
        return re.findall(r"--accept-older-metadata (\w+)", server.log_tail(3))[-1]

    refusal()
    newest.put_back()
    check_sweep(ledger, server.start().s3(), "the newest metadata is back")
    server.stop()
    old.put_back()
    server.arguments += ["--accept-older-metadata", refusal()]
    s3 = server.start().s3()
    check_equal((s3.get(BUCKET, "newest/300-0").status, s3.get(BUCKET, "newer/300-0").status), (404, 200), "the older state")
    check("as a drive shows" in admin(server, "health", code=None).stdout, "the loss is not reported")
    admin(server, "health", "acknowledge", "ROLLED_BACK")
    wait_settled(server)
    del server.arguments[-2:]
    admin(server.restart(), "health")
    server.stop()


def main(directory):
    server, ledger = filled(directory / "server", sizes=SIZES, count=5)
    server.stop()
    for case in (missing_at_start, missing_while_running, older_drives, removed_metadata, swapped_while_running,
                 removed_master_key, only_a_stale_metadata_drive, older_metadata):
        say(case.__name__)
        case(server, ledger, directory / case.__name__)


run_test(main)
