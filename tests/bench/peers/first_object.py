"""Measures the time from the start of `server` on an empty folder to the first stored object, for Gabion and MinIO in turns.

GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/peers/first_object.py build/minio [ROUNDS]
"""

import os
import statistics
import subprocess
import sys
import time

from minio_server import OFFLINE_SETTINGS, installed
from outcome import check_equal, run_test, say, wait_until
from s3 import S3, Unknown
from server import ROOT, binary, clean_environment, free_port

DATA = os.urandom(1 << 20)


def stores(s3):
    try:
        return s3.create_bucket("first").status in (200, 409) and s3.put("first", "object", DATA).ok
    except Unknown:
        return False


def milliseconds(program, home):
    (home / "data").mkdir(parents=True)
    s3 = S3("127.0.0.1", free_port(), ROOT)
    environment = clean_environment(home) | OFFLINE_SETTINGS
    environment |= {"MINIO_ROOT_USER": ROOT.access_key, "MINIO_ROOT_PASSWORD": ROOT.secret_key}
    command = [program, "server", home / "data", "--address", f"127.0.0.1:{s3.port}"]
    began = time.monotonic()
    with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            wait_until(lambda: stores(s3), 60, f"{program} stores an object", step=0.003)
            taken = time.monotonic() - began
            check_equal(s3.get("first", "object").body, DATA, "the object")
        finally:
            process.kill()
    return taken * 1000


def body(directory):
    programs = {"Gabion": binary(), "MinIO": installed(sys.argv[1]) / "minio"}
    rounds = [
        {name: milliseconds(program, directory / f"{name}{number}") for name, program in programs.items()}
        for number in range(1 + int(sys.argv[2] if len(sys.argv) > 2 else 11))
    ]
    for name in programs:
        times = [each[name] for each in rounds[1:]]  # the first round loads the programs into the page cache
        say(f"{name}: median {statistics.median(times):.0f} ms, from {min(times):.0f} to {max(times):.0f} ms")


run_test(body)
