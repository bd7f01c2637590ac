"""What an operator needs on the bad day: several repositories, a deleted tenant, one file, and a new passphrase."""

import json
import subprocess

from disaster import Repository, flush, moment, restore
from disk_tenant import Tenant, allow, succeeds
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from people import ACCEPTED, REJECTED, Office
from server import Server, binary, pause
from tenancy import client

INVALID, REFUSED, FAILED = 2, 5, 10
PASSWORD = "Correct-horse-1"


def tenant_with_data(server, name):
    tenant = Tenant(server, name)
    s3 = client(server, tenant.root)
    succeeds(s3.create_bucket("data"))
    for key in ("x", "x.bak"):
        succeeds(s3.put("data", key, name.encode() * 5000))
    return tenant


def check_tenant(server, tenant):
    check_equal(client(server, tenant.root).get("data", "x").body, tenant.name.encode() * 5000, f"the object of {tenant.name}")


def opens(repository, passphrase):
    command = [binary(), "backup", "ls", "--from", str(repository), "--passphrase-file", str(passphrase)]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def several_repositories(old, directory):
    tenants = [tenant_with_data(old, name) for name in ("acme", "zenith", "third")]
    repositories = [Repository(directory / tenant.name) for tenant in tenants]
    for tenant, repository in zip(tenants, repositories):
        admin(old, "backup", "add", tenant.name, str(repository.path), "--passphrase-file", str(repository.passphrase), "--tenant", tenant.name)
        admin(old, "backup", "now", tenant.name, "--wait")
        admin(old, "backup", "rm", tenant.name, "--yes")
    with Server(directory / "new", drives=1) as new:
        succeeds(new.s3().create_bucket("own"))
        for repository in repositories[:2]:
            repository.restore(new, "--yes", "--wait")
        files = sorted(repositories[2].path.rglob("*"))
        admin(new, "backup", "attach", "main", str(repositories[2].path), "--passphrase-file", str(repositories[2].passphrase))
        advice = admin(new, "backup", "restore", "main", "--bucket", "third:data", "--to", "copy", code=None).stderr
        check("--tenant third" in advice, advice)
        restore(new, "--tenant", "third", "--yes")
        for tenant in tenants:
            check_tenant(new, tenant)
        admin(new, "backup", "restore", "main", "--tenant", "third", "--yes", code=REFUSED)

        say("one file")
        s3 = client(new, tenants[2].root)
        for key in ("x", "x.bak", "x.new"):
            succeeds(s3.put("data", key, b"later"))
        pause(0.01)
        in_place = ("backup", "restore", "main", "--bucket", "third:data", "--in-place", "--at", "latest", "--yes", "--wait")
        check("key is empty" in admin(new, *in_place, "--key", "", code=INVALID).stderr, "an empty key is accepted")
        restore(new, "--bucket", "third:data", "--key", "x", "--in-place", "--at", "latest", "--yes")
        check_tenant(new, tenants[2])
        check_equal([s3.get("data", key).body for key in ("x.bak", "x.new")], [b"later"] * 2, "the neighbours of the file")
        admin(new, "backup", "prune", "main", code=REFUSED)
        check("NO_BACKUP" in admin(new, "--json", "doctor", code=None).stdout, "an attached repository counts as a backup")
        admin(new, "backup", "rm", "main")
        check_equal(sorted(repositories[2].path.rglob("*")), files, "the attached repository")


def receipt(server, order):
    return json.loads(admin(server, "receipt", "show", order).stdout)


def deleted_tenant(server, repository, directory):
    tenant = tenant_with_data(server, "mistake")
    flush(server)
    before = moment()
    order = json.loads(admin(server, "tenant", "delete", "mistake", "--with-data", "--confirm", "mistake").stdout)["id"]
    flush(server)
    wish = ("backup", "restore", "main", "--tenant", "mistake", "--at", before, "--yes", "--wait")
    check("--undelete" in admin(server, *wish, code=REFUSED).stderr, "the refusal names no way")
    check("unreadableSince" in receipt(server, order), "the receipt before the restore")
    admin(server, *wish, "--undelete")
    check_tenant(server, tenant)
    corrected = receipt(server, order)
    check(corrected["restored"] and "unreadableSince" not in corrected, f"the receipt is not corrected: {corrected}")
    wait_until(lambda: "restores/undeletions" in admin(server, "audit", "export").stdout, 30, "the audit log has the override", 0.2)
    flush(server)
    with Server(directory, drives=1) as new:
        repository.restore(new, "--yes", "--wait")
        check_tenant(new, tenant)


