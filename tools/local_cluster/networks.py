"""How the nodes of a local cluster (tools/cluster) reach each other, and how they are parted."""

import contextlib
import os
import random
import secrets
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

from local_cluster.processes import UNAVAILABLE, Failed, command_line, run

S3_PORT, ADMIN_PORT, CLUSTER_PORT, PROXIED_PORT = 9000, 9001, 9002, 9003
PROXY = Path(__file__).resolve().parent / "proxy.py"


class Loopback:
    """An address in 127.0.0.0/8 for each node."""

    @staticmethod
    def create(_):
        for _ in range(200):
            prefix = f"127.{random.randrange(1, 255)}.{random.randrange(1, 255)}"
            with contextlib.suppress(OSError), socket.socket() as probe:
                probe.bind((f"{prefix}.1", S3_PORT))
                return {"kind": "loopback", "prefix": prefix}
        raise Failed("no free loopback addresses were found")

    def __init__(self, network, directory):
        self.network, self.directory = network, directory

    def addresses(self, number):
        address = f"{self.network['prefix']}.{number}"
        return address, address

    def listen(self, node):
        return {"cluster.listen": node["cluster_address"]}

    def has(self, number):
        return True

    def add(self, number):
        pass

    def wrap(self, number):
        return []

    def destroy(self):
        pass

    def partition(self, numbers, others, clients, one_way):
        raise Failed("this cluster cannot be parted; start it with: tools/cluster up N --partitions, or --proxies", UNAVAILABLE)

    def block(self, sources, targets, larger_than):
        raise Failed("this cluster cannot be parted", UNAVAILABLE)

    def heal(self):
        raise Failed("this cluster cannot be parted", UNAVAILABLE)


class Proxies(Loopback):
    """The same, and nodes reach each other through a process that can keep back what they say: proxy.py."""

    @staticmethod
    def create(_):
        return Loopback.create(_) | {"kind": "proxies", "cuts": [], "blocks": [], "pid": None}

    def listen(self, node):
        return {"cluster.listen": f"{self.addresses(node['number'])[0]}:{PROXIED_PORT}",
                "cluster.advertise": node["cluster_address"]}

    def has(self, number):
        return self.network["pid"] is not None and self.runs()

    def add(self, number):
        if not self.has(number):
            with open(self.directory / "proxy.log", "ab") as log:
                self.network["pid"] = subprocess.Popen([sys.executable, str(PROXY), str(self.directory)], stdin=subprocess.DEVNULL,
                                                       stdout=log, stderr=log, start_new_session=True).pid

    def runs(self):
        return os.fsencode(PROXY) in command_line(self.network["pid"])

    def destroy(self):
        if self.has(0):
            os.kill(self.network["pid"], signal.SIGTERM)
        self.network.update(cuts=[], blocks=[], pid=None)

    def partition(self, numbers, others, clients, one_way):
        if clients:
            raise Failed("proxies are between nodes alone; start the cluster with --partitions", UNAVAILABLE)
        for inside in numbers:
            for outside in others:
                self.network["cuts"] += [[outside, inside]] + ([] if one_way else [[inside, outside]])

    def block(self, sources, targets, larger_than):
        self.network["blocks"] += [[source, target, larger_than] for source in sources for target in targets]

    def heal(self):
        self.network.update(cuts=[], blocks=[])


