"""Nextcloud's desktop client brings back what the server has lost, but not what somebody has undone on purpose.
Arguments: the cases to run; by default all."""

import sys

from backed_up_site import AFTER, GOOD, LATER, change, files_of, run_sites
from disaster import flush, restore, stalled
from disk_api import DiskApi, failure
from nextcloud_cmd import Desktop
from operator_cli import admin
from outcome import check_equal, run_test, wait_until
from people import home
from sync_client import check_same_tree

# The client takes the server's side of a move, a deletion and an edit, and keeps its own version of the last as a conflict copy.
MERGED = GOOD | {"new/deep/file": b"new"}
OVERWRITTEN = sorted((LATER["docs/edited"], LATER["docs/replaced"]))


class Ann:
    """Her computer has the disk "team" as GOOD, and a file of her home."""

    def __init__(self, site):
        self.site, self.key = site, site.tenant.user("ann").s3.credentials
        site.disk.fill(GOOD)
        flush(site.server)  # before the home has a file
        self.team_pack = next(site.repository.path.glob("packs/*-*/*")).relative_to(site.repository.path)
        site.disk.share("editor", user="ann")
        self.desktop = Desktop(site.fresh("desktop"), site.server, "ann", self.key)
        self.own = {"diary": b"diary"}
        self.desktop.write(self.own)
        self.check_settled(GOOD)

    def check_settled(self, want, copies=()):
        self.desktop.sync()
        check_equal(self.desktop.take_conflict_copies(), list(copies), "the conflict copies")
        self.desktop.sync()
        check_equal(self.desktop.requested("GET", "PUT", "MOVE", "DELETE"), [], "the transfers of another sync")
        check_same_tree(files_of(self.site.disk.contents()), want, "the team disk")
        check_same_tree(files_of(home(DiskApi.of(self.site.server, self.key)).contents()), self.own, "the home")
        both = self.own | {f"team/{path}": data for path, data in want.items()}
        check_same_tree(files_of(self.desktop.tree()), both, "the computer")

    def follow_later_changes(self):
        change(self.site)
        self.check_settled(AFTER)

    def check_waits(self):
        before = self.desktop.tree()
        self.desktop.sync(code=1)
        check_same_tree(self.desktop.tree(), before, "the computer during the restore")


def attach_old(site, backup):
    admin(site.server, "backup", "attach", "old", str(backup.path), "--passphrase-file", str(backup.passphrase))


def restore_old(site, *more):
    admin(site.server, "backup", "restore", "old", "--tenant", "acme", "--bucket", "team", "--in-place", "--undelete", "--yes",
          *more)


def cluster_loses_writes(site):
    ann = Ann(site)
    backup = site.last_backup()
    ann.own["letters/first"] = b"letter"
    ann.desktop.write({"letters/first": b"letter"})
    ann.follow_later_changes()
    site.recover(backup)
    ann.check_settled(MERGED, OVERWRITTEN)
    site.disk.delete("new")
    ann.check_settled(GOOD)


def one_disk_loses_writes(site):
    ann = Ann(site)
    backup = site.last_backup()
    ann.follow_later_changes()
    site.destroy_disk()
    attach_old(site, backup)
    restore_old(site, "--at", "latest", "--wait")
    ann.check_settled(MERGED, OVERWRITTEN)
    site.disk.delete("new")
    ann.check_settled(GOOD)


def disk_is_rewound(site):
    ann = Ann(site)
    cursor = site.disk.head()
    ann.follow_later_changes()
    check_equal(site.disk.must("POST", "rewind", {"cursor": cursor})["failed"], 0, "the failures of the rewind")
    ann.check_settled(GOOD)


def disk_goes_back_in_time(site):
    ann = Ann(site)
    then = site.point()
    ann.follow_later_changes()
    site.restore(then)
    ann.check_settled(GOOD)
    ann.follow_later_changes()
    site.destroy_disk()
    site.restore(then, "--undelete")
    ann.check_settled(GOOD)


def cluster_goes_back_in_time(site):
    ann = Ann(site)
    then = site.point()
    ann.desktop.write({"ransom note": b"pay"})
    change(site)
    ann.desktop.sync()
    ann.desktop.write({"team/unsent": b"mine"})
    site.recover(site.repository, "--at", then)
    ann.check_settled(GOOD | {"unsent": b"mine"})


def sync_during_a_restore_of_a_disk(site):
    ann = Ann(site)
    backup = site.last_backup()
    ann.follow_later_changes()
    site.destroy_disk()
    attach_old(site, backup)
    with stalled(backup.path / ann.team_pack):
        restore_old(site, "--at", "latest")
        wait_until(lambda: failure(site.disk.call("GET", "nodes")) == (503, "RestoreInProgress"), 60, "the disk is closed")
        ann.check_waits()
        site.server.kill()
    site.server.start()
    admin(site.server, "backup", "restore", "--status", "R-1", "--wait")
    ann.check_settled(MERGED, OVERWRITTEN)


def sync_beside_a_restore_in_place(site):
    ann = Ann(site)
    # The client loses a job slot if the server refuses a folder before its local listing has ended. With only one, it hangs.
    del ann.desktop.settings["OWNCLOUD_MAX_PARALLEL"]
    then = site.point()
    ann.follow_later_changes()
    backup = site.last_backup()
    site.disk.must("DELETE", "history", all="true")  # so that the restore needs the repository
    attach_old(site, backup)
    with stalled(backup.path / ann.team_pack):
        restore_old(site, "--at", then)
        wait_until(lambda: failure(site.disk.call("GET", "nodes")) == (503, "RestoreInProgress"), 60, "the disk is closed")
        ann.own["letter"] = b"letter"
        ann.desktop.write({"letter": b"letter"})
        before = ann.desktop.tree()
        ann.desktop.sync()
        check_same_tree(ann.desktop.tree(), before, "the computer during the restore")
        check_same_tree(files_of(home(DiskApi.of(site.server, ann.key)).contents()), ann.own, "the home during the restore")
        site.server.kill()
    site.server.start()
    admin(site.server, "backup", "restore", "--status", "R-1", "--wait")
    ann.check_settled(GOOD)


def copy_is_restored(site):
    ann = Ann(site)
    then = site.point()
    restore(site.server, "--tenant", "acme", "--bucket", "team", "--to", "copy", "--at", then, "--yes")
    site.tenant.api.disk("copy").share("reader", user="ann")
    site.disk.delete("docs/edited")
    ann.desktop.sync()
    check_equal([f"{name}/docs/edited" in ann.desktop.tree() for name in ("team", "copy")], [False, True], "a deleted file")


def sync_during_a_recovery(site):
    ann = Ann(site)
    backup = site.last_backup()
    ann.follow_later_changes()
    site.replace_server()
    ann.check_waits()
    with stalled(backup.path / ann.team_pack):
        backup.restore(site.server, "--yes")

        def is_closed():
            ann.check_waits()
            return failure(site.disk.call("GET", "nodes")) == (503, "RestoreInProgress")

        wait_until(is_closed, 60, "the disk is closed")
        ann.check_waits()
        site.server.kill()
    site.server.start()
    admin(site.server, "backup", "restore", "--status", "R-1", "--wait")
    ann.check_settled(MERGED, OVERWRITTEN)


CASES = (cluster_loses_writes, one_disk_loses_writes, disk_is_rewound, disk_goes_back_in_time, cluster_goes_back_in_time,
         sync_during_a_restore_of_a_disk, sync_beside_a_restore_in_place, copy_is_restored, sync_during_a_recovery)

run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:]))
