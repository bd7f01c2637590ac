"""The sync client waits while its tenant is read-only or suspended, and continues by itself. Arguments choose cases."""

import os
import shutil

from outcome import check, check_equal, wait_until
from sync_client import SECONDS, check_same_tree, paths_in, run_cases
from sync_mount import MIB, check_fails, mounted, need_mounts
from tenancy import Admin

PASSWORD = "Correct horse 1"
FILES = {"edited": b"old", "saved": b"old", "backed-up": b"old", "replaced": b"old", "replacement": b"new", "renamed": b"same",
         "deleted": b"gone", "old/": None, "old/filed": b"filed"}


def set_state(scene, verb):
    Admin(scene.server).run("tenant", verb, scene.tenant.name)


def wait_account(computer, account, state):
    """Unlike sync(), it does not prompt the client to ask the server."""
    def reached():
        return all((folder.get("account"), folder["state"]) == (account, state) for folder in computer.status()["folders"])
    wait_until(reached, SECONDS, f"the account is {account} and {computer.home.name} is {state}", 0.1)


def can_read(computer, name):
    try:
        return computer.read(name)
    except OSError:
        return False


def work_in(computer):
    folder = computer.folder
    computer.write({"edited": b"new", "saved.part": b"new", "small": os.urandom(MIB), "large": os.urandom(3 * MIB), "new/": None})
    (folder / "saved.part").rename(folder / "saved")
    (folder / "backed-up").rename(folder / "backed-up.bak")
    computer.write({"backed-up": b"new"})
    (folder / "replacement").rename(folder / "replaced")
    (folder / "renamed").rename(folder / "new-name")
    (folder / "deleted").unlink()
    (folder / "old/filed").rename(folder / "new/filed")
    shutil.rmtree(folder / "old")


def check_read_only(scene, laptop):
    """The laptop has synced FILES, and is running."""
    disk = scene.disk
    laptop.run("pause")
    disk.put("colleague", b"download")
    set_state(scene, "restrict")
    work_in(laptop)
    sent = laptop.status()["sent_bytes"]
    laptop.run("resume")
    laptop.says("The account is read-only: uploads wait", "run", "--once", code=1)
    folder = laptop.status()["folders"][0]
    check_equal((folder["state"], folder["account"], folder["failures"]["count"], folder["withheld"]["count"]),
                ("waiting", "read-only", 0, 0), "the status")
    check_equal(paths_in(folder["waiting"]),
                ["backed-up", "backed-up.bak", "edited", "large", "new", "replaced", "saved", "small"], "what waits")
    laptop.says("That waits while the account is read-only", "why", "Gabion/edited")
    check(laptop.status()["sent_bytes"] - sent < MIB, "a file was sent although the server would refuse it")
    kept = {name: data for name, data in FILES.items() if name not in ("renamed", "deleted")}
    check_same_tree(disk.contents(), kept | {"new-name": b"same", "colleague": b"download"}, "the read-only disk")
    work = laptop.tree()
    check_equal((work["colleague"], work["edited"], work["replaced"]), (b"download", b"new", b"new"), "the folder")

    set_state(scene, "resume")
    wait_account(laptop, None, "idle")
    check_same_tree(disk.contents(), work, "the disk after the restriction")
    check_same_tree(laptop.tree(), work, "the folder after the restriction")


def read_only(scene):
    scene.disk.fill(FILES)
    laptop = scene.computer("laptop").start()
    laptop.sync()
    check_read_only(scene, laptop)


def read_only_on_demand(scene):
    scene.disk.fill(FILES)
    check_read_only(scene, mounted(scene))


def restricted_while_running(scene):
    """The client learns it from a refusal. A move to another disk keeps its original, and stays a move."""
    other = scene.tenant.api.create("other")
    scene.disk.put("moved", b"first")
    scene.disk.put("moved", b"second", if_revision="*")
    laptop = scene.computer("laptop")
    laptop.add(f"{scene.server.endpoint}/other", scene.tenant.root, folder=laptop.home / "Other")
    laptop.start().sync()
    set_state(scene, "restrict")
    laptop.write({"new": b"new"})
    (laptop.folder / "moved").rename(laptop.home / "Other/moved")
    wait_account(laptop, "read-only", "waiting")
    check_equal((scene.disk.contents(), other.contents()), ({"moved": b"second"}, {}), "the read-only disks")
    set_state(scene, "resume")
    laptop.sync()
    check_equal((scene.disk.contents(), other.contents()), ({"new": b"new"}, {"moved": b"second"}), "the disks")
    check_equal(len(other.history("moved")), 2, "the versions of the moved file")


def suspended(scene):
    scene.disk.fill({"cached": b"cached", "deleted": b"gone"})
    scene.disk.put("remote", os.urandom(MIB // 2))
    scene.tenant.user("alice")
    scene.tenant.set_password("alice", PASSWORD)
    laptop, tablet, kiosk = scene.computer("laptop").start(), mounted(scene, name="tablet"), scene.bare_computer("kiosk")
    login = ("login", scene.server.endpoint)
    kiosk.run(*login, stdin=f"acme/alice\n{PASSWORD}\n\n")
    laptop.sync()
    tablet.read("cached")
    set_state(scene, "suspend")

    laptop.write({"from-laptop": b"laptop"})
    (laptop.folder / "deleted").unlink()
    tablet.write({"from-tablet": b"tablet"})
    for computer in (laptop, tablet):
        wait_account(computer, "suspended", "stopped")
        computer.says("The account is suspended", "run", "--once", code=9)
    check_equal(tablet.read("cached"), b"cached", "a cached file")
    check_fails(lambda: tablet.read("remote"), "EIO", "reading a placeholder")
    kiosk.says("The account is suspended", *login, stdin=f"acme/alice\n{PASSWORD}\n\n", code=9)
    kiosk.says("is still valid", "logout", code=9)

    set_state(scene, "resume")
    wait_until(lambda: can_read(tablet, "remote"), SECONDS, "a placeholder can be read", 0.1)
    wanted = ["cached", "from-laptop", "from-tablet", "remote"]
    for computer in (laptop, tablet):
        wait_until(lambda: sorted(set(os.listdir(computer.folder)) - {".gabion"}) == wanted, SECONDS, "the sync continues", 0.1)
        wait_account(computer, None, "idle")
        check_same_tree(computer.tree(), scene.disk.contents(), "the folder after the suspension")


if __name__ == "__main__":
    need_mounts()
    run_cases([read_only, read_only_on_demand, restricted_while_running, suspended])
