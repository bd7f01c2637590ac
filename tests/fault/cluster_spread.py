"""A cluster grows from three to six metadata nodes under load. Its ranges split by size and its groups spread by themselves, no
request fails, and nothing is lost."""

from cluster import Cluster, check_cluster, filled
from outcome import check, check_equal, run_test, say, wait_until
from ranges import ALL_ROLES, StrictLoad, ranges, settled, wait_placed
from server import pause

BUCKET = "data"
SIZES = (300, 2000, 40_000)
NODES = [f"n{number}" for number in range(1, 7)]


class PacedLoad(StrictLoad):
    def _step(self, client, rng, keys):
        pause(0.03)
        return super()._step(client, rng, keys)


def is_spread(items):
    return len(items) >= 4 and {node for item in items for node in item["members"]} == set(NODES)


def check_refusals(cluster):
    check(ranges(cluster)["policy"]["automatic"], "a new cluster does not split by itself")
    for words, code, reason in (
            ("auto maybe", 2, "neither on nor off"), ("auto on --split-size much", 2, "not a size"),
            ("auto on --split-size 1", 2, "splitBytes"), ("auto on --split-rate fast", 2, "not a number"),
            ("move 0 --from n1 --to n2", 5, "group 0 chooses its own voters"), ("move 77 --from n1 --to n2", 4, "no group 77")):
        check(reason in cluster.admin("range", *words.split(), code=code).stderr, f"range {words} does not say: {reason}")


def body(directory):
    with Cluster(directory / "cluster", nodes=3, drives_per_node=2, settings=[ALL_ROLES]) as cluster:
        ledger = filled(cluster, directory, BUCKET, [2000], count=100)
        check_refusals(cluster)
        load = PacedLoad(cluster, ledger, BUCKET, workers=2, keys_per_worker=4, sizes=SIZES, seed=5).start()
        cluster.admin("range", "auto", "on", "--split-size", "80KiB")
        for _ in range(3):
            cluster.add()
        wait_until(lambda: is_spread(settled(cluster) or []), 180, "the groups spread", step=0.3)
        cluster.admin("range", "auto", "off")
        items = wait_placed(cluster, is_spread, "the last move ends")
        say("; ".join(f"group {item['group']} on {','.join(item['members'])}" for item in items))
        check_equal(items[0]["members"], NODES[:3], "the members of group 0")
        check(len(load.successes) > 20, "there was no load")
        load.stop()
        check_cluster(cluster, ledger, "on six nodes", names=["n1", "n6"])


if __name__ == "__main__":
    run_test(body)
