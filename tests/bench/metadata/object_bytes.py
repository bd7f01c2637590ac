"""The space that an object takes in one copy of the metadata, on a node with six drives. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/metadata/object_bytes.py

It adds up the table files after a clean stop. The Raft log and the ballast, which do not grow with the store, are left out."""

import argparse
import subprocess

from markdown_table import say_table
from outcome import check, run_test
from server import ROOT, Server, binary

SIZES = {"64 bytes, stored in the metadata": 64, "9 KiB, stored as shards": 9 << 10}


def metadata_bytes(directory, size, objects):
    with Server(directory) as server:
        command = [binary(), "bench", "--endpoint", server.endpoint, "--op", "put", "--size", str(size), "--once",
                   "--objects", str(objects), "--concurrency", "64"]
        keys = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
        done = subprocess.run(command, env=keys, capture_output=True, text=True, check=False)
        check(done.returncode == 0, done.stdout + done.stderr)
    # A checkpoint shares its tables with the state through hard links.
    copies = [{table.stat().st_ino: table.stat().st_size for table in drive.glob("metadata/**/*.sst")} for drive in server.drives]
    check(any(copies), "the server wrote no metadata tables")
    return max(sum(tables.values()) for tables in copies)


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--objects", type=int, default=100_000, help="of each size")
    objects = parser.parse_args().objects
    say_table(["Object", "Objects", "Bytes of metadata for each"],
              [[name, f"{objects:,}", metadata_bytes(directory / str(size), size, objects) // objects] for name, size in SIZES.items()])


if __name__ == "__main__":
    run_test(body)
