"""Users and groups from OpenLDAP: what changes in the directory reaches Gabion, and a directory that fails changes nothing."""

import signal
from concurrent.futures import ThreadPoolExecutor

from disaster import Repository
from disk_api import failure
from operator_cli import admin, admin_json, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from people import ACCEPTED, REJECTED, Office, home, works
from server import Server
from slapd import SERVICE_PASSWORD, SUFFIX, Slapd, group_dn, password_of, user_dn

DOWN = (503, "DirectoryDown")


def devices(office, ldap, *names):
    ldap.add_users(*names)
    return [office.device(name, password_of(name)) for name in names]


def wrong_settings(office, ldap):
    before, secure = office.json("ldap", "show"), f"ldaps://127.0.0.1:{ldap.tls_port}"
    for text, settings in (("must be ldaps://", {"url": "http://127.0.0.1"}), ("ATTRIBUTE=%s", {"user_filter": "(uid=ann)"}),
                           ("Bad search filter", {"user_filter": "(&(uid=%s)"}), ("no entry", {"user_filter": "(mail=%s)"}),
                           ("No such object", {"base": f"ou=none,{SUFFIX}"}), ("rejects the service", {"bind_dn": user_dn("ann")}),
                           ("DN=GROUP", {"group": group_dn("a")}), ("has no group", {"group": group_dn("none") + "=none"}),
                           ("PEM", {"ldap_ca_file": ldap.password_file}), ("--ldap-ca-file", {"url": secure}),
                           ("TLS with", {"url": f"ldap://127.0.0.2:{ldap.port}"}),
                           ("TLS with", {"url": f"ldaps://127.0.0.2:{ldap.tls_port}", "ldap_ca_file": ldap.ca})):
        office.refuses(text, "ldap", "set", *ldap.settings(**settings))
    check_equal((office.json("ldap", "show"), office.json("group", "ls")["items"]), (before, []), "after refused settings")
    for url in (secure, ldap.url):
        office.command("ldap", "set", *ldap.settings(url=url, ldap_ca_file=ldap.ca))
        check_equal(office.attempt("ann", password_of("ann")), ACCEPTED, f"TLS at {url}")


def passwords(office, ldap):
    right = password_of("ann")
    ldap.add_users("local", "two words", "twin")
    ldap.change(f"dn: cn=other,{user_dn('twin')}\nobjectClass: person\nobjectClass: uidObject\nsn: x\nuid: twin\n"
                f"userPassword: {password_of('twin')}")
    office.user("local")
    office.set_password("local", "Local-password-1")
    for user, password in (("ann", ""), ("ann", "wrong"), ("ann", right + "\0"), ("an*", right), ("ann)(uid=ann", right),
                           ("", right), ("a" * 5000, right), ("local", password_of("local")), ("twin", password_of("twin"))):
        check_equal(office.attempt(user, password), REJECTED, f"{user[:20]!r} with {password!r}")
    check_equal(office.attempt("ｌocal", password_of("local")), (403, "AccessDenied"), "another spelling of a local user")
    office.refuses("rename or delete", "ldap", "check", "local")
    check_equal(office.json("ldap", "check", "two words")["user"], "two_words", "a name that no user can have")
    check_equal(office.attempt("local", "Local-password-1"), ACCEPTED, "the local user")
    check_equal((office.json("ldap", "check", "ann")["dn"], list(office.states())), (user_dn("ann"), ["local"]), "before a sign-in")
    office.iam("UpdateUser", UserName="local", NewUserName="former")
    check_equal(office.attempt("local", password_of("local")), ACCEPTED, "after the advice")

    office.iam("UpdateAccountPasswordPolicy", MaxPasswordAge=1)
    session = office.browser(" ANN ", right).session()
    check_equal((session["user"], session["method"], session["may"]["change_password"]), ("ann", "ldap", False), "the session")
    check(works(office.device("ann", right)), "the tenant's password age applies to the directory")
    for verb in ("passwd", "invite"):
        office.refuses("LDAP directory", "user", verb, "ann")
    for spelling in ("ann", "Ann", "ａnn", "aｎn", "anｎ"):
        office.attempt(spelling, f"guess {spelling}")
    check_equal(office.attempt("ann", right), (403, "SlowDown"), "after five guesses")


