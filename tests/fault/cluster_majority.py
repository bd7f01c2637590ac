"""A majority of the metadata nodes serves: while one of them fetches a snapshot, with slow syncs, and with little processor time.
The argument selects a case."""

import signal
import sys
import threading
from contextlib import contextmanager

from health import wait_settled
from ledger import Ledger
from load import KIB, check_sweep, perform, put_all
from operator_cli import admin, admin_json, problems, wait_code_gone, wait_status
from outcome import run_test, wait_until
from sickness import Sickness
from trio import start_trio

BUCKET = "data"


def store(directory, environment):
    nodes = start_trio(directory, 1, environment)
    admin(nodes[0], "range", "auto", "off")
    wait_until(lambda: nodes[0].s3().create_bucket(BUCKET).ok, 30, "the bucket is created")
    ledger = Ledger(directory / "ledger", 1)
    put_all(ledger, nodes[0].s3(), BUCKET, [100, 200 * KIB])
    return nodes, ledger


def wait_serving(node, ledger, when):
    def stores_both_sizes():
        answers = (perform(ledger, node.s3(90), "put", BUCKET, f"{when}/{size}", size) for size in (100, 200 * KIB))
        return all(answer and answer.ok for answer in answers)

    wait_until(stores_both_sizes, 120, f"uploads succeed {when}", step=0.5)


def wait_cause(node, cause):
    wait_status(node, lambda status: problems(status).get("NODE_SLOW", "").count(cause) == 3, f"health says: {cause}")


def snapshot(directory):
    sickness = Sickness(directory / "sickness")
    nodes, ledger = store(directory, sickness.environment | {"GABION_RAFT_ENTRIES": "1MiB"})
    leading = [item["leader"] for item in admin_json(nodes[0], "node", "ls")["items"]].index(True)
    leader, other, late = nodes[leading:] + nodes[:leading]
    late.stop()
    put_all(ledger, leader.s3(), BUCKET, [7500], count=300)
    incoming = late.drives[0] / "metadata" / "state" / "incoming"
    with sickness.of(incoming, "slow"):
        late.start(wait=False)
        wait_until(incoming.exists, 60, "the transfer begins")
        leader.kill()
    wait_serving(other, ledger, "without the leader")
    check_sweep(ledger, other.s3(), "without the leader")


def slow_syncs(directory):
    sickness = Sickness(directory / "sickness")
    nodes, ledger = store(directory, sickness.environment)
    with sickness.of(directory, "slow"):
        wait_serving(nodes[1], ledger, "with slow syncs")
        wait_cause(nodes[1], "to sync")
    wait_code_gone(nodes[1], "NODE_SLOW")
    check_sweep(ledger, nodes[2].s3(), "after the slow syncs")


@contextmanager
def starving(nodes):
    """Each node runs for a tenth of the time, and not in step with the others."""
    ended = threading.Event()

    def starve(node, period):
        while not ended.wait(period / 10):
            node.signal(signal.SIGSTOP)
            ended.wait(period * 9 / 10)
            node.signal(signal.SIGCONT)

    threads = [threading.Thread(target=starve, args=pair) for pair in zip(nodes, (0.7, 1.1, 1.5))]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        ended.set()
        for thread in threads:
            thread.join()


def starved(directory):
    nodes, ledger = store(directory, {})
    with starving(nodes):
        wait_cause(nodes[0], "processor time")
        wait_serving(nodes[0], ledger, "while starved")
    wait_settled(nodes[0])
    check_sweep(ledger, nodes[2].s3(), "after the starvation")


def main(directory):
    {case.__name__: case for case in (snapshot, slow_syncs, starved)}[sys.argv[1]](directory)


run_test(main)
