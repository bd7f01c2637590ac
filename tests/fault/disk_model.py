"""The same random operations on disks and on a reference tree, through S3, Swift, WebDAV and the disk API, while a cluster of
three nodes is killed, changes leaders and splits between the disks. A disk accepts and refuses what the reference does; every
prefix of its feed is a valid tree; replaying the feed gives the listing; and all protocols list and read the same. One of the
disks is a shared folder, which its member uses while the owner moves it around.

GABION_DISK_SECONDS and GABION_DISK_SEED ask for more. A seed fixes the operations up to the first one that a fault interrupts.
"""

import itertools
import json
import random
import threading
import time
import urllib.parse
from collections import Counter, deque
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial

from cluster import Cluster
from disk_api import DiskApi, digest
from disk_dav import Dav
from disk_operations import Operations, overlaps
from disk_reference import Node, Refused, Tree, is_within
from disk_replica import Replica
from outcome import Failed, check, check_equal, run_test, say, wait_until
from ranges import wait_ranges
from rounds import how_many
from s3 import S3, Credentials, NotSent, Unknown
from server import pause

DISKS = ("first", "second", "third")
PATIENCE = 90
LOST_RESPONSES = 0.06  # the share that is dropped, besides those that the faults cost
STEPS_BETWEEN_FAULTS = 12  # of each disk
STEPS_BETWEEN_COMPARISONS = 20


class Gateways(S3):
    """Sends each request to a random node. Reads are repeated until they are answered, others only if nothing was sent."""

    def __init__(self, cluster, credentials=None):
        self.clients = [cluster.s3(name, timeout=40) for name in cluster.nodes]
        self.last = None  # response
        super().__init__(self.clients[0].host, self.clients[0].port, credentials or cluster.credentials())

    def send(self, method, target, headers, body=b""):
        def attempt():
            is_read = method in ("GET", "HEAD", "PROPFIND")
            try:
                response = self.last = random.choice(self.clients).send(method, target, headers, body)
                if response.status >= 500:
                    raise Unknown(f"{method} {target}: {response}")
                return response
            except Unknown as error:
                if is_read or isinstance(error, NotSent):
                    return None
                raise

        return wait_until(attempt, PATIENCE, f"{method} {target} is answered")


def until_answered(send):
    def attempt():
        try:
            return send()
        except Unknown:
            return None

    return wait_until(attempt, PATIENCE, "a repeated request is answered", step=0.1)


