"""Hostile HTML, SVG, PDF and scripts on the web application's own origin: on plain HTTP, and behind conf/nginx.conf.
The argument "firefox" chooses that browser."""

import sys

from browser import run_script
from nginx import make_certificate, start_shipped_nginx
from outcome import need, run_test
from published import publish
from server import Server, free_port

PAYLOAD = "localStorage.setItem('ran', location.href)"
HTML = f"<!doctype html><h1>Hostile</h1><script>{PAYLOAD}</script>".encode()
SVG = f'<svg xmlns="http://www.w3.org/2000/svg"><script>{PAYLOAD}</script></svg>'.encode()
PDF = f"""%PDF-1.4
1 0 obj<</Type/Catalog/Pages 2 0 R/OpenAction<</S/JavaScript/JS({PAYLOAD})/Next<</S/URI/URI(javascript:{PAYLOAD})>>>>>>endobj
2 0 obj<</Type/Pages/Kids[3 0 R]/Count 1>>endobj
3 0 obj<</Type/Page/Parent 2 0 R/MediaBox[0 0 200 200]>>endobj
%<script>{PAYLOAD}</script>
trailer<</Root 1 0 R>>""".encode()
PARTS = b"--b\r\nContent-Type: text/html\r\nContent-Security-Policy: script-src 'unsafe-inline'\r\n\r\n" + HTML + b"\r\n--b--\r\n"
SCRIPT = b"if (!self.document) self.postMessage?.('ran');"
FILES = {
    "page.html": ("text/html", HTML),
    "drawing.svg": ("image/svg+xml", SVG),
    "paper.pdf": ("application/pdf", PDF),
    "disguised.pdf": ("text/html", PDF),
    "parts.html": ("multipart/x-mixed-replace; boundary=b", PARTS),
    "ranges.html": ("multipart/byteranges; boundary=b", PARTS),
    "code.js": ("text/javascript", SCRIPT),
    "listed.js": ("text/plain, Application/X-ECMAScript", SCRIPT),
    "json.js": ("application/json", SCRIPT),
    "untyped.js": ("*/*", SCRIPT),
    "style.css": ("text/css", b"html { --hostile: yes }"),
}


def set_up(server, url):
    server.arguments += ["--web-url", url, "--trusted-proxies", "127.0.0.1"]
    link, targets = publish(server.start(), FILES)
    return {"url": url, "link": link, "targets": targets}


def body(directory):
    need("nginx", "openssl")
    direct, proxied, port = Server(directory / "direct", drives=1), Server(directory / "proxied", drives=1), free_port()
    make_certificate(directory)
    start_shipped_nginx(directory, proxied, port, free_port())
    sites = {"direct": set_up(direct, f"http://nas.test:{direct.port}"), "proxied": set_up(proxied, f"https://nas.test:{port}")}
    run_script(direct, "hostile_files", firefox="firefox" in sys.argv, **sites)
    direct.stop()
    proxied.stop()


run_test(body)
