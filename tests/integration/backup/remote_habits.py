"""Remotes as providers and proxies have them: the bucket in the host name, a proxy's own 404, blocks that come back, changed ETags,
and a server that names versions without keeping them. The providers are mocks. Arguments choose cases."""

import os
import re
import sys

import tiers
from backups import check_saved
from disaster import Repository, flush
from meddler import Exchange, Meddler
from operator_cli import admin, admin_json, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from providers import NOT_IMPLEMENTED, as_rule, error, key_of, rejects_parameters, sign_again
from replication import MIB, add_remote, drain, must, put_rules, rule, versioned_bucket
from server import Server, pause

OBJECTS = {f"k{number}": os.urandom(MIB) for number in range(4)}


def bucket_in_host(server, far, proxy):
    def serve(exchange):
        if exchange.headers["host"].startswith("oss.") and exchange.target != "/":
            exchange.respond(*refusal)
        else:
            exchange.forward()

    proxy.rule, port = serve, proxy.server_address[1]
    must(server.s3().create_bucket("docs"))
    must(server.s3().put("docs", "a", b"text"))
    passphrase = ("--passphrase-file", str(Repository(server.directory).passphrase))
    ways = (("oss", "SecondLevelDomainForbidden"), ("oss", "PathStyleDomainForbidden"), ("{bucket}.oss", "AccessDenied"))
    for number, (host, code) in enumerate(ways):
        refusal = error(403, code)
        add_remote(server, f"r{number}", f"http://{host}.localhost:{port}")  # libcurl resolves *.localhost to loopback
        admin(server, "backup", "add", "main", f"r{number}/cold/{number}", *passphrase)
        flush(server)
        check_saved(server, "docs", f"with {code}")
        admin(server, "backup", "rm", "main", "--yes")
    refused = admin(server, "backup", "add", "main", "r2/other@host", *passphrase, code=None)
    check("part of the host name" in refused.stderr, f"a bucket that would change the host: {refused}")
    check(far.s3().list("cold"), "nothing has arrived")


def own_domain(server, far, proxy):
    def serve(exchange):
        if not exchange.headers["host"].startswith("backup.firm."):
            exchange.respond(*error(400, "PublicEndpointForbidden"))
            return
        exchange.target = "/cold" + exchange.target
        sign_again(exchange)
        exchange.forward()

    proxy.rule, host = serve, f"backup.firm.localhost:{proxy.server_address[1]}"
    must(server.s3().create_bucket("docs"))
    must(server.s3().put("docs", "a", b"text"))
    check("domain of your own" in add_remote(server, "oss", proxy.url, code=None).stderr, "the public endpoint has no remedy")
    check("does not stand for" in add_remote(server, "oss", f"http://warm={host}", code=None).stderr, "a wrong name is taken")
    add_remote(server, "oss", f"http://{host}", "--bucket", "cold")
    check_equal(admin_json(server, "remote", "ls")["items"][0]["url"], f"http://cold={host}", "the remote's URL")
    passphrase = ("--passphrase-file", str(Repository(server.directory).passphrase))
    refused = admin(server, "backup", "add", "main", "oss/warm/site", *passphrase, code=None)
    check("stands for the bucket cold" in refused.stderr, f"another bucket: {refused}")
    admin(server, "backup", "add", "main", "oss/cold/site", *passphrase)
    flush(server)
    check_saved(server, "docs", "behind the bucket's own domain")
    check_equal({key.partition("/")[0] for key in far.s3().list("cold")}, {"site"}, "the folders in the bucket")
    add_remote(server, "unchecked", f"http://{host}", "--no-check")
    advice = admin(server, "remote", "check", "unchecked", code=None).stderr.partition("run: gabion admin ")[2]
    admin(server, *advice.split())
    admin(server, "remote", "check", "unchecked")


