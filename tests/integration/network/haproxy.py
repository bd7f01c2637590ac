"""Gabion behind real HAProxy with conf/haproxy.cfg, with the checks of reverse_proxy.py. After SIGTERM the node reports not ready
and still serves, until HAProxy has stopped sending to it."""

import signal
import subprocess

from nginx import SHIPPED
from outcome import at_end, check, check_equal, need, run_test, say, wait_until
from reverse_proxy import (BUCKET, CLIENT, PROXY, Client, check_console, check_policies, check_transparency, fill,
                           make_certificate)  # fmt: skip
from server import Server, free_port, port_answers


def start_haproxy(directory, server, s3_port, console_port):
    """Runs conf/haproxy.cfg with only its user, addresses and certificate changed."""
    (directory / "haproxy.pem").write_text("".join(path.read_text() for path in make_certificate(directory)))
    text = SHIPPED.with_name("haproxy.cfg").read_text()
    for shipped, here in (
        ("    user haproxy\n    group haproxy\n", "    maxconn 100\n"),
        ("bind :443", f"bind 127.0.0.1:{s3_port}"),
        ("bind :8443", f"bind 127.0.0.1:{console_port}"),
        ("n1 127.0.0.1:9000", f"n1 127.0.0.1:{server.port}"),
        ("n1 127.0.0.1:9001", f"n1 127.0.0.1:{server.admin_port}"),
        ("/etc/gabion/tls", str(directory)),
    ):
        check(shipped in text, f"conf/haproxy.cfg has no {shipped!r}")
        text = text.replace(shipped, here)
    (directory / "haproxy.cfg").write_text(text)
    process = subprocess.Popen(["/usr/sbin/haproxy", "-db", "-dW", "-f", directory / "haproxy.cfg"], stdin=subprocess.DEVNULL)
    at_end.extend([process.kill, process.wait])

    def listening():
        check(process.poll() is None, "HAProxy rejected its configuration")
        return port_answers(s3_port) and port_answers(console_port)

    wait_until(listening, 30, "HAProxy listens")


def check_stopping(server, port):
    server.signal(signal.SIGTERM)
    wait_until(lambda: server.admin("/health/ready")[0] == 503, 30, "the node reports not ready")
    wait_until(
        lambda: Client(CLIENT, port, tls=True).get(BUCKET, "key").status == 503, 60, "HAProxy takes the node out", step=0.2
    )
    check_equal(server.s3().get(BUCKET, "key").body, b"content", "a request during the delay")
    check_equal(server.admin("/health/live")[0], 200, "liveness during the delay")
    server.signal(signal.SIGTERM)
    check_equal(server.wait_exit(), 1, "a second SIGTERM")
    say("a stopping node reports not ready first")


def body(directory):
    need("haproxy", "openssl")
    s3_port, console_port = free_port(), free_port()
    config = f'trusted_proxies = ["{PROXY}"]\nweb.s3_url = "https://127.0.0.1:{s3_port}"\nlimits.shutdown_delay = "10m"\n'
    server = Server(directory / "server", drives=1, config=config).start()
    start_haproxy(directory, server, s3_port, console_port)
    client = Client(CLIENT, s3_port, tls=True)
    fill(client)
    check_transparency(client)
    check_policies(server, s3_port)
    check_console(server, console_port, s3_port)
    check_stopping(server, s3_port)


if __name__ == "__main__":
    run_test(body)
