"""After a restore, a computer sends only its user's work and what was lost, and only to the recovered server.
Arguments: the cases to run; by default all."""

import shutil
import sys

from backed_up_site import AFTER, GOOD, LATER, change, files_of, left_out, run_sites
from disaster import flush, moment
from meddler import Meddler
from operator_cli import admin
from outcome import check, check_equal, run_test
from replication import add_remote, must, versioned_bucket
from server import ROOT, pause
from sync_client import Computer
from sync_mount import Mounted, need_mounts

FILED = {"shared/hr/pay": b"old", "shared/one": b"old", "shared/idle/file": b"old", "private/kept": b"old"}
UNSENT = {"private/hr/pay": b"secret", "private/hr/dismissals/new": b"secret", "private/one": b"secret"}


def holders_connect_first(site):
    site.disk.fill(GOOD)
    author, reader, mount = site.computer(), site.computer("--download-only"), site.computer("--on-demand", make=Mounted)
    backup = site.last_backup()
    change(site, author, reader, mount)
    site.recover(backup)
    mount.says(".gabion/Lost", "run", "--once", code=1)
    shutil.rmtree(mount.folder / ".gabion/Lost")
    reader.sync()
    site.check_settled({**AFTER, "docs/deleted": b"wanted"}, author, mount)
    reader.sync()
    check(b"good" not in reader.tree().values(), f"the restored version counts as an edit: {reader.tree()}")


def check_work_follows(site, restore):
    site.disk.fill(FILED)
    then, backup = site.point(), site.last_backup()
    for name in ("hr", "one", "idle"):
        site.disk.move(f"shared/{name}", f"private/{name}")
    laptop, scanner = site.computer(), site.computer("--add-only")
    scanner.write({"private/idle/file": b"old"})
    scanner.sync()
    laptop.write(UNSENT)
    scanner.write({"private/idle/scan": b"secret"})
    restore(then, backup)
    laptop.sync()
    scanner.sync()
    work = {path.replace("private/", "shared/"): data for path, data in UNSENT.items()}
    site.check_settled({**FILED, **work, "shared/idle/scan": b"secret"}, laptop)


def move_is_left_out(site):
    check_work_follows(site, lambda then, backup: site.recover(backup, "--at", then))


def move_is_undone_in_place(site):
    check_work_follows(site, lambda then, _: site.restore(then))


def move_is_lost_twice(site):
    def recover_twice(_, backup):
        site.recover(backup)
        site.add_backup()
        site.recover(site.repository)

    check_work_follows(site, recover_twice)


def share_docs(site):
    bob = site.tenant.user("bob")
    site.disk.share("editor", user="bob", path="docs")
    return next(disk["name"] for disk in bob.disks() if disk["name"].startswith("team--")), bob.s3.credentials


def move_is_undone_in_a_share(site):
    """A folder returns to the share too, so its computers get a listing instead of the changes."""
    files = {f"docs/{path}": data for path, data in FILED.items()}
    site.disk.fill(files)
    (share, guest), then = share_docs(site), site.point()
    site.disk.move("docs/shared/hr", "docs/private/hr")
    site.disk.move("docs/shared/idle", "idle")
    laptop = site.computer(disk=share, key=guest)
    laptop.write({"private/hr/pay": b"secret"})
    site.restore(then)
    laptop.sync()
    site.check_settled({**files, "docs/shared/hr/pay": b"secret"})


def resent_and_undone(site):
    site.disk.fill(GOOD)
    backup = site.last_backup()
    site.disk.put("same", b"2")
    site.disk.put("draft", b"1")
    site.disk.move("moved", "halfway")
    behind = site.computer()
    site.disk.put("same", b"3")
    site.disk.put("draft", b"2")
    site.disk.move("halfway", "moved")
    change(site)
    site.disk.move("docs/edited", "edited")
    author, idle = site.computer(), site.computer()
    site.recover(backup)
    restored = site.disk.head()
    author.sync()
    site.disk.must("POST", "rewind", {"cursor": restored})
    site.check_settled(GOOD, idle, author)
    site.check_settled(GOOD, behind)
    check_equal(left_out(behind), {"same": b"2", "draft": b"1"}, "what was set aside")


