"""A month of work by two of Nextcloud's desktop clients, gabion-sync and a job that uses S3. Arguments: the seeds; by default 1.

All use the same paths: "Projects" is a team disk, "Reports" is a folder that Bob shares with Ann, and the rest is Ann's home.
On weekdays they work at random on copies that may be out of date. Each week has a conflict, a killed client and a killed server.
After each week all copies must be equal, and agree with the ledger. On Sundays one person works alone, and all copies must
become what that person had. The third week ends with a recovery from a backup that is some days old.
"""

import collections
import itertools
import random
import sys
from pathlib import Path

from backed_up_site import Site, files_of
from disk_api import DiskApi
from disk_tenant import succeeds
from nextcloud_cmd import CHUNK_BYTES, Desktop, past_times, write_dated
from outcome import check, check_equal, run_test, say
from people import home
from s3 import object_path
from sync_client import Computer, check_same_tree, paths_in, read_tree

# The top of each area in the common paths, its disk, and its top there.
AREAS = {"Projects/": ("team", ""), "Reports/": ("home-bob", "Reports/"), "": ("home-ann", "")}
FILE_NAMES = ("plan.txt", "notes.txt", "budget 2026.ods", "50% + more #1.txt", "résumé.pdf", "会议.docx", "a&b's.txt", "scan.jpg")
FOLDER_NAMES = ("drafts", "final", "Q1 (old)", "资料", "mail", "photos")
DEPTH_MAX = 4
ROUNDS_MAX = 6
# If a sync would change every file, nextcloudcmd waits forever for a confirmation.
UNTOUCHED = "Projects/README"


def area_of(path):
    return next(top for top in AREAS if path.startswith(top))


def is_choosable(path):
    """The name of a conflict copy has the time in it, which must not influence the seeded choices."""
    return "(conflict" not in path and path != UNTOUCHED


class Ledger:
    """What people did. No two writes have the same content."""

    def __init__(self, rng):
        self.rng, self.written = rng, []
        self.removed = set()  # somebody had it, and overwrote or deleted it
        self.excused = set()  # it may be gone for good
        self.copies = set()  # the desktops' conflict copies

    def new_content(self, label, is_large=False):
        size = self.rng.randint(2 * CHUNK_BYTES + 1, 4 * CHUNK_BYTES) if is_large else self.rng.choice((0, 0, 50, 5000))
        self.written.append(f"{len(self.written):04} {label}\n".encode() + self.rng.randbytes(size))
        return self.written[-1]

    def judge(self, live, recoverable):
        def labels(contents):
            return sorted(each.partition(b"\n")[0] for each in contents)

        written = set(self.written)
        check_equal(labels((live | recoverable | self.copies) - written), [], "contents that nobody wrote")
        wanted = written - self.excused - live - self.copies
        check_equal(labels(wanted - recoverable), [], "contents that are gone")
        check_equal(labels(wanted - self.removed), [], "contents in the trash or the history that nobody deleted or replaced")


class Person:
    """Works on the files of one computer. Subclasses have locate(), tree() and sync()."""

    def __init__(self, name, directory, ledger, areas):
        self.name, self.directory, self.ledger, self.areas = name, directory, ledger, areas
        self.unsent = set()

    def note_removal(self, path):
        gone = {data for each, data in files_of(self.tree()).items() if each == path or path[-1] == "/" and each.startswith(path)}
        self.ledger.removed |= gone
        self.ledger.excused |= gone & self.unsent

    def write(self, path, is_large=False):
        self.note_removal(path)
        data = self.ledger.new_content(f"{self.name} {path}", is_large)
        write_dated(self.locate(path).parent, {self.locate(path).name: data})
        self.unsent.add(data)
        return data

    def delete(self, path):
        self.note_removal(path)
        self.locate(path).rename(self.directory / f"deleted-{next(past_times)}")

    def move(self, source, target):
        self.locate(source).rename(self.locate(target))


class DesktopUser(Person):
    def __init__(self, name, month, key, areas):
        self.desktop = Desktop(month.site.fresh(name), month.site.server, name, key)
        super().__init__(name, self.desktop.home, month.ledger, areas)
        self.server_tree, self.methods, self.deleted_folders = month.server_tree, collections.Counter(), ()

    def delete(self, path):
        super().delete(path)
        self.deleted_folders += (path,) if path.endswith("/") else ()

    def locate(self, path):
        return self.desktop.folder / path

    def tree(self):
        return self.desktop.tree()

    def sync(self, code=(0, 1)):
        """Whether all went well. A change that collides with somebody else's may fail once."""
        if self.deleted_folders:  # the client may delete a folder with all that others have put into it meanwhile
            self.ledger.removed |= {data for path, data in self.server_tree().items() if path.startswith(self.deleted_folders)}
        self.desktop.sync(code)
        self.ledger.copies.update(self.desktop.take_conflict_copies())
        self.methods.update(line.split()[0] + (" upload" if "/uploads/" in line else "") for line in self.desktop.proxy.requests)
        is_done = self.desktop.process.returncode == 0
        if is_done:
            self.unsent, self.deleted_folders = set(), ()
        return is_done and not self.desktop.requested("GET", "PUT", "MKCOL", "MOVE", "DELETE")


