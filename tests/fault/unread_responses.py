"""Responses count against the memory budget in every API. Each route that lists or searches holds memory while its client does not
read. Beside 1,000 unread responses of the largest size, a node stays within 1 GiB, refuses the rest, and serves everybody else."""

import collections
import contextlib
import re
import resource
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import swift_api
from console_api import Console
from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import Tenant, succeeds
from link_visitor import new_link
from load import KIB, MIB
from nextcloud_api import SPACES, App, Upload, propfind_body
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3
from server import ROOT, Server
from tenancy import Admin

MEMORY = 1024 * MIB
CLIENTS = 1000
LONG = "&" * 245  # five times as long in XML
FOLDER = f"{LONG}/{LONG}/{LONG}/"
SOME = 150  # entries with long names that make a response large
UNCOUNTED = 32 * KIB
SOCKET_BUFFER = 6 * MIB  # more than the kernel accepts for a client that does not read
XMLNS = " ".join(f'xmlns:{prefix}="{space}"' for prefix, space in SPACES.items())
SELECTED = "<d:prop><d:getetag/><oc:id/><d:displayname/></d:prop>"
SEARCH = (f"<d:searchrequest {XMLNS}><d:basicsearch><d:select>{SELECTED}</d:select><d:from><d:scope><d:href>/files/ann</d:href>"
          "<d:depth>infinity</d:depth></d:scope></d:from><d:where><d:like><d:prop><d:displayname/></d:prop>"
          "<d:literal>%file%</d:literal></d:like></d:where></d:basicsearch></d:searchrequest>").encode()
FAVORITES = f"<oc:filter-files {XMLNS}>{SELECTED}<oc:filter-rules><oc:favorite>1</oc:favorite></oc:filter-rules></oc:filter-files>"
# Each is named again for every file.
UNKNOWN_PROPERTIES = [f"oc:{'p' * 230}{number}" for number in range(250)]
# Their responses stay small here, or never end.
NOT_WALKED = {"ListDevices", "ListDisks", "ListMembers", "ListMoves", "ListLocks", "ListApprovals", "FindPeople",
              "ListBucketInventoryConfigurations", "ListenBucketNotification", "ListenNotification"}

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
    connection.connect(("127.0.0.1", request.port))
    connection.sendall(text)
    connection.setblocking(False)
    with contextlib.suppress(BlockingIOError):
        connection.send(text * (times - 1))
    return connection


def status_of(connection):
    """None while there is no response."""
    with contextlib.suppress(BlockingIOError):
        return int(connection.recv(12, socket.MSG_PEEK)[9:] or 0)
    return None


def budget_used(server):
    return server.metrics()["gabion_data_memory_used_bytes"]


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
        disk.fill({"few/": None, "bin/": None} | dict.fromkeys(small, bytes(KIB)) | {"bin" + path[3:]: b"x" for path in small})
        self.small, self.visitor = small, new_link(server, disk, "few/")
        check(disk.s3.delete_many("big", ["bin" + path[3:].replace("&", "&amp;") for path in small]).ok, "filling the trash")
        in_parallel(api.s3, lambda own, number: own.put("big", "edited", b"%d" % number))
        in_parallel(api.s3, lambda own, number: own.create_bucket(f"{'b' * 59}{number:03}"))
        in_parallel(api.s3, lambda own, number: own.request("POST", f"/big/{'u' * 250}", [("uploads", "")]))
        self.upload = re.search("<UploadId>(.*)</UploadId>", api.s3.request("POST", "/big/parts", [("uploads", "")]).body.decode())[1]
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
        self.account = swift_api.Account.of(server, self.tenant.root)

    def swift(self, target):
        return self.root.send("GET", self.account.path + target, {"x-auth-token": self.account.token})

    def largest(self):
        """The largest response of each API."""
        app = App(self.ann, "ann")
        return {
            "S3": self.root.request("GET", "/big", [("list-type", "2")]),
            "Swift": self.swift("/big?format=xml"),
            "WebDAV": Dav(self.root, "big").request("PROPFIND", FOLDER, {"depth": "1"}),
            "the disk API": DiskApi(self.root).disk("big").call("GET", "children", path=FOLDER, limit=10_000),
            "a listing of Nextcloud": app.propfind(f"big/{FOLDER}", names=UNKNOWN_PROPERTIES),
            "a search of Nextcloud": app.send("SEARCH", "/_nc/remote.php/dav", {"content-type": "text/xml"}, SEARCH),
        }

    def others(self):
        """All other routes that list or search."""
        disk, app, dav = DiskApi(self.ann).disk("big"), App(self.ann, "ann"), "/_nc/remote.php/dav"
        unknown, ocs = propfind_body(UNKNOWN_PROPERTIES), {"ocs-apirequest": "true", "accept": "application/json"}
        console = Console(self.server.admin_port)
        console.must("POST", "session", {"access_key": self.tenant.root.access_key, "secret_key": self.tenant.root.secret_key})
        reads = b'{"targets": ["big/search?q=file&limit=100", "big/trash"]}'
        session = {"cookie": console.cookie, "x-gabion-console": console.key, "content-length": str(len(reads))}
        operator = Recorder("127.0.0.1", self.server.admin_port, ROOT)
        return [
            *(self.root.request("GET", "/big", query) for query in ([], [("versions", "")], [("uploads", "")])),
            self.root.request("GET", "/big/parts", [("uploadId", self.upload)]),
            self.root.request("GET", "/"),
            *map(self.swift, ("?format=xml", "/big?limit=500", "/big?format=json&versions&limit=500")),
            *(disk.call("GET", route) for route in ("nodes", "activity", "trash", "favorites", "links")),
            disk.call("GET", "changes", cursor=self.cursor),
            disk.call("GET", "search", q="file"),
            disk.call("GET", "history", path="edited"),
            disk.call("POST", "contents", {"files": [{"path": path} for path in self.small[:40]]}),
            app.propfind("big/few"),
            app.request("REPORT", "", body=FAVORITES.encode()),
            *(app.send("PROPFIND", f"{dav}/{path}", {"depth": "1"}, unknown)
              for path in ("trashbin/ann/trash", f"versions/ann/versions/{self.edited_id}", "uploads/ann/chunks")),
            app.send("GET", "/_nc/ocs/v2.php/search/providers/files/search?term=file&limit=100", ocs),
            app.send("GET", "/_nc/ocs/v2.php/apps/files_sharing/api/v1/shares", ocs),
            self.root.send("GET", self.visitor.target("list", {}), {}),
            operator.send("POST", "/console/api/disk-reads", session, reads),
            operator.request("GET", "/admin/v1/tenants/loud/disks/big/trash"),
            operator.request("GET", "/admin/v1/openapi.json"),
        ]


