"""The key store of one server: keys are rotated under load, disabled and destroyed, and with them the data of tenants, buckets and
objects. Receipts are genuine, and nothing is left of a destroyed key in any file of the drives. Nor is there ever anything of what
clients store, or of their secret keys. Who has the drives as they were before opens nothing without the master key of then."""

import json
import os
import secrets
import shutil
import threading
from types import SimpleNamespace

from operator_cli import wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from server import ROOT, Server
from stolen import Owner
from tenancy import Admin, client, genuine


def files(server):
    return [path for drive in server.drives for path in drive.rglob("*") if path.is_file()]


def content(server, path):
    """As somebody with the node key reads it."""
    try:
        return server.owner.read(path)
    except FileNotFoundError:  # it was replaced meanwhile
        return b""


def wrapped_material(server, key_id):
    """The 60 bytes that the master key made of the key's first version, out of the record that names the key."""
    record = b"\x0a\x10" + bytes.fromhex(key_id)
    for path in files(server):
        data = content(server, path)
        at = data.find(record)
        if at >= 0:
            start = data.index(b"\x12\x3c", at) + 2
            return data[start:start + 60]
    check(False, f"no file has the record of key {key_id}")


def traces(server, material):
    return [str(path) for path in files(server) if material in content(server, path)]


def key_id(admin, name):
    return next(key["id"] for key in json.loads(admin.run("--json", "kms", "ls"))["items"] if key["name"] == name)


def nothing_in_the_clear(server, admin):
    """Small objects, large ones and parts. The search does find names, which only the node key encrypts."""
    root = admin.key("tenant", "create", "discreet")
    s3, marker = client(server, root), os.urandom(32)
    check(s3.create_bucket("diary").ok, "a bucket")
    for size in (1, 300, 30_000):
        check(s3.put("diary", f"page{size}", marker * size).ok, "an object")
    check(s3.multipart("diary", "volume", [marker * 170_000, marker]).ok, "an object of two parts")
    check_equal(s3.get("diary", "page1").body, marker, "what is stored")
    check(traces(server, b"diary"), "no file has the name of the bucket")
    check_equal(traces(server, marker), [], "files with what a client has stored")
    for credentials in (root, ROOT):
        check_equal(traces(server, credentials.secret_key.encode()), [], "files with a secret key")
    say("nothing in the clear")


def rotation(server, admin):
    s3 = client(server, ROOT)
    check(s3.create_bucket("busy").ok, "a bucket")
    ending, failures, written = threading.Event(), [], []

    def use(number):
        own = client(server, ROOT)
        while not ending.is_set():
            name, body = f"{number}-{len(written)}", str(len(written)).encode() * (3000 if number else 30000)
            if not own.put("busy", name, body).ok:
                failures.append(name)
            written.append((name, body))
            if own.request("GET", f"/busy/{name}").body != body:
                failures.append(name)

    users = [threading.Thread(target=use, args=(number,)) for number in range(3)]
    for user in users:
        user.start()
    for version in (2, 3):
        wait_until(lambda many=len(written) + 20: len(written) > many, 20, "clients go on")
        check(f"version\t{version}" in admin.run("kms", "rotate", "default"), "a new version")

    def all_wrapped_anew():
        progress = json.loads(admin.run("--json", "kms", "ls")).get("rewrapping")
        return progress and progress["ended"] and progress["seen"] >= 20
    wait_until(all_wrapped_anew, 30, "the data keys are wrapped anew")
    ending.set()
    for user in users:
        user.join()
    check(not failures, f"nobody notices a rotation: {failures}")
    for name, body in written:
        check_equal(s3.request("GET", f"/busy/{name}").body, body, f"{name} after the rotations")
    say("rotation under load")


