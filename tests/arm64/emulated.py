"""The arm64 programs in the folder GABION_ARM64, and objects for one architecture to write and the other to check."""

import hashlib
import os
import random
import shlex
from pathlib import Path

from disk_tenant import succeeds
from install import REPOSITORY
from outcome import check, check_equal, wait_until

BUILD = Path(os.environ["GABION_ARM64"])
EMULATOR = REPOSITORY / "tools/run-arm64"
ARM64 = [str(EMULATOR), str(BUILD / "gabion")]
# apt for an arm64 machine on which nothing is installed.
APT = ["/usr/bin/apt-get", "-c", str(REPOSITORY / "build/sysroot-arm64.apt/apt.conf")]
# In the metadata, in small shards, around a cipher segment, and in two blocks.
SIZES = (0, 1, 5000, 20_001, 65_535, 65_537, 1_000_003, 9_000_001)


def wrapper(directory, program):
    """A script that runs an arm64 program."""
    script = directory / program
    script.write_text(f'#!/bin/sh\nexec {shlex.join([str(EMULATOR), str(BUILD / program)])} "$@"\n')
    script.chmod(0o755)
    return script


def objects_of(bucket):
    """The keys have bytes on both sides of 0x80, where the sign of char would change their order."""
    return {f"{'zé文'[size % 3]}-{size}": random.Random(f"{bucket} {size}").randbytes(size) for size in SIZES}


def retried(request, *arguments):
    """Repeats a request after a 503, as S3 clients do. A cluster may give one while a node leaves or returns."""
    return wait_until(lambda: (response := request(*arguments)).status != 503 and response, 60, "the 503s end", step=0.5)


def write_objects(server, bucket):
    s3 = server.s3(120)
    succeeds(s3.create_bucket(bucket))
    for key, data in objects_of(bucket).items():
        succeeds(retried(s3.put, bucket, key, data))


def check_objects(server, *buckets):
    s3 = server.s3(120)
    for bucket in buckets:
        check_equal(list(s3.list(bucket)), sorted(objects_of(bucket)), f"the keys of {bucket}")
        for key, data in objects_of(bucket).items():
            response = retried(s3.get, bucket, key)
            check(response.ok and response.body == data, f"{bucket}/{key} differs; the status is {response.status}")
            check_equal(response.headers["etag"], f'"{hashlib.md5(data).hexdigest()}"', f"the ETag of {bucket}/{key}")
