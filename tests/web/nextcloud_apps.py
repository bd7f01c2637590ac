"""Connecting Nextcloud's apps, in a browser."""

from browser import person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory / "server", drives=1, arguments=["--trusted-proxies", "127.0.0.1"]) as server:
        run_script(server, "nextcloud_apps", ann=person(Tenant(server, "acme"), "ann"))


if __name__ == "__main__":
    run_test(body)
