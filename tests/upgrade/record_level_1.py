"""What feature level 1 stores, for record_drives.py. Each step takes its Recorder. continue_level_1.py continues this work.

The disk "team" and the containers "swift" and "segments" never change. The disk "work" and the container "live" do.
"""

import base64
import hashlib
import json
import time
import urllib.parse
from pathlib import Path

from console_api import Console
from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import succeeds
from drive_set import PASSPHRASE, REPOSITORY, SECONDS
from outcome import check_equal, wait_until
from payload import stream
from replication import put_rules, rule, versioned_bucket
from s3 import Credentials, sign
from shifted import DAY
from swift_api import Account, send, signature

ACME = ("--tenant", "acme")
WAIT = f"--wait={SECONDS}"
PASSWORD, CODE = "Correct-horse-7", "tulip-42"
TINY, SMALL, FRAME = 100, 8200, 256 * 1024
PROPERTY = '<x:color xmlns:x="urn:example">{}</x:color>'
LOCK = '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype><owner>ann</owner></lockinfo>'
BLOCKED = (
    "<ServerSideEncryptionConfiguration><Rule><BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType>"
    "</BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>"
)


def disk_of(r, who, name):
    return DiskApi(r.drives.client(r.keys[who])).disk(name)


def swift_of(r):
    return Account.of(r.drives.servers[0], Credentials(*r.keys["acme"]))


def set_password(client, user):
    """With the client of the tenant's root user, because the password that `gabion admin` sets is temporary."""
    body = urllib.parse.urlencode({"Action": "CreateLoginProfile", "UserName": user, "Password": PASSWORD}).encode()
    headers = {"host": f"127.0.0.1:{client.port}", "content-type": "application/x-www-form-urlencoded"}
    sign(client.credentials, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service="iam")
    succeeds(client.send("POST", "/", {**headers, "content-length": str(len(body))}, body))


def members_and_devices(r):
    admin, api = r.drives.admin, DiskApi(r.drives.client(r.keys["acme"]))
    for user in ("ann", "rita", "former"):
        admin("user", "create", *ACME, user)
        r.remember(user, admin("key", "create", *ACME, user))
    admin("group", "create", *ACME, "viewers")
    admin("group", "add", *ACME, "viewers", "rita")
    for disk in (api.create("team", history_days=90), api.create("work")):
        disk.must("PUT", "link-rules", {"creators": "readers"})  # as at level 1
        disk.share("manager", user="ann")
        disk.share("reader", group="viewers")
        disk.share("editor", user="former")
    set_password(api.s3, "ann")
    console = Console(r.drives.servers[0].admin_port)
    succeeds(console.sign_in(tenant="acme", user="ann", password=PASSWORD))
    succeeds(console.send("DELETE", "session"))  # the user's record counts sign-outs
    for device in ("laptop", "stolen"):
        key = api.log_in("ann", PASSWORD, device, tenant="acme")
        r.keys[device] = [key.access_key, key.secret_key]
    admin("disk", "device", "revoke", *ACME, r.keys["stolen"][0])
    note = r.data(TINY)
    disk_of(r, "laptop", "home-ann").put("note", note)
    r.expect("laptop", "home-ann", "note", note)
    r.expect("rita", "home-ann", "note", status=403)
    r.expect("stolen", "home-ann", "note", status=403)
    r.expect("laptop", "plain", "kept/small", status=403)
    for who in ("laptop", "rita"):
        r.expect_of("disk", who, route="disks")
    disk_of(r, "rita", "team").api.disks()  # creates the home
    r.expect_output("disk", "device", "ls", *ACME)
    r.expect_output("disk", "ls", *ACME, volatile=("bytes",))


def files(r):
    disk, versions = disk_of(r, "ann", "team"), [r.data(size) for size in (TINY, SMALL, TINY)]
    cursor = disk.head()
    disk.fill({"drafts/": None, "empty/": None, "old/": None, "old/a": b"a", "gone": b"gone", "Grüße & <more>": b""})
    attributes = {"mode": 0o750, "mtime_ns": 1_600_000_000_123_456_789}
    revisions = [disk.put("drafts/plan.txt", data, **attributes)["revision"] for data in versions]
    disk.move("drafts/", "papers/")
    photo = r.data(SMALL)
    r.put("ann", "team", "implied/deep/photo", photo)
    for path in ("old/", "gone"):
        disk.delete(path)
    for revision, data in zip(revisions, versions):
        r.expect("ann", "team", "papers/plan.txt", data, query={"versionId": revision})
    r.expect("rita", "team", "papers/plan.txt", versions[-1])
    r.expect("rita", "team", "papers/plan.txt", status=403, method="DELETE")
    r.expect("bob", "team", "papers/plan.txt", status=403)
    r.expect("ann", "team", "implied/deep/photo", photo)
    r.expect_of("dav", "laptop", versions[-1], disk="team", path="papers/plan.txt")
    for route in ("members", "settings", "trash"):
        r.expect_of("disk", "ann", route=f"team/{route}")
    r.expect_of("disk", "ann", route="team/history", query={"path": "papers/plan.txt"})
    r.expect_of("disk", "ann", route="team/search", query={"q": "plan"})
    r.expect_of("disk", "ann", route="team/children", query={"path": "papers/"})
    # A restore gives implied folders new revisions, and starts a new feed.
    r.expect_of("disk", "ann", route="team/children", backed_up=False)
    r.expect_of("disk", "ann", route="team/changes", query={"cursor": cursor}, backed_up=False)


