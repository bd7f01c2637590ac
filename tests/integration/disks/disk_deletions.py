"""On the server, a deletion covers what its author saw; a deleted file stays in the trash when its name is used again; and a
folder that something refers to outlives its files. Arguments choose cases."""

import sys

from disk_dav import Dav
from disk_replica import Replica
from disk_tenant import Tenant, allow, run_cases, succeeds
from outcome import check, check_equal, run_test
from s3 import object_path
from server import Server


def files(disk):
    return {path: data for path, data in disk.contents().items() if data is not None}


def delete_seen(disk, entry, cursor):
    return disk.attempt("delete", node=entry["id"], if_revision="*", recursive=True, seen=cursor)


def unseen_changes_stay(_tenant, disk):
    names = ["in/a/b/c/old", "in/a/b/c/edited", "in/a/b/restored", "in/a/out/x", "in/a/renamed/x", "in/z/old", "brought/d/x"]
    disk.fill(dict.fromkeys(names, b"1"))
    disk.delete("in/a/b/restored")
    cursor, top = disk.head(), disk.entry("in")
    succeeds(disk.s3.put(disk.name, "in/a/b/c/edited", b"2"))
    succeeds(Dav(disk.s3, disk.name).request("PUT", "in/a/b/c/new", body=b"2"))
    disk.do("restore", path="in/a/b/restored")
    for source, target in ("in/a/out", "out"), ("in/a/renamed", "in/a/named"), ("brought", "in/a/brought"):
        disk.move(source, target)
    check_equal(delete_seen(disk, top, cursor), "FolderNotEmpty", "the result")
    kept = ["in/a/b/c/edited", "in/a/b/c/new", "in/a/b/restored", "in/a/brought/d/x", "in/a/named/x", "out/x"]
    check_equal(sorted(files(disk)), kept, "what stays")
    check_equal((delete_seen(disk, top, disk.head()), list(files(disk))), ("", ["out/x"]), "the second attempt")


def filed_above(tenant, disk):
    disk.fill({"in/a/b/c/x": b"1"})
    cursor, entries = disk.head(), disk.walk("in/")
    disk.move("in/a", "archive/a")
    check_equal({delete_seen(disk, entry, cursor) for entry in entries.values()}, {"StaleRevision"}, "deleting what was filed")
    for wrong in "", "nonsense", tenant.api.create("another").head():
        check_equal(delete_seen(disk, entries["in/a/"], wrong), "ForeignCursor", f"the cursor {wrong!r}")
    check_equal(list(files(disk)), ["archive/a/b/c/x"], "the disk")


def bury(disk, path, *contents):
    for data in contents:
        succeeds(disk.s3.put(disk.name, path, data))
    node = disk.entry(path)["id"]
    succeeds(disk.s3.delete(disk.name, path))
    return node


def name_used_again(tenant, disk):
    path, replica = "d/scan.pdf", Replica(disk)
    nodes = [bury(disk, path, b"draft", b"%d" % i) for i in range(5)]
    bury(disk, "d/z", b"z")
    for limit in 1, 2, 1000:
        check_equal([each["id"] for each in disk.trash(limit=limit) if each["path"] == path], nodes[3::-1], "the buried files")
    disk.do("restore", path=path, node=nodes[1])
    disk.do("restore", path=path, node=nodes[0])
    check_equal(disk.attempt("restore", path=path, node=nodes[0]), "NoSuchKey", "restoring twice")
    disk.do("restore", path=path, deletion="")
    tenant.admin("disk", "trash", "restore", disk.name, path)
    wanted = {path: b"1", "d/scan (restored).pdf": b"0", "d/scan (restored 2).pdf": b"4", "d/scan (restored 3).pdf": b"3"}
    check_equal(files(disk), wanted, "the restored files")
    check_equal([each["id"] for each in disk.history("d/scan (restored).pdf")], [nodes[0]] * 2, "the id and history")
    check_equal([each["path"] for each in disk.trash()], [path, "d/z"], "the trash")
    replica.catch_up(disk)


def erasing_spares_namesakes(_tenant, disk):
    disk.put("other", b"early")
    nodes = [bury(disk, "f", b"draft", b"%d" % i) for i in range(4)]
    for node in nodes[3], nodes[1]:
        check_equal(disk.must("DELETE", "trash", path="f", node=node)["erased"], 2, "the versions of one file")
    check_equal([each["id"] for each in disk.trash()], [nodes[2], nodes[0]], "the trash")
    disk.put("other", b"live")
    disk.move("other", "f")
    space = disk.must("GET", "space")
    check_equal([space[part]["bytes"] for part in ("files", "versions", "trash")], [4, 5, 12], "the space")
    check_equal(disk.must("DELETE", "trash", all="true")["erased"], 4, "emptying the trash")
    check_equal((disk.trash(), len(disk.history("f"))), ([], 2), "the live file's history")
    disk.delete("f")
    disk.put("f", b"new")
    check_equal((disk.must("DELETE", "history", all="true")["erased"], len(disk.trash())), (0, 1), "erasing earlier versions")


def restoring_needs_rights(tenant, disk):
    node = bury(disk, "secret", b"old")
    disk.put("secret", b"new")
    deny = allow("s3:GetObject", f"{disk.name}/secret") | {"Effect": "Deny"}
    for name, role, statements in ("rita", "reader", []), ("ed", "editor", [deny]):
        member = tenant.user(name, *statements).disk(disk.name)
        disk.share(role, user=name)
        check_equal(member.attempt("restore", path="secret", node=node), "AccessDenied", f"a restore by {name}")


