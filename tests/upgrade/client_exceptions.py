"""Every change that released_clients.py makes to the client scripts of the previous release. Empty the lists at each release."""

from dataclasses import dataclass

from outcome import check_equal


@dataclass(frozen=True)
class Patch:
    file: str  # relative to tests/compat
    old: str  # occurs exactly once
    new: str

    def apply(self, compat):
        path = compat / self.file
        check_equal(path.read_text().count(self.old), 1, f"the places in {self.file} with {self.old!r}")
        path.write_text(path.read_text().replace(self.old, self.new))


@dataclass(frozen=True)
class Change(Patch):
    """Behaviour that has changed on purpose. `new` asserts the present behaviour, which the release's must not satisfy, so the
    script fails if the exception is not needed. Never just remove an assertion."""

    step: str  # a phrase of the step in CHANGELOG.md


@dataclass(frozen=True)
class ScriptFix(Patch):
    """A defect with which the script also fails against its own release, such as a race. No claim is weakened."""

    reason: str


CHANGES: tuple = ()
SCRIPT_FIXES: tuple = ()
