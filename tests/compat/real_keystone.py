"""The real OpenStack Keystone as the identity service, with the `openstack` command finding Gabion through its catalog."""

import json
import sqlite3
import subprocess
import sys
import urllib.request
from contextlib import closing

from client import Client, check_same_file, write_file
from outcome import at_end, check, check_equal, need, run_test, wait_until
from server import Server, clean_environment, free_port, port_answers
from swift_api import Account
from tenancy import Admin

CONFIGURATION = """
[database]
connection = sqlite:///{directory}/keystone.db
[fernet_tokens]
key_repository = {directory}/fernet
[fernet_receipts]
key_repository = {directory}/fernet
[identity]
password_hash_rounds = 4
[cache]
enabled = false
"""
SERVE = """
import sys, wsgiref.simple_server
port = int(sys.argv.pop())
from keystone.server.wsgi import initialize_public_application
wsgiref.simple_server.make_server("127.0.0.1", port, initialize_public_application()).serve_forever()
"""


class Keystone:
    def __init__(self, directory):
        (directory / "fernet").mkdir(parents=True, mode=0o700)
        (directory / "keystone.conf").write_text(CONFIGURATION.format(directory=directory))
        with closing(sqlite3.connect(directory / "keystone.db")) as database:
            database.execute("pragma journal_mode = wal")  # or Keystone's idle readers block its writes
        port = free_port()
        self.url = f"http://127.0.0.1:{port}/v3"
        environment = {**clean_environment(directory), "OS_KEYSTONE_CONFIG_DIR": str(directory)}
        owner = ["--keystone-user", directory.owner(), "--keystone-group", directory.group()]
        for arguments in (["db_sync"], ["fernet_setup", *owner],
                          ["bootstrap", "--bootstrap-password", "secret", "--bootstrap-public-url", self.url]):
            done = subprocess.run(["keystone-manage", "--config-file", directory / "keystone.conf", *arguments], env=environment,
                                  capture_output=True, text=True, timeout=300, check=False)
            check(done.returncode == 0, f"keystone-manage {arguments[0]}: {done.stdout[-2000:]}{done.stderr[-2000:]}")
        with open(directory / "log", "wb") as log:
            process = subprocess.Popen([sys.executable, "-c", SERVE, str(port)], env=environment, stdout=log, stderr=log)
        at_end.append(process.kill)
        wait_until(lambda: port_answers(port), 120, "Keystone listens", step=0.2)
        self.admin_token = ""
        self.admin_token = self.token("admin", "admin")

    def call(self, method, path, document=None, headers=None):
        request = urllib.request.Request(self.url + path, json.dumps(document).encode() if document else None, method=method,
                                         headers={"Content-Type": "application/json", **(headers or {}),
                                                  **({"X-Auth-Token": self.admin_token} if self.admin_token else {})})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
            return response.headers, json.loads(response.read() or "{}")

    def create(self, kind, **fields):
        return self.call("POST", f"/{kind}s", {kind: fields})[1][kind]["id"]

    def token(self, user, project):
        domain = {"domain": {"id": "default"}}
        identity = {"methods": ["password"], "password": {"user": {"name": user, "password": "secret", **domain}}}
        scope = {"project": {"name": project, **domain}}
        return self.call("POST", "/auth/tokens", {"auth": {"identity": identity, "scope": scope}})[0]["X-Subject-Token"]


def body(directory):
    keystone = Keystone(directory / "keystone")
    project = keystone.create("project", name="research", domain_id="default")
    roles = {role["name"]: role["id"] for role in keystone.call("GET", "/roles")[1]["roles"]}
    for role in ("member", "reader"):
        user = keystone.create("user", name=role, password="secret", domain_id="default")
        keystone.call("PUT", f"/projects/{project}/users/{user}/roles/{roles[role]}")
    settings = ["--keystone-url", keystone.url, "--keystone-project", f"{project}=acme"]
    with Server(directory / "server", drives=1, arguments=settings) as server:
        native = Account.of(server, Admin(server).key("tenant", "create", "acme"))
        keystone.create("endpoint", service_id=keystone.create("service", type="object-store", name="gabion"), interface="public",
                        url=f"{server.endpoint}/v1/AUTH_%(project_id)s")
        client = Client(server, directory, {"OS_AUTH_URL": keystone.url, "OS_IDENTITY_API_VERSION": "3", "OS_USERNAME": "member",
                                            "OS_PASSWORD": "secret", "OS_PROJECT_ID": project, "OS_USER_DOMAIN_ID": "default"})
        write_file(directory / "cat", 100_000, 1)
        client.run("openstack", "container", "create", "photos")
        client.run("openstack", "object", "create", "photos", "cat")
        (directory / "back").write_bytes(native.must("GET", "photos/cat").body)
        check_same_file(directory / "back", directory / "cat", "the object in the mapped tenant")

        def rights(token):
            account = Account(server, f"/v1/AUTH_{project}", token)
            wait_until(lambda: account.request("HEAD", "photos/cat").status != 503, 120, "Keystone judges the token", step=1)
            return [account.request(method, "photos/cat").status for method in ("GET", "DELETE")]

        check_equal(rights(keystone.token("reader", "research")), [200, 403], "the reader role")
        check_equal(rights(keystone.admin_token), [401, 401], "a project without a tenant")
        revoked = keystone.token("member", "research")
        keystone.call("DELETE", "/auth/tokens", headers={"X-Subject-Token": revoked})
        check_equal(rights(revoked), [401, 401], "a revoked token")


if __name__ == "__main__":
    need("openstack", "keystone-manage")
    run_test(body)
