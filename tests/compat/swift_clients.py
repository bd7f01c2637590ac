"""Unmodified clients of the Swift API. Usage: swift_clients.py swift|openstack|rclone|restic"""

import json
import sys

from client import MIB, Client, check_same_file, check_same_tree, write_file, write_tree
from outcome import check, check_equal, need, run_test
from server import Server
from swift_api import Account, send
from tenancy import Admin, client as s3_client


def v1_settings(server, key):
    return {"ST_AUTH": f"{server.endpoint}/auth/v1.0", "ST_USER": "acme:root", "ST_KEY": key.secret_key}


def v3_settings(server, key):
    return {"OS_AUTH_URL": f"{server.endpoint}/v3", "OS_IDENTITY_API_VERSION": "3", "OS_PROJECT_NAME": "acme", "OS_USERNAME": "root",
            "OS_PASSWORD": key.secret_key, "OS_USER_DOMAIN_NAME": "Default", "OS_PROJECT_DOMAIN_NAME": "Default"}


def swift(server, work, key):
    client = Client(server, work, v1_settings(server, key))
    account, s3 = Account.of(server, key), s3_client(server, key)

    def run(*arguments):
        return client.run("swift", "--retries", "0", *arguments)

    write_tree(work / "tree", large=3 * MIB + 7)
    run("upload", "files", "tree", "--meta", "Färbung:hell", "--meta", "Farbe:grün")
    run("download", "files", "--output-dir", "back")
    check_same_tree(work / "back/tree", work / "tree", "upload and download")
    check("grün" in run("stat", "files", "tree/one"), "stat does not show the metadata")
    check_equal(run("list", "files", "--prefix", "tree/s", "--delimiter", "/"), "tree/small/\n", "a listing")
    large = work / "tree/large.bin"
    for name, flags, header in (("dlo", [], "x-object-manifest"), ("slo", ["--use-slo"], "x-static-large-object")):
        if not flags and "--use-dlo" in client.run("swift", "upload", "--help"):
            flags = ["--use-dlo"]  # newer releases default to SLO
        run("upload", "files", large, "--object-name", name, "--segment-size", MIB, *flags)
        check(header in account.must("HEAD", f"files/{name}").headers, f"{name} lacks {header}")
        run("download", "files", name, "--output", name)
        check_same_file(work / name, large, name)
        check(s3.get("files", name).body == large.read_bytes(), f"S3 reads other bytes from the {name}")
    check_equal(len(account.names("files_segments")), 8, "the segments")
    run("copy", "files", "tree/one", "--destination", "/copies/one")
    run("post", "--meta", "Temp-URL-Key:key")
    url = run("tempurl", "GET", "600", "/v1/AUTH_acme/copies/one", "key").strip()
    check_equal(send(server, "GET", url).body, (work / "tree/one").read_bytes(), "a temporary URL")
    check(s3.multipart("files", "from S3 ä", [large.read_bytes() * 2, b"end"]).ok, "a multipart upload")
    Client(server, work, v3_settings(server, key)).run("swift", "download", "files", "from S3 ä", "--output", "multipart")
    check((work / "multipart").read_bytes() == large.read_bytes() * 2 + b"end", "Swift reads other bytes from a multipart upload")
    run("delete", "files", "dlo", "slo")
    check_equal(account.names("files_segments"), [], "the segments of deleted objects")
    for number in range(30):  # enough for a bulk deletion
        account.must("PUT", f"files/{number}", body=b"")
    run("delete", "--all")
    check_equal(account.names(), [], "after delete --all")


def openstack(server, work, key):
    client = Client(server, work, v3_settings(server, key))

    def run(*arguments):
        return client.run("openstack", *arguments)

    write_file(work / "ä b.bin", 300_000, 1)
    run("container", "create", "files")
    run("object", "create", "files", "ä b.bin")
    run("object", "set", "--property", "color=red", "files", "ä b.bin")
    shown = json.loads(run("object", "show", "-f", "json", "files", "ä b.bin"))
    check_equal((shown["content-length"], [*shown["properties"].values()]), ("300000", ["red"]), "object show")
    run("object", "save", "--file", "back", "files", "ä b.bin")
    check_same_file(work / "back", work / "ä b.bin", "object save")
    application = Client(server, work, {"OS_AUTH_URL": f"{server.endpoint}/v3", "OS_AUTH_TYPE": "v3applicationcredential",
                                        "OS_APPLICATION_CREDENTIAL_ID": key.access_key,
                                        "OS_APPLICATION_CREDENTIAL_SECRET": key.secret_key})
    check_equal(application.run("openstack", "object", "list", "-f", "value", "files"), "ä b.bin\n", "an application credential")
    run("container", "delete", "--recursive", "files")
    check_equal(Account.of(server, key).names(), [], "after container delete")


def rclone(server, work, key):
    (work / "rclone.conf").write_text("[g]\ntype = swift\nenv_auth = true\nchunk_size = 2M\n")
    client = Client(server, work, {**v3_settings(server, key), "RCLONE_CONFIG": str(work / "rclone.conf"), "RCLONE_RETRIES": "1"})

    def run(*arguments, text=True):
        return client.run("rclone", *arguments, text=text)

    write_tree(work / "tree", large=5 * MIB + 7)
    run("copy", "tree", "g:files/tree")
    run("check", "tree", "g:files/tree")
    run("copy", "g:files/tree", "back")
    check_same_tree(work / "back", work / "tree", "copy there and back")
    check_equal(run("cat", "--offset", 2 * MIB - 5, "--count", 10, "g:files/tree/large.bin", text=False),
                (work / "tree/large.bin").read_bytes()[2 * MIB - 5:2 * MIB + 5], "a range across segments")
    run("moveto", "g:files/tree/small/a.txt", "g:files/moved ä")
    check_equal(run("cat", "g:files/moved ä", text=False), (work / "tree/small/a.txt").read_bytes(), "a server-side move")
    (work / "tree/large.bin").unlink()
    run("sync", "tree", "g:files/tree")
    run("check", "--download", "tree", "g:files/tree")
    account = Account.of(server, key)
    check_equal(account.names("files_segments"), [], "the segments of a deleted file")
    run("purge", "g:files")
    check_equal(account.names(), ["files_segments"], "after purge")


def restic(server, work, key):
    client = Client(server, work, {**v1_settings(server, key), "RESTIC_REPOSITORY": "swift:backups:/repo", "RESTIC_PASSWORD": "test",
                                   "RESTIC_CACHE_DIR": str(work / "cache")})
    write_tree(work / "tree", large=8 * MIB)
    client.run("restic", "init")
    client.run("restic", "backup", "tree")
    write_file(work / "tree/large.bin", 2 * MIB, 123)
    client.run("restic", "backup", "tree")
    client.run("restic", "forget", "--keep-last", "1", "--prune")
    client.run("restic", "check", "--read-data")
    client.run("restic", "restore", "latest", "--target", "back")
    check_same_tree(work / "back/tree", work / "tree", "the restore after prune")


def body(directory):
    with Server(directory / "server", drives=6) as server:
        (directory / "work").mkdir()
        scenario = {"swift": swift, "openstack": openstack, "rclone": rclone, "restic": restic}[sys.argv[1]]
        scenario(server, directory / "work", Admin(server).key("tenant", "create", "acme"))


if __name__ == "__main__":
    need(sys.argv[1])
    run_test(body)