class Model:
    """One disk, its reference tree and its only writer."""

    def __init__(self, cluster, name, seed):
        self.name, self.rng, self.s3 = name, random.Random(f"{seed}/{name}"), Gateways(cluster)
        self.disk, key = self.create(cluster, name), cluster.credentials()
        self.dav = Dav(self.s3, self.disk.name)
        headers = {"host": self.s3.host, "x-auth-user": key.access_key, "x-auth-key": key.secret_key}
        login = self.s3.send("GET", "/auth/v1.0", headers)
        self.account = urllib.parse.urlsplit(login.headers["x-storage-url"]).path
        self.token = login.headers["x-auth-token"]
        self.tree, self.replica = Tree(), Replica(self.disk)
        self.trash = {}  # the nodes of each deleted path, until another operation comes near it
        self.steps, self.outcomes, self.recent = 0, Counter(), deque(maxlen=12)

    def create(self, cluster, name):
        return DiskApi(self.s3).create(name)

    def swift_name(self, path):
        return f"{self.disk.name}/{path}"

    def swift_listing(self):
        return self.swift("GET").body.decode().splitlines()

    def swift(self, method, path="", headers=None, body=b""):
        target = f"{self.account}/{urllib.parse.quote(self.swift_name(path) if path else self.name)}"
        common = {"host": self.s3.host, "x-auth-token": self.token, "content-length": str(len(body))}
        return self.s3.send(method, target, {**common, **(headers or {})}, body)

    def run(self, stop):
        operations = Operations(self)
        try:
            while not stop.is_set():
                self.perform(*operations.choose())
                self.follow_feed()
                self.steps += 1
                if self.steps % STEPS_BETWEEN_COMPARISONS == 0:
                    self.compare()
            self.compare()
        except Failed as failure:
            raise Failed("\n".join([*self.recent, f"{self.disk.name}, step {self.steps}: {failure}"])) from None

    def perform(self, kind, step):
        self.recent.append(f"{kind}: {step.text}")
        after = Tree(self.tree.nodes)
        try:
            step.apply(after)
        except Refused:
            after = None
        restorable = self.trash
        self.trash = {path: nodes for path, nodes in restorable.items() if not any(overlaps(path, each) for each in step.paths)}
        try:
            status = step.send()
            if self.rng.random() < LOST_RESPONSES:
                raise Unknown("the test dropped the response")
        except Unknown as error:
            self.recent.append(f"    no outcome: {error}")
            self.outcomes["repeated" if step.repeatable else "unknown"] += 1
            if not step.repeatable:
                self.resolve(step, after or self.tree)
                return
            status = until_answered(step.send)
        self.recent[-1] += f" -> {status}"
        check((status < 300) == (after is not None), f"the reference {'accepts' if after else 'refuses'} it: {self.s3.last.body}")
        self.outcomes[kind if after else "refused"] += 1
        if after is None:
            self.trash = restorable
            return
        if step.trashes and step.paths[0] in self.tree.nodes:
            self.trash[step.paths[0]] = self.tree.subtree(step.paths[0])
        self.tree = after

    def resolve(self, step, after):
        """Reads what became of an unanswered request. It cannot commit after a later command in the same log."""
        check(until_answered(lambda: self.s3.delete(self.disk.name, "barrier")).ok, "the barrier is refused")
        objects, contents = self.s3.list(self.disk.name), self.disk.contents()
        states = [{path: node.data for path, node in tree.nodes.items()} for tree in (self.tree, after)]
        if step.atomic:
            check(contents in states, f"the disk is neither as before nor as after the request: {sorted(contents)}")
        for path in {*contents, *states[0], *states[1]}:
            check(contents.get(path, "absent") in [state.get(path, "absent") for state in states], f"the request damaged {path}")
        same = {path: node.id for path, node in self.tree.nodes.items() if after.nodes.get(path) == node}
        self.tree = Tree({path: Node(data, path in objects, same.get(path)) for path, data in contents.items()})

    def follow_feed(self):
        changes, self.replica.cursor = self.disk.changes(self.replica.cursor, limit=self.rng.choice((1, 3, 1000)))
        for change in changes:
            self.replica.apply(change)
        fed = self.replica.by_path()
        check_equal(sorted(fed.keys() ^ self.tree.nodes.keys()), [], "differences between the feed and the reference")
        for path, node in self.tree.nodes.items():
            self.tree.nodes[path] = replace(node, id=node.id or fed[path]["id"])
            check_equal(fed[path]["id"], self.tree.nodes[path].id, f"the id of {path}")
            if node.data is not None:
                got = fed[path]["size"], fed[path].get("digest", digest(node.data))
                check_equal(got, (len(node.data), digest(node.data)), f"the size and digest of {path}")

    def compare(self):
        nodes, name = self.tree.nodes, self.disk.name
        self.replica.catch_up(self.disk, limit=self.rng.choice((7, 1000)))
        sizes = {path: None if node.data is None else len(node.data) for path, node in nodes.items()}
        objects = [(path, sizes[path] or 0) for path in sorted(nodes, key=str.encode) if nodes[path].explicit]
        listings = {
            "S3": (list(self.s3.list(name, page=self.rng.choice((5, 1000))).items()), objects),
            "Swift": (self.swift_listing(), [path for path, _ in objects]),
            "WebDAV": (self.dav.walk(), sizes),
            "the disk API": ({path: entry.get("size") for path, entry in self.disk.walk().items()}, sizes),
        }
        for protocol, (got, wanted) in listings.items():
            check(got == wanted, f"{protocol} lists\n{got}\ninstead of\n{wanted}")
        readers = (partial(self.s3.get, name), partial(self.swift, "GET"), partial(self.dav.request, "GET"))
        for path, node in nodes.items():
            if node.data is not None:
                response = self.rng.choice(readers)(path)
                check(response.ok and response.body == node.data, f"{path} reads as {response}")
        trashed = [entry["path"] for entry in self.disk.trash()]
        for path in self.trash:  # a folder that ended with its last file stands for it
            check(any(is_within(path, each) for each in trashed), f"the trash lacks {path}: {trashed}")


