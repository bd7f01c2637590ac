"""What real WebDAV clients and their users do: pasted and joined addresses, extensions and applications with an Origin, wrong
content types, empty first uploads, and questions about free space and the times of folders."""

import base64
import hashlib
import json
import socket
import time
import xml.etree.ElementTree as ET
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from email.utils import parsedate_to_datetime

from disk_api import DiskApi
from outcome import check, check_equal, run_test, say, wait_until
from s3 import Credentials
from server import Server
from webdav import DATE, WINDOWS, World, basic, setting, statuses, update

DOCX = "application/vnd.openxmlformats-officedocument.wordprocessingml.document"
QUOTA = b'<propfind xmlns="DAV:"><prop><quota-used-bytes/><quota-available-bytes/></prop></propfind>'


def set_policy(world, user, *statements):
    policy = json.dumps({"Version": "2012-10-17", "Statement": statements})
    world.admin.run("policy", "put-inline", "test", policy, "--user", user, "--tenant", "acme")


def denial(action, resource):
    return {"Effect": "Deny", "Action": action, "Resource": f"arn:aws:s3:::{resource}"}


@contextmanager
def upload_in_progress(world, url, status, more_headers=""):
    """A PUT that has begun before the block, and ends with `status` after it."""
    with socket.create_connection(("127.0.0.1", world.server.port), 30) as slow:
        slow.sendall(f"PUT {url} HTTP/1.1\r\nHost: x\r\nAuthorization: {basic(world.root)}\r\nContent-Length: 1\r\n"
                     f"{more_headers}Expect: 100-continue\r\n\r\n".encode())
        check_equal(slow.recv(100).split()[1], b"100", "the start of an upload")
        yield
        slow.sendall(b"y")
        check_equal(int(slow.recv(100).split()[1]), status, "the end of the upload")


def spellings(disk):
    """Of the disk's address, without the final slash."""
    return [f"/_dav//{disk}", f"//_dav/{disk}", f"/_dav/{disk}/", f"/_dav/{disk}//", f"/./_dav/./{disk}/.", f"/_DAV/{disk.title()}",
            f"/_dav/{disk}%20", f"/_dav/%20{disk}%C2%A0", f"/_dav%20/{disk}"]


def addresses(world, disk, dav):
    disk.fill({"docs/": None})
    for base in spellings(disk.name):
        dav.expect(201, "PUT", f"{base}/docs//./a", b"x")
        dav.expect(204, "PUT", f"{base}/docs/a/", b"y")
        # Joplin, Cyberduck and others look for their own spelling in a listing.
        tree = ET.fromstring(dav.expect(207, "PROPFIND", f"{base}/docs", depth="1").body)
        shown = (f"http://127.0.0.1:{world.server.port}" if base.startswith("//") else "") + base
        check_equal([item.findtext("{DAV:}href") for item in tree], [f"{shown}/docs/", f"{shown}/docs/a"], "a listing")
        dav.expect(207, "PROPFIND", base, depth="0")
        token = dav.lock("docs/a")
        dav.expect(423, "DELETE", f"{base}/docs/a")
        dav.expect(201, "MOVE", "docs/a", destination=f"https://127.0.0.1:443{base}//b", If=f"<https://proxy{base}/docs/a/> ({token})")
        check_equal(disk.contents(), {"docs/": None, "b": b"y"}, f"the disk after requests to {base}")
        dav.expect(204, "DELETE", f"{base}/b")
    dav.expect(201, "PUT", "a", b"x")
    for server in ("davs://files.test", "webdav://FILES.test.:80", "//files.test", "HTTPS://key@files.test:443", "/", ""):
        dav.expect(201, "COPY", "a", host="files.test", destination=f" {server}{dav.url('copy')} ")
        dav.expect(204, "DELETE", "copy")
    dav.expect(502, "COPY", "a", host="files.test", destination=f"//other.test{dav.url('copy')}")


