"""The tree of a disk through the disk API: moves, names, conditions, batches, tokens, the change feed and search. What is refused
changes nothing."""

import contextlib
import time
import unicodedata
from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi, digest, failure, put_operation
from disk_replica import Replica
from disk_tenant import Tenant, run_cases, succeeds
from outcome import check, check_equal, run_test
from server import Server, pause
from shifted import content_md5

MIB = 1 << 20


@contextlib.contextmanager
def unchanged(disk):
    cursor, entries = disk.head(), disk.walk()
    yield
    check_equal(disk.changes(cursor)[0], [], "the changes of refused requests")
    check_equal(disk.walk(), entries, "the disk after refused requests")


def ids(disk, path=""):
    return {name.removeprefix(path): entry["id"] for name, entry in disk.walk(path).items()}


def another_connection(tenant, disk):
    """Also without the cost of validation."""
    return DiskApi.of(tenant.server, tenant.root).disk(disk.name)


def moves(_tenant, disk):
    disk.fill({"a/": None, "a/b/": None, "a/b/f": b"f", "a/g": b"g", "h": b"h"})
    before, folder, cursor = ids(disk, "a/"), disk.entry("a"), disk.head()
    disk.move("a", "A")
    changes = [(node["id"], node["name"]) for node in disk.changes(cursor)[0]]
    check_equal(changes, [(folder["id"], "A")], "the feed of a folder's rename")
    disk.move("A", "x/y/z")
    check_equal(ids(disk, "x/y/z/"), before, "the ids below a moved folder")
    check_equal(disk.must("GET", "node", node=before["b/f"])["path"], "x/y/z/b/f", "the path of a file by its id")
    check_equal(disk.s3.get(disk.name, "a/g").status, 404, "the old path")
    written = disk.entry("x/y/z/b/f")
    disk.move("x/y/z/b/f", "f")
    moved = disk.entry("f")
    for name in ("id", "content", "mtime_ns", "digest"):
        check_equal(moved[name], written[name], f"the {name} of a moved file")
    check(moved["revision"] != written["revision"], "a move leaves the revision as it was")
    target = disk.entry("h")
    check_equal(disk.move("f", "h", replace=target["revision"])["node"], target["id"], "the id of a replaced file")
    expected = {"h": b"f", "x/": None, "x/y/": None, "x/y/z/": None, "x/y/z/b/": None, "x/y/z/g": b"g"}
    check_equal(disk.contents(), expected, "the disk after the moves")


def refused_moves(_tenant, disk):
    deep = "deep/" + "/".join(["n" * 200] * 5)
    disk.fill({"a/": None, "a/b/": None, "c/": None, "f": b"f", "g": b"g", deep: b"far down"})
    cases = [
        ("a", {"path": "a/a"}, "MoveIntoItself"),
        ("a", {"path": "a/b/new/a"}, "MoveIntoItself"),
        ("a", {"parent": disk.entry("a/b")["id"], "name": "a"}, "MoveIntoItself"),
        ("a", {"path": "c"}, "NameTaken"),
        ("a", {"path": "c", "replace": "*"}, "NameTaken"),
        ("a", {"path": "f", "replace": "*"}, "NameTaken"),
        ("f", {"path": "c", "replace": "*"}, "NameTaken"),
        ("f", {"path": "g"}, "NameTaken"),
        ("f", {"path": "g/f"}, "NameTaken"),
        ("deep", {"path": "d" * 20}, "PathTooLong"),
    ]
    with unchanged(disk):
        for source, place, code in cases:
            node = disk.entry(source)["id"]
            check_equal(disk.attempt("move", node=node, if_revision="*", **place), code, f"{source} to {place}")
        check_equal(disk.attempt("copy", node=disk.entry("a")["id"], path="a/b/copy"), "MoveIntoItself", "a copy into itself")
        check_equal(disk.attempt("delete", node=disk.entry("a")["id"], if_revision="*"), "FolderNotEmpty", "deleting a parent")
    check_equal(disk.move("deep", "d" * 19)["node"], disk.entry("d" * 19)["id"], "a move that makes a path of 1,024 bytes")


def crossing_moves(tenant, disk):
    """Of two folders that are moved into each other at once, exactly one moves."""
    fast = another_connection(tenant, disk)
    replica = Replica(fast)
    pairs = [(fast.mkdir(f"a{number}")["node"], fast.mkdir(f"b{number}")["node"]) for number in range(20)]
    crossing = [(one, other) for a, b in pairs for one, other in ((a, b), (b, a))]
    results = fast.run(*({"op": "move", "node": a, "if_revision": "*", "parent": b, "name": "in"} for a, b in crossing))
    moved = [("error" not in first) + ("error" not in second) for first, second in zip(results[::2], results[1::2])]
    check_equal(moved, [1] * 20, "the moves that succeeded in each pair")
    replica.catch_up(fast)
    check_equal(len(fast.walk()), 40, "the folders that the root reaches")


