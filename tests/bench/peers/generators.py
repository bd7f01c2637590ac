"""The load generators of compare.py. prepare() fills a cell's bucket and warms the server up; run() is what is measured. The
objects of a GET cell have been read before, the large ones twice, so every server has them in its caches. Both generators sign
the headers and the payload, and a failed request fails the cell."""

import hashlib
import json
import mmap
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from outcome import Failed, check
from s3 import EMPTY_SHA256
from server import binary

WARM_UP_SECONDS = 1
PATIENCE_SECONDS = 600
LONG_PUT_BYTES = 16 << 20
TOO_SHORT = "no request was completed in time; raise --seconds"


class Load(NamedTuple):
    operations: float  # all that the server worked on
    per_second: float
    p99_ms: dict[str, float]  # by operation; the highest of all nodes


def warm_memory(size):
    """In a virtual machine, the first use of a page can cost more than the request that fills it."""
    mmap.mmap(-1, size, mmap.MAP_PRIVATE | mmap.MAP_POPULATE).close()


def output_of(command, seconds, environment=None, has_result=lambda output: False):
    """`has_result` accepts the output of a command that failed."""
    try:
        done = subprocess.run(list(map(str, command)), env=environment, capture_output=True, text=True,
                              timeout=seconds + PATIENCE_SECONDS, check=False)
    except subprocess.TimeoutExpired:
        raise Failed(f"{command[0]} did not end") from None
    check(done.returncode == 0 or has_result(done.stdout),
          f"{command[0]} ended with {done.returncode}: {(done.stderr or done.stdout)[-500:]}")
    return done.stdout


class GabionBench:
    def prepare(self, server, cell):
        if cell.operation == "warp":
            cell = cell._replace(operation="get")
        if not cell.in_megabytes:
            self.bench(server, cell, WARM_UP_SECONDS)
            return
        self.bench(server, cell, None, objects=min(cell.objects, cell.connections) if cell.operation == "put" else None)
        if cell.operation == "get":
            self.bench(server, cell, None, "--no-prefill")

    def run(self, server, cell, seconds):
        # Large PUTs can outlast a short round, so a fixed number of them is timed.
        is_put = cell.operation == "put"
        objects = max(cell.connections, 2 * seconds) if is_put and cell.size > LONG_PUT_BYTES else None
        once = cell.cold or objects is not None
        reports = self.bench(server, cell, None if once else seconds, *([] if is_put else ["--no-prefill"]), objects=objects)
        figures = [(name, figure) for report in reports for name, figure in report.items()]
        p99_ms = {}
        for name, figure in figures:
            p99_ms[name] = max(p99_ms.get(name, 0), figure["latency_ms"]["p99"])
        # Each connection completes one more request after the time is up.
        return Load(sum(figure["count"] for _, figure in figures) + (0 if once else cell.connections),
                    sum(figure["operations_per_second"] for _, figure in figures), p99_ms)

    def bench(self, server, cell, seconds, *more, objects=None):
        """Without `seconds`, it makes one request for each object. The nodes share the connections and the objects, and a single
        connection goes to the last node. Returns the figures of each node, by operation."""
        endpoints = server.endpoints()[-cell.connections:]
        environment = {"AWS_ACCESS_KEY_ID": server.credentials.access_key, "AWS_SECRET_ACCESS_KEY": server.credentials.secret_key}
        if server.chain:
            environment["SSL_CERT_FILE"] = str(server.chain)

        def load_node(index):
            connections, count = (len(range(index, total, len(endpoints))) for total in (cell.connections, objects or cell.objects))
            bucket = f"{cell.name}-{index}" if index else cell.name
            command = [binary(), "bench", "--json", "--endpoint", endpoints[index], "--bucket", bucket, "--op", cell.operation,
                       "--size", cell.size, "--concurrency", connections, "--objects", count, *more,
                       *(["--warmup", 0, "--duration", seconds] if seconds else ["--once"])]
            result = json.loads(output_of(command, seconds or 0, environment, lambda output: output.startswith("{")))
            check(result["error_count"] == 0, f"requests failed: {result['errors']}")
            check(result["operations"], TOO_SHORT)
            check(not result["unfinished"], "some requests were never answered")
            return result["operations"]
        with ThreadPoolExecutor(len(endpoints)) as pool:
            return list(pool.map(load_node, range(len(endpoints))))


class Wrk:
    """Debian's wrk, which shares no code with Gabion, replays requests that are signed here in advance.

    All PUTs have the same body, which favours Garage, as it stores equal blocks once. wrk abandons the requests that are under
    way at the end, so large PUTs need a long run."""

    KEYS_MAX = 20_000
    REQUEST_BYTES_MAX = 512 << 20  # wrk keeps every request in memory, with its body

    def prepare(self, server, cell):
        is_put = cell.operation == "put"
        count = min(cell.objects, self.KEYS_MAX, self.REQUEST_BYTES_MAX // cell.size) if is_put else cell.objects
        client, body = server.s3(), os.urandom(cell.size) if is_put else b""
        check(client.create_bucket(cell.name).ok, "the bucket cannot be made")
        if not is_put:
            with ThreadPoolExecutor(8) as pool:
                stored = pool.map(lambda i: server.s3().put(cell.name, str(i), os.urandom(cell.size)).ok, range(count))
                check(all(stored), "the objects cannot be stored")
                read = pool.map(lambda i: server.s3().get(cell.name, str(i % count)).ok, range(2 * count))
                check(all(read), "the objects cannot be read")
        method, payload_hash = cell.operation.upper(), hashlib.sha256(body).hexdigest() if is_put else EMPTY_SHA256
        with open(server.directory / "heads", "w", encoding="ascii") as heads:
            for i in range(count):
                target, headers = client.head_of(method, f"/{cell.name}/{i}", payload_hash=payload_hash)
                if is_put:
                    headers["content-length"] = len(body)
                lines = [f"{method} {target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items())]
                heads.write("\t".join(lines) + "\n")
        (server.directory / "body").write_bytes(body)
        self.run(server, cell, WARM_UP_SECONDS)

    def run(self, server, cell, seconds):
        command = ["wrk", "--threads", 1, "--connections", cell.connections, "--duration", seconds, "--timeout", PATIENCE_SECONDS,
                   "--script", Path(__file__).with_name("replay.lua"), f"{server.scheme}://{server.host}:{server.port}", "--",
                   server.directory / "heads", server.directory / "body"]
        result = json.loads(output_of(command, seconds).splitlines()[-1])
        check(result["errors"] == 0, f"{result['errors']} requests failed")
        by_bytes = cell.operation == "get" and cell.in_megabytes
        operations = result["bytes"] / cell.size if by_bytes else result["requests"]
        return Load(operations, operations / result["seconds"], {cell.operation.upper(): result["p99_ms"]})
