"""The portable archive, and other systems in folders to run it in. They need root. GABION_ARCHIVE names an archive to test;
without it, one is made from the programs under test."""

import fcntl
import os
import shutil
import subprocess
import sys
from pathlib import Path

from outcome import check, need
from server import binary

REPOSITORY = Path(__file__).resolve().parents[2]
# Arguments: the root, ro or rw, a folder to mount, its place in the root, the user, and the command.
ENTER = """
    mount --bind "$1" "$1"
    mount -t proc proc "$1/proc"
    mount -t tmpfs tmpfs "$1/dev"
    for device in null urandom; do touch "$1/dev/$device"; mount --bind /dev/$device "$1/dev/$device"; done
    mkdir -m 1777 "$1/dev/shm"
    mount --bind "$3" "$1$4"
    mount -o remount,bind,$2 "$1"
    root=$1 user=$5
    shift 5
    exec /usr/sbin/chroot --userspec="$user" "$root" "$@"
"""


def output_of(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False, **options)
    check(done.returncode == 0, f"{command[-8:]} ended with {done.returncode}: {done.stdout[-1500:]}{done.stderr[-1500:]}")
    return done.stdout


def archive(directory):
    command = (REPOSITORY / "tools/package", "portable", "--binary", binary(), "--output", directory)
    return Path(os.environ.get("GABION_ARCHIVE") or output_of(*command).strip())


def unpack(file, folder):
    folder.mkdir(parents=True)
    output_of("tar", "-xf", file, "--strip-components=1", "-C", folder)


def root_function(*words):
    return output_of("bash", "-euc", '. "$0"; "$@"', REPOSITORY / "tools/debian-root.sh", *words)


def debian(release, root, cache):
    """A copy of a minimal Debian, which is made once in `cache`."""
    need("debootstrap")
    kept, new = Path(cache, release), Path(cache, "new")
    kept.parent.mkdir(parents=True, exist_ok=True)
    with Path(cache, "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not kept.exists():
            shutil.rmtree(new, ignore_errors=True)
            root_function("bootstrap", release, new)
            new.rename(kept)
    output_of("cp", "-a", kept, root)


def entering(root, user, folder, place, mode="rw"):
    """What to put before a command to run it in the root, with `folder` at `place`. The command keeps the process id."""
    for name in ("/proc", "/dev", place):
        Path(f"{root}{name}").mkdir(parents=True, exist_ok=True)
    return ["unshare", "--mount", "sh", "-euc", ENTER, "enter", root, mode, folder, place, user]


def run_without_network(*arguments):
    """Runs this script again with the arguments, with only loopback and with its own /dev/shm, where servers note their ports."""
    script = 'ip link set lo up; mount -t tmpfs tmpfs /dev/shm; exec "$@"'
    command = ["unshare", "--net", "--mount", "sh", "-ec", script, "sh", sys.executable, "-B", sys.argv[0], *arguments]
    check(subprocess.run(command, check=False).returncode == 0, "the part without a network failed")
