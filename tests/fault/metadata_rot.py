"""Files of the metadata go bad. When a scrub ends, each copy is repaired or named. A refused start names the damage and a remedy
that works, and nothing relies on a node without a sound copy."""

import json
import time

from health import wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all, sweep
from metadata_copy import (
    REPLACED,
    allow_renewal,
    block_renewal,
    check_serves_without,
    flip_table,
    lose_duplicate,
    state_of,
    wait_healthy,
)
from metadata_drives import flag, make_ssds, mount, unmount
from operator_cli import admin, founder, joiner
from outcome import check, check_equal, run_test, say, wait_until
from scenario import BUCKET, filled
from tenancy import Admin

PATIENCE = 50
JOB_FAILED = 10
SECTOR = 4 * KIB


def scrub(server, *problems):
    """Runs a scrub, which must name exactly these problems. Returns what it says about repaired copies."""
    done = admin(server, "scrub", "start", f"--wait={PATIENCE}", code=JOB_FAILED if problems else 0)
    named = json.loads(Admin(server).run("--json", "scrub", "status"))["job"]["findings"]["metadataProblems"]
    repaired = [finding for finding in named if finding.endswith("has been repaired")]
    check_equal(len(named) - len(repaired), len(problems), f"the number of problems in {named}")
    for problem in problems:
        check(problem in done.stderr, f"the scrub does not say {problem!r}: {done.stderr}")
    for finding in repaired:
        check(finding in done.stdout + done.stderr, f"the scrub does not say {finding!r}: {done}")
    return repaired


