"""An OpenID Connect provider on loopback that signs whatever claims a test gives it."""

import base64
import http.server
import json
import secrets
import subprocess
import threading
import urllib.parse

from console_api import Console
from outcome import need


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(200, {"/keys": self.server.keys, "/userinfo": self.server.user_info}.get(self.path, self.server.discovery))

    def do_POST(self):
        self.answer(*self.server.redeem(dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))))

    def answer(self, status, document):
        text = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class MockProvider(http.server.ThreadingHTTPServer):
    """`is_offline(query)` says whether an authorization request earns a refresh token. With `rotates`, each works once."""

    def __init__(self, directory, path="", is_offline=lambda _: False, rotates=False, **discovery):
        need("openssl")
        super().__init__(("127.0.0.1", 0), Handler)
        url, self.key = f"http://127.0.0.1:{self.server_port}", directory / f"provider-{self.server_port}.pem"
        openssl("genrsa", "-out", self.key, "2048")
        modulus = bytes.fromhex(openssl("rsa", "-in", self.key, "-noout", "-modulus").decode().partition("=")[2])
        self.keys = {"keys": [{"kty": "RSA", "kid": "a", "n": base64url(modulus), "e": "AQAB"}]}
        self.discovery = {"issuer": url + path, "authorization_endpoint": f"{url}/auth", "token_endpoint": f"{url}/token",
                          "jwks_uri": f"{url}/keys", **discovery}
        self.arguments = ["--openid-issuer", url + path, "--openid-client-id", "gabion"]
        self.is_offline, self.rotates, self.query, self.claims, self.user_info = is_offline, rotates, {}, {}, {}
        self.subjects, self.disabled, self.refreshes, self.failure = {}, set(), 0, None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def new_token(self, subject):
        self.subjects[token := secrets.token_hex()] = subject
        return {"refresh_token": token}

    def redeem(self, form):
        if self.failure:
            return self.failure
        if token := form.get("refresh_token"):
            self.refreshes += 1
            if token not in self.subjects or self.subjects[token] in self.disabled:
                return 400, {"error": "invalid_grant"}
            return 200, {"access_token": "a", **(self.new_token(self.subjects.pop(token)) if self.rotates else {})}
        text = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "a"}, self.claims))
        signature = base64url(openssl("dgst", "-sha256", "-sign", self.key, data=text.encode()))
        return 200, {"id_token": f"{text}.{signature}", **(self.new_token(self.claims["sub"]) if self.is_offline(self.query) else {})}

    def sign_in(self, server, **claims):
        """The browser, and the response to its sign-in."""
        console, flow = Console(server.admin_port), {"openid_secret": secrets.token_hex()}
        self.query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(console.must("POST", "openid", flow)["url"]).query))
        self.claims = {"iss": self.discovery["issuer"], "aud": "gabion", "exp": 4_000_000_000, "nonce": self.query["nonce"], **claims}
        return console, console.sign_in(openid_code="code", **flow)

    def user_of(self, server, subject, email, **claims):
        """The name of the user whom a verified address signs in, or None."""
        console, response = self.sign_in(server, **{"sub": subject, "email": email, "email_verified": True, **claims})
        return console.session()["user"] if response.ok else None
