"""A Deny on a disk holds under the names that the server gives, for versions, and for what a manager sets up."""

import json
from types import SimpleNamespace

from disk_api import copy_record, digest, failure
from disk_dav import Dav
from disk_tenant import Tenant, allow, succeeds
from outcome import check, check_equal, run_test, say
from s3 import object_path, xml_text
from server import Server
from swift_api import Account
from sync_client import Computer, paths_in

SECRET = b"the salaries of the board"
DENIED = (403, "AccessDenied")


def deny(actions, *resources, **more):
    return {**allow(actions, *resources, **more), "Effect": "Deny"}


def member(w, role, *statements):
    """The disk, for a new user."""
    w.users += 1
    name = f"{w.disk.name}-{w.users}"
    disk = w.tenant.user(name, *statements).disk(w.disk.name)
    if role:
        w.disk.share(role, user=name)
    return disk


def reads(w, disk, path, revision):
    """The ways in which a version arrives."""
    source = object_path(disk.name, path)
    swift = Account.of(w.tenant.server, disk.s3.credentials)
    batch = disk.must("POST", "contents", {"files": [{"path": path, "revision": revision}]})["results"][0]
    copy = disk.s3.request("PUT", f"/{disk.name}/loot", headers={"x-amz-copy-source": f"{source}?versionId={revision}"})
    ways = {
        "S3": disk.s3.request("GET", source, [("versionId", revision)]).body == SECRET,
        "Swift": swift.request("GET", f"{disk.name}/{path}", query=f"version-id={revision}").body == SECRET,
        "batch": "data" in batch,
        "copy": copy.ok,
    }
    return [way for way, arrived in ways.items() if arrived]


ALL_WAYS = ["S3", "Swift", "batch", "copy"]


def only_in_trash(w):
    (item,) = w.disk.trash()
    return item["path"]


def remade_folder(w):
    name = w.disk.name
    revision = w.disk.put("dept/hr/pay", SECRET)["revision"]
    others = {"Effect": "Allow", "Action": "s3:*", "NotResource": f"arn:aws:s3:::{name}/dept/hr/*"}
    refused = [member(w, "manager", deny("s3:*", f"{name}/dept/hr/*")), member(w, None, others)]
    colleague = member(w, "editor")
    for folder in ("dept/hr", "dept"):
        w.disk.delete(folder)
        w.disk.mkdir(folder)
    aside = max((item["path"] for item in w.disk.trash()), key=len)
    check(aside.count("(deleted ") == 2, f"both folders are renamed: {aside}")
    for disk in refused:
        check_equal(reads(w, disk, aside + "pay", revision), [], "reading in a folder that was put aside")
        check_equal(disk.attempt("restore", path=aside + "pay"), "AccessDenied", "restoring from it")
        check_equal(failure(disk.call("DELETE", "trash", path=aside)), DENIED, "erasing it")
    check_equal(reads(w, colleague, aside + "pay", revision), ALL_WAYS, "what another member reads")

    w.disk.do("restore", path=aside)
    top = w.disk.entry(aside.partition("/")[0])["id"]
    for disk in refused:
        check_equal(Dav(disk.s3, name).request("GET", aside + "pay").status, 403, "reading after a restore under that name")
        check_equal(disk.attempt("move", node=top, if_revision="*", path="mine"), "AccessDenied", "renaming the restored folder")
    w.disk.move(aside, "published")
    check_equal(refused[0].read("published/pay"), SECRET, "a folder that its owner has renamed")


def replaced_folder(w):
    """A name that is too long for the suffix is cut."""
    for folder in ("hr", "人" * 85):
        revision = w.disk.put(f"{folder}/pay", SECRET)["revision"]
        disk = member(w, "editor", deny("s3:*", f"{w.disk.name}/{folder}/*"))
        w.disk.mkdir("new")
        succeeds(Dav(w.disk.s3, w.disk.name).transfer("MOVE", "new/", f"{folder}/", overwrite=True))
        aside = only_in_trash(w)
        check_equal(reads(w, disk, aside + "pay", revision), [], f"reading in {aside}")
        check_equal(reads(w, w.disk, aside + "pay", revision), ALL_WAYS, "what the owner reads")
        w.disk.must("DELETE", "trash", all="true")


def no_room_for_the_suffix(w):
    path = "payroll/" + "/".join(["d" * 249] * 4)
    revision = w.disk.put(path, SECRET)["revision"]
    disk = member(w, "editor", deny("s3:*", f"{w.disk.name}/payroll/*"))
    w.disk.delete("payroll")
    w.disk.mkdir("payroll")
    check(only_in_trash(w).startswith("payroll/"), "the old files stay in the folder")
    check_equal(reads(w, disk, path, revision), [], "reading them")


