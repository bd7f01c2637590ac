"""Two people at once, with the real client: what a deletion covers, readers, folders that only add, and keys.
Arguments choose cases."""

import shutil
import subprocess

from disk_tenant import succeeds
from outcome import check, check_equal, need, wait_until
from sync_choices import added
from sync_client import SECONDS, check_same_tree, run_cases


def files(tree):
    return {path: data for path, data in tree.items() if data is not None}


def shell(computer, script):
    subprocess.run(["sh", "-ec", script], cwd=computer.folder, env=computer.environment, check=True)


def filed_and_deleted(scene):
    filer, deleter = added(scene), added(scene, name="desktop")
    deletions = {"whole": "Inbox", "contents": "Inbox/*", "inside": "Inbox/Taxes/* Inbox/letter Inbox/junk"}
    for name, (first, second) in {"filed": (filer, deleter), "deleted": (deleter, filer)}.items():
        tops = {f"{name}/{how}": what for how, what in deletions.items()}
        scene.disk.fill({f"{top}/Inbox/{path}": b"x" for top in tops for path in ("Taxes/a/b/c/x", "letter", "junk")})
        filer.sync()
        deleter.sync()
        for top, what in tops.items():
            shell(filer, f"cd {top}; mkdir Archive; mv Inbox/Taxes Inbox/letter Archive")
            shell(deleter, f"cd {top}; rm -r {what}")
        for computer in first, second, first:
            computer.sync()
        wanted = {f"{top}/Archive/{path}": b"x" for top in tops for path in ("Taxes/a/b/c/x", "letter")}
        check_same_tree(files(scene.disk.contents(name)), wanted, f"the disk, {name} first")
        check_same_tree(filer.tree(), deleter.tree(), "the computers")


def hidden_files(scene):
    rules = {".gabionignore": b"*.log\n"}
    scene.disk.fill(rules | dict.fromkeys(["mac/a/photo", "mac/a/.DS_Store", "mac/b/Thumbs.db", "job/a/x", "job/a/x.log"], b"x"))
    laptop = added(scene)
    shell(laptop, "rm -r mac job")
    laptop.sync()
    check_same_tree(laptop.tree(), rules, "the folder")
    check_equal(sorted(scene.disk.walk()), [".gabionignore", "job/", "job/a/", "job/a/x.log"], "the disk")
    check_equal(sorted(each["path"] for each in scene.disk.trash()), ["job/a/x", "mac/"], "the trash")


def equal_bytes(scene):
    disk = scene.disk
    disk.fill({"list": b"old", "x.tar.gz": b"old"})
    laptop = added(scene)
    laptop.write({"list": b"edited", "x.tar.gz": b"edited"})
    succeeds(disk.s3.put(disk.name, "list", b"old"))
    succeeds(disk.s3.put(disk.name, "x.tar.gz", b"new"))
    laptop.sync()
    check_equal(disk.read("list"), b"edited", "the file without a conflict")
    _, copy, _ = sorted(disk.walk())
    check(copy.startswith("x (conflict ") and copy.endswith(").tar.gz"), copy)


def subfolder_emptied(scene):
    disk = scene.disk
    succeeds(disk.s3.put(disk.name, "reports/may", b"1"))
    laptop = added(scene, path="/reports")
    succeeds(disk.s3.delete(disk.name, "reports/may"))
    succeeds(disk.s3.put(disk.name, "reports/june", b"2"))
    laptop.sync()
    check_equal(laptop.tree(), {"june": b"2"}, "the folder")


def reader_becomes_editor(scene):
    disk = scene.disk
    disk.fill({"edited": b"e", "moved": b"m", "mac/.DS_Store": b"x"} | {f"many/{i}": b"" for i in range(110)})
    before, key = disk.contents(), scene.tenant.user("rita").s3.credentials
    disk.share("reader", user="rita")
    laptop = added(scene, key=key)
    laptop.write({"edited": b"mine", "new/deep/a": b"mine", "new/b": b"mine"})
    shell(laptop, "mv moved new/deep; rm -r mac")
    laptop.sync(code=1)
    disk.share("editor", user="rita")
    check("gabion-sync include" in laptop.sync(code=1), "what was set aside is not listed")
    check_same_tree(disk.contents(), before, "the disk")
    shutil.rmtree(laptop.state)
    laptop.sync(code=1)
    laptop.run("remove", laptop.folder)
    shell(laptop, 'cp -r "$PWD" ../copy; rm -r "$PWD"; mv "${PWD%/*}/copy" "$PWD"')
    laptop.add(scene.url, key)
    laptop.sync(code=1)
    check_same_tree(disk.contents(), before, "the disk after the database was lost and a copy of the folder was added")
    laptop.run("include", laptop.folder / "new/deep/a")
    laptop.sync(code=1)
    check_equal([path for path, data in disk.contents().items() if data == b"mine"], ["new/deep/a"], "what was included")
    disk.share("reader", user="rita")
    shell(laptop, "rm -r many new/b *conflict*")
    laptop.sync()
    check_same_tree(laptop.tree() | {"mac/.DS_Store": b"x"}, disk.contents(), "the folder")


