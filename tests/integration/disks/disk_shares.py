"""A shared folder or file works in every protocol, follows moves, and shows nothing else of its disk.
Every name and content outside a share has the word "secret", which no response to a member may have. Arguments choose cases."""

import json
import os
import shutil
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

from disaster import Repository, restore
from disk_api import digest, failure
from disk_dav import Dav
from disk_schema import CheckedApi
from disk_tenant import Tenant, allow, succeeds
from outcome import check, check_equal, run_test
from s3 import S3, object_path, xml_text
from server import Server
from shifted import SharedShift
from sync_client import check_same_tree, run_scenes

TOP = "secret/Plans/"
LOCK = b'<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'


class Watched(S3):
    def send(self, method, target, headers, body=b""):
        response = super().send(method, target, headers, body)
        text = response.body + str(response.headers).encode()
        check(b"secret" not in text and b"secret".hex().encode() not in text, f"{method} {target} reveals {text}")
        return response


def invite(scene, *statements, role="editor", path=TOP):
    """Fills the disk, and returns the share as its member sees it. The member is named like the disk."""
    disk = scene.disk
    disk.fill({"secret.txt": b"secret 1", "secret/Plans secret/x": b"secret 2", TOP + "a.txt": b"a", TOP + "sub/b.txt": b"b",
               "secret/secret.txt": b"secret 3"})
    key = scene.tenant.user(disk.name, *statements).s3.credentials
    scene.tenant.admin("disk", "share", disk.name, "--path", "/" + path.rstrip("/"), "--user", disk.name, "--role", role)
    api = CheckedApi(Watched("127.0.0.1", scene.server.port, key))
    (listed,) = [each for each in api.disks() if not each["home"]]
    check_equal((listed["shared"], listed["role"], listed["title"]), (True, role, path.rstrip("/").split("/")[-1]), "the share")
    return api.disk(listed["name"])


def paths(entries):
    return sorted(entry["path"] for entry in entries)


def shows_nothing_else(scene):
    disk, share = scene.disk, invite(scene)
    cursor = share.head()
    disk.put("secret/other/secret.txt", b"secret 4")
    disk.delete("secret/secret.txt")
    disk.move("secret/", "more secret/")
    check_equal(share.changes(cursor, wait=1)[0], [], "the feed after changes outside")
    check(share.head() != share.head(), "an unchanged cursor tells that the disk is idle")
    check_equal(share.contents(), {"a.txt": b"a", "sub/": None, "sub/b.txt": b"b"}, "the files")
    check_equal(share.s3.list(share.name, page=1), {"a.txt": 1, "sub/b.txt": 1}, "the S3 listing")
    for query in ([("delimiter", "/")], [("delimiter", "/"), ("versions", "")]):
        body = succeeds(share.s3.request("GET", f"/{share.name}", query)).body
        check(body.count(b"<Key>") == 1 and b"<Prefix>sub/</Prefix>" in body, f"{query}: {body}")
    check_equal(paths(share.search("txt", limit=1)), ["a.txt", "sub/b.txt"], "the search")
    check_equal((share.trash(), len(share.pages("nodes", "nodes", limit=1))), ([], 3), "the trash and the nodes")
    check_equal(share.must("GET", "space")["files"], {"bytes": 2, "count": 2}, "the space")
    check(disk.name not in [each["name"] for each in json.loads(share.api.call("GET", "usage").body)["disks"]], "the usage")
    check("x-gabion-bytes" not in share.s3.request("HEAD", f"/{share.name}", (), {"x-gabion-usage": "true"}).headers, "the size")
    outside = disk.entry("secret.txt")["id"]
    for route in ("node", "children", "history", "zip", "activity"):
        check_equal(share.call("GET", route, node=outside).body, share.call("GET", route, node="0" * 32).body, route)
    check_equal(share.attempt("copy", node=outside, path="copy"), "NoSuchKey", "a copy of a file outside")
    instant = share.call("POST", "instant", {"path": "guess", "size": 8, "digest": digest(b"secret 1")})
    check_equal(failure(instant), (404, "UnknownContent"), "an instant upload of a file outside")
    check_equal(share.s3.put(share.name, "a.txt/below", b"").error_code(), "NameTaken", "a file below a file")
    check_equal(share.api.disk(disk.name).call("GET", "children").status, 403, "the disk itself")
    for method, route in (("GET", "members"), ("POST", "links"), ("POST", "rewind")):
        check_equal(share.call(method, route).status, 403, route)
    succeeds(disk.s3.request("POST", object_path(disk.name, "more " + TOP + "secret"), [("uploads", "")]))
    succeeds(share.s3.request("POST", object_path(share.name, "own"), [("uploads", "")]))
    check_equal(xml_text(share.s3.request("GET", f"/{share.name}", [("uploads", "")]).body, "Key"), "own", "the uploads")


