"""Second factors, identity providers and temporary credentials with `gabion admin`; nobody but an operator names a tenant."""

import base64
import hashlib
import json
import time

from outcome import check, check_equal, run_test, say
from s3 import S3, Credentials, sign
from server import ROOT, Server
from tenancy import Admin
from totp import one_time_code

TRUST = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::acme:user/Bob"}, "Action": "sts:AssumeRole",
     "Condition": {"Bool": {"aws:MultiFactorAuthPresent": "true"}}}]})


def ask(who, *arguments):
    return json.loads(who.run("--json", *arguments))


def session(who, *arguments):
    got = ask(who, "session", *arguments)
    return Admin(who.server, Credentials(got["accessKeyId"], got["secretAccessKey"]), got["sessionToken"])


def second_factors(admin, root, bob):
    made = ask(admin, "mfa", "create", "--tenant", "acme", "phone")
    serial, seed = made["serialNumber"], base64.b32decode(made["seed"])
    step = int(time.time()) // 30
    codes = [one_time_code(seed, step + n) for n in (-1, 0, 1)]
    root.run("mfa", "enable", serial, "Bob", codes[0], codes[1])
    check_equal(root.run("mfa", "ls").split("\t")[:2], [serial, "Bob"], "the devices of the tenant")
    role = ask(admin, "role", "create", "--tenant", "acme", "Backup", TRUST)["arn"]
    bob.run("session", "assume-role", role, "night", code=3)
    assumed = session(bob, "assume-role", role, "night", "--mfa", serial, "--code", codes[2])
    check_equal(ask(assumed, "session", "whoami")["arn"], "arn:aws:sts::acme:assumed-role/Backup/night", "a session of a role")
    root.run("mfa", "delete", serial, "--yes", code=6)
    bob.run("mfa", "disable", serial, "Bob", code=3)
    admin.run("mfa", "disable", "--tenant", "acme", serial, "Bob")
    root.run("mfa", "delete", serial, code=1)  # nobody says yes
    root.run("mfa", "delete", serial, "--yes")
    check_equal(ask(root, "mfa", "ls")["items"], [], "devices that are left")
    say("second factors")


def providers(admin, root):
    arn = ask(admin, "oidc", "create", "--tenant", "acme", "https://id.acme.example", "web")["openIDConnectProviderArn"]
    check_equal((root.run("oidc", "ls"), admin.run("oidc", "ls")), (arn + "\n", ""), "whose provider it is")
    root.run("oidc", "add-client", arn, "a&b c")
    root.run("oidc", "remove-client", arn, "web")
    check_equal(ask(root, "oidc", "show", arn)["clientIDList"], ["a&b c"], "its clients")
    check_equal(ask(root, "oidc", "show", arn)["url"], "https://id.acme.example", "its URL")
    root.run("oidc", "delete", arn, "--yes")
    root.run("oidc", "show", arn, code=4)
    say("identity providers")


def other_tenants(admin, root, bob):
    for who in (root, bob, session(admin, "token")):
        for tenant in ("default", "acme", "nobody"):
            who.run("mfa", "ls", "--tenant", tenant, code=3)
    admin.run("mfa", "ls", "--tenant", "nobody", code=4)
    say("other tenants")


def replays(server, admin):
    def repeat(service, form, *ports):
        headers = {"host": f"127.0.0.1:{ports[0]}", "content-type": "application/x-www-form-urlencoded",
                   "content-length": str(len(form))}
        sign(ROOT, "POST", "/", [], headers, hashlib.sha256(form).hexdigest(), service=service)
        return [S3("127.0.0.1", port, ROOT).send("POST", "/", headers, form).status for port in ports]

    ports = server.admin_port, server.admin_port, server.port
    check_equal(repeat("iam", b"Action=ListUsers", *ports), [200, 200, 200], "what changes nothing")
    check_equal(repeat("sts", b"Action=GetSessionToken", server.port, server.port), [200, 200], "the port of S3 alone")
    check(len({ask(admin, "session", "token")["accessKeyId"] for _ in range(3)}) == 3, "the same command within a second")
    check_equal(repeat("sts", b"Action=GetSessionToken", *ports), [200, 409, 409], "a session")
    check_equal(repeat("iam", b"Action=CreateAccessKey&Tenant=acme&UserName=Bob", *ports), [200, 409, 409], "a key")
    say("replays")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        admin = Admin(server)
        root = Admin(server, admin.key("tenant", "create", "acme"))
        admin.run("user", "create", "--tenant", "acme", "Bob")
        bob = Admin(server, admin.key("key", "create", "--tenant", "acme", "bob"))
        check("arn:aws:iam::acme:user/Bob" in session(bob, "token", "--seconds", "900").run("session", "whoami"), "Bob's session")
        second_factors(admin, root, bob)
        providers(admin, root)
        other_tenants(admin, root, bob)
        replays(server, admin)


if __name__ == "__main__":
    run_test(body)
