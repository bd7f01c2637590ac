"""Replication sends only what the author of a rule, and the creator of a Swift link, may read and the rules select."""

import json

from disk_tenant import Tenant, allow
from operator_cli import admin
from outcome import check, check_equal, run_test, say, wait_until
from replication import add_remote, must, put_rules, rule, status_of, versioned_bucket
from server import Server
from swift_api import Account
from tenancy import Admin

READ_WRITE = ["s3:PutObject", "s3:GetObject", "s3:DeleteObject"]
LIST = allow("s3:ListBucket", "*")
PUBLIC = rule("far:site", "<Prefix>public/</Prefix>")


def store_manifest(account, name, segment):
    account.must("PUT", f"docs/public/{name}", body=json.dumps([{"path": segment}]), query="multipart-manifest=put")


def authors_of_rules(tenant):
    denial = {**allow("s3:GetObject", "docs/hr/*"), "Effect": "Deny"}
    s3 = tenant.user("configurer", allow("s3:*", "docs", "docs/*"), denial).s3
    check_equal(put_rules(s3, "docs", rule("far:site")).error_code(), "AccessDenied", "a rule that selects denied objects")
    must(put_rules(s3, "docs", PUBLIC))
    must(s3.request("DELETE", "/docs", [("replication", "")]))


def links(tenant, target):
    server, s3 = tenant.server, tenant.api.s3
    root = Account.of(server, tenant.root)
    for container in ("docs_segments", "private"):
        root.must("PUT", container)
    for name in ("docs/hr/pay", "docs/public/secret", "docs_segments/hr/1", "private/pay"):
        root.must("PUT", name, body=b"salaries" if name != "docs/public/secret" else b"selected")
    root.must("PUT", "docs_segments/own/1", body=b"own")
    own = [allow(READ_WRITE, "docs/public/*", "docs_segments/own/*"), LIST]
    writer = Account.of(server, tenant.user("writer", allow("s3:*", "*")).s3.credentials)
    leaver = Account.of(server, tenant.user("leaver", *own).s3.credentials)
    tenant.user("full", allow("s3:*", "*"))
    write_only = json.dumps({"Statement": [*own, allow("s3:PutObject", "docs_segments/hr/*")]})
    narrowed = Account.of(server, Admin(server).key("key", "create", "--tenant", tenant.name, "full", "--policy", write_only))

    def link(account, name, header, value):
        account.must("PUT", f"docs/public/{name}", {header: value}, b"")

    link(writer, "symlink", "X-Symlink-Target", "docs/hr/pay")
    link(writer, "denied", "X-Symlink-Target", "docs/public/secret")
    link(writer, "dynamic", "X-Object-Manifest", "docs/hr/")
    link(writer, "segments", "X-Object-Manifest", "docs_segments/hr/")
    store_manifest(writer, "nested", "/docs/public/segments")
    link(narrowed, "narrowed", "X-Object-Manifest", "docs_segments/hr/")
    restricted = [*own, {**allow("s3:*", "docs/public/secret"), "Effect": "Deny"}]
    tenant.admin("policy", "put-inline", "test", json.dumps({"Statement": restricted}), "--user", "writer")
    link(root, "unselected", "X-Symlink-Target", "docs/hr/pay")
    link(writer, "early", "X-Object-Manifest", "docs_segments/own/late")
    link(writer, "good", "X-Object-Manifest", "docs_segments/own/1")
    for name in ("left", "copied"):
        store_manifest(leaver, name, "/docs_segments/own/1")
    tenant.admin("user", "disable", "leaver")
    store_manifest(root, "of-root", "/docs_segments/own/1")
    root.must("PUT", "docs/hr/manifest", body='[{"path": "/private/pay"}]', query="multipart-manifest=put")
    must(put_rules(s3, "docs", PUBLIC))
    mover = tenant.user("mover", allow(READ_WRITE, "docs/*")).s3
    renamed = mover.request("PUT", "/docs/public/moved", [("renameObject", "")], {"x-amz-rename-source": "hr/manifest"})
    check_equal(renamed.status, 403, "renaming the link of somebody else into a rule")
    check_equal(mover.copy("docs", "public/moved", "docs", "hr/manifest").error_code(), "AccessDenied", "a copy of unreadable segments")
    must(mover.copy("docs", "hr/copy", "docs", "public/unselected"))

    def replicas(*command):
        admin(server, "replication", *command, "docs", "--tenant", tenant.name, "--wait=120", code=10)
        return {key.removeprefix("public/"): target.get("site", key).body for key in target.list("site")}

    sent = {"secret": b"selected", "good": b"own", "of-root": b"own"}
    check_equal(replicas("status"), sent, "the replicas")
    failed = ("symlink", "denied", "dynamic", "segments", "nested", "narrowed", "unselected", "early", "left")
    wait_until(lambda: {status_of(s3, "docs", f"public/{name}") for name in failed} == {"FAILED"}, 30, "the other links have failed")

    say("remedies")
    version = s3.head("docs", "public/copied").headers["x-amz-version-id"]
    root.must("COPY", "docs/public/copied", {"Destination": "docs/public/copied"})
    must(s3.request("DELETE", "/docs/public/copied", [("versionId", version)]))
    tenant.admin("user", "enable", "leaver")
    writer.must("PUT", "docs_segments/own/late", body=b"late")
    check_equal(replicas("retry"), {**sent, "copied": b"own", "left": b"own", "early": b"late"}, "the replicas after the remedies")
    check("copied" not in admin(server, "replication", "failed", "docs", "--tenant", tenant.name).stdout, "a deleted version is listed")
    must(put_rules(s3, "docs", rule("far:site")))
    wait_until(lambda: target.get("site", "public/unselected").ok, 60, "a link is sent once a rule selects its target")


def body(directory):
    with Server(directory / "near", drives=1) as near, Server(directory / "far", drives=1) as far:
        tenant = Tenant(near, "acme")
        versioned_bucket(tenant.api.s3, "docs")
        versioned_bucket(far.s3(), "site")
        add_remote(near, "far", far.endpoint, "--tenant", "acme")
        authors_of_rules(tenant)
        links(tenant, far.s3())


if __name__ == "__main__":
    run_test(body)
