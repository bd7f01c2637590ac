"""What stands before gateways in production: a port that passes each connection on to one of them, in turn, that says it is ready."""

import asyncio
import threading
import urllib.request


class Balancer:
    def __init__(self, endpoints):
        self.endpoints = list(endpoints)
        self.ready, self.turn, self.port = list(self.endpoints), 0, None
        self.loop = asyncio.new_event_loop()
        listening = threading.Event()
        threading.Thread(target=self._run, args=(listening,), daemon=True).start()
        listening.wait()
        for endpoint in self.endpoints:
            threading.Thread(target=self._watch, args=(endpoint,), daemon=True).start()

    @property
    def endpoint(self):
        return f"http://127.0.0.1:{self.port}"

    def _run(self, listening):
        server = self.loop.run_until_complete(asyncio.start_server(self._pass_on, "127.0.0.1", 0))
        self.port = server.sockets[0].getsockname()[1]
        listening.set()
        self.loop.run_forever()

    def _watch(self, endpoint):
        pause = threading.Event()
        while not pause.wait(0.3):
            try:
                urllib.request.urlopen(f"{endpoint}/health/ready", timeout=2).close()
                is_ready = True
            except OSError:
                is_ready = False
            if is_ready != (endpoint in self.ready):
                self.ready = [other for other in self.endpoints if (is_ready if other == endpoint else other in self.ready)]

    async def _pass_on(self, reader, writer):
        for _ in self.endpoints:
            self.turn += 1
            candidates = self.ready or self.endpoints
            host, _, port = candidates[self.turn % len(candidates)].removeprefix("http://").rpartition(":")
            try:
                gateway = await asyncio.open_connection(host, int(port))
            except OSError:
                continue
            await asyncio.gather(copy(reader, gateway[1]), copy(gateway[0], writer))
            return
        writer.close()


async def copy(reader, writer):
    """Until either end has had enough."""
    try:
        while data := await reader.read(256 * 1024):
            writer.write(data)
            await writer.drain()
    except OSError:
        pass
    writer.close()
