"""Editing, finding files again, and the phone. The argument names a group of cases in everyday.mjs."""

from browser import chosen_group, key_of, person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory, drives=1) as server:
        tenant = Tenant(server, "acme")
        people = {name: person(tenant, name) for name in ("alice", "bob", "carol", "dan")}
        tenant.admin("quota", "set", "--user", "dan", "--bytes", "100MiB")
        run_script(server, "everyday", boss=key_of(tenant.root), group=chosen_group(), **people)


run_test(body)
