"""The marker, the backup and a sync client each show that the whole cluster was rolled back, and nothing else looks like that.
Arguments: the cases to run; by default all."""

import json
import re
import signal
import sys
from datetime import datetime, timezone

from backups import status
from disaster import Repository, flush
from disk_api import DiskApi, failure
from link_visitor import Visitor
from nextcloud_cmd import Desktop
from operator_cli import admin, problems, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from people import Office, home, works
from s3 import Credentials
from server import Server
from sync_client import Computer
from trio import Snapshot, is_frozen, start_together, start_trio

CODE = "ROLLED_BACK"


def now():
    return datetime.now(timezone.utc)


def is_reported(server):
    return CODE in problems(wait_until(server.cluster_status, 60, "a status"))


def check_report(server, witness, kept, lost):
    """The cluster has what happened before `kept`, and the witness knows of the time `lost`."""
    wait_code(server, CODE)
    text = admin(server, "health", code=None).stdout
    found = re.search(f"as {witness} shows: the changes from (\\S+) until at least (\\S+) are missing", text)
    check(found, text)
    start, end = map(datetime.fromisoformat, found.groups())
    check(kept <= start < lost <= end, f"the period {start} to {end}, of a snapshot after {kept} that lacks {lost}")


class Site:
    def __init__(self, directory, keeps_marker=False):
        self.directory = directory
        self.server = Server(directory / "server", drives=1, arguments=["--backup-interval", "1"])
        self.server.keeps_marker = keeps_marker
        self.office = Office(self.server.start(), "acme")
        self.ann = self.office.user("ann").s3.credentials
        self.snapshot = None

    def as_ann(self):
        return DiskApi.of(self.server, self.ann)

    def restart(self):
        self.server.start()
        self.office.api.s3.close()

    def take_snapshot(self):
        self.server.stop()
        self.snapshot = Snapshot(self.server.drives, self.directory / "snapshot")
        self.restart()

    def roll_back(self):
        self.server.stop()
        self.snapshot.put_back()
        self.restart()

    def desktop(self):
        desktop = Desktop(self.directory / "desktop", self.server, "ann", self.ann)
        desktop.write({"old": b"old"})
        desktop.sync()
        return desktop

    def check_sent_again(self, desktop):
        want = {"old": b"old", "thesis": b"a week of work"}
        desktop.sync()
        check_equal((desktop.tree(), home(self.as_ann()).contents()), (want, want), "the computer and the home")


def write_thesis(desktop):
    desktop.write({"thesis": b"a week of work"})
    desktop.sync()


def marker(directory):
    site = Site(directory, keeps_marker=True)
    desktop = site.desktop()
    site.server.kill()
    site.restart()
    kept = now()
    site.take_snapshot()
    check(not is_reported(site.server), "a crash or a restart counts as a rollback")
    write_thesis(desktop)
    for attempt in ("a rollback", "a second one to the same snapshot"):
        say(attempt)
        lost = now()
        site.roll_back()
        site.check_sent_again(desktop)
        check_report(site.server, "a node's marker", kept, lost)
    check(is_reported(site.server.restart()), "a restart ends the report")
    admin(site.server, "health", "acknowledge", CODE)
    wait_code_gone(site.server, CODE)
    check(not is_reported(site.server.restart()), "the report has returned")
    site.server.stop()


def copy_beside_original(directory):
    """The copy runs longer under the same account."""
    original = Server(directory, drives=1)
    original.keeps_marker = True
    original.start().stop()
    copy = Server(directory, Snapshot(original.drives, directory / "copy").copies.values())
    copy.keeps_marker = True
    copy.start().restart().stop()
    with original:
        check(not is_reported(original), "the original takes the copy for its future")


