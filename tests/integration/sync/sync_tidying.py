"""One person tidies up while another is offline, in plain and on-demand folders: moves against deletions, edits and ignore rules,
and moves to another disk. Arguments choose cases."""

import shlex
import subprocess
import sys

from disk_dav import Dav
from disk_tenant import succeeds
from outcome import check, check_equal
from sync_choices import added
from sync_client import check_same_tree, run_cases
from sync_mount import mounted, need_mounts
from sync_people import files, shell


def in_both_kinds(case):
    """Calls the case with a computer whose folder is plain, and then on another disk with one whose folder is on demand."""

    def both(scene):
        case(scene, added(scene))
        scene.disk = scene.tenant.api.create(scene.disk.name + "-2")
        scene.url += "-2"
        case(scene, mounted(scene, name="mounted"))

    both.__name__ = case.__name__
    return both


def offline(computer, script):
    computer.sync()
    computer.run("pause")
    shell(computer, script)


def online(computer, code=0):
    computer.run("resume")
    return computer.sync(code=code)


def move_away(scene, *paths):
    other = scene.tenant.api.create(scene.disk.name + "-private")
    scene.disk.must("POST", "moves", {"nodes": [scene.disk.entry(path)["id"] for path in paths], "disk": other.name,
                                      "parent": "root"})


@in_both_kinds
def folder_moved_after_deletions(scene, laptop):
    deleted = ["renamed/a/b/junk", "filed/a/b/junk", "filed/junk"]
    scene.disk.fill(dict.fromkeys([*deleted, "filed/c/kept", "emptied/a/x", "emptied/y"], b"x"))
    offline(laptop, "mv renamed new; mkdir archive; mv filed emptied archive")
    for path in "renamed/a", "filed/a", "filed/junk", "emptied":
        scene.disk.delete(path)
    online(laptop)
    check_equal(sorted(files(scene.disk.contents())), ["archive/emptied/a/x", "archive/emptied/y", "archive/filed/c/kept"],
                "the files")
    check_same_tree(laptop.tree(), scene.disk.contents(), "the folder")


@in_both_kinds
def folder_above_is_renamed(scene, laptop):
    """That neither undoes a deletion nor conflicts with a save."""
    scene.disk.fill({f"jobs/open/a/{name}": b"old" for name in ("deleted", "replaced", "appended", "same")})
    offline(laptop, "cd jobs/open/a; rm deleted; sed -i s/old/new/ replaced; printf er >> appended")
    scene.disk.move("jobs", "orders")
    online(laptop)
    wanted = {"orders/open/a/replaced": b"new", "orders/open/a/appended": b"older", "orders/open/a/same": b"old"}
    for tree in scene.disk.contents(), laptop.tree():
        check_equal(files(tree), wanted, "the files")


@in_both_kinds
def file_moved_after_replacement(scene, laptop):
    disk = scene.disk
    disk.fill(dict.fromkeys(["scan", "export", "final", "same"], b"jan") | {"draft": b"feb"})
    offline(laptop, "mkdir january; mv scan export final same january")
    disk.put("scan", b"feb")
    succeeds(disk.s3.put(disk.name, "export", b"feb"))
    succeeds(disk.s3.put(disk.name, "same", b"jan"))
    disk.move("draft", "final", replace="*")
    online(laptop)
    wanted = {f"january/{name}": b"feb" for name in ("scan", "export", "final")} | {"january/same": b"jan"}
    check_same_tree(files(disk.contents()), wanted, "the disk")
    check_same_tree(files(laptop.tree()), wanted, "the folder")


def filed_while_successor_waits(scene):
    scene.disk.fill({"scan": b"contract", "in/a/scan": b"contract"})
    laptop = added(scene)
    shell(laptop, "for f in scan in/a/scan; do rm $f; printf signed > $f; chmod 0 $f; done")
    laptop.sync(code=1)
    scene.disk.move("scan", "filed")
    scene.disk.move("in", "2025")
    shell(laptop, "chmod 600 scan in/a/scan")
    laptop.sync()
    check_equal(files(scene.disk.contents()), {"filed": b"signed", "2025/a/scan": b"signed"}, "the files")