def follows_the_folder(scene):
    disk, share = scene.disk, invite(scene)
    disk.move(TOP, "Renamed/")
    disk.put(TOP + "a.txt", b"secret of the same name")
    share.s3.multipart(share.name, "parts", [b"p"])
    check_equal((share.read("a.txt"), disk.read("Renamed/parts")), (b"a", b"p"), "after a move")
    cursor = share.head()
    disk.move("Renamed/a.txt", "secret now")
    disk.put("secret before", b"public")
    disk.move("secret before", "Renamed/new")
    changes, cursor = share.changes(cursor, limit=1)
    check_equal([(each["name"], each["parent"], "deleted" in each) for each in changes],
                [("a.txt", "root", True), ("new", "root", False)], "files that left and came")
    events = [(each["author"], each["action"], each["path"]) for each in share.pages("activity", "events", limit=1)]
    check_equal(events, [("root", "created", "new"), ("root", "deleted", "a.txt"), (disk.name, "created", "parts")], "activity")
    check_equal(disk.pages("activity", "events", path="Renamed")[1]["former_path"], "Renamed/a.txt", "the owner's activity")
    disk.move("Renamed/sub/", "secret sub/")
    check_equal(failure(share.call("GET", "changes", cursor=cursor)), (410, "ListAgain"), "after a folder left")
    disk.delete("Renamed/")
    disk.mkdir("Renamed")
    check_equal(failure(share.call("GET", "children")), (404, "NoSuchDisk"), "a new folder of the same name")
    check("(deleted; node " in scene.tenant.admin("disk", "share", disk.name), "the dead share is not listed")
    disk.do("restore", path=disk.trash()[0]["path"])
    check_equal(share.read("new"), b"public", "after a restore")


def earlier_history(scene):
    disk = scene.disk
    earlier = {path: disk.put(TOP + path, b"secret")["revision"] for path in ("a.txt", "gone", "secret.txt", "secret/x")}
    disk.s3.delete_many(disk.name, [TOP + path for path in earlier])
    share = invite(scene)
    share.put("a.txt", b"aa")
    share.delete("sub/")
    check_equal((paths(share.trash(limit=1)), [each["size"] for each in share.history("a.txt")]), (["sub/"], [2, 1]), "history")
    for path in ("a.txt", "gone"):
        check_equal(share.s3.request("GET", f"/{share.name}/{path}", [("versionId", earlier[path])]).status, 404, path)
    check_equal((share.attempt("restore", path="gone"), share.call("GET", "history", path="gone").status), ("NoSuchKey", 404),
                "a file that was deleted earlier")
    check("x-amz-delete-marker" not in share.s3.get(share.name, "gone").headers, "an earlier deletion shows")
    query, pages = {"versions": "", "delimiter": "/", "max-keys": "1"}, []
    while not pages or b"<IsTruncated>true" in pages[-1]:
        if pages:
            query |= {"key-marker": xml_text(pages[-1], "NextKeyMarker"),
                      "version-id-marker": xml_text(pages[-1], "NextVersionIdMarker")}
        pages.append(succeeds(share.s3.request("GET", f"/{share.name}", query.items())).body)
    check_equal([b"".join(pages).count(tag) for tag in (b"<Key>", b"<CommonPrefixes>")], [2, 1], "the listed versions")
    share.do("restore", path="sub/")
    disk.move(TOP, "Renamed/")
    disk.must("DELETE", "members", user=disk.name, path="Renamed")
    disk.share("reader", user=disk.name, path="Renamed")
    check_equal(share.read("sub/b.txt"), b"b", "the first name, after the folder was renamed and shared again")


