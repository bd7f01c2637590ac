"""Edge caches with TLS, a balancer and several gateways, and the client addresses that policies see through them.
Arguments choose cases."""

import base64
import hashlib
import os

from disk_tenant import allow, succeeds
from edge import Edge, add_edge, cached, listed, served, two_machines
from edge_cache import NEW, OLD, run_sites
from nginx import make_certificate, start_shipped_nginx
from operator_cli import admin, founder, joiner
from outcome import check_equal, need, run_test, wait_until
from s3 import sign, unverified_tls
from server import ROOT, free_port

TRUSTED = "127.0.0.8"


def tls_and_balancer(site):
    make_certificate(site.directory, "DNS:localhost")
    port = free_port()
    start_shipped_nginx(site.directory, site.server, port, free_port())
    text, machines = two_machines(site, origin=f"https://localhost:{port}")
    first, second = (machine.s3(site.tenant.root, tls=unverified_tls()) for machine in machines)
    key, prefix = os.urandom(32), "x-amz-server-side-encryption-customer-"
    own_key = {prefix + "algorithm": "AES256", prefix + "key": base64.b64encode(key).decode(),
               prefix + "key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()}
    succeeds(first.put("files", "private", NEW, own_key))
    served(first.get("files", "private", own_key), NEW, None)
    served(first.get("files", "a"), OLD, "MISS")
    served(second.get("files", "a"), OLD, "HIT")
    elsewhere = site.directory / "elsewhere"
    elsewhere.mkdir()
    make_certificate(elsewhere, "DNS:localhost")
    doubting = Edge(elsewhere / "edge", text, "127.0.0.4").s3(site.tenant.root, tls=unverified_tls())
    check_equal(doubting.get("files", "a").status, 502, "an origin with an unknown certificate")


def list_users(edge, credentials):
    body = b"Action=ListUsers&Version=2010-05-08"
    headers = {"host": f"127.0.0.1:{edge.port}", "content-type": "application/x-www-form-urlencoded"}
    sign(credentials, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service="iam")
    return edge.s3(credentials).send("POST", "/", {**headers, "content-length": str(len(body))}, body).status


def client_addresses(site):
    site.set_policy(Effect="Deny", Condition={"NotIpAddress": {"aws:SourceIp": "127.0.0.1/32"}})
    trusted, other = (Edge(site.directory / name, add_edge(site.server, name, site.name, address=address), address)
                      for name, address in (("trusted", TRUSTED), ("untrusted", "127.0.0.9")))
    cached(lambda: trusted.s3(site.tenant.root).get("files", "a"), OLD)
    check_equal(other.s3(site.tenant.root).get("files", "a").status, 403, "an edge that is no trusted proxy")
    site.set_policy(Effect="Deny", Condition={"NotIpAddress": {"aws:SourceIp": "127.0.0.0/24"}})
    cached(lambda: other.s3(site.tenant.root).get("files", "a"), OLD)
    site.set_policy(Effect="Deny", Condition={"NotIpAddress": {"aws:SourceIp": "127.0.0.9/32"}})
    check_equal(other.s3(site.tenant.root).get("files", "a").status, 403, "a client outside the edge's network")
    site.tenant.api.create("disk")
    for name, network, status in (("far", "127.0.0.9/32", 403), ("near", "127.0.0.0/24", 200)):
        user = site.tenant.user(name, {**allow("*", Condition={"IpAddress": {"aws:SourceIp": network}}), "Resource": "*"})
        check_equal(other.s3(user.s3.credentials).request("GET", "/_disk/v1/disk/children").status, status, f"a disk, {name}")
        check_equal([list_users(edge, user.s3.credentials) for edge in (trusted, other)], [status, 403], f"IAM, {name}")


def cluster(site):
    first = founder(site.directory / "first", 1)
    second = joiner(first, site.directory / "second", 1, "--roles", "gateway").start()
    succeeds(first.s3().create_bucket("files"))
    succeeds(first.s3().put("files", "a", OLD))
    text = add_edge(first, "both", "default").replace("max_fails=0;", f"max_fails=0; server 127.0.0.1:{second.port};")
    s3 = Edge(site.directory / "both", text).s3(ROOT)
    for cache in ("MISS", "HIT", "HIT"):  # the gateways take turns
        served(s3.get("files", "a"), OLD, cache)
    wait_until(lambda: [listed(first, "both")[name] for name in ("hits", "misses")] == [2, 1], 60, "both have counted", step=0.5)
    admin(first, "kms", "disable", "default")
    wait_until(lambda: not any(s3.get("files", "a").ok for _ in range(2)), 30, "both know that the key is disabled")
    admin(first, "kms", "enable", "default")
    admin(first, "edge", "rm", "both")
    wait_until(lambda: all("x-gabion-edge-problem" in s3.get("files", "a").headers for _ in range(2)), 30, "both know of it")
    second.stop()
    first.stop()


CASES = (tls_and_balancer, client_addresses, cluster)

if __name__ == "__main__":
    need("/usr/sbin/nginx", "openssl")
    run_test(lambda directory: run_sites(directory, CASES, ["--trusted-proxies", f"127.0.0.1,{TRUSTED}"]))
