"""A share link has no more rights than its creator and its disk's rules give it, and the list of links says why one is dead."""

import base64
import http.client
import json
import time
from datetime import datetime, timedelta, timezone

from console_api import Console
from disk_api import DiskApi, failure, parsed
from disk_schema import CheckedApi
from disk_sharing import PASSWORD, SessionS3, query_api
from disk_tenant import Tenant, allow, run_cases, succeeds
from link_visitor import Visitor, death_of, is_cut_short, new_link
from operator_cli import founder, joiner, wait_status
from outcome import check, check_equal, run_test, wait_until
from s3 import xml_text
from tenancy import Admin
from totp import one_time_code

CODE = "open sesame"
NOT_ALLOWED, WOULD_NOT_WORK = (403, "LinkNotAllowed"), (403, "LinkWouldNotWork")
LARGE = bytes(24 << 20)  # more than the socket buffers hold


def deny(actions, *resources, **more):
    return {**allow(actions, *resources, **more), "Effect": "Deny"}


def set_policy(tenant, user, *statements):
    tenant.iam("PutUserPolicy", UserName=user, PolicyName="test", PolicyDocument=json.dumps({"Statement": statements}))


def member(tenant, disk, name, role, *statements):
    """The disk as a new user sees it."""
    own = tenant.user(name, *statements).disk(disk.name)
    if role:
        disk.share(role, user=name)
    return own


def try_link(disk, path="", access="download", **fields):
    return disk.call("POST", "links", {"path": path, "access": access, **fields})


def in_days(days):
    return (datetime.now(timezone.utc) + timedelta(days=days)).isoformat()


def second_factor(tenant, disk):
    disk.fill({"open/a": b"a", "open/guarded/b": b"b"})
    without_factor = {"BoolIfExists": {"aws:MultiFactorAuthPresent": "false"}}
    member(tenant, disk, "gil", "editor", deny("s3:*", "*", Condition=without_factor))
    tenant.set_password("gil", PASSWORD)
    made = tenant.iam("CreateVirtualMFADevice", VirtualMFADeviceName="phone").body
    seed, step = base64.b32decode(base64.b64decode(xml_text(made, "Base32StringSeed"))), int(time.time()) // 30
    tenant.iam("EnableMFADevice", UserName="gil", SerialNumber=xml_text(made, "SerialNumber"),
               AuthenticationCode1=one_time_code(seed, step - 1), AuthenticationCode2=one_time_code(seed, step))
    gil = Console(tenant.server.admin_port)
    succeeds(gil.sign_in(tenant=tenant.name, user="gil", password=PASSWORD, code=one_time_code(seed, step + 1)))
    for path, access in (("open/a", "download"), ("open", "view"), ("open", "upload")):
        refused = gil.send("POST", f"disk/{disk.name}/links", {"path": path, "access": access})
        check(failure(refused) == WOULD_NOT_WORK and b"two-factor" in refused.body, f"a link that needs the factor: {refused}")
    check_equal(disk.pages("links", "links"), [], "the links after the refusals")

    # Such a condition denies only sessions, and not long-term keys.
    guarded = deny("s3:GetObject", f"{disk.name}/open/guarded/*", Condition={"Bool": {"aws:MultiFactorAuthPresent": "false"}})
    member(tenant, disk, "hal", "editor", guarded)
    tenant.set_password("hal", PASSWORD)
    hal = Console(tenant.server.admin_port)
    succeeds(hal.sign_in(tenant=tenant.name, user="hal", password=PASSWORD))
    visitor = Visitor(tenant.server, hal.must("POST", f"disk/{disk.name}/links", {"path": "open", "access": "download"}))
    check_equal([visitor.get("content", path=path).status for path in ("a", "guarded/b")], [200, 404],
                "a link does not reach what its session could not")
    set_policy(tenant, "hal", deny("s3:*", "*", Condition={"DateLessThan": {"aws:TokenIssueTime": in_days(1)[:19] + "Z"}}))
    check_equal(death_of(disk, visitor), "denied", "a link of a session that a policy revokes")


