"""A loopback port in front of one server that behaves like a laptop's network: it can be slow, break, go down or change."""

import contextlib
import queue
import socket
import threading
import time

from server import free_port

UP, DOWN = 0, 1


def in_background(work, *arguments):
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


def hang_up(*sockets):
    for each in sockets:
        with contextlib.suppress(OSError):
            each.shutdown(socket.SHUT_RDWR)


class PoorLink:
    """All connections share the rate of each direction. There is no slow start and no loss."""

    def __init__(self, target_port, round_trip=0.0, mbit=0):
        self.target_port, self.round_trip, self.mbit = target_port, round_trip, mbit
        self.listener = socket.create_server(("127.0.0.1", free_port()))
        self.endpoint = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        self.lock, self.bytes, self.free_at = threading.Lock(), [0, 0], [0.0, 0.0]
        self.breaks_every = None  # bytes that go up
        self.is_down, self.refused, self.network = False, 0, 0
        in_background(self._accept)

    def change_network(self):
        """The open connections fall silent."""
        self.network += 1

    def _accept(self):
        while True:
            in_background(self._serve, self.listener.accept()[0], self.network)

    def _serve(self, client, network):
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self.target_port)) as server:
            time.sleep(self.round_trip)  # the handshake
            responses = in_background(self._carry, server, client, DOWN, network)
            self._carry(client, server, UP, network)
            responses.join()

    def _book(self, way, count):
        """When these bytes have left, or None if the connection breaks."""
        with self.lock:
            if self.is_down:
                self.refused += 1
                return None
            self.bytes[way] += count
            if way == UP and self.breaks_every and self.bytes[way] % self.breaks_every < count:
                return None
            self.free_at[way] = max(self.free_at[way], time.monotonic()) + (count * 8e-6 / self.mbit if self.mbit else 0)
            return self.free_at[way]

    def _carry(self, source, target, way, network):
        def deliver():
            for due, data in iter(flying.get, None):
                time.sleep(max(0, due - time.monotonic()))
                with contextlib.suppress(OSError):
                    target.sendall(data)

        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        flying = queue.Queue(256)
        delivery = in_background(deliver)
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 14 if self.mbit else 1 << 16):
                if network != self.network:
                    continue
                if (left_at := self._book(way, len(data))) is None:
                    break
                flying.put((left_at + self.round_trip / 2, data))
                time.sleep(max(0, left_at - 0.02 - time.monotonic()))  # a router's queue
        flying.put(None)
        delivery.join()
        if network == self.network:
            hang_up(source, target)
