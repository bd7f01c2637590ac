"""A restore in place keeps identities, respects later restrictions, and finds every unreadable piece. Arguments: the cases to
run; by default all. GABION_BACKUP_SEED and GABION_BACKUP_ROUNDS choose the random changes."""

import json
import os
import random
import sys

import tiers
from backed_up_site import run_sites, shuffle
from disk_tenant import allow, succeeds
from link_visitor import new_link
from operator_cli import admin
from outcome import check, check_equal, run_test, say, wait_until
from replication import put_document
from swift_api import send
from sync_client import check_same_tree


def layout(disk):
    return {path: (entry["id"], None if path.endswith("/") else disk.read(path)) for path, entry in disk.walk().items()}


def random_changes(site):
    rng, disk, points = random.Random(int(os.environ.get("GABION_BACKUP_SEED", "1"))), site.disk, []
    for number in range(int(os.environ.get("GABION_BACKUP_ROUNDS", "4"))):
        say(f"round {number}")
        shuffle(disk, rng)
        points.append((site.point(), layout(disk), list(disk.s3.list(disk.name))))
        shuffle(disk, rng)
        then, nodes, keys = rng.choice(points[-2:])
        site.restore(then)
        check_same_tree(layout(disk), nodes, "the ids and contents")
        check_equal(list(disk.s3.list(disk.name)), keys, "what S3 lists")


def links_and_modes(site):
    disk = site.disk
    disk.fill({"shared/deep/file": b"file", "notes": b"text"})
    link, nodes, then = new_link(site.server, disk, "shared"), layout(disk), site.point()
    for scope in (("--prefix", "shared/"), ()):
        disk.move("shared", "renamed")
        disk.put("notes", b"text", mode=0o755)
        site.restore(then, *scope)
        check_equal((link.get("info").status, layout(disk)), (200, nodes), f"the link and the nodes after a restore of {scope}")
    check_equal(disk.entry("notes")["mode"], 0o644, "the mode")


def denied_paths(site):
    disk, files = site.disk, {"pay": b"1", "reviews/ann": b"2", "shredded": b"3", "menu": b"4", "hr/rules": b"5"}
    site.tenant.user("intern", allow("s3:*", "*"), {**allow("s3:GetObject", "team/hr/*"), "Effect": "Deny"})
    disk.fill(files)
    then = site.point()
    for name in ("pay", "reviews", "shredded"):
        disk.move(name, f"hr/{name}")
    disk.delete("hr/shredded")
    disk.move("menu", "lunch")
    disk.move("hr/rules", "hr/old rules")
    job = json.dumps(site.restore(then, code=10))
    check_equal(job.count("out from under a Deny"), 3, f"the failures of {job}")
    site.check_settled({"hr/pay": b"1", "hr/reviews/ann": b"2", "menu": b"4", "hr/rules": b"5"})
    disk.do("restore", path="hr/shredded")
    for name in ("pay", "reviews", "shredded"):
        disk.move(f"hr/{name}", name)
    site.restore(then)
    site.check_settled(files)


def denied_tags_and_revoked_grants(site):
    s3 = site.disk.s3
    deny = {**allow("s3:GetObject", "*"), "Effect": "Deny", "Condition": {"StringEquals": {"s3:ExistingObjectTag/Secret": "yes"}}}
    intern = site.tenant.user("intern", allow("s3:*", "*"), deny)
    succeeds(s3.create_bucket("site"))
    for key in ("public", "withdrawn"):
        succeeds(s3.put("site", key, b"page", {"x-amz-acl": "public-read"}))
    succeeds(s3.put("site", "tagged", b"page"))
    then = site.point()
    succeeds(s3.request("PUT", "/site/withdrawn", [("acl", "")], {"x-amz-acl": "private"}))
    tag = "<Tagging><TagSet><Tag><Key>Secret</Key><Value>yes</Value></Tag></TagSet></Tagging>"
    succeeds(put_document(s3, "/site/tagged", "tagging", tag))
    for key in ("public", "withdrawn"):
        succeeds(s3.delete("site", key))
    site.point()
    site.restore(then, bucket="site")
    check_equal([send(site.server, "GET", f"/acme:site/{key}").status for key in ("public", "withdrawn")], [200, 403], "the public")
    check_equal([intern.s3.get("site", key).status for key in ("withdrawn", "tagged")], [200, 403], "the intern")


def destroyed_after_a_move(site):
    site.disk.fill({"inbox/scan": b"secret", "inbox/other": b"other"})
    then = site.point()
    site.disk.move("inbox/scan", "inbox/passport")
    site.disk.move("inbox", "filed")
    site.tenant.admin("destroy", "object", "team", "filed/passport", "--confirm", "filed/passport")
    wait_until(lambda: "filed/passport" not in site.disk.walk(), 60, "the file is destroyed")
    site.restore(then)
    site.check_settled({"inbox/other": b"other"})
    site.recover(site.last_backup(), "--at", then)
    site.check_settled({"inbox/other": b"other"})


def lost_remote_block(site):
    start, s3 = os.urandom(8 << 20), site.disk.s3
    files = {name: start + os.urandom(1 << 20) for name in ("2025", "2026")}  # shared pieces stay on the drives
    with site.new_server() as far:
        succeeds(far.s3().create_bucket("cold"))
        tiers.define(site.server, far.endpoint)
        for name, data in files.items():
            succeeds(s3.put("team", name, data))
        tiers.set_rule(s3, "team")

        def moved():
            shown = tiers.shown(site.server)
            return shown["objects"] == 2 and shown["remoteBytes"] >= 2 << 20 and not shown["waitingObjects"]
        wait_until(moved, 60, "the files have moved", 0.3)
        then = site.point()
        succeeds(far.s3().delete("cold", tiers.blocks(far.s3())[-1]))
        check_equal(site.restore(then)["versions"], 1, "the versions that were repaired")
        site.check_settled(files)


def keys_of_a_tenant(site):
    site.disk.put("file", b"file")
    users = [site.tenant.user(name, allow("s3:*", "*")) for name in ("kept", "leaked")]
    then = site.point()
    site.tenant.admin("key", "delete", users[1].s3.credentials.access_key, "--yes")
    site.point()
    admin(site.server, "tenant", "delete", "acme", "--with-data", "--confirm", "acme")
    wait_until(lambda: admin(site.server, "tenant", "show", "acme", code=None).returncode != 0, 60, "the tenant is gone", 0.3)
    site.point()
    admin(site.server, "backup", "restore", "main", "--tenant", "acme", "--at", then, "--undelete", "--yes", "--wait")
    check(users[0].s3.get("team", "file").ok, "a key that was never revoked is refused")
    check_equal(users[1].s3.get("team", "file").status, 403, "a key that was revoked")


CASES = (random_changes, links_and_modes, denied_paths, denied_tags_and_revoked_grants, destroyed_after_a_move, lost_remote_block,
         keys_of_a_tenant)

run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:], ["--lifecycle-day", "3", "--lifecycle-interval", "1"]))
