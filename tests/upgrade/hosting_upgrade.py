"""Until an upgrade from 0.5.0 is finished, nothing of level 5 is stored: the commands that need it say so, and `tenant delete
--with-data` takes its earlier steps. A limit from that time binds the tenant once the operator has set it again."""

import json
from pathlib import Path

from drive_set import DriveSet, shift_for, unpack
from outcome import check, check_equal, run_test
from s3 import Credentials

NOT_FOUND, REFUSED, CONFLICT = 4, 5, 6
NEW_COMMANDS = ("admin-key create billing --allow usage", "quota set --default-for tenants --bytes 1GiB",
                "tenant restrict staying")
QUOTA = "quota set --tenant staying --bucket photos --bytes"


def body(directory):
    manifest = unpack(Path(__file__).resolve().parent / "0.5.0" / "one-node-stopped.tar.xz", directory / "node")
    drives = DriveSet(directory / "node", 1, shift_for(manifest))
    drives.start()
    roots = {}
    for name in ("leaving", "staying"):
        key = drives.admin("tenant", "create", name)
        roots[name] = (key["accessKey"], key["secretKey"])
        s3 = drives.client(roots[name])
        check(s3.create_bucket("photos").ok and s3.put("photos", "cat", b"data").ok, "an upload failed")
    for command in NEW_COMMANDS:
        done = drives.run(*command.split())
        check(done.returncode == CONFLICT and "upgrade finish" in done.stderr, f"{command} at level 4: {done}")
    receipt = json.loads(drives.run("tenant", "delete", "leaving", "--with-data", "--confirm", "leaving").stdout)
    check_equal((receipt["objects"], drives.run("tenant", "show", "leaving").returncode), (1, NOT_FOUND), "the deletion")
    drives.admin(*QUOTA.split(), "1000")

    drives.finish_upgrade()
    for command in NEW_COMMANDS:
        drives.admin(*command.split())
    for code in (0, REFUSED):
        raised = drives.run(*QUOTA.split(), "2000", credentials=Credentials(*roots["staying"]))
        check_equal(raised.returncode, code, f"the tenant raises the quota: {raised.stderr}")
        drives.admin(*QUOTA.split(), str(1000 + code))
    drives.stop()


run_test(body)
