"""A small office's month: two drives that are rotated each week, one of which fills, and a remote behind a line that keeps
breaking. Every confirmed point restores equal to the ledger, and health is OK whenever nothing needs doing."""

import random
import shutil
import subprocess
import time

from backed_up_site import files_of
from backups import JOB_FAILED, status
from disaster import Repository, restore
from disk_api import DiskApi
from operator_cli import admin, admin_json, problems, wait_status
from outcome import at_end, can_mount, check, check_equal, run_test, say, wait_until
from poor_link import PoorLink
from replication import MIB, add_remote, must
from server import ROOT, Server, pause
from shifted import DAY, SharedShift, ShiftedClient

DUMP = 5 * MIB


def mount(*words):
    subprocess.run(["mount", *words], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", "--quiet", words[-1]], check=False))


def alarms(now):
    return {each["code"]: each["severity"] for each in now["problems"] if each["code"].startswith("BACKUP_")}


class Office:
    def __init__(self, directory):
        self.rng, self.clock, self.copies = random.Random(76), SharedShift(directory / "shift"), 0
        self.far, self.server = (Server(directory / name, drives=1, environment=self.clock.environment) for name in "fs")
        self.server.admin_environment = self.clock.environment
        self.usb, self.drives = directory / "usb", [directory / "drive-a", directory / "drive-b"]
        for folder in (self.usb, *self.drives):
            folder.mkdir()
        for drive, size in zip(self.drives, ("300m", "64m"), strict=True):
            mount("-t", "tmpfs", "-o", f"size={size}", "tmpfs", drive)
        self.files, self.folder, self.confirmed = {}, "Work0", {}  # the ledger; the last by drive
        must(self.far.start().s3().create_bucket("backups"))
        self.server.start()
        DiskApi(self.s3).create("team")
        self.line = PoorLink(self.far.port)
        add_remote(self.server, "far", self.line.endpoint)
        passphrase = ("--passphrase-file", str(Repository(directory).passphrase))
        mount("--bind", self.drives[0], self.usb)
        admin(self.server, "backup", "add", "main", str(self.usb / "gabion"), *passphrase)
        admin(self.server, "backup", "add", "offsite", "far/backups", "--keep", "40d", *passphrase)
        self.line.breaks_every = 12 * MIB

    @property
    def s3(self):
        return ShiftedClient("127.0.0.1", self.server.port, ROOT, self.clock.seconds)

    def disk(self, name="team"):
        return DiskApi(self.s3).disk(name)

    def write(self, path, size):
        self.files[path] = self.rng.randbytes(size)
        must(self.s3.put("team", path, self.files[path]))

    def sleep_a_night(self):
        self.clock.set(self.clock.seconds + DAY + 60)
        wait_status(self.server, lambda now: "CLOCK_JUMPED" in problems(now), "the night is noticed")
        admin(self.server, "clock", "accept", "--yes")

    def end_second(self):
        """A status has whole seconds."""
        pause(1 - time.time() % 1)

    def flush(self, name):
        """The confirmed time, and the files of then."""
        self.end_second()
        wait_until(lambda: admin(self.server, "backup", "now", name, "--wait", code=None).returncode == 0, 90, f"{name} is current")
        return admin_json(self.server, "backup", "status", name)["protectedUntil"], dict(self.files)

    def check_point(self, name, point):
        at, files = point
        self.copies += 1
        copy = f"copy-{self.copies}"
        admin(self.server, "backup", "restore", name, "--bucket", "team", "--at", at, "--to", copy, "--wait")
        check(files_of(self.disk(copy).contents()) == files, f"{name} as of {at} differs from the ledger")

    def check_calm(self, when):
        def is_calm(now):
            # A night can pass between the signing of a request and its arrival. The step would be repeated only after the next.
            if alarms(now) and "RequestTimeTooSkewed" in admin(self.server, "--json", "backup", "status", "offsite").stdout:
                for step in ("verify", "prune"):
                    admin(self.server, "backup", step, "offsite", "--wait")
            return not alarms(now)

        wait_status(self.server, is_calm, f"no backup has a problem {when}", 120)

    def rename_and_restore(self, yesterday):
        at, files = yesterday
        old, self.folder = self.folder, f"Work{self.clock.seconds // DAY}"
        self.disk().move(old, self.folder)
        self.files = {path.replace(old + "/", self.folder + "/"): data for path, data in self.files.items()}
        self.write(f"{self.folder}/report", 100)
        restore(self.server, "--bucket", "team", "--key", f"{self.folder}/report", "--at", at, "--in-place")
        self.files[f"{self.folder}/report"] = files[f"{old}/report"]
        check(files_of(self.disk().contents()) == self.files, "the files after yesterday's report was restored")

    def swap(self, old, new):
        self.end_second()
        admin(self.server, "backup", "eject", "main")
        self.confirmed[old] = status(self.server)["protectedUntil"], dict(self.files)
        wait_until(lambda: subprocess.run(["umount", self.usb], check=False).returncode == 0, 2, "the drive is unmounted")
        if not any(new.iterdir()):
            shutil.copytree(old / "gabion", new / "gabion")
        self.write("between", 1000)
        wait_until(lambda: status(self.server)["state"] == "ejected", 5, "the backup waits for a drive")
        self.check_calm("without a drive")  # the other backup may not have noticed the night yet
        pause(2.5)  # nobody swaps drives within a second
        mount("--bind", new, self.usb)
        wait_until(lambda: status(self.server)["state"] == "current", 60, "the backup goes on by itself", step=0.2)
        if new in self.confirmed:
            self.flush("main")
            self.check_point("main", self.confirmed[new])

    def fill_and_prune(self):
        for _ in range(20):
            self.write(f"photos/{self.rng.random()}", 200_000)
            must(self.s3.put("dumps", "dump", self.rng.randbytes(DUMP)))
            if admin(self.server, "backup", "now", "main", "--wait", code=None).returncode == JOB_FAILED:
                break
        check("No space" in status(self.server)["error"], "the drive is not full")
        check_equal(alarms(self.server.cluster_status())["BACKUP_FAILING"], "warn", "a full drive")
        for _ in range(2):
            self.sleep_a_night()
        wait_status(self.server, lambda now: alarms(now).get("BACKUP_FAILING") == "error", "two days of failure are an error")
        admin(self.server, "backup", "set", "main", "--keep", "1d")
        admin(self.server, "backup", "prune", "main")
        self.check_point("main", self.flush("main"))
        admin(self.server, "backup", "set", "main", "--keep", "14d,8w,12m")


def body(directory):
    if not can_mount(directory):
        return
    office, offsite = Office(directory), []
    must(office.s3.create_bucket("dumps"))
    for day in range(28):
        say(f"day {day}")
        office.write(f"{office.folder}/report", 30_000)
        office.write(f"scans/{day}", 300_000)
        yesterday = office.flush("main")
        offsite.append(office.flush("offsite"))
        office.check_calm(f"on day {day}")
        office.sleep_a_night()
        if day % 7 == 3:
            office.rename_and_restore(yesterday)
        if day % 7 == 1:
            for name in ("main", "offsite"):  # the server looks for due drills once a minute, which is a week here
                admin(office.server, "backup", "drill", name, "--wait")
        if day == 24:
            office.fill_and_prune()
        if day % 7 == 6:
            office.swap(office.drives[day // 7 % 2], office.drives[1 - day // 7 % 2])
    for point in offsite:
        office.check_point("offsite", point)
    check(office.line.bytes[0] > 5 * office.line.breaks_every, "the line has hardly broken")
    for server in (office.server, office.far):
        server.stop()


if __name__ == "__main__":
    run_test(body)
