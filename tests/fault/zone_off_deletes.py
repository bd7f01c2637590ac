"""While a zone is off, deleting frees space on the drives that are up. The zone's own shards go when it returns."""

import os

from health import codes, wait_settled
from operator_cli import admin_json, joiner, wait_code, wait_status
from outcome import check, check_equal, run_test, wait_until
from server import Server, free_port

DATA = os.urandom(3_000_000)


def options(zone):
    return ["--domain-path", zone, "--gc-grace", "2s"]


def used_by_node(server):
    """In units of a kept object's share of a zone."""
    used = {}
    for drive in admin_json(server, "drive", "ls")["items"]:
        used[drive["node"]] = used.get(drive["node"], 0) + (drive["usedBytes"] or 0)
    return {node: round(size / (len(DATA) / 2)) for node, size in used.items()}


def body(directory):
    listen = ["--cluster-listen", f"127.0.0.1:{free_port()}"]
    first = Server(directory / "n1", drives=3, arguments=[*listen, *options("zone-a")]).start()
    second = joiner(first, directory / "n2", 3, *options("zone-b")).start()
    joiner(first, directory / "n3", 3, *options("zone-c")).start()
    wait_settled(first, lambda status: status["storageClass"] == "4+2" and status["redundancy"]["rule"]["met"])
    client = second.s3()
    check(client.create_bucket("data").ok, "cannot create a bucket")
    before, during = [f"before-{number}" for number in range(5)], [f"during-{number}" for number in range(3)]
    check(all(client.put("data", key, DATA).ok for key in ["kept", *before]), "an upload failed")

    first.kill()
    wait_code(second, "DOMAIN_DOWN")
    check(all(client.put("data", key, DATA).ok for key in during), "an upload failed while a zone is off")
    wait_until(lambda: used_by_node(second)["n2"] > 6, 30, "the drives report the uploads", step=0.5)
    check(all(client.request("DELETE", f"/data/{key}").ok for key in before + during), "a deletion failed")
    wait_until(lambda: [used_by_node(second)[node] for node in ("n2", "n3")] == [1, 1], 180, "the space is freed", step=1)
    check_equal(codes(second.cluster_status()) & {"DATA_UNAVAILABLE", "OBJECTS_LOST"}, set(), "problems of the deleted data")
    check(client.get("data", "kept").body == DATA, "the object that stays has changed")

    first.start()
    wait_status(second, lambda status: status["deletedObjects"] == 0, "garbage collection ends")
    wait_until(lambda: used_by_node(second) == {"n1": 1, "n2": 1, "n3": 1}, 30, "the zone has freed its space", step=0.5)
    wait_settled(second)
    check(first.s3().get("data", "kept").body == DATA, "the object that stays has changed")


run_test(body)