def names(_tenant, disk):
    file = disk.put("file", b"x")["node"]
    disk.mkdir("folder")
    with unchanged(disk):
        for name in ("", ".", "..", "a/b", "a\0b", "n" * 256, "é" * 128):
            for operation in ({"op": "mkdir"}, put_operation(b"x"), {"op": "move", "node": file, "if_revision": "*"}):
                check_equal(disk.attempt(**operation, parent="root", name=name), "InvalidName", f"{operation['op']} of {name!r}")
        for path in ("//a", "a//b", "a/./b", "a/../b", "a/" + "n" * 256):
            check_equal(disk.attempt(**put_operation(b"x", path=path)), "InvalidName", f"a put of {path!r}")
            check_equal(failure(disk.s3.put(disk.name, path, b"x")), (409, "InvalidName"), f"S3's PUT of {path!r}")
        check(disk.attempt(**put_operation(b"x", path="n/" * 512 + "n")), "a path of 1,025 bytes was accepted")
        for path in ("folder", "file/", "file/below"):
            check_equal(failure(disk.s3.put(disk.name, path, b"")), (409, "NameTaken"), f"S3's PUT of {path}")
        check_equal(disk.s3.put(disk.name, "new/", b"content").status, 409, "a folder with content")
        for path in ("file", "folder"):
            check_equal(disk.attempt("mkdir", path=path), "NameTaken", f"a folder in place of {path}")
        check_equal(disk.attempt("mkdir", path="new", node=file), "NodeIdTaken", "an id that a file has")
    odd = ["File", "n" * 255, " spaces ", "...", "a\\b", '<&">', "%2F+?#", "tab\tand\nline", "é", "e\u0301", "日本語", "😀"]
    disk.fill({f"folder/{name}": name.encode() for name in odd})
    check_equal(disk.contents("folder/"), {f"folder/{name}": name.encode() for name in odd}, "files with odd names")
    listed = [entry["path"] for entry in disk.children("folder")]
    check_equal(listed, sorted(listed, key=str.encode), "the order of children")


def implied_folders(_tenant, disk):
    for key in ("a/b/f", "kept/", "kept/f"):
        succeeds(disk.s3.put(disk.name, key, b""))
    check_equal(list(disk.s3.list(disk.name)), ["a/b/f", "kept/", "kept/f"], "the objects")
    check_equal(list(disk.walk()), ["a/", "a/b/", "a/b/f", "kept/", "kept/f"], "the nodes")
    for key in ("a/b/f", "kept/f"):
        succeeds(disk.s3.delete(disk.name, key))
    check_equal(list(disk.walk()), ["kept/"], "the folders after their last children")
    with unchanged(disk):
        succeeds(disk.s3.delete(disk.name, "never/there"))
    check_equal(failure(disk.call("GET", "history", path="never/there")), (404, "NoSuchKey"), "the history of a missing file")


def unsupported_s3(_tenant, disk):
    suspend = b"<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
    lock = b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"
    disk.put("file", b"x")
    with unchanged(disk):
        for resource, text in (("versioning", suspend), ("object-lock", lock)):
            response = disk.s3.request("PUT", f"/{disk.name}", [(resource, "")], content_md5(text), text)
            check_equal(failure(response), (409, "NotSupportedOnDisks"), f"setting {resource}")
        for headers in ({"x-amz-acl": "public-read"}, {"x-amz-write-offset-bytes": "1"}):
            check(400 <= disk.s3.put(disk.name, "file", b"y", headers).status < 500, f"a PUT with {headers} was not refused")


def stale_revisions(_tenant, disk):
    old = disk.put("f", b"old")
    disk.put("f", b"new")
    other, gone = disk.put("g", b"g"), disk.mkdir("gone")
    disk.delete("gone")
    stale = {"node": old["node"], "if_revision": old["revision"]}
    cases = [
        (put_operation(b"x", path="f", if_revision=old["revision"]), "StaleRevision"),
        (put_operation(b"x", path="f"), "NameTaken"),
        (put_operation(b"x", path="f", node=other["node"], if_revision="*"), "NameTaken"),
        (put_operation(b"x", parent=gone["node"], name="f"), "NoSuchKey"),
        ({"op": "move", "path": "h", **stale}, "StaleRevision"),
        ({"op": "move", "node": other["node"], "if_revision": "*", "path": "f", "replace": old["revision"]}, "StaleRevision"),
        ({"op": "delete", **stale}, "StaleRevision"),
        ({"op": "revert", "revision": old["revision"], **stale}, "StaleRevision"),
        ({"op": "delete", "node": gone["node"], "if_revision": "*"}, "NoSuchKey"),
    ]
    with unchanged(disk):
        for operation, code in cases:
            check_equal(disk.attempt(**operation), code, f"{operation}")
    current = disk.entry("f")["revision"]
    results = disk.run(*(put_operation(bytes([number]), path="f", if_revision=current) for number in range(8)))
    (winner,) = [number for number, result in enumerate(results) if "error" not in result]
    check_equal(disk.read("f"), bytes([winner]), "the one write of eight on the same revision")


