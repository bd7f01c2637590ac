"""Unmodified WebDAV clients on a disk: all five suites of litmus, cadaver, and rclone's WebDAV backend."""

import os
import re
import shutil
import subprocess

from client import MIB, ODD_KEYS, Client, check_same_file, check_same_tree, write_file, write_tree
from disk_api import DiskApi
from outcome import check, check_equal, need, run_test, say
from server import ROOT, Server
from swift_api import Account

LITMUS_TESTS = {"basic": 16, "copymove": 13, "props": 30, "locks": 41, "http": 4}


def litmus(client, disk, url):
    output = client.run("litmus", "--keep-going", url, ROOT.access_key, ROOT.secret_key)
    summaries = re.findall(r"summary for `(\w+)': of (\d+) tests run: (\d+) passed", output)
    remarks = [line.rpartition("\r")[2] for line in output.split("\n") if re.search("FAIL|WARNING|SKIPPED", line)]
    check(not remarks, "litmus:\n" + "\n".join(remarks))
    check_equal(summaries, [(suite, str(count), str(count)) for suite, count in LITMUS_TESTS.items()], "the suites of litmus")
    check("litmus/" in disk.walk(), "litmus did not work on the disk")


def cadaver(client, disk, url):
    work = client.directory
    (work / ".netrc").write_text(f"machine 127.0.0.1 login {ROOT.access_key} password {ROOT.secret_key}\n")
    sent = write_file(work / "sent.bin", 300_000, 1)
    commands = ["mkcol docs", "cd docs", 'put sent.bin "a b.bin"', 'propset "a b.bin" color blue', 'copy "a b.bin" copy.bin',
                "move copy.bin moved.bin", "propget moved.bin color", "lock moved.bin", "discover moved.bin", "put sent.bin moved.bin",
                "unlock moved.bin", "ls", "get moved.bin back.bin", 'delete "a b.bin"', "mkcol gone", "rmcol gone", "quit"]
    done = subprocess.run(["cadaver", url], input="\n".join(commands) + "\n", env=client.environment, cwd=work, capture_output=True,
                          text=True, timeout=120, check=False)
    output = done.stdout + done.stderr
    check(done.returncode == 0 and not re.search("failed|Could not", output), f"cadaver:\n{output}")
    for shown in ("Value of color is: blue", "Scope: exclusive", r"moved\.bin +300000"):
        check(re.search(shown, output), f"cadaver did not show {shown!r}:\n{output}")
    check_same_file(work / "back.bin", sent, "cadaver's download")
    check_equal(sorted(disk.walk()), ["docs/", "docs/moved.bin"], "what cadaver left")


def rclone(client, disk, url):
    tree, back = client.directory / "tree", client.directory / "back"
    # The ownCloud dialect adds modification times.
    client.environment.update({"RCLONE_CONFIG_DAV_TYPE": "webdav", "RCLONE_CONFIG_DAV_URL": url, "RCLONE_CONFIG_DAV_VENDOR": "owncloud",
                               "RCLONE_CONFIG_DAV_USER": ROOT.access_key, "RCLONE_RETRIES": "1", "RCLONE_LOW_LEVEL_RETRIES": "1",
                               "RCLONE_CONFIG_DAV_PASS": client.run("rclone", "obscure", ROOT.secret_key).strip()})
    write_tree(tree, large=9 * MIB)
    for seed, name in enumerate(ODD_KEYS):
        write_file(tree / "odd" / name, 100, seed)
    client.run("rclone", "sync", tree, "dav:tree")
    check_equal(disk.entry("tree/one")["mtime_ns"], 1_600_000_000 * 10**9, "the modification time that rclone sent")
    check_equal(disk.read("tree/large.bin"), (tree / "large.bin").read_bytes(), "rclone's upload through S3")
    before = disk.head()
    client.run("rclone", "sync", tree, "dav:tree")
    check_equal(disk.changes(before)[0], [], "the changes of a second sync")
    folder = disk.entry("tree")["id"]
    client.run("rclone", "moveto", "dav:tree", "dav:renamed")
    check_equal(disk.entry("renamed")["id"], folder, "the id of a folder that rclone renamed")
    shutil.rmtree(tree / "small")
    client.run("rclone", "sync", tree, "dav:renamed")

    client.environment["RCLONE_CONFIG_DAV_VENDOR"] = "other"
    client.run("rclone", "copy", "dav:renamed", back, "--multi-thread-cutoff", "1M")
    check_same_tree(back, tree, "rclone's download")
    client.run("rclone", "copyto", "dav:renamed/one", "dav:copies/one")
    client.run("rclone", "purge", "dav:renamed")
    check_equal(sorted(disk.walk()), ["copies/", "copies/one"], "what rclone left")
    check("renamed/" in [entry["path"] for entry in disk.trash()], "a purged folder is not in the trash")


def dates(client, disk, url):
    settings = {"TYPE": "s3", "PROVIDER": "Other", "ENDPOINT": url.partition("/_dav")[0], "ACCESS_KEY_ID": ROOT.access_key,
                "SECRET_ACCESS_KEY": ROOT.secret_key, "UPLOAD_CUTOFF": "1k"}
    client.environment.update({f"RCLONE_CONFIG_STORE_{name}": value for name, value in settings.items()})
    tree = client.directory / "dated"
    for name, size in (("whole", 10), ("parts", 5000)):
        write_file(tree / name, size, 1)
    for nanos in (1_551_571_200_500_000_001, 1_400_000_000 * 10**9):  # the second time, only the dates have changed
        for file in tree.iterdir():
            os.utime(file, ns=(nanos, nanos))
        client.run("rclone", "sync", tree, f"store:{disk.name}")
        check_equal([entry["mtime_ns"] for entry in disk.children()], [nanos] * 2, "the dates that rclone sent through S3")
    check(disk.s3.put(disk.name, "odd", b"x", {"x-amz-meta-mtime": "yesterday"}).ok, "other uses of the name are ignored")
    Account.of(client.server).must("POST", f"{disk.name}/odd", {"x-object-meta-mtime": "12.5"})
    check_equal(disk.entry("odd")["mtime_ns"], 12_500_000_000, "a date as rclone's Swift backend sets it")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (litmus, cadaver, rclone, dates):
            name = case.__name__
            (directory / name).mkdir()
            case(Client(server, directory / name), DiskApi.of(server).create(name), f"{server.endpoint}/_dav/{name}/")
            say(name)


if __name__ == "__main__":
    need("litmus", "cadaver", "rclone")
    run_test(body)
