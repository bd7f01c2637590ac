"""WebDAV on a real server, beyond what litmus checks: who gets in and how, roles, what Windows and macOS send, names, conditions,
limits, locks across a restart, and the same files through S3 and the disk API."""

import base64
import hashlib
import http.client
import json
import socket
import time
import urllib.parse
import xml.etree.ElementTree as ET
from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi
from outcome import check, check_equal, need, run_test, say, wait_until
from s3 import S3, Credentials, unverified_tls
from server import ROOT, Server
from swift_api import Account
from tenancy import Admin
from vault import self_signed

PROXY = "127.0.0.2"  # the one trusted proxy
WINDOWS = "urn:schemas-microsoft-com:"
DATE = "Sun, 06 Nov 1994 08:49:37 GMT"


def basic(key):
    return "Basic " + base64.b64encode(f"{key.access_key}:{key.secret_key}".encode()).decode()


def update(*instructions):
    return f'<D:propertyupdate xmlns:D="DAV:" xmlns:x="urn:x">{"".join(instructions)}</D:propertyupdate>'.encode()


def setting(properties):
    return f"<D:set><D:prop>{properties}</D:prop></D:set>"


def lockinfo(scope="exclusive", owner="me"):
    content = f"<lockscope><{scope}/></lockscope><locktype><write/></locktype><owner>{owner}</owner>"
    return f'<lockinfo xmlns="DAV:">{content}</lockinfo>'.encode()


def statuses(response):
    """The status of each property in a multistatus about one resource."""
    return {item.tag: int(group.findtext("{DAV:}status").split()[1])
            for group in ET.fromstring(response.body).iter("{DAV:}propstat") for item in group.find("{DAV:}prop")}


class Mount:
    """One caller's connection to a disk. Paths that start with a slash are sent as they are; keywords are headers."""

    def __init__(self, s3, disk):
        self.s3, self.disk = s3, disk

    def url(self, path):
        return path if path.startswith("/") else f"/_dav/{self.disk}/{urllib.parse.quote(path)}"

    def send(self, method, path, body=b"", **headers):
        sent = {"host": f"127.0.0.1:{self.s3.port}", "authorization": basic(self.s3.credentials), "content-length": len(body)}
        sent.update({name.lower().replace("_", "-"): value for name, value in headers.items()})
        return self.s3.send(method, self.url(path), {name: value for name, value in sent.items() if value is not None}, body)

    def expect(self, status, method, path, body=b"", **headers):
        response = self.send(method, path, body, **headers)
        check(response.status == status, f"{method} {path[:80]!r} {headers} {body[:80]}: wanted {status}, got {response}")
        return response

    def transfer(self, status, method, source, target, **headers):
        return self.expect(status, method, source, destination=f"http://127.0.0.1:{self.s3.port}{self.url(target)}", **headers)

    def listing(self, path, depth="1"):
        """The properties of each resource, by its decoded URL."""
        tree = ET.fromstring(self.expect(207, "PROPFIND", path, depth=depth).body)
        return {urllib.parse.unquote(item.findtext("{DAV:}href")): item.find(".//{DAV:}prop") for item in tree}

    def properties(self, path):
        return next(iter(self.listing(path, "0").values()))

    def lock(self, path, status=200, scope="exclusive", **headers):
        return self.expect(status, "LOCK", path, lockinfo(scope), **headers).headers.get("lock-token")


class World:
    def __init__(self, server):
        self.server, self.admin = server, Admin(server)
        self.root = self.admin.key("tenant", "create", "acme")
        self.keys = {}
        for user in ("ann", "bob", "eve"):
            self.admin.run("user", "create", "--tenant", "acme", user)
            self.keys[user] = self.admin.key("key", "create", "--tenant", "acme", user)

    def mount(self, disk, user=None):
        return Mount(S3("127.0.0.1", self.server.port, self.keys.get(user, self.root)), disk)


