"""A sector of one copy of the metadata log goes bad while the node serves. After a scrub, that drive's metadata alone serves
every object. Without a scrub, the refused start names the damage and a remedy that works."""

from load import KIB, check_sweep
from metadata_copy import check_serves_without, state_of, wait_healthy
from outcome import check, run_test, say, wait_until
from scenario import filled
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


def body(directory):
    scrub_renews(directory / "open", copy=0, fractions=(0.5,))
    scrub_renews(directory / "standby", copy=1, fractions=(1, 0))
    refusal_explains(directory / "refused")


if __name__ == "__main__":
    run_test(body)
