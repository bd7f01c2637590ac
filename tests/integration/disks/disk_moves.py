"""Moves between disks, through the disk API and WebDAV: history, keys, quotas, rights, colleagues at work, and crashes."""

import contextlib
import json
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi, failure, put_operation
from disk_dav import Dav
from disk_tenant import Tenant, allow, succeeds
from outcome import check, check_equal, run_test, say, wait_until
from server import Server
from tenancy import Admin

KEY_HEADER = "x-amz-server-side-encryption-aws-kms-key-id"
MANY = {f"top/{number // 10}/{number}": b"file %d" % number for number in range(40)}


class Office:
    """A tenant whose user Ann manages the disk `old` and edits the disk `new`."""

    def __init__(self, server, name):
        self.server, self.tenant = server, Tenant(server, name)
        self.old, self.new = self.tenant.api.create("old"), self.tenant.api.create("new")
        self.ann = self.member("ann", "manager")

    def member(self, name, role, *statements):
        api = self.tenant.user(name, *statements)
        self.old.share(role, user=name)
        self.new.share("editor", user=name)
        return api.disk("old")

    def order(self, *paths, **more):
        return {"nodes": [self.old.entry(path)["id"] for path in paths], "disk": "new", "parent": "root", **more}

    def dav_move(self, path, to=None):
        return Dav(self.ann.s3, "old").request("MOVE", path, {"destination": f"/_dav/new/{to or path}"})

    def limit_ann(self, rate):
        self.tenant.admin("limit", "set", "--user", "ann", "--requests", str(rate))

    def begin_slowly(self, *paths):
        """Starts a move whose client leaves at once, and returns when the first file has left. It crawls until finish()."""
        self.limit_ann(6)
        order, before = self.order(*paths), len(self.old.pages("nodes", "nodes"))
        with contextlib.suppress(Exception):
            DiskApi.of(self.server, self.ann.s3.credentials, timeout=0.3).disk("old").call("POST", "moves", order)
        wait_until(lambda: len(self.old.pages("nodes", "nodes")) < before, 60, "the move has begun", step=0.1)

    def finish(self):
        """What the moves have left behind."""
        def has_ended():
            response = self.ann.call("GET", "moves")
            return response.ok and all("remainder" in move for move in json.loads(response.body)["moves"])

        self.limit_ann(100000)
        self.ann.s3.close()
        wait_until(has_ended, 120, "the move has ended", step=0.2)
        return [move["remainder"] for move in self.ann.must("GET", "moves")["moves"]]


def files_of(disk):
    return {path: data for path, data in disk.contents().items() if data is not None}


def story(disk, path):
    fields = ("etag", "modified", "mtime_ns", "mode", "author", "content_type")
    return [[version.get(name) for name in fields] for version in disk.history(path)]


def check_no_trace(disk):
    listing = succeeds(disk.s3.request("GET", f"/{disk.name}", [("versions", "")])).body
    check(b"<Key>" not in listing, f"nothing is left of the originals: {listing}")


def history_and_keys(office):
    old, new, bob = office.old, office.new, office.member("bob", "editor")
    office.tenant.admin("kms", "create", "pay")
    moves = {"dav": lambda: succeeds(office.dav_move("dav")),
             "api": lambda: check_equal(office.ann.must("POST", "moves", office.order("api")), {}, "the response")}
    for top, move in moves.items():
        deep, secret = f"{top}/a/b/c/text.txt", f"{top}/a/secret"
        old.mkdir(f"{top}/empty")
        for number, writer in enumerate((bob, office.ann, bob)):
            writer.put(deep, b"draft %d" % number, mtime_ns=number, mode=0o750)
        headers = {"x-amz-server-side-encryption": "aws:kms", KEY_HEADER: "pay", "x-amz-tagging": "a=b"}
        succeeds(old.s3.put("old", secret, b"s" * 300_000, headers))
        before = old.contents(top), story(old, deep)
        move()
        check_equal((new.contents(top), story(new, deep)), before, f"the files and versions after a move by {top}")
        kept = new.s3.get("new", secret).headers
        check_equal((kept[KEY_HEADER][-4:], kept["x-amz-tagging-count"]), ("/pay", "1"), "the key and the tags")
        check_no_trace(old)
    old.put("one", b"replacement")
    target = new.entry("api/a/b/c/text.txt")
    check_equal(office.dav_move("one", target["path"]).status, 204, "a file that replaces another")
    check_equal((new.entry(target["path"])["id"], len(new.history(target["path"]))), (target["id"], 4), "the replaced file")
    old.put("two", b"replacement")
    succeeds(office.dav_move("two", "api/a/secret"))
    check(KEY_HEADER in new.s3.head("new", "api/a/secret").headers, "the replaced file has lost its key")

    old.put("sealed", b"an earlier version")
    succeeds(old.s3.put("old", "sealed", b"the current one", headers))
    Admin(office.server).run("kms", "disable", f"{office.tenant.name}/pay")
    wait_until(lambda: not old.s3.get("old", "sealed").ok, 30, "the key is disabled")
    outcome = office.dav_move("sealed").status, new.s3.head("new", "sealed").status, len(old.history("sealed"))
    check_equal(outcome, (400, 404, 2), "a file whose current version cannot follow")


