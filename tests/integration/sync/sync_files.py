"""gabion-sync keeps folders and a disk the same: edits, renames, attributes, conflicts, ignore rules, selective sync, odd names,
and a git checkout with a build. Arguments choose cases."""

import contextlib
import sqlite3
import json
import os
import re
import shutil
import subprocess
import unicodedata

from disk_tenant import succeeds
from outcome import check, check_equal, need, wait_until
from relay import Relay
from server import pause
from shifted import shifted_environment
from sync_client import SECONDS, check_same_tree, paths_in, read_tree, run_cases, write_tree


def first_sync_merges(scene):
    scene.disk.fill({"both.txt": b"same", "server/only.txt": b"s", "server/empty/": None})
    succeeds(scene.disk.s3.put(scene.disk.name, "by-s3/both.txt", b"written without a digest"))
    laptop = scene.computer("laptop")
    laptop.write({"both.txt": b"same", "local/only.txt": b"l", "local/empty/": None, "zero": b"",
                  "by-s3/both.txt": b"written without a digest"})
    check("Up to date" in laptop.sync(), "the summary")
    want = {"both.txt": b"same", "server/": None, "server/only.txt": b"s", "server/empty/": None, "local/": None, "zero": b"",
            "local/only.txt": b"l", "local/empty/": None, "by-s3/": None, "by-s3/both.txt": b"written without a digest"}
    check_same_tree(laptop.tree(), want, "the folder")
    check_same_tree(scene.disk.contents(), want, "the disk")
    cursor = scene.disk.head()
    laptop.sync()
    check_equal(scene.disk.changes(cursor)[0], [], "the changes of a second run")


def changes_travel_while_running(scene):
    laptop, desktop = scene.computer("laptop").start(), scene.computer("desktop").start()
    laptop.write({"a/b/note.txt": b"first"})
    desktop.wait_file("a/b/note.txt", b"first")
    desktop.write({"a/b/note.txt": b"second"})
    laptop.wait_file("a/b/note.txt", b"second")
    succeeds(scene.disk.s3.put(scene.disk.name, "a/s3.txt", b"third"))
    laptop.wait_file("a/s3.txt", b"third")
    desktop.wait_file("a/s3.txt", b"third")
    shutil.rmtree(laptop.folder / "a/b")
    wait_until(lambda: not (desktop.folder / "a/b").exists(), SECONDS, "the deletion arrives")
    check(b"first" in laptop.trash() and b"second" in desktop.trash(), "replaced and deleted files are in the local trash")
    recent = [(event["what"], event["path"]) for event in desktop.wait_state("idle")["recent"]]
    check({("downloaded", "a/s3.txt"), ("uploaded", "a/b/note.txt")} <= set(recent), f"the recent files are {recent}")


def renames_transfer_nothing(scene):
    relay = Relay(scene.server.port)
    laptop, desktop = scene.computer("laptop", relay.endpoint), scene.computer("desktop", relay.endpoint)
    laptop.write({name: os.urandom(700_000) for name in ("photos/2025/a.jpg", "photos/b.jpg", "left", "right", "Readme")})
    laptop.sync()
    desktop.sync()
    node, inode = scene.disk.entry("photos/2025/a.jpg")["id"], (desktop.folder / "photos/2025/a.jpg").stat().st_ino
    relay.reset()
    (laptop.folder / "archive").mkdir()
    for old, new in (("photos", "archive/pictures"), ("archive/pictures/2025/a.jpg", "archive/first.jpg"), ("Readme", "README"),
                     ("left", "swap"), ("right", "left"), ("swap", "right")):
        (laptop.folder / old).rename(laptop.folder / new)
    want = laptop.tree()
    laptop.sync()
    desktop.sync()
    check(relay.sent + relay.received < 200_000, f"renames sent {relay.sent} bytes and received {relay.received}")
    for tree in (laptop.tree(), desktop.tree(), scene.disk.contents()):
        check_same_tree(tree, want, "after the renames")
    check_equal(scene.disk.entry("archive/first.jpg")["id"], node, "the node of a moved file")
    check_equal((desktop.folder / "archive/first.jpg").stat().st_ino, inode, "its inode on the other computer")


