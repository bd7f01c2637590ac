"""Prints the scripts of the suites `third` and `slow` that this run takes, one on each line, and the share's number to standard error.

The scripts are divided into shares, balanced by their seconds. A hash of the product's sources chooses one, so the same code
always meets the same scripts. GABION_SHARE chooses another by its number, or `all`, or `none`.
"""

import os
import sys
from pathlib import Path

from sources import source_seed

SHARES = 24
PARTS = {"third": 3, "slow": SHARES}  # a share has one part of each suite
SLOTS = {"alone": 6, "lock=cluster": 2}  # how many of ctest's places a script with this option takes, on two processors
TABLE = Path(__file__).resolve().parent.parent / "scripts.txt"


def scripts_of(suite):
    """The cost of each: its seconds times its places."""
    rows = (line.split() for line in TABLE.read_text().splitlines() if not line.startswith("#"))
    return {row[0]: int(row[2]) * max(SLOTS.get(word, 1) for word in row) for row in rows if row[1:2] == [suite]}


def divided(scripts, count):
    parts = [[] for _ in range(count)]
    for name in sorted(scripts, key=lambda name: (-scripts[name], name)):
        min(parts, key=lambda part: sum(scripts[each] for each in part)).append(name)
    return parts


def main():
    suites = [divided(scripts_of(suite), count) for suite, count in PARTS.items()]
    scripts = [name for parts in suites for part in parts for name in part]
    choices = {str(index + 1): [name for parts in suites for name in parts[index % len(parts)]] for index in range(SHARES)}
    choices |= {"all": scripts, "none": []}
    chosen = os.environ.get("GABION_SHARE") or str(source_seed() % SHARES + 1)
    if chosen not in choices:
        sys.exit(f"GABION_SHARE must be a number from 1 to {SHARES}, all or none, not {chosen!r}")
    names = sorted(choices[chosen])
    print(f"GABION_SHARE={chosen} takes {len(names)} of the {len(scripts)} rotating scripts:", file=sys.stderr)
    sys.stdout.writelines(f"{name}\n" for name in names)


if __name__ == "__main__":
    main()
