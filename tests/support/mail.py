"""A mail server (aiosmtpd) and a webhook on loopback, which keep what they receive."""

import email
import email.policy
import json
import logging
import re
import ssl
import threading
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
from certificates import make_certificate
from operator_cli import admin
from outcome import at_end, check, check_equal, wait_until
from server import free_port

SENDER, OPERATORS = "gabion@firm.test", "it@firm.test"
ACCOUNT, SECRET = "gabion", "pass word: @%"


@dataclass
class Mail:
    to: str
    message: email.message.EmailMessage

    @property
    def subject(self):
        return str(self.message["subject"])

    @property
    def text(self):
        return self.message.get_body(("plain",)).get_content().replace("\r\n", "\n")

    @property
    def link(self):
        return re.search(r"^https?://\S+$", self.text, re.MULTILINE)[0]

    def __repr__(self):
        return f"to {self.to}: {self.subject}\n{self.text}"


class Inbox:
    """`taken` counts what a test has looked at."""

    def __init__(self):
        self.received, self.taken = [], 0

    def take(self, count=1, seconds=60):
        wait_until(lambda: len(self.received) >= self.taken + count, seconds, f"{count} more after {self.received}")
        self.taken += count
        return self.received[self.taken - count : self.taken]

    def next(self):
        return self.take()[0]

    def check_empty(self, when):
        check_equal(len(self.received), self.taken, f"messages {when}, of which the last is {self.received[-1:]}")


class MailServer(Inbox):
    """`tls` is "starttls", "implicit" or "none". It refuses the addresses in `unknown`. `on_recipient` and `on_mail` return the
    reply to an address and to a Mail, or None to accept it."""

    def __init__(self, directory, tls="starttls"):
        super().__init__()
        logging.getLogger("mail.log").setLevel(logging.CRITICAL)
        directory.mkdir(parents=True)
        make_certificate(directory, "mail")
        self.ca, self.password = directory / "chain.pem", directory / "password"
        self.password.write_text(SECRET + "\r\n")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.ca, directory / "key.pem")
        self.options = {"starttls": {"tls_context": context, "require_starttls": True, "auth_required": True},
                        "implicit": {"ssl_context": context, "auth_require_tls": False}, "none": {}}[tls]
        self.port, self.unknown, self.controller = free_port(), set(), None
        self.on_recipient = self.on_mail = lambda _: None
        self.url = f"{'smtps' if tls == 'implicit' else 'smtp'}://127.0.0.1:{self.port}"
        self.start()
        at_end.append(self.stop)

    def start(self):
        def authenticate(_server, _session, _envelope, _mechanism, data):
            return AuthResult(success=(data.login.decode(), data.password.decode()) == (ACCOUNT, SECRET), handled=False)

        self.controller = Controller(self, "127.0.0.1", self.port, ready_timeout=30, server_hostname="mail.test",
                                     authenticator=authenticate, **self.options)
        self.controller.start()

    def stop(self):
        if self.controller:
            self.controller.stop()
        self.controller = None

    async def handle_RCPT(self, _server, _session, envelope, address, _options):
        if address in self.unknown:
            return "550 5.1.1 no such mailbox"
        if reply := self.on_recipient(address):
            return reply
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server, _session, envelope):
        message = email.message_from_bytes(envelope.content, policy=email.policy.default)
        if reply := self.on_mail(Mail(envelope.rcpt_tos[0], message)):
            return reply
        self.received += [Mail(to, message) for to in envelope.rcpt_tos]
        return "250 OK"

    def arguments(self):
        return ["alarm", "mail", self.url, "--from", SENDER, "--to", OPERATORS, "--user", ACCOUNT, "--password-file",
                str(self.password), "--mail-ca-file", str(self.ca)]

    def set_up(self, server, delay):
        admin(server, "alarm", "delay", delay)
        admin(server, *self.arguments())
        check("Test" in self.next().subject, "the first message is no test")


@dataclass
class Call:
    target: str
    headers: email.message.Message
    body: bytes

    @property
    def json(self):
        return json.loads(self.body)


class Webhook(Inbox):
    """`answer` gives the status and the body for a Call. Only those with an answer of "ok" or code 0 count as received."""

    def __init__(self):
        super().__init__()
        self.answer = lambda call: (200, b"ok")
        hook = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                call = Call(self.path, self.headers, self.rfile.read(int(self.headers.get("content-length", 0))))
                status, body = hook.answer(call)
                if status == 200 and (body == b"ok" or re.search(rb'code": ?0', body)):
                    hook.received.append(call)
                self.send_response(status)
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_GET = do_POST

            def log_message(self, *_):
                pass

        server = ThreadingHTTPServer(("127.0.0.1", free_port()), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{server.server_port}"
