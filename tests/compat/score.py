"""Reports the cases that a client has passed."""

from outcome import check, say


def passed(area, case):
    """The client did this, and all that was claimed of it held."""
    say(f"passed {area}: {case}")


def passed_by(output):
    """Repeats the output of a client in another language, which prints lines like those of passed()."""
    say(output)
    check(any(line.startswith("passed ") for line in output.splitlines()), "the client has run no case")
