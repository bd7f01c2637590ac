"""The life of a remote class, with a second Gabion as its remote: moves, reads, restores, damage, recall and removal."""

import os

from meddler import Meddler
from operator_cli import admin, admin_json, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, wait_until
from replication import MIB, histories, must, versioned_bucket
from server import Server
from tiers import COLD, PATIENCE, QUICK, blocks, check_reads, define, restore, retire, set_rule, shown, wait_remote


def refusals(server):
    for words, code, text in (
        (["STANDARD", "--remote", "far/cold"], 2, "cannot be a remote class"),
        (["GLACIER_IR", "--remote", "far"], 2, "REMOTE/BUCKET"),
        (["GLACIER_IR", "--remote", "far/absent"], 6, "NoSuchBucket"),
        (["GLACIER_IR", "--remote", "far/cold", "--remote-class", "GLACIER"], 2, "readable at once"),
        ([COLD, "--remote", "far/cold/elsewhere"], 5, "class recall"),
    ):
        said = admin(server, "class", "set", *words, code=code).stderr
        check(text in said, said)
    check("storage class" in admin(server, "remote", "rm", "far", code=6).stderr, "the use of the remote is not named")
    admin(server, "remote", "set", "far", "--tenant", "default", code=5)
    check_equal(server.s3().put("data", "x", b"x", {"x-amz-storage-class": COLD}).error_code(), "InvalidStorageClass", "a PUT")


def move(server, far):
    s3 = server.s3()
    contents = {"old/large": os.urandom(9 * MIB), "old/text": b"a secret line\n" * 20_000}
    for key, content in contents.items():
        must(s3.put("data", key, content))
    must(s3.copy("data", "kept", "data", "old/text"))
    set_rule(s3, "data", "old/")
    wait_remote(server, 9 * MIB)
    check_equal(restore(s3, "data", "kept").error_code(), "InvalidObjectState", "a restore of a STANDARD object")
    must(s3.delete("data", "kept"))
    size = sum(map(len, contents.values()))
    wait_remote(server, size)
    check_equal(admin_json(server, "capacity")["remoteBytes"], size, "the capacity's bytes at remotes")
    check_equal(s3.head("data", "old/text").headers["x-amz-storage-class"], COLD, "the class")
    check(not any(b"secret" in must(far.get("cold", key)).body for key in blocks(far)), "the remote sees plaintext")
    check_reads(s3, "data", contents)
    return contents


def small_range(s3, proxy, content):
    sizes = []

    def count(exchange):
        status, headers, data = exchange.fetch()
        sizes.append(len(data))
        exchange.respond(status, headers, data)

    proxy.rule = count
    start = 8 * MIB - 2048
    got = s3.get("data", "old/large", {"range": f"bytes={start}-{start + 4095}"})
    check(got.body == content[start : start + 4096], "a range across two blocks has other bytes")
    check(4096 < sum(sizes) < 140 * 1024, f"a small range fetched {sizes}")


def restore_and_outage(server, proxy, contents):
    s3, forward = server.s3(), proxy.rule
    must(s3.copy("data", "copy", "data", "old/text"))
    proxy.rule = lambda exchange: exchange.hang_up()
    check_equal(s3.get("data", "old/text").status, 503, "a read while the remote is down")
    check_reads(s3, "data", {"copy": contents["old/text"]})
    check_equal([restore(s3, "data", "old/text", days).status for days in (0, 1000, 1000)], [400, 202, 409], "restores")
    check_equal(s3.head("data", "old/text").headers["x-amz-restore"], 'ongoing-request="true"', "the header")
    wait_code(server, "TIER_FAILING")
    admin(server, "class", "verify", COLD, code=8)
    proxy.rule = forward
    wait_until(lambda: "expiry-date" in s3.head("data", "old/text").headers["x-amz-restore"], PATIENCE, "the restore", step=0.2)
    check_equal(shown(server)["remoteBytes"], 9 * MIB, "the bytes at the remote during a restore")
    check_equal(restore(s3, "data", "old/text", 1).status, 200, "a shorter restore")
    wait_remote(server, sum(map(len, contents.values())))
    check("x-amz-restore" not in s3.head("data", "old/text").headers, "an expired restore is shown")
    admin(server, "class", "verify", COLD, "--read", "100%")
    wait_code_gone(server, "TIER_FAILING")


def damage(server, far):
    block = admin_json(server, "object", "locate", "data", "old/text")["items"][0]["id"]
    (key,) = [key for key in blocks(far) if key.endswith(block)]
    sealed = far.get("cold", key).body
    must(far.put("cold", key, sealed[::-1]))
    check("old/text" in admin(server, "class", "verify", COLD, "--read", "0", code=10).stdout, "the altered object is not named")
    check_equal(server.s3().get("data", "old/text").status, 500, "a read of an altered block")
    must(far.delete("cold", key))
    check(b"remote storage class" in server.s3().get("data", "old/text").body, "a read of a missing block names no cause")
    wait_code(server, "OBJECTS_LOST")
    must(far.put("cold", key, sealed))
    admin(server, "class", "verify", COLD)
    wait_code_gone(server, "OBJECTS_LOST")


def body(directory):
    with Server(directory / "far", drives=1) as remote, Server(directory / "near", drives=3, arguments=QUICK) as server:
        s3, far = server.s3(), remote.s3()
        versioned_bucket(far, "cold")
        must(s3.create_bucket("data"))
        with Meddler(remote.port) as proxy:
            define(server, proxy.url)
            refusals(server)
            contents = move(server, far)
            small_range(s3, proxy, contents["old/large"])
            restore_and_outage(server, proxy, contents)
            damage(server, far)
            check("class recall" in admin(server, "class", "rm", COLD, "--yes", code=5).stderr, "a class in use can be removed")
            check("lifecycle rule" in admin(server, "class", "recall", COLD, "--bucket", "data", code=5).stderr, "a futile recall")
            admin(server, "class", "recall", COLD)
            retire(server, remote.s3())
        check_equal(histories(remote.s3(), "cold"), {}, "the versions at the remote")
        check_reads(server.s3(), "data", contents)
        check("x-amz-storage-class" not in server.s3().head("data", "old/large").headers, "a recalled object keeps its class")


run_test(body)