def save_by_rename_keeps_history(scene):
    laptop = scene.computer("laptop")
    laptop.write({"report.txt": b"1"})
    laptop.sync()
    node, path = scene.disk.entry("report.txt")["id"], laptop.folder / "report.txt"
    laptop.start().wait_state("idle")

    laptop.write({"report.txt.tmp-4711": b"22"})
    (laptop.folder / "report.txt.tmp-4711").rename(path)
    wait_until(lambda: scene.disk.read("report.txt") == b"22", SECONDS, "a save through a temporary file arrives")
    path.rename(laptop.folder / "report.txt~")  # as vim does
    path.write_bytes(b"333")
    (laptop.folder / "report.txt~").unlink()
    wait_until(lambda: scene.disk.s3.get(scene.disk.name, "report.txt").body == b"333", SECONDS, "a save with a backup arrives")
    laptop.sync()
    check_same_tree(scene.disk.contents(), {"report.txt": b"333"}, "the disk")
    check_equal(scene.disk.entry("report.txt")["id"], node, "the file's node")
    versions = json.loads(laptop.run("history", path, "--json"))["versions"]
    check_equal([version["size"] for version in versions], [3, 2, 1], "the sizes in its history")


def times_and_executable_bit(scene):
    laptop, desktop = scene.computer("laptop"), scene.computer("desktop")
    times = {"run.sh": 1_500_000_000_123_456_789, "large.bin": 1_600_000_000_000_000_001, "epoch": 0}
    laptop.write({"run.sh": b"#!/bin/sh\n", "large.bin": os.urandom(1_200_000), "epoch": b"old"})
    for name, time in times.items():
        os.utime(laptop.folder / name, ns=(time, time))
    for name in ("run.sh", "large.bin"):
        (laptop.folder / name).chmod(0o755)

    def attributes(computer):
        return {name: ((computer.folder / name).stat().st_mtime_ns, os.access(computer.folder / name, os.X_OK)) for name in times}
    laptop.sync()
    desktop.sync()
    check_equal(attributes(desktop), {name: (time, name != "epoch") for name, time in times.items()}, "on the other computer")
    (desktop.folder / "run.sh").chmod(0o644)
    os.utime(desktop.folder / "large.bin", ns=(5, 1_700_000_000_000_000_000))
    (desktop.folder / "epoch").write_bytes(b"new")  # the same size, and then the same time
    os.utime(desktop.folder / "epoch", ns=(0, 0))
    want = attributes(desktop)
    desktop.sync()
    laptop.sync()
    check_equal((attributes(laptop), attributes(desktop)), (want, want), "after a change of the attributes alone")
    check_equal(laptop.tree()["epoch"], b"new", "an edit that keeps size and time")


def conflicts_keep_both(scene):
    laptop, desktop = scene.computer("laptop"), scene.computer("desktop")
    desktop.run("config", "device", "desktop")
    laptop.write({"plan.txt": b"base", "kept.txt": b"base", "box/old.txt": b"old"})
    laptop.sync()
    desktop.sync()
    laptop.write({"plan.txt": b"from the laptop", "same.txt": b"twice", "clash": b"a file"})
    (laptop.folder / "kept.txt").unlink()
    shutil.rmtree(laptop.folder / "box")
    desktop.write({"plan.txt": b"from the desktop", "same.txt": b"twice", "kept.txt": b"edited", "box/new.txt": b"new",
                   "clash/inside": b"a folder"})
    for computer in (laptop, desktop, laptop):
        computer.sync()
    tree = laptop.tree()
    check_same_tree(desktop.tree(), tree, "the other computer")
    check_same_tree(scene.disk.contents(), tree, "the disk")
    check_equal(sorted(data for data in tree.values() if data),
                [b"a file", b"a folder", b"edited", b"from the desktop", b"from the laptop", b"new", b"twice"], "the contents")
    copy = next(name for name, data in tree.items() if data == b"from the desktop")
    check(re.fullmatch(r"plan \(conflict [-0-9 ]+ desktop\)\.txt", copy), f"the conflict copy is named {copy}")
    for computer in (laptop, desktop):
        computer.says(str(computer.folder / copy), "conflicts")
    (desktop.folder / copy).unlink()
    desktop.sync()
    check(copy not in desktop.run("conflicts"), "a deleted conflict copy is still listed")


