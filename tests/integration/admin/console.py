"""The server's side of the web application: its files, the ports, and the APIs as a session reaches them.
tests/unit/iam_api/console_test.cc has the rules of signing in, and tests/web the pages."""

import copy
import gzip
import json
import re
import subprocess
import urllib.parse

from console_api import Console
from disk_api import failure
from disk_tenant import Tenant, allow, succeeds
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Credentials, xml_text
from server import ROOT, Server, binary, free_port
from tenancy import Admin

PASSWORD = "Correct horse, battery 9"
PAGE = b"<script>alert(1)</script>"


def fetch(url, method="GET", body=b"", **headers):
    """Without credentials. An underscore in the name of a header stands for a hyphen."""
    parts = urllib.parse.urlsplit(url)
    sent = {"host": parts.netloc, "content-length": str(len(body)), **{k.replace("_", "-"): v for k, v in headers.items()}}
    return S3("127.0.0.1", parts.port, None).send(method, url.partition(parts.netloc)[2], sent, body)


class World:
    def __init__(self, server, web_port):
        self.server, self.web_port = server, web_port
        self.tenant = Tenant(server, "acme")
        self.s3 = self.tenant.api.s3

    def root(self, key=ROOT, port=None):
        console = Console(port or self.server.admin_port)
        succeeds(console.sign_in(access_key=key.access_key, secret_key=key.secret_key))
        return console

    def user(self, name, *statements):
        self.tenant.user(name, *statements)
        self.tenant.set_password(name, PASSWORD)
        console = Console(self.web_port)
        succeeds(console.sign_in(tenant="acme", user=name, password=PASSWORD))
        return console


def files(w):
    for base in (w.server.admin_endpoint, f"http://127.0.0.1:{w.web_port}"):
        check_equal([fetch(base + path).headers["location"] for path in ("/", "/console")], ["/console/"] * 2, "the way in")
        page = fetch(f"{base}/console/")
        policy = page.headers["content-security-policy"]
        check(f"'self' {w.server.endpoint}; frame-src" in policy and "unsafe" not in policy, policy)
        script = base + "/console/" + re.search(r'<script type="module" src="([^"]+)"', page.body.decode())[1]
        plain, zipped = fetch(script, accept_encoding="gzip;q=0"), fetch(script, accept_encoding="br, GZIP;q=0.5")
        check(plain.body and gzip.decompress(zipped.body) == plain.body, "both encodings have the same script")
        check("immutable" in plain.headers["cache-control"] and page.headers["cache-control"] == "no-store", "caching")
        check_equal((fetch(f"{base}/console/assets/gone.js").status, fetch(script, "POST").status), (404, 405), "other requests")
    check(b"preact" in fetch(f"{base}/console/licenses.txt").body, "the licenses of the bundled packages")
    check("evil" not in fetch(f"{base}/console/", host="a;script-src,evil").headers.get("content-security-policy", ""), "Host")


def public_port(w):
    for path in ("/metrics", "/health/ready", "/admin/v1/nodes"):
        check_equal(fetch(f"http://127.0.0.1:{w.web_port}{path}").status, 404, f"{path} on the web port")
    operator, public = w.root(), w.root(port=w.web_port)
    check_equal([one.session()["operator"] for one in (operator, public)], [True, False], "who operates")
    check_equal([one.send("GET", "admin/nodes").status for one in (operator, public)], [200, 403], "the cluster's routes")
    check_equal([one.iam("ListUsers", Tenant="acme").status for one in (operator, public)], [200, 403], "another tenant's IAM")
    check_equal(public.send("GET", "admin/tenants/default/limits").status, 200, "the root's own tenant")
    public.cookie, public.key = operator.cookie.replace(str(w.server.admin_port), str(w.web_port), 1), operator.key
    check_equal(public.send("GET", "admin/nodes").status, 401, "an operator's session on the web port")
    check_equal([operator.iam("UpdateAccountPasswordPolicy").status for _ in range(3)], [200] * 3, "the same change, repeated")