def signing_in(world, disk, dav):
    challenge = dav.expect(401, "PROPFIND", "", authorization=None, depth="0")
    check(challenge.headers["www-authenticate"].startswith("Basic realm="), "a request without credentials is not challenged")
    for header in ("Bearer", "Basic !", "Basic " + base64.b64encode(b"no colon").decode()):
        dav.expect(401, "OPTIONS", "", authorization=header)
    pasted = Credentials(f" {world.root.access_key} ", world.root.secret_key + "\r\n")
    check_equal(dav.expect(200, "OPTIONS", "", authorization=basic(pasted).replace("Basic", "basic")).headers["dav"], "1, 2", "DAV")
    key = world.admin.key("key", "create", "--tenant", "acme", "eve")
    dav.expect(401, "OPTIONS", "", authorization=basic(Credentials(key.secret_key, key.access_key)))
    in_turn = [Credentials(key.access_key, secret) for secret in ("stale", "staler", key.secret_key) * 4]
    got = [dav.send("OPTIONS", "/_dav/", authorization=basic(each)).status for each in in_turn]
    check_equal(got, [401, 401, 200] * 4, "two clients with stale secrets beside one with the right secret")
    guesses = ["outdated"] * 7 + ["a", "b", "c", "d", "e", key.secret_key]
    got = [dav.send("OPTIONS", "/_dav/", authorization=basic(Credentials(key.access_key, guess))).status for guess in guesses]
    check_equal(got, [401] * 11 + [429] * 2, "guessing a secret")
    dav.expect(201, "PUT", "audited", b"x")

    def audited():
        log = world.admin.run("audit", "export")
        records = [record for record in map(json.loads, log.splitlines()) if record.get("type") == "webdav"]
        return (log, records) if any(record.get("key") == "audited" for record in records) else None

    log, records = wait_until(audited, 30, "the PUT is audited", step=0.3)
    check(any(key.access_key in record.values() and record["status"] == 401 for record in records), "a wrong secret is not audited")
    check(key.secret_key not in log and world.root.secret_key not in log, "the audit log contains a secret")
    check_equal(world.server.metrics()['gabion_webdav_requests_total{method="PUT",status="2xx"}'], 1, "the PUTs counted")


def transport(world, disk, dav):
    def status(source, method="OPTIONS", path="", **headers):
        connection = http.client.HTTPConnection("127.0.0.1", world.server.port, timeout=30, source_address=(source, 0))
        connection.request(method, dav.url(path), headers={name.replace("_", "-"): value for name, value in headers.items()})
        response = connection.getresponse()
        check(response.status != 403 or (b"HTTPS" in response.read() and not response.getheader("www-authenticate")), "the refusal")
        connection.close()
        return response.status

    secure = {"x_forwarded_for": "192.0.2.7", "x_forwarded_proto": "https", "authorization": basic(world.root)}
    check_equal(status(PROXY, **secure), 200, "TLS at a trusted proxy")
    check_equal(status(PROXY, **{**secure, "x_forwarded_proto": "http"}), 403, "plain HTTP at a trusted proxy")
    check_equal(status(PROXY, x_forwarded_for="192.0.2.7"), 403, "a remote client before it is asked for a password")
    check_equal(status(PROXY, x_forwarded_proto="http"), 403, "a trusted proxy that does not name its client")
    check_equal(status("127.0.0.1", **secure), 403, "a local proxy that is not trusted")
    check_equal(status("127.0.0.1", via="1.1 proxy"), 403, "a local proxy that only says Via")
    dav.expect(201, "PUT", "a", b"<script></script>", content_type="text/html")
    public = f"https://files.test{dav.url('b')}"
    check_equal(status(PROXY, "COPY", "a", destination=public, **secure), 201, "a Destination with the proxy's name")
    dav.expect(502, "COPY", "a", destination=public)
    dav.expect(502, "COPY", "a", destination=f"/{disk.name}/b")

    page = dav.expect(200, "GET", "a", sec_fetch_site="cross-site", sec_fetch_dest="document").headers
    check_equal((page["content-security-policy"], page["x-content-type-options"]), ("sandbox", "nosniff"), "the headers of content")
    dav.expect(403, "GET", "a", sec_fetch_site="same-origin", sec_fetch_dest="empty")
    for origin in ("https://other.test", world.server.endpoint, "null"):
        for method in ("OPTIONS", "DELETE"):
            check("access-control-allow-origin" not in dav.expect(403, method, "a", origin=origin).headers, "CORS is allowed")
    check("PROPFIND" in dav.expect(405, "POST", "a").headers["allow"], "a 405 without Allow")
    check_equal(dav.send("GET", "a", host="photos.s3.test", authorization=None).error_code(), "AccessDenied", "a bucket's host")
    check_equal(sorted(disk.walk()), ["a", "b"], "the files")


