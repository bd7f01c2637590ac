"""Admin keys in the access model. A key of each permission sends every operation that the admin API describes. It gets exactly
those of the list below, and no response has a secret or the name of an object."""

import json
import re

from admin_schema import DescribedAdmin
from disk_tenant import Tenant, succeeds
from outcome import check, check_equal
from s3 import S3
from server import ROOT
from tenancy import Admin

# Before you add an operation, make sure that it leads neither to a tenant's data nor to further rights.
PERMITTED = {
    "health": "GetCluster ListNodes CheckStop ListDrives GetRing GetCapacity ListClasses ListJobs GetJob GetRepair GetScrub "
              "GetRaft GetClock GetUpgrade GetTraffic",
    "usage": "ListTenants GetTenant ListLimits GetUsage GetTenantUsage GetBill",
    "tenants": "ListTenants GetTenant CreateTenant ChangeTenant SetDefaultClass RestrictTenant SuspendTenant ResumeTenant "
               "ListLimits SetLimits",
    "delete-tenants": "GetTenant DeleteTenant DestroyTenant GetDestruction GetReceipt GetReceiptKey",
}
OBJECT = "merger-plan"


def walk(server, operations, key, secrets):
    """The operations that the key is not denied."""
    http, reached = S3("127.0.0.1", server.admin_port, key, timeout=60), set()
    for name, (method, path, _) in operations.items():
        body = json.dumps({"dryRun": True}).encode() if name == "DestroyTenant" else b""
        response = http.request(method, re.sub(r"\{\w+\}", "60", path.replace("{tenant}", "hosted")), body=body)
        check(not any(secret.encode() in response.body for secret in secrets), f"{name} reveals a secret: {response}")
        if response.status != 403:
            reached.add(name)
    return reached


def play(server):
    tenant, operations = Tenant(server, "hosted"), DescribedAdmin(server).operations
    succeeds(tenant.api.s3.create_bucket("plans"))
    succeeds(tenant.api.s3.put("plans", OBJECT, b"x"))
    wanted = {permission: set(names.split()) for permission, names in PERMITTED.items()}
    for permission, names in wanted.items():
        described = {name for name, (_, _, each) in operations.items() if permission in each.get("x-permissions", ())}
        check_equal(described ^ names, set(), f"where the description of '{permission}' differs")
    wanted[",".join(PERMITTED)] = set().union(*wanted.values())
    for number, (permissions, names) in enumerate(wanted.items()):
        key = Admin(server).key("admin-key", "create", f"walker{number}", "--allow", permissions)
        reached = walk(server, operations, key, [OBJECT, ROOT.secret_key, tenant.root.secret_key, key.secret_key])
        check_equal(reached ^ {"DescribeApi", *names}, set(), f"where a key with '{permissions}' differs")
