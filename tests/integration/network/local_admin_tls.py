"""On the server itself, `gabion admin` needs no flag under TLS: it trusts the certificate that the node shows, and no other.
acme.py has the same for certificates from a CA."""

import http.server
import os
import shutil
import signal
import ssl
import subprocess
import threading
from pathlib import Path

from certificates import make_certificate
from operator_cli import local_admin
from outcome import check, check_equal, need, run_test, say, wait_until
from server import Server
from shifted import shifted_environment

UNAVAILABLE = 9
NOBODY = 65534
PUBLIC = "DNS:files.example.com"


class Node(Server):
    """It has generated credentials, and a configuration file for `gabion admin`."""

    def __init__(self, directory):
        super().__init__(directory, drives=1, config="")
        self.credentials_environment = {}
        self.chain, self.key = self.directory / "chain.pem", self.directory / "key.pem"
        self.configure(tls=False)

    def configure(self, tls):
        files = f'tls.certificate = ["{self.chain}"]\ntls.key = ["{self.key}"]\n' if tls else ""
        self.config_path.write_text(f'drives = ["{self.drives[0]}"]\nadmin.listen = "127.0.0.1:{self.admin_port}"\n{files}')
        self.scheme = "https" if tls else "http"

    @property
    def admin_endpoint(self):
        return f"{self.scheme}://127.0.0.1:{self.admin_port}"

    def status(self, *flags, **variables):
        return local_admin(self, *flags, "status", GABION_CONFIG=self.config_path, **variables)

    def works(self, when, *flags):
        say(when)
        done = self.status(*flags)
        check_equal((done.returncode, done.stderr), (0, ""), when)

    def shows_its_file(self):
        return ssl.get_server_certificate(("127.0.0.1", self.admin_port)) == self.chain.read_text()

    def notes(self):
        network = os.stat("/proc/self/ns/net").st_ino
        return list(Path("/dev/shm").glob(f"gabion-port-{os.geteuid()}-{network}-local-{self.admin_port}"))


def make_expired_certificate(node):
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", "-subj", "/CN=old", "-keyout", node.key,
         "-out", node.chain], env=os.environ | shifted_environment(-10 * 86400), check=True, capture_output=True,
    )  # fmt: skip
    valid = subprocess.run(["openssl", "x509", "-checkend", "0", "-in", node.chain], capture_output=True, check=False)
    check(valid.returncode != 0, "the certificate has not expired")


def certificate_files(node):
    make_certificate(node.directory, "first", PUBLIC)
    with node:
        node.configure(tls=True)
        node.works("TLS is configured, and the node has not restarted yet")
        node.restart()
        node.works("a certificate for a public name only")
        node.works("the same at a named address", "--endpoint", f"https://localhost:{node.admin_port}")
        make_certificate(node.directory, "second", PUBLIC)
        wait_until(lambda: node.works("the file has been replaced") or node.shows_its_file(), 60, "the file is loaded", step=0.5)
        node.works("the new file has just been loaded")
        key = node.key.read_text()
        make_certificate(node.directory, "third", PUBLIC)
        node.key.write_text(key)
        node.signal(signal.SIGHUP)
        node.wait_log("cannot reload certificates")
        node.works("the file has a certificate that the node cannot load")
        make_expired_certificate(node)
        wait_until(node.shows_its_file, 60, "the expired certificate is in use", step=0.2)
        node.works("an expired certificate")
        (note,) = node.notes()
        note.unlink()
        node.works("the note has been deleted")
    with node:
        check(node.notes(), "a running node has no note")
    check_equal(node.notes(), [], "the notes of a stopped node")


def another_program_on_the_port(node):
    """A CA vouches for its certificate, and the killed node has left its note behind."""
    node.start().kill()
    other, requests = node.directory / "other", []
    other.mkdir()
    make_certificate(other, "other")

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            requests.append(self.path)
            self.send_error(404)

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(other / "chain.pem", other / "key.pem")
    with http.server.ThreadingHTTPServer(("127.0.0.1", node.admin_port), Handler) as listener:
        listener.socket = context.wrap_socket(listener.socket, server_side=True)
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        done = node.status(SSL_CERT_FILE=other / "chain.pem")
        check(done.returncode == UNAVAILABLE and "another certificate" in done.stderr, f"another program: {done}")
        check_equal(requests, [], "the requests that it got")
        node.status("--ca-file", other / "chain.pem")
        check_equal(len(requests), 1, "the requests that it got once its CA was named")
        listener.shutdown()
    node.configure(tls=False)
    check("http://" in node.status().stderr, "the note of a killed node is believed")
    for note in node.notes():
        note.unlink()


def another_node_on_the_port(node):
    other = Node(node.directory / "second")
    other.admin_port = node.admin_port
    make_certificate(other.directory, "second", PUBLIC)
    for each in (node, other):
        each.configure(tls=True)
    with other:
        other.works("the node that has the port")
        done = node.status()
        check(done.returncode == UNAVAILABLE and "another certificate" in done.stderr, f"another node: {done}")


def flags_only(directory):
    server = Server(directory, drives=1)
    make_certificate(directory, "flags", PUBLIC)
    server.arguments = ["--tls-certificate", str(directory / "chain.pem"), "--tls-key", str(directory / "key.pem")]
    with server:
        done = local_admin(server, "status", **server.credentials_environment)
        check_equal((done.returncode, done.stderr), (0, ""), "a server without a configuration file")


def as_root_for_the_servers_user(directory):
    """As with sudo. Without the file, only the note can tell the certificate."""
    node = Node(directory)
    make_certificate(directory, "service", PUBLIC)
    node.configure(tls=True)
    for path in (directory, *directory.rglob("*")):
        os.chown(path, NOBODY, NOBODY)
    directory.parent.chmod(0o711)
    node.command = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", shutil.copy(node.command[0], directory)]
    with node:
        node.chain.unlink()
        node.works("root, and a server of another user")


def body(directory):
    node = Node(directory / "node")
    certificate_files(node)
    another_program_on_the_port(node)
    another_node_on_the_port(node)
    flags_only(directory / "flags")
    if os.geteuid() == 0:
        as_root_for_the_servers_user(directory / "service")
    else:
        say("only root can read the files of another user's server")


if __name__ == "__main__":
    need("openssl")
    run_test(body)
