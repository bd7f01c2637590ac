"""Writes and changes of the configuration mix with ordinary events on the server and its repository. Whenever the backup says that
it is current, a recovery onto an empty node must equal the ledger. GABION_BACKUP_SEED and GABION_BACKUP_ROUNDS choose the run.

With the argument "office", production itself is recovered and restored, with sync clients, a remote class and a replica."""

import copy
import json
import os
import random
import shutil
import sys
from dataclasses import dataclass, field

from backup_office import OFFICE_EVENTS, Office
from disaster import Repository
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from replication import must
from server import Server, pause
from shifted import DAY, SharedShift
from trio import Snapshot

SEED = int(os.environ.get("GABION_BACKUP_SEED", "1"))


@dataclass
class Ledger:
    buckets: dict = field(default_factory=dict)  # contents by key
    policies: dict = field(default_factory=dict)
    users: set = field(default_factory=set)


class World:
    def __init__(self, directory, rng):
        self.directory, self.rng, self.count = directory, rng, 0
        self.clock, self.repository, self.ledger = SharedShift(directory / "shift"), Repository(directory), Ledger()
        self.server = Server(directory / "server", drives=1, arguments=["--backup-interval", "1"], environment=self.clock.environment)
        self.server.admin_environment = self.clock.environment

    def fresh(self, name):
        self.count += 1
        return f"{name}-{self.count}"

    def change_bucket(self, s3, bucket):
        objects, choice, key = self.ledger.buckets[bucket], self.rng.random(), f"key-{self.rng.randrange(6)}"
        if choice < 0.6:
            objects[key] = self.rng.randbytes(self.rng.choice((10, 20_000, 300_000)))
            must(s3.put(bucket, key, objects[key]))
        elif choice < 0.75:
            objects.pop(key, None)
            must(s3.delete(bucket, key))
        elif choice < 0.93:
            self.ledger.policies[bucket] = self.fresh("policy")
            statement = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{bucket}/secret"}
            policy = {"Version": "2012-10-17", "Id": self.ledger.policies[bucket], "Statement": [statement]}
            must(s3.request("PUT", f"/{bucket}", [("policy", "")], body=json.dumps(policy).encode()))
        else:
            for each in self.ledger.buckets.pop(bucket):
                must(s3.delete(bucket, each))
            self.ledger.policies.pop(bucket, None)
            must(s3.request("DELETE", f"/{bucket}"))

    def work(self):
        s3 = self.server.s3()
        for _ in range(12):
            bucket = f"bucket-{self.rng.randrange(3)}"  # names are used again
            if bucket not in self.ledger.buckets:
                must(s3.create_bucket(bucket))
                self.ledger.buckets[bucket] = {}
            self.change_bucket(s3, bucket)
        self.add_user()

    def add_user(self):
        user = self.fresh("user")
        admin(self.server, "user", "create", user)
        self.ledger.users.add(user)

    def is_current(self):
        done = admin(self.server, "--json", "backup", "now", "main", "--wait", code=None)
        return done.returncode == 0 and json.loads(done.stdout)["state"] == "current"

    def check_recovery(self):
        aside = self.repository.snapshot(self.server, self.directory / "recovered" / "repository")
        with Server(self.directory / "recovered", drives=1) as new:
            admin(new, "backup", "restore", "--cluster", "--from", str(aside), "--passphrase-file", str(self.repository.passphrase), "--yes", "--wait")
            s3, got = new.s3(), Ledger()
            for bucket in (f"bucket-{number}" for number in range(3)):
                if s3.request("HEAD", f"/{bucket}").ok:
                    got.buckets[bucket] = {key: s3.get(bucket, key).body for key in s3.list(bucket)}
                if (policy := s3.request("GET", f"/{bucket}", [("policy", "")])).ok:
                    got.policies[bucket] = json.loads(policy.body)["Id"]
            got.users = {user["name"] for user in admin_json(new, "user", "ls")["items"]}
        check_equal((got.users, got.policies), (self.ledger.users, self.ledger.policies), "the recovered configuration")
        check(got.buckets == self.ledger.buckets, "the recovered objects differ from the ledger")
        shutil.rmtree(self.directory / "recovered")


def repository_put_back(world):
    older = world.repository.snapshot(world.server, world.directory / world.fresh("copy"))
    world.work()
    world.is_current()
    world.repository.path.rename(world.directory / world.fresh("away"))
    older.rename(world.repository.path)


def server_put_back(world):
    world.server.stop()
    snapshot, ledger = Snapshot(world.server.drives, world.directory / world.fresh("snapshot")), copy.deepcopy(world.ledger)
    world.server.start()
    world.work()
    world.is_current()
    world.server.kill()
    snapshot.put_back()
    world.ledger = ledger
    world.server.start()


def files_are_lost(world):
    world.is_current()
    folders = sorted(world.repository.path.glob("packs/*")) + sorted(world.repository.path.glob("tables/*-*"))
    for folder in world.rng.sample(folders, min(2, len(folders))):
        for path in folder.iterdir():
            if world.rng.random() < 0.7:
                path.unlink()


def packs_are_cut_short(world):
    world.is_current()
    for path in world.repository.path.glob("packs/*-*/*"):
        if world.rng.random() < 0.5:
            os.truncate(path, path.stat().st_size // 2)


def target_is_away(world):
    away = world.repository.path.rename(world.directory / world.fresh("unmounted"))
    world.repository.path.mkdir()
    world.work()
    pause(1.5)
    away.replace(world.repository.path)  # fails if the backup wrote into the empty mount point


def clock_jumps(world):
    world.clock.set(world.rng.choice((-400, 400)) * DAY)
    world.add_user()
    admin(world.server, "backup", "prune", "main", code=None)
    world.is_current()
    world.clock.set(0)


def server_crashes(world):
    world.server.kill()
    world.server.start()


EVENTS = (repository_put_back, server_put_back, files_are_lost, packs_are_cut_short, target_is_away, clock_jumps, server_crashes)


def schedule(kinds, rng):
    events = []
    for _ in range(int(os.environ.get("GABION_BACKUP_ROUNDS", len(kinds)))):
        events = events or rng.sample(kinds, len(kinds))
        say(f"seed {SEED}: {events[-1].__name__}")
        yield events.pop()


def run_repository(directory):
    world = World(directory, random.Random(SEED))
    with world.server:
        world.work()
        world.repository.add(world.server)
        for event in schedule(EVENTS, world.rng):
            event(world)
            if world.rng.random() < 0.6:
                world.work()
            wait_until(world.is_current, 120, "the backup is current", 0.5)
            world.check_recovery()


def run_office(directory):
    office = Office(directory, random.Random(SEED))
    for event in schedule(OFFICE_EVENTS, office.rng):
        office.work()
        event(office)
        office.check_ledger()
    office.close()
    office.far.stop()


run_test(run_office if sys.argv[1:] == ["office"] else run_repository)
