"""Random edits on two computers and through S3 at once, while each client and the server is killed in turn. In the end all three
agree, and each line that was written is there unless a user has removed a file that held it.

GABION_SYNC_SECONDS and GABION_SYNC_SEED ask for more. A seed repeats the users' choices, but not their timing."""

import ctypes
import itertools
import os
import random
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi
from outcome import check, need, run_test, say
from s3 import NotSent, Unknown, object_path
from server import ROOT, Server, pause
from sources import source_seed
from sync_client import Computer, check_same_tree, read_tree

DURATION = float(os.environ.get("GABION_SYNC_SECONDS", 12))
SEED = int(os.environ.get("GABION_SYNC_SEED", source_seed()))
PADDING = b"." * 1_100_000 + b"\n"  # too large for a batch
AT_FDCWD, RENAME_NOREPLACE, RENAME_EXCHANGE = -100, 1, 2
libc = ctypes.CDLL(None, use_errno=True)


def rename(source, target, flags):
    if libc.renameat2(AT_FDCWD, bytes(source), AT_FDCWD, bytes(target), flags) != 0:
        raise OSError(ctypes.get_errno(), "renameat2")


def lines_in(*contents):
    return {line for data in contents if data for line in data.split(b"\n") if line and not line.startswith(b".")}


class User:
    """Changes files only in ways that show exactly what they remove."""

    def __init__(self, name):
        self.name, self.random, self.counter = name, random.Random(f"{SEED} {name}"), itertools.count()
        self.offered, self.written, self.removed = set(), set(), set()

    def content(self):
        line = f"{self.name} {next(self.counter)}\n".encode()
        self.offered |= lines_in(line)
        return line + (PADDING if self.random.random() < 0.03 else b"")

    def new_path(self):
        folders = self.random.choices("abc", k=self.random.randrange(3))
        return "/".join([*folders, self.random.choice(["c", *map(str, range(12))])])

    def work(self, stop):
        while not stop.wait(self.random.choice([0, 0.01, 0.05, 0.25])):
            try:
                self.act()
            except (OSError, NotSent, Unknown):
                pass  # the path has changed meanwhile, or the server is away


class LocalUser(User):
    def __init__(self, computer):
        super().__init__(computer.home.name)
        self.folder, self.aside = computer.folder, computer.home / "aside"

    def act(self):
        paths = sorted(path for path in self.folder.rglob("*") if ".gabion" not in path.parts)
        action = self.random.choices([self.create, self.append, self.save, self.move, self.delete], [6, 4, 3, 3, 1])[0]
        action(self.random.choice(paths or [self.folder / "c"]))

    def write(self, path, flags):
        data = self.content()
        with open(os.open(path, os.O_WRONLY | flags, 0o644), "wb") as file:
            file.write(data)
        self.written |= lines_in(data)

    def create(self, _):
        path = self.folder / self.new_path()
        path.parent.mkdir(parents=True, exist_ok=True)
        self.write(path, os.O_CREAT | os.O_EXCL)

    def append(self, path):
        self.write(path, os.O_APPEND)

    def save(self, path):
        if not path.is_file():
            return
        self.write(self.aside, os.O_CREAT | os.O_EXCL)
        try:
            rename(self.aside, path, RENAME_EXCHANGE)
        finally:
            self.discard_aside()

    def move(self, path):
        rename(path, self.folder / self.new_path(), RENAME_NOREPLACE)

    def delete(self, path):
        rename(path, self.aside, RENAME_NOREPLACE)
        self.discard_aside()

    def discard_aside(self):
        if self.aside.is_dir():
            self.removed |= lines_in(*read_tree(self.aside).values())
            shutil.rmtree(self.aside)
        else:
            self.removed |= lines_in(self.aside.read_bytes())
            self.aside.unlink()


class S3User(User):
    def __init__(self, server):
        super().__init__("s3")
        self.s3 = server.s3()

    def act(self):
        key = self.new_path()
        found = self.s3.get("files", key)
        if found.status not in (200, 404):
            return
        condition = {"x-gabion-if-revision": found.headers["x-gabion-revision"]} if found.ok else {"if-none-match": "*"}
        data = b"" if found.ok and self.random.random() < 0.3 else self.content()
        status = 500  # unless there is a response, the request may have been carried out
        try:
            status = self.s3.request("PUT" if data else "DELETE", object_path("files", key), headers=condition, body=data).status
        finally:
            if found.ok and status // 100 != 4:
                self.removed |= lines_in(found.body)
        if status // 100 == 2:
            self.written |= lines_in(data)


def kill_in_turn(server, computers):
    chance, end, kills = random.Random(SEED), time.monotonic() + DURATION, 0
    victims = [*computers, *computers, server]
    while time.monotonic() < end or kills < len(victims):
        pause(chance.uniform(0.3, 1.5))
        victim = victims[kills % len(victims)]
        if victim is not server:
            victim.check_running()
        victim.kill()
        victim.start()
        kills += 1
    return kills


def settle(computers):
    """A run may make a conflict copy, which the other computer then needs. Nothing leaves the disk, so nothing is withheld."""
    for computer in computers:
        computer.stop()
    for computer in computers * 3:
        computer.sync_approving()


def body(directory):
    say(f"seed {SEED}")
    with Server(directory / "server", drives=1) as server:
        DiskApi.of(server).create("files")
        computers = [Computer(directory / name) for name in ("laptop", "desktop")]
        for computer in computers:
            computer.add(f"{server.endpoint}/files", ROOT)
            computer.start()
        users, stop = [*map(LocalUser, computers), S3User(server)], threading.Event()
        with ThreadPoolExecutor(len(users)) as pool:
            working = [pool.submit(user.work, stop) for user in users]
            try:
                kills = kill_in_turn(server, computers)
            finally:
                stop.set()
        for each in working:
            each.result()
        settle(computers)

        tree = DiskApi.of(server).disk("files").contents()
        for computer in computers:
            check_same_tree(computer.tree(), tree, f"{computer.folder} and the disk")
        offered, written, removed = (set().union(*(getattr(user, name) for user in users))
                                     for name in ("offered", "written", "removed"))
        final = lines_in(*tree.values())
        check(not written - removed - final, f"these lines are lost: {sorted(written - removed - final)}")
        check(final <= offered, f"nobody wrote these lines: {sorted(final - offered)[:10]}")
        check(all(user.written for user in users) and removed, "the users did too little")
        say(f"{kills} kills; {len(written)} lines written, {len(removed)} removed, {len(final)} in {len(tree)} paths at the end")


if __name__ == "__main__":
    need("setpriv")
    run_test(body)
