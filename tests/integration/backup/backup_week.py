"""The jobs of an ordinary week: yesterday's file after a rename, a bucket that is behind, a large object on a line that breaks,
and a share that hangs. Arguments choose cases."""

import os
import pty
import random
import subprocess
import sys
import threading

from backed_up_site import Site, files_of, left_out
from backups import JOB_FAILED, check_saved, contents
from disaster import Repository, flush, moment, restore
from meddler import Meddler
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from replication import MIB, add_remote, must
from server import Server, binary, clean_environment, pause
from sickness import Sickness

NO_CHANGE = 1
GOOD = {"Proj/a": b"good a", "Proj/b": b"good b", "Proj/Sub/c": b"good c", "Projects/d": b"d", "note": b"good note"}


def answered(server, answer, *words):
    """The exit code and the output of a command at a terminal."""
    ours, theirs = pty.openpty()
    os.write(ours, answer)
    environment = clean_environment(server.directory) | server.credentials_environment
    done = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, *words], env=environment, stdin=theirs,
                          stdout=theirs, stderr=theirs, timeout=100, check=False)  # fmt: skip
    shown = os.read(ours, 65536).decode()
    for end in (ours, theirs):
        os.close(end)
    return done.returncode, shown


def renamed(directory):
    site = Site(directory)
    disk = site.disk
    disk.fill(GOOD)
    in_place = ("--tenant", "acme", "--bucket", "team", "--at", site.point(), "--in-place")
    for old, new in (("Proj", "Work"), ("note", "memo")):
        disk.move(old, new)
    disk.delete("Work/b")
    for path in ("Work/a", "Work/Sub/c", "Work/new", "memo", "Later/x"):
        must(disk.s3.put("team", path, b"spoilt"))
    flush(site.server)
    now = files_of(disk.contents())

    def check_restores(what, changes, code=0):
        job = restore(site.server, *in_place, *what, code=code)
        now.update(changes)
        check_equal(files_of(disk.contents()), files_of(now), f"the files after {what}")
        return job

    for nothing in (("--key", "Work/new"), ("--prefix", "Later/")):
        check("nothing was changed" in check_restores(nothing, {}, code=JOB_FAILED)["problem"], f"the refusal of {nothing}")
    node = disk.entry("Work/a")["id"]
    check_restores(("--key", "Work/a"), {"Work/a": b"good a"})
    check_equal(disk.entry("Work/a")["id"], node, "the restored file")
    check_restores(("--key", "Work/b"), {"Work/b": b"good b"})
    check_restores(("--key", "memo"), {"memo": b"good note"})
    code, shown = answered(site.server, b"n\n", "backup", "restore", "main", *in_place, "--prefix", "Work/", "--wait")
    check(code == NO_CHANGE and "deletes or moves 1 " in shown, f"at a terminal, it ends with {code}: {shown}")
    notes = check_restores(("--prefix", "Proj", "--dry-run"), {})["notes"]
    check(any("'Proj/', 'Projects/'" in note for note in notes), f"the notes on a prefix without a slash: {notes}")
    check_equal(check_restores(("--prefix", "Work/"), {"Work/Sub/c": b"good c", "Work/new": None})["deleted"], 1, "deletions")

    disk.move("Projects/d", "Work/d")
    check_restores(("--prefix", "Work/"), {"Projects/d": None, "Work/d": b"d"})
    for path in ("memo", "Work/Sub/c"):
        disk.delete(path)
    check_restores(("--key", "memo"), {"Work/Sub/c": None})
    check_restores(("--prefix", "Work/Sub/"), {"Work/Sub/c": b"good c"})
    site.server.stop()


def behind(directory):
    sickness = Sickness(directory / "sickness")
    site = Site(directory, ["--backup-interval", "1"])
    site.server.environment = sickness.environment
    site.server.restart()
    site.disk.put("saved", b"saved")
    for bucket in ("app", "idle"):
        must(site.server.s3().create_bucket(bucket))
    computer = site.computer()
    flush(site.server)
    (packs,) = site.repository.path.glob("packs/*-*")
    with sickness.of(packs, "full"):
        site.disk.put("lost", b"lost")
        computer.sync()
        pause(12)  # more than the usual lag
        at = moment()
        must(site.server.s3().put("app", "log", b"later"))
        wait_until(lambda: len(list(site.repository.path.glob("packs/*-*/*"))) > 1, 30, "the other bucket is saved")
        pause(3)
        site.replace_server()
    shown = site.repository.restore(site.server, "--at", at, "--yes", "--wait", code=JOB_FAILED).stdout
    named = [line for line in shown.splitlines() if "was behind" in line]
    check(len(named) == 1 and "team" in named[0], f"the buckets that were behind: {shown}")
    computer.sync()
    check_equal((files_of(site.disk.contents()), left_out(computer)), ({"saved": b"saved", "lost": b"lost"}, {}), "the files")
    site.server.stop()