def disabling(server, admin):
    s3 = client(server, ROOT)

    def refused():
        answer = s3.request("GET", "/busy/0-0")
        return answer.status == 400 and b"KMS.DisabledException" in answer.body
    check(s3.put("busy", "0-0", b"here").ok, "an object")
    admin.run("kms", "disable", "default")
    wait_until(refused, 1, "a disabled key is refused within a second")
    check_equal(s3.put("busy", "other", b"x").status, 400, "for writing as well")
    admin.run("kms", "enable", "default")
    wait_until(lambda: s3.request("GET", "/busy/0-0").body == b"here", 1, "enabled again")
    admin.run("kms", "delete", "default", "--days", "3", code=2)
    admin.run("kms", "delete", "default", "--days", "7")
    wait_until(refused, 1, "so is one that waits for its deletion")
    wait_code(server, "TENANT_KEY_ENDING")
    admin.run("kms", "cancel-deletion", "default")
    wait_code_gone(server, "TENANT_KEY_ENDING")
    admin.run("kms", "enable", "default")
    wait_until(lambda: s3.request("GET", "/busy/0-0").body == b"here", 1, "kept after all")
    say("disabled keys")


def destroyed_key(server, admin):
    root = admin.key("tenant", "create", "acme")
    acme = client(server, root)
    check(acme.create_bucket("secrets").ok and acme.put("secrets", "plan", b"x" * 100_000).ok, "a tenant's data")
    material = wrapped_material(server, key_id(admin, "acme"))
    check(traces(server, material), "the drives have its wrapped key")
    admin.run("kms", "destroy", "acme", code=1)  # nobody says that he means it
    receipt = genuine(server, admin, admin.run("kms", "destroy", "acme", "--confirm", "acme"))
    check_equal(acme.request("GET", "/secrets/plan").status, 400, "its data, as soon as the command has returned")
    check_equal((receipt["tracesErasedOn"], receipt["tracesLeftOn"]), (["n1"], []), f"the receipt {receipt}")
    check("unreadableSince" in receipt, f"the receipt {receipt}")
    check_equal(traces(server, material), [], "files with the wrapped key")
    server.restart()
    check_equal(client(server, root).request("GET", "/secrets/plan").status, 400, "after a restart")
    check_equal(traces(server, material), [], "files with the wrapped key after a restart")
    say("a destroyed key")


def destroyed_data(server, admin):
    s3 = client(server, ROOT)
    for name in ("one", "two"):
        check(s3.create_bucket(name).ok and all(s3.put(name, f"k{i}", b"data").ok for i in range(5)), "buckets")
    admin.run("destroy", "object", "one", "none", "--confirm", "none", code=4)
    receipt = genuine(server, admin, admin.run("destroy", "object", "one", "k1", "--confirm", "k1"))
    check_equal((receipt["objects"], receipt["bytes"]), (1, 4), f"the receipt {receipt}")
    check_equal((s3.request("GET", "/one/k1").status, s3.request("GET", "/one/k2").status), (404, 200), "one object alone")
    genuine(server, admin, admin.run("destroy", "bucket", "one", "--confirm", "one"))
    check_equal((s3.request("GET", "/one/k2").status, s3.request("GET", "/two/k2").status), (404, 200), "one bucket alone")
    say("an object and a bucket")


