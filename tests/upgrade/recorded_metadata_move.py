"""The metadata of a node of release 0.3.0 moves to drives of its own, but only once the upgrade is finished."""

from pathlib import Path

from drive_set import SECONDS, DriveSet, shift_for, unpack
from outcome import check, run_test, wait_until
from outside import Outside


def has_notice(drives):
    return any(notice["code"] == "METADATA_DRIVES_UNUSED" for notice in drives.admin("cluster", "status")["notices"])


def body(directory):
    manifest = unpack(Path(__file__).resolve().parent / "0.3.0/one-node-stopped.tar.xz", directory / "node")
    drives = DriveSet(directory / "node", 1, shift_for(manifest))
    outside, server = Outside(drives), drives.servers[0]
    for name in ("ssd1", "ssd2"):
        Path(name).mkdir()
    server.environment["GABION_METADATA_DRIVES"] = "ssd{1...2}"
    drives.start()
    server.wait_log("metadata.drives is not used yet")
    wait_until(lambda: has_notice(drives), SECONDS, "the status says that the setting is not in use", step=0.2)
    check(not Path("ssd1/gabion.drive").exists(), "a drive was formatted before the upgrade was finished")
    stored = drives.client(manifest["keys"]["acme"]).get("plain", "kept/small")
    drives.admin("upgrade", "finish", "--yes")
    server.kill()  # the level may not be in the membership file yet
    server.start()
    server.restart()
    wait_until(lambda: all("metadata=no" in (drive / "gabion.drive").read_text() for drive in server.drives), SECONDS,
               "the metadata has left the data drives", step=0.2)
    check(not has_notice(drives), "the notice stays although the drives are in use")
    server.kill()
    server.start()
    moved = drives.client(manifest["keys"]["acme"]).get("plain", "kept/small")
    check(moved.ok and moved.body == stored.body, f"after the move: {moved}")
    server.stop()
    outside.stop()


if __name__ == "__main__":
    run_test(body)
