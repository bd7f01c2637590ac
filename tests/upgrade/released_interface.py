"""Every command, flag, variable, setting, route, JSON field and metric of the recorded releases is still there."""

import re
from collections import Counter
from pathlib import Path

from interface_tour import observe
from outcome import check, run_test, say
from released import REPOSITORY

PRODUCT = ("chunkserver", "client", "common", "erasure", "gateway", "maintenance", "metadata", "ring", "server", "tools")
# The release gave this counter the wrong type. Queries do not depend on types.
CORRECTED = {"metric process_cpu_seconds_total gauge": "metric process_cpu_seconds_total counter"}


def literals():
    files = [path for folder in PRODUCT for path in (REPOSITORY / folder).rglob("*") if path.suffix in (".cc", ".h")]
    # The admin API derives its names from structs. tests/integration/admin/admin_openapi.py holds this file against the server.
    files.append(REPOSITORY / "docs/reference/admin-openapi.json")
    return {f"literal {name}" for path in files for name in re.findall(r'"(\w+)(?=")', path.read_text())}


def body(directory):
    promised = {line for path in Path(__file__).parent.glob("*/interface.txt") for line in path.read_text().splitlines()}
    promised = {CORRECTED.get(line, line) for line in promised}
    check(promised, "no interface is recorded")
    routes = {tuple(line.split()[1:]) for line in promised if line.startswith("route ")}
    missing = sorted(promised - observe(directory, routes) - literals())
    check(not missing, f"{len(missing)} parts of a released interface are gone:\n" + "\n".join(missing[:60]))
    say(", ".join(f"{count} {kind}s" for kind, count in sorted(Counter(line.split()[0] for line in promised).items())))


if __name__ == "__main__":
    run_test(body)
