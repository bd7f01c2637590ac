"""What a recovery's dry run names, the restore's subcommands and credentials, and the receipts of a recovered cluster."""

import json
import os
import subprocess

from backups import JOB_FAILED
from disaster import Repository, flush, moment
from meddler import Meddler
from operator_cli import admin, admin_json, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from replication import add_remote, must, put_document
from server import ROOT, Server, binary, clean_environment

EXPIRY = "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Days>99</Days></Expiration></Rule></LifecycleConfiguration>"
PUBLIC = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::data/*"}
USAGE, DENIED, NOT_FOUND, CONFLICT, UNAVAILABLE = 2, 3, 4, 6, 9


def run_all(server, commands):
    for command in commands.split(";"):
        admin(server, *command.split())


def grant_and_revoke(old, repository):
    """Returns a time between the two, and words of each revocation."""
    s3 = old.s3()
    must(s3.create_bucket("data"))
    must(s3.put("data", "file", os.urandom(1 << 20)))
    must(s3.copy("data", "copy", "data", "file"))
    must(put_document(s3, "/data", "lifecycle", EXPIRY))
    must(s3.request("DELETE", "/data", [("publicAccessBlock", "")]))
    must(put_document(s3, "/data", "policy", json.dumps({"Version": "2012-10-17", "Statement": [PUBLIC]})))
    run_all(old, f"""user create ann; user create bob; user create stays; key create stays; user passwd ann; user invite guest;
                     tenant create acme; disk create team; disk share team --user ann --role editor;
                     edge add branch --tenant default --address 127.0.1.0/24 --origin {old.endpoint}""")
    must(s3.put("team", "plan", b"x"))
    key, link = admin_json(old, "key", "create", "ann")["accessKey"], admin_json(old, "disk", "link", "create", "team", "plan")["id"]
    repository.add(old)
    before = moment()
    run_all(old, f"""key disable {key}; user disable bob; user passwd ann; tenant suspend acme; disk link revoke team {link};
                     disk share team --user ann --role reader; user create late""")
    must(s3.request("DELETE", "/data", [("policy", "")]))
    must(s3.create_bucket("later"))
    flush(old)
    return before, [key, link, "user default/bob", "default/ann needs a new password", "tenant acme", "ann is no longer editor",
                    "policy of the bucket data"]  # fmt: skip


def check_named(job, what, wanted):
    reasons = [each["reason"] for each in job["findings"] if each["what"] == what]
    check(len(reasons) == len(wanted) and all(any(words in each for each in reasons) for words in wanted), f"{what}: {reasons}")


def plans(new, repository, before, revoked):
    latest = json.loads(repository.restore(new, "--dry-run", "--json").stdout)
    always = ["edge cache branch", "invitation or reset link of the user default/guest"]
    check_named(latest, "revoked", [])
    check_named(latest, "omitted", always)
    check_equal((latest["space"]["fits"], latest["space"]["neededBytes"] >> 20), ("yes", 1), "the space, with a copy counted once")
    say(repository.restore(new, "--at", before, "--dry-run").stdout)
    for how in ("--dry-run", "--yes"):
        job = json.loads(repository.restore(new, "--at", before, how, "--wait", "--json").stdout)
        check_named(job, "revoked", revoked)
        check_named(job, "omitted", [*always, "user default/late", "bucket later"])
    return job["name"]


def subcommands(new, name):
    def restore(*arguments, code=0):
        return admin(new, "backup", "restore", *arguments, code=code)

    check_equal(restore("status", name).stdout, restore("--status", name).stdout, "the two forms")
    check(f"enable-rules {name}" in restore("status", "--wait").stderr, "the next step is not named")
    restore("cancel", code=NOT_FOUND)
    restore("cancel", name, code=CONFLICT)
    restore("enable-rules", "--dry-run", code=USAGE)
    check_equal(new.s3().request("GET", "/data", [("lifecycle", "")]).status, 404, "the rules before they are enabled")
    restore("enable-rules")
    must(new.s3().request("GET", "/data", [("lifecycle", "")]))
    restore("--resume", name)
    check("no backup" in restore("status", "--bucket", "data", "--to", "other", code=NOT_FOUND).stderr, "a backup named status")


def command_with(server, variables, endpoint, *arguments):
    return subprocess.run([binary(), "admin", "--endpoint", endpoint, *arguments], env=clean_environment(server.directory) | variables,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=200, check=False)


def incomplete_answer(new, name):
    """An answer without the member that decides is no success."""

    def drop_member(exchange):
        status, _, text = exchange.fetch()
        exchange.respond(status, {}, text.replace(b'"heldBuckets"', b'"other"'))

    with Meddler(new.admin_port) as proxy:
        proxy.rule = drop_member
        done = command_with(new, new.credentials_environment, proxy.url, "backup", "restore", "--resume", name)
    check(done.returncode == UNAVAILABLE and "heldBuckets" in done.stderr, f"{done}")


def second_recovery(new, far, repository, directory):
    """From S3, onto a server with generated credentials. Its receipts name both earlier repositories."""
    passphrase = ("--passphrase-file", str(repository.passphrase))
    admin(new, "backup", "add", "main", str(repository.path), *passphrase, code=CONFLICT)
    must(far.s3().create_bucket("offsite"))
    add_remote(new, "far", far.endpoint)
    admin(new, "backup", "add", "main", "far/offsite", *passphrase)
    flush(new)
    third = Server(directory, drives=1)
    third.credentials_environment = {}
    aws = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
    with third:
        done = command_with(third, aws, third.admin_endpoint, "backup", "restore", "--cluster", "--from", f"{far.endpoint}/offsite", *passphrase, "--yes", "--wait")
        check_equal(done.returncode, 0, f"the recovery with the repository's key in AWS_*: {done.stderr}")
        check_equal(command_with(third, aws, third.admin_endpoint, "status").returncode, DENIED, "any other command with that key")
        receipt = json.loads(command_with(third, {}, third.admin_endpoint, "destroy", "bucket", "data", "--confirm", "data").stdout)
    check_equal({each["target"]: each["state"] for each in receipt["repositories"]},
                {str(repository.path): "unmanaged", f"{far.endpoint}/offsite": "unmanaged"}, "the repositories")  # fmt: skip


def damaged_repository(repository, directory):
    pack = max(repository.path.glob("packs/*-*/*"), key=lambda path: path.stat().st_size)
    content = pack.read_bytes()

    def check_failures(server, *how):
        job = json.loads(repository.restore(server, *how, "--json", code=JOB_FAILED).stdout)
        check_equal([each["key"] for each in job["findings"] if each["what"] == "failed"], ["copy", "file"], "what cannot be restored")

    with Server(directory, drives=1) as server:
        pack.write_bytes(content[:100])
        check_failures(server, "--dry-run")
        pack.unlink()
        check_failures(server, "--dry-run")
        check_failures(server, "--yes", "--wait")
        wait_code(server, "RESTORE_INCOMPLETE")
        admin(server, "health", "acknowledge", "RESTORE_INCOMPLETE")
        wait_code_gone(server, "RESTORE_INCOMPLETE")
        check_failures(server, "--yes", "--wait")
        wait_code(server, "RESTORE_INCOMPLETE")
        pack.write_bytes(content)
        repository.restore(server, "--yes", "--wait")
        wait_code_gone(server, "RESTORE_INCOMPLETE")


