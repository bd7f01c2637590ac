"""`gabion admin policy test` answers as real requests do, and a condition cannot fail to guard because of its spelling."""

from urllib.parse import quote

from company import EVERYTHING, deny, policy
from disk_tenant import allow, succeeds
from outcome import check, check_equal, run_test, say
from people import home
from people_names import Firm
from server import Server


def ask(firm, action, resource, *flags):
    arn = resource if resource.startswith("arn:") else f"arn:aws:s3:::{resource}"
    return firm.json("policy", "test", "--user", "ann", "--action", action, "--resource", arn, *flags, code=None)


def agrees_with_requests(firm):
    ann = firm.user("ann", allow("s3:GetObject", "payroll/*", "neighbor:*", "later/*"),
                    allow("s3:ListBucket", "payroll", Condition={"StringLike": {"s3:prefix": "ann/*"}}))
    neighbor = Firm(firm.server, "neighbor")
    for owner in (neighbor.s3, firm.s3):
        succeeds(owner.request("PUT", "/acls"))
        succeeds(owner.request("PUT", "/acls/public", headers={"x-amz-acl": "public-read"}, body=b"x"))
        succeeds(owner.request("PUT", "/acls/private", body=b"x"))
    succeeds(firm.s3.request("PUT", "/payroll/tagged", headers={"x-amz-tagging": "class=secret"}, body=b"x"))
    firm.set_policy("open", allow("s3:GetObject", "open/1", Principal=firm.principal("ann")))
    secret = {"StringEquals": {"s3:ExistingObjectTag/class": "secret"}}
    firm.set_policy("payroll", deny("s3:GetObject", "payroll/*", Principal="*", Condition=secret))
    firm.swift.must("POST", "open", {"X-Container-Write": f"{firm.name}:ann"})
    team = firm.api.create("team")
    team.fill({"shared/a": b"x"})
    team.share("reader", user="ann", path="shared")
    home(ann).put("a", b"x")
    (share,) = [each["name"] for each in ann.disks() if each.get("shared")]
    rights = {"open/1": "rw", "open/2": "w", "payroll/pay": "r", "payroll/tagged": "", "acls/public": "r", "acls/private": "",
              "neighbor:acls/public": "r", "neighbor:acls/private": "", "neighbor:none/a": "", "home-ann/a": "rw",
              f"{share}/a": "r", "team/shared/a": ""}
    for path, right in rights.items():
        for letter, method in (("r", "GET"), ("w", "PUT")):
            answers = [ask(firm, f"s3:{method}object", path)["allowed"], ann.s3.request(method, quote(f"/{path}")).ok]
            check_equal(answers, [letter in right] * 2, f"the tester and the request for {method} {path}")
    for prefix in ("ann/", "bob/"):
        answers = [ask(firm, "s3:ListBucket", f"payroll/{prefix}")["allowed"], ann.s3.request("GET", "/payroll", [("prefix", prefix)]).ok]
        check_equal(answers, [prefix == "ann/"] * 2, f"a listing of {prefix}")
    check_equal(*(ask(firm, "s3:GetObject", f"neighbor:{each}/private") for each in ("acls", "none")), "another tenant's buckets")
    check(ask(firm, "s3:GetObject", "later/a")["allowed"], "a bucket that does not exist yet")
    check(not any(ask(firm, action, "new")["allowed"] for action in ("s3:CreateBucket", "s3:ListAllMyBuckets")), "the tenant's actions")


def conditions_and_roles(firm):
    firm.user("ann", allow("s3:*", "*", Condition={"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}}),
              {"Effect": "Allow", "Action": "sts:AssumeRole", "Resource": "*"},
              {"Effect": "Allow", "Action": "iam:GetRole", "Resource": "*", "Condition": {"StringEquals": {"aws:ResourceTag/for": "ann"}}})
    answers = [ask(firm, "s3:GetObject", "open/1", *flags) for flags in ((), ("--condition", "aws:SourceIp=192.0.2.7"))]
    check_equal([(each["allowed"], each.get("missingConditions")) for each in answers], [(False, ["aws:sourceip"]), (True, None)],
                "without and with an address")
    for action in ("s3:GetObjct", "s3:Put*", "GetObject"):
        found = firm.json("policy", "test", "--user", "ann", "--action", action, "--resource", "arn:aws:s3:::none/a", code=None)
        check("no request has" in found["reason"], f"{action}: {found}")
    firm.refuses("KEY=VALUE", "policy", "test", "--user", "ann", "--action", "s3:GetObject", "--resource", "*", "--condition", "x")
    for name in ("ann", "bob"):
        role = firm.json("role", "create", name, policy({"Effect": "Allow", "Action": "sts:*", "Principal": firm.principal(name)}))
        firm.iam("TagRole", RoleName=name, **{"Tags.member.1.Key": "for", "Tags.member.1.Value": name})
        answers = [ask(firm, action, role["arn"])["allowed"] for action in ("sts:AssumeRole", "iam:GetRole")]
        check_equal(answers, [name == "ann"] * 2, f"the role for {name}")


def spellings(firm):
    ann = firm.user("ann", EVERYTHING)
    for key in ("aws:SorceIp", "asw:SourceIp", "s3:SourceIp", "s3:x-amz-server-side-encription", "s3:ExistingObjectTags/a"):
        for statement in (deny("s3:GetObject", "open/*", Condition={"StringEquals": {key: "x"}}),
                          allow("s3:GetObject", "open/*", Condition={"StringNotEquals": {key: "x"}})):
            firm.refuses(key.lower(), "policy", "put-inline", "typo", policy(statement), "--user", "ann")
            refused = firm.s3.request("PUT", "/open", [("policy", "")], body=policy({**statement, "Principal": "*"}).encode())
            check_equal(refused.error_code(), "MalformedPolicy", f"a bucket policy with {key}")
        firm.set_policy("open", deny("s3:GetObject", "open/*", Principal="*", Condition={"StringNotEquals": {key: "x"}}))
        check(not ann.s3.request("GET", "/open/1").ok, f"a Deny that holds without {key}")
    absent = dict.fromkeys(("aws:SourceVpce", "jwt:groups", "ldap:username", "s3:x-amz-meta-color", "ec2:ResourceTag/a",
                            "aws:IsMcpServiceAction", "s3:AccessGrantScope", "eks:username"), "x")
    firm.set_policy("open", deny("s3:PutObject", "open/*", Principal="*", Condition={"StringEquals": absent}),
                    deny("s3:PutObject", "open/*", Principal="*", Condition={"StringLike": {"s3:x-amz-copy-source": "/payroll/*"}}))
    copies = [ann.s3.request("PUT", "/open/copy", headers={"x-amz-copy-source": source}).status
              for source in ("/payroll/pay", "payroll/pay", "/open/1")]
    check_equal(copies, [403, 403, 200], "copies under a condition with a leading slash")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (agrees_with_requests, conditions_and_roles, spellings):
            say(case.__name__)
            case(Firm(server, case.__name__.replace("_", "-")))


if __name__ == "__main__":
    run_test(body)
