"""web.url: the S3 port serves the web application, sandboxes everything else under that name, and names missing settings.
tests/web/hostile_files.py shows what browsers make of these responses."""

import base64
import subprocess

from console_api import Console
from disk_tenant import succeeds
from outcome import check, check_equal, run_test, say
from published import public_bucket, publish
from s3 import S3
from server import ROOT, Server, binary, clean_environment
from swift_api import Account

FILES = {"page.html": ("text/html", b"<script>1</script>"), "code.js": ("text/javascript", b"1 + 1")}
BROWSER = {"accept": "text/html,*/*"}
PROXIED = {"host": "files.test", "x-forwarded-for": "127.0.0.7", "x-forwarded-proto": "https"}


def send(server, target, headers=None, method="GET"):
    return S3("127.0.0.1", server.port, None).send(method, target, {"host": f"127.0.0.1:{server.port}", **(headers or {})})


def check_inert(response, status, what):
    headers = response.headers
    found = (response.status, headers.get("content-security-policy"), headers.get("x-content-type-options"))
    check_equal(found, (status, "sandbox", "nosniff"), what)
    check("script" not in headers.get("content-type", ""), f"{what} can be loaded as a script")


def restart_with(server, *arguments):
    server.arguments = list(arguments)
    server.restart()


def without_the_setting(server):
    for target in ("/", "/console/"):
        response = send(server, target, BROWSER)
        check(not response.ok and b"--web-url" in response.body, f"a browser at {target}: {response}")
        check(send(server, target).error_code(), "a client must get S3's error")
    console = Console(server.admin_port)
    console.host = f"127.0.0.1:{server.port}"  # as if a proxy had joined the two ports
    succeeds(console.send("GET", "session"))  # or the admin port is published under that number
    proxied = console.send("GET", "session", headers={"x-forwarded-for": "192.0.2.1"})
    check(b"Set web.url" in proxied.body, "the console must refuse the origin of unsandboxed pages")
    restart_with(server, "--web-url", server.endpoint)
    console.connection.close()
    succeeds(console.send("GET", "session"))
    check_equal(send(server, "/", BROWSER).headers.get("location"), "/console/", "the start page")


def every_way_is_inert(server):
    link, targets = publish(server, FILES)
    basic = "Basic " + base64.b64encode(f"{ROOT.access_key}:{ROOT.secret_key}".encode()).decode()
    for way, files in targets.items():
        headers = {"authorization": basic} if way == "webdav" else {}
        for name, target in files.items():
            response = send(server, target, headers)
            check_equal(response.body, FILES[name][1], target)
            check_inert(response, 200, target)
            check_inert(send(server, target, {**headers, "range": "bytes=0-1"}), 206, f"a range of {target}")
    ranges = send(server, targets["tempurl"]["page.html"], {"range": "bytes=0-1,4-5"})
    check(ranges.headers["content-type"].startswith("multipart/byteranges"), f"several ranges: {ranges.headers}")
    script = targets["s3"]["code.js"]
    check_inert(send(server, script, {"if-none-match": send(server, script).headers["etag"]}), 304, "a revalidation")
    check_inert(send(server, script, {"host": "127.0.0.1"}), 200, "behind a proxy that drops the port")
    check_inert(send(server, "/missing/key"), 403, "an error")
    chosen = [("response-content-type", "text/javascript")]
    check_inert(server.s3().request("GET", "/console/page.html", chosen, {"origin": "null"}), 200, "a type that a script chose")
    check("script-src 'self'" in send(server, link).headers["content-security-policy"], "the page of a link must run")
    other = send(server, script, {"host": "s3.test"}).headers
    check_equal((other["content-type"], other.get("content-security-policy")), ("text/javascript", None), "another host name")


def clients_get_stored_headers(server):
    for response in (server.s3().get("console", "code.js"), Account.of(server).must("GET", "private/code.js")):
        check_equal(response.headers["content-type"], "text/javascript", "the stored type")
        check_equal(response.headers["cache-control"], "public, max-age=600", "the stored Cache-Control")
        check(response.headers["vary"] == "*", "a cache could give this response to a page")


