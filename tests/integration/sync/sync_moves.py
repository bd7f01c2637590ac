"""Moves between two synced folders of one computer, which become moves on the server. Arguments choose cases."""

import json
import os

from disk_tenant import succeeds
from meddler import Meddler
from outcome import check, check_equal, wait_until
from relay import Relay
from sync_choices import added
from sync_client import SECONDS, check_same_tree, read_tree, run_cases
from sync_mount import Mounted, need_mounts
from sync_people import files, shell

KEY_HEADER = "x-amz-server-side-encryption-aws-kms-key-id"
PHOTO_BYTES = 400_000


class Desk:
    """A user's computer. Its usual folder syncs the disk `home`, and ~/Team syncs the disk `team`."""

    def __init__(self, scene, *flags, endpoint=None, role="manager"):
        self.relay, self.user = Relay(scene.server.port), scene.disk.name
        api, self.laptop = scene.tenant.user(self.user), Mounted(scene.directory / "laptop")
        scene.computers.append(self.laptop)
        disks = scene.disk, scene.tenant.api.create(scene.disk.name + "-team")
        for disk in disks:
            disk.share(role, user=self.user)
        self.home, self.team = (api.disk(disk.name) for disk in disks)
        endpoint = endpoint or self.relay.endpoint
        self.laptop.add(f"{endpoint}/{self.home.name}", api.s3.credentials, *flags)
        self.laptop.add(f"{endpoint}/{self.team.name}", api.s3.credentials, folder="Team")

    def do(self, script, code=0):
        self.laptop.sync()
        self.relay.reset()
        shell(self.laptop, script)
        return self.laptop.sync(code=code)

    def check_files(self, home, team):
        for disk, folder, wanted in (self.home, self.laptop.folder, home), (self.team, self.laptop.home / "Team", team):
            check_same_tree(files(disk.contents()), wanted, f"the disk {disk.name}")
            check_same_tree(read_tree(folder), disk.contents(), f"the folder {folder.name}")


def fill_album(disk, top="album"):
    """Returns the files. The list has three versions."""
    album = {f"{top}/day/{number}.jpg": os.urandom(PHOTO_BYTES) for number in range(4)}
    for path, data in album.items():
        disk.put(path, data)
    for text in b"1", b"12", b"123":
        disk.put(f"{top}/list", text)
    return album | {f"{top}/list": b"123"}


def check_moved(relay, disk, path="album/list", versions=3):
    check_equal(len(disk.history(path)), versions, f"the versions of {path} in {disk.name}")
    check(relay.sent < PHOTO_BYTES, f"the move sent {relay.sent} bytes")


def check_there_and_back(desk):
    album = fill_album(desk.home)
    desk.do("mv album ~/Team")
    check_moved(desk.relay, desk.team)
    desk.check_files({}, album)
    check_equal(desk.home.contents(), {}, "what is left of the folders")
    desk.do("mv ~/Team/album .")
    check_moved(desk.relay, desk.home)
    desk.check_files(album, {})


def while_stopped(scene):
    check_there_and_back(Desk(scene))


def while_running(scene):
    desk = Desk(scene)
    desk.laptop.start()
    check_there_and_back(desk)


def on_demand(scene):
    desk = Desk(scene, "--on-demand")
    desk.laptop.mount()
    check_there_and_back(desk)


def by_an_editor(scene):
    """An editor may not erase history, so the originals go to the trash."""
    check_there_and_back(Desk(scene, role="editor"))


def while_offline(scene):
    with Meddler(scene.server.port) as proxy:
        desk = Desk(scene, endpoint=proxy.url)
        album = fill_album(desk.home)
        desk.laptop.start().sync()
        proxy.rule = lambda exchange: exchange.hang_up()
        shell(desk.laptop, "mv album ~/Team")
        desk.laptop.sync(code=9)
        proxy.rule = lambda exchange: exchange.forward()
        wait_until(lambda: not desk.home.children(), SECONDS, "the move is made without a command", step=0.2)
        desk.laptop.sync()
        desk.check_files({}, album)
        check_equal(len(desk.team.history("album/list")), 3, "the versions")


def renamed_and_edited(scene):
    desk = Desk(scene)
    album = fill_album(desk.home)
    desk.do("mv album/day/0.jpg ~/Team/cover.jpg; mv album/list ~/Team/index; printf 4 >> ~/Team/index")
    check_moved(desk.relay, desk.team, "index", versions=4)
    moved = {"cover.jpg": album.pop("album/day/0.jpg"), "index": album.pop("album/list") + b"4"}
    desk.check_files(album, moved)


