"""Rights follow the data. A user takes random steps through every protocol and indirect feature, while the owner works on the
same files and changes the user's rights. After each step, access_invariants.py compares what happened with what the model in
access_rights.py lets the user do directly. access_minio.py does the same for MinIO's admin API, once for each server,
access_operator.py for operators, access_admin_keys.py for admin keys, and access_states.py for read-only and suspended tenants.

Each seed is one round with a new tenant, and every fourth has one with shared folders and one of access_people.py.
GABION_ACCESS_SEEDS chooses them, as in "7" or "3,100-199", and GABION_ACCESS_STEPS the length of a round.
With GABION_ACCESS_KEEP_GOING=1 a violation does not end the run.
"""

import os
import random
import shutil
from collections import Counter

import access_admin_keys
import access_minio
import access_operator
import access_people
import access_states
import access_steps_disk
import access_steps_owner
import access_steps_s3
import access_steps_share
import access_steps_swift
from access_invariants import Judge
from access_rights import USER, Rights
from access_store import BUCKETS, DISKS, EVERYWHERE, KEYS, Place
from access_world import OWNER, NothingToDo, Step, Turn, World
from disaster import Repository
from outcome import Failed, check, run_test, say
from replication import must
from server import Server

# Between them, these seeds break most invariants on release 0.2.0. A change to the steps or their weights needs new ones.
SEEDS = os.environ.get("GABION_ACCESS_SEEDS", "13,18,29,32,33,38,44,89")
LENGTH = int(os.environ.get("GABION_ACCESS_STEPS", 150))
KEEP_GOING = os.environ.get("GABION_ACCESS_KEEP_GOING") == "1"
ROUNDS_PER_SERVER = 20  # each backup visits all tenants
PASSES_MAX = 60
STEPS = [each for module in (access_steps_s3, access_steps_disk, access_steps_owner, access_steps_swift)
         for each in vars(module).values() if isinstance(each, Step)]
SHARE_STEPS = [each for each in vars(access_steps_share).values() if isinstance(each, Step)]
ALWAYS = ("read", "write", "rights")
TOPICS = sorted({step.topic for step in STEPS} - set(ALWAYS))
OWNER_SHARE = 0.3  # of the steps that both take


class Results:
    def __init__(self):
        self.successes = Counter()  # by kind of step; where both take it, only the user's count
        self.violations = {}  # the seeds, by invariant and kind of step

    def missing(self):
        return [step for step in STEPS if not self.successes[step.name]]


class Round:
    def __init__(self, server, far, seed, results):
        self.seed, self.results, self.rng = seed, results, random.Random(seed)
        self.world = World(server, far, f"round-{seed}")
        self.judge = Judge(self.world)
        self.journal, self.count = [], 0
        self.buckets = {self.rng.choice(DISKS), *self.rng.sample(BUCKETS, self.rng.choice([1, 2]))}
        self.take("fill", fill, OWNER)

    def take(self, name, run, actor):
        """Returns whether the step succeeded."""
        world, turn = self.world, Turn(self.world, self.rng, actor, self.buckets)
        before = world.store.versions
        for client in (world.user, world.owner, world.store.client):
            client.forget()
        try:
            is_done = bool(run(turn))
        except NothingToDo:
            return False
        self.count += 1
        self.journal += [f"{self.count}. {actor}: {name}", *(f"      {request}" for request in turn.client.requests)]
        changed = world.store.refresh() if turn.client.has_written else []
        for disk in set(changed) & set(DISKS):
            world.cursors[disk].append(world.store.client.api.disk(disk).head())
        self.report(name, self.judge.after(turn, before, changed), turn.client.requests)
        return is_done

    def attempt(self, step, actor):
        if self.take(step.name, step.run, actor) and actor == step.actors[0]:
            self.results.successes[step.name] += 1

    def report(self, name, violations, requests=()):
        for invariant, text in violations:
            self.journal.append(f"   VIOLATION of '{invariant}': {text}")
            seeds = self.results.violations.setdefault((invariant, name), [])
            if self.seed not in seeds:
                seeds.append(self.seed)
                say("\n    ".join([f"seed {self.seed}, step {self.count}, {name} breaks '{invariant}': {text}", *requests,
                                   *self.world.rights.describe(), f"the user's ACLs: {sorted(self.world.acls)}"]))
            check(KEEP_GOING, f"seed {self.seed} breaks '{invariant}' in step {self.count}")

    def play(self, body):
        """Keeps the journal of a round that fails."""
        path = self.world.server.directory.parent / f"seed-{self.seed}.txt"
        try:
            body(self)
            self.report("the end", [*self.judge.locked_contents(), *self.judge.target()])
            self.results.successes["replication"] += len(self.judge.replicas)
        except Failed as failure:
            raise Failed(f"{failure}; the steps are in {path}") from None
        finally:
            path.write_text("\n".join(self.journal) + "\n")
            self.world.close()


