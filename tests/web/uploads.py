"""Uploads in the web application."""

from browser import key_of, person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory) as server:
        tenant = Tenant(server, "acme")
        run_script(server, "uploads", boss=key_of(tenant.root), alice=person(tenant, "alice"))


run_test(body)
