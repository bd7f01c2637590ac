"""Continues, with the program under test, what record_level_3.py left unfinished or changeable on a drive set."""

from continue_level_1 import content
from continue_level_2 import disk_of
from disk_tenant import succeeds
from drive_set import SECONDS
from outcome import check, check_equal, wait_until
from record_level_3 import FIRM, MOVING


def after_start(drives, manifest):
    """Unpacked drives are a copy at another path, so the recorded homes must make the cluster hold its places."""

    def states():
        return {place["state"] for place in drives.admin("place", "ls")["items"]}

    wait_until(lambda: states() == {"held", "reading"}, SECONDS, "a copy of the drives holds its places", step=0.2)
    drives.admin("place", "take-over", "--yes")
    drives.admin("limit", "rm", *FIRM, "--user", "mover")
    windows = [node["name"] for node in drives.admin("node", "ls")["items"] if "maintenanceUntil" in node]
    check_equal(windows, ["n3"] if manifest["nodes"] == 3 else [], "the nodes in maintenance")


def use_disks(drives, manifest):
    desk, shelf, source, target = (disk_of(drives, manifest, "firm", name) for name in ("desk", "shelf", "source", "target"))
    (buried,) = desk.trash()
    desk.do("restore", path=buried["path"], node=buried["id"], deletion=buried["deletion"])
    check_equal(desk.read("reused (restored)"), b"first", "a deleted file whose name was used again")
    succeeds(shelf.s3.delete("shelf", "kept/last"))
    check("kept/" in shelf.walk(), "a folder with a link went with its last key")
    wait_until(lambda: not source.children(), SECONDS, "the recorded move ends", step=0.5)
    check_equal(target.contents("moving/"), MOVING, "the files of the recorded move")


def after_restart(drives, manifest, outside):
    """What changes the recorded answers, and so comes after their last comparison."""
    use_disks(drives, manifest)
    client, upload = drives.client(manifest["keys"]["firm"]), manifest["live"]["conditional"]
    part = f"<Part><PartNumber>1</PartNumber><ETag>{upload['etag']}</ETag></Part>"
    body = f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>"
    response = client.request("POST", "/named/taken", [("uploadId", upload["id"])], body=body.encode())
    check_equal(response.error_code(), "PreconditionFailed", "the completion of an upload whose condition no longer holds")
    fixed = [drive["weight"] for drive in drives.admin("drive", "ls")["items"] if drive.get("fixedWeight")]
    check_equal(fixed, [100] * 3, "the fixed weights of the drives")
    if "large" in manifest["live"]:
        check_equal(outside.client().get("large", "shard").body, content(manifest, "large"), "a shard that owns its pages")