class LaptopUser(Person):
    """Ann with gabion-sync, which has a folder for each area."""

    def __init__(self, site, ledger, key):
        self.computer = Computer(site.fresh("laptop"))
        super().__init__("laptop", self.computer.home, ledger, tuple(AREAS))
        (share,) = (disk["name"] for disk in DiskApi.of(site.server, key).disks() if disk.get("shared"))
        self.folders = {top: self.computer.home / (top or "Own") for top in AREAS}
        for top, disk in (("Projects/", "team"), ("Reports/", share), ("", "home-ann")):
            self.computer.add(f"{site.server.endpoint}/{disk}", key, folder=self.folders[top])

    def locate(self, path):
        return self.folders[area_of(path)] / path.removeprefix(area_of(path))

    def tree(self):
        found = {top + path: data for top, folder in self.folders.items() for path, data in read_tree(folder).items()}
        return found | {top: None for top in AREAS if top}

    def sync(self):
        """Ann uploads what the client withholds because somebody has moved its folder to another disk."""
        before = self.tree()
        if "gabion-sync include" in self.computer.sync(code=(0, 1)):
            for folder in self.computer.status()["folders"]:
                paths = paths_in(folder["withheld"])
                for path in paths:
                    if not any(path.startswith(f"{other}/") for other in paths):
                        self.computer.run("include", Path(folder["path"], path))
            self.computer.sync()
        self.unsent.clear()
        return self.tree() == before


