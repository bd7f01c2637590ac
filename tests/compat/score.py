"""The scoreboard in docs/reference/s3.md: how many cases each test has seen pass, by area. A test that ctest runs compares its line
with what it did, so that the page stays true; with GABION_WRITE_DOCS=1 it writes the line."""

import fcntl
import os
import re
from collections import Counter
from pathlib import Path

from outcome import check, say

AREAS = ("objects", "multipart", "listings", "versions", "locks", "access", "identities", "encryption", "settings", "files")
PAGE = Path(__file__).parents[2] / "docs/reference/s3.md"
BEGIN, END = "<!-- scoreboard: begin -->\n", "<!-- scoreboard: end -->"
cases = set()


def passed(area, case):
    """The client did this, and all that was claimed of it held."""
    check(area in AREAS, f"there is no area {area!r}")
    cases.add((area, case))
    say(f"passed {area}: {case}")


def passed_by(output):
    """Takes over what a client in another language tells: lines like those of passed()."""
    for line in output.splitlines():
        area, found, case = line.removeprefix("passed ").partition(": ")
        if found and line.startswith("passed "):
            passed(area, case)
        else:
            say(line)


def settle():
    """At the end of a test: its line of the scoreboard, and the sum, are what they should be."""
    name = os.environ.get("GABION_TEST", "").removeprefix("compat.")
    if not name:
        return  # run by hand
    with open(PAGE, "r+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        before, _, rest = file.read().partition(BEGIN)
        table, _, after = rest.partition(END)
        lines = {cells[0].strip("`"): Counter({area: int(count or 0) for area, count in zip(AREAS, cells[1:])})
                 for cells in ([cell.strip() for cell in line.split("|")[1:-1]] for line in table.splitlines()[2:-1])}
        lines[name] = Counter(area for area, _ in cases)
        right = render(lines)
        if "GABION_WRITE_DOCS" not in os.environ:
            check(table == right, f"{PAGE.name} has another line for {name}; GABION_WRITE_DOCS=1 writes it")
        elif table != right:
            file.seek(0)
            file.write(before + BEGIN + right + END + after)
            file.truncate()


def render(lines):
    tests = re.findall(r"^gabion_compat\((\S+)", Path(__file__).with_name("CMakeLists.txt").read_text(), re.MULTILINE)
    rows = [("test", AREAS), ("---", ["--:"] * len(AREAS))]
    rows += [(f"`{name}`", [lines[name][area] or "" for area in AREAS]) for name in tests if name in lines]
    rows += [("all", [sum(lines[name][area] for name in tests if name in lines) for area in AREAS])]
    return "".join(f"| {' | '.join([first, *map(str, others)])} |\n" for first, others in rows)
