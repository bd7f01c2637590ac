"""The probe finds what makes a place unsafe, at set-up and later, and its alarms end with their causes."""

import os
import re
import sys

from disaster import flush
from meddler import Exchange, Meddler
from operator_cli import admin, admin_json, problems, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from replication import MIB, add_remote, drain, must, put_document, put_rules, rule, standing, versioned_bucket
from server import Server
from tiers import COLD, PATIENCE, QUICK, blocks, set_rule, shown, wait_remote

FAILED = 10
BLOCK = r"/[0-9a-f]{32}$"


def add_backup(server, target, name="main", code=0):
    (server.directory / "passphrase").write_text("a long passphrase")
    return admin(server, "backup", "add", name, target, "--passphrase-file", str(server.directory / "passphrase"), code=code)


def set_class(server, target, *options, code=0):
    return admin(server, "class", "set", COLD, "--remote", target, *options, code=code)


def check_refused(done, cause):
    check(done.returncode != 0 and cause in done.stderr, f"not refused for '{cause}': {done}")


def expire(far, bucket, prefix=""):
    expiry = f"<Rule><Status>Enabled</Status><Filter><Prefix>{prefix}</Prefix></Filter><Expiration><Days>30</Days></Expiration></Rule>"
    must(put_document(far.s3(), f"/{bucket}", "lifecycle", f"<LifecycleConfiguration>{expiry}</LifecycleConfiguration>"))


def refuse(code, condition):
    body = f"<Error><Code>{code}</Code></Error>".encode()
    return lambda exchange: exchange.respond(403, {}, body) if condition(exchange) else exchange.forward()


def doctor(server):
    return admin(server, "doctor", "--json", code=None).stdout


def expiry_rules(server, far, proxy):
    hides_rules = refuse("AccessDenied", lambda exchange: "?lifecycle" in exchange.target)
    expire(far, "vault", "dumps/")
    for proxy.rule in (Exchange.forward, hides_rules):
        check_refused(add_backup(server, "far/vault/dumps", code=None), "lifecycle rule")
        check_refused(set_class(server, "far/vault/dumps", code=None), "lifecycle rule")
    check_equal(far.s3().list("vault"), {}, "what the probes have left")
    add_backup(server, "far/vault/gabion")
    flush(server)
    for meddle in (Exchange.forward, hides_rules):
        proxy.rule = meddle
        expire(far, "vault")
        admin(server, "place", "check", code=FAILED)
        proxy.rule = Exchange.hang_up
        check_refused(admin(server, "place", "check", code=None), "was not checked")
        check("PLACE_UNSAFE" in problems(admin_json(server, "status")), "the alarm ends although the place does not answer")
        proxy.rule = meddle
        expire(far, "vault", "dumps/")
        admin(server, "place", "check")
        wait_code_gone(server, "PLACE_UNSAFE")


def archive_class(server, far, proxy):
    proxy.rule = refuse("InvalidObjectState", lambda exchange: exchange.command == "GET" and "/probe" in exchange.target)
    check_refused(set_class(server, "far/cold", code=None), "archive class")
    check_refused(add_backup(server, "far/vault", code=None), "archive class")
    proxy.rule = Exchange.forward
    set_class(server, "far/cold")
    set_rule(server.s3(), "data")
    wait_remote(server, MIB)
    proxy.rule = refuse("InvalidObjectState", lambda exchange: exchange.command == "GET" and re.search(BLOCK, exchange.target))
    admin(server, "place", "check", code=FAILED)
    wait_code(server, "TIER_FAILING")
    must(server.s3().put("data", "stays", os.urandom(MIB)))
    wait_until(lambda: shown(server)["failingObjects"], PATIENCE, "the move is refused", step=0.2)
    check_equal(len(blocks(far.s3())), 1, "the blocks in an unsafe place")
    proxy.rule = Exchange.forward
    admin(server, "place", "check")
    wait_remote(server, 2 * MIB)
    wait_code_gone(server, "TIER_FAILING")
    for key in blocks(far.s3()):
        must(far.s3().delete("cold", key))
    check(b"provider has lost" in server.s3().get("data", "one").body, "a client is not told that the block is lost")


def the_cluster_itself(server, *_):
    with Meddler(server.port) as balancer:
        add_remote(server, "self", balancer.url)
        check_refused(add_backup(server, "self/data/backup", code=None), "cluster itself")
        check_refused(set_class(server, "self/data", code=None), "cluster itself")
        for buckets in ((), ("--bucket", "data")):
            check_refused(admin(server, "import", "start", "self", "--tenant", "default", *buckets, code=None), "cluster itself")
        check("cluster itself" in add_remote(server, "loop", balancer.url, "--tenant", "default").stderr, "no warning")


