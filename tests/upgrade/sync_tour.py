"""Uses gabion-sync, and observes its commands, settings, variables and JSON as interface.py does for gabion."""

import json
import re
import shutil

import interface
from disk_api import DiskApi
from private_ca import issue_certificate
from record_level_1 import PASSWORD, set_password
from server import Server
from sync_client import Computer
from tenancy import Admin, client

NAME = "gabion-sync"


def withhold(laptop, disk):
    """A file waits for its user, because somebody else has removed the rule that ignored it."""
    disk.put(".gabionignore", b"secret\n")
    laptop.sync()
    laptop.write({"secret": b"secret"})
    laptop.sync()
    disk.delete(".gabionignore")
    laptop.sync(code=(0, 1))


def observe(home, server, root):
    """`root` has the credentials of the tenant "acme"."""
    laptop = Computer(home)
    laptop.environment |= {"XDG_CONFIG_HOME": str(home / "config"), "XDG_STATE_HOME": str(home / "state")}
    seen = set(interface.commands(laptop.program, (NAME,)))
    seen.update(f"setting {NAME} {name}" for name in re.findall(r"^\S+", laptop.run("config"), flags=re.M))

    def document(command, *arguments, **options):
        seen.update(interface.fields(f"{NAME} {command}", json.loads(laptop.run(command, *arguments, "--json", **options))))

    Admin(server).run("user", "create", "--tenant", "acme", "ann")
    set_password(client(server, root), "ann")
    document("login", server.endpoint, "--user", "acme/ann", stdin=PASSWORD)
    document("disks")
    issue_certificate(home, "IP:127.0.0.1")
    with Server(home / "tls", 1, ["--tls-certificate", str(home / "chain.pem"), "--tls-key", str(home / "key.pem")]) as private:
        document("trust", f"https://127.0.0.1:{private.port}")
    laptop.add(f"{server.endpoint}/synced", root, "--create", "--exclude", "excluded")  # with the AWS_ variables
    disk = DiskApi.of(server, root).disk("synced")
    disk.fill({"conflict": b"there", "deleted": b"deleted"})
    disk.delete("deleted")
    disk.put("folder/file", b"file")
    laptop.write({"conflict": b"here"})
    (laptop.folder / "unsyncable").symlink_to("conflict")
    laptop.sync()
    for command in (("status",), ("conflicts",), ("history", laptop.folder), ("history", laptop.folder / "conflict")):
        document(*command)
    document("subfolders", laptop.folder)
    document("add", home / "Other", f"{server.endpoint}/home-ann", "--dry-run")
    withhold(laptop, disk)
    document("status")
    shutil.rmtree(laptop.folder)
    laptop.start().wait_state("stopped")
    document("status")
    laptop.stop()
    places = {"XDG_CONFIG_HOME": "config/gabion-sync/settings.toml", "XDG_STATE_HOME": "state/gabion-sync"}
    return seen | {f"variable {NAME} {name}" for name, path in places.items() if (home / path).exists()}
