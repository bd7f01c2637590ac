"""Unsent work follows its file, or is withheld if that has left what the folder syncs. A folder takes only litter along.
Arguments choose cases."""

import json
import random
import threading

from disk_api import digest
from meddler import Meddler
from outcome import check, check_equal
from sync_choices import added
from sync_client import check_same_tree, run_cases
from sync_mount import mounted, need_mounts
from sync_people import files, shell
from sync_tidying import in_both_kinds, move_away, offline, online, secrets


def check_withheld(scene, computer, paths, uploaded=()):
    """The files are listed and stay on the computer, until the user follows the advice."""
    output = computer.sync(code=(0, 1))
    check_equal(secrets(scene), sorted(uploaded), "the uploads")
    computer.sync(code=1)
    check(all(text in output for text in [*paths, "gabion-sync include"]), f"{paths} are not all listed in {output}")
    for path in paths:
        computer.run("include", computer.folder / path)
    computer.sync()
    check_equal(len(secrets(scene)), len(uploaded) + len(paths), "the number of files after include")


@in_both_kinds
def moved_out_of_sight(scene, laptop):
    disk, places = scene.disk, ("excluded", "ignored")
    edited = [f"pub/{place}-{name}" for place in places for name in ("file", "folder/a/b")]
    disk.fill(dict.fromkeys([*edited, "pub/remade/a", "pub/open/a/b", "excluded/x"], b"x"))
    shell(laptop, "echo ignored/ > .gabion/ignore")
    laptop.sync()
    laptop.run("exclude", laptop.folder / "excluded")
    edited.append("pub/remade/new")
    offline(laptop, f"printf secret | tee {' '.join(edited)} > /dev/null")
    for name in "excluded-file", "excluded-folder", "remade", "open", "ignored-file", "ignored-folder":
        disk.move(f"pub/{name}", f"{places[name.startswith('ignored')]}/{name}")
    disk.mkdir("pub/remade")
    online(laptop, code=1)
    laptop.write({"pub/open/a/b": b"secret"})
    check_withheld(scene, laptop, edited, ["pub/open/a/b"])


@in_both_kinds
def released_by_a_move(scene, laptop):
    scene.disk.fill(dict.fromkeys(["hr/a/moved", "renamed", "saved"], b"x"))
    offline(laptop, "printf secret | tee hr/a/moved renamed > saved")
    move_away(scene, "hr", "renamed", "saved")
    online(laptop, code=1)
    shell(laptop, "mv hr/a/moved .; mv renamed mine; mv saved saved.bak; printf secret > saved")
    check_withheld(scene, laptop, ["saved", "saved.bak"], ["mine", "moved"])
    check("hr/" not in laptop.tree(), "the emptied folder stays")


def one_way_out_of_subfolder(scene):
    for flow in "upload", "add":
        scene.disk.fill({f"{flow}/hr/old": b"x"})
        computer = added(scene, f"--{flow}-only", path="/" + flow, name=flow)
        computer.write({"hr/a": b"x"})
        computer.sync()
        scene.disk.move(f"{flow}/hr", f"own/{flow}")
        computer.write(dict.fromkeys(["hr/a", "hr/new"], b"secret"))
        check_withheld(scene, computer, ["hr/a", "hr/new"], secrets(scene))


def upload_only_makes_room(scene):
    disk, laptop = scene.disk, added(scene, "--upload-only")
    laptop.write({"pub/h": b"secret", "own/x": b"x", "swap/f": b"F", "swap/g": b"G", "stub": b"x"})
    laptop.sync()
    for old, new in ("pub/h", "own/n"), ("swap/f", "swap/t"), ("swap/g", "swap/f"), ("swap/t", "swap/g"), ("stub", "own/stub"):
        disk.move(old, new)
    disk.put("stub", b"theirs")
    shell(laptop, "printf mine | tee own/n stub > t; mv t swap/f")
    laptop.sync()
    found = {path.split(" 2")[0]: data for path, data in files(disk.contents()).items() if data != b"x"}
    check_equal(found, {"own/n": b"mine", "own/n (conflict": b"secret", "swap/f": b"mine", "swap/f (conflict": b"G",
                        "swap/g": b"F", "stub": b"mine", "stub (conflict": b"theirs"}, "the disk")


