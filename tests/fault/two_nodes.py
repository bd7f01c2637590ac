"""The voter of two nodes is lost, and the second continues from its copy. The first returns, and is kept out of the backup.
A voter that was put back does not overrule the second."""

import signal

from disaster import Repository, flush
from operator_cli import admin, admin_json, founder, joiner, problems, recover, wait_status
from outcome import check, check_equal, run_test, wait_until
from replication import add_remote, drain, put_rules, rule, versioned_bucket
from server import Server
from trio import Snapshot


def is_copy_current(server):
    group = admin_json(server, "raft", "status")["items"][0]
    return len(group["members"]) == 2 and all(member["matched"] >= group["committed"] for member in group["members"])


def voter_put_back(directory):
    first = founder(directory / "n1", 2)
    second = joiner(first, directory / "n2", 2).start()
    wait_until(lambda: is_copy_current(first), 30, "the copy is current", 0.2)
    first.stop()
    check("quorum" in admin(second, "status", code=None).stderr, "the standby does not say what it waits for")
    snapshot = Snapshot(first.drives, directory / "snapshot")
    check(first.start().s3().create_bucket("data").ok and first.s3().put("data", "newer", b"text").ok, "cannot store an object")
    wait_until(lambda: is_copy_current(first), 30, "the copy is current", 0.2)
    second.stop()
    second.start()
    first.kill()
    snapshot.put_back()
    check(first.start(wait=False).wait_exit() != 0 and "recover-metadata --lost n1" in first.log_tail(), first.log_tail())

    # While the standby is frozen, nothing can tell the voter.
    second.signal(signal.SIGSTOP)
    first.start()
    for number in range(40):
        check(first.s3().create_bucket(f"other-{number}").ok, "cannot create a bucket")
    second.signal(signal.SIGCONT)
    check_equal(second.wait_exit(60), 78, "the exit code of the standby")
    first.kill()
    check_equal(recover(second, "n1").returncode, 0, "the recovery")
    s3 = second.start().s3()
    check_equal((s3.get("data", "newer").body, s3.request("HEAD", "/other-39").status), (b"text", 404), "the standby's history")
    second.stop()


def main(directory):
    voter_put_back(directory / "put-back")
    first = founder(directory / "n1", 2)
    second = joiner(first, directory / "n2", 2).start()
    check(first.s3().create_bucket("data").ok and first.s3().put("data", "old", b"text").ok, "cannot store an object")
    repository = Repository(directory)
    repository.add(first)
    far = Server(directory / "far", drives=1).start()
    add_remote(first, "far", far.endpoint, "--tenant", "default")
    for server in (first, far):
        versioned_bucket(server.s3(), "mirror")
    check(put_rules(first.s3(), "mirror", rule("far:mirror")).ok, "cannot set the replication rule")
    drain(first, "mirror")
    said = "without n1, its only voter; n2 keeps a copy"
    wait_status(first, lambda status: said in problems(status).get("METADATA_TWO_MEMBERS", "") and not status["jobs"], said)
    wait_until(lambda: is_copy_current(first), 30, "the copy is current", 0.2)
    first.kill()
    second.kill()

    done = recover(second, "n1")
    check(done.returncode == 0 and "replication" in done.stdout, f"the recovery: {done.stdout}{done.stderr}")
    check_equal(second.start().s3().get("data", "old").body, b"text", "the object after the recovery")
    flush(second)
    wait_until(lambda: far.s3().list("mirror"), 120, "the survivor has marked the replication target", 0.3)
    second.stop()

    before = sorted(repository.path.rglob("*"))
    check(first.start().s3().put("data", "stray", b"text").ok, "a node that has not heard of the recovery serves")
    fenced = "recovered without this node"
    wait_status(first, lambda status: fenced in problems(status).get("BACKUP_FAILING", ""), "the fenced node's backup fails")
    check_equal(sorted(repository.path.rglob("*")), before, "the repository")
    check(first.s3().put("mirror", "stray", b"text").ok, "cannot store an object")
    wait_status(first, lambda status: fenced in problems(status).get("REPLICATION_WAITING", ""), "its replication waits")
    check_equal(far.s3().head("mirror", "stray").status, 404, "the fenced node's object at the target")
    second.start()
    check_equal(first.wait_exit(), 78, "the exit code of a fenced node that reaches the survivor")
    flush(second)
    second.stop()
    far.stop()


run_test(main)