def destroyed_bucket(directory):
    """What is destroyed with a bucket is its alone: neither the tenant's other buckets nor copies there."""
    master, data = directory / "master", os.urandom(300_000)
    master.write_text(secrets.token_hex(32))
    environment = {"GABION_MASTER_KEY_FILE": str(master)}
    server = Server(directory / "original", drives=3, environment=environment, arguments=["--gc-grace", "1", "--erase-within", "8"])
    with server:
        admin, s3 = Admin(server), client(server, ROOT)
        for bucket in ("plans", "photos"):
            check(s3.create_bucket(bucket).ok and s3.put(bucket, "one", data).ok, "a bucket and an object")
        check(s3.put("photos", "copy", b"", {"x-amz-copy-source": "/plans/one"}).ok, "a copy in another bucket")
        check(s3.put("plans", "two", data).ok, "an object that nobody copies")

        def drives():
            return json.loads(admin.run("--json", "drive", "ls"))["items"]

        def shards():
            return sum(drive["shards"] or 0 for drive in drives())
        wait_until(lambda: shards() == 9, 10, "the drives tell what they have")
        server.stop()
        server.owner = Owner(server.drives, master.read_text())
        copies = [shutil.copytree(drive, directory / "old" / drive.name) for drive in server.drives]
        old = SimpleNamespace(drives=copies, owner=server.owner)
        server.start()
        s3 = client(server, ROOT)
        receipt = genuine(server, admin, admin.run("destroy", "bucket", "plans", "--confirm", "plans"))
        key = receipt["keys"][0]
        check(key["name"].startswith("default#") and "destroyed" in key["versions"][0], f"the receipt {receipt}")
        check_equal(receipt["tracesLeftOn"], [], f"nodes with traces of the key, by {receipt}")
        check_equal(traces(server, wrapped_material(old, key["id"])), [], "files with the bucket's wrapped key")
        check_equal(s3.request("GET", "/plans/one").status, 404, "what was in the bucket")
        for name in ("one", "copy"):
            check(s3.get("photos", name).body == data, f"photos/{name} is another one")
        admin.run("cluster", "rotate-master-key", "--wait")
        check(s3.get("photos", "copy").body == data, "photos/copy is another one under the new master key")
        wait_until(lambda: shards() == 6, 90, "the drives are told to remove what is gone")
        wait_until(lambda: not any("oldestRemoved" in drive for drive in drives()), 60, "it is erased within its time")
    copy = Server(directory / "copy", drives=old.drives, environment=environment)
    copy.start(wait=False)
    check(copy.wait_exit() != 0, "the drives as they were are opened by the new master key")
    say("a bucket, and old copies of the drives")


def orders_are_recorded(admin):
    def details():
        records = map(json.loads, admin.run("audit", "export").splitlines())
        return [json.loads(record["detail"]) for record in records if record["type"] == "admin" and "detail" in record]
    wait_until(lambda: any("object" in detail and detail["dryRun"] is False for detail in details()), 10,
               "the audit log says which object was destroyed, and that it was no dry run", step=0.3)
    check({"days": 7} in details(), "the audit log does not say when a key was to go")


def deleted_tenant(server, admin):
    root = admin.key("tenant", "create", "gone")
    gone = client(server, root)
    for bucket in ("first", "second"):
        check(gone.create_bucket(bucket).ok and all(gone.put(bucket, f"k{i}", b"data").ok for i in range(20)), "a tenant's data")
    check_equal(admin.run("destroy", "tenant", "gone", "--dry-run"), "keys\tgone\nbuckets\tgone:first\nbuckets\tgone:second\n",
                "what would go")
    admin.run("tenant", "delete", "gone", "--yes", code=6)
    admin.run("tenant", "delete", "gone", "--with-data", code=1)
    receipt = genuine(server, admin, admin.run("tenant", "delete", "gone", "--with-data", "--confirm", "gone"))
    check_equal((receipt["tenant"], receipt["objects"], receipt["bytes"]), ("gone", 40, 160), f"the receipt {receipt}")
    admin.run("tenant", "show", "gone", code=4)
    check_equal(gone.request("GET", "/first/k1").status, 403, "nobody of it is let in")
    say("a tenant with its data")


def body(directory):
    with Server(directory / "server", drives=3) as server:
        admin, server.owner = Admin(server), Owner(server.drives)
        nothing_in_the_clear(server, admin)
        rotation(server, admin)
        disabling(server, admin)
        destroyed_key(server, admin)
        destroyed_data(server, admin)
        deleted_tenant(server, admin)
        orders_are_recorded(admin)
    destroyed_bucket(directory)
    say("keys")


if __name__ == "__main__":
    run_test(body)
