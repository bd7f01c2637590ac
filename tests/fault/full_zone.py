"""The smallest of three zones fills up. Health warns and shows what still fits, then every protocol rejects uploads and names the
zone. What was accepted survives another zone, and the advice to lower the rule lets uploads continue.

The two large zones begin 85% full of other files. Health must not blame them, as they outlast the small one."""

import contextlib
import functools
import os
import subprocess

from blocklog import Loop, need_loop_devices
from disk_api import DiskApi
from health import codes, wait_settled
from nextcloud_api import App
from operator_cli import admin, admin_json, joiner, problems, wait_code, wait_status
from outcome import at_end, can_mount, check, check_equal, run_test, say, wait_until
from protocols import PROTOCOLS
from server import ROOT, Server, free_port

MIB = 1 << 20
LARGE_MIB = 64 << 10
DATA = os.urandom(4 * MIB)
REASON = b"out of space: zone-c is full, and new data must survive the loss of a zone"


@contextlib.contextmanager
def small_drives(directory, sizes):
    with contextlib.ExitStack() as mounts:
        points = [directory / f"drive{number}" for number in range(len(sizes))]
        for point, mib in zip(points, sizes):
            point.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mib}m", "tmpfs", point], check=True)
            mounts.callback(subprocess.run, ["umount", "-l", point], check=False)
        yield points


def large_disk(directory):
    """Sparse. On the host's own disk, health would depend on how full that is."""
    image = directory / "large.image"
    subprocess.run(["mkfs.ext4", "-q", "-m0", "-T", "largefile", "-O", "^has_journal", image, f"{LARGE_MIB}m"], check=True)
    loop = Loop(image, directory / "large", "noinit_itable")
    at_end.append(loop.close)
    return loop.point


def room(status):
    return status["capacity"]["usableAvailableBytes"]


def fill(first, promised):
    """Returns the keys that were accepted."""
    client, keys = first.s3(), []

    def put():
        answer = client.put("data", f"object-{len(keys)}", DATA)
        if answer.ok:
            keys.append(f"object-{len(keys)}")
        return answer

    while len(keys) * len(DATA) < 0.82 * promised:
        check(put().ok, f"only {len(keys)} objects fit into {promised} bytes")
    check("zone-c is nearly full" in problems(wait_code(first, "DOMAIN_NEARLY_FULL"))["DOMAIN_NEARLY_FULL"], "no zone is named")
    while (answer := put()).ok:
        check(len(keys) * len(DATA) < 1.1 * promised, f"uploads continue beyond the room of {promised} bytes")
    check(len(keys) * len(DATA) > 0.9 * promised, f"only {len(keys)} objects fit into {promised} bytes")
    check(answer.status == 503 and REASON in answer.body, f"the rejection is: {answer}")
    return keys


def rejected_everywhere(first):
    def check_rejected(name, put):
        answers = (put(f"{name}-{number}", os.urandom(500_000)) for number in range(30))  # the first ones may still fit
        answer = next((answer for answer in answers if not answer.ok), None)
        check(answer is not None and REASON in answer.body, f"{name} answers: {answer}")

    for protocol in PROTOCOLS:
        client = protocol(first, "default", ROOT)
        check_rejected(protocol.__name__, functools.partial(client.put, "disk" if protocol.on_disk else "data"))
    app = App(first.s3(), "root")
    check_rejected("Nextcloud", lambda key, data: app.request("PUT", f"disk/{key}", body=data))


def follow_advice(first):
    status = wait_code(first, "DOMAIN_FULL")
    problem = next(problem for problem in status["problems"] if problem["code"] == "DOMAIN_FULL")
    check(problem["message"].startswith("zone-c is full") and room(status) < 2 * len(DATA), f"health: {status}")
    check("goes to other drives" not in problems(status)["DRIVE_FULL"], f"health: {status}")
    warnings = admin_json(first, "ring", "rebalance", "--dry-run")["warnings"]
    check(any("drives are full" in warning for warning in warnings), f"a plan warns of: {warnings}")
    # Each zone is one node, so the rule `node` would not help.
    check(problem["action"].endswith("gabion admin cluster survive drive"), f"the advice is: {problem['action']}")
    admin(first, *problem["action"].partition("gabion admin ")[2].split(), "--yes")
    wait_until(lambda: first.s3().put("data", "lowered", DATA * 2).ok, 30, "uploads continue")
    status = wait_status(first, lambda status: not codes(status) & {"DOMAIN_FULL", "DOMAIN_NEARLY_FULL"}, "the problem ends")
    check(room(status) > 20 * len(DATA), f"the room under the lower rule is {room(status)}")


def body(directory):
    if not can_mount(directory):
        return
    need_loop_devices()
    large = large_disk(directory)
    subprocess.run(["fallocate", "--length", f"{LARGE_MIB * 85 // 100}MiB", large / "other"], check=True)
    zone_a, zone_b = ([large / zone / f"drive{number}" for number in range(3)] for zone in "ab")
    with small_drives(directory / "small", (260, 300, 400)) as small:
        arguments = ["--cluster-listen", f"127.0.0.1:{free_port()}", "--domain-path", "zone-a"]
        first = Server(directory / "n1", drives=zone_a, arguments=arguments).start()
        second = joiner(first, directory / "n2", zone_b, "--domain-path", "zone-b").start()
        joiner(first, directory / "n3", small, "--domain-path", "zone-c").start()
        check(first.s3().create_bucket("data").ok, "cannot create a bucket")
        DiskApi.of(first).create("disk")
        status = wait_settled(first, lambda status: status["storageClass"] == "4+2" and status["redundancy"]["rule"]["met"])
        (large / "other").unlink()
        keys = fill(first, room(status))
        say(f"{len(keys)} objects fit")
        rejected_everywhere(first)
        second.kill()
        wait_code(first, "DOMAIN_DOWN")
        check_equal([key for key in keys if first.s3().get("data", key).body != DATA], [], "unreadable without zone-b")
        second.start()
        follow_advice(first)


run_test(body)
