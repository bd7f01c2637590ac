"""A restore from the trash follows identities, keeps out of a namesake folder, and succeeds only if all of it is back.
Arguments choose cases."""

import sys
import time
from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi
from disk_dav import Dav
from disk_replica import Replica
from disk_tenant import Tenant, allow, run_cases, succeeds
from link_visitor import new_link
from outcome import check, check_equal, run_test
from s3 import xml_text
from server import Server
from swift_api import Account

OLD = {"a": b"old a", "S/": None, "S/b": b"old b", "S/c": b"old c"}


def below(folder, files):
    return {folder + path: data for path, data in files.items()}


def as_listed(entry):
    return {"path": entry["path"], "node": entry["id"], "deletion": entry["deletion"]}


def trashed(disk):
    return sorted(entry["path"] for entry in disk.trash())


def deleted(disk, folder="F/"):
    """Fills and deletes the folder. Returns the fields that restore it."""
    disk.fill(below(folder, OLD))
    disk.delete(folder)
    return next(as_listed(entry) for entry in disk.trash() if entry["path"] == folder)


def upload_in_parts(disk, path):
    target = f"/{disk.name}/{path}"
    upload = [("uploadId", xml_text(succeeds(disk.s3.request("POST", target, [("uploads", "")])).body, "UploadId"))]
    etag = succeeds(disk.s3.request("PUT", target, [("partNumber", "1"), *upload], body=b"new")).headers["etag"]
    parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    succeeds(disk.s3.request("POST", target, upload, body=parts.encode()))


def namesakes(tenant, disk):
    disk.fill({"file": b"new", "folder/b": b"new"})
    swift, replica = Account.of(tenant.server, tenant.root), Replica(disk)
    ways = {
        "s3/": lambda top: succeeds(disk.s3.put(disk.name, top + "a", b"new")),
        "s3-folder/": lambda top: succeeds(disk.s3.put(disk.name, top, b"")),
        "deep/parts/": lambda top: upload_in_parts(disk, top + "S/b"),
        "swift/": lambda top: swift.must("PUT", f"{disk.name}/{top}S/T/n", body=b"new"),
        "dav/": lambda top: succeeds(Dav(disk.s3, disk.name).request("MKCOL", top)),
        "mkdir/": lambda top: disk.mkdir(top + "S"),
        "put/": lambda top: disk.put(top + "n", b"new"),
        "moved-file/": lambda top: disk.move("file", top + "a"),
        "moved-folder/": lambda top: disk.move("folder", top + "S"),
    }
    for top, reuse in ways.items():
        disk.mkdir(top)
        link = new_link(tenant.server, disk, top)
        item = deleted(disk, top)
        reuse(top)
        new, (aside, *others) = disk.contents(top), trashed(disk)
        check(aside.startswith(top[:-1] + " (deleted ") and not others, f"the trash after {top}: {trashed(disk)}")
        check_equal(link.get("info").status, 404, "the link to the deleted folder")
        check_equal(disk.do("restore", **item)["node"], item["node"], "the restored node")
        check_equal((disk.contents(top), disk.contents(aside), trashed(disk)), (new, below(aside, OLD), []), top)
        check_equal(link.get("info").status, 200, "the link to the restored folder")
        replica.catch_up(disk)


def piece_by_piece(tenant, disk):
    item = deleted(disk)
    folder, _ = map(as_listed, disk.trash(path="F/"))
    disk.mkdir("F")
    (aside,) = trashed(disk)
    disk.do("restore", **folder)
    check_equal((disk.entry(aside)["id"], trashed(disk)), (item["node"], [aside + "a"]), "the folder above a restored one")
    (result,) = disk.run({"op": "restore", "path": "F/"})
    check("id of the deletion" in result["error"]["message"], f"the advice: {result}")
    check(aside in tenant.admin("disk", "trash", "restore", disk.name, "F/", "--deletion", item["deletion"]), "the printed path")
    check_equal((disk.contents("F/"), disk.contents(aside)), ({}, below(aside, OLD)), "both folders")


def renamed_meanwhile(_tenant, disk):
    item = deleted(disk, "P/F/")
    file = as_listed(disk.trash(path="P/F/")[1])
    disk.do("restore", **file)
    disk.move("P", "Q")
    other = deleted(disk, "P/F/")
    disk.do("restore", **item)
    check_equal((disk.contents("Q/F/"), trashed(disk)), (below("Q/F/", OLD), [other["path"]]), "the rest of a moved folder")


def unknown_ids(_tenant, disk):
    item = deleted(disk)
    for state in ("deleted", "live"):
        for wrong in ({"deletion": "1" * 32}, {"node": "1" * 32}, {"node": "1" * 32, "deletion": item["deletion"]}):
            check_equal(disk.attempt("restore", path="F/", **wrong), "NoSuchKey", f"{wrong} for a {state} folder")
        disk.do("restore", **item)