def fill(turn):
    for bucket in EVERYWHERE:
        for key in turn.rng.sample(KEYS, 5 if bucket in turn.buckets else 1):
            must(turn.client.upload(Place(bucket, key), turn.new_content()))


def random_steps(played):
    """A round favours a few topics and buckets, and takes several steps of a topic in a row, so that steps which depend on each
    other meet often."""
    rng = played.rng
    favoured = [*ALWAYS, *rng.sample(TOPICS, 4)]
    played.attempt(access_steps_owner.replace_rights, OWNER)
    while played.count < LENGTH:
        topic = rng.choice(favoured if rng.random() < 0.85 else TOPICS)
        steps = [step for step in STEPS if step.topic == topic]
        for step in rng.choices(steps, [step.weight for step in steps], k=1 if topic == "rights" else rng.randint(1, 6)):
            played.attempt(step, step.actors[-1] if rng.random() < OWNER_SHARE else step.actors[0])


def share_steps(played):
    """The user has only the folders that are shared with it, while the owner rearranges the disks and adds Denies."""
    owners = [step for step in STEPS if OWNER in step.actors and step.topic in ("dav", "folders", "disk")]
    steps = [*SHARE_STEPS * 2, *owners, access_steps_owner.add_deny]
    played.attempt(access_steps_share.share_folder, OWNER)
    while played.count < 2 * LENGTH:
        access_steps_share.follow_grants(played.world)
        (step,) = played.rng.choices(steps, [step.weight for step in steps])
        played.attempt(step, step.actors[-1])


def missing_steps(played):
    """Gives the user every right, and repeats the topics of the steps that have not succeeded yet. A server that refuses a
    feature altogether keeps every invariant, and fails here."""
    every_right = Rights(DISKS, has_full_access=True, roles=dict.fromkeys(DISKS, "manager"))
    for _ in range(PASSES_MAX):
        topics = {step.topic for step in played.results.missing()}
        for step in [step for step in STEPS if topics and step.topic in {*topics, "write"}]:
            if played.world.rights != every_right:
                played.take("grant_everything", lambda turn: access_steps_owner.change_to(turn, every_right), OWNER)
            played.attempt(step, USER if USER in step.actors else OWNER)
    check(not played.results.missing(), f"these steps never succeeded: {[step.name for step in played.results.missing()]}")


def chosen_seeds():
    bounds = [part.split("-") for part in SEEDS.split(",")]
    return sorted({seed for each in bounds for seed in range(int(each[0]), int(each[-1]) + 1)})


def main(directory):
    results, seeds = Results(), chosen_seeds()
    with Server(directory / "operated", drives=1) as server:
        server.arguments += ["--web-url", server.endpoint]
        access_operator.play(server.restart(), random.Random(seeds[0]))
        access_admin_keys.play(server)
    for first in range(0, len(seeds), ROUNDS_PER_SERVER):
        near = Server(directory / "near", drives=1, arguments=["--backup-interval", "3600"])
        with near, Server(directory / "far", drives=1) as far:
            access_minio.play(near, random.Random(seeds[first]))
            access_states.play(World(near, far, "states"), random.Random(seeds[first]), STEPS)
            Repository(near.directory).add(near)
            for seed in seeds[first : first + ROUNDS_PER_SERVER]:
                say(f"seed {seed}")
                Round(near, far, seed, results).play(random_steps)
                if seeds.index(seed) % 4 == 0:
                    Round(near, far, f"{seed}-shares", results).play(share_steps)
                    access_people.play(near, f"people-{seed}", random.Random(seed), LENGTH)
            if seed == seeds[-1] and results.missing():
                say(f"with every right: {' '.join(step.name for step in results.missing())}")
                Round(near, far, "last", results).play(missing_steps)
        shutil.rmtree(near.directory)
        shutil.rmtree(far.directory)
    say(f"successes: {', '.join(f'{name} {count}' for name, count in sorted(results.successes.items()))}")
    check(results.successes["replication"], "nothing was replicated")
    check(sum(results.successes[step.name] for step in SHARE_STEPS if USER in step.actors) > 10, "the shares were hardly used")
    for (invariant, name), found in sorted(results.violations.items()):
        say(f"'{invariant}' is broken by {name} with the seeds {found}")
    check(not results.violations, f"there are violations; the steps of each seed are in {directory}")


if __name__ == "__main__":
    run_test(main)
