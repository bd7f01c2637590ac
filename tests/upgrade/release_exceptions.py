"""Every exception to the previous release's interface and client scripts has its step in CHANGELOG.md. The rules for exceptions
reject a missing step, a removal without an exception, and an exception that is not needed."""

from changelog import check_steps
from client_exceptions import CHANGES, Change
from interface_exceptions import REMOVALS, Removal, check_interface
from outcome import Failed, check, check_equal, run_test
from released import NEXT_VERSION, VERSION

CHANGELOG = f"""# Changelog

An introduction.

## {NEXT_VERSION}

### Scripts

* Replace `--old`
  with `--new`.

## {VERSION}

* An earlier step.
"""
STEP = "Replace `--old` with `--new`"
KEPT, OLD = "flag admin --json", "flag admin --old"


def check_rejected(message, rule, *arguments):
    try:
        rule(*arguments)
    except Failed as failure:
        check(message in str(failure), f"{rule.__name__}{arguments} fails for another reason: {failure}")
    else:
        raise Failed(f"{rule.__name__} accepts {arguments}")


def steps():
    for make in (lambda step: Removal(OLD, step), lambda step: Change("script.py", "--old", "--new", step)):
        check_steps([make(STEP)], CHANGELOG)
        for step in ("An unwritten step", "An earlier step", "An introduction", " "):
            check_rejected("lacks the step", check_steps, [make(STEP), make(step)], CHANGELOG)
        check_rejected("lacks the step", check_steps, [make(STEP)], CHANGELOG.replace(NEXT_VERSION, f"{NEXT_VERSION}1"))


def removals():
    removal = Removal(OLD, STEP)
    check_interface({KEPT, OLD}, {KEPT, "flag admin --new"}, [removal])
    check_rejected(f"are gone:\n{OLD}", check_interface, {KEPT, OLD}, {KEPT}, [])
    check_rejected(f"are gone:\n{KEPT}", check_interface, {KEPT, OLD}, set(), [removal])
    check_rejected("not needed", check_interface, {KEPT, OLD}, {KEPT, OLD}, [removal])
    check_rejected("not needed", check_interface, {KEPT}, {KEPT}, [removal])


def patches(directory):
    script, change = directory / "script.py", Change("script.py", "--old", "--new", STEP)
    script.write_text("run --old")
    change.apply(directory)
    check_equal(script.read_text(), "run --new", "the patched script")
    check_rejected("the places in script.py", change.apply, directory)


def body(directory):
    steps()
    removals()
    patches(directory)
    check_steps((*REMOVALS, *CHANGES))


if __name__ == "__main__":
    run_test(body)