def unusual_names(world, disk, dav):
    """No name that a disk can hold stands for another."""
    disk.fill({"a": b"top", "source": b"new"})
    other = DiskApi.of(world.server, world.root).create("other-names")
    other.fill({"source": b"new"})
    before = disk.contents()
    for blank in (" ", "  ", "\t", "\u00a0", "\u200b", "\\", ". "):
        for method, status in (("GET", 404), ("DELETE", 404), ("PUT", 409), ("MKCOL", 409)):
            dav.expect(status, method, f"{blank}/a")
        dav.lock(f"{blank}/a", 409)
        for source in ("source", f"/_dav/{other.name}/source"):
            dav.transfer(409, "MOVE", source, f"{blank}/a")
        dav.expect(201, "MKCOL", blank)
        for name in (f"{blank}/a", f"a{blank}", f"{blank}a"):
            dav.expect(201, "PUT", name, b"inner")
            check_equal(disk.s3.get(disk.name, name).body, b"inner", f"the file {name!r}")
            dav.expect(204, "DELETE", name)
        dav.expect(204, "DELETE", blank)
    for character, escape in (("?", "%3F"), ("#", "%23")):
        refusal = dav.expect(400, "COPY", "source", destination=f"{dav.url('a')}{character}b")
        check(escape.encode() in refusal.body, f"the refusal of {character} names no remedy")
        dav.expect(201, "COPY", "source", destination=f"{dav.url('a')}{escape}b")
        dav.expect(204, "DELETE", f"a{character}b")
    check_equal(disk.contents(), before, "the disk afterwards")


def roots(world, disk, dav):
    for agent in ("gvfs/1.54", "WebDAVFS/3.0.0", "davfs2/1.7.0 neon/0.33", "DavClnt"):
        for root in ("/", "//"):
            check_equal(dav.expect(200, "OPTIONS", root, authorization=None, user_agent=agent).headers["dav"], "1, 2", agent)
    preflight = dav.send("OPTIONS", "/", authorization=None, user_agent="Mozilla/5.0", origin="https://page.test",
                         access_control_request_method="GET")
    check("dav" not in preflight.headers, "WebDAV took a preflight of S3")
    dav.expect(200, "HEAD", "/")
    dav.expect(405, "MKCOL", "/")
    for mount in ("/_dav", "/_dav//", "/_dav/%20", "/_Dav/."):
        check(any(href.endswith(f"/{disk.name}/") for href in dav.listing(mount)), f"{mount} does not list the disk")
    check(disk.name in disk.s3.request("GET", "/").body.decode(), "S3 does not list its buckets")


def denied_paths(world, disk, dav):
    disk.fill({"private/secret": b"secret", "public": b"public"})
    disk.share("editor", user="eve")
    set_policy(world, "eve", denial("s3:*", f"{disk.name}/private/*"))
    eve, before = world.mount(disk.name, "eve"), disk.contents()
    for base in spellings(disk.name):
        eve.expect(200, "GET", f"{base}/public")
        for secret in (f"{base}/private/secret", f"{base}//private/%2e//secret/"):
            for method in ("GET", "PUT", "DELETE"):
                eve.expect(403, method, secret)
            eve.expect(403, "COPY", secret, destination=dav.url("taken"))
            eve.expect(403, "MOVE", "public", destination=secret)
        eve.expect(400, "GET", f"{base}/public/../private/secret")
    check_equal(disk.contents(), before, "the disk after refused requests")


