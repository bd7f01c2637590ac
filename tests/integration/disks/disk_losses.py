"""The server says beforehand how many links and shares an action ends, and the action then ends exactly those."""

from disk_api import DiskApi, failure, parsed
from disk_sharing import PASSWORD
from disk_tenant import Tenant, run_cases
from link_visitor import new_link
from outcome import check_equal, run_test, wait_until
from s3 import xml_text
from server import Server


def losses(disk, **change):
    found = disk.must("POST", "losses", change)
    return found["links"], found["shares"]


def working(disk):
    return sum("dead" not in link for link in disk.pages("links", "links"))


def check_ends(disk, announced, expected, action, what):
    check_equal(announced, expected, f"the links announced for {what}")
    before = working(disk)
    action()
    wait_until(lambda: working(disk) == before - expected, 30, f"{what} ends {expected} of {before} links")


def editor(tenant, disk, name):
    own = tenant.user(name).disk(disk.name)
    disk.share("editor", user=name)
    return own


def roles(tenant, disk):
    disk.fill({"Inbox/a": b"a"})
    disk.must("PUT", "link-rules", {"creators": "readers"})
    ann, bob = editor(tenant, disk, "ann"), editor(tenant, disk, "bob")
    for creator, access in ((ann, "upload"), (ann, "download"), (ann, "view"), (bob, "view")):
        new_link(tenant.server, creator, "Inbox", access)
    check_equal(losses(disk, user="ann", role="manager"), (0, 0), "a higher role")
    check_equal(losses(disk, user="ann", role="none"), (3, 0), "a removal")
    check_equal(failure(bob.call("POST", "losses", {"user": "ann", "role": "none"}))[0], 403, "an editor asks about another")
    check_equal(working(disk), 4, "the links after the questions")
    check_ends(disk, losses(disk, user="ann", role="reader")[0], 1, lambda: disk.share("reader", user="ann"), "a lower role")
    check_ends(disk, losses(disk, user="ann", role="none")[0], 2, lambda: disk.must("DELETE", "members", user="ann"), "a removal")
    check_ends(disk, losses(bob, role="none")[0], 1, lambda: bob.must("DELETE", "membership"), "leaving")


def accounts(tenant, disk):
    disk.fill({"a": b"a"})
    group = xml_text(tenant.iam("CreateGroup", GroupName="sales").body, "GroupId")
    disk.share("editor", group="sales")
    people = {"cy": editor(tenant, disk, "cy"), **{name: tenant.user(name).disk(disk.name) for name in ("di", "ed")}}
    ids = {name: xml_text(tenant.iam("GetUser", UserName=name).body, "UserId") for name in people}
    for name, own in people.items():
        tenant.iam("AddUserToGroup", UserName=name, GroupName="sales")
        new_link(tenant.server, own, "a")

    def links(api=tenant.api, **query):
        return parsed(api.call("GET", "losses", **query))["links"]
    check_equal(losses(disk, user="cy", role="none"), (0, 0), "a member who is also in the group")
    check_equal([losses(disk, group="sales", role="none")[0], links(group=group)], [2, 2], "the group")
    check_equal(links(user=ids["cy"], group=group), 0, "a direct member leaves the group")
    tenant.set_password("cy", PASSWORD)
    key = tenant.api.log_in("cy", PASSWORD, "laptop", tenant=tenant.name)
    laptop = DiskApi.of(tenant.server, key)
    new_link(tenant.server, laptop.disk(disk.name), "a")
    check_ends(disk, links(key=key.access_key), 1,
               lambda: parsed(laptop.call("DELETE", "devices", id=key.access_key)), "a device")
    stranger = tenant.user("fay")
    disk.share("editor", user="fay")
    check_equal(links(stranger, user=ids["cy"]), 0, "what an editor learns of a colleague")
    check_ends(disk, links(user=ids["di"], group=group), 1,
               lambda: tenant.iam("RemoveUserFromGroup", UserName="di", GroupName="sales"), "leaving the group")
    check_ends(disk, links(user=ids["cy"]), 1, lambda: tenant.iam("UpdateUser", UserName="cy", Status="Inactive"), "disabling")


def items_and_rules(tenant, disk):
    disk.fill({"top/deep/a": b"a", "top/b": b"b", "topic": b"c"})
    gus = editor(tenant, disk, "gus")
    tenant.user("hal")
    disk.must("PUT", "members", {"user": "hal", "role": "reader", "path": "top/deep"})
    for path, fields in (("top/deep/a", {}), ("top", {"code": "open sesame"}), ("topic", {}), ("", {"code": "open sesame"})):
        new_link(tenant.server, disk, path, **fields)
    top = disk.entry("top")["id"]
    check_equal([losses(gus, nodes=[top]), losses(gus, paths=["top/", "gone"])], [(2, 1)] * 2, "a folder with others' links")
    check_equal(losses(gus, paths=["top/b"]), (0, 0), "a file below a link")
    check_equal(losses(disk, nodes=["root"]), (4, 2), "the whole disk")
    for change in ({}, {"nodes": top}, {"nodes": [top], "role": "none"}, {"role": "boss"}, {"link_rules": 1}):
        check_equal(failure(disk.call("POST", "losses", change))[0], 400, f"the request {change}")
    rules = {"code_required": True}
    check_ends(disk, losses(disk, link_rules=rules)[0], 2, lambda: disk.must("PUT", "link-rules", rules), "a rule")
    check_ends(disk, losses(gus, nodes=[top])[0], 1, lambda: gus.delete("top"), "a deletion")


def body(directory):
    with Server(directory, drives=1) as server:
        run_cases(Tenant(server, "acme"), [roles, accounts, items_and_rules])


if __name__ == "__main__":
    run_test(body)