@in_both_kinds
def moved_to_another_disk(scene, laptop):
    scene.disk.fill(dict.fromkeys(["w/hr/a/edited", "w/hr/a/same", "w/pay/x", "w/saved", "w/renamed"], b"x"))
    offline(laptop, "cd w; echo e > hr/a/edited; echo n > hr/new; sed -i s/x/s/ saved; mv pay renamed ..; cd ..; mv w v")
    (laptop.folder / "renamed").read_bytes()  # so that a mount has a copy too
    move_away(scene, "w/hr", "w/pay", "w/saved", "w/renamed")
    check("moved to another disk" in online(laptop, code=1), "the changes are not listed")
    laptop.says("gabion-sync include", "why", laptop.folder / "renamed")
    check_equal((laptop.folder / "renamed").read_bytes(), b"x", "the copy that stays")
    shell(laptop, "rm renamed; sed -i s/s/again/ v/saved; echo more >> v/hr/new; echo later > v/hr/later")
    laptop.sync(code=1)
    check_equal(files(scene.disk.contents()), {}, "the disk")
    check_equal(sorted(files(laptop.tree())), ["v/hr/a/edited", "v/hr/later", "v/hr/new", "v/saved"], "the folder")
    laptop.run("include", laptop.folder / "v/hr/a/edited")
    laptop.sync(code=1)
    shell(laptop, "rm v/saved v/hr/new v/hr/later")
    laptop.sync()
    check_equal(files(scene.disk.contents()), {"v/hr/a/edited": b"e\n"}, "what was included")


@in_both_kinds
def moved_between_synced_disks(scene, laptop):
    scene.disk.fill(dict.fromkeys(["hr/a/pay", "hr/b", "junk/copied", "junk/edited"], b"x"))
    scene.tenant.api.create(scene.disk.name + "-private")
    laptop.add(scene.url + "-private", scene.tenant.root, folder=laptop.home / "Private")
    laptop.sync()
    colleague = added(scene, name=scene.disk.name)
    colleague.write(dict.fromkeys(["hr/a/pay", "hr/new", "junk/edited"], b"unsent"))
    shell(laptop, "mv hr ../Private; cp -p junk/copied ../Private; rm -r junk")
    laptop.sync()
    check("moved to another disk" in colleague.sync(code=1), "the changes are not listed")
    check_equal(files(scene.disk.contents()), {"junk/edited": b"unsent"}, "the disk")


@in_both_kinds
def moved_under_ignore_rule(scene, laptop):
    scene.disk.fill({"archive/.gabionignore": b"f*\n"} | dict.fromkeys(["p/f1", "p/f2", "p/full/a"], b"x"))
    offline(laptop, "for f in f1 f3 full/a other; do printf secret > p/$f; done")
    scene.disk.move("p", "archive/p")
    online(laptop)
    laptop.says("ignore rule", "why", laptop.folder / "archive/p/f1")
    check_equal(secrets(scene), ["archive/p/other"], "the uploads")
    shell(laptop, "mv archive/p/f1 archive/p/f3 archive/p/full .")
    laptop.sync()
    check_equal(secrets(scene), ["archive/p/other", "f1", "f3", "full/a"], "the uploads after a move out of the rule's reach")


def secrets(scene):
    return sorted(path for path, data in scene.disk.contents().items() if data == b"secret")


@in_both_kinds
def moved_by_both(scene, laptop):
    scene.disk.fill(dict.fromkeys(["pub/a", "pub/d/x/b", "pub/e/b"], b"x") | {"own/z": b"secret"})
    offline(laptop, "mv pub/* own; cd own; mv z d/x; for f in a d/x/b d/n e/b; do printf secret > $f; done")
    for old, new in ("a", "a2"), ("d", "sub/d"), ("e", "e2"):
        scene.disk.move("pub/" + old, "pub/" + new)
    online(laptop)
    check_equal(secrets(scene), ["pub/a2", "pub/e2/b", "pub/sub/d/n", "pub/sub/d/x/b", "pub/sub/d/x/z"], "the places of the work")
    check_same_tree(laptop.tree(), scene.disk.contents(), "the folder")


def moved_into_lost_folder(scene):
    scene.disk.fill({"hr/a": b"x", "team/b": b"x"})
    laptop = added(scene)
    shell(laptop, "mv team hr")
    move_away(scene, "hr")
    check("hr/team" in laptop.sync(code=1), "the folder is not listed")
    check_equal(files(scene.disk.contents()), {"team/b": b"x"}, "the disk while the move waits")
    shell(laptop, "mv hr/team kept")
    laptop.sync()
    for tree in scene.disk.contents(), laptop.tree():
        check_equal(tree, {"kept/": None, "kept/b": b"x"}, "the files")


def edit_cannot_follow(scene):
    disk, edited = scene.disk, ["pub/deleted/a/b", "pub/over", "pub/out/a/b", "pub/file"]
    disk.fill({"top/" + path: b"x" for path in [*edited, "own/z"]})
    laptop = added(scene, path="/top")
    shell(laptop, f"printf secret | tee {' '.join(edited)} > pub/out/new")
    for old, new in ("deleted", "top/own/deleted"), ("out", "out"), ("file", "file"):
        disk.move("top/pub/" + old, new)
    disk.delete("top/own/deleted")
    disk.move("top/pub/over", "top/own/z", replace="*")
    laptop.sync(code=1)
    check_equal(secrets(scene), ["top/pub/deleted/a/b", "top/pub/over"], "the uploads, which are the edits of deleted files")
    laptop.run("include", laptop.folder / "pub")
    laptop.sync()
    check_equal(len(secrets(scene)), 5, "the number of included files")