def resent_and_taken_from_a_share(site, is_lost_again=False):
    site.disk.fill({**GOOD, "docs/old/file": b"secret"})
    (share, guest), backup = share_docs(site), site.last_backup()
    site.disk.fill({"docs/salary": b"secret", "docs/hr/file": b"secret", "docs/draft": b"draft"})
    site.disk.put("docs/edited", b"lost")
    author, idle, member = site.computer(), site.computer(), site.computer(disk=share, key=guest)
    site.recover(backup)
    author.sync()
    for name in ("salary", "hr", "old"):
        site.disk.move(f"docs/{name}", name)
    site.disk.delete("docs/draft")
    site.disk.put("docs/edited", b"newer")
    want = files_of(site.disk.contents())
    if is_lost_again:
        site.add_backup()
        site.recover(site.repository)
    member.says("gabion-sync include", "run", "--once", code=1)
    site.check_settled(want, idle)
    member.run("include", member.folder / "hr/file")
    member.sync(code=1)
    site.check_settled({**want, "docs/hr/file": b"secret"})


def taken_from_a_share_before_another_loss(site):
    resent_and_taken_from_a_share(site, is_lost_again=True)


def taken_from_a_share_after_an_attack(site):
    site.disk.fill({**GOOD, "docs/hr/file": b"secret"})
    share, guest = share_docs(site)
    idle, editing = (site.computer(disk=share, key=guest) for _ in range(2))
    then = site.point()
    change(site, idle, editing)
    editing.write({"hr/file": b"edited", "hr/new": b"new"})
    site.recover(site.repository, "--at", then)
    site.disk.move("docs/hr", "hr")
    idle.sync()
    editing.says("gabion-sync include", "run", "--once", code=1)
    site.check_settled({**GOOD, "hr/file": b"secret"})


def check_replacements(site, restore):
    """Of a file by a move, of the ignore rules, and of a folder by another of its name."""
    good = {**GOOD, ".gabionignore": b"*.log\n"}
    site.disk.fill(good)
    then = site.point()
    site.disk.put(".gabionignore", b"*.env\n")
    site.disk.delete("docs")
    site.disk.fill({"draft": b"draft", "docs/later": b"later", "loot/deep/file": b"later"})
    laptop, part = site.computer(), site.computer(disk="team/moved")
    for computer in (laptop, part):
        computer.write({"key.env": b"secret"})
        computer.sync()
    (laptop.folder / "draft").rename(laptop.folder / "same")
    (laptop.folder / "loot").rename(laptop.folder / "renamed")
    laptop.write({"docs/unsent": b"secret"})
    restore(then)
    said = laptop.sync(), part.sync()
    good["docs/unsent"] = b"secret"
    site.check_settled(good)
    check(all("key.env" in each for each in said), f"what is withheld is not named: {said}")
    laptop.run("include", laptop.folder / "key.env")
    site.check_settled({**good, "key.env": b"secret"}, laptop)


def replacements_are_left_out(site):
    check_replacements(site, lambda then: site.recover(site.repository, "--at", then))


def replacements_are_undone_in_place(site):
    check_replacements(site, site.restore)


def replaced_folder_is_lost(site):
    site.disk.fill(GOOD)
    backup = site.last_backup()
    site.disk.delete("docs")
    site.disk.fill({"docs/later": b"secret"})
    first, second = site.computer(), site.computer()
    site.recover(backup)
    site.check_settled({**GOOD, "docs/later": b"secret"}, first, second)


def resent_and_left_out(site):
    site.disk.fill(GOOD)
    first, second, backup = site.computer(), site.computer(), site.last_backup()
    change(site, first, second)
    site.recover(backup)
    site.add_backup()
    then = site.point()
    first.sync()
    site.recover(site.last_backup(), "--at", then)
    site.check_settled(GOOD, second, first)
    check_equal(left_out(second), LATER, "what was set aside")


