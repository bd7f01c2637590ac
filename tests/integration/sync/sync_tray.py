"""gabion-sync-tray on a desktop of its own, against a real server: the first run, the menu, notifications and decisions."""

import contextlib
import os
import sqlite3
import subprocess

from desktop import SECONDS, Desktop, end_group
from disk_tenant import Tenant
from outcome import at_end, check, check_equal, need, run_test, say, wait_until
from server import Server
from sync_client import Computer, sync_binary
from tenancy import Admin

SETUP, STATUS = "Set up Gabion Sync", "Gabion Sync"
PASSWORD = "Correct horse 1 "
ODD_NAME = "a_b <b>&amp; 报告\u202e.txt"
FILE_MANAGER = "[Desktop Entry]\nType=Application\nName=Files\nExec={}/bin/files %f\n"


class Session:
    """A user's login. Its systemctl finds no service manager and its file manager only notes the folder."""

    def __init__(self, directory):
        self.desktop, self.computer = Desktop(directory / "desktop"), Computer(directory / "home")
        self.home = home = self.computer.home
        self.program = sync_binary().with_name("gabion-sync-tray")
        check(self.program.exists(), f"{self.program} is missing: run tools/setup tests, and configure the build again")
        for name, text in {
            "bin/systemctl": f'#!/bin/sh\necho "$*" >>{home}/systemctl.log\nexit 1\n',
            "bin/files": f'#!/bin/sh\necho "$1" >>{home}/files.log\n',
            ".local/share/applications/files.desktop": FILE_MANAGER.format(home),
            ".config/mimeapps.list": "[Default Applications]\ninode/directory=files.desktop\n",
        }.items():
            (home / name).parent.mkdir(parents=True, exist_ok=True)
            (home / name).write_text(text)
            (home / name).chmod(0o755)
        self.environment = self.computer.environment | self.desktop.environment
        self.environment["PATH"] = f"{home}/bin:{self.environment['PATH']}"

    def start(self, *arguments, **environment):
        with open(self.home / "tray.log", "ab") as log:
            process = subprocess.Popen([self.program, *arguments], env=self.environment | environment, stdout=log, stderr=log,
                                       start_new_session=True)
        at_end.insert(0, lambda: end_group(process))
        return process

    def log(self, name):
        path = self.home / f"{name}.log"
        return path.read_text().splitlines() if path.exists() else []

    def repeat_until(self, keys, condition, what):
        """A window ignores keys while it waits for a command."""
        wait_until(lambda: condition() or self.desktop.press(*keys), SECONDS, what, 0.3)

    def close_status(self, title=STATUS):
        self.desktop.focus(title)
        self.desktop.press("alt+c")
        wait_until(lambda: not self.desktop.find_window(title), SECONDS, "the window closes")


def first_run(session, tenant):
    desktop, computer = session.desktop, session.computer
    check_equal(session.start("--autostart").wait(SECONDS), 0, "the exit status at a login without folders")
    desktop.item = None
    tray = session.start()
    window = desktop.focus(SETUP)
    desktop.screenshot(SETUP, "sign-in")
    for key, text in (("s", f" {tenant.server.endpoint}/ "), ("u", "alice"), ("p", "wrong"), ("t", "acme")):
        desktop.fill(key, text)
    geometry = desktop.xdotool("getwindowgeometry", window)
    desktop.press("Return")
    wait_until(lambda: desktop.xdotool("getwindowgeometry", window) != geometry, SECONDS, "the window grows by an error", 0.1)
    desktop.screenshot(SETUP, "sign-in-refused")
    check_equal(computer.status()["servers"], [], "the keys after a wrong password")

    desktop.fill("p", PASSWORD)
    desktop.press("Return")
    wait_until(lambda: computer.status()["servers"], SECONDS, "the computer is signed in", 0.1)
    desktop.screenshot(SETUP, "folder")
    session.repeat_until(["alt+y"], lambda: not desktop.find_window(SETUP), "the first-run window closes")
    folder = computer.wait_state("idle")
    check_equal((folder["path"], folder["url"]), (str(computer.folder), f"{tenant.server.endpoint}/home-alice"), "the folder")
    check_equal(session.log("systemctl"), ["--user enable --now gabion-sync.service"], "what the tray asks of systemd")
    desktop.wait_item("Up to date")
    check_equal(desktop.icon_property("IconName"), "gabion-sync-idle", "the icon")
    return tray


