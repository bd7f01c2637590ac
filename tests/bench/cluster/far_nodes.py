"""Gabion beside MinIO on three distant nodes with two drives each. Run by hand, as root, after building `delay_line`:

    GABION=build/dist/gabion GABION_TOOLS=build/dist PYTHONPATH=tests/support python3 tests/bench/cluster/far_nodes.py

The network is a model. Each node has a network namespace whose only link is delay_line, so TCP's windows count, but nothing is
lost. The drives are in memory. The client is beside the node that it asks. Both stores run throughout and take turns in each
round. It prints two Markdown tables with the medians of the rounds: round trips, and MB/s with their range for large objects."""

import argparse
import collections
import contextlib
import ctypes
import fcntl
import http.client
import json
import os
import statistics
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from health import wait_settled
from minio_server import OFFLINE_SETTINGS
from operator_cli import admin
from outcome import check, run_test, wait_until
from peer_servers import install
from s3 import S3, Unknown
from server import ROOT, Server, clean_environment

LIBC = ctypes.CDLL(None)
NEW_NETWORK, NEW_MOUNTS = 0x40000000, 0x20000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
CLUSTER_PORT, MINIO_PORT = 9002, 9100
SIZES = {"1 KiB": 1 << 10, "64 KiB": 64 << 10, "64 MiB": 64 << 20}
# The request, the object's size and the connections.
CELLS = [("PUT", "1 KiB", 1), ("PUT", "1 KiB", 16), ("HEAD", "1 KiB", 1), ("GET", "1 KiB", 1), ("GET", "1 KiB", 16),
         ("LIST", "1 KiB", 1), ("PUT", "64 KiB", 1), ("GET", "64 KiB", 1)]


class Host:
    def __init__(self, number):
        check(LIBC.unshare(NEW_NETWORK) == 0, "network namespaces need root")
        self.name, self.address = f"n{number}", f"192.0.2.{number}"
        self.namespace = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(self.device, TUNSETIFF, struct.pack("16sH", b"far", IFF_TUN | IFF_NO_PI).ljust(40, b"\0"))
        setup = f"""link set lo up
                    link set far up mtu 9000 qlen 20000
                    addr add {self.address}/32 dev far
                    route add 192.0.2.0/24 dev far congctl cubic"""
        subprocess.run(["ip", "-batch", "-"], input=setup + "\n", text=True, check=True)

    def enter(self):
        """Sockets, threads and processes that this thread makes from here on belong to the host."""
        check(LIBC.setns(self.namespace, NEW_NETWORK) == 0, f"cannot enter {self.name}")


def spawn(cleanup, command, **options):
    process = cleanup.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True, **options))
    cleanup.callback(process.kill)


def start_gabion(cleanup, directory, hosts):
    nodes = []
    for host in hosts:
        arguments = ["--cluster-listen", f"{host.address}:{CLUSTER_PORT}"]
        if nodes:
            arguments += ["--join", nodes[0].arguments[1], "--token", admin(nodes[0], "cluster", "token").stdout.strip()]
        host.enter()
        nodes.append(Server(directory / host.name, drives=2, arguments=arguments))
        cleanup.callback(nodes[-1].kill)
        nodes[-1].start()
        hosts[0].enter()
    wait_settled(nodes[0], lambda status: status["redundancy"]["survivesNodes"] == 1)
    leader = json.loads(admin(nodes[0], "--json", "raft", "status").stdout)["items"][0]["leader"]
    check(leader == hosts[0].name, f"the tables name the first node as the leader, but {leader} leads")
    return [node.s3() for node in nodes]


def start_minio(cleanup, directory, hosts, program):
    drives = [f"http://{host.address}:{MINIO_PORT}{directory}/{host.name}-{drive}" for host in hosts for drive in "ab"]
    environment = clean_environment(directory) | OFFLINE_SETTINGS
    environment.update(MINIO_ROOT_USER=ROOT.access_key, MINIO_ROOT_PASSWORD=ROOT.secret_key)
    log = cleanup.enter_context(open(directory.parent / "minio.log", "ab"))
    for host in hosts:
        host.enter()
        spawn(cleanup, [program, "server", "--address", f"{host.address}:{MINIO_PORT}", *drives], env=environment, stdout=log,
              stderr=log)
    return [S3(host.address, MINIO_PORT, ROOT) for host in hosts]


def takes_objects(client):
    with contextlib.suppress(Unknown):
        client.create_bucket("far")
        return client.put("far", "first", b"x").ok
    return False


