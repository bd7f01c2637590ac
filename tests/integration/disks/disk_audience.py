"""Who can see what on a disk: marks, the reasons for access, what is new, leaving, quotas, and names in WebDAV."""

import json
import urllib.parse
import xml.etree.ElementTree as ET

from browser import PASSWORD
from disk_api import DiskApi, failure, parsed
from disk_dav import Dav
from disk_tenant import Tenant, allow, succeeds
from link_visitor import new_link
from operator_cli import joiner
from outcome import check, check_equal, run_test, say, wait_until
from server import Server, free_port
from tenancy import Admin

DEEP = "Work/Clients/Acme/offer.txt"
DENIED = (403, "AccessDenied")


class Office:
    """Ann, Bob and Cy in a tenant of their own. Cy is in the group sales. `home` is Ann's."""

    def __init__(self, server, name):
        self.server, self.tenant = server, Tenant(server, name)
        self.ann, self.bob, self.cy = (self.tenant.user(user) for user in ("ann", "bob", "cy"))
        self.tenant.iam("CreateGroup", GroupName="sales")
        self.tenant.iam("AddUserToGroup", GroupName="sales", UserName="cy")
        self.home = self.ann.disk(self.ann.disks()[0]["name"])
        self.home.fill({DEEP: b"offer", "Work/salary.txt": b"salary", "Work/Inbox/": None})

    def share(self, path, role="editor"):
        """Shares the path with Bob, and returns the share with Bob's credentials."""
        shares = self.home.must("PUT", "members", {"role": role, "user": "bob", "path": path})["shares"]
        return self.bob.disk(next(each["name"] for each in shares if each["path"].rstrip("/") == path))

    def link(self, path, access="download", **fields):
        return new_link(self.server, self.home, path, access, **fields)

    def set_policy(self, *statements):
        policy = json.dumps({"Version": "2012-10-17", "Statement": statements}).encode()
        succeeds(self.tenant.api.s3.request("PUT", f"/{self.home.name}", [("policy", "")], {}, policy))


def marks(disk, path):
    return disk.must("GET", "node", path=path, marks="true").get("marks", [])


def marked(disk, path=""):
    return {each["name"]: each["marks"] for each in disk.children(path, marks="true") if "marks" in each}


def listed(api):
    return {each["name"]: each for each in parsed(api.call("GET", "disks", marks="true"))["disks"]}


def grants(disk, path):
    audience = disk.must("GET", "access", path=path)
    return [(each["name"], each["via"], each.get("path")) for each in audience["grants"]], audience["unnamed"]


def sharing_marks(office):
    home = office.home
    check_equal((marks(home, DEEP), marked(home)), ([], {}), "private files")
    share, link = office.share("Work/Clients"), office.link("Work", max_downloads=1)
    office.link("Work/Inbox", "upload")
    check_equal(marked(home, "Work"), {"Clients": ["shared"], "Inbox": ["upload_link"]}, "a listing")
    check(not any("marks" in each for each in home.children("Work")), "marks that nobody asked for")
    above = ["shared_above", "link_above"]
    check_equal([marks(home, DEEP), home.search("offer", marks="true")[0]["marks"]], [above] * 2, "deep below both")
    check_equal(marks(share, "Acme/offer.txt"), above, "a member learns of a link above the share")
    succeeds(link.get("content", path="salary.txt"))
    check_equal(marked(home), {}, "a link that is used up")
    home.must("PUT", "link", {"max_downloads": None}, id=link.link["id"])
    check_equal(marked(home), {"Work": ["link"]}, "a link that works again")
    cursor = home.head()
    home.move("Work/Clients", "Moved")
    home.mkdir("Work/Clients")
    check_equal([each.get("marks") for each in home.changes(cursor, marks="true")[0]], [["shared"], None], "the feed")
    check_equal([marks(home, "Moved/Acme"), marks(home, "Work/Clients")], [["shared_above"], ["link_above"]], "after a move")
    office.tenant.admin("user", "disable", "bob")
    home.must("DELETE", "links", id=link.link["id"])
    check_equal(marked(home), {}, "without a member and a link")
    home.share("reader", group="sales")
    check_equal(marks(home, "Moved/Acme"), ["shared_above"], "a member of the whole disk")