def conditions(tenant, disk):
    server = tenant.server
    disk.fill({"dir/a": b"a"})
    ida = member(tenant, disk, "ida", "editor")
    for condition in ({"StringEquals": {"s3:authType": "REST-QUERY-STRING"}}, {"Null": {"s3:signatureversion": "true"}}):
        for action in ("s3:GetObject", "s3:ListBucket"):
            set_policy(tenant, "ida", deny(action, "*", Condition=condition))
            check_equal(failure(try_link(ida, "dir")), WOULD_NOT_WORK, f"a link under a Deny of {action} if {condition}")

    set_policy(tenant, "ida", deny("s3:*", "*", Condition={"NotIpAddress": {"aws:SourceIp": "127.0.0.1/32"}}))
    inside = new_link(server, ida, "dir/a")
    check(inside.link["depends_on_address"], "the creator learns that the visitor's address counts")
    check_equal([Visitor(server, inside.link, address).get("content").status for address in ("127.0.0.1", "127.0.0.2")],
                [200, 404], "visits from inside and outside")
    check(tenant.admin("disk", "link", "ls", disk.name).endswith("\tdepends_on_address\n"), "it is not listed as dead")
    for condition in ({"Bool": {"aws:SecureTransport": "false"}},
                      {"DateGreaterThan": {"aws:CurrentTime": "2020-01-01T00:00:00Z"}}):
        set_policy(tenant, "ida", deny("s3:GetObject", "*", Condition=condition))
        check_equal((death_of(disk, inside), try_link(ida, "dir/a").status), ("denied", 403), f"links under {condition}")
    tenant.iam("DeleteUserPolicy", UserName="ida", PolicyName="test")
    check_equal(death_of(disk, inside), None, "a link after its Deny is lifted")


