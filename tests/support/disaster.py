"""The disaster: a cluster under load is backed up, loses all its drives, and is restored on a cluster of another shape."""

import bisect
import json
import os
import random
import shutil
import signal
import time
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone

from disk_api import DiskApi, failure
from disk_tenant import succeeds
from ledger import Ledger
from load import Load, check_sweep
from one_of_everything import Everything, differences, set_versioning
from operator_cli import admin, admin_json, problems
from outcome import check, check_equal, say, wait_until
from sources import source_seed
from tenancy import client

SETTINGS = ["--customer-keys-over-http", "yes"]
LOADED = ("busy", "busy-versions")
RUN = 19


def moment(seconds=None):
    """In a zone that is not UTC, as the operator's may be."""
    return datetime.fromtimestamp(seconds or time.time(), timezone(timedelta(hours=-7))).isoformat()


class Repository:
    def __init__(self, directory):
        self.path, self.passphrase = directory / "repository", directory / "passphrase"
        self.path.mkdir(parents=True)
        self.passphrase.write_text("a long passphrase for the test\r\n")

    def add(self, server, *scope):
        admin(server, "backup", "add", "main", str(self.path), "--passphrase-file", str(self.passphrase), *scope)
        flush(server)

    def snapshot(self, server, target):
        """Suspends the server meanwhile: even an idle backup compacts, and the copy could get a head without its tables."""
        server.signal(signal.SIGSTOP)
        try:
            return shutil.copytree(self.path, target, ignore=shutil.ignore_patterns("*.tmp"), dirs_exist_ok=True)
        finally:
            server.signal(signal.SIGCONT)

    def restore(self, server, *more, code=0):
        source = ("--from", str(self.path), "--passphrase-file", str(self.passphrase))
        return admin(server, "backup", "restore", "--cluster", *source, *more, code=code)


def flush(server):
    admin(server, "backup", "now", "main", "--wait")


def restore(server, *arguments, code=0):
    """The finished job, with its findings."""
    return json.loads(admin(server, "--json", "backup", "restore", "main", *arguments, "--wait", code=code).stdout)


@contextmanager
def stalled(pack):
    """Reading this file of a repository hangs, so no restore that needs it can end. Kill the node before the block ends."""
    aside = pack.rename(pack.parents[3] / "stalled")
    os.mkfifo(pack)
    yield
    aside.replace(pack)


class Renamed:
    """Reads the bucket `name` whichever is asked for."""

    def __init__(self, s3, name):
        self.s3, self.name = s3, name

    def get(self, _, key):
        return self.s3.get(self.name, key)

    def list(self, _, page):
        return self.s3.list(self.name, page=page)


class History:
    """Load on one bucket, with a ledger that knows the time of each outcome."""

    def __init__(self, server, directory, bucket, sizes):
        self.bucket, self.marks = bucket, []
        self.ledger = Ledger(directory / f"{bucket}.ledger", RUN, lambda lines: self.marks.append((time.time(), lines)))
        self.load = Load(server, self.ledger, bucket, workers=2, keys_per_worker=8, sizes=sizes)

    def at(self, seconds):
        place = bisect.bisect(self.marks, (seconds, 0))
        return Ledger.at(self.ledger.path, RUN, self.marks[place - 1][1], self.marks[place][1])

    def random_time(self, rng):
        return rng.uniform(self.marks[10][0], self.marks[-2][0])


def check_points(server, histories, count):
    seed = source_seed()
    say(f"points in time with seed {seed}")
    rng = random.Random(seed)
    for history in histories:
        for number in range(count):
            seconds, name = history.random_time(rng), f"{history.bucket}-at-{number}"
            restore(server, "--bucket", history.bucket, "--at", moment(seconds), "--to", name)
            check_sweep(history.at(seconds), Renamed(server.s3(), name), f"{history.bucket} at {moment(seconds)}")
            last = name
    return last, history.at(seconds)


def check_restored(server, everything, before):
    s3 = client(server, everything.tenant.root)
    wait_until(lambda: s3.get("plain", "frozen").error_code() == "KMS.DisabledException", 10, "this node has the disabled key")
    wrong = differences(everything.describe(server), before)
    check(not wrong, f"{len(wrong)} differences after the restore:\n" + "\n".join(wrong[:8]))
    removal = s3.request("DELETE", "/locked/contract", [("versionId", everything.locked_version)])
    check_equal(removal.error_code(), "AccessDenied", "deleting the locked version")
    disk = DiskApi.of(server, everything.tenant.root).disk("team")
    check_equal(failure(disk.call("GET", "changes", cursor=everything.cursor)), (410, "ListAgain"), "an old cursor")
    disk.do("restore", **{name: value for name, value in disk.trash()[0].items() if name in ("path", "deletion")})
    check_equal(disk.read("old/a"), b"a", "a file from the restored trash")
    everything.use_second_factor(server)
    admin(server, "tenant", "create", "former", code=6)
    admin(server, "kms", "enable", "acme/frozen")
    check_equal(len(succeeds(s3.get("plain", "frozen")).body), 20_000, "the object under the key that was disabled")
    newer = succeeds(s3.put("versions", "report", b"after the restore")).headers["x-amz-version-id"]
    check_equal(s3.get("versions", "report").headers["x-amz-version-id"], newer, "the current version after a write")


def check_rules(server, everything):
    def lifecycle():
        return client(server, everything.tenant.root).request("GET", "/plain", [("lifecycle", "")]).status

    check_equal(lifecycle(), 404, "the lifecycle rules before --resume")
    check("RESTORE_RULES_OFF" in problems(admin_json(server, "cluster", "status")), "the status does not say that rules are off")
    admin(server, "backup", "restore", "--resume")
    check_equal(lifecycle(), 200, "the lifecycle rules after --resume")
    check("RESTORE_RULES_OFF" not in problems(admin_json(server, "cluster", "status")), "the status says that rules are off")


def run_disaster(directory, start_old, start_new, sizes, operations, points, meanwhile=lambda server: None):
    """`start_old` and `start_new` return the running servers of a cluster. Returns the new ones."""
    old, repository = start_old(directory / "old"), Repository(directory)
    for bucket in LOADED:
        succeeds(old[0].s3().create_bucket(bucket))
    set_versioning(old[0].s3(), LOADED[1])
    repository.add(old[0])
    histories = [History(old[-1], directory, bucket, sizes) for bucket in LOADED]
    for history in histories:
        history.load.start()
    everything = Everything(old[0])
    meanwhile(old[0])
    wait_until(lambda: all(history.ledger.acks >= operations for history in histories), 300, "the load has run")
    for history in histories:
        history.load.stop()
    before = everything.describe(old[0])
    flush(old[0])
    copy, ledger_of_copy = check_points(old[0], histories, points)
    flush(old[0])
    for server in old:
        server.kill()
    shutil.rmtree(directory / "old")

    new = start_new(directory / "new")
    refused = repository.restore(new[0], code=1)
    check("--yes" in refused.stderr, f"a restore without confirmation: {refused.stderr}")
    say(repository.restore(new[0], "--yes", "--wait").stdout)
    for history in histories:
        check_sweep(history.ledger, new[-1].s3(), f"{history.bucket} after the restore")
    check_sweep(ledger_of_copy, Renamed(new[-1].s3(), copy), "a restored bucket that was backed up in its turn")
    check_restored(new[-1], everything, before)
    check_rules(new[0], everything)
    return new