def reasons(office):
    home, share = office.home, office.share("Work/Clients")
    office.tenant.user("ida", allow("s3:*", "*"))
    home.share("reader", group="sales", path="Work")
    home.share("reader", user="cy", path=DEEP)
    office.link("Work")
    office.link("Work", "upload")
    office.link("Work/salary.txt")
    owner, direct = ("ann", "owner", None), ("cy", "item", None)
    everybody = [owner, direct, ("bob", "folder", "Work/Clients/"), ("sales", "folder", "Work/"), ("ida", "policy", None)]
    check_equal(grants(home, DEEP), (everybody, 0), "what the owner learns")
    audience = home.must("GET", "access", path=DEEP)
    check_equal([audience["grants"][3][field] for field in ("people", "added_by")], [["cy"], "ann"], "the group")
    check_equal(([each["path"] for each in audience["links"]], audience["public"]), (["Work/"], False), "the links")
    check_equal(grants(share, "Acme/offer.txt"), ([owner, direct, ("bob", "folder", "")], 2), "what an editor learns")
    audience = share.must("GET", "access")
    check(audience["other_links"] == 1 and not audience["links"] and "Work" not in json.dumps(audience), f"a share: {audience}")
    check_equal(failure(share.call("GET", "access", node=home.entry("Work")["id"])), (404, "NoSuchKey"), "outside the share")
    check_equal(failure(office.bob.disk(home.name).call("GET", "access")), DENIED, "the whole disk")
    office.share("Work/Clients", "reader")
    check_equal(grants(share, "Acme/offer.txt"), ([owner, ("bob", "folder", "")], 3), "what a reader learns")
    bob = {"AWS": f"arn:aws:iam::{office.tenant.name}:user/bob"}
    office.set_policy(allow("s3:GetObject", f"{home.name}/Work/Clients/*", Principal=bob, Effect="Deny"),
                      allow("s3:GetObject", f"{home.name}/Work/salary.txt", Principal="*"))
    restricted = [each["name"] for each in home.must("GET", "access", path=DEEP)["grants"] if "restricted" in each]
    check_equal(restricted, ["bob"], "a member under a Deny")
    check(home.must("GET", "access", path="Work/salary.txt")["public"], "a file that a policy publishes")
    office.set_policy(allow("s3:GetBucketAcl", home.name, Principal="*", Effect="Deny"))
    check_equal(grants(home, DEEP), ([owner], 4), "under a Deny on listing the members")


def without_reading(office):
    office.home.share("editor", group="sales")
    office.set_policy(allow("s3:Get*", f"{office.home.name}/*", Effect="Deny", Principal={"AWS": f"arn:aws:iam::{office.tenant.name}:user/cy"}))
    check_equal(office.home.must("GET", "access", path=DEEP)["grants"][1]["people"], ["cy"], "an editor who may not download")
    for name, action in (("lister", "s3:ListBucket"), ("scanner", "s3:PutObject"), ("sweeper", "s3:DeleteObjectVersion")):
        office.tenant.user(name, allow(action, "*"))
    found = {each["name"]: each["role"] for each in office.home.must("GET", "access", path="Work")["grants"] if each["via"] == "policy"}
    check_equal(found, {"lister": "reader", "scanner": "editor", "sweeper": "editor"}, "users who may not download")
    for action, resource in (("s3:GetObject", "/*"), ("s3:ListBucket", "")):
        office.set_policy(allow(action, office.home.name + resource, Principal="*"))
        audience = office.home.must("GET", "access", path="Work")
        named = [each["name"] for each in audience["grants"] if each["via"] == "policy"]
        check_equal((audience["public"], named), (True, ["scanner", "sweeper"]), f"beside a public {action}")