def recovery_is_repeated(site):
    flush(site.server)
    for options, code in (((), 6), (("--rehearsal",), 5)):
        with site.new_server() as spare:
            site.repository.restore(spare, *options, "--yes", "--wait")
            site.disk.put(site.fresh("later").name, b"later")
            flush(site.server)
            check("empty drives" in site.repository.restore(spare, "--yes", "--wait", code=code).stderr, "the advice")


def key_after_a_recovery(site):
    site.disk.fill(GOOD)
    (share, guest), then, backup = share_docs(site), site.point(), site.last_backup()
    for path in ("docs/edited", "docs/edited too"):
        site.disk.put(path, b"later")
    laptop, member = site.computer(), site.computer(disk=share, key=guest)
    site.recover(backup)
    site.attach(backup)
    site.restore(then, "--key", "docs/edited")
    member.sync()
    site.check_settled({**GOOD, "docs/edited too": b"later"}, laptop)
    check_equal(left_out(laptop), {"docs/edited": b"later"}, "what was set aside")


def prefix_was_renamed(site):
    site.disk.fill(GOOD)
    then, backup = site.point(), site.last_backup()
    site.disk.fill({"docs/note": b"evil", "docs/deep/note": b"evil", "moved/work": b"lost"})
    site.disk.move("docs", "locked")
    laptop = site.computer()
    site.recover(backup)
    site.attach(backup)
    site.restore(then, "--prefix", "docs/")
    site.restore(then, "--key", "moved/work", code=10)
    site.check_settled({**GOOD, "moved/work": b"lost"}, laptop)


def rewind(site, cursor, path=""):
    check_equal(site.disk.must("POST", "rewind", {"cursor": cursor, "path": path})["failures"], [], "the rewind's failures")


def moved_back_over_lost_changes(site):
    """The backup has the moves, but not the edits. Each top folder is restored in another way."""
    moves = {"renamed/d": "renamed/lock", "filed/d": "filed/out/lock", "key/d/s/a": "key/d/s/lock", "one/d": "one/lock",
             "sub/d": "sub/lock", "again/d": "again/lock"}
    tops = [path.split("/")[0] for path in moves]
    good = {f"{top}/{path}": b"good" for top in tops for path in ("d/s/a", "out/work")}
    site.disk.fill({**good, "docs/work": b"good", "one/d/work": b"good"})
    (share, guest), then = share_docs(site), site.point()
    for move in moves.items():
        site.disk.move(*move)
    backup = site.last_backup()
    evil = {path: b"evil" for path in files_of(site.disk.contents()) if not path.endswith("work")}
    work = {path: b"lost" for path in files_of(site.disk.contents()).keys() - evil.keys()}
    evil["renamed/lock/new/note"] = b"note"
    for path, data in {**evil, **work}.items():
        must(site.disk.s3.put("team", path, data))
    laptop, part, member = site.computer(), site.computer(disk="team/renamed/lock"), site.computer(disk=share, key=guest)
    site.recover(backup)
    site.attach(backup)
    for path in ("renamed/d/", "filed/d/", "key/d/s/a", "one/d/s/a", "sub/d/s/", "again/d/"):
        job = site.restore(then, "--prefix" if path.endswith("/") else "--key", path)
    site.disk.move("again/d", "again/later")
    good["again/later/s/a"] = good.pop("again/d/s/a")
    part.sync()
    member.sync()
    check_equal(site.disk.read("docs/work"), b"lost", "the work in a share that was not restored")
    site.check_settled({**good, **work}, laptop)
    check_equal(sorted(left_out(laptop).values()), sorted(evil.values()), "what was set aside")
    check(".gabion/left-out" in str(job["notes"]), f"no note tells of the lost changes: {job}")


