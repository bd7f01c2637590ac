"""Unknown is never absent: whatever fails around gabion-sync, it deletes nothing, says what is wrong and goes on with the rest.
Arguments choose cases."""

import contextlib
import hashlib
import http.server
import json
import os
import resource
import shutil
import stat
import subprocess
import threading
import urllib.parse
import zipfile
from concurrent.futures import ThreadPoolExecutor

from disk_api import DiskApi, parsed
from disk_tenant import Tenant, succeeds
from meddler import Exchange, Meddler
from outcome import can_mount, check, check_equal, need, wait_until
from relay import Relay
from server import ROOT, Server, free_port
from sync_client import SECONDS, check_same_tree, paths_in, read_tree, run_cases, write_tree

FILES = {"a.txt": b"a", "docs/": None, "docs/b.txt": b"b", "docs/deep/": None, "docs/deep/c.txt": b"c"}


def synced(scene, name="laptop", **options):
    computer = scene.computer(name, **options)
    computer.write(FILES)
    computer.sync()
    return computer


def check_both(scene, computer, want, text):
    check_same_tree(scene.disk.contents(), want, f"the disk {text}")
    check_same_tree(computer.tree(), want, f"the folder {text}")


def missing_folder(scene):
    laptop, other = synced(scene), scene.tenant.api.create("other-folder")
    laptop.add(f"{scene.server.endpoint}/{other.name}", scene.tenant.root, folder=laptop.home / "Other")
    laptop.start().wait_state("idle")
    laptop.folder.rename(laptop.home / "away")
    check("missing" in laptop.wait_state("stopped")["message"], "a folder that is gone")
    write_tree(laptop.home / "Other", {"goes-on": b"x"})
    wait_until(other.walk, SECONDS, "the other folder is still synced")
    laptop.folder.mkdir()  # as an empty mount point
    check("marker" in laptop.sync(code=9), "an empty folder in its place")
    check_equal(os.listdir(laptop.folder), [], "what is written to the mount point")
    (laptop.home / "away").rename(laptop.folder)
    laptop.write({"back": b"again"})
    wait_until(lambda: "back" in scene.disk.walk(), SECONDS, "the sync goes on by itself")

    shutil.rmtree(laptop.folder / ".gabion")
    shutil.rmtree(laptop.folder / "docs")
    check("gabion-sync add" in laptop.wait_state("stopped")["message"], "the status says how to repair a marker")
    check("repaired" in laptop.add(scene.url, scene.tenant.root), "add repairs it")
    laptop.sync()
    check_both(scene, laptop, FILES | {"back": b"again"}, "after the repair")


def unreadable_folder(scene):
    laptop = synced(scene)
    laptop.write({"new.txt": b"new", "locked.txt": b"locked"})
    for name in ("docs", "locked.txt"):
        (laptop.folder / name).chmod(0)
    output = laptop.sync(code=1).lower()
    check("docs: " in output and "locked.txt: " in output and "permission" in output, output)
    check_same_tree(scene.disk.contents(), FILES | {"new.txt": b"new"}, "the disk")
    laptop.folder.chmod(0)
    laptop.sync(code=9)
    for name in (".", "docs", "locked.txt"):
        (laptop.folder / name).chmod(0o700)
    laptop.sync()
    check_both(scene, laptop, FILES | {"new.txt": b"new", "locked.txt": b"locked"}, "once it is readable")


def unmounted_and_full_drive(scene):
    laptop = scene.bare_computer("laptop")
    laptop.folder.mkdir()
    if not can_mount(laptop.folder):
        return
    large = os.urandom(9 << 20)
    scene.disk.fill(FILES)
    succeeds(scene.disk.s3.put(scene.disk.name, "large.bin", large))
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "gabion", laptop.folder], check=True)
    try:
        laptop.add(scene.url, scene.tenant.root)
        laptop.write({"up.txt": b"up"})
        check("large.bin: The drive is full" in laptop.sync(code=1), "the cause is named")
        check_same_tree(laptop.tree(), FILES | {"up.txt": b"up"}, "the rest")
        subprocess.run(["mount", "-o", "remount,size=400m", laptop.folder], check=True)
        laptop.start().wait_file("large.bin", large)
        laptop.wait_state("idle")
        wait_until(lambda: subprocess.run(["umount", laptop.folder], check=False).returncode == 0, SECONDS,
                   "it can be unmounted", 0.5)
    finally:
        if os.path.ismount(laptop.folder):
            subprocess.run(["umount", "--lazy", laptop.folder], check=True)
    check("mounted" in laptop.wait_state("stopped")["message"], "the status of an unmounted folder")
    laptop.sync(code=9)
    check_same_tree(scene.disk.contents(), FILES | {"up.txt": b"up", "large.bin": large}, "the disk")