def backup(directory):
    """The whole machine is rolled back, with its marker."""
    site = Site(directory)
    office, server = site.office, site.server
    disk = office.api.create("team")
    disk.put("plan", b"plan")
    revoked, untouched = (disk.must("POST", "links", {"path": "plan", "access": "download"}) for _ in range(2))
    bob, carl = (office.user(name).s3.credentials for name in ("bob", "carl"))
    disk.share("reader", user="carl")
    s3 = office.api.s3
    public = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::site/*"}
    check(s3.create_bucket("site").ok and s3.put("site", "page", b"page").ok, "the upload")
    policy = json.dumps({"Version": "2012-10-17", "Statement": [public]}).encode()
    check(s3.request("PUT", "/site", [("policy", "")], body=policy).ok, "the policy")

    def access():
        return {
            "key": DiskApi.of(server, bob).call("GET", "disks").ok,
            "member": "team" in {each["name"] for each in DiskApi.of(server, carl).disks()},
            "link": Visitor(server, revoked).get("content").ok,
            "policy": server.s3().send("GET", "/acme:site/page", {"host": "127.0.0.1"}).ok,
        }

    desktop = site.desktop()
    kept = now()
    Repository(directory).add(server)
    site.take_snapshot()
    check(all(access().values()), f"the access before it is revoked: {access()}")
    office.command("key", "rm", bob.access_key, "--yes")
    office.command("disk", "share", "team", "--user", "carl", "--remove")
    disk.must("DELETE", "links", id=revoked["id"])
    check(s3.request("DELETE", "/site", [("policy", "")]).ok, "the policy stays")
    lost = now()
    write_thesis(desktop)
    flush(server)
    check(not is_reported(server), "a restart counts as a rollback")
    site.roll_back()
    site.check_sent_again(desktop)
    check_report(server, "the backup main", kept, lost)
    wait_until(lambda: not any(access().values()), 60, "the access is revoked again")
    check(Visitor(server, untouched).get("content").ok, "another link was revoked")

    say("the operator undoes a revocation")
    office.command("key", "enable", bob.access_key)
    flush(server.restart())
    check(access()["key"], "the key was revoked once more")
    server.stop()


def only_a_revocation(directory):
    """The snapshot is of a running node, and no object changes after it."""
    site = Site(directory)
    server = site.server

    def wait_saved():
        moment = now()
        wait_until(lambda: datetime.fromisoformat(status(server)["protectedUntil"]) > moment, 60, "the backup is current", 0.3)

    check(site.office.api.s3.create_bucket("idle").ok, "the bucket")
    Repository(directory).add(server.restart())
    wait_saved()
    server.signal(signal.SIGSTOP)
    wait_until(lambda: is_frozen(server), 60, "every thread has stopped")
    site.snapshot = Snapshot(server.drives, directory / "snapshot")
    server.signal(signal.SIGCONT)
    site.office.command("user", "disable", "ann")
    wait_saved()
    site.roll_back()
    wait_code(server, CODE)
    wait_until(lambda: site.office.states()["ann"] == "disabled", 60, "the user is disabled again")
    server.stop()


def unsaved_access(directory):
    """The backup was away when the access was given, and its configurations before and after that are the same."""
    site, repository = Site(directory), Repository(directory)
    office, server = site.office, site.server
    disk = office.api.create("team")
    disk.put("plan", b"plan")
    repository.add(server)
    away = directory / "away"

    def move(source, target):
        server.stop()
        source.rename(target)
        site.restart()

    def grant(user):
        office.command("user", "create", user)
        key = office.json("key", "create", "ann")
        link = disk.must("POST", "links", {"path": "plan", "access": "download"})
        return user, Credentials(key["accessKey"], key["secretKey"]), link

    def access(user, key, link):
        return [office.states()[user] != "disabled", works(DiskApi.of(server, key)), Visitor(server, link).get("content").ok]

    move(repository.path, away)
    revoked = user, key, link = grant("bob")
    site.take_snapshot()
    move(away, repository.path)
    flush(server)
    office.command("user", "rm", user, "--yes")
    office.command("key", "rm", key.access_key, "--yes")
    disk.must("DELETE", "links", id=link["id"])
    disk.put("lost", b"lost")
    flush(server)
    move(repository.path, away)
    site.roll_back()
    new = grant("carl")
    check_equal(access(*revoked), [True] * 3, "the access before the backup returns")
    move(away, repository.path)
    flush(server)
    check_equal(access(*revoked), [False] * 3, "the revoked access")
    check_equal(access(*new), [True] * 3, "the access that was given after the rollback")
    check(works(site.as_ann()), "an older key was revoked")
    server.stop()


def sync_client(directory):
    site = Site(directory)
    desktop = site.desktop()
    disk, other = site.office.api.create("team"), site.office.api.create("other")
    laptop = Computer(directory / "laptop")
    laptop.add(f"{site.server.endpoint}/team", site.office.root)
    kept = now()
    laptop.write({"old": b"old"})
    laptop.sync()
    site.take_snapshot()
    lost = now()
    write_thesis(desktop)
    laptop.write({"new": b"new"})
    laptop.sync()
    laptop.sync()
    other.put("file", b"file")
    of_lost_period, of_other_disk = disk.head(), other.head()
    site.roll_back()

    def check_refused(cursor):
        check_equal(failure(disk.call("GET", "changes", cursor=cursor)), (410, "ForeignCursor"), cursor)

    say("cursors that this disk never gave")
    number, time, tag = disk.head().split(".")
    lost_number, lost_time, lost_tag = of_lost_period.split(".")
    for fields in ((lost_number, lost_time, tag), (number, lost_time, lost_tag), (lost_number, time, lost_tag), [of_other_disk]):
        check_refused(".".join(fields))
    check(not is_reported(site.server), "a made-up cursor counts")

    laptop.sync()
    check_equal(disk.contents(), {"old": b"old", "new": b"new"}, "the disk")
    check_report(site.server, "a sync client", kept, lost)
    site.check_sent_again(desktop)

    say("a true cursor counts once")
    admin(site.server, "health", "acknowledge", CODE)
    present = disk.head()
    check_refused(of_lost_period)
    check_equal(disk.changes(present)[0], [], "the changes after a cursor of another client")
    check(not is_reported(site.server), "it counts again")
    site.server.stop()


def three_nodes(directory):
    nodes = start_trio(directory, 1)

    def stop_all():
        for node in nodes:
            node.keeps_marker = True
            node.stop()

    check(nodes[0].s3().create_bucket("kept").ok, "the bucket")
    stop_all()
    snapshots = [Snapshot(node.drives, node.directory / "snapshot") for node in nodes]
    start_together(*nodes)
    check(nodes[0].s3().put("kept", "lost", b"lost").ok, "the upload")
    say("one node")
    nodes[2].stop()
    snapshots[2].put_back()
    check(not is_reported(nodes[2].start()), "the rollback of one node counts")
    say("all nodes")
    stop_all()
    for snapshot in snapshots:
        snapshot.put_back()
    start_together(*nodes)
    wait_code(nodes[1], CODE)
    check_equal(sum("the cluster was rolled back" in line for node in nodes for line in node.log_lines()), 1, "the reports")
    check(nodes[2].s3().put("kept", "new", b"new").ok, "the cluster does not serve")
    for node in nodes:
        node.kill()


def body(directory):
    for case in (marker, copy_beside_original, backup, only_a_revocation, unsaved_access, sync_client, three_nodes):
        if case.__name__ in sys.argv[1:] or not sys.argv[1:]:
            say(case.__name__)
            case(directory / case.__name__)


run_test(body)
