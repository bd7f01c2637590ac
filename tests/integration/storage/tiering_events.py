"""Remote classes in real life: other features, snapshots, clones, a wrong clock, a cluster, and remotes that misbehave.
Arguments select scenarios by name."""

import base64
import hashlib
import itertools
import json
import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import date, timedelta

from disaster import Repository, flush
from meddler import Exchange, Meddler
from operator_cli import admin, admin_json, joiner, wait_code, wait_code_gone, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from replication import MIB, add_remote, drain, histories, must, put_document, put_rules, rule, versioned_bucket
from server import Server, free_port, pause
from shifted import SharedShift
from tiers import COLD, PATIENCE, QUICK, blocks, check_reads, define, retire, set_rule, shown, wait_remote
from trio import Snapshot


def fill(server, *keys):
    """Objects of 1 MiB, once they are at the remote."""
    before, contents = shown(server)["remoteBytes"], {key: os.urandom(MIB) for key in keys}
    for key, content in contents.items():
        must(server.s3().put("data", key, content))
    wait_remote(server, before + len(keys) * MIB)
    return contents


def wait_deduplicated(server, size, objects):
    """The last piece of each object may be small enough to stay inline."""
    def has_moved():
        tier = shown(server)
        return size - objects * 8192 < tier["remoteBytes"] <= size and tier["waitingObjects"] == 0

    wait_until(has_moved, PATIENCE, f"about {size} bytes are at the remote", step=0.2)


def wait_blocks(far, count):
    wait_until(lambda: len(blocks(far.s3())) == count, PATIENCE, f"the remote has {count} blocks", step=0.3)


def keep_deleted(server, time):
    admin(server, "class", "set", COLD, "--remote", "far/cold/site one", "--keep-deleted", time)


def receipt(server, order):
    return json.loads(admin(server, "receipt", "show", order).stdout)


def small_last_piece(server, _far, _proxy):
    """A run of one byte value is cut at the largest size of a piece, which leaves 700 bytes to stay inline."""
    admin(server, "dedup", "set", "on", "--tenant", "default")
    content = b"x" * (4 * MIB) + os.urandom(700)
    must(server.s3().put("data", "key", content))
    wait_deduplicated(server, len(content), 1)
    check_equal(shown(server)["remoteBytes"], 4 * MIB, "the bytes at the remote")
    check_reads(server.s3(), "data", {"key": content})


def disk_with_savings(server, far, _):
    s3 = server.s3()
    for saving in ("dedup", "compression"):
        admin(server, saving, "set", "on", "--tenant", "default")
    admin(server, "disk", "create", "team")
    old, trashed = os.urandom(3 * MIB).hex().encode(), os.urandom(MIB)
    for key, content in (("a/doc", old), ("a/doc", b"new"), ("gone", trashed)):
        must(s3.put("team", key, content))
    must(s3.delete("team", "gone"))
    set_rule(s3, "team", noncurrent=True)
    wait_deduplicated(server, 7 * MIB, 2)
    check(shown(server)["remoteStoredBytes"] < 5 * MIB, "the blocks are not compressed at the remote")
    must(s3.request("PUT", "/team/moved", [("renameObject", "")], {"x-amz-rename-source": "a/doc"}))
    admin(server, "kms", "rotate", "default")
    wait_until(lambda: server.metric_sum("gabion_keys_rewrapped_total") > 0, PATIENCE, "data keys are rewrapped", step=0.3)
    version = [("versionId", histories(s3, "team")["moved"][0][2])]
    check(must(s3.request("GET", "/team/moved", version)).body == old, "the old version has other bytes")
    admin(server, "disk", "trash", "restore", "team", "gone")
    must(s3.put("team", "same", old))
    far.stop()
    check_reads(s3, "team", {"same": old})
    far.start()
    must(s3.request("DELETE", "/team", [("lifecycle", "")]))
    admin(server, "dedup", "set", "off", "--tenant", "default")
    kept = fill(server, "other")
    admin(server, "class", "recall", COLD, "--bucket", "team")
    check_equal(shown(server)["remoteBytes"], MIB, "the bytes of the other bucket")
    check_reads(s3, "team", {"gone": trashed})
    check_reads(s3, "data", kept)