def lost_or_damaged_database(scene):
    laptop, want = synced(scene), dict(FILES)

    def overwrite(path, offset):
        with open(path, "r+b") as file:
            file.seek(offset)
            file.write(b"\xa5" * (path.stat().st_size - offset))
    for name, spoil in (("lost", lambda path: shutil.rmtree(laptop.state)), ("header", lambda path: overwrite(path, 0)),
                        ("pages", lambda path: overwrite(path, 4096))):
        spoil(next(laptop.state.glob("*/state.db")))
        (laptop.folder / "docs/b.txt").unlink()
        scene.disk.delete("a.txt")
        laptop.write({name: b"new"})
        laptop.status()
        output = laptop.sync()
        check_equal("set aside" in output, name != "lost", f"whether the user is told ({name}) in {output}")
        want[name] = b"new"
        check_both(scene, laptop, want, f"after a database with the damage {name}")


def database_fails_while_running(scene):
    laptop = synced(scene)
    laptop.start().wait_state("idle")
    limits = resource.prlimit(laptop.daemon.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(laptop.daemon.pid, resource.RLIMIT_FSIZE, (1, limits[1]))  # as if its drive were full
    laptop.write({"later": b"later"})
    check("database" in laptop.wait_state("stopped")["message"], "the cause is named")
    resource.prlimit(laptop.daemon.pid, resource.RLIMIT_FSIZE, limits)
    wait_until(lambda: "later" in scene.disk.walk(), SECONDS, "the daemon opens the database again")

    laptop.wait_state("idle")
    shutil.rmtree(laptop.state)
    check_equal(laptop.daemon.wait(SECONDS), 1, "the exit status of a daemon whose lock is deleted")
    laptop.start().sync()
    check_both(scene, laptop, FILES | {"later": b"later"}, "in the end")


def restored_server(scene):
    with Server(scene.directory / "server", drives=1) as server:
        disk, laptop = DiskApi.of(server).create("files"), scene.bare_computer("laptop")
        laptop.add(f"{server.endpoint}/files", ROOT)
        laptop.write(FILES)
        laptop.sync()
        server.stop()
        subprocess.run(["cp", "-a", server.drives[0], scene.directory / "backup"], check=True)
        server.start()
        laptop.write({"later/d.txt": b"after the backup", "a.txt": b"edited after the backup"})
        laptop.sync()
        server.stop()
        shutil.rmtree(server.drives[0])
        (scene.directory / "backup").rename(server.drives[0])
        server.start()
        disk.s3.close()
        for i in range(30):  # so that the feed is longer than it was
            disk.put(f"since/{i}", b"since the restore")
        laptop.sync()
        check_same_tree(laptop.tree(), disk.contents(), "the folder and the restored disk")
        tree = laptop.tree()
        check_equal([name for name in tree if name.startswith("a")], ["a.txt"], "the copies of the file that was edited")
        check({b"after the backup", b"edited after the backup", b"b", b"c"} <= set(tree.values()), f"something is lost: {tree}")
        check_equal(sum(name.startswith("since/") for name in tree), 31, "what was written since the restore")


def disk_made_again(scene):
    laptop, name = synced(scene), scene.disk.name
    scene.tenant.admin("destroy", "bucket", name, "--confirm", name)
    wait_until(lambda: not scene.disk.s3.request("HEAD", f"/{name}").ok, SECONDS, "the disk is gone")
    disk = scene.tenant.api.create(name)
    for _ in range(2):
        check("gabion-sync remove" in laptop.sync(code=9), "the way out is not named")
    check_equal((disk.contents(), laptop.tree()), ({}, FILES), "the new disk and the folder")
    laptop.run("remove", laptop.folder)
    laptop.add(scene.url, scene.tenant.root)
    laptop.sync()
    check_same_tree(disk.contents(), FILES, "the disk after the folder was added again")


def feed_of_destroyed_disk(scene):
    """The disk is emptied in several steps, and no client may see one."""
    disk = scene.disk
    disk.fill({str(number): b"x" for number in range(1100)})
    cursor = disk.head()
    with ThreadPoolExecutor() as pool:
        destruction = pool.submit(scene.tenant.admin, "destroy", "bucket", disk.name, "--confirm", disk.name)
        while (response := disk.call("GET", "changes", cursor=cursor, wait="1", limit="1")).ok and not destruction.done():
            check_equal(parsed(response)["changes"], [], "the changes of a disk that is being destroyed")
        destruction.result()
    check_equal(disk.call("GET", "changes", cursor=cursor).status, 404, "the feed of a destroyed disk")


def refused_download(scene):
    laptop, large = synced(scene), os.urandom(2 << 20)
    (laptop.folder / "docs").chmod(0o500)
    succeeds(scene.disk.s3.put(scene.disk.name, "docs/large", large))
    laptop.start().wait_state("failed")
    laptop.sync(code=1)
    (laptop.folder / "docs").chmod(0o700)
    laptop.wait_file("docs/large", large)
    check(laptop.status()["received_bytes"] < 2 * len(large), "the file was downloaded again")


def trash_gives_way(scene):
    laptop = scene.bare_computer("laptop")
    laptop.folder.mkdir()
    if not can_mount(laptop.folder):
        return
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=8m", "gabion", laptop.folder], check=True)
    try:
        laptop.add(scene.url, scene.tenant.root)
        laptop.start()
        for _ in range(6):
            content = os.urandom(2 << 20)
            succeeds(scene.disk.s3.put(scene.disk.name, "deck", content))
            laptop.wait_file("deck", content)
        laptop.stop()
    finally:
        subprocess.run(["umount", "--lazy", laptop.folder], check=True)


def mass_deletion(scene):
    many = {"many/": None} | {f"many/{i}": str(i).encode() for i in range(150)}
    scene.disk.fill(many)
    colleague = scene.tenant.user("colleague").s3.credentials
    scene.disk.share("editor", user="colleague")
    laptop, desktop = synced(scene), synced(scene, "desktop", key=colleague)

    shutil.rmtree(laptop.folder / "many")
    laptop.write({"new": b"goes on"})
    rest = FILES | {"new": b"goes on"}
    for _ in range(2):
        check("approve-deletes" in laptop.sync(code=5), "the output says what to do")
    check_same_tree(scene.disk.contents(), rest | many, "the disk while deletions are held")
    check_equal(laptop.status()["folders"][0]["held_on_server"]["count"], 151, "what the status holds without a daemon")
    laptop.says("Rejected 151 deletions", "reject-deletes")
    laptop.sync()
    check_both(scene, laptop, rest | many, "after rejecting")

    shutil.rmtree(laptop.folder / "many")
    laptop.says("No deletions", "approve-deletes")
    laptop.sync(code=5)
    laptop.says("Approved 151 deletions", "approve-deletes", laptop.folder)
    laptop.sync()
    check_both(scene, laptop, rest, "after approving")

    desktop.sync(code=5)
    check_same_tree(desktop.tree(), rest | many, "the other computer holds them too")
    check_equal(desktop.start().wait_state("held")["held_locally"]["count"], 151, "what the daemon holds")
    desktop.run("reject-deletes")
    desktop.sync()
    check_both(scene, desktop, rest | many, "after rejecting the server's deletion")
    scene.disk.delete("many/")
    desktop.sync(code=5)
    desktop.run("approve-deletes")
    wait_until(lambda: not (desktop.folder / "many").exists(), SECONDS, "the daemon deletes them")
    check_equal(len(desktop.trash()), 150, "the files in the local trash")


def unzip_over(computer, contents, year):
    with zipfile.ZipFile(computer.home / "old.zip", "w") as archive:
        for name, data in contents.items():
            archive.writestr(zipfile.ZipInfo(name, (year, 1, 1, 0, 0, 0)), data)
    with contextlib.ExitStack() as replaced:
        # Wine reports inode numbers as file ids. NTFS does not reuse an id, and Linux does not reuse the number of an open file.
        for name in contents if computer.is_windows else ():
            replaced.enter_context(open(computer.folder / name, "rb"))
        subprocess.run(["unzip", "-qo", archive.filename, "-d", computer.folder], check=True)


def older_files_unpacked(scene):
    def version(text, count=12):
        return {str(i): f"{text} {i}".encode() for i in range(count)}

    laptop = scene.computer("laptop")
    for text in "first", "second":
        laptop.write(version(text))
        laptop.sync()
    unzip_over(laptop, version("foreign"), 2010)
    laptop.sync()
    check_both(scene, laptop, version("foreign"), "after older files that are in no history")
    for decision, text in ("reject-deletes", "foreign"), ("approve-deletes", "first"):
        unzip_over(laptop, version("first"), 2001)
        check(decision in laptop.sync(code=5), "the choice is not named")
        check_same_tree(scene.disk.contents(), version("foreign"), "the disk while an old copy is held")
        laptop.run(decision)
        laptop.sync()
        check_both(scene, laptop, version(text), f"after {decision}")
    laptop.write(version("third"))
    laptop.sync()
    unzip_over(laptop, version("second", 3), 2002)
    laptop.sync()
    check_both(scene, laptop, version("third") | version("second", 3), "after a few earlier versions")


def first_sync_of_an_old_copy(scene):
    disk, laptop = scene.disk, scene.bare_computer("laptop")
    for data in b"old", b"newer":
        disk.put("known", data)
        succeeds(disk.s3.put(disk.name, "no digest", data))
    disk.put("other", b"newer")
    laptop.write(dict.fromkeys(["known", "no digest", "other"], b"old"))
    laptop.add(scene.url, scene.tenant.root)
    laptop.sync()
    (copy,) = laptop.folder.glob("other (conflict*")
    check_both(scene, laptop, dict.fromkeys(["known", "no digest", "other"], b"newer") | {copy.name: b"old"}, "in the end")


def full_quota(scene):
    laptop, large = scene.computer("laptop"), os.urandom(3 << 20)
    scene.tenant.admin("quota", "set", "--bucket", scene.disk.name, "--bytes", "2MiB")
    scene.disk.put("down.txt", b"down")
    laptop.write(FILES | {"large.bin": large})
    check("large.bin: The quota" in laptop.sync(code=1), "the cause is named")
    laptop.says("large.bin: The quota", "status")
    check_same_tree(scene.disk.contents(), FILES | {"down.txt": b"down"}, "the rest")
    check_equal(paths_in(laptop.start().wait_state("failed")["failures"]), ["large.bin"], "the failures")
    scene.tenant.admin("quota", "set", "--bucket", scene.disk.name, "--bytes", "20MiB")
    laptop.wait_state("idle")
    check_both(scene, laptop, FILES | {"down.txt": b"down", "large.bin": large}, "with a larger quota")


def revoked_key(scene):
    scene.tenant.user("bob")
    scene.tenant.set_password("bob", "Correct horse 7")
    scene.disk.share("editor", user="bob")
    laptop = scene.bare_computer("laptop")
    login = ("login", scene.server.endpoint, "--user", "acme/bob")
    laptop.run(*login, stdin="Correct horse 7\n")
    laptop.run("add", laptop.folder, scene.url)
    laptop.write(FILES)
    laptop.start().sync()
    device = json.loads(scene.tenant.admin("--json", "disk", "device", "ls", "bob"))["items"][0]
    scene.tenant.admin("disk", "device", "revoke", device["id"])
    laptop.write({"later": b"later"})
    laptop.says("gabion-sync login", "run", "--once", code=3)
    check_equal(laptop.wait_state("stopped")["cause"], "denied", "the status")
    laptop.run(*login, stdin="Correct horse 7\n")
    wait_until(lambda: "later" in scene.disk.walk(), SECONDS, "the daemon uses the next key")

    scene.disk.share("reader", user="bob")
    laptop.write({"new": b"new"})
    laptop.says("read-only", "run", "--once", code=1)
    check_same_tree(laptop.tree(), FILES | {"later": b"later", "new": b"new"}, "the folder of a reader")


def server_away(scene):
    relay = Relay(scene.server.port)
    laptop = synced(scene, endpoint=relay.endpoint)
    laptop.write({"offline": b"written offline"})
    scene.server.kill()
    laptop.says(relay.endpoint, "run", "--once", code=9)
    check(relay.endpoint in laptop.status()["folders"][0]["last_run"]["message"], "the status tells how the last run ended")
    laptop.start().wait_state("stopped")
    scene.server.start()
    scene.disk.s3.close()
    wait_until(lambda: "offline" in scene.disk.walk(), SECONDS, "the sync goes on by itself")
    laptop.wait_state("idle")
    laptop.stop()

    relay.reset(stall_after=0)  # a server that accepts connections and never responds
    laptop.start().wait_state("scanning")
    laptop.run("pause")
    laptop.run("resume")
    laptop.stop()
    check_both(scene, laptop, FILES | {"offline": b"written offline"}, "in the end")


class MockServer(http.server.ThreadingHTTPServer):
    """Lists `nodes` as a disk, and has the bytes CONTENT for each file."""

    CONTENT = b"from the server"

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            url = urllib.parse.urlsplit(self.path)
            status, body = self.server.respond(url.path.rpartition("/")[2] if url.path.startswith("/_disk/") else "")
            self.send_response(status)
            self.send_header("content-length", str(len(body)))
            self.send_header("x-gabion-revision", "r1")
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    def __init__(self):
        super().__init__(("127.0.0.1", free_port()), self.Handler)
        self.nodes, self.listing, self.is_expired = [], None, False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # the client has hung up

    def node(self, name, parent="root", kind="file", **members):
        self.nodes.append({"id": f"{len(self.nodes) + 1:032x}", "parent": parent, "name": name, "kind": kind, "revision": "r1",
                           "content": "c1", "size": len(self.CONTENT), "digest": hashlib.sha256(self.CONTENT).hexdigest(),
                           "mtime_ns": 1, **members})
        return self.nodes[-1]["id"]

    def respond(self, route):
        if route == "nodes" and self.listing:
            return self.listing
        if route == "changes" and self.is_expired:
            return 410, b'{"error": {"code": "CursorExpired", "message": "Expired."}}'
        if route == "losses":
            return 405, b'{"error": {"code": "MethodNotAllowed", "message": "This route takes POST."}}'
        documents = {"node": {"id": "root", "name": "", "kind": "folder", "path": ""},
                     "nodes": {"nodes": self.nodes, "cursor": "1"}, "changes": {"changes": [], "cursor": "1", "more": False}}
        return 200, json.dumps(documents[route]).encode() if route else self.CONTENT


def hostile_server(scene):
    mock, laptop, outside = MockServer(), scene.bare_computer("laptop"), scene.directory / "outside"
    write_tree(outside, {"victim": b"untouched"})
    laptop.add(f"http://127.0.0.1:{mock.server_port}/mock", ROOT)
    (laptop.folder / "link").symlink_to(outside)
    (laptop.folder / "file-link").symlink_to(outside if laptop.is_windows else outside / "victim")  # Wine hides a link to a file
    in_home = sorted(os.listdir(laptop.home))
    marker = (laptop.folder / ".gabion/folder-id").read_bytes()
    for name in ("../escaped", str(outside / "victim"), "..", ".", "", "nul\0byte", "link/victim", "n" * 256, "file-link"):
        mock.node(name)
    for folder in ("..", "link", ".gabion", "../../outside"):
        parent = mock.node(folder, kind="folder")
        mock.node("victim", parent)
        mock.node("folder-id", parent)
    mock.node("good", mode=0o6777)
    mock.node("forged", digest="0" * 64)
    mock.node("overlong", size=3)
    output = laptop.sync(code=1)
    check("forged: " in output and "overlong: " in output and "Cannot be synced" in output, output)
    check_equal(read_tree(outside), {"victim": b"untouched"}, "what is outside the folder")
    check_equal(sorted(os.listdir(laptop.home)), in_home, "the home directory")
    check_equal(laptop.tree(), {"good": mock.CONTENT}, "the folder")
    check_equal((laptop.folder / ".gabion/folder-id").read_bytes(), marker, "the marker")
    check_equal((laptop.folder / "good").stat().st_mode & (stat.S_ISUID | stat.S_ISGID | stat.S_IWOTH), 0, "dangerous mode bits")

    mock.is_expired = True
    error = json.dumps({"error": {"code": "InternalError", "message": "\x1b]0;title\x07"}}).encode()
    for mock.listing in ((500, error), (200, b'{"nodes": [], "cur'), (200, b"<html>Sign in</html>"), (200, b"[" * 100_000),
                         (200, b'{"nodes": [], "cursor": "1", "next": "again"}')):
        laptop.sync(code=9)
        check_equal(laptop.tree(), {"good": mock.CONTENT}, f"the folder after the listing {mock.listing}"[:100])
    mock.shutdown()


def server_too_old(scene):
    def as_release_0_5(exchange):
        if exchange.target.endswith("/losses"):
            error = {"error": {"code": "NoSuchRoute", "message": "The disk API has no such route."}}
            exchange.respond(404, {"Content-Type": "application/json"}, json.dumps(error).encode())
        else:
            exchange.forward()

    needed, newcomer = "release 0.6.0 or later", scene.bare_computer("newcomer")
    with Meddler(scene.server.port) as proxy:
        laptop = scene.computer("laptop", proxy.url)
        laptop.write({"kept": b"kept"})
        laptop.sync()
        laptop.write({"local": b"local"})
        scene.disk.put("remote", b"remote")
        proxy.rule = as_release_0_5
        proxy.requests.clear()
        laptop.says(needed, "run", "--once", code=9)
        laptop.says(needed, "login", proxy.url, "--user", "acme/alice", stdin="password\n", code=9)
        output = newcomer.add(f"{proxy.url}/another", scene.tenant.root, "--create", code=9)
        check(needed in output, f"add does not name the release: {output}")
        check_equal([line for line in proxy.requests if not line.startswith("GET ")], [], "the changes sent to an old server")
        check_same_tree(laptop.tree(), {"kept": b"kept", "local": b"local"}, "the folder of an old server")

        proxy.rule = Exchange.forward
        laptop.sync()
        check_both(scene, laptop, {"kept": b"kept", "local": b"local", "remote": b"remote"}, "after the server's upgrade")


def rules_come_first(scene):
    laptop = scene.computer("laptop")
    laptop.write({".gabionignore": b".env\n"})
    laptop.sync()
    desktop = scene.bare_computer("desktop")
    desktop.write({".env": b"secret"})
    desktop.add(scene.url, scene.tenant.root)
    desktop.sync()
    desktop.write({".gabionignore": b".env\nprivate/\n", "private/diary": b"mine", "Entwürfe/draft": b"text"})
    laptop.write({".gabionignore": ".env\nEntwürfe/\n".encode("cp1252")})
    laptop.sync()
    desktop.sync(code=(0, 4, 5))
    check_equal([path for path in scene.disk.contents() if not path.startswith(".gabionignore")], [], "what was uploaded")


def filed_before_its_folder_was_deleted(scene):
    laptop, desktop = scene.computer("laptop"), scene.computer("desktop")
    for name, order in (("one", (laptop, desktop)), ("two", (desktop, laptop))):
        laptop.write({f"Inbox/{name}": name.encode(), "Archive/": None})
        laptop.sync()
        desktop.sync()
        (laptop.folder / "Inbox" / name).rename(laptop.folder / "Archive" / name)
        shutil.rmtree(desktop.folder / "Inbox")
        for computer in 2 * order:
            computer.sync()
        check_equal([each.tree().get(f"Archive/{name}") for each in order], 2 * [name.encode()], "the filed document")


def login_to_another_tenant(scene):
    other, laptop = Tenant(scene.server, "globex"), scene.bare_computer("laptop")
    disks = [scene.disk, other.api.create(scene.disk.name)]
    for tenant in (scene.tenant, other):
        tenant.user("ann")
        tenant.set_password("ann", "Correct horse 7")
        tenant.admin("disk", "share", scene.disk.name, "--user", "ann", "--role", "editor")

    def log_in(tenant):
        laptop.run("login", scene.server.endpoint, "--user", f"{tenant.name}/ann", stdin="Correct horse 7\n\n")

    log_in(scene.tenant)
    laptop.run("add", laptop.folder, scene.url)
    log_in(other)
    laptop.write({"salaries": b"text"})
    laptop.sync()
    laptop.run("logout", scene.server.endpoint)
    log_in(other)
    check(f"--tenant {scene.tenant.name}" in laptop.sync(code=(1, 3)), "the folder does not ask for its own tenant")
    check_equal([list(disk.contents()) for disk in disks], [["salaries"], []], "the two disks")


CASES = [rules_come_first, filed_before_its_folder_was_deleted, login_to_another_tenant, missing_folder, unreadable_folder,
         unmounted_and_full_drive, lost_or_damaged_database, database_fails_while_running, restored_server, disk_made_again,
         feed_of_destroyed_disk, refused_download, trash_gives_way, mass_deletion, full_quota, revoked_key, server_away,
         hostile_server, server_too_old, older_files_unpacked, first_sync_of_an_old_copy]


if __name__ == "__main__":
    need("setpriv", "unzip")
    run_cases(CASES)