def policies(office):
    home, clients = office.home, f"{office.home.name}/Work/Clients/*"
    Tenant(office.server, "partner").user("pat")
    for arn in ("arn:aws:iam::partner:root", "arn:aws:iam::partner:user/pat"):
        office.set_policy(allow("s3:GetObject", clients, Principal={"AWS": arn}),
                          allow("s3:GetObject", f"{home.name}/Work/*.md", Principal="*"))
        outsiders = [home.must("GET", "access", path=path).get("outsiders") for path in (DEEP, "Work/salary.txt")]
        check_equal((outsiders, marked(home, "Work")), ([[arn], None], {"Clients": ["policy"]}), "another tenant")
    share = office.share("Work")
    cursor = share.head()
    home.put("Work/news.md", b"news")
    check_equal([marked(share)["news.md"], share.changes(cursor, marks="true")[0][-1]["marks"]], [["public"]] * 2, "a public file")
    check_equal(grants(share, "Clients")[1], 1, "an editor counts the other tenant")
    office.tenant.user("eve", allow("s3:GetObjectVersion", "*"))
    office.tenant.user("ida", allow("s3:*", "*"))
    home.share("reader", group="sales")
    office.set_policy(allow("s3:GetObject", clients, Principal="*", Condition={"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}}),
                      allow("s3:Get*", clients, Effect="Deny", Principal={"AWS": "arn:aws:iam::policies:user/cy"}))
    audience = home.must("GET", "access", path=DEEP)
    sales, eve, ida = audience["grants"][2:]
    check_equal([sales["people"], eve["role"], ida["role"], audience["conditional"]], [[], "reader", "manager", True], "policies")
    trust = {"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::policies:root"}}]}
    office.tenant.iam("CreateRole", RoleName="audit", AssumeRolePolicyDocument=json.dumps(trust))
    office.tenant.iam("AttachRolePolicy", RoleName="audit", PolicyArn="arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")
    check_equal(home.must("GET", "access", path=DEEP)["outsiders"], ["arn:aws:iam::policies:role/audit"], "a role")


def new_shares(office):
    for _ in range(2):
        share = office.share("Work")
        check(listed(office.bob)[share.name]["new"], "a share is not new")
        share.must("PUT", "seen")
        office.share("Work", "reader")
        check(not listed(office.bob)[share.name]["new"], "a share stays new")
        office.home.must("DELETE", "members", user="bob", path="Work")
    office.tenant.api.create("team").share("editor", group="sales")
    check_equal([name for name, disk in listed(office.cy).items() if disk["new"]], ["team"], "a disk of a group")


def arrivals(office):
    home, share, visitor = office.home, office.share("Work/Inbox"), office.link("Work/Inbox", "upload")
    check_equal(parsed(visitor.get("info"))["sender"], "ann", "who sent the link")
    home.put("Work/Inbox/own", b"own")
    succeeds(visitor.upload("first", b"1"))
    check_equal([marked(home), marked(home, "Work/Inbox")], [{"Work": ["new"]}, {"first": ["new"]}], "an arrival")
    unseen = home.must("GET", "children", path="Work/Inbox", marks="true")["unseen"]
    succeeds(visitor.upload("large", bytes(65 << 20)))
    home.must("PUT", "seen", path="Work/Inbox", up_to=unseen)
    check_equal([marked(home), marked(home, "Work/Inbox")], [{"Work": ["new"]}, {"large": ["new"]}], "a later arrival")
    events = [(each["action"], each["node"]["name"], each.get("author"), "visitor" in each)
              for each in share.pages("activity", "events")]
    check_equal(events, [("created", "large", None, True), ("created", "first", None, True), ("created", "own", "ann", False)],
                "activity")
    home.delete("Work/Inbox/large")
    home.must("PUT", "seen", path="Work/Inbox", up_to=home.must("GET", "children", path="Work/Inbox", marks="true")["unseen"])
    check_equal(marked(home), {}, "after an arrival was deleted unseen")
    home.must("DELETE", "links", id=visitor.link["id"])
    check_equal(marked(share), {"first": ["new"]}, "for a colleague, after the link has ended")
    share.must("PUT", "seen", up_to=share.must("GET", "children", marks="true")["unseen"])
    check_equal(marked(share), {}, "once the colleague has looked")
    home.move("Work/Inbox/first", "filed")
    check_equal(marked(home), {}, "a file that was filed")
    home.put("filed", b"edited")
    check_equal([(each.get("author"), "visitor" in each) for each in home.history("filed")], [("ann", False), (None, True)],
                "history")
    check_equal(failure(home.call("PUT", "seen", up_to="soon")), (400, "InvalidArgument"), "a bad position")


