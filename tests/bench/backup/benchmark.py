"""A backup beside rclone sync and restic, all into directories of the same file system. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/backup/benchmark.py

rclone reads from the server. restic reads rclone's copy, so its time leaves out the server. The exit code is 1 if a target is
missed. The default sizes need about 15 GB in the temporary directory. restore_rate.py measures restores.
"""

import argparse
import json
import os
import random
import shutil
import subprocess
import threading
import time

from backups import status
from disaster import Repository, flush
from disk_tenant import succeeds
from operator_cli import admin
from outcome import check, check_equal, need, run_test, say
from server import ROOT, Server, binary, clean_environment

BUCKET = "gabion-bench"
# Object size, objects, connections.
CASES = [("4KiB", 100_000, 64), ("256KiB", 8000, 32), ("16MiB", 128, 8)]
CHANGES = 100
missed = []


def judge(is_met, target):
    say(f"  {'met' if is_met else 'MISSED'}: {target}")
    if not is_met:
        missed.append(target)


def run(server, *command):
    environment = {
        **clean_environment(server.directory),
        "AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key, "AWS_ENDPOINT_URL": server.endpoint,
        "AWS_EC2_METADATA_DISABLED": "true", "RESTIC_PASSWORD": "benchmark", "RCLONE_CONFIG_SERVER_TYPE": "s3",
        "RCLONE_CONFIG_SERVER_PROVIDER": "Other", "RCLONE_CONFIG_SERVER_ENDPOINT": server.endpoint,
        "RCLONE_CONFIG_SERVER_ACCESS_KEY_ID": ROOT.access_key, "RCLONE_CONFIG_SERVER_SECRET_ACCESS_KEY": ROOT.secret_key,
    }  # fmt: skip
    done = subprocess.run([str(word) for word in command], env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"{command[0]} failed: {done.stderr[-2000:]}")
    return done.stdout


def fill(server, size, objects, connections):
    report = run(server, binary(), "bench", "--json", "--endpoint", server.endpoint, "--unsigned-payload", "--op", "put", "--once",
                 "--size", size, "--objects", objects, "--concurrency", connections)  # fmt: skip
    say(f"{objects:,} objects of {size}, written at {json.loads(report)['operations_per_second']:.0f} a second")


def timed(action):
    """Until its files are on the disk."""
    os.sync()
    began = time.monotonic()
    action()
    os.sync()
    return time.monotonic() - began


def first_backup(server, repository):
    """Its seconds, and by how many MiB the server has grown at most."""
    before, samples, done = server.memory()[0], [], threading.Event()

    def sample():
        while not done.wait(0.05):
            samples.append(server.memory()[0])

    sampler = threading.Thread(target=sample)

    def back_up():
        admin(server, "backup", "add", "main", str(repository.path), "--passphrase-file", str(repository.passphrase))
        sampler.start()  # after scrypt has returned its memory
        run(server, binary(), "admin", "--endpoint", server.admin_endpoint, "backup", "now", "--wait")

    try:
        seconds = timed(back_up)
    finally:
        done.set()
    return seconds, (max(samples, default=before) - before) >> 20


def rclone(server, directory):
    run(server, "rclone", "sync", "--transfers", 32, "--checkers", 32, "--fast-list", "--use-server-modtime", f"server:{BUCKET}",
        directory / "copy")  # fmt: skip


def restic(server, directory):
    run(server, "restic", "--repo", directory / "restic", "--no-cache", "backup", directory / "copy")


def compare(directory, size, objects, connections):
    repository = Repository(directory)
    with Server(directory / "server") as server:
        fill(server, size, objects, connections)
        theirs = timed(lambda: rclone(server, directory))
        run(server, "restic", "--repo", directory / "restic", "init")
        of_restic = timed(lambda: restic(server, directory))
        ours, grown = first_backup(server, repository)
        check_equal(status(server)["versions"], objects, "the saved objects")
        say(f"  first backup {ours:.1f} s (+{grown} MiB), rclone {theirs:.1f} s, restic {of_restic:.1f} s")
        judge(ours <= theirs, f"at least as fast as rclone with {size}: {theirs / ours:.1f} times")
    shutil.rmtree(directory)


def changes(directory, objects, with_others):
    """Returns the memory that the first backup took."""
    repository = Repository(directory)
    with Server(directory / "server", arguments=["--backup-interval", "1d"]) as server:
        fill(server, "100B", objects, 64)
        seconds, grown = first_backup(server, repository)
        say(f"  first backup {seconds:.1f} s (+{grown} MiB)")
        if with_others:
            rclone(server, directory)
        s3, before = server.s3(), status(server)["versions"]
        for number in range(CHANGES):
            succeeds(s3.put(BUCKET, f"bench/changed-{number}", random.randbytes(4096)))
        seconds = timed(lambda: flush(server))
        judge(seconds < 5, f"{CHANGES} changes among {objects:,} objects take under 5 s: {seconds:.2f} s")
        judge(status(server)["versions"] - before == CHANGES, "only the changed versions are read")
        if with_others:
            say(f"  rclone takes {timed(lambda: rclone(server, directory)):.1f} s")
    shutil.rmtree(directory)
    return grown


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the numbers of objects")
    scale = parser.parse_args().scale
    need("rclone", "restic")
    for size, objects, connections in CASES:
        compare(directory / size, size, max(1, int(objects * scale)), connections)
    few, many = (changes(directory / str(count), max(1, int(count * scale)), count < 10**6) for count in (250_000, 10**6))
    judge(many <= few + 64, f"memory does not grow with the number of objects: +{few} MiB, and +{many} MiB for four times as many")
    check(not missed, "missed: " + "; ".join(missed))


if __name__ == "__main__":
    run_test(body)