def moved_out_of_share(scene):
    disk, member = scene.disk, scene.tenant.user("member")
    disk.fill(dict.fromkeys(["pub/file", "pub/deleted", "pub/hr/a/b", "pub/hr/same"], b"x") | {"pub/filed": b"filed"})
    disk.share("editor", user="member", path="pub")
    (share,) = [each["name"] for each in member.disks() if each.get("shared")]
    laptop = scene.bare_computer("laptop")
    laptop.add(f"{scene.server.endpoint}/{share}", member.s3.credentials)
    laptop.sync()
    shell(laptop, "printf secret | tee file deleted hr/new > hr/a/b; mv filed kept")
    disk.move("pub/file", "file")
    disk.delete("pub/deleted")
    disk.move("pub/hr", "hr")
    disk.delete("pub/filed")
    laptop.sync(code=1)
    check_equal((laptop.folder / "kept").read_bytes(), b"filed", "a renamed file whose deletion only a listing shows")
    shell(laptop, "rm kept")
    check_withheld(scene, laptop, ["file", "hr/a/b", "hr/new"], ["pub/deleted"])


def moved_before_expired_cursor(scene):
    refusals = [json.dumps({"error": {"code": "CursorExpired", "message": "Expired."}}).encode()]

    def expire(exchange):
        if "/changes?" in exchange.target and refusals:
            exchange.respond(410, {"Content-Type": "application/json"}, refusals.pop())
        else:
            exchange.forward()

    scene.disk.fill({"hr/a": b"secret", "other": b"x"})
    with Meddler(scene.disk.s3.port) as proxy:
        laptop = scene.computer("laptop", proxy.url)
        laptop.sync()
        move_away(scene, "hr")
        proxy.rule = expire
        check_withheld(scene, laptop, ["hr/a"])


@in_both_kinds
def saved_at_old_path(scene, laptop):
    disk, names = scene.disk, ["before", "after", "backup", "folder/a/b", "both", "renamed"]
    disk.fill({"pub/" + name: b"x" for name in names})
    offline(laptop, "cd pub; for f in before renamed; do printf secret > t; mv t $f; done; printf secret > backup; echo 1 > both")
    for name in "before", "after", "folder", "both":
        disk.move("pub/" + name, "own/deep/" + name)
    disk.move("pub/backup", "own/backup.bak")
    disk.move("pub/renamed", "pub/other name")
    disk.put("own/deep/both", b"2")
    online(laptop)
    (copy,) = [path for path, data in disk.contents().items() if data == b"1\n"]
    check(copy.startswith("own/deep/both (conflict"), f"the conflicting edit is {copy}")
    laptop.write(dict.fromkeys(["pub/after", "pub/folder/a/b", "pub/folder/a/new"], b"secret"))
    laptop.sync()
    check_equal(secrets(scene), ["own/deep/before", "pub/after", "pub/backup", "pub/folder/a/b", "pub/folder/a/new",
                                 "pub/other name"], "the edits and the new files")


@in_both_kinds
def changed_on_the_way_to_another_disk(scene, laptop):
    scene.disk.fill({name: name.encode() for name in ("hr/pay", "hr/same", "letter")})
    scene.tenant.api.create(scene.disk.name + "-private")
    laptop.add(scene.url + "-private", scene.tenant.root, folder=laptop.home / "Private")
    colleague = added(scene, name=scene.disk.name)
    colleague.write(dict.fromkeys(["hr/pay", "letter"], b"secret"))
    edit = "echo more >> ../Private/hr/pay" if laptop.daemon is None else ":"  # a file that leaves a mount loses its identity
    offline(laptop, f"mv hr ../Private; {edit}; mv letter ../Private/renamed")
    online(laptop)
    check_withheld(scene, colleague, ["hr/pay", "letter"])


def saves_are_no_moves(scene):
    """Neither a pause nor a copy in another synced folder makes a save by rename end the file's history."""
    laptop, names = added(scene), ["paused", "copied", "linked"]
    scene.tenant.api.create(scene.disk.name + "-private")
    laptop.add(scene.url + "-private", scene.tenant.root, folder=laptop.home / "Private")
    laptop.start().write({name: name.encode() for name in names})
    offline(laptop, "cp -p copied ~/Private; ln linked ~/Private")
    online(laptop)
    nodes = [scene.disk.entry(name)["id"] for name in names]
    shell(laptop, "sed -i s/e/E/ *")
    laptop.sync()
    check_equal([scene.disk.entry(name)["id"] for name in names], nodes, "the nodes")


@in_both_kinds
def overruled_move_replaces_nothing(scene, laptop):
    scene.disk.fill({"d/draft": b"1", "final": b"2"})
    offline(laptop, "mv d/draft final")
    scene.disk.move("d/draft", "d/renamed")
    online(laptop)
    for tree in scene.disk.contents(), laptop.tree():
        check_equal(files(tree), {"d/renamed": b"1", "final": b"2"}, "the files")


