"""The repository or the server is put back, the target is away, and the clock jumps. A backup that is current has everything."""

import os
import re
import shutil
import sys
import threading
import time

from backups import points, saved, wait_problem
from disaster import Repository, flush, moment
from meddler import Meddler
from operator_cli import admin, problems, wait_code_gone, wait_status
from outcome import check, check_equal, run_test, say
from replication import add_remote, must
from server import Server, pause
from shifted import DAY, SharedShift
from swift_api import Account
from trio import Snapshot, make_twin

INVALID, FAILED = 2, 10


def check_recovery(repository, directory, objects, users=()):
    with Server(directory, drives=1) as server:
        repository.restore(server, "--yes", "--wait")
        s3 = server.s3()
        for (bucket, key), content in objects.items():
            answer = s3.get(bucket, key)
            check_equal(answer.body if answer.ok else None, content, f"{bucket}/{key} after the recovery")
        check(all(user in admin(server, "user", "ls").stdout for user in users), "a user is missing after the recovery")


def put(server, objects, bucket, key):
    server.s3().create_bucket(bucket)
    objects[bucket, key] = os.urandom(20_000)
    must(server.s3().put(bucket, key, objects[bucket, key]))


def disks_in_rotation(server, repository, objects, directory):
    other = repository.snapshot(server, directory / "other")
    for day in ("tuesday", "wednesday"):
        put(server, objects, "docs", day)
        put(server, objects, day, "x")
        admin(server, "user", "create", day)
        flush(server)
        away = repository.path.rename(directory / "away")
        other.rename(repository.path)
        away.rename(other)
        flush(server)
        check_recovery(repository, directory / day, objects, [day])


def folders_are_gone(server, repository, objects, directory):
    for folder in repository.path.glob("*/*-*"):
        shutil.rmtree(folder)
    flush(server)
    check_recovery(repository, directory, objects)


def copy_lacks_newest_head(server, repository, objects, directory):
    before = set(repository.path.glob("heads/*-*/*"))
    put(server, objects, "docs", "in-the-newest-head")
    flush(server)
    copy = Repository(directory)
    repository.snapshot(server, copy.path)
    for head in set(repository.path.glob("heads/*-*/*")) - before:
        (copy.path / head.relative_to(repository.path)).unlink(missing_ok=True)
    with Server(directory / "empty", drives=1) as empty:
        check("its last changes" in copy.restore(empty, "--yes", "--wait", code=FAILED).stdout, "the loss is not named")


def passphrase_outlives_snapshot(server, repository, _, directory):
    server.stop()
    snapshot = Snapshot(server.drives, directory / "snapshot")
    flush(server.start())
    shutil.copy(repository.passphrase, directory / "again")
    admin(server, "backup", "passphrase", "main", "--passphrase-file", str(directory / "again"))
    files = set(repository.path.glob("unlock/*"))
    server.stop()
    snapshot.put_back()
    flush(server.start())
    check_equal(set(repository.path.glob("unlock/*")), files, "the unlock files")


def server_put_back(server, repository, objects, directory):
    server.stop()
    snapshot = Snapshot(server.drives, directory / "snapshot")
    put(server.start(), objects, "docs", "forgotten")
    flush(server)
    server.stop()
    snapshot.put_back()
    objects["docs", "forgotten"] = None
    put(server.start(), objects, "docs", "instead")
    flush(server)
    check("BACKUP_GAP" in problems(wait_status(server, bool, "a status")), "the other history is not reported")
    check_recovery(repository, directory / "recovered", objects)


def cloned_server(server, repository, objects, directory):
    twin = make_twin(server, directory / "clone")
    put(server.start(), objects, "docs", "of-the-original")
    flush(server)
    with twin as clone:
        must(clone.s3().put("docs", "of-the-clone", b"text"))
        objects["docs", "of-the-clone"] = None
        wait_problem(clone, "BACKUP_FAILING", "has taken it over")
        wait_code_gone(server, "BACKUP_FAILING")
        check("is held" in admin(clone, "backup", "prune", "main", code=FAILED).stderr, "the clone prunes")
        put(server, objects, "docs", "beside-the-clone")
        flush(server)
        check_recovery(repository, directory / "recovered", objects)


def numbers_given_again(server, repository, _, directory):
    """A bucket's number is its position in the log, and the server that was put back uses the same positions again."""

    def make_buckets(stem):
        names = [f"{stem}-{number}" for number in range(12)]
        for name in names:
            must(server.s3().create_bucket(name))
        for name in names:
            must(server.s3().put(name, "name", name.encode()))
        flush(server)
        return names

    server.stop()
    snapshot = Snapshot(server.drives, directory / "snapshot")
    server.start()
    lost = make_buckets("lost")
    before = max(point["until"] for point in points(server) if point["bucket"] in lost)
    server.stop()
    snapshot.put_back()
    server.start()
    shelves = len(list(repository.path.glob("heads/*")))
    made = make_buckets("made")
    say(f"{shelves + len(made) - len(list(repository.path.glob('heads/*')))} numbers were given again")
    check({*lost, *made} <= {point["bucket"] for point in points(server)}, "a bucket has no points")
    for name in lost:
        check_equal(saved(server, name), {"name": name.encode()}, name)
    check(all(point["from"] > before for point in points(server) if point["bucket"] in made), "a new bucket has a lost one's points")


