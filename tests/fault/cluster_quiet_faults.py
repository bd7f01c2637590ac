"""Faults that leave the drives' shards alone: a voter whose log is gone, a clone beside its original, and nodes that are put back
after changes of the metadata only."""

import shutil
import signal

from health import wait_settled
from operator_cli import admin, joiner, wait_code, wait_status
from outcome import check, check_equal, run_test, say
from server import Server, free_port, pause
from trio import Snapshot, start_together, start_trio

WENT_BACK = 78
TWO_MARKS = 23  # seconds


def voter_without_a_log(nodes, _):
    first, _, third = nodes
    for drive in third.drives:
        shutil.rmtree(drive / "metadata")
    wait_code(first, "METADATA_DEGRADED")
    check("QUORUM_LOST" in admin(first, "--json", "node", "ok-to-stop", "n2", code=None).stdout, "n2 may stop")
    third.kill()
    check(third.start(wait=False).wait_exit() != 0 and "node give-up n3" in third.log_tail(), third.log_tail())
    wait_code(first, "NODE_DOWN")
    nodes[2] = joiner(first, third.directory.with_name("n4"), 2).start()
    admin(first, "node", "give-up", "n3", "--yes", "--wait")
    wait_status(first, lambda _: admin(first, "node", "remove", "n3", "--yes", code=None).returncode == 0, "n3 is removed")


def clone_started_first(nodes, directory):
    original = nodes[2]
    original.signal(signal.SIGSTOP)
    pause(0.3)
    copies = Snapshot(original.drives, directory / "drives").copies.values()
    nodes[2] = Server(directory, drives=copies, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"]).start()
    original.signal(signal.SIGCONT)
    check_equal(original.wait_exit(), WENT_BACK, "the exit code of the original")
    check("a copy of this node runs" in original.log_tail(), original.log_tail())


def put_back_after_a_few_changes(nodes, directory):
    first, second, third = nodes
    pause(TWO_MARKS)
    for node in (first, second):
        node.signal(signal.SIGSTOP)
    pause(0.3)
    snapshot = Snapshot(first.drives + second.drives, directory)
    for node in (first, second):
        node.signal(signal.SIGCONT)
    wait_status(first, lambda _: first.s3().create_bucket("newer").ok, "a bucket is made")
    pause(TWO_MARKS)
    for node in nodes:
        node.kill()
    snapshot.put_back()
    start_together(first, second)
    check(third.start(wait=False).wait_exit() != 0 and "the metadata is older" in third.log_tail(), third.log_tail())


def main(directory):
    nodes = start_trio(directory, 2)
    for case in (voter_without_a_log, clone_started_first, put_back_after_a_few_changes):
        say(case.__name__)
        wait_settled(nodes[0])
        case(nodes, directory / case.__name__)


run_test(main)