def chosen_names_and_ids(office):
    old, new = office.old, office.new
    old.fill({"a": b"1", "top/b": b"b", "c": b"c"})
    old.put("a", b"2")
    new.put("taken", b"t")
    file = {"node": old.entry("a")["id"], "name": "renamed", "new_node": "1" * 32}
    folder = {"node": old.entry("top")["id"], "name": "folder", "new_node": "2" * 32}
    before, history = (old.contents(), new.contents()), story(old, "a")

    def move(*nodes):
        return failure(office.ann.call("POST", "moves", office.order(nodes=list(nodes))))

    malformed = [{name: value for name, value in file.items() if name != missing} for missing in file]
    malformed += [file | {"name": name} for name in ("x/y", 7)]
    malformed += [file | {"new_node": node} for node in ("", "root", "1" * 31, "z" * 32, None)]
    for item in *malformed, file | {"node": "root"}, file | {"unknown": 1}, [file], 7:
        check_equal(move(item)[0], 400, f"the status for {item}")
    for name in ".", "..", "nul\0", "n" * 2000:
        status, code = move(file | {"name": name})
        check(status in (400, 409), f"the name {name[:9]!r} gets {status} {code}")
    check_equal(move(file | {"node": "3" * 32})[0], 404, "the status for an unknown node")
    for member, taken, code in ("name", "taken", "NameTaken"), ("new_node", new.entry("taken")["id"], "NodeIdTaken"):
        check_equal(move(file | {member: taken})[1], code, f"a {member} that the destination has")
        check_equal(move(file, folder | {member: file[member]})[1], code, f"one {member} for two nodes")
    check_equal((old.contents(), new.contents()), before, "both disks after the refusals")
    check_equal(move(file, folder, old.entry("c")["id"]), (200, ""), "a move with both forms")
    check_equal(files_of(new), {"renamed": b"2", "folder/b": b"b", "c": b"c", "taken": b"t"}, "the destination")
    check_equal([new.entry(name)["id"] for name in ("renamed", "folder")], [file["new_node"], folder["new_node"]], "the ids")
    check_equal(story(new, "renamed"), history, "the history")
    check_no_trace(old)


def chosen_id_of_another_file(office):
    """With that file's name too, the request looks like the retry of a move."""
    office.old.put("a", b"mine")
    office.new.put("taken", b"theirs")
    item = {"node": office.old.entry("a")["id"], "name": "taken", "new_node": office.new.entry("taken")["id"]}
    response = office.ann.call("POST", "moves", office.order(nodes=[item]))
    check(failure(response)[1] or "remainder" in json.loads(response.body), f"the move claims success: {response}")
    check_equal((files_of(office.old), files_of(office.new)), ({"a": b"mine"}, {"taken": b"theirs"}), f"the disks after {response}")


def quotas(office):
    office.ann.fill({"top/a": b"a" * 500, "top/b": b"b" * 300})
    office.ann.put("top/b", b"c" * 200)
    for subject, size in (((), 1000), (("--user", "ann"), 1000), (("--bucket", "new"), 999)):
        office.tenant.admin("quota", "set", *subject, "--bytes", str(size))
    check_equal((office.dav_move("top").status, office.new.contents()), (507, {}), "a move into a disk that is too small")
    office.tenant.admin("quota", "set", "--bucket", "new", "--bytes", "1000")
    editor = office.member("bob", "editor")
    check_equal(failure(editor.call("POST", "moves", office.order("top")))[1], "QuotaExceeded", "a move that leaves a trash")
    succeeds(office.dav_move("top"))
    check_no_trace(office.old)


