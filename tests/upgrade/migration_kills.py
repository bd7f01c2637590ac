"""The migration of old drives survives a kill at each of its steps. A majority migrates and serves without a node that returns
late, a minority changes nothing and serves nobody, and a node of an old release is told which release it needs.

A step is a sync of a Raft log or a membership file, counted over all nodes from the start of the migration. strace holds each
sync back and reports it, so the kill comes while that sync is under way. The sweep ends with the first kill after the
migration. Three nodes take every third step, as `third_of` chooses; GABION_POINTS=all takes each.
"""

import contextlib
import re
import shutil
import signal
import socket
import struct
import sys
import time
from pathlib import Path

from answers import check_answers
from drive_set import CLUSTER_PORT, NETWORK, SECONDS, DriveSet, shift_for, unpack
from outcome import check, check_equal, run_test, say, wait_until
from released import LEVEL, VERSION
from s3 import Credentials, Unknown, unverified_tls
from swift_api import Account

sys.path.append(str(Path(__file__).resolve().parents[1] / "fault"))
from rounds import third_of  # noqa: E402
from tracer import need_strace  # noqa: E402

RELEASE = Path(__file__).resolve().parent / "0.1.0"
ONE_NODE, THREE_NODES = RELEASE / "one-node-killed.tar.xz", RELEASE / "three-nodes-killed.tar.xz"  # each has two groups
MIGRATING, MIGRATED = "migrating the metadata", "the metadata is migrated"
# strace cannot kill by itself here: it counts calls for each thread, and any thread of a pool may sync.
TRACER = ["strace", "-f", "--seccomp-bpf", "-qq", "-y", "-e", "signal=none", "-e", "trace=fsync,fdatasync",
          "-e", "inject=fsync,fdatasync:delay_enter=20ms", "-o"]
STEP = re.compile(r"sync\(\d+<[^>]*/(drive1/metadata/log/\w+\.log|membership[^/>]*)>")  # the log's mirrors sync together
STEPS_MAX = 100
ELECTION_SECONDS = 2
OLD_PROTOCOL = 7


def opened(archive, directory):
    manifest = unpack(archive, directory)
    return DriveSet(directory, manifest["nodes"], shift_for(manifest)), manifest


def has_logged(servers, text):
    return any(text in line for server in servers for line in server.log_lines())


def check_migrated(drives, manifest, when):
    check_equal(drives.level(), LEVEL, f"{when}: the feature level")
    check_answers(drives, manifest, when)
    # The bucket spans both groups, and a group counts its objects only once its own level is raised.
    keys = manifest["keys"]["acme"]
    counted = Account.of(drives.servers[0], Credentials(*keys)).must("HEAD", "plain").headers["x-container-object-count"]
    check_equal(int(counted), len(drives.client(keys).list("plain")), f"{when}: the counted objects")
    for key in ("a", "z"):
        check(drives.client(keys).put("plain", key, b"new").ok, f"{when}: the group of the key {key} takes no write")


def kill_at(drives, step):
    """Or at the end of the migration, if that comes first."""
    traces = [server.directory / "syncs" for server in drives.servers]
    for server, trace in zip(drives.servers, traces, strict=True):
        server.wrap = [*TRACER, str(trace)]
        server.start(wait=False)

    def has_said(text):
        for server in drives.servers:
            check(server.running(), f"{server.directory} has ended:\n{server.log_tail()}")
        return has_logged(drives.servers, text)

    def syncs():
        return sum(len(STEP.findall(trace.read_text())) for trace in traces)

    wait_until(lambda: has_said(MIGRATING), SECONDS, "the migration begins", step=0.002)
    last = syncs() + step
    wait_until(lambda: syncs() >= last or has_said(MIGRATED), SECONDS, f"step {step} is reached", step=0.002)
    for server in drives.servers:
        server.signal(signal.SIGKILL)
    drives.kill()
    for server in drives.servers:
        server.wrap = []


def sweep(archive, directory, steps):
    """Returns the number of kills that interrupted the migration itself."""
    interrupted = 0
    for step in steps:
        place, when = directory / f"{archive.name}-{step}", f"{archive.name}, killed at step {step}"
        drives, manifest = opened(archive, place)
        kill_at(drives, step)
        was_migrating = not has_logged(drives.servers, MIGRATED)
        interrupted += was_migrating
        drives.start()
        check_migrated(drives, manifest, when)
        drives.kill()
        shutil.rmtree(place)
        say(f"{when}, {'during' if was_migrating else 'after'} the migration: all answers are unchanged")
        if not was_migrating:
            break
    check(not was_migrating, f"{archive.name}: the migration has not ended after {STEPS_MAX} steps")
    return interrupted


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def greet_as_old_node():
    """The first node's response to the greeting with which a node of 0.5.0 begins to join. common/rpc/frame.h has the layout."""
    hello = struct.pack("<HHI16sB", OLD_PROTOCOL, 3, 0, b"", 0)

    def head(crc):
        return struct.pack("<4sBBHQIIIII4x", b"GBRP", 1, 1, 0, 0, len(hello), 0, 0xFFFFFFFF, crc, 0)

    response = b""
    with unverified_tls().wrap_socket(socket.create_connection((f"{NETWORK}.1", CLUSTER_PORT), SECONDS)) as stream:
        stream.sendall(head(crc32c(head(0) + hello)) + hello)
        with contextlib.suppress(ConnectionResetError):
            while piece := stream.recv(4096):
                response += piece
    return response


def metadata_of(server):
    """The Raft log and the membership file. The state follows from the log."""
    (drive,) = server.drives
    return b"".join(path.read_bytes() for path in sorted(drive.glob("metadata/log/*.log"))), (drive / "membership").read_bytes()


def minority_waits(drives, manifest):
    first = drives.servers[0]
    recorded = metadata_of(first)
    first.start(wait=False)
    first.wait_log("waiting for the cluster metadata", SECONDS)
    time.sleep(ELECTION_SECONDS)
    check(first.running() and not first.ready(), f"a single node of three must wait:\n{first.log_tail()}")
    with contextlib.suppress(Unknown):
        check_equal(drives.client(manifest["keys"]["acme"]).get("plain", "kept/inline").status, 503, "a GET from a minority")
    refusal = drives.run("status")
    check(refusal.returncode != 0 and "waits for a quorum" in refusal.stderr, f"the admin port does not say why: {refusal}")
    response = greet_as_old_node()
    check(f"release {VERSION} or later".encode() in response, f"the response to a node of an old release: {response}")
    check(not has_logged([first], MIGRATING), "a minority has begun the migration")
    check(metadata_of(first) == recorded, "a minority has changed its metadata")


def late_node(directory):
    drives, manifest = opened(THREE_NODES, directory)
    first, second, late = drives.servers
    minority_waits(drives, manifest)
    second.start()
    first.wait_ready(SECONDS)
    drives.servers = [first, second]
    check_migrated(drives, manifest, "a majority without the third node")

    late.start()
    drives.servers = [late, first, second]
    drives.wait_complete()
    first.stop()  # each group and some blocks now depend on the late node
    drives.servers = [late, second]
    check_migrated(drives, manifest, "with the node that returned late")
    drives.kill()


def body(directory):
    interrupted = sweep(ONE_NODE, directory, range(STEPS_MAX))
    check(interrupted >= 2, f"only {interrupted} kills fell into the migration, which raises the groups and then the cluster")
    check(sweep(THREE_NODES, directory, third_of(range(STEPS_MAX))), "no kill fell into the migration of three nodes")
    late_node(directory / "late")


if __name__ == "__main__":
    need_strace()
    run_test(body)
