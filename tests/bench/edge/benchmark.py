"""An edge cache: the bytes that a repeated download moves, the origin's CPU time for a hit beside a HEAD, and the rate of hits
beside the same nginx with a plain file. Medians of alternating rounds."""

import os
import re
import statistics
import subprocess
from pathlib import Path

from disk_tenant import succeeds
from edge import Edge, add_edge, cached, served
from outcome import check, need, run_test, say
from relay import Relay
from server import ROOT, Server, free_port

MIB = 1 << 20
ROUNDS = 5
SIZES = {"64MiB": 64 * MIB, "1MiB": MIB, "64KiB": 64 << 10}


def cpu_seconds(server):
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{server.pid()}/task").glob("*/schedstat")) / 1e9


def mib_per_second(port, target, headers):
    options = [word for name, value in headers.items() for word in ("-H", f"{name.title()}: {value}")]
    text = subprocess.check_output(["wrk", "-t1", "-c4", "-d1s", *options, f"http://127.0.0.1:{port}{target}"], text=True)
    check("Non-2xx" not in text, text)
    number, unit = re.search(r"Transfer/sec:\s+([\d.]+)([KMG])B", text).groups()
    return float(number) * 1024 ** ("KMG".index(unit) - 1)


def origin_microseconds(server, method, key, edge_id, status):
    """Sends what an edge would, so that the body's trip through nginx does not cool the processor's caches."""
    s3, count = server.s3(), 2000
    target, headers = s3.head_of(method, f"/bench/{key}")
    before = cpu_seconds(server)
    for _ in range(count):
        check(s3.send(method, target, {**headers, "x-gabion-edge": edge_id}).status == status, f"the status of a {method}")
    return (cpu_seconds(server) - before) / count * 1e6


def medians(function, *argument_lists):
    rounds = [[function(*arguments) for arguments in argument_lists] for _ in range(ROUNDS)]
    return [statistics.median(column) for column in zip(*rounds)]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        data = os.urandom(64 * MIB)
        succeeds(server.s3().create_bucket("bench"))
        for key, size in SIZES.items():
            succeeds(server.s3().put("bench", key, data[:size]))
        succeeds(server.s3().multipart("bench", "8parts", [data[at : at + 8 * MIB] for at in range(0, len(data), 8 * MIB)]))

        link = Relay(server.port)
        s3 = Edge(directory / "counted", add_edge(server, "counted", "default", origin=link.endpoint)).s3(ROOT)
        served(s3.get("bench", "64MiB"), data, "MISS")
        link.reset()
        served(s3.get("bench", "64MiB"), data, "HIT")
        say(f"a repeated 64 MiB download: {link.received} bytes from the origin, {link.sent} to it")

        text, plain_port, peer_port = add_edge(server, "alone", "default"), free_port(), free_port()
        edge_id = re.search(r"X-Gabion-Edge (\w+);", text)[1]
        for key in ("1MiB", "64MiB", "8parts"):
            hit, head = medians(origin_microseconds, (server, "GET", key, edge_id, 305), (server, "HEAD", key, edge_id, 200))
            say(f"origin CPU, {key}: hit {hit:.1f} us, HEAD {head:.1f} us, ratio {hit / head:.2f}")

        plain = f"server {{ listen 127.0.0.1:{plain_port}; root {directory}; sendfile on; tcp_nopush on; }}"
        alone = Edge(directory / "alone", text, more=plain).s3(ROOT)
        text = add_edge(server, "pair", "default", "--peer", f"127.0.0.2:{peer_port},127.0.0.3:{peer_port}")
        paired, _ = (Edge(directory / address, text, address).s3(ROOT) for address in ("127.0.0.2", "127.0.0.3"))
        for key, size in SIZES.items():
            (directory / key).write_bytes(data[:size])
            for s3 in (alone, paired):
                cached(lambda s3=s3, key=key: s3.get("bench", key), data[:size])
            hits = [(s3.port, *s3.head_of("GET", f"/bench/{key}")) for s3 in (alone, paired)]
            file, hit, peer = medians(mib_per_second, (plain_port, f"/{key}", {}), *hits)
            say(f"MiB/s, {key}: plain file {file:.0f}, hit {hit:.0f} ({hit / file:.2f}), with peers {peer:.0f} ({peer / file:.2f})")


if __name__ == "__main__":
    need("/usr/sbin/nginx", "wrk")
    run_test(body)
