"""The work per CPU-second of one build, as a share of another's. The builds take turns.

    PYTHONPATH=tests/support python3 tests/bench/everyday/compare.py build/release build/dist
"""

import argparse
import statistics
import time
from collections import defaultdict
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from outcome import run_test, say
from workloads import WORKLOADS, run_workload


def cpu_seconds(pids):
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)  # the id that clock_getcpuclockid() returns on Linux


@contextmanager
def timed(costs, name, pids):
    before = cpu_seconds(pids)
    yield
    costs[name].append(cpu_seconds(pids) - before)


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    parser.add_argument("reference", type=Path)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    for workload in WORKLOADS:
        ours, theirs = defaultdict(list), defaultdict(list)
        turns = [(options.build, ours), (options.reference, theirs)]
        for _ in range(options.rounds):
            turns.reverse()
            for build, costs in turns:
                run_workload(workload, build, directory, partial(timed, costs))
        for name in ours:
            shares = [reference / cost for cost, reference in zip(ours[name], theirs[name])]
            say(f"{name}: {statistics.median(shares):.2f} ({min(shares):.2f} to {max(shares):.2f}), "
                f"{statistics.median(ours[name]):.1f} CPU-seconds")


if __name__ == "__main__":
    run_test(body)
