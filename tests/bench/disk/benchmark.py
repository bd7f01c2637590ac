"""The speed of a large disk on one node with six drives. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/disk/benchmark.py

Times are those of a client on loopback, without its parsing of the response. In the comparison of S3 rates, the disk and a flat
bucket take short turns in a random order.
"""

import argparse
import base64
import contextlib
import json
import os
import random
import resource
import socket
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from disk_api import OPERATIONS_MAX, PREFIX, DiskApi, parsed
from outcome import check, check_equal, run_test, say
from server import ROOT, Server, binary, pause

DISK = "large"
CONNECTIONS = 4
LARGE_FOLDER = 100_000
SAMPLES = 21
# Object size, objects written in a turn, and connections.
S3_CASES = [("4KiB", 5000, 64), ("8MiB", 24, 8)]


def connect(server):
    return DiskApi.of(server, timeout=300).disk(DISK)


def timed(action):
    """Seconds, and the result."""
    began = time.monotonic()
    result = action()
    return time.monotonic() - began, result


def report(what, seconds):
    say(f"{what}: median {statistics.median(seconds) * 1000:.1f} ms, slowest of {len(seconds)} {max(seconds) * 1000:.1f} ms")


def cpu_seconds(server):
    return sum(int(path.read_text().split()[0]) for path in Path(f"/proc/{server.pid()}/task").glob("*/schedstat")) / 1e9


def write_batches(server, batches, size):
    """`batches` has a folder and a number for each. All files differ in name and content. Returns the files a second."""
    padding = os.urandom(size - 9)
    operations = [
        # The batch's number replaces the eight marks, in the data too, as digits are valid base64.
        {"op": "put", "path": f"<>/photo-########-{n:03}.jpg", "data": "#" * 8 + base64.b64encode(b"%03d" % n + padding).decode()}
        for n in range(OPERATIONS_MAX)
    ]
    template = json.dumps({"operations": operations}).encode()

    def work(share):
        disk = connect(server)
        for folder, number in share:
            batch = template.replace(b"<>", folder.encode()).replace(b"#" * 8, b"%08d" % number)
            response = disk.call("POST", "operations", batch)
            check(response.ok and response.body.count(b'"revision"') == OPERATIONS_MAX, f"batch {number}: {response}")

    with ThreadPoolExecutor(CONNECTIONS) as pool:
        seconds, _ = timed(lambda: list(pool.map(work, [batches[first::CONNECTIONS] for first in range(CONNECTIONS)])))
    return len(batches) * OPERATIONS_MAX / seconds