def sessions_and_keys(tenant, disk):
    server = tenant.server
    disk.fill({"a": b"a"})
    everything = json.dumps({"Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})
    jon = member(tenant, disk, "jon", "editor", *json.loads(everything)["Statement"])
    trust = {"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "sts:AssumeRole"}
    tenant.admin("role", "create", "any", json.dumps({"Statement": [trust]}))
    tenant.iam("PutRolePolicy", RoleName="any", PolicyName="all", PolicyDocument=everything)
    role = {"RoleArn": f"arn:aws:iam::{tenant.name}:role/any", "RoleSessionName": "jon"}
    key = Admin(server).key("key", "create", "jon", "--policy", everything, "--tenant", tenant.name)
    for action, fields in (("AssumeRole", role), ("AssumeRole", {**role, "Policy": everything}),
                           ("GetFederationToken", {"Name": "guest", "Policy": everything})):
        session = DiskApi(SessionS3(server.port, query_api(jon.api, "sts", action, **fields))).disk(disk.name)
        refused = try_link(session, "a")
        check(refused.status == 403 and b"needs a user" in refused.body, f"a link by {action} with {fields}: {refused}")

    tenant.set_password("jon", PASSWORD)
    device = tenant.api.log_in("jon", PASSWORD, "laptop", tenant=tenant.name)
    of_key, of_device = (new_link(server, CheckedApi.of(server, each).disk(disk.name), "a") for each in (key, device))
    check_equal([death_of(disk, each) for each in (of_key, of_device)], [None, None], "links of a narrowed key and a device")
    tenant.admin("key", "disable", key.access_key)
    tenant.admin("disk", "device", "revoke", device.access_key)
    check_equal([death_of(disk, each) for each in (of_key, of_device)], ["key_revoked"] * 2, "the same without their keys")


def during_transfers(tenant, disk):
    server = tenant.server
    succeeds(disk.s3.put(disk.name, "dir/a-large", LARGE))
    disk.fill({"dir/b/secret": b"marked content", "inbox/": None})
    kim = member(tenant, disk, "kim", "editor")
    visitor, inbox = new_link(server, kim, "dir"), new_link(server, kim, "inbox", "upload")

    def members_zip():
        connection = visitor.connect()
        connection.request("GET", target := f"/_disk/v1/{disk.name}/zip", headers=kim.s3.head_of("GET", target)[1])
        return connection.getresponse()

    streams, file = [visitor.stream("zip"), members_zip()], visitor.stream("content", path="a-large")
    set_policy(tenant, "kim", deny("s3:GetObject", f"{disk.name}/dir/b/*"))
    for stream in streams:
        try:
            stream.read()
            check(False, "a zip goes on to a file that was denied meanwhile")
        except http.client.IncompleteRead as cut:
            check(len(cut.partial) > len(LARGE) // 2 and b"marked content" not in cut.partial, "a zip ends before that file")
    folder = visitor.stream("zip")
    set_policy(tenant, "kim", deny("s3:GetObject", f"{disk.name}/dir/a-*"))
    time.sleep(2.1)  # within a file, transfers check every two seconds
    check(is_cut_short(file) and is_cut_short(folder), "a Deny on the file that is being sent aborts its transfers")

    def upload_across(change):
        left, connection = parsed(inbox.get("info"))["files_left"], inbox.connect()
        connection.request("PUT", inbox.target("upload", {"name": "late.exe"}), b"x", {"Content-Length": "2"})
        wait_until(lambda: parsed(inbox.get("info"))["files_left"] < left, 10, "the upload has begun")
        change()
        connection.send(b"y")
        return connection.getresponse().status

    check_equal(upload_across(lambda: set_policy(tenant, "kim", deny("s3:PutObject", "*.exe"))), 403, "an upload across a Deny")
    tenant.iam("DeleteUserPolicy", UserName="kim", PolicyName="test")
    check_equal(upload_across(lambda: disk.must("PUT", "link-rules", {"uploads": False})), 404, "an upload across a new rule")
    check_equal(disk.children("inbox/"), [], "what these uploads stored")


def creators_quota(tenant, disk):
    disk.mkdir("inbox")
    visitor = new_link(tenant.server, member(tenant, disk, "lea", "editor"), "inbox", "upload")
    tenant.admin("quota", "set", "--user", "lea", "--bytes", "1000")
    check_equal(visitor.upload("fits", bytes(600)).status, 201, "an upload within the creator's quota")
    for body in (bytes(600), iter([bytes(300)] * 2)):
        check_equal(failure(visitor.upload("more", body)), (403, "QuotaExceeded"), "an upload beyond it")


def causes(tenant, disk):
    server = tenant.server
    disk.fill({"a": b"a", "b": b"b", "inbox/": None})
    once, inbox = new_link(server, disk, "a", max_downloads=1), new_link(server, disk, "inbox", "upload", max_files=1)
    brief, orphan = new_link(server, disk, "a", expires=in_days(1 / 86400)), new_link(server, disk, "b")
    of_max = new_link(server, member(tenant, disk, "max", "editor"), "a")
    succeeds(once.get("content"))
    succeeds(inbox.upload("one", b"1"))
    disk.delete("b")
    tenant.admin("user", "disable", "max")
    wait_until(lambda: brief.get("info").status == 404, 10, "a link expires", 0.1)
    links = [once, inbox, brief, orphan, of_max]
    expected = ["used_up", "used_up", "expired", "target_deleted", "creator_disabled"]
    check_equal([death_of(disk, each) for each in links], expected, "the causes")
    states = {row[0]: row[-1] for row in map(str.split, tenant.admin("disk", "link", "ls", disk.name).splitlines())}
    check_equal([states[each.link["id"]] for each in links], expected, "the causes on the command line")
    tenant.admin("user", "delete", "max", "--yes")
    member(tenant, disk, "max", "editor")
    check_equal(death_of(disk, of_max), "creator_deleted", "a link of an earlier user of the same name")


def memberships(tenant, disk):
    server = tenant.server
    disk.fill({"dir/a": b"a"})
    disk.must("PUT", "link-rules", {"creators": "readers"})
    ned = member(tenant, disk, "ned", None)
    for group in ("red", "blue"):
        tenant.iam("CreateGroup", GroupName=group)
        disk.share("editor", group=group)

    def run(steps):
        for step in steps.split():
            name, _, role = step.partition("=")
            if step[0] in "+-":
                tenant.iam("AddUserToGroup" if step[0] == "+" else "RemoveUserFromGroup", GroupName=step[1:], UserName="ned")
            elif role:
                disk.share(role, **{"user" if name == "ned" else "group": name})
            else:
                disk.must("DELETE", "members", **{"user" if name == "ned" else "group": name})

    # Each row begins with the memberships that the last one left. No link is visited or listed during the steps.
    gone = "creator_removed"
    run("ned=editor")
    for steps, expected in (
        ("ned ned=editor", [gone, gone]),
        ("ned=reader ned=editor", [None, gone]),
        ("ned=manager ned=editor", [None, None]),
        ("+red ned", [None, None]),
        ("-red +red", [gone, gone]),
        ("red red=editor", [gone, gone]),
        ("red=reader red=manager", [None, gone]),
        ("+blue -red", [None, None]),
        ("-blue +red", [gone, gone]),
        ("-red ned=editor", [gone, gone]),
        ("ned +blue", [gone, gone]),
        ("ned=reader -blue +red ned", [None, gone]),
        ("ned=editor -red +blue ned +red blue", [None, None]),
    ):
        links = [new_link(server, ned, "dir", access) for access in ("download", "upload")]
        run(steps)
        check_equal([death_of(disk, each) for each in links], expected, f"a download and an upload link after {steps}")
    lasting = new_link(server, ned, "dir")
    tenant.iam("UpdateGroup", GroupName="red", NewGroupName="green")
    tenant.iam("UpdateUser", UserName="ned", NewUserName="edward")
    check_equal(death_of(disk, lasting), None, "a link after its group and its creator were renamed")


def rules(tenant, disk):
    server = tenant.server
    disk.fill({"dir/a": b"a"})
    people = {role: member(tenant, disk, role, role) for role in ("reader", "editor", "manager")}
    reader, editor, manager = people.values()
    check_equal(reader.must("GET", "link-rules"),
                {"creators": "editors", "code_required": False, "max_days": None, "uploads": True, "may_create": False},
                "the rules of a new disk")
    home = editor.api.disk(next(each["name"] for each in editor.api.disks() if each["home"]))
    check_equal(home.must("GET", "link-rules")["creators"], "editors", "the rules of a new home disk")
    check_equal(editor.call("PUT", "link-rules", {"creators": "readers"}).status, 403, "an editor changes the rules")
    check_equal(member(tenant, disk, "outsider", None).call("GET", "link-rules").status, 403, "an outsider reads them")
    for bad in ({}, {"creators": "all"}, {"max_days": 0}, {"max_days": "7"}, {"uploads": None}, {"code": True}):
        check_equal(failure(manager.call("PUT", "link-rules", bad)), (400, "InvalidArgument"), f"the rules {bad}")

    manager.must("PUT", "link-rules", {"creators": "readers"})
    links = [new_link(server, who, "dir") for who in (reader, editor, manager, disk)]
    for creators, allowed in (("editors", 3), ("managers", 2), ("nobody", 0), ("readers", 4)):
        manager.must("PUT", "link-rules", {"creators": creators})
        for who, link, may in zip((reader, editor, manager, disk), links, [False] * (4 - allowed) + [True] * allowed):
            check_equal((who.must("GET", "link-rules")["may_create"], failure(try_link(who)), death_of(disk, link)),
                        (True, (201, ""), None) if may else (False, NOT_ALLOWED, "disk_rules"), f"links by {creators}")

    for options, lifted, breaking, keeping, named in (
        (["--require-code", "on"], {"code_required": False}, {}, {"code": CODE}, b"access code"),
        (["--uploads", "off"], {"uploads": True}, {"access": "upload"}, {"access": "view"}, b"upload"),
        (["--max-days", "2"], {"max_days": None}, {"expires": None}, {"expires": in_days(2)}, b"2 days"),
        (["--max-days", "2"], {"max_days": None}, {"expires": in_days(3)}, {}, b"2 days"),
    ):
        earlier = new_link(server, editor, "dir", **breaking)
        tenant.admin("disk", "link", "rules", disk.name, *options)
        refused = try_link(manager, "dir", **breaking)
        check(failure(refused) == NOT_ALLOWED and named in refused.body, f"a link with {breaking} under {options}: {refused}")
        check_equal([death_of(disk, each) for each in (earlier, new_link(server, editor, "dir", **keeping))],
                    ["disk_rules", None], f"links under {options}")
        manager.must("PUT", "link-rules", lifted)
        check_equal(death_of(disk, earlier), None, f"a link after {lifted}")
    check_equal(tenant.admin("disk", "link", "rules", disk.name),
                "creators\treaders\ncodeRequired\tfalse\nmaxDays\t0\nuploads\ttrue\n", "the rules on the command line")
    manager.must("PUT", "link-rules", {"max_days": 2})
    ahead = new_link(server, editor, "dir", expires=in_days(2.001)).link
    check_equal(datetime.fromisoformat(ahead["expires"]) - datetime.fromisoformat(ahead["created"]), timedelta(days=2),
                "the longest lifetime by a clock that is a little ahead")


def two_gateways(tenant, disk):
    first = tenant.server
    disk.fill({"a": b"a"})
    oli = member(tenant, disk, "oli", None)
    tenant.iam("CreateGroup", GroupName="staff")
    tenant.iam("AddUserToGroup", GroupName="staff", UserName="oli")
    disk.share("editor", group="staff")
    with joiner(first, first.directory.parent / "second", 1) as second:
        wait_status(first, lambda status: status["nodesUp"] == 2, "the second node is up")
        there = CheckedApi.of(second, oli.s3.credentials).disk(disk.name)
        old = new_link(second, there, "a")
        for action in ("RemoveUserFromGroup", "AddUserToGroup"):
            tenant.iam(action, GroupName="staff", UserName="oli")
        new = new_link(first, oli, "a")
        check_equal([Visitor(second, each.link).get("content").status for each in (new, old)], [200, 404],
                    "at the other gateway, right after the creator rejoined its group")
        disk.must("DELETE", "members", group="staff")
        CheckedApi.of(second, tenant.root).disk(disk.name).share("editor", group="staff")
        check_equal(death_of(disk, new), "creator_removed", "after a removal at one gateway and an addition at the other")


def body(directory):
    server = founder(directory / "first", 1)
    run_cases(Tenant(server, "acme"), [second_factor, conditions, sessions_and_keys, during_transfers, creators_quota, causes,
                                       memberships, rules, two_gateways])
    server.stop()


if __name__ == "__main__":
    run_test(body)