def backup_and_replication(server, far, _):
    s3, repository = server.s3(), Repository(server.directory)
    early = fill(server, "early")
    versioned_bucket(s3, "late")
    parts = [os.urandom(5 * MIB) for _ in range(3)]
    s3.multipart("late", "parts", parts)
    repository.add(server)

    def size():
        return sum(path.stat().st_size for path in repository.path.rglob("*") if path.is_file() and path.parent.name != "usage")

    before = size()
    set_rule(s3, "late")
    wait_until(lambda: flush(server) or shown(server)["remoteBytes"] == 16 * MIB, PATIENCE, "the move", step=2)
    say(f"the backup grew by {size() - before} bytes")
    check(size() - before < 15 * MIB // 100, "the backup stores the object again")
    versioned_bucket(far.s3(), "replica")
    add_remote(server, "mirror", far.endpoint, "--tenant", "default")
    must(put_rules(s3, "late", rule("mirror:replica")))
    admin(server, "replication", "resync", "late", "--wait")
    drain(server, "late")
    check_reads(far.s3(), "replica", {"parts": b"".join(parts)})
    admin(server, "backup", "drill", "main", "--wait")
    far.stop()
    with Server(server.directory / "new", drives=1) as new:
        said = repository.restore(new, "--yes", "--wait", code=None)
        check("restored as STANDARD" in said.stdout + said.stderr, f"the class is not named: {said}")
        check_reads(new.s3(), "data", early)
        check_reads(new.s3(), "late", {"parts": b"".join(parts)})
    far.start()


def secure_deletion(server, far, proxy):
    keep_deleted(server, "7d")
    fill(server, "secret")
    proxy.rule = Exchange.hang_up
    order = json.loads(admin(server, "destroy", "bucket", "data", "--confirm", "data").stdout)["id"]
    wait_until(lambda: "blocksErasedBy" in receipt(server, order), PATIENCE, "the objects are removed", step=0.3)
    check(receipt(server, order)["blocksErasedBy"] > str(date.today() + timedelta(days=6)), "the receipt ignores --keep-deleted")
    keep_deleted(server, "0")
    wait_code(server, "TIER_FAILING")
    proxy.rule = Exchange.forward
    wait_blocks(far, 0)
    wait_code_gone(server, "TIER_FAILING")


def clone_and_put_back(server, far, _):
    contents = fill(server, "a", "b")
    server.stop()
    snapshot = Snapshot(server.drives, server.directory / "snapshot")
    server.start()
    fill(server, "later")
    must(server.s3().delete("data", "b"))
    wait_blocks(far, 2)
    with Server(server.directory / "clone", list(Snapshot(snapshot.copies.values(), server.directory / "copy").copies.values()), QUICK) as clone:
        wait_code(clone, "TIER_MISMATCH")
        must(clone.s3().delete("data", "a"))
        wait_until(lambda: any(line.get("work") == "erase" for line in clone.log_records()), PATIENCE, "the clone tries to erase")
    check_reads(server.s3(), "data", {"a": contents["a"]})
    server.stop()
    snapshot.put_back()
    server.start()
    wait_code(server, "TIER_MISMATCH")
    wait_code(server, "OBJECTS_LOST")
    admin(server, "class", "accept", COLD, code=1)
    admin(server, "class", "accept", COLD, "--confirm", COLD, code=10)
    wait_code_gone(server, "TIER_MISMATCH")
    check_equal([item["key"] for item in admin_json(server, "repair", "lost")["items"]], ["b"], "the lost objects")
    admin(server, "class", "recall", COLD, code=10)
    must(server.s3().delete("data", "b"))
    admin(server, "class", "recall", COLD)
    retire(server, far.s3())


def remote_put_back(server, far, _):
    fill(server, "a")
    far.stop()
    snapshot = Snapshot(far.drives, far.directory / "snapshot")
    far.start()
    fill(server, "b")
    admin(server, "class", "verify", COLD)
    fill(server, "c")
    far.stop()
    snapshot.put_back()
    far.start()
    wait_code(server, "TIER_MISMATCH")
    wait_until(lambda: len(admin_json(server, "repair", "lost")["items"]) == 2, PATIENCE, "both objects are named", step=0.3)


def scrub(server, far, proxy):
    fill(server, "a", "b", "c")
    admin(server, "scrub", "start", "--deep", "--wait")
    proxy.rule = Exchange.hang_up
    said = admin(server, "scrub", "start", "--wait", code=None)
    check(said.returncode != 0 and "remote" in said.stdout + said.stderr, f"a scrub without the remote: {said}")
    proxy.rule = Exchange.forward
    missing, short, _ = blocks(far.s3())
    must(far.s3().delete("cold", missing))
    must(far.s3().put("cold", short, b"short"))
    check(admin(server, "scrub", "start", "--wait", code=None).returncode != 0, "a scrub finds no damage")
    check_equal(len(admin_json(server, "repair", "lost")["items"]), 2, "the lost objects")


def wrong_clock(server, far, _):
    keep_deleted(server, "7d")
    shift = SharedShift(server.directory / "shift")
    server.environment.update(shift.environment)
    server.restart()
    fill(server, "a")
    must(server.s3().delete("data", "a"))
    shift.set(300 * 86400)
    pause(8)
    shift.set(0)
    check_equal(len(blocks(far.s3())), 1, "the deleted blocks after a jump of the clock")
    keep_deleted(server, "0")
    wait_blocks(far, 0)


def throttled_full_and_hanging(server, far, proxy):
    s3, numbers = server.s3(), itertools.count()
    proxy.rule = lambda exchange: exchange.respond(429, {}, b"") if next(numbers) % 10 == 0 else exchange.forward()
    contents = fill(server, *"abcdefgh")
    check_reads(s3, "data", contents)
    full = b"<Error><Code>QuotaExceeded</Code></Error>"
    proxy.rule = lambda exchange: exchange.respond(403, {}, full) if exchange.command == "PUT" else exchange.forward()
    must(s3.put("data", "waits", contents["a"]))
    wait_status(server, lambda status: "cannot be moved" in json.dumps(status), "the failing move is reported")
    must(server.s3().delete("data", "h"))
    wait_blocks(far, 7)
    released = threading.Event()
    proxy.rule = lambda exchange: (released.wait(), exchange.hang_up())
    with ThreadPoolExecutor(200) as pool:
        reads = [pool.submit(lambda: server.s3(120).get("data", "a").status) for _ in range(200)]
        pause(2)
        must(server.s3().put("data", "local", os.urandom(20 * MIB)))
        check_reads(server.s3(), "data", {"waits": contents["a"]})
        check(not any(read.done() for read in reads), "local requests have waited for those of the remote")
        check_equal({read.result() for read in reads}, {503}, "the reads from a remote that hangs")
    server.restart()
    proxy.rule = Exchange.forward
    released.set()
    wait_remote(server, 28 * MIB)
    wait_code_gone(server, "TIER_FAILING")


def remote_gone_for_good(server, _, proxy):
    fill(server, "a")
    proxy.rule = Exchange.hang_up
    admin(server, "class", "abandon", COLD, code=5)
    order = json.loads(admin(server, "destroy", "bucket", "data", "--confirm", "data").stdout)["id"]
    wait_remote(server, 0)
    admin(server, "class", "rm", COLD, "--yes")
    wait_status(server, lambda status: "class abandon" in json.dumps(status), "health names the way out")
    admin(server, "class", "abandon", COLD)
    wait_until(lambda: admin(server, "remote", "rm", "far", code=None).returncode == 0, PATIENCE, "the remote is unused", step=0.3)
    wait_code_gone(server, "TIER_FAILING")
    check_equal(receipt(server, order)["blocksMayRemainAt"], ["far/cold/site one"], "the receipt's remotes")


def repair_from_backup(server, far, proxy):
    s3, versions = server.s3(), {}
    admin(server, "dedup", "set", "on", "--tenant", "default")
    admin(server, "disk", "create", "team")
    must(s3.request("PUT", "/locked", headers={"x-amz-bucket-object-lock-enabled": "true"}))
    for bucket in ("data", "team", "team", "locked", "locked"):
        content = os.urandom(MIB)
        headers = {"content-md5": base64.b64encode(hashlib.md5(content).digest()).decode()}
        if bucket == "locked":
            headers |= {"x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": "2099-01-01T00:00:00Z"}
        versions[bucket, must(s3.put(bucket, "key", content, headers)).headers.get("x-amz-version-id", "null")] = content
        set_rule(s3, bucket)
        wait_deduplicated(server, len(versions) * MIB, len(versions))
    for bucket in ("data", "team", "locked"):
        must(s3.request("DELETE", f"/{bucket}", [("lifecycle", "")]))
    Repository(server.directory).add(server)
    flush(server)

    def repair(bucket):
        admin(server, "backup", "restore", "main", "--bucket", bucket, "--in-place", "--at", "latest", "--yes", "--wait")

    proxy.rule = Exchange.hang_up
    repair("data")
    proxy.rule = Exchange.forward
    for key in blocks(far.s3()):
        must(far.s3().delete("cold", key))
    admin(server, "class", "verify", COLD, code=10)
    repair("team")
    repair("locked")
    for (bucket, version), content in versions.items():
        check(must(server.s3().request("GET", f"/{bucket}/key", [("versionId", version)])).body == content, f"{bucket} {version}")
    flush(server)
    admin(server, "class", "verify", COLD)
    wait_code_gone(server, "OBJECTS_LOST")
    admin(server, "backup", "verify", "main")
    retire(server, far.s3())


def expiring_remote(server, far, _):
    expiry = "<Rule><Status>Enabled</Status><Filter><Prefix>site</Prefix></Filter><Expiration><Days>9</Days></Expiration></Rule>"
    must(put_document(far.s3(), "/cold", "lifecycle", f"<LifecycleConfiguration>{expiry}</LifecycleConfiguration>"))
    check("lifecycle rule" in admin(server, "class", "set", "GLACIER_IR", "--remote", "far/cold/site", code=6).stderr, "no cause")
    admin(server, "class", "set", "GLACIER_IR", "--remote", "far/cold/other")
    server.restart()
    wait_code(server, "TIER_FAILING")
    must(far.s3().request("DELETE", "/cold", [("lifecycle", "")]))
    wait_until(lambda: not shown(server)["problems"], PATIENCE, "the warning ends", step=1)


def cluster(server, far, _):
    contents = fill(server, "a", "b")
    server.arguments[:0] = ["--cluster-listen", f"127.0.0.1:{free_port()}"]
    admin(server, "cluster", "init", "--listen", server.arguments[1])
    with joiner(server, server.directory / "n2", 2, *QUICK) as second, joiner(server, server.directory / "n3", 2, *QUICK) as third:
        wait_status(server, lambda status: status["metadataMembersUp"] == 3 and not status["jobs"], "the cluster has grown", 300)
        server.kill()
        wait_code(second, "NODE_DOWN")
        contents |= fill(second, "c")
        check_reads(third.s3(), "data", contents)
        server.start()
        admin(third, "class", "verify", COLD, "--read", "100%")
        admin(third, "class", "recall", COLD)
        retire(second, far.s3())
        check_reads(server.s3(), "data", contents)


SCENARIOS = (disk_with_savings, backup_and_replication, secure_deletion, clone_and_put_back, remote_put_back, scrub, wrong_clock,
             throttled_full_and_hanging, remote_gone_for_good, repair_from_backup, expiring_remote, cluster, small_last_piece)  # fmt: skip


def body(directory):
    by_name = {scenario.__name__: scenario for scenario in SCENARIOS}
    for name in sys.argv[1:] or by_name:
        say(name)
        with Server(directory / name / "far", 1) as far, Meddler(far.port) as proxy, Server(directory / name, 2, QUICK) as server:
            must(far.s3().create_bucket("cold"))
            must(server.s3().create_bucket("data"))
            define(server, proxy.url)
            set_rule(server.s3(), "data")
            by_name[name](server, far, proxy)


run_test(body)
