"""A recovery or a restore in place follows an earlier one, or a snapshot that was put back. Disks and sync clients converge.
Arguments: the cases to run; by default all."""

import sys
from concurrent.futures import ThreadPoolExecutor

from backed_up_site import AFTER, GOOD, LATER, change, left_out, run_sites
from disaster import flush, moment, restore
from operator_cli import admin
from outcome import check, check_equal, run_test
from trio import Snapshot


def false_alarm(site):
    site.disk.fill({**GOOD, "gone/deep/file": b"gone", "moved/dropped": b"dropped", "both": b"1"})
    idle, busy, then = site.computer(), site.computer(), site.point()
    for path in ("gone", "moved/dropped"):
        site.disk.delete(path)
    site.disk.put("both", b"2")
    change(site, busy)
    backup = site.last_backup()
    site.recover(backup, "--at", then)
    new = site.computer()
    for computer in (idle, busy):
        computer.sync()
    work = {"more/work": b"more"}
    busy.write({**work, "both": b"3"})
    busy.sync()
    site.recover(backup)
    site.check_settled({**AFTER, "both": b"2"}, idle, new)
    check(not {"gone/", "moved/"} & set(site.disk.walk()), "a folder is back")
    busy.sync()
    copies = [path for path in site.disk.walk() if path.startswith("both (conflict")]
    check_equal(len(copies), 1, "the conflict copies of two independent edits")
    site.check_settled({**AFTER, **work, "both": b"2", copies[0]: b"3"}, busy, idle)


def fill_with_text_as_id(site):
    """Any 16 bytes are an id, so the client must read no meaning into them."""
    site.disk.do("mkdir", parent="root", name="docs", node=b" 000000000000099".hex())
    site.disk.fill(GOOD)


def check_only_prefix_left_out(site, laptop, folder):
    want = {path.replace("moved", folder): data for path, data in GOOD.items()}
    site.check_settled({**want, "new/deep/file": b"new", "same": b"lost"}, laptop)
    check_equal(left_out(laptop), {path: data for path, data in LATER.items() if "docs/" in path}, "what was set aside")


def prefix_after_a_recovery(site):
    fill_with_text_as_id(site)
    laptop, then, backup = site.computer(), site.point(), site.last_backup()
    site.disk.put("same", b"lost")
    change(site, laptop)
    site.recover(backup)
    site.attach(backup)
    site.restore(then, "--prefix", "docs/")
    check_only_prefix_left_out(site, laptop, "renamed")


def prefix_after_a_snapshot(site):
    fill_with_text_as_id(site)
    laptop, then = site.computer(), site.point()
    site.server.stop()
    snapshot = Snapshot(site.server.drives, site.fresh("snapshot"))
    site.server.start()
    site.disk.put("same", b"lost")
    change(site, laptop)
    site.server.kill()
    snapshot.put_back()
    site.server.start()
    site.restore(then, "--prefix", "docs/")
    check_only_prefix_left_out(site, laptop, "moved")


def restore_in_place_is_undone(site):
    site.disk.put("file", b"1")
    then, backup = site.point(), site.last_backup()
    site.disk.put("file", b"lost")
    laptop = site.computer()
    site.recover(backup)
    site.attach(backup)
    site.restore(then)
    site.restore("latest")
    site.check_settled({"file": b"lost"}, laptop)


def time_after_the_last_change(site):
    site.disk.fill(GOOD)
    flush(site.server)
    laptop, then, backup = site.computer(), moment(), site.last_backup()
    change(site, laptop)
    site.recover(backup, "--at", then)
    site.check_settled(GOOD, laptop)
    site.attach(backup)
    check("has no change after" in str(site.restore(then)["notes"]), "the note on the time is missing")
    admin(site.server, "backup", "restore", "main", "--tenant", "acme", "--bucket", "team", "--in-place",
          "--at", "2099-01-01", code=2)


def dry_run_knows_the_history(site):
    site.disk.put("file", b"good")
    then, backup = site.point(), site.last_backup()
    site.recover(backup)
    site.disk.put("file", b"evil")
    for pack in backup.path.glob("packs/*/*"):
        pack.unlink()
    site.attach(backup)
    site.restore(then, "--dry-run")
    site.restore(then)
    site.check_settled({"file": b"good"})


def several_start_at_once(site):
    site.disk.fill(GOOD)
    then = site.point()

    def copy(number):
        return restore(site.server, "--tenant", "acme", "--bucket", "team", "--to", f"copy-{number}", "--at", then)["name"]

    with ThreadPoolExecutor(6) as pool:
        check_equal(len(set(pool.map(copy, range(6)))), 6, "the number of jobs")


CASES = (false_alarm, prefix_after_a_recovery, prefix_after_a_snapshot, restore_in_place_is_undone, time_after_the_last_change,
         dry_run_knows_the_history, several_start_at_once)

run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:], ["--lifecycle-interval", "1"]))