def restored_file_keeps_its_deny(tenant, disk):
    for number, name in enumerate(("pay.xls", "pay", "a (restored).tar.gz", "张" * 83 + ".xls")):
        path, user = f"{number}/{name}", f"denied{number}"
        member = tenant.user(user, allow("s3:*", f"{disk.name}/{path}") | {"Effect": "Deny"}).disk(disk.name)
        disk.share("editor", user=user)
        nodes = [bury(disk, path, b"old") for _ in range(2)]
        disk.put(path, b"new")
        for node in nodes:
            disk.do("restore", path=path, node=node)
        files = [each for each in disk.contents() if each.startswith(f"{number}/") and not each.endswith("/")]
        check_equal([member.s3.get(disk.name, each).status for each in files], [403] * 3, f"reading {files}")


def rewind_brings_history(_tenant, disk):
    def reused(top):
        disk.delete(f"{top}/P")
        disk.put(f"{top}/P/s", b"other")

    def moved(top):
        disk.move(f"{top}/P/s", f"{top}/t")
        disk.delete(f"{top}/t")

    def buried(top):
        moved(top)
        disk.put(f"{top}/t", b"other")

    def edited(top):
        bury(disk, f"{top}/t", b"other")
        disk.put(f"{top}/P/s", b"333")
        moved(top)

    replica = Replica(disk)
    for change, sizes in ((reused, [2, 1]), (moved, [2, 1]), (buried, [2, 1]), (edited, [2, 3, 2, 1])):
        path = f"{change.__name__}/P/s"
        disk.put(path, b"1")
        disk.put(path, b"22")
        node, cursor = disk.entry(path)["id"], disk.head()
        change(change.__name__)
        check_equal(disk.must("POST", "rewind", {"cursor": cursor})["failed"], 0, "failures")
        disk.must("DELETE", "trash", all="true")
        check_equal([(each["id"], each["size"]) for each in disk.history(path)], [(node, size) for size in sizes], path)
    replica.catch_up(disk)


def rewound_folder_is_one_item(_tenant, disk):
    cursor = disk.head()
    disk.fill({"N/a": b"a", "N/s/b": b"b"})
    before = disk.contents()
    disk.must("POST", "rewind", {"cursor": cursor})
    disk.do("restore", path="N/")
    check_equal((disk.contents(), disk.trash()), (before, []), "the restored folder, and the trash")


def stale_erasure(_tenant, disk):
    def erase(item):
        return disk.call("DELETE", "trash", path=item["path"], node=item["id"], deletion=item["deletion"]).status

    disk.fill({"Offers/a": b"a", "Offers/b": b"b"})
    disk.delete("Offers")
    (seen,) = disk.trash()
    disk.do("restore", path="Offers/a")
    disk.put("Offers/new", b"new")
    disk.delete("Offers")
    check_equal(erase(seen), 404, "erasing an item that was deleted again")
    disk.do("restore", path="Offers/new")
    bury(disk, "x", b"old")
    disk.put("x", b"new")
    check_equal(([erase(item) for item in disk.trash()], disk.trash()), ([200] * 3, []), "erasing what is listed")


def folder_outlives_files(tenant, disk):
    tenant.user("member")
    references = {"link": lambda path: disk.must("POST", "links", {"path": path, "access": "download"}),
                  "member": lambda path: disk.share("reader", user="member", path=path),
                  "computer": lambda path: disk.do("keep", node=disk.entry(path)["id"])}
    replica = Replica(disk)
    for name, refer in references.items():
        folder = f"{name}/reports/"
        file = folder + "2026/may"
        succeeds(disk.s3.put(disk.name, file, b"1"))
        refer(folder)
        node = disk.entry(folder)["id"]
        for keys in [file], [folder, file], [file, folder], [folder]:
            for key in keys:
                succeeds(disk.s3.put(disk.name, key, b""))
            for key in keys:
                succeeds(disk.s3.delete(disk.name, key))
            check_equal((disk.entry(folder)["id"], disk.children(folder)), (node, []), f"{folder} after deleting {keys}")
            check_equal(disk.s3.get(disk.name, keys[0]).status, 404, "what S3 has deleted")
            listed = disk.s3.request("GET", f"/{disk.name}", [("delimiter", "/"), ("prefix", f"{name}/")]).body
            check(f"<Prefix>{folder}</Prefix>".encode() in listed, f"S3 hides {folder}, which is still in use")
            disk.must("DELETE", "trash", all="true")
            check_equal(disk.entry(folder)["id"], node, f"{folder} after emptying the trash")
        succeeds(disk.s3.delete(disk.name, folder))
        disk.delete(name)
        bury(disk, file, b"unrelated")
        check_equal(disk.walk(), {}, "a new folder of the same name ends as usual")
    replica.catch_up(disk)


def kept_folder_can_be_erased(_tenant, disk):
    version = disk.put("a/b/x", b"1")["revision"]
    disk.do("keep", node=disk.entry("a/b")["id"])
    check(disk.attempt("keep", node=disk.entry("a/b/x")["id"]) == "InvalidArgument", "a file was kept")
    succeeds(disk.s3.request("DELETE", object_path(disk.name, "a/b/x"), [("versionId", version)]))
    succeeds(disk.s3.request("DELETE", f"/{disk.name}"))


CASES = [unseen_changes_stay, filed_above, name_used_again, erasing_spares_namesakes, restoring_needs_rights,
         folder_outlives_files, kept_folder_can_be_erased, restored_file_keeps_its_deny, rewind_brings_history,
         rewound_folder_is_one_item, stale_erasure]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_cases(Tenant(server, "acme"), [globals()[name] for name in sys.argv[1:]] or CASES)


if __name__ == "__main__":
    run_test(body)
