"""Gabion beside MinIO, SeaweedFS and Garage under the same load, taking turns in short rounds. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/peers/compare.py

For each cell it prints the work per second and per CPU-second of the server's processes and Gabion's ratio to the best peer, as
medians. A ratio is taken within each round, which cancels the machine's drift. A cold cell reads each object once,
after the server's files have left the page cache. The load generator shares the machine with the server.
The peers are installed from conda-forge.

What each server is asked to do:
  gabion     six drives, 4+2, encrypted, every write synced, audit log on
  minio      six drives, 4+2, not encrypted, its default syncing
  seaweedfs  one copy, not encrypted, not synced
  garage     one copy, not encrypted, not compressed, metadata and data synced
In the cells of six nodes, Gabion and MinIO have one drive on each and code 4+2, and the connections are spread over all nodes. Gabion
authenticates the traffic between its nodes; MinIO runs without TLS.
The mixed cells have the proportions, object size and connections of `warp mixed`; see `gabion bench --op warp`.
The cells that end in -sse compare like with like: over TLS, into a bucket whose default encryption is SSE-S3.

Everything runs in a network namespace of its own, so no server can reach another machine. That needs root or user namespaces."""

import argparse
import contextlib
import functools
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
from generators import LONG_PUT_BYTES, TOO_SHORT, GabionBench, Wrk, warm_memory
from markdown_table import say_table
from outcome import Failed, check, need, run_test, say
from server import binary

KIB, MIB = 1 << 10, 1 << 20
IDLE_SECONDS = 3
TITLES = {"gabion": "Gabion", "minio": "MinIO", "seaweedfs": "SeaweedFS", "garage": "Garage", "baseline": "Baseline"}
INSIDE = "GABION_PEERS_NAMESPACE"
SSE_S3 = (b"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
          b"</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>")


class Cell(NamedTuple):
    name: str
    operation: str
    size: int
    connections: int
    objects: int
    nodes: int = 1
    tls: bool = False
    cold: bool = False
    unread: bool = False  # the objects are written again for each round
    sse: bool = False

    @property
    def in_megabytes(self):
        return self.size >= MIB and self.operation != "warp"

    @property
    def conditions(self):
        """Empty for the main cells."""
        holds = {"cold": self.cold, "first read": self.unread, "TLS": self.tls, "SSE-S3": self.sse,
                 f"{self.nodes} nodes": self.nodes > 1}
        return [text for text in holds if holds[text]]

    @property
    def title(self):
        size = f"{self.size // MIB} MiB" if self.size >= MIB else f"{self.size // KIB} KiB"
        names = {"list": "LIST 1,000 keys", "warp": f"Mixed {size}"}
        return ", ".join([names.get(self.operation, f"{self.operation.upper()} {size}"), *self.conditions])


