"""The processes of a local cluster (tools/cluster): only those that it has started are ever signalled."""

import contextlib
import os
import signal
import subprocess
import time
from pathlib import Path

USAGE, UNAVAILABLE = 64, 69
PATIENCE = int(os.environ.get("GABION_CLUSTER_PATIENCE", "1"))  # multiplies the timeouts, for large stores
STOP_SECONDS = 40 * PATIENCE


class Failed(Exception):
    def __init__(self, text, code=1):
        super().__init__(text)
        self.code = code


def wait_until(condition, seconds, what, step=0.05):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise Failed(f"after {seconds} s still not: {what}")
        time.sleep(step)


def run(*command, check=True):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if check and done.returncode != 0:
        raise Failed(f"{' '.join(command)}: {done.stderr.strip() or done.stdout.strip()}")
    return done


def command_line(pid):
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
    except OSError:
        return []


def state_of(pid):
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
    except OSError:
        return "gone"


def has_ended(pid):
    return state_of(pid) in ("Z", "X", "gone")


def alive(node):
    """Whether this node's own process runs: the number could belong to another program by now."""
    pid = node.get("pid")
    return bool(pid) and os.fsencode(node["config"]) in command_line(pid) and not has_ended(pid)


def send(node, number):
    if not alive(node):
        raise Failed(f"{node['name']} is not running")
    os.kill(node["pid"], number)


def signal_unless_gone(node, number):
    """The process can end between the check that it runs and the signal."""
    with contextlib.suppress(ProcessLookupError):
        os.kill(node["pid"], number)


def end(node, number, seconds=STOP_SECONDS):
    """Signals the node and waits until it is gone; one that does not go is killed."""
    if not alive(node):
        return
    signal_unless_gone(node, number)
    signal_unless_gone(node, signal.SIGCONT)
    try:
        wait_until(lambda: not alive(node), seconds, f"{node['name']} ends")
    except Failed:
        signal_unless_gone(node, signal.SIGKILL)
        wait_until(lambda: not alive(node), 10, f"{node['name']} ends after SIGKILL")
        raise Failed(f"{node['name']} did not end within {seconds} s and was killed; its log: {node['log']}") from None
