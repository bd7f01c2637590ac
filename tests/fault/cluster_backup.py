"""Backups in a cluster: another node continues when the worker's node dies, a bound backup is served through any node, and objects
on drives that are away are named, do not stop the rest, and are saved when the drives return."""

import json
from contextlib import contextmanager

from backups import JOB_FAILED, check_saved, points, saved, status, wait_no_problem, wait_problem
from disaster import Repository, flush, moment
from disk_tenant import succeeds
from one_of_everything import set_versioning
from operator_cli import admin, admin_json, founder, joiner, problems, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from server import ROOT, Server
from shifted import DAY, SharedShift, ShiftedClient

DATA = stream(1, 300_000)


def takeover(directory):
    repository = Repository(directory)
    nodes = {"n1": founder(directory / "n1", 2)}
    for name in ("n2", "n3"):
        nodes[name] = joiner(nodes["n1"], directory / name, 2).start()
    wait_status(nodes["n1"], lambda now: now["health"] == "ok" and not now["jobs"] and now["metadataMembersUp"] == 3, "a whole cluster")
    succeeds(nodes["n1"].s3().create_bucket("data"))
    repository.add(nodes["n1"])
    admin(nodes["n1"], "backup", "add", "bound", str(directory / "usb"), "--passphrase-file", str(repository.passphrase), "--node", "n3")
    admin(nodes["n2"], "backup", "now", "bound", "--wait")
    check_equal(admin_json(nodes["n2"], "backup", "status", "bound")["worker"], "n3", "the node of a bound backup")
    check_equal(len(admin_json(nodes["n2"], "backup", "points", "bound")["items"]), 1, "the points of a bound backup")
    admin(nodes["n2"], "backup", "rm", "bound", "--yes")

    dead = status(nodes["n1"])["worker"]
    nodes.pop(dead).kill()
    server = next(iter(nodes.values()))
    wait_until(lambda: server.s3().put("data", "key", DATA).ok, 60, "the cluster takes writes")
    then = moment()
    succeeds(server.s3().put("data", "key", b"overwritten"))
    flush(server)
    check(status(server)["worker"] in nodes, "the dead node still has the backup")
    check_equal(len(points(server)), 1, "the ranges of points")
    check(saved(server, "data", "--at", then) == {"key": DATA}, "an object from before the takeover")
    for node in nodes.values():
        node.kill()


@contextmanager
def drives_away(server):
    server.stop()
    for drive in server.drives[3:]:
        drive.rename(drive.with_suffix(".away"))
        drive.mkdir()
    server.start(wait=False)
    wait_until(lambda: admin(server, "backup", "ls", code=None).returncode == 0, 60, "the server answers")
    yield
    server.stop()
    for drive in server.drives[3:]:
        drive.rmdir()
        drive.with_suffix(".away").rename(drive)
    server.start()


def unreadable(directory):
    repository = Repository(directory)
    with Server(directory / "server") as server:
        s3 = server.s3()
        succeeds(s3.create_bucket("data"))
        set_versioning(s3, "data")
        for key, data in (("a", b"inline"), ("b\x1b[2J", DATA), ("c", b"inline too"), ("history", DATA), ("history", b"newer")):
            succeeds(s3.put("data", key, data))
        with drives_away(server):
            admin(server, "backup", "add", "main", str(repository.path), "--passphrase-file", str(repository.passphrase))
            said = admin(server, "backup", "now", "--wait", code=JOB_FAILED).stdout
            check("unreadable\tdata/b\\x1b[2J" in said and "5 versions" in said, f"the unreadable object: {said}")
            wait_problem(server, "BACKUP_INCOMPLETE", "cannot read: 2")
            then = moment()
        flush(server)
        wait_no_problem(server)
        check_saved(server, "data", "after the drives have returned")
        check(saved(server, "data", "--at", then)["b\x1b[2J"] == DATA, "the object at a time when it was unreadable")


def write_and_delete_unseen(server, repository, directory):
    """Returns a time at which the object existed."""
    succeeds(server.s3().create_bucket("data"))
    repository.add(server)
    repository.path.rename(directory / "unplugged")
    succeeds(server.s3().put("data", "key", DATA))
    then = moment()
    succeeds(server.s3().delete("data", "key"))
    return then


def has_gap_after(server, clock, days):
    clock.set(int(days * DAY))
    client = ShiftedClient("127.0.0.1", server.admin_port, ROOT, clock.seconds)

    def ask(path, method="GET"):
        return json.loads(succeeds(client.request(method, f"/admin/v1/{path}")).body)

    ask("clock/accept", "POST")
    number = ask("backups/main/now", "POST")["number"]
    wait_until(lambda: ask("backups/main")["flushesDone"] >= number, 120, "the backup has tried again", step=0.2)
    return "BACKUP_GAP" in problems(ask("cluster"))


def hold_ends_after_four_days(directory):
    repository, clock = Repository(directory), SharedShift(directory / "clock")
    with Server(directory / "server") as server:
        server.environment.update(clock.environment)
        write_and_delete_unseen(server, repository, directory)
        with drives_away(server):
            (directory / "unplugged").rename(repository.path)
            flush(server)
            check(not has_gap_after(server, clock, 3.9), "the hold has ended early")
            wait_until(lambda: has_gap_after(server, clock, 4.1), 30, "the end of the hold is reported")
            clock.set(0)


def deleted_while_away(directory):
    repository = Repository(directory)
    with Server(directory / "server") as server:
        then = write_and_delete_unseen(server, repository, directory)
        with drives_away(server):
            (directory / "unplugged").rename(repository.path)
            flush(server)
        flush(server)
        check(saved(server, "data", "--at", then) == {"key": DATA}, "a version that was deleted before its drives returned")
        check_equal(saved(server, "data"), {}, "the latest point")
        wait_no_problem(server)


def body(directory):
    for case in (deleted_while_away, hold_ends_after_four_days, unreadable, takeover):
        say(case.__name__)
        case(directory / case.__name__)


if __name__ == "__main__":
    run_test(body)
