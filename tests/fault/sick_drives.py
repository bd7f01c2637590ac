"""Sick and replaced drives cost only their share, and return without a restart. Arguments choose cases."""

import shutil
import sys

from health import survives, wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all
from operator_cli import admin, admin_json, wait_code, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from scenario import BUCKET, filled
from sickness import Sickness, wait_named
from trio import start_trio
from wiped_drives import wipe

SIZES = (300, 30 * KIB, 400 * KIB)


def store(directory, sickness, **options):
    return filled(directory, count=2, sizes=SIZES, environment=sickness.environment, **options)


def write(server, ledger, prefix):
    put_all(ledger, server.s3(), BUCKET, SIZES, prefix=prefix)


def check_caught_up(server, ledger):
    """The first drive alone has the metadata, and all its shards are needed."""
    wait_settled(server, lambda status: survives(status) == (0, 2))
    server.kill()
    for drive in server.drives[1:3]:
        wipe(drive)
    with server:
        check_sweep(ledger, server.s3(), "without the other metadata drives")


def slow(directory, sickness):
    server, ledger = store(directory, sickness)
    with sickness.of(directory, "slow"):
        write(server, ledger, "all-slow")
    write(server, ledger, "fast")
    check("slower than its peers" not in server.log_tail(10_000), "drives that were all slow raised an alarm")
    admin(server, "repair", "pause")
    puts = f'gabion_drive_puts_total{{drive="{server.drives[0]}"}}'
    with sickness.of(server.drives[0], "slow"):
        write(server, ledger, "unnoticed")
        wait_named(server, "n1/drive1", "slow")
        server.wait_log("a replica of the metadata log is suspended")
        before = server.metrics()[puts]
        write(server, ledger, "around")
        check_equal(server.metrics()[puts], before, "shards sent to the slow drive")
    admin(server, "repair", "resume")
    check_caught_up(server, ledger)


def needed(directory, sickness):
    """One of two drives is waited for while it is slow. Without it nothing is stored."""
    server, ledger = store(directory, sickness, drives=2)
    server.s3().create_bucket("other")
    with sickness.of(server.drives[1], "read-only"):
        check(not server.s3().put("other", "first", b"small").ok, "the write that met the fault is acknowledged with one copy")
        server.restart()
        check_equal(server.s3().put(BUCKET, "one-copy", b"small").status, 503, "a small write with one usable drive")
        check_sweep(ledger, server.s3(), "from one drive")
    wait_settled(server, lambda status: survives(status) == (0, 1))
    with sickness.of(server.drives[1], "slow"):
        write(server, ledger, "unnoticed")
        wait_named(server, "n1/drive2", "slow")
        write(server, ledger, "waited")
        server.kill()
    wipe(server.drives[0])
    with server:
        check_sweep(ledger, server.s3(), "from the slow drive alone")


def left_behind(directory, sickness):
    """The node crashes right after it has gone on without a drive, and finds only that one of its metadata drives."""
    server, ledger = store(directory, sickness)
    with sickness.of(server.drives[0], "read-only"):
        write(server, ledger, "around")
        server.kill()
    for drive in server.drives[1:3]:
        drive.rename(f"{drive}-away")
    server.start(wait=False)
    check_equal(server.wait_exit(), 69, "the exit code of a start from the stale drive")
    check("metadata is older" in server.log_tail(), "the refusal does not say why")
    for drive in server.drives[1:3]:
        shutil.move(f"{drive}-away", drive)
    check_caught_up(server.start(), ledger)


def last_shards(directory, sickness):
    """A read-only drive is not replaced while objects need it."""
    server, ledger = store(directory, sickness)
    server.stop()
    for drive in server.drives[3:5]:
        wipe(drive)
    (directory / "new").mkdir()
    with sickness.of(server.drives[5], "read-only"), server:
        wait_named(server, "n1/drive6", "read-only")
        done = admin(server, "drive", "replace", "n1/drive6", "--with", str(directory / "new"), "--yes", code=5)
        check("be lost" in done.stderr, f"refused for another reason: {done.stderr}")
        check_sweep(ledger, server.s3(), "from the read-only drive")


def marked_out(directory, sickness):
    """A read-only drive that was marked out is read again when two others fail before the rebuild."""
    server, ledger = store(directory, sickness, drives=7, arguments=["--out-after", "3"])
    put_all(ledger, server.s3(), BUCKET, range(400 * KIB, 400 * KIB + 12), prefix="more")
    admin(server, "repair", "pause")
    with sickness.of(server.drives[6], "read-only"):
        server.restart().wait_log("marked out, rebuilding its data", 60)
        server.stop()
        for drive in server.drives[4:6]:
            wipe(drive)
        server.arguments = []
        server.start(wait=False).wait_log("as the rebuild needs its shards", 60)
        wait_named(server, "n1/drive7", "read-only")
        check_sweep(ledger, server.restart().s3(), "from the read-only drive")
        server.kill()