def rights(office):
    old, new = office.old, office.new
    old.fill({"top/a": b"a", "top/x/y/b": b"first"})
    old.put("top/x/y/b", b"second")
    before, order = old.contents(), office.order("top")
    for action, disk in (("GetObject", "old"), ("DeleteObject", "old"), ("PutObject", "new")):
        user = office.member(f"no-{action.lower()}", "manager", allow(f"s3:{action}", f"{disk}/top/x/y/b", Effect="Deny"))
        check_equal(failure(user.call("POST", "moves", order))[1], "AccessDenied", f"a move under a Deny of {action}")
    Dav(old.s3, "old").lock("top/x/y/b")
    check_equal(failure(office.ann.call("POST", "moves", order))[1], "FileLocked", "a move of a locked file")
    old.must("DELETE", "locks", path="top/x/y/b")
    for wrong in ({"nodes": []}, {"nodes": [1]}, {"nodes": ["root"]}, {"disk": "old"}, {"disk": "a:new"}, {"parent": "x"}):
        check_equal(office.ann.call("POST", "moves", order | wrong).status, 400, f"a move with {wrong}")
    check_equal((old.contents(), new.contents(), new.trash()), (before, {}, []), "the disks after the refusals")

    old.must("POST", "links", {"path": "top/a", "access": "view"})
    office.tenant.user("guest")
    old.share("reader", user="guest", path="top/x")
    plan = {"files": 2, "bytes": 12, "versions_left": 0, "stays_in_trash": False, "linked": ["top/a"], "shared": ["top/x/"]}
    check_equal(office.ann.must("POST", "moves", order | {"preview": True})["plan"], plan, "a manager's preview")
    editor = office.member("bob", "editor", allow("s3:GetObjectVersion", "old/*", Effect="Deny"))
    plan |= {"bytes": 7, "versions_left": 1, "stays_in_trash": True, "linked": []}
    check_equal(editor.must("POST", "moves", order | {"preview": True})["plan"], plan, "an editor's preview")
    check_equal(editor.must("POST", "moves", order), {}, "an editor's move")
    check_equal((old.contents(), new.contents(), len(new.history("top/x/y/b"))), ({}, before, 1), "the disks afterwards")
    old.do("restore", path="top/")
    check_equal((old.contents(), len(old.history("top/x/y/b"))), (before, 2), "an editor has erased nothing")


def out_of_a_share(office):
    office.old.fill({"private/shared/top/a": b"a"})
    guest = office.tenant.user("guest")
    office.old.share("editor", user="guest", path="private/shared")
    (share,), (home,) = ([guest.disk(each["name"]) for each in guest.disks() if each.get(kind)] for kind in ("shared", "home"))
    for source, target in ((share, home), (home, share)):
        order = {"nodes": [source.entry("top")["id"]], "disk": target.name, "parent": "root"}
        check_equal((source.must("POST", "moves", order), source.contents(), files_of(target)), ({}, {}, {"top/a": b"a"}), "a move")


def constant_saves(office):
    office.old.fill(MANY)
    wanted = dict(MANY)

    def save_until_gone(path):
        disk = DiskApi.of(office.server, office.tenant.root).disk("old")
        revision = revisions[path]
        for number in range(30):
            (result,) = disk.run(put_operation(b"save %d" % number, path=path, if_revision=revision))
            if "error" in result:
                return
            wanted[path], revision = b"save %d" % number, result["revision"]

    revisions = {path: office.old.entry(path)["revision"] for path in list(MANY)[::7]}
    writers = [threading.Thread(target=save_until_gone, args=(path,)) for path in revisions]
    for writer in writers:
        writer.start()
    is_complete = office.dav_move("top").ok
    for writer in writers:
        writer.join()
    if not is_complete:
        succeeds(office.dav_move("top"))
    check_equal((office.old.contents(), files_of(office.new)), ({}, wanted), "the last acknowledged saves")


def colleagues(office):
    old, new = office.old, office.new
    old.fill(MANY | {"top/z/filed/deep/a": b"filed", "top/z/locked": b"locked", "top/z/saved": b"before"})
    office.begin_slowly("top")
    Dav(old.s3, "old").lock("top/z/locked")
    old.move("top/z/filed", "archive")
    old.put("top/z/saved", b"after")
    old.put("top/0/added", b"added")
    new.move("top", "renamed")
    check_equal([(left["count"], left["code"]) for left in office.finish()], [(1, "FileLocked")], "what stayed")
    new.move("renamed", "top")
    check_equal(files_of(old), {"archive/deep/a": b"filed", "top/z/locked": b"locked"}, "the source")
    check_equal(files_of(new), MANY | {"top/z/saved": b"after", "top/0/added": b"added"}, "the destination")
    old.must("DELETE", "locks", path="top/z/locked")
    old.put("top/1/10", b"saved under the old path")
    check_equal(office.ann.must("POST", "moves", office.order("top")), {}, "the repeated move")
    check_equal((new.read("top/z/locked"), list(files_of(old)), office.finish()), (b"locked", ["archive/deep/a"], []), "the rest")
    late = [data for path, data in sorted(files_of(new).items()) if path.startswith("top/1/10")]
    check_equal(late, [b"saved under the old path", b"file 10"], "a file and its conflict copy")