def moved_objects(server, proxy):
    tiers.define(server, proxy.url)
    must(server.s3().create_bucket("logs"))
    for key, content in OBJECTS.items():
        must(server.s3().put("logs", key, content))
    tiers.set_rule(server.s3(), "logs")
    tiers.wait_remote(server, len(OBJECTS) * MIB)


def is_block(exchange):
    return re.search(r"/[0-9a-f]{32}$", key_of(exchange))


def proxy_404(server, _far, proxy):
    moved_objects(server, proxy)
    proxy.rule = lambda exchange: exchange.respond(404, {"content-type": "text/plain"}, b"404 page not found\n")
    check_equal(server.s3(timeout=60).get("logs", "k0").status, 503, "a read while the proxy has no server")
    proxy.rule = Exchange.forward
    tiers.check_reads(server.s3(), "logs", OBJECTS)
    check("k0" not in admin(server, "repair", "lost").stdout, "an intact object is listed as lost")


def blocks_return(server, _far, proxy):
    moved_objects(server, proxy)
    proxy.rule = lambda exchange: exchange.respond(*error(404, "NoSuchKey")) if is_block(exchange) else exchange.forward()
    check(not server.s3().get("logs", "k0").ok, "a missing block was read")
    wait_code(server, "OBJECTS_LOST")
    pause(3)
    proxy.rule = Exchange.forward
    wait_code_gone(server, "OBJECTS_LOST")


def new_etags(server, _far, proxy):
    def serve(exchange):
        status, headers, content = exchange.fetch()
        if is_block(exchange) and exchange.command == "GET":
            reads.append(exchange.target)
        elif not key_of(exchange):
            content = re.sub(rb"(<ETag>(?:&quot;|\"))", rb"\1new", content)
        changed = {name: '"new' + value[1:] for name, value in headers.items() if name.lower() == "etag" and is_block(exchange)}
        exchange.respond(status, headers | changed, content)

    moved_objects(server, proxy)
    proxy.rule, reads, counts = serve, [], []
    for _ in range(2):
        admin(server, "class", "verify", tiers.COLD, "--read", "0%")
        counts.append(len(set(reads)))
        reads.clear()
    check_equal(counts, [len(OBJECTS), 0], "the blocks that two checks have read")


def names_versions(server, far, proxy):
    def as_garage(exchange):
        exchange.target = re.sub(r"\?versionId=\w+$", "", exchange.target)
        sign_again(exchange)
        status, headers, content = exchange.fetch()
        return status, headers | ({"x-amz-version-id": os.urandom(32).hex()} if exchange.command == "PUT" else {}), content

    proxy.rule = as_rule(rejects_parameters(NOT_IMPLEMENTED, "versions"), as_garage)
    add_remote(server, "garage", proxy.url, "--tenant", "default")
    s3 = server.s3()
    versioned_bucket(s3, "docs")
    must(put_rules(s3, "docs", rule("garage:cold")))
    for number in range(3):
        must(s3.put("docs", f"lock{number}", b"x"))
        drain(server, "docs")
        must(s3.delete("docs", f"lock{number}"))
        drain(server, "docs")
    wait_until(lambda: any("versionId" in request for request in proxy.requests), 90, "the target is checked", step=0.3)
    pause(2)
    check_equal((list(far.s3().list("cold")), "lock" in admin(server, "replication", "failed").stdout), ([], False), "the replica")


def body(directory):
    for case in (bucket_in_host, own_domain, proxy_404, blocks_return, new_etags, names_versions):
        if case.__name__ in sys.argv or len(sys.argv) == 1:
            say(case.__name__)
            far = Server(directory / case.__name__ / "far", drives=1, arguments=["--domain", "oss.localhost"])
            with far, Meddler(far.port) as proxy, Server(directory / case.__name__ / "near", 1, tiers.QUICK) as server:
                must(far.s3().create_bucket("cold"))
                case(server, far, proxy)


if __name__ == "__main__":
    run_test(body)
