"""A loopback port that passes connections on to one server, counts their bytes and can stall them. It also serves as an HTTP
proxy for that server, whatever host a request names."""

import socket
import threading
import time

from server import free_port


class Relay:
    def __init__(self, target_port, host="127.0.0.1", port=None):
        self.target_port, self.port = target_port, port or free_port()
        self.endpoint = f"http://{host}:{self.port}"
        self.lock = threading.Lock()
        self.delay = 0  # seconds before each request is passed on
        self.reset()
        self.listener = socket.create_server((host, self.port))
        threading.Thread(target=self._accept, daemon=True).start()

    def reset(self, stall_after=None):
        """Once `stall_after` bytes have passed, all further ones are dropped and their connections stay open."""
        with self.lock:
            self.sent, self.received, self.requests = 0, 0, []  # the requests are their first lines
            self.stall_after = stall_after

    def is_stalled(self):
        return self.stall_after is not None and self.sent + self.received >= self.stall_after

    def _accept(self):
        while True:
            threading.Thread(target=self._serve, args=(self.listener.accept()[0],), daemon=True).start()

    def _serve(self, client):
        try:
            with client, socket.create_connection(("127.0.0.1", self.target_port)) as server:
                for each in (client, server):
                    each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                if client.recv(8, socket.MSG_PEEK | socket.MSG_WAITALL) == b"CONNECT ":
                    self.requests.append(client.recv(65536).split(b"\r\n")[0].decode())
                    client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
                responses = threading.Thread(target=self._copy, args=(server, client, False), daemon=True)
                responses.start()
                self._copy(client, server, True)
                responses.join()
        except OSError:
            pass  # the server is away, which the client learns from the closed connection

    def _copy(self, source, target, is_request):
        is_dropping = False
        try:
            while data := source.recv(1 << 18):
                with self.lock:
                    is_dropping = is_dropping or self.is_stalled()
                    if is_dropping:
                        continue
                    self.sent += len(data) if is_request else 0
                    self.received += 0 if is_request else len(data)
                    line = data[:4096].partition(b"\r\n")[0]
                    if is_request and line.endswith(b" HTTP/1.1"):
                        self.requests.append(line.decode())
                        data = data.replace(self._origin_in(line), b"", 1)
                if is_request and line.endswith(b" HTTP/1.1"):
                    time.sleep(self.delay)
                target.sendall(data)
        except OSError:
            pass
        for each in (source, target):
            try:
                each.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass

    @staticmethod
    def _origin_in(line):
        target = line.split()[1]
        return b"/".join(target.split(b"/")[:3]) if target.startswith(b"http://") else b""