def origins(world, disk, dav):
    for origin in ("chrome-extension://" + "a" * 32, "moz-extension://0a0a-11", "safari-web-extension://0A0A", "app://obsidian.md",
                   "capacitor://localhost"):
        asked = dav.expect(200, "OPTIONS", "a", authorization=None, origin=origin, access_control_request_method="PUT",
                           access_control_request_headers="authorization,depth").headers
        check_equal((asked["access-control-allow-origin"], asked["access-control-allow-headers"]), (origin, "authorization,depth"),
                    "a preflight")
        check("PROPFIND" in asked["access-control-allow-methods"], f"the methods of {asked}")
        for status, method, headers in [(201, "PUT", {}), (401, "GET", {"authorization": None}), (204, "DELETE", {})]:
            got = dav.expect(status, method, "a", origin=origin, sec_fetch_site="cross-site", sec_fetch_dest="empty", **headers).headers
            check_equal((got["access-control-allow-origin"], got.get("access-control-allow-credentials")), (origin, None), "CORS")
    dav.expect(403, "OPTIONS", "a", origin="app://notes", access_control_request_method="PUT", via="1.1 plain-proxy")
    dav.expect(201, "PUT", "a", b"x")
    marked = basic(Credentials(world.root.access_key + "+extension", world.root.secret_key))
    for origin in ("null", "", "HTTPS://page.test", "http://localhost", "file://", "blob:https://page.test", "app://a https://b", "app"):
        for method, headers in [("OPTIONS", {"access_control_request_method": "PUT"}), ("DELETE", {}), ("GET", {"authorization": marked})]:
            check("access-control-allow-origin" not in dav.expect(403, method, "a", origin=origin, **headers).headers, f"CORS for {origin}")

    firefox = {"sec_fetch_site": "same-origin", "sec_fetch_dest": "empty"}
    check(b"+extension" in dav.expect(403, "GET", "a", **firefox).body, "the refusal names no remedy")
    dav.expect(200, "GET", "a", authorization=marked, **firefox)
    dav.expect(204, "PUT", "a", authorization=marked, origin="moz-extension://0a0a-11", **firefox)
    dav.expect(401, "GET", "a", authorization=basic(Credentials(world.root.access_key + "+extension", "wrong")), **firefox)
    dav.expect(401, "GET", "a", authorization=marked, sec_fetch_site="none", sec_fetch_dest="document")


def content_types(world, disk, dav):
    def type_of(name):
        return disk.s3.head(disk.name, name).headers["content-type"]

    for name, label, wanted in [("a.docx", 'text/xml; charset="utf-8"', DOCX), ("b.docx", "application/zip", DOCX),
                                ("a.png", "application/x-www-form-urlencoded", "image/png"), ("b.png", "*/*", "image/png"),
                                ("a.pdf", "Application/Octet-Stream; charset=utf-8", "application/pdf"),
                                ("a.md", "text/plain;charset=UTF-8", "text/markdown"), ("a.jpg", "jpg", "image/jpeg"),
                                ("a.txt", "text/plain; charset=big5", "text/plain; charset=big5"), ("a.xml", "text/xml", "text/xml"),
                                ("a.xbel", "application/xml", "application/xml"), ("b.txt", "text/csv", "text/csv"),
                                ("a.kdbx", "application/x-www-form-urlencoded", "application/octet-stream"),
                                ("a.vsdx", "application/vnd.ms-visio.drawing", "application/vnd.ms-visio.drawing")]:
        dav.expect(201, "PUT", name, b"x", content_type=label)
        check_equal(type_of(name), wanted, f"the type of {name}, sent as {label}")
    office = {"user_agent": "Microsoft Office Visio 2014", "content_type": "text/xml"}
    dav.expect(204, "PUT", "a.vsdx", b"y", **office)
    check_equal(type_of("a.vsdx"), "application/vnd.ms-visio.drawing", "the type after Office saved a file of an unknown kind")
    dav.expect(201, "PUT", "1F2E.tmp", b"y", **office)
    dav.transfer(204, "MOVE", "1F2E.tmp", "a.docx")
    check_equal((type_of("a.docx"), len(disk.history("a.docx"))), (DOCX, 2), "the type and versions after a save by rename")
    check(disk.s3.put(disk.name, "source.html", b"x", {"content-type": "text/plain"}).ok, "an S3 PUT")
    dav.transfer(201, "MOVE", "source.html", "renamed.html")
    check_equal(type_of("renamed.html"), "text/plain", "a chosen type after a rename")


