"""What a restricted user stores through Swift, or is named in, gives neither that user nor a later one more than the policies do."""

from company import BUT_PAYROLL, EVERYTHING, Company, deny, policy
from disk_dav import Dav
from disk_tenant import allow, succeeds
from outcome import check_equal, run_test, say
from replication import versioned_bucket
from s3 import S3, Credentials, xml_text
from server import Server
from swift_api import Account


def posts_keep_versions(company):
    swift = company.swift
    versioned_bucket(company.s3, "kept")
    swift.must("PUT", "archive")
    swift.must("PUT", "archived", {"X-History-Location": "archive"})
    for container in ("kept", "archived"):
        swift.must("PUT", f"{container}/plain", body=b"plain")
        swift.must("PUT", f"{container}/large", {"X-Object-Manifest": "open/1"}, b"")
        statuses = [swift.request("POST", f"{container}/{name}", {"X-Object-Manifest": "open/2"}).status for name in ("plain", "large")]
        swift.must("POST", f"{container}/large", {"X-Object-Manifest": "open/1"})
        swift.must("POST", f"{container}/large", {"X-Object-Meta-Color": "red"})
        contents = [swift.must("GET", f"{container}/{name}").body for name in ("plain", "large")]
        check_equal((statuses, contents), ([400, 400], [b"plain", b"11"]), f"POSTs in {container}, and the contents after them")
    swift.must("POST", "open/2", {"X-Object-Manifest": "open/1"})
    check_equal(swift.must("GET", "open/2").body, b"11", "a POST where nothing keeps versions")


def links_need_their_target(company):
    s3 = company.user("eve", allow(["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], "open/*"),
                      allow("s3:PutObject", "open_segments/*", "payroll/*")).s3
    eve = Account.of(company.server, s3.credentials)
    company.swift.must("PUT", "open/link", {"X-Symlink-Target": "payroll/pay"}, b"")
    answers = [eve.request("PUT", "open/new", {header: target}, b"") for header in ("X-Symlink-Target", "X-Object-Manifest")
               for target in ("payroll/pay", "later/pay")]
    answers += [eve.request("POST", "open/1", {"X-Object-Manifest": "payroll/pay"}),
                eve.request("COPY", "open/link", {"Destination": "open/new"}, query="symlink=get"),
                s3.request("PUT", "/open/new", [("renameObject", "")], {"x-amz-rename-source": "link"})]
    check_equal([each.status for each in answers], [403] * 7, "links to what their creator may not read")
    eve.must("PUT", "open/own", {"X-Symlink-Target": "open/1"}, b"")
    eve.must("PUT", "open/large", {"X-Object-Manifest": "open_segments/large/"}, b"")
    company.member("full", EVERYTHING).must("PUT", "open/early", {"X-Symlink-Target": "later/pay"}, b"")


def boundaries_limit_acls(company):
    bob = company.member("bob")
    company.iam("CreatePolicy", PolicyName="limit", PolicyDocument=policy(BUT_PAYROLL))
    company.iam("PutUserPermissionsBoundary", UserName="bob", PermissionsBoundary=f"arn:aws:iam::{company.name}:policy/limit")
    for container in ("open", "payroll"):
        company.swift.must("POST", container, {"X-Container-Read": f"{company.name}:bob"})
    check_equal([bob.request("GET", name).status for name in ("open/1", "payroll/pay")], [200, 403], "reads by a container's ACL")
    company.swift.must("POST", headers={"X-Account-Access-Control": f'{{"admin": ["{company.name}:bob"]}}'})
    check_equal([bob.request("DELETE", name).status for name in ("open/1", "payroll/pay")], [204, 403], "deletions by an admin")


def namesakes_inherit_nothing(company):
    def grant():
        company.swift.must("POST", "open", {"X-Container-Read": f"{company.name}:alex"})
        company.swift.must("POST", headers={"X-Account-Access-Control": f'{{"read-only": ["{company.name}:Alex"]}}'})

    def reads(user):
        return [user.request("GET", name).status for name in ("open/1", "payroll/pay")]

    first = company.member("alex")
    grant()
    check_equal(reads(first), [200, 200], "reads of the user whom the ACLs name")
    company.admin("user", "rm", "alex", "--yes")
    second = company.member("alex")
    company.swift.must("POST", "open", {"X-Container-Write": f"{company.name}:other"})
    check_equal(reads(second), [403, 403], "reads of a later user of that name")
    grant()
    check_equal(reads(second), [200, 200], "reads after the ACLs were set again")


def expiries_need_deletion(company):
    disk = company.api.create("team")
    s3 = company.user("bob", EVERYTHING, deny("s3:DeleteObject", "open/kept*", "team/kept*")).s3
    bob = Account.of(company.server, s3.credentials)
    for container in ("open", "team"):
        bob.must("PUT", f"{container}/expiring", {"X-Delete-After": "1000"}, b"x")
        bob.must("PUT", f"{container}/lasting", body=b"x")
        statuses = [s3.request("PUT", f"/{container}/kept", [("renameObject", "")], {"x-amz-rename-source": name}).status
                    for name in ("expiring", "lasting")]
        check_equal(statuses, [403, 200], f"renames in {container} to a name that may not be deleted")
    moved = Dav(s3, disk.name).request("MOVE", "expiring", {"Destination": "/_dav/team/kept"})
    check_equal(moved.status, 403, "the same by WebDAV")


def federated_sessions_are_their_user(company):
    bob = company.user("bob", EVERYTHING, {"Effect": "Allow", "Action": "sts:GetFederationToken", "Resource": "*"}).s3
    company.admin("quota", "set", "--user", "bob", "--bytes", "1000B")
    company.set_policy("payroll", deny("s3:*", "payroll/*", Principal=company.principal("bob")))
    issued = company.query("sts", bob.credentials, Action="GetFederationToken", Version="2011-06-15", Name="app",
                           Policy=policy(EVERYTHING)).body
    session = S3(bob.host, bob.port, Credentials(xml_text(issued, "AccessKeyId"), xml_text(issued, "SecretAccessKey")))
    token = {"x-amz-security-token": xml_text(issued, "SessionToken")}
    check_equal(session.request("GET", "/payroll/pay", headers=token).status, 403, "a read that the user is denied")
    succeeds(session.request("PUT", "/open/first", headers=token, body=b"x" * 600))
    answers = [session.request("PUT", "/open/second", headers=token, body=b"x" * 600), bob.put("open", "second", b"x" * 600)]
    check_equal([each.error_code() for each in answers], ["QuotaExceeded"] * 2, "uploads beyond the user's quota")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (posts_keep_versions, links_need_their_target, boundaries_limit_acls, namesakes_inherit_nothing,
                     expiries_need_deletion, federated_sessions_are_their_user):
            say(case.__name__)
            case(Company(server, case.__name__.replace("_", "-")))


run_test(body)
