"""The job that deletes a tenant with its data: its plan, the locks that prevent it, a repeated request, and a crash."""

import itertools
import json
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

from disk_tenant import Tenant, succeeds
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from replication import put_document, versioned_bucket
from s3 import S3
from server import Server
from shifted import SharedShift, content_md5
from tenancy import Admin, genuine

PRICES = 'currency = "EUR"\nissuer = "Example"\n[storage]\nSTANDARD = 0.01\n[requests]\nwrite = 1000\n'
DATA = bytes(1000)
USAGE, NOT_FOUND, REFUSED, CONFLICT = 2, 4, 5, 6
NONCES = itertools.count()


def call(server, key, method, route, **body):
    """The status and the document."""
    response = S3("127.0.0.1", server.admin_port, key, timeout=120).request(
        method, f"/admin/v1/{route}", [("nonce", str(next(NONCES)))], body=json.dumps(body).encode() if body else b"")
    return response.status, json.loads(response.body)


def state_of(server, key, name):
    """None once the tenant is gone."""
    status, tenant = call(server, key, "GET", f"tenants/{name}")
    check(status in (200, 404), f"{tenant}")
    return tenant.get("state")


def filled_tenant(server, name):
    tenant = Tenant(server, name)
    tenant.user("ann")
    tenant.api.create("team").put("file", DATA)
    versioned_bucket(tenant.api.s3, "photos")
    for _ in range(2):
        succeeds(tenant.api.s3.put("photos", "cat", DATA))
    succeeds(tenant.api.s3.request("POST", "/photos/film", [("uploads", "")]))
    return tenant


def plan_and_repeat(server, key):
    months = {datetime.now(timezone.utc).strftime("%Y-%m")}
    tenant, namesake = filled_tenant(server, "leaver"), filled_tenant(server, "stayer")
    _, plan = call(server, key, "POST", "tenants/leaver/destroy", dryRun=True)
    check_equal([plan["users"], sorted(plan["buckets"]), plan["objects"], plan["bytes"]], [1, ["photos", "team"], 3, 3000],
                "the plan")
    check_equal(call(server, key, "POST", "tenants/leaver/destroy", dryrun=True)[0], 400, "a mistyped dry run")
    Admin(server, key).run("tenant", "delete", "leaver", "--with-data", "--confirm", "stayer", code=1)
    Admin(server, key).run("tenant", "delete", "default", "--with-data", "--confirm", "default", code=USAGE)
    succeeds(tenant.api.s3.get("photos", "cat"))

    with ThreadPoolExecutor(2) as pool:
        answers = list(pool.map(lambda _: call(server, key, "POST", "tenants/leaver/destroy"), range(2)))
    (job,) = {document["id"] for _, document in answers}
    wait_until(lambda: call(server, key, "GET", f"kms/destructions/{job}")[1]["done"], 120, "the job ends", step=0.2)
    check_equal(state_of(server, key, "leaver"), None, "the tenant when the job is done")
    check_equal(call(server, key, "POST", "tenants/never-was/destroy")[0], 404, "an unknown tenant")
    repeated = Admin(server, key).run("tenant", "delete", "leaver", "--with-data", "--confirm", "leaver")
    receipt = genuine(server, Admin(server, key), repeated)
    check_equal(receipt["id"], job, "the receipt of a command that is repeated after the end")
    check_equal([receipt["tenant"], receipt["bytes"], receipt["by"]], ["leaver", 3000, "arn:aws:iam::default:admin-key/remover"],
                "the receipt")
    check_equal(tenant.api.s3.get("photos", "cat").error_code(), "InvalidAccessKeyId", "a key of the deleted tenant")
    check_equal(namesake.api.s3.get("photos", "cat").body, DATA, "the other tenant's object")
    months.add(datetime.now(timezone.utc).strftime("%Y-%m"))

    def total(name):
        return sum(float(admin_json(server, "bill", name, "--month", month)["amountDue"]) for month in months)

    wait_until(lambda: total("leaver") == total("stayer") > 0, 60, "the last bill has the requests", step=0.5)
    admin(server, "bill", "never-was", "--month", min(months), code=NOT_FOUND)


def locks(server, key, clock):
    """The clock moves by less than a signature may differ."""
    s3, remover = filled_tenant(server, "archive").api.s3, Admin(server, key)
    versioned_bucket(s3, "records", lock=True)
    until = (datetime.now(timezone.utc) + timedelta(minutes=10)).strftime("%Y-%m-%dT%H:%M:%S")
    retention = {"x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": until + "Z"}
    succeeds(s3.put("records", "contract", DATA, retention | content_md5(DATA)))
    succeeds(s3.delete("records", "contract"))
    succeeds(s3.put("records", "evidence", DATA, {"x-amz-object-lock-legal-hold": "ON"} | content_md5(DATA)))
    admin(server, "tenant", "restrict", "archive")

    def is_refused(text):
        for body in ({"dryRun": True}, {}):
            status, document = call(server, key, "POST", "tenants/archive/destroy", **body)
            check(status == 409 and text in document["error"]["message"], f"the refusal does not say {text!r}: {document}")
        remover.run("tenant", "delete", "archive", "--with-data", "--confirm", "archive", code=REFUSED)
        check_equal((state_of(server, key, "archive"), s3.get("photos", "cat").body), ("read-only", DATA), "after a refusal")

    is_refused("legal hold")
    succeeds(put_document(s3, "/records/evidence", "legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>"))
    is_refused(f"until {until}")
    clock.set(10 * 60 + 1)
    wait_until(lambda: call(server, key, "POST", "tenants/archive/destroy", dryRun=True)[0] == 200, 60, "the lock expires", 0.2)
    remover.run("tenant", "delete", "archive", "--with-data", "--confirm", "archive", seconds=120)
    check_equal(state_of(server, key, "archive"), None, "the tenant whose locks have expired")


def crash(server, key):
    """The job waits for three seconds at its start. If the kill comes later, it must end all the same."""
    filled_tenant(server, "crashed")
    with ThreadPoolExecutor(1) as pool:
        pool.submit(call, server, key, "POST", "tenants/crashed/destroy")
        wait_until(lambda: state_of(server, key, "crashed") != "active", 60, "the job starts")
        admin_code = admin(server, "tenant", "resume", "crashed", code=None).returncode
        server.kill()
    check(admin_code in (CONFLICT, NOT_FOUND), f"resuming a tenant that is being deleted ends with {admin_code}")
    server.start()
    wait_until(lambda: state_of(server, key, "crashed") is None, 120, "the job ends without a client", step=0.2)
    check_equal([each["state"] for each in admin_json(server, "kms", "ls")["items"] if each["name"] == "crashed"], ["destroyed"],
                "the tenant's key")


def body(directory):
    (directory / "prices.toml").write_text(PRICES)
    clock = SharedShift(directory / "shift")
    arguments = ["--usage-prices", str(directory / "prices.toml")]
    with Server(directory / "server", 1, arguments, environment=clock.environment) as server:
        key = Admin(server).key("admin-key", "create", "remover", "--allow", "delete-tenants")
        for case in (plan_and_repeat, crash):
            say(case.__name__)
            case(server, key)
        locks(server, key, clock)


run_test(body)
