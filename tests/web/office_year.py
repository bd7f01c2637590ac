"""A year in an office with a directory, in a browser: people join, share, are renamed and leave, and a namesake arrives.

With "pictures", it writes the screenshots of the browser guides to docs/images instead:

    GABION=build/release/gabion PYTHONPATH=tests/support python3 tests/web/office_year.py pictures
"""

import sys
from pathlib import Path

from browser import run_script
from operator_cli import admin
from outcome import run_test
from server import Server
from slapd import Slapd, password_of, user_dn

STAFF = {"ida": "Ida Novák", "gus": "Gus O'Brien", "wei": "张伟", "ann": "Ann Lee"}
IMAGES = Path(__file__).resolve().parents[2] / "docs/images"


def body(directory):
    ldap = Slapd(directory / "slapd")
    for name, full_name in STAFF.items():
        ldap.add_person(name, full_name)
    ldap.add_group("admins", user_dn("ida"))
    ldap.add_group("sales", user_dn("gus"), user_dn("ann"))
    script, drives = ("office_pictures", 6) if "pictures" in sys.argv else ("office_year", 1)
    with Server(directory / "server", drives=drives) as server:
        admin(server, "ldap", "set", *ldap.settings("admins", "sales", interval="1s"))
        admin(server, "policy", "attach", "AdministratorAccess", "--group", "admins")
        people = {name: {"user": name, "password": password_of(name), "dn": user_dn(name)} for name in STAFF}
        run_script(server, script, **people, ldapmodify=ldap.modify_command(), images=str(IMAGES))


if __name__ == "__main__":
    run_test(body)
