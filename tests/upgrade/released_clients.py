"""The client scripts of the previous release, taken from git history, pass against this server.
Usage: released_clients.py [TEST...], with tests such as compat.rclone; by default all that the release registered.

Each script runs once, and a failure does not stop the others. A skip is a failure. client_exceptions.py has every change to them.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

from changelog import check_steps
from client_exceptions import CHANGES, SCRIPT_FIXES
from outcome import SKIPPED, check, check_equal, run_test, say
from released import COMMIT, REPOSITORY, VERSION
from server import binary

# The scripts start tools/cluster, run the manual's examples, and compare their passed cases with the manual's scoreboard.
# They also read shipped configuration files, and the description of the disk API.
PATHS = ("tests", "tools", "docs", "conf", "gateway", ":!tests/upgrade")
SHARED_MODULES = {"client.py", "score.py"}
SCRIPT_SECONDS = 1800


def output_of(*command, cwd=REPOSITORY, data=b""):
    done = subprocess.run(command, cwd=cwd, input=data, capture_output=True, check=False)
    advice = "This test needs the full git history." if command[0] == "git" else ""
    check(done.returncode == 0, f"{' '.join(command)}: {done.stderr.decode()}{advice}")
    return done.stdout


def extract(directory):
    output_of("tar", "--extract", "--no-same-owner", cwd=directory, data=output_of("git", "archive", COMMIT, *PATHS))


def apply_exceptions(compat):
    """Returns a line for each."""
    check_steps(CHANGES)
    for patch in (*SCRIPT_FIXES, *CHANGES):
        patch.apply(compat)
    lines = [f"script fix, {fix.file}: {fix.reason}" for fix in SCRIPT_FIXES]
    return lines + [f"deliberate change, {change.file}: {change.step}" for change in CHANGES]


def use_current_images(directory):
    """The release's Compose files must run with this checkout's images, not with its own."""
    module = directory / "tests/support/roots.py"
    definition = f"REPOSITORY = Path({str(REPOSITORY)!r})"
    text, count = re.subn(r"^REPOSITORY = .*", lambda _: definition, module.read_text(), flags=re.M)
    check_equal(count, 1, f"the definitions of REPOSITORY in {module}")
    module.write_text(text)


def listed_tests(compat):
    """A line NAME;SCRIPT;ARGUMENT... for each test."""
    table, lines = compat.with_name("scripts.txt"), []
    for name, _suite, _seconds, *words in map(str.split, re.findall(r"^\w.*", table.read_text(), flags=re.M)):
        command = [word for word in words if not re.match("alone$|lock=|timeout=", word)] or [name.replace(".", "/") + ".py"]
        if command[0].startswith("compat/"):
            lines.append(f"{name};{compat.parent}/{';'.join(command)}")
    return re.sub(r"\{build\}(/tests/compat)?", "<installed>", "\n".join(lines))


def registered_tests(compat):
    """The script and the arguments of each test, by name."""

    def install_folder(match):
        """An installed SDK is used again while the release has the same sources for it."""
        name = match[1]
        if (compat / name).exists():
            name += "-" + output_of("git", "rev-parse", f"{COMMIT}:tests/compat/{name}").decode()[:12]
        return str(Path(os.environ["GABION_TOOLS"]).resolve() / "released-clients" / name)

    text = re.sub(r"<installed>/([-\w]+)", install_folder, listed_tests(compat))
    tests = {name: command for name, *command in (line.split(";") for line in text.splitlines())}
    unused = {path.name for path in compat.glob("*.py")} - {Path(command[0]).name for command in tests.values()}
    check_equal(unused, SHARED_MODULES, "the scripts that no test runs")
    return tests


def run_script(name, command, directory):
    """Returns why it did not pass, or None."""
    environment = {variable: value for variable, value in os.environ.items() if variable != "GABION_WRITE_DOCS"}
    environment |= {"GABION": binary(), "GABION_TEST": name, "PYTHONPATH": str(directory / "tests/support")}
    environment |= {"AWS_EC2_METADATA_DISABLED": "true"}
    with subprocess.Popen([sys.executable, *command], env=environment, stdin=subprocess.DEVNULL) as script:
        try:
            code = script.wait(SCRIPT_SECONDS)
        except subprocess.TimeoutExpired:
            return f"not finished after {SCRIPT_SECONDS} s"
        finally:
            script.terminate()  # the script then stops its servers
    return {0: None, SKIPPED: "skipped"}.get(code, f"exit code {code}")


def body(directory):
    check("GABION_TOOLS" in os.environ, "set GABION_TOOLS to the build folder")
    chosen, compat = sys.argv[1:], directory / "tests/compat"
    extract(directory)
    use_current_images(directory)
    summary, failures, tests = apply_exceptions(compat), [], registered_tests(compat)
    check(set(chosen) <= set(tests), f"{VERSION} has only these tests: {' '.join(tests)}")
    for name in chosen or tests:
        say(f"== {name} of {VERSION}")
        before = sum(os.times()[:4])
        if problem := run_script(name, tests[name], directory):
            failures.append(f"{name} ({problem})")
        summary.append(f"{name}: {problem or 'passed'}, {sum(os.times()[:4]) - before:.0f} s of CPU time")
    if chosen:
        summary.append(f"not chosen: {' '.join(name for name in tests if name not in chosen) or 'none'}")
    say("\n".join([f"== summary of {VERSION}", *summary]))
    check(not failures, f"client scripts of {VERSION}: {', '.join(failures)}")


if __name__ == "__main__":
    run_test(body)
