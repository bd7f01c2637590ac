"""A cluster of the previous release is upgraded one node at a time under load, goes back, is upgraded again and finished. No
acknowledged write is lost, and clients see only retriable errors. Afterwards the old binary is refused and damages nothing."""

import json
import time
import urllib.parse
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from cluster import Cluster, ClusterLoad, check_cluster, filled
from disk_api import DiskApi
from drive_set import REFUSED
from health import wait_settled
from load import KIB, MIB
from outcome import check, check_equal, run_test, say, wait_until
from ranges import split
from released import LEVEL, released_program
from s3 import Unknown
from server import binary
from swift_api import Account, send, signature

BUCKET = "data"
SIZES = (300, 20 * KIB, 200 * KIB, MIB)
SECONDS = 120


class Shares:
    """Files that anonymous visitors read. Each program must honour what the other has stored."""

    def __init__(self, cluster):
        self.cluster, self.targets = cluster, {}

    def gateway(self, name):
        return SimpleNamespace(endpoint=self.cluster.nodes[name]["endpoint"])

    def add(self, name):
        """A disk with a share link, and a container with a TempURL."""
        disk = DiskApi(self.cluster.s3("n1")).create(f"disk-{name}")
        disk.put("folder/file", name.encode())
        disk.delete("folder/")
        disk.put("folder/file", name.encode())
        link = disk.must("POST", "links", {"path": "folder/file", "access": "download"})
        self.targets[f"{urllib.parse.urlsplit(link['url']).path}/content"] = name
        account, expires = Account.of(self.gateway("n1"), self.cluster.credentials()), int(time.time()) + 86400
        account.must("PUT", name, {"X-Container-Meta-Temp-URL-Key": name})
        account.must("PUT", f"{name}/file", body=name.encode())
        path = f"{account.path}/{name}/file"
        self.targets[f"{path}?temp_url_sig={signature(name, 'GET', expires, path)}&temp_url_expires={expires}"] = name

    def check(self, when):
        """A gateway may need a moment to learn of a new key or leader."""
        for gateway in map(self.gateway, self.cluster.nodes):
            for target, name in self.targets.items():
                what = f"{when}: {gateway.endpoint}{target} is readable"
                wait_until(lambda: send(gateway, "GET", target).body == name.encode(), 30, what, step=0.2)