def roles(world, disk, dav):
    disk.share("editor", user="ann")
    disk.share("reader", user="bob")
    disk.fill({"folder/file": b"secret"})
    ann, bob, eve = (world.mount(disk.name, user) for user in ("ann", "bob", "eve"))
    ann.expect(201, "PUT", "/_dav/home-ann/own", b"mine")
    check_equal(sorted(ann.listing("/_dav")), ["/_dav/", "/_dav/home-ann/", "/_dav/roles/"], "an editor's disks")
    check_equal(sorted(eve.listing("/_dav/")), ["/_dav/", "/_dav/home-eve/"], "a stranger's disks")
    check_equal(bob.expect(200, "GET", "folder/file").body, b"secret", "a reader's GET")
    before = disk.head()
    for caller in (bob, eve):
        for method, path, body in [("PUT", "new", b"x"), ("PUT", "folder/file", b"x"), ("MKCOL", "new", b""), ("DELETE", "folder", b""),
                                   ("LOCK", "", lockinfo()), ("LOCK", "folder/file", lockinfo()), ("LOCK", "new", lockinfo()),
                                   ("PROPPATCH", "folder", update(setting("<x:a/>")))]:
            caller.expect(403, method, path, body)
        caller.transfer(403, "MOVE", "folder", "moved")
        caller.transfer(403, "COPY", "folder/file", "copy")
    for path in ("", "folder/", "folder/file", "missing", "missing/file", "/_dav/home-ann/own"):
        for method in ("GET", "PROPFIND", "MKCOL", "UNLOCK"):
            eve.expect(403, method, path, depth="0", lock_token="<x>")
    eve.transfer(403, "COPY", "folder/file", "/_dav/home-eve/taken")
    bob.transfer(403, "MOVE", "folder/file", "/_dav/home-bob/taken")
    ann.transfer(403, "MOVE", "folder/file", "/_dav/home-eve/given")
    check_equal(disk.changes(before)[0], [], "the changes of refused requests")
    check_equal(sorted(bob.listing("/_dav/home-bob")), ["/_dav/home-bob/"], "what a refused move left")
    bob.transfer(201, "COPY", "folder/file", "/_dav/home-bob/copy")
    check(disk.s3.create_bucket("flat").ok, "creating a bucket")
    for path in ("/_dav/flat/", "/_dav/%24locks/", "/_dav/desktop.ini", "/_dav/._."):
        dav.expect(404, "PROPFIND", path, depth="0")
    Mount(world.server.s3(), disk.name).expect(404, "GET", "folder/file")
    for method, path, status in [("MKCOL", "/_dav/another", 403), ("PUT", "/_dav/another/file", 409), ("DELETE", "", 403),
                                 ("DELETE", "/_dav/", 405)]:
        dav.expect(status, method, path)


