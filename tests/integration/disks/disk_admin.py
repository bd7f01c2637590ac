"""`gabion admin disk`, and what deleting users and destroying buckets and tenants does to disks."""

import json
import urllib.parse

import swift_api
from disk_api import DiskApi, failure
from disk_tenant import Tenant, succeeds
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3
from server import ROOT, Server
from tenancy import Admin

PASSWORD = "Battery-staple-9"
CODE = "open-sesame"
NASTY = "a\x1b[2J\tb\u009b.txt"
NASTY_SHOWN = r"a\x1b[2J\x09b\xc2\x9b.txt"


def disk(tenant, *arguments, code=0):
    return Admin(tenant.server).run("disk", *arguments, "--tenant", tenant.name, code=code)


def rows(tenant, *arguments):
    return [line.split("\t") for line in disk(tenant, *arguments).splitlines()]


def document(tenant, *arguments, code=0):
    return json.loads(disk(tenant, *arguments, "--json", code=code))


def create_and_list(tenant):
    check_equal(document(tenant, "create", "team")["historyDays"], 30, "the default retention")
    disk(tenant, "create", "archive", "--history-days", "365")
    succeeds(tenant.api.s3.create_bucket("flat"))
    for arguments, code in (
        (["create", "team"], 6),
        (["create", "flat"], 6),
        (["create", "My Disk"], 2),
        (["create", "zero", "--history-days", "0"], 2),
        (["set", "team", "--history-days", "-1"], 2),
        (["set", "team"], 2),
        (["set", "flat", "--history-days", "7"], 4),
        (["set", "missing", "--history-days", "7"], 4),
    ):
        disk(tenant, *arguments, code=code)
    Admin(tenant.server).run("disk", "ls", "--tenant", "nobody", code=4)
    disk(tenant, "set", "team", "--history-days", "7")
    check_equal(tenant.api.disk("team").must("GET", "settings")["history_days"], 7, "the retention in the disk API")
    for name, size in (("a/one", 1000), ("two", 24)):
        succeeds(tenant.api.s3.put("team", name, b"x" * size))
    tenant.user("ann").disks()
    succeeds(tenant.api.s3.put("archive", "trashed", b"x" * 500))
    succeeds(tenant.api.s3.delete("archive", "trashed"))
    expected = [["archive", "0", "0", "-", "365d", "500", "7d", "-"], ["home-ann", "0", "0", "ann", "30d", "0", "7d", "-"],
                ["team", "1024", "2", "-", "7d", "1024", "7d", "-"]]
    check_equal(rows(tenant, "ls", "--bytes"), expected, "the disks")
    check_equal(Admin(tenant.server).run("disk", "ls"), "", "those of the default tenant")

    tenant.admin("quota", "set", "--buckets", "4")
    disk(tenant, "create", "one-too-many", code=2)
    tenant.admin("quota", "rm")


def share(tenant):
    bob = tenant.user("bob")
    tenant.admin("group", "create", "staff")
    disk(tenant, "share", "team", "--group", "staff", "--role", "reader")
    disk(tenant, "share", "team", "--user", "Bob", "--role", "Editor")
    members = rows(tenant, "share", "team")
    check_equal([row[:3] for row in members], [["staff", "group", "reader"], ["bob", "user", "editor"]], "the members")
    succeeds(bob.s3.put("team", "by-bob", b"x"))
    for arguments, code in (
        (["--user", "bob"], 2),
        (["--role", "reader"], 2),
        (["--remove"], 2),
        (["--user", "bob", "--role", "owner"], 2),
        (["--user", "bob", "--role", "reader", "--remove"], 2),
        (["--user", "nobody", "--role", "reader"], 4),
        (["--user", "ann", "--remove"], 4),
    ):
        disk(tenant, "share", "team", *arguments, code=code)
    check_equal(rows(tenant, "share", "team"), members, "refused changes change nothing")
    disk(tenant, "share", "team", "--user", "bob", "--remove")
    check_equal(bob.s3.get("team", "by-bob").status, 403, "a removed member")
    tenant.admin("group", "delete", "staff", "--yes")
    check_equal(rows(tenant, "share", "team"), [["(deleted)", "group", "reader", members[0][3]]], "a deleted group")
    check_equal(rows(tenant, "share", "team", "--id", members[0][3], "--remove"), [], "is removed by id")


