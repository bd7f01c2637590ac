"""Favorites belong to one user, follow their nodes, and end with their user or disk."""

from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi, failure
from disk_tenant import Tenant, run_cases, succeeds
from link_rights import deny, member, set_policy
from outcome import check_equal, run_test, wait_until
from server import Server

FAVORITES_MAX = 500


def mark(disk, *paths):
    for path in paths:
        disk.must("PUT", "favorites", path=path)


def favorites(disk):
    return [entry["path"] for entry in disk.must("GET", "favorites")["entries"]]


def following(tenant, disk):
    disk.fill({"dir/a": b"a", "b": b"b", "secret/": None})
    ann = member(tenant, disk, "ann", "reader")
    mark(ann, "dir/a", "dir", "b", "b")
    disk.move("dir", "moved")
    disk.put("b", b"newer")
    check_equal((favorites(ann), favorites(disk)), (["moved/a", "moved/", "b"], []), "the favorites of two users")
    disk.delete("b")
    check_equal(favorites(ann), ["moved/a", "moved/"], "with one in the trash")
    disk.must("POST", "operations", {"operations": [{"op": "restore", "path": "b"}]})
    ann.must("DELETE", "favorites", node=disk.entry("moved")["id"])
    check_equal(favorites(ann), ["moved/a", "b"], "after a restore and a removal")

    set_policy(tenant, "ann", deny("s3:*", f"{disk.name}/secret/*"),
               deny("s3:ListBucket", disk.name, Condition={"StringLike": {"s3:prefix": "secret/*"}}))
    disk.move("b", "secret/b")
    disk.put("b", b"another file")
    check_equal(favorites(ann), ["moved/a"], "with one out of sight, and another file in its place")
    check_equal([ann.call("PUT", "favorites", path=path).status for path in ("", "none", "secret/b")], [400, 404, 403], "refusals")
    disk.must("DELETE", "members", user="ann")
    check_equal(failure(ann.call("GET", "favorites")), (403, "AccessDenied"), "for a former member")


def many(tenant, disk):
    names = [f"{number:03}" for number in range(FAVORITES_MAX)]
    disk.fill(dict.fromkeys([*names, "more"], b""))
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda name: mark(DiskApi.of(tenant.server, tenant.root).disk(disk.name), name), names[:24]))
    mark(disk, *names[24:], names[0])
    check_equal(failure(disk.call("PUT", "favorites", path="more")), (409, "TooManyFavorites"), "one too many")
    disk.delete(names[0])
    mark(disk, "more")
    check_equal(sorted(favorites(disk)), [*names[1:], "more"], "after a deleted one gave way")


def orphans(tenant, disk):
    disk.fill({"a": b"a"})
    bob, cat = (member(tenant, disk, name, "reader") for name in ("bob", "cat"))
    last = tenant.api.create("swept-last")
    last.fill({"a": b"a"})
    for who in (disk, bob, cat, last):
        mark(who, "a")
    tenant.admin("user", "delete", "bob", "--yes")
    check_equal(favorites(member(tenant, disk, "bob", "reader")), [], "for a new user of the same name")
    last.delete("a")
    last.must("DELETE", "trash", all="true")
    succeeds(last.s3.request("DELETE", f"/{last.name}"))
    tenant.api.create(last.name)

    tenant.server.restart()
    wait_until(lambda: sum("deleted the favorites" in line for line in tenant.server.log_lines()) == 2, 30, "two are swept")
    for who in (disk, cat):
        who.s3.close()
        check_equal(favorites(who), ["a"], "after the sweep")


def body(directory):
    with Server(directory, drives=1) as server:
        run_cases(Tenant(server, "acme"), [following, many, orphans])


if __name__ == "__main__":
    run_test(body)
