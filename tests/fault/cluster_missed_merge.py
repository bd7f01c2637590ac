"""`gabion recover-metadata` rejects a replica that has missed a merge, and leaves it usable. Both of its remedies work."""

import shutil

from aging_cluster import PATIENCE, replicas, shared_clock, split, start_cluster
from disaster import Repository
from disk_tenant import succeeds
from health import wait_settled
from operator_cli import admin, recover, wait_code
from outcome import check, check_equal, run_test, say, wait_until
from server import Server
from shifted import DAY


def merge_and_lose(directory, clock, repository):
    """Returns the killed nodes. The last one knows of the merge, but has its metadata from before."""
    first, _, behind = nodes = start_cluster(directory, clock)
    succeeds(first.s3().create_bucket("data"))
    split(first, "data")
    succeeds(first.s3().put("data", "old", b"text"))
    behind.stop()
    for drive in behind.drives:
        shutil.copytree(drive / "metadata", directory / "earlier" / drive.name)
    behind.start()
    wait_settled(first)
    clock.set(91 * DAY)
    wait_code(first, "CLOCK_JUMPED")
    admin(first, "clock", "accept", "--yes")
    wait_until(lambda: not any(replicas(node) for node in nodes), PATIENCE, "the range merges", step=0.5)
    repository.add(first)
    for node in nodes:
        node.kill()
    for drive in behind.drives:
        shutil.rmtree(drive / "metadata")
        (directory / "earlier" / drive.name).rename(drive / "metadata")
    return nodes


def check_rejected(behind):
    def memberships():
        return [(drive / "membership").read_bytes() for drive in behind.drives]

    before = memberships()
    done = recover(behind, "n1,n2")
    check(done.returncode == 1 and "lacks a range that was merged" in done.stderr, f"the recovery: {done.stdout}{done.stderr}")
    check(memberships() == before, "the rejected recovery has fenced the other members")
    check("--lost n1,n2" in recover(behind, "n1").stderr, "the rejected recovery has changed the voters")


def body(directory):
    with shared_clock(directory) as clock:
        repository = Repository(directory)
        _, current, behind = merge_and_lose(directory, clock, repository)
        check_rejected(behind)

        say("the drives of another member are left")
        done = recover(current, "n1,n3")
        check_equal(done.returncode, 0, f"the recovery: {done.stdout}{done.stderr}")
        check_equal(current.start().s3().get("data", "old").body, b"text", "the object of the merged range")
        current.kill()

        say("only the backup is left")
        fresh = Server(directory / "fresh", drives=1)
        fresh.environment.update(clock.environment)
        fresh.admin_environment = clock.environment
        repository.restore(fresh.start(), "--yes", "--wait")
        check_equal(fresh.s3().get("data", "old").body, b"text", "the restored object")
        fresh.stop()


run_test(body)
