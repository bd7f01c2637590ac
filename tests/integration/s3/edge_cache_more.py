"""The slower cases of edge caches: the object contract, TLS, proxies, a cluster, expiry, and damaged machines."""

import base64
import copy
import hashlib
import json
import os
import shutil
import signal
import subprocess

import object_contract
from disk_tenant import allow, succeeds
from edge import Edge, add_edge, cached, listed, served
from edge_cache import NEW, OLD, run_sites
from link_visitor import new_link
from nginx import make_certificate, start_shipped_nginx
from operator_cli import admin, admin_json, founder, joiner
from outcome import at_end, can_mount, check, check_equal, leave_out, need, run_test, wait_until
from protocols import PROTOCOLS, WebDavProtocol
from s3 import Unknown, sign, unverified_tls
from server import ROOT, free_port

TRUSTED = "127.0.0.8"
# nginx closes a connection unannounced if the origin refuses a request before its body has arrived. These clients do not retry.
ONE_REQUEST = "keepalive_timeout 0;"


def contract(site):
    """A miss is two requests, so records() takes the place of the cases that count them."""
    cases = [case for case in object_contract.CASES if case not in (object_contract.audit_record, object_contract.meter)]
    for protocol in (each for each in PROTOCOLS if each is not WebDavProtocol):  # which refuses a proxy without TLS
        for run in cases:

            class Through(protocol):
                def __init__(self, server, tenant, credentials):
                    self.edge = Edge(site.directory / str(free_port()), add_edge(server, os.urandom(4).hex(), tenant),
                                     more=ONE_REQUEST)
                    front = copy.copy(server)
                    front.port = self.edge.port
                    super().__init__(front, tenant, credentials)

            case = object_contract.Case(site.server, Through, run.__name__)
            succeeds(case.api.get(object_contract.BUCKET, "old"))
            check(case.api.edge.files() or protocol.name != "s3", "the cache is cold")
            run(case)
            case.api.edge.kill()


def records(site):
    request_id = cached(site.get, OLD).headers["x-amz-request-id"]

    def audited():
        lines = admin(site.server, "audit", "export", "--tenant", site.name).stdout.splitlines()
        return [json.loads(line) for line in lines if request_id in line]

    def metered():
        items = admin_json(site.server, "usage", site.name, "--bucket", "files")["items"]
        return items and (items[0]["reads"], items[0]["bytesOut"]) == (3, len(OLD))

    (record,) = wait_until(audited, 60, "the hit is audited", step=0.3)
    check_equal((record["status"], record["key"], record.get("bytesOut", 0)), (200, "a", 0), "the record of a hit")
    wait_until(metered, 60, "three requests and one body are metered", step=0.3)


def destruction(site):
    edge = site.add("brief", "--keep", "3s", "--bucket", "files")
    succeeds(site.origin.create_bucket("other"))
    site.register("other", "--bucket", "other")
    add_edge(site.server, "foreign", "default")
    admin(site.server, "edge", "rm", site.name)
    s3 = edge.s3(site.tenant.root)
    served(s3.get("files", "a"), OLD, "MISS")
    done = admin(site.server, "destroy", "object", "files", "a", "--confirm", "a", "--tenant", site.name)
    edges = [(each["name"], each["keepSeconds"], "removed" in each) for each in json.loads(done.stdout)["edges"]]
    check_equal(edges, [("brief", 3, False), (site.name, 7 * 86400, True)], "the edges of the receipt")
    check("edge cache brief" in done.stderr, f"the operator reads {done.stderr}")
    wait_until(lambda: s3.get("files", "a").status == 404 and not edge.files(), 90, "the copy expires despite requests", step=0.3)
    receipt = json.loads(admin(site.server, "kms", "destroy", site.name, "--confirm", site.name).stdout)
    check_equal([each["name"] for each in receipt["edges"]], ["brief", "other", site.name], "the edges of a destroyed key")


def two_machines(site, *more, origin):
    addresses, port = ["127.0.0.2", "127.0.0.3"], free_port()
    peers = ",".join(f"{address}:{port}" for address in addresses)
    text = add_edge(site.server, f"{site.name}-pair", site.name, "--peer", peers, *more, origin=origin, address="127.0.0.2/31")
    return text, [Edge(site.directory / address, text, address) for address in addresses]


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


def frozen_peer(site):
    _, machines = two_machines(site, origin=site.server.endpoint)
    served(machines[0].s3(site.tenant.root).get("files", "a"), OLD, "MISS")
    other, holder = sorted(machines, key=lambda machine: len(machine.files()))
    disk = site.tenant.api.create("disk")
    for name in "abcdefgh":  # most likely, the other machine fetches one of them
        succeeds(disk.s3.put("disk", name, NEW))
        served(new_link(other, disk, name, max_downloads=1).get("content"), NEW, "MISS")
    holder.signal(signal.SIGSTOP)
    served(other.s3(site.tenant.root).get("files", "a"), OLD, "MISS")


def fails(download):
    try:
        return not download().ok
    except Unknown:
        return True


def damaged_cache(site):
    cached(site.get, OLD)
    site.edge.kill()
    site.edge.start()
    site.s3.close()
    served(site.get(), OLD, "HIT")
    os.truncate(site.edge.files()[0], 100_000)
    check(fails(lambda: site.get({"connection": "close"})), "a copy that was cut short")
    for folder in site.edge.cache.iterdir():
        shutil.rmtree(folder)
    cached(site.get, OLD)


def full_drive(site):
    if not can_mount(site.directory):
        return leave_out("mounts", "an edge with a full drive")
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", site.edge.cache], check=True)
    at_end.append(lambda: subprocess.run(["umount", "-l", site.edge.cache], check=True))
    check(fails(site.get), "a download that the drive has no room for")
    subprocess.run(["mount", "-o", "remount,size=1g", site.edge.cache], check=True)
    site.s3.close()
    return cached(site.get, OLD)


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


CASES = [contract, records, destruction, tls_and_balancer, client_addresses, frozen_peer, damaged_cache, full_drive, cluster]

if __name__ == "__main__":
    need("/usr/sbin/nginx", "openssl")
    run_test(lambda directory: run_sites(directory, CASES, ["--trusted-proxies", f"127.0.0.1,{TRUSTED}"]))
