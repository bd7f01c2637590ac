"""Mocks of FreeIPA, Authentik and lldap with the settings in the manual, and servers that are slow, broken or one of several.

The mocks follow ipaserver/plugins/user.py of FreeIPA, internal/outpost/ldap of Authentik, and crates/ldap of lldap.
"""

import re
import sys
import time
from pathlib import Path

from mock_ldap import NEXT_PAGE, PASSWORD, SEARCH_DONE, MockLdap, result
from outcome import check, check_equal, run_test, say
from people import ACCEPTED, REJECTED, Office, home, works
from server import Server

MANUAL = (Path(__file__).resolve().parents[3] / "docs/operate/directories.md").read_text()
ROOT, DOWN = "dc=example,dc=com", (503, "DirectoryDown")


def connect(office, *arguments, account="cn=gabion", base=ROOT):
    (office.server.directory / "password").write_text(PASSWORD)
    return office.json("ldap", "set", *arguments, f"--bind-dn={account}", f"--base={base}",
                       f"--password-file={office.server.directory / 'password'}")


def follow_manual(office, ldap, product):
    """Ann is in the group staff, and Bob has not signed in. Returns Ann's device."""
    row = re.search(rf"^\| {product} \| `.*", MANUAL, re.MULTILINE)[0].replace("ROOT", ROOT)
    account, base, user_filter, group = re.findall("`(.*?)`", row)
    connect(office, ldap.url, f"--user-filter={user_filter}", f"--group={group}=staff", account=account, base=base)
    ann = office.device("ann", PASSWORD)
    check_equal((office.groups("ann"), office.offered("lee")), (["staff"], {"ann": "Ann Lee", "bob": "Bob Lee"}), "groups and names")
    check_equal(office.attempt("ann", "wrong"), REJECTED, "a wrong password")
    return ann


def has_access(office, device):
    office.command("ldap", "sync")
    return works(device)


def freeipa(office):
    ldap, dn = MockLdap(), f"uid=ann,cn=users,cn=accounts,{ROOT}"
    for name in ("ann", "bob"):
        ldap.put(f"uid={name},cn=users,cn=accounts,{ROOT}", uid=name, ipaUniqueID=f"id of {name}", displayName=f"{name.title()} Lee")
        ldap.put(f"uid={name},cn=users,cn=compat,{ROOT}", uid=name)
    ldap.put(f"cn=staff,cn=groups,cn=accounts,{ROOT}", member=dn)
    ann = follow_manual(office, ldap, "FreeIPA")
    for attribute, value, expected in (("krbPrincipalExpiration", "20200101000000Z", False), ("krbPrincipalExpiration", "20990101000000Z", True),
                                       ("nsAccountLock", "TRUE", False), ("nsAccountLock", "FALSE", True), ("entryUUID", "new", True)):
        ldap.put(dn, **{attribute: value})
        check_equal(has_access(office, ann), expected, f"access with {attribute}: {value}")
    check_equal(home(office.device("ann", PASSWORD)).name, home(ann).name, "the home once the entry shows a second id")


def authentik(office):
    ldap, dn = MockLdap(), f"cn=ann,ou=users,{ROOT}"
    for name in ("ann", "bob"):
        ldap.put(f"cn={name},ou=users,{ROOT}", objectClass="user", cn=name, uid=name[0] * 64, ak_active="TRUE", displayName=f"{name.title()} Lee")
        ldap.put(f"cn={name},ou=virtual-groups,{ROOT}", cn=name, uid=name[0] * 64, member=f"cn={name},ou=users,{ROOT}")
    ldap.put(f"cn=staff,ou=groups,{ROOT}", member=dn)
    ann = follow_manual(office, ldap, "Authentik")
    ldap.bind_codes[f"cn=bob,ou=users,{ROOT}"] = 50
    check_equal(office.attempt("bob", PASSWORD), REJECTED, "a person who may not use the application")
    ldap.put(dn, ak_active="FALSE")
    check(not has_access(office, ann), "a deactivated person has access")


class Lldap(MockLdap):
    def in_scope(self, dn, base, is_subtree):
        return base == ROOT or super().in_scope(dn, base, is_subtree)


