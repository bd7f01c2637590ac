"""Drives and backups that one architecture wrote are read by the other, in both directions."""

import shutil

from disaster import SETTINGS, Repository, check_restored
from emulated import ARM64, check_objects, write_objects
from one_of_everything import Everything, differences
from outcome import check_equal, run_test, say
from server import Server, binary


def exchange(directory, writer, reader):
    repository = Repository(directory)
    with Server(directory / "old", arguments=SETTINGS, command=writer) as server:
        everything = Everything(server)
        write_objects(server, "sizes")
        before = everything.describe(server)
        repository.add(server)
    backup = Repository(directory / "copy")  # the reader will continue the original
    shutil.copytree(repository.path, backup.path, dirs_exist_ok=True)
    with server:
        write_objects(server, "logged")
        server.kill()

    server.command = reader
    with server:
        check_equal(differences(everything.describe(server), before), [], "what differs on the moved drives")
        check_objects(server, "sizes", "logged")
    say("the drives are read after a crash")
    for drive in server.drives[-2:]:
        shutil.rmtree(drive)
    with server:
        check_objects(server, "sizes", "logged")
    say("the parity replaces two drives")

    with Server(directory / "new", arguments=SETTINGS, command=reader) as server:
        backup.restore(server, "--yes", "--wait")
        check_restored(server, everything, before)
        check_objects(server, "sizes")
    say("the backup is restored")


def body(directory):
    exchange(directory / "to-arm64", [binary()], ARM64)
    exchange(directory / "from-arm64", ARM64, [binary()])


run_test(body)
