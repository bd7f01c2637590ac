"""A server stores objects of every size on the file systems that people use, and finds them after a crash."""

import subprocess
from contextlib import contextmanager

from blocklog import need_loop_devices
from load import KIB, MIB, check_sweep, put_all
from outcome import check, leave_out, need, run_test
from scenario import BUCKET, filled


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
    subprocess.run([f"mkfs.{kind}", "-q", image], check=True, stdout=subprocess.DEVNULL)
    return ["mount", "-t", kind, "-o", "loop", image]


def check_sealed_segment_size(server, ledger):
    """XFS allocates beyond the end of a file that grows by small writes."""
    put_all(ledger, server.s3(), BUCKET, [100 * KIB], prefix="small", count=110)
    first, _ = sorted((server.drives[0] / "segments").iterdir())
    check(first.stat().st_blocks * 512 < first.stat().st_size + MIB, f"a sealed segment takes {first.stat().st_blocks} blocks")


def body(directory):
    need("mkfs.xfs", "mkfs.btrfs", "mergerfs")
    need_loop_devices()
    for kind in ("ext4", "xfs", "btrfs", "mergerfs"):
        with mounted(directory / kind, *mount_command(directory, kind)) as is_mounted:
            if not is_mounted:
                continue
            server, ledger = filled(directory / f"server-{kind}", drives=[directory / kind / "drive"], count=2)
            check_sweep(ledger, server.s3(), f"on {kind}")
            check(not list(server.drives[0].rglob("LOG")), "RocksDB keeps a LOG file, and would abort if it could not write it")
            if kind == "xfs":
                check_sealed_segment_size(server, ledger)
            server.kill()
            with server:
                check_sweep(ledger, server.s3(), f"on {kind} after a crash")


if __name__ == "__main__":
    run_test(body)