def hung(directory, sickness):
    server, ledger = store(directory, sickness, arguments=["--drive-timeout", "5"])
    with sickness.of(server.drives[0], "paused"):
        write(server, ledger, "paused")
        wait_code(server, "DRIVE_DOWN")
        write(server, ledger, "down")
    wait_settled(server, lambda status: survives(status) == (0, 2))
    admin(server, "audit", "verify")
    server.stop()
    check("without a clean shutdown" not in server.log_tail(), "a drive that hung once prevents the clean shutdown")


def two_hung(directory, sickness):
    """The second drive that hangs has the open state, or a standby copy. Neither takes a third drive with it."""
    for second in (2, 3):
        root = directory.with_name(f"hung{second}")
        drives = [root / ("sick" if number in (1, second) else "well") / f"drive{number}" for number in range(1, 7)]
        server, ledger = store(root / "n1", sickness, drives=drives, arguments=["--drive-timeout", "8"])
        with sickness.of(drives[0], "frozen"):
            write(server, ledger, "one")
            with sickness.of(root / "sick", "frozen"):
                server.s3().delete(BUCKET, "absent")  # meets the second drive
                server.wait_log("a drive has caught up with the metadata", 45)
                write(server, ledger, "two")
        wait_settled(server)
        check_sweep(ledger, server.s3(), "after two drives hung")
        server.kill()


def unreadable(directory, sickness):
    server, ledger = store(directory, sickness)
    for path, restart in ((server.drives[0], False), (server.drives[0], True), (server.drives[0] / "index", True)):
        if restart:
            server.stop()
        with sickness.of(path, "unreadable"):
            if restart:
                server.start()
            wait_named(server, "n1/drive1", "unreadable")
            write(server, ledger, f"{path.name}-{restart}")
            check_sweep(ledger, server.s3(), f"with {path.name} unreadable")
        wait_settled(server, lambda status: survives(status) == (0, 2))
    check_caught_up(server, ledger)


def replaced(directory, sickness):
    server, ledger = store(directory, sickness)
    wipe(server.drives[0])
    wait_code(server, "DRIVE_DOWN")
    wipe(server.drives[0])
    admin(server, "drive", "replace", "n1/drive1", "--with", str(server.drives[0]), "--yes", "--wait")
    check_caught_up(server, ledger)


def second_copy(directory, sickness):
    """Two metadata drives turn read-only. What is acknowledged then survives the loss of the third."""
    directory.mkdir()
    drives = [directory / ("sick" if number < 3 else "well") / f"drive{number}" for number in range(1, 7)]
    server, ledger = store(directory / "n1", sickness, drives=drives)
    with sickness.of(directory / "sick", "read-only"):
        write(server, ledger, "first")
        server.wait_log("a drive has caught up with the metadata", 60)
        write(server, ledger, "second")
        server.kill()
    wipe(drives[2])
    with server:
        check_sweep(ledger, server.s3(), "without the third metadata drive")


def grown(directory, sickness):
    """Health is not OK until an added drive has its copy of the metadata."""
    server, ledger = store(directory, sickness, drives=1)
    added = directory / "drive2"
    added.mkdir()
    with sickness.of(added / "metadata", "full"):
        admin(server, "drive", "add", "n1", str(added), "--yes", "--wait=8", code=7)  # still running
        wait_code(server, "METADATA_COPYING")
        wait_code(server, "METADATA_ONE_COPY")
    wait_settled(server, lambda status: survives(status) == (0, 1))
    server.kill()
    server.drives = [added]
    with server:
        check_sweep(ledger, server.s3(), "from the added drive alone")


def only_drive(directory, sickness):
    server, ledger = store(directory, sickness, drives=1, arguments=["--gc-grace", "1"])
    with sickness.of(directory / "drive1", "read-only"):
        check_equal(server.s3().put(BUCKET, "rejected", bytes(400 * KIB)).status, 503, "a write to the read-only drive")
        check_sweep(ledger, server.s3(), "from the read-only drive")
        wait_named(server, "n1/drive1", "read-only")
    wait_settled(server)
    write(server, ledger, "seed")  # overwrites

    def drive():
        return admin_json(server, "drive", "ls")["items"][0]

    wait_until(lambda: drive().get("oldestRemoved"), 120, "the drive has garbage", step=0.5)
    server.stop()
    shutil.rmtree(directory / "drive1/index")
    with sickness.of(directory / "drive1/segments", "full"), server:  # so that the garbage stays
        wait_until(lambda: drive().get("erasedBy"), 60, "the garbage is reported", step=0.5)
        check(not any(str(value).startswith("1970-") for value in drive().values()), f"after an index rebuild: {drive()}")
        check_sweep(ledger, server.s3(), "after an index rebuild")