def walk(server, requests):
    """The client repeats each request until the kernel's buffers are full, so that a response stays in the server's memory."""
    for request in requests:
        what, response = f"{request.method} {request.target[:70]}", fetch(request)
        check(response.ok and len(response.body) > UNCOUNTED, f"{what} must have a large response: {response}")
        connection = send_unread(request, 1 + SOCKET_BUFFER // len(response.body))
        wait_until(lambda connection=connection: status_of(connection) and budget_used(server) > UNCOUNTED, 30, f"{what} counts")
        close_all(server, [connection])
    served = collections.Counter()
    for name, count in server.metrics().items():
        if found := re.match(r'gabion_(?:s3|disk)_requests_total{operation="((?:List|Search|Find)\w*)",status="2xx"', name):
            served[found[1]] += count
    check_equal({name for name, count in served.items() if count == 0} - NOT_WALKED, set(), "listings that the walk lacks")
    say(f"{len(requests)} routes count against the budget")


def flood(scene, quiet, name, request):
    server, began = scene.server, time.monotonic()
    connections = [send_unread(request) for _ in range(CLIENTS)]

    def serves_others():
        succeeds(quiet.get("quiet", "0"))
        check_equal(len(quiet.list("quiet")), SOME, "the keys of another tenant")
        check(server.ready() and server.cluster_status(), f"the operator gets no status beside {name}")
        return all(map(status_of, connections))

    wait_until(serves_others, 120, f"all requests to {name} have a response")
    statuses, peak = collections.Counter(map(status_of, connections)), server.memory()[1]
    say(f"{name}: {dict(statuses)} after {time.monotonic() - began:.1f} s; at most {peak // MIB} MiB so far")
    check(serves_others() and peak < MEMORY, f"the node took {peak // MIB} MiB")
    check(statuses.keys() <= {200, 207, 503} and statuses[503] < CLIENTS, f"the statuses of {name}: {statuses}")
    succeeds(quiet.put("quiet", "0", bytes(5 * MIB)))
    check_equal(len(scene.disk.s3.list("big", "edited")), 1, "a small listing of the same tenant")
    close_all(server, connections)


def ordinary_crowd(scene):
    """More listings at once than the budget holds wait for each other, and none is refused."""
    request = scene.swift("/big?format=json&prefix=few/")
    with ThreadPoolExecutor(200) as pool:
        check_equal(set(pool.map(lambda _: fetch(request).status, range(200))), {200}, "the statuses of clients that read")


def body(directory):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Server(directory / "server", drives=1, arguments=["--memory-total", str(MEMORY), "--threads", "2"]) as server:
        # A node without a bound must not take the machine's memory. Stacks and unused mappings count for this limit too.
        resource.prlimit(server.pid(), resource.RLIMIT_DATA, (3 * MEMORY,) * 2)
        scene = Scene(server)
        quiet = S3("127.0.0.1", server.port, Admin(server).key("tenant", "create", "quiet"))
        succeeds(quiet.create_bucket("quiet"))
        in_parallel(quiet, lambda own, number: own.put("quiet", f"{number}{LONG if number else ''}", b"x"))
        largest = scene.largest()
        # The listing of Nextcloud has 600 MB.
        walk(server, [request for name, request in largest.items() if name != "a listing of Nextcloud"] + scene.others())
        ordinary_crowd(scene)
        for name, request in largest.items():
            flood(scene, quiet, name, request)


if __name__ == "__main__":
    run_test(body)