def placeholders(world, disk, dav):
    def sizes(name):
        return [version["size"] for version in disk.history(name)]

    for user in ("ann", "bob"):
        disk.share("editor", user=user)
    ann, bob = world.mount(disk.name, "ann"), world.mount(disk.name, "bob")
    ann.expect(204, "PUT", "davfs2", b"abc", If=f"({ann.lock('davfs2', 201)})")
    check_equal(sizes("davfs2"), [3], "the history after LOCK and PUT")
    for status, content, wanted in [(201, b"a", [1]), (204, b"ab", [2, 1])]:
        ann.expect(status, "PUT", "explorer")
        token = ann.lock("explorer")
        ann.expect(207, "PROPPATCH", "explorer", update(setting("<x:a>kept</x:a>")), If=f"({token})")
        ann.expect(204, "PUT", "explorer", content, If=f"({token})")
        ann.expect(204, "UNLOCK", "explorer", lock_token=token)
        check_equal((sizes("explorer"), ann.properties("explorer").findtext("{urn:x}a")), (wanted, "kept"), "Explorer's upload")

    for name, filler, locks in [("unlocked", ann, False), ("of-another", bob, True), ("denied", ann, True)]:
        if name == "denied":
            set_policy(world, "ann", denial("s3:DeleteObjectVersion", f"{disk.name}/*"))
        ann.expect(201, "PUT", name)
        filler.expect(204, "PUT", name, b"a", If=f"({filler.lock(name)})" if locks else None)
        check_equal(sizes(name), [1, 0], f"the history of the file {name!r}")


def lock_tokens(world, disk, dav):
    token = dav.lock("a", 201).strip("<>")
    for form in ("({})", "( {} )", "(<<{}>>)", "<{}>", "{}", f"<{dav.url('a')}> ({{}})", '({} Not ["x"])'):
        dav.expect(204, "PUT", "a", b"x", If=form.format(token))
        dav.expect(412, "PUT", "a", b"x", If=form.format("opaquelocktoken:other"))
    dav.expect(412, "PUT", "a", b"x", If=f"(Not {token})")
    for malformed in ("()", "(word)", f"({token}", f"(<<{token}>)"):
        dav.expect(400, "PUT", "a", b"x", If=malformed)
    dav.expect(204, "UNLOCK", "a", lock_token=f"(<{token}>)")


def late_locks(world, disk, dav):
    disk.share("editor", user="bob")
    disk.fill({"old": b"x", "folder/file": b"x"})
    bob = world.mount(disk.name, "bob")
    for path, locked, status in (("old", "old", 200), ("new", "new", 201), ("folder/file", "folder", 200)):
        with upload_in_progress(world, dav.url(path), 423):
            bob.expect(204, "PUT", path, b"bob", If=f"({bob.lock(locked, status)})")
        check_equal(dav.expect(200, "GET", path).body, b"bob", f"{path}, which was locked during an upload")
    # Here no check of the locks can see the lock, as when it comes just before the commit.
    path = "brief"
    for status in (201, 200):
        with upload_in_progress(world, dav.url(path), 412):
            token = bob.lock(path, status)
            bob.expect(204, "PUT", path, b"bob", If=f"({token})")
            bob.expect(204, "UNLOCK", path, lock_token=token)
        check_equal(dav.expect(200, "GET", path).body, b"bob", "a file that was saved during an upload")
    dav.expect(204, "PUT", path, b"again")
    with upload_in_progress(world, dav.url(path), 204, f"If: ({dav.lock(path)})\r\n"):
        check_equal(disk.s3.put(disk.name, path, b"s3").status, 423, "a write during the upload of the lock's holder")


def checksums(world, disk, dav):
    def stated(name, data):
        return f"{name}:{hashlib.new(name.lower(), data).hexdigest()}"

    for data in (b"", b"abc" * 400_000):
        for name in ("SHA1", "SHA256", "MD5", "sha1"):
            dav.expect(201, "PUT", "a", data, oc_checksum=f"ADLER32:1 {stated(name, data).upper()}")
            for wrong in (stated(name, b"other"), f"{stated('MD5', data)} {stated(name, b'other')}", f"{name}:xyz", f"{name}:"):
                dav.expect(400, "PUT", "a", data, oc_checksum=wrong)
            check_equal(len(disk.history("a")), 1, f"the versions after uploads with a wrong {name}")
            disk.delete("a")
            disk.must("DELETE", "trash", all="true")
    md5 = base64.b64encode(hashlib.md5(b"x").digest()).decode()
    dav.expect(400, "PUT", "b", b"y", content_md5=md5, oc_checksum=stated("SHA1", b"y"))
    dav.expect(201, "PUT", "b", b"x", content_md5=md5, oc_checksum=stated("SHA1", b"x"))
    check_equal(disk.entry("b")["digest"], hashlib.sha256(b"x").hexdigest(), "the stored digest")
    for header, form in (("content_digest", "crc32c=:AAAAAA==:, {}=:{}:;a=1"), ("repr_digest", "{}=:{}:"), ("digest", "{}={}")):
        for name, algorithm in (("sha-256", "sha256"), ("SHA-512", "sha512"), ("sha", "sha1"), ("md5", "md5")):
            value = form.format(name, base64.b64encode(hashlib.new(algorithm, b"x").digest()).decode())
            dav.expect(400, "PUT", "b", b"y", **{header: value})
            dav.expect(204, "PUT", "b", b"x", **{header: value})
        dav.expect(400, "PUT", "b", b"x", **{header: "sha-256=:short:"})


