"""Swift for browsers: TempURL, FormPost, CORS, static web and domain remapping."""

import html
import re
import socket
import struct
import threading
import time
import urllib.parse

from outcome import check, check_equal, run_test, say
from server import Server
from swift_api import Account, send, signature
from tenancy import Admin

LATER = int(time.time()) + 3600
HOSTILE = ["<script>alert(1)</script>", '"><img src=x onerror=alert(1)>', "javascript:alert(1)", "a&amp;b 'c'?#%", "日本語.txt"]


def temp_query(key, method, path, expires=LATER, prefix=None):
    signed = path if prefix is None else f"prefix:{path}/{prefix}"
    query = f"temp_url_sig={signature(key, method, expires, signed)}&temp_url_expires={expires}"
    return query if prefix is None else f"{query}&temp_url_prefix={prefix}"


def temp_urls(account, admin):
    visitor = account.anonymous()
    account.must("POST", headers={"X-Account-Meta-Temp-URL-Key": "wide"})
    account.must("PUT", "files", {"X-Container-Meta-Temp-URL-Key-2": "narrow"})
    account.must("PUT", "private")
    account.must("PUT", "private/secret", body=b"secret")
    account.must("PUT", "files/ä b", {"X-Object-Meta-Owner": "ann", "X-Object-Meta-Public-Title": "cat"}, b"meow")
    account.must("PUT", "files/link", {"X-Symlink-Target": "private/secret"}, b"")

    def request(method, name, key, signed_method=None, headers=None, body=None, more="", expires=LATER):
        query = temp_query(key, signed_method or method, f"{account.path}/{name}", expires)
        return visitor.request(method, name, headers, body, query + more)

    got = request("GET", "files/ä b", "narrow")
    check_equal((got.status, got.body), (200, b"meow"), "a download")
    check_equal(got.headers["content-disposition"], "attachment; filename=\"%C3%A4 b\"; filename*=UTF-8''%C3%A4%20b", "its name")
    check_equal([name for name in got.headers if "meta" in name], ["x-object-meta-public-title"], "its visible metadata")
    check_equal(request("GET", "files/ä b", "wide", headers={"Range": "bytes=1-2"}).body, b"eo", "a range")
    check_equal(request("HEAD", "files/ä b", "wide", "PUT").status, 200, "HEAD with a signature for PUT")
    check_equal(request("DELETE", "files/ä b", "wide", "GET").status, 401, "another method")
    check_equal(request("GET", "files/ä b", "wrong").status, 401, "a wrong key")
    check_equal(request("GET", "files/ä b", "wide", expires=1000).status, 401, "an expired URL")
    check_equal(request("GET", "private/secret", "narrow").status, 401, "another container's key")
    check_equal([request("GET", "files/link", key).status for key in ("wide", "narrow")], [200, 401], "a link out of the container")
    check_equal(request("PUT", "files/new", "narrow", body=b"new", more="&extract-archive=tar").status, 201, "an upload")
    check_equal(account.must("GET", "files/new").body, b"new", "the unsigned query is ignored")
    for name in ("X-Copy-From", "X-Symlink-Target", "X-Object-Manifest"):
        check_equal(request("PUT", "files/new", "wide", headers={name: "private/secret"}, body=b"").status, 400, name)
    root = temp_query("wide", "GET", f"{account.path}/files", prefix="")
    check_equal([visitor.request("GET", name, query=root).status for name in ("files/new", "files")], [200, 401], "a prefix")
    admin.run("tenant", "suspend", "acme")
    check(request("GET", "files/new", "wide").status in (401, 403), "a suspended tenant's URL works")
    admin.run("tenant", "resume", "acme")
    say("TempURL")


