"""gabion-sync 0.3.0 knows no restore points, and must do no harm to a recovered disk."""

import sys

from backed_up_site import run_sites
from outcome import check_equal, need, run_test
from released import released_program
from sync_client import Computer, sync_binary


def released(home):
    return Computer(home, released_program("0.3.0", "gabion-sync"))


def earlier_time(site):
    site.disk.fill({"file": b"draft", "deleted": b"old", "a/file": b"filed"})
    behind = site.computer(make=released)
    site.disk.put("file", b"good")
    site.disk.delete("deleted")
    site.disk.move("a", "b")
    then = site.point()
    site.disk.put("file", b"encrypted")
    ahead = site.computer(make=released)
    site.recover(site.repository, "--at", then)
    ahead.says("Upgrade gabion-sync", "run", "--once", code=9)
    check_equal(ahead.tree()["file"], b"encrypted", "the file of a client that is held")
    want = {"file": b"good", "b/file": b"filed"}
    site.check_settled(want, behind, site.computer(make=released))
    ahead.program = sync_binary()
    site.check_settled(want, ahead)


def lost_changes(site):
    site.disk.put("file", b"draft")
    laptop, backup = site.computer(make=released), site.last_backup()
    want = {"file": b"signed", "new": b"new"}
    laptop.write(want)
    laptop.sync()
    site.recover(backup)
    site.check_settled(want, laptop)


need("setpriv")
run_test(lambda directory: run_sites(directory, (earlier_time, lost_changes), sys.argv[1:]))
