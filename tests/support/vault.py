"""Stands in for HashiCorp Vault in tests: its transit engine and AppRole, with the requests and answers of their documentation.
https://developer.hashicorp.com/vault/api-docs/secret/transit and .../auth/approle"""

import base64
import json
import secrets
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

KEY = "gabion"
ROLE_ID, SECRET_ID = "role-5b2f", "secret-9d1c"
TOKEN = "hvs.a-token-of-an-operator"


def self_signed(directory):
    """A certificate for this machine, which nobody but itself vouches for, and its key."""
    certificate, key = directory / "vault.pem", directory / "vault.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=vault", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    return certificate, key


class Vault:
    """Speaks https with a certificate that nobody but `certificate` vouches for. `wrapped` and `unwrapped` count what was asked of
    it. away() and back() stop and start it on the same port. Below /standby it redirects, as a node that is not the active one."""

    def __init__(self, port, directory, client_ca=None):
        self.port, self.server, self.tokens, self.secrets = port, None, {TOKEN}, {}
        self.wrapped = self.unwrapped = self.logins = self.failed_logins = self.renewals = self.redirects = 0
        self.approle, self.version, self.decrypts, self.period = "approle", 1, True, None
        self.certificate, key = self_signed(directory)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(self.certificate, key)
        if client_ca is not None:
            self.tls.verify_mode = ssl.CERT_REQUIRED
            self.tls.load_verify_locations(client_ca)

    def __enter__(self):
        self.back()
        return self

    def __exit__(self, kind, value, trace):
        self.away()

    def back(self):
        handler = type("Handler", (Requests,), {"vault": self})
        self.server = ThreadingHTTPServer(("127.0.0.1", self.port), handler)
        self.server.socket = self.tls.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def away(self):
        if self.server is not None:
            self.server.shutdown()
            self.server.server_close()
        self.server = None

    def answer(self, path, token, question):
        if path == f"/v1/auth/{self.approle}/login":
            self.logins += 1
            if (question.get("role_id"), question.get("secret_id")) != (ROLE_ID, SECRET_ID):
                self.failed_logins += 1
                return 400, {"errors": ["invalid role or secret ID"]}
            self.tokens.add(made := "hvs." + secrets.token_urlsafe(20))
            return 200, {"auth": {"client_token": made, "policies": ["gabion"], "lease_duration": 3600, "renewable": True}}
        if token not in self.tokens or ("/decrypt/" in path and not self.decrypts):
            return 403, {"errors": ["permission denied"]}
        if path == "/v1/auth/token/renew-self":
            self.renewals += 1
            if self.period is None:
                return 400, {"errors": ["lease is not renewable"]}
            return 200, {"auth": {"client_token": token, "lease_duration": self.period, "renewable": True}}
        if path == "/v1/auth/token/lookup-self":
            return 200, {"data": {"ttl": 0, "expire_time": None, "renewable": False}}
        if path == f"/v1/transit/encrypt/{KEY}":
            base64.b64decode(question["plaintext"], validate=True)
            name = f"vault:v{self.version}:" + base64.b64encode(secrets.token_bytes(40)).decode()
            self.secrets[name] = question["plaintext"]
            self.wrapped += 1
            return 200, {"request_id": "1", "data": {"ciphertext": name, "key_version": self.version}}
        if path == f"/v1/transit/decrypt/{KEY}":
            if question["ciphertext"] not in self.secrets:
                return 400, {"errors": ["invalid ciphertext: no prefix"]}
            self.unwrapped += 1
            return 200, {"request_id": "2", "data": {"plaintext": self.secrets[question["ciphertext"]]}}
        return 404, {"errors": []}


class Requests(BaseHTTPRequestHandler):
    vault = None

    def do_POST(self):  # noqa: N802, as http.server wants it
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path.startswith("/standby/"):
            status, answer = 307, {}
        else:
            status, answer = self.vault.answer(self.path, self.headers.get("X-Vault-Token"), json.loads(body or "{}"))
        text = json.dumps(answer).encode()
        self.send_response(status)
        if status == 307:
            self.vault.redirects += 1
            self.send_header("Location", f"https://127.0.0.1:{self.vault.port}{self.path.removeprefix('/standby')}")
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST  # noqa: N815

    def log_message(self, *_):
        pass
