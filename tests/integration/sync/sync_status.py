"""What the sync client says about its disks and their state: titles, owners, and "Up to date"."""

import json
import os

from outcome import check, check_equal, wait_until
from sync_client import SECONDS, run_cases


def signed_in(scene, name):
    scene.tenant.user(name)
    scene.tenant.set_password(name, "Correct-horse-7")
    laptop = scene.bare_computer(name)
    laptop.run("login", scene.server.endpoint, "--user", f"{scene.tenant.name}/{name}", stdin="Correct-horse-7\n\n")
    return laptop


def titled_disk(scene, name, title, reader):
    disk = scene.tenant.api.create(name, title=title)
    disk.fill({"Q1/": None, "Q1/from": name.encode()})
    disk.share("reader", user=reader)
    return disk


def sync_until_labels(laptop, *labels):
    """Each run asks for the titles once, and does not wait for a slow answer."""
    def has_labels():
        laptop.sync()
        return tuple(folder["label"] for folder in laptop.status()["folders"]) == labels
    wait_until(has_labels, SECONDS, f"the labels are {labels}")


def titles(scene):
    laptop, server = signed_in(scene, "ann"), scene.server.endpoint
    finance = titled_disk(scene, "disk-1", "财务", "ann")
    for name, title in (("disk-2", "R/D plans?"), ("disk-3", "Twin"), ("disk-4", "Twin"), ("disk-5", "disk-1")):
        titled_disk(scene, name, title, "ann")
    laptop.says('reader "财务"', "disks")

    for folder, typed, path, name in (("a", f"{server}/财务", "Q1/from", "disk-1"), ("b", "财务", "Q1/from", "disk-1"),
                                      ("c", f"{server}/r/d PLANS?/Q1", "from", "disk-2"),
                                      ("d", f"{server}/disk-1", "Q1/from", "disk-1")):
        laptop.says(f"{server}/{name}", "add", folder, typed)
        laptop.sync()
        check_equal((laptop.home / folder / path).read_text(), name, f"the disk that {typed} names")
    laptop.says('disk-3 "Twin", disk-4 "Twin"', "add", "e", f"{server}/twin", code=2)
    laptop.says('disk-1 "财务"', "add", "e", f"{server}/人事", code=2)
    laptop.says('disk-1 "财务"', "add", "e", f"{server}/missing", code=(3, 4))
    fit = json.loads(laptop.run("add", "e", f"{server}/财务", "--dry-run", "--json"))
    check_equal(fit["needed_bytes"], len("disk-1"), "the size of a disk, for its reader")

    finance.must("PUT", "settings", {"title": "Finance"})
    sync_until_labels(laptop, "Finance", "Finance", "R/D plans?/Q1", "Finance")
    laptop.says(f'{server}/disk-1 "Finance"', "status")


def owners(scene):
    laptop = signed_in(scene, "bob")
    for name, title in (("disk-6", "Sales"), ("disk-7", "Support")):
        disk = scene.tenant.api.create(name, title=title)
        disk.fill({"Offers/": None, "Offers/from": name.encode()})
        disk.must("PUT", "members", {"role": "editor", "user": "bob", "path": "Offers"})
    shares = [disk for disk in json.loads(laptop.run("disks", "--json"))["disks"] if disk["shared"]]
    check_equal(sorted((disk["title"], disk["owner"], disk["label"]) for disk in shares),
                [("Offers", "Sales", "Offers (Sales)"), ("Offers", "Support", "Offers (Support)")], "the shares")
    laptop.says("Several disks", "add", laptop.folder, "Offers", code=2)
    laptop.run("add", laptop.folder, "Offers (Support)")
    sync_until_labels(laptop, "Offers (Support)")
    check_equal(laptop.tree(), {"from": b"disk-7"}, "the share")
    disk.delete("Offers")
    laptop.sync(code=(3, 9))
    check_equal(laptop.status()["folders"][0]["label"], "Offers (Support)", "the label of a share that has ended")


def up_to_date(scene):
    scene.disk.fill({"Videos/": None, "Videos/film": b"film"})
    laptop = scene.computer("laptop")
    laptop.run("exclude", laptop.folder / "Videos")
    laptop.write({".gabionignore": b"*.log\n", "build.log": b"ignored"})
    laptop.start()

    def expect(message):
        check(f": {message}" in laptop.sync(), f"the summary is not {message}")
        folder = laptop.wait_state("idle")
        check_equal((folder["message"], folder["up_to_date"]), (message, message == "Up to date."), "the status")

    expect("Up to date.")
    for path in ("Videos/mine", "/".join(["x" * 250] * 5), os.fsdecode(b"caf\xe9")):
        laptop.write({path: b"saved"})
        expect("1 item is not synced.")
        check(not laptop.status()["up_to_date"], "the status of all folders")
        (laptop.folder / path).unlink()
        expect("Up to date.")
    laptop.run("add", laptop.folder, scene.url, "--download-only")
    laptop.write({"a": b"saved", "b": b"saved"})
    expect("2 items are not synced.")


if __name__ == "__main__":
    run_cases([titles, owners, up_to_date])