def overwrite(drive, pattern):
    lose_duplicate(drive)
    path = max(state_of(drive).glob(pattern))
    with path.open("r+b") as file:
        file.seek(path.stat().st_size // 2)
        file.write(b"\xa5" * 8)


DAMAGES = {
    "table": lambda drive: flip_table(drive, b"objects"),
    "missing-table": lambda drive: flip_table(drive, b"objects").unlink(),
    "manifest": lambda drive: overwrite(drive, "*/MANIFEST-*"),
    "rocks-current": lambda drive: overwrite(drive, "*/CURRENT"),
    "current": lambda drive: overwrite(drive, "current"),
}


def damage_log(drive, fraction):
    path = max(drive.glob("metadata/log/*.log"))
    last = (len(path.read_bytes().rstrip(b"\0")) - 1) // SECTOR
    with path.open("r+b") as file:
        file.seek(int(last * fraction) * SECTOR)
        file.write(b"\xa5" * SECTOR)
    return path


def serving_store(directory):
    server, ledger = filled(directory, count=20, sizes=(3 * KIB,))
    wait_healthy(server)
    return server, ledger, [drive for drive in server.drives if state_of(drive).exists()]


def scrub_renews(directory, copy, fractions):
    server, ledger, drives = serving_store(directory)
    damaged = drives.pop(copy)
    for fraction in fractions:
        path = damage_log(damaged, fraction)
        scrub(server)
        check(not path.exists(), "the damaged file is left")
    check_serves_without(server, ledger, drives)


def refusal_explains(directory):
    server, ledger, (damaged, *others) = serving_store(directory)
    server.kill()
    path = damage_log(damaged, 0.5)
    for drive in others:
        drive.rename(drive.with_suffix(".away"))
        drive.mkdir()
    check(server.start(wait=False).wait_exit() != 0, "the node ended without an error")
    refusal = server.log_tail(1)
    say(refusal)
    for text in (str(path.parent), path.name, "bring back", "restore a backup"):
        check(text in refusal, f"the refusal lacks {text!r}")
    for drive in others:
        drive.with_suffix(".away").rename(drive)
    check_sweep(ledger, server.start().s3(), "with the other drives back")
    server.stop()


def scrub_repairs(directory, copy, damages):
    server, ledger, drives = serving_store(directory)
    damaged = drives.pop(copy)
    scrub(server)  # it writes tables, which starts a compaction
    scrub(server)  # all copies have the result, so no checkpoint drops the damaged table unseen
    for damage in damages:
        damage(damaged)
        repaired = scrub(server)
        if damage is not DAMAGES["missing-table"]:  # the renewal of a standby copy adds whatever it lacks
            check_equal(repaired, [f"the metadata on n1/{damaged.name} was damaged and has been repaired"], "the findings")
    check_equal(scrub(server), [], "the findings of the next scrub")
    server.wait_log(REPLACED)
    check_serves_without(server, ledger, drives)


def scrub_names(directory):
    first, second = ssds = make_ssds(directory)
    server, ledger = filled(directory / "server", count=20, sizes=(3 * KIB,), arguments=flag(ssds))
    scrub(server)
    block_renewal(second)
    scrub(server, "n1/ssd2 cannot be renewed")
    allow_renewal(second)
    scrub(server)
    server.stop()
    unmount(first)
    scrub(server.start(), "n1/ssd1 was not checked")
    server.stop()
    mount(first)
    scrub(server.start())
    wait_settled(server)
    check_sweep(ledger, server.s3(), "with both drives back")
    server.stop()


def copies_mend_each_other(directory, reopened):
    first, second = ssds = make_ssds(directory)
    server, ledger = filled(directory / "server", count=100, sizes=(3 * KIB,), arguments=flag(ssds))
    scrub(server)
    scrub(server)
    flip_table(first, b"manifests")
    flip_table(second, b"objects")
    if reopened:  # the node moves to the second copy before it knows of the damage there
        server.kill()
        sweep(ledger, server.start().s3())
        admin(server, "scrub", "start", f"--wait={PATIENCE}", code=JOB_FAILED)
        server.restart()
    scrub(server)
    check_sweep(ledger, server.s3(), "after the repair")
    server.stop()


def cluster_with_damage(directory, damage, *arguments):
    """Three nodes and a ledger. The third node has `arguments`, and has not noticed that its only copy is damaged."""
    first = founder(directory / "n1", 1)
    second = joiner(first, directory / "n2", 1).start()
    third = joiner(first, directory / "n3", 1, *arguments).start()
    wait_settled(first)
    ledger = Ledger(directory / "ledger", 1)
    check(first.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
    put_all(ledger, first.s3(), BUCKET, (2 * KIB,), count=300)
    third.restart()
    wait_settled(first)
    DAMAGES[damage](third.drives[0])
    return first, second, third, ledger


def unsound_node_does_not_count(directory):
    first, second, third, _ = cluster_with_damage(directory, "manifest", "--roles", "gateway,metadata")  # no worker of the job
    scrub(first, f"n3/{third.drives[0].name} is damaged and was not repaired")
    for words in (("raft", "transfer", "--to", "n3"), ("node", "ok-to-stop", "n2")):
        done = admin(first, *words, code=None)
        check(done.returncode != 0 and "n3 has no sound copy" in done.stdout + done.stderr, f"{words}: {done}")
    admin(first, "node", "ok-to-stop", "n3")
    third.kill()
    scrub(first, "n3 was not checked: the node is down")
    for node in (first, second):
        node.kill()


def leader_hands_over(directory):
    *nodes, ledger = cluster_with_damage(directory, "manifest")  # compaction could meet a table, and end the membership
    Admin(nodes[0]).run("raft", "transfer", "--to", "n3")
    scrub(nodes[0], "is damaged and was not repaired")
    nodes[2].wait_log("damaged or full metadata")
    check_sweep(ledger, nodes[0].s3(), "under another leader")
    for node in nodes:
        node.kill()


def leader_makes_way(directory):
    first, second, third, ledger = cluster_with_damage(directory, "table")
    Admin(first).run("raft", "transfer", "--to", "n3")
    time.sleep(5)  # until the usage is saved: any write would reveal the loss
    first.s3().get(BUCKET, "")  # a listing, which reads the whole table
    third.wait_log("cannot be read on any drive")
    third.wait_log("leaves the group")
    wait_until(lambda: not sweep(ledger, first.s3()), PATIENCE, "another node serves every object")
    for node in (first, second, third):
        node.kill()


def body(directory):
    copies_mend_each_other(directory / "both", reopened=False)
    copies_mend_each_other(directory / "both-reopened", reopened=True)
    leader_makes_way(directory / "leader")
    leader_hands_over(directory / "handover")
    unsound_node_does_not_count(directory / "unsound")
    scrub_names(directory / "named")
    scrub_repairs(directory / "tables", copy=1, damages=DAMAGES.values())
    for name, damage in DAMAGES.items():
        scrub_repairs(directory / name, copy=0, damages=(damage,))
    scrub_renews(directory / "open", copy=0, fractions=(0.5,))
    scrub_renews(directory / "standby", copy=1, fractions=(1, 0))
    refusal_explains(directory / "refused")


if __name__ == "__main__":
    run_test(body)