def own_rights(w):
    for bucket in ("open", "closed"):
        succeeds(w.s3.create_bucket(bucket))
        succeeds(w.s3.put(bucket, "key", b"12345"))
    ann = w.user("ann", allow("s3:*", "open", "open/*"))
    check_equal([ann.send("GET", f"s3/{bucket}?list-type=2").status for bucket in ("open", "closed")], [200, 403], "listing")
    check_equal([fetch(ann.presign("download", bucket, "key")).status for bucket in ("open", "closed")], [200, 403], "content")
    sizes = [ann.send("HEAD", f"s3/{bucket}", headers={"x-gabion-usage": "true"}).headers for bucket in ("open", "closed")]
    check_equal([(one.get("x-gabion-bytes"), one.get("x-gabion-objects")) for one in sizes], [("5", "1"), (None, None)], "sizes")
    for route in ("s3/open/key", "s3//open%2Fkey", "s3/open/key?versionId=null"):
        check_equal(failure(ann.send("GET", route)), (400, "InvalidRequest"), "content on the console's origin")
    succeeds(ann.send("POST", "s3/open?delete=", b"<Delete><Object><Key>key</Key></Object></Delete>"))
    check_equal(w.s3.head("open", "key").status, 404, "the object after an operation that needs Content-MD5")
    check_equal(failure(ann.send("PUT", "s3/open/big", bytes((16 << 20) + 1))), (400, "MaxMessageLengthExceeded"), "a long body")
    check_equal([disk["name"] for disk in ann.must("GET", "disk/disks")["disks"]], ["home-ann"], "the disks")
    link = ann.must("POST", "disk/home-ann/links", {"path": "", "access": "view"})
    check(link["url"].startswith(f"http://{ann.host}/_s/") and fetch(link["url"]).ok, f"a link at the page's address: {link}")

    boss = w.user("boss", {"Effect": "Allow", "Action": "*", "Resource": "*"})
    check_equal([one.iam("CreateGroup", GroupName="staff").status for one in (ann, boss)], [403, 200], "IAM")
    check_equal(boss.iam("GetSessionToken").ok, False, "credentials that would leave the server")
    check_equal([one.session()["may"]["view_usage"] for one in (ann, boss)], [False, True], "the hint")
    root = w.root(w.tenant.root)
    for method, route, expected in (
        ("GET", "tenants/acme/limits", [403, 200, 200]), ("POST", "tenants/acme/usage", [403, 200, 200]),
        ("POST", "tenants/acme/limits", [403, 403, 200]), ("POST", "tenants/default/usage", [403] * 3),
        ("POST", "usage", [403] * 3), ("GET", "tenants/acme/users", [403] * 3),
    ):
        body = b"" if method == "GET" else {"user": "ann", "bytes": 1000} if route.endswith("limits") else {}
        check_equal([one.send(method, f"admin/{route}", body).status for one in (ann, boss, root)], expected, f"{method} {route}")

    succeeds(fetch(ann.presign("upload", "home-ann", "note"), "PUT", bytes(300)))
    expected = {"disks": [{"name": "home-ann", "bytes": 300, "objects": 1}], "user_quota": {"bytes": 1000, "used": 300}}
    expected["held"] = [{"name": "home-ann", "owner": "ann", "role": "manager", "bytes": 300}]
    wait_until(lambda: ann.must("GET", "disk/usage") == expected, 30, "the usage against the quota", step=0.2)

    def audited():
        records = map(json.loads, Admin(w.server).run("audit", "export").splitlines())
        return {record["type"] for record in records if record.get("principal") == "arn:aws:iam::acme:user/ann"}

    wait_until(lambda: {"console", "s3", "disk", "iam", "admin"} <= audited(), 30, "each API has recorded the user", step=0.5)


