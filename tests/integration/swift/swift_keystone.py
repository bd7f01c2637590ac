"""Tokens of an external Keystone, against a mock over TLS: projects, roles, an outage and an untrusted certificate."""

import http.server
import json
import ssl
import threading

from outcome import check, check_equal, need, run_test
from server import Server
from swift_api import Account, temp_url
from tenancy import Admin, client
from vault import self_signed

MAPPED, NAMED, UNKNOWN = "1" * 32, "2" * 32, "3" * 32
TOKENS = {"member": (MAPPED, "member"), "reader": (MAPPED, "reader"), "guest": (MAPPED, "guest"), "named": (NAMED, "admin"),
          "unknown": (UNKNOWN, "admin"), "reseller": (NAMED, "reseller")}


class Keystone(http.server.BaseHTTPRequestHandler):
    asked = []

    def do_GET(self):
        token = self.headers["X-Subject-Token"]
        self.asked.append(token)
        known = token in TOKENS and self.headers["X-Auth-Token"] == token and self.path == "/v3/auth/tokens?nocatalog"
        project, role = TOKENS.get(token, ("", ""))
        document = json.dumps({"token": {"user": {"id": f"id-of-{token}"}, "project": {"id": project}, "roles": [{"name": role}],
                                         "expires_at": "2100-01-01T00:00:00.000000Z"}}).encode()
        self.send_response(500 if token == "outage" else 200 if known else 401)
        self.send_header("Content-Length", str(len(document)))
        self.end_headers()
        self.wfile.write(document)

    def log_message(self, *_):
        pass


def mapping(server):
    admin = Admin(server)
    root = admin.key("tenant", "create", "acme")
    native = Account.of(server, root)
    admin.run("tenant", "create", NAMED)

    def account(token, project=MAPPED):
        return Account(server, f"/v1/AUTH_{project}", token)

    def rights(token, project=MAPPED):
        return [account(token, project).request(method, "photos/cat", body=b"").status for method in ("GET", "PUT")]

    account("member").must("PUT", "photos")
    account("member").must("PUT", "photos/cat", body=b"meow")
    check_equal(native.must("GET", "photos/cat").body, b"meow", "the project's account is the tenant's")
    check_equal({token: rights(token) for token in (*TOKENS, "forged", "outage")},
                {"member": [200, 201], "reader": [200, 403], "guest": [403, 403], "named": [403, 403], "unknown": [401, 401],
                 "reseller": [403, 403], "forged": [401, 401], "outage": [503, 503]}, "rights by token")
    account("named", NAMED).must("PUT", "own")
    native.must("POST", "photos", {"X-Container-Read": "acme:id-of-guest"})
    check_equal(rights("guest"), [200, 403], "an ACL for a Keystone user")
    check_equal(native.token in Keystone.asked, False, "whether Gabion's own token was sent to Keystone")
    key = {"X-Account-Meta-Temp-URL-Key": "key"}
    account("member").must("POST", headers=key)
    check_equal(temp_url(native, "key", "GET", "photos/cat").status, 200, "a URL with the key of a Keystone user")
    denial = {"Effect": "Deny", "Principal": {"AWS": "arn:aws:sts::acme:federated-user/id-of-member"}, "Action": "s3:GetObject",
              "Resource": "arn:aws:s3:::photos/*"}
    check(client(server, root).request("PUT", "/photos", [("policy", "")], body=json.dumps({"Statement": denial}).encode()).ok, "a policy")
    check_equal(temp_url(native, "key", "GET", "photos/cat").status, 401, "the URL after that user is denied")
    check_equal(account("reseller").request("POST", headers=key).status, 403, "a reseller admin sets a key")
    check("x-account-meta-temp-url-key" not in account("reseller").must("HEAD").headers, "a reseller admin sees the key")
    admin.run("tenant", "suspend", "acme")
    check_equal(rights("member"), [403, 403], "a cached token of a suspended tenant")


def body(directory):
    certificate, key = self_signed(directory)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Keystone) as keystone:
        keystone.socket = context.wrap_socket(keystone.socket, server_side=True)
        threading.Thread(target=keystone.serve_forever, daemon=True).start()
        settings = ["--keystone-url", f"https://127.0.0.1:{keystone.server_port}", "--keystone-project", f"{MAPPED}=acme",
                    "--keystone-reseller-roles", "reseller"]
        with Server(directory / "server", drives=1, arguments=[*settings, "--keystone-ca-file", str(certificate)]) as server:
            mapping(server)
            Keystone.asked.clear()
            server.arguments = settings
            server.restart()
            status = Account(server, f"/v1/AUTH_{NAMED}", "named").request("GET").status
            check_equal((status, Keystone.asked), (503, []), "a Keystone whose certificate is not trusted")
        keystone.shutdown()


if __name__ == "__main__":
    need("openssl")
    run_test(body)
