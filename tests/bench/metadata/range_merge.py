"""How long requests pause while a range with thousands of objects is merged, on three nodes."""

import time
from concurrent.futures import ThreadPoolExecutor

from aging_cluster import PATIENCE, replicas, shared_clock, split, start_cluster
from disk_tenant import succeeds
from operator_cli import admin, wait_code
from outcome import check, run_test
from shifted import DAY

OBJECTS = 8000
WRITERS = 16


def write(server, first):
    s3 = server.s3()
    for number in range(first, OBJECTS, WRITERS):
        succeeds(s3.put("small", f"{number:032}", b"0123456789"))


def body(directory):
    with shared_clock(directory) as clock:
        server = start_cluster(directory, clock)[0]
        s3 = server.s3()
        succeeds(s3.create_bucket("small"))
        split(server, "small")
        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(lambda first: write(server, first), range(WRITERS)))
        print(admin(server, "range", "ls").stdout)
        clock.set(31 * DAY)
        wait_code(server, "CLOCK_JUMPED")
        admin(server, "clock", "accept", "--yes")
        s3, longest, end = server.s3(), 0.0, time.monotonic() + PATIENCE
        while replicas(server):
            began = time.monotonic()
            check(began < end, "the range does not merge")
            succeeds(s3.get("small", f"{0:032}"))
            longest = max(longest, time.monotonic() - began)
            time.sleep(0.005)
        check(len(list(s3.list("small"))) == OBJECTS, "objects are missing")
        print(f"{OBJECTS} objects merged; the longest GET took {longest * 1000:.0f} ms")


run_test(body)