def download_seconds(client, folder, content):
    """Compares piece by piece, as memory for the whole object would cost the client more than the download."""
    target, headers = client.head_of("GET", f"/far/{folder}/0")
    with contextlib.closing(http.client.HTTPConnection(client.host, client.port, timeout=60)) as connection:
        began, piece = time.monotonic(), bytearray(1 << 18)
        connection.request("GET", target, headers=headers)
        response = connection.getresponse()
        for offset in range(0, len(content), len(piece)):
            check(response.readinto(piece) == len(piece) and content.startswith(piece, offset), "the download differs")
        return time.monotonic() - began


def seconds_per_request(client, method, folder, content, connections, requests):
    if method == "GET" and len(content) == SIZES["64 MiB"]:
        return download_seconds(client, folder, content)

    def run(number):
        times = []
        with contextlib.closing(client.clone()) as own:
            for _ in range(requests):
                began = time.monotonic()
                if method == "LIST":
                    response = own.request("GET", "/far", [("list-type", "2"), ("prefix", f"{folder}/")])
                else:
                    response = own.request(method, f"/far/{folder}/{number}", body=content if method == "PUT" else b"",
                                           payload_hash="UNSIGNED-PAYLOAD")
                times.append(time.monotonic() - began)
                check(response.ok and (method != "GET" or response.body == content), f"{method}: status {response.status}")
        return times

    with ThreadPoolExecutor(connections) as pool:
        return statistics.median(each for times in pool.map(run, range(connections)) for each in times)


def measure(stores, hosts, cell, rounds, requests):
    """For each store and node, the seconds of a request in each round."""
    method, content, connections = cell
    results = collections.defaultdict(list)
    for number in range(rounds):
        folder = f"{len(content)}-{number}"  # MinIO places an object by its name
        for name, clients in stores.items():
            for host, client in zip(hosts, clients):
                host.enter()
                results[name, host].append(seconds_per_request(client, method, folder, content, connections, requests))
    return results.values()


def print_row(*cells):
    print(f"| {' | '.join(cells)} |", flush=True)


def print_header(unit):
    print()
    print_row(unit, "Gabion, node 1 (leader)", "Node 2", "Node 3", "MinIO, node 1", "Node 2", "Node 3")
    print_row("---", *["--:"] * 6)


def compare(stores, hosts, options):
    contents = {name: os.urandom(size) for name, size in SIZES.items()}
    print_header("Round trips")
    for method, size, connections in CELLS:
        results = measure(stores, hosts, (method, contents[size], connections), options.rounds, 5)
        name = f"{method} {size}" if method in ("PUT", "GET") else method
        print_row(name if connections == 1 else f"{name}, {connections} connections",
                  *(f"{statistics.median(times) * 1000 / options.rtt:.1f}" for times in results))
    print_header("MB/s")
    large = contents["64 MiB"]
    for method in ("PUT", "GET"):
        results = measure(stores, hosts, (method, large, 1), options.rounds, 1)
        rates = [[len(large) / seconds / 1e6 for seconds in times] for times in results]
        print_row(f"{method} 64 MiB", *(f"{statistics.median(r):.0f} ({min(r):.0f} to {max(r):.0f})" for r in rates))


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--peers", type=Path, default=Path("build/peers"), help="where MinIO is installed, or is to be")
    parser.add_argument("--rtt", type=float, default=20, help="milliseconds for a round trip between two nodes")
    parser.add_argument("--rounds", type=int, default=3, help="each takes 512 MiB of memory")
    options = parser.parse_args()
    minio, line = install("minio", options.peers), Path(os.environ.get("GABION_TOOLS", "")).resolve() / "delay_line"
    check(line.exists(), "build the target delay_line, and set GABION_TOOLS to its folder")
    check(LIBC.unshare(NEW_MOUNTS) == 0, "mount namespaces need root")
    drives = directory / "drives"
    drives.mkdir()
    with contextlib.ExitStack() as cleanup:
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=32g", "drives", drives], check=True)
        cleanup.callback(subprocess.run, ["umount", drives], check=True)
        hosts = [Host(number) for number in (1, 2, 3)]
        devices = [host.device for host in hosts]
        spawn(cleanup, [line, str(round(options.rtt * 500)), *map(str, devices)], pass_fds=devices)
        stores = {"Gabion": start_gabion(cleanup, drives, hosts), "MinIO": start_minio(cleanup, drives, hosts, minio)}
        for name, clients in stores.items():
            for host, client in zip(hosts, clients):
                host.enter()
                wait_until(lambda client=client: takes_objects(client), 120, f"{name} takes objects", step=0.5)
        compare(stores, hosts, options)


if __name__ == "__main__":
    run_test(body)