def named_keys(world, disk, dav):
    def key_of(bucket, name):
        return disk.s3.head(bucket, name).headers.get("x-amz-server-side-encryption-aws-kms-key-id", "").rpartition("/")[2]

    other = DiskApi.of(world.server, world.root).create("other-keys")
    world.admin.run("kms", "create", "pay", "--tenant", "acme")
    under_key = {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": "pay"}
    for name in ("a", "b", "folder/c"):
        check(disk.s3.put(disk.name, name, b"payroll", under_key).ok, "a PUT under a named key")
    dav.transfer(201, "COPY", "a", "copy")
    dav.transfer(201, "MOVE", "b", f"/_dav/{other.name}/b")
    dav.expect(204, "PUT", "a", b"saved")
    dav.expect(201, "PUT", "plain", b"x")
    got = [key_of(disk.name, "copy"), key_of(other.name, "b"), key_of(disk.name, "a"), key_of(disk.name, "plain")]
    check_equal(got, ["pay", "pay", "pay", ""], "the keys after a copy, a move, a save and a new file")
    dav.transfer(201, "COPY", "folder", "folder-copy")
    keyed = ["folder-copy/c"]
    for leaves, arrives in (("stays", "MOVE"), ("MOVE", "MOVE"), ("MOVE", "PUT"), ("DELETE", "MOVE"), ("DELETE", "PUT")):
        keyed.append(name := f"{leaves}-{arrives}.odt")
        check(disk.s3.put(disk.name, name, b"payroll", under_key).ok, "a PUT under a named key")
        if leaves != "stays":
            check(dav.send(leaves, name, destination=f"/_dav/{disk.name}/{name}.bak").ok, "making way for the new file")
        dav.expect(201, "PUT", name if arrives == "PUT" else "save.tmp", b"new payroll")
        if arrives == "MOVE":
            dav.transfer(204 if leaves == "stays" else 201, "MOVE", "save.tmp", name)
        check_equal(disk.read(name), b"new payroll", "the saved file")
    check_equal([key_of(disk.name, name) for name in keyed], ["pay"] * 6, "the keys after a folder's copy and saves by rename")
    edits = {"the disk API": lambda: disk.put("a", b"1"), "S3": lambda: disk.s3.put(disk.name, "a", b"2"),
             "parts": lambda: disk.s3.multipart(disk.name, "a", [b"3"]), "a copy": lambda: disk.s3.copy(disk.name, "a", disk.name, "plain")}
    for (way, edit), data in zip(edits.items(), (b"1", b"2", b"3", b"x")):
        edit()
        check_equal((disk.read("a"), key_of(disk.name, "a")), (data, "pay"), f"the key after an edit through {way}")
    keyed.append("a")
    disk.s3.put(disk.name, "copy", b"x", {"x-amz-server-side-encryption": "AES256"})
    check_equal(key_of(disk.name, "copy"), "", "the key after a write that asks for the tenant's")

    rule = "<ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>pay</KMSMasterKeyID>"
    document = f"<ServerSideEncryptionConfiguration><Rule>{rule}</ApplyServerSideEncryptionByDefault></Rule>"
    document += "</ServerSideEncryptionConfiguration>"
    check(disk.s3.request("PUT", f"/{other.name}", [("encryption", "")], body=document.encode()).ok, "setting a default key")
    for source, name in (("folder", "folder/c"), ("plain", "plain")):
        dav.transfer(201, "COPY", source, f"/_dav/{other.name}/{source}")
        check_equal(key_of(other.name, name), "pay", f"the key of {name} in a disk with a default key")

    world.admin.run("kms", "disable", "acme/pay")
    wait_until(lambda: not dav.send("GET", "a").ok, 30, "the key is disabled")
    for name in keyed:
        for version in disk.history(name):
            check(not disk.s3.request("GET", f"/{disk.name}/{name}", [("versionId", version["revision"])]).ok, f"{name} is unreadable")
    before = sorted(dav.listing("")), len(disk.history("a"))
    for method, destination in (("PUT", None), ("COPY", f"/_dav/{other.name}/refused"), ("MOVE", f"/_dav/{other.name}/refused")):
        dav.expect(400, method, "a", destination=destination)
    check_equal((sorted(dav.listing("")), len(disk.history("a"))), before, "the disk after the refusals")
    dav.transfer(201, "COPY", "a", "unreadable")
    dav.expect(400, "GET", "unreadable")


def concurrent_properties(world, disk, dav):
    def patch(path, number):
        return statuses(world.mount(disk.name).expect(207, "PROPPATCH", path, update(setting(f"<x:p{number}/>"))))

    def names(path):
        return sorted(item.tag for item in dav.properties(path) if item.tag.startswith("{urn:x}"))

    disk.fill({"implied/file": b"x"})
    for path in ("implied/file", "implied"):
        with ThreadPoolExecutor(8) as pool:
            accepted = [name for got in pool.map(patch, [path] * 24, range(24)) for name, status in got.items() if status == 200]
        check_equal((len(accepted), names(path)), (24, sorted(accepted)), f"the properties of {path}")

    dav.expect(201, "PUT", "slow", b"x")
    with upload_in_progress(world, dav.url("slow"), 204):
        patch("slow", 1)
    check_equal(names("slow"), ["{urn:x}p1"], "a property that was set during an upload")


def folder_times(world, disk, dav):
    def time_of(path):
        return parsedate_to_datetime(dav.properties(path).findtext("{DAV:}getlastmodified")).timestamp()

    old = update(setting(f'<Z:Win32LastModifiedTime xmlns:Z="{WINDOWS}">{DATE}</Z:Win32LastModifiedTime>'))
    disk.fill({"top/": None, "top/sub/": None, "other": b"x"})
    changes = {"a new file": lambda: dav.expect(201, "PUT", "top/a", b"1"), "a save": lambda: disk.s3.put(disk.name, "top/a", b"2"),
               "a rename": lambda: dav.transfer(201, "MOVE", "top/a", "top/b"), "a move out": lambda: dav.transfer(201, "MOVE", "top/b", "b"),
               "a move in": lambda: dav.transfer(201, "MOVE", "b", "top/b"), "a deletion": lambda: disk.delete("top/b"),
               "a restore": lambda: disk.do("restore", path="top/b"), "an implied folder": lambda: disk.s3.put(disk.name, "top/c/d", b"")}
    for name, change in changes.items():
        dav.expect(207, "PROPPATCH", "top", old)
        dav.expect(207, "PROPPATCH", "top/sub", old)
        disk.s3.put(disk.name, "top/sub/deeper", b"x")
        check_equal(time_of("top"), 784111777, "the time that a client set")
        began = int(time.time())
        change()
        check(time_of("top") >= began, f"{name} left the folder's time")
    dav.expect(207, "PROPPATCH", "top/c", update(setting("<x:a/>")))
    check(time_of("top/c") >= began, "a property changed the folder's time")
    before = time_of("")
    wait_until(lambda: dav.expect(204, "PUT", "other") and time_of("") > before, 30, "the time of the root advances", step=0.3)


def free_space(world, disk, dav):
    def space(mount, path=""):
        tree = ET.fromstring(mount.expect(207, "PROPFIND", path, QUOTA, depth="0").body)
        texts = [tree.findtext(f".//{{DAV:}}quota-{name}-bytes") for name in ("used", "available")]
        return tuple(int(text) if text else None for text in texts)

    def set_quota(size, *subject):
        world.admin.run("quota", "set", "--tenant", "acme", *subject, "--bytes", str(size))

    world.admin.run("user", "create", "--tenant", "acme", "kim")
    world.keys["kim"] = world.admin.key("key", "create", "--tenant", "acme", "kim")
    disk.share("editor", user="kim")
    kim = world.mount(disk.name, "kim")
    disk.fill({"folder/file": b"x" * 1000})
    kim.expect(201, "PUT", "own", b"x" * 100)
    check_equal((space(kim), space(kim, "/_dav/")), ((1100, None), (None, None)), "the space without a quota")
    set_quota(5000, "--bucket", disk.name)
    kim.expect(204, "PUT", "own", b"x" * 200)
    for path in ("", "folder", "folder/file"):
        check_equal(space(kim, path), (1300, 3700), f"the space of {path!r} under the disk's quota, with history")
    set_quota(1000, "--user", "kim")
    check_equal((space(kim), space(kim, "/_dav/"), space(dav)), ((300, 700), (300, 700), (1300, 3700)), "a user's quota")
    kim.expect(507, "PUT", "more", b"x" * 701)
    kim.expect(201, "PUT", "more", b"x" * 700)
    check_equal(space(kim), (1000, 0), "a quota that is used up")
    set_quota(10**6)
    used, _ = space(dav, "/_dav/")
    set_quota(used + 50)
    check_equal(space(dav), (used, 50), "the tenant's quota")
    set_quota(1)
    check_equal(space(dav), (used, 0), "a quota below the usage")

    check(b"quota" not in dav.expect(207, "PROPFIND", "", depth="1").body, "allprop has the quota")
    for query in (b"<propname/>", b"<allprop/><include><quota-used-bytes/></include>"):
        got = statuses(dav.expect(207, "PROPFIND", "", b'<propfind xmlns="DAV:">%b</propfind>' % query, depth="0"))
        check_equal(got["{DAV:}quota-used-bytes"], 200, query.decode())
    patched = dav.expect(207, "PROPPATCH", "own", update(setting("<D:quota-used-bytes>1</D:quota-used-bytes>")))
    check_equal(list(statuses(patched).values()), [403], "setting a quota property")
    set_policy(world, "bob", {**denial("s3:GetObject", f"{disk.name}/own"), "Effect": "Allow"})
    check_equal(space(world.mount(disk.name, "bob"), "own"), (None, None), "the space for a user who may read one file")


def saves_by_rename(_, disk, dav):
    def by_move(name, aside):
        dav.expect(201, "PUT", "new.tmp", b"second")
        dav.transfer(201, "MOVE", name, aside, overwrite="F")
        dav.transfer(201, "MOVE", "new.tmp", name, overwrite="F")

    def by_put(name, aside):
        dav.transfer(201, "MOVE", name, aside)
        dav.expect(201, "PUT", name, b"second", if_none_match="*")

    def by_lock(name, aside):
        dav.transfer(201, "MOVE", name, aside)
        dav.expect(204, "PUT", name, b"second", If=f"({dav.lock(name, 201)})")

    for save, name, aside in ((by_move, "a.docx", "~WRL0001.tmp"), (by_move, "a.xlsx", "1A2B3C4D"), (by_put, "a.txt", "a.txt~"),
                              (by_lock, "a.c", "a.c.bak"), (by_put, "draft", "filed")):
        dav.expect(201, "PUT", name, b"first")
        node = disk.entry(name)["id"]
        save(name, aside)
        check_equal((disk.read(name), disk.read(aside)), (b"second", b"first"), f"{name} and its backup")
        follows_name = aside != "filed"
        check_equal(disk.entry(name if follows_name else aside)["id"], node, f"the node of {name}")
        check_equal(len(b"first") in [version.get("size") for version in disk.history(name)], follows_name, f"the history of {name}")
    dav.transfer(201, "MOVE", "filed", "filed.bak")
    dav.transfer(201, "MOVE", "filed.bak", "filed", overwrite="F")
    check_equal((disk.entry("filed")["id"], "filed.bak" in disk.walk()), (node, False), "a save that was rolled back")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        world = World(server)
        for case in (addresses, unusual_names, roots, denied_paths, origins, content_types, placeholders, lock_tokens, late_locks,
                     checksums, named_keys, concurrent_properties, folder_times, saves_by_rename, free_space):
            name = case.__name__.replace("_", "-")
            case(world, DiskApi.of(server, world.root).create(name), world.mount(name))
            say(name)


if __name__ == "__main__":
    run_test(body)