def share_moves_after_its_restore(site):
    site.disk.fill(GOOD)
    (share, guest), then, backup = share_docs(site), site.point(), site.last_backup()
    site.disk.put("docs/edited", b"evil")
    member = site.computer(disk=share, key=guest)
    site.recover(backup)
    site.attach(backup)
    site.restore(then, "--prefix", "docs/")
    site.disk.move("docs", "papers")
    member.sync()
    check_equal((site.disk.read("papers/edited"), left_out(member)), (b"good", {"edited": b"evil"}), "the two versions")


def check_lost_changes_are_undone(site, undo):
    """One computer is away. The other has learnt of the loss, but a quota has kept it from sending."""
    site.disk.fill(GOOD)
    then, backup = site.point(), site.last_backup()
    evil, work = {"docs/edited": b"evil edit", "docs/new/note": b"evil note"}, {"same": b"lost work"}
    for path, data in {**evil, **work}.items():
        must(site.disk.s3.put("team", path, data))
    away, waiting = site.computer(), site.computer()
    site.recover(backup)
    site.attach(backup)
    recovered = site.disk.head()
    site.tenant.admin("quota", "set", "--bucket", "team", "--bytes", "1")
    waiting.sync(code=1)
    site.tenant.admin("quota", "set", "--bucket", "team", "--bytes", "1GB")
    site.check_settled(GOOD)
    undo(then, recovered)
    site.check_settled({**GOOD, **work}, waiting, away)
    for computer in (waiting, away):
        check_equal(left_out(computer), evil, "what was set aside")
    (waiting.folder / ".gabion/left-out/docs/edited").rename(waiting.folder / "docs/edited")
    site.check_settled({**GOOD, **work, "docs/edited": b"evil edit"}, waiting)


def lost_changes_are_rewound(site):
    check_lost_changes_are_undone(site, lambda _, cursor: rewind(site, cursor, "docs"))


def lost_changes_are_undone_in_place(site):
    check_lost_changes_are_undone(site, lambda then, _: site.restore(then, "--prefix", "docs/"))


def oldest_rewind_still_counts(site):
    site.disk.fill(GOOD)
    backup = site.last_backup()
    site.disk.put("docs/edited", b"evil")
    laptop = site.computer()
    site.recover(backup)
    for path in ["docs"] + ["moved"] * 25:
        rewind(site, site.disk.head(), path)
    site.check_settled(GOOD, laptop)


def check_unsent_moves(site, undo):
    """They apply to the restored versions, and bring no undone version back."""
    moves = {"renamed": "other", "filed": "docs/filed", "over": "same", "saved": "saved.bak", "a": "tmp", "b": "a", "tmp": "b"}
    good = {name: f"good {name}".encode() for name in moves.keys() - {"tmp"} | {"edited", "sent"}}
    site.disk.fill({**GOOD, **good})
    then, cursor, entries = site.point(), site.disk.head(), site.disk.walk()
    for name in good:
        site.disk.put(name, f"evil {name}".encode())
    laptop, senders = site.computer(), [site.computer(mode) for mode in ("--upload-only", "--add-only")]
    for sender in senders:
        sender.write({"sent": b"evil sent"})
        sender.sync()
    for old, new in {**moves, "edited": "mine"}.items():
        (laptop.folder / old).rename(laptop.folder / new)
    laptop.write({"mine": b"work", "saved": good["saved"]})
    undo(then, cursor, [entries[name] for name in good])
    for sender in reversed(senders):
        (sender.folder / "sent").rename(sender.folder / "wanted")
        sender.sync()
    laptop.sync()
    (copy,) = laptop.folder.glob("mine (conflict*")
    origins = {"other": "renamed", "docs/filed": "filed", "same": "over", "a": "b", "b": "a", "saved": "saved", "mine": "edited",
               "wanted": "sent"}
    site.check_settled({**GOOD, **{path: good[origin] for path, origin in origins.items()}, copy.name: b"work"}, laptop)