def add_only(scene):
    disk = scene.disk
    disk.fill(theirs := {".gabionignore": b"*.thm\n", "scan.pdf": b"theirs"})
    camera = scene.bare_computer("camera")
    camera.write({"scan.pdf": b"1", "a.thm": b"t", "dcim/1/filed": b"f", "dcim/1/bad": b"b", "freed": b"x"})
    camera.add(scene.url, scene.tenant.root, "--add-only")
    camera.sync()
    disk.move("dcim/1/filed", "filed")
    disk.delete("dcim")
    shell(camera, "rm freed; printf 2 > scan.pdf")
    camera.sync()
    wanted = theirs | {"scan (2).pdf": b"1", "scan (3).pdf": b"2", "filed": b"f", "freed": b"x"}
    check_same_tree(disk.contents(), wanted, "the disk")
    camera.write({"dcim/1/next": b"n", "freed": b"y"})
    camera.sync()
    wanted |= {"dcim/1/next": b"n", "freed (2)": b"y"}
    check_same_tree(files(disk.contents()), wanted, "the disk after more pictures")
    check_equal(camera.tree()["dcim/1/bad"], b"b", "what was deleted on the server")
    shell(camera, "rm -r dcim")
    shutil.rmtree(camera.state)
    camera.sync()
    check_same_tree(files(disk.contents()), wanted, "the disk after the database was lost")
    shell(camera, "rm freed scan.pdf a.thm")
    camera.add(scene.url, scene.tenant.root, "--two-way")
    camera.sync()
    check_same_tree(files(camera.tree()), wanted, "the folder after a change of the direction")


def name_of_filed_file(scene):
    """Once the computer has applied the move, the name is free."""
    laptop, wanted = added(scene), {}
    for old, new, path in ("in/scan", "filed/a", "filed/a"), ("in/scan", "b", "b"), ("in", "2025", "2025/scan"):
        wanted[path] = path.encode()
        laptop.write({"in/scan": wanted[path]})
        laptop.sync()
        scene.disk.move(old, new)
        laptop.sync()
    laptop.write({"in/scan": b"last"})
    laptop.sync()
    check_equal(files(scene.disk.contents()), wanted | {"in/scan": b"last"}, "the files")


def name_reused_in_upload_only_folder(scene):
    """Such a folder never applies the move, so the next scan must not replace the filed one."""
    moves = {"filed": ("in/scan", "filed/contract"), "renamed": ("in/scan", "in/contract")}
    reuses = {"file": "rm in/scan", "folder": "rm -r in; mkdir in", "aside": "mv in/scan in/scan.old", "overwritten": ":"}
    laptop = added(scene, "--upload-only")
    tops = {f"{move}-{reuse}": (moves[move], reuses[reuse]) for move in moves for reuse in reuses}
    laptop.write({f"{top}/in/scan": b"contract" for top in tops})
    laptop.sync()
    for top, (paths, script) in tops.items():
        scene.disk.move(*(f"{top}/{path}" for path in paths))
        shell(laptop, f"cd {top}; {script}; printf menu > in/scan")
    laptop.sync()
    for top, ((_, target), _) in tops.items():
        found = files(scene.disk.contents(top))
        check_equal(set(found.values()), {b"contract", b"menu"}, top)
        check(any(f"{top}/{target}" in path and data == b"contract" for path, data in found.items()), found)
    scene.disk.move("renamed-file/in", "renamed-file/2025")
    shell(laptop, "printf edited > renamed-file/in/scan")
    laptop.sync()
    wanted = {"renamed-file/2025/contract": b"contract", "renamed-file/2025/scan": b"edited"}
    check_equal(files(scene.disk.contents("renamed-file")), wanted, "an edit below a renamed folder, which is not filed")


def approved_before_rename(scene):
    laptop = added(scene, "--upload-only")
    laptop.write({f"p/{i % 2}/{i}": b"" for i in range(200)})
    laptop.sync()
    shell(laptop, "rm -r p; printf file > p")
    scene.disk.put("p/0/0", b"edited")
    laptop.sync(code=5)
    check_equal(len(files(scene.disk.contents("p"))), 200, "the files before the approval")
    laptop.run("approve-deletes")
    laptop.sync()
    check_equal(sorted(files(scene.disk.contents()).values()), [b"edited", b"file"], "the files")


def approval_of_what_was_shown(scene):
    scene.disk.fill({f"{top}/{i}": b"" for top in ("junk", "work") for i in range(110)})
    laptop = added(scene)
    laptop.start()
    scene.disk.delete("junk")
    laptop.sync(code=5)
    shell(laptop, "rm -r work")
    wait_until(lambda: laptop.status()["folders"][0]["held_on_server"]["count"] == 111, SECONDS, "the accident is held")
    laptop.run("approve-deletes", code=5)
    check_equal(len(files(scene.disk.contents())), 110, "the files whose deletion was not shown")
    laptop.run("approve-deletes")
    laptop.sync()
    check_equal((laptop.tree(), scene.disk.contents()), ({}, {}), "both sides after the second approval")


