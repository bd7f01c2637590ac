"""Habits that a program can check: line and file length, banned words with the replacement to use, headers that say
what they are for. Fails with every offending line."""
import pathlib
import re
import sys

LINE_MAX = 130
FILE_MAX = 620
FOLDERS = ("common", "ring", "erasure", "chunkserver", "client", "metadata", "gateway", "maintenance", "server", "tools", "tests")

# pattern -> (what to use instead, path prefixes where it is allowed)
BANNED = {
    r"std::this_thread::sleep": ("Clock::sleep", ("common/disk/shortage.cc", "client/", "tools/bench", "tests/")),
    r"(steady|system)_clock::now\(": ("Clock", ("common/real_time.cc", "common/log.cc", "client/", "tools/bench", "tests/")),
    r"\brand\(\)|std::random_device": ("Rng", ()),
    r"std::cout|std::cerr": ("LOG, or fmt::print in tools", ()),
    r"\bstart_task\(": ("spawn, gather or run_on of common/async.h", ("common/", "tests/", "client/", "tools/bench")),
    r"using namespace ": ("qualified names", ("tests/",)),
    r"#include <(iostream|regex)>": ("fmt, or a small parser", ("tests/",)),
    r"#include <boost/asio\.hpp>": ("the single headers", ()),
    r"\b(TODO|FIXME|XXX|HACK)\b": ("an issue", ()),
    r"\bSKIP\(": ("a test that always runs", ()),
    # Decisions by a message. The adapters for outside libraries read those libraries' texts, not an Error's.
    r"(\bmessage|problem\.action)(\(\))?\.(r?find|starts_with|ends_with|contains)\(|[.>]message [!=]= (\"|k[A-Z]|[\w:]+\()":
        ("Error::cause() or a member of Problem", ("server/notices/alarm_book.cc", "tests/")),
    r"(Error\(|\{)([\w.()]*[eE]rror[()]*)\.code, .*\2\.message\b": ("Error::within(), which keeps the cause", ("client/sync/", "tests/")),
    r"catch \(\.\.\.\)": ("letting it escape to spawn()", ("common/async.cc", "server/", "tools/", "tests/")),
}
# Outside these, the code knows only the two levels of metadata/level.h.
REPLAY = ("metadata/state/", "metadata/cluster/level_change.cc", "tests/")


def old_level_pattern(root):
    names = re.findall(r"constexpr Level (\w+)", (root / "metadata/state/replay_levels.h").read_text())
    by_number = [r"\bLevel k(?!OldestServedLevel)\w+ = \d", r"level\(\) [<>=!]=? \d", r"(Served|Newest)Level - \d"]
    return "|".join([rf"\b({'|'.join(names)})\b", *by_number])


def problems(path, text):
    lines = text.splitlines()
    if len(lines) > FILE_MAX:
        yield f"{path}: {len(lines)} lines; the most is {FILE_MAX}"
    if path.endswith(".h") and "#pragma once" not in text:
        yield f"{path}: no #pragma once"
    if path.endswith(".h") and not path.startswith("tests/") and not lines[0].startswith("//"):
        yield f"{path}:1: a header opens with what it is for"
    for number, line in enumerate(lines, 1):
        if len(line) > LINE_MAX:
            yield f"{path}:{number}: {len(line)} columns; the most is {LINE_MAX}"
        if line.rstrip() != line:
            yield f"{path}:{number}: trailing white space"
        for pattern, (instead, allowed) in BANNED.items():
            if re.search(pattern, line) and not any(path.startswith(prefix) for prefix in allowed):
                yield f"{path}:{number}: use {instead}"


def main(root):
    BANNED[old_level_pattern(root)] = ("kOldestServedLevel or kNewestLevel, as a node serves at no other level", REPLAY)
    bad = []
    for folder in FOLDERS:
        for file in sorted((root / folder).rglob("*")):
            if file.suffix in (".cpp", ".cxx", ".hpp", ".hh"):
                bad.append(f"{file.relative_to(root)}: use .cc or .h; other files are neither built nor checked")
            if file.suffix in (".h", ".cc"):
                path = file.relative_to(root).as_posix()
                bad.extend(problems(path, file.read_text()))
    print("\n".join(bad) if bad else "the habits hold")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
