"""What compression saves on text logs, and what it costs on data that does not shrink. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/compression/cost.py

The same objects go into a bucket with compression and one without, in turn. Costs are the server's CPU time, as medians of the
rounds. The targets: logs shrink at least threefold, and random data costs less than 5% more.
"""

import argparse
import shutil
import statistics
from pathlib import Path

from operator_cli import admin, admin_json
from outcome import check, run_test, say
from payload import access_log, stream
from s3 import UNSIGNED, object_path
from server import Server

KIB, MIB = 1 << 10, 1 << 20
BUCKETS = ("plain", "compressed")


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--mib", type=int, default=64, help="written to each bucket in a round")
    parser.add_argument("--kib", type=int, nargs="+", default=[64, 1024, 32768], help="the sizes of the objects")
    parser.add_argument("--log", type=Path, help="a log file of your own, in place of a generated access log")
    return parser.parse_args()


def cpu_seconds(server):
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{server.pid()}/task").glob("*/schedstat")) / 1e9


def one_round(server, s3, bucket, data, count):
    """CPU seconds to write, and to read."""
    began = cpu_seconds(server)
    for number in range(count):
        check(s3.request("PUT", object_path(bucket, str(number)), body=data, payload_hash=UNSIGNED).ok, "a PUT failed")
    written = cpu_seconds(server)
    for number in range(count):
        check(s3.get(bucket, str(number)).body == data, "an object differs")
    return written - began, cpu_seconds(server) - written


def measure(directory, name, data, options):
    count = max(1, options.mib * MIB // len(data))
    with Server(directory, drives=6) as server:
        s3, costs = server.s3(timeout=300), {bucket: [] for bucket in BUCKETS}
        admin(server, "compression", "set", "on", "--bucket", "compressed")
        for bucket in BUCKETS:
            check(s3.create_bucket(bucket).ok, "a bucket")
        for turn in range(options.rounds):
            for bucket in BUCKETS if turn % 2 else reversed(BUCKETS):
                costs[bucket].append(one_round(server, s3, bucket, data, count))
        total = count * len(data)
        saved = sum(item["savedBytes"] for item in admin_json(server, "capacity")["compressed"])
    line = f"{name:6} {len(data) // KIB:6} KiB  shrinks {total / (total - saved):4.1f}-fold"
    for place, verb in enumerate(("PUT", "GET")):
        plain = statistics.median(cost[place] for cost in costs["plain"])
        ratio = statistics.median(on[place] / off[place] for off, on in zip(costs["plain"], costs["compressed"]))
        line += f"  {verb} {1000 * plain * MIB / total:5.2f} ms/MiB without, {100 * (ratio - 1):+5.1f}% with"
    say(line)


def body(directory):
    options = parse()
    most = max(options.kib) * KIB
    contents = {"logs": options.log.read_bytes()[:most] if options.log else access_log(1, most), "random": stream(1, most)}
    for name, data in contents.items():
        for kib in options.kib:
            measure(directory / "server", name, data[:kib * KIB], options)
            shutil.rmtree(directory / "server")


if __name__ == "__main__":
    run_test(body)
