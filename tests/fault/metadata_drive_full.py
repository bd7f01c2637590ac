"""Another program fills metadata drives. The node keeps writing on two other drives, and restores the copy without a restart.
If fewer have room, health and the client's error name the drive. In a cluster another voter takes over."""

import shutil
import time

from drive_full import SmallDisks
from load import MIB, check_sweep, put_all
from metadata_drives import flag, holders, unmount, wait_moved
from operator_cli import founder, joiner, problems, wait_status
from outcome import check, check_equal, need, run_test, say, wait_until
from scenario import BUCKET, filled

SIZES = (300, 50_000, 1 * MIB)


def wait_writable(client, what):
    wait_until(lambda: client.put(BUCKET, "probe", b"x").ok, 60, what, step=0.2)
    check(client.delete(BUCKET, "probe").ok, "the probe cannot be deleted")


def wait_problem(server, code):
    return wait_status(server, lambda status: code in problems(status), f"health reports {code}")


def one_node(directory, disks):
    drives = [point / f"drive{number}" for number, point in enumerate(disks.points, 1)]
    server, ledger = filled(directory / "server", drives=drives, count=1, sizes=SIZES)
    client = server.s3()
    disks.fill(disks.points[0])  # it has the state that is open
    status = wait_problem(server, "METADATA_COPY_SUSPENDED")
    check("n1/drive1" in problems(status)["METADATA_COPY_SUSPENDED"], f"the drive is not named: {status['problems']}")
    check_equal(status["drivesUp"], 6, "drives that are up")
    check("n1/drive1" in problems(wait_problem(server, "DRIVE_FULL"))["DRIVE_FULL"], "the full drive is not named")
    put_all(ledger, client, BUCKET, SIZES, prefix="one-full", count=2)
    for number in range(12):  # more than a segment of the log
        check(client.delete_many(BUCKET, [f"absent/{number}/{i}/" + "x" * 980 for i in range(1000)]).ok, "DeleteObjects failed")
    check_sweep(ledger, client, "one metadata drive full")

    for point in disks.points[3:]:
        disks.fill(point)
    wait_status(server, lambda status: all(f"n1/drive{n}" in str(status["problems"]) for n in (4, 5, 6)), "no drive can stand in")
    time.sleep(2)  # the node reviews its copies every second
    disks.fill(disks.points[1])
    check_equal(wait_problem(server, "METADATA_DRIVE_FULL")["health"], "error", "health while writes are rejected")
    refused = client.put(BUCKET, "refused", b"x")
    check(refused.status == 503 and b"metadata drive n1/drive2 is full" in refused.body, f"the client's error: {refused}")
    refused = client.put(BUCKET, "refused", bytes(MIB))
    check(refused.status == 503 and b"drive n1/drive" in refused.body, f"the client's error for a large object: {refused}")
    say("one drive with room: writes are rejected, and the drive is named")

    disks.free(disks.points[1])
    disks.free(disks.points[0])
    wait_status(server, lambda status: not any(code.startswith("METADATA") for code in problems(status)), "three copies", 150)
    for point in disks.points[3:]:
        disks.free(point)
    wait_status(server, lambda status: status["health"] == "ok", "the copy is restored and the shards are repaired", 150)
    put_all(ledger, client, BUCKET, SIZES, prefix="again", count=1)
    # The restored copy alone must have everything.
    server.kill()
    server.drives = [drives[0], *drives[3:]]
    server.start()
    check_sweep(ledger, server.s3(), "from the restored copy alone")
    server.stop()
    for drive in drives:
        shutil.rmtree(drive)


def two_ssds(directory, disks):
    """A data drive stands in for a full SSD, and no request fails."""
    ssds = [point / f"ssd{number}" for number, point in enumerate(disks.points[:2], 1)]
    for ssd in ssds:
        ssd.mkdir()
    server, ledger = filled(directory / "with-ssds", count=1, sizes=SIZES, arguments=flag(ssds))

    def fill(ssd, stand_ins):
        disks.fill(ssd.parent)
        put_all(ledger, server.s3(), BUCKET, SIZES, prefix=f"{ssd.name}-{stand_ins}-at-once")
        wait_until(lambda: len(holders(server)) == stand_ins, 30, "a data drive stands in")
        put_all(ledger, server.s3(), BUCKET, SIZES, prefix=f"{ssd.name}-{stand_ins}-later")
        check_equal(wait_problem(server, "METADATA_COPY_SUSPENDED")["health"], "warn", "health with a full SSD")

    wait_moved(server)
    time.sleep(2)  # a new node finds its spare drives in its first review
    fill(ssds[0], 1)  # it has the state that is open
    disks.free(disks.points[0])
    wait_moved(server)
    fill(ssds[1], 1)
    fill(ssds[0], 2)
    server.kill()
    put_all(ledger, server.start().s3(), BUCKET, SIZES, prefix="restarted")
    server.kill()
    unmount(*ssds)
    check_sweep(ledger, server.start().s3(), "from the data drives alone")
    server.kill()


def cluster(directory, disks):
    first = founder(directory / "n1", [disks.points[0] / "drive"])
    nodes = [first] + [joiner(first, directory / f"n{i + 1}", [disks.points[i] / "drive"]).start() for i in (1, 2)]
    status = wait_status(first, lambda status: status["metadataMembersUp"] == 3 and status["health"] == "ok", "three voters")
    client = first.s3()
    check(client.create_bucket(BUCKET).ok, "the bucket cannot be made")
    full = status["leader"]
    disks.fill(disks.points[int(full[1:]) - 1])
    wait_status(first, lambda status: status["leader"] != full, "another voter leads")
    wait_writable(client, "the cluster accepts objects again")
    named = problems(wait_problem(first, "METADATA_DRIVE_FULL"))["METADATA_DRIVE_FULL"]
    check(f"{full}/drive" in named, f"the drive is not named: {named}")
    for node in nodes:
        node.kill()


def body(directory):
    with SmallDisks(directory / "disks", 6) as disks:
        one_node(directory, disks)
        cluster(directory, disks)
    with SmallDisks(directory / "ssds", 2) as disks:
        two_ssds(directory, disks)


if __name__ == "__main__":
    need("mount", "umount")
    run_test(body)