def leaving(office):
    share = office.share("Work")
    office.home.share("reader", group="sales", path="Work")
    office.tenant.set_password("bob", PASSWORD)
    device = DiskApi.of(office.server, office.bob.log_in("bob", PASSWORD, "laptop", tenant=office.tenant.name))
    check_equal(failure(device.disk(share.name).call("DELETE", "membership")), DENIED, "a device")
    share.must("DELETE", "membership")
    check_equal(failure(share.call("GET", "children")), (404, "NoSuchDisk"), "after leaving")
    check_equal(failure(office.cy.disk(share.name).call("DELETE", "membership")), (409, "MemberByGroup"), "a group's share")
    check_equal(failure(office.home.call("DELETE", "membership")), (404, "NoSuchMember"), "one's home")
    team, anns = office.tenant.api.create("team"), office.ann.disk("team")
    team.share("manager", user="ann")
    link = new_link(office.server, anns, "")
    check_equal(failure(anns.call("DELETE", "membership")), (409, "LastManager"), "the last manager")
    office.tenant.iam("CreateGroup", GroupName="heads")
    anns.share("manager", group="heads")
    check_equal(failure(anns.call("DELETE", "membership")), (409, "LastManager"), "beside a group without members")
    office.tenant.iam("AddUserToGroup", GroupName="heads", UserName="bob")
    office.tenant.admin("user", "disable", "bob")
    check_equal(failure(anns.call("DELETE", "membership")), (409, "LastManager"), "beside a group of disabled users")
    office.tenant.admin("user", "enable", "bob")
    anns.must("DELETE", "membership")
    team.share("manager", user="ann")
    check_equal(link.get("info").status, 404, "the link of somebody who left and returned")
    office.tenant.admin("user", "handover", "ann", "--to", "bob", "--yes")
    inherited = office.bob.disk(office.home.name)
    check_equal(failure(inherited.call("DELETE", "membership")), (409, "LastManager"), "a home that was handed over")
    check_equal(marks(inherited, ""), [], "a home that only the successor can open")


def administrators(office):
    ida = office.tenant.user("ida", allow("s3:*", "*"))
    check_equal({name: (disk["member"], disk["owner"]) for name, disk in listed(ida).items()},
                {"home-ann": (False, "ann"), "home-ida": (True, "ida")}, "an administrator's disks")
    check_equal(failure(ida.disk("home-ann").call("POST", "inspection", {"reason": " "})), (400, "InvalidArgument"), "no reason")
    check_equal(failure(office.bob.disk("home-ann").call("POST", "inspection", {"reason": "curious"})), DENIED, "a colleague")
    ida.disk("home-ann").must("POST", "inspection", {"reason": "Ann is ill"})
    operator, parts = Admin(office.server), ("InspectDisk", "user/ida", "home-ann", "Ann is ill")
    wait_until(lambda: any(all(part in line for part in parts) for line in operator.run("audit", "export").splitlines()),
               30, "the audit log has the reason", step=0.5)


def quota(office):
    share, own = office.share("Work"), office.bob.disk("home-bob")
    office.bob.disks()
    office.tenant.admin("quota", "set", "--user", "bob", "--bytes", "1MB")
    own.put("note", b"note")
    share.put("Clients/film", bytes(900_000))
    share.delete("Clients/film")
    space = share.must("GET", "space", path="Clients")
    check_equal([space[part]["bytes"] for part in ("files", "trash")], [5, 900_000], "the size of a folder")
    share.must("DELETE", "membership")
    held = [{"name": "home-ann", "owner": "ann", "bytes": 900_000},
            {"name": "home-bob", "owner": "bob", "bytes": 4, "role": "manager"}]
    wait_until(lambda: parsed(office.bob.call("GET", "usage")).get("held") == held, 30, "the usage report lists the disks that use Bob's quota")
    check(not own.s3.put(own.name, "mine", bytes(300_000)).ok, "the quota is not full")
    office.home.must("DELETE", "trash", path="Work/Clients/film")
    wait_until(lambda: own.s3.put(own.name, "mine", bytes(300_000)).ok, 30, "asking Ann has made room", step=0.2)


