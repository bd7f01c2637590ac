"""Responses count against the memory budget in all APIs. Each route that lists or searches holds memory while its client does not
read. Beside 1,000 unread responses of the largest size, a node with a hard limit of 1 GiB stays up, refuses the rest, and serves
everybody else. Clients that read are all served, and a change is refused only before it takes effect."""

import base64
import collections
import contextlib
import hashlib
import http.client
import json
import re
import resource
import socket
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import swift_api
from console_api import Console
from disk_api import DiskApi, parsed, put_operation
from disk_dav import Dav
from disk_tenant import Tenant, succeeds
from link_visitor import new_link
from load import KIB, MIB
from nextcloud_api import SPACES, App, Upload, propfind_body
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, sign, xml_text
from server import ROOT, Server, binary
from sources import CHECKOUT
from tenancy import Admin

MEMORY = 1024 * MIB
CLIENTS = 1000
MEMORY_WAIT = 600  # longer than the test waits, so no refusal is a timeout
LONG = "&" * 245  # five times as long in XML
FOLDER = f"{LONG}/{LONG}/{LONG}/"
SOME = 150  # entries with long names that make a response large
CLOSED = -1  # in place of a status
UNCOUNTED = 32 * KIB
SOCKET_BUFFER = 6 * MIB  # more than the kernel accepts for a client that does not read
XMLNS = " ".join(f'xmlns:{prefix}="{space}"' for prefix, space in SPACES.items())
SELECTED = "<d:prop><d:getetag/><oc:id/><d:displayname/></d:prop>"
SEARCH = (f"<d:searchrequest {XMLNS}><d:basicsearch><d:select>{SELECTED}</d:select><d:from><d:scope><d:href>/files/ann</d:href>"
          "<d:depth>infinity</d:depth></d:scope></d:from><d:where><d:like><d:prop><d:displayname/></d:prop>"
          "<d:literal>%file%</d:literal></d:like></d:where></d:basicsearch></d:searchrequest>").encode()
FAVORITES = (f"<oc:filter-files {XMLNS}>{SELECTED}<oc:filter-rules><oc:favorite>1</oc:favorite></oc:filter-rules>"
             "</oc:filter-files>")
# Each is named again for every file.
UNKNOWN_PROPERTIES = [f"oc:{'p' * 230}{number}" for number in range(250)]
ROLE_POLICY = {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "s3:GetObject",
                                                      "Resource": "arn:aws:s3:::big/" + "&" * 10_000}}
TRUST = {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "sts:AssumeRole",
                                                "Principal": {"AWS": "arn:aws:iam::loud:root"}}}

# Where each API declares its routes, and the pattern of those that list or search. A new one without a request fails the walk.
LISTS = r"(?:List(?!en)|Search|Find)\w*"
DECLARATIONS = {
    "S3": ("gateway/s3/routes.cc", rf'{{"({LISTS})",'),
    "Swift": ("gateway/swift/routes.cc", rf'{{"({LISTS})",'),
    "WebDAV": ("gateway/webdav/methods.cc", r'{"(\w+)", RequestKind::write, false'),
    "Nextcloud": ("gateway/nextcloud/routes.cc", rf'"({LISTS})", RequestKind'),
    "disk": ("gateway/disk/routes.cc", rf'"({LISTS})",'),
    "links": ("gateway/links/handler.cc", rf'"({LISTS})", RequestKind'),
    "IAM": ("gateway/iam_api/actions.cc", rf'{{"({LISTS}|GetAccountAuthorizationDetails|GetGroup)", About'),
    "MinIO": ("server/minio/admin_dialect.cc", rf'{{"GET", "([^"]+)", {{"{LISTS}"}}'),
    "admin": ("docs/reference/admin-openapi.json", rf'"operationId": "({LISTS})"'),
}
# They need a backup, an import or a second page. All reads of the admin API take the same way to the budget.
ADMIN_PARAMETERS_NOT_WALKED = re.compile("{(name|next|page)}")

Request = collections.namedtuple("Request", "port method target headers body")


class Recorder(S3):
    """A client that returns each request instead of sending it."""

    def send(self, method, target, headers, body=b""):
        return Request(self.port, method, target, {"host": f"{self.host}:{self.port}", **headers}, body)


def fetch(request):
    with contextlib.closing(S3("127.0.0.1", request.port, None, timeout=120)) as client:
        return client.send(*request[1:])