def windows(world, disk, dav):
    probe = dav.expect(200, "OPTIONS", "/", authorization=None, user_agent="Microsoft-WebDAV-MiniRedir/10.0.19045").headers
    check_equal((probe["dav"], probe["ms-author-via"]), ("1, 2", "DAV"), "OPTIONS of the server")
    check("dav" not in dav.send("OPTIONS", "/", authorization=None).headers, "WebDAV took an OPTIONS of S3")
    check_equal(list(dav.listing("/")), ["/", "/_dav/"], "the server's root")
    check(dav.properties(f"/_dav/{disk.name}").find(".//{DAV:}collection") is not None, "a disk without the slash is no folder")
    dav.expect(201, "PUT", "a.txt")
    held = f"({dav.lock('a.txt', timeout='Second-3600')})"
    dav.expect(204, "PUT", "a.txt", b"text", If=held)
    times = update(setting(f'<Z:Win32LastModifiedTime xmlns:Z="{WINDOWS}">{DATE}</Z:Win32LastModifiedTime>'))
    check_equal(set(statuses(dav.expect(207, "PROPPATCH", "a.txt", times, If=held)).values()), {200}, "setting the time")
    check_equal(dav.properties("a.txt").findtext("{DAV:}getlastmodified"), DATE, "the time in a listing")
    check_equal(dav.expect(200, "HEAD", "a.txt").headers["last-modified"], DATE, "the time in a header")
    check_equal((disk.entry("a.txt")["mtime_ns"], len(disk.history("a.txt"))), (784111777 * 10**9, 1), "the time and versions")
    # Office saves under another name and moves that over the locked file.
    node = disk.entry("a.txt")["id"]
    dav.expect(201, "PUT", "a.tmp", b"saved")
    dav.transfer(423, "MOVE", "a.tmp", "a.txt")
    dav.transfer(204, "MOVE", "a.tmp", "a.txt", If=held)
    check_equal((disk.read("a.txt"), disk.entry("a.txt")["id"]), (b"saved", node), "the saved file")
    dav.expect(204, "UNLOCK", "a.txt", lock_token=held.strip("(<>)"))
    dav.expect(207, "PROPPATCH", "a.txt", times)
    dav.expect(204, "PUT", "a.txt", b"newer")
    check(dav.properties("a.txt").findtext("{DAV:}getlastmodified") != DATE, "a PUT kept the old time")
    dav.expect(200, "GET", "a.txt", if_modified_since=DATE)


def uploads(world, disk, dav):
    def chunked(status, path, **headers):
        dav.expect(status, "PUT", path, b"3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n", content_length=None, transfer_encoding="chunked", **headers)

    chunked(201, "finder", x_expected_entity_length="5")
    chunked(201, "stream")
    for wrong in ("4", "6", "five"):
        chunked(400, "finder", x_expected_entity_length=wrong)
    dav.expect(400, "PUT", "finder", x_expected_entity_length="5")
    dav.expect(400, "PUT", "finder", b"x", content_range="bytes 0-0/5")
    dav.expect(415, "PUT", "finder", b"x", content_encoding="gzip")
    dav.expect(400, "PUT", "finder", b"x", x_oc_mtime="yesterday")
    md5 = base64.b64encode(hashlib.md5(b"right").digest()).decode()
    dav.expect(400, "PUT", "finder", b"wrong", content_md5=md5)
    dav.expect(409, "PUT", "missing/file", b"x")
    dav.expect(409, "PUT", "finder/file", b"x")
    dav.expect(405, "PUT", "folder/", b"x")
    check_equal(disk.contents(), {"finder": b"abcde", "stream": b"abcde"}, "the disk after refused uploads")
    put = dav.expect(201, "PUT", "a.png", b"right", content_md5=md5, x_oc_mtime="784111777.5", content_type="application/octet-stream")
    entry = disk.entry("a.png")
    check_equal((put.headers["x-oc-mtime"], entry["mtime_ns"], entry["content_type"], entry["digest"]),
                ("accepted", 784111777_500_000_000, "image/png", hashlib.sha256(b"right").hexdigest()), "an uploaded file")
    check_equal(put.headers["etag"], disk.s3.head(disk.name, "a.png").headers["etag"], "the ETag through S3")


