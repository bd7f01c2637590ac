"""gateway/disk/openapi.json describes the server: every route is in it, every parameter in it works, every response meets its
schema, and nothing else is accepted. The other disk_*.py scripts validate their exchanges too."""

import base64
import io
import re
import time
import zipfile
from datetime import datetime, timedelta, timezone
from pathlib import Path

from disaster import Repository, flush, moment, restore
from disk_api import PREFIX, copy_record, digest, failure, literal_record, parsed, put_operation
from disk_schema import DESCRIPTION, CheckedApi, body_schema, described, exercised, operations, parameters, violation
from disk_tenant import Tenant, run_cases, succeeds
from jsonschema import Draft202012Validator
from outcome import check, check_equal, run_test, wait_until
from pictures import png
from s3 import Credentials, xml_text
from server import Server
from totp import one_time_code

ROUTES = Path(__file__).resolve().parents[3] / "gateway/disk/routes.cc"
PASSWORD = "Correct horse, battery 9"
INVALID = (400, "InvalidArgument")


def new_id(number):
    return f"{number:032x}"


def route_of(path, disk):
    return path.removeprefix(PREFIX + "/").replace("{disk}", disk.name)


def description(tenant, disk):
    check_equal(parsed(tenant.api.request("GET", "openapi.json", signed=False)), DESCRIPTION, "the served description")
    source = re.sub(r'"\n +"', "", ROUTES.read_text())  # joins adjacent literals
    table = re.findall(r'\{(open|caller|disk|whole_disk),\s+"(\w+)",\s+"([\w.-]+)",\s+"(\w+)",\s+"([\w ]*)"', source)
    routes = {
        (method, f"{PREFIX}/{'{disk}/' if 'disk' in scope else ''}{name}", operation, scope == "open", *sorted(names.split()))
        for scope, method, name, operation, names in table
    }
    in_description = {
        (method, path, each["operationId"], each.get("security") == [], *sorted(one["name"] for one in parameters(each)))
        for (method, path), each in operations().items()
    }
    check_equal(routes ^ in_description, set(), "differences between the routing table and the description")
    for schema in DESCRIPTION["components"]["schemas"].values():
        Draft202012Validator.check_schema(schema)
    disk.put("file", b"x")
    entry, schema = disk.entry("file"), {"$ref": "#/components/schemas/Entry"}
    check(violation({**entry, "stray": 1}, schema), "the schema of an entry admits an undescribed member")
    check(violation({name: value for name, value in entry.items() if name != "size"}, schema), "a file needs no size")


def undescribed(tenant, disk):
    api, cursor = tenant.api, disk.head()
    for path, item in DESCRIPTION["paths"].items():
        methods = {method.upper() for method in item if method != "parameters"}
        for method in sorted({"GET", "PUT", "POST", "DELETE", "PATCH"} - methods):
            response = api.call(method, route_of(path, disk))
            check_equal(response.status, 405, f"{method} {path}")
            check_equal(set(response.headers["allow"].replace(" ", "").split(",")), methods, f"Allow of {path}")
    for (method, path), operation in operations().items():
        route, what = route_of(path, disk), operation["operationId"]
        response = api.call(method, route, colour="red")
        check(failure(response) == INVALID and b"colour" in response.body, f"{what} with an unknown parameter: {response}")
        if body_schema(operation):
            response = api.call(method, route, {"colour": "red"})
            check(failure(response) == INVALID and b"colour" in response.body, f"{what} with an unknown member: {response}")
            for text in (b"", b"[]", b"{", b"[" * 5000):
                check_equal(failure(api.call(method, route, text)), (400, "MalformedJSON"), f"{what} with {text[:5]}")
        if body_schema(operation) or any(each.get("required") for each in parameters(operation)):
            response = api.call(method, route, {} if body_schema(operation) else None)
            check_equal(failure(response), INVALID, f"{what} without what it requires")
        if operation.get("security") != []:
            check_equal(api.request(method, route, signed=False).status, 403, f"{what} without a signature")
        if "{disk}" in path:
            response = api.call(method, path.removeprefix(PREFIX + "/").replace("{disk}", "missing"))
            check_equal(failure(response), (404, "NoSuchDisk"), f"{what} on a missing disk")
    for route in ("", "nothing", f"{disk.name}/nothing", f"{disk.name}/node/more"):
        check_equal(failure(api.call("GET", route)), (404, "NoSuchRoute"), f"the route {route!r}")
    for query in ({"limit": 0}, {"limit": 10001}, {"limit": "x"}, {"node": "abc"}, {"page": "!"}, {"node": "root", "path": "a"}):
        check_equal(failure(disk.call("GET", "children", **query)), INVALID, f"children with {query}")
    check_equal(failure(disk.call("GET", "changes", cursor=cursor, wait=51)), INVALID, "too long a wait")
    forged = CheckedApi.of(tenant.server, Credentials(tenant.root.access_key, "wrong"))
    check_equal(failure(forged.call("GET", "disks")), (403, "SignatureDoesNotMatch"), "a wrong secret")
    succeeds(api.s3.create_bucket("flat"))
    check_equal(failure(api.disk("flat").call("GET", "node")), (404, "NoSuchDisk"), "a bucket that is no disk")
    check_equal(disk.changes(cursor)[0], [], "the changes of refused requests")


