"""TLS: S3 and the admin port over HTTPS, protocol versions, several certificates, plain HTTP sent on, and certificates that are
replaced while connections go on; one that cannot be loaded leaves the old one in use."""

import http.client
import signal
import socket
import ssl
import subprocess
import time

from certificates import make_certificate
from outcome import check, check_equal, need, run_test, say, wait_until
from s3 import S3, unverified_tls
from server import ROOT, Server, binary, clean_environment, free_port


def served_certificate(port, version=None, host=None, ciphers="ALL"):
    """The certificate that a new connection is shown, as PEM."""
    context = unverified_tls()
    if version is not None:
        context.minimum_version = context.maximum_version = version
        context.set_ciphers(f"{ciphers}:@SECLEVEL=0")
    with socket.create_connection(("127.0.0.1", port), 5) as plain, context.wrap_socket(plain, server_hostname=host) as secure:
        return ssl.DER_cert_to_PEM_cert(secure.getpeercert(binary_form=True))


def pem(directory):
    return ssl.DER_cert_to_PEM_cert(ssl.PEM_cert_to_DER_cert((directory / "chain.pem").read_text()))


def admin(server, endpoint, *arguments, **environment):
    return subprocess.run([binary(), "admin", "--endpoint", endpoint, *arguments, "cluster", "status"], capture_output=True, text=True,
                          env=clean_environment(server.directory) | server.credentials_environment | environment, timeout=60)


def check_admin(server, directory):
    port, authority = server.admin_port, str(directory / "chain.pem")
    check_equal(served_certificate(port), pem(directory), "the admin port's certificate")
    check_equal(server.admin("/health/ready")[0], 200, "health over TLS")
    with socket.create_connection(("127.0.0.1", port), 5) as plain:
        plain.settimeout(5)
        plain.sendall(b"GET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n")
        try:
            check(not plain.recv(1000).startswith(b"HTTP/1.1 200"), "plain HTTP on the admin port")
        except ConnectionError:
            pass
    good = admin(server, server.admin_endpoint, "--ca-file", authority)
    check(good.returncode == 0 and not good.stderr, f"gabion admin with --ca-file: {good.returncode} {good.stderr}")
    check_equal(admin(server, server.admin_endpoint, GABION_ADMIN_CA_FILE=authority).returncode, 0, "GABION_ADMIN_CA_FILE")
    unknown = admin(server, server.admin_endpoint)
    check(unknown.returncode == 9 and "certificate is not valid" in unknown.stderr and "--ca-file" in unknown.stderr,
          f"an authority that nobody vouches for: {unknown.returncode} {unknown.stderr}")
    elsewhere = admin(server, f"https://localhost:{port}", "--ca-file", authority)
    check(elsewhere.returncode == 9 and "mismatch" in elsewhere.stderr,
          f"a certificate for another name: {elsewhere.returncode} {elsewhere.stderr}")
    insecure = admin(server, server.admin_endpoint, "--insecure")
    check(insecure.returncode == 0 and "not verified" in insecure.stderr, f"--insecure: {insecure.returncode} {insecure.stderr}")
    plain = admin(server, f"http://127.0.0.1:{port}")
    check(plain.returncode == 9 and "https://" in plain.stderr, f"http where https is spoken: {plain.returncode} {plain.stderr}")
    missing = admin(server, server.admin_endpoint, "--ca-file", "/nowhere.pem")
    check(missing.returncode == 2 and "/nowhere.pem" in missing.stderr, f"no such file: {missing.returncode} {missing.stderr}")


def check_headers(server, redirect_port):
    plain = http.client.HTTPConnection("127.0.0.1", redirect_port, timeout=5)
    plain.request("GET", "/first/k")
    answer = plain.getresponse()
    check_equal((answer.status, answer.getheader("Location")), (301, f"https://127.0.0.1:{server.port}/first/k"), "plain HTTP")
    check(answer.getheader("Strict-Transport-Security") is None, "HSTS means nothing over plain HTTP")
    answer.read()
    plain.request("PUT", "/first/k", b"secret")
    check_equal(plain.getresponse().status, 403, "an upload over plain HTTP")
    secure = http.client.HTTPSConnection("127.0.0.1", server.port, timeout=5, context=unverified_tls())
    secure.request("GET", "/first/k")
    check_equal(secure.getresponse().getheader("Strict-Transport-Security"), "max-age=3600", "HSTS")


