"""A test may accept a difference from the previous release only if CHANGELOG.md tells users what to do about it."""

import re

from outcome import check
from released import NEXT_VERSION, REPOSITORY


def check_steps(exceptions, changelog=None):
    """The `step` of each exception occurs in the section of the next release. Line breaks count as spaces."""
    text = (REPOSITORY / "CHANGELOG.md").read_text() if changelog is None else changelog
    section = re.search(rf"^## {re.escape(NEXT_VERSION)}(?=\s)(.*?)(?=^## |\Z)", text, flags=re.M | re.S)
    steps = " ".join(section[1].split()) if section else ""
    for exception in exceptions:
        step = " ".join(exception.step.split())
        check(step and step in steps, f'the section "{NEXT_VERSION}" of CHANGELOG.md lacks the step of {exception}')
