"""conf/Caddyfile and conf/traefik-routes.yaml, with the real proxies. Argument: the folder for Traefik."""

import gzip
import re
import subprocess
import sys
from pathlib import Path

from conda import conda_prefix
from console_api import Console
from nginx import make_certificate
from outcome import at_end, check, check_equal, need, run_test, say, wait_until
from reverse_proxy import BUCKET, CLIENT, OTHER, PROXY, Client, allow_reading, fill, from_address
from s3 import Unknown
from server import ROOT, Server, clean_environment, free_port

CONF = Path(__file__).resolve().parents[3] / "conf"


def recipe(name, directory, changes):
    text = (CONF / name).read_text()
    for shipped, here in changes.items():
        check(shipped in text, f"conf/{name} has no {shipped!r}")
        text = text.replace(shipped, here)
    (directory / name).write_text(text)
    return text


def caddy(directory, server, port):
    options = "{\nadmin off\nauto_https off\ndefault_sni 127.0.0.1\n}\n"
    site = f"{options}https://127.0.0.1:{port} {{\nbind 127.0.0.1\ntls chain.pem key.pem"
    recipe("Caddyfile", directory, {"\ns3.example.com {": "\n" + site, "127.0.0.1:9000": f"127.0.0.1:{server.port}"})
    return ["caddy", "run"]


def traefik(directory, server, port):
    text = recipe("traefik-routes.yaml", directory, {"s3.example.com": "127.0.0.1", "127.0.0.1:9000": f"127.0.0.1:{server.port}",
                                              "/etc/gabion/tls": str(directory), ":443": f"127.0.0.1:{port}"})
    program = conda_prefix(sys.argv[1], "traefik=3.7.1") / "bin/traefik"
    return [program, "--global.checkNewVersion=false", *re.findall(r"--(?:providers|entrypoints)\S+", text)]


def is_up(client):
    try:
        return client.anonymous(path="/health/ready").ok
    except (Unknown, OSError):
        return False


def check_objects(client):
    content = bytes(range(256)) * 40_000
    for key in ("a//b c+d/../%2F", "./x;y?z#\\", "文件"):
        check(client.put(BUCKET, key, content, {"x-amz-meta-a_b.c": "kept"}).ok, f"the upload of {key}")
        answer = client.get(BUCKET, key, {"range": "bytes=9-"})
        check(answer.body == content[9:] and answer.headers["x-amz-meta-a_b.c"] == "kept", f"the download of {key}")
    packed = gzip.compress(content)
    client.put(BUCKET, "packed", packed, {"content-encoding": "gzip"})
    check(client.get(BUCKET, "packed").body == packed, "an object with an encoding")
    check(client.multipart(BUCKET, "parts", [content, b"end"]).ok and client.head(BUCKET, "parts").ok, "an upload in parts")


def check_proxy(directory, command_for):
    port = free_port()
    config = f'trusted_proxies = ["{PROXY}"]\nproxy_headers = "x-forwarded"\nweb.url = "https://127.0.0.1:{port}"\n'
    with Server(directory, drives=1, config=config) as server:
        make_certificate(directory)
        proxy = subprocess.Popen(command_for(directory, server, port), cwd=directory, env=clean_environment(directory))
        at_end.extend([proxy.kill, proxy.wait])
        client, other = Client(CLIENT, port, tls=True), Client(OTHER, port, tls=True)
        wait_until(lambda: is_up(client), 60, "the proxy answers", step=0.2)
        fill(client)
        check_objects(client)
        allow_reading(client, from_address(CLIENT) | {"Bool": {"aws:SecureTransport": "true"}})
        forged = {"X-Forwarded-For": CLIENT, "Forwarded": f"for={CLIENT}"}
        check_equal([client.anonymous().status, other.anonymous(forged).status], [200, 403], "the client, and a forger")
        check_equal(client.anonymous().headers["content-security-policy"], "sandbox", "the sandbox")
        console = Console(port, client)
        check(console.sign_in(access_key=ROOT.access_key, secret_key=ROOT.secret_key).ok, "the sign-in")
        target = console.presign("download", BUCKET, "key").removeprefix(f"https://127.0.0.1:{port}")
        check_equal(other.anonymous(path=target).body, b"content", "a download of the browser")
        check_equal(client.send("PROPFIND", "/_dav/", {"host": f"127.0.0.1:{port}"}).status, 401, "WebDAV")


def body(directory):
    need("caddy", "openssl")
    for command_for in (caddy, traefik):
        say(command_for.__name__)
        check_proxy(directory / command_for.__name__, command_for)


run_test(body)
