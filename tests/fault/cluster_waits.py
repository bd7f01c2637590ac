"""Every `--wait` ends, and only when its work is done, with each kind of node as the endpoint and as the subject. The argument
selects a case."""

import json

from disaster import Repository
from mixed_cluster import BUCKET, KINDS, NO_ROLE, NON_MEMBER, VOTER, covers, run_case
from operator_cli import admin, admin_json, wait_code
from outcome import check, check_equal, run_test
from replication import add_remote, check_same_histories, must, put_rules, rule, versioned_bucket
from server import Server

REFUSED = 5
OTHER_KIND = {VOTER: NO_ROLE, NON_MEMBER: VOTER, NO_ROLE: NON_MEMBER}


def drives_of(cluster, node):
    return [drive for drive in admin_json(cluster.first, "drive", "ls")["items"] if drive["node"] == node.name]


def check_in_service(cluster, node, path):
    found = [drive for drive in drives_of(cluster, node) if drive["path"] == str(path) and drive["state"] == "up"]
    check(found and found[0]["places"], f"{path} is not in service: {drives_of(cluster, node)}")


def check_job_done(cluster, said):
    job = json.loads(said.stdout)["name"]
    check_equal(admin_json(cluster.first, "job", "show", job)["state"], "done", f"the state of {job}")


def new_folder(path):
    path.mkdir()
    return path


@covers("drive add", "drive weight", "drive drain", "drive undrain", "drive remove")
def drives(cluster):
    for kind, node in cluster.start().items():
        asked, old, added = OTHER_KIND[kind], f"{node.name}/drive1", new_folder(node.directory / "added")
        cluster.wait(asked, "drive add", node.name, added, "--yes")
        check_in_service(cluster, node, added)
        check_job_done(cluster, cluster.wait(asked, "drive weight", old, "1GiB", "--yes", "--json"))
        cluster.wait(asked, "drive drain", old, "--yes")
        cluster.wait(asked, "drive undrain", old, "--yes")
        check_in_service(cluster, node, node.drives[0])
        cluster.wait(asked, "drive drain", old, "--yes")
        cluster.wait(asked, "drive remove", old, "--yes")  # refused while it has shards, or metadata that is needed
        check_equal(len(drives_of(cluster, node)), 2, f"the drives of {node.name}")


@covers("drive replace")
def replacements(cluster):
    for kind, node in cluster.start().items():
        cluster.wait(OTHER_KIND[kind], "drive replace", *cluster.lose_drive(node))
        check_in_service(cluster, node, node.drives[1])
        cluster.settle()
        new = new_folder(node.directory / "new")
        cluster.wait(kind, "drive replace", f"{node.name}/drive1", "--with", new, "--yes")
        check_in_service(cluster, node, new)
        check(all(drive["path"] != str(node.drives[0]) for drive in drives_of(cluster, node)), "the working drive is not removed")
        cluster.settle()
    # Once more on the non-member: with a replica of another group, and after it has dropped that.
    node = cluster.nodes[NON_MEMBER]
    cluster.wait(VOTER, "range split", "--bucket", BUCKET, "--yes")
    for source, target in (("n2", node.name), (node.name, "n2")):
        cluster.wait(VOTER, "range move", 1, "--from", source, "--to", target)
        cluster.wait(VOTER, "drive replace", *cluster.lose_drive(node))
        cluster.settle()


@covers("node drain", "node undrain", "node give-up", "node remove")
def nodes(cluster):
    cluster.start()
    for kind in (NO_ROLE, NON_MEMBER, VOTER):  # the non-member becomes a voter when one leaves
        node = cluster.nodes[kind]
        cluster.wait(kind, "node drain", node.name, "--yes")
        check(node.name not in cluster.members(), f"{node.name} is still a member")
        check(not any(drive["places"] for drive in drives_of(cluster, node)), f"{node.name} still has places")
        cluster.wait(kind, "node undrain", node.name, "--yes")
        check_in_service(cluster, node, node.drives[0])
        lost = cluster.third if kind == VOTER else node
        lost.kill()
        wait_code(cluster.first, "NODE_DOWN")
        cluster.wait(OTHER_KIND[kind], "node give-up", lost.name, "--yes")
        cluster.wait(OTHER_KIND[kind], "node remove", lost.name, "--yes")  # refused while it has shards or is a member
        if kind != VOTER:
            cluster.new_node(kind).start()
            cluster.settle(lambda status: status["drivesUp"] == 10)


@covers("scrub start", "orphans start", "job watch", "ring rebalance", "class set", "class rm", "cluster survive")
def jobs(cluster):
    cluster.start()
    for kind, code, level in zip(KINDS, ("3+2", "2+2", "4+2"), ("drive", "node", "auto")):
        for command in ("scrub start", "orphans start"):
            check_job_done(cluster, cluster.wait(kind, command, "--json"))
        job = admin(cluster.first, "scrub", "start", "--deep").stdout.strip()
        check_job_done(cluster, cluster.wait(kind, "job watch", job, "--json"))
        partitions = 2 * admin_json(cluster.first, "ring", "show")["partitions"]
        cluster.wait(kind, "ring rebalance", "--partitions", partitions, "--yes")
        check_equal(admin_json(cluster.first, "ring", "show")["partitions"], partitions, "the partitions")
        cluster.wait(kind, "class set", "STANDARD", code, "--yes")
        check_equal(cluster.first.cluster_status()["storageClass"], code, "the code")
        cluster.wait(kind, "class set", "ONEZONE_IA", code, "--yes")
        cluster.wait(kind, "class rm", "ONEZONE_IA", "--yes")
        check("ONEZONE_IA" not in admin(cluster.first, "class", "ls").stdout, "the class is still there")
        cluster.wait(kind, "cluster survive", level, "--yes")
        check_equal(cluster.first.cluster_status()["redundancy"]["rule"]["automatic"], level == "auto", "an automatic rule")


