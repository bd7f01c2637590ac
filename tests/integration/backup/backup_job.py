"""A backup to a directory, as an operator uses it: adding it, its scope, what it reads, buckets that come and go, a directory that
disappears, damage, destruction receipts, and removing it."""

import contextlib
import json
import shutil
from datetime import datetime

from backups import JOB_FAILED, check_saved, points, saved, status, wait_no_problem, wait_problem
from disaster import Repository, flush, moment
from disk_tenant import Tenant, succeeds
from one_of_everything import kms
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from server import Server
from tenancy import Admin, genuine

KIB, MIB = 1 << 10, 1 << 20
USAGE, NOT_FOUND, REFUSED, CONFLICT = 2, 4, 5, 6


def files_of(repository):
    """Without those of the usage history, which every flush saves."""
    return {path: path.stat().st_size for path in repository.path.rglob("*") if path.is_file() and path.parent.name != "usage"}


def bytes_read(server):
    return server.metric_sum("gabion_backup_bytes_total")


def add(server, repository, name, target, *more, code=0):
    return admin(server, "backup", "add", name, str(target), "--passphrase-file", str(repository.passphrase), *more, code=code)


def refusals(server, repository):
    home = repository.path.parent
    (home / "short").write_text("secret\n")
    (home / "used").mkdir()
    (home / "used" / "thesis.tex").write_text("mine")
    for arguments, code, words in [
        (["../x", repository.path], USAGE, "name"),
        (["main", "ofsite/bucket"], USAGE, "neither a remote"),
        (["main", "https://example.org/bucket"], USAGE, "remote add"),
        (["main", home / "absent" / "deeper"], NOT_FOUND, "absent"),
        (["main", home / "used"], USAGE, "not empty"),
        (["main", server.drives[0] / "backup"], USAGE, "inside the drive"),
        (["main", repository.path, "--keep", "often"], USAGE, "14d"),
        (["main", repository.path, "--tenant", "nobody"], NOT_FOUND, "nobody"),
        (["main", repository.path, "--bucket", "nothing"], NOT_FOUND, "nothing"),
        (["main", repository.path, "--node", "n7"], NOT_FOUND, "n7"),
    ]:
        said = add(server, repository, *arguments, code=code).stderr
        check(words in said, f"{arguments}: {said}")
    for file, words in (("short", "8 bytes"), ("none", "none")):
        said = admin(server, "backup", "add", "main", str(repository.path), "--passphrase-file", str(home / file), code=USAGE).stderr
        check(words in said, said)
    admin(server, "backup", "now", code=NOT_FOUND)
    check_equal((admin_json(server, "backup", "ls")["items"], files_of(repository)), ([], {}), "what refused requests have left")


def first_pass(server, repository):
    s3 = server.s3()
    succeeds(s3.create_bucket("data"))
    admin(server, "kms", "create", "frozen", "--tenant", "default")
    for size in (0, 300, 30 * KIB, 9 * MIB):
        succeeds(s3.put("data", f"size/{size}", stream(size, size)))
    succeeds(s3.multipart("data", "parts", [stream(1, 5 * MIB), b"the end"]))
    succeeds(s3.put("data", "frozen", stream(2, 300 * KIB), kms("frozen")))
    admin(server, "kms", "disable", "default/frozen")
    with contextlib.chdir(repository.path.parent):
        added = add(server, repository, "main", "repository/")
    check(f"target\t{repository.path}\n" in added.stdout, f"a relative directory: {added.stdout}")
    flush(server)
    admin(server, "kms", "enable", "default/frozen")
    add(server, repository, "main", repository.path.parent / "other", code=CONFLICT)
    add(server, repository, "second", repository.path / "inner", code=CONFLICT)
    check_equal([status(server)[name] for name in ("state", "buckets", "versions")], ["current", 1, 6], "the status")
    check("backup\tmain\tcurrent" in admin(server, "cluster", "status").stdout, "cluster status lacks the backup")
    everything = b"".join(path.read_bytes() for path in files_of(repository))
    check(stream(300, 300) not in everything and b"size/300" not in everything, "the repository is not encrypted")
    check("for the test" not in admin(server, "audit", "export").stdout + server.log_path.read_text(), "the passphrase is logged")
    (first,) = points(server)
    check_equal(len(saved(server, "data", "--at", first["from"])), 6, "the objects at the first point")
    check_saved(server, "data", "after the first pass")