def groups(office, ldap):
    ldap.add_group("design", user_dn("ann"), group_dn("staff"))  # a cycle
    ldap.add_group("staff", group_dn("design"))
    ldap.add_group("board", user_dn("nobody"))
    ldap.change(f"dn: {group_dn('unix')}\nobjectClass: posixGroup\ngidNumber: 1\nmemberUid: ann",
                f"dn: {group_dn('unique')}\nobjectClass: groupOfUniqueNames\nuniqueMember: {user_dn('ann')}")
    office.command("ldap", "set", *ldap.settings("board", "unix", "unique", group=f"CN=Staff, OU=Groups, {SUFFIX}=staff"))
    office.api.create("team").share("editor", group="staff")
    team = office.device("ann", password_of("ann")).disk("team")
    team.put("plan", b"1")
    office.admin("group", "create", "own")
    office.admin("group", "add", "own", "ann")
    check_equal(office.groups("ann"), ["own", "staff", "unique", "unix"], "the groups")
    ldap.replace(group_dn("design"), "member", user_dn("nobody"))
    ldap.delete(group_dn("unix"))
    office.refuses("has no group cn=unix", "ldap", "sync")
    check_equal(office.groups("ann"), ["own", "unique"], "the groups after the changes")
    check(not team.call("GET", "children", path="").ok, "a former member reads the disk")
    office.command("ldap", "set", *ldap.settings("staff"))
    office.command("ldap", "sync")


def names(office, ldap):
    bea, cid = devices(office, ldap, "bea", "cid")
    for device in (bea, cid):
        home(device).put("diary", b"private")
    ldap.change(f"dn: {user_dn('bea')}\nchangetype: modrdn\nnewrdn: uid=beatrice\ndeleteoldrdn: 1")
    ldap.delete(user_dn("cid"))
    for successor in devices(office, ldap, "bea", "cid"):
        check_equal(home(successor).contents(), {}, "the home of a reused name")
        check_equal(len(successor.disks()), 1, "its disks")
    office.refuses("the directory's bea is the user bea-2", "ldap", "sync")
    check_equal((works(bea), works(cid), office.states()["cid"]), (True, False, "disabled"), "the former holders")
    check({"bea", "bea-2", "cid-2"} <= office.states().keys(), "a name, and the policies for it, passed to another person")
    for old, new in (("bea", "beatrice"), ("cid", "former-cid")):
        office.command("user", "rename", old, new)
    office.command("ldap", "sync")
    ldap.replace(user_dn("bea"), "objectClass", "account", "simpleSecurityObject", "shadowAccount")
    for attribute, future, past in (("shadowExpire", "-1", "100"), ("pwdEndTime", "20990101000000Z", "20200101000000Z")):
        ldap.replace(user_dn("bea"), attribute, past)
        office.refuses("expired", "ldap", "check", "bea")
        ldap.replace(user_dn("bea"), attribute, future)
        office.command("ldap", "check", "bea")
    check_equal(home(office.device("beatrice", password_of("bea"))).read("diary"), b"private", "the files of a renamed user")


def departures(office, ldap):
    dan, eve, fay = devices(office, ldap, "dan", "eve", "fay")
    browser = office.browser("dan", password_of("dan"))
    office.command("ldap", "set", *ldap.settings(interval="1s"))
    ldap.replace(user_dn("dan"), "pwdAccountLockedTime", "000001010000Z")
    wait_until(lambda: not works(dan), 60, "a locked user's device stops", step=0.2)
    check_equal(browser.session(), None, "the session of a locked user")
    ldap.replace(user_dn("dan"), "pwdAccountLockedTime")
    wait_until(lambda: works(dan), 60, "an unlocked user returns", step=0.2)
    office.admin("user", "disable", "dan")
    office.command("ldap", "set", *ldap.settings(user_filter="(&(uid=%s)(|(uid=ann)(uid=dan)))"))
    office.refuses("--yes", "ldap", "sync")
    check_equal(office.attempt("dan", password_of("dan")), REJECTED, "a user whom an administrator has disabled")
    check_equal(office.command("ldap", "sync", "--dry-run", "--yes").stdout, "eve\tdisable\t-\nfay\tdisable\t-\n", "a dry run")
    wait_code(office.server, "LDAP_NOT_SYNCED")
    ldap.change(f"dn: {user_dn('dan')}\nchangetype: modrdn\nnewrdn: uid=aside\ndeleteoldrdn: 1")
    ldap.add_users("dan")
    office.refuses("belongs to another entry", "ldap", "check", "dan")
    ldap.delete(user_dn("dan"))
    ldap.change(f"dn: {user_dn('aside')}\nchangetype: modrdn\nnewrdn: uid=dan\ndeleteoldrdn: 1")
    check(works(eve) and works(fay), "many users were disabled without a confirmation")
    office.command("ldap", "sync", "--yes")
    check(not works(eve) and not works(fay), "confirmed departures keep their access")
    wait_code_gone(office.server, "LDAP_NOT_SYNCED")