@covers("cluster rotate-master-key", "cluster rotate-authority", "range split", "range move")
def metadata(cluster):
    """The non-member has no replica in the first round, then one, and then one that it has dropped."""
    voter, non_member, no_role = (node.name for node in cluster.start().values())
    moved = None
    for kind, source, target in zip(KINDS, (voter, non_member, voter), (non_member, voter, non_member)):
        before = admin_json(cluster.first, "cluster", "master-key")["name"]
        cluster.wait(kind, "cluster rotate-master-key")
        key = admin_json(cluster.first, "cluster", "master-key")
        check(key["name"] != before and not key["changing"], f"the master key after its rotation: {key}")
        cluster.wait(kind, "cluster rotate-authority")
        check(not cluster.first.cluster_status()["authority"]["changing"], "the CA is still being rotated")
        split = cluster.wait(kind, "range split", "--bucket", BUCKET, "--key", f"seed/{KINDS.index(kind) + 2}", "--yes", "--json")
        moved = moved or json.loads(split.stdout)["group"]
        refusal = cluster.wait(kind, "range move", moved, "--from", source, "--to", no_role, code=REFUSED).stderr
        check("metadata role" in refusal, f"the refusal: {refusal}")
        cluster.wait(kind, "range move", moved, "--from", source, "--to", target)
        check_equal(set(cluster.members(moved)), {"n1", "n2", target}, "the members after the move")


@covers("backup now", "backup verify", "backup prune", "backup purge", "backup drill", "backup eject", "backup restore",
        "backup restore status")
def backups(cluster):
    """The node of each kind has a repository of its own, and so does the work."""
    client = cluster.start()[NO_ROLE].s3()
    for kind, node in cluster.nodes.items():
        asked, name, repository = OTHER_KIND[kind], f"of-{node.name}", Repository(node.directory)
        must(client.create_bucket(name))
        admin(node, "backup", "add", name, str(repository.path), "--node", node.name,
              "--passphrase-file", str(repository.passphrase))
        must(client.put(name, "key", name.encode() * 9000))
        for command in ("backup now", "backup verify", "backup prune", "backup drill"):
            cluster.wait(asked, command, name)
        cluster.wait(asked, "backup restore", name, "--bucket", name, "--to", f"{name}-a", "--at", "latest")
        started = admin_json(node, "backup", "restore", name, "--bucket", name, "--to", f"{name}-b", "--at", "latest")
        cluster.wait(asked, "backup restore status", started["name"])
        for copy in "ab":
            check_equal(client.get(f"{name}-{copy}", "key").body, name.encode() * 9000, "the restored object")
        order = json.loads(admin(node, "destroy", "bucket", "--tenant", "default", name, "--confirm", name).stdout)["id"]
        check('"purged"' in cluster.wait(asked, "backup purge", order).stdout, "the receipt does not say that it is purged")
        check("ejected" in cluster.wait(asked, "backup eject", name).stdout, "the backup is not ejected")
        admin(node, "backup", "rm", name, "--yes")


@covers("replication status", "replication retry", "replication resync", "import start", "import status", "import verify",
        "import finish")
def remotes(cluster):
    client, far = cluster.start()[NO_ROLE].s3(), Server(cluster.directory / "far", 1).start()
    add_remote(cluster.first, "far", far.endpoint, "--tenant", "default")
    for side in (client, far.s3()):
        versioned_bucket(side, "sent")
    must(put_rules(client, "sent", rule("far:sent")))
    for kind, node in cluster.nodes.items():
        for command in ("replication status", "replication retry", "replication resync"):
            must(node.s3().put("sent", command, node.name.encode()))
            cluster.wait(kind, command, "sent")
            check_same_histories(client, far.s3(), "sent", times=False)
        name = f"to-{node.name}"
        add_remote(node, name, far.endpoint)
        must(far.s3().create_bucket(name))
        must(far.s3().put(name, "early", bytes(30_000)))
        cluster.wait(kind, "import start", name, "--tenant", "default", "--bucket", name, "--accept-notes")
        check_equal(list(client.list(name)), ["early"], "the imported keys")
        for command in ("import status", "import verify"):
            cluster.wait(kind, command, name, "--accept-notes")
        must(far.s3().put(name, "late", b"small"))
        cluster.wait(kind, "import finish", name, "--yes", "--accept-notes")
        check_equal(list(client.list(name)), ["early", "late"], "the keys after the last pass")


run_test(lambda directory: run_case(directory, drives, replacements, nodes, jobs, metadata, backups, remotes))
