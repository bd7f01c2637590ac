"""The sync engine of Nextcloud's desktop app, as `nextcloudcmd`. GABION_NEXTCLOUDCMD names another program than Debian's."""

import contextlib
import itertools
import os
import re
import sqlite3
import subprocess
import urllib.parse
from pathlib import Path

from meddler import Meddler
from nextcloud_api import app_password
from outcome import Failed, at_end, check, need
from server import clean_environment
from sync_client import AS_ORDINARY_USER, read_tree, write_tree

CHUNK_BYTES = 100_000
# One request at a time, so that their order does not depend on timing, and chunks of one size.
SETTINGS = {"OWNCLOUD_MAX_PARALLEL": "1", "OWNCLOUD_CHUNK_SIZE": str(CHUNK_BYTES), "OWNCLOUD_TARGET_CHUNK_UPLOAD_DURATION": "0"}
# The client compares whole seconds, and does not upload a file that is dated in the next ten.
past_times = itertools.count(1_700_000_000, 60)


def program():
    if not os.environ.get("GABION_NEXTCLOUDCMD"):
        need("nextcloudcmd")
    return os.environ.get("GABION_NEXTCLOUDCMD") or "nextcloudcmd"


def write_dated(folder, contents):
    """As write_tree(). Each file gets a time of its own, so that the client notices every edit."""
    write_tree(folder, contents)
    for name in contents:
        os.utime(Path(folder, name), (next(past_times),) * 2)


def is_conflict_copy(path):
    return "(conflicted copy " in path


class Desktop:
    """A computer with its own home directory, which syncs a user's whole tree through `proxy`, a Meddler."""

    def __init__(self, home, server, user, credentials):
        self.home, self.user, self.password = Path(home), user, app_password(credentials)
        self.folder, self.log_path = self.home / "Nextcloud", self.home / "client.log"
        self.folder.mkdir(parents=True)
        self.proxy, self.process = Meddler(server.port), None
        self.settings = dict(SETTINGS)
        at_end.append(self.kill)

    def run(self, seconds=120):
        """One sync, and its exit code."""
        self.retry_failed_files()
        self.proxy.requests.clear()
        command = [*AS_ORDINARY_USER, program(), "--non-interactive", "--user", self.user, "--password", self.password,
                   self.folder, f"{self.proxy.url}/_nc"]
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(command, env=clean_environment(self.home) | self.settings, cwd=self.home,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise Failed(f"nextcloudcmd did not end: see {self.log_path}") from None

    def sync(self, code=0):
        ended = self.run()
        is_expected = ended in (code if isinstance(code, tuple) else (code,))
        check(is_expected, f"nextcloudcmd ended with {ended}, not {code}, after {self.proxy.requests[-5:]}: see {self.log_path}")

    def retry_failed_files(self):
        """As "Sync now" does in the window. Otherwise the client skips such a file for at least 25 seconds."""
        for journal in self.folder.glob(".sync_*.db"):
            with contextlib.closing(sqlite3.connect(journal)) as database, database:
                database.execute("DELETE FROM blacklist")

    def kill(self):
        if self.process is not None:
            self.process.kill()

    def requested(self, *methods):
        """The paths in the user's tree to which the last sync sent one of these methods."""
        found = (re.fullmatch(r"(\w+) /_nc/+remote\.php/dav/files/[^/]+/*(.*)", line) for line in self.proxy.requests)
        return [urllib.parse.unquote(each[2]) for each in found if each and each[1] in methods]

    def write(self, contents):
        write_dated(self.folder, contents)

    def move(self, source, target):
        (self.folder / target).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / source).rename(self.folder / target)

    def delete(self, path):
        """Into a bin, as a file manager does. If a new folder got the freed inode number, the client would see a move."""
        (self.folder / path).rename(self.home / f"deleted-{next(past_times)}")

    def tree(self):
        """Without the client's journal and its partial downloads."""
        return {path: data for path, data in read_tree(self.folder).items() if not Path(path).name.startswith(".")}

    def take_conflict_copies(self):
        """Removes them, and returns their contents. The client never uploads them."""
        copies = {path: data for path, data in self.tree().items() if is_conflict_copy(path) and data is not None}
        for path in copies:
            self.delete(path)
        return sorted(copies.values())
