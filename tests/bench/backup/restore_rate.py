"""The rate of a restore beside that of PUT, and the memory that it takes. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/backup/restore_rate.py

Each case writes objects to an empty node, backs them up to a directory, and restores them onto another empty node.
"""

import argparse
import json
import shutil
import subprocess
import time

from disaster import Repository
from operator_cli import admin_json
from outcome import check_equal, run_test, say
from server import ROOT, Server, binary, clean_environment

# Object size, objects, connections.
CASES = [("4KiB", 100_000, 64), ("256KiB", 8000, 32), ("16MiB", 128, 8)]


def put_rate(server, size, objects, connections):
    environment = clean_environment(server.directory)
    environment.update(AWS_ACCESS_KEY_ID=ROOT.access_key, AWS_SECRET_ACCESS_KEY=ROOT.secret_key)
    command = [binary(), "bench", "--json", "--endpoint", server.endpoint, "--unsigned-payload", "--op", "put", "--once",
               "--size", size, "--objects", str(objects), "--concurrency", str(connections)]
    return json.loads(subprocess.run(command, env=environment, capture_output=True, check=True).stdout)["operations_per_second"]


def measure(directory, size, objects, connections):
    repository = Repository(directory)
    with Server(directory / "old") as old:
        put = put_rate(old, size, objects, connections)
        repository.add(old)
    shutil.rmtree(directory / "old")
    with Server(directory / "new") as new:
        began = time.monotonic()
        repository.restore(new, "--yes", "--wait")
        rate = objects / (time.monotonic() - began)
        job, memory = admin_json(new, "backup", "restore", "--status", "R-1"), new.memory()[1]
    check_equal(job["versions"], objects, "the restored objects")
    say(f"{objects} x {size}: PUT {put:.0f}/s, restore {rate:.0f}/s ({100 * rate / put:.0f}%), peak memory {memory >> 20} MiB")
    shutil.rmtree(directory)


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the numbers of objects")
    scale = parser.parse_args().scale
    for size, objects, connections in CASES:
        measure(directory / size, size, max(1, int(objects * scale)), connections)


run_test(body)