def conditions(world, disk, dav):
    etag = dav.expect(201, "PUT", "a", b"0123456789", if_none_match="*", x_oc_mtime="784111777").headers["etag"]
    for header, part in {"bytes=2-4": b"234", "bytes=8-": b"89", "bytes=-3": b"789"}.items():
        check_equal(dav.expect(206, "GET", "a", range=header, if_range=etag).body, part, header)
    check_equal(dav.expect(416, "GET", "a", range="bytes=10-").headers["content-range"], "bytes */10", "a range past the end")
    for status, headers in [(200, {"range": "bytes=0-1", "if_range": '"old"'}), (200, {"range": "bytes=0-1,4-5"}),
                            (304, {"if_none_match": f'"x", W/{etag}'}), (304, {"if_modified_since": DATE}), (412, {"if_match": '"x"'}),
                            (412, {"if_unmodified_since": "Sat, 05 Nov 1994 00:00:00 GMT"}), (412, {"If": '(["x"])'}),
                            (200, {"If": f"<{dav.url('a')}> ([{etag}])"}), (400, {"If": "(<unfinished"}),
                            (400, {"If": '(["x"])' * 17})]:
        dav.expect(status, "GET", "a", **headers)
    for headers in ({"if_none_match": "*"}, {"if_match": '"x"'}, {"If": f"(Not [{etag}])"}):
        dav.expect(412, "PUT", "a", b"lost", **headers)
        dav.expect(412, "DELETE", "a", **headers)
        dav.transfer(412, "MOVE", "a", "b", **headers)
    dav.expect(412, "PUT", "b", b"x", if_match="*")
    dav.transfer(201, "COPY", "a", "b", if_match=etag)
    dav.expect(204, "DELETE", "b", If=f"<{dav.url('a')}> ([{etag}])")
    with ThreadPoolExecutor(8) as pool:
        got = pool.map(lambda i: world.mount(disk.name).send("PUT", "a", b"%d" % i, if_match=etag).status, range(8))
    check_equal(sorted(got), [204] + [412] * 7, "writers with the same ETag")


def names(world, disk, dav):
    odd = ["a b", "a+b", "100%", "%41", "a#b?c", "<x>&amp;\"'", "ü", "u\u0308", "日本語", "😀", "back\\slash", " lead", "trail. ", "A",
           "a", "._a", "bell\x07", "line\nfeed", "\uffff", "x" * 255]
    for name in odd:
        dav.expect(201, "PUT", name, name.encode())
    check_equal(disk.contents(), {name: name.encode() for name in odd}, "odd names through S3")
    listed = dav.listing("")
    check_equal(sorted(listed), sorted(dav.url("") + name for name in ["", *odd]), "odd names in a listing")
    check_equal(listed[dav.url("") + odd[5]].findtext("{DAV:}displayname"), odd[5], "a name with markup")
    for bad in ("..", "%2e%2e/x", "a%2Fb", "%ff", "%00", "%zz", "a#b", "x" * 256, "/".join(["y" * 250] * 5)):
        dav.expect(400, "PUT", dav.url("") + bad, b"x")
        dav.expect(400, "MOVE", "a", destination=dav.url("") + bad)
    check_equal(len(disk.walk()), len(odd), "the files after bad names")


def transfers(world, disk, dav):
    other = DiskApi.of(world.server, world.root).create("elsewhere")
    disk.fill({"top/sub/file": b"1", "top/two": b"2", "implied/only": b"3"})
    dav.expect(204, "DELETE", "implied/only")
    check_equal(disk.entry("implied")["kind"], "folder", "an emptied folder")
    for path in ("top", "top/sub", "top/two"):
        dav.expect(207, "PROPPATCH", path, update(setting(f"<x:was>{path}</x:was>")))
    before = disk.contents()
    for status, method, source, target, headers in [(409, "MOVE", "top", "top/sub/in", {}), (409, "COPY", "top", "top/in", {}),
                                                    (403, "MOVE", "top/sub", "top", {}), (403, "MOVE", "top/", "top", {}),
                                                    (403, "COPY", "top", "", {}), (400, "MOVE", "top", "new", {"depth": "0"}),
                                                    (409, "MOVE", "top", "/_dav/nowhere/top", {}),
                                                    (412, "MOVE", "top", "implied", {"overwrite": "F"})]:
        dav.transfer(status, method, source, target, **headers)
    check_equal(disk.contents(), before, "the disk after refused transfers")
    dav.transfer(201, "COPY", "top", "shallow", depth="0")
    check_equal([item.findtext("{urn:x}was") for item in dav.listing("shallow").values()], ["top"], "a shallow copy")
    dav.transfer(201, "COPY", "top", "copy")
    dav.transfer(204, "MOVE", "copy", "shallow")
    dav.transfer(201, "MOVE", "shallow", "/_dav/elsewhere/moved")
    check_equal(other.contents(), {"moved/": None, "moved/sub/": None, "moved/sub/file": b"1", "moved/two": b"2"}, "the other disk")
    check_equal(disk.contents(), before, "the disk that the folder left")
    kept = [item.findtext("{urn:x}was") for item in dav.listing("/_dav/elsewhere/moved").values()]
    check_equal(kept, ["top", "top/sub", "top/two"], "properties after two copies and a move")
    dav.transfer(204, "MOVE", "top/sub/file", "/_dav/elsewhere/moved/two")
    check_equal((other.read("moved/two"), disk.children("top/sub")), (b"1", []), "a file that replaced one of another disk")


