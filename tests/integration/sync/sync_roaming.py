"""The sync client on a network that breaks, changes or is slow, and with a server whose address changes. Arguments choose cases."""

import os
from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi
from outcome import check, check_equal, wait_until
from poor_link import UP, PoorLink
from relay import Relay
from server import ROOT, Server
from shifted import DAY, SharedShift, shifted_environment
from sync_client import SECONDS, check_same_tree, run_cases
from sync_mount import MIB, mounted, need_mounts
from sync_transfers import unfinished_uploads


def link_keeps_breaking(scene):
    link = PoorLink(scene.server.port)
    laptop, video = scene.computer("laptop", link.endpoint), os.urandom(14 * MIB)
    for what, data, link.breaks_every in (("a file", video, 5 * MIB), ("a delta", video + os.urandom(14 * MIB), 5 * MIB),
                                          ("a file of two parts", os.urandom(66 * MIB), 20 * MIB)):
        link.bytes[UP] = 0
        laptop.write({"dir/video": data})
        laptop.sync()
        check(link.bytes[UP] < 2 * len(data), f"{link.bytes[UP]} bytes were sent for {what} of {len(data)}")
        check(scene.disk.contents() == {"dir/": None, "dir/video": data}, f"{what} on the server")
        check_equal(scene.disk.entry("dir/video")["mtime_ns"], (laptop.folder / "dir/video").stat().st_mtime_ns, "its time")
    check_equal((len(scene.disk.history("dir/video")), unfinished_uploads(scene.disk)), (3, 0), "versions and unfinished uploads")


def killed_within_a_part(scene):
    relay = Relay(scene.server.port)
    laptop = scene.computer("laptop", relay.endpoint)
    for name, changes in (("moved", False), ("changed", True)):
        data = os.urandom(12 * MIB)
        laptop.write({"video": data})
        relay.reset(stall_after=10 * MIB)
        laptop.start()
        wait_until(relay.is_stalled, SECONDS, "most of the file has passed")
        laptop.kill()
        (laptop.folder / "video").rename(laptop.folder / name)
        if changes:
            laptop.write({name: (data := b"!" + data)})
        relay.reset()
        laptop.sync()
        check(changes or relay.sent < 5 * MIB, f"{relay.sent} bytes were sent after the restart")
        check(scene.disk.read(name) == data and unfinished_uploads(scene.disk) == 0, f"the {name} file on the server")


def file_just_fits_the_quota(scene):
    scene.tenant.admin("quota", "set", "--bucket", scene.disk.name, "--bytes", str(13 * MIB))
    laptop = scene.computer("laptop")
    laptop.write({"video": os.urandom(12 * MIB)})
    laptop.sync()
    laptop.write({"too much": os.urandom(12 * MIB)})
    check("quota" in laptop.sync(code=1), "the quota is not named")
    check_equal((list(scene.disk.walk()), unfinished_uploads(scene.disk)), (["video"], 0), "the files and unfinished uploads")


def few_bytes_and_requests(scene):
    relay, files = Relay(scene.server.port), {f"top/{number}": os.urandom(number * 50) for number in range(300)}
    desktop = scene.computer("desktop", relay.endpoint)
    desktop.write(files)
    desktop.sync()
    check(relay.sent < 1.1 * sum(map(len, files.values())), f"{relay.sent} bytes were sent")
    laptop = mounted(scene, url=f"{relay.endpoint}/{scene.disk.name}/top")
    relay.reset()
    laptop.run("pin", laptop.folder)
    laptop.sync()
    laptop.stop()
    check_same_tree({f"top/{name}": data for name, data in laptop.mount().tree().items()}, files, "the pinned files")
    check(len(relay.requests) < 30, f"pinning and reading took {len(relay.requests)} requests")


def copy_is_not_downloaded(scene):
    relay, files = Relay(scene.server.port), {"a/large": os.urandom(3 * MIB), "a/small": os.urandom(400_000)}
    laptop = scene.computer("laptop", relay.endpoint)
    laptop.write(files)
    laptop.sync()
    scene.disk.do("copy", node=scene.disk.entry("a/")["id"], path="b")
    relay.reset()
    laptop.sync()
    check(relay.received < 100_000, f"{relay.received} bytes were received")
    check_same_tree(laptop.tree(), scene.disk.contents(), "the folder")


def network_changes(scene):
    files, link = {str(number): os.urandom(50_000) for number in range(12)}, PoorLink(scene.server.port)
    scene.disk.fill(files)
    laptop, clock = mounted(scene, url=f"{link.endpoint}/{scene.disk.name}"), SharedShift(scene.directory / "clock")
    laptop.stop()
    laptop.mount(environment=clock.environment).sync()
    laptop.run("pause")  # only reads use the link
    with ThreadPoolExecutor(5) as pool:
        list(pool.map(laptop.read, "01234"))
        link.change_network()
        check([laptop.read(name) for name in "56789"] == [files[name] for name in "56789"], "the files in another network")
        # After a suspend, the network takes longer to come up than a read otherwise waits.
        link.change_network()
        link.is_down = True
        clock.set(600)
        reading = pool.submit(laptop.read, "10")
        wait_until(lambda: link.refused > 15 or reading.done(), SECONDS, "the read has been tried for a while")
        link.is_down = False
        check(reading.result() == files["10"], "the file after a suspend")


def new_address(scene):
    disk, old, key = scene.disk, PoorLink(scene.server.port), scene.tenant.root
    disk.fill(dict.fromkeys(("plain", "mounted", "theirs", "deleted", "Drafts/x"), b"old"))
    plain, mount = scene.computer("plain", old.endpoint), mounted(scene, url=f"{old.endpoint}/{disk.name}")
    plain.sync()
    old.is_down = True
    plain.write({"plain": b"new"})
    mount.write({"mounted": b"new"})
    disk.put("theirs", b"new")
    disk.delete("deleted")
    disk.move("Drafts/", "Final/")
    plain.folder = plain.folder.rename(plain.home / "Moved")
    with Server(scene.directory / "other", drives=1) as other:
        DiskApi.of(other).create(disk.name)
        for computer in (plain, mount):
            check("another disk" in computer.add(f"{other.endpoint}/{disk.name}", ROOT, code=2), "another server is not named")
    for computer in (plain, mount):
        check("keeps its state" in computer.add(scene.url, key), "the new address is not confirmed")
        computer.sync()
    plain.sync()
    wanted = dict.fromkeys(("plain", "mounted", "theirs"), b"new") | {"Final/": None, "Final/x": b"old"}
    for tree in (disk.contents(), plain.tree(), mount.tree()):
        check_same_tree(tree, wanted, "after the change of address")


def clock_ahead_keeps_the_trash(scene):
    scene.disk.fill({"a": b"recent"})
    link = PoorLink(scene.server.port)
    laptop = scene.computer("laptop", link.endpoint)
    laptop.sync()
    scene.disk.delete("a")
    laptop.sync()
    laptop.write({".gabion/trash/2020-01-01/a": b"expired"})
    for link.is_down in (True, False):
        laptop.run("run", "--once", environment=shifted_environment(400 * DAY), code=9 if link.is_down else 0)
    check_equal(laptop.trash(), [b"recent"], "the local trash")


CASES = [link_keeps_breaking, killed_within_a_part, file_just_fits_the_quota, few_bytes_and_requests, copy_is_not_downloaded,
         network_changes, new_address, clock_ahead_keeps_the_trash]


if __name__ == "__main__":
    need_mounts()
    run_cases(CASES)
