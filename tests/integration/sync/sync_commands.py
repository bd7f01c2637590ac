"""The commands of gabion-sync, with and without its daemon, on a terminal and under a service manager. Arguments choose cases."""

import base64
import json
import os
import pty
import re
import select
import signal
import socket
import stat
import subprocess
import termios
import time
import urllib.request
from pathlib import Path

from outcome import check, check_equal, need, wait_until
from s3 import Credentials, xml_text
from sync_client import SECONDS, check_same_tree, run_cases, write_tree
from totp import one_time_code

PASSWORD = " Correct horse 7 电池 "
UNIT = Path(__file__).resolve().parents[3] / "conf/gabion-sync.service"


class Terminal:
    def __init__(self, computer, *arguments):
        self.master, self.slave = pty.openpty()
        self.process = computer.spawn(*arguments, stdin=self.slave, stdout=self.slave, stderr=self.slave)
        self.output = b""

    def expect(self, pattern):
        def has_appeared():
            while select.select([self.master], [], [], 0)[0]:
                self.output += os.read(self.master, 65536)
            return re.search(pattern, self.output)
        try:
            wait_until(has_appeared, SECONDS, f"the terminal shows {pattern}")
        except BaseException:
            self.process.kill()
            print(self.output)
            raise

    def answer(self, prompt, line):
        self.expect(prompt)
        os.write(self.master, f"{line}\n".encode())

    def echoes(self):
        return bool(termios.tcgetattr(self.slave)[3] & termios.ECHO)


def devices(scene, user):
    return json.loads(scene.tenant.admin("--json", "disk", "device", "ls", user))["items"]


def login_and_logout(scene):
    laptop, address = scene.bare_computer("laptop"), f"127.0.0.1:{scene.server.port}"
    scene.tenant.user("alice")
    scene.tenant.set_password("alice", PASSWORD)
    laptop.says("gabion-sync login", "add", "Gabion", scene.url, code=3)
    laptop.run("login", address, stdin="acme/alice\nwrong\n", code=3)
    laptop.says("No password", "login", address, stdin="acme/alice\n", code=2)

    interrupted = Terminal(laptop, "login", address, "--user", "acme/alice")
    interrupted.expect(b"Password: ")
    check(not interrupted.echoes(), "the password would be shown")
    interrupted.process.send_signal(signal.SIGINT)
    interrupted.process.wait(SECONDS)
    check(interrupted.echoes(), "the terminal is left without echo")
    terminal = Terminal(laptop, "login", f" {address}/ ")
    for prompt, line in ((b"USER: ", "acme/alice"), (b"Password: ", PASSWORD), (b"none\\): ", "")):
        terminal.answer(prompt, line)
    terminal.expect(b"/home-alice")
    check(terminal.process.wait(SECONDS) == 0 and b"horse" not in terminal.output, f"the terminal shows {terminal.output}")

    made = scene.tenant.iam("CreateVirtualMFADevice", VirtualMFADeviceName="phone").body
    seed, step = base64.b32decode(base64.b64decode(xml_text(made, "Base32StringSeed"))), int(time.time()) // 30
    scene.tenant.iam("EnableMFADevice", UserName="alice", SerialNumber=xml_text(made, "SerialNumber"),
                     AuthenticationCode1=one_time_code(seed, step - 1), AuthenticationCode2=one_time_code(seed, step))
    login = ("login", scene.server.endpoint, "--user", "alice", "--tenant", "acme", "--json")
    laptop.run(*login, stdin=PASSWORD, code=3)
    laptop.run("config", "device", "Alice's laptop")
    disks = json.loads(laptop.run(*login, stdin=f"{PASSWORD}\r\n{one_time_code(seed, step + 1)}\r\n"))["disks"]
    check_equal([disk["url"] for disk in disks if disk["home"]], [f"http://{address}/home-alice"], "the home disk")
    check_equal(json.loads(laptop.run("disks", "--json"))["disks"], disks, "disks")
    check_equal([device["name"] for device in devices(scene, "alice")], ["Alice's laptop"], "the devices after two logins")
    check_equal(stat.S_IMODE((laptop.config / "keys.toml").stat().st_mode), 0o600, "the mode of the keys")
    check(not any(b"horse" in path.read_bytes() for path in laptop.home.rglob("*") if path.is_file()), "the password is stored")

    laptop.run("add", "--create", "Gabion", f"{address}/another", code=3)
    laptop.says("home-alice", "add", "Gabion", address, code=2)
    laptop.run("add", "Gabion", f"{address}/home-alice/")
    laptop.write({"mine": b"mine"})
    laptop.start().sync()
    laptop.run("logout")
    check_equal(devices(scene, "alice"), [], "the devices after logout")
    laptop.says("gabion-sync login", "run", "--once", code=3)
    check_equal(laptop.tree(), {"mine": b"mine"}, "the folder after logout")


