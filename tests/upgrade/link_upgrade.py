"""The disks and share links of 0.2.0 keep their behaviour, and follow link rules and memberships once the upgrade is finished."""

from console_api import Console
from disk_api import DiskApi, failure
from disk_tenant import Tenant, succeeds
from link_visitor import death_of, new_link
from outcome import check, check_equal, run_test, wait_until
from released import released_program
from server import Server, binary
from tenancy import Admin

PASSWORD = "Battery-staple-9"
GUARD = ('{"Statement": {"Effect": "Deny", "Action": "s3:*", "Resource": "arn:aws:s3:::team/guarded/*",'
         ' "Condition": {"Bool": {"aws:MultiFactorAuthPresent": "false"}}}}')


def body(directory):
    with Server(directory, drives=1, command=[released_program("0.2.0", "gabion")]) as server:
        tenant = Tenant(server, "acme")
        disk = DiskApi.of(server, tenant.root).create("team")
        disk.fill({"a": b"a"})
        ann, bob = (DiskApi(tenant.user(name).s3).disk("team") for name in ("ann", "bob"))
        tenant.iam("CreateGroup", GroupName="staff")
        tenant.iam("AddUserToGroup", GroupName="staff", UserName="bob")
        tenant.iam("PutUserPolicy", UserName="ann", PolicyName="guard", PolicyDocument=GUARD)
        tenant.set_password("ann", PASSWORD)
        disk.share("reader", user="ann")
        disk.share("reader", group="staff")
        links = [new_link(server, who, "a", expires=None) for who in (ann, bob)]

        server.stop()
        server.command = [binary()]
        server.start()
        for each in (tenant.api, disk, ann, bob):
            each.s3.close()
        console = Console(server.admin_port)
        succeeds(console.sign_in(tenant="acme", user="ann", password=PASSWORD))
        waiting = [lambda: disk.call("PUT", "link-rules", {"max_days": None}),
                   lambda: bob.call("PUT", "favorites", path="a"),
                   lambda: bob.call("PUT", "link", {"max_downloads": 9}, id=links[1].link["id"]),
                   lambda: console.send("POST", "disk/team/links", {"path": "", "access": "view"})]
        for refused in (request() for request in waiting):
            check(failure(refused) == (409, "UpgradeNeeded") and b"upgrade finish" in refused.body, f"at level 1: {refused}")
        links.append(new_link(server, bob, "a"))
        Admin(server).run("upgrade", "finish", "--yes")
        for request in waiting:
            wait_until(lambda send=request: send().ok, 10, "the request succeeds after the advice was followed", 0.1)

        check_equal(ann.must("GET", "link-rules"),
                    {"creators": "readers", "code_required": False, "max_days": None, "uploads": True, "may_create": True},
                    "the rules of an old disk")
        check_equal([bob.must("GET", "link", id=each.link["id"]).get("url") for each in links[1:]], [None] * 2, "old links' URLs")
        disk.share("editor", user="ann")
        check_equal([death_of(disk, each) for each in links], [None] * 3, "old links after the upgrade")
        disk.must("DELETE", "members", user="ann")
        disk.share("reader", user="ann")
        for action in ("RemoveUserFromGroup", "AddUserToGroup"):
            tenant.iam(action, GroupName="staff", UserName="bob")
        check_equal([death_of(disk, each) for each in links], ["creator_removed"] * 3, "old links of members who came back")


if __name__ == "__main__":
    run_test(body)
