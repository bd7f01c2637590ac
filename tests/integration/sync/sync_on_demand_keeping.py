"""What an on-demand folder keeps: last copies, pins, damaged files, and what `remove` leaves. Arguments choose cases."""

import os
import shutil
import subprocess

from outcome import at_end, can_mount, check, check_equal, wait_until
from sync_client import SECONDS, read_tree, run_cases
from sync_mount import MIB, Mounted, mounted, need_mounts


def destroy(scene):
    scene.tenant.admin("destroy", "bucket", scene.disk.name, "--confirm", scene.disk.name)


def with_uploaded_file(scene, **options):
    scene.disk.fill({"unread": b"unread", "read": b"read"})
    laptop = mounted(scene, **options)
    laptop.read("read")
    laptop.write({"last": b"last"})
    laptop.sync()
    return laptop


def check_keeps_all(laptop):
    laptop.says("Nothing is freed", "free", laptop.folder, code=9)
    check("is on the server" not in laptop.says("missing.txt", "remove", laptop.folder), "remove vouches for the server")
    check_equal(laptop.tree(), {"last": b"last", "read": b"read"}, "what is kept")
    check_equal((laptop.folder / ".gabion/missing.txt").read_text(), "unread\n", "what is named")


def destroyed_in_a_pause(scene):
    laptop = with_uploaded_file(scene)
    laptop.run("pause")
    destroy(scene)
    check_keeps_all(laptop)


def disk_made_again(scene):
    laptop = with_uploaded_file(scene)
    laptop.stop()
    destroy(scene)
    disk = scene.tenant.api.create(scene.disk.name)
    check("without --on-demand" in laptop.mount().sync(code=9), "the way out is not named")
    check_keeps_all(laptop)
    laptop.add(scene.url, scene.tenant.root)
    laptop.sync()
    check_equal(disk.contents(), {"last": b"last", "read": b"read"}, "the new disk")


def server_put_back(scene):
    server, backup = scene.server, scene.server.directory / "backup"
    server.stop()
    subprocess.run(["cp", "-a", server.drives[0], backup], check=True)
    server.start()
    scene.disk.s3.close()
    laptop = with_uploaded_file(scene)
    laptop.stop()
    server.stop()
    laptop.says("Nothing is freed", "free", laptop.folder, code=9)
    shutil.rmtree(server.drives[0])
    backup.rename(server.drives[0])
    server.start()
    scene.disk.s3.close()
    check_keeps_all(laptop)


def access_lost(scene):
    api = scene.tenant.user("member")
    scene.disk.share("editor", user="member")
    laptop = with_uploaded_file(scene, key=api.s3.credentials)
    scene.disk.must("DELETE", "members", user="member")
    check_keeps_all(laptop)


def eviction_without_a_disk(scene):
    laptop, data = mounted(scene, "--cache", "1MB"), os.urandom(2 * MIB)
    laptop.run("pin", laptop.folder)
    laptop.write({"last": data, "deleted": b"deleted"})
    laptop.sync()
    laptop.stop()
    destroy(scene)
    laptop.run("unpin", laptop.folder)
    laptop.mount().sync(code=9)
    local = local_file(laptop, "deleted")
    (laptop.folder / "deleted").unlink()
    wait_until(lambda: not local.exists(), SECONDS, "the cache is cleaned up")
    check(laptop.read("last") == data, "the last copy")


def pinned(scene, contents):
    scene.disk.fill(contents)
    laptop = mounted(scene)
    laptop.run("pin", *(laptop.folder / name for name in contents))
    laptop.sync()
    return laptop


def local_file(laptop, name):
    return laptop.volume() / "files" / str((laptop.folder / name).stat().st_ino)


def pins_stay_with_names(scene):
    names = ("renamed", "deleted", "conflict")
    laptop = pinned(scene, dict.fromkeys(names, b"old"))
    laptop.run("pause")
    (laptop.folder / "renamed").rename(laptop.folder / "renamed~")
    (laptop.folder / "deleted").unlink()
    laptop.write(dict.fromkeys((*names, "other"), b"here"))
    (laptop.folder / "renamed~").unlink()
    scene.disk.put("conflict", b"there")
    laptop.run("resume")
    laptop.sync()
    for name in names:
        laptop.says("It is pinned, and on this computer", "why", laptop.folder / name)
    check("pinned" not in laptop.run("why", laptop.folder / "other"), "another file is pinned")