def add_offsite(server, url, name):
    add_remote(server, "far", url)
    admin(server, "backup", "add", name, "far/backups", "--passphrase-file", str(Repository(server.directory / name).passphrase))


def large_object(directory):
    size, sent, reached = 250 * MIB, [], threading.Event()

    def count(exchange):
        if exchange.command == "PUT" and "/packs/" in exchange.target and "/usage/" not in exchange.target:
            pause(1)
            sent.append(len(exchange.body))
            if len(sent) == 3:
                reached.set()
                return exchange.hang_up()
        return exchange.forward()

    with Server(directory / "far", drives=1) as far, Meddler(far.port) as line, Server(directory / "near", drives=1) as server:
        must(far.s3().create_bucket("backups"))
        must(server.s3().create_bucket("images"))
        add_offsite(server, line.url, "main")
        flush(server)
        line.rule = count
        must(server.s3().put("images", "disk", random.Random(1).randbytes(size)))
        admin(server, "backup", "now", "main")
        check(reached.wait(100), f"the packs that were sent: {sent}")
        server.kill()
        admin(server.start(), "backup", "prune", "main")
        flush(server)
        check(sum(sent) - size <= 64 * MIB, f"{(sum(sent) - size) // MIB} MiB were repeated: {sent}")
        check_saved(server, "images", "after the interruption")
        admin(server, "backup", "verify", "main", "--read", "100%")


def hung_share(directory):
    sickness, share = Sickness(directory / "sickness"), Repository(directory / "share")
    buckets = [f"home{number}" for number in range(6)]
    arguments = ["--backup-interval", "1"]
    with Server(directory / "far", drives=1) as far:
        server = Server(directory / "near", drives=1, arguments=arguments, environment=sickness.environment).start()
        for s3, bucket in [(far.s3(), "backups"), *((server.s3(), bucket) for bucket in buckets)]:
            must(s3.create_bucket(bucket))
        add_offsite(server, far.endpoint, "main")
        admin(server, "backup", "add", "share", str(share.path), "--passphrase-file", str(share.passphrase))
        admin(server, "backup", "now", "share", "--wait")
        with sickness.of(share.path / "packs", "paused"):
            for bucket in buckets:
                must(server.s3().put(bucket, "file", os.urandom(20_000)))
            admin(server, "backup", "now", "share", "--wait=3", code=None)
            admin(server, "backup", "now", "main", "--wait=30")
            check_saved(server, buckets[-1], "while the share hangs")
        admin(server, "backup", "now", "share", "--wait=30")
        server.stop()


def moved(directory):
    site = Site(directory)
    must(site.server.s3().create_bucket("docs"))
    must(site.server.s3().put("docs", "a", b"first"))
    before, new = site.point(), directory / "elsewhere"
    refusal = admin(site.server, "backup", "set", "main", "--target", str(new), code=None)
    check(refusal.returncode != 0 and "move or copy" in refusal.stderr, f"a path without the repository: {refusal}")
    admin(site.server, "backup", "eject", "main")
    must(site.server.s3().put("docs", "a", b"second"))
    site.repository.path.rename(new)
    admin(site.server, "backup", "set", "main", "--target", str(new))
    wait_until(lambda: admin_json(site.server, "backup", "status", "main")["state"] != "ejected", 30, "the backup goes on")
    flush(site.server)
    check_saved(site.server, "docs", "at the new path")
    restore(site.server, "--bucket", "docs", "--at", before, "--to", "earlier")
    check_equal(contents(site.server.s3(), "earlier"), {"a": b"first"}, "a point from the old path")
    site.server.stop()


def body(directory):
    for case in (renamed, behind, large_object, hung_share, moved):
        if case.__name__ in sys.argv or len(sys.argv) == 1:
            say(case.__name__)
            (directory / case.__name__).mkdir()
            case(directory / case.__name__)


if __name__ == "__main__":
    run_test(body)
