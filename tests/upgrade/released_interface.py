"""Every command, flag, variable, setting, route, JSON field and metric of the previous release is still there, unless
interface_exceptions.py names it and CHANGELOG.md has its step."""

import re
from collections import Counter
from pathlib import Path

from changelog import check_steps
from interface_exceptions import REMOVALS, check_interface
from interface_tour import observe
from outcome import check, run_test, say
from released import REPOSITORY, VERSION

PRODUCT = ("chunkserver", "client", "common", "erasure", "gateway", "maintenance", "metadata", "ring", "server", "tools")


def literals():
    files = [path for folder in PRODUCT for path in (REPOSITORY / folder).rglob("*") if path.suffix in (".cc", ".h")]
    # The admin API derives its names from structs. tests/integration/admin/admin_openapi.py holds this file against the server.
    files.append(REPOSITORY / "docs/reference/admin-openapi.json")
    return {f"literal {name}" for path in files for name in re.findall(r'"(\w+)(?=")', path.read_text())}


def body(directory):
    check_steps(REMOVALS)
    promised = set((Path(__file__).parent / VERSION / "interface.txt").read_text().splitlines())
    check(promised, "no interface is recorded")
    routes = {tuple(line.split()[1:]) for line in promised if line.startswith("route ")}
    check_interface(promised, observe(directory, routes) | literals(), REMOVALS)
    say(", ".join(f"{count} {kind}s" for kind, count in sorted(Counter(line.split()[0] for line in promised).items())))


if __name__ == "__main__":
    run_test(body)
