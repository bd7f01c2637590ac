"""The binary of the last release: the one that GABION_RELEASED names, or else one built from this repository's history."""

import os
import subprocess
from pathlib import Path

from outcome import check, say

REPOSITORY = Path(__file__).resolve().parents[2]
RELEASE = "a5f3885"
# Renames one function, without which the release does not compile on Debian 13.
BUILD_FIX = "4207250"


def released_binary():
    if given := os.environ.get("GABION_RELEASED"):
        check(os.access(given, os.X_OK), f"GABION_RELEASED={given} is not an executable file")
        return str(Path(given).resolve())
    check("GABION_TOOLS" in os.environ, "set GABION_RELEASED to the released binary, or GABION_TOOLS to the build folder")
    source = Path(os.environ["GABION_TOOLS"]).resolve() / f"released-{RELEASE}"
    program = source / "build/release/gabion"
    if not program.exists():
        say(f"building the release {RELEASE} in {source}; this takes about ten minutes, once")
        prepare(source)
        run(source, "cmake", "--build", "--preset", "release", f"-j{os.cpu_count()}", "--target", "gabion")
    return str(program)


def prepare(source):
    if not source.exists():
        run(REPOSITORY, "git", "clone", "--quiet", "--no-checkout", REPOSITORY, source)
    run(source, "git", "checkout", "--quiet", "--force", RELEASE)
    run(source, "git", "cherry-pick", "--no-commit", BUILD_FIX)
    run(source, "cmake", "--preset", "release", "-DGABION_TESTS=OFF")


def run(directory, *command):
    done = subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    advice = "The release is built from the full git history; GABION_RELEASED names a built one instead."
    check(done.returncode == 0, f"{' '.join(map(str, command))} failed:\n{done.stdout[-3000:]}\n{advice}")
