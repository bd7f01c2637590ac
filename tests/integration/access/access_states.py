"""The states of a tenant in the access model. A user with every right takes every kind of step, first while the tenant is active,
so that links and temporary URLs exist. A read-only tenant then gains no content, and a suspended one answers nothing."""

import itertools
from collections import Counter

from access_rights import USER, Rights
from access_store import DISKS, EVERYWHERE, KEYS, Place, marks_in
from access_world import OWNER, NothingToDo, Turn
from outcome import check, check_equal
from replication import must
from s3 import S3
from server import ROOT

PASSES = 4
# The first two outlast their step. The sync client has tests of its own for both states.
LEFT_OUT = ("disk_feed", "swift_expire", "sync_folder")
STILL_WORK = {"s3_get", "s3_delete", "swift_get", "swift_delete", "dav_get", "dav_delete", "disk_contents", "disk_delete"}


class States:
    def __init__(self, world, rng, steps):
        self.world, self.rng = world, rng
        self.steps = [step for step in steps if USER in step.actors and step.name not in LEFT_OUT and step.topic != "lock"]
        self.operator, self.nonces = S3("127.0.0.1", world.server.admin_port, ROOT), itertools.count()

    def change(self, verb):
        must(self.operator.request("POST", f"/admin/v1/tenants/{self.world.name}/{verb}", [("nonce", str(next(self.nonces)))]))

    def fill(self):
        turn = Turn(self.world, self.rng, OWNER, EVERYWHERE)
        for place in itertools.starmap(Place, itertools.product(EVERYWHERE, KEYS)):
            must(turn.client.upload(place, turn.new_content()))
        self.refresh()

    def refresh(self):
        for disk in set(self.world.store.refresh()) & set(DISKS):
            self.world.cursors[disk].append(self.world.store.client.api.disk(disk).head())

    def take_all(self):
        """Yields the name of each step, whether it succeeded, and the versions before it."""
        for step in self.rng.sample(self.steps * PASSES, len(self.steps) * PASSES):
            before = self.world.store.versions
            self.world.user.forget()
            try:
                is_done = bool(step.run(Turn(self.world, self.rng, USER, EVERYWHERE)))
            except NothingToDo:
                continue
            if self.world.user.has_written:
                self.refresh()
            yield step.name, is_done, before

    def read_only(self):
        self.change("restrict")
        done = set()
        for name, is_done, before in self.take_all():
            gained = Counter(each.content for each in self.world.store.versions) - Counter(each.content for each in before)
            check(not gained, f"{name} has stored {list(gained)} for a read-only tenant: {self.world.user.requests}")
            done.update([name] * is_done)
        check_equal(STILL_WORK - done, set(), "what a read-only tenant could not do")
        self.change("resume")

    def suspended(self):
        """Only during the user's requests, because the steps look at the store as the owner."""
        user, send = self.world.user, self.world.user.send

        def send_while_suspended(*request):
            self.change("suspend")
            response = send(*request)
            self.change("resume")
            return response

        user.send = send_while_suspended
        for name, _, before in self.take_all():
            is_refused = set(user.statuses) <= {401, 403, 404} and not marks_in(b" ".join(user.received))
            check(is_refused and before == self.world.store.versions, f"{name} works for a suspended tenant: {user.requests}")


def play(world, rng, steps):
    world.set_rights(Rights(DISKS, has_full_access=True, roles=dict.fromkeys(DISKS, "manager")))
    states = States(world, rng, steps)
    states.fill()
    check(any([is_done for _, is_done, _ in states.take_all()]) and world.links and world.url_keys, "nothing was prepared")
    for state in (states.read_only, states.suspended):
        states.fill()
        state()
    world.close()