def send_unread(request, times=1):
    """Returns the connection. It sends as many of the repetitions as the server accepts."""
    headers = "".join(f"{name}: {value}\r\n" for name, value in request.headers.items())
    text = f"{request.method} {request.target} HTTP/1.1\r\n{headers}\r\n".encode() + request.body
    connection = socket.socket()
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 * KIB)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)  # with the packets of loopback, the kernel takes megabytes
    connection.connect(("127.0.0.1", request.port))
    connection.sendall(text)
    connection.setblocking(False)
    with contextlib.suppress(BlockingIOError):
        connection.send(text * (times - 1))
    return connection


def status_of(connection):
    """None while there is no response."""
    try:
        return int(connection.recv(12, socket.MSG_PEEK)[9:] or CLOSED)
    except BlockingIOError:
        return None
    except ConnectionResetError:
        return CLOSED


def budget_used(server):
    return server.metrics()["gabion_data_memory_used_bytes"]


def largest_send_queue(port):
    """In bytes, of the kernel's sockets on that local port."""
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return max(int(row[4].partition(":")[0], 16) for row in rows if row[1].endswith(f":{port:04X}"))


def close_all(server, connections):
    for connection in connections:
        connection.close()
    wait_until(lambda: budget_used(server) == 0, 60, "all memory is returned")


def in_parallel(client, work):
    """Calls `work` SOME times, with a client and a number."""
    def run(number):
        with contextlib.closing(client.clone()) as own:
            succeeds(work(own, number))

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(run, range(SOME)))


