"""The backup of one tenant in S3, and that of one bucket, each restored onto an empty cluster."""

import os
import subprocess

from disaster import Repository, flush, moment
from disk_tenant import Tenant, succeeds
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test
from server import ROOT, Server, binary, clean_environment
from tenancy import Admin, client, let_in

LARGE = 65 << 20  # the loader stores it in pieces


def restore_from_url(server, url, passphrase, *more):
    environment = clean_environment(server.directory)
    environment.update(GABION_ROOT_ACCESS_KEY=ROOT.access_key, GABION_ROOT_SECRET_KEY=ROOT.secret_key,
                       AWS_ACCESS_KEY_ID=ROOT.access_key, AWS_SECRET_ACCESS_KEY=ROOT.secret_key)
    command = [binary(), "admin", "--endpoint", server.admin_endpoint, "backup", "restore", "--cluster", "--from", url,
               "--passphrase-file", str(passphrase), *more]
    return subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300,
                          check=False)


def names(server, noun, *more):
    return [item["name"] for item in admin_json(server, noun, "ls", *more)["items"]]


def body(directory):
    old, offsite = Server(directory / "old", drives=1).start(), Server(directory / "offsite", drives=1).start()
    repository = Repository(directory)
    succeeds(offsite.s3().create_bucket("vault"))
    (directory / "secret").write_text(ROOT.secret_key)
    credentials = ("--access-key", ROOT.access_key, "--secret-key-file", str(directory / "secret"))
    admin(old, "remote", "add", "offsite", offsite.endpoint, *credentials)
    acme, other = Tenant(old, "acme"), Tenant(old, "other")
    acme.user("ann")
    for tenant, bucket in ((acme, "photos"), (acme, "notes"), (acme, "burnt"), (other, "photos")):
        succeeds(tenant.api.s3.create_bucket(bucket))
        for key in ("kept", "erased"):
            succeeds(tenant.api.s3.put(bucket, key, f"{tenant.name} {bucket}".encode()))
    large = os.urandom(LARGE)
    etag = succeeds(acme.api.s3.put("photos", "large", large)).headers["etag"]
    repository.add(old, "--tenant", "acme", "--bucket", "notes")
    check_equal(admin_json(old, "backup", "drill", "main", "--wait")["versions"], 2, "a drill right after the first pass")
    admin(old, "backup", "add", "far", "offsite/vault/acme", "--passphrase-file", str(repository.passphrase), "--tenant", "acme")
    admin(old, "backup", "now", "far", "--wait")
    then = moment()
    acme.admin("destroy", "object", "photos", "erased", "--confirm", "erased")
    acme.admin("destroy", "bucket", "burnt", "--confirm", "burnt")
    admin(old, "backup", "now", "far", "--wait")
    flush(old)
    old.kill()

    with Server(directory / "tenant", drives=1) as new:
        source = (new, f"{offsite.endpoint}/vault/acme", repository.passphrase)
        refused = restore_from_url(*source, "--at", "2020-01-01", "--yes")
        check(refused.returncode == 2 and "can be restored from" in refused.stderr, f"a time before the backup: {refused}")
        planned = restore_from_url(*source, "--at", then, "--dry-run")
        check("versions\t4\n" in planned.stdout and names(new, "tenant") == ["default"], f"the dry run: {planned}")
        done = restore_from_url(*source, "--at", then, "--yes", "--wait")
        check(done.returncode == 0 and "burnt is left out" in done.stdout, f"the restore of a tenant: {done}")
        check_equal(names(new, "tenant") + names(new, "user", "--tenant", "acme"), ["acme", "default", "ann"], "the accounts")
        s3 = client(new, acme.root)
        check_equal((list(s3.list("photos")), s3.request("HEAD", "/burnt").status), (["kept", "large"], 404), "what is left")
        read = succeeds(s3.get("photos", "large"))
        check(read.body == large and read.headers["etag"] == etag, "the large object has changed")

    with Server(directory / "bucket", drives=1) as new:
        repository.restore(new, "--yes", "--wait")
        check(not let_in(new, acme.root) and not names(new, "user", "--tenant", "acme"), "a bucket's backup has credentials")
        s3 = client(new, Admin(new).key("key", "create", "--tenant", "acme", "--root"))
        check_equal((s3.get("notes", "kept").body, s3.request("HEAD", "/photos").status), (b"acme notes", 404), "the one bucket")
    offsite.stop()


run_test(body)
