"""An office with a directory, in a browser."""

from browser import run_script
from disk_api import DiskApi
from operator_cli import admin
from outcome import run_test
from server import Server
from slapd import Slapd, password_of, user_dn
from sync_client import sync_binary


def body(directory):
    ldap = Slapd(directory / "slapd")
    ldap.add_users("ann", "ida", "noa", "joe")
    ldap.add_group("staff", user_dn("ann"))
    ldap.add_group("admins", user_dn("ida"))
    with Server(directory / "server", drives=1) as server:
        admin(server, "ldap", "set", *ldap.settings("staff", "admins", interval="1s"))
        admin(server, "policy", "attach", "AdministratorAccess", "--group", "admins")
        team = DiskApi.of(server).create("team")
        team.share("editor", group="staff")
        team.put("handbook.txt", b"Welcome aboard")
        people = {name: {"user": name, "password": password_of(name), "dn": user_dn(name)} for name in ("ann", "ida")}
        run_script(server, "directory", **people, sync=str(sync_binary()), ldapmodify=ldap.modify_command())


if __name__ == "__main__":
    run_test(body)
