"""Programs that keep the folders `here` and `there` the same, each as two devices on this machine and with its default settings.

`first_sync` returns the seconds of its phases and leaves the program running. After a change in `here`, `catch_up` makes a
program without a daemon carry it over. Nothing listens or connects anywhere but on loopback.
"""

import json
import os
import subprocess
import time
import urllib.request
import xml.etree.ElementTree as ET
from pathlib import Path

from disk_api import DiskApi
from outcome import at_end, check, need, wait_until
from server import ROOT, clean_environment, free_port

PATIENCE = 4 * 3600


def timed(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


class Device:
    """A home directory, a folder and at most one daemon."""

    def __init__(self, home, folder, environment):
        home.mkdir(parents=True)
        folder.mkdir(exist_ok=True)
        self.home, self.folder, self.daemon = home, folder, None
        self.environment = {**clean_environment(home), **environment}
        at_end.append(self.stop)

    def run(self, *command):
        done = subprocess.run(command, env=self.environment, capture_output=True, text=True, timeout=PATIENCE, check=False)
        check(done.returncode == 0, f"{command} ended with {done.returncode}: {done.stderr[-2000:]}")
        return done.stdout

    def start(self, *command):
        with open(self.home / "log", "ab") as log:
            self.daemon = subprocess.Popen(command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def wait_for(self, condition, what, step):
        def holds():
            check(self.daemon.poll() is None, f"the daemon has ended: see {self.home}/log")
            return condition()

        wait_until(holds, PATIENCE, what, step)

    def stop(self):
        if self.daemon:
            self.daemon.terminate()
            self.daemon.wait()
            self.daemon = None


class Contender:
    def __init__(self, directory, here, environment):
        self.here = Device(directory / "home-here", here, environment)
        self.there = Device(directory / "home-there", directory / "there", environment)
        self.devices = self.here, self.there

    def catch_up(self):
        pass

    def stop(self):
        for device in self.devices:
            device.stop()


class ServerClient(Contender):
    """Syncs through a new disk of the server."""

    def __init__(self, directory, here, server, environment=None):
        self.server, self.disk = server, DiskApi.of(server).create(directory.name).name
        credentials = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
        confined = {"AWS_ENDPOINT_URL": server.endpoint, "AWS_EC2_METADATA_DISABLED": "true"}
        super().__init__(directory, here, {**credentials, **confined, **(environment or {})})

    def bytes_sent(self):
        return self.server.metric_sum("gabion_http_received_bytes_total")

    def bytes_received(self):
        return self.server.metric_sum("gabion_http_sent_bytes_total")


class GabionSync(ServerClient):
    def __init__(self, directory, here, server):
        super().__init__(directory, here, server)
        self.program = Path(os.environ["GABION_TOOLS"]).resolve() / "gabion-sync"
        for device in self.devices:
            device.run(self.program, "add", device.folder, f"{server.endpoint}/{self.disk}")

    def start_until_idle(self, device, step=0.1):
        def is_idle():
            status = json.loads(device.run(self.program, "status", "--json"))
            check(status["state"] not in ("stopped", "held", "failed"), f"the sync is stuck: {status}")
            return status["state"] == "idle"

        device.start(self.program, "run")
        device.wait_for(is_idle, "gabion-sync is idle", step)

    def first_sync(self):
        phases = [timed(lambda: device.run(self.program, "run", "--once")) for device in self.devices]
        for device in self.devices:
            self.start_until_idle(device)
        return phases


class RcloneBisync(ServerClient):
    def __init__(self, directory, here, server):
        need("rclone")
        remote = {"TYPE": "s3", "PROVIDER": "Other", "ENDPOINT": server.endpoint, "ACCESS_KEY_ID": ROOT.access_key,
                  "SECRET_ACCESS_KEY": ROOT.secret_key}
        super().__init__(directory, here, server, {f"RCLONE_CONFIG_GABION_{name}": value for name, value in remote.items()})

    def bisync(self, device, *flags):
        device.run("rclone", "bisync", device.folder, f"gabion:{self.disk}", *flags)

    def first_sync(self):
        return [timed(lambda: self.bisync(device, "--resync")) for device in self.devices]

    def catch_up(self):
        for device in self.devices:
            self.bisync(device)


class Syncthing(Contender):
    """The two devices talk to each other, without a server."""

    API_KEY = "benchmark"
    CONFINED = {
        "globalAnnounceEnabled": "false",
        "localAnnounceEnabled": "false",
        "announceLANAddresses": "false",
        "relaysEnabled": "false",
        "natEnabled": "false",
        "stunKeepaliveStartS": "0",
        "urAccepted": "-1",
        "crashReportingEnabled": "false",
        "autoUpgradeIntervalH": "0",
        "startBrowser": "false",
    }

    def __init__(self, directory, here, _server):
        need("syncthing")
        super().__init__(directory, here, {"STNOUPGRADE": "1"})
        self.api_ports = {device: free_port() for device in self.devices}
        ids, addresses = {}, {device: f"tcp://127.0.0.1:{free_port()}" for device in self.devices}
        for device in self.devices:
            device.run("syncthing", "generate", "--home", device.home, "--no-default-folder", "--skip-port-probing")
            ids[device] = ET.parse(device.home / "config.xml").find("device").get("id")
        for device, peer in (self.devices, self.devices[::-1]):
            config = ET.parse(device.home / "config.xml")
            settings = {f"options/{name}": value for name, value in self.CONFINED.items()}
            settings |= {"options/listenAddress": addresses[device], "gui/address": f"127.0.0.1:{self.api_ports[device]}"}
            for path, value in {**settings, "gui/apikey": self.API_KEY}.items():
                check(len(config.findall(path)) == 1, f"this Syncthing has no single setting {path}")
                config.find(path).text = value
            ET.SubElement(ET.SubElement(config.getroot(), "device", id=ids[peer]), "address").text = addresses[peer]
            folder = ET.fromstring(ET.tostring(config.find("defaults/folder")))
            folder.attrib.update(id="files", path=str(device.folder))
            ET.SubElement(folder, "device", id=ids[peer])
            config.getroot().append(folder)
            config.write(device.home / "config.xml")

    def ask(self, device, route):
        """Empty while it starts."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.api_ports[device]}/rest/{route}")
        request.add_header("X-API-Key", self.API_KEY)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
                return json.load(response)
        except OSError:
            return {}

    def first_sync(self):
        files = sum(len(names) for _, _, names in os.walk(self.here.folder))

        def is_complete():
            status = self.ask(self.there, "db/status?folder=files")
            return status.get("localFiles") == files and status.get("state") == "idle"

        def sync():
            # One after the other, as a first connection that fails is repeated only after many seconds.
            for device in (self.there, self.here):
                device.start("syncthing", "serve", "--home", device.home, "--no-browser", "--no-restart", "--no-upgrade")
                device.wait_for(lambda: self.ask(device, "system/ping"), "Syncthing has started", 0.1)
            self.there.wait_for(is_complete, "Syncthing has all files", 0.25)

        return [timed(sync)]

    def bytes_sent(self):
        return self.ask(self.here, "system/connections")["total"]["outBytesTotal"]

    def bytes_received(self):
        return self.ask(self.there, "system/connections")["total"]["inBytesTotal"]
