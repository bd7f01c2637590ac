"""Browsing and changing files in the web application. The argument names a group of cases in files.mjs."""

from browser import chosen_group, key_of, person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory) as server:
        tenant = Tenant(server, "acme")
        run_script(server, "files", boss=key_of(tenant.root), alice=person(tenant, "alice"), bob=person(tenant, "bob"),
                   group=chosen_group())


run_test(body)
