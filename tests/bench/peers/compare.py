"""Gabion beside MinIO, SeaweedFS and Garage under the same load, one server after the other. Run by hand:

    GABION=build/release/gabion PYTHONPATH=tests/support python3 tests/bench/peers/compare.py

For each cell it prints the work per second and per CPU-second of the server's processes, Gabion's ratio to the best peer, and the
target for that ratio. The load generator shares the machine with the server. The peers are installed from conda-forge.

What each server is asked to do:
  gabion     six drives, 4+2, encrypted, every write synced, audit log on
  minio      six drives, 4+2, not encrypted, its default syncing
  seaweedfs  one copy, not encrypted, not synced
  garage     one copy, not encrypted, not compressed, metadata and data synced
In the cells of four nodes, Gabion and MinIO have three drives on each and code 4+2, and all requests go to the first node. Gabion
authenticates the traffic between its nodes; MinIO runs without TLS.

Everything runs in a network namespace of its own, so no server can reach another machine. That needs root or user namespaces."""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

import peer_servers
from generators import TOO_SHORT, GabionBench, Wrk
from outcome import Failed, check, need, run_test, say
from server import binary

KIB, MIB = 1 << 10, 1 << 20
IDLE_SECONDS = 3
INSIDE = "GABION_PEERS_NAMESPACE"


class Cell(NamedTuple):
    name: str
    operation: str
    size: int
    connections: int
    objects: int
    target: float | None = None  # per CPU-second, against the best peer
    clock_target: float | None = None
    nodes: int = 1

    @property
    def in_megabytes(self):
        return self.size >= MIB


CELLS = {cell.name: cell for cell in (
    Cell("put1k", "put", KIB, 64, 200_000, 8),
    Cell("get1k", "get", KIB, 64, 2000, 2),
    Cell("put1k-1", "put", KIB, 1, 200_000),
    Cell("put64k", "put", 64 * KIB, 32, 20_000, 4),
    Cell("get64k", "get", 64 * KIB, 32, 1000),
    Cell("put1m", "put", MIB, 16, 2000),
    Cell("get1m", "get", MIB, 16, 200, 2),
    Cell("put64m", "put", 64 * MIB, 8, 16, 2),
    Cell("get64m", "get", 64 * MIB, 8, 8, 1.2),
    Cell("put64m-1", "put", 64 * MIB, 1, 8, 1.1, 1.5),
    Cell("get64m-1", "get", 64 * MIB, 1, 8, 1.1),
    Cell("list", "list", 1, 4, 10_000),
    Cell("put64m-4nodes", "put", 64 * MIB, 8, 16, 1.2, nodes=4),
    Cell("get64m-4nodes", "get", 64 * MIB, 8, 8, 0.9, nodes=4),
)}


def names_among(known):
    def parse_names(text):
        names = [name.strip().lower() for name in text.split(",") if name.strip()]
        if not names or set(names) - set(known):
            raise argparse.ArgumentTypeError(f"'{text}' is not a list of {', '.join(known)}")
        return list(dict.fromkeys(names))
    return parse_names


def positive(text):
    if int(text) < 1:
        raise argparse.ArgumentTypeError("it must be at least 1")
    return int(text)


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    servers = ["gabion", *peer_servers.PEERS]
    parser.add_argument("--cells", type=names_among(CELLS),
                        help=f"of {', '.join(CELLS)}; default: all, and with wrk those that have a target")
    parser.add_argument("--servers", type=names_among(servers), default=servers, help=f"of {', '.join(servers)}; default: all")
    parser.add_argument("--baseline", type=Path, metavar="BINARY", help="a second Gabion to compare with")
    parser.add_argument("--generator", choices=("gabion", "wrk"), default="gabion",
                        help="`gabion bench`, or wrk as an independent check; see generators.py")
    parser.add_argument("--seconds", type=positive, default=10, help="of each measurement")
    parser.add_argument("--rounds", type=positive, default=1, help="each on fresh servers; the table shows medians")
    parser.add_argument("--peers", type=Path, default=Path(__file__).resolve().parents[3] / "build" / "peers",
                        metavar="DIRECTORY", help="where the peers are installed, and kept for later runs")
    parser.add_argument("--json", type=Path, metavar="FILE", help="for the figures of all rounds")
    options = parser.parse_args()
    with_wrk = options.generator == "wrk"
    options.cells = [CELLS[name] for name in options.cells or CELLS if options.cells or CELLS[name].target or not with_wrk]
    if with_wrk and any(cell.operation == "list" for cell in options.cells):
        parser.error("wrk has no cell 'list'")
    if options.baseline and not os.access(options.baseline, os.X_OK):
        parser.error(f"{options.baseline} is not a program")
    return options


def measure_cell(server, generator, cell, seconds):
    generator.prepare(server, cell)
    os.sync()  # what an earlier cell left unwritten must not slow this one
    before = server.cpu_seconds()
    load = generator.run(server, cell, seconds)
    cpu = server.cpu_seconds() - before
    check(load.operations > 0 and cpu > 0, TOO_SHORT)
    unit = cell.size / 1e6 if cell.in_megabytes else 1
    return {"per_second": load.per_second * unit, "per_cpu_second": load.operations * unit / cpu, "p99_ms": load.p99_ms}


