"""A node's name is gone and the name server does not answer, as on a container platform. The other node still stops in time."""

import select
import socket
import subprocess
import sys

from faults import can_partition
from operator_cli import admin
from outcome import check, run_test
from roots import run_without_network
from server import Server, free_port

FILES = {"hosts": "127.0.0.1 localhost\n127.0.0.2 second.test\n", "nsswitch.conf": "hosts: files dns\n",
         "resolv.conf": "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n"}


def body(directory):
    for name, text in FILES.items():
        (directory / name).write_text(text)
        subprocess.run(["mount", "--bind", directory / name, f"/etc/{name}"], check=True)
    address = f"127.0.0.1:{free_port()}"
    with Server(directory / "n1", drives=1, arguments=["--cluster-listen", address]) as first:
        joining = ["--join", address, "--token", admin(first, "cluster", "token").stdout.strip(), "--roles", "chunkserver"]
        Server(directory / "n2", drives=1, arguments=["--cluster-listen", f"second.test:{free_port()}", *joining]).start().stop()
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as name_server:
            name_server.bind(("127.0.0.1", 53))
            (directory / "hosts").write_text("127.0.0.1 localhost\n")
            check(select.select([name_server], [], [], 60)[0], "the first node does not look the second one up")
            first.stop()


def isolate(_directory):
    if can_partition():
        run_without_network("isolated")


run_test(body if sys.argv[1:] == ["isolated"] else isolate)
