"""The pages for remotes, backups, restores, replication and imports, with a second server as the remote."""

from browser import run_script
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory / "server", drives=1) as server, Server(directory / "remote", drives=1) as remote:
        run_script(server, "backup", remote=remote.endpoint)


if __name__ == "__main__":
    run_test(body)
