"""kill -9 during the first pass, later passes and prunes of a backup, under load, with a range split and rotations of a data key
and of the master key meanwhile. Random points in time then match the ledger, and the repository is intact."""

import random

from backups import check_saved, points, status
from disaster import History, Repository, check_points, flush
from disk_tenant import succeeds
from operator_cli import admin
from outcome import check_equal, run_test, say, wait_until
from payload import stream
from s3 import S3
from server import ROOT, Server, pause
from sources import source_seed

KIB = 1 << 10
SIZES = (100, 20 * KIB, 300 * KIB)


def crash(server):
    server.kill()
    server.start()


def first_pass(server, repository):
    s3 = server.s3()
    for bucket in ("old", "busy"):
        succeeds(s3.create_bucket(bucket))
    for number in range(30):
        succeeds(s3.put("old", f"{number:02}", stream(number, 200 * KIB)))
    admin(server, "repair", "set-rate", "1MiB")
    admin(server, "backup", "add", "main", str(repository.path), "--passphrase-file", str(repository.passphrase))
    wait_until(lambda: server.metric_sum("gabion_backup_bytes_total") > 0, 60, "the first pass has begun")
    crash(server)
    admin(server, "repair", "set-rate", "auto")
    flush(server)


def body(directory):
    seed = source_seed()
    say(f"seed {seed}")
    rng, repository = random.Random(seed), Repository(directory)
    with Server(directory / "server", drives=3, arguments=["--backup-interval", "1s", "--gc-grace", "1s"]) as server:
        first_pass(server, repository)
        history = History(server, directory, "busy", SIZES)
        steps = [
            ["range", "split", "--bucket", "busy", "--key", "w1", "--yes", "--wait"],
            ["kms", "rotate", "default"],
            ["cluster", "rotate-master-key", "--wait"],
        ]
        for step in steps:
            say(" ".join(step))
            history.load.start()
            admin(server, *step)
            for request in ("now", "prune"):
                succeeds(S3("127.0.0.1", server.admin_port, ROOT).request("POST", f"/admin/v1/backups/main/{request}"))
            pause(rng.uniform(0.05, 0.3))
            server.kill()
            history.load.stop()
            server.start()
        flush(server)
        check_equal(sorted(each["bucket"] for each in points(server)), ["busy", "old"], "the ranges of points")
        check_equal(status(server)["unreadableCount"], 0, "the unreadable versions")
        admin(server, "backup", "prune")
        admin(server, "backup", "verify", "--read", "100%")
        check_points(server, [history], 3)
        for bucket in ("old", "busy"):
            check_saved(server, bucket, "at the end")


if __name__ == "__main__":
    run_test(body)
