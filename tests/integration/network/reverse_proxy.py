"""Gabion behind real nginx with conf/nginx.conf, and behind nginx's PROXY protocol: policies, the audit log, Location headers, IAM
and the console see the client, and nobody else can pose as one. The proxy connects from 127.0.0.1; clients use other loopback
addresses."""

import http.client
import json
import socket
import urllib.parse

from console_api import Console
from nginx import make_certificate, start_nginx, start_shipped_nginx
from outcome import check, check_equal, need, run_test, say, wait_until
from s3 import S3, sign, unverified_tls, xml_text
from server import ROOT, Server, free_port
from tenancy import Admin

PROXY, CLIENT, OTHER = "127.0.0.1", "127.0.0.7", "127.0.0.8"
BUCKET = "proxied"
WARNING = "add it to --trusted-proxies"


class Client(S3):
    """Connects from a chosen loopback address."""

    def __init__(self, source, port, tls=False, credentials=ROOT):
        super().__init__("127.0.0.1", port, credentials, tls=unverified_tls() if tls else None)
        self.source = (source, 0)

    def _connect(self):
        if self.tls is not None:
            return http.client.HTTPSConnection(self.host, self.port, timeout=30, source_address=self.source, context=self.tls)
        return http.client.HTTPConnection(self.host, self.port, timeout=30, source_address=self.source)

    def anonymous(self, headers=None, path=f"/{BUCKET}/key"):
        return self.send("GET", path, {"host": f"{self.host}:{self.port}", **(headers or {})})


def conditional_policy(condition, **statement):
    return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **statement, "Condition": condition}]})


def from_address(address):
    return {"IpAddress": {"aws:SourceIp": address}}


def allow_reading(owner, condition):
    policy = conditional_policy(condition, Principal="*", Action="s3:GetObject", Resource=f"arn:aws:s3:::{BUCKET}/*")
    answer = owner.request("PUT", f"/{BUCKET}", query=[("policy", "")], body=policy.encode())
    check(answer.ok, f"PutBucketPolicy: {answer}")


def fill(owner):
    check(owner.create_bucket(BUCKET).ok and owner.put(BUCKET, "key", b"content").ok, "the bucket is filled")


def check_transparency(client):
    content = bytes(range(256)) * 12_000
    metadata = {"x-amz-meta-with_underscore.and-dot": "kept"}
    check(client.put(BUCKET, "a//b c+d/../%2F", content, metadata).ok, "a signed upload with an unusual key passes nginx")
    answer = client.get(BUCKET, "a//b c+d/../%2F")
    check(answer.body == content and metadata.items() <= answer.headers.items(), f"the download is unchanged: {answer}")
    upload = [("uploadId", xml_text(client.request("POST", f"/{BUCKET}/parts", query=[("uploads", "")]).body, "UploadId"))]
    etag = client.request("PUT", f"/{BUCKET}/parts", query=[*upload, ("partNumber", "1")], body=b"x").headers["etag"]
    parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    answer = client.request("POST", f"/{BUCKET}/parts", query=upload, body=parts.encode())
    check_equal(xml_text(answer.body, "Location"), f"https://127.0.0.1:{client.port}/{BUCKET}/parts", "Location")
    large = bytes(64 * 1024 * 1024)
    for _ in range(3):
        check_equal(client.put(BUCKET, "parts", large, {"if-none-match": "*"}).status, 412, "the early refusal of a large upload")
        client.close()  # nginx ends a connection whose body it has not forwarded, and does not say so in the response
    say("nginx passes requests unchanged, and Location names the public endpoint")


