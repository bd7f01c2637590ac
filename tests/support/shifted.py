"""Runs servers and clients at another wall-clock time. The server side is tests/fault/clockshift.cc."""

import base64
import hashlib
import os
import struct
from datetime import datetime, timedelta, timezone
from pathlib import Path

from outcome import check
from s3 import EMPTY_SHA256, S3

DAY = 86400


def shifted_environment(shift):
    """The variables that move a program's wall clock by `shift` seconds."""
    library = Path(os.environ.get("GABION_TOOLS", "")).resolve() / "libclockshift.so"
    check(library.exists(), f"{library} is missing: build the target script_tests and set GABION_TOOLS to the build folder")
    return {"LD_PRELOAD": str(library), "CLOCK_SHIFT": str(shift)}


class SharedShift:
    """The wall clock of all programs that have `environment`, which jumps while they run."""

    def __init__(self, path):
        self.path = path
        path.write_bytes(bytes(8))
        self.seconds = 0
        self.environment = shifted_environment(0) | {"CLOCK_SHIFT_FILE": str(path)}

    def set(self, seconds):
        self.seconds = seconds
        with self.path.open("r+b") as file:
            file.write(struct.pack("q", seconds))


class ShiftedClient(S3):
    """Signs with the server's time."""

    def __init__(self, host, port, credentials, shift, timeout=60.0):
        super().__init__(host, port, credentials, timeout)
        self.shift = shift

    def now(self):
        return datetime.now(timezone.utc) + timedelta(seconds=self.shift)

    def head_of(self, method, path, query=(), headers=None, payload_hash=EMPTY_SHA256, when=None):
        return super().head_of(method, path, query, headers, payload_hash, when or self.now())

    def put_document(self, path, name, text):
        """Sets a configuration document such as `lifecycle` or `tagging`."""
        body = text.encode()
        answer = self.request("PUT", path, query=[(name, "")], headers=content_md5(body), body=body)
        check(answer.ok, f"PUT {path}?{name}: {answer}")


def content_md5(body):
    return {"content-md5": base64.b64encode(hashlib.md5(body).digest()).decode()}