def overlaps(server, far, _):
    """`alias` and `tenant` are the server of `far` at another address."""
    add_remote(server, "alias", far.endpoint)
    add_remote(server, "tenant", far.endpoint, "--tenant", "default")
    add_backup(server, "far/vault/main")
    flush(server)
    check_refused(add_backup(server, "alias/vault/main/inner", "inner", None), "backup/main")
    check_refused(set_class(server, "alias/vault/main", code=None), "backup/main")
    check_refused(admin(server, "import", "start", "alias", "--tenant", "default", code=None), "backup/main")
    set_class(server, "alias/cold")
    check("BACKUP_BESIDE_CLASS" in doctor(server), "the doctor accepts a backup on the server of a class")
    add_backup(server, str(server.directory / "local"), "local")
    check("BACKUP_BESIDE_CLASS" not in doctor(server), "the doctor overlooks the other backup")

    versioned_bucket(server.s3(), "photos")
    must(server.s3().put("photos", "main/format", b"a tenant's object"))
    for bucket, owner in (("cold", f"class/{COLD}"), ("vault", "backup/main")):
        must(put_rules(server.s3(), "photos", rule(f"tenant:{bucket}")))
        wait_until(lambda owner=owner: owner in standing(server, "photos").get("problem", ""), 60, "replication waits", step=0.2)
        check(b"tenant" not in far.s3().get(bucket, "main/format").body, f"a tenant has written into {owner}")
    wait_code(server, "PLACE_UNSAFE")
    with Server(server.directory / "elsewhere", 1) as elsewhere:
        versioned_bucket(elsewhere.s3(), "vault")
        expire(elsewhere, "vault", "old/")
        add_remote(server, "tenant", elsewhere.endpoint, verb="set")
        drain(server, "photos")
        admin(server, "place", "check")
        wait_code_gone(server, "PLACE_UNSAFE")
        check("lifecycle rule" in doctor(server), "the doctor overlooks that replicas expire")
        check_refused(add_backup(server, "tenant/vault/second", "second", None), "replication/tenant")


def opaque_etags(server, _, proxy):
    def encrypt(exchange):
        status, headers, body = exchange.fetch()
        headers = {name: value[:-1] + '-kms"' if name.lower() == "etag" else value for name, value in headers.items()}
        exchange.respond(status, headers, re.sub(rb'(&quot;|&#34;|")</ETag>', rb"-kms\1</ETag>", body))

    proxy.rule = encrypt
    check("downloaded" not in set_class(server, "far/cold").stderr, "the remote's check of Content-MD5 is overlooked")
    for number in range(19):
        must(server.s3().put("data", str(number), os.urandom(MIB)))
    set_rule(server.s3(), "data")
    wait_remote(server, 20 * MIB)
    admin(server, "class", "verify", COLD, "--read", "0%")
    admin(server, "scrub", "start", "--wait")
    asked = [request.split()[0] for request in proxy.requests if re.search(BLOCK, request)]
    check(asked.count("GET") < 5 and asked.count("HEAD") < 30, f"requests for 20 blocks: {sorted(asked)}")


def refused_pack(server, _, proxy):
    """The next verification asks only for that pack, and does not end the alarm."""

    def verification():
        return admin_json(server, "backup", "status", "main")["verify"]

    server.arguments = []  # short days would start a drill
    server.restart()
    add_backup(server, "far/vault")
    flush(server)
    proxy.rule = refuse("AccessDenied", lambda exchange: exchange.command == "GET" and "/packs/" in exchange.target)
    admin(server, "backup", "verify", "main", "--read", "100%", code=FAILED)
    failed = verification()
    proxy.requests.clear()
    wait_until(lambda: verification() != failed, PATIENCE, "the verification is tried again", step=1)
    check("BACKUP_CHECK_FAILED" in problems(admin_json(server, "status")), "a weaker check has ended the alarm")
    check_equal([request for request in proxy.requests if "/tables/" in request], [], "the downloads of the catalogue")
    proxy.rule = Exchange.forward
    admin(server, "backup", "verify", "main")
    wait_code_gone(server, "BACKUP_CHECK_FAILED")


SCENARIOS = (expiry_rules, archive_class, the_cluster_itself, overlaps, opaque_etags, refused_pack)


def body(directory):
    by_name = {scenario.__name__: scenario for scenario in SCENARIOS}
    for name in sys.argv[1:] or by_name:
        say(name)
        with Server(directory / name / "far", 1) as far, Meddler(far.port) as proxy, Server(directory / name, 1, QUICK) as server:
            for bucket in ("cold", "vault"):
                must(far.s3().create_bucket(bucket))
            must(server.s3().create_bucket("data"))
            must(server.s3().put("data", "one", os.urandom(MIB)))
            add_remote(server, "far", proxy.url)
            by_name[name](server, far, proxy)


run_test(body)