def accounts(tenant, disk):
    tenant.user("ann")
    tenant.set_password("ann", PASSWORD)
    wrong = {"tenant": tenant.name, "user": "ann", "password": "wrong", "device": "laptop"}
    check_equal(tenant.api.request("POST", "login", wrong, signed=False).status, 403, "a wrong password")
    pending = tenant.api.request("POST", "login", {"secret": "5" * 64, "device": "laptop"}, signed=False)
    check_equal(pending.status, 202, "a secret that nobody has approved")
    key = tenant.api.log_in("ann", PASSWORD, "laptop", tenant=tenant.name)
    laptop = CheckedApi.of(tenant.server, key)
    check_equal(laptop.disks(), [{"name": "home-ann", "role": "editor", "home": True}], "the disks of a device")
    tenant.admin("quota", "set", "--bucket", "home-ann", "--bytes", "1000")
    usage = [{"name": "home-ann", "bytes": 0, "objects": 0, "quota": {"bytes": 1000, "used": 0}}]
    check_equal(parsed(laptop.call("GET", "usage")), {"disks": usage}, "the usage")
    listed = parsed(laptop.call("GET", "devices"))["devices"]
    check_equal([(each["id"], each["name"]) for each in listed], [(key.access_key, "laptop")], "the devices")

    made = tenant.iam("CreateVirtualMFADevice", VirtualMFADeviceName="token").body
    seed, step = base64.b32decode(base64.b64decode(xml_text(made, "Base32StringSeed"))), int(time.time()) // 30
    codes = {f"AuthenticationCode{number}": one_time_code(seed, step + number - 2) for number in (1, 2)}
    tenant.iam("EnableMFADevice", UserName="ann", SerialNumber=xml_text(made, "SerialNumber"), **codes)
    second = tenant.api.log_in("ann", PASSWORD, "phone", tenant=tenant.name, code=one_time_code(seed, step + 1))
    phone = CheckedApi.of(tenant.server, second)
    parsed(laptop.call("DELETE", "devices", id=key.access_key))
    check_equal(laptop.call("GET", "disks").status, 403, "a revoked device")

    tenant.admin("group", "create", "staff")
    disk.share("reader", user="ann")
    members = disk.share("editor", group="staff")
    check_equal({(each["name"], each["role"]) for each in members}, {("ann", "reader"), ("staff", "editor")}, "the members")
    check_equal(disk.must("GET", "members")["members"], members, "the listed members")
    check({"name": disk.name, "role": "reader", "home": False} in phone.disks(), "a shared disk is not listed")
    disk.must("DELETE", "members", user="ann")
    check_equal(disk.must("DELETE", "members", group="staff")["members"], [], "the members after their removal")
    (member,) = disk.share("manager", user="ann")
    check_equal(disk.must("DELETE", "members", id=member["id"])["members"], [], "the members after a removal by id")


