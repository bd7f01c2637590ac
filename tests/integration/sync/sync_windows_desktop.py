"""The installer and the tray for Windows under Wine: installing, the first run, the menu, decisions, a small drive, an
upgrade, and uninstalling. GABION_TRAY_SCREENSHOTS saves pictures of the windows."""

import json
import shutil
import subprocess

from desktop import SECONDS, Desktop
from disk_api import parsed
from disk_tenant import Tenant
from nginx import start_shipped_nginx
from outcome import at_end, can_mount, check, check_equal, run_test, say, wait_until
from private_ca import issue_certificate
from server import Server, free_port
from sync_client import check_same_tree, read_tree, write_tree
from wine import Wine, windows_path

INSTALLER, SETUP, STATUS = "Gabion Sync (preview) Setup", "Set up Gabion Sync (preview)", "Gabion Sync"
PASSWORD = 'Correct "horse" 1 '
MENU = ["Conflicts", "Open folder", "Recent files", "Show status", "Pause", "Add a folder", "Limit bandwidth", "Quit"]
RUN_KEY = r"HKCU\Software\Microsoft\Windows\CurrentVersion\Run"


class Session:
    def __init__(self, directory):
        self.desktop = Desktop(directory / "desktop")
        self.wine = Wine(directory, {"DISPLAY": self.desktop.environment["DISPLAY"]})
        (self.installer,) = self.wine.package.glob("gabion-sync-*-setup.exe")
        (self.home,) = (path for path in (self.wine.prefix / "drive_c/users").iterdir() if path.name != "Public")
        self.programs, self.folder = self.home / "AppData/Local/Programs/Gabion Sync", self.home / "My files"

    def tray(self, *arguments, **environment):
        return self.wine.spawn(self.programs / "gabion-sync-tray.exe", *arguments, environment=environment)

    def wait_text(self, title, text, picture=None):
        """Also gives that window the focus."""
        wait_until(lambda: text in self.wine.run(self.wine.helper, "texts", title), SECONDS, f"{title!r} says {text!r}", 0.5)
        pattern = title.replace("(", ".").replace(")", ".").replace("?", ".") + " ?"
        self.desktop.focus(pattern)
        if picture:
            self.desktop.screenshot(pattern, f"windows-{picture}")

    def click(self, title, button):
        self.wait_text(title, button)
        self.wine.run(self.wine.helper, "click", title, button)

    def choose(self, item):
        self.wine.run(self.wine.helper, "menu", str(len(MENU) - MENU.index(item)))

    def status(self):
        return json.loads(self.wine.run(self.programs / "gabion-sync.exe", "status", "--json"))

    def wait_state(self, state):
        wait_until(lambda: self.status()["state"] == state, SECONDS, f"the state is {state}", 0.5)

    def starts_at_login(self):
        return '\\gabion-sync-tray.exe" --autostart' in self.wine.run("reg", "query", RUN_KEY, code=None)


def install(session):
    check(session.installer.stat().st_size < 5_000_000, "the installer has 5 MB or more")
    installer = session.wine.spawn(session.installer)
    session.wait_text(INSTALLER, "This is a preview", "installer")
    session.click(INSTALLER, "&Install")
    session.click(INSTALLER, "&Finish")
    check_equal(installer.wait(SECONDS), 0, "the installer's exit status")
    check(session.starts_at_login() and list(session.home.rglob("Gabion Sync.lnk")), "the Run key or the shortcut is missing")


def first_run(session, address, fingerprint):
    desktop = session.desktop
    session.wait_text(SETUP, "Sign &in")
    for key, text in (("s", address), ("u", "alice"), ("t", "acme"), ("p", "wrong")):
        desktop.fill(key, text)
    desktop.press("Return")
    session.wait_text("Trust this certificate?", fingerprint[:47], "trust")
    session.click("Trust this certificate?", "Trust it for this server")
    session.wait_text(SETUP, "Sign-in failed", "sign-in")
    desktop.fill("p", PASSWORD)
    desktop.press("Return")
    session.wait_text(SETUP, "My files", "folder")
    desktop.fill("f", '"My files\\"')
    desktop.press("Return")
    session.wait_text(STATUS, "Up to date")