def batches(tenant, disk):
    good = {"op": "mkdir", "path": "never"}
    malformed = [
        "mkdir",
        {"op": "format"},
        {"op": "mkdir"},
        {"op": "mkdir", "path": "a", "parent": "root", "name": "a"},
        {"op": "mkdir", "path": 7},
        {"op": "mkdir", "path": "a", "recursive": True},
        {"op": "mkdir", "path": "a", "token": "t" * 129},
        {"op": "put", "path": "a", "data": "not base64!"},
        {"op": "delete", "node": "0" * 32},
        {"op": "delete", "node": "root", "if_revision": "*", "recursive": True},
        {"op": "move", "node": "root", "if_revision": "*", "path": "a"},
        put_operation(b"x", path="a", mode=-1),
        put_operation(bytes(MIB + 1), path="a"),
    ]
    with unchanged(disk):
        for operation in malformed:
            response = disk.call("POST", "operations", {"operations": [good, operation]})
            check_equal(response.status, 400, f"a batch with {operation!r:.80}")
        response = disk.call("POST", "operations", {"operations": [good] * 1001})
        check(response.status == 400 and b"1000" in response.body.replace(b",", b""), f"1,001 operations: {response}")
        # The server refuses by the length, so the body need not be sent.
        target, headers = disk.s3.head_of("POST", f"/_disk/v1/{disk.name}/operations")
        response = disk.s3.clone().send("POST", target, {**headers, "content-length": str(16 * MIB + 1)})
        check(response.status in (400, 413), f"a body above 16 MiB: {response}")
        check_equal(disk.run(), [], "an empty batch")
    results = disk.run(good, {"op": "mkdir", "path": ".."}, put_operation(bytes(MIB), path="largest"))
    check_equal([result.get("error", {}).get("status") for result in results], [None, 409, None], "independent operations")
    fast = another_connection(tenant, disk)
    results = fast.run(*(put_operation(b"%d" % number, path=f"many/{number:03}") for number in range(1000)))
    expected = [(result.get("node"), digest(b"%d" % number)) for number, result in enumerate(results)]
    check_equal([(entry["id"], entry["digest"]) for entry in fast.children("many")], expected, "the results of a full batch")


def tokens(tenant, disk):
    """A repeated operation gets its first result and changes nothing, whatever happened in between."""
    folder, file = "1" * 32, "2" * 32
    other = tenant.user("other").disk(disk.name)
    disk.share("editor", user="other")
    done = []

    def once(**operation):
        operation["token"] = f"token {len(done)}"
        done.append((operation, disk.do(**operation)))
        return done[-1][1]

    once(op="mkdir", path="a", node=folder)
    first = once(**put_operation(b"one", parent=folder, name="f", node=file))
    second = once(**put_operation(b"two", path="a/f", if_revision="*"))
    third = once(op="revert", node=file, revision=first["revision"], if_revision=second["revision"])
    once(op="copy", node=file, path="copy")
    once(op="copy", node=folder, path="copied folder")
    once(op="move", node=file, if_revision=third["revision"], path="a/g")
    once(op="delete", node=file, if_revision="*")
    once(op="restore", path="a/g")
    once(op="delete", node=folder, if_revision="*", recursive=True)
    once(op="restore", path="a/")
    tenant.server.restart()
    disk.s3.close()
    with unchanged(disk):
        for operation, result in done:
            check_equal(disk.run(operation), [result], f"the repeated {operation}")
    twins = disk.run(*[put_operation(b"x", path="twin", if_revision="*", token="twin")] * 4)
    check_equal((twins, len(disk.history("twin"))), ([twins[0]] * 4, 1), "concurrent repetitions")
    other.do("mkdir", path="another user's", token="token 0")
    check(disk.entry("another user's")["id"] != folder, "users share their tokens")


