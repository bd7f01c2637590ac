"""The nodes of a recorded drive set, and its archive.

A drive set remembers where it ran, so everything that it remembers is the same on every machine: drives have relative paths, the
backup repository is named through the working directory, and cluster ports and remotes have fixed loopback addresses. It runs at
the time of its recording, so its certificates, locks and links never expire.
"""

import contextlib
import functools
import json
import os
import signal
import subprocess
import time
from pathlib import Path

from outcome import check, check_equal, wait_until
from relay import Relay
from s3 import Credentials
from server import ROOT, Server, binary, clean_environment
from shifted import ShiftedClient, shifted_environment

NETWORK, CLUSTER_PORT = "127.113.0", 11902
MANIFEST = "manifest.json"
REPOSITORY, PASSPHRASE = "repository", "passphrase"  # beside the drives, from level 1 on
LEAVER = "zz-leaver"  # from level 5 on, a tenant that is created after the answers are recorded, and is being deleted
SECONDS = 120
NOT_FOUND, REFUSED = 4, 5  # exit codes of gabion admin
ARCHIVE_BYTES_MAX = 1 << 20


@functools.cache
def front():
    """The fixed address of the first node's S3 port, which recorded remotes and sync clients know. A process keeps it until it
    ends. So only one process on a machine runs drive sets at a time, as their fixed addresses and cluster ids require."""

    def acquired():
        with contextlib.suppress(OSError):
            return Relay(0, f"{NETWORK}.254", CLUSTER_PORT)
        return None

    return wait_until(acquired, 500, f"no other test uses {NETWORK}.254:{CLUSTER_PORT}", step=0.5)


