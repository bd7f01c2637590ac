"""A node of release 0.3.0 is upgraded and given metadata drives in one step. Its metadata moves to them, across two crashes."""

from pathlib import Path

from answers import check_answers
from drive_set import SECONDS, DriveSet, shift_for, unpack
from outcome import run_test, wait_until
from outside import Outside


def body(directory):
    manifest = unpack(Path(__file__).resolve().parent / "0.3.0/one-node-stopped.tar.xz", directory / "node")
    drives = DriveSet(directory / "node", 1, shift_for(manifest))
    outside, server = Outside(drives), drives.servers[0]
    for name in ("ssd1", "ssd2"):
        Path(name).mkdir()
    server.environment["GABION_METADATA_DRIVES"] = "ssd{1...2}"
    server.start()
    server.kill()
    # The kill may or may not have interrupted the first copy of group 0, so the test always takes the mark of one away.
    Path("ssd2/metadata/state/current").unlink(missing_ok=True)
    server.start()
    wait_until(lambda: all("metadata=no" in (drive / "gabion.drive").read_text() for drive in server.drives), SECONDS,
               "the metadata has left the data drives", step=0.2)
    server.kill()
    server.start()
    check_answers(drives, manifest, "after the move")
    server.stop()
    outside.stop()


if __name__ == "__main__":
    run_test(body)
