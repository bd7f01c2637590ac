"""Sectors of the metadata's log and tables go bad. A scrub repairs a copy, a refused start names the damage and a remedy that
works, and a leader without a sound copy makes way."""

import time

from health import wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all, sweep
from metadata_copy import check_serves_without, flip_table, standby_is_repaired, state_of, stopped_store, wait_healthy
from operator_cli import founder, joiner
from outcome import check, run_test, say, wait_until
from scenario import BUCKET, filled
from tenancy import Admin

PATIENCE = 30
SECTOR = 4 * KIB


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
        Admin(server).run("scrub", "start", f"--wait={PATIENCE}")
        wait_until(lambda path=path: not path.exists(), PATIENCE, "the damaged file is deleted")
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


def scrub_repairs_standby(directory):
    server, ledger, drives = stopped_store(directory)
    Admin(server.start()).run("scrub", "start", f"--wait={PATIENCE}")  # its checkpoint replaces the first tables
    server.wait_log("renewed the metadata log")
    table = flip_table(drives[1], b"objects")
    Admin(server).run("scrub", "start", f"--wait={PATIENCE}")
    server.wait_log("a copy of the state is damaged", PATIENCE)  # before the verification that follows a start
    standby_is_repaired(server, ledger, drives, table)


def leader_makes_way(directory):
    first = founder(directory / "n1", 1)
    second, third = (joiner(first, directory / name, 1).start() for name in ("n2", "n3"))
    wait_settled(first)
    ledger = Ledger(directory / "ledger", 1)
    check(first.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
    put_all(ledger, first.s3(), BUCKET, (2 * KIB,), count=300)
    third.restart()
    wait_settled(first)
    flip_table(third.drives[0], b"objects")
    Admin(first).run("raft", "transfer", "--to", "n3")
    time.sleep(5)  # until the usage is saved: any write would reveal the loss
    first.s3().get(BUCKET, "")  # a listing, which reads the whole table
    third.wait_log("cannot be read on any drive")
    third.wait_log("leaves the group")
    wait_until(lambda: not sweep(ledger, first.s3()), PATIENCE, "another node serves every object")
    for node in (first, second, third):
        node.kill()


def body(directory):
    leader_makes_way(directory / "leader")
    scrub_repairs_standby(directory / "tables")
    scrub_renews(directory / "open", copy=0, fractions=(0.5,))
    scrub_renews(directory / "standby", copy=1, fractions=(1, 0))
    refusal_explains(directory / "refused")


if __name__ == "__main__":
    run_test(body)
