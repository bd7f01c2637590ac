"""Drives for metadata only: on a new node and an existing one, through power cuts, sickness, loss and replacement, and back."""

import json
import shutil
import time

from health import codes, survives, wait_settled
from load import KIB, Load, check_sweep, put_all
from lossy import LossyDisk
from operator_cli import founder, joiner
from outcome import check, check_equal, run_test, say, wait_until
from scenario import BUCKET, filled
from server import Server, run_admin
from sickness import Sickness

SIZES = (300, 100 * KIB)


def make_ssds(directory, count=2):
    paths = [directory / f"ssd{number}" for number in range(1, count + 1)]
    for path in paths:
        path.mkdir(parents=True, exist_ok=True)
    return paths


def flag(paths):
    return ["--metadata-drives", ",".join(map(str, paths))]


def admin(server, *words):
    done = run_admin(server, *words)
    check(done.returncode == 0, f"{words}: {done.stdout}{done.stderr}")
    return done.stdout


def holders(server):
    return [drive for drive in server.drives if "metadata=yes" in (drive / "gabion.drive").read_text()]


def check_emptied(drives):
    left = [path for drive in drives for path in (*drive.glob("metadata/**/*"), *drive.glob("[am]*.key")) if path.is_file()]
    check_equal(left, [], "metadata and keys left behind")


def wait_moved(server):
    wait_until(lambda: not holders(server), 120, "the metadata has left the data drives", step=0.2)
    check_emptied(server.drives)
    return wait_settled(server, seconds=90)


def check_refused(server, text):
    server.start(wait=False)
    check(server.wait_exit() != 0 and text in server.log_tail(3), f"expected {text!r}: {server.log_tail(3)}")


def away(path):
    return path.with_name(path.name + ".away")


def unmount(*paths):
    for path in paths:
        path.rename(away(path))
        path.mkdir()


def mount(*paths):
    for path in paths:
        path.rmdir()
        away(path).rename(path)


def try_to_delete(path):
    """Fails if a running node adds a file meanwhile."""
    shutil.rmtree(path, ignore_errors=True)
    return not path.exists()


def new_node(directory):
    ssds = make_ssds(directory, 3)
    check_refused(Server(directory / "server", arguments=flag(ssds[:1])), "at least two")
    server, ledger = filled(directory / "server", sizes=SIZES, arguments=flag(ssds))
    check_equal(survives(wait_moved(server)), (0, 2), "what three copies and 4+2 survive")
    drives = json.loads(admin(server, "--json", "drive", "ls"))["items"]
    check_equal([(each["name"], each["shards"], each["places"]) for each in drives if each.get("metadataOnly")],
                [(f"n1/{ssd.name}", 0, 0) for ssd in ssds], "the drives for metadata")
    check(run_admin(server, "drive", "remove", "n1/ssd1", "--yes").returncode != 0, "a drive in use was removed")
    admin(server, "scrub", "start", "--wait")
    server.kill()
    unmount(*ssds[:2], *server.drives[:2])
    put_all(ledger, server.start().s3(), BUCKET, SIZES, prefix="degraded")
    check_sweep(ledger, server.s3(), "without two drives of each kind")
    server.kill()


def existing_node(directory):
    ssds = make_ssds(directory)
    sickness = Sickness(directory / "sickness")
    server, ledger = filled(directory / "server", sizes=SIZES, environment=sickness.environment)
    admin(server, "range", "split", "--bucket", BUCKET, "--key", "k", "--yes", "--wait")
    server.stop()
    server.arguments = flag(server.drives[-2:])
    check_refused(server, "is the right drive mounted")
    server.arguments = flag(ssds)
    for ssd in ssds:
        (ssd / "notes.txt").touch()
    check_refused(server, "two empty directories")
    for ssd in ssds:
        (ssd / "notes.txt").unlink()
    load = Load(server.start(), ledger, BUCKET, workers=1, sizes=SIZES, multipart=False, seed=1).start()
    wait_moved(server)
    wait_settled(server, lambda status: survives(status) == (0, 1), seconds=5)  # the next heartbeat reports the two copies
    load.stop()
    check_equal(ledger.unknowns, 0, "requests that failed during the move")
    check_equal([line for line in server.log_lines() if "state on a drive cannot" in line], [], "errors in a healthy move")
    admin(server, "range", "split", "--bucket", BUCKET, "--key", "t", "--yes", "--wait")
    wait_moved(server)
    admin(server, "cluster", "rotate-master-key", "--wait")

    say("a data drive stands in for a sick one")
    for ssd in ssds:
        with sickness.of(ssd, "read-only"):
            put_all(ledger, server.s3(), BUCKET, SIZES, prefix=ssd.name)
            wait_until(lambda: holders(server), 60, "a data drive has a copy")
        wait_moved(server)

    say("absent and stale drives")
    server.kill()
    unmount(*ssds)
    check_refused(server, "none of the metadata drives")
    mount(ssds[0])
    put_all(ledger, server.start().s3(), BUCKET, SIZES, prefix="alone")
    wait_settled(server, lambda status: "DRIVE_DOWN" in codes(status), healthy=False)
    server.kill()
    current = [ssds[0], *holders(server)]
    mount(ssds[1])
    unmount(*current)
    check_refused(server, "older")
    mount(*current)

    say("replacement")
    shutil.rmtree(ssds[1])
    ssds[1].mkdir()
    wait_settled(server.start(), lambda status: "DRIVE_DOWN" in codes(status), healthy=False)
    admin(server, "drive", "replace", "n1/ssd2", "--with", str(ssds[1]), "--yes")
    wait_moved(server)
    server.kill()
    shutil.rmtree(ssds[0])
    ssds[0].mkdir()
    server.arguments += ["--replace", str(ssds[0])]
    wait_settled(server.start(), seconds=90)
    wait_moved(server)

    say("the way back")
    for ssd, copies in zip(ssds, (2, 3)):
        admin(server, "drive", "drain", f"n1/{ssd.name}", "--yes", "--wait")
        check_equal(len(holders(server)), copies, "data drives with a copy when the drain has ended")
    for ssd in ssds:
        admin(server, "drive", "remove", f"n1/{ssd.name}", "--yes")
    server.kill()
    unmount(*ssds)
    server.arguments = []
    check_equal(survives(wait_settled(server.start(), seconds=90)), (0, 2), "what the node survives in the end")
    check_sweep(ledger, server.s3(), "in the end")
    server.stop()


