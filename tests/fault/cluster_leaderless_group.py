"""Two of four nodes are down, so that group 0 has a quorum and the group with the objects has none. A drive that loses files
meanwhile cannot be compared with the metadata. Health says both until the nodes are back."""

from health import wait_settled
from ledger import Ledger
from load import KIB, check_sweep, put_all
from operator_cli import admin, joiner, wait_code
from outcome import check, run_test
from trio import start_together, start_trio

BUCKET = "data"


def main(directory):
    first, _, third = start_trio(directory, 2)
    fourth = joiner(first, directory / "n4", 2).start()
    wait_settled(first, lambda status: status["nodesUp"] == 4)
    ledger = Ledger(directory / "ledger", 1)
    check(first.s3().create_bucket(BUCKET).ok, "cannot create the bucket")
    admin(first, "range", "auto", "off")
    admin(first, "range", "split", "--bucket", BUCKET, "--yes", "--wait")
    admin(first, "range", "move", "1", "--from", "n1", "--to", "n4", "--wait")
    put_all(ledger, first.s3(), BUCKET, [200 * KIB], count=20)
    wait_settled(first)

    third.kill()
    fourth.kill()
    wait_code(first, "GROUP_WITHOUT_LEADER")
    for segment in (first.drives[1] / "segments").iterdir():
        segment.unlink()
    status = wait_code(first, "DRIVE_INCOMPLETE")
    check(not status["redundancy"]["known"], f"the redundancy counts as known: {status['redundancy']}")

    start_together(third, fourth)
    wait_settled(first)
    check_sweep(ledger, first.s3(), "the nodes are back")


run_test(main)
