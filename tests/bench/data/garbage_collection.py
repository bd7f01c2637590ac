"""How fast garbage collection is beside the fastest deletes. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/data/garbage_collection.py

Objects that are just too large to be stored inline are deleted with DeleteObjects during their grace period. The server is then
restarted with a short one, so that it does nothing but collect them and compact.
"""

import argparse
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from outcome import check, run_test, say, wait_until
from server import ROOT, Server, binary

BUCKET = "data"
PER_REQUEST = 1000


def fill(server, count):
    options = f"--bucket {BUCKET} --op list --size 9KiB --objects {count} --concurrency 128 --duration 1s --warmup 0s"
    subprocess.run([binary(), "bench", "--endpoint", server.endpoint, *options.split()], check=True, stdout=subprocess.DEVNULL,
                   env={**os.environ, "AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key})
    return list(server.s3().list(BUCKET))


def delete(server, keys):
    def request(first):
        answer = server.s3().delete_many(BUCKET, keys[first:first + PER_REQUEST])
        check(answer.ok and b"<Error>" not in answer.body, f"DeleteObjects: {answer}")
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(request, range(0, len(keys), PER_REQUEST)))


def measure(server, what, count, action):
    began, cpu = time.monotonic(), server.metric_sum("process_cpu_seconds_total")
    action()
    seconds, cpu = time.monotonic() - began, server.metric_sum("process_cpu_seconds_total") - cpu
    say(f"{what}: {seconds:.1f} s, {count / seconds:.0f} objects/s, {cpu / count * 1e6:.0f} µs of CPU for each")


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--objects", type=int, default=120_000)
    count = parser.parse_args().objects
    with Server(directory) as server:
        keys = fill(server, count)
        measure(server, "delete", count, lambda: delete(server, keys))
        server.stop()
        time.sleep(1)
        server.arguments = ["--gc-grace", "1"]
        server.start()

        def collected():
            return server.metric_sum("gabion_gc_entries_total") == count

        def compacted():
            return sum(drive_bytes(drive) for drive in server.drives) < count * 1024

        measure(server, "collect", count, lambda: wait_until(collected, 3600, "the queue is empty", step=0.1))
        measure(server, "wait for compaction", count, lambda: wait_until(compacted, 3600, "the space is free", step=0.1))


def drive_bytes(drive):
    listed = subprocess.run(["du", "-sB1", drive / "segments"], check=False, capture_output=True, text=True)
    return int(listed.stdout.split()[0])


if __name__ == "__main__":
    run_test(body)