def fill(server, files):
    """One large folder, and folders of 1,000 files. Returns the size of the large one."""
    count = files // OPERATIONS_MAX
    large = min(LARGE_FOLDER // OPERATIONS_MAX, count // 2)
    batches = [("large" if number < large else f"albums/{number // 30}/{number}", number) for number in range(count)]
    say(f"filled with {count * OPERATIONS_MAX} files of 100 bytes: {write_batches(server, batches, 100):.0f} a second")
    return large * OPERATIONS_MAX


def renames(disk, large):
    disk.put("small/only", b"x")
    for name, files in (("large", large), ("small", 1)):
        move = {"node": disk.entry(name)["id"], "if_revision": "*", "parent": "root"}
        names = [f"{name} {number}" for number in range(SAMPLES - 1)] + [name]
        report(f"renaming a folder of {files}", [timed(lambda: disk.do("move", name=each, **move))[0] for each in names])


def folder_pages(disk):
    seconds, page = [], None
    for _ in range(5 * SAMPLES):
        took, response = timed(lambda: disk.call("GET", "children", path="large", page=page))
        document = parsed(response)
        page = document.get("next")
        if len(document["entries"]) == 1000:
            seconds.append(took)
    report("a folder page of 1,000", seconds)


def change_latency(server, disk):
    """From the start of the write."""
    watcher, seconds = connect(server), []
    with ThreadPoolExecutor(1) as pool:
        for _ in range(SAMPLES):
            waiting = pool.submit(watcher.changes, disk.head(), wait=50)
            pause(random.uniform(0.05, 0.3))
            took, changes = timed(lambda: disk.put("watched", b"x") and waiting.result()[0])
            check_equal([node["name"] for node in changes], ["watched"], "the change")
            seconds.append(took)
    report("a change reaches a waiting client", seconds)


def searches(disk):
    for text, matches in (("no such name", 0), ("00000001-123", 1), ("PHOTO-00000001", 1000)):
        runs = [timed(lambda: disk.search(text)) for _ in range(3)]
        check_equal(len(runs[0][1]), matches, f"the matches of {text}")
        report(f"a search of the whole disk with {matches} matches", [took for took, _ in runs])


def read_json_response(connection):
    received = b""
    while not received.rstrip().endswith(b"}") and (piece := connection.recv(4096)):
        received += piece
    return received


def waiting_clients(server, disk, clients, seconds=10):
    def load():
        before = cpu_seconds(server)
        pause(seconds)
        return 100 * (cpu_seconds(server) - before) / seconds

    idle = load()
    target, headers = disk.s3.head_of("GET", f"{PREFIX}/{DISK}/changes", [("cursor", disk.head()), ("wait", "50")])
    request = f"GET {target} HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in headers.items()) + "\r\n"
    with contextlib.ExitStack() as stack:
        before, sockets = cpu_seconds(server), []
        for _ in range(clients):
            sockets.append(stack.enter_context(socket.create_connection(("127.0.0.1", server.port), 60)))
            sockets[-1].sendall(request.encode())
        pause(1)
        renewal = 100 * (cpu_seconds(server) - before) / 50
        busy = load()
        took, answers = timed(lambda: disk.put("wake up", b"x") and [read_json_response(each) for each in sockets])
        check(all(b"wake up" in answer for answer in answers), "a waiting client did not get the change")
    say(f"{clients} waiting clients: {busy:.1f}% of a core ({idle:.1f}% without them), plus {renewal:.1f}% to renew every 50 s")
    say(f"one change reaches all of them in {took * 1000:.0f} ms")


def s3_rate(server, bucket, *arguments):
    environment = {**os.environ, "AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
    command = [binary(), "bench", "--json", "--endpoint", server.endpoint, "--bucket", bucket, "--unsigned-payload", *arguments]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"{' '.join(command)}: {done.stdout}{done.stderr}")
    return json.loads(done.stdout)["operations_per_second"]


def s3_rates(targets, rounds):
    """`targets` has a server and a bucket by name. Each is compared with the one before it."""
    for size, objects, connections in S3_CASES:
        rates = {(method, name): [] for method in ("PUT", "GET") for name in targets}
        for turn in range(rounds):
            common = ["--prefix", f"s3/{size}/{turn}/", "--size", size, "--objects", str(objects)]
            common += ["--concurrency", str(connections)]
            for name in random.sample(list(targets), len(targets)):
                rates["PUT", name].append(s3_rate(*targets[name], *common, "--op", "put", "--once"))
                reading = ["--op", "get", "--no-prefill", "--warmup", "200ms", "--duration", "1s"]
                rates["GET", name].append(s3_rate(*targets[name], *common, *reading))
        for method in ("PUT", "GET"):
            for base, name in zip(targets, list(targets)[1:]):
                shares = sorted(100 * mine / other for mine, other in zip(rates[method, name], rates[method, base]))
                say(
                    f"{method} of {size}, {name}: {statistics.median(rates[method, name]):.0f} a second, "
                    f"{statistics.median(shares):.0f}% of {base} (from {shares[0]:.0f}% to {shares[-1]:.0f}%)"
                )


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--files", type=int, default=1_000_000, help="on the disk; at least 2,000")
    parser.add_argument("--clients", type=int, default=2000, help="that wait for changes")
    parser.add_argument("--rounds", type=int, default=5, help="of the comparison of S3 rates")
    parser.add_argument("--baseline", metavar="BINARY", help="also compare the flat bucket with one of this server")
    options = parser.parse_args()
    check(options.files >= 2 * OPERATIONS_MAX, "--files must be at least 2000")
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with contextlib.ExitStack() as servers:
        server = servers.enter_context(Server(directory / "server"))
        DiskApi.of(server).create(DISK)
        large = fill(server, options.files)
        disk = connect(server)
        renames(disk, large)
        folder_pages(disk)
        change_latency(server, disk)
        searches(disk)
        waiting_clients(server, disk, options.clients)
        batches = [(f"uploads/{number}", options.files + number) for number in range(min(40, options.files // OPERATIONS_MAX))]
        say(f"files of 1 KiB in batches, over {CONNECTIONS} connections: {write_batches(server, batches, 1024):.0f} a second")
        targets = {}
        if options.baseline:
            targets["the baseline"] = servers.enter_context(Server(directory / "baseline", command=[options.baseline])), "flat"
        s3_rates({**targets, "a flat bucket": (server, "flat"), "the disk": (server, DISK)}, options.rounds)


if __name__ == "__main__":
    run_test(body)
