"""Every node of a cluster signs in the users of a directory, and the synchronization outlives the node that ran it."""

from outcome import check_equal, run_test, wait_until
from people import Office, works
from slapd import Slapd, password_of, user_dn
from trio import start_trio


def body(directory):
    ldap = Slapd(directory / "slapd")
    ldap.add_users("ann", "bob")
    nodes = start_trio(directory, 1)
    office = Office(nodes[0], "acme")
    office.command("ldap", "set", *ldap.settings(interval="1s"))
    devices = {}
    for node in nodes:
        office.server = node
        devices[node] = office.device("bob", password_of("bob"))
    office.device("ann", password_of("ann"))
    check_equal(office.states(), {"ann": "enabled", "bob": "enabled"}, "the users")
    ldap.delete(user_dn("ann"))
    worker = wait_until(lambda: [node for node in nodes if "disabled a user" in node.log_path.read_text()], 60, "a pass", step=0.3)[0]
    worker.kill()
    del devices[worker]
    wait_until(lambda: all(map(works, devices.values())), 60, "the other nodes serve", step=0.3)
    ldap.delete(user_dn("bob"))
    wait_until(lambda: all(each.call("GET", "disks").status == 403 for each in devices.values()), 180, "another node takes over", step=1)


if __name__ == "__main__":
    run_test(body)
