"""Plants names and secrets in a cluster, and searches every byte of its drives for them. Also reads them as their owner can."""

import contextlib
import hashlib
import hmac
import io
import os
import re
import subprocess
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from outcome import check
from server import binary, clean_environment

CONTENT = os.urandom(50_000)
SHARE_FIELD, PLAINTEXT_FIELD, MASTER_FIELD = 5, 6, 10
BUCKET, KEY = "personnel-files", "dismissal-of-a-clerk.pdf"


def plant(client, admin):
    """Returns what no drive may show, by its kind. `admin` runs a command."""
    note, tag, email = "diagnosis-burnout", "salary-91000", "a.clerk@example.com"
    check(client.create_bucket(BUCKET).ok, "cannot create the bucket")
    check(client.put(BUCKET, KEY, CONTENT, headers={"x-amz-meta-note": note, "x-amz-tagging": f"pay={tag}"}).ok, "cannot upload")
    admin("user", "create", "a-clerk")
    admin("user", "set", "a-clerk", "--email", email)
    digest = hashlib.md5(CONTENT)
    texts = {"bucket": BUCKET, "key": KEY, "metadata": note, "tag": tag, "email address": email, "ETag": digest.hexdigest()}
    texts["private key"] = "PRIVATE KEY-----"
    return {kind: text.encode() for kind, text in texts.items()} | {"MD5": digest.digest(), "content": CONTENT[100:140]}


def key_forms(name, code):
    """A key as bytes and as digits, from its recovery code."""
    digits = code.replace("-", "")
    return {name: bytes.fromhex(digits), f"{name} in digits": digits.encode()}


def revealed(drives, planted):
    """The files in which each kind was found."""
    found, any_of = {}, re.compile(b"|".join(map(re.escape, planted.values())))
    files = [path for drive in drives for path in Path(drive).rglob("*") if path.is_file()]
    check(len(files) > 3 * len(drives), f"too few files to search: {files}")
    for path in files:
        data = path.read_bytes().rstrip(b"\0")
        for kind, text in planted.items() if any_of.search(data) else ():
            if text in data:
                found.setdefault(kind, []).append(str(path))
    return found


def on_node(server, *words, typed="", code=0):
    """The output of a command that reads the node's drives."""
    environment = clean_environment(server.directory) | {"GABION_ADMIN_LISTEN": f"127.0.0.1:{server.admin_port}"}
    command = [binary(), *words, *map(str, server.drives)]
    done = subprocess.run(command, env=environment, input=typed, capture_output=True, text=True, timeout=60, check=False)
    check(done.returncode == code, f"{' '.join(words)} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return (done.stderr if code else done.stdout).strip()


def key_slots(drive):
    """The last value of each field of `node.key`, by its number in server/keys/key_slots.proto."""
    data = (Path(drive) / "node.key").read_bytes()
    stream, fields = io.BytesIO(data[: int(data.split()[-2], 16)]), {}

    def number():
        byte = stream.read(1) or b"\0"
        return byte[0] if byte[0] < 128 else byte[0] - 128 + 128 * number()

    while tag := number():
        fields[tag >> 3] = stream.read(number()) if tag & 7 == 2 else number()
    return fields


class Owner:
    """Reads a node's files with its key, by the formats of docs/design/formats.md."""

    def __init__(self, drives, master_key=None):
        """`master_key` is in digits, and is needed if the drives do not hold it."""
        if master_key:
            slot = key_slots(drives[0])[MASTER_FIELD]
            self.key = AESGCM(bytes.fromhex(master_key)).decrypt(slot[:12], slot[12:], b"gabion node key")
        else:
            done = subprocess.run([binary(), "recovery-code", *map(str, drives)], capture_output=True, text=True, check=True)
            self.key = bytes.fromhex(done.stdout.replace("-", ""))

    def decrypt(self, message, purpose):
        return AESGCM(hmac.digest(self.key, message[:16] + purpose, "sha256")).decrypt(bytes(12), message[16:], None)

    def log_records(self, data):
        for header in re.finditer(rb"(?s)GMLR.{24}(.{4}).{4}\xff", data):
            with contextlib.suppress(InvalidTag):  # it is being written
                yield self.decrypt(data[header.end() : header.end() + int.from_bytes(header[1], "little") - 1], b"metadata log")

    def read(self, path):
        data = path.read_bytes()
        if data.startswith(b"gabion-aes-ctr-1"):
            key = hmac.digest(self.key, data[16:32] + b"database file", "sha256")
            return Cipher(algorithms.AES(key), modes.CTR(bytes(16))).decryptor().update(data)[32:]
        if path.parent.name == "log":
            return data + b"".join(self.log_records(data))
        if path.name in ("credentials", "master.key", "audit.key", "membership"):
            return self.decrypt(data[: int(data.split()[-2], 16)], path.name.encode())
        return data

    def master_keys(self, drive):
        return self.read(Path(drive) / "master.key").decode().splitlines()[0]
