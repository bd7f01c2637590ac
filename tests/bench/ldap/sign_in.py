"""Sign-ins against one slapd with 2,000 users, beside MinIO's AssumeRoleWithLDAPIdentity, and a synchronization of all users.
Argument: the folder in which MinIO is installed."""

import statistics
import sys
import time
import urllib.parse
from pathlib import Path

from minio_server import Minio, installed
from outcome import check, check_equal, run_test, say
from people import ACCEPTED, Office
from s3 import S3
from server import Server
from slapd import PEOPLE, SERVICE, SERVICE_PASSWORD, SUFFIX, Slapd, group_dn, password_of, user_dn

USERS = [f"user{number}" for number in range(2000)]


def milliseconds(action, *arguments):
    start = time.monotonic()
    action(*arguments)
    return 1000 * (time.monotonic() - start)


def start_minio(directory, ldap):
    settings = {"SERVER_ADDR": f"127.0.0.1:{ldap.port}", "SERVER_INSECURE": "on", "LOOKUP_BIND_DN": SERVICE,
                "LOOKUP_BIND_PASSWORD": SERVICE_PASSWORD, "USER_DN_SEARCH_BASE_DN": PEOPLE, "USER_DN_SEARCH_FILTER": "(uid=%s)",
                "GROUP_SEARCH_BASE_DN": f"ou=groups,{SUFFIX}", "GROUP_SEARCH_FILTER": "(member=%d)"}
    environment = {f"MINIO_IDENTITY_LDAP_{name}": value for name, value in settings.items()}
    minio = Minio(installed(Path(sys.argv[1])), directory, environment).start()
    minio.mc("idp", "ldap", "policy", "attach", "minio", "readwrite", "--group", group_dn("staff"))
    return minio


def assume_role(minio, name):
    form = {"Action": "AssumeRoleWithLDAPIdentity", "Version": "2011-06-15", "LDAPUsername": name, "LDAPPassword": password_of(name)}
    text = urllib.parse.urlencode(form).encode()
    headers = {"host": f"127.0.0.1:{minio.port}", "content-type": "application/x-www-form-urlencoded", "content-length": str(len(text))}
    check(S3("127.0.0.1", minio.port, None).send("POST", "/", headers, text).ok, "MinIO refuses the sign-in")


def body(directory):
    ldap = Slapd(directory / "slapd")
    ldap.add_users(*USERS)
    ldap.add_group("staff", *map(user_dn, USERS))
    minio = start_minio(directory / "minio", ldap)
    with Server(directory / "server", drives=1) as server:
        office = Office(server, "acme")
        office.command("ldap", "set", *ldap.settings("staff", interval="1d"))

        def sign_in(name):
            check_equal(office.attempt(name, password_of(name)), ACCEPTED, "a sign-in")

        for count in (100, len(USERS)):
            for name in USERS[:count]:
                sign_in(name)
            pairs = [(milliseconds(sign_in, name), milliseconds(assume_role, minio, name)) for name in USERS[:100] * 2]
            ours, theirs = map(statistics.median, zip(*pairs))
            say(f"{count} users: median sign-in {ours:.1f} ms, MinIO {theirs:.1f} ms")
        say(f"a pass without changes: {milliseconds(office.command, 'ldap', 'sync'):.0f} ms")
        ldap.delete(*map(user_dn, USERS))
        say(f"a pass that disables all: {milliseconds(office.command, 'ldap', 'sync', '--yes'):.0f} ms")
        check_equal(set(office.states().values()), {"disabled"}, "the users")


if __name__ == "__main__":
    run_test(body)
