"""A small store shows its garbage collection backlog, and gives the space of deleted objects back within seconds."""

import os
from concurrent.futures import ThreadPoolExecutor

from outcome import check, check_equal, run_test, wait_until
from server import Server

BUCKET = "data"
OBJECTS = 1200  # more than one batch
BODY = os.urandom(9 * 1024)


def segment_bytes(server):
    total = 0
    for path in (server.drives[0] / "segments").iterdir():
        try:
            total += len(path.read_bytes().rstrip(b"\0"))  # without zeros that are written ahead
        except FileNotFoundError:  # compacted meanwhile
            continue
    return total


def put_all(server, keys):
    client = server.s3()
    for key in keys:
        check(client.put(BUCKET, key, BODY).ok, f"{key} was not stored")


def body(directory):
    with Server(directory, drives=1) as server:
        client = server.s3()
        check(client.create_bucket(BUCKET).ok, "the bucket cannot be made")
        keys = [f"key{number}" for number in range(OBJECTS)]
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda first: put_all(server, keys[first::8]), range(8)))
        put_all(server, ["kept"])
        for first in range(0, OBJECTS, 1000):
            check(client.delete_many(BUCKET, keys[first : first + 1000]).ok, "DeleteObjects failed")
        server.restart()  # a pass begins at once; the default grace period keeps everything
        wait_until(lambda: server.metric_sum("gabion_gc_backlog_entries") == OBJECTS, 30, "the backlog is shown", step=0.2)
        stored = segment_bytes(server)
        check(stored > OBJECTS * len(BODY), f"only {stored} bytes are stored during the grace period")

        server.arguments = ["--gc-grace", "1"]
        server.restart()
        # These go to the active segment, which a store of this size never fills.
        put_all(server, keys[:300])
        check(server.s3().delete_many(BUCKET, keys[:300]).ok, "DeleteObjects failed")
        wait_until(lambda: server.metric_sum("gabion_gc_entries_total") == OBJECTS + 300, 60, "all is collected", step=0.2)
        wait_until(lambda: server.metric_sum("gabion_gc_backlog_entries") == 0, 30, "the backlog is empty", step=0.2)
        wait_until(lambda: segment_bytes(server) < 1.2 * 2**20, 60, "the space is given back", step=0.2)
        check_equal(server.s3().get(BUCKET, "kept").body, BODY, "the object that was kept")


if __name__ == "__main__":
    run_test(body)
