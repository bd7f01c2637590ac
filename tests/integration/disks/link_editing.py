"""A share link is shown again to its creator, and edited, without giving anybody more rights."""

from disk_api import failure
from disk_schema import CheckedApi
from disk_sharing import PASSWORD
from disk_tenant import Tenant, run_cases, succeeds
from link_rights import CODE, LARGE, NOT_ALLOWED, WOULD_NOT_WORK, deny, in_days, member, set_policy
from link_visitor import death_of, is_cut_short, new_link
from outcome import check, check_equal, run_test, wait_until
from server import Server, pause
from stolen import Owner

DENIED = (403, "AccessDenied")


def show(disk, visitor):
    return disk.must("GET", "link", id=visitor.link["id"])


def edit(disk, visitor, **fields):
    return disk.call("PUT", "link", fields, id=visitor.link["id"])


def refusals(disk, visitor):
    return {failure(disk.call("GET", "link", id=visitor.link["id"])), failure(edit(disk, visitor, expires=None))}


def only_the_creator(tenant, disk):
    disk.fill({"a": b"a"})
    ann, bob = (member(tenant, disk, name, "editor") for name in ("ann", "bob"))
    visitor = new_link(tenant.server, ann, "a")
    check_equal(show(ann, visitor), visitor.link, "the link, shown again")
    check_equal(refusals(disk, visitor), {DENIED}, "for a manager")
    check_equal(refusals(bob, visitor), {(404, "NoSuchLink")}, "for another member")

    tenant.set_password("ann", PASSWORD)
    device = CheckedApi.of(tenant.server, tenant.api.log_in("ann", PASSWORD, "laptop", tenant=tenant.name)).disk(disk.name)
    check_equal(refusals(device, visitor), {DENIED}, "for a narrower key of the creator")
    of_device = new_link(tenant.server, device, "a")
    check_equal([show(who, of_device) for who in (ann, device)], [of_device.link] * 2, "a device's link")

    disk.must("DELETE", "members", user="ann")
    check_equal(refusals(ann, visitor), {DENIED}, "for a creator who was removed")
    disk.share("editor", user="ann")
    check_equal(failure(edit(ann, visitor, expires=None)), WOULD_NOT_WORK, "an edit after a new membership")
    check_equal(death_of(disk, visitor), "creator_removed", "the link after that")
    later = new_link(tenant.server, ann, "a")
    set_policy(tenant, "ann", deny("s3:GetObject", f"{disk.name}/a"))
    check_equal(refusals(ann, later), {DENIED}, "for a creator who may not read the file")


def limits(tenant, disk):
    disk.fill({"a.bin": b"a", "inbox/": None})
    visitor = new_link(tenant.server, disk, "a.bin", max_downloads=1)
    succeeds(visitor.get("content"))
    check_equal(edit(disk, visitor, access="view").status, 400, "an edit that would drop the limit unasked")
    succeeds(edit(disk, visitor, max_downloads=2))
    check_equal([visitor.get("content").status for _ in range(2)], [200, 403], "downloads after the limit was raised by one")
    succeeds(edit(disk, visitor, max_downloads=None))
    succeeds(visitor.get("content"))
    succeeds(edit(disk, visitor, access="view"))
    check_equal(failure(visitor.get("content")), (403, "NotPermitted"), "a download through what is now a view link")

    before = show(disk, visitor)
    for fields in ({}, {"access": "upload"}, {"max_downloads": 3}, {"max_files": 1}, {"expires": in_days(-1)}, {"code": "short"},
                   {"code": 5}, {"path": "inbox"}, {"expires": None, "max_bytes": None}):
        check_equal(failure(edit(disk, visitor, **fields)), (400, "InvalidArgument"), f"the edit {fields}")
    check_equal(show(disk, visitor), before, "the link after refused edits")

    wait_until(lambda: edit(disk, visitor, expires=in_days(1.5 / 86400)).ok, 30, "the link expires soon")
    wait_until(lambda: visitor.get("info").status == 404, 30, "the link has expired")
    succeeds(edit(disk, visitor, expires=in_days(20)))
    check_equal(death_of(disk, visitor), None, "an expired link that was extended")

    inbox = new_link(tenant.server, disk, "inbox", "upload")
    succeeds(edit(disk, inbox, max_files=1, max_bytes=2))
    check_equal([inbox.upload("b", data).status for data in (b"big", b"b", b"b")], [403, 201, 403], "uploads under new caps")
    check_equal(failure(edit(disk, inbox, access="download")), (400, "InvalidArgument"), "letting uploaders read")

    disk.must("PUT", "link-rules", {"code_required": True, "max_days": 10})
    succeeds(edit(disk, visitor, expires=in_days(9), code=CODE))
    for fields in ({"code": None}, {"expires": None}, {"expires": in_days(11)}):
        check_equal(failure(edit(disk, visitor, **fields)), NOT_ALLOWED, f"the edit {fields} against the rules")
    check_equal(death_of(disk, visitor), None, "a link that was made to fit the rules")


def codes(tenant, disk):
    succeeds(disk.s3.put(disk.name, "large", LARGE))
    visitors = recoded, narrowed, extended = [new_link(tenant.server, disk, "large", code=CODE).unlock(CODE) for _ in range(3)]
    streams = [each.stream("content") for each in visitors]
    succeeds(edit(disk, recoded, code="another code"))
    succeeds(edit(disk, narrowed, access="view"))
    succeeds(edit(disk, extended, expires=None))
    pause(2.1)  # a transfer checks its link when two seconds have passed
    check_equal([is_cut_short(each) for each in streams], [True, True, False], "which transfers the edits abort")
    check_equal(failure(recoded.get("info")), (403, "CodeNeeded"), "a session of the old code")
    check_equal(failure(recoded.try_code(CODE)), (403, "WrongCode"), "the old code")
    succeeds(recoded.unlock("another code").get("info"))
    succeeds(edit(disk, narrowed, code=None))
    succeeds(narrowed.get("info"))

    token = show(disk, recoded)["url"].rpartition("/")[2].encode()
    tenant.server.stop()
    files = [path for path in tenant.server.directory.rglob("*") if path.is_file() and path.stat().st_size < 128 << 20]
    read = Owner(tenant.server.drives).read
    check(any(disk.name.encode() in read(path) for path in files), "the server's files have the disk's name")
    check_equal([path for path in files if token in read(path)], [], "the server's files that have the token")


def body(directory):
    server = Server(directory, drives=1)
    server.start()
    run_cases(Tenant(server, "acme"), [only_the_creator, limits, codes])


if __name__ == "__main__":
    run_test(body)
