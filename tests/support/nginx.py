"""Runs Debian's nginx in front of a server, until the test ends."""

import subprocess
from pathlib import Path

from outcome import at_end, check, wait_until
from server import port_answers

SHIPPED = Path(__file__).resolve().parents[2] / "conf" / "nginx.conf"
TEMPORARY_PATHS = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


def make_certificate(directory, name="IP:127.0.0.1"):
    chain, key = directory / "chain.pem", directory / "key.pem"
    subject = ["-subj", "/CN=proxy", "-addext", f"subjectAltName={name}"]
    curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
    command = ["openssl", "req", "-x509", *curve, "-nodes", "-days", "2", *subject, "-keyout", key, "-out", chain]
    subprocess.run(command, check=True, capture_output=True)
    return chain, key


def start_nginx(directory, configuration, port):
    directory.mkdir()
    path = directory / "nginx.conf"
    path.write_text(f"daemon off; master_process off; pid {directory}/pid;\n{configuration}")
    process = subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-p", directory, "-c", path], stdin=subprocess.DEVNULL)
    at_end.extend([process.kill, process.wait])

    def listening():
        check(process.poll() is None, "nginx rejected its configuration")
        return port_answers(port)

    wait_until(listening, 30, "nginx listens")


def start_shipped_nginx(directory, server, s3_port, console_port):
    """Runs conf/nginx.conf with only its addresses, certificate and logs changed."""
    site = SHIPPED.read_text()
    for shipped, here in (
        ("listen 443", f"listen 127.0.0.1:{s3_port}"),
        ("listen 8443", f"listen 127.0.0.1:{console_port}"),
        ("server 127.0.0.1:9000", f"server 127.0.0.1:{server.port}"),
        ("server 127.0.0.1:9001", f"server 127.0.0.1:{server.admin_port}"),
        ("/etc/gabion/tls", str(directory)),
        ("/var/log/nginx", str(directory)),
    ):
        check(shipped in site, f"conf/nginx.conf has no {shipped!r}")
        site = site.replace(shipped, here)
    logs = f"access_log {directory}/access.log; error_log {directory}/error.log;"
    start_nginx(directory / "nginx", f"events {{}} http {{ {logs} {TEMPORARY_PATHS}\n{site}\n}}", s3_port)