def revoked_credentials(server, *_):
    office, names = Office(server, "revoking"), ("kept", "disabled", "deleted", "rekeyed", "reset")
    keys = {name: office.user(name, allow("s3:*", "*")).s3 for name in names}
    for name in ("kept", "reset"):
        office.set_password(name, PASSWORD)
    flush(server)
    before = moment()
    office.command("user", "disable", "disabled")
    office.command("user", "delete", "deleted", "--yes")
    office.iam("DeleteAccessKey", UserName="rekeyed", AccessKeyId=keys["rekeyed"].credentials.access_key)
    office.iam("UpdateLoginProfile", UserName="reset", Password=PASSWORD + "2")
    flush(server)
    admin(server, "tenant", "delete", "revoking", "--with-data", "--confirm", "revoking")
    flush(server)
    job = restore(server, "--tenant", "revoking", "--at", before, "--undelete", "--yes")
    revoked = [each["reason"] for each in job["findings"] if each["what"] == "revoked"]
    check_equal([name for name in names if keys[name].request("GET", "/").ok], ["kept", "reset"], "whose keys work")
    check_equal([office.attempt(name, PASSWORD) for name in ("kept", "reset")], [ACCEPTED, REJECTED], "the old passwords")
    for words in ("/disabled is disabled", "/deleted is disabled", "/rekeyed is inactive", "/reset needs a new password"):
        check(any(words in each for each in revoked), f"the findings lack {words!r}: {revoked}")


def destroyed_bucket(server, *_):
    tenant = tenant_with_data(server, "careless")
    flush(server)
    wish = ("--bucket", "careless:data", "--in-place", "--at", moment(), "--yes")
    admin(server, "destroy", "bucket", "--tenant", "careless", "data", "--confirm", "data")
    flush(server)
    check("--undelete" in restore(server, *wish, code=FAILED)["problem"], "the refusal names no way")
    restore(server, *wish, "--undelete")
    check_tenant(server, tenant)


def purged_tenant(server, *_):
    tenant_with_data(server, "erased")
    flush(server)
    before = moment()
    order = json.loads(admin(server, "tenant", "delete", "erased", "--with-data", "--confirm", "erased").stdout)["id"]
    admin(server, "backup", "purge", order)
    refusal = admin(server, "backup", "restore", "main", "--tenant", "erased", "--at", before, "--undelete", "--yes", code=None).stderr
    check("has no tenant 'erased'" in refusal, refusal)
    admin(server, "backup", "verify", "main", "--read", "100%")


def modes_and_links(server, *_):
    disk = Tenant(server, "office").api.create("team")
    disk.put("run.sh", b"text", mode=0o755)
    node = disk.entry("run.sh")["id"]
    flush(server)
    before = moment()
    disk.put("run.sh", b"text", mode=0o600)
    flush(server)
    restore(server, "--bucket", "office:team", "--in-place", "--at", before)
    entry = disk.entry("run.sh")
    check_equal((entry["mode"], entry["id"]), (0o755, node), "the mode and identity of the file")


def new_passphrase(server, repository, directory):
    directory.mkdir()
    other = repository.snapshot(server, directory / "other-disk")
    second, third = directory / "second", directory / "third"
    second.write_text("the second passphrase")
    third.write_text("the third passphrase")
    admin(server, "backup", "passphrase", "main", "--passphrase-file", str(second), "--add")
    check(opens(repository.path, second) and opens(repository.path, repository.passphrase), "both passphrases open it")
    admin(server, "backup", "passphrase", "main", "--passphrase-file", str(third))
    check_equal([opens(repository.path, each) for each in (repository.passphrase, second, third)], [False, False, True], "what opens it")
    repository.path.rename(directory / "away")
    other.rename(repository.path)
    flush(server)
    check_equal([opens(repository.path, each) for each in (repository.passphrase, third)], [False, True], "the other disk")


def new_retention(server, *_):
    def starts():
        return [point["from"] for point in admin_json(server, "backup", "points", "main")["items"]]

    before = starts()
    check_equal(admin_json(server, "backup", "set", "main", "--keep", "30d,2y")["keep"], "30d,2y", "the retention")
    admin(server, "backup", "set", "main", "--keep", "soon", code=2)
    admin(server, "backup", "set", "main", "--lock", "30d", code=2)
    flush(server)
    check_equal(starts(), before, "the points")


def main(directory):
    repository = Repository(directory)
    with Server(directory / "server", drives=1, arguments=["--backup-interval", "1"]) as server:
        several_repositories(server, directory / "several")
        repository.add(server)
        for case in (deleted_tenant, revoked_credentials, destroyed_bucket, purged_tenant, modes_and_links, new_retention, new_passphrase):
            say(case.__name__)
            case(server, repository, directory / case.__name__)


run_test(main)
