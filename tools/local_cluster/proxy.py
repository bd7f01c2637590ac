"""Passes on what the nodes of a local cluster say to each other, for tools/cluster up --proxies: so they can be parted where no
network namespaces can be made, also one way. Who is speaking it finds out from the kernel's tables of sockets.

What a parted node sends is kept back, as by a network that loses it, and passed on when the partition is over."""

import asyncio
import contextlib
import json
import os
import sys
from pathlib import Path

POLL_SECONDS = 0.03
PIECE = 1 << 18
OUTSIDE, INSIDE = 9002, 9003  # ports: where nodes are reached, and where they listen


class Proxy:
    def __init__(self, directory):
        self.path = Path(directory) / "cluster.json"
        self.state, self.servers = {}, {}
        self.tasks = set()  # or Python collects one whose caller has sent everything, which closes its connection

    async def follow(self):
        """Until the cluster is gone, or has another proxy."""
        while self.path.exists():
            self.state = json.loads(self.path.read_text())
            if self.state["network"].get("pid") not in (None, os.getpid()):
                return
            for node in self.state["nodes"]:
                if node["number"] not in self.servers:
                    self.servers[node["number"]] = await self.serve(node["number"])
            await asyncio.sleep(POLL_SECONDS)

    def address(self, number):
        return f"{self.state['network']['prefix']}.{number}"

    async def serve(self, number):
        async def connected(reader, writer):
            self.tasks.add(task := asyncio.current_task())
            task.add_done_callback(self.tasks.discard)
            with contextlib.suppress(OSError):
                await self.connect(number, reader, writer)
            writer.close()
        return await asyncio.start_server(connected, self.address(number), OUTSIDE)

    async def connect(self, target, reader, writer):
        source = await self.speaker(writer.get_extra_info("peername"), writer.get_extra_info("sockname"))
        await self.whole(source, target, caller=source)
        onward_reader, onward_writer = await asyncio.open_connection(self.address(target), INSIDE)
        await asyncio.gather(self.pass_on(reader, onward_writer, source, target, source),
                             self.pass_on(onward_reader, writer, target, source, source))
        onward_writer.close()

    async def pass_on(self, reader, writer, source, target, caller):
        try:
            while data := await reader.read(PIECE):
                await self.whole(source, target, caller, len(data))
                writer.write(data)
                await writer.drain()
            await self.whole(source, target, caller)
            writer.write_eof()  # the other direction stays open until its sender closes it
        except OSError:
            await self.whole(source, target, caller)
            writer.close()

    async def whole(self, source, target, caller, size=0):
        """Returns when what the source says gets to the target."""
        while [source, target] in self.state["network"]["cuts"] or self.is_blocked(source, target, caller, size):
            await asyncio.sleep(POLL_SECONDS)

    def is_blocked(self, source, target, caller, size):
        return any(link == [source, target] and (size > larger_than if larger_than else caller == source)
                   for *link, larger_than in self.state["network"]["blocks"])

    async def speaker(self, peer, own):
        """The number of the node whose connection this is."""
        for _ in range(20):  # a node that has just started is not in the list yet
            socket = f"socket:[{inode_of(peer, own)}]"
            for node in self.state["nodes"]:
                if node["pid"] and socket in files_of(node["pid"]):
                    return node["number"]
            await asyncio.sleep(POLL_SECONDS)
        return None


def as_listed(address):
    return "".join(f"{int(part):02X}" for part in reversed(address[0].split("."))) + f":{address[1]:04X}"


def inode_of(local, remote):
    """Of the socket in the kernel's list. Connections to different servers can have the same local address and port."""
    wanted = [as_listed(local), as_listed(remote)]
    for line in Path("/proc/net/tcp").read_text().splitlines()[1:]:
        fields = line.split()
        if fields[1:3] == wanted:
            return fields[9]
    return None


def files_of(pid):
    found = set()
    with contextlib.suppress(OSError):
        for entry in os.scandir(f"/proc/{pid}/fd"):
            with contextlib.suppress(OSError):
                found.add(os.readlink(entry.path))
    return found


if __name__ == "__main__":
    asyncio.run(Proxy(sys.argv[1]).follow())
