"""Nodes that start at once all join; status counts voters; ok-to-stop protects the quorum and the data; and a drain does not
shrink the voters without an override."""

import json

from operator_cli import admin, admin_json, founder, joiner, problems, wait_status
from outcome import check, check_equal, run_test, wait_until

REFUSED = 5


def join_at_once(directory):
    """The nodes by name. Three have the metadata role."""
    first = founder(directory / "first", 1)
    others = [joiner(first, directory / f"voter{i}", 1) for i in range(2)]
    others += [joiner(first, directory / f"data{i}", 1, "--roles", "gateway,chunkserver") for i in range(3)]
    # They even start before the node that they join.
    first.stop()
    for node in others:
        node.start(wait=False)
    for node in others:
        node.wait_log("will retry", 60)
    first.start()
    for node in others:
        node.wait_ready(120)
    by_address = {node.arguments[1]: node for node in (first, *others)}
    wait_status(first, lambda status: status["nodesUp"] == 6 and status["metadataMembersUp"] == 3, "all have joined")
    return {item["name"]: by_address[item["address"]] for item in admin_json(first, "node", "ls")["items"]}


def reasons(asked, *names):
    done = admin(asked, "--json", "node", "ok-to-stop", *names, code=None)
    check(done.returncode in (0, REFUSED), f"ok-to-stop ended with {done.returncode}: {done.stderr}")
    answer = json.loads(done.stdout)
    check_equal(answer["ok"], done.returncode == 0, "the exit code agrees with the answer")
    return {reason["code"] for reason in answer["reasons"]}


def ok_to_stop(nodes, voters):
    first = nodes["n1"]
    client = first.s3()
    check(client.create_bucket("data").ok and client.put("data", "key", bytes(700_000)).ok, "cannot store an object")
    wait_until(lambda: not reasons(first, voters[0]), 120, "one voter may stop", step=0.5)
    check("QUORUM_LOST" in reasons(first, *voters), "two of three voters may stop")
    others = [name for name in nodes if name != "n1" and name not in voters]
    check_equal(reasons(first, *others), {"DATA_UNREADABLE"}, "three of six drives at 4+2")
    admin(first, "node", "ok-to-stop", "n9", code=4)
    admin(first, "node", "ok-to-stop", "two", code=2)
    # At once, before the cluster counts the node as down.
    leader = admin_json(first, "cluster", "status")["leader"]
    stopped, other = voters if voters[0] != leader else voters[::-1]
    nodes[stopped].kill()
    text = admin(first, "node", "ok-to-stop", other, code=REFUSED).stdout
    check(f"NOT ok to stop {other}" in text and stopped in text, f"the reason does not name {stopped}: {text}")
    nodes[stopped].start()
    wait_until(lambda: not reasons(first, other), 120, "the next voter may stop once the first is back", step=0.5)


def drain(first, voter):
    refusal = admin(first, "node", "drain", voter, "--yes", code=REFUSED).stderr
    check("from 3 voters to 2" in refusal and "--allow-fewer-voters" in refusal, f"the refusal: {refusal}")
    plan = admin(first, "node", "drain", voter, "--allow-fewer-voters", "--dry-run").stdout
    check("from 3 voters to 2" in plan, f"the plan does not mention the voters: {plan}")
    admin(first, "node", "drain", voter, "--allow-fewer-voters", "--yes")
    status = wait_status(first, lambda status: status["metadataMembers"] == 2, "the node has left the group", 180)
    check("METADATA_TOO_FEW_VOTERS" in problems(status), f"no warning with two voters: {status['problems']}")
    admin(first, "node", "undrain", voter, "--yes")
    wait_status(first, lambda status: "METADATA_TOO_FEW_VOTERS" not in problems(status), "the node is a voter again", 180)


def body(directory):
    nodes = join_at_once(directory)
    first = nodes["n1"]
    voters = [member["node"] for member in admin_json(first, "raft", "status")["items"][0]["members"] if member["node"] != "n1"]
    wait_status(first, lambda status: not status["jobs"], "the data is in place", 180)
    ok_to_stop(nodes, voters)
    drain(first, voters[0])


if __name__ == "__main__":
    run_test(body)
