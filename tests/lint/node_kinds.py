#!/usr/bin/env python3
"""Every command with --wait, and every health code that claims to end by itself, is named in a `@covers` of a case that CI runs.
tests/support/mixed_cluster.py then requires that the case uses it on nodes with and without the metadata role."""

import pathlib
import re
import sys

CLAIM = re.compile(r"(?<!== )Ends::by_itself|\bby (itself|themselves)|\. Wait \|")
EXEMPT = {
    "METADATA_ONE_COPY",  # only a single node has it, which needs the role: fault.sick_drives
    "STATUS_INCOMPLETE",  # the real programs cannot provoke it: unit_admin
}


def waiting_commands(root):
    sections = re.split(r"^#+ gabion (?:admin )?", (root / "docs/reference/cli.md").read_text(), flags=re.M)
    return {section.partition("\n")[0] for section in sections if "\n| `--wait`" in section}


def claims_in_source(path, code):
    """A claim belongs to the last code before it in its function, or else to the first after it."""
    text = re.sub(r"(?m)(^|\s)//.*|.*needs_person.*", "", path.read_text())
    for name, value in re.findall(r'HealthCode (k\w+)\W+("[A-Z_]+")', text):
        text = text.replace(name, value)
    for function in text.split("\n}\n"):
        for claim in CLAIM.finditer(function):
            yield from code.findall(function[: claim.start()])[-1:] or code.findall(function[claim.end() :])[:1]


def self_ending_codes(root):
    known = re.findall(r'"([A-Z_]+)"', (root / "server/admin/health_code.h").read_text())
    code = re.compile(rf"\b({'|'.join(known)})\b(?=[\"`:])")
    found = {name for path in root.glob("server/**/*.cc") for name in claims_in_source(path, code)}
    rows = re.findall(r"^\| .*", (root / "docs/operate/health.md").read_text(), re.M)
    rows += re.findall(r"^  [A-Z_]+: \[\s*.*", (root / "web/src/cluster/problems.ts").read_text(), re.M)
    return found | {name for row in rows if CLAIM.search(row) for name in code.findall(row)[:1]}


def covered(root):
    names = set()
    for script, case in re.findall(r"^[^#\n]* (\S+\.py) (\w+)$", (root / "tests/scripts.txt").read_text(), re.M):
        for listed in re.findall(rf"@covers\(([^)]*)\)\ndef {case}\(", (root / "tests" / script).read_text()):
            names |= set(re.findall(r'"([^"]+)"', listed))
    return names


def main(root):
    commands, codes, tested = waiting_commands(root), self_ending_codes(root), covered(root)
    bad = [f"`{name} --wait` needs a case in tests/fault/cluster_waits.py" for name in sorted(commands - tested)]
    bad += [f"{name} claims to end by itself, and needs a case in tests/fault/cluster_self_ending.py"
            for name in sorted(codes - tested - EXEMPT)]
    stale = {name for name in tested - commands if name.islower()} | (EXEMPT - codes)
    bad += [f"{name} is named, but has no --wait or claim to end by itself" for name in sorted(stale)]
    print("\n".join(bad) if bad else "every wait and self-ending problem is tested on each kind of node")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
