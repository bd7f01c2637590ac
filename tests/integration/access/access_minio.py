"""The part of access_model.py for MinIO's admin API. A user with random rights runs each command. It works exactly if the IAM API
would allow everything that it amounts to, a refusal changes nothing, and a key that the user makes reads no more than the user.
"""

import json
from collections import namedtuple

from access_rights import ARN, CONTEXT, GET, USER, applies
from access_steps_owner import CONDITIONS
from minio_admin import ATTACH, DETACH, MinioAdmin, policy_of
from operator_cli import admin
from outcome import check_equal
from s3 import S3, Credentials
from server import ROOT
from tenancy import Admin, client

SECRET = "a long secret"
EVERYTHING = {"Effect": "Allow", "Action": ["*"], "Resource": ["*"]}
ALL_OF_S3 = policy_of({"Effect": "Allow", "Action": ["s3:*"], "Resource": [f"{ARN}*"]})
VIC, TEAM, PAPER, KEY = {"accessKey": "vic"}, {"group": "team"}, {"name": "paper"}, {"accessKey": "vics-key"}
RESOURCES = {"*": "*", "vic": "user/vic", "self": f"user/{USER}", "team": "group/team", "paper": "policy/paper"}

# `needs` has ACTION@RESOURCE, from the table in docs/reference/minio.md. Each command builds on those before it.
Command = namedtuple("Command", "method path body query needs")
COMMANDS = [Command(*each) for each in (
    ("PUT", "add-user", {"secretKey": SECRET}, VIC, "CreateUser@vic CreateAccessKey@vic"),
    ("PUT", "set-user-status", b"", {**VIC, "status": "disabled"}, "DisableUser@vic"),
    ("PUT", "add-user", {"secretKey": SECRET}, VIC, "CreateAccessKey@vic DeleteAccessKey@vic EnableUser@vic"),
    ("PUT", "add-canned-policy", policy_of(), PAPER, "CreatePolicy@paper"),
    ("PUT", "add-canned-policy", ALL_OF_S3, PAPER, "CreatePolicyVersion@paper"),
    ("PUT", "update-group-members", {**TEAM, "members": ["vic"]}, {}, "CreateGroup@team AddUserToGroup@team"),
    ("PUT", "set-group-status", b"", {**TEAM, "status": "disabled"}, "DisableGroup@team"),
    ("POST", ATTACH, {**TEAM, "policies": ["paper", "readonly"]}, {}, "AttachGroupPolicy@team"),
    ("POST", DETACH, {**TEAM, "policies": ["readonly"]}, {}, "DetachGroupPolicy@team"),
    ("POST", ATTACH, {"user": "vic", "policies": ["readonly"]}, {}, "AttachUserPolicy@vic"),
    ("PUT", "set-user-or-group-policy", b"", {"userOrGroup": "vic", "policyName": "paper"},
     "AttachUserPolicy@vic DetachUserPolicy@vic"),
    ("PUT", "add-service-account", {"targetUser": "vic", **KEY}, {}, "CreateAccessKey@vic"),
    ("POST", "update-service-account", {"newStatus": "off"}, KEY, "UpdateAccessKey@vic"),
    ("POST", "update-service-account", {"newSecretKey": SECRET}, KEY, "UpdateAccessKey@vic CreateAccessKey@vic"),
    ("GET", "list-users", b"", {}, "ListUsers@*"),
    ("GET", "user-info", b"", VIC, "GetUser@vic ListAttachedUserPolicies@vic ListGroupsForUser@vic"),
    ("GET", "groups", b"", {}, "ListGroups@*"),
    ("GET", "group", b"", TEAM, "GetGroup@team ListAttachedGroupPolicies@team"),
    ("GET", "list-canned-policies", b"", {}, "ListPolicies@*"),
    ("GET", "info-canned-policy", b"", PAPER, "GetPolicy@paper GetPolicyVersion@paper"),
    ("GET", "idp/builtin/policy-entities", b"", {}, "GetAccountAuthorizationDetails@*"),
    ("GET", "info-service-account", b"", KEY, "ListAccessKeys@vic"),
    ("GET", "list-service-accounts", b"", {"user": "vic"}, "ListAccessKeys@vic"),
    ("GET", "list-access-keys-bulk", b"", {"all": "true"}, "ListUsers@* ListAccessKeys@vic ListAccessKeys@self"),
    ("DELETE", "delete-service-account", b"", KEY, "DeleteAccessKey@vic"),
    ("DELETE", "remove-user", b"", VIC, "DeleteUser@vic DeleteAccessKey@vic DetachUserPolicy@vic RemoveUserFromGroup@team"),
    ("PUT", "update-group-members", {**TEAM, "isRemove": True}, {}, "DeleteGroup@team DetachGroupPolicy@team"),
    ("DELETE", "remove-canned-policy", b"", PAPER, "DeletePolicy@paper"),
)]


def needs_of(command):
    pairs = [need.split("@") for need in command.needs.split()]
    return [(f"iam:{action}", "arn:aws:iam::default:" * (name != "*") + RESOURCES[name]) for action, name in pairs]