def ignore_rules(scene):
    laptop = scene.computer("laptop")
    rules = b"\xef\xbb\xbf# Saved on Windows\r\nbuild/\r\n*.log\r\n!keep.log\r\n"
    laptop.write({".gabionignore": rules, "build/a.o": b"o", "x.log": b"x", "keep.log": b"k", ".DS_Store": b"d",
                  "notes.txt": b"n", ".gabion/ignore": b"/private\n", "private": b"p"})
    laptop.start().sync()
    check_equal(sorted(scene.disk.contents()), [".gabionignore", "keep.log", "notes.txt"], "the disk")
    laptop.says("ignore rule", "why", laptop.folder / "build/a.o")

    with open(laptop.folder / ".gabionignore", "wb") as file:  # as a slow editor saves it
        pause(0.2)
        file.write(b"build/\nnotes.txt\n")
    wait_until(lambda: "x.log" in scene.disk.walk(), SECONDS, "a file is uploaded when its rule goes")
    laptop.write({"notes.txt": b"changed"})
    laptop.sync()
    check_equal(scene.disk.read("notes.txt"), b"n", "a file that became ignored, on the server")
    (laptop.folder / "notes.txt").unlink()
    laptop.sync()
    check_equal(scene.disk.read("notes.txt"), b"n", "and after it is deleted here")

    laptop.write({".gabionignore": b"\0\1\2"})
    check(".gabionignore" in laptop.sync(code=9), "rules that cannot be read stop the folder")
    check("build/" not in scene.disk.walk(), "an ignored folder was uploaded without the rules")


def selective_sync(scene):
    everything = {"videos/": None, "videos/a": b"a", "videos/b": b"b", "[old]/": None, "[old]/c": b"c",
                  "work/": None, "work/d": b"d"}
    everything |= {f"videos/{i}": b"more than a mass deletion" for i in range(120)}
    scene.disk.fill(everything)
    laptop = scene.bare_computer("laptop")
    laptop.add(scene.url, scene.tenant.root, "--exclude", "./[old]/")
    laptop.start().sync()
    check("[old]/" not in laptop.tree() and "videos/a" in laptop.tree(), f"the folder has {laptop.tree()}")
    laptop.run("exclude", "videos/", cwd=laptop.folder)
    wait_until(lambda: not (laptop.folder / "videos").exists(), SECONDS, "the excluded folder goes")
    check_equal(laptop.wait_state("idle")["excluded"], ["[old]", "videos"], "the exclusions")
    laptop.says("excluded", "why", "~/Gabion/videos/a")
    check_equal(laptop.trash(), [], "what the excluded files still take up")
    laptop.says("neither in", "exclude", "~/Gabion/Vidoes", code=4)
    laptop.says("as a whole", "include", "~/Gabion/videos/a", code=2)
    laptop.says("not excluded", "include", "~/Gabion/work", code=4)
    laptop.stop()

    laptop.write({"work/d": b"edited"})
    laptop.run("exclude", "work")
    laptop.sync()
    check_same_tree(scene.disk.contents(), everything, "the disk after excluding")
    check_equal(laptop.tree().get("work/d"), b"edited", "an edit in an excluded folder")
    laptop.run("include", "[old]", "videos", "work", cwd=laptop.folder)
    laptop.sync()
    tree = laptop.tree()
    check_same_tree(tree, scene.disk.contents(), "after including")
    check(everything.keys() <= tree.keys() and b"edited" in tree.values(), f"after including, the folder has {tree}")