CELLS = {cell.name: cell for cell in (
    Cell("put1k", "put", KIB, 64, 200_000),
    Cell("get1k", "get", KIB, 64, 2000),
    Cell("put1k-1", "put", KIB, 1, 200_000),
    Cell("put64k", "put", 64 * KIB, 32, 20_000),
    Cell("get64k", "get", 64 * KIB, 32, 1000),
    Cell("list", "list", 1, 4, 3000),
    Cell("put1m", "put", MIB, 16, 2000),
    Cell("get1m", "get", MIB, 16, 200),
    Cell("put64m", "put", 64 * MIB, 8, 16),
    Cell("get64m", "get", 64 * MIB, 8, 8),
    Cell("put64m-1", "put", 64 * MIB, 1, 8),
    Cell("get64m-1", "get", 64 * MIB, 1, 4),
    Cell("get64k-cold", "get", 64 * KIB, 32, 2000, cold=True),
    Cell("get64m-cold", "get", 64 * MIB, 8, 8, cold=True),
    Cell("get64m-first", "get", 64 * MIB, 8, 8, cold=True, unread=True),
    Cell("put1k-tls", "put", KIB, 64, 200_000, tls=True),
    Cell("get1k-tls", "get", KIB, 64, 2000, tls=True),
    Cell("put64m-tls", "put", 64 * MIB, 8, 16, tls=True),
    Cell("get64m-tls", "get", 64 * MIB, 8, 8, tls=True),
    Cell("put64m-sse", "put", 64 * MIB, 8, 16, tls=True, sse=True),
    Cell("get64m-sse", "get", 64 * MIB, 8, 8, tls=True, sse=True),
    Cell("put1k-6nodes", "put", KIB, 48, 200_000, nodes=6),
    Cell("get1k-6nodes", "get", KIB, 48, 600, nodes=6),
    Cell("put1k-1-6nodes", "put", KIB, 1, 200_000, nodes=6),
    Cell("get1k-1-6nodes", "get", KIB, 1, 100, nodes=6),
    Cell("put64k-6nodes", "put", 64 * KIB, 24, 20_000, nodes=6),
    Cell("get64k-6nodes", "get", 64 * KIB, 24, 600, nodes=6),
    Cell("put1m-6nodes", "put", MIB, 12, 2000, nodes=6),
    Cell("get1m-6nodes", "get", MIB, 12, 120, nodes=6),
    Cell("put64m-6nodes", "put", 64 * MIB, 6, 12, nodes=6),
    Cell("get64m-6nodes", "get", 64 * MIB, 6, 6, nodes=6),
    Cell("mixed", "warp", 10 * MIB, 20, 60),
    Cell("mixed-6nodes", "warp", 10 * MIB, 20, 60, nodes=6),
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
                        help=f"of {', '.join(CELLS)}; default: the warm ones of one operation, on one node without TLS")
    parser.add_argument("--servers", type=names_among(servers), default=servers, help=f"of {', '.join(servers)}; default: all")
    parser.add_argument("--baseline", type=Path, metavar="BINARY", help="a second Gabion to compare with")
    parser.add_argument("--generator", choices=("gabion", "wrk"), default="gabion",
                        help="`gabion bench`, or wrk as an independent check; see generators.py")
    parser.add_argument("--seconds", type=positive, default=2, help="of each measurement")
    parser.add_argument("--rounds", type=positive, default=5, help="measurements of each cell on each server")
    parser.add_argument("--peers", type=Path, default=Path(__file__).resolve().parents[3] / "build" / "peers",
                        metavar="DIRECTORY", help="where the peers are installed, and kept for later runs")
    parser.add_argument("--json", type=Path, metavar="FILE", help="for the figures of all rounds, with latencies and start times")
    options = parser.parse_args()
    with_wrk = options.generator == "wrk"
    operations = ("put", "get") if with_wrk else ("put", "get", "list")
    usual = [name for name, cell in CELLS.items() if not cell.conditions and cell.operation in operations]
    options.cells = [CELLS[name] for name in options.cells or usual]
    if with_wrk and any(cell.operation not in operations or cell.cold or cell.nodes > 1 for cell in options.cells):
        parser.error("wrk has only warm cells of PUT and GET on one node")
    if options.baseline and not os.access(options.baseline, os.X_OK):
        parser.error(f"{options.baseline} is not a program")
    return options


def create_encrypted_bucket(client, bucket):
    client.create_bucket(bucket)
    client.request("PUT", f"/{bucket}", [("encryption", "")], body=SSE_S3)
    probe = client.put(bucket, "probe", b"x")
    check(probe.headers.get("x-amz-server-side-encryption") == "AES256", f"the bucket does not use SSE-S3: {probe}")
    client.delete(bucket, "probe")


def measure_cell(server, generator, cell, seconds):
    if cell.unread:
        generator.bench(server, cell._replace(operation="put"), None)
    os.sync()  # what an earlier cell left unwritten must not slow this one
    if cell.cold:
        server.evict_page_cache()
    if cell.operation in ("put", "warp") and cell.size > KIB:
        warm_memory(1024 * MIB)
    before = server.cpu_seconds()
    load = generator.run(server, cell, seconds)
    cpu = server.cpu_seconds() - before
    check(load.operations > 0 and cpu > 0, TOO_SHORT)
    unit = cell.size / 1e6 if cell.in_megabytes else 1
    return {"per_second": load.per_second * unit, "per_cpu_second": load.operations * unit / cpu,
            **{f"p99_ms {operation}": p99 for operation, p99 in load.p99_ms.items()}}


def take_turns(servers, generator, cell, options, results):
    """Adds the cell to each round of `results`. A server that fails gets an error instead, and no further turn."""
    names = list(servers)
    for number in range(-1, options.rounds):
        names = names[1:] + names[:1]
        for name in list(names):
            try:
                if number < 0:
                    if cell.sse:
                        create_encrypted_bucket(servers[name].s3(), cell.name)
                    generator.prepare(servers[name], cell)
                else:
                    results[name][number][cell.name] = measure_cell(servers[name], generator, cell, options.seconds)
            except Failed as failure:
                results[name][0][cell.name] = {"error": str(failure)}
                names.remove(name)


def measure_servers(servers, generator, cells, options):
    """For each server and round, the figures of the cells, and under "server" those of the server itself."""
    own = {name: {} for name in servers}
    results = {name: [{"server": own[name]} for _ in range(options.rounds)] for name in servers}
    with contextlib.ExitStack() as running:
        for name, server in servers.items():
            running.callback(shutil.rmtree, server.directory, ignore_errors=True)
            running.callback(server.stop)
            began = time.monotonic()
            server.start()
            own[name]["ready_seconds"] = time.monotonic() - began
        time.sleep(max((server.settle_seconds for server in servers.values()), default=0))
        before = {name: server.cpu_seconds() for name, server in servers.items()}
        time.sleep(IDLE_SECONDS)
        for name, server in servers.items():
            own[name].update(idle_core_percent=100 * (server.cpu_seconds() - before[name]) / IDLE_SECONDS,
                             idle_mib=server.memory_mib("VmRSS"))
        for cell in cells:
            say(cell.name)
            take_turns(servers, generator, cell, options, results)
        for name, server in servers.items():
            own[name]["peak_mib"] = server.memory_mib("VmHWM")
    return results


def measure_in_batches(makers, generator, cells, options):
    """Long PUTs get new servers, as what all cells write together needs twice the space."""
    long_puts = [cell for cell in cells if cell.operation == "put" and cell.size > LONG_PUT_BYTES]
    results, *more = [measure_servers({name: make() for name, make in makers.items()}, generator, batch, options)
                      for batch in ([cell for cell in cells if cell not in long_puts], long_puts) if batch]
    for later in more:
        for name, rounds in results.items():
            for figures, added in zip(rounds, later[name], strict=True):
                figures["server"]["peak_mib"] = max(figures["server"]["peak_mib"], added.pop("server")["peak_mib"])
                figures.update(added)
    return results


def values_of(rounds, row, figure):
    """Empty unless every round has it."""
    values = [figures.get(row, {}).get(figure) for figures in rounds]
    return [] if None in values else values


def ratio_text(results, cell, figure, others):
    ours = values_of(results.get("gabion", []), cell.name, figure)
    theirs = {name: values_of(results.get(name, []), cell.name, figure) for name in others}
    best = max(filter(theirs.get, theirs), key=lambda name: statistics.median(theirs[name]), default=None)
    if not ours or best is None:
        return "-"
    ratios = [one / other for one, other in zip(ours, theirs[best], strict=True)]
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def report(cells, results):
    def medians(row, figure):
        columns = [values_of(rounds, row, figure) for rounds in results.values()]
        return [f"{statistics.median(values):,.0f}" if values else "-" for values in columns]

    servers = [TITLES[name] for name in results]
    ratios = {"Ratio (range)": peer_servers.PEERS} | ({"Ratio to the baseline": ["baseline"]} if "baseline" in results else {})
    for figure, title in (("per_cpu_second", "Per CPU-second"), ("per_second", "Per second")):
        say_table([title, "Connections", *servers, *ratios],
                  [[cell.title + " (MB)" * cell.in_megabytes, cell.connections, *medians(cell.name, figure),
                    *(ratio_text(results, cell, figure, others) for others in ratios.values())] for cell in cells])
    if mixed := [cell for cell in cells if cell.operation == "warp"]:
        say_table(["p99 in ms", *servers], [[f"{cell.title}: {operation}", *medians(cell.name, f"p99_ms {operation}")]
                                            for cell in mixed for operation in ("GET", "HEAD", "PUT", "DELETE")])
    say_table(["Memory of a node in MiB", *servers],
              [["Idle", *medians("server", "idle_mib")], ["Peak", *medians("server", "peak_mib")]])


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
    generator = Wrk() if options.generator == "wrk" else GabionBench()
    everything, errors = {}, []
    for nodes, tls in sorted({(cell.nodes, cell.tls) for cell in options.cells}):
        cells = [cell for cell in options.cells if (cell.nodes, cell.tls) == (nodes, tls)]
        kinds = {name: peer_servers.KINDS.get((name, nodes)) for name in programs}
        makers = {name: functools.partial(kind, programs[name], directory / name, tls)
                  for name, kind in kinds.items() if kind and (kind.has_tls or not tls)}
        results = everything[f"nodes={nodes}{',tls' * tls}"] = measure_in_batches(makers, generator, cells, options)
        errors += [f"{name} {cell}: {figures['error']}"
                   for name, rounds in results.items() for cell, figures in rounds[0].items() if "error" in figures]
        report(cells, results)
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
