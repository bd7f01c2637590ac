"""Runs clang-tidy for tools/lint, from the repository's root, on the folders that have changed since they last passed."""

import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import fuzz_unit

WINDOWS_BUILD = Path("build/windows")
TIDY_CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "gabion-tidy"
TIDY_FLAGS = ["-std=c++20", "-I.", "-I/usr/include/fuse3", "-DBOOST_ASIO_SEPARATE_COMPILATION", "-DBOOST_ASIO_NO_DEPRECATED",
              "-DBOOST_BEAST_SEPARATE_COMPILATION", "-DSPDLOG_COMPILED_LIB", "-DSPDLOG_FMT_EXTERNAL", '-DGABION_VERSION="0"',
              '-DGABION_SOURCE_DIR="."', "-w"]
# These are many small units, which would each spend most of their time on the same headers.
PRECOMPILED_FOR = ("tests/sim/", "tests/unit/")
ALLOCATOR = Path(f"/usr/lib/{os.uname().machine}-linux-gnu/libjemalloc.so.2")
ENVIRONMENT = {**os.environ, **({"LD_PRELOAD": str(ALLOCATOR), "MALLOC_CONF": "thp:always"} if ALLOCATOR.exists() else {})}
INCLUDE = re.compile(r'^\s*#\s*include\s+"([^"]+)"', re.M)


def is_for_windows(name: str) -> bool:
    return "/windows/" in name or name.startswith("client/sync/selftest/")


def windows_flags() -> list[str]:
    database = WINDOWS_BUILD / "compile_commands.json"
    if not database.exists():
        sys.exit(f"lint: {database} is missing: run tools/package windows")
    entries = json.loads(database.read_text())
    words = next(shlex.split(entry["command"]) for entry in entries if "selftest" in Path(entry["file"]).name)
    return [*words[1:words.index("-o")], "-w"]


@functools.cache
def tool_digest() -> bytes:
    """Of what all results depend on: this file, the checks, clang-tidy and the main libraries."""
    commands = (["clang-tidy-22", "--version"], ["clang++-19", "-E", "-P", *TIDY_FLAGS, "-xc++", "common/pch.h"])
    inputs = [Path(__file__).read_bytes(), Path(".clang-tidy").read_bytes(), *map(subprocess.check_output, commands)]
    return hashlib.sha256(b"\0".join(inputs)).digest()


@functools.cache
def read_source(name: str, build: Path) -> tuple[bytes, list[str]]:
    """Its digest, and the project's files that it includes. A file that does not exist is left for the compiler to report."""
    text = next((path.read_text() for path in (Path(name), build / "generated" / name) if path.is_file()), "")
    beside = Path(name).parent
    included = [str(beside / each) if (beside / each).is_file() else each for each in INCLUDE.findall(text)]
    return hashlib.sha256(f"{name}\0{text}".encode()).digest(), included


def passed_mark(names: list[str], build: Path) -> Path:
    """The file that exists if these sources have passed, with all that they include as it is now."""
    seen, pending = set(names), list(names)
    while pending:
        new = set(read_source(pending.pop(), build)[1]) - seen
        seen |= new
        pending += new
    digests = [tool_digest(), repr(names).encode(), *(read_source(name, build)[0] for name in sorted(seen))]
    return TIDY_CACHE / hashlib.sha256(b"".join(digests)).hexdigest()


def precompile(build: Path) -> bool:
    """Writes BUILD/tidy/tests.pch with clang-tidy's own version of the compiler, and with the macro that clang-tidy defines."""
    (build / "tidy").mkdir(exist_ok=True)
    command = ["clang++-22", *TIDY_FLAGS, "-isystem", str(build / "generated"), "-DGABION_PLANTED_BUGS", "-Xclang",
               "-setup-static-analyzer", "-fpch-instantiate-templates", "-xc++-header", "tests/support/pch.h"]
    return subprocess.run([*command, "-o", str(build / "tidy/tests.pch")], env=ENVIRONMENT, check=False).returncode == 0


def tidy_unit(names: list[str], build: Path) -> bool:
    """Checks files as one translation unit, since most of clang-tidy's time goes into the libraries' headers."""
    unit = build / "tidy" / (names[0].replace("/", "_") + ".cc")
    unit.parent.mkdir(parents=True, exist_ok=True)
    includes = "".join(f'#include "{name}"  // NOLINT(bugprone-suspicious-include)\n' for name in names)
    sources = [name for name in names if name.endswith(".cc")]  # a header is no fuzz target, and is checked where it is included
    unit.write_text(fuzz_unit.joined(sources) if names[0].startswith("tests/fuzz/") else includes)
    flags = [*TIDY_FLAGS, "-isystem", str(build / "generated")]
    checks = []
    if is_for_windows(names[0]):
        flags = windows_flags()
        checks.append("--checks=-performance-no-int-to-ptr")  # the macros of windows.h do that
    elif names[0].startswith("client/sync/tray/"):
        desktop = subprocess.check_output(["pkg-config", "--cflags-only-I", "gtk+-3.0", "ayatana-appindicator3-0.1"], text=True)
        flags += ["-isystem" + flag.removeprefix("-I") for flag in desktop.split()]
    if names[0].startswith("tests/"):
        flags.append("-DGABION_PLANTED_BUGS")
        flags += ["-idirafter", "/usr/lib/llvm-19/lib/clang/19/include"]  # for the headers of the compiler's libFuzzer
        # Catch2's macros name their argument twice, and a fixture that throws in its destructor should end the test.
        checks.append("--checks=-bugprone-use-after-move,-bugprone-exception-escape")
    if names[0].startswith(PRECOMPILED_FOR):
        flags += ["-include-pch", str(build / "tidy/tests.pch")]
    command = ["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=*", *checks,
               "--header-filter=(^|/)(" + "|".join(map(re.escape, names)) + ")$", str(unit), "--", *flags]
    done = subprocess.run(command, env=ENVIRONMENT, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        print(done.stdout, flush=True)
    return done.returncode == 0


def unit_of(name: str) -> str:
    if name.startswith("tests/fuzz/"):
        return "tests/fuzz"
    is_own_program = is_for_windows(name) or name.startswith(("tests/", "client/sync/tray/", "tools/portable/"))
    return os.path.dirname(name) if is_own_program else name.split("/")[0]


def tidy(names: list[str], build: Path) -> bool:
    folders: dict[str, list[str]] = defaultdict(list)
    for name in names:
        folders[os.path.dirname(name)].append(name)
    units: dict[str, dict[Path, list[str]]] = defaultdict(dict)
    for files in folders.values():
        if not (mark := passed_mark(files, build)).exists():
            units[unit_of(files[0])][mark] = files
    print(f"clang-tidy: {sum(map(len, units.values()))} of {len(folders)} folders have yet to pass", flush=True)
    TIDY_CACHE.mkdir(parents=True, exist_ok=True)
    if any(name.startswith(PRECOMPILED_FOR) for name in units) and not precompile(build):
        return False

    def check(unit: dict[Path, list[str]]) -> bool:
        if not tidy_unit(sorted(name for files in unit.values() for name in files), build):
            return False
        for mark in unit:
            mark.touch()
        return True

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        largest_first = sorted(units.values(), key=lambda unit: -sum(map(len, unit.values())))
        return all(list(pool.map(check, largest_first)))
