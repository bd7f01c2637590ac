"""A full quota has a way out in the web application, and an action that ends links or shares asks first."""

from browser import key_of, person, run_script
from disk_tenant import Tenant, allow
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory, drives=1) as server:
        tenant = Tenant(server, "acme")
        alice = person(tenant, "alice", allow("s3:CreateBucket", "*"))
        people = {name: person(tenant, name) for name in ("bob", "carol")}
        tenant.admin("quota", "set", "--user", "carol", "--bytes", "12MiB")
        run_script(server, "ways_out", boss=key_of(tenant.root), alice=alice, **people)


run_test(body)
