"""What a drive set of level 2 uses outside its cluster: another S3 server, a webhook and an LDAP directory."""

import functools
import json
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from drive_set import CLUSTER_PORT, NETWORK
from relay import Relay
from server import ROOT, Server
from shifted import ShiftedClient
from slapd import Slapd, password_of, user_dn

REMOTE = "remote"  # its folder, beside the nodes
METADATA_DRIVES = (Path(REMOTE, "ssd1"), Path(REMOTE, "ssd2"))  # from level 3 on
LDAP_ADDRESS = ("127.0.0.1", CLUSTER_PORT + 1)  # any other host needs TLS
HOSTED_ADDRESS = ("127.0.0.1", CLUSTER_PORT + 3)  # from level 5 on, the remote is also at BUCKET.localhost
RELAX_RULES = "1.3.6.1.4.1.4203.666.5.12"  # the LDAP control that allows setting entryUUID


@functools.cache
def fixed_address(host, port):
    """Only for a process that holds drive_set.front()."""
    return Relay(0, host, port)


class Webhook(ThreadingHTTPServer):
    """Collects the keys of events, or rejects every message."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            records = json.loads(self.rfile.read(int(self.headers["content-length"]))).get("Records", [])
            self.server.keys.update(record["s3"]["object"]["key"] for record in records)
            self.send_response(200 if self.server.accepts else 503)
            self.send_header("content-length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    def __init__(self, accepts):
        super().__init__(("127.0.0.1", 0), self.Handler)
        self.accepts, self.keys = accepts, set()
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Outside:
    """Create it before the nodes start. The remote's drives are part of the recording."""

    def __init__(self, drives, accepts_events=True):
        arguments = ["--machine-id", REMOTE, *(f"--metadata-drives={path}" for path in METADATA_DRIVES if path.exists())]
        self.remote, self.shift = Server(REMOTE, 1, arguments, environment=drives.environment).start(), drives.shift
        self.front = fixed_address(f"{NETWORK}.253", CLUSTER_PORT)
        self.front.target_port = fixed_address(*HOSTED_ADDRESS).target_port = self.remote.port
        self.webhook = Webhook(accepts_events)
        for server in drives.servers:
            server.environment["GABION_LIFECYCLE_INTERVAL"] = "4"  # otherwise a transition takes minutes
            server.environment["GABION_EVENTS_WEBHOOKS"] = f"hook=http://127.0.0.1:{self.webhook.server_port}/"

    def client(self):
        return ShiftedClient("127.0.0.1", self.remote.port, ROOT, self.shift)

    def stop(self):
        self.remote.stop()
        self.webhook.shutdown()


def start_directory(*users):
    """The users have the same ids in every run, and are in the group "staff". The caller stops it."""
    ldap = Slapd(Path("ldap").resolve())
    fixed_address(*LDAP_ADDRESS).target_port = ldap.port
    for name in users:
        ldap.change(
            f"dn: {user_dn(name)}\ncontrol: {RELAX_RULES} true\nchangetype: add\nobjectClass: account\n"
            f"objectClass: simpleSecurityObject\nuserPassword: {password_of(name)}\n"
            f"entryUUID: {uuid.uuid5(uuid.NAMESPACE_X500, name)}"
        )
    ldap.add_group("staff", *map(user_dn, users))
    return ldap
