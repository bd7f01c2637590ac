"""What an idle cluster costs: the processor time of all its nodes, as a share of one core. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/cluster/idle_cpu.py --threads

The cluster has a bucket with a few objects, and no client. The target for four nodes is under 3%.
"""

import argparse
import collections
import time
from pathlib import Path

from cluster import Cluster, filled
from outcome import run_test, say


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=4)
    parser.add_argument("--drives", type=int, default=2, help="of each node")
    parser.add_argument("--settle", type=int, default=20, help="seconds before the measurement")
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--threads", action="store_true", help="also by the name of the thread")
    return parser.parse_args()


def used(cluster):
    """Nanoseconds on a processor and wake-ups so far, each by the name of the thread."""
    nanoseconds, wakeups = collections.Counter(), collections.Counter()
    for node in cluster.nodes.values():
        for thread in Path(f"/proc/{node['pid']}/task").iterdir():
            name = (thread / "comm").read_text().strip().rstrip("0123456789-")
            running, _, slices = (thread / "schedstat").read_text().split()
            nanoseconds[name] += int(running)
            wakeups[name] += int(slices)
    return nanoseconds, wakeups


def main(directory):
    options = parse()
    with Cluster(directory / "cluster", options.nodes, options.drives) as cluster:
        filled(cluster, directory, "bench", [1000, 1000000], 5)
        cluster.wait_jobs()
        time.sleep(options.settle)
        before, began = used(cluster), time.monotonic()
        time.sleep(options.seconds)
        after, seconds = used(cluster), time.monotonic() - began
    nanoseconds, wakeups = after[0] - before[0], after[1] - before[1]
    rows = [(name, spent, wakeups[name]) for name, spent in nanoseconds.most_common() if options.threads]
    for name, spent, woken in [*rows, (f"{options.nodes} nodes", nanoseconds.total(), wakeups.total())]:
        say(f"{name:<16} {spent / 1e7 / seconds:5.2f}% of a core  {woken / seconds:5.0f} wake-ups a second")


run_test(main)