def rewound_folder(w):
    w.disk.mkdir("hr")
    cursor = w.disk.head()
    w.disk.delete("hr")
    w.disk.mkdir("hr")
    revision = w.disk.put("hr/pay", SECRET)["revision"]
    disk = member(w, "editor", deny("s3:*", f"{w.disk.name}/hr/*"))
    report = w.disk.must("POST", "rewind", {"cursor": cursor})
    check_equal((report["failed"], w.disk.contents()), (0, {"hr/": None}), "the rewound disk")
    (path,) = [item["path"] + "pay" for item in w.disk.trash() if "(rewound " in item["path"]]
    check_equal(reads(w, member(w, "editor"), path, revision), ALL_WAYS, "what a member without a Deny reads in the trash")
    check_equal(reads(w, disk, path, revision), [], f"reading {path}")
    w.disk.must("POST", "rewind", {"cursor": report["undo"]})
    check_equal(w.disk.read("hr/pay"), SECRET, "the file after undoing the rewind")

    # As release 0.2.0 named such a folder.
    nameless = f".rewind-{'0' * 32}/pay"
    revision = w.disk.put(nameless, SECRET)["revision"]
    check_equal(reads(w, disk, nameless, revision), [], "reading in a folder whose former name is unknown")
    check_equal(reads(w, member(w, "editor"), nameless, revision), ALL_WAYS, "what a member without a Deny reads")


def rewound_out(w):
    w.disk.fill({"draft/plan": b"1", "file": SECRET, "gone": SECRET, "other/x": b"x"})
    cursor = w.disk.head()
    for source, target in (("draft", "hr"), ("file", "hr/file"), ("gone", "hr/gone"), ("other", "renamed")):
        w.disk.move(source, target)
    w.disk.delete("hr/gone")
    w.disk.put("hr/plan", SECRET)
    member(w, "editor", deny("s3:*", f"{w.disk.name}/hr/*"))
    report = w.disk.must("POST", "rewind", {"cursor": cursor})
    check_equal({each["path"]: each["code"] for each in report["failures"]},
                dict.fromkeys(("draft/", "file", "gone"), "LeavesDeny"), "the refused steps")
    check_equal(w.disk.contents(), {"hr/": None, "hr/plan": b"1", "hr/file": SECRET, "other/": None, "other/x": b"x"}, "the disk")
    w.disk.move("hr", "draft")
    check_equal(w.disk.must("POST", "rewind", {"cursor": cursor})["failed"], 0, "failures after a move by hand")


def hidden_names(w):
    hidden = {"Condition": {"StringLike": {"s3:prefix": "hr/*"}}}
    disk = member(w, "reader", deny(["s3:ListBucket", "s3:ListBucketVersions"], w.disk.name, **hidden))
    w.disk.fill({"hr/plan old": b"", "hr/plan gone": b"", "plan": b""})
    w.disk.delete("hr/plan gone")
    check_equal(([each["path"] for each in disk.search("plan")], disk.trash()), (["plan"], []), "the search and the trash")
    w.disk.delete("hr")
    w.disk.mkdir("hr")
    (aside,) = [item["path"] for item in disk.trash()]
    check_equal(disk.s3.request("GET", f"/{disk.name}", [("versions", ""), ("prefix", aside)]).status, 403, "listing it")
    check_equal(failure(disk.call("GET", "history", path=aside + "plan old")), DENIED, "the history of a file in it")


def denied_reading(w):
    name = w.disk.name
    old = w.disk.put("hr/pay", SECRET)
    current = w.disk.put("hr/pay", SECRET)
    disk = member(w, "editor", deny("s3:GetObject", f"{name}/hr/*"))
    content = {"path": "loot", "size": len(SECRET), "digest": digest(SECRET)}
    for version in (old, current):
        revision = version["revision"]
        check_equal(reads(w, disk, "hr/pay", revision), [], "reading by version")
        delta = disk.call("PUT", "delta", copy_record(0, len(SECRET)), base=old["node"], base_revision=revision, **content)
        check_equal(failure(delta), DENIED, "a delta from the file")
    check_equal(disk.attempt("revert", node=old["node"], if_revision="*", revision=old["revision"]), "AccessDenied", "a revert")
    check_equal(failure(disk.call("POST", "instant", content)), (404, "UnknownContent"), "an instant upload")

    upload = [("uploadId", xml_text(succeeds(w.disk.s3.request("POST", f"/{name}/hr/new", [("uploads", "")])).body, "UploadId"))]
    etag = succeeds(w.disk.s3.request("PUT", f"/{name}/hr/new", [("partNumber", "1"), *upload], body=SECRET)).headers["etag"]
    parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    response = disk.s3.request("POST", f"/{name}/hr/new", upload, {"x-gabion-target": "loot"}, parts.encode())
    check_equal(response.error_code(), "AccessDenied", "completing another user's upload at a readable path")