def folder_made_again(r):
    """The server renames the deleted folder, so that the new one does not inherit its trash."""
    disk = disk_of(r, "ann", "work")
    disk.fill({"reports/": None, "reports/old": r.data(TINY)})
    r.live["deleted"] = {"seed": r.seed, "size": TINY, "node": disk.entry("reports/")["id"]}
    disk.delete("reports/")
    disk.fill({"reports/": None, "reports/new": r.data(TINY)})
    r.expect("ann", "work", "reports/new", stream(r.seed, TINY))
    r.expect("ann", "work", "reports/old", status=404)


def links(r):
    def link(who, path, access="download", disk="team", **fields):
        made = disk_of(r, who, disk).must("POST", "links", {"path": path, "access": access, **fields})
        return urllib.parse.urlsplit(made["url"]).path, made["id"]

    def expect(url, route="content", data=None, status=200, **request):
        r.expect_of("link", None, data, status, url=url, route=route, **request)

    team = disk_of(r, "ann", "team")
    plan, inside = team.read("papers/plan.txt"), {"path": "plan.txt"}
    for who in ("acme", "ann", "laptop", "rita"):  # the root user, a manager, a device, and a reader through a group
        expect(link(who, "papers/plan.txt")[0], data=plan)
    whole = link("rita", "", expires=None)[0]
    expect(whole, data=plan, query={"path": "papers/plan.txt"})
    expect(whole, "list", query={"path": "papers"})
    viewed = link("ann", "papers", "view")[0]
    expect(viewed, data=plan, query=inside)
    expect(viewed, "zip", status=403)
    coded = link("ann", "papers", code=CODE)[0]
    expect(coded, status=403, query=inside)
    expect(coded, data=plan, query=inside, code=CODE)
    used = link("ann", "papers/plan.txt", max_downloads=1)[0]
    succeeds(send(r.drives.servers[0], "GET", f"{used}/content"))
    expect(used, status=403)
    revoked, number = link("ann", "papers/plan.txt")
    team.must("DELETE", "links", id=number)
    expect(revoked, status=404)
    expect(link("former", "papers/plan.txt")[0], status=404)
    team.must("DELETE", "members", user="former")
    r.expect("former", "team", "papers/plan.txt", status=403)
    r.expect_output("disk", "link", "ls", *ACME, "team", volatile=(".downloads",))
    disk_of(r, "ann", "work").mkdir("inbox")
    inbox = link("ann", "inbox", "upload", "work", max_files=2)[0]
    r.live["inbox"] = {"url": inbox}
    succeeds(send(r.drives.servers[0], "PUT", f"{inbox}/upload?name=first", body=b"first"))


def webdav(r):
    client = r.drives.client(r.keys["ann"])
    disk_of(r, "ann", "work").fill({"colored/": None, "colored/file": b"colored", "locked": b"locked", "live": b"live"})
    dav = Dav(client, "work")
    for path, color in (("colored/", "green"), ("colored/file", "red")):
        update = f'<propertyupdate xmlns="DAV:"><set><prop>{PROPERTY.format(color)}</prop></set></propertyupdate>'
        check_equal(dav.request("PROPPATCH", path, body=update.encode()).status, 207, "PROPPATCH")
        find = f'<propfind xmlns="DAV:"><prop>{PROPERTY.format("")}</prop></propfind>'
        r.expect_of("dav", "rita", status=207, method="PROPFIND", disk="work", path=path, headers={"depth": "0"}, body=find)
    tokens = [succeeds(dav.request("LOCK", path, {"timeout": "Second-3600"}, LOCK.encode())) for path in ("locked", "live")]
    r.expect_of("dav", "acme", status=423, method="DELETE", disk="work", path="locked", backed_up=False)
    r.live["lock"] = {"token": tokens[1].headers["lock-token"]}


