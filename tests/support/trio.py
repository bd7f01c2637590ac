"""Three nodes on loopback whose drives a test may copy, swap and damage."""

import shutil
from pathlib import Path

from health import wait_settled
from operator_cli import joiner
from server import Server, free_port


def start_trio(directory, drives, environment=None):
    arguments = ["--cluster-listen", f"127.0.0.1:{free_port()}"]
    nodes = [Server(directory / "n1", drives=drives, arguments=arguments, environment=environment).start()]
    for name in ("n2", "n3"):
        nodes.append(joiner(nodes[0], directory / name, drives))
        nodes[-1].environment.update(environment or {})
        nodes[-1].start()
    wait_settled(nodes[0], lambda status: status["redundancy"]["survivesNodes"] == 1)
    return nodes


def start_together(*nodes):
    for node in nodes:
        node.start(wait=False)
    for node in nodes:
        node.wait_ready(60)


def is_frozen(node):
    tasks = Path(f"/proc/{node.pid()}/task")
    try:
        return all((task / "stat").read_text().rpartition(")")[2].split()[0] == "T" for task in tasks.iterdir())
    except OSError:  # a thread has just ended
        return False


class Snapshot:
    """A copy of drives that no process writes to meanwhile."""

    def __init__(self, drives, into):
        self.copies = {drive: shutil.copytree(drive, into / str(number)) for number, drive in enumerate(drives)}

    def put_back(self):
        for drive, copy in self.copies.items():
            shutil.rmtree(drive)
            shutil.copytree(copy, drive)


def make_twin(server, directory):
    """Stops the server, and gives a clone that cannot be told from it: the drives are renamed, and copies take their paths."""
    server.stop()
    paths = server.drives
    server.drives = [path.rename(path.with_name(path.name + "-original")) for path in paths]
    return Server(directory, [shutil.copytree(drive, path) for drive, path in zip(server.drives, paths)], server.arguments)
