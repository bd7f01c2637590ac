"""The backup repository of a recorded drive set verifies without a cluster, and a new cluster that is recovered from it answers
as the release did. recorded_drives.py continues the repository. Arguments: archives; by default one of each release since 0.2.0.
"""

import json
import shutil
import subprocess
import sys

from answers import check_answers
from drive_set import PASSPHRASE, REPOSITORY, SECONDS, DriveSet, recordings, shift_for, unpack
from outcome import check, check_equal, run_test, say
from record_level_2 import SECOND_PASSPHRASE
from record_level_5 import set_prices
from server import binary, clean_environment

SOURCE = ("--from", REPOSITORY, "--passphrase-file", PASSPHRASE)


def verify(directory):
    command = [binary(), "backup", "verify", *SOURCE, "--json"]
    done = subprocess.run(command, cwd=directory, env=clean_environment(directory), capture_output=True, text=True, check=False)
    check_equal(done.returncode, 0, f"gabion backup verify: {done.stdout}{done.stderr}")
    summary = json.loads(done.stdout)
    check(summary["readVersions"] == summary["versions"] > 0, f"not all versions were read: {summary}")
    return summary["versions"]


def recover(archive, directory):
    manifest, name = unpack(archive, directory), f"{archive.parent.name}/{archive.name}"
    for node in directory.glob("n[0-9]"):
        shutil.rmtree(node)
    versions = verify(directory)
    if manifest["level"] >= 2:
        (directory / PASSPHRASE).write_text(SECOND_PASSPHRASE)
    drives = DriveSet(directory, 1, shift_for(manifest))
    if manifest["level"] >= 5:
        set_prices(drives, "USD")  # the closed bill keeps its own list
    drives.create()
    drives.admin("backup", "restore", "--cluster", *SOURCE, "--yes", f"--wait={SECONDS}")
    drives.admin("backup", "restore", "--resume")
    for part in ("requests", "commands"):
        manifest[part] = [entry for entry in manifest[part] if entry["backed_up"]]
    for entry in manifest["requests"]:  # a disk's journal names who deleted a file, and a recovery starts a new journal
        entry["answer"] = {path: value for path, value in entry["answer"].items() if not path.endswith(".deleted_by")}
    check_answers(drives, manifest, f"{name}, recovered")
    drives.stop()
    say(f"{name}: {versions} versions are sound, and {len(manifest['requests']) + len(manifest['commands'])} answers unchanged")


def body(directory):
    archives = [archive for archive in recordings("one-node-stopped.tar.xz", sys.argv[1:]) if archive.parent.name != "0.1.0"]
    check(archives, "no backup repository is recorded")
    for number, archive in enumerate(archives):
        recover(archive, directory / str(number))


if __name__ == "__main__":
    run_test(body)
