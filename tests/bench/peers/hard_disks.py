"""Gabion beside MinIO, both with 4+2 on six modelled hard disks (tests/fault/harddisk.cc). Needs root and 3 GiB of memory.

    GABION=build/release/gabion GABION_TOOLS=build/release python3 tests/bench/peers/hard_disks.py

Each round starts every server on new disks. "gabion-ssd" has two drives for metadata that take no time. The table has the median
and the range of the rounds, and the seeks, flushes and disk time of one request, summed over the disks.
"""

import argparse
import collections
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / folder) for folder in ("support", "fault")]

from generators import GabionBench
from hard_disk import HardDisks
from load import KIB, MIB
from outcome import check, wait_until
from peer_servers import GabionNode, MinioNode, install
from server import Server


class Cell(NamedTuple):
    name: str  # of its bucket
    operation: str
    size: int
    connections: int
    objects: int


INSIDE = "GABION_PEERS_NAMESPACE"
SMALL = [Cell("put-1k-x1", "put", KIB, 1, 100), Cell("put-1k-x16", "put", KIB, 16, 480),
         Cell("put-64k-x1", "put", 64 * KIB, 1, 100), Cell("put-64k-x16", "put", 64 * KIB, 16, 320),
         Cell("put-1m-x1", "put", MIB, 1, 40), Cell("put-1m-x16", "put", MIB, 16, 96)]
LARGE = [Cell("put-64m-x1", "put", 64 * MIB, 1, 4), Cell("put-64m-x16", "put", 64 * MIB, 16, 16)]


@contextlib.contextmanager
def running(name, program):
    with contextlib.ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gabion-hard-disks-"))) / "server"
        node = (MinioNode if name == "minio" else GabionNode)(program, home)
        disks = stack.enter_context(HardDisks(home))
        if name == "minio":
            stack.callback(node.stop)
            node.serve([node.port], disks.drives)
        else:
            arguments = ["--gc-grace", "1"]
            if name == "gabion-ssd":
                arguments += ["--metadata-drives", ",".join(map(str, stack.enter_context(HardDisks(home / "ssd", 2)).drives))]
            node.port = stack.enter_context(Server(home, disks.drives, arguments)).port
        time.sleep(node.settle_seconds)
        yield node, disks


def transfer(node, disks, cell, slowdown):
    node.s3().create_bucket(cell.name)
    with disks.measured(slowdown) as cost:
        figures = GabionBench().bench(node, cell, None, *(["--no-prefill"] if cell.operation == "get" else []))
    return {"per_s": figures["operations_per_second"] * slowdown} | {name: total / cell.objects for name, total in cost.items()}


def free_every_second(node, disks, cell):
    client = node.s3()
    keys = sorted(client.list(cell.name))[::2]
    with disks.measured() as cost:
        goal = disks.used_bytes() - 1.45 * cell.size * len(keys)
        check(client.delete_many(cell.name, keys).ok, "the deletion has failed")
        wait_until(lambda: disks.used_bytes() < goal, 600, "the space is free", step=0.1)
    return {name: total / len(keys) for name, total in cost.items()}


def one_round(node, disks, options):
    for cell in SMALL:
        yield cell.name, transfer(node, disks, cell, options.slowdown)
    if options.small:
        return
    for cell in LARGE:
        yield cell.name, transfer(node, disks, cell, options.slowdown)
        node.evict_page_cache()
        GabionBench().bench(node, Cell("cached", "get", 64 * KIB, 1, 1), 1)  # must not make the cold reads look late
        yield cell.name.replace("put", "cold-get"), transfer(node, disks, cell._replace(operation="get"), options.slowdown)
    if isinstance(node, GabionNode):  # MinIO frees the space minutes later, amid other work
        yield "free-64m", free_every_second(node, disks, LARGE[-1])


def print_table(results):
    print("| Cell | Server | Requests a second | Seeks | Flushes | Disk ms |\n| --- | --- | --: | --: | --: | --: |")
    for cell, by_server in results.items():
        for server, rounds in by_server.items():
            rates = [each["per_s"] for each in rounds if "per_s" in each]
            rate = f"{statistics.median(rates):.1f} ({min(rates):.1f} to {max(rates):.1f})" if rates else ""
            costs = [f"{statistics.median(each.get(name, 0) for each in rounds):.1f}" for name in ("seeks", "flushes", "disk_ms")]
            print("| " + " | ".join([cell, server, rate, *costs]) + " |")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--servers", nargs="+", choices=("gabion", "gabion-ssd", "minio"), default=["gabion", "minio"])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--small", action="store_true", help="only the PUTs of up to 1 MiB")
    parser.add_argument("--slowdown", type=float, default=1, help="slows the disks and scales the rates back, for a slow machine")
    parser.add_argument("--peers", type=Path, default=Path("build/peers"), help="where MinIO is installed")
    options = parser.parse_args()
    programs = {name: install(name, options.peers) for name in options.servers}
    if INSIDE not in os.environ:  # the servers get a network and mounts of their own
        os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    results = collections.defaultdict(lambda: collections.defaultdict(list))
    for _ in range(options.rounds):
        for name in options.servers:
            with running(name, programs[name]) as (node, disks):
                for cell, figures in one_round(node, disks, options):
                    print(name, cell, {key: round(value, 1) for key, value in figures.items()}, file=sys.stderr)
                    results[cell][name].append(figures)
    print_table(results)


if __name__ == "__main__":
    main()
