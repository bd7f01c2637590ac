"""A repository loses files or has damaged ones. The backup notices, saves again what the cluster has, and names the rest."""

import os

from backups import JOB_FAILED, check_saved, saved, status, wait_problem
from disaster import Repository, flush, moment
from operator_cli import admin, admin_json, problems, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from replication import must, put_document
from server import Server, pause
from shifted import DAY, SharedShift

SIZE = 200_000


def verify(server, *options, code=0):
    return admin(server, "backup", "verify", "main", *options, code=code)


def fill(server, repository, bucket):
    """The name of the bucket's folders in the repository."""
    flush(server)
    known = set(repository.path.glob("heads/*-*"))
    must(server.s3().create_bucket(bucket))
    flush(server)
    for key in ("a", "b"):
        must(server.s3().put(bucket, key, os.urandom(SIZE)))
    flush(server)
    (new,) = set(repository.path.glob("heads/*-*")) - known
    return new.name


def flip(path, offset=5000):
    content = bytearray(path.read_bytes())
    content[offset % len(content)] ^= 1
    path.write_bytes(content)


def lose(folder):
    """Removes it in one step, as the backup may be writing into it."""
    repository = next(parent for parent in folder.parents if (parent / "format").exists())
    folder.rename(repository.parent / f"lost-{os.urandom(4).hex()}")


def wait_sound(server):
    flush(server)
    verify(server, "--read", "100%")
    wait_code_gone(server, "BACKUP_CHECK_FAILED")


def flipped_bit(server, repository, bucket):
    shelf, before = fill(server, repository, bucket), moment()
    flush(server)
    flip(next(repository.path.glob(f"packs/{shelf}/*")))
    check("is being saved again" in verify(server, "--read", "100%", code=JOB_FAILED).stderr, "the repair is not announced")
    wait_code_gone(server, "BACKUP_CHECK_FAILED")
    check_equal(saved(server, bucket, "--at", before), saved(server, bucket), "a point before the damage")
    check_saved(server, bucket, "after a flipped bit")


def drill_meets_damage(server, repository, bucket):
    shelf = fill(server, repository, bucket)
    flip(next(repository.path.glob(f"packs/{shelf}/*")))
    admin(server, "backup", "drill", "main", "--wait", code=JOB_FAILED)
    wait_code_gone(server, "BACKUP_CHECK_FAILED")
    admin(server, "backup", "drill", "main", "--wait")


def packs_are_gone(server, repository, bucket):
    lose(repository.path / "packs" / fill(server, repository, bucket))
    flush(server)
    check_saved(server, bucket, "the first flush after the packs were lost")
    wait_sound(server)


