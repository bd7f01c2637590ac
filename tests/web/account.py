"""Signing in and My account, in a browser."""

import json

from browser import person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory / "server", drives=1, arguments=["--trusted-proxies", "127.0.0.1"]) as server:
        tenant = Tenant(server, "acme")
        people = {name: person(tenant, name) for name in ("ann", "bob", "cyd", "dan")}
        people["eve"] = person(tenant, "eve", {"Effect": "Allow", "Action": "iam:ChangePassword", "Resource": "*"})
        people["cyd"]["password"] = json.loads(tenant.admin("--json", "user", "passwd", "cyd"))["password"]
        tenant.admin("quota", "set", "--user", "ann", "--bytes", "1MiB")
        run_script(server, "account", **people, owner=vars(tenant.root))


if __name__ == "__main__":
    run_test(body)