def named_keys(scene):
    disk, header = scene.disk, "x-amz-server-side-encryption-aws-kms-key-id"
    scene.tenant.admin("kms", "create", "pay")
    # What the user does before each of two syncs.
    edit, large = ("echo e >> s", ":"), ("head -c 2M /dev/urandom > s", ":")
    habits = {"conflict": edit, "large": large, "known": ("cp ../../plain s", ":"), "deleted": edit, "emptied": edit,
              "filed": ("sed -i s/s/SS/ s", ":"), "renamed": ("mv s t", ":"), "backup": ("sed -i.1 s/s/S/ s", ":"),
              "copied": ("cp s s.bak", ":"), "slow": ("echo t > t", "mv t s"), "aside": ("mv s s.bak", "echo n > s"),
              "both": ("sed -i.1 s/s/S/ s", ":"), "rescued": ("mv s ../out", ":"), "open": (":", "echo n > s")}
    for flow in "--two-way", "--upload-only":
        for name in habits:
            succeeds(disk.s3.put(disk.name, f"{flow}/keyed/{name}/s", b"secret",
                                 {"x-amz-server-side-encryption": "aws:kms", header: "pay"}))
        laptop = added(scene, path="/" + flow, name=flow)
        laptop.write({"plain": bytes(2 << 20)})
        laptop.add(f"{scene.url}/{flow}", scene.tenant.root, flow)
        laptop.sync()
        top = flow + "/keyed"
        for name in "conflict", "large", "known":
            disk.put(f"{top}/{name}/s", b"theirs")
        for path in "deleted/s", "renamed/s", "emptied", "both/s", "open/s", "rescued":
            disk.delete(f"{top}/{path}")
        disk.must("DELETE", "trash", all="true")
        disk.move(f"{top}/filed/s", f"{top}/s")
        for step in 0, 1:
            shell(laptop, "; ".join(f"(cd keyed/{name}; {steps[step]})" for name, steps in habits.items() if steps[step] != ":"))
            laptop.sync()
        paths = files(disk.contents(top))
        plain = [path.removeprefix(top + "/") for path in paths if header not in disk.s3.head(disk.name, path).headers]
        new = ["aside/s", "copied/s.bak"] + (["open/s"] if flow == "--two-way" else [])
        check_equal(plain, new, f"{flow}: the files without the key")
        check_equal(len(paths), 21 if flow == "--two-way" else 22, f"{flow}: the number of files")


def file_replaces_folder(scene):
    scene.disk.fill({"p/a/y": b"old", "q/a/y": b"old"} | {f"many/{i}": b"" for i in range(110)})
    laptop, desktop = added(scene), added(scene, name="desktop")
    for name, order in ("p", (laptop, desktop)), ("q", (desktop, laptop)):
        shell(laptop, f"rm -r {name}; touch {name}")
        desktop.write({f"{name}/a/y": b"edited"})
        for computer in order * 2:
            computer.sync()
    shell(laptop, "rm -r many; touch many")
    laptop.sync(code=5)
    names = sorted(each["name"].split(" 2")[0] for each in scene.disk.children())
    check_equal(names, ["many", "p", "p (conflict", "q", "q (conflict"], "the names")


def moved_out_of_sight(scene):
    scene.disk.fill({"a": b"a", "box/": None})
    laptop = added(scene)
    shell(laptop, "chmod 300 box; mv a box")
    output = laptop.sync(code=1)
    check_equal(files(scene.disk.contents()), {"a": b"a"}, "the disk")
    check("Make that folder readable, or ignore it" in output, output)
    shell(laptop, "chmod 700 box")
    laptop.sync()
    check_equal(files(scene.disk.contents()), {"box/a": b"a"}, "the disk once the folder is readable")
    shell(laptop, "mkdir -m 0 closed; rm box/a; echo closed > .gabion/ignore")
    laptop.sync()
    check_equal(files(scene.disk.contents()), {}, "the disk if such a folder is ignored")


def withheld_for_good(scene):
    scene.disk.fill({".gabionignore": b"*.env\n", "a/": None})
    laptop = added(scene)
    laptop.write({"a/s.env": b"private"})
    laptop.sync()

    def add_again():
        laptop.run("remove", laptop.folder)
        laptop.add(scene.url, scene.tenant.root)

    for number, change in enumerate([lambda: scene.disk.delete(".gabionignore"), lambda: shell(laptop, "mv a c"),
                                     lambda: shutil.rmtree(laptop.state), add_again]):
        change()
        laptop.sync()
        check_equal(files(scene.disk.contents()), {}, f"the disk after change {number}")
    laptop.run("include", laptop.folder / "c/s.env")
    laptop.sync()
    check_equal(files(scene.disk.contents()), {"c/s.env": b"private"}, "the disk after the file was included")


CASES = [filed_and_deleted, hidden_files, equal_bytes, subfolder_emptied, reader_becomes_editor, add_only, named_keys,
         approved_before_rename, name_of_filed_file, file_replaces_folder, moved_out_of_sight, withheld_for_good,
         approval_of_what_was_shown, name_reused_in_upload_only_folder]


if __name__ == "__main__":
    need("setpriv")
    run_cases(CASES)