def outage(office, ldap):
    office.command("ldap", "set", *ldap.settings(url=f"ldaps://127.0.0.1:{ldap.tls_port}", ldap_ca_file=ldap.ca))
    device, browser = office.device("ann", password_of("ann")), office.browser("ann", password_of("ann"))
    ldap.process.send_signal(signal.SIGSTOP)
    with ThreadPoolExecutor() as pool:
        hanging = pool.submit(office.attempt, "ann", password_of("ann"))
        office.refuses("no response", "ldap", "sync", "--yes")
        check_equal(hanging.result(), DOWN, "a directory that hangs")
    ldap.stop()
    login = {"tenant": office.name, "user": "ann", "password": password_of("ann"), "device": "phone"}
    check_equal(failure(office.api.request("POST", "login", login, signed=False))[0], 503, "a device's sign-in")
    check(works(device) and browser.session(), "an outage ends access")
    wait_code(office.server, "LDAP_NOT_SYNCED")
    ldap.start()
    office.command("ldap", "sync")
    wait_code_gone(office.server, "LDAP_NOT_SYNCED")


def pages(office, ldap):
    before = office.json("ldap", "check")["entries"]
    (office.server.directory / "limited").write_text(password_of("ann"))
    office.command("ldap", "set", *ldap.settings(bind_dn=user_dn("ann"), password_file=office.server.directory / "limited"))
    ldap.add_users(*(f"user{number}" for number in range(2000)))
    last = office.device("user1999", password_of("user1999"))
    office.refuses("size limit", "ldap", "sync", "--yes")
    check(works(last), "a partial listing disabled a user")
    office.command("ldap", "set", *ldap.settings())
    check_equal((office.json("ldap", "check")["entries"], office.json("ldap", "sync")["items"]), (before + 2000, []), "all pages")


def removal(office, _ldap):
    device = office.device("ann", password_of("ann"))
    office.command("ldap", "rm", "--yes")
    check_equal((office.attempt("ann", password_of("ann")), works(device)), (REJECTED, True), "without the directory")
    office.set_password("ann", "Local-password-1")
    check_equal(office.attempt("ann", "Local-password-1"), ACCEPTED, "a local password")


def restore(office, _ldap):
    old = office.server
    home(office.device("ann", password_of("ann"))).put("diary", b"kept")
    admin(old, "cluster", "rotate-master-key")
    wait_until(lambda: not admin_json(old, "cluster", "master-key")["changing"], 120, "the master key is rotated", step=0.5)
    repository = Repository(old.directory / "backup")
    repository.add(old, "--tenant", office.name)
    with Server(old.directory / "new", drives=1) as office.server:
        repository.restore(office.server, "--yes", "--wait")
        check_equal(home(office.device("ann", password_of("ann"))).read("diary"), b"kept", "the restored user's file")
    office.server = old


def body(directory):
    ldap = Slapd(directory / "slapd")
    ldap.add_users("ann")
    with Server(directory / "server", drives=1, environment={"LDAPTLS_REQCERT": "never"}) as server:  # which must not count
        for case in (wrong_settings, passwords, groups, names, departures, outage, pages, removal, restore):
            say(case.__name__)
            office = Office(server, case.__name__.replace("_", "-"))
            office.command("ldap", "set", *ldap.settings())
            case(office, ldap)
            office.command("ldap", "rm", "--yes", code=None)
        logs = admin(server, "audit", "export").stdout + server.log_path.read_text()
        check(SERVICE_PASSWORD not in logs and password_of("ann") not in logs, "a password is in a log")


if __name__ == "__main__":
    run_test(body)
