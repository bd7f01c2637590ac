"""The previous release, which is the only one whose programs can run beside this one.

GABION_RELEASED is the path of its built `gabion`, with its gabion-sync beside it. Without that variable, they are built from this
repository's history.
"""

import os
import subprocess
from pathlib import Path

from outcome import check, say

REPOSITORY = Path(__file__).resolve().parents[2]
VERSION, COMMIT, LEVEL = "0.6.0", "b121f4d8", 5
NEXT_VERSION = "0.7.0"  # what this checkout will be released as


def released_program(name):
    """`name` is gabion or gabion-sync."""
    program = given_program(name) if os.environ.get("GABION_RELEASED") else built_program(name)
    return str(program)


def given_program(name):
    given = Path(os.environ["GABION_RELEASED"]).resolve()
    check(given.is_file() and os.access(given, os.X_OK), f"GABION_RELEASED names {given}, which is not an executable file")
    version = subprocess.run([given, "--version"], capture_output=True, text=True, check=False).stdout.strip()
    check(version == VERSION, f"GABION_RELEASED names {given}, whose version is {version!r} instead of {VERSION}")
    program = given if name == "gabion" else given.with_name(name)
    check(os.access(program, os.X_OK), f"{name} must lie beside {given}, which GABION_RELEASED names")
    return program


def built_program(name):
    check("GABION_TOOLS" in os.environ, "set GABION_RELEASED to the released binary, or GABION_TOOLS to the build folder")
    source = Path(os.environ["GABION_TOOLS"]).resolve() / f"released-{COMMIT}"
    program = source / "build/release" / name
    if not program.exists():
        say(f"building {name} {VERSION} in {source}; this can take half an hour, once")
        if not source.exists():
            run(REPOSITORY, "git", "clone", "--quiet", "--no-checkout", REPOSITORY, source)
        run(source, "git", "checkout", "--quiet", "--force", COMMIT)
        run(source, "cmake", "--preset", "release", "-DGABION_TESTS=OFF")
        run(source, "cmake", "--build", "--preset", "release", f"-j{os.cpu_count()}", "--target", name)
    return program


def run(directory, *command):
    done = subprocess.run(command, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    advice = "The release is built from the full git history; GABION_RELEASED names a built one instead."
    check(done.returncode == 0, f"{' '.join(map(str, command))} failed:\n{done.stdout[-3000:]}\n{advice}")