def denied_sync(w):
    files = {"hr/": None, "hr/small": SECRET, "hr/large": SECRET * 4000, "open": b"hello"}
    w.disk.fill(files)
    disk = member(w, "editor", deny("s3:GetObject", f"{w.disk.name}/hr/*"))
    computer = Computer(w.directory / "computer")
    computer.add(f"{w.tenant.server.endpoint}/{disk.name}", disk.s3.credentials)
    computer.write({"mine": b"new"})
    for _ in range(2):
        check("Up to date" not in computer.sync(code=1), "the client claims to be up to date")
        check_equal(paths_in(computer.status()["folders"][0]["failures"]), ["hr/large", "hr/small"], "the files that it names")
        check_equal(computer.tree(), {"hr/": None, "open": b"hello", "mine": b"new"}, "the synced folder")
    (computer.folder / "hr").rmdir()
    computer.sync(code=1)
    check_equal(w.disk.contents(), {**files, "mine": b"new"}, "the disk after the folder that seems empty was deleted")


def denied_changes(w):
    name = w.disk.name
    w.disk.fill({"legal/": None, "legal/gone": b"gone"})
    first = w.disk.put("legal/deed", b"one")
    cursor = w.disk.head()
    second = w.disk.put("legal/deed", b"two")
    w.disk.put("legal/later", b"later")
    w.disk.delete("legal/gone")
    spare = w.disk.put("spare", b"spare")["node"]
    before = w.disk.contents(), w.disk.trash(), w.disk.history("legal/deed")
    disk = member(w, "manager", deny(["s3:PutObject", "s3:DeleteObject"], f"{name}/legal/*"))
    deed, legal = {"node": first["node"], "if_revision": "*"}, {"node": w.disk.entry("legal")["id"], "if_revision": "*"}
    for op, fields in (
        ("restore", {"path": "legal/gone"}),
        ("revert", {**deed, "revision": first["revision"]}),
        ("move", {**deed, "path": "out"}),
        ("move", {**legal, "path": "out"}),
        ("move", {"node": spare, "if_revision": "*", "path": "legal/deed", "replace": "*"}),
        ("copy", {"node": spare, "path": "legal/new"}),
        ("delete", {**legal, "recursive": True}),
    ):
        check_equal(disk.attempt(op, **fields), "AccessDenied", f"{op} {fields}")
    for version in (first, second):
        erased = disk.s3.request("DELETE", f"/{name}/legal/deed", [("versionId", version["revision"])])
        check_equal(erased.status, 403, "erasing a version")
    for query in ({"path": "legal/gone"}, {"all": "true"}):
        check_equal(failure(disk.call("DELETE", "trash", **query)), DENIED, f"emptying the trash with {query}")
    check_equal(failure(disk.call("PUT", "settings", {"history_days": 1})), DENIED, "shortening the history")
    check_equal(disk.s3.request("DELETE", f"/{name}", [("lifecycle", "")]).status, 403, "changing the lifecycle rules")
    report = disk.must("POST", "rewind", {"cursor": cursor})
    check_equal(sorted(each["path"] for each in report["failures"]), ["legal/deed", "legal/gone", "legal/later"], "a rewind")
    w.disk.do("restore", path="spare")
    check_equal((w.disk.contents(), w.disk.trash(), w.disk.history("legal/deed")), before, "the files after all attempts")


def granted_roles(w):
    """A manager cannot give a role that is more than the manager's own rights."""
    name = w.disk.name
    w.tenant.user("friend")
    blind = member(w, "manager", deny("s3:GetObject", f"{name}/hr/*"))
    careful = member(w, "manager", deny("s3:DeleteObject", f"{name}/hr/*"))
    for disk, role in ((blind, "reader"), (careful, "editor")):
        check_equal(failure(disk.call("PUT", "members", {"user": "friend", "role": role})), DENIED, f"giving the role {role}")
    careful.share("reader", user="friend")
    for_all = {**deny("s3:DeleteObject", f"{name}/legal/*"), "Principal": "*"}
    succeeds(w.disk.s3.request("PUT", f"/{name}", [("policy", "")], body=json.dumps({"Statement": for_all}).encode()))
    member(w, "manager").share("manager", user="friend")
    blind.share("reader", user="friend")
    blind.must("DELETE", "members", user="friend")


def reused_name(w):
    member(w, "reader")
    user = f"{w.disk.name}-{w.users}"
    w.tenant.admin("user", "delete", user, "--yes")
    disk = w.tenant.user(user).disk(w.disk.name)
    check_equal(failure(disk.call("GET", "children")), DENIED, "a new user with the name of a member")
    usage = disk.api.call("GET", "usage")
    check(usage.ok and disk.name.encode() not in usage.body, f"its usage: {usage}")


CASES = (remade_folder, replaced_folder, no_room_for_the_suffix, rewound_folder, rewound_out, hidden_names, denied_reading,
         denied_sync, denied_changes, granted_roles, reused_name)


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        for case in CASES:
            say(case.__name__)
            disk = tenant.api.create(case.__name__.replace("_", "-"))
            case(SimpleNamespace(directory=directory, tenant=tenant, disk=disk, users=0))


run_test(body)