def check_policies(server, port):
    owner, client, other = server.s3(), Client(CLIENT, port, tls=True), Client(OTHER, port, tls=True)
    forged = {"X-Forwarded-For": CLIENT, "X-Forwarded-Proto": "https", "Forwarded": f"for={CLIENT};proto=https"}
    allow_reading(owner, from_address(CLIENT))
    # nginx sends these over one upstream connection.
    statuses = [client.anonymous().status, other.anonymous().status, other.anonymous(forged).status, client.anonymous().status]
    check_equal(statuses, [200, 403, 403, 200], "the client, another client, a forger, the client")
    statuses = [owner.send("GET", f"/{BUCKET}/key", {"host": "x", **headers}).status for headers in (forged, {})]
    check_equal(statuses, [200, 403], "a proxy's connection does not keep the previous request's client")
    allow_reading(owner, from_address(PROXY))
    check_equal(client.anonymous().status, 403, "a policy for the proxy's address")
    allow_reading(owner, {"Bool": {"aws:SecureTransport": "true"}})
    check_equal(client.anonymous().status, 200, "a policy for TLS")

    bypassing = Client(OTHER, server.port)
    check(bypassing.request("GET", "/", headers=forged).ok, "forwarding headers from an untrusted address are no error")
    check(not any(WARNING in line for line in server.log_lines()), "a warning although no policy depended on the headers")
    check_equal({bypassing.anonymous(forged).status for _ in range(5)}, {403}, "forged headers from an untrusted address")
    server.wait_log(WARNING)
    check_equal(sum(WARNING in line for line in server.log_lines()), 1, "warnings")
    say("policies see the client, and forged headers have no effect")


def check_iam(server, port):
    admin = Admin(server)
    policy = server.directory / "policy.json"
    policy.write_text(conditional_policy(from_address(CLIENT), Action="iam:ListUsers", Resource="*"))
    admin.run("user", "create", "alice")
    admin.run("policy", "create", "office", str(policy))
    admin.run("policy", "attach", "--user", "alice", "office")
    credentials = admin.key("key", "create", "alice")

    def list_users(source):
        query = [("Action", "ListUsers"), ("Version", "2010-05-08")]
        client = Client(source, port, tls=True)
        headers = client.head_of("GET", "/")[1]
        sign(credentials, "GET", "/", query, headers, headers["x-amz-content-sha256"], service="iam")
        return client.send("GET", "/?" + urllib.parse.urlencode(query), headers).status

    wait_until(lambda: list_users(CLIENT) == 200, 20, "IAM allows the client")
    check_equal(list_users(OTHER), 403, "IAM for another client")
    say("IAM policies see the client")


