"""Records a stopped cluster with zones: `record_zones.py FOLDER`. See README.md.

Six nodes are installed zone by zone. The code of STANDARD and the voters of group 0 follow the default rule, and the operator
then sets that rule. In the recording of 0.5.0, which had no rule, neither the metadata nor the data survives the loss of a zone.
"""

import sys
import time
from pathlib import Path

from drive_set import SECONDS, DriveSet
from health import wait_settled
from outcome import check, check_equal, run_test, say, wait_until
from record_drives import CODED, INLINE, SMALL, Recorder
from record_level_5 import survival_rule

ZONES = ("zone-a", "zone-a", "zone-b", "zone-b", "zone-c", "zone-c")  # of n1 to n6
DRIVES_PER_NODE = 3
CODES = {"inline", "3 copies", "4+2"}
BUCKET, COMPRESSED = "zoned", "compressed"


def zoned_set(directory, shift=0):
    drives = DriveSet(directory, len(ZONES), shift, DRIVES_PER_NODE)
    for server, zone in zip(drives.servers, ZONES):
        server.arguments += ["--domain-path", zone]
    return drives


def voters(drives):
    """The names of the voters of group 0."""
    (group,) = [group for group in drives.admin("raft", "status")["items"] if group["group"] == 0]
    return sorted(member["node"] for member in group["members"] if member["role"] == "voter")


def standard_code(drives):
    return next(item["code"] for item in drives.admin("class", "ls")["items"] if item["name"] == "STANDARD")


def block_codes(drives, paths):
    """The code of each block, by BUCKET/KEY."""
    return {path: [block["code"] for block in drives.admin("object", "locate", *path.split("/", 1))["items"]] for path in paths}


def store_objects(r, prefix):
    for name, size in (("inline", INLINE), ("small", SMALL), ("coded", CODED)):
        r.store("root", BUCKET, f"{prefix}/{name}", size)
    data = r.data(100) * 300  # a block is stored as copies only below 8 KiB, and an uncompressed object of that size is inline
    r.put("root", COMPRESSED, f"{prefix}/copies", data)
    r.expect("root", COMPRESSED, f"{prefix}/copies", data)


def body(directory):
    check(len(sys.argv) == 2, "usage: record_zones.py FOLDER")
    archive, drives = Path(sys.argv[1]).resolve() / "zones-stopped.tar.xz", zoned_set(directory)
    r = Recorder(drives)
    drives.servers[0].start()
    for bucket in (BUCKET, COMPRESSED):
        r.send("root", "PUT", f"/{bucket}")
    drives.admin("compression", "set", "on", "--bucket", COMPRESSED)
    for server in drives.servers[1:]:
        drives.join(server)
        wait_settled(drives.servers[0], healthy=False, seconds=SECONDS)  # two nodes have a warning
        say(f"with {server.directory}, STANDARD is {standard_code(drives)}")
        if server is drives.servers[3]:
            store_objects(r, "two-zones")
    drives.wait_complete()
    store_objects(r, "three-zones")
    r.store("root", BUCKET, "three-zones/reduced", SMALL, {"x-amz-storage-class": "REDUCED_REDUNDANCY"})
    r.expect("root", BUCKET, query={"list-type": "2"})
    paths = [f"{bucket}/{key}" for bucket in (BUCKET, COMPRESSED) for key in drives.client(r.keys["root"]).list(bucket)]

    def has_final_codes():
        found = {code for codes in block_codes(drives, paths).values() for code in codes}
        return found == CODES

    wait_until(has_final_codes, 30, "all objects have the code of their class", step=2)
    survival_rule(r, "zone")
    wait_settled(drives.servers[0], seconds=SECONDS)
    check_equal([ZONES[int(name[1:]) - 1] for name in voters(drives)], sorted(set(ZONES)), "the zones of the voters of group 0")
    manifest = r.manifest() | {"standard": standard_code(drives), "voters": voters(drives), "codes": block_codes(drives, paths)}
    manifest["time"] = int(time.time())
    drives.stop()
    drives.pack(archive, manifest)
    say(f"{archive.name}: {archive.stat().st_size} bytes, {manifest['codes']}")


if __name__ == "__main__":
    run_test(body)