def orphan_hides_a_cut(server, repository, bucket):
    pack = next((repository.path / "packs" / fill(server, repository, bucket)).iterdir())
    content = pack.read_bytes()
    pack.with_name("0" * len(pack.name)).write_bytes(content)
    pack.write_bytes(content[:len(content) // 2])
    flush(server)
    check_saved(server, bucket, "the first flush after a pack was cut short beside an uncommitted one")
    wait_sound(server)


def single_copies(server, repository, bucket):
    shelf = fill(server, repository, bucket)
    lost = [repository.path / "format", *(next(repository.path.glob(f"{kind}/{shelf}/*.copy")) for kind in ("keys", "tables"))]
    for path in lost:
        path.unlink()
    verify(server, code=JOB_FAILED)
    wait_sound(server)
    check(lost[0].exists() and lost[1].exists(), "the small files were not written again")


def unlock_files_are_gone(server, repository, _):
    lose(repository.path / "unlock")
    flush(server)
    admin(server, "backup", "attach", "look", str(repository.path), "--passphrase-file", str(repository.passphrase))
    admin(server, "backup", "rm", "look")


def old_version_is_lost(server, repository, bucket):
    shelf, before = fill(server, repository, bucket), moment()
    packs = {path: path.read_bytes() for path in repository.path.glob(f"packs/{shelf}/*")}
    must(server.s3().put(bucket, "a", b"newer"))
    flush(server)
    for path in packs:
        path.unlink()
    flush(server)
    check_saved(server, bucket, "the latest point")
    check("--accept-loss" in verify(server, code=JOB_FAILED).stderr, "no way out is named")
    check_equal(list(saved(server, bucket, "--at", before, code=JOB_FAILED)), ["b"], "what is left of the earlier point")

    say("the files come back")
    for path, content in packs.items():
        path.write_bytes(content)
    wait_sound(server)
    check_equal(len(saved(server, bucket, "--at", before)["a"]), SIZE, "the earlier version")
    for path in packs:
        path.unlink()

    say("the alarm outlives the backup's definition")
    admin(server, "backup", "rm", "main", "--yes")
    repository.add(server)
    verify(server, code=JOB_FAILED)
    check("1 earlier versions have no content" in verify(server, "--accept-loss", "--yes").stdout, "the loss is not counted")
    wait_sound(server)


def catalogue_is_gone(server, repository, bucket):
    lose(repository.path / "tables" / fill(server, repository, bucket))
    flush(server)
    check_saved(server, bucket, "after the catalogue was lost")
    verify(server, code=JOB_FAILED)
    verify(server, "--accept-loss", "--yes")
    admin(server, "backup", "prune", "main")
    wait_sound(server)


def keys_are_gone(server, repository, bucket):
    lose(repository.path / "keys" / fill(server, repository, bucket))
    admin(server, "backup", "now", "main", "--wait", code=JOB_FAILED)
    wait_problem(server, "BACKUP_FAILING", "--accept-loss")
    verify(server, "--accept-loss", "--yes")
    wait_sound(server)
    check_saved(server, bucket, "after the keys were lost")


def configuration_is_gone(server, repository, _):
    lose(repository.path / "tables" / "config")
    flush(server)
    flush(server)  # the first one may store the new snapshot after its own restore point
    check_saved(server, "flipped-bit", "after the configuration was lost")
    verify(server, "--accept-loss", "--yes")
    wait_sound(server)


def transition(server, repository):
    admin(server, "class", "set", "GLACIER_IR", "1+0", "--yes")
    shelf = fill(server, repository, "cooling")
    packs = sorted(repository.path.glob(f"packs/{shelf}/*"))
    rule = "<Rule><Status>Enabled</Status><Filter/><Transition><Days>0</Days><StorageClass>GLACIER_IR</StorageClass></Transition></Rule>"
    must(put_document(server.s3(), "/cooling", "lifecycle", f"<LifecycleConfiguration>{rule}</LifecycleConfiguration>"))
    wait_until(lambda: all(server.s3().head("cooling", key).headers.get("x-amz-storage-class") for key in "ab"), 120, "the transition", 0.2)
    flush(server)
    check_equal(sorted(repository.path.glob(f"packs/{shelf}/*")), packs, "the packs after a transition")
    check_saved(server, "cooling", "after a transition")


def scheduled_reads(server, repository, clock):
    shelf = fill(server, repository, "scheduled")
    admin(server, "backup", "set", "main", "--read-days", "2")
    flip(next(repository.path.glob(f"packs/{shelf}/*")))
    server.admin_environment = clock.environment
    found = False
    for day in (2, 4):
        last = status(server)["verify"]["finished"]
        clock.set(day * DAY)
        pause(1)
        admin(server, "clock", "accept", "--yes")
        wait_until(lambda last=last: status(server)["verify"]["finished"] != last, 60, "the daily verification", 0.2)
        found = found or "BACKUP_CHECK_FAILED" in problems(admin_json(server, "cluster", "status"))
    check(found, "two daily verifications have not read the damaged pack")


def main(directory):
    clock, repository = SharedShift(directory / "shift"), Repository(directory)
    arguments = ["--backup-interval", "1", "--lifecycle-day", "1", "--lifecycle-interval", "1"]
    with Server(directory / "aging", drives=1, arguments=arguments) as server:
        aging = Repository(directory / "aging-backup")
        aging.add(server)
        transition(server, aging)
    with Server(directory / "server", drives=1, arguments=arguments[:2], environment=clock.environment) as server:
        repository.add(server)
        for case in (flipped_bit, drill_meets_damage, packs_are_gone, orphan_hides_a_cut, single_copies, unlock_files_are_gone, old_version_is_lost, catalogue_is_gone,
                     keys_are_gone, configuration_is_gone):  # fmt: skip
            say(case.__name__)
            case(server, repository, case.__name__.replace("_", "-"))
        scheduled_reads(server, repository, clock)


run_test(main)
