"""For tools/test --more: runs all tests with one of the labels, the share that is due, and further scripts while time remains.

    run_in_time.py PRESET SLOTS REPORTS LABEL...

GABION_DEADLINE, in seconds since 1970, is when the further scripts should have ended. Without it none starts. ctest can end a run
only by killing its tests, so this program decides when each test starts, and runs it through a ctest of its own. A rotating C++
test is built when it starts.
"""

import json
import math
import os
import re
import subprocess
import sys
import textwrap
import time
import xml.etree.ElementTree as ET
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import dataclass
from pathlib import Path

import rotation

ROTATING = {"medium", "slow"}
GRACE_SECONDS = 600  # how long after the deadline a script of the due share may end
UNLISTED_SECONDS = 40
BUILD_LOCK = "build"


@dataclass(eq=False)
class Test:
    name: str
    command: list[str]
    labels: set[str]
    locks: set[str]
    slots: int
    seconds: int
    reason: str = "always"
    latest_end: float = math.inf


def read_tests(preset: str, slots: int) -> list[Test]:
    listed = dict(re.findall(r"^([^#\s]+) +\w+ +(\d+)", Path("tests/scripts.txt").read_text(), re.M))
    tests = []
    for test in json.loads(subprocess.check_output(["ctest", "--preset", preset, "--show-only=json-v1"]))["tests"]:
        has = {each["name"]: each["value"] for each in test.get("properties", [])}
        name, labels, locks = test["name"], set(has.get("LABELS", [])), set(has.get("RESOURCE_LOCK", []))
        sources = [label.removeprefix("source=") for label in labels if label.startswith("source=")]  # of a C++ test
        if sources and labels & ROTATING:
            locks.add(BUILD_LOCK)
        tests.append(Test(name, [name, *sources] if sources else test["command"], labels, locks,
                          slots if has.get("RUN_SERIAL") else min(slots, has.get("PROCESSORS", 1)),
                          int(listed.get(name, UNLISTED_SECONDS))))
    return tests


def longest_first(tests: list[Test]) -> list[Test]:
    return sorted(tests, key=lambda test: (-test.slots, -test.seconds))


def serial_first(tests: list[Test], slots: int) -> list[Test]:
    """Tests that run one after the other would be the last to end, so those that must run move to the front."""
    def is_early(test: Test) -> bool:
        return test.reason in ("always", "due") if test.locks else test.reason == "always" and test.slots == slots

    return sorted(tests, key=lambda test: not is_early(test))


def in_order(scripts: list[Test], deadline: float | None) -> list[Test]:
    """The rotating scripts, each with its reason and its latest end."""
    shares, base = rotation.due_shares(), rotation.base_commit()
    ranks = rotation.concerned({test.name: test.command for test in scripts}, rotation.changed_since(base))
    print(f"Shares that are due: {' '.join(map(str, shares)) or 'none'} of {rotation.SHARES}. Changes since {base[:10]} concern",
          f"{len(ranks)} of the {len(scripts)} rotating scripts.", flush=True)
    due = [test for test in scripts if rotation.share_of(test.name) in shares]
    further = [test for test in scripts if test not in due]
    for test in due:
        test.reason, test.latest_end = "due", (deadline or math.inf) + GRACE_SECONDS
    for test in further:
        test.reason = {0: "changed", None: "in rotation"}.get(ranks.get(test.name), "of a changed feature")
        test.latest_end = deadline or 0

    def priority(test: Test) -> tuple[float, int, int]:
        # The shares follow backwards, since the previous landing may have had no run of its own.
        age = 0 if test.name in ranks else (max(shares, default=0) - rotation.share_of(test.name)) % rotation.SHARES
        return ranks.get(test.name, math.inf), age, test.seconds * test.slots

    return longest_first(due) + sorted(further, key=priority)


