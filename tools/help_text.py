"""Reads the --help of a program that uses CLI11, for the tools that generate references, manual pages and completions."""

import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

# No GABION_ variable of the caller may change the defaults or the temporary server.
ENVIRONMENT = {"LANG": "C.UTF-8"}
TIMEOUT_SECONDS = 120
HELP_SECTIONS = ("Positionals:", "Options:", "Subcommands:")
DESCRIPTION_COLUMN = 30  # CLI11's default


class GenerationError(Exception):
    pass


def output_of(binary: Path, *arguments: str) -> str:
    return subprocess.run([binary, *arguments], env=ENVIRONMENT, capture_output=True, text=True, check=True,
                          timeout=TIMEOUT_SECONDS).stdout


@dataclass
class Entry:
    signature: str
    description: str

    @property
    def details(self) -> str:
        """What follows the names, without the parts that differ between runs and between versions of CLI11."""
        return re.sub(r" in \[.*?\]| (Excludes|Needs):.*", "", self.signature).partition(" ")[2]

    @property
    def takes_value(self) -> bool:
        return self.signature.startswith("-") and re.match(r"[A-Z]", self.details) is not None

    @property
    def default(self) -> str:
        found = re.search(r"=(\S+)|\[(\S+)\]", self.details)
        return found[1] or found[2] if found else ""

    @property
    def variable(self) -> str:
        found = re.search(r"\(Env:(\w+)\)", self.details)
        return found[1] if found else ""

    @property
    def names(self) -> list[str]:
        return re.sub(r"\{.*?\}", "", self.signature.split()[0]).split(",")


@dataclass
class Help:
    summary: str
    usage: str
    sections: dict[str, list[Entry]] = field(default_factory=dict)
    footer: str = ""


def parse_entries(lines: list[str]) -> list[Entry]:
    """A signature too long for its column has the description on the next line."""
    continuation = " " * DESCRIPTION_COLUMN
    entries: list[Entry] = []
    for line, following in zip(lines, [*lines[1:], ""], strict=True):
        if line.startswith(continuation):
            entries[-1].description = f"{entries[-1].description} {line.strip()}".strip()
        elif line[DESCRIPTION_COLUMN - 2:DESCRIPTION_COLUMN] != "  " and following.startswith(continuation):
            entries.append(Entry(line.strip(), ""))
        else:
            entries.append(Entry(line[:DESCRIPTION_COLUMN].strip(), line[DESCRIPTION_COLUMN:].strip()))
    return entries


def parse_help(text: str, program: str) -> Help:
    summary, found, rest = text.partition("Usage: ")
    if not found:
        raise GenerationError(f"cannot parse this help text:\n{text}")
    usage, *paragraphs = rest.strip().split("\n\n")
    parsed = Help(summary.strip(), re.sub(r"^\S+", program, usage))
    for paragraph in paragraphs:
        title, *lines = paragraph.strip("\n").splitlines()
        title = re.sub(r"^Commands .*:$", "Subcommands:", re.sub(r"^Options .*:$", "Options:", title))  # groups by task
        if title in HELP_SECTIONS:
            parsed.sections.setdefault(title, []).extend(parse_entries(lines))
        else:
            parsed.footer = f"{parsed.footer}\n\n{paragraph.strip()}".strip()
    return parsed


def read_help(binary: Path, words: list[str]) -> Help:
    """`words` begin with the program's name."""
    text = output_of(binary, *words[1:], "--help")
    return parse_help(output_of(binary, *words[1:], "--help-all") if "\n  --help-all " in text else text, words[0])