def other_ssds(directory):
    ssds = make_ssds(directory, 5)
    server, ledger = filled(directory / "server", sizes=SIZES, arguments=flag(ssds[:2]))
    server.arguments = flag(ssds[:4])
    wait_moved(server.restart())
    for ssd in ssds[:2]:
        admin(server, "drive", "drain", f"n1/{ssd.name}", "--yes", "--wait")
        admin(server, "drive", "remove", f"n1/{ssd.name}", "--yes")
    wait_until(lambda: all("metadata=no" in (ssd / "gabion.drive").read_text() for ssd in ssds[:2]), 40, "they are released")
    admin(server, "cluster", "rotate-master-key", "--wait")
    put_all(ledger, server.s3(), BUCKET, SIZES, prefix="later")
    server.kill()
    wait_moved(server.start())
    check_emptied(ssds[:2])

    say("the bare mount point of a replaced drive")
    server.stop()
    unmount(ssds[2])
    wait_settled(server.start(), lambda status: "DRIVE_DOWN" in codes(status), healthy=False)
    admin(server, "drive", "replace", "n1/ssd3", "--with", str(ssds[4]), "--yes")
    wait_moved(server)
    check_sweep(ledger, server.restart().s3(), "on other drives")
    check(not (ssds[2] / "gabion.drive").exists(), "the mount point was formatted")
    server.stop()


def in_a_cluster(directory):
    first = founder(directory / "n1", 2)
    second = joiner(first, directory / "n2", 2, *flag(make_ssds(directory / "n2"))).start()
    third = joiner(first, directory / "n3", 2).start()
    wait_moved(second)
    check(first.s3().create_bucket(BUCKET).ok and first.s3().put(BUCKET, "kept", bytes(SIZES[1])).ok, "a PUT failed")
    third.arguments += flag(make_ssds(directory / "n3"))
    wait_moved(third.restart())
    for node in (first, third):
        node.kill()
    third.start()
    wait_until(lambda: third.s3().get(BUCKET, "kept").body == bytes(SIZES[1]), 60, "the two nodes serve", step=0.5)
    for node in (second, third):
        node.kill()


def idle_leader_loses_both(directory):
    ssds = make_ssds(directory / "n1")
    first = founder(directory / "n1", 1)
    first.arguments += flag(ssds)
    first.restart()
    others = [joiner(first, directory / name, 1).start() for name in ("n2", "n3")]
    wait_moved(first)
    check(first.s3().create_bucket(BUCKET).ok and first.s3().put(BUCKET, "kept", b"kept").ok, "a PUT failed")
    time.sleep(5)  # until the usage is saved: any write would reveal the loss
    for ssd in ssds:
        wait_until(lambda ssd=ssd: try_to_delete(ssd), 10, "the drive is deleted")
    first.wait_log("cannot continue without the drive")
    check(any("leaves the group" in line for line in first.log_lines()), "a node without a log stays in its group")
    for node in others:
        wait_until(lambda node=node: node.s3().get(BUCKET, "kept").body == b"kept", 20, "another node leads", step=0.5)
    for node in (first, *others):
        node.kill()


def power_cuts(directory):
    with LossyDisk(directory) as disk:
        ssds = make_ssds(disk.path)
        server, ledger = filled(directory / "server", disk.drives(6), sizes=SIZES)
        try:
            server.stop()
            server.arguments = flag(ssds)
            moments = [(ssds[0] / "gabion.drive").exists, (ssds[1] / "metadata/log/members").exists,
                       (server.drives[2] / "metadata/log/left-behind").exists]
            for drive, name in ((2, "metadata/state/current"), (1, "metadata/log/members"), (0, "master.key")):
                moments.append(lambda path=server.drives[drive] / name: not path.exists())
            for number, has_come in enumerate(moments):
                server.start(wait=False)
                wait_until(lambda: has_come() or not server.running(), 90, f"moment {number} of the move", step=0.002)
                check(server.running(), server.log_tail())
                server.kill()
                disk.command(f"crash torn {number}")
            wait_moved(server.start())
            server.kill()
            disk.command("crash drop")
            check_sweep(ledger, server.start().s3(), "after the cuts")
        finally:
            server.kill()


def body(directory):
    for part in (new_node, existing_node, other_ssds, in_a_cluster, idle_leader_loses_both, power_cuts):
        say(part.__name__)
        part(directory / part.__name__)


if __name__ == "__main__":
    run_test(body)