class Schedule:
    """Starts tests in the given order, as far as their slots, locks and latest ends allow."""

    def __init__(self, tests: list[Test], slots: int) -> None:
        self.pending, self.slots = list(tests), slots
        self.running: dict[Test, float] = {}  # with the time of its start
        self.taken, self.listed = 0.0, 0

    def expected(self, test: Test) -> float:
        """Tests slow each other down, and machines differ, so the listed seconds are scaled by what this run has measured."""
        scale = max(1, (self.taken + 120) / (self.listed + 60))  # twice as long, until there are measurements
        return test.seconds * (min(scale, 1.5) if test.slots == self.slots else scale)

    def start_next(self, now: float) -> Test | None:
        free = self.slots - sum(test.slots for test in self.running)
        locks = {lock for test in self.running for lock in test.locks}
        idle_at = max([now, *(start + self.expected(test) for test, start in self.running.items())])
        limit = math.inf
        for test in self.pending:
            is_alone = test.slots == self.slots
            if (idle_at if is_alone else now) + self.expected(test) > min(limit, test.latest_end) or test.locks & locks:
                continue
            if test.slots <= free:
                self.pending.remove(test)
                self.running[test] = now
                return test
            if not is_alone:
                break  # or smaller tests would keep taking its slots
            limit = idle_at  # while it waits for the running tests, others may start that do not delay it
        return None

    def finish(self, test: Test, now: float) -> float:
        seconds = now - self.running.pop(test)
        self.taken += seconds
        self.listed += test.seconds
        return seconds


def report_failed_build(name: str, output: str, report: Path) -> None:
    """In the form of ctest's reports, so that the summary names the test."""
    case = ET.Element("testcase", name=name, time="0", status="fail")
    ET.SubElement(case, "system-out").text = re.sub(r"[\0-\10\13-\37]", "", output)
    ET.ElementTree(case).write(report)


def run(schedule: Schedule, preset: str, reports: Path) -> bool:
    def call(*command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace")

    def run_test(test: Test) -> subprocess.CompletedProcess[str]:
        report = reports / f"{test.name}.xml"
        # tools/build would configure again, and so rewrite the list of tests while other tests start.
        if BUILD_LOCK in test.locks and (built := call("ninja", "-C", f"build/{preset}", "-j1", test.name)).returncode != 0:
            report_failed_build(test.name, built.stdout, report)
            return built
        return call("ctest", "--preset", preset, "-R", f"^{re.escape(test.name)}$", "--no-tests=error",
                    "--test-output-size-passed", "1000000", "--test-output-truncation", "head", "--output-junit", str(report))

    passed = True
    futures: dict[Future[subprocess.CompletedProcess[str]], Test] = {}
    with ThreadPoolExecutor(schedule.slots) as pool:
        while True:
            while test := schedule.start_next(time.time()):
                print(f"Start {test.name} ({test.reason})", flush=True)
                futures[pool.submit(run_test, test)] = test
            if not futures:
                return passed
            for future in wait(futures, return_when=FIRST_COMPLETED).done:
                test, done = futures.pop(future), future.result()
                print(f"  End {test.name} after {schedule.finish(test, time.time()):.0f} s", flush=True)
                if done.returncode != 0:
                    print(done.stdout, flush=True)
                    passed = False


def print_left_out(tests: list[Test]) -> None:
    for reason in dict.fromkeys(test.reason for test in tests):
        names = sorted(test.name for test in tests if test.reason == reason)
        print(textwrap.fill(f"Left out, {reason} ({len(names)}): {' '.join(names)}", 130, subsequent_indent="  ",
                            break_on_hyphens=False))


def main(preset: str, slots: int, reports: Path, labels: set[str]) -> int:
    deadline = os.environ.get("GABION_DEADLINE", "")
    if deadline and not deadline.isdecimal():
        sys.exit(f"GABION_DEADLINE must be a number of seconds since 1970, not {deadline!r}")
    tests = read_tests(preset, slots)
    always = longest_first([test for test in tests if test.labels & labels])
    if not always:
        sys.exit(f"no test has one of the labels {sorted(labels)}")
    scripts = in_order([test for test in tests if test.labels & ROTATING], int(deadline) if deadline else None)
    schedule = Schedule(serial_first(always + scripts, slots), slots)
    passed = run(schedule, preset, reports)
    print_left_out(schedule.pending)
    (reports / "left-out.txt").write_text("".join(f"{test.name}\n" for test in schedule.pending))
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], int(sys.argv[2]), Path(sys.argv[3]), set(sys.argv[4:])))
