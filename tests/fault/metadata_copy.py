"""A copy of the metadata state is damaged, or cannot be renewed, on a drive that otherwise works. Status says so until the copy
has been replaced. Then that copy alone serves every object."""

import json
import shutil
import struct

from disaster import Repository
from health import codes, survives, wait_settled
from load import KIB, check_sweep, sweep
from operator_cli import joiner
from outcome import check, check_equal, run_test, say, wait_until
from scenario import filled
from server import Server, free_port
from stolen import Owner
from tenancy import Admin

CODE = "METADATA_COPY_FAILED"
PATIENCE = 120
REPLACED = "a damaged copy of the state was replaced"


def status(server):
    return json.loads(Admin(server).run("--json", "cluster", "status"))


def alarms(server):
    return [problem for problem in status(server)["problems"] if problem["code"] == CODE]


def wait_alarm(server, drive, cause):
    def is_reported():
        return any(f"n1/{drive.name} " in alarm["message"] and cause in alarm["message"] for alarm in alarms(server))

    wait_until(is_reported, PATIENCE, f"status reports {cause} on {drive.name}", step=0.2)


def wait_survives(server, drives):
    wait_until(lambda: survives(status(server)) == (0, drives), PATIENCE, f"every object survives {drives} drives", step=0.2)


def wait_healthy(server):
    wait_settled(server, lambda now: survives(now) == (0, 2))


def state_of(drive):
    """The folder of the group that holds the objects."""
    return drive / "metadata/state"


def wipe(drive):
    shutil.rmtree(drive)
    drive.mkdir()


def stopped_store(directory, arguments=()):
    """A stopped server, its ledger and its metadata drives, of which the first has the open copy."""
    server, ledger = filled(directory, count=40, sizes=(2 * KIB, 30 * KIB), arguments=list(arguments))
    wait_healthy(server)
    server.stop()
    drives = [drive for drive in server.drives if state_of(drive).exists()]
    is_open = [struct.unpack_from("<Q", (state_of(drive) / "current").read_bytes(), 32)[0] for drive in drives]
    check_equal(is_open, [1, 0, 0], "which copy was open")
    return server, ledger, drives


def lose_duplicate(drive):
    """A node with one drive would restore the state from it."""
    shutil.rmtree(state_of(drive) / "duplicate", ignore_errors=True)