def increments(server, repository):
    s3 = server.s3()
    flush(server)
    files, before = files_of(repository), bytes_read(server)
    flush(server)
    check_equal(files_of(repository), files, "the files after a flush without changes")
    succeeds(s3.copy("data", "copy", "data", f"size/{9 * MIB}"))
    succeeds(s3.put("data", "brief", stream(3, 200 * KIB)))
    then = moment()
    succeeds(s3.put("data", "brief", b"overwritten"))
    succeeds(s3.delete("data", "size/300"))
    flush(server)
    check_equal(bytes_read(server) - before, 200 * KIB + 11, "the bytes that were read for the changes")
    check(saved(server, "data", "--prefix", "brief", "--at", then) == {"brief": stream(3, 200 * KIB)}, "an overwritten object")


def buckets_come_and_go(server, _):
    s3 = server.s3()
    succeeds(s3.create_bucket("later"))
    wait_until(lambda: [each for each in points(server) if each["bucket"] == "later"], 50, "a new bucket is followed", step=0.2)
    succeeds(s3.put("later", "key", stream(4, 200 * KIB)))
    then = moment()
    succeeds(s3.delete("later", "key"))
    succeeds(s3.request("DELETE", "/later"))
    flush(server)
    check_equal([each["deleted"] for each in points(server) if each["bucket"] == "later"], [True], "the deleted bucket's points")
    check(saved(server, "later", "--at", then) == {"key": stream(4, 200 * KIB)}, "the last change of a deleted bucket")


def unmounted(server, repository):
    away = repository.path.rename(repository.path.with_name("away"))
    repository.path.mkdir()
    succeeds(server.s3().put("data", "meanwhile", b"written while the target was away"))
    said = admin(server, "backup", "now", "--wait", code=JOB_FAILED).stderr
    check("is it mounted?" in said, said)
    wait_problem(server, "BACKUP_FAILING", "is it mounted?")
    wait_until(lambda: server.metric_sum("gabion_backups_failing") == 1, 30, "the metrics show the failure")
    repository.path.rmdir()  # fails unless it is still empty
    away.rename(repository.path)
    flush(server)
    wait_no_problem(server)
    check_equal(list(saved(server, "data", "--prefix", "mean", "--at", "latest")), ["meanwhile"], "the change of that time")


