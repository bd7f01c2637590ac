"""The web application while somebody else works: uploads into folders that move, locked files, and moves between disks."""

from browser import key_of, person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory, drives=1) as server:
        tenant = Tenant(server, "acme")
        alice = person(tenant, "alice")
        tenant.api.create("team").share("editor", user="alice")
        run_script(server, "colleagues", boss=key_of(tenant.root), alice=alice)


run_test(body)
