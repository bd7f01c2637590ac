"""A cluster of release 0.2.0 gets its block index, which outlives a split and a crash of all nodes. A rebalance then leaves no
shard of the recorded objects misplaced, and the orphan scan removes only orphans."""

import socket
from pathlib import Path

from answers import check_answers
from drive_set import SECONDS, DriveSet, shift_for, unpack
from outcome import check, run_test, wait_until
from payload import stream
from record_level_1 import WAIT



def total(drives, metric):
    return sum(server.metric_sum(metric) for server in drives.servers)


def crash_during_upload(drives, keys):
    client, before = drives.client(keys), total(drives, "gabion_drive_shards")
    target, headers = client.head_of("PUT", "/plain/live/unfinished", payload_hash="UNSIGNED-PAYLOAD")
    lines = [f"PUT {target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items()), f"content-length: {64 << 20}"]
    with socket.create_connection((client.host, client.port), SECONDS) as upload:
        upload.sendall("\r\n".join([*lines, "", ""]).encode() + stream(0, 32 << 20))
        wait_until(lambda: total(drives, "gabion_drive_shards") >= before + 8, SECONDS, "a part of the upload is stored")
        drives.kill()
    drives.start()


def body(directory):
    manifest = unpack(Path(__file__).resolve().parent / "0.2.0/three-nodes-stopped.tar.xz", directory / "set")
    drives = DriveSet(directory / "set", manifest["nodes"], shift_for(manifest))
    drives.start()
    keys = manifest["keys"]["acme"]
    # A node that started before the others takes a moment longer than the leader to reach their drives.
    clients = [drives.client(keys, node) for node in range(len(drives.servers))]
    wait_until(lambda: all(client.put("plain", "live/new", stream(0, 9000)).ok for client in clients), SECONDS, "all nodes write")
    drives.admin("range", "split", "--bucket", "acme:plain", "--key", "kept/r", "--yes", WAIT)
    manifest["commands"] = [entry for entry in manifest["commands"] if entry["command"][0] not in ("range", "ring")]
    crash_during_upload(drives, keys)
    wait_until(lambda: total(drives, "gabion_block_index_complete") > 0, SECONDS, "the index is complete", step=0.3)

    added = Path("added").resolve()
    added.mkdir()
    drives.admin("drive", "add", "n2", str(added), "--yes", WAIT)
    check(total(drives, "gabion_rebalance_shards_total") > 0, "the new drive got no shards")

    drives.admin("orphans", "start", WAIT)
    check(total(drives, "gabion_orphans_bytes_total") >= 4 << 20, "the shards of the unfinished upload were not removed")
    drives.admin("scrub", "start", "--deep", WAIT)  # fails if any shard is not on its drive
    check_answers(drives, manifest, "after the rebalance and the orphan scan")
    drives.stop()


if __name__ == "__main__":
    run_test(body)