def pause_and_conflict(session, disk):
    session.choose("Pause")
    session.wait_state("paused")
    write_tree(session.folder, {"R&D 报告.txt": b"mine"})
    disk.put("R&D 报告.txt", b"theirs")
    session.click(STATUS, "Resume")
    wait_until(lambda: b"mine" in disk.contents().values(), SECONDS, "the conflict copy is uploaded", 1)
    session.wait_text(STATUS, "Up to date", "status")
    session.choose("Conflicts")
    session.wait_text(STATUS, "both versions were kept", "conflicts")


def held_deletions(session, disk):
    for button, remain in (("&Restore them", True), ("Delete them", False)):
        shutil.rmtree((session.folder / "many").rename(session.home / "deleted"))
        session.wait_text(STATUS, "Deletions need your approval")
        check_equal(session.tray().wait(SECONDS), 0, "the exit status of a second tray")
        session.wait_text(STATUS, "Delete them on the server too?", "deletions")
        session.click(STATUS, button)
        session.wait_text(STATUS, "Up to date")
        check_equal(("many/0" in disk.walk(), (session.folder / "many/0").exists()), (remain, remain), f"after {button}")


def withheld_work(session, disk, other_disk):
    name = "R&D 报告.txt"
    session.choose("Pause")
    session.wait_state("paused")
    write_tree(session.folder, {name: b"edited"})
    disk.must("POST", "moves", {"nodes": [disk.entry(name)["id"]], "disk": other_disk.name, "parent": "root"})
    session.click(STATUS, "Resume")
    session.wait_text(STATUS, "Files need your decision")
    check_equal(session.tray().wait(SECONDS), 0, "the exit status of a second tray")
    session.wait_text(STATUS, "until you decide")
    session.desktop.press("Tab", "Home")
    session.wait_text(STATUS, f"{name}: It or its folder was moved", "withheld")
    session.click(STATUS, "Upload here")
    session.wait_text(STATUS, "Up to date")
    check_equal(disk.contents().get(name), b"edited", "the uploaded file")


def small_drive(session, disk, drive):
    desktop, folder = session.desktop, drive / "Work/Team"
    folder.parent.mkdir()
    disk.fill({"Contracts/lease.txt": b"lease"} | {f"Photos/{number}.jpg": bytes(1 << 20) for number in range(5)})
    session.click(STATUS, "&Add a folder…")
    session.wait_text(SETUP, "My files")
    desktop.press("shift+Tab", "End")
    session.wait_text(SETUP, "Gabion-财务")
    desktop.fill("f", windows_path(folder))
    desktop.press("Return")
    session.wait_text("The disk does not fit", "财务 needs", "does-not-fit")
    session.click("The disk does not fit", "Choose subfolders…")
    session.wait_text("Choose subfolders", "Only")
    desktop.press("End", "space")
    session.wait_text("Choose subfolders", "That fits", "subfolders")
    session.click("Choose subfolders", "Apply")
    wait_until(lambda: (folder / "Contracts/lease.txt").exists(), SECONDS, "the chosen subfolder arrives")
    session.wait_text(STATUS, "Up to date")
    check_equal(session.status()["folders"][1]["excluded"], ["Photos"], "the exclusions")

    session.click(STATUS, "&Manage…")
    session.wait_text("My files", "Remove this folder…", "manage")
    session.click("My files", "Pause this folder")
    session.wait_text(STATUS, "1 of 2 folders paused", "one-paused")
    session.click(STATUS, "&Manage…")
    session.click("My files", "Resume this folder")
    session.wait_state("idle")


