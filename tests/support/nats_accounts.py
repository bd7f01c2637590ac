"""NATS servers that want a token, or a user's JWT and key as `nsc` writes them into a .creds file."""

import base64
import binascii
import json
import os

from brokers import PASSWORD, Nats
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

OPERATOR, ACCOUNT, USER, SEED = 14 << 3, 0, 20 << 3, 18 << 3  # the first bytes of keys


def key_text(raw):
    return base64.b32encode(raw + binascii.crc_hqx(raw, 0).to_bytes(2, "little")).decode().rstrip("=")


def base64url(raw):
    return base64.urlsafe_b64encode(raw).decode().rstrip("=")


class Key:
    def __init__(self, role):
        seed = os.urandom(32)
        self.private = Ed25519PrivateKey.from_private_bytes(seed)
        self.seed = key_text(bytes([SEED | role >> 5, (role & 31) << 3]) + seed)
        self.public = key_text(bytes([role]) + self.private.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw))

    def sign(self, text):
        return base64url(self.private.sign(text.encode()))

    def issue(self, subject, **claims):
        parts = {"typ": "JWT", "alg": "ed25519-nkey"}, {"iss": self.public, "sub": subject.public, "nats": {"version": 2, **claims}}
        text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        return f"{text}.{self.sign(text)}"


class TokenNats(Nats):
    authorization = f'authorization {{ token: "{PASSWORD}" }}'

    def login(self, _greeting):
        return {"auth_token": PASSWORD}

    def url(self, name):
        return f"nats://{self.address}/{name}?token_file={self.password_file}"


class JwtNats(Nats):
    def __init__(self, directory):
        super().__init__(directory)
        operator, system, account, self.user = map(Key, (OPERATOR, ACCOUNT, ACCOUNT, USER))
        unlimited = dict.fromkeys(("subs", "data", "payload", "conn"), -1)
        self.jwt = account.issue(self.user, type="user", **unlimited)
        limits = {system: unlimited, account: {**unlimited, "disk_storage": -1, "streams": -1}}
        accounts = {key.public: operator.issue(key, type="account", limits=value) for key, value in limits.items()}
        self.authorization = (f'operator: "{operator.issue(operator, type="operator")}"\nsystem_account: {system.public}\n'
                              f"resolver: MEMORY\nresolver_preload: {json.dumps(accounts)}")

    def login(self, greeting):
        return {"jwt": self.jwt, "sig": self.user.sign(greeting["nonce"])}

    def url(self, name):
        parts = {"NATS USER JWT": self.jwt, "USER NKEY SEED": self.user.seed}
        text = "".join(f"-----BEGIN {title}-----\n{value}\n------END {title}------\n\n" for title, value in parts.items())
        return f"nats://{self.address}/{name}?credentials_file={self.write('user.creds', text)}"
