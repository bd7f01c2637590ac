"""The gateway that runs a move between disks dies for good, and another one finishes it. A lock holds at every gateway."""

import contextlib
import random

from cluster import Cluster
from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import succeeds
from outcome import check, check_equal, run_test, wait_until
from s3 import Unknown


def body(directory):
    with Cluster(directory, nodes=3, drives_per_node=1) as cluster:
        doomed = cluster.leader()
        survivor = next(name for name in cluster.nodes if name != doomed)
        api = DiskApi(cluster.s3(survivor))
        old, new = api.create("old"), api.create("new")
        old.fill({f"top/{number % 3}/{number}": b"%d" % number for number in range(90)} | {"open": b"x"})
        succeeds(old.s3.multipart("old", "top/2/large", [random.randbytes(5 << 20), b"end"]))
        wanted = old.contents("top")
        Dav(cluster.s3(doomed), "old").lock("open")
        check_equal(old.s3.put("old", "open", b"y").status, 423, "a write at another gateway than the lock's")

        limit = ("limit", "set", "--tenant", "default", "--bucket", "old", "--requests")
        order = {"nodes": [old.entry("top")["id"]], "disk": "new", "parent": "root"}
        cluster.admin(*limit, "15", via=doomed)
        with contextlib.suppress(Unknown):
            DiskApi(cluster.s3(doomed, timeout=1)).disk("old").call("POST", "moves", order)
        wait_until(lambda: len(new.pages("nodes", "nodes")) > 3, 60, "the move has begun", step=0.2)
        cluster.kill(doomed)
        wait_until(lambda: new.call("GET", "nodes").ok, 60, "there is a new leader", step=0.5)
        check(len(new.walk("top")) < len(wanted), "the move was under way")
        cluster.admin(*limit, "100000", via=survivor)
        wait_until(lambda: old.call("GET", "moves").body == b'{"moves":[]}', 120, "the move has ended", step=1)
        check_equal((new.contents("top"), old.contents(), old.trash()), (wanted, {"open": b"x"}, []), "the disks")


if __name__ == "__main__":
    run_test(body)