def damage_is_not_uploaded(scene):
    laptop = pinned(scene, {"damaged": b"good", "intact": b"good"})
    local_file(laptop, "damaged").write_bytes(b"evil")
    for name in ("damaged", "intact"):
        with open(laptop.folder / name, "ab") as file:
            file.write(b"+")
    laptop.sync(code=(0, 1))
    check_equal(scene.disk.contents(), {"damaged": b"good+", "intact": b"good+"}, "the disk")
    check_equal(list(read_tree(laptop.folder / ".gabion/Recovered").values()), [b"evil"], "what is set aside")


def pinned_files_vanish(scene):
    laptop = pinned(scene, {"a": b"whole"})
    local = local_file(laptop, "a")
    local.unlink()
    laptop.sync()
    check(local.exists(), "a deleted file is not fetched again")
    local.unlink()
    check_equal(laptop.read("a"), b"whole", "a read of a deleted file")
    laptop.sync()
    os.truncate(local, 1)
    laptop.sync(code=1)
    check_equal(local.read_bytes(), b"whole", "a file that was cut short")


def removal_keeps_modes(scene):
    laptop, modes = pinned(scene, {"a": b"a", "private/b": b"b"}), {"a": 0o644, "private/b": 0o664, "private": 0o700}
    for name, mode in modes.items():
        (laptop.folder / name).chmod(mode)
    laptop.says("2 files. The rest is on the server", "remove", laptop.folder)
    check_equal({name: (laptop.folder / name).stat().st_mode & 0o777 for name in modes}, modes, "the modes")


def removal_onto_full_drive(scene):
    laptop, files = mounted(scene), {"a": b"a", "dir/large": os.urandom(2 * MIB)}
    laptop.run("pause")
    laptop.write(files)
    laptop.stop()
    if not can_mount(laptop.folder):
        return
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "gabion", laptop.folder], check=True)
    at_end.insert(0, lambda: subprocess.run(["umount", "--lazy", laptop.folder], check=False))
    laptop.says("the drive is full", "remove", laptop.folder, code=tuple(range(1, 10)))
    check_equal(os.listdir(laptop.folder), [], "what a failed removal leaves")
    subprocess.run(["mount", "-o", "remount,size=4m", laptop.folder], check=True)
    laptop.run("remove", laptop.folder)
    check(laptop.tree() == files | {"dir/": None}, "the copies differ")


def trash_is_shown(scene):
    scene.disk.fill({"dir/a": b"a"})
    laptop = mounted(scene)
    laptop.write({"dir/Thumbs.db": b"draft"})
    laptop.sync()
    check(".gabion/trash" not in laptop.run("status"), "an empty trash is shown")
    scene.disk.delete("dir/")
    laptop.sync()
    laptop.says(".gabion/trash/dir/Thumbs.db", "why", laptop.folder / "dir/Thumbs.db")
    laptop.says(".gabion/trash", "status")


def without_fuse_device(scene):
    laptop = Mounted(scene.directory / "laptop")
    check("/dev/fuse" not in laptop.add(scene.url, scene.tenant.root, "--on-demand"), "a needless warning")
    if not can_mount(laptop.folder):
        return
    hidden = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs gabion /dev && exec "$@"', "sh"]
    added = subprocess.run([*hidden, laptop.program, "add", "--on-demand", laptop.home / "second", scene.url],
                           env=laptop.environment, capture_output=True, text=True, check=True)
    check("/dev/fuse" in added.stderr, "there is no warning")


CASES = [destroyed_in_a_pause, disk_made_again, server_put_back, access_lost, eviction_without_a_disk, pins_stay_with_names,
         damage_is_not_uploaded, pinned_files_vanish, removal_keeps_modes, removal_onto_full_drive, trash_is_shown,
         without_fuse_device]


if __name__ == "__main__":
    need_mounts()
    run_cases(CASES)