def simultaneous_moves(office):
    """Any request may be told that another was first. In every order, each file and version arrives once."""
    old, new = office.old, office.new
    movers = [office.ann, office.member("max", "manager"), office.member("bob", "editor")]
    for number in range(12):
        top = f"round{number}"
        wanted = {f"{top}/{path}": data for path, data in MANY.items()}
        old.fill(dict.fromkeys(wanted, b"earlier"))
        old.run(*(put_operation(data, path=path, if_revision="*") for path, data in wanted.items()))
        order = office.order(top)
        with ThreadPoolExecutor() as pool:
            requests = [pool.submit(mover.call, "POST", "moves", order) for mover in movers]
        responses = [request.result().body for request in requests]
        differences = sorted(files_of(new).items() ^ wanted.items())
        check_equal((differences, files_of(old)), ([], {}), f"the missing, extra and unmoved files after {responses}")
        check_equal({len(new.history(path)) for path in wanted}, {2}, "each version has arrived once")
        new.delete(top)


def renamed_during_moves(office):
    """A move that meets the rename must not withdraw a copy on which another relies."""
    old, new = office.old, office.new
    movers = [office.ann, office.member("max", "manager"), office.member("bob", "editor")]
    for number in range(20):
        old.fill({f"{number}-0/{path}": data for path, data in MANY.items()})
        order, renames = office.order(f"{number}-0/top"), 0
        with ThreadPoolExecutor() as pool:
            requests = [pool.submit(mover.call, "POST", "moves", order) for mover in movers]
            while not all(request.done() for request in requests):
                old.move(f"{number}-{renames % 2}", f"{number}-{(renames + 1) % 2}")
                renames += 1
        check_equal(set(MANY.values()) - {*files_of(old).values(), *files_of(new).values()}, set(), "what is in neither disk")
        check_equal([each["path"] for each in new.trash() if each["path"].startswith("top/")], [], "the withdrawn copies")
        old.delete(f"{number}-{renames % 2}")
        if "top/" in new.walk():
            new.move("top", f"done{number}")
            new.delete(f"done{number}")


def during_a_save(office):
    office.old.put("top/a", b"x")
    dav = Dav(office.old.s3, "old")
    succeeds(dav.request("MOVE", "top/a", {"destination": "/_dav/old/top/old.tmp", "if": dav.lock("top/a")}))
    check_equal((office.dav_move("top").status, office.new.contents()), (423, {}), "the move and the destination")
    deletion = Dav(office.ann.s3, "old").request("DELETE", "top")
    check_equal((deletion.status, files_of(office.old)), (423, {"top/old.tmp": b"x"}), "the deletion and the source")


def crash(office):
    wanted = MANY | {"second": b"another item"}
    office.old.fill(dict.fromkeys(wanted, b"earlier"))
    office.old.run(*(put_operation(data, path=path, if_revision="*") for path, data in wanted.items()))
    office.begin_slowly("top", "second")
    office.server.kill()
    office.server.start()
    office.old.s3.close()
    check_equal(office.old.read("second"), wanted["second"], "the move was under way")
    check_equal((office.finish(), files_of(office.new)), ([], wanted), "the destination after a restart")
    check_equal({len(office.new.history(path)) for path in wanted}, {2}, "each version has arrived once")
    check_no_trace(office.old)


def member_removed(office):
    office.old.fill(MANY)
    office.begin_slowly("top")
    office.new.share("reader", user="ann")
    check_equal([left["code"] for left in office.finish()], ["AccessDenied"], "why the move has stopped")
    check_equal(files_of(office.old) | files_of(office.new), MANY, "the files of both disks")
    check("top/3/39" not in files_of(office.new), "nothing was written without the right")
    office.ann.must("DELETE", "moves", id=office.ann.must("GET", "moves")["moves"][0]["id"])
    check_equal(office.finish(), [], "the dismissed report")


def other_metadata_group(office):
    office.old.fill({"top/a": b"a" * 400_000})
    office.old.put("top/a", b"b" * 400_000)
    Admin(office.server).run("range", "split", "--bucket", f"{office.tenant.name}:new", "--yes", "--wait=60")
    before = office.old.contents(), story(office.old, "top/a")
    succeeds(office.dav_move("top"))
    check_equal((office.new.contents(), story(office.new, "top/a")), before, "the file in the other group")
    check_no_trace(office.old)


CASES = [history_and_keys, quotas, rights, out_of_a_share, constant_saves, colleagues, simultaneous_moves, renamed_during_moves,
         during_a_save, crash, member_removed, other_metadata_group, chosen_names_and_ids, chosen_id_of_another_file]


def body(directory):
    with Server(directory, drives=1) as server:
        for case in [globals()[name] for name in sys.argv[1:]] or CASES:
            say(case.__name__)
            case(Office(server, case.__name__.replace("_", "-")))


if __name__ == "__main__":
    run_test(body)
