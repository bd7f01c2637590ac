"""A drain never leaves the metadata to a node or drive without a sound copy."""

from health import wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all, sweep
from metadata_copy import flip_table, state_of, wait_alarm
from metadata_drives import flag, make_ssds, mount, unmount
from metadata_rot import DAMAGES, JOB_FAILED, PATIENCE, cluster_with_damage, scrub, serving_store
from operator_cli import admin, founder, joiner
from outcome import check, run_test, wait_until
from scenario import BUCKET, filled

REFUSED = 5


def drain(server, node, code=0):
    return admin(server, "node", "drain", node, "--allow-fewer-voters", "--yes", f"--wait={PATIENCE}", code=code)


def check_refused(server, node, damaged):
    refusal = drain(server, node, code=REFUSED).stderr
    check(f"no sound copy of the metadata is on {damaged}" in refusal, f"the refusal: {refusal}")


def fill_with_standby(first, directory):
    wait_settled(first, healthy=False)
    wait_until(lambda: "standby" in admin(first, "raft", "status").stdout, PATIENCE, "n2 has a copy")
    ledger = Ledger(directory / "ledger", 1)
    check(first.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
    put_all(ledger, first.s3(), BUCKET, (2 * KIB,), count=100)
    scrub(first)
    return ledger


def voter_and_standby(directory):
    first = founder(directory / "n1", 1)
    second = joiner(first, directory / "n2", 1).start()
    third = joiner(first, directory / "n3", 2, "--roles", "chunkserver").start()
    return first, second, third, fill_with_standby(first, directory)


def unnoticed_on_the_standby(directory):
    first, second, third, ledger = voter_and_standby(directory)
    DAMAGES["manifest"](second.drives[0])
    check_refused(first, "n1", damaged="n2")
    admin(first, "node", "remove", "n1", "--yes", code=REFUSED)
    admin(first, "node", "undrain", "n1", "--yes", f"--wait={PATIENCE}")
    admin(first, "node", "drain", "n1", "--dry-run", code=REFUSED)
    drain(first, "n2")
    second.kill()
    check_sweep(ledger, first.s3(), "without the damaged node")
    for node in (first, third):
        node.kill()


def known_on_a_voter(directory):
    first, second, third, ledger = cluster_with_damage(directory, "manifest")
    scrub(first, "is damaged and was not repaired")
    check_refused(first, "n2", damaged="n3")
    fourth = joiner(first, directory / "n4", 1).start()
    drain(first, "n2")
    drain(first, "n3")
    for node in (second, third):
        node.kill()
    check_sweep(ledger, fourth.s3(), "on the sound nodes")
    for node in (first, fourth):
        node.kill()


def known_on_the_only_voter(directory):
    first, second, third, ledger = voter_and_standby(directory)
    DAMAGES["manifest"](first.drives[0])
    scrub(first, "is damaged and was not repaired")
    check_refused(first, "n2", damaged="n1")
    drain(second, "n1")
    first.kill()
    check_sweep(ledger, second.s3(), "on the former standby")
    for node in (second, third):
        node.kill()


def restarted_voter_hands_over(directory):
    """The standby has missed entries, and the drain needs a narrower code."""
    first = founder(directory / "n1", 3)
    second = joiner(first, directory / "n2", 3).start()
    ledger = fill_with_standby(first, directory)
    scrub(first)  # the compaction that the first one started must not meet the damage
    second.stop()
    check(first.s3().create_bucket("missed").ok, "the bucket cannot be made")
    first.stop()
    for drive in first.drives:
        if any(state_of(drive).glob("*/*.sst")):
            flip_table(drive, b"manifests")
    first.start()
    second.start()
    check(sweep(ledger, first.s3()), "no read has met the damage")
    check("re-encoded" in drain(second, "n1").stderr, "the drain kept the code")
    first.kill()
    check_sweep(ledger, second.s3(), "on the former standby")
    second.kill()


def sound_drive_is_away(directory):
    first, second, spare = make_ssds(directory, 3)
    server, ledger = filled(directory / "server", count=20, sizes=(3 * KIB,), arguments=flag((first, second)))
    scrub(server)  # it starts a compaction, which must not meet the damage
    scrub(server)
    server.stop()
    unmount(second)
    flip_table(first, b"manifests")
    wait_alarm(server.start(), first, "")
    replace = ("replace", "n1/ssd2", "--with", str(spare))
    for words in (("drain", "n1/ssd2"), replace):
        refusal = admin(server, "drive", *words, "--yes", code=REFUSED).stderr
        check("n1/ssd2 may have the only sound copy" in refusal, f"the refusal: {refusal}")
    admin(server, "drive", *replace, "--accept-data-loss", "--dry-run")
    server.kill()
    mount(second)
    check_sweep(ledger, server.start().s3(), "with the drive back")
    server.kill()


def old_copy_returns(directory, marked):
    server, ledger, drives = serving_store(directory)
    scrub(server)
    scrub(server)
    server.stop()
    away = drives.pop()
    unmount(away)
    server.start().stop()  # the log is cut, so the absent copy cannot take over
    for drive in server.drives:
        if any(state_of(drive).glob("*/*.sst")):
            flip_table(drive, b"manifests")
    check(sweep(ledger, server.start().s3()), "no read has met the damage")
    admin(server, "scrub", "start", f"--wait={PATIENCE}", code=JOB_FAILED)
    refusal = admin(server, "drive", "drain", f"n1/{drives[0].name}", "--dry-run", code=REFUSED).stderr
    check("may have the only sound copy" in refusal, f"the refusal: {refusal}")
    server.stop()
    if marked:  # as when a read makes the node move to a copy while a scrub finds the damage in it
        for drive in drives:
            max(state_of(drive).glob("*/CURRENT")).with_name("damaged").touch()
    mount(away)
    server.start().wait_log("restored from another drive")
    check_sweep(ledger, server.s3(), "with the drive back")
    scrub(server)
    server.kill()


def body(directory):
    old_copy_returns(directory / "old", marked=False)
    old_copy_returns(directory / "marked", marked=True)
    sound_drive_is_away(directory / "drive")
    known_on_the_only_voter(directory / "sole")
    restarted_voter_hands_over(directory / "restarted")
    unnoticed_on_the_standby(directory / "standby")
    known_on_a_voter(directory / "voter")


if __name__ == "__main__":
    run_test(body)
