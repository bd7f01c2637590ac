"""Two people at once, with the real client: what a deletion covers, readers, folders that only add, and git.
Arguments choose cases."""

import shutil
import subprocess
import sys

from disk_tenant import Tenant, succeeds
from outcome import check, check_equal, need, run_test
from server import Server
from sync_choices import added
from sync_client import check_same_tree, run_scenes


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


def add_repository(computer, name, count, options=""):
    """Its branch "full" has the files in src, and "bare" has none."""
    computer.write({f"{name}/src/deep/{i}": b"%d" % i for i in range(count)})
    shell(computer, f"""cd {name}; git init -q -b bare --template= {options}
        git config user.name a; git config user.email a@example.com
        git commit -q --allow-empty -m 1; git switch -q -c full; git add src; git commit -q -m 2""")


def git_asks_nothing(scene):
    laptop, desktop = added(scene), added(scene, name="desktop")
    add_repository(laptop, "large", 110)
    add_repository(laptop, "small", 60, "--object-format=sha256")
    for command in ("small update-index --index-version 4", "large switch -q bare", "large gc -q", "small switch -q bare",
                    "small switch -q full", "small switch -q bare"):
        shell(laptop, "git -C " + command)
        laptop.sync()
        desktop.sync()
    check_same_tree(desktop.tree(), laptop.tree(), "the other computer")


def git_hides_no_accident(scene):
    laptop = added(scene)
    add_repository(laptop, "repo", 110)
    laptop.write({f"repo/data/{i}": b"" for i in range(110)})
    laptop.sync()
    desktop = added(scene, name="desktop")
    for script in "rm -rf ../repo", "git switch -q -c new; rm -r src", "git reset -q --hard; rm -r data":
        shell(laptop, "cd repo; " + script)
        laptop.sync(code=5)
        laptop.run("reject-deletes")
        laptop.sync()
    shell(laptop, "git -C repo switch -q bare")
    laptop.sync()
    scene.disk.delete("repo/data")
    desktop.sync(code=5)


def name_of_filed_file(scene):
    for flow, script in ("--two-way", "rm scan; printf new > scan"), ("--upload-only", "printf new > scan"):
        laptop = added(scene, flow, "--create", path="/" + flow, name=flow)
        laptop.write({"scan": b"contract"})
        laptop.sync()
        scene.disk.move(f"{flow}/scan", f"{flow}/filed/contract")
        shell(laptop, script)
        laptop.sync()
        check_equal(files(scene.disk.contents(flow)), {f"{flow}/scan": b"new", f"{flow}/filed/contract": b"contract"}, flow)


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
    scene.disk.fill({".gabionignore": b"*.env\n", "a/": None, "b/": None})
    laptop = added(scene)
    laptop.write({"a/s.env": b"private"})
    laptop.sync()

    def add_again():
        laptop.run("remove", laptop.folder)
        laptop.add(scene.url, scene.tenant.root)

    for number, change in enumerate([lambda: scene.disk.delete(".gabionignore"), lambda: shell(laptop, "mv a/s.env b/t"),
                                     lambda: shutil.rmtree(laptop.state), add_again]):
        change()
        laptop.sync()
        check_equal(files(scene.disk.contents()), {}, f"the disk after change {number}")
    laptop.run("include", laptop.folder / "b/t")
    laptop.sync()
    check_equal(files(scene.disk.contents()), {"b/t": b"private"}, "the disk after the file was included")


CASES = [filed_and_deleted, hidden_files, equal_bytes, subfolder_emptied, reader_becomes_editor, add_only, git_asks_nothing,
         git_hides_no_accident, name_of_filed_file, file_replaces_folder, moved_out_of_sight, withheld_for_good]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_scenes(directory, Tenant(server, "acme"), CASES, sys.argv[1:])


if __name__ == "__main__":
    need("setpriv")
    need("git")
    run_test(body)