def interrupted(world, disk, dav):
    other = DiskApi.of(world.server, world.root).create("target")
    disk.fill({"top/": None, "top/a": b"a", "top/stuck": b"s", "old/": None, "old/kept": b"k", "file": b"f", "deep/": None})
    below = "/".join(["d" * 250] * 4)
    disk.fill({f"deep/{below}": b"d", "n" * 100 + "/kept": b"k"})
    deny = {"Effect": "Deny", "Action": "s3:DeleteObject", "Resource": f"arn:aws:s3:::{disk.name}/top/stuck"}
    unread = {**deny, "Action": "s3:GetObject", "Resource": f"arn:aws:s3:::{disk.name}/deep/*d"}
    policy = json.dumps({"Version": "2012-10-17", "Statement": [deny, unread]})
    world.admin.run("policy", "put-inline", "stuck", policy, "--user", "ann", "--tenant", "acme")
    for each in (disk, other):
        each.share("editor", user="ann")
    ann, before = world.mount(disk.name, "ann"), disk.contents()
    for method in ("MOVE", "COPY"):
        dav.transfer(409, method, "deep", "n" * 100)
    for target in ("old", "file"):
        ann.transfer(403, "MOVE", "top", target)
    check_equal((disk.contents(), disk.trash()), (before, []), "the destinations of refused transfers")
    check(b"is in the trash" in ann.transfer(403, "COPY", "deep", "old").body, "a failed copy does not tell what it has replaced")

    ann.transfer(403, "MOVE", "top", "/_dav/target/top")
    check_equal((len(disk.contents("top/")), other.contents()), (2, {}), "the disks after a refused move")
    other.put("top/theirs", b"t")
    dav.transfer(412, "MOVE", "top", "/_dav/target/top")
    check_equal(other.contents("top/"), {"top/theirs": b"t"}, "a folder that a move from another disk would replace")

    disk.fill({"top/b": b"b"})
    ann.expect(403, "DELETE", "top")
    dav.expect(204, "DELETE", "top")
    dav.expect(404, "DELETE", "top")
    disk.do("restore", path="top/")
    check_equal(sorted(disk.contents("top/")), ["top/a", "top/b", "top/stuck"], "restoring what repeated requests have deleted")


