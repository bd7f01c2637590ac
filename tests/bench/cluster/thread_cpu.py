"""The CPU time of each kind of thread, which shows the serial parts that a machine with few cores hides. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/cluster/thread_cpu.py

Figures are medians of the rounds. A thread that spends t seconds on a request limits its node to 1/t requests a second."""

import argparse
import collections
import contextlib
import os
import shutil
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from markdown_table import say_table
from operator_cli import admin
from outcome import check, run_test, say
from server import ROOT, Server, binary
from trio import start_trio

SMALL_PUTS = 12_000
PARTS = ("small", "large", "rebuild")
SERIAL_THREADS = {"Committer": "commit", "Busiest applier": "apply", "Busiest rebuild thread": "moving"}  # by prefix of the name


def microseconds_by_thread(server):
    used = collections.Counter()
    for thread in Path(f"/proc/{server.pid()}/task").iterdir():
        with contextlib.suppress(OSError):
            name = (thread / "comm").read_text().strip()
            kind = name if name.startswith(("apply", "moving")) else name.rstrip("0123456789")
            used[kind] += int((thread / "schedstat").read_text().split()[0]) / 1000
    return used


def put(server, bucket, size, count, connections, *more):
    environment = os.environ | {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
    command = [binary(), "bench", "--endpoint", server.endpoint, "--bucket", bucket, "--op", "put", "--size", size, "--once",
               "--objects", count, "--concurrency", connections, *more]
    done = subprocess.run(list(map(str, command)), env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)


def report(title, rounds, units):
    """Prints every kind of thread, and returns the row of the table."""
    total = statistics.median(each.total() for each in rounds) / units
    kinds = collections.Counter({kind: statistics.median(each[kind] for each in rounds) / units for kind in rounds[0]})
    shares = [f"{kind} {cost:.1f} ({cost / total:.1%})" for kind, cost in kinds.most_common() if cost > total / 100]
    say(f"{title}: {total:.0f} µs; {', '.join(shares)}")
    busiest = [max((kinds[kind] for kind in kinds if kind.startswith(prefix)), default=0) for prefix in SERIAL_THREADS.values()]
    return [title, f"{total:,.0f}", *(f"{cost:,.1f}" for cost in busiest)]


def small_puts(directory, options, nodes, groups):
    environment = {"GABION_THREADS": str(options.threads)}
    servers = start_trio(directory, 2, environment) if nodes == 3 else [Server(directory, environment=environment).start()]
    first, buckets, rounds = servers[0], [f"bucket{number}" for number in range(groups)], []
    for bucket in buckets:
        put(first, bucket, "1KiB", 200, 16)
    for bucket in buckets[1:]:
        admin(first, "range", "split", "--bucket", bucket, "--yes", "--wait")
    for number in range(options.rounds):
        before = microseconds_by_thread(first)
        load = ("1KiB", SMALL_PUTS // groups, options.connections // groups, "--first", (number + 1) * SMALL_PUTS)
        with ThreadPoolExecutor(groups) as pool:
            for running in [pool.submit(put, first, bucket, *load) for bucket in buckets]:
                running.result()
        rounds.append(microseconds_by_thread(first) - before)
    for server in servers:
        server.kill()
    return report(f"A PUT of 1 KiB (nodes: {nodes}, groups: {groups})", rounds, SMALL_PUTS)


def upload_cost(directory, threads, flags):
    """Per MiB, in the middle of a run: at its start the kernel's cost of fresh memory outweighs everything else."""
    with Server(directory, arguments=["--threads", str(threads)]) as server, ThreadPoolExecutor(1) as pool:
        running = pool.submit(put, server, "large", "32MiB", 64, 16, *flags)

        def sample_at(mib):
            while (written := server.metric_sum("gabion_data_written_bytes_total") / 2**20) < mib:
                check(not running.done(), "the uploads ended before they were measured")
                time.sleep(0.1)
            return written, microseconds_by_thread(server)

        (first, before), (last, after) = sample_at(512), sample_at(1536)
        running.result()
    shutil.rmtree(directory)
    return collections.Counter({kind: cost / (last - first) for kind, cost in (after - before).items()})


def uploads(directory, options):
    for payload, flags in (("unsigned", ["--unsigned-payload"]), ("signed", [])):
        counts = (1, options.threads)
        rounds = [[upload_cost(directory, threads, flags) for threads in counts] for _ in range(options.rounds)]
        for threads, results in zip(counts, zip(*rounds)):
            yield report(f"A MiB of 16 {payload} uploads (threads: {threads})", results, 1)
        ratios = [many.total() / one.total() for one, many in rounds]
        say(f"  ratio {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")


def rebuild(directory, options):
    server, rounds = Server(directory, arguments=["--threads", str(options.threads)]), []
    with server:
        put(server, "large", "32MiB", 32, 4, "--unsigned-payload")
    drive = server.drives[-1]
    for _ in range(options.rounds):
        shutil.rmtree(drive)
        drive.mkdir()
        with server:
            before = microseconds_by_thread(server)
            admin(server, "drive", "replace", f"n1/{drive.name}", "--with", str(drive), "--yes", "--wait")
            rounds.append(microseconds_by_thread(server) - before)
    return report("A MiB of a rebuilt drive", rounds, 32 * 32 / 4)


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--threads", type=int, default=16, help="request threads; the other pools follow from them")
    parser.add_argument("--connections", type=int, default=64, help="for small PUTs")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    options, rows = parser.parse_args(), []
    if "small" in options.only:
        for nodes, groups in ((1, 1), (1, 4), (3, 1)):
            rows.append(small_puts(directory / f"small-{nodes}-{groups}", options, nodes, groups))
    if "large" in options.only:
        rows.extend(uploads(directory / "large", options))
    if "rebuild" in options.only:
        rows.append(rebuild(directory / "rebuild", options))
    say_table(["CPU time in µs", "All threads", *SERIAL_THREADS], rows)


if __name__ == "__main__":
    run_test(body)
