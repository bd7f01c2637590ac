"""Three nodes whose messages a test can deliver one hop at a time, to count round trips without measuring time.

A step delivers only what was sent before it, so a chain of n messages takes at least n steps. The next step waits until the
nodes are idle. A busy machine can thus raise a count but never lower it, and the least of several counts is the true one.
"""

import contextlib
import os
import select
import socket
import threading
import time
from pathlib import Path

from health import wait_settled
from operator_cli import joiner
from server import Server, free_port

STEP_SECONDS = 0.012  # at least: longer than a request trusts the rights that it has read
IDLE_PATIENCE = 0.3  # slower steps would cause elections


def has_work(server):
    for thread in Path(f"/proc/{server.pid()}/task").iterdir():
        with contextlib.suppress(OSError):
            fields = (thread / "stat").read_text().rpartition(")")[2].split()
            if fields[0] in "RD" and int(fields[16]) <= os.nice(0):  # not background work
                return True
    return False


class LockstepTrio:
    def __init__(self, directory):
        self.listeners, self.other_end, self.nodes = {}, {}, []
        self.delay = 0  # the least seconds that a message takes
        self.lock, self.flowing = threading.Lock(), threading.Event()
        self.flowing.set()
        threading.Thread(target=self._flow, daemon=True).start()
        self._start(Server(directory / "n1", drives=2, arguments=["--cluster-listen", f"127.0.0.1:{free_port()}"]))
        for name in ("n2", "n3"):
            node = joiner(self.nodes[0], directory / name, 2)
            node.arguments[node.arguments.index("--join") + 1] = self.nodes[0].arguments[-1]
            self._start(node)
        wait_settled(self.nodes[0], lambda status: status["redundancy"]["survivesNodes"] == 1)

    def _start(self, node):
        port = free_port()
        self.listeners[socket.create_server(("127.0.0.1", port))] = int(node.arguments[1].rpartition(":")[2])
        node.arguments += ["--cluster-advertise", f"127.0.0.1:{port}"]
        self.nodes.append(node.start())

    def _flow(self):
        while self.flowing.wait():
            with self.lock:
                self._deliver(0.02)

    def _connect(self, listener):
        caller = listener.accept()[0]
        try:
            callee = socket.create_connection(("127.0.0.1", self.listeners[listener]))
        except OSError:
            caller.close()
            return
        for one, other in ((caller, callee), (callee, caller)):
            one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.other_end[one] = other

    def _deliver(self, timeout):
        sent = {}
        for source in select.select([*self.listeners, *self.other_end], [], [], timeout)[0]:
            if source in self.listeners:
                self._connect(source)
                continue
            sent[source] = b""
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 18, socket.MSG_DONTWAIT):
                    sent[source] += data
        time.sleep(self.delay)
        for source, data in sent.items():
            if source not in self.other_end:
                continue
            with contextlib.suppress(OSError):
                self.other_end[source].sendall(data)
            if not data:
                for end in (source, self.other_end[source]):
                    del self.other_end[end]
                    end.close()

    def _wait_idle(self):
        end = time.monotonic() + IDLE_PATIENCE
        time.sleep(STEP_SECONDS)
        # Twice, as work may pass to a thread that was already looked at.
        while any(map(has_work, self.nodes * 2)) and time.monotonic() < end:
            time.sleep(0.002)

    def round_trips(self, node, waves):
        """Sends each list of raw requests, with `Connection: close`, one hop after the last. Returns every status and count."""
        waves, began, results = list(waves), {}, []
        self.flowing.clear()
        with self.lock, contextlib.ExitStack() as cleanup:
            cleanup.callback(self.flowing.set)
            hops = 0
            while waves or began:
                for request in waves.pop(0) if waves else ():
                    client = cleanup.enter_context(socket.create_connection(("127.0.0.1", node.port)))
                    client.sendall(request)
                    began[client] = hops, bytearray()
                self._wait_idle()
                for client, (first, response) in list(began.items()):
                    with contextlib.suppress(BlockingIOError):
                        while data := client.recv(1 << 18, socket.MSG_DONTWAIT):
                            response.extend(data)
                        results.append((int(response.split()[1]), (hops - first) / 2))
                        del began[client]
                self._deliver(0)
                hops += 1
        return results
