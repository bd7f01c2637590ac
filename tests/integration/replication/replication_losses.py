"""`replication status --wait` finds what a site has lost, and a resync brings it back with its history, in any order."""

import shlex
from concurrent.futures import ThreadPoolExecutor

from backups import JOB_FAILED
from operator_cli import admin
from outcome import check_equal, run_test, say
from replication import MIB, add_remote, check_same_histories, drain, must, put_rules, remove_versions, rule, versioned_bucket
from server import Server


def repair_as_advised(server, bucket, keys):
    said = admin(server, "replication", "status", bucket, "--wait", code=JOB_FAILED).stderr
    check_equal([line.split("\t")[1] for line in said.splitlines() if line.startswith("missing\t")], keys, "the missing keys")
    admin(server, *shlex.split(said.rpartition("gabion admin ")[2]))
    drain(server, bucket)


def write_in_turns(a, b):
    for number, site in enumerate((a, b, a, a, b)):
        for key in ("deleted", "gone", "history", "stale"):
            must(site.s3().put("photos", key, b"%d" % number))
        if number == 2:
            must(site.s3().delete("photos", "history"))
            must(site.s3().multipart("photos", "history", [bytes(5 * MIB), b"tail"]))
        drain(site, "photos")
    must(b.s3().delete("photos", "deleted"))
    drain(b, "photos")


def target_loses_versions(a, b):
    must(b.s3().put("photos", "witness", b"the periodic check sees only this"))
    drain(b, "photos")
    remove_versions(a.s3(), "photos", "deleted", -1)
    remove_versions(a.s3(), "photos", "gone", *range(5))
    remove_versions(a.s3(), "photos", "stale", -1)
    remove_versions(a.s3(), "photos", "history", 0, 3, 4, 5)
    admin(b, "replication", "status", "photos", "--wait", "--compare", "0")
    repair_as_advised(b, "photos", ["deleted", "gone", "stale"])
    admin(b, "replication", "resync", "photos", "--replicas", "--wait")
    check_same_histories(b.s3(), a.s3(), "photos")


def origin_loses_its_own_write(a, b):
    must(a.s3().put("photos", "own", b"written at a"))
    drain(a, "photos")
    remove_versions(a.s3(), "photos", "own", 0)
    repair_as_advised(b, "photos", ["own"])
    check_same_histories(b.s3(), a.s3(), "photos")


def loss_on_a_later_page(a, b):
    for site in (a, b):
        versioned_bucket(site.s3(), "many")
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: must(a.s3().put("many", f"k{number:04}", b"")), range(1100)))
    for number in range(30):
        must(b.s3().put("many", f"a{number}", b"only there"))
    must(put_rules(a.s3(), "many", rule("other:many")))
    drain(a, "many")
    remove_versions(b.s3(), "many", "k0985", 0)
    said = admin(a, "replication", "status", "many", "--wait", "--compare", "10").stderr
    check_equal(said.count("only the first 10 versions"), 1, said)
    repair_as_advised(a, "many", ["k0985"])


def remote_is_changed_before_the_resync(a, b):
    a.stop()
    must(b.s3().put("photos", "history", b"during the outage"))
    with Server(a.directory / "new", drives=1) as new:
        versioned_bucket(new.s3(), "photos")
        add_remote(b, "other", new.endpoint, verb="set")
        drain(b, "photos")
        for _ in range(2):
            admin(b, "replication", "resync", "photos", "--replicas", "--wait")
            check_same_histories(b.s3(), new.s3(), "photos")
            new.restart()
        check_equal(new.s3().get("photos", "history").body, b"during the outage", "the current version")
    a.start()


def body(directory):
    with Server(directory / "a", drives=1) as a, Server(directory / "b", drives=1) as b:
        for site in (a, b):
            versioned_bucket(site.s3(), "photos")
        for site, other in ((a, b), (b, a)):
            add_remote(site, "other", other.endpoint, "--tenant", "default")
            must(put_rules(site.s3(), "photos", rule("other:photos")))
        for case in (write_in_turns, origin_loses_its_own_write, target_loses_versions, loss_on_a_later_page,
                     remote_is_changed_before_the_resync):  # fmt: skip
            say(case.__name__)
            case(a, b)


if __name__ == "__main__":
    run_test(body)