def settings(tenant, disk):
    check_equal(disk.must("GET", "settings"), {"history_days": 30, "min_history_days": 7}, "the default retention")
    wanted = {"history_days": 7, "min_history_days": 2}
    check_equal(disk.must("PUT", "settings", wanted), wanted, "the new retention")
    for days in (0, -1, 1.5, "7", 36501):
        check_equal(failure(disk.call("PUT", "settings", {"history_days": days})), INVALID, f"a retention of {days!r}")
    check_equal(disk.must("GET", "settings"), wanted, "the retention after refusals")
    succeeds(disk.s3.request("DELETE", f"/{disk.name}", [("lifecycle", "")]))
    check_equal(disk.must("GET", "settings"), dict.fromkeys(wanted), "the retention without lifecycle rules")
    check_equal(tenant.api.create("yearly", history_days=365).must("GET", "settings")["history_days"], 365, "a given one")
    check_equal(tenant.api.call("POST", "disks", {"name": "yearly"}).status, 409, "a name that is taken")
    check_equal(failure(tenant.api.call("POST", "disks", {"name": "No Name"})), (400, "InvalidBucketName"), "an invalid name")


def contents(tenant, disk):
    disk.fill({"a": b"one", "empty": b"", "secret/b": b"two", "large": b"x" * (16 * 1024 + 1), "most": b"y" * (16 * 1024)})
    first = disk.entry("a")["revision"]
    succeeds(disk.s3.put(disk.name, "a", b"newer"))

    def read(reader, *files):
        results = reader.must("POST", "contents", {"files": list(files)})["results"]
        return [base64.b64decode(each["data"]) if "data" in each else each["error"]["status"] for each in results]

    wanted = [{"path": "a", "revision": first}, *({"path": path} for path in ("a", "empty", "most", "large", "missing"))]
    check_equal(read(disk, *wanted), [b"one", b"newer", b"", b"y" * (16 * 1024), 400, 404], "the contents")
    check_equal(failure(disk.call("POST", "contents", {"files": [{"path": "a"}] * 201})), INVALID, "too many files")
    
    deny = {"Effect": "Deny", "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{disk.name}/secret/*"}
    reader = tenant.user("reader", deny).disk(disk.name)
    disk.share("reader", user="reader")
    check_equal(read(reader, {"path": "a"}, {"path": "secret/b"}), [b"newer", 403], "the contents under a Deny")


def reading(_tenant, disk):
    files = {f"docs/note-{number}.txt": b"x" * number for number in range(5)}
    cursor = disk.head()
    disk.fill({"docs/": None, **files})
    root, folder, note = disk.entry(""), disk.entry("docs"), disk.entry("docs/note-3.txt")
    check_equal((root["id"], root["path"], folder["path"], folder["parent"]), ("root", "", "docs/", "root"), "folders")
    expected = (folder["id"], 3, digest(b"xxx"), "text/plain")
    check_equal((note["parent"], note["size"], note["digest"], note["content_type"].partition(";")[0]), expected, "a file")
    check_equal(disk.must("GET", "node", node=note["id"]), note, "a file by its id")
    check_equal(failure(disk.call("GET", "node", path="docs/none")), (404, "NoSuchKey"), "a missing file")
    check_equal([each["path"] for each in disk.children("docs/", limit=2)], list(files), "children in pages")
    check_equal(disk.must("GET", "children", node=folder["id"])["folder"], folder, "the folder of a listing")
    check_equal(len(disk.pages("nodes", "nodes", limit=2)), 6, "nodes in pages")
    check_equal(len(disk.changes(cursor, limit=2, wait=0)[0]), 6, "changes in pages")
    check_equal(sorted(each["path"] for each in disk.search("note", limit=2)), list(files), "matches in pages")
    for query in ({"path": "docs"}, {"node": folder["id"]}, {"only": "docs"}):
        with zipfile.ZipFile(io.BytesIO(succeeds(disk.call("GET", "zip", **query)).body)) as archive:
            sizes = sorted(len(archive.read(name)) for name in archive.namelist() if not name.endswith("/"))
        check_equal(sizes, list(range(5)), "the files of a zip archive")
    for data in (b"second", b"third"):
        disk.put("docs/note-3.txt", data)
    versions = disk.history("docs/note-3.txt", limit=2)
    check_equal([(each["size"], each["current"]) for each in versions], [(5, True), (6, False), (3, False)], "history in pages")
    check_equal(disk.must("GET", "history", node=note["id"])["versions"], versions, "history by id")


