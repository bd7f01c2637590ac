"""One tenant writes large objects and another small ones, whose shards pass theirs on the only drive. The power goes in the midst
of it, and all that was acknowledged is there afterwards. GABION_SHARED_CUTS sets how often."""

import itertools
import os
import random
from concurrent.futures import ThreadPoolExecutor

from lossy import LossyDisk
from outcome import check, run_test, wait_until
from s3 import Unknown
from server import Server
from tenancy import Admin, client

SIZES = {"large": 5_000_000, "small": 20_000}  # by tenant
CLIENTS = 2  # of each


def content(tenant, key):
    return random.Random(key).randbytes(SIZES[tenant])


def write_until_cut(s3, tenant, prefix, acknowledged):
    try:
        for key in (f"{prefix}-{number}" for number in itertools.count()):
            check(s3.put("data", key, content(tenant, key)).ok, f"{key} of {tenant} is taken")
            acknowledged.append(key)
    except Unknown:
        return


def write_and_kill(server, credentials, cut):
    """The keys that were acknowledged, by tenant."""
    keys = {tenant: [] for tenant in SIZES}
    with ThreadPoolExecutor(CLIENTS * len(SIZES)) as pool:
        writers = [pool.submit(write_until_cut, client(server, credentials[tenant]), tenant, f"{cut}-{number}", keys[tenant])
                   for tenant in SIZES for number in range(CLIENTS)]
        try:
            wait_until(lambda: len(keys["large"]) > 2 and server.metric_sum("gabion_drive_passing_batches_total") > 2, 60,
                       "small shards pass large ones")
        finally:
            server.kill()
    for writer in writers:
        writer.result()
    return keys


def body(directory):
    with LossyDisk(directory) as disk, Server(directory / "server", drives=disk.drives(1)) as server:
        credentials = {tenant: Admin(server).key("tenant", "create", tenant) for tenant in SIZES}
        for tenant in SIZES:
            check(client(server, credentials[tenant]).create_bucket("data").ok, f"a bucket of {tenant}")
        for cut in range(int(os.environ.get("GABION_SHARED_CUTS", 4))):
            written = write_and_kill(server, credentials, cut)
            disk.command("crash drop" if cut % 2 == 0 else f"crash torn {cut}")
            server.start()
            for tenant, keys in written.items():
                s3 = client(server, credentials[tenant])
                for key in keys:
                    check(s3.get("data", key).body == content(tenant, key), f"{key} of {tenant} after the power cut")


if __name__ == "__main__":
    run_test(body)
