"""A mirror needs two of its two drives and its host. A single drive keeps its key in plaintext until the recovery code is saved,
and then opens with the host key or that code. A peer on another machine takes the place of the code. The drives are separate file systems."""

import contextlib
import shutil
import subprocess
import uuid

from operator_cli import admin, founder, joiner, wait_status
from outcome import can_mount, check, check_equal, leave_out, run_test, runs_on_temporary_storage
from server import Server
from stolen import BUCKET, CONTENT, KEY, key_forms, on_node, plant, revealed

NOTHING = "a stolen drive reveals nothing"


@contextlib.contextmanager
def separate_drives(directory, count):
    with contextlib.ExitStack() as mounts:
        points = [directory / f"drive{number}" for number in range(count)]
        for point in points:
            point.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", point], check=True)
            mounts.callback(subprocess.run, ["umount", "-l", point], check=False)
        yield points


def wait_exposure(server, text):
    wait_status(server, lambda status: text in status.get("exposure", ""), f"the status says {text!r}")


def lose_system_disk(server):
    keys = list(server.directory.rglob("host-key-*"))
    check_equal(len(keys), 1, "the number of host keys")
    keys[0].unlink()


def check_serves(server):
    with server:
        check_equal(server.s3().get(BUCKET, KEY).body, CONTENT, "the object")


def check_refuses(server, text):
    server.start(wait=False)
    check_equal(server.wait_exit(), 78, "the exit code")
    check(text in server.log_tail(2), f"the refusal is: {server.log_tail(2)}")


def mirror(directory, drives):
    with Server(directory, drives=drives) as server:
        planted = plant(server.s3(), lambda *words: admin(server, *words)) | key_forms("node key", on_node(server, "recovery-code"))
        wait_exposure(server, NOTHING)
        check("MASTER_KEY_ON_DRIVES" not in admin(server, "doctor", code=None).stdout, "the doctor warns of a protected key")
    check_equal(revealed(drives, planted), {}, "what the drives show")
    lose_system_disk(server)
    check_serves(server)  # which writes the host key again
    for entry in drives[1].iterdir():
        shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
    check_serves(server)
    lose_system_disk(server)
    check_refuses(server, "1 of the 2 shares")


def single_drive(directory, drives):
    with Server(directory, drives=drives) as server:
        code = on_node(server, "recovery-code")
        planted = plant(server.s3(), lambda *words: admin(server, *words)) | key_forms("node key", code)
        wait_exposure(server, "until you save the code")
        check("not the node's" in on_node(server, "recovery-code", "--confirm", typed="0" * 64, code=1), "a wrong code is accepted")
    check_equal(list(revealed(drives, planted)), ["node key"], "what the drive shows before the code is saved")
    with server:
        on_node(server, "recovery-code", "--confirm", typed=code.upper() + "\r\n")
        wait_exposure(server, NOTHING)
    check_equal(revealed(drives, planted), {}, "what the drive shows")
    check_serves(server)
    lose_system_disk(server)
    check_refuses(server, "GABION_RECOVERY_CODE")
    server.environment["GABION_RECOVERY_CODE"] = "1" * 64
    check_refuses(server, "does not open these drives")
    server.environment["GABION_RECOVERY_CODE"] = code
    check_serves(server)
    del server.environment["GABION_RECOVERY_CODE"]
    check_serves(server)


def with_peers(directory, drives):
    first = founder(directory / "n1", drives[:1])
    planted = key_forms("node key", on_node(first, "recovery-code"))
    near, far = joiner(first, directory / "n2", drives[1:2]).start(), joiner(first, directory / "n3", drives[2:])
    wait_exposure(first, "until you save the code")
    check_equal(list(revealed(first.drives, planted)), ["node key"], "what the drive shows beside a peer on its own machine")
    (directory / "boot_id").write_text(f"{uuid.uuid4()}\n")
    far.wrap = ["unshare", "-m", "sh", "-c", f'mount --bind {directory}/boot_id /proc/sys/kernel/random/boot_id && "$@"; exit', "sh"]
    far.start()
    wait_exposure(first, NOTHING)
    for server in (first, near, far):
        server.kill()
    check_equal(revealed(first.drives, planted), {}, "what the drive shows")
    lose_system_disk(first)
    check_refuses(first, "--for-peer")
    first.environment["GABION_RECOVERY_CODE"] = on_node(far, "recovery-code", "--for-peer")
    for server in (first, near, far):
        server.start(wait=False)
    first.wait_ready()
    for server in (first, near, far):
        server.kill()


def body(directory):
    if runs_on_temporary_storage():
        leave_out("mounts", "the host key needs a lasting file system")
    elif can_mount(directory):
        with separate_drives(directory / "mounts", 6) as drives:
            mirror(directory / "mirror", drives[:2])
            single_drive(directory / "single", drives[2:3])
            with_peers(directory / "peers", drives[3:])


run_test(body)
