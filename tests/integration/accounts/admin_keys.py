"""Admin keys work on the admin API and at /metrics/tenants, and nowhere else. They expire, can be revoked, and are named in the
audit log. access_model.py checks which operations each permission includes."""

import base64
import hashlib
import json
from datetime import datetime, timedelta, timezone

from console_api import Console
from disk_api import DiskApi, failure
from disk_dav import Dav
from disk_tenant import Tenant, succeeds
from minio_admin import MinioAdmin
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Credentials, sign
from server import ROOT, Server
from shifted import SharedShift
from swift_api import Account, sign_in
from tenancy import Admin, client

EVERYTHING = "health,usage,tenants,delete-tenants"
USAGE, DENIED, NOT_FOUND, REFUSED, CONFLICT = 2, 3, 4, 5, 6


def create(server, name, permissions=EVERYTHING, *more):
    return Admin(server).key("admin-key", "create", name, "--allow", permissions, *more)


def listed(server):
    return {key["name"]: key for key in admin_json(server, "admin-key", "ls")["items"]}


def scrape(server, key):
    basic = base64.b64encode(f"{key.access_key}:{key.secret_key}".encode()).decode()
    headers = {"host": "127.0.0.1", "authorization": f"Basic {basic}"}
    return S3("127.0.0.1", server.admin_port, None).send("GET", "/metrics/tenants", headers)


def query(port, key, service, body):
    headers = {"host": f"127.0.0.1:{port}", "content-type": "application/x-www-form-urlencoded"}
    sign(key, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service=service)
    return S3("127.0.0.1", port, None).send("POST", "/", {**headers, "content-length": str(len(body))}, body)


def other_apis(server, key):
    """The status and the error code of a request to each."""
    s3 = client(server, key)
    answers = [s3.request("GET", "/"), s3.get("acme:photos", "cat"), DiskApi(s3).call("GET", "disks"),
               Dav(s3, "team").request("PROPFIND", "", {"depth": "0"}), sign_in(server, key.access_key, key.secret_key),
               Console(server.admin_port).sign_in(access_key=key.access_key, secret_key=key.secret_key),
               Console(server.admin_port).sign_in(user=key.access_key, password=key.secret_key),
               MinioAdmin(server, key).call("GET", "info")]
    for port in (server.port, server.admin_port):
        answers += [query(port, key, "iam", b"Action=ListUsers&Version=2010-05-08"),
                    query(port, key, "sts", b"Action=GetSessionToken&Version=2011-06-15")]
    return [failure(answer) for answer in answers]


def only_the_admin_api(server):
    key = create(server, "wanderer")
    unknown = other_apis(server, Credentials("AKIA" + "A" * 16, key.secret_key))
    check(all(status in (401, 403) for status, _ in unknown), f"an unknown key gets {unknown}")
    check_equal(other_apis(server, key), unknown, "the answers to an admin key and to an unknown key")
    path = "/admin/v1/tenants/acme/limits"
    statuses = [S3("127.0.0.1", server.admin_port, key).request("GET", path).status,
                client(server, key).request("GET", "/_account" + path).status]
    check_equal(statuses, [200, 403], "the admin port and the S3 port")


def no_further_rights(server):
    billing = Admin(server, create(server, "grasping"))
    billing.run("admin-key", "create", "second", "--allow", "health", code=DENIED)
    billing.run("key", "create", "--tenant", "acme", "--root", code=DENIED)
    billing.run("tenant", "create", "acme", code=CONFLICT)
    billing.run("tenant", "set", "acme", "--email", "it@acme.example")
    billing.run("tenant", "set", "acme", "--email", "", code=REFUSED)
    billing.run("tenant", "set", "acme", "--public-access", "block")
    billing.run("tenant", "set", "acme", "--public-access", "allow", code=REFUSED)
    check(admin_json(server, "tenant", "show", "acme")["blocksPublicAccess"], "an admin key has unblocked public access")
    billing.run("tenant", "create", "squatter", "--share-names-with", "acme", code=REFUSED)
    admin(server, "tenant", "create", "partner", "--share-names-with", "acme")
    billing.run("tenant", "create", "third", "--share-names-with", "acme")
    swift = Account.of(server)
    swift.must("PUT", "granted", {"x-container-read": "acme:*, awaited:bob"})
    swift.must("POST", "", {"x-account-access-control": '{"read-only":["AUTH_expected"]}'})
    for name in ("awaited", "expected"):
        billing.run("tenant", "create", name, code=REFUSED)


