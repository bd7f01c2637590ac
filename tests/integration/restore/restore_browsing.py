"""An operator browses a backup by time and folder, and restores a copy that its user can open."""

import json

from console_api import Console
from disaster import Repository, flush, moment, restore
from disk_tenant import Tenant, succeeds
from operator_cli import admin
from outcome import check, check_equal, run_test, say
from server import Server

MANY = [f"many/{number:04}" for number in range(1100)]  # more than the repository reads at once


class World:
    def __init__(self, server, directory):
        self.server = server
        self.tenant = tenant = Tenant(server, "acme")
        self.ann, self.bob = tenant.user("ann"), tenant.user("bob")
        self.console = Console.of_root(server)
        team, s3 = tenant.api.create("team", title="财务"), tenant.api.s3
        files = {"a.txt": b"first", "plans/q1.txt": b"plan", "plans/old/x": b"x", "secret": b"s", "z.txt": b"z"}
        team.fill({**files, **dict.fromkeys(MANY, b"")})
        team.mkdir("empty")
        for user in ("ann", "bob"):
            team.share("editor", user=user)
        succeeds(s3.create_bucket("flat"))
        for key in ("a", "b/", "b/c/d", "b/e", "b0"):
            succeeds(s3.put("flat", key, b""))
        Repository(directory).add(server)
        self.then = moment()
        team.put("a.txt", b"second one")
        team.delete("plans")
        flush(server)

    def request(self, bucket, **more):
        return self.console.send("POST", "admin/restores/folders", {"backup": "main", "tenant": "acme", "bucket": bucket, **more})

    def folder(self, bucket, **more):
        """The sizes by key, of all pages."""
        items = []
        while True:
            answer = self.request(bucket, **more)
            check(answer.ok, f"browsing {bucket} with {more}: {answer}")
            page = json.loads(answer.body)
            items += [(item["key"], item.get("bytes")) for item in page["items"]]
            if "next" not in page:
                return items
            more["after"] = page["next"]


def browsing(world):
    top = [("a.txt", 5), ("empty/", None), ("many/", None), ("plans/", None), ("secret", 1), ("z.txt", 1)]
    check_equal(world.folder("team", at=world.then), top, "the disk then")
    check_equal(world.folder("team"), [("a.txt", 10), *top[1:3], *top[4:]], "the disk now")
    check_equal(world.folder("team", at=world.then, prefix="plans/"), [("plans/old/", None), ("plans/q1.txt", 4)], "a folder")
    check_equal(world.folder("team", prefix="plans/"), [], "the deleted folder")
    check_equal([key for key, _ in world.folder("team", prefix="many/")], MANY, "a folder of several pages")
    check_equal(world.folder("team", after="many/"), top[4:], "what follows a folder")
    check_equal(world.folder("flat"), [("a", 0), ("b/", None), ("b0", 0)], "a bucket")
    check_equal(world.folder("flat", prefix="b/"), [("b/c/", None), ("b/e", 0)], "a folder of a bucket")
    early = world.request("team", at="2020-01-01T00:00:00Z")
    check(early.status == 400 and b"it can be restored" in early.body, f"a time that the backup lacks: {early}")
    for more in ({"prefix": "plans"}, {"at": "noon"}, {"prefx": "plans/"}):
        check_equal(world.request("team", **more).status, 400, f"the status for {more}")
    check_equal(world.request("none").status, 404, "the status for an unknown bucket")


def guards(world):
    root = Console(world.server.admin_port)
    root.must("POST", "session", {"access_key": world.tenant.root.access_key, "secret_key": world.tenant.root.secret_key})
    answer = root.send("POST", "admin/restores/folders", {"backup": "main", "tenant": "acme", "bucket": "team"})
    check_equal(answer.status, 403, "the status for a tenant's root")
    world.tenant.admin("destroy", "object", "team", "secret", "--confirm", "secret")
    check("secret" not in dict(world.folder("team", at=world.then)), "a destroyed file is listed")


def copies(world):
    source = ("--tenant", "acme", "--at", world.then, "--prefix", "plans/")
    restore(world.server, *source, "--bucket", "team", "--to", "for-ann", "--reader", "ann")
    shown = {disk["name"]: (disk.get("title"), disk["role"]) for disk in world.ann.disks()}
    check_equal((shown["team"], shown["for-ann"]), (("财务", "editor"), (None, "reader")), "Ann's disks")
    check_equal(world.ann.disk("for-ann").read("plans/q1.txt"), b"plan", "the restored file")
    check(world.bob.s3.get("for-ann", "plans/q1.txt").status == 403, "another member can read the copy")
    for bucket, user, text in (("flat", "ann", "only the copy of a disk"), ("team", "nobody", "no user named")):
        done = admin(world.server, "backup", "restore", "main", *source, "--bucket", bucket, "--to", "copy", "--reader", user, code=None)
        check(done.returncode != 0 and text in done.stderr, f"a copy of {bucket} for {user}: {done}")


def body(directory):
    with Server(directory / "node", drives=1) as server:
        world = World(server, directory)
        for case in (browsing, copies, guards):
            say(case.__name__)
            case(world)


if __name__ == "__main__":
    run_test(body)
