"""A folder that syncs a part of a disk, or in one direction, and what a user's computers spare each other.
Arguments choose cases."""

import os
import shutil

from disk_tenant import succeeds
from outcome import check, check_equal, need
from sync_client import check_same_tree, paths_in, run_cases


def added(scene, *flags, path="", key=None, name="laptop"):
    computer = scene.bare_computer(name)
    computer.add(scene.url + path, key or scene.tenant.root, *flags)
    computer.sync()
    return computer


def copies(tree):
    return sorted(data for name, data in tree.items() if "(conflict " in name)


def subfolder(scene):
    disk = scene.disk
    disk.fill({".gabionignore": b".env\n/Work/Tax #1/drafts/\n", "outside": b"o", "Work/Tax #1/a": b"a", "Work/other/b": b"b"})
    check("--create" in scene.bare_computer("typo").add(scene.url + "/work", scene.tenant.root, code=4), "a missing subfolder")
    laptop = added(scene, path="/Work/Tax #1/")
    laptop.write({".env": b"secret", "drafts/x": b"x", "large": (large := os.urandom(2 << 20))})
    disk.move("Work/other/", "Work/Tax #1/other/")
    disk.move("Work/Tax #1/a", "a")
    laptop.sync()
    check_same_tree(disk.contents("Work/Tax #1/"),
                    {"Work/Tax #1/large": large, "Work/Tax #1/other/": None, "Work/Tax #1/other/b": b"b"}, "the subfolder")
    check_equal(sorted(laptop.tree()), [".env", "drafts/", "drafts/x", "large", "other/", "other/b"], "the folder")

    shutil.rmtree(laptop.folder / "drafts")
    disk.move("Work/", "Job/")
    disk.fill({"Work/Tax #1/other/b": b"unrelated"})
    laptop.write({"other/b": b"edited"})
    laptop.sync()
    check_equal((disk.read("Job/Tax #1/other/b"), disk.read("Work/Tax #1/other/b")), (b"edited", b"unrelated"), "after a rename")
    check_equal(laptop.status()["folders"][0]["url"], scene.url + "/Job/Tax #1", "the address")
    laptop.run("restore", laptop.folder / "other/b")
    check_equal(disk.read("Job/Tax #1/other/b"), b"b", "the restored version")

    laptop.sync()
    before = laptop.tree()
    disk.delete("Job/Tax #1/")
    disk.mkdir("Job/Tax #1/")
    check("was deleted" in laptop.sync(code=9), "another folder of the same name")
    check_equal((laptop.tree(), disk.children("Job/Tax #1/")), (before, []), "both sides meanwhile")
    disk.delete("Job/Tax #1/")
    disk.do("restore", path=next(each["path"] for each in disk.trash() if "(deleted " in each["path"]))
    laptop.sync()
    check_same_tree(laptop.tree(), before, "the folder after the restore")


def change_everything(computer):
    computer.write({"edited": b"mine", "new": b"new"})
    (computer.folder / "moved").rename(computer.folder / "elsewhere")
    (computer.folder / "touched").chmod(0o755)
    shutil.rmtree(computer.folder / "folder")


FILES = {"edited": b"e", "moved": b"m", "touched": b"t", "folder/": None, "folder/deleted": b"d"}


def check_undone(scene, computer):
    tree = computer.tree()
    check_equal(copies(tree), [b"mine"], "the change that was set aside")
    check_same_tree({name: data for name, data in tree.items() if data != b"mine"}, FILES | {"new": b"new"}, "the folder")
    check(computer.is_windows or not os.access(computer.folder / "touched", os.X_OK), "the mode is not undone")
    check_same_tree(scene.disk.contents(), FILES, "the disk")


def download_only(scene):
    scene.disk.fill(FILES)
    laptop = added(scene, "--download-only")
    change_everything(laptop)
    check("only downloads" in laptop.sync(), "the output does not list what stays here")
    check_undone(scene, laptop)
    (laptop.folder / "moved").unlink()
    laptop.add(scene.url, scene.tenant.root, "--two-way")
    laptop.sync()
    check("moved" in laptop.tree(), "a deletion of the download-only folder was carried out later")
    check_same_tree(scene.disk.contents(), laptop.tree(), "the disk after a change of the direction")