def trash(tenant):
    files = tenant.api.create("bin")
    kept = {"docs/": None, "docs/a": b"a", "docs/sub/": None, "docs/sub/b": b"b", "live": b"live"}
    files.fill({**kept, NASTY: b"12345", "old/": None, "old/c": b"c", "older": b"d"})
    for path in ("docs/", NASTY, "old/", "older"):
        files.delete(path)
    listed = sorted(row[1:] for row in rows(tenant, "trash", "ls", "bin", "--bytes"))
    check_equal(listed, [["-", "docs/"], ["-", "old/"], ["1", "older"], ["5", NASTY_SHOWN]], "the trash")
    times = {item["path"]: item["deleted"] for item in document(tenant, "trash", "ls", "bin")["items"]}
    check_equal(times, {entry["path"]: entry["deleted_at"] for entry in files.trash()}, "the times of the deletions")
    check_equal(rows(tenant, "trash", "restore", "bin", "/docs"), [["restored", "docs/"]], "restoring a folder")
    check_equal(files.contents(), kept, "it is back with its contents")
    files.delete("docs/")
    (deletion,) = (item["deletion"] for item in document(tenant, "trash", "ls", "bin")["items"] if item["path"] == "docs/")
    disk(tenant, "trash", "restore", "bin", "docs/a")
    disk(tenant, "trash", "restore", "bin", "docs", code=6)
    disk(tenant, "trash", "restore", "bin", "docs", "--deletion", "xyz", code=2)
    disk(tenant, "trash", "restore", "bin", "docs", "--deletion", deletion)
    check_equal(files.contents(), kept, "a partial restore is finished")
    disk(tenant, "trash", "restore", "bin", "missing", code=4)
    disk(tenant, "trash", "empty", "bin", "missing", "--confirm", "bin", code=4)

    disk(tenant, "trash", "empty", "bin", code=1)
    disk(tenant, "trash", "empty", "bin", "--confirm", "team", code=1)
    for path in ("", "/"):
        disk(tenant, "trash", "empty", "bin", path, "--confirm", "bin", code=2)
    check_equal(len(files.trash()), 3, "nothing is erased without a confirmation, or for an empty path")
    disk(tenant, "trash", "empty", "bin", "old", "--confirm", "bin")
    check_equal({entry["path"] for entry in files.trash()}, {NASTY, "older"}, "after erasing one folder")
    check(document(tenant, "trash", "empty", "bin", "--confirm", "bin")["versions"] >= 2, "emptying counts the versions")
    check_equal((files.trash(), files.contents()), ([], kept), "the trash is empty, and live files stay")
    disk(tenant, "trash", "empty", "bin", "--confirm", "bin", code=1)


def long_trash(tenant):
    files, names = tenant.api.create("many"), [f"file-{number:04}" for number in range(1001)]
    files.fill(dict.fromkeys(names, b""))
    for batch in (names[:1000], names[1000:]):
        succeeds(files.s3.delete_many("many", batch))
    check_equal(sorted(row[2] for row in rows(tenant, "trash", "ls", "many")), names, "a trash of more than one page")


def visit(tenant, url):
    return swift_api.send(tenant.server, "GET", urllib.parse.urlsplit(url).path)


def links(tenant):
    files = tenant.api.create("public")
    files.fill({"report.txt": b"figures", "inbox/": None})
    plain = document(tenant, "link", "create", "public", "report.txt", "--max-downloads", "3", "--expires", "never")
    coded = document(tenant, "link", "create", "public", "/inbox", "--access", "upload", "--code", CODE,
                     "--expires", "2099-01-31", "--max-files", "5", "--max-bytes", "1MiB")
    check_equal(coded["maxBytes"], 1 << 20, "the limit of an upload link")
    check(b"report.txt" in succeeds(visit(tenant, plain["url"] + "/info")).body, "the link leads to the file")
    expected = [[plain["id"], "download", "root", "no", "never", "0/3", "/report.txt", "live"],
                [coded["id"], "upload", "root", "yes", "2099-01-31T00:00:00.000Z", "0/5", "/inbox/", "live"]]
    check_equal(rows(tenant, "link", "ls", "public"), expected, "the links")
    for arguments, code in (
        (["missing"], 4),
        ([""], 2),
        (["report.txt", "--access", "edit"], 2),
        (["report.txt", "--expires", "soon"], 2),
        (["report.txt", "--expires", "2001-01-01"], 2),
        (["report.txt", "--max-downloads", "0"], 2),
        (["inbox", "--access", "upload", "--max-bytes", "much"], 2),
    ):
        disk(tenant, "link", "create", "public", *arguments, code=code)
    disk(tenant, "link", "revoke", "team", plain["id"], code=4)
    disk(tenant, "link", "revoke", "public", plain["id"])
    check_equal(visit(tenant, plain["url"]).status, 404, "a revoked link")

    cyd = tenant.user("cyd")
    files.share("editor", user="cyd")
    theirs = cyd.disk("public").must("POST", "links", {"path": "report.txt", "access": "view"})
    check_equal(sorted(row[2] for row in rows(tenant, "link", "ls", "public")), ["cyd", "root"], "the operator sees all links")
    disk(tenant, "link", "revoke", "public", theirs["id"])
    check_equal(visit(tenant, theirs["url"]).status, 404, "and revokes them")

    def audited():
        log = Admin(tenant.server).run("audit", "export")
        return log if f"/disks/public/links/{theirs['id']}/revoke" in log else None

    log = wait_until(audited, 30, "the revocation is in the audit log", step=0.2) + tenant.server.log_path.read_text()
    check(CODE not in log and coded["url"].rstrip("/").rpartition("/")[2] not in log, "no code or token is logged")


