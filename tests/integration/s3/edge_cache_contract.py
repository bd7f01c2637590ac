"""The object contract holds through an edge cache. Hits are audited and metered, and copies of destroyed objects expire.
Arguments choose cases."""

import copy
import json
import os

import object_contract
from disk_tenant import succeeds
from edge import Edge, add_edge, cached, served
from edge_cache import OLD, run_sites
from operator_cli import admin, admin_json
from outcome import check, check_equal, need, run_test, wait_until
from protocols import PROTOCOLS, WebDavProtocol
from server import free_port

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


CASES = (contract, records, destruction)

if __name__ == "__main__":
    need("/usr/sbin/nginx")
    run_test(lambda directory: run_sites(directory, CASES, ["--trusted-proxies", "127.0.0.1"]))