def damage(server, repository):
    admin(server, "backup", "verify", "--read", "5", code=USAGE)
    pack, size = max(files_of(repository).items(), key=lambda item: item[1])
    intact = pack.read_bytes()
    pack.write_bytes(intact[: size // 2] + bytes([intact[size // 2] ^ 1]) + intact[size // 2 + 1 :])
    found = admin(server, "backup", "verify", "--read", "100%", code=JOB_FAILED).stdout
    check(any(name in found for name in ("parts", f"size/{9 * MIB}")), f"the damaged object is not named: {found}")
    wait_problem(server, "BACKUP_CHECK_FAILED", "damaged")
    pack.write_bytes(intact)
    check("0 damaged" in admin(server, "backup", "verify", "--read", "100%").stdout, "the intact repository")
    admin(server, "backup", "prune")
    wait_no_problem(server)


def receipts(server, repository):
    acme = Tenant(server, "acme")
    for bucket in ("doomed", "kept"):
        succeeds(acme.api.s3.create_bucket(bucket))
        succeeds(acme.api.s3.put(bucket, "plan", stream(len(bucket), 2 * MIB)))
    narrow = repository.path.with_name("narrow")
    add(server, repository, "narrow", narrow, "--tenant", "acme", "--bucket", "kept", "--keep", "2d")
    admin(server, "backup", "now", code=USAGE)
    for name in ("main", "narrow"):
        admin(server, "backup", "now", name, "--wait")
    check_equal([each["bucket"] for each in admin_json(server, "backup", "points", "narrow")["items"]], ["kept"], "the scope")

    def listed(receipt):
        return {each["backup"]: each["state"] for each in receipt["repositories"]}

    receipt = json.loads(admin(server, "destroy", "bucket", "--tenant", "acme", "doomed", "--confirm", "doomed").stdout)
    check_equal(listed(receipt), {"main": "retained"}, "the repositories of a receipt")
    kept = datetime.fromisoformat(receipt["repositories"][0]["retainedUntil"]) - datetime.fromisoformat(receipt["ordered"])
    check(330 < kept.days < 400, f"12 months are {kept}")
    size = sum(files_of(repository).values())
    purged = genuine(server, Admin(server), admin(server, "backup", "purge", receipt["id"]).stdout)
    check_equal(listed(purged), {"main": "purged"}, "the repositories after a purge")
    check(sum(files_of(repository).values()) < size - MIB, "the purge has left the contents")
    admin(server, "backup", "purge", "0" * 32, code=NOT_FOUND)

    admin(server, "backup", "rm", "narrow", code=REFUSED)
    admin(server, "backup", "rm", "narrow", "--yes")
    size = sum(files_of(repository).values())
    receipt = json.loads(admin(server, "destroy", "object", "--tenant", "acme", "kept", "plan", "--confirm", "plan", "--backups").stdout)
    check_equal(listed(receipt), {"main": "purged", "narrow": "unmanaged"}, "the repositories after destroy --backups")
    check(sum(files_of(repository).values()) < size - MIB, "destroy --backups has left the contents")
    add(server, repository, "narrow", narrow, code=CONFLICT)
    shutil.rmtree(narrow)


def removed_and_added_again(server, repository):
    def shards():
        return sum(drive["shards"] for drive in admin_json(server, "drive", "ls")["items"])

    s3 = server.s3()
    flush(server)
    before, ranges = shards(), sum(each["bucket"] == "data" for each in points(server))
    succeeds(s3.put("data", "held", stream(5, 30 * MIB)))
    succeeds(s3.delete("data", "held"))
    wait_until(lambda: shards() > before, 30, "the drives report the held version", step=0.1)
    admin(server, "backup", "rm", "main", "--yes")
    wait_until(lambda: shards() <= before, 90, "the held version is freed", step=0.2)
    check("backups" not in admin_json(server, "cluster", "status"), "cluster status shows a removed backup")

    server.stop()
    server.arguments += ["--backup-interval", "1s"]
    server.start()
    right = repository.passphrase.read_text()
    repository.passphrase.write_text("another passphrase")
    check("passphrase" in add(server, repository, "main", repository.path, code=REFUSED).stderr, "a wrong passphrase")
    repository.passphrase.write_text(right, encoding="utf-16")
    repository.add(server)
    check_equal(bytes_read(server), 0, "the bytes that were read again")
    check_equal(len([each for each in points(server) if each["bucket"] == "data"]), ranges + 1, "the ranges of points")
    succeeds(server.s3().put("data", "unasked", b"12345"))
    written = datetime.fromisoformat(moment())
    wait_until(lambda: datetime.fromisoformat(status(server)["protectedUntil"]) > written, 60, "a change is saved by itself", step=0.2)
    check_equal(bytes_read(server), 5, "the bytes of that change")
    check_saved(server, "data", "after the master key was rotated and the backup added again")


def body(directory):
    repository = Repository(directory)
    (directory / "master").write_text(stream(7, 32).hex())
    environment = {"GABION_MASTER_KEY_FILE": str(directory / "master")}
    with Server(directory / "server", drives=3, arguments=["--gc-grace", "1s"], environment=environment) as server:
        for case in (refusals, first_pass, increments, buckets_come_and_go, unmounted, damage, receipts, removed_and_added_again):
            say(case.__name__)
            case(server, repository)


if __name__ == "__main__":
    run_test(body)