def limit_and_sign_in_again(session, alice):
    desktop = session.desktop
    session.choose("Limit bandwidth")
    session.wait_text("Limit bandwidth", "Upload (MB/s)", "bandwidth")
    desktop.press("9", "Return")
    wait_until(lambda: session.status()["upload_limit"] == 9_000_000, SECONDS, "uploads are limited", 0.5)
    (device,) = parsed(alice.call("GET", "devices"))["devices"]
    check(alice.call("DELETE", "devices", id=device["id"]).ok, "the device is not revoked")
    write_tree(session.folder, {"later.txt": b"later"})
    session.click(STATUS, "Sign &in again…")
    session.wait_text("Sign in again", "acme/alice", "sign-in-again")
    desktop.xdotool("type", "--delay", "1", "--", PASSWORD)
    desktop.press("Return")
    wait_until(lambda: "later.txt" in alice.disk("home-alice").walk(), SECONDS, "the waiting file is uploaded", 0.5)


def restart_in_chinese(session):
    session.choose("Quit")
    session.wait_state("off")
    wait_until(lambda: not session.desktop.find_window(STATUS), SECONDS, "the tray has ended", 0.2)
    (session.wine.prefix / "zh_CN.UTF-8").symlink_to("/usr/lib/locale/C.utf8")  # Wine needs only the locale's name
    tray = session.tray(LC_ALL="zh_CN.UTF-8", LOCPATH=str(session.wine.prefix))
    session.wait_text("Gabion 同步", "已同步", "status-zh")
    session.click("Gabion 同步", "添加文件夹(&A)…")
    session.wait_text("设置 Gabion 同步（预览版）", "Gabion-home-alice", "folder-zh")
    session.click("Gabion 同步", "管理(&M)…")
    session.wait_text("我的文件", "暂停此文件夹", "manage-zh")
    session.click("我的文件", "选择子文件夹…")
    session.wait_text("选择子文件夹", "已选择", "subfolders-zh")
    return tray


def upgrade_and_uninstall(session, tray):
    check_equal(session.wine.spawn(session.installer, "/S").wait(SECONDS), 0, "the exit status of an upgrade")
    check_equal(tray.wait(SECONDS), 0, "the exit status of the former tray")
    session.wait_state("idle")
    before = read_tree(session.folder)
    session.wine.spawn(session.programs / "uninstall.exe", "/S").wait(SECONDS)
    wait_until(lambda: not session.programs.exists(), SECONDS, "the programs are gone")
    check(not session.starts_at_login() and not list(session.home.rglob("Gabion Sync.lnk")), "the Run key or the shortcut is left")
    check("is not running" in session.wine.run(session.wine.client, "status"), "the daemon runs, or the settings are gone")
    check_same_tree(read_tree(session.folder), before, "the synced folder")


def body(directory):
    session = Session(directory)
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        alice = tenant.user("alice")
        tenant.set_password("alice", PASSWORD)
        write_tree(session.folder, {f"many/{number}": b"x" for number in range(110)})
        write_tree(session.folder, {"Notes/todo.txt": b"todo"})
        install(session)
        port, fingerprint = free_port(), issue_certificate(directory, "DNS:localhost")
        start_shipped_nginx(directory, server, port, free_port())
        first_run(session, f"localhost:{port}", fingerprint)
        say("the installer and the first run")
        pause_and_conflict(session, alice.disk("home-alice"))
        held_deletions(session, alice.disk("home-alice"))
        archive = tenant.api.create("archive")
        archive.share("editor", user="alice")
        withheld_work(session, alice.disk("home-alice"), archive)
        say("pause, conflicts, held deletions and withheld work")
        limit_and_sign_in_again(session, alice)
        drive = directory / "drive"
        drive.mkdir()
        if can_mount(drive):
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "gabion", drive], check=True)
            at_end.append(lambda: subprocess.run(["umount", "--lazy", drive], check=False))
            team = tenant.api.create("disk-1", title="财务")
            team.share("editor", user="alice")
            small_drive(session, team, drive)
        say("a bandwidth limit, a new sign-in and a small drive")
        upgrade_and_uninstall(session, restart_in_chinese(session))


if __name__ == "__main__":
    run_test(body)
