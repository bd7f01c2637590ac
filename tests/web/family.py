"""A family's first day, on one host name, certificate and port. The argument "firefox" chooses that browser."""

import sys

from browser import run_script
from nginx import make_certificate
from operator_cli import admin
from outcome import need, run_test
from pictures import BLUE, RED, converted, png
from server import Server


def body(directory):
    need("openssl")
    chain, key = make_certificate(directory, "DNS:nas.test,IP:127.0.0.1")
    photos = {directory / "beach.jpg": RED, directory / "海边.jpg": BLUE}
    for path, color in photos.items():
        path.write_bytes(converted(png(color), ".jpg"))
    server = Server(directory / "server", drives=1, arguments=["--tls-certificate", str(chain), "--tls-key", str(key)])
    url = f"https://nas.test:{server.port}"
    server.arguments += ["--web-url", url]
    with server:
        links = {name: admin(server, "--ca-file", str(chain), "user", "invite", name).stdout.strip() for name in ("mia", "leo")}
        run_script(server, "family", firefox="firefox" in sys.argv, url=url, invitations=links, photos=list(map(str, photos)))


run_test(body)
