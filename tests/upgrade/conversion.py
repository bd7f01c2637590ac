"""The drives of the previous release stay in plaintext until `upgrade finish`. They are then encrypted while the cluster serves,
and the master key and the cluster CA are replaced; recorded_drives.py checks all that they held. With the argument `cuts`, the power fails meanwhile: see fault/key_cuts.py."""

import sys
from pathlib import Path

from drive_set import SECONDS, DriveSet, shift_for, unpack
from outcome import check, check_equal, run_test, wait_until
from released import VERSION
from server import ROOT
from stolen import BUCKET, CONTENT, KEY, key_forms, plant, revealed

sys.path.append(str(Path(__file__).resolve().parents[1] / "fault"))
from key_cuts import KeyCuts  # noqa: E402

RELEASE = Path(__file__).resolve().parent / VERSION
ROOT_KEYS = (ROOT.access_key, ROOT.secret_key)


def planted_set(name, directory):
    manifest = unpack(RELEASE / name, directory)
    drives = DriveSet(directory, manifest["nodes"], shift_for(manifest))
    drives.start()
    return drives, plant(drives.client(ROOT_KEYS), drives.admin)


def exposure(drives):
    return drives.admin("cluster", "status").get("exposure", "")


def convert(drives):
    drives.finish_upgrade()
    # The drives are folders on one device.
    wait_until(lambda: " until " not in (exposure(drives) or " until "), SECONDS, "the drives are encrypted", step=0.2)


def readable(drives):
    return drives.client(ROOT_KEYS).get(BUCKET, KEY).body == CONTENT


def online(name, directory):
    drives, planted = planted_set(name, directory)
    folders = [drive for server in drives.servers for drive in server.drives]
    planted |= key_forms("master key", (folders[0] / "master.key").read_text().split()[0])
    wait_until(lambda: "until the upgrade is finished" in exposure(drives), SECONDS, "the status names the upgrade")
    check({"key", "email address", "master key in digits"} <= set(revealed(folders, planted)), "the search finds nothing")
    old_key, old_authority = drives.admin("cluster", "master-key")["name"], drives.admin("cluster", "status").get("authority")
    convert(drives)

    def rotated():
        check(readable(drives), "the object is not readable")
        key, authority = drives.admin("cluster", "master-key"), drives.admin("cluster", "status").get("authority")
        has_new_authority = not old_authority or (authority["expires"] != old_authority["expires"] and not authority["changing"])
        return key["name"] != old_key and not key["changing"] and has_new_authority

    wait_until(rotated, SECONDS, "the master key and the CA are replaced", step=0.5)
    drives.kill()
    check_equal(revealed(folders, planted), {}, f"what the drives of {name} show")
    drives.start()
    check(readable(drives), "the object is not readable after a restart")
    drives.stop()


def with_cuts(directory):
    drives, _ = planted_set("one-node-stopped.tar.xz", directory)
    drives.stop()
    server = drives.servers[0]
    KeyCuts(directory, server).sweep("conversion", drives.start, lambda: convert(drives), lambda _: 1, lambda: readable(drives))


def body(directory):
    if sys.argv[1:] == ["cuts"]:
        with_cuts(directory / "cuts")
        return
    online("one-node-killed.tar.xz", directory / "one")
    online("three-nodes-stopped.tar.xz", directory / "three")


run_test(body)
