"""gabion-sync stays on the file system of its folder, lets the drive be unmounted, and watches it again when it is back."""

import os
import subprocess
from contextlib import contextmanager

from outcome import can_mount, check, check_equal, leave_out, need, wait_until
from sync_client import SECONDS, check_same_tree, paths_in, read_tree, run_cases, write_tree


def succeeds(*command):
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


@contextmanager
def mounted(target, *how):
    subprocess.run(["mount", *how, target], check=True)
    try:
        yield
    finally:
        succeeds("umount", "--lazy", target)


def mounts_inside_the_folder(scene):
    laptop = scene.computer("laptop")
    if not can_mount(laptop.home):
        return
    files = {"bound/": None, "bound/a": b"a", "other/": None, "other/b": b"b", "file": b"file"}
    scene.disk.fill(files)
    laptop.sync()
    outside = scene.directory / "outside"
    write_tree(outside, {"a": b"private"})
    with (mounted(laptop.folder / "bound", "--bind", outside), mounted(laptop.folder / "other", "-t", "tmpfs", "gabion"),
          mounted(laptop.folder / "file", "--bind", outside / "a")):
        for path in ("bound/a", "other/c"):
            files[path] = b"changed"
            scene.disk.put(path, b"changed")
        laptop.sync(code=(0, 1))
        check_equal(set(paths_in(laptop.status()["folders"][0]["unsyncable"])), {"bound", "file", "other"}, "what is not synced")
        check_equal((read_tree(outside), os.listdir(laptop.folder / "other")), ({"a": b"private"}, []), "the mounted files")
        check_same_tree(scene.disk.contents(), files, "the disk while they are mounted")
    laptop.sync()
    # The file that the mount hid may come back as a conflict copy.
    originals = {path: data for path, data in laptop.tree().items() if "conflict" not in path}
    check_same_tree(originals, files, "the folder afterwards")
    check_same_tree(scene.disk.contents(), laptop.tree(), "the disk afterwards")


def make_image(computer, mkfs, feature, *how, options=()):
    """None if it cannot be mounted here."""
    image = computer.home / "drive.img"
    image.write_bytes(bytes(16 << 20))
    subprocess.run([mkfs, *options, image], check=True, capture_output=True)
    computer.folder.mkdir()
    if succeeds("mount", "-o", "loop", *how, image, computer.folder) and succeeds("umount", computer.folder):
        return image
    leave_out(feature, "an image cannot be mounted")
    return None


def drive_that_ignores_case(scene):
    """exFAT through FUSE also lacks hard links, stable inode numbers and the flags of rename."""
    laptop = scene.bare_computer("laptop")
    if not (image := make_image(laptop, "mkfs.exfat", "FUSE", "-t", "exfat-fuse")):
        return
    with mounted(laptop.folder, "-o", "loop", "-t", "exfat-fuse", image):
        laptop.add(scene.url, scene.tenant.root)
        scene.disk.fill({"Twin": b"upper", "edited": b"old", "lower": b"renamed"})
        laptop.sync()
        scene.disk.fill({"twin": b"lower", "why?": b"forbidden"})
        scene.disk.put("edited", b"newer")
        scene.disk.move("lower", "LOWER")
        files = scene.disk.contents()
        laptop.sync(code=1)
        reasons = {failure["path"]: failure["reason"] for failure in laptop.status()["folders"][0]["failures"]["first"]}
        check(len(reasons) == 2 and "in case" in reasons["twin"] and "not allow" in reasons["why?"], f"the failures: {reasons}")
        check_same_tree(laptop.tree(), {"Twin": b"upper", "edited": b"newer", "LOWER": b"renamed"}, "the folder")
        check_same_tree(scene.disk.contents(), files, "the disk")
        check_equal(laptop.trash(), [b"old"], "the trash")


def drive_that_comes_back(scene):
    laptop = scene.bare_computer("laptop")
    if not (image := make_image(laptop, "mkfs.ext4", "loop devices")):
        return
    for turn in (b"first", b"second"):
        with mounted(laptop.folder, "-o", "loop", image):
            if laptop.daemon is None:
                laptop.add(scene.url, scene.tenant.root)
                laptop.write({"deep/er/a": b"a"})
                laptop.start()
            laptop.wait_state("idle")
            laptop.write({"deep/er/a": turn})
            wait_until(lambda: scene.disk.contents().get("deep/er/a") == turn, SECONDS, "the change is noticed", 0.1)
            laptop.wait_state("idle")
            wait_until(lambda: succeeds("umount", laptop.folder), SECONDS, "the drive can be unmounted", 0.2)
        laptop.wait_state("stopped")
        check_same_tree(scene.disk.contents(), {"deep/": None, "deep/er/": None, "deep/er/a": turn}, "the disk")


def drive_without_birth_times(scene):
    laptop = scene.bare_computer("laptop")
    if not (image := make_image(laptop, "mkfs.ext4", "loop devices", options=("-I", "128"))):
        return
    with mounted(laptop.folder, "-o", "loop", image):
        laptop.add(scene.url, scene.tenant.root)
        laptop.write({"flyer": b"public", "kept": b"text"})
        laptop.sync()
        flyer, kept = (scene.disk.entry(name)["id"] for name in ("flyer", "kept"))
        inode = (laptop.folder / "flyer").stat().st_ino
        (laptop.folder / "flyer").unlink()
        laptop.write({"payslip": b"private"})
        check_equal((laptop.folder / "payslip").stat().st_ino, inode, "the reused inode number")
        (laptop.folder / "kept").rename(laptop.folder / "moved")
        laptop.sync()
    check(scene.disk.entry("payslip")["id"] != flyer, "a new file has the identity, and so the links, of a deleted one")
    check_equal(scene.disk.entry("moved")["id"], kept, "the identity of a moved file")


CASES = [mounts_inside_the_folder, drive_without_birth_times, drive_that_ignores_case, drive_that_comes_back]


if __name__ == "__main__":
    need("setpriv", "mkfs.ext4", "mkfs.exfat", "mount.exfat-fuse")
    run_cases(CASES)
