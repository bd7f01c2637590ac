"""Gabion beside MinIO, both with 4+2 on six modelled hard disks (tests/fault/harddisk.cc). Needs root and 5 GiB of memory.

    GABION=build/dist/gabion GABION_TOOLS=build/dist python3 tests/bench/peers/hard_disks.py

Each round starts every server on new disks. "gabion-ssd" has two drives for metadata that take no time, and runs only the small
PUTs. The first table has the median and the range of the rounds. The second has the seeks, flushes and disk time of one request,
summed over the disks. Servers restart before the cold downloads; starts are not measured.
"""

import argparse
import collections
import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

sys.path[:0] = [str(Path(__file__).resolve().parents[2] / folder) for folder in ("support", "fault")]

from generators import GabionBench, warm_memory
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

    def title(self):
        size = f"{self.size // MIB} MiB" if self.size >= MIB else f"{self.size // KIB} KiB"
        connections = "1 connection" if self.connections == 1 else f"{self.connections} connections"
        return f"{'PUT' if self.operation == 'put' else 'Cold GET'} {size}, {connections}"


INSIDE = "GABION_PEERS_NAMESPACE"
SERVERS = ("gabion", "gabion-ssd", "minio")
AFTERMATH_SECONDS = 10  # in which a server still writes because of its start and of earlier requests
SMALL = [Cell("put-1k-x1", "put", KIB, 1, 100), Cell("put-1k-x16", "put", KIB, 16, 480),
         Cell("put-64k-x1", "put", 64 * KIB, 1, 100), Cell("put-64k-x16", "put", 64 * KIB, 16, 320),
         Cell("put-1m-x1", "put", MIB, 1, 40), Cell("put-1m-x16", "put", MIB, 16, 96)]
LARGE = [Cell("put-64m-x1", "put", 64 * MIB, 1, 4), Cell("put-64m-x16", "put", 64 * MIB, 16, 16)]


def isolate():
    """Starts this script again with a network and mounts of its own."""
    if INSIDE not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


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
            node.server = stack.enter_context(Server(home, disks.drives, arguments))
            node.port = node.server.port
        time.sleep(node.settle_seconds)
        yield node, disks


def restart_cold(node, disks, meanwhile=lambda: None):
    if isinstance(node, GabionNode):
        node.server.stop()
        meanwhile()
        node.server.start()
    else:
        node.stop()
        node.processes.clear()
        meanwhile()
        node.serve([node.port], disks.drives)
    time.sleep(node.settle_seconds)
    disks.sync()
    node.evict_page_cache()


def transfer(node, disks, cell, slowdown):
    node.s3().create_bucket(cell.name)
    warm_memory(2 * cell.size * cell.objects + 128 * MIB)
    with disks.measured(slowdown) as cost:
        [report] = GabionBench().bench(node, cell, None, *(["--no-prefill"] if cell.operation == "get" else []))
    figures = report[cell.operation.upper()]
    return {"per_s": figures["operations_per_second"] * slowdown} | {name: total / cell.objects for name, total in cost.items()}


def free_every_second(node, disks, cell):
    client = node.s3()
    keys = sorted(client.list(cell.name))[::2]
    with disks.measured() as cost:
        goal = disks.used_bytes() - 1.45 * cell.size * len(keys)
        check(client.delete_many(cell.name, keys).ok, "the deletion has failed")
        # MinIO does this five minutes later, amid other work that would count against it.
        for trashed in [path for drive in disks.drives for path in drive.glob(".minio.sys/tmp/.trash/*")]:
            shutil.rmtree(trashed, ignore_errors=True)
        wait_until(lambda: disks.used_bytes() < goal, 60, "the space is free", step=0.1)
    return {name: total / len(keys) for name, total in cost.items()}


def one_round(node, disks, slowdown, only_small):
    for cell in SMALL + ([] if only_small else LARGE):
        if cell == LARGE[0]:  # the first large upload makes a server map its buffers
            transfer(node, disks, cell._replace(name="warm-up", objects=2), slowdown)
        yield cell.title(), transfer(node, disks, cell, slowdown)
    if only_small:
        return
    alone, crowd = (cell._replace(operation="get") for cell in LARGE)
    restart_cold(node, disks)
    for cell in (alone, crowd):
        yield cell.title(), transfer(node, disks, cell, slowdown)
    restart_cold(node, disks)
    GabionBench().bench(node, Cell("cached", "get", 64 * KIB, 1, 1), 1)  # must not make the cold reads look late
    yield crowd.title() + ", after cached reads", transfer(node, disks, crowd, slowdown)
    time.sleep(AFTERMATH_SECONDS)
    yield "Delete and free every second object of 64 MiB", free_every_second(node, disks, crowd)


def median(rounds, name):
    return statistics.median(each.get(name, 0) for each in rounds)


def rate(rounds):
    rates = [each["per_s"] for each in rounds]
    if not rates:
        return ""
    digits = 1 if statistics.median(rates) < 100 else 0
    return f"{statistics.median(rates):.{digits}f} ({min(rates):.{digits}f} to {max(rates):.{digits}f})"


def costs(rounds):
    return f"{median(rounds, 'seeks'):.1f}; {median(rounds, 'flushes'):.1f}; {median(rounds, 'disk_ms'):.0f}" if rounds else ""


def ratio(rounds, others, name):
    return f"{median(rounds, name) / median(others, name):.2f}" if rounds and others else ""


def print_table(head, rows):
    for row in (head, ["---", *["--:"] * (len(head) - 1)], *rows):
        print("| " + " | ".join(row) + " |")
    print()


def print_tables(results):
    rate_rows, cost_rows = [], []
    for title, by_server in results.items():
        gabion, with_ssds, minio = (by_server[name] for name in SERVERS)
        cost_rows.append([title, costs(gabion), costs(minio), ratio(gabion, minio, "disk_ms")])
        if "per_s" in (gabion + with_ssds + minio)[0]:
            rate_rows.append([title, rate(gabion), rate(minio), ratio(gabion, minio, "per_s"), rate(with_ssds),
                              ratio(with_ssds, gabion, "per_s")])
    print_table(["Requests a second", "Gabion", "MinIO", "Gabion / MinIO", "Gabion, metadata on SSDs", "Gain of SSDs"], rate_rows)
    print_table(["Seeks; flushes; ms of disk time for one object", "Gabion", "MinIO", "Disk time, Gabion / MinIO"], cost_rows)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--servers", nargs="+", choices=SERVERS, default=SERVERS)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--small", action="store_true", help="only the PUTs of up to 1 MiB")
    parser.add_argument("--slowdown", type=float, default=1, help="slows the disks and scales the rates back, for a slow machine")
    parser.add_argument("--peers", type=Path, default=Path("build/peers"), help="where MinIO is installed")
    options = parser.parse_args()
    programs = {name: install(name, options.peers) for name in options.servers}
    isolate()
    results = collections.defaultdict(lambda: collections.defaultdict(list))
    for _ in range(options.rounds):
        for name in options.servers:
            with running(name, programs[name]) as (node, disks):
                for cell, figures in one_round(node, disks, options.slowdown, options.small or name == "gabion-ssd"):
                    print(name, cell, {key: round(value, 1) for key, value in figures.items()}, file=sys.stderr)
                    results[cell][name].append(figures)
    print_tables(results)


if __name__ == "__main__":
    main()