def form_posts(account):
    account.must("PUT", "inbox", {"X-Container-Meta-Temp-URL-Key": "key"})

    def post(files, redirect="", size=100, count=2, expires=LATER, key="key", **more):
        signed = signature(key, f"{account.path}/inbox/up/", redirect, size, count, expires, digest="sha512")
        fields = dict(redirect=redirect, max_file_size=size, max_file_count=count, expires=expires, signature=signed, **more)
        parts = [f'name="{name}"\r\n\r\n{value}' for name, value in fields.items()]
        parts += [f'name="file"; filename="{name}"\r\nContent-Type: text/x-note\r\n\r\n{text}' for name, text in files.items()]
        form = "".join(f"--edge\r\nContent-Disposition: form-data; {part}\r\n" for part in parts) + "--edge--\r\n"
        return account.anonymous().request("POST", "inbox/up/", {"Content-Type": "multipart/form-data; boundary=edge"}, form.encode())

    check_equal(post({"ä.txt": "one", "empty": ""}, x_delete_after=3600).status, 201, "a form with two files")
    stored = account.must("GET", "inbox/up/ä.txt")
    check_equal((stored.body, stored.headers["content-type"], "x-delete-at" in stored.headers), (b"one", "text/x-note", True), "a file")
    done = post({"b": "two"}, redirect="https://app.test/done?x=1")
    check_equal((done.status, done.headers["location"]), (303, "https://app.test/done?x=1&status=201&message="), "the redirect")
    for response, status, text in [(post({"large": "x" * 101}), 400, b"max_file_size exceeded"),
                                   (post({"b": "two", "extra": ""}, count=1), 400, b"max file count exceeded"),
                                   (post({"late": ""}, expires=1000), 401, b"Form Expired"),
                                   (post({"forged": ""}, key="wrong", redirect="https://app.test/"), 401, b"Invalid Signature"),
                                   (post({}, key="wrong", redirect="https://app.test/"), 400, b"no files to process")]:
        check_equal((response.status, response.body), (status, b"FormPost: " + text), "a refused form")
    check_equal(account.names("inbox"), ["up/b", "up/empty", "up/ä.txt"], "what the forms stored")
    say("FormPost")


def cross_origin(account):
    account.must("PUT", "shared", {"X-Container-Meta-Access-Control-Allow-Origin": "https://a.test https://b.test",
                                   "X-Container-Meta-Access-Control-Max-Age": "60"})
    account.must("PUT", "shared/o", {"X-Object-Meta-Color": "red"}, b"content")

    def preflight(origin, method="PUT"):
        return account.anonymous().request("OPTIONS", "shared/o", {"Origin": origin, "Access-Control-Request-Method": method,
                                                                   "Access-Control-Request-Headers": "x-auth-token"})

    allowed = preflight("https://b.test").headers
    check_equal([allowed.get(f"access-control-{name}") for name in ("allow-origin", "max-age", "allow-headers")],
                ["https://b.test", "60", "x-auth-token"], "a preflight")
    check_equal([preflight("https://c.test").status, preflight("https://a.test", "TRACE").status], [401, 401], "refused preflights")
    got = account.must("GET", "shared/o", {"Origin": "https://a.test"})
    check_equal((got.body, got.headers["access-control-allow-origin"]), (b"content", "https://a.test"), "a cross-origin read")
    check("x-object-meta-color" in got.headers["access-control-expose-headers"], "metadata is not exposed")
    check("access-control-allow-origin" not in account.must("GET", "shared/o", {"Origin": "https://c.test"}).headers, "other origin")
    say("CORS")