def edited_by_a_colleague(scene):
    desk = Desk(scene)
    album = fill_album(desk.home)
    desk.laptop.sync()
    shell(desk.laptop, "mv album ~/Team")
    for path in "album/list", "album/added":
        scene.disk.put(path, b"theirs")
    desk.laptop.sync()
    desk.check_files({"album/added": b"theirs"}, album | {"album/list": b"theirs"})


def copy_is_no_move(scene):
    desk = Desk(scene)
    album = fill_album(desk.home)
    desk.do("cp -a album ~/Team")
    desk.check_files(album, album)
    check_equal([len(disk.history("album/list")) for disk in (desk.home, desk.team)], [3, 1], "the versions")


def subfolders_of_one_disk(scene):
    disk, relay, laptop = scene.disk, Relay(scene.server.port), scene.bare_computer("laptop")
    album = fill_album(disk, "a/album")
    node = disk.entry("a/album/list")["id"]
    for name in "ab":
        laptop.add(f"{relay.endpoint}/{disk.name}/{name}", scene.tenant.root, "--create", folder=name)
    laptop.sync()
    for old, new in "ab", "ba":
        (laptop.home / old / "album").rename(laptop.home / new / "album")
        laptop.sync()
        check_same_tree(files(disk.contents()), {new + path[1:]: data for path, data in album.items()}, "the disk")
        check_equal(disk.entry(f"{new}/album/list")["id"], node, "the node")
        check_moved(relay, disk, f"{new}/album/list")


def near_a_quota(scene):
    desk = Desk(scene)
    album = fill_album(desk.home)
    scene.tenant.admin("quota", "set", "--user", desk.user, "--bytes", str(5 * PHOTO_BYTES))
    desk.do("mv album ~/Team")
    desk.check_files({}, album)


def destination_is_full(scene):
    desk = Desk(scene)
    album = fill_album(desk.home)
    scene.tenant.admin("quota", "set", "--bucket", desk.team.name, "--bytes", str(PHOTO_BYTES // 2))
    check("quota" in desk.do("mv album ~/Team", code=1), "the quota is not named")
    desk.laptop.sync(code=1)
    check_same_tree(files(desk.home.contents() | desk.team.contents()), album, "the files of both disks")
    source = desk.laptop.status()["folders"][0]
    check_equal((source["failures"]["count"], source["waiting"]["count"]), (0, 4), "the originals that fail, and that wait")
    scene.tenant.admin("quota", "set", "--bucket", desk.team.name, "--bytes", "1GB")
    desk.laptop.sync()
    desk.check_files({}, album)


def many_files_need_no_approval(scene):
    desk, many = Desk(scene), {f"many/{number % 3}/{number}": b"%d" % number for number in range(120)}
    scene.disk.fill(many)
    colleague = added(scene, name="colleague")
    desk.do("mv many ~/Team")
    colleague.sync()
    check_equal(colleague.tree(), {}, "the colleague's folder")
    desk.check_files({}, many)


def check_keys_follow(scene, desk):
    scene.tenant.admin("kms", "create", desk.user)
    headers = {"x-amz-server-side-encryption": "aws:kms", KEY_HEADER: desk.user}
    for path in "hr/pay", "old":
        succeeds(scene.disk.s3.put(desk.home.name, path, path.encode(), headers))
    desk.home.put("hr/plain", b"public file")
    desk.do("mv hr ~/Team; mv old ~/Team/new")
    wanted = {"hr/pay": b"hr/pay", "new": b"old", "hr/plain": b"public file"}
    desk.check_files({}, wanted)
    keyed = [path for path in wanted if KEY_HEADER in scene.disk.s3.head(desk.team.name, path).headers]
    check_equal(keyed, ["hr/pay", "new"], "the files with the key")


def named_key(scene):
    check_keys_follow(scene, Desk(scene))


def server_refuses(scene):
    """The files are uploaded instead."""
    def refuse(exchange):
        if exchange.target.endswith("/moves"):
            error = {"error": {"code": "InvalidArgument", "message": "Not an id."}}
            exchange.respond(400, {"Content-Type": "application/json"}, json.dumps(error).encode())
        else:
            exchange.forward()

    with Meddler(scene.server.port) as proxy:
        proxy.rule = refuse
        check_keys_follow(scene, Desk(scene, endpoint=proxy.url))
        check(any(line.endswith("/moves") for line in proxy.requests), "no move was tried")


if __name__ == "__main__":
    need_mounts()
    run_cases([while_stopped, while_running, on_demand, by_an_editor, while_offline, renamed_and_edited, edited_by_a_colleague,
               copy_is_no_move, subfolders_of_one_disk, near_a_quota, destination_is_full, many_files_need_no_approval, named_key,
               server_refuses])
