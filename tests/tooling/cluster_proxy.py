"""The proxy of tools/cluster tells apart connections that have the same local address and port. Otherwise it would not know
which node is calling, and would let the call through a block."""

import os
import runpy
import socket
from pathlib import Path

from outcome import check_equal, run_test

PROXY = Path(__file__).resolve().parents[2] / "tools/local_cluster/proxy.py"


def body(_):
    inode_of = runpy.run_path(str(PROXY))["inode_of"]
    servers = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
    clients = []
    for server in servers:
        client = socket.socket()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        client.bind(clients[0].getsockname() if clients else ("127.0.0.1", 0))
        client.connect(server.getsockname())
        clients.append(client)
    for client in clients:
        check_equal(inode_of(client.getsockname(), client.getpeername()), str(os.fstat(client.fileno()).st_ino), "the socket")


if __name__ == "__main__":
    run_test(body)
