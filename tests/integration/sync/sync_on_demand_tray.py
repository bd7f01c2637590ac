"""The tray adds an on-demand folder, and pins, unpins and frees what the user chooses in it."""

import shutil

from desktop import SECONDS
from disk_tenant import Tenant
from outcome import at_end, check_equal, run_test, wait_until
from server import Server
from sync_mount import need_mounts, unmount
from sync_tray import PASSWORD, SETUP, Session


def add_folder(session):
    """The window ignores keys until it has the disks, so it may get only the second one."""
    desktop, computer = session.desktop, session.computer
    desktop.focus(SETUP)
    desktop.screenshot(SETUP, "on-demand")
    session.repeat_until(["alt+o", "alt+y"], lambda: not desktop.find_window(SETUP), "the first-run window closes")
    if "on_demand" in computer.wait_state("idle"):
        return True
    computer.run("remove", computer.folder)
    shutil.rmtree(computer.folder)
    wait_until(lambda: "Open folder" not in desktop.menu(), SECONDS, "the tray has no folder")
    desktop.choose("Add a folder…")
    return False


def apply(session, menu, title, outcome):
    desktop, computer = session.desktop, session.computer
    desktop.choose(f"{menu} > {title}…")
    desktop.focus(title)
    desktop.screenshot(title, title)
    session.repeat_until(["ctrl+a", "alt+a"], lambda: not desktop.find_window(title), "the dialog closes")
    for path in ("Gabion/Trip/map", "Gabion/notes.txt"):
        wait_until(lambda: outcome in computer.run("why", path), SECONDS, f"{path}: {outcome}", 0.2)


def body(directory):
    need_mounts()
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        alice = tenant.user("alice")
        tenant.set_password("alice", PASSWORD)
        session = Session(directory)
        desktop, computer = session.desktop, session.computer
        at_end.append(lambda: unmount(computer.folder))
        computer.run("login", server.endpoint, stdin=f"acme/alice\n{PASSWORD}\n\n")
        alice.disk("home-alice").fill({"Trip/map": b"map", "notes.txt": b"notes"})
        computer.start()
        tray = session.start()
        wait_until(lambda: add_folder(session), SECONDS, "the window adds an on-demand folder")
        apply(session, "Files on demand", "Always keep on this computer", "It is pinned, and on this computer")
        apply(session, "Files on demand", "Stop keeping", "It is on this computer")
        desktop.choose("Quit (sync continues)")
        tray.wait(SECONDS)
        desktop.item = None
        session.start("--autostart", LANGUAGE="zh_CN")
        desktop.wait_item("已同步")
        apply(session, "按需文件", "释放空间", "It is fetched when it is read")
        desktop.choose("添加文件夹…")
        desktop.screenshot("设置 Gabion 同步", "on-demand-zh")
        check_equal([line for line in session.log("tray") if "CRITICAL" in line], [], "GTK's complaints")


if __name__ == "__main__":
    run_test(body)
