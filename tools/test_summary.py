"""Prints the summary of tools/test from ctest's JUnit reports: what was skipped and why, what failed, and the counts.

    test_summary.py FOLDER      also writes each test's seconds and CPU seconds to FOLDER/times.txt, and the end of each failed
                                test's output and its reason to FOLDER/failures.txt
"""

import re
import sys
import xml.etree.ElementTree as ET
from collections import defaultdict
from pathlib import Path

TAIL_LINES = 24  # the failed tests share them


def result_of(case: ET.Element) -> str:
    """ctest also reports a test whose program is missing as skipped. That is a failure, and so is a skip without a reason."""
    skipped = case.find("skipped")
    if skipped is not None and skipped.get("message", "").startswith("SKIP_RETURN_CODE") and lines_after("SKIPPED", case):
        return "skipped"
    return "passed" if case.get("status") == "run" else "failed"


def seconds_of(case: ET.Element) -> float:
    return float(case.attrib["time"])


def lines_after(prefix: str, case: ET.Element) -> list[str]:
    return re.findall(f"^{prefix}: (.*)", case.findtext("system-out", ""), re.M)


def reason_line(result: str, case: ET.Element) -> str:
    reasons = "; ".join(dict.fromkeys(lines_after(result.upper(), case)))
    return f"{result.capitalize()}: {case.get('name')}: {reasons[:400] or f'it ended after {seconds_of(case):.0f} s; see above'}"


def failures_text(failed: list[ET.Element]) -> str:
    """The reasons come last, as a log may lose all but its end."""
    lines = []
    for case in failed:
        output = [line for line in case.findtext("system-out", "").splitlines() if line.strip()]
        lines.append(f"--- The last output of {case.get('name')}")
        lines += [f"  {line[:200]}" for line in output[-max(4, TAIL_LINES // len(failed)):]]
    return "".join(f"{line}\n" for line in lines + [reason_line("failed", case) for case in failed])


def main(folder: Path) -> int:
    cases = [case for report in sorted(folder.glob("*.xml")) for case in ET.parse(report).iter("testcase")]
    results: dict[str, list[ET.Element]] = defaultdict(list)
    with (folder / "times.txt").open("w") as times:
        for case in sorted(cases, key=lambda case: -seconds_of(case)):
            results[result_of(case)].append(case)
            cpu = (lines_after("CPU time", case) or ["-"])[-1].split()[0]
            print(f"{seconds_of(case):7.1f} {cpu:>7} {case.get('name')}", file=times)
    for result in ("skipped", "failed"):
        for case in results[result]:
            print(reason_line(result, case))
    (folder / "failures.txt").write_text(failures_text(results["failed"]))
    counts = [f"{len(results[result])} {result}" for result in ("passed", "failed", "skipped")]
    if (left_out := folder / "left-out.txt").exists():
        counts.append(f"{len(left_out.read_text().split())} left out")
    if cases:
        print(", ".join(counts))
    return 1 if results["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
