"""A small client of MinIO's admin API, and a webhook, for the tests that run without MinIO's programs."""

import ctypes
import functools
import http.server
import json
import os
import threading
from dataclasses import replace

from cryptography.hazmat.primitives.ciphers.aead import AESGCM, ChaCha20Poly1305
from outcome import at_end, check
from s3 import S3

PREFIX = "/minio/admin/v3/"
ATTACH, DETACH = "idp/builtin/policy/attach", "idp/builtin/policy/detach"
SEALED_REQUESTS = {"add-user", "add-service-account", "update-service-account", ATTACH, DETACH}
SEALED_RESPONSES = {"list-users", "add-service-account", "info-service-account", "info-access-key", "list-service-accounts",
                    "list-access-keys-bulk", "idp/builtin/policy-entities", ATTACH, DETACH}
CHUNK, TAG, HEAD = 16384, 16, 41
SALT = os.urandom(32)  # the same for all requests, so that each secret is hashed once


@functools.cache
def derived_key(secret, salt):
    key, size = ctypes.create_string_buffer(32), ctypes.c_size_t
    library = ctypes.CDLL("libargon2.so.1")
    failure = library.argon2id_hash_raw(1, 65536, 4, secret, size(len(secret)), salt, size(32), key, size(32))
    check(not failure, f"Argon2 failed with {failure}")
    return key.raw


def each_chunk(direction, secret, head, text, size):
    cipher = (AESGCM, ChaCha20Poly1305)[head[32]](derived_key(secret.encode(), head[:32]))
    first_tag = cipher.encrypt(head[33:] + bytes(4), b"", b"")
    for number, start in enumerate(range(0, len(text), size), 1):
        mark = b"\x80" if start + size >= len(text) else b"\0"
        yield getattr(cipher, direction)(head[33:] + number.to_bytes(4, "little"), text[start : start + size], mark + first_tag)


def seal(secret, text, cipher=0):
    head = SALT + bytes([cipher]) + os.urandom(8)
    return head + b"".join(each_chunk("encrypt", secret, head, text, CHUNK))


def policy_of(*statements):
    return {"Version": "2012-10-17", "Statement": list(statements)}


class MinioAdmin(S3):
    def __init__(self, server, credentials, token=None):
        super().__init__("127.0.0.1", server.port, replace(credentials, region=""), timeout=120)
        self.headers = {"x-amz-security-token": token} if token else {}

    def call(self, method, command, body=b"", /, **query):
        """Bytes are sent as they are."""
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
            body = seal(self.credentials.secret_key, body) if command in SEALED_REQUESTS else body
        return self.request(method, PREFIX + command, query.items(), self.headers, body)

    def must(self, method, command, body=b"", /, **query):
        """The parsed response."""
        answer = self.call(method, command, body, **query)
        check(answer.ok, f"{command} {query}: {answer}")
        text = answer.body
        if command in SEALED_RESPONSES:
            text = b"".join(each_chunk("decrypt", self.credentials.secret_key, text[:HEAD], text[HEAD:], CHUNK + TAG))
        return json.loads(text or "null")

    def add_user(self, credentials, *policies):
        self.must("PUT", "add-user", {"secretKey": credentials.secret_key, "status": "enabled"}, accessKey=credentials.access_key)
        if policies:
            self.set_policies(credentials.access_key, *policies)

    def set_policies(self, holder, *policies, is_group="false"):
        self.must("PUT", "set-user-or-group-policy", userOrGroup=holder, isGroup=is_group, policyName=",".join(policies))


class Webhook:
    """Keeps the messages that it gets."""

    def __init__(self):
        self.messages = messages = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                if body := self.rfile.read(int(self.headers.get("content-length", 0))):
                    messages.append(json.loads(body))
                self.send_response(200)
                self.end_headers()

            do_HEAD = do_POST

            def log_message(self, *_):
                pass

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        at_end.append(server.shutdown)
        self.url = f"http://127.0.0.1:{server.server_port}/"
