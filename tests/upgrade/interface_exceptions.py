"""The lines of the previous release's interface.txt that do not hold on purpose. Empty the list at each release."""

from dataclasses import dataclass

from outcome import check


@dataclass(frozen=True)
class Removal:
    line: str
    step: str  # a phrase of the step in CHANGELOG.md


REMOVALS: tuple = ()


def check_interface(promised, offered, removals):
    """Exactly the lines of the removals are gone."""
    gone, excused = promised - offered, {removal.line for removal in removals}
    missing, unused = sorted(gone - excused), sorted(excused - gone)
    check(not missing, f"{len(missing)} parts of the released interface are gone:\n" + "\n".join(missing[:60]))
    check(not unused, "these exceptions are not needed:\n" + "\n".join(unused))
