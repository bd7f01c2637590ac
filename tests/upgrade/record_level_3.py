"""What feature level 3 stores, for record_drives.py. Each step takes its Recorder. continue_level_3.py continues this work.

The tenant "firm" has most of it. The steps of earlier levels also store the owners of places, the nodes' homes, the codes in the
block index, the sequences that replicas skip, and the names of directory users.
"""

import contextlib
import json
import urllib.parse
from datetime import datetime, timezone

from disk_api import DiskApi
from disk_dav import Dav
from disk_tenant import allow, succeeds
from minio_admin import MinioAdmin, policy_of
from outcome import check_equal, wait_until
from record_level_1 import PASSWORD, TINY, WAIT, disk_of
from record_level_2 import SUBSCRIPTION, live_data
from s3 import Credentials, Unknown, xml_text
from swift_api import send

FIRM = ("--tenant", "firm")
MOVING = {f"moving/{number}": b"%d" % number for number in range(30)}
OWNS_PAGES = 512 * 1024
MINIO_RULES = (
    "<Expiration><Days>3650</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
    "<DelMarkerExpiration><Days>30</Days></DelMarkerExpiration>",
    "<NoncurrentVersionExpiration><NewerNoncurrentVersions>3</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
)


def add_user(r, name, key_name=None):
    r.drives.admin("user", "create", *FIRM, name)
    r.remember(key_name or name, r.drives.admin("key", "create", *FIRM, name))


def create_disk(r, name, manager="heir"):
    DiskApi(r.drives.client(r.keys["firm"])).create(name).share("manager", user=manager)
    return disk_of(r, manager, name)


def create_link(disk, path, access):
    return urllib.parse.urlsplit(disk.must("POST", "links", {"path": path, "access": access})["url"]).path


def layout(r):
    """A second code width in the ring, and fixed weights. Other weights would follow the size of the replaying machine's disk."""
    admin = r.drives.admin
    admin("class", "set", "STANDARD_IA", "1+1" if len(r.drives.servers) == 1 else "2+1", "--yes")
    for drive in admin("drive", "ls")["items"]:
        admin("drive", "weight", drive["name"], "100GiB", "--yes", WAIT)


def people(r):
    """Gus has handed over and is deleted. Pat is renamed. Each name has a new user, who inherits nothing."""
    admin = r.drives.admin
    r.remember("firm", admin("tenant", "create", "firm"))
    for name in ("gus", "pat", "heir", "mover"):
        add_user(r, name)
    admin("user", "set", *FIRM, "gus", "--display-name", "Gus 张")
    admin("group", "create", *FIRM, "sales", "--display-name", "Sales Team")
    disk = create_disk(r, "handed", "gus")
    disk.put("file", b"handed")
    r.expect_of("link", None, b"handed", url=create_link(disk, "file", "download"), route="content")
    r.send("firm", "PUT", "/named")
    data = r.store("firm", "named", "file", TINY)
    principals = {"AWS": [f"arn:aws:iam::firm:user/{name}" for name in ("gus", "pat")]}
    r.document("firm", "/named", "policy", json.dumps(policy_of(allow("s3:GetObject", "named/*", Principal=principals))))
    admin("user", "handover", *FIRM, "gus", "--to", "heir", "--yes")
    admin("user", "delete", *FIRM, "gus", "--yes")
    admin("user", "rename", *FIRM, "pat", "patricia")
    r.expect("pat", "named", "file", data)
    for name in ("gus", "pat"):
        add_user(r, name, f"second {name}")
        r.expect(f"second {name}", "named", "file", status=403)
    r.expect_of("disk", "heir", route="handed/history", query={"path": "file"})
    r.expect_of("disk", "heir", route="handed/members")
    for noun in ("user", "group"):
        r.expect_output(noun, "ls", *FIRM)


def minio_forms(r):
    """A translated policy, a restricted service account, a disabled group, lifecycle actions and an ARN."""
    mc, reads = MinioAdmin(r.drives.servers[0], Credentials(*r.keys["root"])), policy_of(allow("s3:GetObject", "imitated/*"))
    r.send("root", "PUT", "/imitated")
    rules = "".join(f"<Rule><ID>{n}</ID><Status>Enabled</Status>{action}</Rule>" for n, action in enumerate(MINIO_RULES))
    r.document("root", "/imitated", "lifecycle", f"<LifecycleConfiguration>{rules}</LifecycleConfiguration>")
    data = r.store("root", "imitated", "file", TINY)
    r.document("root", "/imitated", "notification", SUBSCRIPTION.replace("arn:gabion", "arn:minio"))
    for name in ("lifecycle", "notification"):
        r.expect("root", "imitated", query={name: ""})
    mc.must("PUT", "add-canned-policy", policy_of(allow("s3:*", "imitated", "imitated/*")), name="all")
    for name, policies in (("app", ["all"]), ("seller", [])):
        r.keys[name] = [name, PASSWORD]
        mc.add_user(Credentials(name, PASSWORD), *policies)
    made = mc.must("PUT", "add-service-account", {"targetUser": "app", "name": "job", "policy": reads})
    r.remember("job", made["credentials"])
    r.expect("job", "imitated", "file", data)
    r.expect("job", "imitated", status=403)
    r.drives.admin("group", "create", "sales")
    r.drives.admin("group", "add", "sales", "seller")
    mc.set_policies("sales", "all", is_group="true")
    mc.must("PUT", "set-group-status", group="sales", status="disabled")
    r.expect("seller", "imitated", "file", status=403)


