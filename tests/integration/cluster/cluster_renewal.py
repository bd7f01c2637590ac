"""The authority of a cluster is replaced while it serves: the change waits for a node that is away and goes on with it, every
request succeeds, all nodes have certificates of the new authority afterwards, know each other after a restart, let others join.
And years pass: nodes renew their certificates before these expire."""

import os
import socket
import ssl
import subprocess
import threading
from pathlib import Path

from cluster import Cluster
from outcome import check, check_equal, need, run_test, say, wait_until
from payload import stream


def authority_of(cluster, name):
    """The key that signed the certificate which the node shows to other nodes."""
    host, _, port = cluster.nodes[name]["cluster_address"].rpartition(":")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection((host, int(port)), 5) as plain, context.wrap_socket(plain) as secure:
        shown = secure.getpeercert(binary_form=True)
    return subprocess.run(["openssl", "x509", "-inform", "DER", "-noout", "-ext", "authorityKeyIdentifier"], input=shown,
                          check=True, capture_output=True).stdout


class Requests:
    """Writes and reads without a pause; the first that fails ends it."""

    def __init__(self, client):
        self.client, self.count, self.failure, self.ending = client, 0, None, threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.ending.is_set() and self.failure is None:
            data = stream(self.count, 50_000)
            put, got = self.client.put("data", f"k{self.count}", data), self.client.get("data", f"k{self.count}")
            if not put.ok or got.body != data:
                self.failure = f"request {self.count}: {put}, {got.status}"
            self.count += 1

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, kind, value, trace):
        self.ending.set()
        self.thread.join()


def changing(cluster):
    return cluster.admin_json("cluster", "status")["authority"]["changing"]


def let_time_pass(cluster):
    """With certificates that are good for a year, the second restart fails unless they were renewed after the first."""
    library = Path(os.environ.get("GABION_TOOLS", "")) / "libclockshift.so"
    for days in (260, 500):
        cluster.kill(*cluster.nodes, signal="TERM")
        cluster.start(*cluster.nodes, environment=[f"LD_PRELOAD={library}", f"CLOCK_SHIFT={days * 86400}"])
        cluster.wait_up()
        say(f"after {days} days the nodes know each other")


def body(directory):
    with Cluster(directory / "cluster", nodes=3) as cluster:
        check(cluster.s3().create_bucket("data").ok, "a bucket")
        old = authority_of(cluster, "n1")
        away = next(name for name in cluster.nodes if name != cluster.leader())
        asked = next(name for name in cluster.nodes if name != away)
        cluster.kill(away)
        cluster.admin("cluster", "rotate-authority", via=asked)
        cluster.admin("cluster", "rotate-authority", via=asked, code=6)
        waited_for = cluster.number_of(away)
        wait_until(lambda: cluster.admin_json("cluster", "status", via=asked)["authority"]["waitsFor"] == [waited_for], 30,
                   "the change waits for the node that is away", step=0.3)
        check_equal(authority_of(cluster, asked), old, "who signed the certificates while a node is away")
        with Requests(cluster.s3(asked)) as requests:
            cluster.start(away)
            wait_until(lambda: not changing(cluster), 60, "the authority is replaced", step=0.3)
            new = authority_of(cluster, "n1")
            check(new != old, "the certificates are of the old authority still")
            for name in cluster.nodes:
                check_equal(authority_of(cluster, name), new, f"who signed the certificate of {name}")
        check(requests.failure is None and requests.count > 0, f"{requests.count} requests: {requests.failure}")
        cluster.admin("cluster", "rotate-authority", "--wait=60")
        check(authority_of(cluster, "n2") != new, "a second change did nothing")
        cluster.kill(*cluster.nodes)
        cluster.start(*cluster.nodes)
        cluster.wait_up()
        cluster.add()
        cluster.wait_up()
        check_equal(cluster.s3().get("data", "k0").body, stream(0, 50_000), "an object from before")
        let_time_pass(cluster)
    say("the authority was replaced twice")


if __name__ == "__main__":
    need("openssl")
    run_test(body)