def batches(tenant, disk):
    attributes = {"mtime_ns": 1_600_000_000_123_456_789, "mode": 0o640, "content_type": "text/x-test"}
    disk.do("mkdir", parent="root", name="a", node=new_id(1), token="1")
    first = disk.do(**put_operation(b"one", parent=new_id(1), name="f", node=new_id(2), token="2", **attributes))
    entry = disk.entry("a/f")
    check_equal({name: entry[name] for name in ["id", *attributes]}, {"id": new_id(2), **attributes}, "what a put sets")
    disk.put("a/f", b"two")
    check_equal(disk.entry("a/f")["mode"], 0o640, "the mode after an overwrite without one")
    disk.do("revert", node=new_id(2), revision=first["revision"], if_revision="*", token="3")
    disk.do("copy", node=new_id(2), parent="root", name="copy", token="4")
    other = tenant.api.create("other")
    other.do("copy", node=new_id(1), disk=disk.name, path="b/a")
    check_equal(other.contents(), {"b/": None, "b/a/": None, "b/a/f": b"one"}, "a folder copied from another disk")
    disk.do("move", node=new_id(2), if_revision="*", parent="root", name="copy", replace="*", token="5")
    disk.move("copy", "c/d")
    disk.do("delete", node=disk.entry("c")["id"], if_revision="*", recursive=True, deletion=new_id(9), seen=disk.head(), token="6")
    (deleted,) = [each for each in disk.trash() if each["path"] == "c/"]
    disk.do("restore", path="c/", deletion=deleted["deletion"], node=deleted["id"], token="7")
    disk.do("keep", node=deleted["id"], token="8")
    check_equal(disk.contents(), {"a/": None, "c/": None, "c/d": b"one"}, "the disk after every kind of operation")


def uploads(tenant, disk):
    tenant.admin("kms", "create", "pay")
    base = disk.put("base", b"0123456789")
    known = {"size": 10, "digest": digest(b"0123456789")}
    attributes = {"node": new_id(1), "mtime_ns": -5, "mode": 0o755, "content_type": "text/x-test"}
    disk.must("POST", "instant", {"parent": "root", "name": "same", **known, **attributes})
    disk.must("POST", "instant", {"path": "same", "if_revision": "*", "kms_key": "pay", **known})
    delta = copy_record(2, 3) + literal_record(b"!")
    query = {"base": base["node"], "base_revision": base["revision"], "size": 4, "digest": digest(b"234!")}
    disk.must("PUT", "delta", delta, path="same", if_revision="*", mtime_ns=7, mode=0o600, **query)
    entry = disk.entry("same")
    check_equal((entry["id"], entry["mtime_ns"], entry["mode"], disk.read("same")), (new_id(1), 7, 0o600, b"234!"), "a delta")
    upload = xml_text(succeeds(disk.s3.request("POST", f"/{disk.name}/parts", [("uploads", "")])).body, "UploadId")
    part = disk.must("PUT", "delta", delta, path="parts", upload=upload, part=1, **query)
    check_equal(part["digest"], query["digest"], "the digest of a part")
    succeeds(disk.s3.request("PUT", f"/{disk.name}/parts", [("uploadId", upload), ("partNumber", "1")], body=delta[:9]))
    staged = {"staged": upload, "staged_path": "parts", "staged_parts": 1}
    disk.must("PUT", "delta", delta[9:], path="staged", node=new_id(2), parent="root", kms_key="pay", **staged, **query)
    check_equal((disk.entry("staged")["id"], disk.read("staged")), (new_id(2), b"234!"), "a staged delta")
    disk.do("put", path="empty", length=0, kms_key="pay")