def rules_of_subfolders(scene):
    scene.disk.fill({"app/": None, "app/.gabionignore": b".env\n/build/\n"})
    laptop = scene.computer("laptop")
    laptop.write({"app/.env": b"secret", "app/build/a.o": b"o", "app/src/.env": b"secret", "app/src/build/b": b"b", ".env": b"top"})
    laptop.sync()
    want = {".env", "app/", "app/.gabionignore", "app/src/", "app/src/build/", "app/src/build/b"}
    check_equal(set(scene.disk.contents()), want, "the disk after a first sync")
    laptop.start().sync()
    (laptop.folder / "app").rename(laptop.folder / "moved")
    laptop.write({"moved/src/build/.env": b"secret"})
    laptop.sync()
    check_equal(set(scene.disk.contents()), {name.replace("app", "moved") for name in want}, "the disk after a move")
    laptop.write({"moved/.gabionignore": b"\0", "moved/src/later": b"waits"})
    check("not a text file" in laptop.sync(code=1), "the file is not named")
    check(not {"moved/src/later", "moved/.env"} & set(scene.disk.contents()), "files left a folder whose rules are unknown")
    laptop.write({"moved/.gabionignore": b".env\n"})
    wait_until(lambda: {"moved/src/later", "moved/build/a.o"} <= set(scene.disk.walk()), SECONDS, "the new rules apply")
    check(b"secret" not in scene.disk.contents().values(), "an ignored file was uploaded")


def moved_folder(scene):
    laptop = scene.computer("laptop")
    laptop.write({"kept": b"kept", "deleted": b"deleted", "videos/a": b"a"})
    laptop.sync()
    laptop.run("exclude", "~/Gabion/videos")
    laptop.sync()
    laptop.folder = laptop.folder.rename(laptop.home / "Elsewhere")
    (laptop.folder / "deleted").unlink()
    check("keeps its state" in laptop.add(scene.url, scene.tenant.root), "the move is not recognized")
    laptop.sync()
    check_equal((laptop.tree(), sorted(scene.disk.walk())), ({"kept": b"kept"}, ["kept", "videos/", "videos/a"]), "both sides")


def open_database(scene):
    laptop = scene.computer("laptop")
    with contextlib.closing(sqlite3.connect(laptop.folder / "notes.db")) as database:
        database.executescript("pragma journal_mode = wal; create table notes (text); insert into notes values ('first')")
        for path in laptop.folder.glob("notes.db*"):
            shutil.chown(path, laptop.folder.stat().st_uid)
        check("database that is open" in laptop.sync(code=1), "the status does not explain the wait")
        folder = laptop.status()["folders"][0]
        check("notes.db" in paths_in(folder["waiting"]) and not folder["failures"]["count"], f"it is not just waiting: {folder}")
        check_equal(scene.disk.contents(), {}, "the disk while the database is open")
    laptop.sync()
    check_equal(list(scene.disk.contents()), ["notes.db"], "the disk after it was closed")


def wrong_clock(scene):
    laptop = scene.computer("laptop")
    laptop.write({"up": b"up"})
    scene.disk.put("down", b"down")
    shifted = shifted_environment(1200)
    shifted["LD_PRELOAD"] = shutil.copy(shifted["LD_PRELOAD"], laptop.home)  # where an ordinary user can read it
    check("ld.so" not in laptop.run("run", "--once", environment=shifted), "the clock was not shifted")
    check_same_tree(laptop.tree(), scene.disk.contents(), "the folder and the disk")