def reader(scene):
    scene.disk.fill(FILES)
    key = scene.tenant.user("rita").s3.credentials
    scene.disk.share("reader", user="rita")
    laptop = added(scene, key=key)
    change_everything(laptop)
    check("read-only" in laptop.sync(code=1), "the cause is not named")
    check_undone(scene, laptop)


def upload_only(scene):
    disk = scene.disk
    disk.fill({".gabionignore": b".env\n", "theirs": b"t", "same-name": b"theirs"})
    laptop = scene.bare_computer("laptop")
    laptop.write(mine := {".env": b"secret", "same-name": b"mine", "a": b"a", "b": b"b", "c": b"c", "d": b"d"})
    laptop.add(scene.url, scene.tenant.root, "--upload-only")
    laptop.sync()
    disk.put("a", b"edited there")
    disk.delete("b")
    disk.move("c", "sorted")
    (laptop.folder / "d").unlink()
    del mine["d"]
    laptop.sync()
    check_same_tree(laptop.tree(), mine | {".gabionignore": b".env\n"}, "the folder")
    check_equal(paths_in(laptop.status()["folders"][0]["unsyncable"]), ["a", "b", "c"], "what differs")
    laptop.write({"a": b"edited here", "b": b"again"})
    laptop.sync()
    contents = disk.contents()
    check_equal(copies(contents), [b"edited there", b"theirs"], "the conflict copies")
    check_same_tree({name: data for name, data in contents.items() if "(conflict " not in name},
                    {".gabionignore": b".env\n", "theirs": b"t", "same-name": b"mine", "a": b"edited here", "b": b"again",
                     "sorted": b"c"}, "the disk")


def renamed_exclusion(scene):
    scene.disk.fill({"media/videos/film": b"film", "media/note": b"note"})
    laptop = added(scene, "--exclude", "media/videos").start()
    scene.disk.move("media/", "archive/")
    laptop.wait_file("archive/note", b"note")
    check_equal(laptop.wait_state("idle")["excluded"], ["archive/videos"], "the exclusions")
    laptop.stop()
    scene.disk.move("archive/videos/", "films/")
    laptop.sync()
    check_same_tree(laptop.tree(), {"archive/": None, "archive/note": b"note"}, "the folder")
    laptop.run("include", laptop.folder / "films")
    laptop.sync()
    check_equal(laptop.tree()["films/film"], b"film", "the file that is included again")

    laptop.run("exclude", laptop.folder / "films")
    laptop.sync()
    laptop.write({"films/private": b"mine"})
    scene.disk.move("films/", "movies/")
    laptop.sync()
    check(b"mine" not in scene.disk.contents().values(), "a file in the excluded folder was uploaded")
    (laptop.folder / "archive").rename(laptop.folder / "movies")
    check("moved to a path that is excluded" in laptop.sync(), "a folder that is not synced any more is not listed")


def one_approval(scene):
    scene.disk.fill({f"many/{i}": b"%d" % i for i in range(150)})
    key = scene.tenant.user("colleague").s3.credentials
    scene.disk.share("reader", user="colleague")
    laptop, desktop, other = added(scene), added(scene, name="desktop"), added(scene, name="other", key=key)
    shutil.rmtree(laptop.folder / "many")
    laptop.sync(code=5)
    laptop.run("approve-deletes")
    laptop.sync()
    desktop.sync()
    other.sync(code=5)
    check_equal((desktop.tree(), len(other.tree())), ({}, 151), "the person's other computer, and that of a colleague")


def spent_approval(scene):
    scene.disk.fill({f"many/{i}": b"%d" % i for i in range(150)})
    laptop, switched_off = added(scene), added(scene, name="off")
    shutil.rmtree(laptop.folder / "many")
    laptop.sync_approving()
    laptop.run("restore", laptop.folder / "many")
    computers = [laptop, switched_off, added(scene, name="new")]
    for computer in computers:
        computer.sync()
    scene.disk.delete("many/")
    for computer in computers:
        computer.sync(code=5)