def properties(world, disk, dav):
    check(disk.s3.put(disk.name, "a", b"x", {"x-amz-meta-color": "red", "cache-control": "no-store"}).ok, "an S3 PUT")
    value = '<x:a xmlns:y="urn:y">1 &lt; 2&#13;<y:b y:c="&quot;"/><![CDATA[&]]>😀</x:a>'
    dav.expect(207, "PROPPATCH", "a", update(f'<D:set xml:lang="de"><D:prop>{value}</D:prop></D:set>').decode().encode("utf-16"))
    headers = disk.s3.head(disk.name, "a").headers
    check_equal((headers["x-amz-meta-color"], headers["cache-control"]), ("red", "no-store"), "S3's metadata after PROPPATCH")
    shown = str(headers) + str(Account.of(world.server, world.root).request("HEAD", f"{disk.name}/a").headers)
    check("webdav" not in shown and "urn:x" not in shown, f"S3 or Swift shows the properties: {shown}")
    dav.expect(204, "PUT", "a", b"new")
    got = dav.properties("a").find("{urn:x}a")
    check_equal((got.text, got[0].tag, got[0].attrib, got[0].tail, list(got.attrib.values())),
                ("1 < 2\r", "{urn:y}b", {"{urn:y}c": '"'}, "&😀", ["de"]), "a property after a PUT")
    removal = "<D:remove><D:prop><x:a/></D:prop></D:remove>"
    for change, name, status in [("<D:getetag>1</D:getetag>", "{DAV:}getetag", 403), (f"<x:b>{'x' * 8192}</x:b>", "{urn:x}b", 507),
                                 ("<D:lastmodified>soon</D:lastmodified>", "{DAV:}lastmodified", 409)]:
        check_equal(statuses(dav.expect(207, "PROPPATCH", "a", update(removal, setting(change)))), {"{urn:x}a": 424, name: status},
                    "a patch that fails")
    check_equal(statuses(dav.expect(207, "PROPPATCH", "", update(setting("<x:a/>")))), {"{urn:x}a": 403}, "a property of the root")
    bad = ["<x:a>&e;</x:a>", "<x:a>&#0;</x:a>", "<x:a>\x01</x:a>", "<u:a/>", '<x:a b="1" b="2"/>', "<x:×/>", "<a>" * 40 + "</a>" * 40,
           "<x:a>" + "<b/>" * 2000 + "</x:a>", "".join(f"<x:p{i}/>" for i in range(257))]
    for body in [b'<!DOCTYPE a [<!ENTITY e "x">]>' + update(removal), b"", *(update(removal, setting(each)) for each in bad)]:
        dav.expect(400, "PROPPATCH", "a", body)
    dav.expect(413, "PROPPATCH", "a", update(removal, " " * 65536))
    query = b'<propfind xmlns="DAV:"><prop><getcontentlength/><a xmlns="urn:x"/><getetag xmlns="urn:x"/></prop></propfind>'
    check_equal(statuses(dav.expect(207, "PROPFIND", "a", query)), {"{DAV:}getcontentlength": 200, "{urn:x}a": 200, "{urn:x}getetag": 404},
                "properties by namespace, after the refused patches")


def large_folder(world, disk, dav):
    files = [f"many/{i:04}" for i in range(1100)]
    disk.fill(dict.fromkeys(files, b""))
    check_equal(list(dav.listing("many")), [dav.url(path) for path in ["many/", *files]], "a listing of three pages")
    check_equal(dav.expect(207, "PROPFIND", "many", depth="1").headers.get("transfer-encoding"), "chunked", "a long listing")
    check(b"propfind-finite-depth" in dav.expect(403, "PROPFIND", "many").body, "the refusal of an infinite depth")
    dav.expect(400, "PROPFIND", "many", depth="2")

    def twice(method, path, **headers):
        with ThreadPoolExecutor(2) as pool:
            return sorted(pool.map(lambda _: world.mount(disk.name).send(method, path, **headers).status, range(2)))

    check_equal(twice("MOVE", "many", destination="/_dav/elsewhere/many"), [201, 423], "a slow move and its repetition")
    check_equal((disk.children(), len(disk.api.disk("elsewhere").children("many"))), ([], len(files)), "the folder that was moved")
    check_equal(twice("DELETE", "/_dav/elsewhere/many"), [204, 423], "a slow deletion and its repetition")