def odd_names(scene):
    laptop, desktop = scene.computer("laptop"), scene.computer("desktop")
    names = [" spaces ", "🎉 party.txt", "报告/第一章.docx", unicodedata.normalize("NFC", "café"), unicodedata.normalize("NFD", "café"),
             "Case", "case", "CASE/x", "100% a+b&c=d?#", "-rf", "back\\slash", "quote\"'<>", "line\nbreak", "\x1b[31mred", "dot.",
             "\u202egpj.exe", "...", "%2e%2e", "n" * 255, "/".join(["d" * 200] * 5)]
    good = {name: name.encode() for name in names} | {"large \x1b+%?#é": os.urandom(1_100_000)}
    laptop.write(good)
    want = laptop.tree()
    too_long = "/".join(["d" * 200] * 4 + ["e" * 250])
    latin, outside = os.fsdecode(b"caf\xe9\x1b[2J"), scene.directory / "outside"
    laptop.write({latin: b"latin", too_long: b"long"})
    write_tree(outside, {"secret": b"outside"})
    (laptop.folder / "link").symlink_to(outside)
    (laptop.folder / "dangling\x9b").symlink_to("nowhere")
    os.mkfifo(laptop.folder / "pipe")

    output = laptop.sync()
    for text in ("caf\\xe9\\x1b[2J: Its name is not valid UTF-8", "link: It is a symbolic link", "pipe: It is a socket",
                 "1,024 bytes"):
        check(text in output, f"{text!r} is not in:\n{output}")
    desktop.sync()
    check_same_tree(desktop.tree(), want, "the other computer")
    laptop.says("symbolic link", "why", laptop.folder / "link")
    listed = paths_in(laptop.start().wait_state("idle")["unsyncable"])
    check_equal(listed, ["caf\ufffd\x1b[2J", "dangling\x9b", too_long, "link", "pipe"], "what cannot be synced")
    laptop.says("UTF-8", "why", laptop.folder / latin)
    laptop.says("\\x1b[31mred", "why", laptop.folder / "\x1b[31mred")
    laptop.says("Cannot be synced (5)", "status")
    (laptop.folder / latin).rename(laptop.folder / "mended")
    wait_until(lambda: "mended" in scene.disk.walk(), SECONDS, "a renamed file is synced")
    laptop.stop()
    check(b"\x1b" not in laptop.log_path.read_bytes(), "a raw name in the daemon's output")


def git_checkout_and_build(scene):
    laptop, desktop = scene.computer("laptop").start(), scene.computer("desktop").start()

    def run(folder, *command):
        identity = {f"GIT_{who}_{what}": "a@example.com" for who in ("AUTHOR", "COMMITTER") for what in ("NAME", "EMAIL")}
        done = subprocess.run(command, cwd=folder, env=laptop.environment | identity, capture_output=True, text=True, timeout=120,
                              check=False)
        check_equal(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
        return done.stdout
    origin, project = scene.directory / "origin", laptop.folder / "project"
    sources = {f"src/{i % 5}/part{i}.h": f"#define PART{i} {i}\n".encode() for i in range(60)}
    write_tree(origin, sources | {"main.c": b'#include "src/2/part42.h"\nint main(void) { return PART42 - 42; }\n',
                                  "build.ninja": b"rule cc\n  command = clang-19 $in -o $out\nbuild out/main: cc main.c\n",
                                  ".gitignore": b"out\n.ninja*\n", "thing": b"file"})
    for command in ("init -q -b main", "add .", "commit -qm first", "checkout -qb other", "mv src lib", "rm -q thing"):
        run(origin, "git", *command.split())
    write_tree(origin, {"thing/inside": b"folder", "lib/0/part0.h": b"changed"})
    for command in ("add .", "commit -qm second", "checkout -q main"):
        run(origin, "git", *command.split())

    run(laptop.folder, "git", "clone", "-q", "--no-hardlinks", origin, "project")
    desktop.wait_file("project/thing", b"file")
    for command in ("checkout -q other", "checkout -q main", "gc -q", "checkout -q other", "checkout -q main"):
        run(project, "git", *command.split())
    run(project, "ninja")
    want = read_tree(project)
    for computer in (laptop, desktop):
        computer.sync_approving()  # git gc deletes many files
    check_same_tree(read_tree(project), want, "the checkout itself")
    check_same_tree(read_tree(desktop.folder / "project"), want, "the other computer")
    run(desktop.folder / "project", "./out/main")
    run(desktop.folder / "project", "git", "fsck", "--strict")
    check_equal(run(desktop.folder / "project", "git", "status", "--porcelain"), "", "git status on the other computer")


CASES = [first_sync_merges, changes_travel_while_running, renames_transfer_nothing, save_by_rename_keeps_history,
         times_and_executable_bit, conflicts_keep_both, ignore_rules, selective_sync, rules_of_subfolders, moved_folder,
         open_database, wrong_clock, odd_names, git_checkout_and_build]


if __name__ == "__main__":
    need("git", "ninja", "clang-19", "setpriv")
    run_cases(CASES)