def settings_do_not_wait(directory):
    """Otherwise a recovery gives objects the access rights of up to an interval before."""
    repository = Repository(directory)
    with Server(directory / "server", drives=1, arguments=["--backup-interval", "3600"]) as server:
        must(server.s3().create_bucket("data"))
        repository.add(server)
        for change in (lambda: admin(server, "user", "create", "ann"), lambda: put_document(server.s3(), "/data", "lifecycle", EXPIRY)):
            before = set(repository.path.glob("heads/config/*"))
            change()
            wait_until(lambda: set(repository.path.glob("heads/config/*")) - before, 30, "the change reaches the repository")
            flush(server)


def body(directory):
    settings_do_not_wait(directory / "settings")
    repository = Repository(directory)
    with Server(directory / "old", drives=1) as old:
        before, revoked = grant_and_revoke(old, repository)
    damaged_repository(repository, directory / "damaged")
    with Server(directory / "new", drives=1) as new, Server(directory / "far", drives=1) as far:
        name = plans(new, repository, before, revoked)
        subcommands(new, name)
        incomplete_answer(new, name)
        check("would be refused" in repository.restore(new, "--dry-run").stdout, "a dry run on a cluster that is not empty")
        second_recovery(new, far, repository, directory / "third")


if __name__ == "__main__":
    run_test(body)
