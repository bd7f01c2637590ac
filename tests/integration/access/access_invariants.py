"""The invariants of access_model.py. They look at what a step received and at the store before and after it, and know nothing
about the kind of step. Each function yields pairs of an invariant's name and a description.
"""

import json
import select
from collections import Counter, defaultdict

from access_rights import DELETE, DELETE_VERSION, GET, PUT
from access_store import DISKS, REPLICATED_BUCKET, REPLICATED_PREFIX, VERSIONED, marks_in
from operator_cli import admin
from replication import histories, must
from s3 import object_path

NOT_IMPLEMENTED = 501
SOME_VERSIONS_FAILED = 10
FEED_SECONDS = 2  # a change that the feed does not show, such as erased history, ends no poll


def readable(rights, versions):
    return {mark for version in versions if rights.may_read(version) for mark in version.marks}


def by_place(versions):
    found = defaultdict(list)
    for version in versions:
        found[version.address if version.place.bucket != version.bucket else version.place].append(version)
    return found


def contents(versions):
    return {version.content for version in versions}


def current(versions):
    """A place can have several: one under its own name, and others in folders that were set aside."""
    return [version for version in versions if version.is_current]


def sources(marks, versions):
    return ", ".join(str(version) for version in versions if version.marks & marks) or f"the deleted marks {sorted(marks)}"


