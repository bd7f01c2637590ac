"""People at OpenID providers, with mocks of Entra ID, Google and Authentik: names, bound users, and people who are disabled."""

import contextlib
import sys

from mock_openid import MockProvider
from operator_cli import admin, admin_json, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from people import REJECTED, Office, home
from server import Server
from slapd import Slapd, password_of, user_dn

CHECKED, SCOPES = "--openid-check-interval=1s", ["openid", "email", "profile"]


@contextlib.contextmanager
def office_at(directory, provider, *arguments, create="@example.com"):
    arguments = [*provider.arguments, "--openid-tenant=acme", f"--openid-create-users={create}", *arguments]
    with Server(directory / "server", drives=1, arguments=arguments) as server:
        yield Office(server, "acme")


def outlasts_checks(provider, office):
    wanted = provider.refreshes + 3
    wait_until(lambda: provider.refreshes >= wanted, 90, "three checks")
    check_equal(list(office.states().values()), ["enabled"], "somebody who is still there")


def join_and_leave(office, provider, **claims):
    browser, response = provider.sign_in(office.server, sub="1", name="张伟", **claims)
    check(response.ok, f"the sign-in: {response}")
    check_equal(browser.session().get("display_name"), "张伟", "the display name")
    outlasts_checks(provider, office)
    check(browser.session(), "the checks end a session")
    provider.disabled.add("1")
    wait_until(lambda: browser.session() is None, 90, "a disabled person's session ends", step=0.3)
    check_equal(list(office.states().values()), ["disabled"], "the user")
    return browser


def entra(directory):
    provider = MockProvider(directory, "/tenant/v2.0", lambda query: "offline_access" in query["scope"] and "prompt" not in query,
                            scopes_supported=[*SCOPES, "offline_access"], cloud_instance_name="microsoftonline.com")
    with office_at(directory, provider, CHECKED) as office:
        for claims in ({}, {"xms_edov": False}, {"xms_edov": True, "email_verified": False}):
            _, response = provider.sign_in(office.server, sub="1", email="wei@example.com", **claims)
            check(b"openid.user_claim" in response.body, f"with {claims}: {response}")
        browser = join_and_leave(office, provider, email="wei@example.com", xms_edov=True)
        provider.disabled.clear()
        wait_until(browser.session, 90, "a person who is enabled again returns", step=0.3)
        provider.failure = 401, {"error": "invalid_client"}
        wait_code(office.server, "OPENID_NOT_CHECKED")
        check(browser.session(), "an expired client secret disables users")
        provider.failure = None
        wait_code_gone(office.server, "OPENID_NOT_CHECKED")


def google(directory):
    wanted = {"scope": " ".join(SCOPES), "access_type": "offline", "prompt": "consent"}
    provider = MockProvider(directory, "", lambda query: wanted.items() <= query.items(), scopes_supported=SCOPES)
    with office_at(directory, provider, CHECKED) as office:
        join_and_leave(office, provider, email="wei@example.com", email_verified=True, hd="example.com")
        office.command("user", "disable", "wei@example.com")
        provider.disabled.clear()
        check_equal(provider.user_of(office.server, "1", "wei@example.com"), None, "a user whom an administrator has disabled")


def authentik(directory):
    provider = MockProvider(directory, "/application/o/gabion/", rotates=True, scopes_supported=SCOPES)
    claims = {"preferred_username": "wei", "email": "wei@example.com", "email_verified": False}
    with office_at(directory, provider, CHECKED, "--openid-user-claim=preferred_username", create="yes") as office:
        check_equal(provider.sign_in(office.server, sub="1", **claims)[1].status, 502, "without the scope mapping")
        provider.discovery["scopes_supported"] = [*SCOPES, "offline_access"]
        provider.is_offline = lambda query: "offline_access" in query["scope"]
        join_and_leave(office, provider, **claims)
        provider.subjects.clear()  # a deactivation deletes the tokens
        provider.disabled.clear()
        provider.sign_in(office.server, sub="1", **claims)
        admin(office.server, "cluster", "rotate-master-key")
        wait_until(lambda: not admin_json(office.server, "cluster", "master-key")["changing"], 120, "a new master key", step=0.5)
        outlasts_checks(provider, office)


def binding(directory):
    provider = MockProvider(directory)
    with office_at(directory, provider) as office:
        def user_of(subject, name):
            return provider.user_of(office.server, subject, f"{name}@example.com")

        office.user("ann@example.com")
        check_equal([user_of("1", "ann"), user_of("2", "ann"), user_of("1", "anna")], ["ann@example.com", None, "ann@example.com"],
                    "a user who was created by hand")
        office.command("user", "bind", "ann@example.com", "--openid=ann@example.com")
        check_equal(user_of("2", "ann"), "ann@example.com", "an account that was made again")
        office.user("o_brien@example.com")
        check_equal([user_of("3", "o'brien") for _ in range(2)], ["o_brien@example.com-2"] * 2, "a name that no user can have")
        office.user("pat")
        office.set_password("pat", "Local-password-1")
        laptop = office.device("pat", "Local-password-1")
        office.refuses("--replace", "user", "bind", "pat", "--openid=O'Brien@example.com")
        office.command("user", "bind", "pat", "--openid=O'Brien@example.com", "--replace")
        browser, _ = provider.sign_in(office.server, sub="3", email="o'brien@example.com", email_verified=True)
        check_equal([disk["name"] for disk in browser.must("GET", "disk/disks")["disks"]], [home(laptop).name], "the bound user's disks")
        check_equal(office.attempt("pat", "Local-password-1"), REJECTED, "the former password")
        check(user_of("4", "o'brien") != "pat", "a namesake gets the bound user")

        ldap = Slapd(directory / "slapd")
        ldap.add_users("bea@example.com", "cid@example.com")
        office.command("ldap", "set", *ldap.settings())
        for name in ("bea@example.com", "cid@example.com"):
            office.device(name, password_of(name))
        ldap.change(f"dn: {user_dn('bea@example.com')}\nchangetype: modrdn\nnewrdn: uid=beatrice\ndeleteoldrdn: 1")
        ldap.add_users("bea@example.com")
        check_equal([user_of("5", "bea"), user_of("6", "cid")], [None, "cid@example.com"], "users from a directory")


def another_provider(directory):
    old, new = MockProvider(directory), MockProvider(directory, is_offline=lambda _: True)
    with office_at(directory, old) as office:
        office.command("user", "rename", old.user_of(office.server, "0", "o'brien@example.com"), "predecessor")
        server, user = office.server, old.user_of(office.server, "1", "o'brien@example.com")
        server.stop()
        server.arguments = [*new.arguments, "--openid-tenant=acme", CHECKED]
        server.start()
        wait_code(server, "OPENID_NOT_CHECKED")
        check_equal([new.user_of(server, subject, "o'brien@example.com") for subject in "23"], [user, None], "at the new provider")
        office.command("user", "disable", "predecessor")
        wait_code_gone(server, "OPENID_NOT_CHECKED")


def body(directory):
    for case in (entra, google, authentik, binding, another_provider):
        if case.__name__ in (sys.argv[1:] or [case.__name__]):
            say(case.__name__)
            (directory / case.__name__).mkdir()
            case(directory / case.__name__)


if __name__ == "__main__":
    run_test(body)
