"""No indirect sign-in gives the rights of an operator: neither a name at the OpenID provider, nor the renewal of a session that
began at the public address."""

from console_api import Console
from mock_openid import MockProvider
from operator_cli import admin
from outcome import check, check_equal, run_test
from server import Server, free_port

PASSWORD, OTHER = "Correct-horse-1", "Battery-staple-2"


def operates(console):
    """Whether the session reaches the cluster's routes. What it says of itself must agree."""
    reaches = console.send("GET", "admin/nodes").ok
    check_equal(console.session()["operator"], reaches, "what the session says")
    return reaches


def openid_names(server, provider):
    for name in ("ann@example.com", "otto@example.com"):
        admin(server, "user", "create", name)
    admin(server, "user", "set", "otto@example.com", "--operator", "yes")
    check_equal(provider.user_of(server, "1", "ann@example.com"), "ann@example.com", "an ordinary user is matched by name")
    for spelling in ("otto@example.com", "Otto@Example.com"):
        _, refusal = provider.sign_in(server, sub="2", email=spelling, email_verified=True)
        check(refusal.status == 403 and b"user bind" in refusal.body, f"{spelling} is matched with an operator: {refusal}")

    admin(server, "user", "bind", "otto@example.com", "--openid", "otto@example.com")
    console, _ = provider.sign_in(server, sub="2", email="otto@example.com", email_verified=True)
    check(operates(console), "the advice of the refusal does not let the operator in")
    check_equal(provider.user_of(server, "3", "otto@example.com"), None, "another account with the operator's address")


def renewed_session(server, web_port):
    admin(server, "user", "create", "olga")
    admin(server, "policy", "attach", "AdministratorAccess", "--user", "olga")
    root = Console.of_root(server)
    check(root.iam("CreateLoginProfile", UserName="olga", Password=PASSWORD).ok, "the password cannot be set")
    admin(server, "user", "set", "olga", "--operator", "yes")

    public, moved = Console(web_port), Console(server.admin_port)
    public.must("POST", "session", {"user": "olga", "password": PASSWORD})
    moved.cookie, moved.key = f"{root.cookie.partition('=')[0]}={public.cookie.partition('=')[2]}", public.key
    check(not operates(moved), "a session of the public address operates on the admin port")
    before = moved.cookie
    moved.must("POST", "password", {"old_password": PASSWORD, "new_password": OTHER})
    check(moved.cookie != before, "a new password does not renew the session")
    check(not operates(moved), "the renewal has given the session an operator's rights")

    own = Console(server.admin_port)
    own.must("POST", "session", {"user": "olga", "password": OTHER})
    own.must("POST", "password", {"old_password": OTHER, "new_password": PASSWORD})
    check(operates(own), "a session of the admin port loses its rights when it is renewed")


def body(directory):
    provider, web_port = MockProvider(directory), free_port()
    arguments = [*provider.arguments, "--openid-create-users", "@example.com", "--web-listen", f"127.0.0.1:{web_port}"]
    with Server(directory / "server", drives=1, arguments=arguments) as server:
        openid_names(server, provider)
        renewed_session(server, web_port)


run_test(body)