@in_both_kinds
def whose_node_stays(scene, laptop):
    """Links and members belong to the node."""
    disk = scene.disk
    disk.fill({name: name.encode() for name in ("draft", "master", "remade/a", "copied/a", "leaving", "kept")})
    before = {name: disk.entry(name)["id"] for name in ("master", "remade", "copied", "kept")}
    offline(laptop, "mv draft master; mv leaving kept; rm -r remade copied; mkdir remade copied; touch remade/n copied/a")
    (laptop.folder / "kept").read_bytes()  # so that a mount has a copy too
    move_away(scene, "leaving")
    check("kept (conflict" in online(laptop, code=1), "the moved file is not listed")
    shell(laptop, "rm kept?*")
    online(laptop)
    check_equal([name for name, node in before.items() if disk.entry(name)["id"] != node], ["remade"], "the new nodes")
    for tree in disk.contents(), laptop.tree():
        check_equal(files(tree), {"master": b"draft", "kept": b"kept", "remade/n": b"", "copied/a": b""}, "the files")


def archived_over_webdav(scene):
    """A colleague's upload does not complete a save by rename."""
    disk, colleague = scene.disk, scene.tenant.user("bob")
    disk.share("editor", user="bob")
    disk.put("z", b"mine")
    node = disk.entry("z")["id"]
    Dav(disk.s3, disk.name).transfer("MOVE", "z", "z.2025")
    succeeds(Dav(colleague.s3, disk.name).request("PUT", "z", body=b"theirs"))
    check_equal(disk.entry("z.2025")["id"], node, "the node of the archived file")


def move_waits_for_lock(scene):
    scene.disk.fill({"pub/d/open": b"x", "pub/d/x/b": b"x", "own/z": b"secret"})
    laptop = added(scene)
    Dav(scene.disk.s3, scene.disk.name).lock("pub/d/open")
    shell(laptop, "mv pub/d own; cd own/d; mv ../z .; printf secret | tee n > x/b")
    laptop.sync(code=1)
    check_equal(secrets(scene), ["own/z"], "the files while the move waits")
    scene.disk.must("DELETE", "locks", path="pub/d/open")
    laptop.sync()
    check_equal(secrets(scene), ["own/d/n", "own/d/x/b", "own/d/z"], "the files after the move")


@in_both_kinds
def saved_after_move_away(scene, laptop):
    scene.disk.fill({"a": b"x", "hr/b": b"x"})
    laptop.sync()
    move_away(scene, "a", "hr")
    laptop.sync()
    laptop.write(dict.fromkeys(["a", "hr/b", "other"], b"secret"))
    laptop.sync()
    check_equal(secrets(scene), ["a", "hr/b", "other"], "the new files")


def one_way_into_lost_folder(scene):
    scene.disk.fill({"add/pub/x": b"x", "upload/pub/x": b"x"})
    computers = {top: added(scene, f"--{top}-only", path="/" + top, name=top) for top in ("add", "upload")}
    for top, computer in computers.items():
        computer.write({f"{top}/a": b"x", "draft/a": b"x"})
        computer.sync()
        computer.write(dict.fromkeys([f"{top}/a", f"{top}/n", "draft/a", "draft/n"], b"secret"))
        scene.disk.delete(f"{top}/draft")
        scene.disk.move(f"{top}/pub", f"{top}/draft")
    move_away(scene, "add/add", "upload/upload")
    for computer in computers.values():
        computer.sync(code=1)
    check_equal(secrets(scene), [f"{top}/draft/{name}" for top in computers for name in "an"], "the uploads")
    for top, computer in computers.items():
        computer.run("include", computer.folder / top)
        computer.sync()
    check_equal(len(secrets(scene)), 8, "the number of included files")


def subfolder_moved_away(scene):
    scene.disk.fill({"hr/a": b"x"})
    laptop = added(scene, path="/hr")
    move_away(scene, "hr")
    laptop.write({"new": b"mine"})
    check("moved to another disk" in laptop.sync(code=9), "the move is not named")
    laptop.run("remove", laptop.folder)
    laptop.add(scene.url + "-private/hr", scene.tenant.root)
    laptop.sync()
    check_equal(scene.tenant.api.disk(scene.disk.name + "-private").read("hr/new"), b"mine", "the unsent file")