def swift_objects(r):
    account, parts = swift_of(r), [r.data(SMALL), r.data(TINY)]
    account.must("PUT", "segments")
    account.must("PUT", "live")
    account.must("PUT", "swift", {"X-Container-Meta-Kind": "logs"})
    for number, data in enumerate(parts):
        account.must("PUT", f"segments/part/{number}", body=data)
    segments = json.dumps([{"path": "/segments/part/1"}, {"path": "/segments/part/0", "range": "10-99"}])
    account.must("PUT", "swift/static", body=segments, query="multipart-manifest=put")
    account.must("PUT", "swift/dynamic", {"X-Object-Manifest": "segments/part/"}, b"")
    account.must("PUT", "swift/symlink", {"X-Symlink-Target": "segments/part/1"}, b"")
    pinned = {"X-Symlink-Target": "segments/part/0", "X-Symlink-Target-Etag": hashlib.md5(parts[0]).hexdigest()}
    account.must("PUT", "swift/pinned", pinned, b"")
    account.must("PUT", "swift/expiring", {"X-Object-Meta-Put": "first"}, b"expiring")
    account.must("POST", "swift/expiring", {"X-Object-Meta-Posted": "later", "X-Delete-After": str(365 * DAY)})
    contents = {"static": parts[1] + parts[0][10:100], "dynamic": b"".join(parts), "symlink": parts[1], "pinned": parts[0]}
    for name, data in (contents | {"expiring": b"expiring"}).items():
        r.expect_of("swift", "acme", data, name=f"swift/{name}")
        r.expect("acme", "swift", name, data)
    r.expect_of("swift", "acme", name="swift/static", query="multipart-manifest=get")
    r.expect_of("swift", "acme", name="swift/symlink", query="symlink=get")
    r.expect_of("swift", "acme", name="swift", query="format=json")
    r.expect_of("swift", "acme", name="segments", query="format=json&reverse=true")


def swift_access(r):
    account, admin, expires = swift_of(r), r.drives.admin, int(time.time()) + 365 * DAY

    def expect_temporary(key, name, data=None, status=200):
        query = f"temp_url_sig={signature(key, 'GET', expires, f'{account.path}/{name}')}&temp_url_expires={expires}"
        r.expect_of("swift", None, data, status, name=name, query=query)

    for user in ("auditor", "guest"):
        admin("user", "create", *ACME, user)
        r.remember(user, admin("key", "create", *ACME, user))
    acl = json.dumps({"read-only": ["acme:auditor"]})
    account.must("POST", "", {"X-Account-Meta-Temp-URL-Key": "wide", "X-Account-Meta-Team": "a", "X-Account-Access-Control": acl})
    account.must("POST", "swift", {"X-Container-Meta-Temp-URL-Key": "narrow", "X-Container-Read": "acme:guest"})
    account.must("PUT", "public", {"X-Container-Read": ".r:*,.rlistings", "X-Container-Write": "acme:guest"})
    account.must("PUT", "public/page", body=b"page")
    segment = account.must("GET", "segments/part/1").body
    for name in ("", "swift", "public"):
        r.expect_of("swift", "acme", status=204, method="HEAD", name=name)
    expect_temporary("wide", "swift/expiring", b"expiring")
    expect_temporary("wide", "swift/symlink", segment)
    expect_temporary("narrow", "swift/expiring", b"expiring")
    expect_temporary("narrow", "segments/part/1", status=401)
    r.expect_of("swift", "auditor", segment, name="segments/part/1")
    r.expect_of("swift", "auditor", status=403, method="DELETE", name="segments/part/1")
    r.expect_of("swift", "guest", b"expiring", name="swift/expiring")
    r.expect_of("swift", "guest", status=403, name="segments/part/1")
    r.expect_of("swift", None, b"page", name="public/page")
    r.expect_of("swift", None, status=401, name="swift/expiring")


def compressed_objects(r):
    """Two zstd frames and a raw one."""
    r.send("acme", "PUT", "/compressed")
    r.drives.admin("compression", "set", "on", *ACME, "--bucket", "compressed")
    data = (r.data(TINY).hex().encode() * FRAME)[: 2 * FRAME] + r.data(SMALL)

    def is_compressed():
        r.put("acme", "compressed", "kept/log", data)
        return any(item["savedBytes"] for item in r.drives.admin("capacity")["compressed"])

    wait_until(is_compressed, SECONDS, "the gateway compresses", step=1)
    r.expect("acme", "compressed", "kept/log", data)
    first, last = 2 * FRAME - 50, 2 * FRAME + 49
    r.expect("acme", "compressed", "kept/log", data[first : last + 1], 206, headers={"range": f"bytes={first}-{last}"})
    r.expect_output("compression", "get", *ACME, volatile=("saved",))


