"""Nodes as a container platform runs them: known by a host name, joined through a load balancer, and replaced or removed."""

import os

from operator_cli import admin, admin_json, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from relay import Relay
from server import Server, free_port


def node(directory, address, first=None, through=None):
    joining = ["--join", through, "--token", admin(first, "cluster", "token").stdout.strip()] if first else []
    return Server(directory, drives=1, arguments=["--cluster-listen", address, *joining])


def survives_a_node(status):
    return status["redundancy"]["known"] and status["redundancy"]["survivesNodes"] >= 1


def body(directory):
    first, port = Server(directory / "n1", drives=1).start(), free_port()
    check("host name" in admin(first, "cluster", "init", "--listen", f"0.0.0.0:{port}", code=None).stderr, "the advice")
    admin(first, "cluster", "init", "--listen", f"localhost:{port}")
    first.restart()
    balancer = Relay(port)
    through, own_address = balancer.endpoint.removeprefix("http://"), f"127.0.0.3:{free_port()}"
    second = node(directory / "n2", f"127.0.0.2:{free_port()}", first, through).start()
    third = node(directory / "n3", own_address, first, through)
    third.environment["GABION_MASTER_KEY"] = os.urandom(32).hex()
    check(third.start(wait=False).wait_exit(60) == 78 and "leave it unset" in third.log_tail(), "a join with a wrong master key")
    del third.environment["GABION_MASTER_KEY"]
    third.start()
    wait_status(first, survives_a_node, "three nodes")
    objects = {f"key{number}": os.urandom(100_000) for number in range(12)}
    first.s3().create_bucket("app")
    check(all(first.s3().put("app", *each).ok for each in objects.items()), "the uploads")

    say("the load balancer is only for joining")
    second.restart()
    balancer.reset()
    first.restart()
    wait_status(second, lambda status: status["metadataMembersUp"] == 3 and survives_a_node(status), "the first node is back")
    check_equal(balancer.sent, 0, "bytes through the load balancer")
    check_equal(admin_json(second, "node", "ok-to-stop", "localhost")["nodes"], ["n1"], "the node with that host name")

    say("a successor is ready only when the next node may stop")
    third.stop()
    successor = node(directory / "n4", own_address, first, through).start(wait=False)
    successor.wait_ready(120)
    check_equal(successor.admin("/health/ready?settled=true")[0], 200, "the chart's probe")
    second.stop()
    wait_until(lambda: first.s3().head("app", "key0").ok, 30, "two nodes serve")
    check({key: first.s3().get("app", key).body for key in objects} == objects, "the objects without the second node")

    say("the removed node says so")
    second.start()
    admin(first, "node", "remove", "n3", "--yes")
    successor.stop()
    check_equal(third.start(wait=False).wait_exit(60), 77, "the exit code")
    first.stop()
    second.stop()


run_test(body)
