"""A node starts with a drive that has become read-only, reads from it, and health names it. The node writes to it again once it is
writable. Read-only drives never become a new cluster, and a recovery does not pass over one."""

import shutil
import subprocess

from drive_full import SmallDisks
from health import survives, wait_settled
from load import check_sweep, put_all
from operator_cli import problems, recover, wait_code
from outcome import check, run_test
from scenario import BUCKET, SIZES, files_of, filled
from wiped_drives import wipe


def remount(mode, *points):
    for point in points:
        subprocess.run(["mount", "-o", f"remount,{mode}", point], check=True)


def serves_without(server, ledger, drive):
    remount("ro", drive)
    refused = recover(server, "n2")
    check(refused.returncode != 0 and "make it writable" in refused.stderr, f"a recovery with a read-only drive: {refused.stderr}")
    with server:
        check_sweep(ledger, server.s3(), f"with {drive.name} read-only")
        put_all(ledger, server.s3(), BUCKET, SIZES[:5], count=1)
        check(drive.name in problems(wait_code(server, "DRIVE_DOWN"))["DRIVE_DOWN"], f"health does not name {drive.name}")
        remount("rw", drive)
        wait_settled(server, lambda status: survives(status) == (0, 2))
        check_sweep(ledger, server.s3(), f"with {drive.name} writable again")


def reads_from_them(server, ledger):
    """With more read-only drives than parity, and with shards that their indexes did not have at the crash."""
    put_all(ledger, server.start().s3(), BUCKET, SIZES[:6], prefix="before-the-crash")
    server.kill()
    shutil.rmtree(server.drives[3] / "index")
    remount("ro", *server.drives[2:])
    with server:
        check_sweep(ledger, server.s3(), "with four drives read-only")
        remount("rw", *server.drives[2:])
        wait_settled(server, lambda status: survives(status) == (0, 2))


def keeps_two_copies_of_the_metadata(server, ledger):
    """What is acknowledged without two of the three metadata drives survives the loss of the third."""
    remount("ro", *server.drives[:2])
    with server:
        check(server.s3().create_bucket("meanwhile").ok, "a bucket cannot be made")
        put_all(ledger, server.s3(), "meanwhile", SIZES[:6], count=1)
        down = problems(wait_code(server, "DRIVE_DOWN"))["DRIVE_DOWN"]
    remount("rw", *server.drives[:2])
    wipe(server.drives[2])
    with server:
        check_sweep(ledger, server.s3(), "after the third metadata drive was lost")
    check("only inline" not in down, f"large objects were written, but health says: {down}")


def founds_no_cluster(server, directory):
    remount("ro", *server.drives)
    empty = directory / "unmounted"
    empty.mkdir()
    server.drives.append(empty)
    check(server.start(wait=False).wait_exit() != 0, "the server starts without a writable drive")
    check("Read-only file system" in server.log_tail(1), f"the last line does not name the cause: {server.log_tail()}")
    check(not files_of(empty), "the empty directory was formatted")


def body(directory):
    with SmallDisks(directory, 6) as disks:
        server, ledger = filled(directory / "server", drives=disks.points, count=1)
        server.stop()
        for drive in (server.drives[5], server.drives[0]):  # the first one also has metadata and the audit log
            serves_without(server, ledger, drive)
        reads_from_them(server, ledger)
        keeps_two_copies_of_the_metadata(server, ledger)
        founds_no_cluster(server, directory)


if __name__ == "__main__":
    run_test(body)
