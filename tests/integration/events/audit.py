"""The audit log of a real server: what is in it, who gets copies of it (a webhook over TLS that fails at first, a syslog server),
that `gabion admin audit` shows and exports it, and that verify finds what somebody did to it."""

import http.server
import json
import socket
import ssl
import subprocess
import threading

from operator_cli import on_terminal
from outcome import check, check_equal, need, run_test, say, wait_until
from s3 import S3, Credentials
from server import ROOT, Server, binary, clean_environment


class Webhook:
    """Takes records over HTTPS. Its first answers are 500, as a receiver that is not quite there gives them."""

    def __init__(self, directory, failures):
        directory.mkdir()
        self.chain = directory / "chain.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                        "-subj", "/CN=webhook", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", directory / "key.pem", "-out",
                        self.chain], check=True, capture_output=True)
        self.lines, self.failures = [], failures
        receiver = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"])).decode()
                good = self.headers["Authorization"] == "Bearer token" and receiver.failures <= 0
                receiver.failures -= 1
                if good:
                    receiver.lines += body.splitlines()
                self.send_response(204 if good else 500)
                self.end_headers()

            def log_message(self, *_):
                pass

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.chain, directory / "key.pem")
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"https://127.0.0.1:{self.server.server_port}/records"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()


class Syslog:
    """Takes messages over TCP, each after its length (RFC 6587)."""

    def __init__(self):
        self.messages = []
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.url = f"tcp://127.0.0.1:{self.socket.getsockname()[1]}"
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        while True:
            connection, _ = self.socket.accept()
            with connection, connection.makefile("rb") as stream:
                while (length := self.read_length(stream)) is not None:
                    self.messages.append(stream.read(length).decode())

    @staticmethod
    def read_length(stream):
        digits = b""
        while (byte := stream.read(1)) not in (b"", b" "):
            digits += byte
        return int(digits) if digits else None


def audit(server, *arguments, code=0):
    done = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, "audit", *map(str, arguments)], text=True,
                          env=clean_environment(server.directory) | server.credentials_environment, capture_output=True, timeout=60)
    check_equal(done.returncode, code, f"exit code of audit {arguments}: {done.stdout[-500:]} {done.stderr[-500:]}")
    return done.stdout


def exported(server, *arguments):
    return [json.loads(line) for line in audit(server, "export", *arguments).splitlines()]


def what_is_recorded(server):
    client = server.s3()
    check(client.create_bucket("first").ok, "bucket")
    check(client.put("first", "odd \n\u00e4\\key", b"12345").ok, "put")
    check(client.get("first", "odd \n\u00e4\\key").ok, "get")
    refused = S3("127.0.0.1", server.port, Credentials("STRANGER", "not-a-secret")).get("first", "k")
    check_equal(refused.status, 403, "a stranger")
    wait_until(lambda: any(r.get("accessKey") == "STRANGER" for r in exported(server)), 10, "the stranger is in the log")
    records = exported(server)
    requests = [r for r in records if r["type"] == "s3"]
    check_equal([(r["operation"], r["status"]) for r in requests],
                [("CreateBucket", 200), ("PutObject", 200), ("GetObject", 200), ("GET", 403)], "requests in the log")
    check_equal(requests[1]["key"], "odd \n\u00e4\\\\key", "a key")
    check_equal((requests[1]["bytesIn"], requests[2]["bytesOut"]), (5, 5), "sizes")
    check_equal(requests[0]["principal"], "arn:aws:iam::default:root", "the principal")
    check_equal((requests[3]["error"], "tenant" in requests[3]), ("InvalidAccessKeyId", False), "the refusal")
    wait_until(lambda: any(r["type"] == "admin" and r["path"] == "/admin/v1/audit" for r in exported(server)), 10,
               "an operator's question is in the log")
    check_equal([r["time"] for r in records], sorted(r["time"] for r in records), "the order of times")
    for _ in range(3):
        with socket.create_connection(("127.0.0.1", server.port), 5) as stranger:
            stranger.sendall(b"nonsense\r\n\r\n")
            stranger.recv(1000)
    wait_until(lambda: sum(r.get("count", 1) for r in exported(server) if r.get("error") == "InvalidRequest") == 3, 10,
               "what is no HTTP is in the log")
    own = exported(server, "--tenant", "default", "--since", "1h")
    check(own and all(r["tenant"] == "default" for r in own), "the records of a tenant")
    check_equal(exported(server, "--until", "2001-01-01"), [], "records from before there was a server")
    audit(server, "export", "--since", "sometime", code=2)
    text = audit(server, "export")
    check(ROOT.secret_key not in text and "Signature" not in text, "a secret is in the log")
    say("every request and every action is recorded")


