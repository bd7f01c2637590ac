"""Restores that are killed or cancelled, and repositories with flipped bits and missing files."""

import hashlib
import os
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from disaster import Repository, flush, restore, stalled
from disk_tenant import succeeds
from operator_cli import admin, admin_json, problems
from outcome import check, check_equal, run_test, say, wait_until
from server import Server

OBJECTS = 1500


def digests(server, bucket):
    s3 = server.s3()
    return {key: hashlib.md5(succeeds(s3.get(bucket, key)).body).hexdigest() for key in s3.list(bucket)}


def status(server, name):
    return admin_json(server, "backup", "restore", "--status", name)


def write_objects(server, bucket, objects):
    def write(share):
        s3 = server.s3()
        for key in list(objects)[share::8]:
            succeeds(s3.put(bucket, key, objects[key]))

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(write, range(8)))
    return {key: hashlib.md5(data).hexdigest() for key, data in objects.items()}


def files_of(repository, kind):
    """The files in a folder of the repository, the largest first, without their second copies."""
    found = [path for path in (repository.path / kind).rglob("*") if path.is_file() and path.suffix != ".copy"]
    check(found, f"the repository has no {kind}")
    return sorted(found, key=lambda path: -path.stat().st_size)


def flip(path, fraction=0.5):
    """Flips a bit in the file and in its second copy. Another call undoes it."""
    for each in filter(Path.exists, (path, Path(f"{path}.copy"))):
        data = bytearray(each.read_bytes())
        data[int(len(data) * fraction)] ^= 1
        each.write_bytes(data)


def kills(directory, repository, wanted):
    """The job continues by itself."""
    server = Server(directory / "killed", drives=3).start()
    with stalled(repository.pack_of_many):
        repository.restore(server, "--yes")
        server.kill()
        server.start()
        wait_until(lambda: status(server, "R-1")["versions"] == len(wanted["large"]), 120, "the first bucket is restored", 0.2)
        check(0 < status(server, "R-1")["fraction"] < 1, "the progress must show a part")
        server.kill()
    for key in ("k0100", "k0700"):
        server.start()
        wait_until(lambda key=key: server.s3().head("many", key).ok, 120, f"{key} is restored", step=0.005)
        server.kill()
    server.start()
    repository.restore(server, "--wait")
    (job,) = admin_json(server, "backup", "restore", "--status")["items"]
    check_equal((job["state"], job["versions"]), ("done", sum(map(len, wanted.values()))), "the repeated command")
    for bucket, objects in wanted.items():
        check_equal(digests(server, bucket), objects, f"{bucket} after the kills")
    server.stop()


def waits_and_cancel(server, repository, wanted):
    """The repository loses its mount while the node is down."""
    arguments = ("--bucket", "many", "--to", "again")
    with stalled(repository.pack_of_many):
        name = admin_json(server, "backup", "restore", "main", *arguments)["name"]
        wait_until(lambda: server.s3().request("HEAD", "/again").ok, 60, "the bucket is created")
        server.kill()
    away = repository.path.rename(repository.path.with_name("away"))
    repository.path.mkdir()
    server.start()
    wait_until(lambda: "RESTORE_WAITING" in problems(admin_json(server, "cluster", "status")), 60, "the restore waits", 0.2)
    admin(server, "backup", "restore", "--cancel")
    check_equal(status(server, name)["state"], "cancelled", "the state")
    away.replace(repository.path)
    job = restore(server, *arguments)
    check_equal((job["name"], digests(server, "again")), (name, wanted["many"]), "after repeating the command")
    check("RESTORE_WAITING" not in problems(admin_json(server, "cluster", "status")), "the finished restore is reported as waiting")


def check_reported(server, job, bucket, wanted):
    """Every object is either right or named, and the damage has not spread to all."""
    named, got = {each.get("key") for each in job["findings"]}, digests(server, bucket)
    check(named and job["state"] == "incomplete", f"the damage was not reported: {job}")
    check_equal(got, {key: digest for key, digest in wanted.items() if key not in named}, "the objects that were not named")
    check(got, "nothing was restored")
    return named


def damage(server, repository, wanted):
    pack = repository.pack_of_large
    # Before the drill, after which the backup replaces this pack.
    shutil.move(pack, repository.path.parent / "pack")
    check_reported(server, restore(server, "--bucket", "large", "--to", "missing", code=10), "missing", wanted["large"])
    shutil.move(repository.path.parent / "pack", pack)

    flip(pack)
    arguments = ("--bucket", "large", "--to", "flipped")
    named = check_reported(server, restore(server, *arguments, code=10), "flipped", wanted["large"])
    check_equal(len(named), 1, "the objects that one flipped bit costs")
    drilled = admin(server, "backup", "drill", "main", "--wait", code=10).stdout
    check(named.pop() in drilled and "error" in admin_json(server, "backup", "status", "main")["drill"], f"the drill: {drilled}")
    flip(pack)
    restore(server, *arguments)
    check_equal(digests(server, "flipped"), wanted["large"], "the bucket after mending the repository and repeating the command")

    table = repository.catalogue_of_many
    flip(table, 0.1)
    job = restore(server, "--bucket", "many", "--in-place", "--at", "latest", "--yes", code=10)
    check_equal((job["deleted"], digests(server, "many")), (0, wanted["many"]), "a restore in place from a damaged catalogue")
    flip(table, 0.1)


def damaged_configuration(directory, repository, wanted):
    flip(min(files_of(repository, "heads/config")))  # the names descend
    server = Server(directory / "without-config", drives=1).start()
    said = repository.restore(server, "--yes", "--wait", code=10).stdout
    check("older configuration" in said, f"the damaged snapshot is not named: {said}")
    check_equal(digests(server, "large"), wanted["large"], "a bucket restored with the snapshot before")
    server.stop()


def body(directory):
    server, repository = Server(directory / "node", drives=4).start(), Repository(directory)
    for bucket in ("large", "many"):
        succeeds(server.s3().create_bucket(bucket))
    wanted = {"many": write_objects(server, "many", {f"k{n:04}": os.urandom(100) for n in range(OBJECTS)}),
              "large": write_objects(server, "large", {f"l{n}": os.urandom(300_000) for n in range(8)})}
    repository.add(server)
    wanted["large"].update(write_objects(server, "large", {"in another pack": os.urandom(20_000)}))
    admin(server, "user", "create", "for-another-snapshot")
    flush(server)
    # Chosen now, as the backup also takes in the restored buckets.
    repository.pack_of_large, repository.pack_of_many = files_of(repository, "packs")[:2]
    repository.catalogue_of_many = files_of(repository, "tables")[0]
    say("kills")
    kills(directory, repository, wanted)
    repository.snapshot(server, directory / "copy" / "repository")
    for case in (damage, waits_and_cancel):
        say(case.__name__)
        case(server, repository, wanted)
    server.stop()
    repository.path = directory / "copy" / "repository"
    say("damaged_configuration")
    damaged_configuration(directory, repository, wanted)


run_test(body)
