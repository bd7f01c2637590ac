"""Files on demand when the client is killed, something is put back, lost or full, the server falters or rights change.
Arguments choose cases."""

import contextlib
import itertools
import os
import shutil
import signal
import subprocess
import threading
import time

from disk_tenant import allow, succeeds
from meddler import Meddler
from outcome import check, check_equal, wait_until
from relay import Relay
from shifted import DAY, shifted_environment
from sync_client import SECONDS, check_same_tree, read_tree, run_cases
from sync_mount import MIB, Mounted, check_fails, mounted, need_mounts, unmount, with_small_drive

LARGE = os.urandom(12 * MIB)


def copy(source, target):
    subprocess.run(["cp", "-a", source, target], check=True)


def killed_while_writing(scene):
    scene.disk.fill({"log": b"start\n"})
    laptop, numbers, done = mounted(scene, "--cache", "1MB"), itertools.count(), []

    def write_until_it_fails():
        with contextlib.suppress(OSError):
            for number in numbers:
                laptop.write({"draft": LARGE[number:number + 30_000]})
                (laptop.folder / "draft").rename(laptop.folder / str(number))
                with open(laptop.folder / "log", "ab") as log:
                    log.write(b"%d\n" % number)
                done.append(number)
                time.sleep(0.01)

    for count in (3, 60, 70, 150, 170):
        writer = threading.Thread(target=write_until_it_fails, daemon=True)
        writer.start()
        wait_until(lambda: len(done) >= count, SECONDS, f"{count} files are written", 0.001)
        laptop.kill()
        writer.join()
        laptop.mount()
    laptop.sync()
    found = scene.disk.contents()
    check_same_tree(laptop.tree(), found, "the folder and the disk")
    check_equal([number for number in done if found.get(str(number)) != LARGE[number:number + 30_000]], [], "the lost files")
    check({b"start", *(b"%d" % number for number in done)} <= set(found["log"].split()), "lines of the log are lost")
    unmount(laptop.folder)
    laptop.wait_file("log", found["log"])


def state_lost_or_put_back(scene):
    scene.disk.fill({"a": b"a"})
    laptop = mounted(scene)
    laptop.stop()
    catalog, old = laptop.volume() / "tree.db", scene.directory / "old.db"
    copy(catalog, old)
    clone = Mounted(scene.directory / "clone")
    copy(f"{laptop.home}/.", clone.home)
    for step, accident in enumerate((lambda: copy(old, catalog), catalog.unlink, lambda: catalog.write_bytes(b"damage" * 999))):
        laptop.mount().write({f"sent{step}": b"sent"})
        laptop.sync()
        laptop.run("pause")
        laptop.write({"a": b"unsent"})
        laptop.stop()
        before = scene.disk.contents()
        accident()
        laptop.run("resume")
        check(".gabion/Recovered" in laptop.mount().sync(code=1), "recovered files are not reported")
        check_equal(list(read_tree(laptop.folder / ".gabion/Recovered").values()), [b"unsent"], "the recovered files")
        shutil.rmtree(laptop.folder / ".gabion/Recovered")
        laptop.sync()
        check_equal((scene.disk.contents(), laptop.tree()), (before, before), f"both sides after accident {step}")
        laptop.stop()
    settings = clone.config / "settings.toml"
    settings.write_text(settings.read_text().replace(str(laptop.folder), str(clone.folder)))
    clone.mount().sync()
    check_equal((scene.disk.contents(), clone.tree()), (before, before), "both sides after an old copy of all state has run")
    clone.stop()


def server_put_back(scene):
    disk, server, backup = scene.disk, scene.server, scene.server.directory / "backup"
    disk.fill({"edited": b"old", "same": b"same"})
    server.stop()
    copy(server.drives[0], backup)
    server.start()
    disk.s3.close()
    disk.put("edited", b"new")
    disk.put("unread", b"unread")
    succeeds(disk.s3.put(disk.name, "cached", b"cached"))
    laptop = mounted(scene)
    laptop.read("cached")
    laptop.stop()
    server.stop()
    shutil.rmtree(server.drives[0])
    backup.rename(server.drives[0])
    server.start()
    disk.s3.close()
    check(".gabion/Lost" in laptop.mount().sync(code=1), "lost files are not reported")
    lost = sorted(name.split()[0] for name in os.listdir(laptop.folder / ".gabion/Lost"))
    check_equal(lost, ["edited", "unread"], "the lost files")
    shutil.rmtree(laptop.folder / ".gabion/Lost")
    laptop.sync()
    wanted = {"edited": b"old", "same": b"same", "cached": b"cached"}
    check_equal((disk.contents(), laptop.tree()), (wanted, wanted), "both sides")


