"""Tenants, users and keys of one server: made with `gabion admin`, let in and shut out over S3, the same after a restart; and what
the policy of a bucket opens to others."""

import json

from outcome import check, check_equal, run_test, say
from s3 import Credentials
from server import ROOT, Server
from tenancy import Admin, client, let_in

READING = json.dumps({"Version": "2012-10-17",
                      "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}]})
SHARED = "/acme%3Aphotos/cat"  # as other tenants and strangers name it


def sharing(principal):
    return json.dumps({"Version": "2012-10-17",
                       "Statement": [{"Effect": "Allow", "Principal": principal, "Action": "s3:GetObject",
                                      "Resource": "arn:aws:s3:::photos/*"}]}).encode()


def tenants(server, admin):
    root = admin.key("tenant", "create", "acme")
    acme = client(server, root)
    check(acme.create_bucket("photos").ok, "the root of a tenant makes buckets")
    check(acme.put("photos", "cat", b"meow").ok, "and objects")
    check(client(server, ROOT).request("GET", "/photos/cat").status in (403, 404), "which other tenants cannot read")
    Admin(server, root).run("node", "ls", code=3)
    admin.run("tenant", "create", "acme", code=6)
    admin.run("tenant", "create", "Acme Inc", code=2)
    admin.run("tenant", "delete", "acme", code=1)  # nobody says yes
    admin.run("tenant", "delete", "acme", "--yes", code=6)
    admin.run("tenant", "set", "acme", "--public-access", "block", "--email", "it@acme.example")
    check("it@acme.example" in admin.run("--json", "tenant", "show", "acme"), "the tenant's address is not shown")
    admin.run("tenant", "set", "acme", "--public-access", "allow")
    beta = client(server, admin.key("tenant", "create", "beta", "--share-names-with", "acme"))
    check_equal(beta.create_bucket("photos").status, 409, "a name that is taken for both tenants")
    admin.run("tenant", "delete", "beta", "--yes")
    admin.run("tenant", "suspend", "acme")
    check(not let_in(server, root), "nobody of a suspended tenant is let in")
    admin.run("tenant", "resume", "acme")
    check(let_in(server, root), "after that he is")
    say("tenants")
    return root


def principals(server, admin):
    s3 = client(server, ROOT)
    check(s3.create_bucket("photos").ok, "a bucket of the default tenant")

    def share(name):
        text = sharing({"AWS": ["*", f"arn:aws:iam::default:{name}"]})
        return s3.request("PUT", "/photos", query=[("policy", "")], body=text).status

    admin.run("user", "create", "guest")
    check_equal([share(name) for name in ("user/ghost", "role/guest", "user/team/guest", "user/guest")], [400, 400, 400, 204],
                "policies name users that there are")
    admin.run("user", "delete", "guest", "--yes")
    server.restart()
    s3 = client(server, ROOT)
    check(s3.put("photos", "dog", b"woof").ok, "an object")
    check(s3.send("GET", "/photos/dog", {"host": f"127.0.0.1:{server.port}"}).ok, "a policy holds though it names who is gone")
    check(s3.request("DELETE", "/photos/dog").ok and s3.request("DELETE", "/photos").ok, "the bucket goes")
    say("principals")


def shared_bucket(server, root):
    acme, others = client(server, root), client(server, ROOT)

    def stranger():
        return others.send("GET", SHARED, {"host": f"127.0.0.1:{server.port}"}).status

    policy = [("policy", "")]
    check_equal((others.request("GET", SHARED).status, stranger()), (403, 403), "a bucket without a policy")
    check_equal(acme.request("PUT", "/photos", query=policy, body=sharing({"AWS": "default"})).status, 204, "PutBucketPolicy")
    check_equal((others.request("GET", SHARED).status, stranger()), (200, 403), "shared with a tenant")
    check_equal(others.request("PUT", SHARED, body=b"woof").status, 403, "for reading alone")
    check_equal(acme.request("PUT", "/photos", query=policy, body=sharing("*")).status, 204, "PutBucketPolicy again")
    check_equal((others.request("GET", SHARED).status, stranger()), (200, 200), "open to everybody")
    server.restart()
    check_equal(client(server, root).request("GET", "/photos", query=policy).body, sharing("*"), "the policy after a restart")
    check_equal(client(server, root).request("DELETE", "/photos", query=policy).status, 204, "DeleteBucketPolicy")
    check_equal(client(server, ROOT).request("GET", SHARED).status, 403, "closed again")
    say("a shared bucket")


def groups_and_roles(server, admin):
    def run(noun, verb, *arguments, code=0):
        return admin.run("--json", noun, verb, "--tenant", "acme", *arguments, code=code)

    run("user", "create", "Ann")
    ann = client(server, admin.key("key", "create", "--tenant", "acme", "ann"))
    run("group", "create", "Readers")
    run("policy", "put-inline", "Cats", READING, "--group", "readers")
    run("group", "add", "readers", "ann")
    check_equal(ann.request("GET", "/photos/cat").status, 200, "what her group may")
    listed = [(group["name"], group["members"], group["inlinePolicies"]) for group in json.loads(run("group", "ls"))["items"]]
    check_equal(listed, [("Readers", ["Ann"], ["Cats"])], "groups of the tenant")
    run("group", "delete", "readers", "--yes", code=6)
    run("group", "remove", "readers", "ann")
    check_equal(ann.request("GET", "/photos/cat").status, 403, "after she has left it")
    run("policy", "delete-inline", "Cats", "--group", "readers")
    run("group", "delete", "readers", "--yes")
    run("user", "delete", "ann", "--yes")
    trust = json.dumps({"Version": "2012-10-17",
                        "Statement": [{"Effect": "Allow", "Principal": {"AWS": "acme"}, "Action": "sts:AssumeRole"}]})
    check_equal(json.loads(run("role", "create", "Backup", trust))["arn"], "arn:aws:iam::acme:role/Backup", "a new role")
    run("role", "delete", "backup", "--yes")
    run("role", "show", "backup", code=4)
    say("groups and roles")


def users(server, admin):
    admin.run("user", "create", "--tenant", "acme", "Bob")
    bob = admin.key("key", "create", "--tenant", "acme", "bob", "--description", "laptop")
    admin.run("policy", "create", "--tenant", "acme", "Reading", READING)
    admin.run("policy", "attach", "--tenant", "acme", "reading", "--user", "bob")
    test = ["policy", "test", "--tenant", "acme", "--user", "bob", "--resource", "arn:aws:s3:::photos/cat", "--action"]
    check_equal(admin.run(*test, "s3:GetObject"), "allowed\n", "what the policy allows")
    admin.run(*test, "s3:PutObject", code=1)
    admin.run("policy", "delete", "--tenant", "acme", "Reading", "--yes", code=6)
    check_equal(client(server, bob).request("GET", "/photos/cat").body, b"meow", "his key is good")
    admin.run("key", "disable", "--tenant", "acme", bob.access_key)
    check_equal(client(server, bob).request("GET", "/photos/cat").status, 403, "a disabled key")
    admin.run("key", "enable", "--tenant", "acme", bob.access_key)
    rotated = admin.key("key", "rotate", "--tenant", "acme", bob.access_key)
    for confused in (Credentials(rotated.access_key, bob.secret_key), Credentials(bob.access_key, rotated.secret_key)):
        check_equal(client(server, confused).request("GET", "/photos/cat").status, 403, "a key with the secret of another")
    admin.run("key", "delete", "--tenant", "acme", bob.access_key, "--yes")
    check_equal(client(server, bob).request("GET", "/photos/cat").status, 403, "a deleted key")
    check_equal(client(server, rotated).request("GET", "/photos/cat").status, 200, "the one in its place")
    keys = json.loads(admin.run("--json", "key", "ls", "--tenant", "acme"))["items"]
    check_equal(sorted(key["user"] for key in keys), ["Bob", "root"], "keys of the tenant")
    check(all("lastUsed" in key for key in keys), f"when they were last used: {keys}")
    check(rotated.secret_key not in admin.run("--json", "key", "ls", "--tenant", "acme"), "secrets are shown once")
    say("users and keys")
    return rotated


def body(directory):
    with Server(directory / "server", drives=1) as server:
        admin = Admin(server)
        root = tenants(server, admin)
        principals(server, admin)
        shared_bucket(server, root)
        groups_and_roles(server, admin)
        bob = users(server, admin)
        server.restart()
        check_equal(client(server, bob).request("GET", "/photos/cat").status, 200, "after a restart")
        admin.run("user", "delete", "--tenant", "acme", "bob", "--yes")
        check_equal(client(server, bob).request("GET", "/photos/cat").status, 403, "the key of a deleted user")
        acme = client(server, root)
        check(acme.request("DELETE", "/photos/cat").ok and acme.request("DELETE", "/photos").ok, "the bucket is deleted")
        admin.run("tenant", "delete", "acme", "--yes")
        check(not let_in(server, root), "nobody of a deleted tenant is let in")
        admin.run("tenant", "create", "acme", code=6)  # others may still have granted something to that name
        for credentials in (root, bob):
            check(credentials.secret_key not in server.log_path.read_text(), "no secret is in the log")
    say("accounts")


if __name__ == "__main__":
    run_test(body)