def swapped_under_load(scene):
    disk, share, stop = scene.disk, invite(scene), threading.Event()
    disk.put("other/a.txt", b"secret")

    def work(number):
        s3 = Watched(share.s3.host, share.s3.port, share.s3.credentials)
        while not stop.is_set():
            response = s3.put(share.name, "written", b"w") if number % 2 else s3.get(share.name, "a.txt")
            check(response.status in (200, 503), f"during a swap: {response}")

    with ThreadPoolExecutor(4) as pool:
        workers = [pool.submit(work, number) for number in range(4)]
        try:
            for source, target in [(TOP, "aside/"), ("other/", TOP), ("aside/", "other/")] * 30:
                disk.move(source, target)
        finally:
            stop.set()
    for worker in workers:
        worker.result()
    check_equal(paths(disk.search("written")), [TOP + "written"], "where the member wrote")


def rights_hold(scene):
    disk, name = scene.disk, scene.disk.name
    denial = allow(["s3:GetObject"], f"{name}/{TOP}sub/*", f"{name}/closed/*", Effect="Deny")
    hidden = allow(["s3:ListBucket"], name, Effect="Deny", Condition={"StringLike": {"s3:prefix": TOP + "sub/*"}})
    of_buckets = allow(["s3:CreateBucket", "s3:DeleteBucket", "s3:GetBucketTagging"], "*")
    share = invite(scene, denial, hidden, of_buckets, role="reader")
    refused = [share.s3.get(share.name, "sub/b.txt"), share.call("GET", "children", path="sub"),
               share.s3.request("GET", f"/{share.name}", [("prefix", "sub/")]), share.s3.put(share.name, "new", b""),
               share.s3.request("DELETE", f"/{share.name}"), share.s3.request("GET", f"/{share.name}", [("tagging", "")])]
    check_equal([each.status for each in refused], [403] * len(refused), "denied requests")
    share.s3.create_bucket(share.name)
    check(share.name.encode() not in disk.s3.request("GET", "/").body, "a bucket has the name of the share")
    disk.move(TOP, "closed/Plans/")
    check_equal(share.s3.get(share.name, "a.txt").status, 403, "below a denied folder")
    disk.move("closed/Plans/", TOP)
    for path, role in (("", "reader"), ("/", "reader"), ("missing", "reader"), (TOP, "manager")):
        check(not disk.call("PUT", "members", {"user": name, "role": role, "path": path}).ok, f"{path!r} is shared with a {role}")
    scene.tenant.admin("disk", "share", name, "--path", TOP, "--user", name, "--remove")
    check_equal(share.s3.get(share.name, "a.txt").status, 404, "after the removal")
    scene.tenant.iam("CreateGroup", GroupName="Planners")
    check_equal(disk.must("GET", "people", q=" plan")["people"], [{"kind": "group", "name": "Planners"}], "the names")
    disk.share("editor", group="Planners", path=TOP)
    scene.tenant.iam("AddUserToGroup", GroupName="Planners", UserName=name)
    share.put("new", b"n")
    disk.share("manager", user=name)
    scene.tenant.user("friend")
    grant = {"user": "friend", "role": "reader", "node": disk.entry(TOP)["id"]}
    check_equal(share.api.disk(name).call("PUT", "members", grant).status, 403, "sharing what a Deny withholds")