def recent_files_and_progress(session):
    desktop, computer = session.desktop, session.computer
    computer.write({f"docs/{ODD_NAME}": b"text", "notes.txt": b"first", **{f"many/{i}": b"x" for i in range(120)}})
    os.symlink("notes.txt", computer.folder / "link")
    desktop.wait_item("Not synced (1)")
    desktop.wait_item("Some files are not synced")
    computer.write({f"docs/{ODD_NAME}": b"changed"})
    desktop.choose("Recent files > " + ODD_NAME.replace("\u202e", "\ufffd"))
    wait_until(lambda: session.log("files") == [f"{computer.folder}/docs"], SECONDS, "the file manager opens the file's folder")

    computer.run("config", "upload-limit", "200kB")
    computer.write({"film.mp4": os.urandom(30_000_000)})
    wait_until(lambda: any("left" in text and "/s" in text for text in desktop.menu()), SECONDS, "the menu shows progress", 0.1)
    check_equal(desktop.icon_property("IconName"), "gabion-sync-syncing", "the icon")
    desktop.screenshot(STATUS, "syncing")
    (computer.folder / "film.mp4").unlink()
    computer.run("config", "upload-limit", "0")


def pause_and_conflict(session, disk):
    desktop, computer = session.desktop, session.computer
    desktop.choose("Pause")
    computer.wait_state("paused")
    computer.write({"notes.txt": b"here"})
    disk.put("notes.txt", b"there")
    desktop.choose("Resume")
    desktop.wait_notification("Conflicting changes in ~/Gabion")
    desktop.choose("Conflicts (1)")
    desktop.screenshot(STATUS, "conflicts")
    desktop.choose("Not synced (1)")
    desktop.screenshot(STATUS, "problems")
    (computer.folder / "link").unlink()


def held_deletions(session, disk):
    desktop, computer = session.desktop, session.computer
    (computer.folder / "many").rename(session.home / "deleted")
    notification = desktop.wait_notification("Many files of ~/Gabion were deleted")
    check_equal(desktop.icon_property("IconName"), "gabion-sync-attention", "the icon")
    session.close_status()
    desktop.click_notification(notification)
    desktop.focus(STATUS)
    desktop.screenshot(STATUS, "deletions")
    desktop.press("alt+r")
    wait_until(lambda: sum(name.startswith("many/") for name in computer.tree()) == 121, SECONDS, "the files are restored", 0.2)
    computer.wait_state("idle")
    desktop.wait_item("Up to date")

    (computer.folder / "many").rename(session.home / "deleted again")
    desktop.choose("Review deletions (121)")
    desktop.focus(STATUS)
    session.repeat_until(["alt+d"], lambda: all(entry["name"] != "many" for entry in disk.children()), "the server deletes them")
    wait_until(lambda: len(desktop.notifications) in desktop.closed, SECONDS, "the notification is withdrawn")
    check_equal(len(desktop.notifications), 3, f"the number of notifications in {desktop.notifications}")


def open_database(session):
    desktop, computer = session.desktop, session.computer
    before = list(desktop.notifications)
    with contextlib.closing(sqlite3.connect(computer.folder / "notes.db")) as database:
        database.executescript("pragma journal_mode = wal; create table notes (text)")
        desktop.wait_item("Waiting to sync some files")
        check_equal(desktop.icon_property("IconName"), "gabion-sync-syncing", "the icon")
        desktop.choose("Not synced (3)")  # the three files of the database
        desktop.screenshot(STATUS, "waiting")
    desktop.wait_item("Up to date")
    check_equal(desktop.notifications, before, "the notifications")