def check_console(server, port, s3_port):
    client = Client(CLIENT, port, tls=True)
    check_equal(client.anonymous(path="/console/").status, 200, "the page through nginx")
    console = Console(port, client)
    answer = console.sign_in(access_key=ROOT.access_key, secret_key=ROOT.secret_key)
    check(answer.ok and "; Secure" in answer.headers["set-cookie"], f"sign-in through nginx: {answer}")
    check(console.send("PUT", "s3/of-console").ok, "an API through nginx")
    target = console.presign("upload", "of-console", "a/../b").removeprefix(f"https://127.0.0.1:{s3_port}")
    answer = Client(CLIENT, s3_port, tls=True).send("PUT", target, {"host": f"127.0.0.1:{s3_port}", "content-length": "1"}, b"x")
    check_equal((answer.status, answer.headers["access-control-allow-origin"]), (200, f"https://127.0.0.1:{port}"), "an upload")
    check_equal(client.anonymous(path="/metrics").status, 404, "the metrics through nginx")
    plain = {"X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "http"}
    status = Console(server.admin_port, Client(PROXY, server.admin_port)).send("POST", "session", {}, plain).body
    check(b"TlsRequired" in status, f"the console for a remote client of a local proxy without TLS: {status}")
    secure = Console(server.admin_port, Client(PROXY, server.admin_port)).must("GET", "session", b"", plain | {"Sec-Fetch-Site": "same-origin"})
    check(secure["server"]["sign_in"], "the console for a browser that says that it uses TLS")
    say("the console works through nginx, and only over TLS")


def check_audit(server):
    def sources():
        records = map(json.loads, Admin(server).run("audit", "export").splitlines())
        return {(record["type"], record.get("source", "").rpartition(":")[0]) for record in records}

    expected = {("s3", CLIENT), ("s3", OTHER), ("iam", CLIENT), ("console", CLIENT)}
    wait_until(lambda: expected <= sources(), 20, "the audit log names the clients", step=0.5)
    say("the audit log names the clients")


def check_logs(directory, port):
    """The server is stopped, so nginx also has an error to report."""
    for target in ("/_s/s3cret", "/_s/s3cret/download?session=s3cret", "//_s/s3cret", "/last/key?X-Amz-Signature=s3cret"):
        headers = {"host": "x", "referer": "https://x/_s/s3cret"}
        check_equal(Client(CLIENT, port, tls=True).send("GET", target, headers).status, 502, target)

    def logs():
        return "".join(path.read_text() for path in directory.glob("*.log"))

    wait_until(lambda: "GET /last/key" in logs(), 20, "nginx logs requests")
    check("s3cret" not in logs(), "a log of nginx has a token or a signature")
    say("nginx logs no secret")


def status_after(preamble, port, source=PROXY):
    with socket.create_connection(("127.0.0.1", port), 30, source_address=(source, 0)) as connection:
        connection.sendall(preamble + f"GET /{BUCKET}/key HTTP/1.1\r\nHost: x\r\n\r\n".encode())
        return int(connection.makefile("rb").readline().split()[1])


def check_proxy_protocol(directory, chain, key):
    proxied = ["--trusted-proxies", PROXY, "--proxy-protocol", "s3"]
    server = Server(directory / "passthrough", drives=1, arguments=proxied)
    with server:
        owner = Client(OTHER, server.port)
        fill(owner)
        allow_reading(owner, from_address(CLIENT))
        addresses = socket.inet_aton(CLIENT) + socket.inet_aton(PROXY) + b"\x12\x67\x01\xbb"
        version2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\x00\x0c" + addresses
        check_equal(status_after(version2, server.port), 200, "version 2 from the proxy")
        check_equal(status_after(version2, server.port, OTHER), 400, "version 2 from an untrusted address")
        check_equal(status_after(b"", server.port), 400, "the proxy without a header")
    server.arguments += ["--tls-certificate", str(chain), "--tls-key", str(key)]
    with server:
        port = free_port()
        site = f"listen 127.0.0.1:{port}; proxy_pass 127.0.0.1:{server.port}; proxy_protocol on;"
        module = "load_module /usr/lib/nginx/modules/ngx_stream_module.so;"
        start_nginx(directory / "nginx-stream", f"{module} events {{}} stream {{ server {{ {site} }} }}", port)
        check_equal(Client(CLIENT, port, tls=True).anonymous().status, 200, "TLS passed through with version 1")
        status = Client(OTHER, port, tls=True).anonymous({"X-Forwarded-For": CLIENT}).status
        check_equal(status, 403, "a forged header that a TCP proxy passes through")
    say("the PROXY protocol names the client")


def body(directory):
    need("nginx", "openssl")
    chain, key = make_certificate(directory)
    s3_port, console_port = free_port(), free_port()
    config = f'trusted_proxies = ["{PROXY}/32"]\nweb.s3_url = "https://127.0.0.1:{s3_port}"\n'
    with Server(directory / "server", drives=1, config=config) as server:
        start_shipped_nginx(directory, server, s3_port, console_port)
        client = Client(CLIENT, s3_port, tls=True)
        fill(client)
        check_transparency(client)
        check_policies(server, s3_port)
        check_iam(server, s3_port)
        check_console(server, console_port, s3_port)
        check_audit(server)
    check_logs(directory, s3_port)
    check_proxy_protocol(directory, chain, key)


if __name__ == "__main__":
    run_test(body)