def single_file(scene):
    disk = scene.disk
    earlier = disk.put(TOP + "a.txt", b"secret predecessor")["revision"]
    disk.delete(TOP + "a.txt")
    disk.put(TOP + "a.txt secret", b"secret")
    share = invite(scene, path=TOP + "a.txt")
    cursor = share.head()
    succeeds(Dav(share.s3, share.name).request("PUT", "a.txt", body=b"edited"))
    check_equal((share.contents(), share.s3.list(share.name)), ({"a.txt": b"edited"}, {"a.txt": 6}), "the share")
    check_equal([each["size"] for each in share.history("a.txt", limit=1)], [6, 1], "the history")
    check_equal(share.s3.request("GET", f"/{share.name}/a.txt", [("versionId", earlier)]).status, 404, "the earlier file")
    check(earlier.encode() not in share.s3.request("GET", f"/{share.name}", [("versions", "")]).body, "it is listed")
    check_equal([share.s3.get(share.name, key).status for key in ("sub/b.txt", "none")], [404, 404], "its neighbors")
    check_equal([share.s3.put(share.name, "new", b"").status, share.s3.delete(share.name, "a.txt").status], [403, 403], "changes")
    disk.move(TOP + "a.txt", "b.txt")
    check_equal([each["name"] for each in share.changes(cursor)[0]], ["a.txt", "b.txt"], "the feed")
    check_equal((share.contents(), paths(share.search("t"))), ({"b.txt": b"edited"}, ["b.txt"]), "after a move")


def webdav_locks(scene):
    disk, share = scene.disk, invite(scene)
    owner, member = Dav(disk.s3, disk.name), Dav(share.s3, share.name)
    succeeds(owner.request("LOCK", "secret.txt", body=LOCK))
    token = succeeds(member.request("LOCK", "a.txt", body=LOCK)).headers["lock-token"]
    check_equal([owner.request("PUT", path, body=b"o").status for path in (TOP + "a.txt", "secret.txt", "a.txt")],
                [423, 423, 201], "the owner's writes")
    succeeds(member.request("UNLOCK", "a.txt", {"lock-token": token}))
    token = succeeds(owner.request("LOCK", "secret/", body=LOCK)).headers["lock-token"]
    check_equal((member.request("PUT", "a.txt", body=b"m").status, len(member.walk())), (423, 3), "below a locked folder")
    succeeds(owner.request("UNLOCK", "secret/", {"lock-token": token}))
    disk.share("editor", user=disk.name)
    for source, target in (("a.txt", TOP + "a.txt"), ("sub/", TOP + "sub/in/"), ("a.txt", "secret/")):
        moved = member.request("MOVE", source, {"destination": f"{scene.server.endpoint}{owner.root}{target}"})
        check(not moved.ok, f"{source} is moved onto itself under its other URL")
    check_equal(share.contents(), {"a.txt": b"a", "sub/": None, "sub/b.txt": b"b"}, "the files")


def synced(scene):
    disk, share, laptop = scene.disk, invite(scene), scene.bare_computer("laptop")
    laptop.add(f"{scene.server.endpoint}/{share.name}", share.s3.credentials)
    large = os.urandom(9 << 20)
    laptop.write({"large": large, "sub/edited": b"1"})
    laptop.sync()
    disk.fill({"incoming/deep/c": b"c"})
    disk.move("incoming/", TOP + "incoming/")
    disk.move(TOP + "sub/", "secret sub/")
    disk.delete(TOP + "a.txt")
    disk.move(TOP, "Plans/")
    laptop.write({"large": large + b"more", "sub/edited": b"not yet uploaded"})
    laptop.sync(code=1)
    wanted = {"large": large + b"more", "incoming/": None, "incoming/deep/": None, "incoming/deep/c": b"c"}
    check_same_tree(laptop.tree(), wanted | {"sub/": None, "sub/edited": b"not yet uploaded"}, "the member's folder")
    check_same_tree(share.contents(), wanted, "the share")
    check_equal(disk.read("secret sub/edited"), b"1", "what was moved out")
    shutil.rmtree(laptop.folder / "sub")
    laptop.start().wait_state("idle")
    disk.move("Plans/incoming/", "secret again/")
    laptop.wait_file("incoming/deep/c", None)
    laptop.stop()
    disk.must("DELETE", "members", user=disk.name, path="Plans")
    laptop.sync(code=(3, 4, 9))
    check("large" in laptop.tree(), "a removed member's files are deleted")


