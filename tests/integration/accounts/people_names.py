"""People are shown and found by their display names. A grant follows its person through a rename, and never reaches a namesake."""

import json

from company import EVERYTHING, Company, deny, policy
from disaster import Repository
from disk_api import failure
from disk_tenant import allow, succeeds
from outcome import check, check_equal, run_test, say
from people import Office, home
from s3 import S3, Credentials, xml_text
from server import Server
from tenancy import Admin


class Firm(Company, Office):
    def replace(self, name, *statements):
        self.admin("user", "delete", name, "--yes")
        return self.user(name, *statements)

    def statements(self, bucket):
        return json.loads(succeeds(self.s3.request("GET", f"/{bucket}", [("policy", "")])).body)["Statement"]


def reads(user, tenant=""):
    return [user.s3.request("GET", f"/{tenant}{path}").ok for path in ("open/1", "payroll/pay")]


def bucket_policies(firm):
    first = firm.user("gus", allow("s3:GetObject", "payroll/*"), {"Effect": "Allow", "Action": "sts:*", "Resource": "*"})
    grant = allow("s3:GetObject", "open/*", Principal=firm.principal("gus"))
    firm.set_policy("open", grant)
    firm.set_policy("payroll", deny("s3:GetObject", "payroll/*", Principal=firm.principal("gus")))
    firm.iam("UpdateUser", UserName="gus", NewUserName="august", NewPath="/a#1/")
    second = firm.user("gus")
    check_equal([reads(first), reads(second)], [[True, False], [False, False]], "the renamed user and the namesake")
    check_equal(firm.statements("open")[0]["Principal"], firm.principal("a#1/august"), "the principal after the rename")
    issued = firm.query("sts", first.s3.credentials, Action="GetFederationToken", Version="2011-06-15", Name="app",
                        Policy=policy(EVERYTHING)).body
    session = S3(first.s3.host, first.s3.port, Credentials(xml_text(issued, "AccessKeyId"), xml_text(issued, "SecretAccessKey")))
    denied = session.request("GET", "/payroll/pay", headers={"x-amz-security-token": xml_text(issued, "SessionToken")})
    check(b"explicitly" in denied.body, f"a session of the renamed user: {denied}")

    firm.set_policy("open", grant)
    firm.set_policy("payroll", deny("s3:GetObject", "payroll/*", NotPrincipal=firm.principal("gus")))
    check_equal([reads(first)[0], reads(second)[0], firm.statements("open")], [False, True, [grant]], "a new grant to the name")
    third = firm.replace("gus", allow("s3:GetObject", "payroll/*"))
    check_equal(firm.statements("open")[0]["Principal"], firm.principal("gus#2"), "a deleted principal")
    firm.set_policy("open", *firm.statements("open"))
    check_equal(reads(third), [False, False], "a namesake after the policy was saved again")
    for name in ("gus#4", "gus#0", "gus#", "gus#99999999999"):
        text = policy({**grant, "Principal": firm.principal(name)}).encode()
        check_equal(firm.s3.request("PUT", "/open", [("policy", "")], body=text).error_code(), "MalformedPolicy", name)


def other_tenants(firm):
    partner = Firm(firm.server, "partner")
    grant = allow("s3:GetObject", "open/*", Principal=partner.principal("gus"))
    for _ in range(2):
        firm.set_policy("open", grant)
        check(reads(partner.user("gus", EVERYTHING), f"{firm.name}%3A")[0], "a grant that was made before its user")
        check(not reads(partner.replace("gus", EVERYTHING), f"{firm.name}%3A")[0], "a namesake in another tenant reads")
        partner.admin("user", "delete", "gus", "--yes")
        check_equal(firm.statements("open"), [grant], "what a tenant learns of another's users")


def trust_policies(firm):
    def assume(user, code):
        Admin(firm.server, user.s3.credentials).run("session", "assume-role", role["arn"], "audit", code=code)

    first = firm.user("gus")
    trust = policy({"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": firm.principal("gus")})
    role = firm.json("role", "create", "auditor", trust)
    assume(first, 0)
    second = firm.replace("gus")
    firm.iam("UpdateAssumeRolePolicy", RoleName="auditor", PolicyDocument=firm.json("role", "show", "auditor")["trust"])
    assume(second, 3)
    firm.iam("UpdateAssumeRolePolicy", RoleName="auditor", PolicyDocument=trust)
    assume(second, 0)