def static_web(account):
    visitor = account.anonymous()
    account.must("PUT", "site", {"X-Container-Meta-Web-Index": "index.html", "X-Container-Meta-Web-Listings": "true",
                                 "X-Container-Meta-Web-Error": "error.html", "X-Container-Meta-Temp-URL-Key": "key"})
    for name in ("index.html", "404error.html", "docs/index.html", *(f"odd/{name}" for name in HOSTILE)):
        account.must("PUT", f"site/{name}", body=name.encode())
    account.must("PUT", "site/docs", {"Content-Type": "application/directory"}, b"")
    account.must("PUT", "site/tiny", body=b"1")
    check_equal([visitor.request("GET", name).status for name in ("site", "site/", "site/odd/", "site/x")], [401] * 4, "a private site")
    signed = temp_query("key", "GET", f"{account.path}/site", prefix="odd/")
    check(f"?temp_url_prefix=odd/&amp;temp_url_expires={LATER}" in visitor.must("GET", "site/odd/", query=signed).body.decode(),
          "the links of a signed listing lack the signature")
    single = temp_query("key", "GET", f"{account.path}/site/odd/")
    check_equal(visitor.request("GET", "site/odd/", query=single).status, 404, "a listing with a signature for one object")

    account.must("POST", "site", {"X-Container-Read": ".r:*,.rlistings"})
    for name, content in {"site/": b"index.html", "site/docs/": b"docs/index.html", "site/tiny": b"1"}.items():
        check_equal(visitor.must("GET", name).body, content, name)
        check_equal(visitor.must("HEAD", name).headers["content-length"], str(len(content)), f"HEAD {name}")
    for name in ("site", "site/docs", "site/odd"):
        moved = visitor.request("GET", name)
        check_equal((moved.status, moved.headers.get("location")), (301, f"{account.server.endpoint}{account.path}/{name}/"), name)
    missing = visitor.request("GET", "site/nothing")
    check_equal((missing.status, missing.body), (404, b"404error.html"), "the error page")
    check("tiny" in account.names("site"), "a token gets the plain listing")
    check_equal(account.must("GET", "site/", {"X-Web-Mode": "true"}).body, b"index.html", "X-Web-Mode")

    page = visitor.must("GET", "site/odd/").body.decode()
    check("<script" not in page and "<img" not in page, f"a name became markup: {page}")
    links = {html.unescape(text): html.unescape(link) for link, text in re.findall(r'<a href="([^"]*)">([^<]*)</a>', page)}
    check_equal(sorted(links), sorted(["../", "<script>alert(1)</", *HOSTILE[1:]]), "the names in the listing")
    for name in HOSTILE[1:]:
        target = urllib.parse.urljoin(f"{account.path}/site/odd/", links[name])
        check_equal(send(account.server, "GET", target).body.decode(), f"odd/{name}", "following a link")

    host = {"Host": "site.acme.swift.test"}
    check_equal(send(account.server, "GET", "/", host).body, b"index.html", "a remapped host")
    check_equal(send(account.server, "GET", "/docs", host).headers["location"], "http://site.acme.swift.test/docs/", "its redirect")
    say("static web")


def start_nameserver(alias, target):
    """Knows one CNAME record. Returns its address."""
    def encoded(name):
        return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"

    def serve():
        while True:
            query, peer = listener.recvfrom(512)
            question = query[12:query.index(b"\0", 12) + 5]
            known = question[:-4] == encoded(alias)
            record = b"\xc0\x0c" + struct.pack(">HHIH", 5, 1, 60, len(encoded(target))) + encoded(target) if known else b""
            listener.sendto(query[:2] + struct.pack(">5H", 0x8180 if known else 0x8183, 1, known, 0, 0) + question + record, peer)

    listener = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    listener.bind(("127.0.0.1", 0))
    threading.Thread(target=serve, daemon=True).start()
    return f"127.0.0.1:{listener.getsockname()[1]}"


def aliases(server):
    host = {"Host": "www.acme.test"}
    check_equal(send(server, "GET", "/", host).body, b"index.html", "an alias of a remapped host")
    check_equal(send(server, "GET", "/docs", host).headers["location"], "http://www.acme.test/docs/", "its redirect")
    check_equal(send(server, "GET", "/", {"Host": "other.test"}).error_code(), "AccessDenied", "any other host is S3's")
    say("aliases")


def body(directory):
    nameserver = start_nameserver("www.acme.test", "site.acme.swift.test")
    with Server(directory, drives=1, arguments=["--swift-domain", "swift.test", "--swift-cname-lookup", nameserver]) as server:
        admin = Admin(server)
        account = Account.of(server, admin.key("tenant", "create", "acme"))
        temp_urls(account, admin)
        form_posts(account)
        cross_origin(account)
        static_web(account)
        aliases(server)


if __name__ == "__main__":
    run_test(body)
