"""The office of backup_random.py: a disk with four computers and a replicated bucket, both in a remote class. Each event is
a recovery or a restore of production itself, or a rehearsal beside it."""

import shutil

import tiers
from backed_up_site import Site, left_out
from backups import JOB_FAILED, contents
from operator_cli import admin
from outcome import check, check_equal, wait_until
from replication import add_remote, drain, must, put_rules, rule, versioned_bucket
from sync_client import check_same_tree
from sync_mount import Mounted, need_mounts


class Office(Site):
    """`idle` changes nothing. `editing` has unsent edits at each event, and `behind` has missed the work before it.
    `mounted` is on demand, has fetched only some of that work, and connects first."""

    def __init__(self, directory, rng):
        super().__init__(directory, ["--lifecycle-day", "3", "--lifecycle-interval", "1"])
        self.rng, self.far = rng, self.new_server().start()
        self.files, self.objects, self.replicated = {"own": b"own", "unread": b"unread"}, {}, {}  # the ledger
        must(self.far.s3().create_bucket("cold"))
        versioned_bucket(self.far.s3(), "replica")
        tiers.define(self.server, self.far.endpoint)
        add_remote(self.server, "second", self.far.endpoint, "--tenant", "default")
        s3 = self.server.s3()
        versioned_bucket(s3, "records")
        must(put_rules(s3, "records", rule("second:replica")))
        tiers.set_rule(s3, "records")
        tiers.set_rule(self.disk.s3, "team")
        self.disk.fill(self.files)
        self.idle, self.editing, self.behind = self.computer().start(), self.computer().start(), self.computer().start()
        need_mounts()
        self.mounted = self.computer("--on-demand", make=Mounted)

    def change_file(self, deletes):
        disk, choice = self.disk, self.rng.random()
        new = f"folder-{self.rng.randrange(3)}/{self.fresh('file').name}"
        old = self.rng.choice(sorted(self.files.keys() - {"own", "unread"}) or [new])
        if choice < 0.65 or old == new:
            path = new if choice < 0.3 else old
            self.files[path] = self.rng.randbytes(self.rng.choice((10, 200_000)))
            must(disk.s3.put("team", path, self.files[path]))
        elif choice < 0.85 or not deletes:
            disk.move(old, new)
            self.files[new] = self.files.pop(old)
        else:
            disk.delete(old)
            del self.files[old]

    def work(self, deletes=True):
        if self.behind.daemon is not None:
            self.behind.stop()
        for _ in range(10):
            self.change_file(deletes)
        self.files["unread"] = self.rng.randbytes(10)
        self.disk.put("unread", self.files["unread"])
        key, before = self.fresh("record").name, set(tiers.blocks(self.far.s3()))
        self.objects[key] = self.replicated[key] = self.rng.randbytes(300_000)
        must(self.server.s3().put("records", key, self.objects[key]))
        drain(self.server, "records")
        wait_until(lambda: set(tiers.blocks(self.far.s3())) - before, 60, "a block has moved", 0.2)
        self.idle.sync()
        self.editing.sync()
        self.mounted.sync()
        self.mounted.read(self.rng.choice(sorted(self.files.keys() - {"unread"})))

    def edit_offline(self):
        self.editing.stop()
        unsent = {"own": self.rng.randbytes(10), self.fresh("unsent").name: b"unsent"}
        self.editing.write(unsent)
        self.files |= unsent

    def resume_service(self):
        self.check_computers()
        admin(self.server, "class", "set", tiers.COLD, "--remote", f"far/cold/{self.fresh('site').name}")
        admin(self.server, "backup", "restore", "enable-rules")
        admin(self.server, "place", "take-over", "--yes")
        self.add_backup()

    def check_computers(self):
        if ".gabion/Lost" in self.mounted.sync(code=(0, 1)):
            shutil.rmtree(self.mounted.folder / ".gabion/Lost")
        for computer in self.rng.sample(self.computers, len(self.computers)):
            if computer.daemon is None:
                computer.start()
        self.check_settled(self.files, *self.computers)

    def check_ledger(self):
        self.check_computers()
        check_same_tree(contents(self.server.s3(), "records"), self.objects, "the bucket")
        drain(self.server, "records")
        replica = {key: data for key, data in contents(self.far.s3(), "replica").items() if not key.startswith(".gabion/")}
        check_same_tree(replica, self.replicated, "the replica")

    def attack(self):
        """Work that the ledger of the disk forgets. Returns the time before it, and the contents that it wrote."""
        then, good = self.point(), dict(self.files)
        self.work()
        written, self.files = set(self.files.values()) - set(good.values()), good
        self.edit_offline()
        return then, written

    def check_set_aside(self, written):
        self.check_computers()
        check(all(written <= set(left_out(each).values()) for each in (self.idle, self.editing)), "left-out versions are missing")
        check_equal(left_out(self.behind), {}, "what the computer that was behind has set aside")


def last_minute_is_lost(office):
    backup, objects = office.last_backup(), dict(office.objects)
    office.work(deletes=False)  # computers do not repeat a lost deletion
    office.edit_offline()
    (lost,) = office.objects.keys() - objects.keys()
    office.idle.stop()
    office.recover(backup)
    office.resume_service()
    said = admin(office.server, "replication", "status", "records", "--wait", code=JOB_FAILED).stderr
    check(f"newer\t{lost}\n" in said, f"the replica's only copy is not named: {said}")
    must(office.server.s3().put("records", lost, must(office.far.s3().get("replica", lost)).body))


def recovery_to_before_an_attack(office):
    objects = dict(office.objects)
    then, written = office.attack()
    (undone,) = office.objects.keys() - objects.keys()
    office.objects = objects
    office.recover(office.last_backup(), "--at", then)
    office.check_set_aside(written)
    office.resume_service()
    said = admin(office.server, "replication", "status", "records", "--wait", code=JOB_FAILED).stderr
    check_equal([line for line in said.splitlines() if line.startswith("undone")], [f"undone\t{undone}"], "the attack's replicas")
    must(office.server.s3().delete("records", undone))
    del office.replicated[undone]


def disk_is_destroyed(office):
    then, written = office.attack()
    office.destroy_disk()
    office.restore(then, "--undelete")
    office.check_set_aside(written)


def disk_is_restored_in_place(office):
    office.restore(office.attack()[0])


def rehearsal(office):
    office.point()
    with office.new_server() as other:
        office.repository.restore(other, "--rehearsal", "--yes", "--wait")
        admin(other, "backup", "restore", "enable-rules")
        s3 = other.s3()
        check_same_tree(contents(s3, "records"), office.objects, "the rehearsal's bucket")
        must(s3.put("records", "test write", b"test"))
        must(s3.delete("records", office.rng.choice(sorted(office.objects))))
        office.work()


OFFICE_EVENTS = (last_minute_is_lost, recovery_to_before_an_attack, disk_is_destroyed, disk_is_restored_in_place, rehearsal)
