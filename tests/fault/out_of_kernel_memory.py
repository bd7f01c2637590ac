"""ENOMEM from file system calls fails no drive: with every fifth call of each kind failing, a server starts, stores and serves
objects, and they are intact after a restart."""

from load import KIB, MIB, check_sweep, put_all
from outcome import check, check_equal, run_test
from scenario import BUCKET, filled
from tracer import inject, need_strace

# Not openat, read and write, which the dynamic loader and the event loops use too.
CALLS = "pwritev,pwrite64,preadv2,fallocate,ftruncate,rename,renameat,mkdir,mkdirat,unlink,unlinkat,getdents64"
SIZES = (300, 30 * KIB, 2 * MIB)


def body(directory):
    server, ledger = filled(directory / "server", drives=3, count=1, sizes=SIZES)
    server.stop()
    server.wrap = inject(CALLS, "error=ENOMEM", "1+5")
    server.start()
    put_all(ledger, server.s3(), BUCKET, SIZES, prefix="during", count=4)
    check_sweep(ledger, server.s3(), "with ENOMEM")
    check_equal(server.metric_sum("gabion_drive_up"), len(server.drives), "drives in use")
    check(server.metrics()["gabion_shortage_retries"] > 0, "no call failed")
    server.stop()
    check_equal([record for record in server.log_records() if record["level"] == "error"], [], "errors in the log")
    server.wrap = []
    with server:
        check_sweep(ledger, server.s3(), "after a restart")


if __name__ == "__main__":
    need_strace()
    run_test(body)
