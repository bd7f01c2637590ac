"""A repository in a bucket that keeps versions: a purge erases the old versions of its files, or names the lock."""

import base64
import hashlib
import json
import re

from disaster import Repository
from disk_tenant import Tenant, succeeds
from operator_cli import admin
from outcome import check, check_equal, run_test
from payload import stream
from server import ROOT, Server

RETENTION = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
             b"<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")


def versions(s3, bucket, prefix):
    """The keys of all versions and delete markers, without those of the usage history."""
    listing = succeeds(s3.request("GET", f"/{bucket}", query=[("versions", ""), ("prefix", prefix)]))
    return [key for key in re.findall(r"<Key>([^<]*)</Key>", listing.body.decode()) if "/usage/" not in key]


def body(directory):
    with Server(directory / "source", drives=1) as source, Server(directory / "target", drives=1) as target:
        vault = target.s3()
        for bucket in ("versioned", "locked"):
            succeeds(vault.request("PUT", f"/{bucket}", headers={"x-amz-bucket-object-lock-enabled": "true"}))
        digest = {"content-md5": base64.b64encode(hashlib.md5(RETENTION).digest()).decode()}
        succeeds(vault.request("PUT", "/locked", query=[("object-lock", "")], headers=digest, body=RETENTION))
        (directory / "secret").write_text(ROOT.secret_key)
        admin(source, "remote", "add", "far", f"http://127.0.0.1:{target.port}", "--access-key", ROOT.access_key,
              "--secret-key-file", str(directory / "secret"))

        s3 = Tenant(source, "acme").api.s3
        succeeds(s3.create_bucket("plans"))
        succeeds(s3.put("plans", "large", stream(1, 3_000_000)))
        passphrase = str(Repository(directory).passphrase)
        for name in ("versioned", "locked"):
            admin(source, "backup", "add", name, f"far/{name}", "--passphrase-file", passphrase)
            admin(source, "backup", "now", name, "--wait")
            admin(source, "backup", "verify", name, "--read", "100%")
        packs = versions(vault, "versioned", "packs/")
        check_equal(len(packs), 1, "the packs")
        succeeds(vault.delete("versioned", packs[0]))  # as a lifecycle rule would: its bytes stay under a delete marker

        order = json.loads(admin(source, "destroy", "bucket", "--tenant", "acme", "plans", "--confirm", "plans").stdout)["id"]
        purge = admin(source, "backup", "purge", order, code=None)
        check(purge.returncode != 0 and "object lock" in purge.stderr, f"the purge of a locked target: {purge.stderr}")
        receipt = json.loads(admin(source, "receipt", "show", order).stdout)
        states = {each["backup"]: each["state"] for each in receipt["repositories"]}
        check(states["versioned"] == "purged" and states["locked"] != "purged", f"the receipt says {states}")
        left = [key for folder in ("keys/", "tables/", "packs/") for key in versions(vault, "versioned", folder)]
        check_equal([key for key in left if "/config/" not in key], [], "what the purge has left")
        check_equal(len(versions(vault, "locked", "packs/")), 1, "the packs under the lock")


if __name__ == "__main__":
    run_test(body)
