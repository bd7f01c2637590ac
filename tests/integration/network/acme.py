"""Certificates by ACME, from Pebble: the server starts without one, answers for its host, shows the certificate without a restart,
keeps it over one, renews it before it ends, and keeps the old one while the authority is away."""

import socket
import ssl
import stat
import subprocess

from operator_cli import admin_json, local_admin, problems
from outcome import check_equal, need, run_test, say, wait_until
from pebble import Pebble
from server import Server, free_port

HOST = "s3.gabion.test"
LIFETIME = 18  # seconds; renewed after 9
BINDING_KEY = "c2VjcmV0LW9mLWFuLWV4dGVybmFsLWFjY291bnQt_-_-"


def served(port):
    """What a new connection is shown: the text of the certificate as OpenSSL prints it."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with socket.create_connection(("127.0.0.1", port), 5) as plain, context.wrap_socket(plain, server_hostname=HOST) as secure:
        shown = secure.getpeercert(binary_form=True)
    return subprocess.run(["openssl", "x509", "-inform", "DER", "-noout", "-serial", "-issuer", "-ext", "subjectAltName"],
                          input=shown, check=True, capture_output=True).stdout.decode()


def is_issued(text):
    return "Pebble" in text and f"DNS:{HOST}" in text


def wait_problem(server, code, is_there, what):
    wait_until(lambda: (code in problems(admin_json(server, "--insecure", "cluster", "status"))) == is_there, 30, what, step=0.3)


def check_admin(server, when):
    done = local_admin(server, "status", **server.credentials_environment)
    check_equal((done.returncode, done.stderr), (0, ""), f"gabion admin {when}")


def is_renewed(server, first):
    check_admin(server, "around a renewal")
    return is_issued(served(server.port)) and served(server.port) != first


def body(directory):
    http_port = free_port()
    state = directory / "acme"
    pebble = Pebble(directory, http_port, certificateValidityPeriod=LIFETIME, externalAccountBindingRequired=True,
                    externalAccountMACKeys={"customer-7": BINDING_KEY})
    (directory / "binding").write_text(BINDING_KEY + "\n")
    server = Server(directory / "server", drives=1, arguments=[
        "--acme-directory", pebble.url, "--acme-names", HOST, "--acme-contact", "ops@gabion.test",
        "--acme-terms-agreed", "yes", "--acme-ca-file", str(pebble.ca), "--acme-state", str(state),
        "--acme-eab-key-id", "customer-7", "--acme-eab-key-file", str(directory / "binding"),
        "--redirect-listen", f"127.0.0.1:{http_port}"])
    with server:
        check_admin(server, "before the first certificate")
    with pebble:
        with server:
            wait_until(lambda: is_issued(served(server.port)), 30, "a certificate of the authority is served", step=0.2)
            first = served(server.port)
            for file in state.iterdir():
                check_equal(stat.S_IMODE(file.stat().st_mode), 0o600, f"the mode of {file.name}")
            check_equal(len(list(state.iterdir())), 2, "files: the account's key, and the certificate with its key")
            wait_until(lambda: is_renewed(server, first), 40, "it is renewed", step=0.5)
            check_admin(server, "after a renewal")
            second = served(server.port)
            check_equal(served(server.admin_port), second, "the admin port has it too")
            wait_problem(server, "CERTIFICATE_EXPIRES", False, "a short-lived certificate that is renewed is no problem")
    with server:  # and no authority
        check_equal(served(server.port), second, "the certificate after a restart")
        server.wait_log("cannot obtain a certificate", 30)
        check_equal(served(server.port), second, "the certificate while the authority is away")
        wait_problem(server, "CERTIFICATE_NOT_RENEWED", True, "health reports the failure")
    with pebble, server:
        wait_until(lambda: served(server.port) != second, 30, "it is renewed once the authority is back", step=0.2)
        wait_problem(server, "CERTIFICATE_NOT_RENEWED", False, "the failure ends")
    say("certificates by ACME")


if __name__ == "__main__":
    need("openssl", "pebble", "pebble-challtestsrv")
    run_test(body)
