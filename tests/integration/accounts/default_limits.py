"""New tenants and new users start with the default limits. A tenant can lower a limit that the operator has set, but not raise or
remove it."""

import json

from disk_tenant import Tenant, allow, succeeds
from minio_admin import MinioAdmin
from outcome import check, check_equal, run_test, say
from server import Server
from tenancy import Admin

USAGE, REFUSED = 2, 5


def quotas(tenant):
    """The quotas on size, by kind and name."""
    items = json.loads(tenant.admin("--json", "quota", "ls"))["items"]
    return {(each["of"], each["name"]): each.get("bytes") for each in items}


def as_its_root(tenant, *words, code=0):
    Admin(tenant.server, tenant.root).run(*words, "--tenant", tenant.name, code=code)


def new_tenants(server, operator):
    earlier = Tenant(server, "earlier")
    operator.run("quota", "set", "--default-for", "tenants", "--bytes", "1000")
    later = Tenant(server, "later")
    operator.run("quota", "set", "--default-for", "tenants", "--tenant", "later", "--bytes", "1", code=USAGE)
    operator.run("quota", "rm", "--default-for", "tenants")
    last = Tenant(server, "last")
    check_equal([quotas(each) for each in (earlier, later, last)], [{}, {("tenant", "later"): 1000}, {}], "quotas")
    succeeds(later.api.s3.create_bucket("photos"))
    check_equal(later.api.s3.put("photos", "big", bytes(1001)).error_code(), "QuotaExceeded", "a write over the default")
    as_its_root(later, "quota", "set", "--bytes", "2000", code=REFUSED)


def new_users(server, operator):
    tenant = Tenant(server, "office")
    tenant.user("earlier")
    operator.run("quota", "set", "--tenant", "office", "--default-for", "users", "--bytes", "1000")
    ann = tenant.user("ann", allow("s3:*", "*")).s3
    tenant.iam("CreateUser", UserName="bob")
    tenant.iam("UpdateUser", UserName="earlier", NewUserName="renamed")
    as_its_root(tenant, "quota", "set", "--default-for", "users", "--bytes", "1001", code=REFUSED)
    as_its_root(tenant, "quota", "rm", "--default-for", "users", code=REFUSED)
    as_its_root(tenant, "quota", "set", "--user", "bob", "--bytes", "1001", code=REFUSED)
    as_its_root(tenant, "quota", "set", "--default-for", "users", "--bytes", "500")
    tenant.iam("CreateUser", UserName="dora")
    wanted = {("user", name): 1000 for name in ("ann", "bob")} | {("user", "dora"): 500, ("new-users", "office"): 500}
    check_equal(quotas(tenant), wanted, "the quotas")
    succeeds(ann.create_bucket("photos"))
    check_equal(ann.put("photos", "big", bytes(1001)).error_code(), "QuotaExceeded", "a write over the default")


def ceilings(server, operator):
    tenant = Tenant(server, "capped")
    tenant.user("ann")
    succeeds(tenant.api.s3.create_bucket("photos"))
    for whose in (("--bucket", "photos"), ("--user", "ann")):
        for noun, option in (("quota", "--bytes"), ("limit", "--requests")):
            operator.run(noun, "set", "--tenant", "capped", *whose, option, "1000")
            for value, code in (("1001", REFUSED), ("500", 0), ("1000", 0)):
                as_its_root(tenant, noun, "set", *whose, option, value, code=code)
            as_its_root(tenant, noun, "rm", *whose, code=REFUSED)
        for value in ("5", "50"):
            as_its_root(tenant, "quota", "set", *whose, "--objects", value)

    minio = MinioAdmin(server, tenant.root)
    statuses = [minio.call("PUT", "set-bucket-quota", {"size": size}, bucket="photos").status for size in (1001, 0, 400)]
    check_equal(statuses, [403, 403, 200], "raising, clearing and lowering with MinIO's API")
    check_equal(quotas(tenant), {("user", "ann"): 1000, ("bucket", "photos"): 400}, "the quotas")
    operator.run("quota", "rm", "--tenant", "capped", "--bucket", "photos")
    check(minio.call("PUT", "set-bucket-quota", {"size": 5000}, bucket="photos").ok, "the operator's quota outlives its removal")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        operator = Admin(server, Admin(server).key("admin-key", "create", "billing", "--allow", "tenants"))
        for case in (new_tenants, new_users, ceilings):
            say(case.__name__)
            case(server, operator)


run_test(body)
