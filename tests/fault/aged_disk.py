"""The disk of the aged store. Each round renames, overwrites, deletes and restores in it, and follows its feed."""

import payload
from aged_model import SIZES, retried, succeed
from disk_api import DiskApi, failure
from disk_dav import Dav
from disk_replica import Replica
from outcome import check, check_equal, wait_until

TENANT, NAME = "acme", "disk"
FOLDERS, FILES_PER_FOLDER = 20, 50
EDITED = "edited"


class PatientApi(DiskApi):
    def request(self, *arguments):
        return retried(super().request, *arguments)


class AgedDisk:
    def __init__(self, store):
        self.store, self.renames = store, 0
        disk = PatientApi(store.client(TENANT)).create(NAME)
        self.replica = Replica(disk)
        self.first_cursor = self.replica.cursor
        self.contents = {f"folder {number}/": None for number in range(FOLDERS)}
        for folder in list(self.contents):
            sizes = [store.random.choice(SIZES[:5]) for _ in range(FILES_PER_FOLDER * store.scale)]
            self.contents |= {f"{folder}{number}": self.content(size) for number, size in enumerate(sizes)}
        self.contents |= {f"folder {number}/size {size}": self.content(size) for number, size in enumerate(SIZES)}
        disk.fill(self.contents)
        self.versions = []  # of EDITED, the newest first
        self.trashed = None  # the path and the contents of a deleted folder

    def open(self, node="n1"):
        return PatientApi(self.store.client(TENANT, node)).disk(NAME)

    def content(self, size):
        self.store.writes += 1
        return payload.stream(self.store.writes, size)

    def take(self, folder):
        return {path: self.contents.pop(path) for path in list(self.contents) if path.startswith(folder)}

    def churn(self):
        disk, rng = self.open(), self.store.random
        if self.trashed:
            disk.do("restore", path=self.trashed[0])
            self.contents |= self.trashed[1]
        renamed, deleted = rng.sample([path for path in self.contents if path.endswith("/")], 2)
        self.renames += 1
        target = f"renamed {self.renames}/"
        disk.move(renamed, target)
        self.contents |= {target + path.removeprefix(renamed): data for path, data in self.take(renamed).items()}
        disk.delete(deleted)
        self.trashed = deleted, self.take(deleted)
        self.contents[EDITED] = self.content(rng.choice(SIZES))
        self.versions.insert(0, self.contents[EDITED])
        disk.put(EDITED, self.contents[EDITED])

    def was_walked(self):
        runs = self.store.admin("lifecycle", "status")["items"]
        return any(run["bucket"] == f"{TENANT}:{NAME}" and run["state"] == "done" for run in runs)

    def expire(self, next_day):
        """After the clock has moved past the retention of trash, history and feed."""
        disk, patience = self.open(), self.store.patience
        wait_until(lambda: len(disk.history(EDITED)) == 1, patience, "the history expires", step=0.3)
        wait_until(self.was_walked, patience, "the lifecycle run ends", step=0.3)
        next_day()  # a deleted folder goes with the delete markers of its files, in the next run
        disk = self.open()
        wait_until(lambda: not disk.trash(), patience, "the trash expires", step=0.3)
        self.trashed, self.versions = None, self.versions[:1]

        def expired():
            return failure(disk.call("GET", "changes", cursor=self.first_cursor, limit=1)) == (410, "CursorExpired")

        wait_until(expired, patience, "the first cursor expires", step=0.3)
        self.replica = Replica(disk)

    def stored_objects(self):
        """Live files and folders, and the files in history and trash."""
        trashed = self.trashed[1].values() if self.trashed else ()
        return len(self.contents) + len(self.versions[1:]) + sum(data is not None for data in trashed)

    def read(self, reader):
        disk, rng = self.open(reader.node), self.store.random
        self.replica.catch_up(disk)
        sizes = {path: None if data is None else len(data) for path, data in self.contents.items()}
        fed = {path: node.get("size") for path, node in self.replica.by_path().items()}
        check_equal(fed.items() ^ sizes.items(), set(), "differences in the disk's feed")
        listed = disk.s3.list(NAME)
        check_equal(listed.items() ^ {(path, size or 0) for path, size in sizes.items()}, set(), "differences in the disk's keys")
        large = sorted(path for path in self.contents if "/size " in path)
        check_equal(sorted(entry["path"] for entry in disk.search("SIZE")), large, "a search of the disk")
        check_equal([entry["path"] for entry in disk.trash()], [self.trashed[0]] if self.trashed else [], "the trash")
        files = [path for path, data in self.contents.items() if data is not None]
        for path in large + rng.sample(files, reader.sample):
            reader.expect(TENANT, NAME, path, self.contents[path])
        for path in rng.sample(files, 5):
            check(succeed(Dav(disk.s3, NAME).request, "GET", path).body == self.contents[path], f"WebDAV's GET of {path}")
        revisions = [version["revision"] for version in disk.history(EDITED)] if self.versions else []
        read = [succeed(disk.s3.request, "GET", f"/{NAME}/{EDITED}", [("versionId", each)]).body for each in revisions]
        check(read == self.versions, f"the history has versions of {[len(data) for data in read]} bytes")