class Upgrade:
    def __init__(self, cluster, ledger):
        self.cluster, self.ledger = cluster, ledger
        self.shares = Shares(cluster)
        self.loads = 0

    def status(self, via=None):
        return self.cluster.admin_json("upgrade", "status", via=via)

    def progress(self):
        wanted = self.ledger.acks + 15
        wait_until(lambda: self.ledger.acks >= wanted, SECONDS, "writes are acknowledged")

    def replace(self, name, program):
        self.cluster.kill(name, signal="TERM")
        self.progress()
        self.cluster.tool("start", name, "--binary", program)
        self.cluster.wait_up(seconds=SECONDS)
        self.progress()

    def lead(self, name):
        def leads():
            self.cluster.admin("raft", "transfer", "--to", self.cluster.number_of(name), code=None)
            return self.cluster.leader() == name

        wait_until(leads, SECONDS, f"{name} leads", step=0.3)

    def under_load(self, what, action):
        """The load fails on a wrong answer and on any 4xx. Afterwards every key is read back."""
        self.loads += 1
        load = ClusterLoad(self.cluster, self.ledger, BUCKET, rest=0.02, workers=3, sizes=SIZES, multipart=True, seed=self.loads)
        load.start()
        action()
        load.stop()
        self.ledger.quiesce()
        check_cluster(self.cluster, self.ledger, what)
        self.shares.add(f"after-{self.loads}")
        self.shares.check(what)

    def check_finish_refused(self, old):
        """The leader runs the new binary, and the node `old` does not."""
        name = self.cluster.number_of(old)
        wait_until(lambda: all(node["up"] for node in self.status("n1")["nodes"]), SECONDS, "all nodes are up", step=0.2)
        status = self.status("n1")
        check_equal((status["level"], status["canFinish"]), (LEVEL, False), f"level and canFinish while {old} is old")
        check_equal([node["levelMax"] for node in status["nodes"] if node["name"] == name], [LEVEL], f"levelMax of {old}")
        refusal = self.cluster.admin("upgrade", "finish", "--yes", via="n1", code=REFUSED)
        check(name in refusal.stderr, f"the refusal must name {name}: {refusal.stderr}")
        self.cluster.admin("upgrade", "finish", "--yes", via=old, code=REFUSED)

    def check_doctor(self, via):
        def surveys_all():
            report = self.cluster.admin("doctor", via=via, code=None).stdout
            return report and "NODE_SILENT" not in report

        wait_until(surveys_all, SECONDS, f"doctor through {via} checks old and new nodes", step=0.5)

    def upgrade_all(self):
        """Each binary leads the other for a while. The last node holds no metadata, but must still block `finish`."""
        self.replace("n1", binary())
        self.lead("n2")
        self.progress()
        self.shares.add(f"mixed-{self.loads}")
        self.shares.check("a new gateway with an old leader")
        for via in ("n1", "n2"):
            self.check_doctor(via)
        self.lead("n1")
        self.check_finish_refused("n2")
        self.replace("n2", binary())
        self.replace("n3", binary())
        self.lead("n1")
        self.check_finish_refused("n4")
        self.check_doctor("n2")
        self.replace("n4", binary())

    def finish(self):
        wait_until(lambda: self.status()["canFinish"], SECONDS, "the upgrade can be finished", step=0.2)
        check_equal(self.status()["level"], LEVEL, "the level before upgrade finish")
        self.cluster.admin("upgrade", "finish", "--yes")
        check(self.cluster.admin_json("range", "ls")["policy"]["automatic"], "the upgrade has turned automatic splits off")
        status = self.status()
        check(status["level"] == status["newestLevel"] > LEVEL, f"the level after upgrade finish: {status}")
        self.progress()

    def check_old_refused(self, name, old):
        """The old binary exits, or its peers reject it. It serves nothing."""
        cluster = self.cluster
        cluster.kill(name, signal="TERM")
        log = Path(cluster.nodes[name]["log"])
        known = log.stat().st_size
        cluster.tool("start", name, "--binary", old, "--no-wait")

        def running():
            return next(node["running"] for node in json.loads(cluster.tool("status").stdout)["nodes"] if node["name"] == name)

        def refused():
            return not running() or b"speaks version" in log.read_bytes()[known:]

        wait_until(refused, SECONDS, f"the old binary is refused on {name}", step=0.2)
        try:
            check_equal(cluster.s3(name).get(BUCKET, "seed/300-0").status, 503, f"a GET from the old binary on {name}")
        except Unknown:
            say(f"the old binary does not answer on {name}: {cluster.log_tail(name, 1)}")
        cluster.tool("kill", name, "--signal", "TERM", code=None)  # it may exit by itself at any moment
        cluster.tool("start", name, "--binary", binary())
        cluster.wait_up(seconds=SECONDS)


def body(directory):
    old = released_program("gabion")
    cluster = Cluster(directory / "cluster", nodes=4)
    with mock.patch.dict("os.environ", GABION=old):
        cluster.up()
        ledger = filled(cluster, directory, BUCKET, SIZES, count=2)
        split(cluster, BUCKET, "w1/")
    upgrade = Upgrade(cluster, ledger)

    def go_back():
        split(cluster, BUCKET, "w2/")  # a group that the new binary creates must open with the old one
        for name in cluster.nodes:
            upgrade.replace(name, old)

    upgrade.under_load("upgraded", upgrade.upgrade_all)
    upgrade.under_load("back on the release", go_back)
    upgrade.under_load("upgraded again", upgrade.upgrade_all)
    upgrade.under_load("finished", upgrade.finish)
    for name in ("n3", "n4"):  # with and without metadata
        upgrade.check_old_refused(name, old)
    check_equal({drive["state"] for drive in cluster.drives()}, {"up"}, "the states of the drives")
    wait_settled(cluster, healthy=False)
    # Without n1, both the metadata and the shards of those two nodes are needed.
    upgrade.lead("n3")
    cluster.kill("n1", signal="TERM")
    check_cluster(cluster, ledger, "after the old binary was started again", names=["n2", "n3", "n4"])
    cluster.down()


if __name__ == "__main__":
    run_test(body)
