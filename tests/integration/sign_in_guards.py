"""Sign-ins: a secret in the user field reaches no log, new credentials end a lockout, and an ID token must name this client."""

import base64
import hashlib
import http.server
import json
import subprocess
import threading
import urllib.parse

from console_api import Console
from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import Tenant
from outcome import check, check_equal, need, run_test, say, wait_until
from s3 import S3, Credentials, sign
from server import Server
from swift_api import send, sign_in
from tenancy import Admin, client


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


class Provider(http.server.BaseHTTPRequestHandler):
    """An OpenID Connect provider whose next ID token has `claims`."""

    key, issuer, claims = None, "", {}

    def do_GET(self):
        if self.path == "/keys":
            modulus = bytes.fromhex(openssl("rsa", "-in", self.key, "-noout", "-modulus").decode().partition("=")[2])
            self.answer({"keys": [{"kty": "RSA", "kid": "a", "n": base64url(modulus), "e": "AQAB"}]})
        else:
            paths = {"authorization_endpoint": "/auth", "token_endpoint": "/token", "jwks_uri": "/keys", "issuer": ""}
            self.answer({name: self.issuer + path for name, path in paths.items()})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        claims = {"iss": self.issuer, "sub": "1", "exp": 4_000_000_000, "email": "ann@example.com", "email_verified": True, **self.claims}
        text = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "a"}, claims))
        self.answer({"id_token": f"{text}.{base64url(openssl('dgst', '-sha256', '-sign', self.key, data=text.encode()))}"})

    def answer(self, document):
        text = json.dumps(document).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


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


def vouched_user(server, **claims):
    """The name of the user whom an ID token with these claims signs in, or None."""
    console, flow = Console(server.admin_port), {"openid_secret": "5" * 64}
    query = urllib.parse.urlsplit(console.must("POST", "openid", flow)["url"]).query
    Provider.claims = {"nonce": urllib.parse.parse_qs(query)["nonce"][0], "aud": "gabion", **claims}
    return console.session()["user"] if console.sign_in(openid_code="code", **flow).ok else None


def created_users(tenant):
    def user_of(subject, email, **claims):
        return vouched_user(tenant.server, sub=subject, email=email, **claims)

    check_equal([user_of("2", "bob@notexample.com"), user_of("2", "bob@example.com", email_verified=False)], [None, None], "strangers")
    check_equal([user_of("2", "bob@example.com"), user_of("2", "robert@example.com")], ["bob@example.com"] * 2, "a changed address")
    check_equal(user_of("3", "bob@example.com"), None, "another person with the address")
    Admin(tenant.server).run("user", "disable", "bob@example.com")
    check_equal(user_of("2", "robert@example.com"), None, "a disabled user")
    Admin(tenant.server).run("user", "delete", "bob@example.com", "--yes")
    check_equal(user_of("3", "bob@example.com"), "bob@example.com", "the address once its user is deleted")


def audiences(tenant):
    Admin(tenant.server).run("user", "create", "ann@example.com")

    def is_accepted(**claims):
        return vouched_user(tenant.server, **claims) is not None

    check_equal([is_accepted(aud="gabion"), is_accepted(aud=["other", "gabion"], azp="gabion"), is_accepted(aud="other", azp="gabion"),
                 is_accepted(aud="gabion", azp="other")], [True, True, False, False], "ID tokens")


def body(directory):
    Provider.key = directory / "provider.pem"
    openssl("genrsa", "-out", Provider.key, "2048")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Provider) as provider:
        threading.Thread(target=provider.serve_forever, daemon=True).start()
        Provider.issuer = f"http://127.0.0.1:{provider.server_port}"
        arguments = ["--openid-issuer", Provider.issuer, "--openid-client-id", "gabion", "--log-level", "debug",
                     "--openid-create-users", "@example.com"]
        with Server(directory / "server", drives=1, arguments=arguments) as server:
            tenant = Tenant(server, "acme")
            for case in (secrets_in_the_user_field, lockouts, audiences, created_users):
                say(case.__name__)
                case(tenant)
        provider.shutdown()


if __name__ == "__main__":
    need("openssl")
    run_test(body)
