"""The gabion-sync of the previous release keeps working with this server: while the server is upgraded under it, after `upgrade
finish`, and beside a computer with the current client. The current client also works with the server of that release."""

import json
import shutil
import urllib.parse

from disk_api import DiskApi
from disk_tenant import Tenant, succeeds
from operator_cli import admin, admin_json
from outcome import check, check_equal, need, run_test, say, wait_until
from payload import stream
from relay import Relay
from released import released_program
from server import Server, binary
from swift_api import send
from sync_client import SECONDS, Computer, check_same_tree, read_tree

PASSWORD = "Correct-horse-7"
MIB = 1 << 20


class Office:
    """Ann's laptop has the released client, which runs as a daemon. The desktop has the current one."""

    def __init__(self, directory, server, program):
        self.directory, self.program, self.server = directory, program, server
        self.tenant, self.relay = Tenant(server, "acme"), Relay(server.port)
        self.disk = DiskApi(self.tenant.api.s3).create("team")  # the released server need not meet the current description
        self.laptop = self.member("ann", "editor", self.disk)
        self.desktop = Computer(directory / "desktop")

    def member(self, user, role, disk):
        """A computer with the released client."""
        self.tenant.user(user)
        self.tenant.set_password(user, PASSWORD)
        disk.share(role, user=user)
        computer = Computer(self.directory / user, self.program)
        computer.run("login", self.relay.endpoint, "--user", f"acme/{user}", stdin=PASSWORD)
        computer.run("add", computer.folder, f"{self.relay.endpoint}/{disk.name}")
        return computer

    def exchange(self, name):
        """One file in each direction, which the daemon notices by itself."""
        self.laptop.write({f"{name}/up": b"up"})
        wait_until(lambda: f"{name}/up" in self.disk.walk(), SECONDS, f"the upload {name}", step=0.2)
        self.disk.put(f"{name}/down", b"down")
        self.laptop.wait_file(f"{name}/down", b"down")

    def check_agreement(self, when):
        self.desktop.sync()
        self.laptop.sync()
        self.desktop.sync()
        contents = self.disk.contents()
        for computer in (self.laptop, self.desktop):
            check_same_tree(computer.tree(), contents, f"{when}: {computer.home.name} and the disk")
        return contents


def server_upgrade(o):
    """The cursor stays valid. Otherwise the client would merge, and the deleted file would come back."""
    o.laptop.start()
    o.exchange("released")
    o.desktop.add(f"{o.server.endpoint}/team", o.tenant.root)
    o.desktop.write({"released/current client": b"current"})
    check("released/current client" in o.check_agreement("before the upgrade"), "the current client has not uploaded its file")
    o.server.stop()
    o.disk.s3.close()
    (o.laptop.folder / "released/up").unlink()
    o.server.command = [binary()]
    o.server.start()
    o.exchange("upgraded")
    wait_until(lambda: admin_json(o.server, "upgrade", "status")["canFinish"], SECONDS, "the upgrade can finish", step=0.2)
    admin(o.server, "upgrade", "finish", "--yes")
    o.exchange("finished")
    check("released/up" not in o.check_agreement("after the upgrade"), "a file that was deleted during the upgrade is back")


def transfers(o):
    """In batches, whole, in parts, by digest and as a delta."""
    large = stream(1, 65 * MIB)
    files = {f"small/{number}": b"%d" % number for number in range(50)} | {"a+b %41 网盘": stream(2, 2 * MIB), "large": large}
    o.laptop.write(files)
    o.desktop.write({f"from desktop/{name}": data for name, data in files.items() if name != "large"})
    succeeds(o.disk.s3.put("team", "from S3", stream(3, 100_000)))
    check_same_tree({name: data for name, data in o.check_agreement("uploads").items() if name in files}, files, "the uploads")
    o.relay.reset()
    o.laptop.write({"copy": files["a+b %41 网盘"]})
    o.laptop.sync()
    check(o.relay.sent < MIB, f"a copy sent {o.relay.sent} bytes")
    o.laptop.write({"large": large[:MIB] + b"edit" + large[MIB + 4 :]})
    o.laptop.sync()
    check(o.relay.sent < 8 * MIB, f"an edit sent {o.relay.sent} bytes")
    check_equal(o.disk.read("large")[MIB : MIB + 4], b"edit", "the edit on the disk")
    (o.laptop.folder / "large").unlink()
    check("large" not in o.check_agreement("a deletion"), "the deleted file is back")


def tree_changes(o):
    node = o.disk.entry("small/")["id"]
    (o.laptop.folder / "small").rename(o.laptop.folder / "moved")
    shutil.rmtree(o.desktop.folder / "from desktop")
    o.laptop.run("pause")
    for computer in (o.laptop, o.desktop):
        computer.write({"copy": computer.home.name.encode()})
    o.desktop.sync()
    o.laptop.run("resume")
    contents = o.check_agreement("moves, deletions and a conflict")
    check_equal((o.disk.entry("moved/")["id"], "from desktop/" in contents), (node, False), "the moved and the deleted folder")
    check_equal(sorted(data for name, data in contents.items() if name.startswith("copy")), [b"ann", b"desktop"], "the conflict")
    o.laptop.write({"from desktop/again": b"again"})
    check_equal(o.check_agreement("a folder that is made again")["from desktop/again"], b"again", "its file")


def commands(o):
    path = o.laptop.folder / "plan.txt"
    for text in (b"one", b"two"):
        o.laptop.write({"plan.txt": text})
        o.laptop.sync()
    check_equal(len(json.loads(o.laptop.run("history", path, "--json"))["versions"]), 2, "the versions")
    o.laptop.run("restore", path)
    o.laptop.wait_file("plan.txt", b"one")
    path.unlink()
    o.laptop.sync()
    o.laptop.says("plan.txt", "history", path.parent)
    o.laptop.run("restore", path)
    o.laptop.wait_file("plan.txt", b"one")
    url = o.laptop.run("share", path).splitlines()[0]
    check_equal(send(o.server, "GET", f"{urllib.parse.urlsplit(url).path}/content").body, b"one", "the shared file")
    o.laptop.says("home-ann", "disks")
    o.laptop.add(f"{o.relay.endpoint}/created", o.tenant.root, "--create", folder="Created")
    o.laptop.sync()


def new_members(o):
    """On a disk that this server has created, with logins that it has granted."""
    disk = o.tenant.api.create("newer")
    disk.fill({"small": b"small", "large": stream(4, 100_000)})
    editor, reader = o.member("ed", "editor", disk), o.member("rita", "reader", disk)
    editor.write({"edited": b"edited"})
    editor.sync()
    editor.says("/_s/", "share", editor.folder / "edited")
    reader.sync()
    check_same_tree(read_tree(reader.folder), {"small": b"small", "large": stream(4, 100_000), "edited": b"edited"}, "a reader")
    disk.must("DELETE", "members", user="rita")
    wait_until(lambda: "Up to date" not in reader.sync(code=(0, 3, 9)), SECONDS, "a former member is refused", step=0.5)
    check_equal(len(reader.tree()), 3, "the files of a former member")
    editor.run("logout")
    check_equal(json.loads(o.tenant.admin("--json", "disk", "device", "ls", "ed"))["items"], [], "the devices after logout")


def body(directory):
    with Server(directory / "server", drives=1, command=[released_program("gabion")]) as server:
        office = Office(directory, server, released_program("gabion-sync"))
        for case in (server_upgrade, transfers, tree_changes, commands, new_members):
            say(case.__name__)
            case(office)
        office.laptop.stop()


if __name__ == "__main__":
    need("setpriv")
    run_test(body)