class Scene:
    """A tenant with a disk of 10,000 long names, and enough of everything else for a large response."""

    def __init__(self, server):
        self.server, self.tenant = server, Tenant(server, "loud")
        api = DiskApi.of(server, self.tenant.root)
        self.disk = disk = api.create("big")
        self.cursor = disk.head()
        ann = self.tenant.user("ann").s3
        disk.share("manager", user="ann")
        self.paths = [f"{FOLDER}file{number:05}{LONG}" for number in range(10_000)]
        small = [f"few/{number:03}{LONG}" for number in range(SOME)]
        disk.fill({FOLDER[: end.end()]: None for end in re.finditer("/", FOLDER)} | dict.fromkeys(self.paths, b"x"))
        deleted = [f"{FOLDER}gone{number:03}{LONG}" for number in range(500)]
        disk.fill({"few/": None} | dict.fromkeys(small, bytes(KIB)) | dict.fromkeys(deleted, b"x"))
        self.small, self.visitor = small, new_link(server, disk, "few/")
        self.sender = new_link(server, disk, "few/", "upload")
        check(disk.s3.delete_many("big", [f"<![CDATA[{path}]]>" for path in deleted]).ok, "filling the trash")
        in_parallel(api.s3, lambda own, number: own.put("big", "edited", b"%d" % number))
        in_parallel(api.s3, lambda own, number: own.create_bucket(f"{'b' * 59}{number:03}"))
        in_parallel(api.s3, lambda own, number: own.request("POST", f"/big/{'u' * 250}", [("uploads", "")]))
        self.upload = xml_text(api.s3.request("POST", "/big/parts", [("uploads", "")]).body, "UploadId")
        for first in (1, SOME + 1):
            in_parallel(api.s3, lambda own, number, first=first: own.request(
                "PUT", "/big/parts", [("partNumber", str(first + number)), ("uploadId", self.upload)], body=b"x"))
        for path in small:
            DiskApi(ann).disk("big").must("PUT", "favorites", path=path)
            DiskApi(ann).disk("big").must("POST", "links", {"path": path, "access": "download"})
        self.edited_id = App(ann, "ann").entry("big/edited")["oc:fileid"]
        succeeds(Upload(App(ann, "ann"), "chunks").begin())
        succeeds(Upload(App(ann, "ann"), "chunks").put("1", b"x"))
        self.root, self.ann = (Recorder("127.0.0.1", server.port, each.credentials) for each in (api.s3, ann))
        self.operator = Recorder("127.0.0.1", server.admin_port, ROOT)
        self.fill_iam()
        self.account = swift_api.Account.of(server, self.tenant.root)

    def fill_iam(self):
        def add_role(client, number):
            succeeds(client.send(*self.iam("CreateRole", RoleName=f"r{number}", AssumeRolePolicyDocument=json.dumps(TRUST))[1:]))
            return client.send(*self.iam("PutRolePolicy", RoleName=f"r{number}", PolicyName="p",
                                         PolicyDocument=json.dumps(ROLE_POLICY))[1:])

        in_parallel(self.disk.s3, add_role)
        self.tenant.iam("CreateGroup", GroupName="staff")
        self.tenant.iam("CreatePolicy", PolicyName="p", PolicyDocument=json.dumps(ROLE_POLICY).replace("&", ""))

    def iam(self, action, **fields):
        body = urllib.parse.urlencode({"Action": action, "Version": "2010-05-08", **fields}).encode()
        headers = {"host": f"127.0.0.1:{self.server.port}", "content-type": "application/x-www-form-urlencoded"}
        sign(self.tenant.root, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service="iam")
        return self.root.send("POST", "/", {**headers, "content-length": str(len(body))}, body)

    def swift(self, target, method="GET", body=b""):
        headers = {"x-auth-token": self.account.token, "accept": "application/json", "content-length": str(len(body))}
        return self.root.send(method, self.account.path + target, headers, body)

    def largest(self):
        """The largest response of each API."""
        app = App(self.ann, "ann")
        return {
            "S3": self.root.request("GET", "/big", [("list-type", "2")]),
            "Swift": self.swift("/big?format=xml"),
            "WebDAV": Dav(self.root, "big").request("PROPFIND", FOLDER, {"depth": "1"}, propfind_body(UNKNOWN_PROPERTIES)),
            "the disk API": DiskApi(self.root).disk("big").call("GET", "children", path=FOLDER, limit=10_000),
            "a listing of Nextcloud": app.propfind(f"big/{FOLDER}", names=UNKNOWN_PROPERTIES),
            "a search of Nextcloud": app.send("SEARCH", "/_nc/remote.php/dav", {"content-type": "text/xml"}, SEARCH),
            "IAM": self.iam("GetAccountAuthorizationDetails", MaxItems=1000),
            "the admin API": self.operator.request("GET", "/admin/v1/tenants/loud/disks/big/trash"),
        }

    def routes(self):
        """(API, name, request) for all routes that list or search, and others with large responses."""
        root, largest = self.root, self.largest()
        disk, app, dav = DiskApi(self.ann).disk("big"), App(self.ann, "ann"), "/_nc/remote.php/dav"
        console = Console(self.server.admin_port)
        console.must("POST", "session", {"access_key": self.tenant.root.access_key, "secret_key": self.tenant.root.secret_key})
        reads = b'{"targets": ["big/search?q=file&limit=100", "big/trash"]}'
        session = {"cookie": console.cookie, "x-gabion-console": console.key, "content-length": str(len(reads))}
        trash = app.send("PROPFIND", f"{dav}/trashbin/ann/trash")
        trashed = re.findall("<d:href>(.*?)</d:href>", fetch(trash).body.decode())[-1]
        ticket = parsed(self.sender.request("POST", "uploads", name="film", size=MIB))["upload"]
        subjects = {"UserName": "ann", "GroupName": "staff", "RoleName": "r0", "PolicyArn": "arn:aws:iam::loud:policy/p"}

        def propfind(path):
            return app.send("PROPFIND", path, {"depth": "1"}, propfind_body(UNKNOWN_PROPERTIES))

        def ocs(route):
            return app.send("GET", f"/_nc/ocs/v2.php/{route}", {"ocs-apirequest": "true", "accept": "application/json"})

        routes = {
            "S3": [("ListObjectsV2", largest["S3"]), ("ListObjects", root.request("GET", "/big")),
                   ("ListObjectVersions", root.request("GET", "/big", [("versions", "")])),
                   ("ListMultipartUploads", root.request("GET", "/big", [("uploads", "")])),
                   ("ListParts", root.request("GET", "/big/parts", [("uploadId", self.upload)])),
                   ("ListBuckets", root.request("GET", "/")),
                   ("ListTagsForResource",
                    root.request("GET", "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3Abig", headers={"x-amz-account-id": "loud"}))],
            "Swift": [("ListContainers", self.swift("?format=xml")), ("ListObjects", self.swift("/big?limit=500")),
                      ("ListObjects", self.swift("/big?versions&limit=500"))],
            "WebDAV": [("PROPFIND", Dav(root, "big").request("PROPFIND", "few/", {"depth": "1"}))],
            "Nextcloud": [("PROPFIND", app.propfind("big/few")), ("Search", largest["a search of Nextcloud"]),
                          ("ListFavorites", app.request("REPORT", "", body=FAVORITES.encode())),
                          ("ListParts", propfind(f"{dav}/uploads/ann/chunks")),
                          ("ListTrash", trash), ("ListTrash", propfind(trashed)),
                          ("ListHistory", propfind(f"{dav}/versions/ann/versions/{self.edited_id}")),
                          ("ListSearchProviders", ocs("search/providers")),
                          ("Search", ocs("search/providers/files/search?term=file&limit=100")),
                          ("ListLinks", ocs("apps/files_sharing/api/v1/shares")),
                          ("FindPeople", ocs("apps/files_sharing/api/v1/sharees?search=a"))],
            "disk": [*((f"List{route.title()}", disk.call("GET", route))
                       for route in ("nodes", "activity", "trash", "favorites", "links", "members", "moves", "locks",
                                     "approvals")),
                     *((f"List{route.title()}", disk.api.call("GET", route)) for route in ("disks", "devices")),
                     ("ListChildren", disk.call("GET", "children", path=FOLDER)),
                     ("ListChanges", disk.call("GET", "changes", cursor=self.cursor)),
                     ("ListHistory", disk.call("GET", "history", path="edited")),
                     ("Search", disk.call("GET", "search", q="file")), ("FindPeople", disk.call("GET", "people", q="a")),
                     ("ReadContents", disk.call("POST", "contents", {"files": [{"path": path} for path in self.small[:40]]}))],
            "links": [("ListFolder", root.send("GET", self.visitor.target("list", {}), {})),
                      ("ListParts", root.send("GET", self.sender.target("parts", {"upload": ticket}), {}))],
            "console": [("disk-reads", self.operator.send("POST", "/console/api/disk-reads", session, reads))],
            "IAM": [(name, self.iam(name, **subjects)) for name in declared("IAM")],
            "MinIO": [(name, root.request("GET", f"/minio/admin/v3/{name}", [("all", "true"), ("listType", "all")]))
                      for name in declared("MinIO")],
            "admin": list(self.admin_routes()),
        }
        return [(api, name, request) for api, requests in routes.items() for name, request in requests]

    def admin_routes(self):
        """None in place of a request that is left out."""
        for path, methods in json.loads((CHECKOUT / DECLARATIONS["admin"][0]).read_text())["paths"].items():
            name = methods.get("get", {}).get("operationId", "")
            if ADMIN_PARAMETERS_NOT_WALKED.search(path):
                yield name, None
            elif re.fullmatch(LISTS, name):
                yield name, self.operator.request("GET", path.format(tenant="loud", disk="big", bucket="big", user="ann"))