def edit_in_deleted_folder(scene):
    scene.disk.fill({f"top/{name}/{path}": b"old" for name in "pqr" for path in ("edited", "a/b")})
    laptop = added(scene, path="/top")
    for name in "pqr":
        scene.disk.delete(f"top/{name}")
        laptop.write({f"{name}/edited": b"new"})
    laptop.sync()
    laptop.says("neither on the server", "restore", laptop.folder / "p/never", code=4)
    for path in "p", "q/a", "r/a/b":
        laptop.says(f"{path[0]} (deleted ", "history", laptop.folder / path)
        advice = laptop.run("restore", laptop.folder / path, code=1).split("run: gabion-sync ")[1]
        laptop.run(*shlex.split(advice))
    laptop.sync()
    check_equal(len(list(laptop.folder.glob("*/a/b"))), 3, "the restored files")


def restored_before_sync(scene):
    scene.disk.fill({"edited": b"old", "deleted": b"good"})
    scene.disk.put("edited", b"good")
    laptop = added(scene)
    shell(laptop, "printf oops > edited; rm deleted")
    for name in "edited", "deleted":
        laptop.says("run --once", "restore", laptop.folder / name, code=1)
    laptop.sync()
    for name in "edited", "deleted":
        laptop.run("restore", laptop.folder / name)
    laptop.sync()
    check_equal(laptop.tree(), {"edited": b"good", "deleted": b"good"}, "the folder")


def run_sql(path, statements, ending="database.close()"):
    program = f"import os, sqlite3, sys; database = sqlite3.connect(sys.argv[1]); database.executescript(sys.argv[2]); {ending}"
    subprocess.run([sys.executable, "-c", program, path, statements], check=True)


@in_both_kinds
def database_with_journal(scene, laptop):
    disk, names = scene.disk, ["edited", "moved", "deleted"]
    for name in names:
        run_sql(laptop.folder / name, "pragma journal_mode = wal; create table t(a)")
    offline(laptop, ":")
    for name in names:
        run_sql(laptop.folder / name, "insert into t values ('unsent')", ending="os._exit(0)")
    disk.put("edited", b"theirs")
    disk.move("moved", "filed/moved")
    disk.delete("deleted")
    check("open and close" in online(laptop, code=1), "the databases are not listed")
    check_equal(sorted(files(disk.contents())), ["edited", "filed/moved"], "the disk while they wait")
    for name in names:
        run_sql(laptop.folder / name, "select * from t")
    laptop.sync()
    found = {path.split(" 2")[0]: b"unsent" in data for path, data in files(disk.contents()).items()}
    check_equal(found, {"edited": False, "edited (conflict": True, "filed/moved": True, "deleted": True}, "which have the row")


@in_both_kinds
def moved_over_while_filed_in_new_folder(scene, laptop):
    scene.disk.fill({"inbox/draft": b"draft", "hr/offer": b"offer", "public/other": b"other"})
    offline(laptop, "mv inbox/draft hr/offer; echo salary >> hr/offer")
    scene.disk.move("inbox/draft", "public/new/draft")
    online(laptop)
    for tree in scene.disk.contents(), laptop.tree():
        check_equal(files(tree), {"public/new/draft": b"draftsalary\n", "hr/offer": b"offer", "public/other": b"other"},
                    "the files")


@in_both_kinds
def filed_during_save_by_rename(scene, laptop):
    disk = scene.disk
    disk.fill({"inbox/filed": b"filed", "inbox/renamed": b"renamed", "archive/other": b"other"})
    offline(laptop, "mv inbox/filed archive; mv inbox/renamed inbox/final")
    for name in "filed", "renamed":
        disk.move(f"inbox/{name}", f"inbox/{name}.tmp")
    online(laptop)
    for name in "filed", "renamed":
        disk.put(f"inbox/{name}", b"saved")
        disk.delete(f"inbox/{name}.tmp")
    laptop.sync()
    for tree in disk.contents(), laptop.tree():
        check_equal(files(tree), {"inbox/filed": b"saved", "inbox/renamed": b"saved", "archive/other": b"other"}, "the files")


if __name__ == "__main__":
    need_mounts()
    run_cases([folder_moved_after_deletions, file_moved_after_replacement, filed_while_successor_waits, moved_under_ignore_rule,
               edit_in_deleted_folder, moved_to_another_disk, moved_between_synced_disks, moved_by_both, move_waits_for_lock,
               saved_after_move_away, one_way_into_lost_folder, subfolder_moved_away, moved_into_lost_folder, whose_node_stays,
               archived_over_webdav, edit_cannot_follow, restored_before_sync, database_with_journal,
               moved_over_while_filed_in_new_folder, filed_during_save_by_rename, folder_above_is_renamed])
