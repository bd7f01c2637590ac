"""Two sites replicate to each other, and one is restored to before an attack. Both name the attack's replicas, and no resync
brings them back."""

from backups import JOB_FAILED, contents
from disaster import Repository, flush, moment
from operator_cli import admin, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say
from replication import MIB, add_remote, drain, must, put_rules, remove_versions, rule, standing, versioned_bucket
from server import Server

GOOD = {"deleted": b"good", "overwritten": b"good", "same": b"good"}
ATTACKED = ["by-b", "deleted", "note", "overwritten"]
OTHERS = {f"from-b/{number}": b"good" for number in range(30)}  # more than a page of the comparison asks for


def objects(server):
    return {key: data for key, data in contents(server.s3(), "app").items() if not key.startswith(".gabion/")}


def attack(directory, b):
    """Returns a backup that has only the start of the attack, and a time before it."""
    repository, copy = Repository(directory), Repository(directory / "copy")
    with Server(directory / "lost", drives=1) as a:
        must(a.s3().create_bucket("zzz"))  # so that the recovery gives "app" another number
        for site in (a, b):
            versioned_bucket(site.s3(), "app")
        for site, other in ((a, b), (b, a)):
            add_remote(site, "other", other.endpoint, "--tenant", "default")
            must(put_rules(site.s3(), "app", rule("other:app")))
        for key, data in GOOD.items():
            must(a.s3().put("app", key, data))
        repository.add(a)
        before = moment()
        must(b.s3().put("app", "by-b", b"evil"))
        drain(b, "app")
        flush(a)
        repository.snapshot(a, copy.path)
        must(a.s3().delete("app", "deleted"))
        must(a.s3().put("app", "overwritten", b"evil"))
        must(a.s3().multipart("app", "note", [bytes(5 * MIB), b"evil"]))
        for key, data in OTHERS.items():
            must(b.s3().put("app", key, data))
        for site in (a, b):
            drain(site, "app")
    return copy, before


def recovery(a, repository, before):
    repository.restore(a, "--at", before, "--yes", "--wait")


def in_place(a, repository, before):
    repository.restore(a, "--yes", "--wait")
    admin(a, "backup", "attach", "old", str(repository.path), "--passphrase-file", str(repository.passphrase))
    admin(a, "backup", "restore", "old", "--bucket", "app", "--in-place", "--at", before, "--yes", "--wait")


def check_stays_undone(a, b, attacked):
    admin(a, "backup", "restore", "enable-rules")
    admin(a, "place", "take-over", "--yes")
    wait_code(a, "REPLICATION_DIVERGED")
    for verb in ("status", "resync"):
        said = admin(a, "replication", verb, "app", "--wait", code=JOB_FAILED).stderr
        check_equal([line[7:] for line in said.splitlines() if line.startswith("undone\t")], attacked, f"what {verb} names")
    if "by-b" not in attacked:  # it was recovered to the last point
        check(all(f"newer\t{key}\n" in said for key in OTHERS), f"the other site's lost writes are not named: {said}")
    add_remote(b, "other", a.endpoint, verb="set")
    admin(b, "replication", "resync", "app", "--wait", code=JOB_FAILED)
    said = admin(b, "replication", "status", "app", "--wait", code=JOB_FAILED).stderr
    check(all(f"undone\t{key}\n" in said for key in attacked) and "has lost" not in said, f"the other site says: {said}")
    admin(b, "replication", "resync", "app", "--replicas", "--wait", code=JOB_FAILED)
    failures = standing(b, "app")["failures"]
    check(sorted(each["key"] for each in failures if "has undone" in each["reason"]) == attacked, f"the failures: {failures}")
    check_equal(objects(a), GOOD | OTHERS, "the restored site")


def delete_there(_, b):
    for key in ATTACKED:
        remove_versions(b.s3(), "app", key, -1)


def write_again(a, _):
    for key in ("note", "by-b"):
        must(a.s3().delete("app", key))
    for key, data in GOOD.items():
        must(a.s3().put("app", key, data))


def body(directory):
    # A restore in place deletes the key that the backup has, and that is replicated.
    for restore, attacked, remedy in ((recovery, ATTACKED, delete_there), (recovery, ATTACKED, write_again),
                                      (in_place, ATTACKED[1:], write_again)):
        say(restore.__name__)
        folder = directory / restore.__name__ / remedy.__name__
        with Server(folder / "b", drives=1) as b, Server(folder / "a", drives=1) as a:
            restore(a, *attack(folder, b))
            check_stays_undone(a, b, attacked)
            remedy(a, b)
            admin(a, "replication", "retry", "app", "--wait")
            for site in (a, b):
                drain(site, "app")
                check_equal(objects(site), GOOD | OTHERS, "the objects after the remedy")
            wait_code_gone(a, "REPLICATION_DIVERGED")
            admin(b, "replication", "resync", "app", "--replicas", "--wait")


run_test(body)