class Namespaces:
    """A namespace for each node, with two interfaces: `c` on the cluster's bridge, `s` on the clients' bridge, where this
    machine has an address too. Nothing is forwarded between the two. Nodes that are parted from the rest sit on a bridge of
    their own, so that they still reach each other."""

    @staticmethod
    def create(partitions):
        if os.geteuid() != 0 or shutil.which("ip") is None:
            raise Failed("--partitions needs root and the program ip (package iproute2)", UNAVAILABLE)
        taken = run("ip", "-4", "addr").stdout
        for _ in range(200):
            a, b = random.randrange(200, 255), 2 * random.randrange(0, 127)
            if f"10.{a}.{b}." not in taken and f"10.{a}.{b + 1}." not in taken:
                break
        return {"kind": "namespaces", "id": secrets.token_hex(3), "cluster": f"10.{a}.{b}", "clients": f"10.{a}.{b + 1}",
                "islands": 0, "filtered": [], "nodes": []}

    def __init__(self, network, _):
        self.network, self.id = network, network["id"]
        self.cluster_bridge, self.client_bridge = f"gbc{self.id}", f"gbs{self.id}"

    def namespace(self, number):
        return f"gabion-{self.id}-{number}"

    def addresses(self, number):
        return f"{self.network['cluster']}.{number}", f"{self.network['clients']}.{number}"

    def listen(self, node):
        return {"cluster.listen": node["cluster_address"]}

    def has(self, number):
        return number in self.network["nodes"]

    def add(self, number):
        if not self.network["nodes"]:
            try:
                self.bridge(self.cluster_bridge)
                self.bridge(self.client_bridge)
                run("ip", "addr", "add", f"{self.network['clients']}.254/24", "dev", self.client_bridge)
                run("ip", "netns", "add", self.namespace(number))
            except Failed as failure:
                self.destroy()
                raise Failed(f"network namespaces cannot be made here: {failure}", UNAVAILABLE) from None
        else:
            run("ip", "netns", "add", self.namespace(number))
        self.network["nodes"].append(number)
        inside = ("ip", "-n", self.namespace(number))
        run(*inside, "link", "set", "lo", "up")
        for letter, bridge, address in zip("cs", (self.cluster_bridge, self.client_bridge), self.addresses(number)):
            outer = self.interface(letter, number)
            run("ip", "link", "add", outer, "type", "veth", "peer", "name", letter, "netns", self.namespace(number))
            run("ip", "link", "set", outer, "master", bridge, "up")
            run(*inside, "addr", "add", f"{address}/24", "dev", letter)
            run(*inside, "link", "set", letter, "up")

    def interface(self, letter, number):
        return f"gb{letter}{self.id}n{number}"

    def bridge(self, name):
        run("ip", "link", "add", name, "type", "bridge")
        run("ip", "link", "set", name, "up")

    def wrap(self, number):
        return ["nsenter", f"--net=/run/netns/{self.namespace(number)}", "--"]

    def partition(self, numbers, others, clients, one_way):
        if one_way:
            self.drop(others, numbers, "")
            return
        self.network["islands"] += 1
        island = f"gbi{self.id}i{self.network['islands']}"
        self.bridge(island)
        for number in numbers:
            run("ip", "link", "set", self.interface("c", number), "master", island)
            if clients:
                run("ip", "link", "set", self.interface("s", number), "nomaster")

    def block(self, sources, targets, larger_than):
        self.drop(sources, targets, f"meta length > {larger_than}" if larger_than else f"tcp dport {CLUSTER_PORT}")

    def drop(self, sources, targets, condition):
        if shutil.which("nft") is None:
            raise Failed("this needs the program nft (package nftables)", UNAVAILABLE)
        senders = ", ".join(self.addresses(source)[0] for source in sources)
        for target in targets:
            run(*self.wrap(target), "nft", "add table ip gabion; add chain ip gabion in { type filter hook input priority 0; }; "
                f"add rule ip gabion in ip saddr {{ {senders} }} {condition} drop")
        self.network["filtered"] = sorted({*self.network["filtered"], *targets})

    def heal(self):
        for number in self.network["filtered"]:
            run(*self.wrap(number), "nft", "delete table ip gabion")
        self.network["filtered"] = []
        for number in self.network["nodes"]:
            run("ip", "link", "set", self.interface("c", number), "master", self.cluster_bridge)
            run("ip", "link", "set", self.interface("s", number), "master", self.client_bridge)
        for island in range(1, self.network["islands"] + 1):
            run("ip", "link", "del", f"gbi{self.id}i{island}", check=False)
        self.network["islands"] = 0

    def destroy(self):
        for number in self.network["nodes"]:
            for letter in "cs":
                run("ip", "link", "del", self.interface(letter, number), check=False)
            run("ip", "netns", "del", self.namespace(number), check=False)
        for island in range(1, self.network["islands"] + 1):
            run("ip", "link", "del", f"gbi{self.id}i{island}", check=False)
        for bridge in (self.cluster_bridge, self.client_bridge):
            run("ip", "link", "del", bridge, check=False)
        self.network.update(nodes=[], islands=0, filtered=[])
