"""Share links, their public pages, and the members of disks, in the web application."""

from browser import person, run_script
from disk_tenant import Tenant, allow
from outcome import run_test
from server import Server


def body(directory):
    with Server(directory) as server:
        tenant = Tenant(server, "acme")
        alice = person(tenant, "alice", allow("s3:CreateBucket", "*"))
        run_script(server, "sharing", alice=alice, bob=person(tenant, "bob"))


run_test(body)
