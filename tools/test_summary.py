"""Prints the summary of tools/test from ctest's JUnit reports: what was skipped and why, what failed, and the counts.

    test_summary.py FOLDER      also writes each test's seconds and CPU seconds to FOLDER/times.txt
"""

import re
import sys
import xml.etree.ElementTree as ET
from collections import defaultdict
from pathlib import Path


def result_of(case: ET.Element) -> str:
    """ctest also reports a test whose program is missing as skipped. That is a failure, and so is a skip without a reason."""
    skipped = case.find("skipped")
    if skipped is not None and skipped.get("message", "").startswith("SKIP_RETURN_CODE") and lines_after("SKIPPED", case):
        return "skipped"
    return "passed" if case.get("status") == "run" else "failed"


def lines_after(prefix: str, case: ET.Element) -> list[str]:
    return re.findall(f"^{prefix}: (.*)", case.findtext("system-out", ""), re.M)


def main(folder: Path) -> int:
    cases = [case for report in sorted(folder.glob("*.xml")) for case in ET.parse(report).iter("testcase")]
    results: dict[str, list[ET.Element]] = defaultdict(list)
    with (folder / "times.txt").open("w") as times:
        for case in sorted(cases, key=lambda case: -float(case.attrib["time"])):
            results[result_of(case)].append(case)
            cpu = (lines_after("CPU time", case) or ["-"])[-1].split()[0]
            print(f"{float(case.attrib['time']):7.1f} {cpu:>7} {case.get('name')}", file=times)
    for result, prefix in (("skipped", "SKIPPED"), ("failed", "FAILED")):
        for case in results[result]:
            reasons = "; ".join(dict.fromkeys(lines_after(prefix, case))) or f"it ended after {float(case.attrib['time']):.0f} s; see above"
            print(f"{result.capitalize()}: {case.get('name')}: {reasons[:400]}")
    counts = [f"{len(results[result])} {result}" for result in ("passed", "failed", "skipped")]
    if (left_out := folder / "left-out.txt").exists():
        counts.append(f"{len(left_out.read_text().split())} left out")
    if cases:
        print(", ".join(counts))
    return 1 if results["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