def conditions(firm):
    for key, name in (("aws:username", "gus"), ("aws:PrincipalArn", "hal")):
        def naming(operator, user, key=key):
            return {"Principal": "*", "Condition": {operator: {key: user if key == "aws:username" else firm.principal(user)["AWS"]}}}

        own, grant = allow("s3:GetObject", "payroll/*"), allow("s3:GetObject", "open/*", **naming("StringEquals", name))
        first = firm.user(name, own)
        firm.set_policy("open", grant)
        firm.set_policy("payroll", deny("s3:GetObject", "payroll/*", **naming("StringNotEqualsIgnoreCase", name)))
        firm.admin("user", "rename", name, f"old-{name}")
        second = firm.user(name, own)
        firm.set_policy("open", *firm.statements("open"))
        check_equal([reads(first), reads(second)], [[True, True], [False, False]], f"{key}: the renamed user and the namesake")
        firm.set_policy("open", grant)
        firm.set_policy("payroll", deny("s3:GetObject", "payroll/*", **naming("StringEquals", name)))
        check_equal([reads(first), reads(second), firm.statements("open")], [[False, True], [True, False], [grant]], f"{key} again")
        third = firm.replace(name, own)
        firm.set_policy("open", *firm.statements("open"))
        check_equal(reads(third), [False, False], f"{key}: the namesake of a deleted user")
        firm.set_policy("open", allow("s3:GetObject", "open/*", **naming("StringLike", f"*{name}")))
        check(reads(third)[0], f"{key}: a pattern")


def roles(firm):
    ann, arn = firm.user("ann"), f"arn:aws:iam::{firm.name}:role/audit"
    trust = policy({"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": firm.principal("ann")})

    def role_reads():
        issued = firm.query("sts", ann.s3.credentials, Action="AssumeRole", Version="2011-06-15", RoleArn=arn, RoleSessionName="job").body
        session = S3(ann.s3.host, ann.s3.port, Credentials(xml_text(issued, "AccessKeyId"), xml_text(issued, "SecretAccessKey")))
        return session.request("GET", "/open/1", headers={"x-amz-security-token": xml_text(issued, "SessionToken")}).ok

    firm.admin("role", "create", "audit", trust)
    for naming in ({"Principal": {"AWS": arn}}, {"Principal": {"AWS": f"arn:aws:sts::{firm.name}:assumed-role/audit/job"}},
                   {"Principal": "*", "Condition": {"ArnEquals": {"aws:PrincipalArn": [arn]}}}):
        grant = allow("s3:GetObject", "open/*", **naming)
        firm.set_policy("open", grant)
        check_equal((role_reads(), firm.statements("open")), (True, [grant]), "a grant to a role")
        firm.admin("role", "delete", "audit", "--yes")
        firm.admin("role", "create", "audit", trust)
        firm.set_policy("open", *firm.statements("open"))
        check(not role_reads(), f"a new role inherits {naming}")


def swift_acls(firm):
    for path, header, write in (("open", "X-Container-Read", ",".join),
                                ("", "X-Account-Access-Control", lambda entries: json.dumps({"read-only": entries}))):
        firm.swift.must("POST", path, {header: write([f"{firm.name}:Gus"])})
        check(reads(firm.user("gus"))[0], f"{header} that was set before its user")
        namesake = firm.replace("gus")
        check(not reads(namesake)[0], f"a namesake inherits {header}")
        firm.swift.must("POST", path, {header: write([f"{firm.name}:Gus", f"{firm.name}:ann"])})
        check(not reads(namesake)[0], f"a namesake inherits {header} when it is extended")
        firm.admin("user", "delete", "gus", "--yes")


def display_names(firm):
    disk = home(firm.user("ann"))

    def found(text):
        return [each.get("display_name", each["name"]) for each in disk.must("GET", "people", q=text)["people"]]

    firm.admin("user", "create", "e1001", "--display-name", " 张伟 ")
    firm.admin("user", "invite", "e1002", "--display-name", "Éva O'Brien")
    firm.admin("group", "create", "g7", "--display-name", "Sales Team")
    check_equal([found(text) for text in ("伟", "o'brien eva", "SALES", "e100")],
                [["张伟"], ["Éva O'Brien"], ["Sales Team"], ["张伟", "Éva O'Brien"]], "who is found")
    check("张伟" in firm.admin("user", "ls") and "Sales Team" in firm.admin("group", "ls"), "the lists lack the names")
    for bad in ("a\nb", "a\u202eb", "张" * 86):
        firm.refuses("display name must", "user", "set", "e1001", "--display-name", bad)
    firm.admin("group", "set", "g7", "--display-name", "")
    disk.share("reader", user="e1001")
    firm.admin("user", "disable", "e1001")
    check_equal([found("g7"), found("e1001")], [["g7"], []], "a group without a display name, and a leaver")
    check_equal(failure(disk.call("PUT", "members", {"user": "e1001", "role": "editor"})), (409, "MemberDeparted"), "a leaver")
    disk.must("DELETE", "members", user="e1001")


def recovery(firm):
    firm.user("gus")
    firm.set_policy("open", allow("s3:GetObject", "open/*", Principal=firm.principal("gus")))
    firm.admin("user", "delete", "gus", "--yes")
    repository = Repository(firm.server.directory)
    repository.add(firm.server)
    with Server(firm.server.directory / "recovered", drives=1) as firm.server:
        repository.restore(firm.server, "--yes", "--wait")
        check_equal(firm.user("gus").s3.request("GET", "/open/1").status, 403, "a namesake in the recovered cluster")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (bucket_policies, other_tenants, trust_policies, conditions, roles, swift_acls, display_names, recovery):
            say(case.__name__)
            case(Firm(server, case.__name__.replace("_", "-")))


if __name__ == "__main__":
    run_test(body)