def deleted_folder(office):
    home = office.home
    home.fill({"Work/Clients/earlier": b"e", "Work/Clients/Acme/bill.txt": b"bill"})
    home.delete("Work/Clients/earlier")
    share, before = office.share("Work"), home.contents()
    link = office.link("Work/Clients")
    home.delete("Work/Clients")
    deletion = share.trash()[0]["deletion"]
    check_equal([each["path"] for each in home.trash(path="Work/Clients/")], ["Work/Clients/Acme/"], "what was deleted with it")
    bill, offer = share.trash(path="Clients/Acme/", limit=1)
    share.do("restore", path=offer["path"], node=offer["id"], deletion=deletion)
    check_equal(home.contents("Work/Clients"), {"Work/Clients/Acme/": None, DEEP: b"offer"}, "one file is back")
    check_equal([each["id"] for each in share.trash(path="Clients/Acme/", deletion=deletion)], [bill["id"]], "the rest")
    share.do("restore", path="Clients/", deletion=deletion)
    check_equal(home.contents(), before, "after restoring the rest")
    check_equal(link.names(), ["Acme/"], "the folder's link")
    check_equal(failure(office.bob.disk(home.name).call("GET", "trash", path="Work/")), DENIED, "the trash of the whole disk")


def dead_links(office):
    home = office.home
    office.link("Work/salary.txt")
    office.link(DEEP)
    home.move("Work/salary.txt", "pay.txt")
    home.delete("pay.txt")
    home.delete("Work")
    check_equal([each["former_path"] for each in home.pages("links", "links")], ["pay.txt", DEEP], "the names of dead links")
    check("/pay.txt (deleted)" in office.tenant.admin("disk", "link", "ls", home.name), "the operator's list lacks the name")


def webdav_names(office):
    def names():
        listing = succeeds(Dav(office.bob.s3, "").request("PROPFIND", "", {"depth": "1"}))
        return [urllib.parse.unquote(each.text).split("/")[2] for each in ET.fromstring(listing.body).iter("{DAV:}href")][1:]

    def mount(name, api=office.bob):
        return Dav(api.s3, urllib.parse.quote(name))

    office.home.fill({"客户 A:B/a": b"first", "Work/客户 a:b/a": b"second"})
    share = office.share("客户 A:B")
    name = f"客户 A_B (ann, {share.name[-8:]})"
    dav = mount(name)
    check_equal([dav.request("GET", "a").body, mount(share.name).request("GET", "a").body], [b"first"] * 2, "by both names")
    check_equal(names(), [name, "home-bob"], "the list of disks")
    token = dav.lock("a")
    check(dav.root.encode() in dav.request("PUT", "a", body=b"x").body, "a refusal names the lock by another URL")
    succeeds(dav.request("PUT", "a", {"if": f"<{dav.root}a> {token}"}, b"first"))
    check_equal(succeeds(dav.transfer("COPY", "a", "b")).headers["location"], dav.root + "b", "the place of a copy")
    node = share.entry("b")["id"]
    succeeds(mount(share.name).request("MOVE", "b", {"destination": dav.root + "c"}))
    check_equal(share.entry("c")["id"], node, "a move from one name of the share to the other")
    check_equal(mount(name, office.cy).request("GET", "a").status, 404, "somebody else")
    office.share("Work/客户 a:b")
    twins = names()[:2]
    check_equal([mount(each).request("GET", "a").body for each in twins], [b"first", b"second"], "two shares of one name")
    check_equal(twins[0], name, "the first share's name beside its twin")
    share.must("DELETE", "membership")
    check_equal(mount(twins[0]).request("GET", "a").status, 404, "a name that was just used, after leaving")
    check_equal((names()[0], mount(twins[1]).request("GET", "a").body), (twins[1], b"second"), "the twin that is left")


def second_gateway(office):
    with joiner(office.server, office.server.directory.parent / "second", 1) as second:
        there = DiskApi.of(second, office.ann.s3.credentials).disk(office.home.name)
        first = office.link("Work/Inbox")
        wait_until(lambda: there.call("GET", "node").ok, 60, "the second gateway serves")
        check_equal(marked(there, "Work"), {"Inbox": ["link"]}, "a link of another gateway")
        office.link("Work/Clients")
        office.home.must("DELETE", "links", id=first.link["id"])
        for disk in (office.home, there):
            check_equal(marked(disk, "Work"), {"Clients": ["link"]}, "at once after a change")


CASES = [sharing_marks, reasons, policies, without_reading, new_shares, arrivals, leaving, administrators, quota, deleted_folder, dead_links,
         webdav_names, second_gateway]


def body(directory):
    with Server(directory / "server", drives=1, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"]) as server:
        for case in CASES:
            say(case.__name__)
            case(Office(server, case.__name__.replace("_", "-")))


if __name__ == "__main__":
    run_test(body)