def lldap(office):
    ldap, dn, group = Lldap(), f"uid=ann,ou=people,{ROOT}", f"cn=staff,ou=groups,{ROOT}"
    for name in ("ann", "bob"):
        ldap.put(f"uid={name},ou=people,{ROOT}", uid=name, entryuuid=f"id of {name}", cn=f"{name.title()} Lee")
    ldap.put(group, uid="staff", entryuuid="id of staff", member=dn)
    ann = follow_manual(office, ldap, "lldap")
    connect(office, ldap.url, f"--group={group}=staff")
    check_equal(office.json("ldap", "sync")["items"], [], "changes with the root as the base")
    del ldap.entries[dn]
    check(not has_access(office, ann), "a deleted person has access")


def plain_directory():
    ldap = MockLdap()
    for name in ("ann", "bob"):
        ldap.put(f"uid={name},{ROOT}", uid=name, entryUUID=name)
    return ldap


def broken_entries(office):
    ldap = plain_directory()
    ldap.put(f"uid=printer,{ROOT}", uid="printer")
    connect(office, ldap.url)
    ann, bob = office.device("ann", PASSWORD), office.device("bob", PASSWORD)
    check(has_access(office, ann), "an entry without an id harms others")
    office.refuses("no permanent id", "ldap", "check", "printer")
    check_equal(office.attempt("printer", PASSWORD), (403, "AccessDenied"), "its own sign-in")
    ldap.put(f"uid=ann,{ROOT}", nsAccountLock="true")
    ldap.fault = lambda found: [found[0], result(SEARCH_DONE, 4)]
    office.refuses("size limit", "ldap", "sync")
    check_equal((works(ann), works(bob)), (False, True), "after a part of the listing")


def many_groups(office):
    ldap = plain_directory()
    for number in range(150):
        ldap.put(f"cn=g{number},{ROOT}", member=f"uid=ann,{ROOT}")
    ldap.put(f"cn=top,{ROOT}", member=f"cn=g7,{ROOT}")
    connect(office, ldap.url, *(f"--group=cn={name},{ROOT}={name}" for name in ("top", *(f"g{number}" for number in range(40)))))
    ldap.searches = 0
    office.device("ann", PASSWORD)
    check(ldap.searches <= 6, f"a sign-in takes {ldap.searches} searches")
    check_equal(len(office.groups("ann")), 41, "the groups")


def endless_pages(office):
    ldap = plain_directory()
    connect(office, ldap.url)
    ldap.fault = lambda _: [NEXT_PAGE]
    office.refuses("do not end", "ldap", "sync")
    ldap.fault = lambda found: [*found, NEXT_PAGE]
    check_equal(office.attempt("ann", PASSWORD), REJECTED, "the same entry on every page")
    ldap.fault, ldap.searches = lambda _: time.sleep(1) or [NEXT_PAGE], 0
    check_equal(office.attempt("ann", PASSWORD), DOWN, "slow pages")
    check(ldap.searches < 30, f"the sign-in waited for {ldap.searches} pages")


def several_servers(office):
    first, second = plain_directory(), plain_directory()
    connect(office, first.url, second.url)
    first.fault = lambda _: []
    ann, first.searches = office.device("ann", PASSWORD), 0
    check_equal((office.attempt("bob", PASSWORD), first.searches), (ACCEPTED, 0), "the next sign-in avoids the server that hangs")
    first.fault, second.fault = None, lambda _: [result(SEARCH_DONE, 52)]
    first.put(f"uid=ann,{ROOT}", nsAccountLock="true")
    office.refuses(f"{second.url} does not work", "ldap", "sync")
    check(not works(ann), "one failed server stops the synchronization")
    check(second.url in connect(office, f"{second.url},{first.url}")["problem"], "the settings do not name the failed server")
    first.fault = second.fault
    check_equal(office.attempt("bob", PASSWORD), DOWN, "without any server")
    first.fault = second.fault = None
    office.command("ldap", "sync")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (freeipa, authentik, lldap, broken_entries, many_groups, endless_pages, several_servers):
            if case.__name__ in (sys.argv[1:] or [case.__name__]):
                say(case.__name__)
                office = Office(server, case.__name__.replace("_", "-"))
                case(office)
                office.command("ldap", "rm", "--yes")


if __name__ == "__main__":
    run_test(body)