def rules_taken_away(scene):
    disk = scene.disk
    disk.fill({".gabionignore": b"/moved/secret\n*.key\n", "moved/a": b"a", "deleted/.gabionignore": b"*.env\n",
               "emptied/.gabionignore": b"*.env\n", "outer/.gabionignore": b"*.env\n", "outer/sub/a": b"a"})
    laptop, desktop = added(scene), added(scene, path="/outer/sub", name="desktop")
    laptop.write(dict.fromkeys(["moved/secret/b", "deleted/s.env", "emptied/s.env", "s.key"], b"private"))
    desktop.write({"s.env": b"private"})
    laptop.run("exclude", laptop.folder / "deleted/.gabionignore", code=2)
    changes = (lambda: None, lambda: disk.move("moved/", "there/"), lambda: disk.delete("deleted/"),
               lambda: disk.put("emptied/.gabionignore", b""), lambda: disk.move("outer/sub/", "sub/"),
               lambda: disk.move(".gabionignore", ".gabionignore.bak"))
    for number, change in enumerate(changes):
        change()
        for computer in (laptop, desktop):
            computer.sync()
        check(b"private" not in disk.contents().values(), f"an ignored file was uploaded after change {number}")
    laptop.write({"saved": b"private"})
    (laptop.folder / "saved").rename(laptop.folder / "s.key")
    check("Waiting for your decision (4)" in laptop.sync(), "the withheld files are not listed")
    (laptop.folder / "s.key").rename(laptop.folder / "s.key.bak")
    laptop.sync()
    laptop.run("exclude", laptop.folder / "emptied")
    laptop.sync()
    laptop.run("include", laptop.folder / "emptied")
    shutil.copytree(laptop.folder.rename(laptop.home / "original"), laptop.folder)
    laptop.run("include", laptop.folder / "there")
    laptop.sync()
    check_equal([path for path, data in disk.contents().items() if data == b"private"], ["there/secret/b"], "what was uploaded")


def deleted_folder_with_ignored_files(scene):
    files = {".gabionignore": b"*.o\n", "project/": None, "project/src/": None, "project/src/a.c": b"a"}
    scene.disk.fill(files)
    laptop = added(scene)
    laptop.write({"project/src/a.o": b"built"})
    laptop.sync()
    scene.disk.delete("project/")
    laptop.sync()
    check_equal(list(scene.disk.contents()), [".gabionignore"], "the disk")
    check_equal(laptop.tree()["project/src/a.o"], b"built", "the ignored file")
    laptop.write({"project/src/a.c": b"a"})
    laptop.sync()
    check_same_tree(scene.disk.contents(), files, "the disk after a new file")


def moved_folder_of_another_disk(scene):
    laptop = added(scene)
    moved = laptop.folder.rename(laptop.home / "moved")
    check("belongs to" in laptop.add(scene.url + "-other", scene.tenant.root, "--create", folder=moved, code=2), "the refusal")


def small_changes_of_large_files(scene):
    data = bytearray(os.urandom(24 << 20))
    succeeds(scene.disk.s3.put(scene.disk.name, "large", bytes(data)))
    laptop, desktop = added(scene), added(scene, name="desktop")
    for second in range(3):
        os.utime(laptop.folder / "large", (2e9 - second, 1.7e9 + second))
        laptop.sync()
    check_equal(len(scene.disk.history("large")), 1, "the versions after changes of the time")
    desktop.start().wait_state("idle")
    check_equal((desktop.folder / "large").stat().st_mtime, 1.7e9 + 2, "the time on the other computer")
    data[10 << 20:10 << 20] = b"inserted"
    laptop.write({"large": data})
    laptop.sync()
    desktop.wait_file("large", data)
    received = desktop.status()["received_bytes"]
    check(received < 12 << 20, f"{received} bytes were downloaded")


CASES = [subfolder, download_only, reader, upload_only, renamed_exclusion, one_approval, spent_approval, rules_taken_away,
         deleted_folder_with_ignored_files, moved_folder_of_another_disk, small_changes_of_large_files]


if __name__ == "__main__":
    need("setpriv")
    run_cases(CASES)
