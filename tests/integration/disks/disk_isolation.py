"""Nobody reaches another's files by an id, path, cursor, page token, revision, digest, copy source, delta base or folder move.

Each attempt is made twice: with the victim's real values, and with decoys of the same form that name nothing. It must fail, and
both responses must be the same, so that it does not even tell what exists."""

import json
import re
from types import SimpleNamespace

from disk_api import copy_record, digest, failure, put_operation
from disk_dav import Dav
from disk_tenant import Tenant, allow, succeeds
from outcome import check, check_equal, run_test, say
from s3 import object_path, xml_text
from server import Server
from swift_api import Account

SECRET = b"the salaries of the board " * 10
DISK = "team"
FILES = {"private/": None, "private/salaries": SECRET, "private/erased": b"salaries", "public/": None, "public/own": b"x" * 300}
READ_WRITE = ["s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObject"]
LISTING = ["s3:ListBucket", "s3:ListBucketVersions"]


def handles(disk, folder, name, content):
    """All that could name a file."""
    file, own = disk.entry(f"{folder}/{name}"), disk.entry("public/own")
    return SimpleNamespace(
        folder=folder,
        folder_id=file["parent"],
        path=file["path"],
        deleted=f"{folder}/erased",
        id=file["id"],
        revision=file["revision"],
        content={"size": len(content), "digest": digest(content)},
        cursor=disk.head(),
        page=disk.must("GET", "children", path=folder, limit=1)["next"],
        nodes_page=disk.must("GET", "nodes", limit=1)["next"],
        own=own["id"],
    )


def victim_and_decoy(tenant):
    """The decoy's files are erased before it is used."""
    found = []
    for name, folder, file, content in ((DISK, "private", "salaries", SECRET), ("decoy", "privacy", "nothings", SECRET[::-1])):
        disk = tenant.api.create(name)
        files = {path.replace("private", folder): data for path, data in FILES.items() if path != "private/salaries"}
        disk.fill({**files, f"{folder}/{file}": content, f"{folder}/zzz": b""})
        disk.delete(f"{folder}/erased")
        found.append(handles(disk, folder, file, content))
    found[1].own = found[0].own
    for folder in ("privacy", "public"):
        disk.delete(folder)
    disk.must("DELETE", "trash", all="true")
    return found


def batch(disk, /, **operation):
    return disk.call("POST", "operations", {"operations": [operation]})


def by_id(disk, it):
    """`disk` has a folder `public` with the file `own`, which the caller may change."""
    own = disk.entry("public/own") if disk.call("GET", "node", path="public/own").ok else {"id": it.own, "revision": it.revision}
    mine, delta = {"node": own["id"], "if_revision": "*"}, {**it.content, "path": "public/loot"}
    whole = copy_record(0, len(SECRET))
    for route in ("node", "history"):
        yield f"{route} by id", disk.call("GET", route, node=it.id)
    for node in (it.id, own["id"]):
        yield "its content", disk.call("GET", "content", node=node, content=it.revision)
    for route in ("children", "zip"):
        yield f"{route} by id", disk.call("GET", route, node=it.folder_id)
    for kind, node in (("file", it.id), ("folder", it.folder_id)):
        yield f"moving a {kind} out", batch(disk, op="move", node=node, if_revision="*", path="public/loot")
        yield f"copying a {kind}", batch(disk, op="copy", node=node, path="public/loot")
        yield f"copying a {kind} from its disk", batch(disk, op="copy", node=node, disk=DISK, path="public/loot")
        yield f"deleting a {kind}", batch(disk, op="delete", node=node, if_revision="*", recursive=True)
        yield f"a favorite {kind}", disk.call("PUT", "favorites", node=node)
        yield f"a link to a {kind}", disk.call("POST", "links", {"node": node, "access": "download"})
    yield "a put into the folder", batch(disk, **put_operation(b"x", parent=it.folder_id, name="planted"))
    yield "a move into the folder", batch(disk, op="move", parent=it.folder_id, name="planted", **mine)
    yield "reverting the file", batch(disk, op="revert", node=it.id, revision=it.revision, if_revision="*")
    yield "reverting to its revision", batch(disk, op="revert", revision=it.revision, **mine)
    yield "its revision at another path", disk.s3.request("GET", f"/{disk.name}/public/own", [("versionId", it.revision)])
    yield "a delta from the file", disk.call("PUT", "delta", whole, base=it.id, base_revision=it.revision, **delta)
    yield "a delta from its revision", disk.call("PUT", "delta", whole, base=own["id"], base_revision=it.revision, **delta)
    yield "an instant upload", disk.call("POST", "instant", {"path": "public/loot", **it.content})
    yield "rewinding the folder", disk.call("POST", "rewind", {"node": it.folder_id, "cursor": it.cursor, "preview": True})


def by_cursor(disk, it):
    yield "the feed", disk.call("GET", "changes", cursor=it.cursor)
    yield "a rewind", disk.call("POST", "rewind", {"cursor": it.cursor, "preview": True})