def unsent_moves_after_a_restore_in_place(site):
    check_unsent_moves(site, lambda then, *_: site.restore(then))


def unsent_moves_after_a_rewind(site):
    check_unsent_moves(site, lambda _, cursor, __: rewind(site, cursor))


def unsent_moves_after_older_versions_return(site):
    def undo(_, __, entries):
        for entry in entries[1:]:
            site.disk.do("revert", node=entry["id"], revision=entry["revision"], if_revision="*")
        path = entries[0]["path"]
        must(site.disk.s3.request("DELETE", f"/team/{path}", [("versionId", site.disk.walk()[path]["revision"])]))

    check_unsent_moves(site, undo)


def rewind_before_an_expired_cursor(site):
    refusals = [b'{"error": {"code": "CursorExpired", "message": "Expired."}}']

    def expire(exchange):
        if "/changes?" in exchange.target and refusals:
            exchange.respond(410, {"Content-Type": "application/json"}, refusals.pop())
        else:
            exchange.forward()

    site.disk.fill(GOOD)
    cursor, laptop = site.disk.head(), Computer(site.fresh("computer"))
    site.disk.put("same", b"evil")
    with Meddler(site.server.port) as proxy:
        laptop.add(f"{proxy.url}/team", site.tenant.root)
        laptop.sync()
        (laptop.folder / "same").rename(laptop.folder / "other")
        rewind(site, cursor)
        proxy.rule = expire
        site.check_settled({"other" if path == "same" else path: data for path, data in GOOD.items()}, laptop)


def check_overlaps_are_refused(site, restore):
    site.disk.fill(GOOD)
    (share, guest), root = share_docs(site), site.tenant.root
    behind, ahead = (site.computer(disk=share, key=guest) for _ in range(2))
    whole, follower, then = site.computer(), site.computer(), site.point()
    change(site, ahead, whole, follower)
    restore(then)
    follower.sync()
    for computer in (behind, ahead, whole, follower):
        computer.run("remove", computer.folder)
    outer, url = site.fresh("outer"), site.server.endpoint
    shutil.copytree(ahead.folder, outer / "docs")
    for computer, folder, disk, key in ((whole, whole.folder, "team", root), (whole, whole.folder / "docs", "team/docs", root),
                                        (whole, whole.folder / "docs", share, guest), (ahead, ahead.folder, "team/docs", root),
                                        (ahead, outer, "team", root)):
        check("must not come back" in computer.add(f"{url}/{disk}", key, folder=folder, code=2), f"{folder} as {disk}")
    whole.add(f"{url}/team", root, folder=whole.folder / "empty")
    behind.add(f"{url}/team/docs", root)
    follower.add(f"{url}/{share}", guest, folder=follower.folder / "docs")
    for computer in (whole, behind, follower):
        computer.sync()
    site.check_settled(GOOD)


def overlaps_after_a_recovery(site):
    check_overlaps_are_refused(site, lambda then: site.recover(site.repository, "--at", then))


def overlaps_after_a_restore_in_place(site):
    check_overlaps_are_refused(site, site.restore)


def check_one_copy(site, computers, current):
    computers[0].sync()
    (copy,) = site.disk.walk().keys() - {"file"}
    site.check_settled({"file": current, copy: b"held"}, *computers)


def one_copy_after_a_false_alarm(site):
    site.disk.put("file", b"1")
    then, backup = site.point(), site.last_backup()
    site.recover(backup, "--at", then)
    site.disk.put("file", b"held")
    computers = [site.computer() for _ in range(3)]
    site.recover(backup)
    check_one_copy(site, computers, b"1")


def one_copy_of_a_lost_version(site):
    site.disk.put("file", b"1")
    backup = site.last_backup()
    site.disk.put("file", b"held")
    computers = [site.computer() for _ in range(3)]
    site.recover(backup)
    site.disk.put("file", b"written since")
    check_one_copy(site, computers, b"written since")


def switch_to(site, server):
    site.server.kill()
    site.server = site.tenant.server = server.start()