def newer_s3(r):
    r.send("acme", "PUT", "/newer", headers={"x-amz-bucket-object-lock-enabled": "true"})
    data = r.data(TINY)
    digest = base64.b64encode(hashlib.sha512(data).digest()).decode()
    r.put("acme", "newer", "kept/sha512", data, {"x-amz-checksum-sha512": digest})
    r.expect("acme", "newer", "kept/sha512", data, headers={"x-amz-checksum-mode": "ENABLED"})
    r.store("acme", "newer", "kept/xxhash", TINY, {"x-amz-checksum-algorithm": "XXHASH3"})
    r.store("acme", "newer", "kept/hold-off", TINY, {"x-amz-object-lock-legal-hold": "OFF"})
    r.document("acme", "/newer", "encryption", BLOCKED)
    r.expect("acme", "newer", query={"encryption": ""})


def placement(r):
    r.drives.admin("range", "auto", "on", "--split-size", "4GiB", "--split-rate", "4000")
    if len(r.drives.servers) == 1:  # a larger ring in three nodes' logs would not fit the archive
        r.drives.admin("ring", "rebalance", "--partitions", "2048", "--yes", WAIT)
    r.expect_output("ring", "show", volatile=("drives", "poch"), backed_up=False)


def replication_and_import(r):
    """The other server is this cluster's tenant "mirror"."""
    admin, client = r.drives.admin, r.drives.client(r.keys["acme"])
    r.remember("mirror", admin("tenant", "create", "mirror"))
    Path("secret").write_text(r.keys["mirror"][1])
    keys = ("--access-key", r.keys["mirror"][0], "--secret-key-file", "secret")
    admin("remote", "add", "mirror", r.drives.front.endpoint, *keys, *ACME)
    versioned_bucket(client, "original")
    for bucket in ("replica", "imported"):
        versioned_bucket(r.drives.client(r.keys["mirror"]), bucket)
    succeeds(put_rules(client, "original", rule("mirror:replica")))
    data = r.data(TINY)
    r.put("acme", "original", "kept/sent", data, {"x-amz-tagging": "a=1"})
    admin("replication", "status", *ACME, "original", WAIT)
    r.expect("acme", "original", "kept/sent", data, backed_up=False)  # a restored bucket sends its versions again
    r.expect("acme", "original", query={"replication": ""})
    r.expect("mirror", "replica", "kept/sent", data)
    r.expect("mirror", "replica", query={"versions": "", "prefix": "kept/"})

    for _ in range(2):
        r.put("mirror", "imported", "kept/file", data := r.data(TINY))
    admin("import", "start", "mirror", *ACME, "--bucket", "imported", WAIT)
    r.expect("acme", "imported", "kept/file", data)
    r.expect("acme", "imported", query={"versions": "", "prefix": "kept/"})
    r.expect_output("remote", "ls", volatile=("changed",))


def backup(r):
    """The first pass, and a drill while there is little data: its copies stay on the drives as garbage."""
    admin = r.drives.admin
    Path(PASSPHRASE).write_text("a passphrase for tests only\n")
    admin("backup", "add", "main", f"/proc/self/cwd/{REPOSITORY}", "--passphrase-file", PASSPHRASE, "--keep", "7d,4w")
    for verb in ("now", "drill"):
        admin("backup", verb, "main", WAIT)


def restore(r):
    """The repository gets later passes and a prune, and the cluster the record of a restore."""
    admin = r.drives.admin
    admin("backup", "now", "main", WAIT)
    admin("backup", "restore", "main", *ACME, "--bucket", "newer", "--to", "restored", "--at", "latest", WAIT)
    r.expect("acme", "restored", query={"versions": ""})
    for verb in ("prune", "now"):
        admin("backup", verb, "main", WAIT)
    for job in ("R-1", "R-2"):
        r.expect_output("backup", "restore", "--status", job, backed_up=False)


def leave_work(r):
    """The last writes: one is neither replicated nor backed up, and one expires before the drives are opened again."""
    r.drives.front.reset(stall_after=0)
    r.put("acme", "original", "live/last-write", r.data(SMALL))
    r.live["unsent"] = {"seed": r.seed, "size": SMALL}
    swift_of(r).must("PUT", "live/expired", {"X-Delete-After": "45"}, b"expired")


EARLY = (members_and_devices, backup, files, swift_objects, compressed_objects, placement)  # before the restart
LATE = (folder_made_again, links, webdav, swift_access, newer_s3, replication_and_import, restore)