def by_path(disk, it):
    dav, source = Dav(disk.s3, disk.name), object_path(disk.name, it.path)
    for route, path in (("node", it.path), ("history", it.path), ("history", it.deleted), ("children", it.folder)):
        yield f"{route} by path", disk.call("GET", route, path=path)
    yield "zip by path", disk.call("GET", "zip", path=it.folder)
    yield "a link by path", disk.call("POST", "links", {"path": it.path, "access": "view"})
    yield "a put", batch(disk, **put_operation(b"x", path=it.path))
    yield "a folder in its place", batch(disk, op="mkdir", path=it.path)
    yield "a move onto it", batch(disk, op="move", node=it.own, if_revision="*", path=it.path, replace="*")
    yield "a restore", batch(disk, op="restore", path=it.deleted)
    yield "a purge", disk.call("DELETE", "trash", path=it.deleted)
    yield "a rewind by path", disk.call("POST", "rewind", {"path": it.folder, "time": "2020-01-01T00:00:00Z"})
    yield "S3's GET", disk.s3.request("GET", source, [("versionId", it.revision)])
    yield "S3's listing", disk.s3.request("GET", f"/{disk.name}", [("prefix", it.folder + "/")])
    yield "S3's copy", disk.s3.copy(disk.name, "public/loot", disk.name, it.path)
    rename = {"x-amz-rename-source": it.path}
    yield "S3's rename", disk.s3.request("PUT", f"/{disk.name}/public/loot", [("renameObject", "")], rename)
    yield "a path with dots", disk.call("GET", "node", path=f"public/../{it.path}")
    yield "WebDAV's GET", dav.request("GET", it.path)
    yield "WebDAV's listing", dav.request("PROPFIND", it.folder + "/", {"depth": "1"})
    for method in ("COPY", "MOVE"):
        yield f"WebDAV's {method}", dav.transfer(method, it.folder + "/", "public/loot/")


def whole_disk(disk, it):
    yield "the nodes", disk.call("GET", "nodes", page=it.nodes_page)
    yield "a search", disk.call("GET", "search", q=it.path.partition("/")[2][:4])
    yield "the head of the feed", disk.call("GET", "changes", cursor="now")
    for route in ("children", "trash", "zip", "members", "settings"):
        yield route, disk.call("GET", route)
    yield "joining", disk.call("PUT", "members", {"user": "intruder", "role": "manager"})


def outline(response, it):
    """A response without request ids, and without what it repeats from the request."""
    text = re.sub(r"<(RequestId|HostId)>[^<]*", "", response.body.decode(errors="replace").strip())
    for value in (it.path, it.folder, it.id, it.folder_id, it.revision):
        text = text.replace(value, "?")
    return response.status, text


def refused(response):
    if not response.ok:
        return True
    document = json.loads(response.body) if response.body.lstrip().startswith(b"{") else {}
    return "error" in document.get("results", [document])[0]


def learns_nothing(who, disk, victim, decoy, *attempts):
    count = 0
    for attempt in attempts:
        for (name, real), (_, fake) in zip(attempt(disk, victim), attempt(disk, decoy)):
            check(refused(real) and real.status < 500, f"{who}, {name} on {disk.name}: {real}")
            check(outline(real, victim) == outline(fake, decoy), f"{who}, {name} on {disk.name}: {real}, but for a decoy {fake}")
            count += 1
    say(f"{who} on {disk.name}: {count} attempts")


def foreign_pages(disk, victim):
    """A token is only a position: it may be refused, and must not show what is elsewhere."""
    queries = [("children", {"path": "public"}), ("history", {"path": "public/own"}), ("search", {"q": "a"}), ("nodes", {})]
    for route, query in [*queries, ("trash", {})]:
        for page in (victim.page, victim.nodes_page):
            response = disk.call("GET", route, page=page, **query)
            leaked = [word for word in ("salaries", "private", victim.id) if word.encode() in response.body]
            check(response.status < 500 and not leaked, f"{route} with another's page token: {response}")


def from_own_disk(who, disk, victim, decoy):
    disk.fill({"public/": None, "public/own": b"y" * 300})
    learns_nothing(who, disk, victim, decoy, by_id, by_cursor)
    foreign_pages(disk, victim)
    disk.do("mkdir", path="same id", node=victim.id)  # ids are per disk
    check_equal(list(disk.walk()), ["public/", "public/own", "same id/"], f"the disk of {who}")


def another_user(tenant, victim, decoy):
    api = tenant.user("intruder")
    check_equal([disk["name"] for disk in api.disks()], ["home-intruder"], "the disks of another user")
    learns_nothing("another user", api.disk(DISK), victim, decoy, by_id, by_cursor, by_path, whole_disk)
    from_own_disk("another user", api.disk("home-intruder"), victim, decoy)
    check_equal(api.s3.copy("home-intruder", "loot", DISK, victim.path).status, 403, "a copy to the user's home")
    swift = Account.of(tenant.server, api.s3.credentials)
    check_equal(swift.request("GET", f"{DISK}/{victim.path}").status, 403, "Swift's GET")
    colleague = tenant.user("colleague")
    colleague.disks()
    check_equal(api.disk("home-colleague").call("GET", "children").status, 403, "another user's home")


