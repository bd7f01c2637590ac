"""The CPU time and the peak memory of sync clients for many small files, with one server. The clients run at the same time.

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/sync/cost.py build/dist/gabion-sync OTHER/gabion-sync
"""

import argparse
import os
import subprocess
from pathlib import Path

from benchmark import write_files
from disk_tenant import Tenant
from outcome import check_equal, run_test, say
from server import Server
from sync_client import Computer


def measure(title, computers):
    processes = [computer.spawn("run", "--once", stdout=subprocess.DEVNULL) for computer in computers]
    for computer, process in zip(computers, processes):
        _, status, usage = os.wait4(process.pid, 0)
        check_equal(status, 0, f"the status of {computer.program}")
        say(f"{title}, {computer.program}: {usage.ru_utime:.1f} s user, {usage.ru_stime:.1f} s system, {usage.ru_maxrss >> 10} MiB")


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, nargs="+")
    parser.add_argument("--files", type=int, default=100_000)
    options = parser.parse_args()
    with Server(directory / "server") as server:
        tenant, writers, readers = Tenant(server, "acme"), [], []
        for number, program in enumerate(options.programs):
            disk = tenant.api.create(f"files-{number}")
            for name, computers in ("writer", writers), ("reader", readers):
                computers.append(Computer(directory / f"{name}-{number}", program.resolve()))
                computers[-1].add(f"{server.endpoint}/{disk.name}", tenant.root)
            write_files(writers[-1].folder, options.files, 1000)
        measure("upload", writers)
        measure("download", readers)
        measure("start without changes", readers)
        for reader in readers:
            check_equal(len(list(reader.folder.glob("*/*/*.dat"))), options.files, "the number of downloaded files")


if __name__ == "__main__":
    run_test(body)