def long_polls(tenant, disk):
    cursor, began = disk.head(), time.monotonic()
    idle = disk.must("GET", "changes", cursor=cursor, wait=1)
    check(time.monotonic() - began >= 0.9 and (idle["changes"], idle["more"]) == ([], False), f"an idle wait: {idle}")
    neighbour = tenant.api.create("neighbour")
    with ThreadPoolExecutor(3) as pool:
        waiting = [pool.submit(another_connection(tenant, disk).changes, idle["cursor"], wait=50) for _ in range(3)]
        neighbour.put("elsewhere", b"x")
        pause(0.6)
        check(not any(each.done() for each in waiting), "a wait ended without a change of its disk")
        written = disk.put("news", b"x")
        for each in waiting:
            check_equal([node["revision"] for node in each.result(20)[0]], [written["revision"]], "what a waiting client got")
    disk.delete("news")
    deletion = disk.changes(cursor, wait=50)[0][-1]
    check_equal((deletion.get("deleted"), deletion["digest"]), (True, digest(b"x")), "a deletion in the feed")


def foreign_cursors(tenant, disk):
    short_lived = tenant.api.create("short-lived")
    foreign, own = short_lived.head(), disk.head()
    middle = len(own) // 2
    damaged = own[:middle] + ("1" if own[middle] == "0" else "0") + own[middle + 1 :]
    for cursor in (foreign, damaged, own[:-4], "nonsense"):
        check_equal(failure(disk.call("GET", "changes", cursor=cursor, wait=50)), (410, "ForeignCursor"), f"the cursor {cursor}")
        check_equal(failure(disk.call("POST", "rewind", {"cursor": cursor})), (410, "ForeignCursor"), f"a rewind to {cursor}")
    succeeds(disk.s3.request("DELETE", "/short-lived"))
    again = tenant.api.create("short-lived")
    check_equal(failure(again.call("GET", "changes", cursor=foreign)), (410, "ForeignCursor"), "a cursor of a deleted namesake")


def listing_during_moves(_tenant, disk):
    """The pages of the listing and the feed since its first page give the disk, however it changed between the pages."""
    disk.fill({f"{folder}/{number}": b"" for folder in "ab" for number in range(10)})
    page = disk.must("GET", "nodes", limit=4)
    cursor, nodes, turn = page["cursor"], {node["id"]: node for node in page["nodes"]}, 0
    while "next" in page:
        disk.move(f"a/{turn}", f"moved {turn}/file")
        disk.delete(f"b/{turn}")
        page, turn = disk.must("GET", "nodes", limit=4, page=page["next"]), turn + 1
        nodes.update({node["id"]: node for node in page["nodes"]})
    nodes.update({node["id"]: node for node in disk.changes(cursor)[0]})
    live = sorted((node for node in nodes.values() if not node.get("deleted")), key=lambda node: node["id"])
    check_equal(live, disk.pages("nodes", "nodes"), "the listing with the feed applied")


def search(_tenant, disk):
    decomposed = unicodedata.normalize("NFD", "Résumé final.pdf")
    disk.fill({"Reports/": None, "Reports/résumé.txt": b"", decomposed: b"", "Straße": b"", "ΟΔΟΣ": b""})
    disk.fill({"年度报告.doc": b"", "100%_*.txt": b"", "old résumé": b""})
    disk.delete("old résumé")
    resumes = {"Reports/résumé.txt", decomposed}
    cases = {
        "RÉSUMÉ": resumes,
        unicodedata.normalize("NFD", "résumé"): resumes,
        "report": {"Reports/"},
        "STRASSE": {"Straße"},
        "οδος": {"ΟΔΟΣ"},
        "报告": {"年度报告.doc"},
        "%_*": {"100%_*.txt"},
        " final ": {decomposed},
        "FINAL  resume": {decomposed},
        "报告\u3000年度": {"年度报告.doc"},
        "年??告*.d?c": {"年度报告.doc"},
        "年?告": set(),
        "*.do": set(),
        "告*年": set(),
        "*.doc|strasse|": {"年度报告.doc", "Straße"},
        "r */": {"Reports/"},
        "|": set(),
        "nothing": set(),
    }
    for text, paths in cases.items():
        check_equal({entry["path"] for entry in disk.search(text, limit=1)}, paths, f"a search for {text!r}")
    disk.move("Reports", "Archive")
    check_equal([entry["path"] for entry in disk.search("é.TXT")], ["Archive/résumé.txt"], "a match in a renamed folder")
    check_equal(failure(disk.call("GET", "search", q="")), (400, "InvalidArgument"), "a search for nothing")


CASES = [
    moves,
    refused_moves,
    crossing_moves,
    names,
    implied_folders,
    unsupported_s3,
    stale_revisions,
    batches,
    long_polls,
    foreign_cursors,
    listing_during_moves,
    search,
    tokens,
]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_cases(Tenant(server, "acme"), CASES)


if __name__ == "__main__":
    run_test(body)