def former_member(tenant, victim, decoy):
    api, team = tenant.user("former"), tenant.api.disk(DISK)
    team.share("reader", user="former")
    home = api.disk(api.disks()[0]["name"])
    check_equal(api.disk(DISK).read(victim.path), SECRET, "what a reader reads")
    check_equal(api.disk(DISK).attempt("delete", node=victim.id, if_revision="*"), "AccessDenied", "a reader's deletion")
    home.must("POST", "instant", {"path": "allowed", **victim.content})
    home.delete("allowed")
    team.must("DELETE", "members", user="former")
    learns_nothing("a former member", api.disk(DISK), victim, decoy, by_id, by_cursor)
    from_own_disk("a former member", home, victim, decoy)


def prefix_user(tenant, victim, decoy):
    only_public = {"Condition": {"StringLike": {"s3:prefix": "public/*"}}}
    disk = tenant.user("guest", allow(READ_WRITE, f"{DISK}/public/*"), allow(LISTING, DISK, **only_public)).disk(DISK)
    check_equal(disk.contents("public/"), {"public/own": FILES["public/own"]}, "what the user may read")
    learns_nothing("a user with a prefix", disk, victim, decoy, by_id, by_cursor, by_path, whole_disk)
    foreign_pages(disk, victim)
    begun = succeeds(disk.s3.request("POST", f"/{DISK}/public/upload", [("uploads", "")]))
    upload = [("uploadId", xml_text(begun.body, "UploadId"))]
    etag = succeeds(disk.s3.request("PUT", f"/{DISK}/public/upload", [("partNumber", "1"), *upload], body=b"x")).headers["etag"]
    parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    response = disk.s3.request("POST", f"/{DISK}/public/upload", upload, {"x-gabion-target": victim.path}, parts.encode())
    check_equal(response.error_code(), "AccessDenied", "completing an upload at the victim's path")


def denied_below(tenant, victim):
    """A folder cannot be moved, copied or packed to get around a Deny on something in it."""
    deny = {**allow("s3:*", f"{DISK}/private/sal*"), "Effect": "Deny"}
    api = tenant.user("almost", deny)
    tenant.api.disk(DISK).share("editor", user="almost")
    disk, home = api.disk(DISK), api.disk(api.disks()[0]["name"])
    check_equal(disk.attempt("move", node=victim.folder_id, if_revision="*", path="loot"), "AccessDenied", "moving the folder")
    check_equal(Dav(disk.s3, DISK).transfer("MOVE", "private/", "loot/").status, 403, "WebDAV's MOVE of the folder")
    public = disk.entry("public")["id"]
    check_equal(disk.attempt("move", node=public, if_revision="*", path="private/salt"), "AccessDenied", "moving under the Deny")
    check_equal(home.attempt("copy", node=victim.folder_id, disk=DISK, path="loot"), "AccessDenied", "copying the folder")
    check(SECRET not in home.contents().values(), "the copy of the folder has the denied file")
    check_equal(failure(home.call("POST", "instant", {"path": "f", **victim.content})), (404, "UnknownContent"), "its digest")
    base = {"base": victim.id, "base_revision": victim.revision}
    response = disk.call("PUT", "delta", copy_record(0, len(SECRET)), path="public/loot", **base, **victim.content)
    check(response.status in (403, 404), f"a delta from the denied file: {response}")


def another_tenant(server, victim, decoy):
    tenant = Tenant(server, "globex")
    check_equal(tenant.api.disks(), [], "the disks of another tenant")
    for name in (DISK, f"acme%3A{DISK}"):
        learns_nothing("another tenant", tenant.api.disk(name), victim, decoy, by_id, by_cursor, by_path, whole_disk)
    namesake = tenant.api.create(DISK)
    from_own_disk("another tenant", namesake, victim, decoy)
    check(namesake.attempt("copy", node=victim.id, disk=f"acme:{DISK}", path="loot"), "a copy from another tenant succeeded")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        victim, decoy = victim_and_decoy(tenant)
        team = tenant.api.disk(DISK)
        before = team.walk(), team.trash()
        another_user(tenant, victim, decoy)
        former_member(tenant, victim, decoy)
        prefix_user(tenant, victim, decoy)
        denied_below(tenant, victim)
        another_tenant(server, victim, decoy)
        check_equal(team.changes(victim.cursor)[0], [], "the changes of the victim's disk")
        check_equal((team.walk(), team.trash(), team.pages("links", "links")), (*before, []), "the victim's disk")


if __name__ == "__main__":
    run_test(body)