def withheld_work(session, disk, other_disk):
    desktop, computer = session.desktop, session.computer
    before = len(desktop.notifications)
    edits = dict.fromkeys([f"docs/{ODD_NAME}", "notes.txt", "docs/one", "docs/two"], b"edited")
    computer.write({"docs/one": b"1", "docs/two": b"2"})
    wait_until(lambda: edits.keys() <= disk.walk().keys(), SECONDS, "the files are uploaded", 0.2)
    computer.sync()
    desktop.choose("Pause")
    computer.wait_state("paused")
    computer.write(edits)
    disk.must("POST", "moves", {"nodes": [disk.entry(path)["id"] for path in edits], "disk": other_disk.name, "parent": "root"})
    desktop.choose("Resume")
    notification = desktop.wait_notification("Files in ~/Gabion need your decision")
    for item in ("Pause", "Resume"):
        desktop.choose(item)
    for item in ("Files need your decision", "To decide (4)"):
        desktop.wait_item(item)
    session.close_status()
    desktop.click_notification(notification)
    desktop.focus(STATUS)
    desktop.screenshot(STATUS, "withheld")

    (computer.folder / "notes.txt").unlink()
    desktop.wait_item("To decide (3)")
    (session.home / "files.log").unlink()
    desktop.press("alt+s", "space")  # with several rows, an access key only moves the focus
    wait_until(lambda: session.log("files") == [f"{computer.folder}/docs"], SECONDS, "the file manager opens the file's folder")
    check(b"edited" not in disk.contents().values(), "a withheld file was uploaded")
    desktop.press("Tab", "space")
    desktop.wait_item("To decide (2)")
    desktop.press("alt+l")
    desktop.focus("Upload all listed items.")
    desktop.screenshot("Upload all listed items.", "upload-all")
    desktop.press("alt+u")
    desktop.wait_item("Up to date")
    uploaded = {path for path, data in disk.contents().items() if data == b"edited"}
    check_equal(uploaded, edits.keys() - {"notes.txt"}, "the uploaded files")
    check_equal(len(desktop.notifications), before + 1, f"the number of notifications in {desktop.notifications}")


def account_states(session, tenant):
    desktop, computer = session.desktop, session.computer
    for verb, text, code in (("restrict", "The account is read-only", 0), ("suspend", "The account is suspended", 9)):
        Admin(tenant.server).run("tenant", verb, tenant.name)
        computer.sync(code)
        desktop.wait_notification(text)
        desktop.wait_item(text)
        desktop.screenshot(STATUS, verb)
    Admin(tenant.server).run("tenant", "resume", tenant.name)
    computer.sync()
    desktop.wait_item("Up to date")
    wait_until(lambda: len(desktop.notifications) in desktop.closed, SECONDS, "the notification is withdrawn")


def later_starts(session, tray):
    desktop, computer = session.desktop, session.computer
    session.close_status()
    check_equal(session.start().wait(SECONDS), 0, "the exit status of a second start")
    session.close_status()
    desktop.choose("Quit (sync continues)")
    check_equal(tray.wait(SECONDS), 0, "the exit status")
    check(computer.status()["running"], "the daemon outlives the tray")
    end_group(tray)
    computer.wait_state("off")

    desktop.item = None
    session.start("--autostart", LANGUAGE="zh_CN")
    desktop.wait_item("已同步")
    check(not desktop.find_window("Gabion 同步"), "a login opens no window")
    desktop.choose("显示状态")
    desktop.screenshot("Gabion 同步", "status-zh")
    desktop.choose("添加文件夹…")
    desktop.focus("设置 Gabion 同步")
    desktop.screenshot("设置 Gabion 同步", "folder-zh")
    desktop.press("alt+a")
    desktop.screenshot("设置 Gabion 同步", "sign-in-zh")
    check_equal([line for line in session.log("tray") if "CRITICAL" in line], [], "GTK's complaints")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        alice = tenant.user("alice")
        tenant.set_password("alice", PASSWORD)
        session = Session(directory)
        tray = first_run(session, tenant)
        say("the first run")
        disk = alice.disk("home-alice")
        recent_files_and_progress(session)
        pause_and_conflict(session, disk)
        say("recent files, progress, pause and conflicts")
        held_deletions(session, disk)
        open_database(session)
        archive = tenant.api.create("archive")
        archive.share("editor", user="alice")
        withheld_work(session, disk, archive)
        account_states(session, tenant)
        later_starts(session, tray)
        say("held deletions, waiting and withheld files, and later starts")


if __name__ == "__main__":
    need("setpriv")
    run_test(body)