def measure_server(server, generator, cells, seconds):
    """The figures of its cells, and under "server" those of the server itself. A cell that fails has an error instead."""
    began = time.monotonic()
    try:
        server.start()
        own = {"ready_seconds": time.monotonic() - began}
        time.sleep(server.settle_seconds)
        before = server.cpu_seconds()
        time.sleep(IDLE_SECONDS)
        own.update(idle_core_percent=100 * (server.cpu_seconds() - before) / IDLE_SECONDS, idle_mib=server.memory_mib("VmRSS"))
        figures = {"server": own}
        for cell in cells:
            try:
                figures[cell.name] = measure_cell(server, generator, cell, seconds)
            except Failed as failure:
                figures[cell.name] = {"error": str(failure)}
        own["peak_mib"] = server.memory_mib("VmHWM")
        return figures
    finally:
        server.stop()
        shutil.rmtree(server.directory, ignore_errors=True)


def median(rounds, row, figure):
    """None unless every round has it."""
    values = [figures.get(row, {}).get(figure) for figures in rounds]
    return statistics.median(values) if values and None not in values else None


def ratio_text(results, cell, figure, others, target=None):
    ours = median(results.get("gabion", []), cell.name, figure)
    theirs = {name: median(results.get(name, []), cell.name, figure) for name in others}
    best = max((name for name in theirs if theirs[name]), key=theirs.get, default=None)
    if ours is None or best is None:
        return "-"
    ratio = ours / theirs[best]
    verdict = f", target {target} {'met' if ratio >= target else 'MISSED'}" if target else ""
    return f"{ratio:.2f} of {best}{verdict}"


def print_table(rows):
    widths = [max(map(len, column)) for column in zip(*rows)]
    say("")
    for row in rows:
        say("  ".join(text.ljust(width) if i == 0 else text.rjust(width) for i, (text, width) in enumerate(zip(row, widths))))


def report(nodes, cells, results):
    def shown(row, figure, digits):
        values = [median(rounds, row, figure) for rounds in results.values()]
        return ["-" if value is None else f"{value:,.{digits}f}" for value in values]

    for figure, title in (("per_cpu_second", "per CPU-second"), ("per_second", "per second")):
        rows = [[title, *results, "gabion against the best peer"] + ["against the baseline"] * ("baseline" in results)]
        for cell in cells:
            target = cell.target if figure == "per_cpu_second" else cell.clock_target
            rows.append([f"{cell.name} ({'MB' if cell.in_megabytes else 'requests'})", *shown(cell.name, figure, 0),
                         ratio_text(results, cell, figure, peer_servers.PEERS, target)])
            if "baseline" in results:
                rows[-1].append(ratio_text(results, cell, figure, ["baseline"]))
        print_table(rows)
    rows = [["one node" if nodes == 1 else f"{nodes} nodes", *results]]
    rows += [[f"{cell.name} p99 (ms)", *shown(cell.name, "p99_ms", 1)] for cell in cells]
    rows += [[figure, *shown("server", figure, 1)] for figure in ("ready_seconds", "idle_core_percent", "idle_mib", "peak_mib")]
    print_table(rows)


def run_in_namespace(options):
    """Installs the peers, which needs the network, and starts this script again without it."""
    binary()
    need("unshare", "ip", *(["wrk"] if options.generator == "wrk" else []))
    for name in options.servers:
        peer_servers.install(name, options.peers)
    unshare = ["unshare", "--net", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    tried = subprocess.run([*unshare, "true"], capture_output=True, text=True, check=False)
    check(tried.returncode == 0, f"a network namespace cannot be made: {tried.stderr.strip()}")
    os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})


def compare(options, directory):
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", f"{peer_servers.CLUSTER_ADDRESS}/32", "dev", "lo"], check=True)
    programs = {name: peer_servers.install(name, options.peers) for name in options.servers}
    if options.baseline:
        programs["baseline"] = options.baseline.resolve()
    generator = Wrk(directory) if options.generator == "wrk" else GabionBench()
    everything, errors = {}, []
    for nodes in sorted({cell.nodes for cell in options.cells}):
        cells = [cell for cell in options.cells if cell.nodes == nodes]
        results = everything[f"nodes={nodes}"] = {name: [] for name in programs if (name, nodes) in peer_servers.KINDS}
        for number in range(1, options.rounds + 1):
            for name, rounds in results.items():
                say(f"round {number}: {name} on {nodes} node{'s' * (nodes > 1)}")
                server = peer_servers.KINDS[name, nodes](programs[name], directory / name)
                rounds.append(measure_server(server, generator, cells, options.seconds))
                errors += [f"{name} {cell}: {figures['error']}" for cell, figures in rounds[-1].items() if "error" in figures]
        report(nodes, cells, results)
    if options.json:
        options.json.write_text(json.dumps(everything, indent=1) + "\n")
    check(not errors, "cells without a result:\n" + "\n".join(errors))


def main():
    options = parse()
    if INSIDE in os.environ:
        run_test(lambda directory: compare(options, directory))
        return
    try:
        run_in_namespace(options)
    except Failed as failure:
        sys.exit(f"FAILED: {failure}")


if __name__ == "__main__":
    main()