class DriveSet:
    """By default one node with three drives, or three nodes with one each. Changes the working directory to `directory`."""

    def __init__(self, directory, nodes, shift=0, drives_per_node=None):
        self.front = front()
        directory.mkdir(exist_ok=True)
        os.chdir(directory)
        self.shift = shift
        self.environment = shifted_environment(shift)
        self.servers = []
        for number in range(1, nodes + 1):
            arguments = ["--cluster-listen", f"{NETWORK}.{number}:{CLUSTER_PORT}"] if nodes > 1 else []
            arguments += ["--join", f"{NETWORK}.1:{CLUSTER_PORT}"] if number > 1 else []
            arguments += ["--machine-id", f"machine-{number}"]
            self.servers.append(Server(f"n{number}", drives_per_node or 3 // nodes, arguments, environment=self.environment))
        self.front.target_port = self.servers[0].port
        self.front.reset()

    def set_shift(self, shift):
        """While the nodes are stopped."""
        self.shift, self.environment = shift, shifted_environment(shift)
        for server in self.servers:
            server.environment |= self.environment

    def create(self):
        self.servers[0].start()
        for server in self.servers[1:]:
            self.join(server)
        self.wait_complete()

    def join(self, server):
        server.environment["GABION_CLUSTER_TOKEN"] = self.run("cluster", "token").stdout.strip()
        server.start()
        del server.environment["GABION_CLUSTER_TOKEN"]

    def start(self):
        for server in self.servers:
            server.start(wait=False)
        for server in self.servers:
            server.wait_ready(SECONDS)
        self.wait_complete()

    def stop(self):
        """All at once: a node that is left without a quorum is slow to stop."""
        for server in self.servers:
            server.signal(signal.SIGTERM)
        for server in self.servers:
            check_equal(server.wait_exit(SECONDS), 0, f"the exit code after SIGTERM:\n{server.log_tail()}\n")

    def kill(self):
        for server in self.servers:
            server.kill()

    def wait_complete(self):
        """All drives are up, and every metadata group has all its voters."""
        drive_count, voters = sum(len(server.drives) for server in self.servers), min(len(self.servers), 3)

        def complete():
            drives, groups = (self.run("--json", *command) for command in (("drive", "ls"), ("raft", "status")))
            if drives.returncode != 0 or groups.returncode != 0:
                return False
            return [drive["state"] for drive in json.loads(drives.stdout)["items"]] == ["up"] * drive_count and all(
                group["leader"] and [member["role"] for member in group["members"]].count("voter") == voters
                for group in json.loads(groups.stdout)["items"]
            )

        wait_until(complete, SECONDS, "all drives are up and all groups have their voters", step=0.2)

    def run(self, *arguments, credentials=ROOT):
        environment = clean_environment(".") | self.environment
        environment |= {"GABION_ROOT_ACCESS_KEY": credentials.access_key, "GABION_ROOT_SECRET_KEY": credentials.secret_key}
        command = [binary(), "admin", "--endpoint", self.servers[0].admin_endpoint, *arguments]
        return subprocess.run(
            command, env=environment, capture_output=True, text=True, timeout=2 * SECONDS, check=False, stdin=subprocess.DEVNULL
        )

    def admin(self, *arguments, credentials=ROOT):
        done = self.run("--json", *arguments, credentials=credentials)
        check_equal(done.returncode, 0, f"gabion admin {' '.join(arguments)}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout)

    def level(self):
        return self.admin("upgrade", "status")["level"]

    def finish_upgrade(self):
        wait_until(lambda: self.admin("upgrade", "status")["canFinish"], SECONDS, "the upgrade can be finished", step=0.2)
        self.admin("upgrade", "finish", "--yes")
        status = self.admin("upgrade", "status")
        check_equal(status["level"], status["newestLevel"], "the feature level after upgrade finish")

    def client(self, keys, node=0):
        """`keys` is a pair of access key and secret key."""
        return ShiftedClient("127.0.0.1", self.servers[node % len(self.servers)].port, Credentials(*keys), self.shift)

    def files(self):
        return [path for server in self.servers for drive in server.drives for path in drive.rglob("*") if path.is_file()]

    def pack(self, archive, manifest, *others):
        """`others` are further paths below the working directory."""
        Path(MANIFEST).write_text(json.dumps(manifest, indent=1))
        drives = [str(drive) for server in self.servers for drive in server.drives]
        create_archive(archive, MANIFEST, *drives, *others)


def create_archive(archive, *paths):
    # RocksDB's LOG files are diagnostics with absolute paths.
    options = ["--sparse", "--sort=name", "--owner=0", "--group=0", "--exclude=LOG*"]
    exact_times = ["--format=posix", "--pax-option=delete=atime,delete=ctime"]  # a sync client compares nanoseconds
    tar("--create", archive, *options, *exact_times, *paths)
    check(archive.stat().st_size < ARCHIVE_BYTES_MAX, f"{archive.name} has {archive.stat().st_size} bytes")


def part_of(archive, name):
    """A further archive of the same recording, which keeps each file below ARCHIVE_BYTES_MAX. `recordings` does not match it."""
    return archive.with_name(archive.name.replace(".tar.xz", f".{name}.txz"))


def unpack(archive, directory):
    """Returns the manifest."""
    directory.mkdir()
    for path in (archive, *archive.parent.glob(part_of(archive, "*").name)):
        tar("--extract", path, "--no-same-owner", "--directory", directory)
    return json.loads((directory / MANIFEST).read_text())


def shift_for(manifest):
    """The shift that sets the clock to a minute after the recording."""
    front()  # this may wait
    return manifest["time"] + 60 - int(time.time())


def recordings(pattern, arguments):
    """The archives that the arguments name, or else those of all releases that match the pattern."""
    archives = [Path(name).resolve() for name in arguments] or sorted(Path(__file__).resolve().parent.glob(f"*/{pattern}"))
    check(archives, f"no release has a recording {pattern}")
    return archives


def tar(action, archive, *arguments):
    command = ["tar", action, "--xz", "--numeric-owner", "--xattrs", "--xattrs-include=user.*", "--file", archive]
    done = subprocess.run([*command, *arguments], capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"tar {action} {archive}: {done.stderr}")