def copies(server, webhook, syslog):
    last = exported(server)[-1]["seq"]
    wait_until(lambda: any(json.loads(line)["seq"] >= last for line in webhook.lines), 30, "the webhook has all records")
    wait_until(lambda: any(json.loads(m[m.index("{"):])["seq"] >= last for m in syslog.messages), 30, "syslog has all records")
    sequences = [json.loads(line)["seq"] for line in webhook.lines]
    firsts = list(dict.fromkeys(sequences))  # one whose answer the server did not hear before it ended comes again
    check_equal(firsts, sorted(firsts), "what the webhook got")
    check(all(m.startswith("<110>1 2") for m in syslog.messages), f"messages: {syslog.messages[0]}")
    say("a webhook and a syslog server have copies")


def tampering(server, webhook):
    key = json.loads(audit(server, "--json", "status"))["items"][0]["publicKey"]
    audit(server, "verify", "--key", key)
    audit(server, "verify", "--key", "0" * 64, code=1)
    lines = audit(server.restart(), "export").splitlines(keepends=True)
    while json.loads(lines[-1])["type"] != "checkpoint":
        lines.pop()
    known, export = server.directory / "known", server.directory / "export"
    known.write_text("\n".join(webhook.lines))
    export.write_text("".join(lines))
    piped = audit(server, "verify", "--key", key, export).split("\t")
    check_equal(piped[:2], ["n1", "intact"], "the verdict in a pipe")
    shown = on_terminal(server, "audit", "verify", "--key", key, str(export))
    check_equal(shown.splitlines()[0], f"n1 is intact: {piped[2].split()[0]} records, all signed", "the verdict at a terminal")
    at = next(i for i, line in enumerate(lines) if "PutObject" in line)
    for what, changed in (("changed", [*lines[:at], lines[at].replace("PutObject", "GetObject"), *lines[at + 1:]]),
                          ("removed", lines[:at] + lines[at + 1:]),
                          ("reordered", [*lines[:at], lines[at + 1], lines[at], *lines[at + 2:]])):
        export.write_text("".join(changed))
        output = audit(server, "verify", "--key", key, export, code=1)
        check("NOT INTACT" in output, f"a record was {what}: {output}")
    export.write_text("".join(lines[:at]))
    audit(server, "verify", "--key", key, export)  # the log itself cannot tell
    output = audit(server, "verify", "--key", key, "--known", known, export, code=1)
    check("saved checkpoint" in output, f"the end was cut off, and a checkpoint that the webhook has tells: {output}")
    say("verify finds what was done to the records")


def body(directory):
    need("openssl")
    webhook, syslog = Webhook(directory / "webhook", failures=2), Syslog()
    (directory / "authorization").write_text("Bearer token\n")
    server = Server(directory / "server", drives=4, config=f"""[audit]
on_failure = "refuse"
webhook = "{webhook.url}"
webhook_authorization_file = "{directory / 'authorization'}"
ca_file = "{webhook.chain}"
syslog = "{syslog.url}"
""")
    with server:
        what_is_recorded(server)
        copies(server, webhook, syslog)
        server.kill()
        server.start()
        check("NOT INTACT" not in audit(server, "verify"), "the log after kill -9")
        check(any(r.get("operation") == "CreateBucket" for r in exported(server)), "what was recorded before")
        copies(server, webhook, syslog)
        tampering(server, webhook)
        check_equal(server.metric_sum("gabion_audit_works"), 1, "gabion_audit_works")


if __name__ == "__main__":
    run_test(body)
