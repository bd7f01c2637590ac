"""Histories of concurrent PUT, conditional PUT, GET, DELETE and LIST are linearizable while the keys that they are about get
groups of their own one after the other, and nodes are killed, stand still, lead in turn and are cut off. GABION_LINEAR_SECONDS
and GABION_LINEAR_SEED ask for more."""

import random
import time

from cluster import Cluster
from cluster_linear import BUCKET, KEYS, check_linearizable, clients_at_work
from faults import can_partition, strike
from histories import selftest
from outcome import check, run_test, say
from ranges import wait_ranges
from rounds import how_many
from server import pause


def split_all(cluster, keys, end):
    """Each key's split is decided as soon as the one before has come to its end, or nearly; as many as there is time for."""
    keys = list(keys)
    while keys and time.monotonic() < end:
        done = cluster.admin("range", "split", "--bucket", BUCKET, "--key", keys[0], "--yes", code=None)
        if done.returncode in (0, 5):  # 5: an answer was lost, and it begins there by now
            keys.pop(0)
        pause(0.5)


def body(directory):
    selftest()
    seconds = how_many("GABION_LINEAR_SECONDS", 40)
    with Cluster(directory / "cluster", nodes=5, partitions=can_partition(), settings=["threads=4"]) as cluster:
        check(cluster.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
        end = time.monotonic() + seconds
        rng = random.Random(how_many("GABION_LINEAR_SEED", 5))
        order = rng.sample(KEYS, len(KEYS))
        with clients_at_work(cluster, end, lambda until: split_all(cluster, order, until)) as histories:
            count = strike(cluster, rng, end)
        cluster.wait_up()
        made = len(cluster.admin_json("range", "ls")["items"]) + len(cluster.admin_json("range", "ls")["splits"])
        wait_ranges(cluster, made)
        check(made > 3, f"only {made - 1} splits prove little")
        total = check_linearizable(histories, directory)
        say(f"{total} operations ({histories.operations}) over {count} faults and {made - 1} splits are linearizable")


if __name__ == "__main__":
    run_test(body)