def declared(api):
    path, pattern = DECLARATIONS[api]
    names = re.findall(pattern, (CHECKOUT / path).read_text())
    check(names, f"{path} declares no route that lists")
    return names


def holds_memory(server, least):
    """Whether the budget counts that much, and not just for the moment in which a response is built."""
    before = budget_used(server)
    time.sleep(0.03)
    return budget_used(server) == before >= least


def walk(scene):
    """The client repeats each request until the kernel's buffers are full, so that a response stays in the server's memory."""
    server, routes, counted = scene.server, scene.routes(), collections.Counter()
    for api in DECLARATIONS:
        lacking = collections.Counter(declared(api)) - collections.Counter(name for of, name, _ in routes if of == api)
        check_equal(list(lacking), [], f"the routes of {api} that the walk lacks")
    for api, name, request in routes:
        if request is None:
            continue
        response = fetch(request)
        check(response.ok, f"{name} of {api}: {response}")
        if (size := len(response.body)) <= UNCOUNTED:
            continue
        counted[api] += 1
        connection = send_unread(request, 1 + SOCKET_BUFFER // size)
        wait_until(lambda size=size: holds_memory(server, min(size, 128 * KIB)), 30, f"{name} of {api} counts")
        close_all(server, [connection])
    say(f"of {len(routes)} routes, these have large responses, which count: {dict(counted)}")
    check_equal(set(DECLARATIONS) - set(counted), {"MinIO"}, "the APIs without a large response")


def readers_are_served(name, request, clients):
    """Together they need more than the tenant's share. A pause of the whole machine looks like clients that stopped reading, so
    there are further attempts."""
    with ThreadPoolExecutor(clients) as pool:
        for _ in range(3):
            statuses = collections.Counter(pool.map(lambda _: fetch(request).status, range(clients)))
            say(f"{clients} clients that read {name}: {dict(statuses)}")
            if statuses.keys() <= {200, 207}:
                return
    check(False, f"clients that read {name} are refused")


def flood(scene, quiet, name, request, meanwhile=lambda: None):
    server, began = scene.server, time.monotonic()
    connections = [send_unread(request) for _ in range(CLIENTS)]

    def serves_others():
        succeeds(quiet.get("quiet", "0"))
        check_equal(len(quiet.list("quiet")), SOME, "the keys of another tenant")
        return all(map(status_of, connections))

    wait_until(serves_others, 120, f"all requests to {name} have a response", step=0.2)
    statuses = collections.Counter(map(status_of, connections))
    say(f"{name}: {dict(statuses)} after {time.monotonic() - began:.1f} s; at most {server.memory()[1] // MIB} MiB so far")
    # Nextcloud's apps get 429 in place of 503. The admin port takes fewer connections.
    refusals = {429, 503, CLOSED} if request.port == server.admin_port else {429, 503}
    check(statuses.keys() & refusals and statuses.keys() - refusals in ({200}, {207}), f"the statuses of {name}: {statuses}")
    check(largest_send_queue(request.port) < MIB // 2, f"the kernel holds whole responses to {name}")
    check(serves_others() and server.cluster_status(), f"the operator gets no status beside {name}")
    succeeds(quiet.put("quiet", "0", bytes(5 * MIB)))
    check_equal(len(scene.disk.s3.list("big", "edited")), 1, "a small listing of the same tenant")
    meanwhile()
    close_all(server, connections)


def slow_reader_finishes(scene, quiet, name, request):
    """Its listing has begun before the flood, and reads its further pages when the tenant has no room left."""
    slow = Dav(scene.root, "big").request("PROPFIND", FOLDER, {"depth": "1"})
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", slow.port, timeout=120)) as connection:
        connection.request(slow.method, slow.target, slow.body, slow.headers)
        response = connection.getresponse()
        flood(scene, quiet, name, request,
              lambda: check_equal(response.read().count(b"file0"), 2 * len(scene.paths), "the names that a slow reader gets"))


def changes_keep_their_word(scene):
    """Each request deletes one object. Its other names make the response large, and nobody reads it."""
    client, bucket, count = scene.disk.s3, f"{'b' * 59}000", 60
    padding = "".join(f"<Object><Key>{number}{'>' * 1000}</Key></Object>" for number in range(999))

    def delete(number):
        body = f"<Delete><Object><Key>{number}</Key></Object>{padding}</Delete>".encode()
        digest = base64.b64encode(hashlib.md5(body).digest()).decode()
        return send_unread(scene.root.request("POST", f"/{bucket}", [("delete", "")], {"content-md5": digest}, body))

    for key in (*map(str, range(count)), "bulk"):
        succeeds(client.put(bucket, key, b"x"))
    connections = [delete(number) for number in range(count)]
    wait_until(lambda: all(map(status_of, connections)), 120, "all deletions have a response")
    statuses = [status_of(connection) for connection in connections]
    say(f"DeleteObjects: {dict(collections.Counter(statuses))}")
    check_equal(set(statuses), {200, 503}, "the statuses of unread deletions")
    check_equal([client.head(bucket, str(number)).ok for number in range(count)], [status == 503 for status in statuses],
                "the objects that are left")

    invalid_names = b"\n".join([b"/" * 1000] * 999)
    report = json.loads(succeeds(fetch(scene.swift("?bulk-delete", "POST", f"{bucket}/bulk\n".encode() + invalid_names))).body)
    check_equal((report["Number Deleted"], client.head(bucket, "bulk").status), (1, 404), "a bulk deletion with many failures")
    response = scene.disk.call("POST", "operations", {"operations": [put_operation(b"", path=f"new{n}") for n in range(1000)]})
    check_equal(len(scene.disk.s3.list("big", "new0")), int(response.ok), f"the files of a batch with status {response.status}")
    close_all(scene.server, connections)


def body(directory):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    arguments = ["--memory-total", str(MEMORY), "--memory-wait", str(MEMORY_WAIT), "--threads", "2"]
    # An allocation beyond the limit ends the node. Mappings count even if they are unused, so the threads get smaller stacks,
    # and the allocator returns its address space.
    limited = ["prlimit", f"--data={MEMORY}", f"--stack={2 * MIB}", binary()]
    with Server(directory / "server", 1, arguments, environment={"MALLOC_CONF": "retain:false"}, command=limited) as server:
        scene = Scene(server)
        quiet = S3("127.0.0.1", server.port, Admin(server).key("tenant", "create", "quiet"))
        succeeds(quiet.create_bucket("quiet"))
        in_parallel(quiet, lambda own, number: own.put("quiet", f"{number}{LONG if number else ''}", b"x"))
        walk(scene)
        largest = scene.largest()
        readers_are_served("small listings", scene.swift("/big?prefix=few/"), 200)
        for name, clients in {"S3": 30, "Swift": 3, "the disk API": 8, "a search of Nextcloud": 3, "IAM": 30}.items():
            readers_are_served(name, largest[name], clients)
        changes_keep_their_word(scene)
        for name, request in scene.largest().items():
            (slow_reader_finishes if name == "S3" else flood)(scene, quiet, name, request)


if __name__ == "__main__":
    run_test(body)
