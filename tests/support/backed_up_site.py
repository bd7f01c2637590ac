"""A server with a backup, the disk "team" and its computers. A recovery replaces the server, and keeps its address."""

import itertools

from disaster import Repository, flush, moment, restore
from disk_api import DiskApi
from disk_tenant import Tenant
from operator_cli import admin
from outcome import check, say, wait_until
from server import Server
from sync_client import Computer, check_same_tree, read_tree

GOOD = {"docs/edited": b"good", "docs/deleted": b"wanted", "docs/replaced": b"first", "moved/file": b"moved", "same": b"same"}
LATER = {"docs/edited": b"later", "docs/replaced": b"second", "new/deep/file": b"new"}
AFTER = {**LATER, "renamed/file": b"moved", "same": b"same"}


def files_of(tree):
    return {path: data for path, data in tree.items() if data is not None}


def left_out(computer):
    folder = computer.folder / ".gabion/left-out"
    return files_of(read_tree(folder)) if folder.exists() else {}


def change(site, *computers):
    """From GOOD to AFTER."""
    disk = site.disk
    disk.delete("docs/deleted")
    disk.delete("docs/replaced")
    disk.fill({path: data for path, data in LATER.items() if path != "docs/edited"})
    disk.put("docs/edited", LATER["docs/edited"])
    disk.move("moved", "renamed")
    for computer in computers:
        computer.sync()


def shuffle(disk, rng):
    """With so few names, nodes swap places, nest in the other order and change their kind. Many operations are refused."""
    for _ in range(30):
        entries, choice = list(disk.walk().values()), rng.random()
        path = "/".join(rng.choices("abc", k=rng.randint(1, 3)))
        if choice < 0.4 or not entries:
            disk.s3.put(disk.name, path, rng.randbytes(8))
        elif choice < 0.5:
            disk.attempt("mkdir", path=path)
        elif choice < 0.88:
            disk.attempt("move", node=rng.choice(entries)["id"], if_revision="*", path=path)
        elif choice < 0.95:
            disk.s3.delete(disk.name, rng.choice(entries)["path"])
        else:
            disk.delete(rng.choice(entries)["path"])


class Site:
    def __init__(self, directory, arguments=()):
        self.directory, self.arguments, self.numbers, self.computers = directory, arguments, itertools.count(), []
        self.server = self.new_server().start()
        self.tenant = Tenant(self.server, "acme")
        self.tenant.api.create("team")
        self.add_backup()

    def fresh(self, name):
        return self.directory / f"{name}-{next(self.numbers)}"

    def new_server(self):
        return Server(self.fresh("server"), drives=1, arguments=self.arguments)

    def add_backup(self):
        self.repository = Repository(self.fresh("backup"))
        self.repository.add(self.server)

    @property
    def disk(self):
        return DiskApi.of(self.server, self.tenant.root).disk("team")

    def computer(self, *options, make=Computer, disk="team", key=None):
        computer = make(self.fresh("computer"))
        self.computers.append(computer)
        computer.add(f"{self.server.endpoint}/{disk}", key or self.tenant.root, *options)
        if "--on-demand" in options:
            computer.mount()
        computer.sync()
        return computer

    def point(self):
        """The present, once it can be restored."""
        flush(self.server)  # the accounts of that time are those of the last snapshot
        now = moment()
        admin(self.server, "user", "create", self.fresh("user").name)  # a repository ends at its last change
        flush(self.server)
        return now

    def last_backup(self):
        """A copy of the repository. A recovery from it loses all that follows."""
        flush(self.server)
        copy = Repository(self.fresh("copy"))
        self.repository.snapshot(self.server, copy.path)
        return copy

    def replace_server(self):
        self.server.kill()
        port, self.server = self.server.port, self.new_server()
        self.server.port, self.tenant.server = port, self.server
        self.server.start()

    def recover(self, repository, *more, code=0):
        self.replace_server()
        repository.restore(self.server, *more, "--yes", "--wait", code=code)

    def attach(self, repository):
        admin(self.server, "backup", "attach", "main", str(repository.path), "--passphrase-file", str(repository.passphrase))

    def destroy_disk(self):
        self.tenant.admin("destroy", "bucket", "team", "--confirm", "team")
        wait_until(lambda: self.disk.call("GET", "settings").status == 404, 60, "the disk is gone")

    def restore(self, at, *more, bucket="team", code=0):
        return restore(self.server, "--tenant", "acme", "--bucket", bucket, "--in-place", "--at", at, "--yes", *more, code=code)

    def check_settled(self, want, *computers):
        for computer in computers + computers[:-1]:
            computer.sync()
        check_same_tree(files_of(self.disk.contents()), want, "the disk")
        for computer in computers:
            check_same_tree(files_of(computer.tree()), want, computer.home.name)

    def close(self):
        for computer in self.computers:
            if computer.daemon is not None:
                computer.stop()
        self.server.stop()


def run_sites(directory, cases, chosen, arguments=()):
    """Calls each case with a Site. `chosen` has names of cases, or is empty for all."""
    check(set(chosen) <= {case.__name__ for case in cases}, f"no such cases: {chosen}")
    for case in cases:
        if not chosen or case.__name__ in chosen:
            say(case.__name__)
            site = Site(directory / case.__name__, arguments)
            case(site)
            site.close()
