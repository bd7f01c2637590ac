"""How a test script ends: 0 all claims held, 1 one did not, 77 the kernel lacks what it needs (ctest reports a skip).

Claims are checked with check(); the first that does not hold ends the script with the reason on the last line.
"""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from pathlib import Path

SKIPPED = 77
# All that a test may be skipped for, and why it can be missing. In CI and under tools/test --full a skip is a failure.
KERNEL_FEATURES = {
    "FUSE": "containers often have no /dev/fuse",
    "loop devices": "they need root, and containers have none",
    "file systems": "a kernel may be built without XFS or btrfs",
    "mounts": "mounting a small file system needs root",
    "network namespaces": "they need root",
    "ptrace": "containers and hardened kernels forbid tracing",
    "descriptors": "the hard limit cannot be raised without root",
}
left_out = []  # features without which the test went on
at_end = []  # called when a test ends, however it ends: what it started must not outlive it


class Failed(Exception):
    """A claim did not hold."""


def check(claim, text):
    if not claim:
        raise Failed(text)


def check_equal(got, want, text):
    if got != want:
        raise Failed(f"{text}: got {_short(got)}, want {_short(want)}")


def leave_out(feature, detail):
    """The test goes on without the part that needs this kernel feature, and ends as skipped if all else holds."""
    text = f"{feature}: {detail} ({KERNEL_FEATURES[feature]})"
    check(not os.environ.get("CI") and not os.environ.get("GABION_NO_SKIPS"), f"no test may be skipped here, but this needs {text}")
    say(f"SKIPPED: {text}")
    left_out.append(feature)


def skip(feature, detail):
    """Ends the test, which cannot do anything without this kernel feature."""
    leave_out(feature, detail)
    sys.exit(SKIPPED)


def need(*programs):
    """Fails unless all of these are installed."""
    for program in programs:
        check(shutil.which(program, path="/usr/sbin:/usr/bin:/sbin:/bin"), f"{program} is not installed: run tools/setup tests")


def can_mount(directory):
    """Whether small file systems can be mounted here."""
    need("mount", "umount")
    tried = subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "gabion", directory], capture_output=True, text=True, check=False)
    if tried.returncode != 0:
        leave_out("mounts", tried.stderr.strip())
        return False
    subprocess.run(["umount", directory], check=True)
    return True


def runs_on_temporary_storage():
    """Whether the tests' folders are in memory or in a container, which the server reports."""
    kind = subprocess.run(["stat", "-f", "-c", "%T", tempfile.gettempdir()], capture_output=True, text=True, check=True).stdout
    return kind.startswith(("tmpfs", "ramfs", "overlay"))


def say(text):
    print(text, flush=True)


def wait_until(condition, seconds, what, step=0.02):
    """Waits for a condition with a deadline; returns what the condition returned."""
    end = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        check(time.monotonic() < end, f"after {seconds} s still not: {what}")
        time.sleep(step)


def note_lack_of_space():
    """Rebuilds and changes of the code leave the last 7% of a drive to uploads, and most tests' drives are on the host's disk."""
    space = shutil.disk_usage(tempfile.gettempdir())
    if space.free < space.total // 10:
        say(f"FAILED: only {100 * space.free // space.total}% of {tempfile.gettempdir()} is free, and the tests need 10%")


def run_test(body):
    """Runs body(directory) in a fresh temporary directory, which stays for inspection when a claim fails."""
    directory = Path(tempfile.mkdtemp(prefix="gabion-test-"))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("ended by SIGTERM"))
    thread_failures = []

    def note_exception(thrown):
        if isinstance(thrown.exc_value, (Failed, AssertionError)):
            thread_failures.append(str(thrown.exc_value))
        threading.__excepthook__(thrown)

    threading.excepthook = note_exception
    try:
        try:
            body(directory)
            check(not thread_failures, f"in a thread: {'; '.join(thread_failures)}")
        finally:
            for end in at_end:
                end()
            say(f"CPU time: {sum(os.times()[:4]):.1f} s, with the processes that the script waited for")
    except Failed as failure:
        say(f"kept for inspection: {directory}")
        note_lack_of_space()
        say(f"FAILED: {failure}")
        sys.exit(1)
    except SystemExit:
        shutil.rmtree(directory, ignore_errors=True)
        raise
    except BaseException:  # an error of the test itself is a failure too
        traceback.print_exc()
        say(f"kept for inspection: {directory}")
        sys.exit(1)
    shutil.rmtree(directory, ignore_errors=True)
    if left_out:
        sys.exit(SKIPPED)
    say("all claims held")


def _short(value):
    text = repr(value)
    return text if len(text) <= 200 else text[:200] + "..."