def bucket_named_console(server):
    s3, console = server.s3(), Console(server.port)
    succeeds(console.sign_in(user=ROOT.access_key, password=ROOT.secret_key))
    check(not console.session()["operator"] and not console.send("GET", "admin/cluster").ok, "an operator on the public address")
    for key in ("index.html", "api/session", "assets/app.js", "sign-in"):
        succeeds(s3.put("console", key, b"stored"))
        check_equal(s3.get("console", key).body, b"stored", key)
        check(send(server, f"/console/{key}").body != b"stored", f"the bucket has replaced the application's {key}")
        presigned = console.presign("download", "console", key).removeprefix(server.endpoint)
        check_equal(send(server, presigned).body, b"stored", f"a presigned URL of {key}")
    check(b"<Key>api/session</Key>" in s3.request("GET", "/console/", headers=BROWSER).body, "the listing")
    rule = "<AllowedOrigin>*</AllowedOrigin><AllowedMethod>POST</AllowedMethod><AllowedHeader>*</AllowedHeader>"
    succeeds(console.send("PUT", "s3/console?cors=", f"<CORSConfiguration><CORSRule>{rule}</CORSRule></CORSConfiguration>".encode()))
    preflight = {"origin": "http://other.test", "access-control-request-method": "POST"}
    for key, granted in (("page.html", True), ("api/session", False)):
        headers = send(server, f"/console/{key}", preflight, "OPTIONS").headers
        check_equal("access-control-allow-origin" in headers, granted, f"CORS for {key}")
    from_sandbox = console.send("GET", "session", headers={"origin": "null"})
    check_equal(from_sandbox.status, 403, "a request from an opaque origin")


def behind_a_proxy(server):
    def session(**changed):
        return Console(server.port).send("GET", "session", headers={**PROXIED, **changed})

    restart_with(server, "--web-url", "https://Files.test:443/", "--trusted-proxies", "127.0.0.2")
    check(b"proxy at 127.0.0.1. Add that address to trusted_proxies" in session().body, f"an untrusted proxy: {session()}")
    restart_with(server, "--web-url", "https://Files.test:443/", "--trusted-proxies", "127.0.0.1")
    check(b'"s3_url":"https://files.test"' in session().body, f"a trusted proxy: {session()}")
    check(b"Host header with its port" in session(host="files.test:9000").body, "another port")
    check(b"X-Forwarded-Proto" in session(**{"x-forwarded-proto": None}).body, "no scheme")
    check(b"changed the Host header" in send(server, "/", BROWSER).body, "another host")


def website_under_that_name(server):
    restart_with(server, "--web-url", "http://www.sites.test", "--website-domain", "sites.test")
    s3, host = server.s3(), {"host": "WWW.sites.test"}
    public_bucket(s3, "www")
    succeeds(s3.put("www", "a.html", b"page", {"content-type": "text/html"}))
    documents = b"<IndexDocument><Suffix>a.html</Suffix></IndexDocument><ErrorDocument><Key>a.html</Key></ErrorDocument>"
    succeeds(s3.request("PUT", "/www", [("website", "")], body=b"<WebsiteConfiguration>%s</WebsiteConfiguration>" % documents))
    for target, status in (("/a.html", 200), ("/_s/assets/missing", 403)):
        response = send(server, target, host)
        check_equal(response.body, b"page", target)
        check_inert(response, status, target)
    check(b"Set web.url to another" in Console(server.port).send("GET", "session", headers=host).body, "the setting is named")


def wrong_settings(server):
    for flags, text in (
        (["files.test"], "is not an http"),
        (["http://files.test/gabion"], "cannot have a path"),
        (["https://files.test"], "tls.certificate"),
        (["http://files.test", "--tls-certificate", "a", "--tls-key", "b"], "must begin with https"),
    ):
        command, environment = [binary(), "config", "show", "--web-url", *flags], clean_environment(server.directory)
        done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=30, check=False)
        check(done.returncode != 0 and text in done.stderr, f"{flags}: {done.stderr}")


def body(directory):
    with Server(directory, drives=1) as server:
        for case in (without_the_setting, every_way_is_inert, clients_get_stored_headers, bucket_named_console, behind_a_proxy,
                     website_under_that_name, wrong_settings):
            say(case.__name__)
            case(server)


if __name__ == "__main__":
    run_test(body)
