"""A backup to a second server. While that is away, refuses the credentials, is full or stalls, clients are served, health says why
the backup waits, and afterwards every moment of that time can be restored."""

from backups import JOB_FAILED, check_saved, saved, wait_no_problem, wait_problem
from disaster import Repository, flush, moment
from disk_tenant import Tenant, succeeds
from operator_cli import admin
from outcome import check, run_test, say, wait_until
from payload import stream
from relay import Relay
from server import Server
from tenancy import Admin


class Rig:
    def __init__(self, directory, source, target):
        self.source, self.target, self.secret = source, target, directory / "secret"
        self.vault, self.relay = Tenant(target, "vault"), Relay(target.port)
        self.moments = {}
        succeeds(self.vault.api.s3.create_bucket("backups"))
        succeeds(source.s3().create_bucket("data"))
        self.key = self.vault.root
        admin(source, "remote", "add", "offsite", self.relay.endpoint, *self.credentials())
        self.add = ["backup", "add", "main", "--passphrase-file", str(Repository(directory).passphrase)]

    def credentials(self):
        self.secret.write_text(self.key.secret_key)
        return ["--access-key", self.key.access_key, "--secret-key-file", str(self.secret)]

    def write(self):
        """A version that only the backup's hold keeps."""
        s3, data = self.source.s3(), stream(len(self.moments), 300_000)
        succeeds(s3.put("data", "key", data))
        self.moments[moment()] = data
        succeeds(s3.put("data", "key", b"overwritten"))

    def fails(self, words):
        self.write()
        said = admin(self.source, "backup", "now", "--wait", code=JOB_FAILED).stderr
        check(words in said, f"the cause is not '{words}': {said}")
        wait_problem(self.source, "BACKUP_FAILING", words)

    def recovers(self):
        flush(self.source)
        wait_no_problem(self.source)


def adding(rig):
    said = admin(rig.source, *rig.add, "offsite/absent", code=None)
    check(said.returncode != 0 and "NoSuchBucket" in said.stderr, f"a bucket that does not exist: {said.stderr}")
    check("REMOTE/BUCKET" in admin(rig.source, *rig.add, "offsite", code=2).stderr, "a remote without a bucket")
    admin(rig.source, *rig.add, "offsite/backups/site a/")
    flush(rig.source)
    check(all(key.startswith("site a/") for key in rig.vault.api.s3.list("backups")), "files lie outside the prefix")
    check("backup main" in admin(rig.source, "remote", "rm", "offsite", code=6).stderr, "the remote of a backup can be removed")


def away(rig):
    rig.target.stop()
    rig.fails("offsite/backups")
    rig.target.start()
    rig.recovers()


def refused(rig):
    old, rig.key = rig.key, Admin(rig.target).key("key", "create", "--tenant", "vault", "--root")
    rig.vault.admin("key", "disable", old.access_key)
    rig.fails("InvalidAccessKeyId")
    admin(rig.source, "remote", "set", "offsite", *rig.credentials())
    rig.recovers()


def full(rig):
    rig.vault.admin("quota", "set", "--bytes", "1")
    rig.fails("Quota")
    rig.vault.admin("quota", "rm")
    wait_until(lambda: admin(rig.source, "backup", "now", "--wait", code=None).returncode == 0, 60, "the backup goes on")


def stalled(rig):
    rig.write()
    rig.relay.reset(stall_after=100_000)
    admin(rig.source, "backup", "now")
    wait_until(rig.relay.is_stalled, 60, "the upload stalls")
    rig.write()
    rig.source.stop()
    rig.relay.reset()
    rig.source.start()
    rig.recovers()


def body(directory):
    with Server(directory / "source", drives=3, arguments=["--gc-grace", "1s"]) as source, Server(directory / "target", drives=1) as target:
        rig = Rig(directory, source, target)
        for case in (adding, away, refused, full, stalled):
            say(case.__name__)
            case(rig)
        for time, data in rig.moments.items():
            check(saved(source, "data", "--at", time) == {"key": data}, f"the object at {time}")
        check_saved(source, "data", "at the end")
        admin(source, "backup", "verify", "--read", "100%")


if __name__ == "__main__":
    run_test(body)
