"""From an invitation to a laptop that is too small for its team's disk, with only Chromium and the tray. The script itself uses
gabion-sync only to read the status. With the argument "zh", the desktop is in Chinese."""

import json
import os
import subprocess
import sys

from browser import run_script
from desktop import SECONDS
from disk_api import parsed
from disk_tenant import Tenant
from nginx import start_shipped_nginx
from outcome import at_end, can_mount, check, check_equal, need, run_test, say, wait_until
from private_ca import issue_certificate
from server import Server, free_port
from sync_client import check_same_tree, read_tree, write_tree
from sync_mount import need_mounts, unmount
from sync_tray import PASSWORD, Session

IS_CHINESE = "zh" in sys.argv[1:]
DRIVE_MIB = 32
FILES = {"Contracts/lease.txt": b"lease"} | {
    f"Photos/{year}/{number}.jpg": os.urandom(1 << 20) for year, count in ((2025, 24), (2026, 12)) for number in range(count)}


def t(english, chinese):
    return chinese if IS_CHINESE else english


SETUP, STATUS = t("Set up Gabion Sync", "设置 Gabion 同步"), t("Gabion Sync", "Gabion 同步")
UP_TO_DATE, TOO_LARGE = t("Up to date", "已同步"), t("The disk does not fit", "本机空间不足")


class Laptop(Session):
    def __init__(self, drive):
        super().__init__(drive)
        self.team = self.home / "Gabion-财务"

    def see(self, title, picture=None):
        self.desktop.focus(title.replace("?", "."))
        if picture:
            self.desktop.screenshot(title.replace("?", "."), picture + t("", "-zh"))

    def answer(self, title, *keys, picture=None):
        self.see(title, picture)
        self.desktop.press(*keys)

    def wait_closed(self, title):
        wait_until(lambda: not self.desktop.find_window(title), SECONDS, f"{title!r} closes", 0.1)

    def manage(self, key, picture=None):
        self.desktop.choose(t("Manage folder", "管理文件夹") + " > 财务")
        self.answer("财务", f"alt+{key}", picture=picture)

    def toggle_subfolder(self, row, picture=None):
        """The rows are Contracts, Photos, Photos/2025 and Photos/2026."""
        self.answer(t("Choose subfolders", "选择子文件夹"), *["Tab"] * row, "space")
        self.answer(t("Choose subfolders", "选择子文件夹"), "alt+a", picture=picture)

    def wait_folder_name(self, name):
        def is_suggested():
            self.desktop.press("alt+f")
            return self.desktop.copy_text() == name
        wait_until(is_suggested, SECONDS, f"the setup suggests {name}", 0.1)

    def wait_excluded(self, *paths):
        def is_settled():
            folders = self.computer.status()["folders"]
            return folders and (folders[0]["excluded"], folders[0]["state"]) == (list(paths), "idle")
        wait_until(is_settled, SECONDS, f"all is synced except {paths}", 0.2)
        self.desktop.wait_item(UP_TO_DATE)


def first_run(laptop, address, disk):
    desktop = laptop.desktop
    laptop.start(LANGUAGE=t("en", "zh_CN"))
    laptop.see(SETUP)
    for key, text in (("s", address), ("u", "mei"), ("t", "acme"), ("p", PASSWORD)):
        desktop.fill(key, text)
    desktop.press("Return")
    trust = t("Trust this certificate?", "信任此证书？")
    laptop.see(trust, "trust")
    check_equal(laptop.computer.status()["servers"], [], "the keys before the certificate is trusted")
    laptop.answer(trust, "alt+t")
    wait_until(lambda: laptop.computer.status()["servers"], SECONDS, "the laptop is signed in", 0.1)
    laptop.see(SETUP)
    laptop.wait_folder_name("~/Gabion")
    desktop.press("alt+d", "End")
    laptop.wait_folder_name("~/Gabion-财务")
    laptop.answer(SETUP, "alt+y", picture="team-disk")

    laptop.see(TOO_LARGE, "does-not-fit")
    check(not laptop.team.exists() and not laptop.computer.status()["folders"], "the sync began before the warning was answered")
    laptop.answer(TOO_LARGE, "alt+s")
    laptop.toggle_subfolder(2, "subfolders")
    laptop.wait_excluded("Photos/2025")
    wanted = {path: data for path, data in disk.contents().items() if not path.startswith("Photos/2025/")}
    check_same_tree(read_tree(laptop.team), wanted, "the chosen subfolders")


