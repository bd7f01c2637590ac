"""The leaders of the groups share garbage collection. They respect copies, splits and the readers of other nodes, and a group
without a quorum postpones only what it may share."""

import http.client
import os

from health import wait_settled
from operator_cli import admin, admin_json, joiner, wait_code
from outcome import check, check_equal, run_test, say, wait_until
from server import ROOT, Server, free_port
from shifted import SharedShift, ShiftedClient
from trio import start_together

BUCKET = "data"
BODY = os.urandom(20_000)
LARGE = os.urandom(1 << 20) * 48  # more than a stalled download buffers
GROUPS = "abcd"  # the first letter of a key selects group 0 to 3


class Site:
    """Two complete nodes, and two that have only metadata. Group 1 needs one of the latter."""

    def __init__(self, directory):
        self.clock = SharedShift(directory / "shift")
        self.nodes = []
        self.first = self.add(Server(directory / "n1", drives=2, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"]))
        self.add(joiner(self.first, directory / "n2", 2))
        self.add(joiner(self.first, directory / "n3", 2, "--roles", "metadata"))
        wait_until(lambda: len(self.ranges()[0]["members"]) == 3, 90, "group 0 has three members", step=0.3)
        admin(self.first, "range", "auto", "off")
        check(self.s3().create_bucket(BUCKET).ok, "cannot create the bucket")
        self.put("d-old")
        for key in GROUPS[1:]:
            admin(self.first, "range", "split", "--bucket", BUCKET, "--key", key, "--yes", "--wait")
        self.add(joiner(self.first, directory / "n4", 2, "--roles", "metadata"))
        wait_settled(self.first, lambda status: status["nodesUp"] == 4)
        admin(self.first, "range", "move", "1", "--from", "n1", "--to", "n4", "--wait")

    def add(self, node):
        node.environment.update(self.clock.environment, GABION_GC_GRACE="1")
        node.admin_environment = self.clock.environment
        self.nodes.append(node)
        return node.start()

    def ranges(self):
        return admin_json(self.first, "range", "ls")["items"]

    def s3(self):
        return ShiftedClient("127.0.0.1", self.first.port, ROOT, self.clock.seconds)

    def put(self, key, body=BODY):
        check(self.s3().put(BUCKET, key, body).ok, f"cannot store {key}")

    def delete(self, *keys):
        """Also lets the grace period of shared contents pass."""
        for key in keys:
            check(self.s3().delete(BUCKET, key).ok, f"cannot delete {key}")
        self.clock.set(self.clock.seconds + 3600)

    def total(self, name):
        return sum(node.metric_sum(f"gabion_gc_{name}") for node in self.nodes if node.running())

    def wait_for(self, erased, queued, what):
        say(what)
        wait_until(lambda: (self.total("entries_total"), self.total("backlog_entries")) == (erased, queued), 120, what, step=0.3)


def check_division(site):
    wait_until(lambda: len({item["leader"] for item in site.ranges()}) > 2, 120, "the leaders have spread", step=0.5)
    for key in GROUPS:
        site.put(key)
    site.delete(*GROUPS)
    site.wait_for(len(GROUPS), 0, "one object of each group is erased")
    counts = [node.metric_sum("gabion_gc_entries_total") for node in site.nodes]
    check(max(counts) < len(GROUPS), f"one node collected everything: {counts}")


def check_reader(site):
    leaders = [item["leader"] for item in site.ranges()]
    key = next(key for key, leader in zip(GROUPS, leaders) if leader not in (leaders[0], "n1"))
    site.put(key, LARGE)
    reader = http.client.HTTPConnection("127.0.0.1", site.first.port, timeout=120)
    target, headers = site.s3().head_of("GET", f"/{BUCKET}/{key}")
    reader.request("GET", target, headers=headers)
    download = reader.getresponse()
    erased, postponed = site.total("entries_total"), site.total("postponed_total")
    site.delete(key)
    wait_until(lambda: site.total("postponed_total") > postponed, 60, "collection waits for the reader", step=0.2)
    check(download.read() == LARGE, "the download of the deleted object is damaged")
    site.wait_for(erased + 1, 0, "the object is erased after the download")


def check_lost_quorum(site):
    for key in ("c-alone", "c-copied"):
        site.put(key)
    check(site.s3().copy(BUCKET, "b-copy", BUCKET, "c-copied").ok, "cannot copy between groups")
    for node in site.nodes[2:]:
        node.kill()
    wait_code(site.first, "GROUP_WITHOUT_LEADER")
    erased = site.total("entries_total")
    site.delete("c-copied", "c-alone")
    site.wait_for(erased + 1, 1, "only the copied object waits for group 1")
    wait_until(lambda: any("metadata group 1: " in node.log_path.read_text() for node in site.nodes), 60, "the log names group 1")
    start_together(*site.nodes[2:])
    site.wait_for(erased + 1, 0, "its blocks are left to the copy")
    for key in ("b-copy", "d-old"):
        check_equal(site.s3().get(BUCKET, key).body, BODY, key)
    site.delete("b-copy", "d-old")
    site.wait_for(erased + 3, 0, "the last holders erase")


def main(directory):
    site = Site(directory)
    check_division(site)
    check_reader(site)
    check_lost_quorum(site)


if __name__ == "__main__":
    run_test(main)
