"""Sign-ins: a secret in the user field reaches no log, new credentials end a lockout, and an ID token must name this client."""

import hashlib
import json

from console_api import Console
from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import Tenant
from mock_openid import MockProvider
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Credentials, sign
from server import Server
from swift_api import send, sign_in
from tenancy import Admin, client


def secrets_in_the_user_field(tenant):
    server, secret = tenant.server, tenant.root.secret_key
    swapped = Credentials(secret, tenant.root.access_key)
    headers = {"host": f"127.0.0.1:{server.port}", "content-type": "application/x-www-form-urlencoded"}
    form = b"Action=GetUser&Version=2010-05-08"
    sign(swapped, "POST", "/", [], headers, hashlib.sha256(form).hexdigest(), service="iam")
    user = {"name": secret, "password": "x", "domain": {"name": "Default"}}
    keystone = {"auth": {"identity": {"methods": ["password"], "password": {"user": user}}, "scope": {"project": {"id": "acme"}}}}
    login = {"tenant": "acme", "user": secret, "password": "x"}
    answers = [sign_in(server, secret, "x"), sign_in(server, f"acme:{secret}", "x"),
               send(server, "POST", "/v3/auth/tokens", body=json.dumps(keystone)),
               client(server, swapped).request("GET", "/"), send(server, "POST", "/", headers, form),
               S3("127.0.0.1", server.admin_port, swapped).request("GET", "/admin/v1/tenants"),
               DiskApi.of(server, swapped).call("GET", "disks"), Dav(client(server, swapped), "disk").request("GET", ""),
               DiskApi.of(server).request("POST", "login", {**login, "device": "laptop"}, signed=False),
               Console(server.admin_port).sign_in(**login), Console(server.admin_port).sign_in(access_key=secret, secret_key="x")]
    check(all(each.status in (401, 403) for each in answers), f"the statuses: {[each.status for each in answers]}")
    sign_in(server, "acme:root", "wrong")
    log = wait_until(lambda: "user=acme:root" in (text := Admin(server).run("audit", "export")) and text, 30, "a known user is named", step=0.3)
    check_equal([line for line in log.splitlines() + server.log_lines() if secret.lower() in line.lower()], [], "lines with the secret")


def lockouts(tenant):
    server = tenant.server
    old = tenant.user("bob").s3.credentials
    tenant.set_password("bob", "Correct-horse-1")

    def console(password):
        return Console(server.admin_port).sign_in(tenant="acme", user="bob", password=password).ok

    for attempt in range(5):
        console(f"guess {attempt}")
        sign_in(server, "acme:bob", f"guess {attempt}")
    check_equal((console("Correct-horse-1"), sign_in(server, "acme:bob", old.secret_key).status), (False, 429), "after five guesses")
    tenant.iam("UpdateLoginProfile", UserName="bob", Password="Battery-staple-2")
    check(console("Battery-staple-2"), "a password reset leaves the user locked out")
    new = Admin(server).key("key", "create", "--tenant", "acme", "bob")
    check_equal(sign_in(server, "acme:bob", new.secret_key).status, 200, "Swift with a new access key")


def created_users(tenant, provider):
    def user_of(subject, email, **claims):
        return provider.user_of(tenant.server, subject, email, **claims)

    check_equal([user_of("2", "bob@notexample.com"), user_of("2", "bob@example.com", email_verified=False)], [None, None], "strangers")
    check_equal([user_of("2", "bob@example.com"), user_of("2", "robert@example.com")], ["bob@example.com"] * 2, "a changed address")
    check_equal(user_of("3", "bob@example.com"), None, "another person with the address")
    Admin(tenant.server).run("user", "disable", "bob@example.com")
    check_equal(user_of("2", "robert@example.com"), None, "a disabled user")
    Admin(tenant.server).run("user", "delete", "bob@example.com", "--yes")
    check_equal(user_of("3", "bob@example.com"), "bob@example.com-2", "the address once its user is deleted")


def audiences(tenant, provider):
    Admin(tenant.server).run("user", "create", "ann@example.com")

    def is_accepted(**claims):
        return provider.user_of(tenant.server, "1", "ann@example.com", **claims) is not None

    check_equal([is_accepted(aud="gabion"), is_accepted(aud=["other", "gabion"], azp="gabion"), is_accepted(aud="other", azp="gabion"),
                 is_accepted(aud="gabion", azp="other")], [True, True, False, False], "ID tokens")
    for subject, name, accepted in (("1", "ann", True), ("9", "other", False)):
        provider.user_info = {"sub": subject, "email": f"{name}@example.com", "email_verified": True}
        check_equal(provider.sign_in(tenant.server, sub="1")[1].ok, accepted, f"an address from the user information of subject {subject}")


def body(directory):
    provider = MockProvider(directory)
    provider.discovery["userinfo_endpoint"] = provider.discovery["issuer"] + "/userinfo"
    arguments = [*provider.arguments, "--log-level", "debug", "--openid-create-users", "@example.com"]
    with Server(directory / "server", drives=1, arguments=arguments) as server:
        tenant = Tenant(server, "acme")
        for case, *more in ((secrets_in_the_user_field,), (lockouts,), (audiences, provider), (created_users, provider)):
            say(case.__name__)
            case(tenant, *more)


if __name__ == "__main__":
    run_test(body)