def taken_names(_tenant, disk):
    item = deleted(disk)
    disk.do("restore", path="F/S/b")
    disk.fill({"F/a": b"new", "F/S/c": b"newer"})
    disk.delete("F/S")
    disk.do("restore", **item)
    expected = {"a": b"new", "a (restored)": b"old a", "S/": None, "S/c": b"old c"}
    check_equal(disk.contents("F/"), below("F/", expected), "the folder")
    check(all(entry["deletion"] != item["deletion"] for entry in disk.trash()), "a part of it is left")


def obstacles_are_named(_tenant, disk):
    disk.fill({"F/first": b"1", "F/last": b"2"})
    item = deleted(disk)
    disk.do("restore", path="F/first")
    disk.fill({"F/S": b"a file", "F/a/": None})
    (result,) = disk.run({"op": "restore", **item})
    check(all(part in result["error"]["message"] for part in ("'F/S/'", "2 items")), f"the error: {result}")
    check_equal(trashed(disk), ["F/S/", "F/a"], "what is left")
    for name in "Sa":
        disk.move(f"F/{name}", name)
    disk.do("restore", **item)
    check_equal(trashed(disk), [], "the trash once the names are free")


def id_in_use(_tenant, disk):
    item = deleted(disk)
    disk.do("mkdir", path="elsewhere", node=item["node"])
    disk.do("restore", **item)
    check_equal(disk.contents("F/"), below("F/", OLD), "a folder whose id another has")


def emptied_by_s3(_tenant, disk):
    for data in (b"1", b"2"):
        succeeds(disk.s3.put(disk.name, "F/a", data))
        succeeds(disk.s3.delete(disk.name, "F/a"))
    check_equal(len(disk.history("F/a")), 4, "the versions at their key")


def erased_meanwhile(tenant, disk):
    """Of an erasure and a restore at once, at most one succeeds, and then wholly."""
    other = DiskApi.of(tenant.server, tenant.root).disk(disk.name)
    for number, delay in enumerate((0, 0.002, 0.005, 0.01, 0.02, 0.04)):
        top = f"F{number}/"
        for folder in (top, top + "S/"):
            puts = [{"op": "put", "path": f"{folder}{i}", "data": "eA=="} for i in range(300)]
            disk.must("POST", "operations", {"operations": puts})
        disk.delete(top)
        item = next(as_listed(entry) for entry in disk.trash() if entry["path"] == top)
        with ThreadPoolExecutor(1) as pool:
            erasing = pool.submit(other.call, "DELETE", "trash", **item)
            time.sleep(delay)
            answer = disk.must("POST", "operations", {"operations": [{"op": "restore", **item}]})
        files = sum(key.startswith(top) and not key.endswith("/") for key in disk.s3.list(disk.name))
        check("error" in answer["results"][0] or files == 600, f"a restore succeeded with {files} of 600 files")
        check(not erasing.result().ok or files == 0, f"an erasure succeeded and left {files} files")


def interrupted_erasure(tenant, disk):
    """A Deny ends the erasure after its first page of 500 versions, which ends between the versions of a file."""
    for data in ("b2xk", "bmV3"):
        more = {"if_revision": "*"} if data == "bmV3" else {}
        puts = [{"op": "put", "path": f"F/{i:03}", "data": data, **more} for i in range(200)]
        disk.must("POST", "operations", {"operations": puts})
    disk.put("F/0", b"new")
    disk.delete("F")
    item = as_listed(disk.trash()[0])
    manager = tenant.user("manager", allow("s3:*", "*"), allow("s3:DeleteObjectVersion", f"{disk.name}/F/0", Effect="Deny"))
    check_equal(manager.disk(disk.name).call("DELETE", "trash", **item).status, 403, "the erasure")
    answer = disk.must("POST", "operations", {"operations": [{"op": "restore", **item}]})
    check("error" in answer["results"][0], "a partly erased folder is restored as a whole")
    check_equal({len(disk.history(f"F/{i}")) for i in range(165, 200)}, {3}, "the versions of the files that are left")
    disk.must("DELETE", "trash", **item)
    check_equal(disk.trash(), [], "the trash after the erasure was repeated")


CASES = [namesakes, piece_by_piece, renamed_meanwhile, unknown_ids, taken_names, obstacles_are_named, id_in_use, emptied_by_s3,
         erased_meanwhile, interrupted_erasure]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_cases(Tenant(server, "acme"), [globals()[name] for name in sys.argv[1:]] or CASES)


run_test(body)
