"""Records the interface of a release: `record_interface.py COMMIT FILE`, with that commit's programs. See README.md."""

import json
import re
import subprocess
import sys
from pathlib import Path

from interface import operations
from interface_tour import observe
from outcome import check, check_equal, run_test, say
from released import REPOSITORY

TOURS = 3  # only what every tour shows is recorded, so that nothing depends on timing
# Fields that appear with a delay, or only on some machines. Their `api` lines hold them.
UNSTEADY = re.compile(
    r"json .* \S*\.((olderVersions|stored|notices|backups|services)\[\]|(drill|device|sharedDevice|verification\.finished)\b)"
    r"|json backup (set|passphrase) \.(worker|protectedUntil)|json backup eject \.worker"
    r"|json .*\.roomLimit|json drive weight \.warnings\[\]"
)


def source(commit, *paths):
    command = ["git", "grep", "-h", "", commit, "--", *paths, ":!tests"]
    return subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=True).stdout


def routes_in(commit):
    """Those of the admin port, without the routes between nodes."""
    found = {(method, path) for method, path, _ in operations(json.loads(source(commit, "docs/reference/admin-openapi.json")))}
    found.remove(("POST", "/admin/v1/unseal"))  # only a sealed node has it
    found |= {("GET", path) for path in re.findall(r'"(/[a-z/]+)"', source(commit, "*/admin_handler.cc"))}
    found.remove(("GET", "/metrics/tenants"))  # it needs an admin key, with which the tour reads it
    return found


def names_in(commit):
    """Metrics, variables and JSON fields that the source names."""
    text = source(commit, "*.cc", "*.h")
    patterns = (r'"(gabion_[a-z0-9_]*[a-z0-9])"', r'"(GABION_[A-Z_]*[A-Z])"', r'\["(\w+)"\] ?[=.]')
    return {name for pattern in patterns for name in re.findall(pattern, text)}


def body(directory):
    check(len(sys.argv) == 3, "usage: record_interface.py COMMIT FILE")
    routes, tours = routes_in(sys.argv[1]), []
    for number in range(TOURS):
        (directory / str(number)).mkdir()
        tours.append(observe(directory / str(number), routes))
    lines = {line for line in set.intersection(*tours) if not UNSTEADY.match(line)}
    check_equal({f"route {method} {path}" for method, path in routes} - lines, set(), "routes of the source that do not answer")
    # A field with a type implies the field.
    lines -= {line.rpartition(" ")[0] for line in lines if line.startswith("json ")}
    # What no tour shows, such as the fields of a failure, must at least stay in the source.
    lines |= {f"literal {name}" for name in names_in(sys.argv[1]) - set(re.findall(r"\w+", " ".join(lines)))}
    Path(sys.argv[2]).write_text("".join(f"{line}\n" for line in sorted(lines)))
    say(f"{len(lines)} lines")


if __name__ == "__main__":
    run_test(body)
