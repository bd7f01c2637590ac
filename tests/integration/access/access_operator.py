"""The operator in the access model. Administrators of the default tenant try, in random order, all that would make them one or let
them sign in as one. Only the operator's own console session operates, on the admin port, while root wants it."""

import base64
import hashlib
import json
import time
import urllib.parse

from console_api import Console
from operator_cli import admin, admin_json
from outcome import check, check_equal, wait_until
from s3 import S3, Credentials, sign
from server import ROOT
from tenancy import Admin
from totp import one_time_code

PASSWORD, STOLEN = "Correct horse 1", "Battery staple 2"
OPERATOR, ADMINISTRATOR = "olga", "mallory"
TAKEOVERS = [("UpdateLoginProfile", {"Password": STOLEN}), ("UpdateLoginProfile", {"Link": "true"}), ("DeleteLoginProfile", {}),
             ("UpdateLoginProfile", {"Link": "true", "Email": "thief@else.test"}), ("UpdateUser", {"NewUserName": "renamed"}),
             ("DeactivateMFADevice", {"SerialNumber": f"arn:aws:iam::default:mfa/{OPERATOR}"})]


def signed_in(port, **credentials):
    console = Console(port)
    console.must("POST", "session", credentials)
    return console


def with_key(server, key):
    def iam(action, **fields):
        body = urllib.parse.urlencode({"Action": action, "Version": "2010-05-08", **fields}).encode()
        headers = {"host": f"127.0.0.1:{server.admin_port}", "content-type": "application/x-www-form-urlencoded"}
        sign(key, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service="iam")
        return S3("127.0.0.1", server.admin_port, None).send("POST", "/", {**headers, "content-length": str(len(body))}, body)

    return iam


def operates(console):
    return console.send("GET", "admin/cluster").ok


def create_administrator(server, name):
    admin(server, "user", "create", name)
    admin(server, "policy", "attach", "AdministratorAccess", "--user", name)
    check(with_key(server, ROOT)("CreateLoginProfile", UserName=name, Password=PASSWORD).ok, "the password was not set")


def play(server, rng):
    """The server has its web application on the S3 port too."""
    for name in (OPERATOR, ADMINISTRATOR):
        create_administrator(server, name)
    other, earlier = (signed_in(server.admin_port, user=name, password=PASSWORD) for name in (ADMINISTRATOR, OPERATOR))
    link = other.iam("UpdateLoginProfile", UserName=OPERATOR, Link="true").body.decode().split("LinkToken>")[1][:-2]
    check(not operates(earlier) and earlier.send("GET", "health").status == 403, "a policy has made an operator")
    admin(server, "user", "set", OPERATOR, "--operator", "yes")
    check(earlier.session() is None, "a session from before goes on")
    check(not Console(server.admin_port).send("POST", "password-link", {"token": link}).ok, "a link from before works")

    inside, outside = (signed_in(port, user=OPERATOR, password=PASSWORD) for port in (server.admin_port, server.port))
    check_equal([operates(inside), operates(outside), outside.send("GET", "health").ok], [True, False, True], "the two ports")
    borrowed = Console(server.port)
    borrowed.cookie, borrowed.key = inside.cookie, inside.key
    check(not operates(borrowed), "a session of the admin port operates on the public one")
    inside.must("POST", "admin/tenants/default/limits", {"user": ADMINISTRATOR, "bytes": 10**12})
    wait_until(lambda: f"user/{OPERATOR}" in admin(server, "audit", "export", "--since", "1h").stdout, 60,
               "the audit log names the operator", step=0.2)
    check_equal(inside.send("POST", f"admin/tenants/default/users/{ADMINISTRATOR}/operator", {"enabled": True}).status, 403,
                "an appointment by an operator")
    check(outside.iam("ChangePassword", OldPassword=PASSWORD, NewPassword=PASSWORD + "!").ok, "her own password")

    made = admin_json(server, "mfa", "create", OPERATOR)
    seed, step = base64.b32decode(made["seed"]), int(time.time()) // 30
    admin(server, "mfa", "enable", made["serialNumber"], OPERATOR, one_time_code(seed, step - 1), one_time_code(seed, step))
    created = other.iam("CreateAccessKey", UserName=OPERATOR).body.decode()
    her_key = Credentials(*(created.split(f"{name}>")[1][:-2] for name in ("AccessKeyId", "SecretAccessKey")))
    tenant_root = Admin(server).key("key", "create", "--root")
    attackers = [other.iam, with_key(server, her_key), with_key(server, tenant_root),
                 signed_in(server.port, access_key=ROOT.access_key, secret_key=ROOT.secret_key).iam]
    attempts = [(attacker, *takeover) for attacker in attackers for takeover in TAKEOVERS]
    for attacker, action, fields in rng.sample(attempts, len(attempts)):
        answer = attacker(action, UserName=OPERATOR, **fields)
        check(answer.status == 403 and b"is an operator" in answer.body, f"{action} with {fields}: {answer}")
    for key in (her_key, tenant_root):
        Admin(server, key).run("user", "set", ADMINISTRATOR, "--operator", "yes", code=3)

    check(not Console(server.admin_port).sign_in(user=OPERATOR, password=PASSWORD + "!").ok, "a sign-in without her second factor")
    inside = signed_in(server.admin_port, user=OPERATOR, password=PASSWORD + "!", code=one_time_code(seed, step + 1))
    deny = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "s3:*", "Resource": "*"}]})
    check(other.iam("PutUserPolicy", UserName=OPERATOR, PolicyName="no", PolicyDocument=deny).ok, "her rights in the tenant")
    check(operates(inside), "she does not operate")
    admin(server, "user", "set", OPERATOR, "--operator", "no")
    check(not operates(inside) and inside.send("GET", "health").status == 403, "her session has outlived the appointment")
    admin(server, "user", "set", OPERATOR, "--operator", "yes")
    check(other.iam("UpdateUser", UserName=OPERATOR, Status="Inactive").ok, "an administrator cannot lock out a leaver")
    check_equal(other.iam("UpdateUser", UserName=OPERATOR, Status="Active").status, 403, "letting her in again")
    check(other.iam("DeleteLoginProfile", UserName=OPERATOR).ok, "deleting the password of a leaver")
    answer = other.iam(TAKEOVERS[-1][0], UserName=OPERATOR, **TAKEOVERS[-1][1])
    check(answer.status == 403 and b"is an operator" in answer.body, f"removing her second factor while she is disabled: {answer}")
    for action, fields in (("DeleteAccessKey", {"AccessKeyId": her_key.access_key}), ("DeleteUserPolicy", {"PolicyName": "no"}),
                           ("DetachUserPolicy", {"PolicyArn": "arn:aws:iam::aws:policy/AdministratorAccess"}), ("DeleteUser", {})):
        check(other.iam(action, UserName=OPERATOR, **fields).ok, f"{action}, which deleting a leaver needs")
    check(b"SerialNumber" not in other.iam("ListVirtualMFADevices").body, "her second factor has outlived her")