def choose_too_much(laptop, disk):
    desktop = laptop.desktop
    laptop.manage("s", "manage")
    laptop.toggle_subfolder(2)
    desktop.wait_notification(t("There is no more room for ~/Gabion-财务", "~/Gabion-财务 的空间不足"))
    desktop.wait_item(t("This computer is full", "本机空间已满"))
    write_tree(laptop.team, {"Contracts/letter.txt": b"letter" * 10_000})
    wait_until(lambda: "Contracts/letter.txt" in disk.walk("Contracts"), SECONDS, "a letter is saved and uploaded", 0.2)
    desktop.wait_item(t("This computer is full", "本机空间已满"))
    laptop.see(STATUS, "full")
    room = json.loads(laptop.computer.run("subfolders", "--json", laptop.team))["room_bytes"]
    check((DRIVE_MIB - 8) << 20 < room < DRIVE_MIB << 20, f"the room of a folder that fills its drive: {room}")
    laptop.manage("s", "manage-full")
    laptop.toggle_subfolder(1)
    laptop.wait_excluded("Photos")
    check_equal(sorted(read_tree(laptop.team)), ["Contracts/", "Contracts/lease.txt", "Contracts/letter.txt"], "what stays")
    told = [title for title, _ in desktop.notifications if t("no more room", "空间不足") in title]
    check_equal(len(told), 1, "the number of notifications about the full drive")
    check(FILES.keys() <= disk.walk().keys(), "files are gone from the server")


def limit_bandwidth(laptop):
    def limits():
        status = laptop.computer.status()
        return status["upload_limit"], status["download_limit"]
    title = t("Limit bandwidth", "限制带宽")
    laptop.desktop.choose(title + "…")
    laptop.answer(title, "1", "period", "5")
    laptop.answer(title, "Return", picture="bandwidth")
    wait_until(lambda: limits() == (1_500_000, 0), SECONDS, "uploads are limited", 0.1)


def pause_one_folder(laptop, home):
    desktop = laptop.desktop
    desktop.choose(t("Add a folder…", "添加文件夹…"))
    laptop.see(SETUP)
    laptop.wait_folder_name("~/Gabion-home-mei")
    desktop.press("alt+y")
    laptop.wait_closed(SETUP)
    # The new folder rebuilds the submenu, and a click on an item of the old one is lost.
    submenu = t("Manage folder", "管理文件夹") + " > "
    wait_until(lambda: sum(text.startswith(submenu) for text in desktop.menu()) == 2, SECONDS, "the menu has both folders", 0.1)
    desktop.wait_item(submenu + t("My files", "我的文件"))
    laptop.manage("p")
    for text in (t("1 of 2 folders paused", "2 个文件夹中有 1 个已暂停"), t("Other folders: ", "其他文件夹：") + UP_TO_DATE):
        desktop.wait_item(text)
    write_tree(laptop.home / "Gabion-home-mei", {"notes.txt": b"notes"})
    wait_until(lambda: home.contents() == {"notes.txt": b"notes"}, SECONDS, "the other folder syncs", 0.2)
    laptop.see(STATUS, "status")
    laptop.manage("u")
    desktop.wait_item(UP_TO_DATE)


def sign_in_again(laptop, mei):
    desktop = laptop.desktop
    (device,) = parsed(mei.call("GET", "devices"))["devices"]
    check(mei.call("DELETE", "devices", id=device["id"]).ok, "the device is not revoked")
    for folder in (laptop.team, laptop.home / "Gabion-home-mei"):
        write_tree(folder, {"later.txt": b"later"})
    desktop.wait_item(t("Sync has stopped", "同步已中断"))
    desktop.choose(t("Sign in again…", "重新登录…"))
    laptop.see(STATUS, "signed-out")
    laptop.see(t("Sign in again", "重新登录"), "sign-in-again")
    desktop.xdotool("type", "--delay", "1", "--", PASSWORD)
    desktop.press("Return")
    wait_until(lambda: "later.txt" in mei.disk("disk-1svp40v").walk(), SECONDS, "the waiting file is uploaded", 0.2)
    desktop.wait_item(UP_TO_DATE)


