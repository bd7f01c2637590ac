"""`gabion admin import start --iam` with exports in MinIO's format. import_minio.py has a real one."""

import json
import zipfile
from concurrent.futures import ThreadPoolExecutor

from import_rig import Target, boto, error_of, in_days
from minio_admin import ATTACH, MinioAdmin
from operator_cli import admin
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Credentials
from server import ROOT, Server

NEVER = "1970-01-01T00:00:00Z"


def policy(effect, action, resource="arn:aws:s3:::data/*", **more):
    return {
        "Version": "",
        "Statement": [{"Sid": "any text!", "Effect": effect, "Action": [action], "Resource": [resource], **more}],
    }


def secret(name):
    return f"{name}-secret"


def service(name, parent, narrowed=None, expiration=NEVER, **claims):
    claims = {"accessKey": name, "parent": parent, "sa-policy": "inherited-policy", **claims}
    account = {"parent": parent, "accessKey": name, "secretKey": secret(name), "claims": claims, "status": "on"}
    return {**account, "sessionPolicy": narrowed, "name": "", "description": "", "expiration": expiration}


def export():
    mappings = {"app": "all", "App": "all", "fenced": "all,unreadable", "taken": "all", "reader": "read", "ops": "all, admin"}
    soon = in_days(6 / 86400).strftime("%Y-%m-%dT%H:%M:%SZ")
    return {
        "users.json": {
            name: {"secretKey": secret(name), "status": "enabled"} for name in (*mappings, "a b", "member", ROOT.access_key)
        },
        "policies.json": {
            "all": policy("Allow", "s3:*"),
            "read": policy("Allow", "s3:GetObjectVersion"),  # which covers GetObject in MinIO
            "admin": {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["admin:*"]}]},
            "unreadable": policy("Deny", "s3:GetObject", Condition={"NoSuchOperator": {"aws:username": ["x"]}}),
        },
        "groups.json": {"team": {"version": 1, "status": "enabled", "members": ["member"]}},
        "svcaccts.json": {
            "narrow": service("narrow", "app", policy("Allow", "s3:GetObject")),
            "brief": service("brief", "app", expiration=soon),
            "lasting": service("lasting", "app", expiration="2999-01-01T00:00:00Z"),
            "expired": service("expired", "app", expiration="2001-01-01T00:00:00Z"),
            "ldap": service("ldap", "uid=x,dc=example", ldapUser="uid=x,dc=example"),
            "stray": service("stray", "taken"),
        },
        "user_mappings.json": {name: {"version": 1, "policy": names} for name, names in mappings.items()},
        "group_mappings.json": {"team": {"version": 1, "policy": "read"}},
        "stsuser_mappings.json": {"uid=x,dc=example": {"version": 1, "policy": "all"}},
    }


def rights(server, name, key=None):
    s3 = boto(server.endpoint, Credentials(name, key or secret(name)))
    tries = {"list": (s3.list_objects_v2, {}), "get": (s3.get_object, {"Key": "a"}), "put": (s3.put_object, {"Key": "b"})}
    return [right for right, (call, arguments) in tries.items() if error_of(call, Bucket="data", **arguments) is None]


def first_import(target):
    server, archive = target.server, target.server.directory / "export.zip"
    admin(server, "user", "create", "taken", "--tenant", "acme")
    with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED) as files:
        for name, content in export().items():
            files.writestr(f"iam-assets/{name}", json.dumps(content))
    told = target.run("start", "self", "--tenant", "acme", "--iam", archive, "--wait", code=10).stderr
    missing = {line.split(": ")[1] for line in told.splitlines() if line.startswith("not carried over: ")}
    expected = {"policy unreadable", "user fenced", "user taken", "key a b", "user uid=x,dc=example", "key ldap"}
    check_equal(missing, expected | {"key stray", f"key {ROOT.access_key}"}, "what is named")
    check("admin:*" in told and "key expired: it has expired" in told, f"the notes: {told}")
    check("(accounts)" in admin(server, "import", "verify", "--wait", code=10).stdout, "a later step forgets the accounts")
    everything = ["list", "get", "put"]
    allowed = {
        "app": everything,
        "ops": everything,
        "lasting": everything,
        "reader": ["get"],
        "member": ["get"],
        "narrow": ["get"],
    }
    for name in (*allowed, "fenced", "taken", "expired", "ldap", "stray"):
        check_equal(rights(server, name), allowed.get(name, []), f"the rights of {name}")
    check_equal(rights(server, "App"), allowed["app"], "the rights of a user whose name differs only in case")
    wait_until(lambda: not rights(server, "brief"), 60, "the key expires", step=0.5)
    check(secret("app") not in server.log_path.read_text(), "no secret is logged")