def flip_table(drive, family):
    lose_duplicate(drive)
    read = Owner([drive]).read  # with the host key
    tables = [path for path in state_of(drive).glob("*/*.sst") if b"name" + family in read(path)]  # a table property
    table = max(tables, key=lambda path: path.stat().st_size)
    content = bytearray(table.read_bytes())
    content[len(content) // 2] ^= 0xFF
    with table.open("r+b") as file:
        file.write(content)
    return table


def flipped_store(directory, family):
    """The same, and the table of the open copy that has a flipped byte."""
    server, ledger, drives = stopped_store(directory)
    return server, ledger, drives, flip_table(drives[0], family)


def block_renewal(drive):
    (state_of(drive) / "current.new/obstacle").mkdir(parents=True)


def allow_renewal(drive):
    shutil.rmtree(state_of(drive) / "current.new")


def damaged_store(directory):
    """The same, after the server has met the damage, and has failed to replace the copy."""
    server, ledger, drives, table = flipped_store(directory, b"manifests")
    block_renewal(drives[0])
    server.start()
    check_sweep(ledger, server.s3(), "with a damaged table")
    server.wait_log("the state on a drive cannot be used")
    server.wait_log(table.name)
    wait_alarm(server, drives[0], "current.new")
    wait_survives(server, 1)
    check_equal(codes(status(server)), {CODE}, "the problems")
    check_equal(server.metric_sum("gabion_drive_up"), len(server.drives), "drives that serve shards")
    say(json.dumps(alarms(server)))
    return server, ledger, drives


def check_serves_without(server, ledger, others):
    server.kill()  # a clean stop would renew the copies
    for drive in others:
        wipe(drive)
    server.start()
    check_sweep(ledger, server.s3(), "from the replaced copy alone")
    check_equal(alarms(server), [], "alarms about copies on drives that are down")
    server.stop()


def restart_replaces(directory, crash):
    server, ledger, drives = damaged_store(directory)
    if crash:
        server.kill()
    allow_renewal(drives[0])
    server.restart()
    wait_healthy(server)
    check_serves_without(server, ledger, drives[1:])


def node_replaces(server, ledger, drives):
    server.wait_log(REPLACED, PATIENCE)
    wait_healthy(server)
    check_serves_without(server, ledger, drives[1:])


def renewal_fails(directory):
    server, ledger, (damaged, second, third) = damaged_store(directory)
    server.kill()
    block_renewal(third)
    server.start()
    for drive in (damaged, third):
        wait_alarm(server, drive, "current.new")
    check_equal(survives(status(server)), (0, 0), "what every object survives with one sound copy")
    check("replace the drive" in alarms(server)[0]["action"], "the advice is not to replace the drive")
    allow_renewal(third)
    server.stop()
    wipe(damaged)
    server.arguments = ["--replace", str(damaged)]
    server.start()
    server.arguments = []
    wait_healthy(server)
    check_serves_without(server, ledger, (second, third))


def damage_is_not_copied(directory):
    server, ledger, drives, _ = flipped_store(directory, b"objects")  # not read before the copy is made
    wipe(drives[2])
    server.arguments = ["--replace", str(drives[2])]
    server.start()
    server.arguments = []
    server.wait_log(REPLACED, PATIENCE)
    wait_healthy(server)
    check_serves_without(server, ledger, drives[:2])


def rotting_store(directory, copy, arguments=()):
    """A running server with damage that no read meets, as the rows are in its cache."""
    server, ledger, drives = stopped_store(directory, arguments)
    server.start()
    check_sweep(ledger, server.s3(), "before the damage")
    return server, ledger, drives, flip_table(drives[copy], b"objects")


def rotting_last_copy(directory):
    server, ledger = filled(directory, drives=1, count=300, sizes=(2 * KIB,))  # a table of several blocks
    drives = server.restart().drives
    repository = Repository(directory)
    repository.add(server)
    check_sweep(ledger, server.s3(), "before the damage")
    flip_table(drives[0], b"objects")
    return server, ledger, drives, repository


def last_copy_is_named(server, ledger, drives, repository):
    wait_alarm(server, drives[0], "damaged")
    check("do not replace" in alarms(server)[0]["action"], "the advice is to replace the last copy")
    check("copy out what is readable and restore a backup" in alarms(server)[0]["action"], "the advice is not to restore")
    check_sweep(ledger, server.s3(), "from the damaged copy")
    server.restart()
    wrong = sweep(ledger, server.s3()) + sweep(ledger, server.s3())
    check(0 < len(wrong) < 2 * len(ledger.keys()), f"{len(wrong)} reads of two passes over {len(ledger.keys())} keys failed")
    check(all(problem.startswith("unreadable") for problem in wrong), f"wrong answers from the damaged copy: {wrong[:2]}")
    wait_alarm(server, drives[0], "damaged")
    server.kill()
    with Server(server.directory.parent / "restored", drives=1) as restored:
        repository.restore(restored, "--yes", "--wait")
        check_sweep(ledger, restored.s3(), "after the restore")
        check_equal(alarms(restored), [], "alarms after the restore")


def standby_is_repaired(server, ledger, drives, table):
    server.wait_log("a copy of the state is damaged", PATIENCE)
    wait_until(lambda: not table.exists(), PATIENCE, "the standby copy is renewed")
    check(not (state_of(drives[1]) / "suspect").exists(), "the record of the damaged table is left")
    wait_healthy(server)
    check_serves_without(server, ledger, (drives[0], drives[2]))


def unread_damage_is_found(server, ledger, drives, _table):
    server.wait_log("fails verification", PATIENCE)
    check_sweep(ledger, server.s3(), "after the verification")
    node_replaces(server, ledger, drives)


def begin_join(directory):
    listen = ("--cluster-listen", f"127.0.0.1:{free_port()}")
    first, ledger, _, _ = rotting_store(directory / "first", copy=0, arguments=listen)
    second = joiner(first, directory / "second", 1)
    second.start(wait=False)
    first.wait_log("outgoing", PATIENCE)  # the folder of a snapshot
    return first, second, ledger


def sound_snapshot_arrives(first, second, ledger):
    def has_caught_up():
        members = json.loads(Admin(first).run("--json", "raft", "status"))["items"][0]["members"]
        return [member.get("behind") for member in members] == [0, 0]

    wait_until(has_caught_up, PATIENCE, "the new node has the metadata", step=0.5)
    second.wait_ready(PATIENCE)
    check_sweep(ledger, second.s3(), "through the new node")
    second.kill()
    first.kill()


def body(directory):
    # These idle until they verify their tables.
    standby = rotting_store(directory / "standby", copy=1)
    unread = rotting_store(directory / "unread", copy=0)
    last = rotting_last_copy(directory / "last")
    retrying = damaged_store(directory / "retried")
    allow_renewal(retrying[2][0])
    joining = begin_join(directory / "joined")
    damage_is_not_copied(directory / "copied")
    restart_replaces(directory / "stopped", crash=False)
    restart_replaces(directory / "killed", crash=True)
    renewal_fails(directory / "unwritable")
    standby_is_repaired(*standby)
    unread_damage_is_found(*unread)
    last_copy_is_named(*last)
    node_replaces(*retrying)
    sound_snapshot_arrives(*joining)


if __name__ == "__main__":
    run_test(body)
