"""Three nodes are backed up under load, splits and key rotations, lost, and restored on four nodes with other drives."""

import os

from disaster import LOADED, SETTINGS, Repository, run_disaster, stalled
from disk_tenant import succeeds
from health import wait_settled
from load import KIB, MIB
from operator_cli import admin, admin_json, joiner
from outcome import check, run_test, say, wait_until
from server import Server, free_port


def cluster(nodes, drives):
    def start(place):
        first = Server(place / "n1", drives=drives, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}", *SETTINGS]).start()
        servers = [first] + [joiner(first, place / f"n{number}", drives, *SETTINGS).start() for number in range(2, nodes + 1)]
        wait_settled(first)
        return servers

    return start


def meanwhile(server):
    for bucket in LOADED:
        admin(server, "range", "split", "--bucket", bucket, "--key", "w1/", "--yes", "--wait=120")
    admin(server, "kms", "rotate", "default")
    admin(server, "cluster", "rotate-master-key", "--wait=120")


def another_node_continues(directory, survivor, victim):
    s3, data, repository = survivor.s3(), os.urandom(300_000), Repository(directory / "second")
    succeeds(s3.create_bucket("single"))
    succeeds(s3.put("single", "object", data))
    repository.add(survivor, "--bucket", "single")
    with stalled(next(repository.path.glob("packs/*/*"))):
        name = admin_json(victim, "backup", "restore", "main", "--bucket", "single", "--to", "taken-over")["name"]
        wait_until(lambda: s3.request("HEAD", "/taken-over").ok, 60, "the restore has begun")
        victim.kill()
    say("another node takes the restore over")
    admin(survivor, "backup", "restore", "--status", name, "--wait")
    check(s3.get("taken-over", "object").body == data, "the object that the other node restored")


def body(directory):
    sizes = (200, 20 * KIB, 200 * KIB, MIB)
    restored = run_disaster(directory, cluster(3, 2), cluster(4, 1), sizes, operations=400, points=6, meanwhile=meanwhile)
    another_node_continues(directory, restored[0], restored[-1])


run_test(body)