def second_import(target):
    files, folder = export(), target.server.directory / "unpacked"
    files["users.json"]["app"]["secretKey"] = "another secret"
    files["users.json"]["ops"]["status"] = "disabled"
    files["groups.json"]["team"]["members"] = None
    files["policies.json"]["read"] = policy("Allow", "s3:ListBucket")
    files["groups.json"]["idle"] = {"status": "disabled", "members": ["idler"]}
    files["users.json"]["idler"] = {"secretKey": secret("idler"), "status": "enabled"}
    files["user_mappings.json"]["idler"] = {"policy": "read,admin"}
    del files["svcaccts.json"]["narrow"]
    files["svcaccts.json"]["lasting"] = service("lasting", "reader")
    files["svcaccts.json"]["brief"] = service("brief", "app", policy("Allow", "kms:Status"))
    folder.mkdir()
    for name, content in files.items():
        (folder / name).write_text(json.dumps(content, indent=1), encoding="utf-16", newline="\r\n")
    told = target.run("start", "self", "--tenant", "acme", "--iam", folder, code=10).stderr
    advice = [line.partition("run: gabion admin ")[2] for line in told.splitlines() if "the export lacks it" in line]
    check("key brief: it still works here" in told, "a key whose new policy is rejected is not named")
    check_equal(len(advice), 2, "the keys that are named")
    for command in advice:
        admin(target.server, *command.split())
    check_equal(rights(target.server, "lasting"), [], "the key that has another owner at the source")
    check_equal(rights(target.server, "narrow"), [], "the key that was revoked at the source")
    check_equal(rights(target.server, "idler"), [], "a member of a disabled group")
    admin(target.server, "group", "remove", "idle", "idler", "--tenant", "acme")
    groups = MinioAdmin(target.server, Credentials("idler", secret("idler"))).must("GET", "groups")
    check_equal(groups, ["idle", "team"], "what an imported administrator sees")
    got = [rights(target.server, name) for name in ("app", "ops", "member", "reader")]
    check_equal(got, [[], [], [], ["list"]], "the rights after the changes")
    check_equal(len(rights(target.server, "app", "another secret")), 3, "the rights with the changed secret")


def changes_made_here(target):
    server, folder, names = target.server, target.server.directory / "third", ("off", "rekeyed", "denied", "grouped", "gone", "same")
    files = {name: {} for name in export()}
    files["policies.json"]["readwrite"] = policy("Allow", "s3:*")
    for name in names:
        files["users.json"][name] = {"secretKey": secret(name), "status": "enabled"}
        files["user_mappings.json"][name] = {"policy": "readwrite"}
    folder.mkdir()
    for name, content in files.items():
        (folder / name).write_text(json.dumps(content))
    mc = MinioAdmin(server, ROOT)
    for name in ("readwrite", "nothing"):
        mc.must("PUT", "add-canned-policy", policy("Deny", "s3:*"), name=name)
    with Server(server.directory / "source", drives=1) as source:
        target.add_remote("empty", source.endpoint, ROOT)
        command = ("start", "empty", "--tenant", "default", "--iam", folder)
        check("'readwrite-imported'" in target.run(*command).stderr, "the policy whose name is taken")
        target.run(*command)
        mc.must("PUT", "set-user-status", accessKey="off", status="disabled")
        mc.must("PUT", "add-user", {"secretKey": "a new secret", "status": "enabled"}, accessKey="rekeyed")
        mc.must("PUT", "update-group-members", {"group": "fence", "members": ["grouped"]})
        for holder in ({"user": "denied"}, {"group": "fence"}):
            mc.must("POST", ATTACH, {"policies": ["nothing"], **holder})
        mc.must("DELETE", "remove-user", accessKey="gone")
        told = target.run(*command, code=10).stderr
    named = [line.split(": ")[1] for line in told.splitlines() if "after an earlier import" in line]
    check_equal(named, ["user off", "key rekeyed", "user gone", "key gone"], "what is named")
    check_equal([name for name in names if rights(server, name)], ["gone", "same"], "who has rights")


def one_tenant_gets_a_key(target):
    def put(tenant, **account):
        body = json.dumps({"tenant": tenant, **account}).encode()
        return S3("127.0.0.1", target.server.admin_port, ROOT).request("POST", "/admin/v1/imported-accounts", body=body).status

    tenants = [f"rival{number}" for number in range(4)]
    for tenant in tenants:
        admin(target.server, "tenant", "create", tenant)
        check_equal(put(tenant, type="user", name="user"), 200, "a user")
    key = {"type": "key", "user": "user", "secretKey": "12345678"}
    with ThreadPoolExecutor(len(tenants)) as pool:
        statuses = list(pool.map(lambda tenant: put(tenant, name="abc", **key), tenants))
    check_equal(sorted(statuses), [200, 409, 409, 409], "the same key in four tenants at once")
    check_equal(put("rival0", name="ops", **key), 409, "the key of a disabled user of another tenant")
    for name in ("ab", "a/b", "a,b", "ASIAKEY", "x" * 129):
        check_equal(put("rival0", name=name, **key), 400, f"the key {name}")


def body(directory):
    with Server(directory, drives=1) as server:
        own, target = boto(server.endpoint, ROOT), Target(server)
        own.create_bucket(Bucket="data")
        own.put_object(Bucket="data", Key="a", Body=b"a")
        target.add_remote("self", server.endpoint, ROOT)
        for case in (first_import, second_import, changes_made_here, one_tenant_gets_a_key):
            say(case.__name__)
            case(target)


if __name__ == "__main__":
    run_test(body)
