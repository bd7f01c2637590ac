"""A tenant as its users and its operator meet it, for the tests of signing in."""

import json

from console_api import Console
from disk_api import DiskApi, failure
from disk_tenant import Tenant
from operator_cli import admin
from outcome import check
from s3 import Credentials

ACCEPTED, REJECTED = (200, ""), (403, "SignInFailed")


class Office(Tenant):
    def command(self, *arguments, code=0):
        return admin(self.server, *arguments, "--tenant", self.name, code=code)

    def json(self, *arguments, code=0):
        return json.loads(self.command("--json", *arguments, code=code).stdout)

    def refuses(self, text, *arguments):
        done = self.command(*arguments, code=None)
        check(done.returncode != 0 and text in done.stderr, f"{arguments} does not fail with {text!r}: {done}")

    def attempt(self, user, password, code=""):
        return failure(Console(self.server.admin_port).sign_in(tenant=self.name, user=user, password=password, code=code))

    def browser(self, user, password, code=""):
        console = Console(self.server.admin_port)
        console.must("POST", "session", {"tenant": self.name, "user": user, "password": password, "code": code})
        return console

    def with_key(self, key):
        return DiskApi.of(self.server, Credentials(key["access_key"], key["secret_key"]))

    def device(self, user, password):
        return DiskApi.of(self.server, DiskApi.of(self.server).log_in(user, password, "laptop", tenant=self.name))

    def states(self):
        return {user["name"]: user["state"] for user in self.json("user", "ls")["items"]}

    def offered(self, text):
        """The display names of those whom the Share dialog suggests, by name. The tenant needs a disk."""
        disk = self.api.disk(self.json("disk", "ls")["items"][0]["name"])
        return {each["name"]: each.get("display_name") for each in disk.must("GET", "people", q=text)["people"]}

    def groups(self, user):
        return sorted(self.json("user", "show", user)["groups"])


def works(device):
    return device.call("GET", "disks").ok


def home(device):
    return device.disk(next(disk["name"] for disk in device.disks() if disk["home"]))
