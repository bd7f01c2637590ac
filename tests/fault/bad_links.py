"""Faults of the network between running nodes: health names the node or link within 30 seconds and nothing else, no second node
may stop, and all returns by itself. With the argument `more`, further kinds of them."""

import sys
import time
import urllib.error
import urllib.request

from cluster import Cluster
from health import codes, survives, wait_settled
from outcome import check, check_equal, run_test, say, wait_until
from server import pause

NAMED_SECONDS = 30
DATA = bytes(300_000)


def others(cluster, *names):
    return [name for name in cluster.nodes if name not in names]


def messages(status, code):
    return [problem["message"] for problem in status["problems"] if problem["code"] == code]


def is_ready(cluster, name):
    try:
        with urllib.request.urlopen(cluster.nodes[name]["admin_endpoint"] + "/health/ready", timeout=5):
            return True
    except urllib.error.HTTPError:
        return False


def wait_named(cluster, code, names, symptom, via):
    """Returns the status that names them. Until then no other node may count as down."""
    began = time.monotonic()
    addresses = [cluster.nodes[name]["cluster_address"] for name in names]

    def named():
        status = cluster.cluster_status(via)
        if status is None:
            return None
        for message in messages(status, "NODE_DOWN") + messages(status, "NODE_UNREACHABLE"):
            check(code == "NODE_UNREACHABLE" and message.split()[0] in names, f"a healthy node counts as down: {message}")
        text = "\n".join(messages(status, code))
        return status if symptom in text and all(address in text for address in addresses) else None
    status = wait_until(named, NAMED_SECONDS, f"{code} names {names}: {symptom}", step=0.5)
    say(f"after {time.monotonic() - began:.0f} s: {messages(status, code)[0]}")
    return status


def check_may_not_stop(cluster, name, via):
    check("NOT ok" in cluster.admin("node", "ok-to-stop", name, code=None, via=via).stdout, f"{name} may stop")
    done = cluster.admin("node", "maintenance", name, "--for", "1h", code=None, via=via)
    check("cannot stop now" in done.stderr, f"the maintenance of {name}: {done.stdout}{done.stderr}")


def heal(cluster):
    cluster.heal()
    check_equal(survives(wait_settled(cluster, seconds=90))[0], 1, "the nodes that data survives afterwards")
    wait_until(lambda: all(is_ready(cluster, name) for name in cluster.nodes), 10, "all nodes are ready")


def check_counts_as_down(cluster, victim, symptom):
    healthy = others(cluster, victim)
    status = wait_named(cluster, "NODE_UNREACHABLE", [victim], symptom, healthy[0])
    check_equal(survives(status)[0], 0, "the nodes that data survives")
    check_may_not_stop(cluster, healthy[1], healthy[0])


def firewall_at_the_leader(cluster):
    victim = cluster.leader()
    cluster.block(others(cluster, victim), [victim])
    check_counts_as_down(cluster, victim, "cannot be reached by")
    check(is_ready(cluster, victim) and cluster.s3(victim).get("box", "key").body == DATA, "its gateway does not serve")


def link_of_leader_and_voter(cluster):
    leader = cluster.leader()
    voter, third = others(cluster, leader, "n4")
    cluster.block([leader], [voter])
    cluster.block([voter], [leader])
    pause(6)
    for _ in range(15):  # on a busy machine, the third voter may take over meanwhile
        check(not is_ready(cluster, voter) or cluster.leader(third) == third, "a gateway that cannot reach the leader is ready")
        pause(0.1)
    status = wait_named(cluster, "LINK_BROKEN", [leader, voter], "cannot tell which end", third)
    check("GROUP_WITHOUT_LEADER" not in codes(status), "a group counts as lost")
    wait_until(lambda: is_ready(cluster, voter), 15, "the third voter leads, and the gateway is ready again")
    check(cluster.s3(voter).get("box", "key").body == DATA, "its gateway does not serve")
    check_may_not_stop(cluster, third, third)


def large_packets_to_a_node(cluster):
    cluster.block(others(cluster, "n4"), ["n4"], larger_than=4000)
    check_counts_as_down(cluster, "n4", "loses large packets")
    wait_until(lambda: not is_ready(cluster, "n4"), 5, "its gateway is not ready")


def large_packets_from_the_leader(cluster):
    """So small that no handshake passes."""
    victim = cluster.leader()
    cluster.block([victim], others(cluster, victim), larger_than=400)
    check_counts_as_down(cluster, victim, "loses large packets")


def node_reaches_only_the_leader(cluster):
    cluster.block(["n4"], others(cluster, "n4", cluster.leader()))
    check_counts_as_down(cluster, "n4", "cannot reach")


def leader_is_reached_by_one_voter(cluster):
    leader = cluster.leader()
    cluster.block(others(cluster, leader)[1:], [leader])
    check_counts_as_down(cluster, leader, "cannot be reached by")
    wait_until(lambda: cluster.leader() != leader, 15, "another node leads")


def restarts(cluster):
    """No fault of the network."""
    for stop, start in ((cluster.kill, cluster.start), (cluster.pause, cluster.resume)):
        stop("n4")
        for action, seconds in ((lambda: None, 15), (lambda start=start: start("n4"), 8)):
            action()
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                found = codes(cluster.cluster_status()) & {"NODE_UNREACHABLE", "LINK_BROKEN"}
                check(not found, f"a node that was stopped causes {found}")
                pause(0.2)


def body(directory):
    faults = [firewall_at_the_leader, link_of_leader_and_voter, large_packets_to_a_node]
    if sys.argv[1:] == ["more"]:
        faults = [large_packets_from_the_leader, node_reaches_only_the_leader, leader_is_reached_by_one_voter, restarts]
    with Cluster(directory / "cluster", nodes=4, proxies=True) as cluster:
        check(cluster.s3().create_bucket("box").ok and cluster.s3().put("box", "key", DATA).ok, "an object cannot be stored")
        heal(cluster)
        for fault in faults:
            say(fault.__name__)
            fault(cluster)
            heal(cluster)


if __name__ == "__main__":
    run_test(body)