def slow_leader(directory, sickness):
    """A node with one drive compares it with those of other nodes, and lets another node lead."""
    nodes = start_trio(directory, 1, sickness.environment)
    ledger = Ledger(directory / "ledger", 1)
    check(nodes[0].s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
    leader = wait_settled(nodes[0])["leader"]
    with sickness.of(directory / leader / "drive1", "slow"):
        write(nodes[0], ledger, "slow")
        wait_named(nodes[0], f"{leader}/drive1", "slow")
        wait_status(nodes[0], lambda status: status["leader"] != leader, "another node leads")
    wait_settled(nodes[0])
    check_sweep(ledger, nodes[0].s3(), "after the slow drive")
    for node in nodes:
        node.kill()


def stale_mirror(directory, sickness):
    """The deletion that meets the fault is the last change before the crash."""
    server, _ = store(directory, sickness, drives=2, arguments=["--cluster-marker", str(directory / "marker")])
    check(server.s3().put(BUCKET, "key", b"small").ok, "a write to both drives")
    with sickness.of(server.drives[0], "read-only"):
        wait_until(lambda: server.s3().delete(BUCKET, "key").ok, 60, "a deletion on one drive")
        server.kill()
    wipe(server.drives[1])
    check(server.start(wait=False).wait_exit() != 0 and "metadata is older" in server.log_tail(), "the stale drive starts")


def late_marker(directory, sickness):
    """The system disk is full from the loss of a drive until after its replacement."""
    system, new = directory / "system", directory / "new"
    for folder in (system, new):
        folder.mkdir(parents=True)
    server, _ = store(directory, sickness, drives=2, arguments=["--cluster-marker", str(system / "marker")])
    server.stop()
    old = server.drives[0].rename(directory / "old")
    with sickness.of(system, "full"):
        server.start().wait_log("cannot record a stale drive")
        admin(server, "drive", "replace", "n1/drive1", "--with", str(new), "--yes", "--wait")
        wait_settled(server)
    wait_until((system / "marker.left-behind").exists, 30, "the marker catches up")
    server.kill()
    server.drives = [old]
    check(server.start(wait=False).wait_exit() != 0 and "metadata is older" in server.log_tail(), "the replaced drive starts")


def unfinished_copy(directory, sickness):
    """The node crashes right after the first write that needs the further copy, and loses the older one."""
    for attempt in range(4):
        server, _ = store(directory.with_name(f"copy{attempt}"), sickness, drives=3)
        with sickness.of(server.drives[0], "read-only"):
            wait_until(lambda: server.s3().put(BUCKET, "key", b"small").ok, 60, "a write to the other drives")
            server.kill()
        wipe(server.drives[1])
        with server:
            check_equal(server.s3().get(BUCKET, "key").body, b"small", "the write, from the further copy")


def all_hung(directory, sickness):
    """No drive is left behind when the log stops on all of them."""
    drives = [directory / ("sick" if number < 4 else "well") / f"drive{number}" for number in range(1, 7)]
    server, ledger = store(directory / "n1", sickness, drives=drives, arguments=["--drive-timeout", "3"])
    with sickness.of(directory / "sick", "frozen"):
        check(not server.s3().put(BUCKET, "hung", b"small").ok, "a write without any metadata drive")
    server.kill()
    with server:
        server.s3().delete(BUCKET, "hung")
        check_sweep(ledger, server.s3(), "after all metadata drives hung")


def forgetful_voter(directory, sickness):
    """n2 acknowledges with one drive and starts with the other. Together with n3, which was down, it must not elect a leader."""
    n1, n2, n3 = start_trio(directory, 2, sickness.environment)
    check(n1.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
    n3.kill()
    with sickness.of(n2.drives[1], "read-only"):
        wait_until(lambda: n1.s3().put(BUCKET, "key", b"small").ok, 60, "two nodes take a write")
        n1.kill()
        n2.kill()
    wipe(n2.drives[0])
    n3.start(wait=False)
    n2.start(wait=False).wait_log("lacks a copy of its metadata", 60)
    n1.start()
    n2.wait_ready(60)
    check_equal(n2.s3().get(BUCKET, "key").body, b"small", "the write that only n1 still has")
    for node in (n1, n2, n3):
        node.kill()


def body(directory):
    known = (slow, needed, left_behind, last_shards, marked_out, hung, two_hung, unreadable, replaced, second_copy, grown,
             only_drive, slow_leader, stale_mirror, late_marker, unfinished_copy, all_hung, forgetful_voter)
    cases = {case.__name__: case for case in known}
    sickness = Sickness(directory / "sickness")
    for name in sys.argv[1:] or cases:
        say(name)
        cases[name](directory / name, sickness)


if __name__ == "__main__":
    run_test(body)