def add_and_remove(scene):
    laptop, key = scene.bare_computer("laptop"), scene.tenant.root
    laptop.says("gabion-sync add", "run", "--once", code=4)
    check_equal(laptop.status()["state"], "empty", "the state without folders")
    laptop.add(scene.url, Credentials(key.access_key, "wrong"), code=3)
    check(scene.disk.name in laptop.add(f"{scene.server.endpoint}/missing", key, code=4), "the disks are listed")
    laptop.add("ftp://127.0.0.1/x", key, code=2)
    check(not laptop.folder.exists(), "a refused add has made the folder")

    laptop.start()
    laptop.add(f"127.0.0.1:{scene.server.port}/{scene.disk.name}/", key, folder="~/Gabion/")
    laptop.write({"a.txt": b"a"})
    wait_until(scene.disk.walk, SECONDS, "the daemon takes up the folder")
    (laptop.home / "alias").symlink_to("Gabion")
    (laptop.home / "file").touch()
    check("repaired" not in laptop.add(scene.url, key, folder="./alias/../Gabion"), "adding a sound folder again")
    for folder, text in (("Gabion/inner", "is inside"), ("alias/inner", "is inside"), (".", "contains"),
                         (".config/gabion-sync", "its own files"), (".config", '"/gabion-sync"'), ("file", "Cannot create"),
                         (os.fsdecode(b"\xff"), "UTF-8")):
        check(text in laptop.add(scene.url, key, folder=folder, code=2), f"adding {folder}")
    other = scene.tenant.api.create("dotfiles")
    check("Remove it first" in laptop.add(f"{scene.server.endpoint}/dotfiles", key, code=2), "another disk for the same folder")

    write_tree(laptop.home / ".config", {".gabionignore": b"/gabion-sync\n", "editor.conf": b"x"})
    laptop.add(f"{scene.server.endpoint}/dotfiles", key, folder=".config")
    laptop.sync()
    (laptop.home / ".config/.gabionignore").write_bytes(b"")
    check("keys" in laptop.wait_state("stopped", 1)["message"], "without the rule the folder stops")
    check_equal(sorted(other.walk()), [".gabionignore", "editor.conf"], "the disk of a folder that holds the keys")

    laptop.says("not a synced folder", "remove", "Gabion/a.txt", code=4)
    for folder in ("alias/", ".config"):
        laptop.run("remove", folder)
    check_equal((laptop.status()["folders"], list(laptop.state.glob("*/"))), ([], []), "what remove leaves")
    check(key.secret_key not in (laptop.config / "keys.toml").read_text(), "the key of a removed folder is kept")
    check(laptop.tree() == scene.disk.contents() == {"a.txt": b"a"}, "remove has deleted files")


def settings_and_directories(scene):
    laptop = scene.bare_computer("laptop")
    base = laptop.home / ("long" * 40)  # more than a socket's address holds
    laptop.environment |= {"XDG_CONFIG_HOME": str(base / "config"), "XDG_STATE_HOME": str(base / "state")}
    laptop.add(f"{scene.server.endpoint}/created", scene.tenant.root, "--create")
    laptop.start().sync()
    check(not laptop.config.exists() and not laptop.state.exists() and list(base.glob("state/gabion-sync/*/state.db")), "XDG")
    for arguments in (("upload-limit", "fast"), ("upload-limit", "5"), ("colour", "red"), ("proxy", "ftp://x"),
                      ("device", "a/b")):
        laptop.run("config", *arguments, code=2)
    laptop.says("1.4 MiB/s", "config", "upload-limit", "1.5MB")
    laptop.says("--help", "frobnicate\x1b", code=2)
    laptop.says("approve-deletes", "--help")
    check(re.fullmatch(r"\d+\.\d+\.\d+\n", laptop.run("--version")), "--version")

    settings = base / "config/gabion-sync/settings.toml"
    damaged = settings.read_text() + "[[folder\n"
    settings.write_text(damaged)
    laptop.says("settings.toml: Line", "pause", code=2)
    check_equal(settings.read_text(), damaged, "a settings file that cannot be read")
    check_equal(laptop.status()["state"], "idle", "the daemon keeps its settings")


def pause_and_resume(scene):
    laptop, other = scene.computer("laptop"), scene.tenant.api.create("unpaused")
    laptop.add(f"{scene.server.endpoint}/unpaused", scene.tenant.root, folder="Other")
    laptop.start().sync()
    laptop.run("pause", ".", cwd=laptop.folder)
    laptop.write({"up": b"up"})
    scene.disk.put("down", b"down")
    write_tree(laptop.home / "Other", {"goes-on": b"x"})
    wait_until(other.walk, SECONDS, "the other folder is synced")
    laptop.stop()
    laptop.says("Paused", "run", "--once", code=1)
    check_equal((sorted(scene.disk.walk()), sorted(laptop.tree())), (["down"], ["up"]), "both sides during a pause")
    laptop.start().wait_state("paused")
    laptop.run("resume")
    laptop.wait_file("down", b"down")
    wait_until(lambda: "up" in scene.disk.walk(), SECONDS, "the change made during the pause is uploaded")


