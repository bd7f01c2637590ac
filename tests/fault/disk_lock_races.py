"""Files are locked at one node while another node changes them, with the disks and their locks in different metadata groups.
Whatever is at a path when its lock is granted stays there, and the holder's save makes no conflict copy."""

import random
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster
from disk_api import DiskApi, put_operation
from disk_dav import Dav
from disk_tenant import succeeds
from outcome import check, check_equal, run_test

ROUNDS = 3
LOCK = b'<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'


def changes(disk, top, paths, cursor):
    node = disk.entry(top)["id"]
    return {
        "rewind": lambda: disk.call("POST", "rewind", {"cursor": cursor}),
        "rename": lambda: Dav(disk.s3, disk.name).transfer("MOVE", top, top + "-renamed"),
        "delete": lambda: disk.attempt("delete", node=node, recursive=True, if_revision="*"),
        "delete-keys": lambda: disk.s3.delete_many(disk.name, paths),
        "batch": lambda: disk.run(*(put_operation(b"Ann's", path=path, if_revision="*") for path in paths)),
        "move": lambda: disk.call("POST", "moves", {"nodes": [node], "disk": "new", "parent": "root"}),
    }


def race(disk, holders, kind, top):
    """Returns the number of locks that were granted."""
    paths = [f"{top}/{number % 2}/{number}" for number in range(6)]
    disk.put(top + "/first", b"old")
    cursor = disk.head()
    disk.fill(dict.fromkeys(paths, b"old"))
    change = changes(disk, top, paths, cursor)[kind]

    def open_file(dav, path):
        response = dav.request("LOCK", path, body=LOCK)
        check(response.status in (200, 201, 409), f"LOCK of {path} has answered {response.status}")
        return response.ok and (dav, path, response.headers["lock-token"], dav.request("GET", path))

    with ThreadPoolExecutor(len(holders) + 1) as pool:
        opening = pool.map(open_file, holders, random.sample(paths, len(holders)))
        pool.submit(change).result()
        opened = [each for each in opening if each]
    for dav, path, token, first in opened:
        check_equal((first.status, dav.request("GET", path).body), (200, first.body), f"{path} under its lock")
        succeeds(dav.request("PUT", path, {"if": f"({token})"}, b"Bob's"))
        succeeds(dav.request("UNLOCK", path, {"lock-token": token}))
    check_equal(disk.must("GET", "locks")["locks"], [], f"the locks after {top}")
    if kind == "move" and opened:
        change()
        moved = disk.api.disk("new").contents(top)
        check_equal({moved[path] for _, path, _, _ in opened}, {b"Bob's"}, "the saved files after the move is repeated")
    return len(opened)


def body(directory):
    with Cluster(directory, nodes=3, drives_per_node=1) as cluster:
        first, *others = cluster.nodes
        api = DiskApi(cluster.s3(first))
        disk, _ = api.create("old"), api.create("new")
        for name in "old", "new":
            cluster.admin("range", "split", "--bucket", name, "--yes", "--wait")
        holders = [Dav(cluster.s3(name), "old") for name in others * 2]
        granted = sum(race(disk, holders, kind, f"{kind}-{number}") for number in range(ROUNDS)
                      for kind in ("rewind", "rename", "delete", "delete-keys", "batch", "move"))
        check(granted > 0, "no lock was granted")
        check_equal([path for path in disk.walk() if "conflict" in path], [], "the conflict copies")


if __name__ == "__main__":
    run_test(body)