def leave_the_team(laptop, disk):
    desktop = laptop.desktop
    disk.must("DELETE", "members", user="mei")
    disk.put("Contracts/next.txt", b"next")
    number = desktop.wait_notification(t("You no longer have access to 财务", "您已无法访问 财务"))
    check(t("if your access returns", "恢复访问后") in str(desktop.notifications[number - 1]), "the loss is stated as final")
    desktop.choose(t("Retry now", "立即重试"))
    for text in (t("1 of 2 folders stopped", "2 个文件夹中有 1 个已中断"), t("Other folders: ", "其他文件夹：") + UP_TO_DATE):
        desktop.wait_item(text)
    wait_until(lambda: desktop.icon_property("IconName") == "gabion-sync-idle", SECONDS, "the icon is that of the other folder")
    laptop.see(STATUS, "share-ended")
    write_tree(laptop.team, {"Contracts/unsent.txt": b"unsent"})
    check_equal(laptop.computer.run("status").count("exist only on this computer"), 1, "the warnings about unsent changes")
    before = read_tree(laptop.team)
    laptop.manage("r")
    laptop.answer(t("Remove the folder?", "移除文件夹？"), "alt+y", picture="remove")
    laptop.answer(t("The folder was removed", "文件夹已移除"), "alt+o", picture="removed")
    desktop.wait_item(UP_TO_DATE)
    check_equal(len(laptop.computer.status()["folders"]), 1, "the number of folders")
    check_same_tree(read_tree(laptop.team), before, "the removed folder")


def return_with_files_on_demand(laptop, disk):
    desktop, folder = laptop.desktop, laptop.home / "Gabion-财务 2"
    at_end.insert(0, lambda: unmount(folder))
    disk.share("editor", user="mei")
    desktop.choose(t("Add a folder…", "添加文件夹…"))
    laptop.see(SETUP)
    laptop.wait_folder_name("~/Gabion-home-mei 2")
    desktop.press("alt+d", "End")
    laptop.wait_folder_name(f"~/{folder.name}")
    desktop.press("alt+y")
    laptop.answer(TOO_LARGE, "alt+d")
    wait_until(lambda: len(laptop.computer.status()["folders"]) == 2, SECONDS, "the folder is added", 0.1)
    check("on_demand" in laptop.computer.wait_state("idle", 1), "the folder is not on demand")
    check((folder / "Photos/2025/0.jpg").read_bytes() == FILES["Photos/2025/0.jpg"], "a photo cannot be read")


def body(directory):
    need_mounts()
    drive = directory / "laptop"
    drive.mkdir()
    if not can_mount(drive):
        return
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DRIVE_MIB}m", "gabion", drive], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", drive], check=False))
    port = free_port()
    issue_certificate(directory, "IP:127.0.0.1")
    arguments = ["--web-url", f"https://127.0.0.1:{port}", "--trusted-proxies", "127.0.0.1"]
    with Server(directory / "server", drives=1, arguments=arguments) as server:
        start_shipped_nginx(directory, server, port, free_port())
        tenant = Tenant(server, "acme")
        mei = tenant.user("mei")
        disk = tenant.api.create("disk-1svp40v", title="财务")
        disk.share("editor", user="mei")
        for path, data in FILES.items():
            disk.fill({path: data})
        run_script(server, "small_laptop", invitation=tenant.admin("user", "invite", "mei").strip(), password=PASSWORD,
                   note=str(directory / "address"))
        laptop = Laptop(drive)
        first_run(laptop, (directory / "address").read_text(), disk)
        say("the invitation, a private CA, and a disk that does not fit")
        choose_too_much(laptop, disk)
        say("a full drive, and the way out")
        limit_bandwidth(laptop)
        pause_one_folder(laptop, mei.disk("home-mei"))
        sign_in_again(laptop, mei)
        leave_the_team(laptop, disk)
        return_with_files_on_demand(laptop, disk)
        check_equal([line for line in laptop.log("tray") if "CRITICAL" in line], [], "GTK's complaints")


if __name__ == "__main__":
    need("setpriv", "openssl")
    run_test(body)
