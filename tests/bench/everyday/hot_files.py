"""Profiles the everyday workloads, and writes cmake/hot-files.txt. It needs the packages linux-perf and llvm-19, and root.

    tools/build dist gabion gabion-sync
    PYTHONPATH=tests/support python3 tests/bench/everyday/hot_files.py build/dist

A sample counts for the source file that it hits. A sample in a header counts for the nearest source file among its callers, since
that file instantiates the code. Samples in libraries and in the kernel count for no file.
"""

import argparse
import functools
import re
import signal
import subprocess
from collections import Counter
from contextlib import contextmanager
from pathlib import Path

from outcome import at_end, check, need, run_test, say, wait_until
from sources import CHECKOUT
from workloads import WORKLOADS, run_workload

# Of each workload's samples, the share that may stay in unoptimised files. Such code takes five to ten times as long.
COLD_SHARE = 0.003
HEADING = "# The files that the quickstart's build optimises. tests/bench/everyday/hot_files.py writes this list.\n"


class Program:
    def __init__(self, path):
        headers = subprocess.check_output(["readelf", "-lW", path], text=True)
        offset, address = re.search(r"LOAD +(\w+) (\w+) .* R E ", headers).groups()
        self.shift = int(address, 16) - int(offset, 16)
        self.symbolizer = subprocess.Popen(["llvm-symbolizer-19", "--functions=none", "--obj", path], text=True, bufsize=1,
                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        at_end.append(self.symbolizer.kill)

    @functools.cache
    def files_at(self, offset):
        """The innermost first. None for code without line numbers, which is a library's."""
        print(hex(offset + self.shift), file=self.symbolizer.stdin)
        names = [line.split(":")[0] for line in iter(self.symbolizer.stdout.readline, "\n")]
        return [name for name in names if "/" in name] or None


@functools.cache
def source_of(path):
    """The name in this checkout of a compiled file, or None."""
    parts = Path(path.replace(".pb.cc", ".proto")).parts
    tails = (Path(*parts[start:]) for start in range(1, len(parts))) if path.endswith(".cc") else ()
    return next((str(tail) for tail in tails if ".." not in tail.parts and (CHECKOUT / tail).is_file()), None)


def file_of_sample(frames, programs):
    for depth, (offset, path) in enumerate(frames):
        # A return address is just past its call.
        files = programs[path].files_at(int(offset, 16) - (depth > 0)) if path in programs else None
        if files is None:
            return None
        if source := next(filter(None, map(source_of, files)), None):
            return source
    return None


def hot_among(counts):
    allowance = COLD_SHARE * counts.total()
    for name, count in reversed(counts.most_common()):
        allowance -= count
        if allowance < 0 and name and not name.startswith("server/admin/"):  # the workloads only poll that API
            yield name


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    build = parser.parse_args().build
    need("perf")
    programs = {str(path): Program(path) for path in ((build / name).resolve() for name in ("gabion", "gabion-sync"))}
    hot = set()

    @contextmanager
    def profiled(name, pids):
        data = directory / f"{name}.perf"
        perf = subprocess.Popen(["perf", "record", "-qgBN", "-F", "8000", "-o", data, "-p", ",".join(map(str, pids))])
        at_end.append(perf.kill)
        wait_until(lambda: data.exists() and data.stat().st_size, 30, "perf records")
        yield
        perf.send_signal(signal.SIGINT)
        perf.wait()
        samples = subprocess.check_output(["perf", "script", "--no-inline", "-F", "ip,dso", "-i", data], text=True).split("\n\n")
        counts = Counter(file_of_sample(re.findall(r"(\w+) \((.*)\)", sample), programs) for sample in samples)
        found = set(hot_among(counts))
        check(found, f"no sample of {name} is in a source file")
        say(f"{name}: {counts.total()} samples, {1 - counts[None] / counts.total():.0%} in source files, {len(found)} hot files")
        hot.update(found)

    for workload in WORKLOADS:
        run_workload(workload, build, directory, profiled)
    (CHECKOUT / "cmake/hot-files.txt").write_text(HEADING + "".join(f"{name}\n" for name in sorted(hot)))


if __name__ == "__main__":
    run_test(body)
