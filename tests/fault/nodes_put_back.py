"""Nodes of a cluster are put back to snapshots, cloned, moved to new addresses, and given a wrong clock."""

import re
import signal

from health import survives, wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all
from operator_cli import admin, recover
from outcome import check, check_equal, run_test, say, wait_until
from s3 import NotSent
from server import Server, free_port, pause
from shifted import DAY, SharedShift
from trio import Snapshot, start_together, start_trio

BUCKET = "data"
SIZES = (300, 200 * KIB)


def snapshot_of_running(nodes, directory):
    for node in nodes:
        node.signal(signal.SIGSTOP)
    pause(0.3)
    snapshot = Snapshot([drive for node in nodes for drive in node.drives], directory)
    for node in nodes:
        node.signal(signal.SIGCONT)
    return snapshot


def wait_well(node):
    return wait_settled(node, lambda status: survives(status)[0] == 1)


def one_put_back(nodes, ledger, directory):
    first, second, third = nodes
    admin(first, "raft", "transfer", "n1", code=None)
    snapshot = snapshot_of_running([third], directory)
    put_all(ledger, first.s3(), BUCKET, SIZES, prefix="later", count=6)
    third.kill()
    snapshot.put_back()
    third.start()
    wait_until(lambda: any("drives lack shards" in line for line in third.log_lines()), 30, "the node has checked its drives")
    pause(1)  # its next heartbeat
    wait_well(first)
    wait_until(lambda: admin(first, "node", "ok-to-stop", "n2", code=None).returncode == 0, 30, "n2 may stop", 0.3)
    second.kill()
    wait_until(lambda: first.s3().head(BUCKET, "later/300-0").ok, 30, "the other two have a quorum", 0.3)
    check_sweep(ledger, first.s3(), "one node was put back, and another is down")
    second.start()


def restarted(node):
    """A start makes marks that the other nodes remember."""
    node.restart()
    return wait_well(node)


def waiting_status(node):
    answer = admin(node, "status", code=None)
    return answer.stderr if "waits for a quorum" in answer.stderr else ""


def put_back_beside_a_lagging_node(nodes, ledger, directory):
    first, second, third = nodes
    snapshot = snapshot_of_running([third], directory)
    restarted(third)
    second.stop()
    put_all(ledger, first.s3(), BUCKET, SIZES[:1], prefix="known-to-two", count=3)
    first.kill()
    third.kill()
    snapshot.put_back()
    second.start(wait=False)
    third.start(wait=False)
    wait_until(lambda: "n2 has seen a later state of this node" in waiting_status(third), 60, "n3 says why it waits", 0.3)
    members = re.compile(r"n1 at \S+ does not answer, n3 at \S+ answers")
    wait_until(lambda: members.search(waiting_status(second)), 60, "n2 says which members answer", 0.3)
    first.start()
    for node in nodes:
        node.wait_ready(60)
    wait_well(first)
    check_sweep(ledger, third.s3(), "a node was put back while one lagged and one was down")


def two_put_back_beside_the_third(nodes, ledger, directory):
    first, second, third = nodes
    snapshot = snapshot_of_running([second, third], directory)
    for node in (second, third):
        restarted(node)
    put_all(ledger, first.s3(), BUCKET, SIZES[:1], prefix="kept-by-one", count=3)
    for node in (second, third, first):
        node.stop()
    snapshot.put_back()
    first.start(wait=False)
    wait_until(lambda: waiting_status(first), 60, "n1 waits for the others", 0.3)
    start_together(second, third)
    first.wait_ready(60)
    wait_well(first)
    check_sweep(ledger, second.s3(), "two nodes were put back, and the third was running")


def clone(nodes, ledger, directory):
    copies = snapshot_of_running([nodes[2]], directory / "drives").copies.values()
    twin = Server(directory, drives=copies, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"])
    check(twin.start(wait=False).wait_exit() != 0 and "n3 is already running" in twin.log_tail(), twin.log_tail())
    check_sweep(ledger, nodes[2].s3(), "a clone was refused")


def new_addresses(nodes, ledger, _):
    addresses = [f"127.0.0.1:{free_port()}" for _ in nodes]
    for node, address in zip(nodes, addresses):
        node.kill()
        node.arguments = ["--cluster-listen", address, "--join", ",".join(addresses)]
    start_together(*nodes)
    wait_well(nodes[0])
    check_sweep(ledger, nodes[0].s3(), "all addresses have changed")


def reads(node, key):
    try:
        return node.s3().get(BUCKET, key).ok
    except NotSent:
        return False


def two_put_back(nodes, ledger, directory):
    first, second, third = nodes
    snapshot = snapshot_of_running([second, third], directory)
    wait_well(first)
    put_all(ledger, first.s3(), BUCKET, SIZES, prefix="newest")
    for node in nodes:
        node.stop()
    snapshot.put_back()
    start_together(second, third)
    wait_until(lambda: second.s3().put(BUCKET, "other-history", b"text").ok, 30, "the two take writes", 0.3)
    check_equal(first.start(wait=False).wait_exit() > 0, True, "the node with the newer writes ends with an error")
    check("the metadata is older than the drive" in first.log_tail(), first.log_tail())
    for node in (second, third):
        node.stop()
    recovery = recover(first, "n2,n3")
    check_equal(recovery.returncode, 0, recovery.stderr)
    first.start(wait=False)  # too few drives to become ready
    wait_until(lambda: reads(first, "newest/300-0"), 60, "the other history can be read", 0.3)


def main(directory):
    clock = SharedShift(directory / "shift")
    nodes = start_trio(directory, 2, clock.environment)
    ledger = Ledger(directory / "ledger", 1)
    check(nodes[0].s3().create_bucket(BUCKET).ok, "cannot create the bucket")
    put_all(ledger, nodes[0].s3(), BUCKET, SIZES, count=3)

    def clocks_ahead(nodes, ledger, _):
        clock.set(300 * DAY)
        pause(5)  # the nodes renew their certificates
        for node in nodes:
            node.kill()
        clock.set(0)
        start_together(*nodes)
        wait_well(nodes[0])
        check_sweep(ledger, nodes[0].s3(), "all clocks were ahead")

    for case in (one_put_back, put_back_beside_a_lagging_node, two_put_back_beside_the_third, clone, clocks_ahead, new_addresses, two_put_back):
        say(case.__name__)
        wait_well(nodes[0])
        case(nodes, ledger, directory / case.__name__)


run_test(main)