def share_history_restore(scene):
    laptop = scene.computer("laptop")
    path = laptop.folder / "docs/plan.txt"
    for text in (b"one", b"two!", b"three"):
        laptop.write({"docs/plan.txt": text, "docs/other.txt": b"other"})
        laptop.sync()
    laptop.says("in sync", "why", "plan.txt", cwd=path.parent)
    laptop.says("uploaded: docs/plan.txt", "why", path)
    laptop.says("not in a synced folder", "why", laptop.home / "elsewhere", code=4)

    url = laptop.run("share", path, "--expires", "1.5 days").splitlines()[0]
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=SECONDS) as page:
        check_equal(page.status, 200, "the status of the link's page")
    laptop.run("share", path.parent, "--access", "upload", "--expires", "never", "--code", "open sesame")
    links = {(link["path"], link["access"], link["has_code"], "expires" in link) for link in scene.disk.pages("links", "links")}
    check_equal(links, {("docs/plan.txt", "download", False, True), ("docs/", "upload", True, False)}, "the links")
    laptop.run("share", path, "--expires", "soon", code=2)
    laptop.write({"unsent": b"x"})
    laptop.says("not on the server", "share", laptop.folder / "unsent", code=4)

    check(re.search(r"\n3 .* 5 B  current\n2 .* 4 B\n1 .* 3 B\n", laptop.run("history", path)), "the history")
    laptop.says("version 2", "restore", path)
    laptop.start().wait_file("docs/plan.txt", b"two!")
    laptop.run("restore", path, "--version", "1")
    laptop.wait_file("docs/plan.txt", b"one")
    laptop.says("no version", "restore", path, "--version", "9", code=4)
    laptop.run("restore", laptop.folder / "never", code=4)

    path.unlink()
    laptop.sync()
    laptop.says("docs/plan.txt", "history", path.parent)
    laptop.run("restore", path, "--version", "3")
    laptop.wait_file("docs/plan.txt", b"three")
    laptop.write({"docs/deep/last.txt": b"last"})
    laptop.sync()
    want = laptop.tree()
    for part in ("docs/other.txt", "docs/deep/last.txt", "docs/deep", "docs"):  # as a slow file manager does
        subprocess.run(["rm", "-rf", laptop.folder / part], check=True)
        laptop.sync()
    laptop.run("restore", path.parent)
    laptop.sync()
    check_same_tree(laptop.tree(), want, "after a folder is restored")


def daemon_and_service(scene):
    laptop = scene.computer("laptop")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(f"\0gabion-sync-test-{os.getpid()}")
        manager.settimeout(SECONDS)
        laptop.start(environment={"NOTIFY_SOCKET": f"@gabion-sync-test-{os.getpid()}"})
        check_equal(manager.recv(1000), b"READY=1\n", "the first notification")
        laptop.says("running already", "run", code=6)
        laptop.wait_state("idle")
        for garbage in (b"", b"{", b'{"command": 99}', b"x" * 100_000):
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect(str(laptop.state / "socket"))
                connection.send(garbage)
        check(laptop.status()["running"], "the daemon after malformed requests")
        laptop.stop()
        while manager.recv(1000) != b"STOPPING=1\n":
            pass
    check_equal(laptop.log_path.read_text(), f"{laptop.folder}: Up to date.\n", "the output without a terminal")
    laptop.start().kill()
    check_equal(laptop.status()["state"], "off", "the state after a kill")
    commands = [laptop.spawn(name, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                for name in ("status", "pause", "conflicts", "resume") * 2]
    laptop.start()
    check_equal([command.wait(SECONDS) for command in commands], [0] * 8, "commands while the daemon starts")
    laptop.stop()

    laptop.run("resume")
    laptop.run("config", "upload-limit", "300kB")
    laptop.write({"large": os.urandom(20 << 20)})
    terminal = Terminal(laptop, "run", "--once")
    terminal.expect(rb"\r\d+%, 1 item, [\d.]+ MiB left; up [\d.]+ KiB/s; about \w+\x1b\[K")
    terminal.process.send_signal(signal.SIGINT)
    terminal.expect(b"interrupted")
    check_equal(terminal.process.wait(SECONDS), 1, "the exit status of an interrupted sync")

    check({"Type=notify", "ExecStart=/usr/bin/gabion-sync run"} <= set(UNIT.read_text().splitlines()), "the unit's command")


CASES = [login_and_logout, add_and_remove, settings_and_directories, pause_and_resume, share_history_restore, daemon_and_service]


if __name__ == "__main__":
    need("setpriv")
    run_cases(CASES)
