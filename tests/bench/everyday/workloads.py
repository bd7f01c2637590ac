"""Fixed amounts of everyday work, which compare.py measures and hot_files.py profiles.

Each workload takes a folder and `measured`, and does its work inside `with measured(name, process_ids)`. Most objects are small,
because large ones spend their time in libraries and in the kernel.
"""

import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

from disaster import Repository
from disk_dav import Dav
from disk_tenant import Tenant, allow, succeeds
from health import wait_settled
from operator_cli import admin
from outcome import check, check_equal
from server import ROOT, Server, binary, clean_environment
from swift_api import Account
from sync_client import Scene
from trio import start_trio

MIX = [("1KiB", 6000, 32), ("4KiB-128KiB", 1000, 16), ("16MiB", 2, 2)]  # size, objects, connections
CONNECTIONS = 4
FILES = {f"folder {number % 10}/file {number}.txt": os.urandom(100_000 if number % 7 == 0 else 2000) for number in range(200)}
FOLDERS = sorted({os.path.dirname(name) + "/" for name in FILES})


def generate(server, operations, key=ROOT):
    environment = clean_environment(server.directory) | {"AWS_ACCESS_KEY_ID": key.access_key, "AWS_SECRET_ACCESS_KEY": key.secret_key}
    for number, (size, objects, connections) in enumerate(MIX):
        for operation in operations:
            options = f"--bucket mix{number} --op {operation} --size {size} --objects {objects} --concurrency {connections} --once"
            done = subprocess.run([binary(), "bench", "--endpoint", server.endpoint, *options.split()], env=environment,
                                  capture_output=True, text=True, timeout=600, check=False)
            check(done.returncode == 0, f"gabion bench {options}: {done.stderr}{done.stdout}")


def in_parallel(client, work):
    """Calls `work` with each connection and a name of its own."""
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(lambda number: work(client.clone(), f"work{number}"), range(CONNECTIONS)))


def use_s3(server, client):
    def work(s3, bucket):
        succeeds(s3.create_bucket(bucket))
        for name, data in list(FILES.items())[:60]:
            for response in (s3.multipart(bucket, name, [data]), s3.head(bucket, name), s3.get(bucket, name, {"range": "bytes=9-99"}),
                             s3.copy(bucket, "copy", bucket, name), s3.delete(bucket, name)):
                succeeds(response)
        check_equal(len(s3.list("mix0")), MIX[0][1], "the listed objects")

    generate(server, ["put", "get --no-prefill", "get --no-prefill"], client.credentials)
    in_parallel(client, work)
    succeeds(client.delete_many("mix1", list(client.list("mix1"))))


def s3(directory, measured):
    with Server(directory) as server:
        user = Tenant(server, "acme").user("application", allow("s3:*", "*"))
        with measured("s3", [server.pid()]):
            use_s3(server, user.s3)


def cluster(directory, measured):
    nodes = start_trio(directory, 2)
    with measured("s3 on three nodes", [node.pid() for node in nodes]):
        use_s3(nodes[1], nodes[1].s3())
    for node in nodes:
        node.kill()


def swift(directory, measured):
    def work(client, container):
        def send(method, path, body=b""):
            headers = {"host": client.host, "x-auth-token": account.token, "content-length": str(len(body))}
            succeeds(client.send(method, f"{account.path}/{container}{path}".replace(" ", "%20"), headers, body))

        send("PUT", "")
        for method in ("PUT", "GET", "HEAD", "GET", "POST", "DELETE"):
            for name, data in FILES.items():
                send(method, f"/{name}", data if method == "PUT" else b"")
            for folder in FOLDERS:
                send("GET", f"?format=json&prefix={folder}")

    with Server(directory) as server:
        account = Account.of(server)
        with measured("swift", [server.pid()]):
            in_parallel(server.s3(), work)


def webdav(directory, measured):
    def work(client, top):
        dav = Dav(client, f"files/{top}")
        for folder in ("", *FOLDERS):
            succeeds(dav.request("MKCOL", folder))
        for name, data in FILES.items():
            succeeds(dav.request("PUT", f"{name}.part", body=data))
            succeeds(dav.transfer("MOVE", f"{name}.part", name))
            succeeds(dav.request("PROPFIND", os.path.dirname(name), {"depth": "1"}))
        for name in list(FILES)[::5]:
            succeeds(dav.request("UNLOCK", name, {"lock-token": dav.lock(name).strip("()")}))
        for method in ("GET", "DELETE"):
            for name in FILES:
                succeeds(dav.request(method, name))

    with Server(directory) as server:
        tenant = Tenant(server, "acme")
        tenant.api.create("files")
        with measured("webdav", [server.pid()]):
            in_parallel(tenant.api.s3, work)


def sync(directory, measured):
    with Server(directory / "server") as server:
        scene = Scene(directory, Tenant(server, "acme"), "files")
        writer, reader = (scene.computer(name).start() for name in ("writer", "reader"))
        files = {f"part {part}/{name}": data + bytes([part]) for part in range(8) for name, data in FILES.items()}
        edits = {name: data + b"edited" for name, data in list(files.items())[::4]}
        with measured("sync", [server.pid(), writer.daemon.pid, reader.daemon.pid]):
            for changes in (files, edits):
                writer.write(changes)
                for name, data in changes.items():
                    reader.wait_file(name, data)
        writer.stop()
        reader.stop()


def maintenance(directory, measured):
    repository = Repository(directory)
    with Server(directory / "server") as server:
        generate(server, ["put"])
        with measured("backup", [server.pid()]):
            repository.add(server)
    drive = server.drives[-1]
    shutil.rmtree(drive)
    drive.mkdir()
    with server, measured("rebuild", [server.pid()]):
        admin(server, "drive", "replace", f"n1/{drive.name}", "--with", str(drive), "--yes", "--wait")
        wait_settled(server, healthy=False)
        check(server.metric_sum("gabion_rebalance_bytes_total") > 0, "the drive was not rebuilt")
    with Server(directory / "new") as new, measured("restore", [new.pid()]):
        repository.restore(new, "--yes", "--wait")


WORKLOADS = (s3, cluster, swift, webdav, sync, maintenance)


def run_workload(workload, build, directory, measured):
    os.environ.update(GABION=str(build.resolve() / "gabion"), GABION_TOOLS=str(build.resolve()))
    workload(directory / "work", measured)
    shutil.rmtree(directory / "work")