def withheld_placeholders(scene):
    """One is fetched while the disk has its bytes. The other has none, and must not stay as a file that cannot be read."""
    disk, editor = scene.disk, scene.tenant.user("mover")
    disk.fill({"d/kept": b"kept", "d/erased": b"erased", "d/other": b"x"})
    laptop = mounted(scene)
    offline(laptop, "mv d/kept d/erased .")
    move_away(scene, "d/erased")
    for name in disk.name, disk.name + "-private":
        scene.tenant.api.disk(name).share("editor", user="mover")
    editor.disk(disk.name).must("POST", "moves", {"nodes": [disk.entry("d/kept")["id"]], "disk": name, "parent": "root"})
    output = online(laptop, code=1)
    disk.must("DELETE", "trash", all="true")
    check_equal(files(laptop.tree()), {"kept": b"kept", "d/other": b"x"}, "the files")
    check(".gabion/Lost" in output, f"the lost file is not reported in {output}")
    shell(laptop, "rm .gabion/Lost/erased; rmdir .gabion/Lost")
    laptop.run("include", laptop.folder / "kept")
    laptop.sync()
    check_equal(disk.contents(), laptop.tree(), "the disk")


def save_in_flight(scene):
    """A batch, a delta, and an upload by reference."""
    large = random.Random(1).randbytes(3 << 20)
    contents = {"small": (b"contract", b"menu"), "delta": (large, large + b"menu"), "instant": (b"contract", large)}
    lock, moves = threading.Lock(), []

    def move_first(exchange):
        with lock:
            if exchange.command != "GET" and moves:
                scene.disk.move(*moves.pop())
        exchange.forward()

    with Meddler(scene.disk.s3.port) as proxy:
        laptop = scene.computer("laptop", proxy.url)
        for name, (old, new) in contents.items():
            laptop.write({"in/a/scan": old})
            laptop.sync()
            laptop.write({"next": new})
            shell(laptop, "mv next in/a/scan")
            moves.append(("in", name))
            proxy.rule = move_first
            laptop.sync()
            check_same_tree(files(scene.disk.contents(name)), {f"{name}/a/scan": new}, "the renamed folder")


@in_both_kinds
def drafts_stay(scene, laptop):
    drafts = ["gear.part", "text~", ".text.swp"]
    scene.disk.fill({"mine/a/x": b"x", "theirs/a/x": b"x"})
    offline(laptop, f"rm -r mine; cd theirs/a; touch .DS_Store {' '.join(drafts)}")
    scene.disk.fill({"mine/a/" + name: b"x" for name in drafts} | {"mine/Thumbs.db": b"x"})
    scene.disk.delete("theirs")
    online(laptop)
    for top, tree in ("mine", scene.disk.contents()), ("theirs", laptop.tree()):
        check({f"{top}/a/{name}" for name in drafts} <= tree.keys(), f"drafts are missing from {tree}")
        check(all(path.startswith(top) and not path.endswith("/x") for path in tree), f"a deletion is undone in {tree}")


@in_both_kinds
def sync_during_save(scene, laptop):
    """The save takes so long that its two steps are synced separately."""
    disk = scene.disk
    disk.fill(dict.fromkeys(["pub/edited", "pub/gone"], b"x"))
    offline(laptop, "cd pub; mv edited edited.bak; mv gone gone~")
    disk.put("pub/edited", b"theirs")
    move_away(scene, "pub/gone")
    laptop.run("resume")
    laptop.sync(code=(0, 1))
    shell(laptop, "cd pub; printf mine > edited; printf secret > gone; rm -f edited.bak gone~")
    laptop.sync()
    check_equal(files(disk.contents()), {"pub/edited": b"mine", "pub/gone": b"secret"}, "the files")
    check_equal([each["digest"] for each in disk.history("pub/edited")], [*map(digest, (b"mine", b"theirs", b"x"))], "the history")


@in_both_kinds
def crossed_moves(scene, laptop):
    scene.disk.fill({"pub/a": b"x", "own/b": b"x"})
    offline(laptop, "mv pub own; printf secret > own/pub/a")
    scene.disk.move("own", "pub/own")
    online(laptop)
    for tree in scene.disk.contents(), laptop.tree():
        check_equal(files(tree), {"pub/a": b"secret", "pub/own/b": b"x"}, "the files")


if __name__ == "__main__":
    need_mounts()
    run_cases([moved_out_of_sight, one_way_out_of_subfolder, moved_out_of_share, moved_before_expired_cursor, saved_at_old_path,
               changed_on_the_way_to_another_disk, saves_are_no_moves, save_in_flight, upload_only_makes_room, drafts_stay,
               overruled_move_replaces_nothing, withheld_placeholders, sync_during_save, crossed_moves, released_by_a_move])