class ShareModel(Model):
    """Swift has no shares, so its operations are the owner's, on the folder's path in the whole disk."""

    def create(self, cluster, name):
        self.whole, self.top = super().create(cluster, name), "above/shared/"
        self.node = self.whole.mkdir(self.top)["node"]
        cluster.admin("user", "create", "member")
        key = json.loads(cluster.admin("--json", "key", "create", "member").stdout)
        (share,) = self.whole.must("PUT", "members", {"user": "member", "role": "editor", "node": self.node})["shares"]
        self.s3 = Gateways(cluster, Credentials(key["accessKey"], key["secretKey"]))
        for client in self.s3.clients:
            node = S3(client.host, client.port, self.s3.credentials)
            wait_until(lambda: node.request("HEAD", f"/{share['name']}").ok, PATIENCE, "every node knows the share")
        return DiskApi(self.s3).disk(share["name"])

    def swift_name(self, path):
        return f"{self.name}/{self.top}{path}"

    def swift_listing(self):
        return [key.removeprefix(self.top) for key in super().swift_listing() if key.startswith(self.top) and key != self.top]

    def compare(self):
        former, self.top = self.top, f"{self.rng.choice(('', 'above/', 'above/deeper/'))}shared-{self.rng.getrandbits(40)}/"
        move = {"op": "move", "node": self.node, "if_revision": "*", "path": self.top, "token": self.top}
        wait_until(lambda: "error" not in until_answered(lambda: self.whole.run(move))[0], PATIENCE, "the move of the share")
        until_answered(lambda: self.whole.s3.put(self.name, former + "not shared", b""))
        super().compare()


class Faults:
    """`progress()` waits until each disk has done some more operations."""

    def __init__(self, cluster, rng, progress):
        self.cluster, self.rng, self.progress = cluster, rng, progress
        self.names = {cluster.number_of(name): name for name in cluster.nodes}
        self.unsplit = list(DISKS[1:])

    def some_group(self):
        def groups():
            done = self.cluster.admin("--json", "raft", "status", code=None)
            return done.returncode == 0 and [group for group in json.loads(done.stdout)["items"] if group["leader"]]

        return self.rng.choice(wait_until(groups, PATIENCE, "a group has a leader", step=0.2))

    def split(self):
        if self.unsplit:
            arguments = ["range", "split", "--bucket", self.unsplit.pop(), "--yes"]
            # 5: an answer was lost, and the range begins there by now.
            wait_until(lambda: self.cluster.admin(*arguments, code=None).returncode in (0, 5), PATIENCE, "the split", step=0.3)

    def kill_leader(self):
        victim = self.names[self.some_group()["leader"]]
        self.cluster.kill(victim)
        self.progress()
        self.cluster.start(victim)

    def transfer(self):
        group = self.some_group()
        heir = self.rng.choice(sorted(self.names.keys() - {group["leader"]}))
        self.cluster.admin("raft", "transfer", "--to", heir, "--group", group["group"], code=None)

    def kill_all(self):
        self.cluster.kill(*self.cluster.nodes)
        self.cluster.start(*self.cluster.nodes)


def body(directory):
    seed, end = how_many("GABION_DISK_SEED", 16), time.monotonic() + how_many("GABION_DISK_SECONDS", 0)
    with Cluster(directory / "cluster", nodes=3, drives_per_node=1) as cluster, ThreadPoolExecutor(len(DISKS)) as pool:
        models, stop = [kind(cluster, name, seed) for kind, name in zip((Model, Model, ShareModel), DISKS)], threading.Event()
        inside = cluster.admin("range", "split", "--bucket", DISKS[0], "--key", "a", "--yes", code=None)
        check(inside.returncode != 0 and "disk" in inside.stderr, f"a split within a disk: {inside.stdout}{inside.stderr}")

        def progress():
            goals = [model.steps + STEPS_BETWEEN_FAULTS for model in models]
            while any(model.steps < goal for model, goal in zip(models, goals)):
                for writer in writers:
                    if writer.done():
                        writer.result()
                pause(0.05)

        faults = Faults(cluster, random.Random(seed), progress)
        cycle = [faults.kill_leader, faults.split, faults.transfer] * 2 + [faults.kill_all]
        writers = [pool.submit(model.run, stop) for model in models]
        try:
            for count, fault in enumerate(itertools.cycle(cycle), 1):
                progress()
                fault()
                if count >= len(cycle) and time.monotonic() >= end:
                    break
            progress()
        finally:
            stop.set()
        for writer in writers:
            writer.result()
        wait_ranges(cluster, len(DISKS))
        outcomes = sum((model.outcomes for model in models), Counter())
        say(f"{count} faults, {sum(model.replica.applied for model in models)} changes: {dict(sorted(outcomes.items()))}")
        check(outcomes["unknown"] + outcomes["repeated"] > 0 and outcomes["refused"] > 10, "the operations prove too little")


if __name__ == "__main__":
    run_test(body)