def content(w):
    succeeds(w.s3.create_bucket("plain"))
    rule = b"<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule>"
    root = w.root(w.tenant.root)
    succeeds(root.send("PUT", "s3/plain?cors=", rule + b"</CORSConfiguration>"))
    origin = f"http://{root.host}"
    for key in ("page.html", "a/./b/../100% +?#文.txt"):
        url = root.presign("upload", "plain", key)
        check("/./" not in url and "/../" not in url, f"a browser leaves the path as it is: {url}")
        preflight = fetch(url, "OPTIONS", origin=origin, access_control_request_method="PUT")
        check_equal((preflight.status, preflight.headers["access-control-allow-origin"]), (204, origin), "the preflight")
        succeeds(fetch(url, "PUT", PAGE, content_type="text/html", cache_control="public"))
        check_equal(w.s3.get("plain", key).body, PAGE, "the uploaded object")
    for action, name, kind, disposition in (("preview", "page.html", "application/octet-stream", "attachment"),
                                            ("preview", "page.txt", "text/plain; charset=utf-8", "inline"),
                                            ("download", "page.txt", "application/octet-stream", "attachment")):
        headers = succeeds(fetch(root.presign(action, "plain", "page.html", name=name), origin="https://other.example")).headers
        names = ("content-type", "content-disposition", "content-security-policy", "cache-control", "access-control-allow-origin")
        check_equal([headers[each].split("; file")[0] for each in names],
                    [kind, disposition, "sandbox", "private, no-cache", origin], f"{action} as {name}")
    url = root.presign("download", "plain", "page.html")
    forged = fetch(url.replace("Origin=http", "Origin=https"), origin=origin)
    check(forged.status == 403 and "access-control-allow-origin" not in forged.headers, f"another origin in the URL: {forged}")
    public = {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::plain/*"}}
    succeeds(root.send("PUT", "s3/plain?policy=", public))
    check_equal(fetch(url.partition("&")[0]).status, 403, "a public page at the console's port, without a session's signature")
    at_s3 = root.must("POST", "presign", {"at_guess": True, "requests": [{"action": "probe"}]})["urls"][0]
    check(at_s3.startswith(w.server.endpoint) and fetch(at_s3).body == b"gabion", f"the probe of the S3 port: {at_s3}")
    shared = w.s3.send("GET", url.removeprefix(origin), {"host": root.host})
    check_equal(shared.error_code(), "Misconfigured", "a proxy that gives S3 the console's origin")
    good = {"action": "download", "bucket": "plain", "key": "k"}
    for requests in ([good] * 201, [1], [{**good, "action": "delete"}], [{**good, "key": ""}], [{**good, "bucket": "a/b"}],
                     [{**good, "seconds": 43_201}], [{**good, "query": {"response-content-type": "text/html"}}], "x"):
        check_equal(failure(root.send("POST", "presign", {"requests": requests})), (400, "InvalidArgument"), f"{requests[:1]}")
    succeeds(root.send("DELETE", "session"))
    check(not fetch(url).ok, "a URL after the sign-out")


def root_sessions(w):
    made = succeeds(w.root(w.tenant.root).iam("CreateAccessKey")).body
    key = Credentials(xml_text(made, "AccessKeyId"), xml_text(made, "SecretAccessKey"))
    of_key, operator, signed_out = w.root(key), w.root(), w.root(w.tenant.root)
    check(b"LastUsedDate" in succeeds(of_key.iam("GetAccessKeyLastUsed", AccessKeyId=key.access_key)).body, "a sign-in is a use")
    succeeds(of_key.iam("DeleteAccessKey", AccessKeyId=key.access_key))
    check_equal(of_key.session(), None, "the session of a deleted key")
    stolen = copy.copy(signed_out)
    succeeds(signed_out.send("DELETE", "session"))
    w.tenant.iam("UpdateAccountPasswordPolicy")  # rewrites the record that counts the sign-outs
    w.server.restart()
    for one in (stolen, operator):
        one.connection.close()
    check_equal([bool(one.session()) for one in (stolen, operator)], [False, True], "the sessions after a restart")
    w.server.credentials_environment["GABION_ROOT_SECRET_KEY"] = ROOT.secret_key + "-replaced"
    w.server.restart()
    operator.connection.close()
    check_equal(operator.session(), None, "the session of a replaced root secret")


def form_routes(w):
    def post(path, cookie="", site="same-origin", **fields):
        return fetch(f"{w.server.admin_endpoint}/console/{path}", "POST", urllib.parse.urlencode(fields).encode(), cookie=cookie,
                     sec_fetch_site=site)

    def session_of(response):
        check_equal((response.status, response.headers.get("location")), (303, "/console"), "the answer to a form")
        return {"cookie": response.headers["set-cookie"].partition(";")[0], "key": json.loads(response.body)["key"]}

    w.user("fay", allow("iam:ChangePassword", Resource="*"))
    fay, other = {"tenant": "acme", "user": "fay"}, PASSWORD + "2"
    check_equal(post("sign-in", **fay, password="wrong").status, 403, "a wrong password")
    check_equal(post("sign-in", site="same-site", **fay, password=PASSWORD).status, 403, "a form on another port")
    session = session_of(post("sign-in", **fay, password=PASSWORD))
    check_equal(post("password", session["cookie"], old=PASSWORD, new=other, again=other).status, 401, "without the key")
    check_equal(post("password", **session, old=PASSWORD, new=other, again="typo").status, 403, "a mistyped password")
    session = session_of(post("password", **session, old=PASSWORD, new=other, again=other))
    second = session_of(post("sign-in", **fay, password=other))
    check_equal(post("sign-out", **session).status, 303, "signing out")
    check_equal(post("password", **second, old=other, new=PASSWORD, again="typo").status, 403, "the session of another browser")
    check_equal(post("password", **session, old=other, new=PASSWORD, again=PASSWORD).status, 401, "after signing out")
    check_equal(fetch(f"{w.server.admin_endpoint}/console/password").headers["location"], "/console/", "a bookmark")


def addresses(directory):
    with Server(directory / "named", drives=1, arguments=["--web-s3-url", "https://S3.example.com:443/"]) as server:
        root = Console(server.admin_port)
        succeeds(root.sign_in(user=f" {ROOT.access_key} ", password=ROOT.secret_key))
        check(root.presign("download", "b", "k").startswith("https://s3.example.com/b/k?"), "web.s3_url, as browsers write it")
        root.host = "s3.example.com"
        check_equal(failure(root.send("GET", "session")), (503, "Misconfigured"), "the console on the origin of S3")
    for flags, text in ((["--web-plain-http", "maybe"], "web.plain_http"), (["--web-listen", "8080"], "web.listen"),
                        (["--web-s3-url", "https://a.example/s3"], "cannot have a path"),
                        (["--openid-issuer", "https://id.example"], "openid.client_id"),
                        (["--openid-issuer", "http://id.example", "--openid-client-id", "x"], "must use https")):
        done = subprocess.run([binary(), "config", "show", *flags], capture_output=True, text=True, check=False)
        check(done.returncode == 78 and text in done.stderr, f"{flags}: {done.stderr}")


def body(directory):
    web_port = free_port()
    with Server(directory / "server", drives=1, arguments=["--web-listen", f"127.0.0.1:{web_port}"]) as server:
        world = World(server, web_port)
        for case in (files, public_port, own_rights, content, form_routes, root_sessions):
            say(case.__name__)
            case(world)
    addresses(directory)


if __name__ == "__main__":
    run_test(body)
