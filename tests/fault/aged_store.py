"""An aged store never serves a wrong byte. Three tenants fill a node until its metadata has hundreds of table files, few of which
may be open. Then come rounds of what happens to a store over the years, and after each round it is read as real clients read it.

    aged_store.py [ROUND...]       only these rounds, after the first
    GABION_AGED_OBJECTS=5000000    the number of objects

To add a round, write a function that changes the store and its model, and list it in ROUNDS. It may return the nodes to read
through. Read patterns are in aged_reads.py.
"""

import json
import os
import sys
import threading
import time
from datetime import timedelta

from aged_disk import AgedDisk
from aged_model import BULK, MIXED, SIZES, TENANTS, Store, retried, succeed
from aged_reads import read_like_clients
from outcome import check, check_equal, run_test, say, wait_until
from ranges import begin_split, settled
from s3 import Unknown
from shifted import DAY, content_md5, shifted_environment

OBJECTS = int(os.environ.get("GABION_AGED_OBJECTS", "48000"))
TABLES_MIN = 200
# Longer than the retention of the audit log (90 days), of keys awaiting deletion, of journals and of deleted data.
LATER = 100 * DAY
LIFECYCLE = """<LifecycleConfiguration><Rule><ID>expire</ID><Status>Enabled</Status><Filter><Prefix>expiring/</Prefix></Filter>
<Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>"""


def restart(store, environment=(), signal="TERM"):
    cluster = store.cluster
    cluster.kill(*cluster.nodes, signal=signal)
    cluster.start(*cluster.nodes, environment=list(environment))
    cluster.wait_up()


def restart_later(store, seconds):
    store.shift += seconds
    restart(store, [f"{name}={value}" for name, value in shifted_environment(store.shift).items()])
    check(store.cluster.admin("clock", "accept", "--yes", code=None).returncode in (0, 1), "the later time was not accepted")


def kill(store):
    """SIGKILL in the middle of writes: the state is recovered from old tables and the log."""
    acknowledged = []

    def write():
        client = store.client("acme")
        while True:
            key = f"killed/{len(acknowledged) % 20}"
            data = store.content("acme", MIXED, key, SIZES[len(acknowledged) % 7])
            try:
                if client.put(MIXED, key, data).ok:
                    store.objects["acme", MIXED, key] = data
                    acknowledged.append(key)
            except Unknown:
                unanswered.append((key, data))
                return

    unanswered: list = []
    writer = threading.Thread(target=write, daemon=True)
    writer.start()
    wait_until(lambda: len(acknowledged) >= 30, store.patience, "writes are acknowledged")
    store.cluster.kill("n1")
    writer.join()
    store.cluster.start("n1")
    key, data = unanswered[0]
    if retried(store.client("acme").get, MIXED, key).body == data:
        store.objects["acme", MIXED, key] = data


def use_swift(store):
    """A large object, a symlink, and an object that expires when the clock is moved. Later rounds also read through Swift."""
    account = store.swift("acme")

    def put(key, data, headers=None):
        account.must("PUT", f"{MIXED}/{key}", headers, data)
        store.objects["acme", MIXED, key] = data
        return data

    segments = {f"swift/segment-{size}": size for size in (200, SIZES[-1], SIZES[-3])}
    whole = b"".join(put(key, store.content("acme", MIXED, key, size)) for key, size in segments.items())
    manifest = json.dumps([{"path": f"/{MIXED}/{key}"} for key in segments])
    account.must("PUT", f"{MIXED}/swift/large", body=manifest, query="multipart-manifest=put")
    store.objects["acme", MIXED, "swift/large"] = whole
    target = "swift/segment-200"
    etag = account.must("HEAD", f"{MIXED}/{target}").headers["etag"]
    account.must("PUT", f"{MIXED}/swift/link", {"X-Symlink-Target": f"{MIXED}/{target}", "X-Symlink-Target-Etag": etag}, b"")
    store.objects["acme", MIXED, "swift/link"] = store.objects["acme", MIXED, target]
    put("expiring-by-swift", store.content("acme", MIXED, "expiring-by-swift", 40_000), {"X-Delete-After": str(50 * 86400)})
    store.swift_expiring.append("expiring-by-swift")