def unknown_members(tenant):
    api = S3("127.0.0.1", tenant.server.admin_port, ROOT)
    before = rows(tenant, "link", "ls", "public"), rows(tenant, "ls")
    for route, fields, named in (
        ("disks/public/links", {"path": "report.txt", "code": "1234"}, '"code"'),
        ("disks/public/links", {"path": "report.txt", "max_downloads": 1}, '"max_downloads"'),
        ("disks/public/links", {"path": ""}, '"/"'),
        ("disks", {"name": "yearly", "history_days": 365}, '"history_days"'),
    ):
        response = api.request("POST", f"/admin/v1/tenants/{tenant.name}/{route}", body=json.dumps(fields).encode())
        check(response.status == 400 and named in json.loads(response.body)["error"]["message"], f"{fields}: {response}")
    check_equal((rows(tenant, "link", "ls", "public"), rows(tenant, "ls")), before, "refused requests create nothing")


def devices(tenant):
    plain = tenant.user("dan").s3.credentials
    tenant.set_password("dan", PASSWORD)
    key = tenant.api.log_in("dan", PASSWORD, "lap\u009btop", tenant=tenant.name)
    (row,) = rows(tenant, "device", "ls")
    check_equal(row[:3] + row[4:], [key.access_key, "dan", "enabled", "-", r"lap\xc2\x9btop"], "the device")
    check_equal(rows(tenant, "device", "ls", "ann"), [], "another user's devices")
    disk(tenant, "device", "ls", "nobody", code=4)
    disk(tenant, "device", "revoke", plain.access_key, code=4)
    Admin(tenant.server).run("disk", "device", "revoke", key.access_key, code=4)
    disk(tenant, "device", "revoke", key.access_key)
    check_equal(failure(DiskApi.of(tenant.server, key).call("GET", "disks")), (403, "InvalidAccessKeyId"), "a revoked device")


def only_operators(tenant):
    for credentials in (tenant.root, tenant.user("eve", {"Effect": "Allow", "Action": "*", "Resource": "*"}).s3.credentials):
        for command in (["ls"], ["share", "team"], ["device", "ls"]):
            Admin(tenant.server, credentials).run("disk", *command, "--tenant", tenant.name, code=3)
    Admin(tenant.server).run("tenant", "suspend", tenant.name)
    check("suspended" in document(tenant, "create", "late", code=6)["error"]["message"], "a new disk of a suspended tenant")
    Admin(tenant.server).run("tenant", "resume", tenant.name)


def filled(files):
    """Gives a disk live files, history, a trash and a link. Returns the link's URL."""
    files.fill({"a/": None, "a/b/": None, "a/b/c": b"c", "a/d": b"d", "e/": None, "e/f": b"f"})
    files.put("a/d", b"newer")
    files.move("a/b/", "moved/")
    files.delete("e/")
    return files.must("POST", "links", {"path": "a/d", "access": "download"})["url"]


def destruction(tenant):
    admin = Admin(tenant.server)
    fay = tenant.user("fay")
    url = filled(fay.disk(fay.disks()[0]["name"]))
    tenant.admin("user", "delete", "fay", "--yes")
    check_equal(visit(tenant, url).status, 404, "the link of a deleted user")
    check_equal([row[3] for row in rows(tenant, "ls") if row[0] == "home-fay"], ["(deleted user)"], "the home stays")

    home = tenant.api.disk("home-fay")
    tenant.admin("destroy", "object", "home-fay", "a/d", "--confirm", "a/d")
    check_equal((home.contents("moved/"), home.s3.get("home-fay", "a/d").status), ({"moved/c": b"c"}, 404), "destroying one file")
    check("a/d" not in {entry["path"] for entry in home.trash()}, "leaves nothing in the trash")
    url = home.must("POST", "links", {"path": "moved/", "access": "download"})["url"]
    tenant.admin("destroy", "bucket", "home-fay", "--confirm", "home-fay")
    check("home-fay" not in [row[0] for row in rows(tenant, "ls")], "a destroyed disk is gone")
    check_equal(visit(tenant, url).status, 404, "with its links")

    doomed = Tenant(tenant.server, "doomed")
    doomed.user("gus").disks()
    url = filled(doomed.api.disk("home-gus"))
    filled(doomed.api.create("team"))
    admin.run("tenant", "delete", "doomed", "--yes", code=6)
    admin.run("tenant", "delete", "doomed", "--with-data", "--confirm", "doomed")
    check_equal(visit(tenant, url).status, 404, "the link of a deleted tenant")
    disk(doomed, "ls", code=4)
    check_equal(tenant.api.disk("team").read("two"), b"x" * 24, "other tenants keep theirs")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        for case in (create_and_list, share, trash, long_trash, links, unknown_members, devices, only_operators, destruction):
            say(case.__name__)
            case(tenant)


if __name__ == "__main__":
    run_test(body)