def recovery(_tenant, disk):
    disk.fill({"a/": None, "a/1": b"1", "a/2": b"2", "a/3": b"3"})
    cursor, now = disk.head(), datetime.now(timezone.utc).isoformat()
    for path in ("a/1", "a/2", "a/3"):
        disk.delete(path)
    check_equal(sorted(each["path"] for each in disk.trash(limit=2)), ["a/1", "a/2", "a/3"], "the trash in pages")
    for body in ({"path": "a", "time": now}, {"node": disk.entry("a")["id"], "cursor": cursor}):
        check_equal(disk.must("POST", "rewind", {**body, "preview": True})["total"], 3, f"the changes of a rewind by {body}")
    check_equal(failure(disk.call("DELETE", "trash")), INVALID, "a purge that names nothing")
    disk.must("DELETE", "trash", path="a/1", node=disk.trash()[0]["id"], deletion=disk.trash()[0]["deletion"])
    check_equal(len(disk.trash()), 2, "the trash after one file was erased")
    disk.must("DELETE", "trash", all="true")
    check_equal(disk.trash(), [], "the emptied trash")


def space_and_sync(tenant, disk):
    for data in (b"1", b"22"):
        for name in ("a", "b"):
            succeeds(disk.s3.put(disk.name, name, data))
    succeeds(disk.s3.request("POST", f"/{disk.name}/unfinished", [("uploads", "")]))
    check_equal(disk.must("GET", "space")["versions"]["bytes"], 2, "the earlier versions")
    nothing = {"links": 0, "shares": 0}
    tenant.user("lou")
    tenant.iam("CreateGroup", GroupName="lookers")
    roles = [{"role": "none", **member} for member in ({"user": "lou"}, {"group": "lookers"}, {"id": "none"})]
    for change in ({"nodes": ["root"], "paths": ["a"]}, {"link_rules": {"uploads": False}}, *roles):
        check_equal(disk.must("POST", "losses", change), nothing, f"the losses by {change}")
    check_equal(parsed(tenant.api.call("GET", "losses", user="nobody", group="none", key="none")), nothing, "those of an account")
    for query in ({"path": "a"}, {"all": "true"}):
        check_equal(disk.must("DELETE", "history", **query), {"erased": 1}, f"the versions erased by {query}")
    pieces = disk.must("GET", "outline", path="a", revision=disk.entry("a")["revision"], offset=1)["pieces"]
    check_equal(pieces, [{"length": 1, "fingerprint": digest(b"2")[:32]}], "the outline")
    disk.changes("now", locators="true")
    disk.put("a", b"with a digest")
    (listed,) = [node for node in disk.pages("nodes", "nodes", locators="true") if node["name"] == "a"]
    wanted = {name: listed[name] for name in ("content", "digest", "locator", "name")}
    check_equal(succeeds(disk.call("GET", "content", node=listed["id"], **wanted)).body, disk.read("a"), "the content")
    disk.must("POST", "approvals", {"approval": "AAAAAAAA"})
    check_equal(disk.must("GET", "approvals"), {"approvals": ["AAAAAAAA"]}, "the approvals")
    disk.must("PUT", "favorites", path="a")
    disk.must("PUT", "favorites", node=disk.entry("a")["id"])
    check_equal(disk.must("GET", "favorites"), {"entries": [disk.entry("a")]}, "the favorites")
    disk.must("DELETE", "favorites", node=disk.entry("a")["id"])


def thumbnails(_tenant, disk):
    file = disk.put("a.png", png())
    succeeds(disk.call("GET", "thumbnail", path="a.png"))
    succeeds(disk.call("GET", "thumbnail", node=file["node"], revision=file["revision"], size=1600, page=1, v="1"))


def links(_tenant, disk):
    disk.fill({"inbox/": None, "file": b"x"})
    tomorrow = (datetime.now(timezone.utc) + timedelta(days=1)).isoformat()
    bodies = [
        {"path": "file", "access": "download", "code": "open sesame", "expires": tomorrow, "max_downloads": 3},
        {"node": disk.entry("inbox")["id"], "access": "upload", "expires": None, "max_bytes": 1000, "max_files": 2,
         "ask_name": True},
        {"path": "inbox", "access": "view"},
    ]
    made = [disk.must("POST", "links", body)["id"] for body in bodies]
    check_equal(sorted(link["id"] for link in disk.pages("links", "links", limit=1)), sorted(made), "links in pages")
    changed = disk.must("PUT", "link", {"expires": None, "code": None, "access": "download", "max_downloads": 9}, id=made[0])
    disk.must("PUT", "link", {"max_files": 9, "max_bytes": 9}, id=made[1])
    check_equal(disk.must("GET", "link", id=made[0]).keys() - changed.keys(), {"url"}, "what only GET shows of a link")
    disk.must("DELETE", "links", id=made[0])
    disk.delete("inbox")
    check_equal(sorted(link["id"] for link in disk.pages("links", "links")), sorted(made[1:]), "the links that are left")
    rules = {"creators": "managers", "code_required": True, "max_days": 30, "uploads": False}
    disk.must("PUT", "link-rules", rules)
    check_equal(disk.must("GET", "link-rules"), {**rules, "may_create": True}, "the link rules")


