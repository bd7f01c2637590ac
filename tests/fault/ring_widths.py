"""A node joins a cluster that has a wider class than STANDARD. Every object still survives a node, and the status is true while a
node is lost and its replacement joins."""

import os

from health import summary, survives, wait_settled
from operator_cli import admin, founder, joiner, wait_code, wait_status
from outcome import check, check_equal, run_test, wait_until

DATA = os.urandom(9000)


def write(s3, keys, prefix, headers=None):
    for number in range(40):
        keys.append(f"{prefix}{number}")
        check(s3.put("spread", keys[-1], DATA, headers=headers).ok, "an upload failed")


def unreadable(s3, keys):
    return [key for key in keys if s3.get("spread", key).body != DATA]


def body(directory):
    first, keys = founder(directory / "n1", 3), []

    def join(number):
        return joiner(first, directory / f"n{number}", 3, "--threads", "1").start()

    nodes = [first, join(2), join(3)]
    wait_settled(first, lambda status: status["storageClass"] == "4+2")
    admin(first, "class", "set", "STANDARD_IA", "6+3", "--yes", "--wait")
    s3 = first.s3()
    s3.create_bucket("spread")
    write(s3, keys, "old")
    write(s3, keys, "wide", {"x-amz-storage-class": "STANDARD_IA"})
    nodes.append(join(4))
    check_equal(survives(wait_settled(first, lambda status: status["drives"] == 12)), (1, 2), "what every object survives")
    write(s3, keys, "new")
    nodes.pop().kill()
    wait_code(first, "NODE_DOWN")
    check_equal(unreadable(s3, keys), [], "unreadable without the new node")

    nodes.append(join(5))
    write(s3, keys, "degraded")
    status = wait_status(first, lambda status: status["redundancy"]["known"] and status["drives"] == 15, "the redundancy is known")
    check("unreadable" not in summary(status), f"readable data is called unreadable: {summary(status)}")
    series = 'gabion_health_problems{code="NODE_DOWN",severity="warn"}'
    wait_until(lambda: any(node.metrics().get(series) == 1 for node in nodes), 120, "the problem is exported", step=0.5)
    admin(first, "node", "give-up", "n4", "--yes", "--wait")
    check_equal(unreadable(s3, keys), [], "unreadable after the rebuild")
    wait_until(lambda: not any(node.metrics().get(series) for node in nodes), 120, "the metric falls to 0", step=0.5)

    admin(first, "class", "set", "ONEZONE_IA", "4+2", "--yes", "--wait")
    admin(first, "class", "default", "ONEZONE_IA")
    removal = admin(first, "class", "rm", "ONEZONE_IA", "--yes")
    check("tenant default has no effect" in removal.stdout + removal.stderr, "the plan does not say who names the class")
    check("CLASS_MISSING" in admin(first, "--json", "doctor", code=None).stdout, "the doctor misses the removed class")
    admin(first, "class", "default", "STANDARD")
    wait_until(lambda: "CLASS_MISSING" not in admin(first, "--json", "doctor", code=None).stdout, 30, "the finding ends")
    for node in nodes:
        node.kill()


run_test(body)
