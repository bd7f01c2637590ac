#!/usr/bin/env python3
"""Every health code has a row in the manual and a title in the console, and those name no other code."""

import pathlib
import re
import sys

TABLE, MANUAL, CONSOLE = "server/admin/health_code.h", "docs/operate/health.md", "web/src/cluster/problems.ts"
NOT_IN_STATUS = {"CLASS_MISSING", "NO_LEADER"}  # the console never shows these


def main(root):
    table, manual, console = ((root / name).read_text(encoding="utf-8") for name in (TABLE, MANUAL, CONSOLE))
    codes = set(re.findall(r'"([A-Z_]+)"', table))
    first_cells = " ".join(re.findall(r"^\|([^|]*)", manual, re.MULTILINE))
    titles = console.partition("const TITLES = {")[2].partition("} as const")[0]
    bad = []
    for name, found in ((MANUAL, re.findall(r"`([A-Z_]+)`", first_cells)),
                        (CONSOLE, [*re.findall(r"\n  ([A-Z_]+):", titles), *NOT_IN_STATUS])):
        bad += [f"{name} lacks the health code {code}" for code in sorted(codes - set(found))]
        bad += [f"{name}: {code} is not in {TABLE}" for code in sorted(set(found) - codes)]
    print("\n".join(bad) if bad else "every health code is explained")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
