"""An attacker has the credentials of the backup's bucket. Object Lock keeps its files, and a recovery reads them as they were."""

import os
from datetime import datetime, timezone

from backups import status
from disaster import Repository, flush, moment
from operator_cli import admin
from outcome import check, check_equal, run_test, wait_until
from replication import add_remote, histories, must, versioned_bucket
from s3 import object_path
from server import ROOT, Server, pause
from trio import Snapshot

INVALID = 2


def days_locked(s3):
    """Of the files that a recovery of the latest point needs, which are all but older heads and the two hints."""
    keys = [key for key in s3.list("vault") if "probe" not in key and not key.startswith(("heads/", "latest", "owner"))]
    dates = [s3.head("vault", key).headers.get("x-amz-object-lock-retain-until-date") for key in keys]
    check(any(key.startswith("packs/") for key in keys) and all(dates), "a file has no lock")
    return min((datetime.fromisoformat(date.replace("Z", "+00:00")) - datetime.now(timezone.utc)).days for date in dates)


def set_lock(server, s3, days):
    before = status(server).get("lockedUntil")
    admin(server, "backup", "set", "main", "--lock", f"{days}d")
    wait_until(lambda: status(server).get("lockedUntil") != before, 60, "the locks are extended", 0.2)
    check(days_locked(s3) >= days, f"a file is locked for less than {days} days")


def attack(s3):
    for number, (key, versions) in enumerate(histories(s3, "vault").items()):
        for _, _, version in versions:
            s3.request("DELETE", object_path("vault", key), [("versionId", version)], {"x-amz-bypass-governance-retention": "true"})
        must(s3.put("vault", key, b"encrypted") if number % 2 else s3.delete("vault", key))


def main(directory):
    passphrase = ("--passphrase-file", str(Repository(directory).passphrase))
    contents = {key: os.urandom(100_000) for key in ("before-the-lock", "after-the-lock")}
    with Server(directory / "far", drives=1) as far:
        s3 = far.s3()
        versioned_bucket(s3, "vault", lock=True)
        must(s3.create_bucket("plain"))
        with Server(directory / "old", drives=1) as old:
            add_remote(old, "far", far.endpoint)
            refusal = admin(old, "backup", "add", "main", "far/plain", *passphrase, "--lock", "30d", code=INVALID).stderr
            check("Object Lock" in refusal, refusal)
            must(old.s3().create_bucket("data"))
            admin(old, "backup", "add", "main", "far/vault", *passphrase)
            for days, (key, content) in zip((7, 60), contents.items()):
                must(old.s3().put("data", key, content))
                flush(old)
                if days == 60:
                    check(days_locked(s3) >= 7, "a new file has no lock")
                    far.stop()
                    snapshot = Snapshot(far.drives, directory / "snapshot")
                    s3 = far.start().s3()
                set_lock(old, s3, days)
            far.stop()
            snapshot.put_back()
            s3 = far.start().s3()
            flush(old)
            wait_until(lambda: days_locked(s3) >= 60, 60, "the locks of the older copy are extended", 0.2)
            admin(old, "backup", "prune", "main")
            admin(old, "backup", "verify", "main")
        pause(1.1)  # listings have whole seconds
        before = moment()
        pause(1.1)
        attack(s3)

        with Server(directory / "new", drives=1) as new:
            new.admin_environment = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
            recovery = ("backup", "restore", "--cluster", "--from", far.endpoint + "/vault", *passphrase, "--yes", "--wait")
            check(admin(new, *recovery, code=None).stderr.count("--as-of") == 1, "the refusal names no remedy")
            admin(new, *recovery, "--as-of", before)
            check_equal({key: new.s3().get("data", key).body for key in contents}, contents, "the recovered objects")
            admin(new, "backup", "attach", "old", "far/vault", *passphrase, "--as-of", before)
            admin(new, "backup", "restore", "old", "--bucket", "data", "--to", "copy", "--wait")
            check_equal(sorted(new.s3().list("copy")), sorted(contents), "a copy from the attached repository")


run_test(main)