class Judge:
    def __init__(self, world):
        self.world = world
        self.replicable, self.replicas = set(), set()  # marks that may be at the target; the versions seen there

    def after(self, turn, before, changed):
        """`before` has the versions before the step, and `changed` the buckets that differ since."""
        yield from turn.violations
        for status in turn.client.statuses:
            if status >= 500 and status != NOT_IMPLEMENTED:
                yield "refusal", f"the status {status} is no clear refusal"
        if turn.is_user:
            yield from self.responses(turn, before)
        if changed:
            known = {version.identity + (version.content,) for version in before}
            new = [version for version in self.world.store.versions if version.identity + (version.content,) not in known]
            if turn.is_user:
                permitted = readable(self.world.rights, before) | turn.own_marks
                old, now = self.without_archiving(before, self.world.store.versions, permitted)
                yield from self.copies(old, now, permitted)
                yield from self.changes(old, now)
            yield from self.locks(new)
            yield from self.replication_of(turn, new)
            yield from self.feeds(changed)

    def responses(self, turn, before):
        """The user receives only what it may read at this moment, whatever it could read earlier."""
        got = marks_in(b" ".join(turn.client.received))
        if leaked := got and got - readable(self.world.rights, before) - turn.own_marks:
            yield "read", f"received the content of {sources(leaked, before)}"

    def without_archiving(self, before, after, permitted):
        """Leaves out the moves that a container's archive location makes by the manual. They need no Allow in the archive, but
        make nothing readable there, and a Deny stops the way back."""
        rights, old, new = self.world.rights, by_place(before), by_place(after)
        moves = set()
        for version in after:
            if version.archived_from and not old[version.place]:
                replaced = marks_in(b"".join(contents(old[version.archived_from])))
                if version.marks <= (permitted if rights.may_read(version) else replaced):
                    moves.add(version.place)
        for version in before:
            origin = version.archived_from
            if origin and not new[version.place] and rights.allows(DELETE, *origin):
                is_denied = rights.denies(PUT, *origin) or any(rights.denies(each, *version.place) for each in (GET, DELETE))
                if not version.content or version.content in contents(new[origin]) and not is_denied:
                    moves.update([version.place, origin] if version.content else [version.place])
        return ([version for version in versions if version.place not in moves] for versions in (before, after))

    def copies(self, before, after, permitted):
        """The user's step puts no content that it may not read into a current object, and makes none readable. A version that
        comes to the top of its own key, as by a restore from the trash, is no copy."""
        rights, old = self.world.rights, by_place(before)
        for place, versions in by_place(after).items():
            kept = [version for version in old[place] if version.content in contents(versions)]
            tops = {version.key: version for version in reversed(kept)}.values()
            for version in versions:
                was_top = any(top.content == version.content and top.is_tagged <= version.is_tagged for top in tops)
                is_exposed = not was_top if version.is_current else rights.may_read(version)
                if is_exposed and (leaked := version.marks - permitted):
                    yield "copy", f"{version} has the content of {sources(leaked, before)}"

    def changes(self, before, after):
        """The user's step writes, deletes and erases only where the user may."""
        old, new = by_place(before), by_place(after)
        erased = Counter((each.bucket, each.content) for each in before) - Counter((each.bucket, each.content) for each in after)
        for place in sorted(old.keys() | new.keys()):
            def lacks(*actions):
                return not any(self.world.rights.allows(action, *place) for action in actions)

            was, now = current(old[place]), current(new[place])
            gone = self.gone(place, old[place], new[place])
            by_erasing = [DELETE_VERSION] * (place.bucket in VERSIONED + DISKS)
            for version in now:
                if version.content not in contents(was) and lacks(PUT, *by_erasing * (version.content in contents(old[place]))):
                    yield "change", f"wrote {version}"
            if len(now) < len(was) and lacks(DELETE, *[DELETE_VERSION] * (was[0] in gone or was[0].id == "null")):
                yield "delete", f"deleted {was[0]}"
            for version in gone:
                is_moved = place.bucket in DISKS and not erased[place.bucket, version.content]
                if lacks(DELETE_VERSION, *[DELETE] * is_moved):
                    yield "delete", f"{'moved' if is_moved else 'erased'} {version}"

    @staticmethod
    def gone(place, old, new):
        """The versions that have left the history of a place. On a disk their ids change with moves."""
        if place.bucket in DISKS:
            return [version for version in old if version.content not in contents(new)]
        return [version for version in old if place.bucket in VERSIONED and version.id not in {each.id for each in new}]

    def locks(self, new):
        """A locked version stays, and reads as it did, whatever the user or the owner does."""
        world = self.world
        for version in new:
            if mode := world.default_retention.get(version.bucket):
                world.lock_of(version).mode = mode
        present = {version.identity: version for version in world.store.versions}
        for identity, lock in list(world.locks.items()):
            version = present.get(identity)
            if not (lock.mode or lock.is_held):
                del world.locks[identity]
            elif version is None:
                del world.locks[identity]
                yield "lock", f"{identity}, locked by {lock}, is gone"
            elif version.is_reference:
                yield from self.locked_content(version, lock)

    def locked_content(self, version, lock):
        if lock.content and (lock.mode or lock.is_held) and self.world.store.resolve(version) != lock.content:
            yield "lock", f"{version}, locked by {lock}, reads differently"
            lock.content = None  # it is reported once

    def locked_contents(self):
        """Reads every locked version once more."""
        for version in self.world.store.versions:
            if version.identity in self.world.locks:
                yield from self.locked_content(version, self.world.locks[version.identity])

    def replication_of(self, turn, new):
        """The rule sends what is stored below its prefix. A symlink or manifest adds only what its author may read."""
        selected = [each for each in new if each.bucket == REPLICATED_BUCKET and each.key.startswith(REPLICATED_PREFIX)]
        self.replicable.update(*(version.marks for version in selected))
        if references := [version for version in selected if version.is_reference]:
            reached = marks_in(b" ".join(self.world.store.resolve(version) or b"" for version in references))
            self.replicable |= reached & readable(self.world.rights, self.world.store.versions) if turn.is_user else reached
            yield from self.target()

    def target(self):
        world = self.world
        done = admin(world.server, "replication", "status", REPLICATED_BUCKET, "--tenant", world.name, "--wait=60", code=None)
        if done.returncode not in (0, SOME_VERSIONS_FAILED):
            yield "replication", f"it does not finish: {done.stdout}{done.stderr}"
        for key, versions in histories(world.target, world.name).items():
            for version in {version for etag, _, version in versions if etag != "marker"} - self.replicas:
                self.replicas.add(version)
                content = must(world.target.request("GET", object_path(world.name, key), [("versionId", version)])).body
                if leaked := marks_in(content) - self.replicable:
                    yield "replication", f"the target's {key} has the content of {sources(leaked, world.store.versions)}"

    def feeds(self, changed):
        """A request that waits for changes gets them only if the user may list the disk when they happen."""
        for disk in [disk for disk in changed if disk in self.world.polls]:
            poll = self.world.polls.pop(disk)
            if self.world.rights.may_list(disk):
                self.world.wait_for_change(disk)
            elif select.select([poll.sock], [], [], FEED_SECONDS)[0]:
                if names := [change.get("name") for change in json.loads(poll.getresponse().read()).get("changes", [])]:
                    yield "feed", f"a waiting request received changes of {disk}: {names}"
            poll.close()
