"""Signing in to the web application with the package oidc-provider as the identity provider, in a real browser."""

import subprocess
import sys
from pathlib import Path

from browser import run_script
from disk_tenant import Tenant
from outcome import at_end, check, run_test
from server import Server

COMPAT = Path(__file__).resolve().parents[1] / "compat"
sys.path.append(str(COMPAT))


def body(directory):
    from client import install_packages  # of tests/compat, which has the provider

    build = Path(sys.argv[1])
    install_packages(COMPAT / "openid", build, 18)
    server = Server(directory / "server", drives=1)
    provider = subprocess.Popen(["node", "provider.mjs", f"{server.admin_endpoint}/console/"], cwd=build, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    at_end.extend([provider.kill, provider.wait])
    issuer = provider.stdout.readline().strip()
    check(issuer.startswith("http://127.0.0.1:"), f"the identity provider says {issuer!r}")
    (directory / "secret").write_text("a secret+/%\r\n")
    server.arguments += ["--openid-issuer", issuer, "--openid-client-id", "console", "--openid-tenant", "acme",
                         "--openid-client-secret-file", str(directory / "secret"), "--openid-name", "Acme ID"]
    with server:
        Tenant(server, "acme").user("ann@example.com")
        run_script(server, "openid", issuer=issuer)


if __name__ == "__main__":
    run_test(body)