def full_drive(scene):
    if not (laptop := with_small_drive(scene, 118)):
        return
    succeeds(scene.disk.s3.put(scene.disk.name, "film", LARGE))
    laptop.add(scene.url, scene.tenant.root, "--on-demand")
    laptop.mount().sync()
    wait_until(lambda: list(laptop.state.rglob("ballast")), SECONDS, "the ballast")
    laptop.read("film")
    check_fails(lambda: laptop.write({"huge.part": LARGE * 5}), "ENOSPC", "writing more than fits")
    check_equal(laptop.usage()["cached_bytes"], 0, "the cache of a full drive")
    laptop.run("pause")
    check_fails(lambda: (laptop.state / "other").write_bytes(LARGE * 8), "ENOSPC", "another program fills the drive")
    wait_until(lambda: not list(laptop.state.rglob("ballast")), SECONDS, "the release of the ballast")
    check_fails(lambda: (laptop.state / "more").write_bytes(LARGE), "ENOSPC", "that program takes the released space too")
    check(laptop.read("film") == LARGE, "a read on a full drive")
    (laptop.folder / "huge.part").unlink()
    laptop.run("resume")
    laptop.run("pin", "Gabion/film")
    check("the drive is full" in laptop.sync(code=1), "a pin that does not fit is not reported")
    (laptop.state / "other").unlink()
    (laptop.state / "more").unlink()
    laptop.sync()
    laptop.stop()


def silent_server(scene):
    scene.disk.fill({"a": b"a", "b": b"b", "cached": b"cached"})
    relay = Relay(scene.server.port)
    laptop = mounted(scene, url=f"{relay.endpoint}/{scene.disk.name}")
    laptop.read("cached")
    relay.reset(stall_after=1)
    with subprocess.Popen(["cat", laptop.folder / "a"]) as reader:
        wait_until(relay.is_stalled, SECONDS, "the read has begun")
        check_equal((laptop.read("cached"), reader.poll()), (b"cached", None), "a cached read beside a waiting one")
        reader.terminate()
        check_equal(reader.wait(5), -signal.SIGTERM, "the end of an interrupted reader")
    began = time.monotonic()
    check_fails(lambda: laptop.read("b"), "EIO", "a read without a response")
    check(time.monotonic() - began < 15, "the read waited for longer than its timeout")


def faltering_server(scene):
    succeeds(scene.disk.s3.put(scene.disk.name, "film", LARGE))
    meddler, faulted = Meddler(scene.server.port), {}
    laptop = mounted(scene, url=f"{meddler.url}/{scene.disk.name}")

    def falter(exchange):
        end = exchange.headers.get("range", "").partition("-")[2]
        faulted[end] = faulted.get(end, 0) + 1
        if end and faulted[end] == 1:
            return exchange.respond(503, {}, b"")
        return exchange.respond(*exchange.fetch(), cut_at=70_000 if end and faulted[end] == 2 else None)
    meddler.rule = lambda exchange: exchange.respond(200, {}, b"x" * 131_072)
    check_fails(lambda: laptop.read("film"), "EIO", "a read that a sign-in page answers")
    meddler.rule = falter
    check(laptop.read("film") == LARGE, "a read whose every request is refused once and then cut short")


def rights_change(scene):
    disk = scene.disk
    disk.fill({"top/a": b"a", "top/b": b"b", "top/denied": b"denied", "outside": b"outside"})
    api = scene.tenant.user("member", allow("s3:GetObject*", f"{disk.name}/top/denied", Effect="Deny"))
    disk.share("reader", user="member", path="top")
    (share,) = [each["name"] for each in api.disks() if each.get("shared")]
    laptop = mounted(scene, url=f"{scene.server.endpoint}/{share}", key=api.s3.credentials)
    check_equal((sorted(os.listdir(laptop.folder)), laptop.read("a")), ([".gabion", "a", "b", "denied"], b"a"), "the share")
    check_fails(lambda: laptop.read("denied"), "EACCES", "reading under a Deny")
    for change in (lambda: laptop.write({"a": b"edit"}), lambda: laptop.write({"new": b"new"}), (laptop.folder / "a").unlink,
                   lambda: (laptop.folder / "a").rename(laptop.folder / "c"), (laptop.folder / "dir").mkdir):
        check_fails(change, "EROFS", "a reader's change")
    disk.share("editor", user="member", path="top")
    laptop.sync()
    laptop.run("pause")
    laptop.write({"a": b"a former editor's edit"})
    disk.share("reader", user="member", path="top")
    laptop.run("resume")
    laptop.wait_file("a", b"a")
    check("arn:" not in laptop.sync(code=(0, 1)), "a reader is shown ARNs")
    laptop.says("Kept 1 file", "free", laptop.folder, code=1)
    next(laptop.folder.glob("a (conflict*")).unlink()
    disk.must("DELETE", "members", user="member", path="top")
    check(subprocess.run(["cat", laptop.folder / "b"], capture_output=True, check=False).returncode != 0, "a former member reads")
    check("shared with you" in laptop.sync(code=(3, 9)), "the end of the share is not named")


def wrong_clock(scene):
    scene.disk.fill({"a": b"a"})
    laptop = mounted(scene)
    for days in (400, -400, 0):
        laptop.stop()
        laptop.run("free", laptop.folder)
        laptop.mount(environment=shifted_environment(days * DAY))
        with open(laptop.folder / "a", "ab") as file:
            file.write(b"+")
        laptop.sync()
    check_equal(scene.disk.contents(), {"a": b"a+++"}, "the disk")


CASES = [killed_while_writing, state_lost_or_put_back, server_put_back, full_drive, silent_server, faltering_server,
         rights_change, wrong_clock]


if __name__ == "__main__":
    need_mounts()
    run_cases(CASES)
