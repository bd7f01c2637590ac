"""A rotation does not overwrite another cluster's key. A node reports a key file that has lost its key, and the advice saves the data."""

import re
from pathlib import Path

from operator_cli import admin
from outcome import check, check_equal, run_test, wait_until
from server import Server

FIRST, FOREIGN, NEXT = (digits * 32 for digits in ("1a", "2b", "3c"))


def refuses_rotation(server, text, *arguments):
    done = admin(server, "cluster", "rotate-master-key", *arguments, code=None)
    check(done.returncode != 0 and text in done.stderr, f"a rotation: {done}")
    return done.stderr


def wait_reported(server, expected):
    wait_until(lambda: ("MASTER_KEY_MISSING" in admin(server, "--json", "status", code=None).stdout) == expected, 60,
               f"the status reports the key file: {expected}", step=0.3)


def copies(file):
    return {path.read_text().strip() for path in file.parent.glob(file.name + ".cluster-*.*")}


def body(directory):
    file, supplied = directory / "key", directory / "next"
    file.write_text(FIRST)
    supplied.write_text(NEXT)
    environment = {"GABION_MASTER_KEY_FILE": str(file)}
    with Server(directory / "live", drives=1, environment=environment) as live:
        check(live.s3().create_bucket("data").ok and live.s3().put("data", "key", b"kept").ok, "a write")
        with Server(directory / "staging", drives=1, environment=environment) as staging:
            refuses_rotation(staging, "another cluster uses")
            refuses_rotation(live, "another cluster uses", "--key-file", str(supplied))
        stale = refuses_rotation(live, "another cluster has used")
        check_equal(file.read_text(), FIRST, "the shared file")
        Path(re.search(r"delete (\S+)", stale)[1]).unlink()
        admin(live, "cluster", "rotate-master-key", "--wait")
        live.stop()
        file.write_text(FIRST)  # as a start script that copies it from a secret
        check(live.start(wait=False).wait_exit() != 0 and "FILE.cluster-" in live.log_tail(1), live.log_tail())
        check(FIRST in copies(file), "a cluster that left no mark has lost its key")
        [generated] = copies(file) - {FIRST}
        file.write_text(generated)
        live.start()
        file.unlink()
        wait_reported(live, True)
        refuses_rotation(live, "no longer has")
        file.write_text(generated + "\r\n", encoding="utf-16")
        wait_reported(live, False)
        file.write_text(FOREIGN)
        wait_reported(live, True)
        refuses_rotation(live, "no longer has")
        admin(live, "cluster", "rotate-master-key", "--wait", "--key-file", str(supplied))
        check_equal(file.read_text(), FOREIGN, "the other key")
        live.environment = {"GABION_MASTER_KEY_FILE": str(supplied)}
        check_equal(live.restart().s3().get("data", "key").body, b"kept", "the object")
        admin(live, "cluster", "rotate-master-key", "--wait")
        admin(live, "destroy", "bucket", "data", "--backups", "--confirm", "data", code=None)
        check_equal(copies(supplied), set(supplied.read_text().split()), "the keys that remain after a secure deletion")


run_test(body)
