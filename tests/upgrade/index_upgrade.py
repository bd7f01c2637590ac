"""A cluster of release 0.2.0 gets its block index in the background, across a split and a crash of all nodes. The orphan scan
then removes only orphans, and a rebalance leaves no shard misplaced."""

import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from drive_set import SECONDS, DriveSet, recordings, shift_for, unpack
from outcome import check, check_equal, run_test, wait_until
from payload import stream
from server import ROOT

BUCKET = "indexed"
OBJECTS = 1500  # more than the command that raises the level indexes
SIZE = 9000
KEYS = (ROOT.access_key, ROOT.secret_key)
WAIT = f"--wait={SECONDS}"


def total(drives, metric):
    return sum(server.metric_sum(metric) for server in drives.servers)


def for_all_objects(drives, works):
    def some(first):
        client = drives.client(KEYS, first)
        for number in range(first, OBJECTS, 16):
            check(works(client, f"{number:04}", stream(number, SIZE)), f"object {number}")

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(some, range(16)))


def crash_during_upload(drives):
    client, before = drives.client(KEYS), total(drives, "gabion_drive_shards")
    target, headers = client.head_of("PUT", f"/{BUCKET}/unfinished", payload_hash="UNSIGNED-PAYLOAD")
    lines = [f"PUT {target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items()), f"content-length: {64 << 20}"]
    with socket.create_connection((client.host, client.port), SECONDS) as upload:
        upload.sendall("\r\n".join([*lines, "", ""]).encode() + stream(0, 32 << 20))
        wait_until(lambda: total(drives, "gabion_drive_shards") >= before + 8, SECONDS, "a part of the upload is stored")
        drives.kill()
    drives.start()


def body(directory):
    manifest = unpack(next(a for a in recordings("three-nodes-stopped*", []) if a.parent.name == "0.2.0"), directory / "set")
    drives = DriveSet(directory / "set", manifest["nodes"], shift_for(manifest))
    drives.start()
    check(drives.client(KEYS).create_bucket(BUCKET).ok, "a bucket")
    # A node that started before the others takes a moment longer than the leader to reach their drives.
    clients = [drives.client(KEYS, node) for node in range(len(drives.servers))]
    wait_until(lambda: all(client.put(BUCKET, "0000", stream(0, SIZE)).ok for client in clients), SECONDS, "every node writes")
    for_all_objects(drives, lambda client, key, data: client.put(BUCKET, key, data).ok)

    drives.admin("repair", "pause")
    drives.finish_upgrade()
    drives.admin("range", "split", "--bucket", BUCKET, "--key", "0700", "--yes", WAIT)
    crash_during_upload(drives)
    check_equal(total(drives, "gabion_block_index_complete"), 0, "complete indexes while background work is paused")
    drives.admin("repair", "resume")
    wait_until(lambda: total(drives, "gabion_block_index_complete") > 0, SECONDS, "the index is complete", step=0.3)

    added = Path("added").resolve()
    added.mkdir()
    drives.admin("drive", "add", "n2", str(added), "--yes", WAIT)
    check(total(drives, "gabion_rebalance_shards_total") > 0, "the new drive got no shards")

    drives.admin("orphans", "start", WAIT)
    check(total(drives, "gabion_orphans_bytes_total") >= 4 << 20, "the shards of the unfinished upload were not removed")
    drives.admin("scrub", "start", "--deep", WAIT)  # fails if any shard is not on its drive
    for_all_objects(drives, lambda client, key, data: client.get(BUCKET, key).body == data)
    drives.stop()


if __name__ == "__main__":
    run_test(body)