def number_given_before_last_pass(_server, repository, _, directory):
    """The repository has not yet been told that the lost buckets are gone when new ones get their numbers."""
    is_held, may_pass = threading.Event(), threading.Event()

    def hold_heads(exchange):
        if exchange.command == "PUT" and re.search(r"/heads/\w+-\w+/", exchange.target):
            is_held.set()
            may_pass.wait(60)
        exchange.forward()

    def make_buckets(stem, count):
        for number in range(count):
            must(server.s3().create_bucket(f"{stem}-{number}"))
        return {f"{stem}-{number}" for number in range(count)}

    with Server(directory / "far", drives=1) as far, Meddler(far.port) as proxy, Server(directory / "near", drives=1) as server:
        must(far.s3().create_bucket("offsite"))
        add_remote(server, "far", proxy.url)
        admin(server, "backup", "add", "main", "far/offsite", "--passphrase-file", str(repository.passphrase))
        flush(server)
        server.stop()
        snapshot = Snapshot(server.drives, directory / "snapshot")
        server.start()
        make_buckets("lost", 40)
        flush(server)
        server.stop()
        snapshot.put_back()
        proxy.rule = hold_heads
        server.start()
        check(is_held.wait(60), "no lost bucket gets its last pass")
        made = make_buckets("made", 8)
        threading.Timer(3, may_pass.set).start()
        flush(server)
        check_equal({point["bucket"] for point in points(server) if not point["deleted"]}, made, "the buckets that are backed up")


def target_away(server, repository, _, directory):
    away = repository.path.rename(directory.with_name("unmounted"))
    must(server.s3().create_bucket("made-in-the-outage"))
    pause(8)
    during = moment()
    away.rename(repository.path)
    flush(server)
    with Server(directory, drives=1) as empty:
        refusal = repository.restore(empty, "--at", during, "--yes", "--wait", code=INVALID).stderr
    check("while the backup was not running" in refusal, refusal)


def mistaken_expiry(server, *_):
    swift = Account.of(server)
    before = moment()
    swift.must("POST", "docs/monday", {"X-Delete-At": str(int(time.time()) + 3600)})
    flush(server)
    admin(server, "backup", "restore", "main", "--bucket", "docs", "--at", before, "--in-place", "--yes", "--wait")
    typo = ("backup", "restore", "main", "--bucket", "docs", "--key", "mondya", "--at", before, "--in-place", "--yes", "--wait")
    check("has nothing under 'mondya'" in admin(server, *typo, code=FAILED).stderr, "a key that never existed is restored")
    check("x-delete-at" not in swift.must("HEAD", "docs/monday").headers, "the object still expires")


def damaged_pack(server, repository, *_):
    pack = max(repository.path.glob("packs/*-*/*"), key=lambda path: path.stat().st_size)
    intact = pack.read_bytes()
    pack.write_bytes(intact[:5000] + bytes([intact[5000] ^ 1]) + intact[5001:])
    admin(server, "backup", "verify", "main", "--read", "100%", code=FAILED)
    admin(server, "backup", "verify", "main", code=FAILED)
    pack.write_bytes(intact)
    admin(server, "backup", "verify", "main", "--read", "100%")
    wait_status(server, lambda status: "BACKUP_CHECK_FAILED" not in problems(status), "the alarm has ended")


def main(directory):
    clock, repository, objects = SharedShift(directory / "shift"), Repository(directory), {}

    def clock_ahead(server, repository, objects, directory):
        clock.set(700 * DAY)
        pause(3)
        server.admin_environment = clock.environment
        admin(server, "user", "create", "during-the-jump")
        flush(server)
        clock.set(0)
        pause(3)
        admin(server, "user", "create", "after-the-jump")
        put(server, objects, "docs", "after-the-jump")
        flush(server)
        check_recovery(repository, directory, objects, ["during-the-jump", "after-the-jump"])

    with Server(directory / "server", drives=1, arguments=["--backup-interval", "1"], environment=clock.environment) as server:
        put(server, objects, "docs", "monday")
        repository.add(server)
        for case in (disks_in_rotation, folders_are_gone, server_put_back, target_away, mistaken_expiry, damaged_pack, clock_ahead,
                     cloned_server, copy_lacks_newest_head, passphrase_outlives_snapshot, numbers_given_again,
                     number_given_before_last_pass):  # fmt: skip
            if sys.argv[1:] and case.__name__ not in sys.argv[1:]:
                continue
            say(case.__name__)
            case(server, repository, objects, directory / case.__name__)


run_test(main)
