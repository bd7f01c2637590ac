"""Three nodes whose wall clock a test moves, so that their metadata ranges become old enough to merge."""

from contextlib import contextmanager
from datetime import datetime, timedelta
from unittest import mock

from health import wait_settled
from operator_cli import admin_json, joiner
from server import Server, free_port
from shifted import SharedShift

PATIENCE = 1200  # a merge waits for several rounds of garbage collection, and doubles its pause after each attempt


@contextmanager
def shared_clock(directory):
    """All S3 clients of this process sign with its time."""
    clock = SharedShift(directory / "shift")
    with mock.patch("s3.datetime") as signing:
        signing.now = lambda zone: datetime.now(zone) + timedelta(seconds=clock.seconds)
        yield clock


def start_cluster(directory, clock):
    first = Server(directory / "n1", drives=2, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"])
    nodes = []
    for number in (1, 2, 3):
        node = joiner(first, directory / f"n{number}", 2) if nodes else first
        node.environment.update(clock.environment)
        node.admin_environment = clock.environment
        nodes.append(node.start())
    wait_settled(first)
    return nodes


def split(server, bucket, *key):
    return admin_json(server, "range", "split", "--bucket", bucket, *key, "--yes", "--wait=120")["group"]


def replicas(server):
    return {int(path.name) for drive in server.drives for path in drive.glob("metadata/groups/*")}
