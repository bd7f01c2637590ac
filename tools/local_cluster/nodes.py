"""The nodes of a local cluster (tools/cluster): what is kept of them, and how they are made, started and joined."""

import contextlib
import fcntl
import json
import os
import secrets
import signal
import subprocess
import urllib.request
from pathlib import Path

from local_cluster.networks import ADMIN_PORT, CLUSTER_PORT, S3_PORT, Loopback, Namespaces, Proxies
from local_cluster.processes import (PATIENCE, STOP_SECONDS, UNAVAILABLE, USAGE, Failed, alive, command_line, end, has_ended,
                                     run, signal_unless_gone, wait_until)

CONFLICT = 6  # of gabion admin: it is so already
READY_SECONDS = 60 * PATIENCE
METADATA_MEMBERS = 3


class Cluster:
    """What is in DIR/cluster.json. Commands may run at the same time: each changes the file under a lock."""

    def __init__(self, directory):
        self.directory = Path(directory).resolve()
        self.path = self.directory / "cluster.json"
        self.state = None

    def load(self):
        if not self.path.exists():
            raise Failed(f"there is no cluster in {self.directory}; start one with: tools/cluster up N --dir DIR", USAGE)
        self.state = json.loads(self.path.read_text())
        return self

    @contextlib.contextmanager
    def changing(self):
        """The state, read again and saved afterwards."""
        with open(self.directory / ".lock", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if self.path.exists():
                self.state = json.loads(self.path.read_text())
            try:
                yield self.state
            finally:
                fresh = self.path.with_suffix(".new")
                descriptor = os.open(fresh, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
                with os.fdopen(descriptor, "w") as file:
                    json.dump(self.state, file, indent=1)
                fresh.rename(self.path)

    @property
    def network(self):
        kinds = {"loopback": Loopback, "proxies": Proxies, "namespaces": Namespaces}
        return kinds[self.state["network"]["kind"]](self.state["network"], self.directory)

    def node(self, name):
        for node in self.state["nodes"]:
            if node["name"] == name:
                return node
        raise Failed(f"there is no node {name}; there are {', '.join(n['name'] for n in self.state['nodes'])}", USAGE)

    # Making nodes.

    def create(self, options):
        self.directory.mkdir(parents=True, exist_ok=True)
        network = Namespaces if options.partitions else Proxies if options.proxies else Loopback
        self.state = {
            "binary": find_binary(options.binary), "settings": options.set, "drive_mib": options.drive_mib,
            "drives_per_node": options.drives_per_node, "zones": options.zones, "one_session": options.one_session, "nodes": [],
            "credentials": {"access_key": "GABION" + secrets.token_hex(7).upper(), "secret_key": secrets.token_hex(20)},
            "environment": options.env,
            "network": network.create(options.partitions)}
        with self.changing():
            pass

    def add_node(self, drives):
        """Writes a node's configuration and makes its drives; does not start it."""
        with self.changing() as state:
            number = len(state["nodes"]) + 1
            name = f"n{number}"
            home = self.directory / name
            home.mkdir(exist_ok=True)
            self.network.add(number)
            inner, outer = self.network.addresses(number)
            node = {"name": name, "number": number, "dir": str(home), "config": str(home / "node.toml"),
                    "log": str(home / "log"), "endpoint": f"http://{outer}:{S3_PORT}",
                    "admin_endpoint": f"http://{outer}:{ADMIN_PORT}", "cluster_address": f"{inner}:{CLUSTER_PORT}",
                    "drives": [str(home / f"drive{i}") for i in range(1, drives + 1)], "pid": None}
            state["nodes"].append(node)
            for drive in node["drives"]:
                make_drive(drive, state["drive_mib"])
        self.write_config(node)
        return node

    def settings_of(self, node, token=""):
        roles = ["gateway", "chunkserver"] + (["metadata"] if node["number"] <= METADATA_MEMBERS else [])
        _, outer = self.network.addresses(node["number"])
        settings = {"drives": node["drives"], "listen": f"{outer}:{S3_PORT}", "admin.listen": f"{outer}:{ADMIN_PORT}",
                    "cluster.roles": roles, "log.level": "info", **self.network.listen(node)}
        if self.state["zones"]:
            settings["cluster.domain"] = [f"zone-{(node['number'] - 1) % self.state['zones'] + 1}"]
        if node["number"] > 1:
            settings["cluster.join"] = [n["cluster_address"] for n in self.state["nodes"][:METADATA_MEMBERS] if n is not node]
        if token:
            settings["cluster.token"] = token
        for text in self.state["settings"]:
            key, _, value = text.partition("=")
            name, one, of_one = key.partition(":")
            if not one or name.strip() == node["name"]:
                settings[(of_one or key).strip()] = json.loads(value)
        return settings

    def write_config(self, node, token=""):
        Path(node["config"]).write_text(toml(self.settings_of(node, token)), encoding="utf-8")

    # Life.

    def start(self, node, wait=True):
        if alive(node):
            raise Failed(f"{node['name']} is running already")
        environment = {"PATH": os.environ.get("PATH", "/usr/bin:/bin"), "HOME": node["dir"], "LANG": "C.UTF-8",
                       **self.environment(node["name"])}
        if node["number"] == 1:  # the others are given the credentials when they join
            environment["GABION_ROOT_ACCESS_KEY"] = self.state["credentials"]["access_key"]
            environment["GABION_ROOT_SECRET_KEY"] = self.state["credentials"]["secret_key"]
        program = node.get("binary", self.state["binary"])
        command = [*self.network.wrap(node["number"]), program, "serve", "--config", node["config"]]
        session = {"process_group": 0} if self.state.get("one_session") else {"start_new_session": True}
        with open(node["log"], "ab") as log:
            process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       cwd=node["dir"], **session)
        node["pid"] = process.pid
        with self.changing():
            self.node(node["name"])["pid"] = process.pid
        # While nsenter becomes the server the process has no command line for a moment, and looks like none of ours.
        binary = os.fsencode(program)
        wait_until(lambda: command_line(process.pid)[:1] == [binary] or process.poll() is not None, 10, f"{node['name']} starts")
        if wait:
            self.wait_ready(node)

    def environment(self, name=None):
        """What --env says of this node, or of all."""
        of_all, of_one = {}, {}
        for text in self.state["environment"]:
            variable, _, value = text.partition("=")
            node, one, variable_of_one = variable.partition(":")
            if not one:
                of_all[variable] = value
            elif node == name:
                of_one[variable_of_one] = value
        return of_all | of_one

    def wait_ready(self, node, seconds=READY_SECONDS):
        def ready():
            # Not alive(): the command line is empty for a moment when the archive's launcher becomes the server.
            if has_ended(node["pid"]):
                raise Failed(f"{node['name']} ended while starting:\n{log_tail(node)}")
            with contextlib.suppress(OSError):
                opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                with opener.open(node["admin_endpoint"] + "/health/ready", timeout=3) as answer:
                    return answer.status == 200
            return False
        try:
            wait_until(ready, seconds, f"{node['name']} is ready")
        except Failed as failure:
            raise Failed(f"{failure}\n{log_tail(node)}") from None

    def admin(self, *arguments, via=None, check=True):
        """`gabion admin` through a node that runs."""
        node = via or next((n for n in self.state["nodes"] if alive(n)), self.state["nodes"][0])
        environment = {"GABION_ROOT_ACCESS_KEY": self.state["credentials"]["access_key"],
                       "GABION_ROOT_SECRET_KEY": self.state["credentials"]["secret_key"], "LANG": "C.UTF-8", **self.environment()}
        done = subprocess.run([self.state["binary"], "admin", "--endpoint", node["admin_endpoint"], *arguments], env=environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if check and done.returncode != 0:
            raise Failed(f"gabion admin {' '.join(arguments)} ended with {done.returncode}: {done.stderr.strip()}")
        return done

    def init(self):
        """Lets others join the first node. One whose configuration names a cluster port does so by itself."""
        done = self.admin("cluster", "init", check=False)
        if done.returncode not in (0, CONFLICT):
            raise Failed(f"gabion admin cluster init ended with {done.returncode}: {done.stderr.strip()}")

    def join(self, node):
        """Lets the node into the cluster and waits until it is ready."""
        token = self.admin("cluster", "token").stdout.strip()
        self.write_config(node, token)
        self.start(node)
        self.write_config(node)  # the token is used up

    def wait_all_up(self, seconds=READY_SECONDS):
        def all_up():
            done = self.admin("--json", "node", "ls", check=False)
            if done.returncode != 0:
                return False
            up = {item["address"] for item in json.loads(done.stdout)["items"] if item["state"] == "up"}
            return all(node["cluster_address"] in up for node in self.state["nodes"] if alive(node))
        wait_until(all_up, seconds, "the cluster sees all its nodes up", step=0.2)
        # Fewer than three make no majority that survives one of them, so until then one of them decides alone.
        members = sum(alive(node) and "metadata" in self.settings_of(node)["cluster.roles"]
                      for node in self.state["nodes"][:METADATA_MEMBERS])
        wanted = METADATA_MEMBERS if members == METADATA_MEMBERS else 1
        wait_until(lambda: self.voters() >= wanted, seconds, f"{wanted} members of the metadata vote", step=0.2)

    def voters(self):
        done = self.admin("--json", "raft", "status", check=False)
        groups = json.loads(done.stdout)["items"] if done.returncode == 0 else []
        return min((sum(member["role"] == "voter" for member in group["members"]) for group in groups), default=0)

    def end_all(self, number=signal.SIGTERM):
        failures = []
        for node in self.state["nodes"]:
            if alive(node):
                signal_unless_gone(node, signal.SIGCONT)
                signal_unless_gone(node, number)
        for node in self.state["nodes"]:
            try:
                wait_until(lambda n=node: not alive(n), STOP_SECONDS, f"{node['name']} ends")
            except Failed as failure:
                failures.append(str(failure))
                end(node, signal.SIGKILL)
        return failures

    def report(self):
        nodes = [{key: node[key] for key in ("name", "pid", "endpoint", "admin_endpoint", "cluster_address", "drives", "config",
                                             "log")} | {"running": alive(node)} for node in self.state["nodes"]]
        return {"endpoints": [n["endpoint"] for n in nodes], "admin_endpoints": [n["admin_endpoint"] for n in nodes],
                "credentials": self.state["credentials"], "pids": [n["pid"] for n in nodes], "dir": str(self.directory),
                "nodes": nodes}


def toml(settings):
    """TOML of flat, dotted keys: those without a dot first, then the tables."""
    tables = {}
    for key, value in settings.items():
        table, _, name = key.rpartition(".")
        tables.setdefault(table, []).append(f"{name} = {json.dumps(value)}\n")
    return "".join((f"\n[{table}]\n" if table else "") + "".join(tables[table]) for table in sorted(tables))


def make_drive(drive, mib):
    Path(drive).mkdir(parents=True, exist_ok=True)
    if not mib or os.path.ismount(drive):
        return
    done = run("mount", "-t", "tmpfs", "-o", f"size={mib}m", "gabion", drive, check=False)
    if done.returncode != 0:
        raise Failed(f"--drive-mib needs to mount file systems in memory: {done.stderr.strip()}", UNAVAILABLE)


def find_binary(given):
    if given and not os.access(given, os.X_OK):
        raise Failed(f"{given} is not an executable file", USAGE)
    root = Path(__file__).resolve().parents[2]
    for candidate in (given, os.environ.get("GABION"), root / "build/release/gabion", root / "build/debug/gabion"):
        if candidate and os.access(candidate, os.X_OK):
            return str(Path(candidate).resolve())
    raise Failed("no gabion binary; build it, or name it with --binary", UNAVAILABLE)


def log_tail(node, lines=15):
    try:
        return "\n".join(Path(node["log"]).read_text(errors="replace").splitlines()[-lines:])
    except OSError:
        return ""
