"""Unmodified S3 and Swift clients on a disk: `aws s3 sync` and the `swift` command see the same files as the disk API."""

import shutil

from client import MIB, Client, check_same_tree, write_file, write_tree
from disk_api import DiskApi
from outcome import check, check_equal, need, run_test
from server import ROOT, Server


def check_disk(disk, folder, local, text):
    """The disk's folder has the files and folders of the local one."""
    wanted = {
        folder + str(path.relative_to(local)) + ("/" if path.is_dir() else ""): None if path.is_dir() else path.read_bytes()
        for path in local.rglob("*")
    }
    got = disk.contents(folder)
    check_equal(sorted(got), sorted(wanted), f"{text}: the paths")
    check(got == wanted, f"{text}: other bytes")


def aws_sync(server, disk, work):
    client, tree = Client(server, work, {"AWS_ENDPOINT_URL": server.endpoint}), work / "tree"

    def sync(*arguments):
        return client.run("aws", "--endpoint-url", server.endpoint, "s3", "sync", "--no-progress", *arguments)

    write_tree(tree, large=9 * MIB)
    sync(tree, "s3://files/tree")
    check_disk(disk, "tree/", tree, "s3 sync")
    disk.move("tree", "renamed")
    check_equal(sync(tree, "s3://files/renamed").strip(), "", "a sync after the folder was renamed")
    before, edited = disk.head(), disk.entry("renamed/small/a.txt")
    shutil.copytree(tree, work / "original")
    shutil.rmtree(tree / "ümlaut")
    (tree / "one").unlink()
    write_file(tree / "small/a.txt", 2000, 99)
    sync(tree, "s3://files/renamed", "--delete")
    check_disk(disk, "renamed/", tree, "s3 sync --delete")
    check_equal(disk.entry(edited["path"])["id"], edited["id"], "the id of an overwritten file")
    check("renamed/one" in [entry["path"] for entry in disk.trash()], "a file that sync deleted is not in the trash")
    check_equal(disk.must("POST", "rewind", {"cursor": before})["failures"], [], "the failures of a rewind")
    sync("s3://files/renamed", tree, "--delete")
    check_same_tree(tree, work / "original", "s3 sync after a rewind")


def swift(server, disk, work):
    settings = {"ST_AUTH": f"{server.endpoint}/auth/v1.0", "ST_USER": ROOT.access_key, "ST_KEY": ROOT.secret_key}
    client = Client(server, work, settings)

    def run(*arguments):
        return client.run("swift", "--retries", "0", *arguments)

    write_tree(work / "sent", large=3 * MIB)
    run("upload", "files", "sent")
    check_disk(disk, "sent/", work / "sent", "swift upload")
    disk.move("sent", "moved")
    check_equal(run("list", "files", "--prefix", "moved/s", "--delimiter", "/"), "moved/small/\n", "swift list")
    run("download", "files", "--prefix", "moved/", "--output-dir", "back")
    check_same_tree(work / "back/moved", work / "sent", "swift download after a rename")
    run("post", "files", "moved/one", "--meta", "Color:blue")
    check("blue" in run("stat", "files", "moved/one"), "swift stat does not show the metadata")
    run("copy", "files", "moved/large.bin", "--destination", "/files/copy")
    run("delete", "files", "moved/large.bin")
    disk.do("restore", path="moved/large.bin")
    check(disk.read("copy") == disk.read("moved/large.bin") == (work / "sent/large.bin").read_bytes(), "a copy or restored file")


def body(directory):
    with Server(directory / "server", drives=6) as server:
        disk, work = DiskApi.of(server).create("files"), directory / "work"
        work.mkdir()
        aws_sync(server, disk, work)
        swift(server, disk, work)


if __name__ == "__main__":
    need("aws", "swift")
    run_test(body)
