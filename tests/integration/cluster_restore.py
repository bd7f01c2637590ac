"""Three nodes are backed up under load, splits and key rotations, lost, and restored on four nodes with other drives."""

from disaster import LOADED, SETTINGS, run_disaster
from load import KIB, MIB
from operator_cli import admin, joiner, wait_status
from outcome import run_test
from server import Server, free_port


def cluster(nodes, drives):
    def start(place):
        first = Server(place / "n1", drives=drives, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}", *SETTINGS]).start()
        servers = [first] + [joiner(first, place / f"n{number}", drives, *SETTINGS).start() for number in range(2, nodes + 1)]
        wait_status(first, lambda status: status["health"] == "ok" and not first.open_jobs(), "the cluster has settled", 180)
        return servers

    return start


def meanwhile(server):
    for bucket in LOADED:
        admin(server, "range", "split", "--bucket", bucket, "--key", "w1/", "--yes", "--wait=120")
    admin(server, "kms", "rotate", "default")
    admin(server, "master-key", "rotate", "--wait=120")


def body(directory):
    sizes = (200, 20 * KIB, 200 * KIB, MIB)
    for server in run_disaster(directory, cluster(3, 2), cluster(4, 1), sizes, operations=400, points=6, meanwhile=meanwhile):
        server.kill()


run_test(body)
