"""A range splits by size when overwrites make it grow while the number of its objects stays the same."""

from cluster import Cluster
from outcome import check, check_equal, run_test, wait_until
from payload import stream
from ranges import ALL_ROLES, ranges

OBJECTS = 100
PATIENCE = 60


def write_all(s3, size):
    for number in range(OBJECTS):
        check(s3.put("data", f"{number:03}", stream(number, size)).ok, "a PUT failed")


def body(directory):
    with Cluster(directory / "cluster", nodes=3, drives_per_node=1, settings=[ALL_ROLES]) as cluster:
        s3 = cluster.s3()
        cluster.admin("range", "auto", "off")
        check(s3.create_bucket("data").ok, "the bucket cannot be made")
        write_all(s3, 10)
        cluster.admin("range", "auto", "on", "--split-size", "250KiB")
        wait_until(lambda: ranges(cluster)["items"][0].get("bytes", 0) > 50 * OBJECTS, PATIENCE, "the range is measured", step=0.2)
        check_equal(len(ranges(cluster)["items"]), 1, "the ranges of tiny objects")
        write_all(s3, 4000)
        wait_until(lambda: len(ranges(cluster)["items"]) > 1, PATIENCE, "the range splits", step=0.2)


if __name__ == "__main__":
    run_test(body)
