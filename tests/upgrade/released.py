"""The programs of earlier releases: those that GABION_RELEASED names, or else built from this repository's history.

GABION_RELEASED has the paths of built `gabion` binaries, separated by colons. A release's gabion-sync lies beside its gabion.
"""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from outcome import check, say

REPOSITORY = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Release:
    commit: str
    level: int
    build_fixes: tuple = ()  # later commits


RELEASES = {
    "0.1.0": Release("a5f3885", 0, ("4207250",)),  # the fix renames a function, without which it does not compile on Debian 13
    "0.2.0": Release("3252638c", 1),
    "0.3.0": Release("79ecc0b5", 2),
    "0.4.0": Release("6b61d8ad", 3),
    "0.5.0": Release("9dd7a617", 4),
}
LAST = list(RELEASES)[-1]


def given_binaries():
    """By version."""
    found = {}
    for path in filter(None, os.environ.get("GABION_RELEASED", "").split(":")):
        check(os.path.isfile(path) and os.access(path, os.X_OK), f"GABION_RELEASED names {path}, which is not an executable file")
        version = subprocess.run([path, "--version"], capture_output=True, text=True, check=False).stdout.strip()
        check(version in RELEASES, f"GABION_RELEASED names {path}, whose version {version!r} is none of {', '.join(RELEASES)}")
        found[version] = Path(path).resolve()
    return found


def released_program(version, name):
    """`name` is gabion or gabion-sync."""
    check(version in RELEASES, f"{version} is none of the releases {', '.join(RELEASES)}")
    if given := given_binaries().get(version):
        program = given if name == "gabion" else given.with_name(name)
        check(os.access(program, os.X_OK), f"{name} must lie beside {given}, which GABION_RELEASED names")
        return str(program)
    check("GABION_TOOLS" in os.environ, "set GABION_RELEASED to the released binary, or GABION_TOOLS to the build folder")
    source = Path(os.environ["GABION_TOOLS"]).resolve() / f"released-{RELEASES[version].commit}"
    program = source / "build/release" / name
    if not program.exists():
        say(f"building {name} {version} in {source}; this can take half an hour, once")
        prepare(source, RELEASES[version])
        run(source, "cmake", "--build", "--preset", "release", f"-j{os.cpu_count()}", "--target", name)
    return str(program)


def prepare(source, release):
    if not source.exists():
        run(REPOSITORY, "git", "clone", "--quiet", "--no-checkout", REPOSITORY, source)
    run(source, "git", "checkout", "--quiet", "--force", release.commit)
    for commit in release.build_fixes:
        run(source, "git", "cherry-pick", "--no-commit", commit)
    run(source, "cmake", "--preset", "release", "-DGABION_TESTS=OFF")


def run(directory, *command):
    done = subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    advice = "The release is built from the full git history; GABION_RELEASED names a built one instead."
    check(done.returncode == 0, f"{' '.join(map(str, command))} failed:\n{done.stdout[-3000:]}\n{advice}")