def locks(world, disk, dav):
    for user in ("ann", "bob"):
        disk.share("editor", user=user)
    disk.fill({"top/file": b"1", "top2/file": b"2"})
    ann, bob = world.mount(disk.name, "ann"), world.mount(disk.name, "bob")
    token = ann.lock("top/file", timeout="Infinite")
    timeout = ann.properties("top/file").findtext(".//{DAV:}timeout")
    check(3500 < int(timeout.removeprefix("Second-")) <= 3600, f"the timeout of an infinite lock is {timeout}")
    bob.expect(423, "PUT", "top/file", b"x", If=f"({token})")
    bob.expect(412, "LOCK", "top/file", If=f"({token})")
    bob.expect(403, "UNLOCK", "top/file", lock_token=token)
    check(dav.url("top/file").encode() in bob.expect(423, "DELETE", "top").body, "the refusal does not name the locked file")
    bob.transfer(423, "MOVE", "top", "moved")
    bob.transfer(423, "COPY", "top2", "top")
    bob.lock("", 423)
    check_equal(disk.s3.put(disk.name, "top/file", b"S3").status, 423, "an S3 write of a locked file")
    dav.expect(204, "UNLOCK", "top/file", lock_token=token)
    dav.expect(409, "UNLOCK", "top/file", lock_token=token)

    token = ann.lock("top", depth="0")
    bob.expect(204, "PUT", "top/file", b"x")
    bob.expect(423, "MKCOL", "top/new")
    bob.expect(423, "DELETE", "top/file")
    bob.expect(201, "MKCOL", "top2/new")
    ann.transfer(201, "MOVE", "top", "moved", If=f"({token})")
    bob.expect(201, "MKCOL", "top")
    bob.expect(204, "DELETE", "moved")

    ann.lock("shared", 201, "shared")
    bob.expect(204, "PUT", "shared", b"x", If=f"({bob.lock('shared', scope='shared')})")
    bob.lock("missing/file", 409)
    bob.expect(400, "LOCK", "top", lockinfo(owner="x" * 1024))
    with ThreadPoolExecutor(8) as pool:
        got = pool.map(lambda path: world.mount(disk.name).send("LOCK", path, lockinfo()).status, ["top"] * 6 + ["p", "q", "r", "s"])
    check_equal(sorted(got), [200] + [201] * 4 + [423] * 5, "clients that lock at once")

    # A lock that is granted during a slow upload holds against it, and another one expires meanwhile.
    ann.lock("brief", 201, timeout="Second-1")
    with socket.create_connection(("127.0.0.1", world.server.port), 30) as slow:
        slow.sendall(f"PUT {dav.url('top2/file')} HTTP/1.1\r\nHost: x\r\nAuthorization: {basic(world.root)}\r\nContent-Length: 1\r\n"
                     "Expect: 100-continue\r\n\r\n".encode())
        check_equal(slow.recv(100).split()[1], b"100", "the start of an upload")
        token = ann.lock("top2")
        time.sleep(1.1)
        slow.sendall(b"x")
        check_equal(slow.recv(100).split()[1], b"423", "an upload to a file that was locked meanwhile")
    bob.expect(204, "PUT", "brief", b"x")

    world.server.kill()
    world.server.start()
    world.mount(disk.name, "bob").expect(423, "PUT", "top2/file", b"x")
    world.mount(disk.name, "ann").expect(204, "PUT", "top2/file", b"x", If=f"({token})")


def limits(world, disk, dav):
    dav.expect(201, "PUT", "a")
    tokens = [dav.lock("a", scope="shared") for _ in range(16)]
    dav.lock("a", 507, "shared")
    query = b'<propfind xmlns="DAV:"><prop><lockdiscovery/></prop></propfind>'
    check_equal(dav.expect(207, "PROPFIND", "a", query).body.count(b"<D:activelock>"), 16, "the locks of a file")
    dav.expect(204, "UNLOCK", "a", lock_token=tokens[8])
    world.admin.run("quota", "set", "--tenant", "acme", "--bucket", disk.name, "--objects", "1")
    wait_until(lambda: dav.send("PUT", f"over{time.monotonic_ns()}", b"x").status == 507, 30, "the quota refuses a PUT", step=0.2)
    dav.lock("b", 507)
    dav.lock("a", scope="shared")


def body(directory):
    with Server(directory / "server", drives=1, arguments=["--domain", "s3.test", "--trusted-proxies", PROXY]) as server:
        world = World(server)
        for case in (signing_in, transport, roles, windows, uploads, conditions, names, transfers, interrupted, properties,
                     large_folder, locks, limits):
            name = case.__name__.replace("_", "-")
            case(world, DiskApi.of(server, world.root).create(name), world.mount(name))
            say(name)
        certificate, key = self_signed(directory)
        server.arguments = ["--tls-certificate", str(certificate), "--tls-key", str(key)]
        server.restart()
        secure = Mount(S3("127.0.0.1", server.port, ROOT, tls=unverified_tls()), "")
        secure.expect(207, "PROPFIND", "/_dav/", depth="1", x_forwarded_for="192.0.2.7")


if __name__ == "__main__":
    need("openssl")
    run_test(body)