def only_root_manages_them(server):
    password = "Correct horse 1"
    admin(server, "user", "create", "olga")
    succeeds(query(server.admin_port, ROOT, "iam", b"Action=CreateLoginProfile&UserName=olga&Password=Correct+horse+1"))
    admin(server, "user", "set", "olga", "--operator", "yes")
    console = Console(server.admin_port)
    console.must("POST", "session", {"user": "olga", "password": password})
    console.must("GET", "admin/cluster")
    create(server, "kept")
    answers = [console.send("POST", "admin/admin-keys", {"name": "hers", "permissions": ["health"]}),
               console.send("GET", "admin/admin-keys"), console.send("POST", "admin/admin-keys/kept/revoke")]
    check_equal([answer.status for answer in answers], [403] * 3, "an operator's requests")
    Admin(server, Admin(server).key("key", "create", "--root")).run("admin-key", "ls", code=DENIED)
    admin(server, "admin-key", "create", "KEPT", "--allow", "usage", code=CONFLICT)
    admin(server, "admin-key", "create", "odd", "--allow", "root", code=USAGE)


def audit_and_revocation(server):
    key = create(server, "billing", "tenants")
    Admin(server, key).run("tenant", "create", "signed-up")
    Admin(server, key).run("status", code=DENIED)
    check(key.secret_key not in json.dumps(listed(server)), "the list has the secret")
    admin(server, "admin-key", "revoke", "billing")
    Admin(server, key).run("tenant", "ls", code=DENIED)
    admin(server, "admin-key", "revoke", "billing", code=NOT_FOUND)
    Admin(server, create(server, "billing", "tenants")).run("tenant", "ls")
    Admin(server, key).run("tenant", "ls", code=DENIED)

    def audited():
        records = map(json.loads, admin(server, "audit", "export").stdout.splitlines())
        named = {(each["operation"], each["path"], each["status"]) for each in records
                 if each.get("principal") == "arn:aws:iam::default:admin-key/billing"}
        return named >= {("POST", "/admin/v1/tenants", 200), ("GET", "/admin/v1/cluster", 403)}

    wait_until(audited, 30, "the audit log names the key", step=0.2)


def metrics(server):
    key = create(server, "prometheus", "usage")
    admin(server, "quota", "set", "--tenant", "acme", "--bytes", "9000")
    lines = succeeds(scrape(server, key)).body.decode().splitlines()
    wanted = {'gabion_tenant_stored_bytes{tenant="acme"} 1000', 'gabion_tenant_stored_objects{tenant="acme"} 1',
              'gabion_tenant_quota_bytes{tenant="acme"} 9000',
              'gabion_tenant_traffic_bytes_total{tenant="acme",direction="in"} 1000',
              'gabion_tenant_requests_total{tenant="acme",kind="write"} 2', "gabion_tenants_omitted 0"}
    check_equal(wanted - set(lines), set(), f"what is missing from {lines}")
    others = [create(server, "probe", "health"), Credentials(key.access_key, "wrong"), ROOT]
    check_equal([scrape(server, other).status for other in others], [401] * 3, "other credentials")
    check(b'tenant="acme"' not in server.admin("/metrics")[2], "/metrics names a tenant")


def rotation_and_expiry(server, clock):
    """The clock moves by less than a signature may differ."""
    soon = (datetime.now(timezone.utc) + timedelta(minutes=10)).strftime("%Y-%m-%dT%H:%M:%SZ")
    lasting, brief = create(server, "lasting", "usage"), create(server, "brief", "usage", "--expires", soon)
    admin(server, "cluster", "rotate-master-key", "--wait")
    server.restart()
    for key in (lasting, brief):
        Admin(server, key).run("usage")
    clock.set(10 * 60)
    Admin(server, lasting).run("usage")
    Admin(server, brief).run("usage", code=DENIED)
    check_equal([scrape(server, key).status for key in (lasting, brief)], [200, 401], "the scrapes")
    check_equal([name for name, key in listed(server).items() if key["expired"]], ["brief"], "the expired keys")


def body(directory):
    clock = SharedShift(directory / "shift")
    with Server(directory / "server", drives=1, environment=clock.environment) as server:
        s3 = Tenant(server, "acme").api.s3
        succeeds(s3.create_bucket("photos"))
        succeeds(s3.put("photos", "cat", bytes(1000)))
        for case in (metrics, only_the_admin_api, no_further_rights, only_root_manages_them, audit_and_revocation):
            say(case.__name__)
            case(server)
        rotation_and_expiry(server, clock)


run_test(body)
