"""The order of the rotating scripts: which share is due, and which scripts a change concerns. See docs/develop/testing.md.

All of it follows from git and the work tree, because CI starts from a fresh clone. Paths are relative to the repository's root,
which is the working directory.
"""

import functools
import os
import re
import subprocess
import sys
import zlib
from pathlib import Path

SHARES = 16
LANDING_SECONDS = 3 * 3600
FEATURES = Path("tests/features.txt")
SUPPORT = Path("tests/support")
BROWSER_SCRIPTS = Path("tests/web")


def git(*arguments: str) -> list[str]:
    return subprocess.check_output(["git", "-c", "core.quotePath=false", *arguments], text=True).splitlines()


@functools.cache
def landings() -> list[list[str]]:
    """The commits of the first-parent history, oldest first. Those within three hours of a landing's first belong to it."""
    groups: list[list[str]] = []
    start = 0
    for seconds, commit in map(str.split, git("log", "--first-parent", "--reverse", "--format=%ct %H")):
        if not groups or int(seconds) - start > LANDING_SECONDS:
            groups.append([])
            start = int(seconds)
        groups[-1].append(commit)
    return groups


def share_of(name: str) -> int:
    """By the name alone, so that no script changes its share, and misses its turn, when others come or go."""
    return zlib.crc32(name.encode()) % SHARES + 1


def due_shares() -> list[int]:
    chosen = os.environ.get("GABION_SHARE") or str(len(landings()))
    if chosen.isdecimal() and int(chosen) > 0:
        return [(int(chosen) - 1) % SHARES + 1]
    if chosen not in ("all", "none"):
        sys.exit(f"GABION_SHARE must be a positive number, all or none, not {chosen!r}")
    return list(range(1, SHARES + 1)) if chosen == "all" else []


def base_commit() -> str:
    """The last commit before the previous landing, since one piece of work can count as two landings."""
    if chosen := os.environ.get("GABION_BASE"):
        found = subprocess.run(["git", "rev-parse", "-q", "--verify", chosen + "^{commit}"], capture_output=True, text=True)
        if found.returncode == 0:
            return found.stdout.strip()
        print(f"GABION_BASE={chosen} is ignored: this clone has no such commit")  # as after a forced push
    groups = landings()
    return groups[-3][-1] if len(groups) >= 3 else groups[0][0]


def changed_since(base: str) -> set[Path]:
    return set(map(Path, git("diff", "--name-only", "--no-renames", base) + git("ls-files", "--others", "--exclude-standard")))


@functools.cache
def used_by(path: Path) -> list[Path]:
    """The modules that a file imports, and the browser scripts that it starts. For a C++ source, the files beside it."""
    if path.suffix == ".cc":
        return [each for each in path.parent.iterdir() if each.is_file()]
    text = path.read_text() if path.suffix in (".py", ".mjs") else ""
    modules = re.findall(r"^\s*(?:from|import) (\w+)", text, re.M) if path.suffix == ".py" else []
    found = [folder / f"{module}.py" for module in modules for folder in (path.parent, SUPPORT)]
    found += [path.parent / name for name in re.findall(r'"\./(\w+\.mjs)"', text)]
    if "run_script(" in text:
        found += [path.with_suffix(".mjs")]
        found += [BROWSER_SCRIPTS / f"{name}.mjs" for name in re.findall(r'run_script\([^"]*"(\w+)"', text)]
    return [each for each in found if each.is_file()]


def changed_or_due(names: list[str]) -> list[str]:
    """Those of the files whose folder has a change or is in the share that is due."""
    changed, shares = {path.parent for path in changed_since(base_commit())}, due_shares()
    return [name for name in names if Path(name).parent in changed or share_of(os.path.dirname(name)) in shares]


def files_of(command: list[str]) -> set[Path]:
    """The files of tests/ that a test's command names, and all that they use."""
    named = (Path(os.path.relpath(Path("tests", word).resolve())) for word in command)
    pending = {path for path in named if path.is_relative_to("tests") and path.is_file()}
    files: set[Path] = set()
    while pending:
        files |= pending
        pending = {used for path in pending for used in used_by(path)} - files
    return files


def read_features(root: Path = Path()) -> dict[Path, list[str]]:
    rows = (line.split() for line in (root / FEATURES).read_text().splitlines() if line and not line.startswith("#"))
    return {Path(row[0]): row[1:] for row in rows}


def feature_of(path: Path, features: dict[Path, list[str]]) -> list[str]:
    """The words of the longest path in the table that contains this one."""
    return next((features[each] for each in (path, *path.parents) if each in features), [])


def is_selected(word: str, name: str, script: str) -> bool:
    return name.startswith(word) if "." in word else word == Path(script).parent.name


def concerned(commands: dict[str, list[str]], changed: set[Path]) -> dict[str, int]:
    """The scripts that a change concerns, each with a rank: 0 if it changed itself, or else the size of the smallest set of
    scripts in which a changed feature or shared module has it. So a change of common code comes after the specific ones."""
    files = {name: files_of(command) for name, command in commands.items()}
    features = read_features()
    selections = [[name for name in commands if path in files[name]] for path in changed if path.is_relative_to(SUPPORT)]
    for words in {tuple(feature_of(path, features)) for path in changed}:
        selections.append([name for name in commands if any(is_selected(word, name, commands[name][1]) for word in words)])
    ranks = {name: len(names) for names in sorted(selections, key=len, reverse=True) for name in names}
    own = {path for path in changed if not path.is_relative_to(SUPPORT)}
    return ranks | {name: 0 for name in commands if files[name] & own}
