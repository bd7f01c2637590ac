"""A server stores objects of every size on the file systems that people use, and finds them after a crash."""

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from blocklog import need_loop_devices
from health import wait_settled
from load import KIB, MIB, check_sweep, perform, put_all
from operator_cli import admin
from outcome import check, leave_out, need, run_test, wait_until
from scenario import BUCKET, filled
from server import Server


@contextmanager
def mounted(point, *command):
    """Yields whether the kernel knows the file system."""
    point.mkdir()
    done = subprocess.run([*command, point], capture_output=True, text=True, check=False)
    if "unknown filesystem type" in done.stderr:
        leave_out("file systems", done.stderr.splitlines()[0])
        yield False
        return
    check(done.returncode == 0, f"{point.name} cannot be mounted: {done.stderr}")
    try:
        yield True
    finally:
        subprocess.run(["umount", "--lazy", point], check=True)


def mount_command(directory, kind):
    if kind == "mergerfs":  # version 2.33 opens files with O_DIRECT, and then rejects their reads and writes
        branches = [directory / "branch1", directory / "branch2"]
        for branch in branches:
            branch.mkdir()
        return ["mergerfs", "-o", "minfreespace=1M", ":".join(map(str, branches))]
    image = directory / f"{kind}.image"
    with image.open("wb") as file:
        file.truncate(2 << 30)
    subprocess.run([f"mkfs.{kind}", image], check=True, capture_output=True)
    return ["mount", "-t", "exfat-fuse" if kind == "exfat" else kind, "-o", "loop", image]


def check_sealed_segment_size(server, ledger):
    """XFS allocates beyond the end of a file that grows by small writes."""
    put_all(ledger, server.s3(), BUCKET, [100 * KIB], prefix="small", count=110)
    first, _ = sorted((server.drives[0] / "segments").iterdir())
    check(first.stat().st_blocks * 512 < first.stat().st_size + MIB, f"a sealed segment takes {first.stat().st_blocks} blocks")


def check_mirror_without_links(directory, point):
    """A scrub renews the copies of the metadata from a checkpoint, which RocksDB makes of hard links."""
    server, _ = filled(directory / "mirror", drives=[point / "half1", point / "half2"], count=1)
    admin(server, "scrub", "start", "--wait")
    wait_settled(server, seconds=30)
    server.stop()


def check_copy_gets_holes(directory, point):
    """tar writes holes as zeros."""
    server, ledger = filled(directory / "holes", drives=1, sizes=[4 * MIB], count=6)

    def taken():
        return sum(path.stat().st_blocks for path in (server.drives[0] / "segments").iterdir()) * 512

    for number in (0, 3):
        check(perform(ledger, server.s3(), "delete", BUCKET, f"seed/{4 * MIB}-{number}").ok, "the deletion failed")
    check("deletedObjects\t2\n" in admin(server, "status").stdout, "the status hides them")
    server.arguments = ["--gc-grace", "1"]
    server.restart()
    wait_until(lambda: taken() < 20 * MIB, 90, "the deleted objects are freed", 0.3)
    server.stop()
    (point / "copy").mkdir()
    subprocess.run(["bash", "-c", 'set -o pipefail; tar -C "$0" -c . | tar -C "$1" -x', server.drives[0], point / "copy"], check=True)
    server.drives = [point / "copy"]
    check(taken() > 24 * MIB, "the copy has holes")
    with server:
        wait_until(lambda: taken() < 20 * MIB, 30, "the copy has its holes back", 0.3)
        check_sweep(ledger, server.s3(), "on the copy")


def check_deleting_frees_space(directory, point):
    """Concurrent uploads share extents, of which btrfs frees no part. Its `st_blocks` falls nevertheless."""
    server = Server(directory / f"freeing-{point.name}", drives=[point / "freeing"], arguments=["--gc-grace", "1"]).start()
    check(server.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
    photo, keys = os.urandom(MIB), [f"photo{number}" for number in range(96)]

    def available():
        subprocess.run(["sync", "--file-system", point], check=True)
        space = os.statvfs(point)
        return space.f_bavail * space.f_frsize

    def is_freed():
        admin(server, "gc", code=None)
        admin(server, "compact", code=None)
        return available() > before + 28 * MIB

    with ThreadPoolExecutor(16) as pool:
        check(all(pool.map(lambda key: server.s3().put(BUCKET, key, photo).ok, keys)), "an upload failed")
    before = available()
    check(all(server.s3().delete(BUCKET, key).ok for key in keys[::3]), "a deletion failed")
    wait_until(is_freed, 90, f"most of the 32 MiB that were deleted are free on {point.name}", 0.5)
    check(all(server.s3().get(BUCKET, key).body == photo for key in keys[1::3] + keys[2::3]), "an object has changed")
    server.stop()


def body(directory):
    need("mkfs.xfs", "mkfs.btrfs", "mergerfs", "mkfs.exfat", "mount.exfat-fuse")
    need_loop_devices()
    for kind in ("ext4", "xfs", "btrfs", "mergerfs", "exfat"):
        with mounted(directory / kind, *mount_command(directory, kind)) as is_mounted:
            if not is_mounted:
                continue
            server, ledger = filled(directory / f"server-{kind}", drives=[directory / kind / "drive"], count=2)
            check_sweep(ledger, server.s3(), f"on {kind}")
            names = {path.name for path in server.drives[0].rglob("*")}
            check("LOG" not in names, "RocksDB keeps a LOG file, and would abort if it could not write it")
            if kind in ("ext4", "xfs", "btrfs"):
                check_deleting_frees_space(directory, directory / kind)
            if kind == "xfs":
                check_sealed_segment_size(server, ledger)
            if kind == "ext4":
                check_copy_gets_holes(directory, directory / kind)
            if kind == "exfat":
                check_mirror_without_links(directory, directory / kind)
            server.kill()
            with server:
                check_sweep(ledger, server.s3(), f"on {kind} after a crash")


if __name__ == "__main__":
    run_test(body)