def shares_and_activity(tenant, disk):
    disk.fill({"dir/": None})
    disk.put("dir/a", b"a")
    tenant.user("colleague")
    check(b"colleague" in disk.call("GET", "people", q="coll").body, "a user is found by the start of the name")
    for folder in ({"path": "dir"}, {"node": disk.entry("dir")["id"]}):
        check_equal([each["path"] for each in disk.pages("activity", "events", limit=1, **folder)], ["dir/a", "dir/"], "activity")
        disk.share("reader", user="colleague", **folder)
        disk.must("DELETE", "members", user="colleague", **folder)
    tenant.api.create("titled", title="First").must("PUT", "settings", {"title": "Second"})


def audience(tenant, disk):
    disk.fill({"dir/a": b"a", "gone/b": b"b"})
    parsed(tenant.api.call("GET", "disks", marks="true"))
    for route, query in {"node": {}, "children": {}, "favorites": {}, "search": {"q": "a"}, "changes": {"cursor": "now"}}.items():
        disk.must("GET", route, marks="true", **query)
    for folder in ({"path": "dir"}, {"node": disk.entry("dir")["id"]}):
        check_equal(disk.must("GET", "space", **folder)["files"], {"bytes": 1, "count": 1}, "the size of a folder")
        disk.must("GET", "access", **folder)
        disk.must("PUT", "seen", up_to=disk.entry("dir/a")["content"], **folder)
    disk.delete("gone")
    check_equal(len(disk.trash(path="gone/", deletion=disk.trash()[0]["deletion"])), 1, "the files of a deleted folder")
    disk.must("POST", "inspection", {"reason": "a test"})
    member = tenant.user("leaver").disk(disk.name)
    disk.share("reader", user="leaver")
    member.must("DELETE", "membership")


def moves_and_locks(tenant, disk):
    order = {"nodes": [disk.put("a", b"a")["node"]], "disk": tenant.api.create("destination").name, "parent": "root"}
    for preview in (True, False):
        disk.must("POST", "moves", {**order, "preview": preview})
    disk.must("DELETE", "moves", id=new_id(1))
    disk.must("DELETE", "locks", path="a")
    check_equal(disk.must("GET", "moves") | disk.must("GET", "locks"), {"moves": [], "locks": []}, "the moves and locks")


def restore_point(tenant, disk):
    cursor = disk.head()
    disk.put("a", b"a")
    check_equal([node.get("deleted") for node in disk.changes(cursor, before="true")[0]], [True], "the state before a creation")
    Repository(tenant.server.directory).add(tenant.server, "--tenant", tenant.name, "--bucket", disk.name)
    then = moment()
    flush(tenant.server)
    tenant.admin("destroy", "bucket", disk.name, "--confirm", disk.name)
    wait_until(lambda: disk.call("GET", "settings").status == 404, 60, "the disk is gone")
    restore(tenant.server, "--tenant", tenant.name, "--bucket", disk.name, "--in-place", "--undelete", "--at", then, "--yes")
    check_equal(disk.must("GET", "restore-point", cursor=cursor)["later_changes"], "none", "what an earlier cursor has seen")


CASES = [description, undescribed, accounts, settings, contents, reading, batches, uploads, recovery, space_and_sync, links,
         shares_and_activity]
CASES += [audience, moves_and_locks, thumbnails, restore_point]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_cases(Tenant(server, "acme"), CASES)
    unused = {each for each in described() - exercised if each[0] != "GetPdf"}  # needs LibreOffice: preview_conversions.py
    check_equal(sorted(unused), [], "what is described but was never used")


if __name__ == "__main__":
    run_test(body)