def check_bench(server, directory):
    command = [*server.command, "bench", "--endpoint", f"https://127.0.0.1:{server.port}", "--op", "get", "--size", "1KiB-3MiB",
               "--objects", "8", "--once", "--verify"]
    keys = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key}
    for trust, code, text in (({}, 69, "certificate"), ({"SSL_CERT_FILE": str(directory / "chain.pem")}, 0, "")):
        done = subprocess.run(command, env=keys | trust, capture_output=True, text=True, timeout=120, check=False)
        check(done.returncode == code and text in done.stderr, f"bench over TLS: {done}")


def body(directory):
    other = directory / "other"
    other.mkdir()
    make_certificate(other, "other", "DNS:other.example")
    make_certificate(directory, "first")
    first = pem(directory)
    redirect_port = free_port()
    server = Server(directory / "server", drives=3, arguments=[
        "--tls-certificate", f"{directory}/chain.pem,{other}/chain.pem", "--tls-key", f"{directory}/key.pem,{other}/key.pem",
        "--hsts", "1h", "--redirect-listen", f"127.0.0.1:{redirect_port}"])
    with server:
        trusting = ssl.create_default_context(cafile=str(directory / "chain.pem"))
        client = S3("127.0.0.1", server.port, ROOT, tls=trusting)
        check(client.create_bucket("first").ok, "a bucket over TLS, the certificate verified")
        data = bytes(range(256)) * 8192
        check(client.put("first", "k", data).ok and client.get("first", "k").body == data, "bytes over TLS")
        check_admin(server, directory)
        check_bench(server, directory)
        check_headers(server, redirect_port)
        check_equal(served_certificate(server.port, host="other.example"), pem(other), "the certificate of another host")
        check_equal(served_certificate(server.port, host="else.example"), first, "the certificate of a host that has none")
        ends = f'gabion_tls_certificate_expires_seconds{{file="{directory}/chain.pem"}}'
        check(time.time() + 86400 < server.metrics()[ends] < time.time() + 3 * 86400, "the metrics tell when the certificate ends")
        versions = ssl.TLSVersion
        for version, ciphers, accepted in (
                (versions.TLSv1_1, "ALL", False), (versions.TLSv1_2, "ALL", True), (versions.TLSv1_3, "ALL", True),
                (versions.TLSv1_2, "ECDHE-ECDSA-AES128-GCM-SHA256", True), (versions.TLSv1_2, "ECDHE-ECDSA-AES128-SHA", False)):
            try:
                served_certificate(server.port, version, ciphers=ciphers)
                check(accepted, f"{version.name} with {ciphers} must be refused")
            except (ssl.SSLError, ConnectionError):
                check(not accepted, f"{version.name} with {ciphers} must be accepted")
        with socket.create_connection(("127.0.0.1", server.port), 5) as plain:
            plain.settimeout(5)
            plain.sendall(b"GET / HTTP/1.1\r\nHost: x\r\n\r\n")
            try:
                check(not plain.recv(1000).startswith(b"HTTP/1.1 200"), "plain HTTP on the TLS port")
            except ConnectionError:
                pass
        make_certificate(directory, "second")
        second = pem(directory)
        wait_until(lambda: served_certificate(server.port) == second, 20, "the new certificate is noticed", step=0.2)
        check_equal(served_certificate(server.admin_port), second, "the admin port serves the new certificate too")
        check(client.get("first", "k").body == data, "the connection from before goes on")
        (directory / "chain.pem").write_text("no certificate")
        lines = len(server.log_lines())
        server.signal(signal.SIGHUP)
        wait_until(lambda: any('"error"' in line or "error" in line for line in server.log_lines()[lines:]), 10,
                   "the log names the bad certificate")
        check_equal(served_certificate(server.port), second, "the old certificate stays in use")
    say("TLS and its reload")


if __name__ == "__main__":
    need("openssl")
    run_test(body)