def old_servers_return(site):
    site.disk.fill(GOOD)
    laptop, then, original = site.computer(), site.point(), site.server
    change(site, laptop)
    backup = site.last_backup()
    site.recover(backup)
    laptop.sync()
    given_up = site.server
    site.recover(backup, "--at", then)
    laptop.sync()
    newcomer, recovered, want = site.computer(), site.server, {**GOOD, "work": b"new"}
    laptop.write({"work": b"new"})
    for old in (original, given_up):
        switch_to(site, old)
        for computer, files in ((laptop, want), (newcomer, GOOD)):
            computer.says("it may be the old server", "run", "--once", code=9)
            check_equal(files_of(computer.tree()), files, "the folder")
        site.check_settled(AFTER)
    switch_to(site, recovered)
    site.check_settled(want, laptop, newcomer)
    switch_to(site, original)
    laptop.run("remove", laptop.folder)
    laptop.add(f"{site.server.endpoint}/team", site.tenant.root)
    laptop.sync()
    check_equal(site.disk.read("work"), b"new", "the work after a merge on purpose")


def rehearsal_is_reached(site):
    site.disk.fill(GOOD)
    laptop, then, production = site.computer(), site.point(), site.server
    change(site, laptop)
    site.recover(site.last_backup(), "--rehearsal", "--at", then)
    laptop.says("rehearsal", "run", "--once", code=9)
    check("rehearsal" in laptop.add(f"http://localhost:{site.server.port}/team", site.tenant.root, code=2), "another address")
    tester = site.computer()
    tester.write({"test": b"test"})
    site.check_settled({**GOOD, "test": b"test"}, tester)
    switch_to(site, production)
    tester.says("another one of the same name", "run", "--once", code=9)
    site.check_settled(AFTER, laptop)


def repository_as_of(site):
    site.disk.fill(GOOD)
    first, second, passphrase = site.computer(), site.computer(), ("--passphrase-file", str(site.repository.passphrase))
    with site.new_server() as far:
        versioned_bucket(far.s3(), "vault")
        add_remote(site.server, "far", far.endpoint)
        admin(site.server, "backup", "add", "vault", "far/vault", *passphrase)
        admin(site.server, "backup", "now", "vault", "--wait")
        pause(1.1)  # listings have whole seconds
        before = moment()
        pause(1.1)
        change(site, first, second)
        for computer, more, want in ((first, (), GOOD), (second, ("--at", "latest"), {**AFTER, "docs/deleted": b"wanted"})):
            site.replace_server()
            site.server.admin_environment = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
            said = admin(site.server, "backup", "restore", "--cluster", "--from", far.endpoint + "/vault", *passphrase,
                         "--as-of", before, *more, "--yes", "--wait")
            site.check_settled(want, computer)
            check_equal("sync clients set them aside" in said.stdout + said.stderr, not more, "whether a note says so")


CASES = (holders_connect_first, move_is_left_out, move_is_undone_in_place, move_is_lost_twice, overlaps_after_a_recovery,
         overlaps_after_a_restore_in_place, one_copy_after_a_false_alarm, one_copy_of_a_lost_version, old_servers_return,
         rehearsal_is_reached, repository_as_of, move_is_undone_in_a_share, resent_and_undone,
         resent_and_taken_from_a_share, taken_from_a_share_before_another_loss, taken_from_a_share_after_an_attack,
         replacements_are_left_out, replacements_are_undone_in_place, replaced_folder_is_lost,
         resent_and_left_out, recovery_is_repeated, key_after_a_recovery, prefix_was_renamed, moved_back_over_lost_changes,
         share_moves_after_its_restore, lost_changes_are_rewound, lost_changes_are_undone_in_place, oldest_rewind_still_counts,
         unsent_moves_after_a_restore_in_place, unsent_moves_after_a_rewind, unsent_moves_after_older_versions_return,
         rewind_before_an_expired_cursor)

need_mounts()
run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:]))
