"""restic, unmodified: init, backup, a second snapshot, check --read-data, restore, forget with prune; and backups that are locked,
which survive whoever has stolen the credentials."""

import json

from client import MIB, Client, check_same_tree, client_test, write_file, write_tree
from outcome import check, need, say
from score import passed


def body(server, work):
    client = Client(server, work, {"RESTIC_REPOSITORY": f"s3:{server.endpoint}/backups/repo", "RESTIC_PASSWORD": "test",
                                   "RESTIC_CACHE_DIR": str(work / "cache")})

    def restic(*arguments):
        return client.run("restic", *arguments)

    say(client.run("restic", "version").strip())
    restic("init")
    write_tree(work / "tree", large=40 * MIB)
    restic("backup", "tree")
    restic("check", "--read-data")
    restic("restore", "latest", "--target", work / "first")
    check_same_tree(work / "first/tree", work / "tree", "the first restore")
    passed("files", "backup, check and restore")
    write_file(work / "tree/later.bin", 3 * MIB, 123)
    (work / "tree/one").unlink()
    restic("backup", "tree")
    restic("restore", "latest", "--target", work / "second")
    check_same_tree(work / "second/tree", work / "tree", "the second restore")
    restic("forget", "--keep-last", "1", "--prune")
    restic("check", "--read-data")
    check(restic("snapshots", "--json").count('"short_id"') == 1, "one snapshot is left")
    restic("restore", "latest", "--target", work / "third")
    check_same_tree(work / "third/tree", work / "tree", "the restore after prune")
    passed("files", "forget with prune")
    locked(client, work)


def locked(client, work):
    def aws(*arguments, code=0):
        return client.run("/usr/bin/aws", "--endpoint-url", client.server.endpoint, *arguments, code=code)

    aws("s3api", "create-bucket", "--bucket", "locked", "--object-lock-enabled-for-bucket")
    aws("s3api", "put-object-lock-configuration", "--bucket", "locked", "--object-lock-configuration",
        '{"ObjectLockEnabled":"Enabled","Rule":{"DefaultRetention":{"Mode":"COMPLIANCE","Days":30}}}')
    repository = f"s3:{client.server.endpoint}/locked/repo"
    client.run("restic", "-r", repository, "init")
    client.run("restic", "-r", repository, "backup", "tree")
    aws("s3", "rm", "--recursive", "--quiet", "s3://locked")  # the thief
    release = tuple(int(part) for part in client.run("restic", "version").split()[1].split(".")[:2])
    client.run("restic", "-r", repository, "snapshots", code=10 if release >= (0, 17) else 1)  # there is no repository
    found = json.loads(aws("s3api", "list-object-versions", "--bucket", "locked"))
    for version in found["Versions"][:3]:
        aws("s3api", "delete-object", "--bucket", "locked", "--key", version["Key"], "--version-id", version["VersionId"],
            "--bypass-governance-retention", code=254)
    markers = [{"Key": marker["Key"], "VersionId": marker["VersionId"]} for marker in found["DeleteMarkers"]]
    aws("s3api", "delete-objects", "--bucket", "locked", "--delete", json.dumps({"Objects": markers}))
    client.run("restic", "-r", repository, "restore", "--no-lock", "latest", "--target", work / "fourth")
    check_same_tree(work / "fourth/tree", work / "tree", "the restore after a theft")
    passed("locks", "locked backups outlive their deletion")


if __name__ == "__main__":
    need("restic", "aws")
    client_test(body)
