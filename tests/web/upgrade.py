"""The upgrade of three recorded nodes is finished in the console, once all of them are up."""

import sys
from pathlib import Path

from browser import run_script
from outcome import check_equal, run_test, wait_until

RECORDINGS = Path(__file__).resolve().parent.parent / "upgrade"
sys.path.append(str(RECORDINGS))

from drive_set import DriveSet, shift_for, unpack


def body(directory):
    manifest = unpack(RECORDINGS / "0.2.0" / "three-nodes-stopped.tar.xz", directory / "nodes")
    drives = DriveSet(directory / "nodes", 3, shift_for(manifest))
    drives.start()
    first, _, third = drives.servers
    third.stop()
    wait_until(lambda: drives.run("upgrade", "status").returncode == 0, 60, "the other two have a leader")
    run_script(first, "upgrade", complete=False)
    third.start()
    drives.wait_complete()
    check_equal(drives.admin("upgrade", "status")["level"], 5, "the level after the migration")
    run_script(first, "upgrade", complete=True)
    status = drives.admin("upgrade", "status")
    check_equal(status["level"], status["newestLevel"], "the level after the upgrade")
    drives.stop()


run_test(body)
