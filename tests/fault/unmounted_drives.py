"""Without any setting, a drive that failed to mount does not become a new cluster, and ordinary reuse of paths is not refused."""

import re
import shutil
from pathlib import Path

from outcome import can_mount, check, check_equal, run_test, say
from server import Server

EXIT_CONFIG = 78


def host_server(directory, drives):
    server = Server(directory, drives)
    server.keeps_marker = True
    return server


def in_namespace(server, *mounts):
    """Its next starts see these bind mounts, each a pair of a folder and a mount point."""
    for pair in mounts:
        for folder in pair:
            folder.mkdir(parents=True, exist_ok=True)
    setup = "".join(f'mount --bind "{folder}" "{point}"; ' for folder, point in mounts)
    server.command = ["unshare", "--mount", "sh", "-ec", setup + 'exec "$@"', "sh", server.command[-1]]
    return server


def fill(server):
    with server:
        check(server.s3().create_bucket("kept").ok and server.s3().put("kept", "key", b"content").ok, "the upload")


def check_filled(server):
    with server:
        check_equal(server.s3().get("kept", "key").body, b"content", "the object")


def refusal(server):
    """The files that the message tells the operator to delete."""
    check_equal(server.start(wait=False).wait_exit(), EXIT_CONFIG, "the exit code")
    check("check that the drives are mounted" in server.log_tail(1), server.log_tail())
    return re.findall(r"/\S+/mount-\w+", server.log_tail(1))


def empty(folder):
    shutil.rmtree(folder)
    folder.mkdir()


def failed_mount(directory):
    server = host_server(directory, [directory / "my disk" / "gabion"])
    mount = (directory / "disk", directory / "my disk")
    (directory / "disk/gabion").mkdir(parents=True)
    fill(in_namespace(server, mount))
    refusal(in_namespace(server))
    check(not any(server.drives[0].iterdir()), "something was written to the mount point")
    check_filled(in_namespace(server, mount))
    for path in refusal(in_namespace(server)):
        Path(path).unlink()
    fill(server)


def container(directory):
    """The volume is mounted in any case. Only its source shows what the host lacks."""
    server = host_server(directory, [directory / "data"])
    fill(in_namespace(server, (directory / "disk", directory / "data")))
    refusal(in_namespace(server, (directory / "mount-point", directory / "data")))


def one_drive_first(directory):
    """A start without one drive does not make the host forget where that was."""
    server = host_server(directory, 3)
    mount = (directory / "disk", server.drives[2])
    fill(in_namespace(server, mount))
    check_filled(in_namespace(server))
    server.drives = server.drives[2:]
    refusal(server)


def ordinary_work(directory):
    trial = host_server(directory, 1)
    fill(trial)
    say("a second cluster of the account, and a copy of the first")
    fill(host_server(directory, [directory / "second"]))
    shutil.copytree(trial.drives[0], directory / "copy")
    check_filled(host_server(directory, [directory / "copy"]))
    say("an emptied trial, a real disk at its path, and that disk emptied")
    empty(trial.drives[0])
    fill(trial)
    fill(in_namespace(trial, (directory / "disk", trial.drives[0])))
    empty(directory / "disk")
    fill(trial)
    say("a home that cannot be written, and one on the drive")
    for number, home in enumerate(("/dev/null", directory / "drive-1")):
        fill(Server(directory, [directory / f"drive-{number}"], environment={"HOME": str(home)}))
    check(not (directory / "drive-1/.local").exists(), "the marker is on the drive")
    check_equal((directory / ".local/state/gabion").stat().st_mode & 0o777, 0o700, "the mode of the state folder")


def body(directory):
    if not can_mount(directory):
        return
    for case in (failed_mount, container, one_drive_first, ordinary_work):
        say(case.__name__)
        case(directory / case.__name__)


run_test(body)