class Month:
    def __init__(self, directory, seed):
        self.rng, self.site = random.Random(seed), Site(directory)
        self.ledger, site = Ledger(self.rng), self.site
        ann, bob = site.tenant.user("ann"), site.tenant.user("bob")
        site.disk.must("PUT", "settings", {"title": "Projects"})
        for user in ("ann", "bob"):
            site.disk.share("editor", user=user)
        site.disk.put(UNTOUCHED.removeprefix("Projects/"), self.ledger.new_content(UNTOUCHED))
        home(bob).mkdir("Reports")
        home(bob).share("editor", user="ann", path="Reports")
        self.ann = DesktopUser("ann", self, ann.s3.credentials, tuple(AREAS))
        self.bob = DesktopUser("bob", self, bob.s3.credentials, ("Projects/", "Reports/"))
        self.laptop = LaptopUser(site, self.ledger, ann.s3.credentials)
        self.people = [self.ann, self.bob, self.laptop]

    def disk(self, area):
        return DiskApi.of(self.site.server, self.site.tenant.root).disk(AREAS[area][0])

    def server_tree(self):
        found = {top: None for top in AREAS if top}
        for top, (_, start) in AREAS.items():
            found |= {top + path.removeprefix(start): data for path, data in self.disk(top).contents(start).items()}
        return found

    def recoverable(self):
        """The contents of all versions of the files in the disks and in their trash."""
        found = set()
        for disk in map(self.disk, AREAS):
            entries = [*disk.walk().values(), *disk.trash()]
            for entry in entries:
                if entry["kind"] == "file":
                    found |= self.versions(disk, entry)
                elif "deletion" in entry:
                    entries += disk.trash(path=entry["path"], deletion=entry["deletion"])
        return found

    @staticmethod
    def versions(disk, entry):
        revisions = [each["revision"] for each in disk.history(entry["path"]) if each.get("etag")]
        target = object_path(disk.name, entry["path"])
        return {succeeds(disk.s3.request("GET", target, [("versionId", each)])).body for each in revisions}

    # Work.

    def work(self, person, steps):
        rng = self.rng
        for _ in range(steps):
            tree = person.tree()
            paths = sorted(filter(is_choosable, tree))
            files = [path for path in paths if tree[path] is not None]
            own_folders = [path for path in paths if tree[path] is None and path not in AREAS]
            place = rng.choice([*person.areas, *(path for path in own_folders if path.count("/") < DEPTH_MAX)])
            new_file, new_folder = place + rng.choice(FILE_NAMES), place + rng.choice(FOLDER_NAMES) + "/"
            choice = rng.random()
            if choice < 0.25 or not files:
                person.write(new_file, is_large=rng.random() < 0.1)
            elif choice < 0.4 or not own_folders:
                person.write(new_folder + rng.choice(FILE_NAMES))
            elif choice < 0.65:
                person.write(rng.choice(files), is_large=rng.random() < 0.1)
            elif choice < 0.78:
                if new_file not in tree:
                    person.move(rng.choice(files), new_file)
            elif choice < 0.89:
                folder = rng.choice(own_folders)
                if new_folder not in tree and not new_folder.startswith(folder):
                    person.move(folder, new_folder)
            else:
                person.delete(rng.choice(files if choice < 0.96 else own_folders))

    def run_job(self):
        """It writes and deletes through S3."""
        files = {path: data for path, data in files_of(self.server_tree()).items() if is_choosable(path)}
        fresh = self.rng.choice(list(AREAS)) + self.rng.choice(FOLDER_NAMES) + "/" + self.rng.choice(FILE_NAMES)
        for path in {fresh: None, self.rng.choice(sorted(files) or [fresh]): None}:
            area = area_of(path)
            disk, key = self.disk(area), AREAS[area][1] + path.removeprefix(area)
            if path in files:
                self.ledger.removed.add(files[path])
            if path in files and self.rng.random() < 0.3:
                succeeds(disk.s3.delete(disk.name, key))
            else:
                succeeds(disk.s3.put(disk.name, key, self.ledger.new_content(f"job {path}")))

    def weekday(self):
        for person in self.rng.sample(self.people, len(self.people)):
            self.work(person, self.rng.randint(1, 4))
            if self.rng.random() < 0.7:
                person.sync()
        self.run_job()

    # Events.

    def conflict(self):
        """All edit one file."""
        for person in self.people:
            person.write("Projects/agenda.txt")
        for person in self.rng.sample(self.people, len(self.people)):
            person.sync()

    def interrupt(self, person, kill, code):
        """At a random one of the first five changes that the client sends, before or after the server has seen it."""
        self.work(person, 2)
        person.write(self.rng.choice(person.areas) + f"video {len(self.ledger.written)}.mp4", is_large=True)
        numbers, fatal, is_served = itertools.count(1), self.rng.randint(1, 5), self.rng.random() < 0.6

        def rule(exchange):
            if exchange.command in ("GET", "PROPFIND") or next(numbers) != fatal:
                exchange.forward()
                return
            if is_served:
                exchange.fetch()
            kill()
            exchange.hang_up()

        proxy = person.desktop.proxy
        usual, proxy.rule = proxy.rule, rule
        person.sync(code)
        proxy.rule = usual

    def kill_client(self):
        person = self.rng.choice((self.ann, self.bob))
        self.interrupt(person, person.desktop.kill, -9)

    def kill_server(self):
        self.interrupt(self.rng.choice((self.ann, self.bob)), self.site.server.kill, 1)
        self.site.server.start()

    def recover(self, backup, saved):
        """What is neither in the backup nor on a computer is lost. The desktop alone has one of the lost files."""
        last = self.bob.write("Projects/last minute/contract.pdf")
        self.bob.sync()
        check(last in self.server_tree().values(), "Bob's last file has not reached the server")
        held = {data for person in self.people for data in person.tree().values()}
        self.ledger.excused |= set(self.ledger.written[saved:]) - held
        self.site.recover(backup)
        check(last not in self.server_tree().values(), "the recovery has lost nothing")

    # Judging.

    def settle(self):
        for _ in range(ROUNDS_MAX):
            if all([person.sync() for person in self.people]):
                break
        else:
            check(False, f"the computers still have work after {ROUNDS_MAX} rounds")
        tree = self.server_tree()
        for person in self.people:
            check_same_tree(person.tree(), {path: data for path, data in tree.items() if area_of(path) in person.areas}, person.name)
        self.ledger.judge(set(files_of(tree).values()), self.recoverable())
        return tree

    def sunday(self, person):
        self.work(person, 6)
        person.write("Projects/agenda.txt")
        want = person.tree()
        person.sync()
        got = {path: data for path, data in self.settle().items() if area_of(path) in person.areas}
        check_same_tree(got, want, f"the server after {person.name} has worked alone")

    def live(self):
        self.settle()
        self.work(self.ann, 15)
        self.sunday(self.ann)
        for week in range(1, 5):
            if week == 3:
                backup, saved = self.site.last_backup(), len(self.ledger.written)
            self.conflict()
            for event in self.rng.sample((self.kill_client, self.kill_server, None, None, None), 5):
                self.weekday()
                if event:
                    event()
            if week == 3:
                self.recover(backup, saved)
            self.settle()
            self.sunday(self.bob if week % 2 else self.ann)
            say(f"week {week}: {len(self.ledger.written)} contents, {len(self.ledger.copies)} conflict copies on the desktops")
        methods = self.ann.methods + self.bob.methods
        say(f"the desktops' requests: {dict(sorted(methods.items()))}")
        check(all(methods[each] for each in ("GET", "PUT", "MKCOL", "MOVE", "DELETE", "MOVE upload")), "a method was not used")
        self.site.close()


def body(directory):
    for seed in map(int, sys.argv[1:] or ["1"]):
        say(f"seed {seed}")
        Month(directory / f"seed-{seed}", seed).live()


run_test(body)
