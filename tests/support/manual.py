"""Reads the command blocks of the manual, runs them at a terminal, and compares what they print with what the page shows.

A `sh` block has only commands. In a `console` block, a command follows `$ `, and its output follows the command. Output is
compared by its shape: numbers, sizes, times, ids and spacing may differ, and a line `...` stands for any lines."""

import fcntl
import os
import pty
import re
import select
import struct
import subprocess
import termios
import textwrap
from pathlib import Path
from typing import NamedTuple

from outcome import check, say

DOCS = Path(__file__).resolve().parents[2] / "docs"
FENCE = re.compile(r"^( *)```(\w*)\n(.*?)^\1```", re.M | re.S)
HEADING_OR_FENCE = re.compile(rf"{FENCE.pattern}|^#+ ([^\n]*)", FENCE.flags)
# Progress lines that stay on the screen only if the command had to wait.
WAITING = re.compile(r"^(metadata copies still to make|waiting for ).*", re.M)
VARYING = [re.compile(pattern) for pattern in (
    r"\d{4}-\d\d-\d\d[T ][\d:.]+(Z|\+00:00)?",
    r"(?<![\w+-])(?=[\w+-]*[A-Z\d])[\w+-]{20,}=*|(?<![\w/])[\w+/]{40,}=*",  # keys and tokens
    r"\b(?=[a-f]*\d)[0-9a-f]{4,}\b|\b[a-f]{8,}\b",
    r"\d+([,.]\d+)*( ?([KMGTP]i?B|B|bytes?)\b|(ms|[smhd])\b)?",
)]


class Step(NamedTuple):
    section: str
    command: str
    output: str | None  # None in a `sh` block


def steps_of(text):
    section = ""
    for found in HEADING_OR_FENCE.finditer(text):
        section, code = found[4] or section, textwrap.dedent(found[3] or "")
        if found[2] == "sh":
            yield Step(section, code.strip(), None)
        elif found[2] == "console":
            for transcript in re.split(r"^\$ ", code, flags=re.M)[1:]:
                command = re.match(r"""(?:'[^']*'|"[^"]*"|\\\n|.)*""", transcript)[0]  # a quoted argument can span lines
                yield Step(section, command, transcript[len(command):].strip("\n"))


def shape(text):
    """Also without plurals, as they follow the numbers."""
    text = re.sub(r"[ \t]+", " ", WAITING.sub("", text))
    for pattern in VARYING:
        text = pattern.sub("#", text)
    text = re.sub(r"(?<=[a-z])s\b", "", re.sub(r"#[# ]*#", "#", text))
    return [line.strip() for line in text.splitlines() if line.strip()]


def has_shape(printed, shown):
    pattern = "".join(r"(?:.*\n)*" if line == "..." else re.escape(line) + "\n" for line in shape(shown))
    return re.fullmatch(pattern, "".join(line + "\n" for line in shape(printed))) is not None


def on_screen(raw):
    """Without colours, and with only the last state of each progress line."""
    text = re.sub(r"\x1b\[[\d;?]*[A-Za-z]", "", raw.decode(errors="replace"))
    return "\n".join(line.rstrip().rpartition("\r")[2] for line in text.split("\n")).strip("\n")


class Terminal:
    """One shell for all commands, so that variables and aliases last. It answers each question with y, and types `password`
    where it is asked for one."""

    END = re.compile(rb"<exit (\d+)>\r\n$")

    def __init__(self, folder, environment, password=""):
        self.password = password
        self.screen, device = pty.openpty()
        fcntl.ioctl(device, termios.TIOCSWINSZ, struct.pack("4H", 50, 120, 0, 0))
        commands, self.commands = os.pipe()
        loop = f"""shopt -s expand_aliases; set -E; trap 'failed=$?' ERR
                   while IFS= read -r -d '' -u {commands} line; do failed=0; eval "$line"; echo "<exit $failed>"; done"""
        self.shell = subprocess.Popen(["bash", "-c", loop], cwd=folder, env=environment | {"TERM": "xterm", "AWS_PAGER": ""},
                                      stdin=device, stdout=device, stderr=device, pass_fds=[commands])
        os.close(device)
        os.close(commands)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.shell.kill()
        self.shell.wait()
        os.close(self.commands)
        os.close(self.screen)

    def run(self, command):
        os.write(self.commands, command.encode() + b"\0")
        raw = b""
        while not (end := self.END.search(raw)):
            check(select.select([self.screen], [], [], 180)[0], f"`{command}` hangs after: {on_screen(raw)}")
            raw += os.read(self.screen, 65536)
            if raw.endswith(b"[y/N] "):
                os.write(self.screen, b"y\n")
            elif raw.endswith(b" password: "):
                os.write(self.screen, self.password.encode() + b"\n")
        printed = on_screen(raw[:end.start()])
        check(end[1] == b"0", f"`{command}` ended with {end[1].decode()}: {printed}")
        return printed


class Page:
    """Hands out the steps of a page. `finish` fails if one was left out, or printed something else than the page shows."""

    def __init__(self, name, terminal):
        self.name, self.terminal = name, terminal
        self.steps = list(steps_of((DOCS / name).read_text()))
        self.differences = []

    def take(self, section, count=None):
        taken = [step for step in self.steps if step.section == section][:count]
        check(taken, f"{self.name} has no more commands under '{section}'")
        for step in taken:
            self.steps.remove(step)
        return taken

    def follow(self, section, count=None, values=None):
        """`values` replace the page's placeholders, which are regular expressions. Returns the last output."""
        for step in self.take(section, count):
            command = step.command
            for placeholder, value in (values or {}).items():
                command = re.sub(placeholder, value, command)
            printed = self.terminal.run(command)
            say(f"{self.name}, {section}:\n$ {step.command}\n{printed}\n")
            if step.output is not None and not has_shape(printed, step.output):
                self.differences.append(f"$ {step.command}\nThe page shows:\n{step.output}\nThe command printed:\n{printed}")
        return printed

    def finish(self, *other_sections):
        left = [step.command for step in self.steps if step.section not in other_sections]
        check(not left, f"these commands of {self.name} were not run: {left}")
        check(not self.differences, f"{self.name} shows other output:\n" + "\n\n".join(self.differences))
