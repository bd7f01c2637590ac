"""Every `gabion` and `gabion-sync` command and flag that the manual or the README names is in the programs' help."""

import functools
import re
import sys
from pathlib import Path

from manual import DOCS, FENCE, steps_of
from outcome import check, check_equal, run_test, say
from server import binary

sys.path.insert(0, str(DOCS.parent / "tools"))
from help_text import read_help

# A program's name at the start of a command, perhaps with its folder, and its arguments.
CALL = re.compile(r"(?:^|[;&|(]|\bsudo(?: -u \S+)? |\bexec \S+ |-- |\b[A-Z_]+=\S* ) *"
                  r"(?:(?!/mnt/)\S*/)?(gabion(?:-sync)?) +([^;&|)\n]*)", re.M)
QUOTED = re.compile(r"""'[^']*'|"[^"]*"|\$\([^)]*\)""")
FLAG = re.compile(r"--?[a-zA-Z][\w-]*")
# The pages name these flags of other programs without their command.
FOREIGN_FLAGS = {"--arch", "--binary", "--certificate", "--no-block", "--optimised",  # scripts in tools/, and systemctl
                 "--addr", "--metadata", "--obscure", "--resync",  # rclone
                 "--set", "--ulimit", "--volumes"}  # Helm and Docker
NOT_COMMANDS = {"gabion inline", "gabion outline 1"}  # constants of formats


@functools.cache
def command(*words):
    """Its subcommands, whether it has positional arguments, and whether each flag takes a value."""
    sections = read_help(Path(binary()).with_name(words[0]), list(words)).sections
    return ({name for entry in sections.get("Subcommands:", []) for name in entry.names}, "Positionals:" in sections,
            {name: entry.takes_value for entry in sections.get("Options:", []) for name in entry.names})


def all_flags(*words):
    subcommands, _, flags = command(*words)
    return set(flags).union(*(all_flags(*words, name) for name in subcommands))


def mistake(program, arguments):
    path, words = [program], iter(arguments.split())
    flags = dict(command(program)[2])
    for word in words:
        subcommands, has_positionals, _ = command(*path)
        if flag := FLAG.match(word):
            if flag[0] not in flags:
                return f"`{' '.join(path)}` has no flag {flag[0]}"
            if flags[flag[0]] and "=" not in word:
                next(words, None)
        elif word in subcommands:
            path.append(word)
            flags |= command(*path)[2]
        elif subcommands and not has_positionals:
            return f"`{' '.join(path)}` has no command {word}" if word[0].islower() else None  # or it is a placeholder
    return None


def spans(text):
    return [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", FENCE.sub("", text)) if span not in NOT_COMMANDS]


def calls(text):
    """Includes the short form of an admin command in a sentence, such as `backup set main --keep 30d`."""
    for code in [step.command for step in steps_of(text)] + spans(text):
        code = re.sub(r" #.*", "", QUOTED.sub("VALUE", code.replace("\\\n", " ")))
        yield from CALL.findall(code)
    for span in spans(text):
        noun, verb, *_ = [*span.split(), "", ""]
        if noun in command("gabion", "admin")[0] and verb in command("gabion", "admin", noun)[0]:
            yield "gabion", f"admin {QUOTED.sub('VALUE', span)}"


def mistakes(text):
    return [f"{program} {arguments}: {found}" for program, arguments in calls(text) if (found := mistake(program, arguments))]


def body(_directory):
    wrong = "`gabion admin drive fix`, `node drain n4 --now` and\n```sh\nsudo bin/gabion-sync run \\\n  --twice\n```"
    check_equal(len(mistakes(wrong)), 3, "the mistakes that are found in a sample")
    known, bad, count = all_flags("gabion") | all_flags("gabion-sync") | FOREIGN_FLAGS, [], 0
    for page in [DOCS.parent / "README.md", *sorted(DOCS.rglob("*.md"))]:
        text = page.read_text()
        found = mistakes(text)
        if page.parent.name in ("guide", "operate"):
            lone_flags = {flag[0] for span in spans(text) if span.startswith("--") and (flag := FLAG.match(span))}
            found += [f"no command has the flag {flag}" for flag in sorted(lone_flags - known)]
        bad += [f"{page.relative_to(DOCS.parent)}: {each}" for each in found]
        count += len(list(calls(text)))
    check(count > 300, f"only {count} commands were found")
    check(not bad, "the manual names what the programs lack:\n" + "\n".join(bad))
    say(f"{count} commands were checked")


run_test(body)
