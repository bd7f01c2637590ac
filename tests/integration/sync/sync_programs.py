"""Real programs in synced folders and on a davfs2 mount: git, cp, vim and LibreOffice. Arguments choose cases."""

import os
import subprocess
import sys
import time
import zipfile
from pathlib import Path

from outcome import check, check_equal, leave_out, need, wait_until
from sync_client import SECONDS, check_same_tree, read_tree, run_cases

REPOSITORY = Path(__file__).resolve().parents[3]
EDIT = """
import sys, time, uno
from com.sun.star.beans import PropertyValue
from com.sun.star.connection import NoConnectException
pipe, path, text = sys.argv[1:]
local = uno.getComponentContext()
resolver = local.ServiceManager.createInstanceWithContext("com.sun.star.bridge.UnoUrlResolver", local)
for _ in range(600):
    try:
        context = resolver.resolve(f"uno:pipe,name={pipe};urp;StarOffice.ComponentContext")
        break
    except NoConnectException:
        time.sleep(0.1)
desktop = context.ServiceManager.createInstanceWithContext("com.sun.star.frame.Desktop", context)
document = desktop.loadComponentFromURL(uno.systemPathToFileUrl(path), "_blank", 0, (PropertyValue("Hidden", 0, True, 0),))
document.Text.setString(text)
document.store()
document.close(True)
desktop.terminate()
"""


def call(home, *command, **options):
    done = subprocess.run(command, env={"PATH": os.environ["PATH"], "HOME": str(home), "LANG": "C.UTF-8"},
                          capture_output=True, text=True, timeout=300, **options)
    check_equal(done.returncode, 0, f"{command}: {done.stderr}")
    return done.stdout


def sync_through_daemon(computer):
    """Thousands of files take minutes on a busy machine, so the time limit applies to a standstill."""
    return computer.run("run", "--once", code=(0, 5), progress=lambda: computer.status()["folders"][0]["remaining"])


def settle(*computers):
    for _ in range(2):
        for computer in computers:
            while "approve-deletes" in sync_through_daemon(computer):
                computer.run("approve-deletes")


def git_checkouts(scene):
    laptop, desktop = scene.computer("laptop").start(), scene.computer("desktop").start()
    project = laptop.folder / "project"
    call(laptop.home, "git", "-c", "safe.directory=*", "clone", "-q", "--no-hardlinks", REPOSITORY / ".git", project)
    commits = call(laptop.home, "git", "rev-list", "--first-parent", "HEAD", cwd=project).split()
    for commit in (commits[-1], commits[0], commits[len(commits) // 2], commits[0]):
        time.sleep(2)  # the clients are in the middle of the one before
        call(laptop.home, "git", "checkout", "-q", commit, cwd=project)
    settle(laptop, desktop)
    check_equal(call(laptop.home, "git", "status", "--porcelain", cwd=project), "", "what the sync has changed in the work tree")
    check_same_tree(desktop.tree(), laptop.tree(), "the other computer")
    call(desktop.home, "git", "fsck", cwd=desktop.folder / "project")


def system_documentation(scene):
    laptop, desktop = scene.computer("laptop").start(), scene.computer("desktop").start()
    call(laptop.home, "cp", "-a", "/usr/share/doc", laptop.folder)
    settle(laptop, desktop)
    check_same_tree(desktop.tree(), {"doc/": None} | read_tree("/usr/share/doc", "doc/"), "the other computer")


def save_with_vim(home, path, text):
    call(home, "vim", "-u", "NONE", "-es", "-c", "set nocp backup backupext=.bak backupcopy=no backupskip=", "-c", f"%s/.*/{text}/",
         "-c", "wq", path)


def save_with_libreoffice(home, path, text):
    pipe = f"gabion-test-{os.getpid()}"
    command = ["soffice", "--headless", "--norestore", f"-env:UserInstallation=file://{home}/office", f"--accept=pipe,name={pipe};urp;"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as office:
        try:
            call(home, sys.executable, "-c", EDIT, pipe, path, text)
            office.wait(SECONDS)
        finally:
            office.kill()


def text_of(path):
    return zipfile.ZipFile(path).read("content.xml") if path.suffix == ".odt" else path.read_bytes()


def documents(scene):
    """Puts a document for each program on the disk, and returns how to save it, by name."""
    scratch = scene.bare_computer("scratch").home
    (scratch / "report.txt").write_text("first\n")
    call(scratch, "soffice", "--headless", "--convert-to", "odt", "report.txt", cwd=scratch)
    scene.disk.fill({name: (scratch / name).read_bytes() for name in ("report.txt", "report.odt")})
    return {"report.txt": save_with_vim, "report.odt": save_with_libreoffice}


def saves_on_two_computers(scene):
    programs = documents(scene)
    laptop, desktop = scene.computer("laptop").start(), scene.computer("desktop").start()
    for name, save in programs.items():
        node = scene.disk.entry(name)["id"]
        settle(laptop, desktop)
        save(laptop.home, laptop.folder / name, "second")
        settle(laptop, desktop)
        desktop.run("pause")
        save(laptop.home, laptop.folder / name, "of-the-laptop")
        for text in ("draft", "of-the-desktop"):
            save(desktop.home, desktop.folder / name, text)
        settle(laptop)
        desktop.run("resume")
        settle(desktop, laptop)
        check_equal((scene.disk.entry(name)["id"], len(scene.disk.history(name))), (node, 3), f"the history of {name}")
        check(b"of-the-laptop" in text_of(desktop.folder / name), f"{name} lacks the first edit")
        visible = [text_of(path) for path in laptop.folder.glob(f"report (conflict *){Path(name).suffix}")]
        check(len(visible) == 1 and b"of-the-desktop" in visible[0], f"the conflict copies of {name}")


def saves_on_davfs2(scene):
    if os.getuid() != 0 or not os.access("/dev/fuse", os.W_OK):
        return leave_out("FUSE", "davfs2 needs root and FUSE")
    programs = documents(scene)
    laptop = scene.computer("laptop").start()
    mount, settings, key = laptop.home / "dav", laptop.home / "davfs2.conf", scene.tenant.root
    mount.mkdir()
    settings.write_text("delay_upload 0\n")
    call(laptop.home, "mount.davfs", f"{scene.server.endpoint}/_dav/{scene.disk.name}/", mount, "-o", f"conf={settings}",
         input=f"{key.access_key}\n{key.secret_key}\n")
    try:
        for name, save in programs.items():
            node = scene.disk.entry(name)["id"]
            for text in ("second", "third"):
                save(laptop.home, mount / name, text)
                wait_until(lambda: laptop.sync() and text.encode() in text_of(laptop.folder / name), SECONDS, f"{name} arrives")
            check_equal((scene.disk.entry(name)["id"], len(scene.disk.history(name))), (node, 3), f"the history of {name}")
    finally:
        call(laptop.home, "umount", mount)
    check_equal(laptop.status()["folders"][0]["conflicts"]["count"], 0, "the conflict copies")


CASES = [saves_on_two_computers, saves_on_davfs2, git_checkouts, system_documentation]


if __name__ == "__main__":
    need("setpriv", "git", "vim", "soffice", "mount.davfs")
    run_cases(CASES)