def use_disk(store):
    """From now on every round also changes and reads a disk."""
    store.disk = AgedDisk(store)


def split_in_half(store, keys):
    """Does not wait for the two groups to remove each other's rows: the next rounds run while they do."""
    group = begin_split(store.cluster, f"{keys.tenant}:{BULK}", keys.key(keys.live // 2))

    def serves():
        return any(item["group"] == group and item["leader"] for item in store.admin("range", "ls")["items"])

    wait_until(serves, store.patience, f"the new group {group} has a leader", step=0.2)


def wait_for_splits(store):
    wait_until(lambda: settled(store.cluster), store.patience, "the groups have removed the rows that moved", step=0.3)


def split_range(store):
    """The new group starts from a copy of the tables, none of which it has opened."""
    split_in_half(store, store.bulk["globex/small/"])


def rotate_keys(store):
    """A tenant's key, until the data keys under it are rewrapped. The master key's rotation goes on during the next rounds."""
    store.admin("kms", "rotate", "acme")

    def rewrapped():
        return store.admin("kms", "ls").get("rewrapping", {}).get("ended")

    wait_until(rewrapped, store.patience, "the data keys are rewrapped", step=0.5)
    check(store.admin("cluster", "rotate-master-key")["changing"], "the master key's rotation begins")


def delete_most(store):
    """Leaves a hundredth of one set of keys, and a fifth of two others."""
    for prefix, share in (("globex/small/", 100), ("globex/wide/", 5), ("default/wide/", 5)):
        keys = store.bulk[prefix]
        client = store.client(keys.tenant)
        left = max(10, keys.live // share)
        for start in range(left, keys.live, 1000):
            batch = [keys.key(number) for number in range(start, min(start + 1000, keys.live))]
            answer = succeed(client.delete_many, BULK, batch)
            check(b"<Error>" not in answer.body, f"DeleteObjects: {answer}")
        keys.live = left


def move_clock(store):
    """Everything that expires does so, and takes nothing else with it."""
    client = store.client("acme")
    client.put_document(f"/{MIXED}", "lifecycle", LIFECYCLE)
    expiring = [f"expiring/{size}" for size in SIZES]
    for key, size in zip(expiring, SIZES):
        store.put(client, "acme", MIXED, key, size)
    succeed(client.copy, MIXED, "outlives-its-source", MIXED, expiring[-1])
    store.objects["acme", MIXED, "outlives-its-source"] = store.objects["acme", MIXED, expiring[-1]]
    succeed(client.request, "PUT", "/locked", (), {"x-amz-bucket-object-lock-enabled": "true"})
    until = (client.now() + timedelta(days=60)).strftime("%Y-%m-%dT%H:%M:%SZ")
    lock = {"x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": until, **content_md5(b"record")}
    version = [("versionId", succeed(client.put, "locked", "record", b"record", lock).headers["x-amz-version-id"])]
    check_equal(client.request("DELETE", "/locked/record", version).status, 403, "deleting a locked version")
    store.admin("kms", "create", "--tenant", "globex", "retired")
    store.admin("kms", "delete", "globex/retired", "--days", "30")

    def shards():
        return sum(drive["shards"] for drive in store.cluster.drives())

    before = shards()
    restart_later(store, LATER)
    client = store.client("acme")
    wait_until(lambda: not client.list(MIXED, "expiring"), store.patience, "the expired objects are deleted", step=0.2)
    store.objects.update({("acme", MIXED, key): None for key in expiring + store.swift_expiring})
    succeed(client.request, "DELETE", "/locked/record", version)

    def key_destroyed():
        keys = store.admin("kms", "ls")["items"]
        return all(key["state"] == "destroyed" for key in keys if key["name"] == "globex/retired")

    wait_until(key_destroyed, store.patience, "the key that awaited deletion is destroyed", step=0.2)
    wait_until(lambda: shards() < before, store.patience, "garbage collection frees shards", step=0.2)
    if store.disk:
        store.disk.expire(lambda: restart_later(store, DAY))


def lead_everything(store, node):
    """Makes `node` the leader of all groups, so that reads are answered from its copy of the state."""
    name = store.cluster.number_of(node)

    def leads():
        others = [group["group"] for group in store.admin("raft", "status")["items"] if group["leader"] != name]
        for group in others:
            store.cluster.admin("raft", "transfer", "--to", name, "--group", group, code=None)
        return not others

    wait_until(leads, store.patience, f"{node} leads all groups", step=0.3)
    return [node]


def join_nodes(store):
    """Two nodes join and receive the state."""
    wait_until(lambda: not store.admin("cluster", "master-key")["changing"], store.patience, "the rotation ends", step=0.3)
    store.cluster.add()
    return lead_everything(store, store.cluster.add())


def return_after_split(store):
    """A member that was down during a split receives the new group's state when it returns."""
    cluster = store.cluster
    wait_for_splits(store)
    lead_everything(store, "n1")
    cluster.kill("n2")
    split_in_half(store, store.bulk["globex/wide/"])
    store.churn()
    cluster.start("n2")
    cluster.wait_up()
    return lead_everything(store, "n2")


def kill_all(store):
    """Every node starts cold, the last one from state that was transferred."""
    restart(store, signal="KILL")
    return lead_everything(store, list(store.cluster.nodes)[-1])


def read_everything(store):
    """Not a sample: every byte of every bulk object."""
    for keys in store.bulk.values():
        report = store.bench(keys, "--op", "get", "--verify", "--no-prefill", "--once")
        check_equal(report["errors"], {}, f"errors in reading everything under {keys.prefix}")
        check_equal(report["operations"]["GET"]["count"], keys.live, f"verified objects under {keys.prefix}")


def deep_scrub(store):
    """The cluster's own verification agrees with the model."""
    wait_for_splits(store)
    store.cluster.admin("scrub", "start", "--deep", "--wait", timeout=store.patience)
    findings = store.admin("scrub", "status")["job"]["findings"]
    stored = sum(keys.live for keys in store.bulk.values()) + sum(data is not None for data in store.objects.values())
    stored += store.disk.stored_objects() if store.disk else 0
    check_equal(findings["verifiedObjects"], stored, f"objects that the deep scrub verified: {findings}")
    check_equal(store.admin("repair", "lost")["items"], [], "lost objects")


ROUNDS = (
    kill,
    use_swift,
    use_disk,
    split_range,
    rotate_keys,
    delete_most,
    move_clock,
    read_everything,
    join_nodes,
    return_after_split,
    kill_all,
    deep_scrub,
)


def run_round(store, change):
    began = time.monotonic()
    store.churn()
    nodes = change(store) or ["n1"]
    reads = sum(read_like_clients(store, node, f"after {change.__name__}") for node in nodes)
    say(f"{change.__name__}: {reads} correct reads, {time.monotonic() - began:.1f} s")


def body(directory):
    unknown = set(sys.argv[1:]) - {change.__name__ for change in ROUNDS}
    check(not unknown, f"unknown rounds: {sorted(unknown)}")
    store = Store(directory, OBJECTS)
    with store.cluster:
        began = time.monotonic()
        store.fill()
        written = sum(keys.written for keys in store.bulk.values())
        say(f"{written} objects of {len(TENANTS)} tenants, {time.monotonic() - began:.1f} s")
        run_round(store, restart)
        say(f"{store.tables()} table files")
        check(store.tables() >= TABLES_MIN, f"the store must have at least {TABLES_MIN} table files")
        for change in ROUNDS:
            if change.__name__ in sys.argv[1:] or len(sys.argv) == 1:
                run_round(store, change)


if __name__ == "__main__":
    run_test(body)
