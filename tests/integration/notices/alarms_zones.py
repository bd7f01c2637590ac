"""Counts the messages to a webhook while six nodes in three zones lose the leader's zone, and while they start slowly."""

import json
import time

from health import wait_settled
from mail import Webhook
from operator_cli import admin, admin_json, joiner, wait_status
from outcome import check, check_equal, run_test, say
from server import Server, free_port

DELAY = 5
APART = 3  # seconds between the nodes of a zone: more than half the delay
OUT_AFTER = "20"


def zone_of(number):
    return f"zone-{'abc'[(number - 1) % 3]}"


def start_zones(directory):
    """By their numbers. The first three are the voters."""

    def place(number):
        return ["--domain-path", f"{zone_of(number)},rack-{number}", "--out-after", OUT_AFTER]

    first = Server(directory / "n1", drives=1, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}", *place(1)]).start()
    nodes = {1: first} | {number: joiner(first, directory / f"n{number}", 1, *place(number)).start() for number in range(2, 7)}
    wait_settled(first, lambda status: status["nodesUp"] == 6 and status["metadataMembersUp"] == 3)
    return nodes


def only(hook, title):
    """The next message has this in its title, and no other follows soon."""
    message = hook.next().json
    check(title in message["title"], f"'{title}' is not in the title of {message}")
    time.sleep(2 * DELAY)
    hook.check_empty(f"after '{message['title']}'")
    return message


def zone_outage(nodes, hook):
    leader = int(nodes[1].cluster_status()["leader"][1:])
    off = [number for number in nodes if zone_of(number) == zone_of(leader)]
    witness = next(node for number, node in nodes.items() if number not in off)
    addresses = ", ".join(f"n{number} ({nodes[number].arguments[1]})" for number in off)
    nodes[leader].kill()
    time.sleep(APART)
    nodes[leader + 3].kill()
    message = only(hook, f"{zone_of(leader)} is down: {addresses}")
    check_equal([each["message"].split()[0] for each in message["problems"] if each["code"] == "NODE_DOWN"],
                [f"n{number}" for number in off], "the nodes that are down")

    say("its nodes are marked out")
    admin(witness, "cluster", "survive", "node", "--yes")  # two zones cannot meet the default rule, so the cluster would wait
    status = wait_status(witness, lambda status: status.get("awaitedNodes"), "a node is marked out")
    check_equal([status[name] for name in ("nodes", "nodesUp", "drives", "drivesUp")], [6, 4, 6, 4], "the counts")
    check_equal(status["problems"][0]["subject"], zone_of(leader), "the first problem")
    for each in json.loads(admin(witness, "doctor", "--json", code=None).stdout)["items"]:
        codes = [finding["code"] for finding in each["findings"]]
        check_equal(len(codes), len(set(codes)), f"the number of findings in {each}")
    time.sleep(2 * DELAY)
    hook.check_empty("after nodes were marked out")

    say("it returns")
    for number in off:
        nodes[number].start(wait=False)
        time.sleep(APART)
    only(hook, f"Resolved: {zone_of(leader)} is up again: {addresses}")


def slow_start(nodes, hook):
    wait_settled(nodes[1])
    (group,) = admin_json(nodes[1], "raft", "status")["items"]
    last = [int(member["node"][1:]) for member in group["members"] if member["role"] == "voter"][:2]
    first, *later = [node for number, node in reversed(nodes.items()) if number not in last]
    for node in nodes.values():
        node.kill()
    first.start(wait=False)
    check_equal(hook.next().json["problems"][0]["code"], "NO_LEADER", "the first node's message")
    for node in later:
        node.start(wait=False)
    time.sleep(4 * DELAY)
    hook.check_empty("from the nodes that started later")
    for number in last:
        nodes[number].start(wait=False)
    check_equal([each["code"] for each in only(hook, "Resolved")["problems"]], ["NO_LEADER"], "what has ended")


def body(directory):
    nodes, hook = start_zones(directory), Webhook()
    check(nodes[1].s3().create_bucket("data").ok and nodes[1].s3().put("data", "a", bytes(1 << 20)).ok, "the upload failed")
    check("--domain-path DOMAIN1,DOMAIN2 DRIVE" in admin(nodes[1], "node", "add").stdout, "node add names no failure domain")
    admin(nodes[1], "alarm", "webhook", hook.url)
    admin(nodes[1], "alarm", "delay", f"{DELAY}s")
    hook.next()  # the test message
    for case in (zone_outage, slow_start):
        say(case.__name__)
        case(nodes, hook)
    for node in nodes.values():
        node.kill()


if __name__ == "__main__":
    run_test(body)
