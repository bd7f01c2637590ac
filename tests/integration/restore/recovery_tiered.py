"""A cluster with more in its remote class than the new drives hold is recovered, with the data on its drives first."""

import json
import os
import shlex
import subprocess

from backups import JOB_FAILED
from disaster import Repository
from operator_cli import admin, admin_json, problems, wait_status
from outcome import at_end, can_mount, check, check_equal, run_test, say, wait_until
from replication import MIB, histories, must, versioned_bucket
from server import Server
from tiers import COLD, PATIENCE, QUICK, blocks, check_reads, define, set_rule, shown, wait_remote

DRIVE_MIB = 400


def small_server(directory):
    drive = directory / "drive"
    drive.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DRIVE_MIB}m", "gabion", drive], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", drive], check=True))
    return Server(directory, drives=[drive])


def fill(server):
    """Returns the current objects that stay on the drives and those that do not, by bucket."""
    s3, noise = server.s3(), os.urandom(8 * MIB)
    hot = {"archive": {"recent": b"hot" * 9000}, "work": {"doc": b"current" * 9000}, "team": {"new/file": b"n"}, "desk": {"file": b"d"}}
    cold = {"archive": {f"old/{n:02}": b"%02d" % n + noise for n in range(44)}, "team": {"old/file": noise[:MIB]}}
    cold["archive"]["old/0-in-pieces"] = noise * 8 + noise[:MIB]
    must(s3.create_bucket("archive"))
    versioned_bucket(s3, "work")
    must(s3.put("work", "doc", noise[:MIB]))
    for disk in ("team", "desk"):
        admin(server, "disk", "create", disk)
    must(s3.put("team", "old/file", b"history on the drives"))
    for bucket, contents in (*hot.items(), *cold.items()):
        for key, content in contents.items():
            must(s3.put(bucket, key, content))
    for bucket in cold:
        set_rule(s3, bucket, "old/")
    set_rule(s3, "work", noncurrent=True)
    wait_remote(server, MIB + sum(len(content) for contents in cold.values() for content in contents.values()))
    return hot, cold


def dry_run(server, repository, code):
    return json.loads(repository.restore(server, "--dry-run", "--json", code=code).stdout)


def check_plans(new, repository, folder):
    filler = new.drives[0] / "filler"
    free = admin_json(new, "capacity")["total"]["availableBytes"]
    filler.write_bytes(bytes(free - 30 * MIB))
    wait_until(lambda: dry_run(new, repository, JOB_FAILED)["space"]["fits"] == "no", 60, "the largest object does not fit")
    filler.unlink()
    wait_until(lambda: dry_run(new, repository, JOB_FAILED)["space"]["fits"] == "with-remote-class", 60, "the class is needed")
    said = repository.restore(new, "--dry-run", code=JOB_FAILED).stdout
    check(f"far/cold/{folder}/" in said and f"class set {COLD}" in said, said)


def wait_problem(server, words):
    status = wait_status(server, lambda now: words in problems(now).get("RESTORE_WAITING", ""), f"the restore waits: {words}", PATIENCE)
    return problems(status)["RESTORE_WAITING"]


def body(directory):
    if not can_mount(directory):
        return
    repository = Repository(directory)
    with Server(directory / "far", drives=1) as far:
        must(far.s3().create_bucket("cold"))
        with Server(directory / "old", drives=1, arguments=QUICK) as old:
            define(old, far.endpoint)
            hot, cold = fill(old)
            repository.add(old)
            tiered, saved = shown(old)["remoteBytes"], {bucket: histories(old.s3(), bucket) for bucket in hot}
        check(tiered > DRIVE_MIB * MIB, "the tiered data fits on the drive")
        old_blocks = blocks(far.s3())
        with small_server(directory / "new") as new:
            check_plans(new, repository, old_blocks[0].rpartition("/")[0])
            say("the data on the drives comes first, and can be used")
            repository.restore(new, "--yes")
            advice = wait_problem(new, "class set")
            for bucket, contents in hot.items():
                check_reads(new.s3(), bucket, contents)
            check(not new.s3().get("team", "old/file").ok, "history is served in place of a version that is still to come")
            must(new.s3().put("desk", "written meanwhile", b"x"))
            del saved["desk"]
            check_equal(blocks(far.s3()), old_blocks, "the remote before the class is defined")

            say("the rest passes through the drive, also after an outage of the remote and a crash")
            admin(new, *shlex.split(advice.rpartition("gabion admin ")[2]))
            far.kill()
            wait_problem(new, "fail")
            must(new.s3().put("desk", "room is left", bytes(8 * MIB)))
            new.kill()
            far.start()
            new.start()
            admin(new, "backup", "restore", "status", "--wait")
            wait_remote(new, tiered)
            check("out of space" not in new.log_path.read_text(), "the restore has filled the drive")
            for bucket, contents in cold.items():
                check_reads(new.s3(), bucket, contents)
            check_equal({bucket: histories(new.s3(), bucket) for bucket in saved}, saved, "the versions")
            check_equal(new.s3().head("archive", "old/0-in-pieces").headers["x-amz-storage-class"], COLD, "the class")
            must(new.s3().put("team", "open again", b"x"))
            check(set(old_blocks) < set(blocks(far.s3())), "blocks of the old cluster were erased")


if __name__ == "__main__":
    run_test(body)