def disk_entries(r):
    """On the disk "desk": a reused name, a visitor's uploads of which one is seen, a kept folder, a lock and a finished move."""
    disk, other = create_disk(r, "desk"), create_disk(r, "shelf")
    disk.fill({"inbox/": None, "reused": b"first", "locked": b"locked", "moved": b"first"})
    disk.delete("reused")
    disk.put("reused", b"second")
    r.expect_of("disk", "heir", route="desk/trash")
    inbox = create_link(disk, "inbox", "upload")
    for name in ("seen", "unseen"):
        succeeds(send(r.drives.servers[0], "PUT", f"{inbox}/upload?name={name}", body=b"sent"))
    disk.must("PUT", "seen", node=disk.entry("inbox/")["id"], up_to=disk.entry("inbox/seen")["content"])
    r.expect_of("disk", "heir", route="desk/children", query={"path": "inbox/", "marks": "true"}, backed_up=False)
    r.put("heir", "shelf", "kept/last", b"last")
    create_link(other, "kept", "download")
    Dav(disk.s3, "desk").lock("locked")
    r.expect("firm", "desk", "locked", status=423, method="DELETE", backed_up=False)
    r.expect_of("disk", "heir", route="desk/locks", backed_up=False)
    cursor = disk.head()
    r.drives.admin("kms", "create", *FIRM, "named")
    disk.put("moved", b"second", kms_key="named")
    disk.must("POST", "moves", {"nodes": [disk.entry("moved")["id"]], "disk": "shelf", "parent": "root"})
    r.expect_of("disk", "heir", route="desk/changes", query={"cursor": cursor}, backed_up=False)
    r.expect_of("disk", "heir", route="shelf/history", query={"path": "moved"})


def conditional_upload(r):
    """It began while its key was free, and the key has been written since."""
    upload = xml_text(r.send("firm", "POST", "/named/taken", [("uploads", "")], {"if-none-match": "*"}).body, "UploadId")
    part = r.send("firm", "PUT", "/named/taken", [("partNumber", "1"), ("uploadId", upload)], body=b"late")
    r.store("firm", "named", "taken", TINY)
    r.live["conditional"] = {"id": upload, "etag": part.headers["etag"]}


def restore_points(r):
    """One disk is rewound, and one restored in place. Each has a cursor that has seen what was undone."""
    admin, disks = r.drives.admin, [create_disk(r, name) for name in ("rewound", "undone")]
    for disk in disks:
        disk.put("file", b"good")
    admin("backup", "now", "main", WAIT)
    cursor, then = disks[0].head(), datetime.now(timezone.utc).isoformat()
    for disk in disks:
        disk.put("file", b"bad")
        r.expect("heir", disk.name, "file", b"good")
        for route in ("restore-point", "changes"):
            r.expect_of("disk", "heir", route=f"{disk.name}/{route}", query={"cursor": disk.head()}, backed_up=False)
    check_equal(disks[0].must("POST", "rewind", {"cursor": cursor})["failed"], 0, "the failures of a rewind")
    admin("backup", "now", "main", WAIT)
    admin("backup", "restore", "main", *FIRM, "--bucket", "undone", "--in-place", "--at", then, "--yes", WAIT)
    admin("backup", "now", "main", WAIT)


def large_shard(r):
    """A shard that owns its pages. It is at the remote, which stores it only once."""
    far = r.outside.client()
    succeeds(far.create_bucket("large"))
    succeeds(far.put("large", "shard", live_data(r, "large", OWNS_PAGES)))


def leave_work(r):
    """A node is in maintenance, and a move between disks has begun. A request limit keeps the move from ending."""
    if len(r.drives.servers) == 3:
        r.drives.admin("node", "maintenance", "n3", "--for", "2h")
    source, target = create_disk(r, "source", "mover"), create_disk(r, "target", "mover")
    source.fill(MOVING)
    order = {"nodes": [source.entry("moving/")["id"]], "disk": target.name, "parent": "root"}
    r.drives.admin("limit", "set", *FIRM, "--user", "mover", "--requests", "6")
    with contextlib.suppress(Unknown):
        DiskApi.of(r.drives.servers[0], source.s3.credentials, timeout=0.3).disk("source").call("POST", "moves", order)
    watched = disk_of(r, "firm", "source")
    wait_until(lambda: 0 < len(watched.children("moving/")) < len(MOVING), 30, "the move is under way", step=0.5)


EARLY = (people, minio_forms)  # before the restart
LATE = (disk_entries, conditional_upload)
