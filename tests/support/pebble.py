"""Pebble, a real ACME authority, with a name server by which all hosts are on this machine."""

import json
import ssl
import subprocess
import urllib.request

from certificates import make_certificate
from outcome import wait_until
from server import free_port, port_answers


class Pebble:
    """`settings` are those of Pebble's configuration. Its API has the certificate `ca`."""

    def __init__(self, directory, http_port, **settings):
        directory /= "pebble"
        directory.mkdir()
        make_certificate(directory, "pebble")
        self.port, self.management, self.names = free_port(), free_port(), free_port()
        self.url, self.ca = f"https://127.0.0.1:{self.port}/dir", directory / "chain.pem"
        self.config, self.log = directory / "pebble.json", directory / "pebble.log"
        self.config.write_text(json.dumps({"pebble": {
            "listenAddress": f"127.0.0.1:{self.port}", "managementListenAddress": f"127.0.0.1:{self.management}",
            "certificate": str(self.ca), "privateKey": str(directory / "key.pem"), "httpPort": http_port, "tlsPort": free_port(),
            **settings}}))
        self.processes = []

    def run(self, *command):
        with open(self.log, "ab") as log:
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL, env={
                "PATH": "/usr/bin", "PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "20"}))

    def root(self):
        """The root of the certificates that it issues, which is new at each start."""
        trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), trust)
        return opener.open(f"https://127.0.0.1:{self.management}/roots/0", timeout=30).read().decode()

    def __enter__(self):
        self.run("pebble-challtestsrv", "-management", f"127.0.0.1:{free_port()}", "-dns01", f"127.0.0.1:{self.names}",
                 "-defaultIPv6", "", "-http01", "", "-https01", "", "-tlsalpn01", "")
        self.run("pebble", "-config", str(self.config), "-dnsserver", f"127.0.0.1:{self.names}")
        wait_until(lambda: port_answers(self.port) and port_answers(self.management), 60, "pebble listens")
        return self

    def __exit__(self, kind, value, trace):
        for process in self.processes:
            process.kill()
            process.wait()
