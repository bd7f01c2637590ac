"""A node that starts without some of its drives never serves older metadata if it can know better, and puts the second copy of its
metadata where there is room."""

import re
import shutil
import subprocess
from contextlib import contextmanager

from drive_full import SmallDisks
from load import check_sweep, put_all
from operator_cli import admin
from outcome import check, check_equal, run_test, wait_until
from read_only_drive import remount
from scenario import BUCKET, SIZES, filled


@contextmanager
def unmounted(drives):
    """Empty file systems hide the drives."""
    for drive in drives:
        subprocess.run(["mount", "-t", "tmpfs", "empty", drive], check=True)
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", *drives], check=True)


def write_without(server, ledger, drives, prefix):
    with unmounted(drives), server:
        put_all(ledger, server.s3(), BUCKET, SIZES[:1], prefix=prefix)


def refusal(server, text):
    check(server.start(wait=False).wait_exit() != 0 and text in server.log_tail(1), f"no refusal with {text!r}: {server.log_tail()}")
    return server.log_tail(1)


def halves(directory, drives):
    """Either half of four drives serves, so neither may store an object. One drive alone does not start."""
    server, ledger = filled(directory, drives=drives, count=1, sizes=SIZES[:1])
    server.stop()
    with unmounted(drives[1:]):
        refusal(server, "3 of 4 drives are absent")
    for absent in (drives[2:], drives[:2]):
        with unmounted(absent), server:
            check_sweep(ledger, server.s3(), "from half of the drives")
            check_equal(server.s3().put(BUCKET, "on-one-half", b"small").status, 503, "a write to half of the drives")
            wait_until(lambda: "no objects can be written" in admin(server, "health", code=None).stdout, 30, "health says so")
        with server:
            put_all(ledger, server.s3(), BUCKET, SIZES[:1], prefix=absent[0].name)


def full_witnesses(directory, drives):
    """Drives that cannot record which one is stale could later start with it."""
    server, ledger = filled(directory, drives=drives, count=1, sizes=SIZES[:1])
    server.stop()
    for drive in drives[3:]:
        subprocess.run(["cp", "/dev/zero", drive / "other"], capture_output=True, check=False)
    with unmounted(drives[:1]):
        server.start(wait=False)
        server.wait_log('"missing":1')
        check_equal(server.s3().put(BUCKET, "unwitnessed", b"small").status, 503, "a write that only two of six drives know of")
        for drive in drives[3:]:
            (drive / "other").unlink()
        wait_until(lambda: server.s3().put(BUCKET, "witnessed", b"small").ok, 60, "writes resume")
        server.kill()
    with unmounted(drives[1:3]):
        refusal(server, "metadata is older")


def stale_half(directory, drives):
    server, _ = filled(directory, drives=drives, count=1, sizes=SIZES[:1])
    server.stop()
    marker = directory / "marker"
    server.environment["GABION_CLUSTER_MARKER"] = str(marker)
    with unmounted(drives[1:]):
        server.start().kill()
    with unmounted(drives[:1]):
        refusal(server, "metadata is older")
        del server.environment["GABION_CLUSTER_MARKER"]
        server.start()
    check(server.wait_exit() == 78 and "old state" in server.log_tail(1), "the stale half serves on beside the newer one")


def removed_drives(directory, drives):
    server, _ = filled(directory, drives=drives[:3], count=1, sizes=SIZES[:1])
    for old, new in zip(drives[:3], drives[3:]):
        admin(server, "drive", "add", "n1", str(new), "--yes", "--wait")
        admin(server, "drive", "drain", f"n1/{old.name}", "--yes", "--wait")
    server.restart().stop()
    with unmounted(drives[3:]):
        refusal(server, "3 of 3 drives are absent")


def body(directory):
    for case, count in ((halves, 4), (full_witnesses, 6), (stale_half, 2), (removed_drives, 6)):
        (directory / case.__name__).mkdir()
        with SmallDisks(directory / case.__name__, count) as disks:
            case(directory / case.__name__ / "server", disks.points)
    with SmallDisks(directory, 6) as disks:
        drives = disks.points
        server, ledger = filled(directory / "server", drives=drives, count=1, sizes=SIZES[:1])
        server.stop()

        with unmounted(drives[:3]):
            refusal(server, "check that the drives are mounted")

        (drives[3] / "other").write_bytes(bytes(shutil.disk_usage(drives[3]).free - (20 << 20)))
        write_without(server, ledger, drives[:2], "beside-a-full-drive")
        (drives[3] / "other").unlink()
        check(any((drive / "metadata").exists() for drive in drives[4:]), "no drive with room has the second copy")

        remount("ro", *drives[2:])
        refusal(server, "is newer than all writable drives")
        remount("rw", *drives[2:])
        with server:
            check_sweep(ledger, server.s3(), "with the newer drives writable")

        with unmounted(drives[:3]):
            server.arguments = re.search(r"--accept-older-metadata \w+", refusal(server, "3 of 6 drives are absent"))[0].split()
            server.start(wait=False)
            server.wait_log('"missing":3')
            server.kill()


if __name__ == "__main__":
    run_test(body)