def restored_copy(scene):
    share = invite(scene)
    Repository(scene.directory).add(scene.server)
    restore(scene.server, "--bucket", f"{scene.tenant.name}:{scene.disk.name}", "--to", "copied", "--at", "latest")
    check_equal([each["name"] for each in share.api.disks() if not each["home"]], [share.name], "the member's shares")


def moved_in(scene):
    """What had ended outside stays hidden, also after further moves. A move inside hides nothing."""
    disk, share = scene.disk, invite(scene)
    old = {path: disk.put(path, b"secret")["revision"] for path in ("F/S/edited", "F/S/gone", "F/secret/x", "single")}
    for path in ("F/S/edited", "single"):
        disk.put(path, b"new")
    for path in ("F/S/gone", "F/secret"):
        disk.delete(path)
    share.delete("sub/b.txt")
    share.put("a.txt", b"aa")
    for name in ("F", "single"):
        disk.move(name, TOP + name)

    def check_hidden(path, first_path):
        check_equal(share.s3.request("GET", f"/{share.name}/{path}", [("versionId", old[first_path])]).status, 404, path)
        succeeds(disk.s3.request("GET", f"/{disk.name}/{TOP}{path}", [("versionId", old[first_path])]))
        listing = succeeds(share.s3.request("GET", f"/{share.name}", [("versions", "")])).body.decode()
        check(not any(each in listing for each in ("gone", *old.values())), f"the versions: {listing}")

    check_equal((paths(share.trash()), share.attempt("restore", path="F/S/gone")), (["sub/b.txt"], "NoSuchKey"), "the trash")
    for path in ("F/S/edited", "F/S/gone", "single"):
        check_hidden(path, path)
    share.move("F/S", "S")
    check_hidden("S/gone", "F/S/gone")
    share.move("S/edited", "edited")
    check_hidden("edited", "F/S/edited")
    share.mkdir("own")
    for name in ("sub", "a.txt"):
        share.move(name, f"own/{name}")
    share.put("F/later", b"1")
    share.delete("F/later")
    check_equal(paths(share.trash()), ["F/later", "own/sub/b.txt"], "what was deleted inside")
    first = share.history("own/a.txt")[1]["revision"]
    check_equal(share.s3.request("GET", f"/{share.name}/own/a.txt", [("versionId", first)]).body, b"a", "a version from inside")


def moved_in_after_wrong_clock(scene):
    scene.directory.mkdir(exist_ok=True)
    clock = SharedShift(scene.directory / "shift")
    with Server(scene.directory / "shifted", drives=1, environment=clock.environment) as server:
        tenant = Tenant(server, "acme")
        disk = tenant.api.create("disk")
        share = invite(SimpleNamespace(server=server, tenant=tenant, disk=disk))
        disk.put("F/secret", b"secret")
        clock.set(300)
        disk.delete("F/secret")
        clock.set(0)
        disk.move("F", TOP + "F")
        check_equal(share.trash(), [], "the trash")


def display_name(scene):
    def title():
        return next(each for each in scene.tenant.api.disks() if each["name"] == scene.disk.name).get("title")

    scene.tenant.admin("disk", "set", scene.disk.name, "--title", " 家庭相册 ")
    check(title() == "家庭相册" and "家庭相册" in scene.tenant.admin("disk", "ls"), "no title")
    for bad in ("two\nlines", "名" * 86):
        check_equal(scene.disk.call("PUT", "settings", {"title": bad}).status, 400, "a bad title")
    scene.disk.must("PUT", "settings", {"title": ""})
    check_equal(title(), None, "the removed title")


def main(directory):
    with Server(directory / "server", drives=1) as server:
        cases = [shows_nothing_else, follows_the_folder, swapped_under_load, rights_hold, single_file, webdav_locks, synced,
                 earlier_history, moved_in, moved_in_after_wrong_clock, display_name, restored_copy]
        run_scenes(directory, Tenant(server, "acme"), cases, sys.argv[1:])


run_test(main)