def statement(effect, action, resource):
    return {"Effect": effect, "Action": [action], "Resource": [resource]}


def allows(statements, needs):
    return all({each["Effect"] for each in statements if applies(each, *need, CONTEXT)} == {"Allow"} for need in needs)


def rights_to_try(rng, needs):
    """Rights that may lack each need in turn, and then exactly what is needed."""
    for need in needs:
        others = [statement("Allow", *other) for other in needs if other != need]
        yield rng.choice([
            [EVERYTHING, statement("Deny", *need)],
            [EVERYTHING, {**statement("Deny", *need), "Condition": rng.choice(CONDITIONS)}],
            [*others, statement("Allow", need[0], "arn:aws:iam::default:*/another")],
        ])
    yield [statement("Allow", *need) for need in needs]


class Office:
    """The default tenant, which alone may choose access keys."""

    def __init__(self, server):
        self.server, self.root = server, MinioAdmin(server, ROOT)
        self.root.add_user(Credentials(USER, SECRET), "readonly")
        self.root.set_policies(USER)
        self.user = MinioAdmin(server, Credentials(USER, SECRET))
        admin(server, "policy", "create", "bound", json.dumps(policy_of(EVERYTHING)), "--tenant", "default")
        narrowing = ("--policy", json.dumps(policy_of(EVERYTHING)))
        self.narrowed = MinioAdmin(server, Admin(server).key("key", "create", USER, "--tenant", "default", *narrowing))
        self.operator, self.changes = S3("127.0.0.1", server.admin_port, ROOT), 0

    def grant(self, statements):
        self.changes += 1  # the admin API takes no request twice
        body = json.dumps({"user": USER, "document": json.dumps({"Id": str(self.changes), **policy_of(*statements)})}).encode()
        answer = self.operator.request("POST", "/admin/v1/tenants/default/policies/own/put-inline", body=body)
        check_equal(answer.status, 200, f"the new rights: {answer}")

    def accounts(self):
        lists = [json.loads(self.operator.request("GET", f"/admin/v1/tenants/default/{kind}").body)["items"]
                 for kind in ("users", "groups", "policies", "keys")]
        return [{name: value for name, value in item.items() if "Used" not in name} for items in lists for item in items]

    def attempt(self, caller, command, is_allowed, rights):
        before = self.accounts()
        answer = caller.call(command.method, command.path, command.body, **command.query)
        check_equal(200 if answer.ok else answer.status, 200 if is_allowed else 403, f"{command} with {rights}: {answer}")
        if not is_allowed:
            check_equal(self.accounts(), before, f"the accounts after the refused {command}")


def commands_follow_iam(office, rng):
    for command in COMMANDS:
        needs = needs_of(command)
        if command.method != "GET":
            office.grant([EVERYTHING])
            office.attempt(office.narrowed, command, False, "a key that has a policy")
        for rights in rights_to_try(rng, needs):
            office.grant(rights)
            office.attempt(office.user, command, allows(rights, needs), rights)
            if allows(rights, needs):
                break


def keys_follow_their_owner(office, rng):
    server, keys = office.server, ("a", "b", "c")
    server.s3().create_bucket("papers")
    for key in keys:
        server.s3().put("papers", key, b"x")
    office.grant([EVERYTHING])
    office.attempt(office.user, Command("GET", "info", b"", {}, ""), False, "everything")
    office.attempt(office.user, Command("PUT", "set-bucket-quota", {"quota": 1}, {"bucket": "papers"}, ""), False, "everything")
    made = [office.user.must("PUT", "add-service-account", more)["credentials"]
            for more in ({}, {"policy": ALL_OF_S3}, {"expiration": "2100-01-01T00:00:00Z"})]
    for _ in range(8):
        rights = [statement(effect, GET, f"{ARN}papers/{rng.choice([*keys, '*'])}") for effect in ("Allow", "Allow", "Deny")]
        office.grant(rights)
        for each in made:
            s3 = client(server, Credentials(each["accessKey"], each["secretKey"]))
            check_equal([s3.get("papers", key).ok for key in keys],
                        [allows(rights, [(GET, f"{ARN}papers/{key}")]) for key in keys],
                        f"what a service account reads with {rights}")


def boundaries_hold(office):
    bound = Credentials("bound", SECRET)
    user = json.dumps({"name": "bound", "boundary": "arn:aws:iam::default:policy/bound"}).encode()
    check_equal(office.operator.request("POST", "/admin/v1/tenants/default/users", body=user).status, 200, "the new user")
    office.root.add_user(bound, "consoleAdmin")
    for command in (COMMANDS[0], COMMANDS[0]._replace(query={"accessKey": USER}),
                    Command("PUT", "add-service-account", {"targetUser": USER}, {}, ""),
                    Command("PUT", "add-canned-policy", ALL_OF_S3, {"name": "bound"}, "")):
        office.attempt(MinioAdmin(office.server, bound), command, False, "a permissions boundary")


def play(server, rng):
    office = Office(server)
    commands_follow_iam(office, rng)
    keys_follow_their_owner(office, rng)
    boundaries_hold(office)
