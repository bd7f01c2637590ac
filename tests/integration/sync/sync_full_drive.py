"""A disk that is larger than the computer's drive, and a drive that other programs have filled."""

import json
import os
import shutil
import subprocess

from disk_tenant import succeeds
from outcome import at_end, can_mount, check, check_equal, leave_out, need
from sync_client import check_same_tree, run_cases

MIB = 1 << 20
LETTERS = {"Letters/": None, "Letters/a.txt": b"a"}


def small_laptop(scene):
    """The folder, the settings and the databases share a drive of 40 MiB. None if that cannot be mounted here."""
    laptop = scene.bare_computer("laptop")
    if not can_mount(laptop.home):
        return None
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=40m", "gabion", laptop.home], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", laptop.home], check=False))
    return laptop


def put_photos(scene, sizes):
    scene.disk.fill(LETTERS)
    for number, size in enumerate(sizes):
        succeeds(scene.disk.s3.put(scene.disk.name, f"Photos/{number}/photo.jpg", os.urandom(size)))


def free(path):
    return shutil.disk_usage(path).free


def too_large_disk(scene):
    laptop = small_laptop(scene)
    if laptop is None:
        return
    sizes = [5 * MIB] * 8 + [100_000] * 100
    put_photos(scene, sizes)

    def fit(*options):
        return json.loads(laptop.add(scene.url, scene.tenant.root, "--dry-run", "--json", *options))
    check_equal([fit()[member] for member in ("fits", "needed_bytes", "reserve_bytes")], [False, sum(sizes) + 1, 2 * MIB], "all")
    less = fit("--exclude", "Photos", "--exclude", "Photos/1")
    check_equal((less["fits"], less["needed_bytes"]), (True, 1), "without the photos")
    check(fit("--on-demand")["fits"], "files on demand need no room")
    check(not laptop.folder.exists() and laptop.status()["folders"] == [], "a dry run has set up the folder")

    output = laptop.add(scene.url, scene.tenant.root)
    check(all(text in output for text in ("will not fit", "--exclude", "--on-demand")), f"the warning: {output}")
    check("gabion-sync exclude" in laptop.sync(code=1), "the output has no advice")
    check(MIB < free(laptop.home) < 8 * MIB, f"the sync has left {free(laptop.home)} bytes")

    laptop.write({"letter.odt": b"x" * 500_000})
    laptop.start().sync(code=1)
    check_equal(scene.disk.read("letter.odt"), b"x" * 500_000, "an upload while downloads wait")
    folder = laptop.wait_state("failed")
    present = sum(path.stat().st_size for path in (laptop.folder / "Photos").rglob("*.jpg"))
    check_equal(folder["drive_full"]["reserve_bytes"], 2 * MIB, "the reserve")
    check(0 < folder["drive_full"]["needed_bytes"] <= sum(sizes) - present, f"what waits: {folder['drive_full']}")

    laptop.run("exclude", laptop.folder / "Photos")
    check("Up to date" in laptop.sync(), "the advice has not ended the problem")
    check("drive_full" not in laptop.status()["folders"][0] and free(laptop.home) > 30 * MIB, "the room is not free again")


def exclude_on_a_full_drive(scene):
    laptop = small_laptop(scene)
    if laptop is None:
        return
    put_photos(scene, [100_000] * 100)
    before = scene.disk.contents()
    check("will not fit" not in laptop.add(scene.url, scene.tenant.root), "a warning about a disk that fits")
    laptop.sync()
    laptop.write({"Photos/7/photo.jpg": b"retouched"})
    (laptop.home / "other").write_bytes(bytes(free(laptop.home)))
    check_equal(free(laptop.home), 0, "the free space")

    laptop.run("exclude", laptop.folder / "Photos")
    laptop.sync()
    edit = {"Photos/": None, "Photos/7/": None, "Photos/7/photo.jpg": b"retouched"}
    check_same_tree(laptop.tree(), LETTERS | edit, "the folder")
    check_same_tree(scene.disk.contents(), before, "the disk")
    check(free(laptop.home) > 8 * MIB, f"only {free(laptop.home)} bytes are free")


def pins_leave_the_reserve(scene):
    need("mkfs.ext4")
    laptop = scene.bare_computer("laptop")
    laptop.state.mkdir(parents=True)
    if not can_mount(laptop.state):
        return
    image = scene.directory / "image"  # sparse. The reserve is above the 64 MiB that saving leaves
    subprocess.run(["/usr/sbin/mkfs.ext4", "-q", "-m0", "-O", "^has_journal", image, "2200M"], check=True, capture_output=True)
    mounting = subprocess.run(["mount", "-o", "loop", image, laptop.state], capture_output=True, text=True, check=False)
    if mounting.returncode != 0:
        leave_out("loop devices", mounting.stderr.strip())
        return
    at_end.append(lambda: subprocess.run(["umount", "--lazy", laptop.state], check=False))
    put_photos(scene, [8 * MIB] * 10)
    laptop.add(scene.url, scene.tenant.root, "--on-demand")
    laptop.sync()
    with open(laptop.state / "other", "wb") as other:
        os.posix_fallocate(other.fileno(), 0, free(laptop.state) - 150 * MIB)
    laptop.run("pin", laptop.folder / "Photos")
    check("gabion-sync unpin" in laptop.sync(code=1), "the output has no advice")
    check(free(laptop.state) > 95 * MIB, f"the pins have left {free(laptop.state)} bytes")
    laptop.run("unpin", laptop.folder / "Photos")
    laptop.sync()


if __name__ == "__main__":
    run_cases([too_large_disk, exclude_on_a_full_drive, pins_leave_the_reserve])
