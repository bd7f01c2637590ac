"""The served description of the admin API is true: every operation and body member in it works, on one node and then on two, and
every response meets its schema. Its copy in the manual is current."""

import json
from datetime import datetime, timedelta, timezone
from pathlib import Path

from admin_schema import DescribedAdmin
from certificates import make_certificate
from disk_api import DiskApi
from disk_tenant import Tenant, succeeds
from jsonschema import Draft202012Validator
from mail import ACCOUNT, OPERATORS, SECRET, SENDER, MailServer, Webhook
from operator_cli import admin
from outcome import check, check_equal, run_test, say, wait_until
from replication import put_rules, rule, versioned_bucket
from s3 import S3, Credentials
from server import ROOT, Server, free_port
from slapd import PEOPLE, SERVICE, SERVICE_PASSWORD, Slapd, group_dn, password_of, user_dn

COPY = Path(__file__).resolve().parents[3] / "docs/reference/admin-openapi.json"
POLICY = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]})
TRUST = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::acme:root"}}]})  # fmt: skip
PRICES = 'currency = "EUR"\nissuer = "Example"\n[storage]\nSTANDARD = 0.01\n'
PASSWORD = "Correct horse, battery 9"
# These need Vault, a sealed node, a key that operators hold, or MinIO. hashicorp_vault.py, master_key.py and
# import_older_minio.py make them succeed.
NEED_MORE = {("GetSourceKey", ""), ("RotateVaultKey", ""), ("TrimVaultKey", ""), ("Unseal", ""), ("Unseal", "masterKey"),
             ("RotateMasterKey", "masterKey"), ("StartMove", ""), ("StartMove", "group"), ("StartMove", "from"),
             ("StartMove", "to")}  # fmt: skip


def in_days(days):
    return (datetime.now(timezone.utc) + timedelta(days=days)).strftime("%Y-%m-%dT%H:%M:%SZ")


def description(api, _tenant):
    check(json.loads(COPY.read_text()) == api("DescribeApi"), f"{COPY.name} is out of date: run tools/generate-references")
    check_equal(len(api.operations), sum(map(len, api.description["paths"].values())), "operations with ids of their own")
    for schema in api.description["components"]["schemas"].values():
        Draft202012Validator.check_schema(schema)
    node, schema = api("ListNodes")["items"][0], {"$ref": "#/components/schemas/Node"}
    check(api.violation({**node, "stray": 1}, schema), "an undescribed member passes")
    check(api.violation({**node, "state": "tired"}, schema), "an undescribed state passes")
    for path in ("self", "self/traffic", "self/master-key"):
        statuses = {api.http.request(method, f"/admin/v1/{path}").status for method in ("GET", "POST")}
        check(404 in statuses and 200 not in statuses, f"{path} is open to operators: {statuses}")
    for name in ("RotateVaultKey", "TrimVaultKey"):
        check_equal(api.attempt(name)[0], 400, f"{name} without Vault")


def tenants(api, _tenant):
    api("CreateTenant", name="brief", email="it@brief.example", shareNamesWith="acme")
    api("ChangeTenant", "brief", email="ops@brief.example", blockPublicAccess=True)
    api("SetDefaultClass", "brief", storageClass="STANDARD")
    check_equal(api("RestrictTenant", "brief")["state"], "read-only", "a restricted tenant")
    check_equal(api("SuspendTenant", "brief")["state"], "suspended", "a suspended tenant")
    check_equal(api("ResumeTenant", "brief"), api("GetTenant", "brief"), "a resumed tenant")
    check_equal([each["name"] for each in api("ListTenants")["items"]], ["acme", "brief", "default"], "the tenants")
    api("DeleteTenant", "brief")
    made = api.http.request("POST", "/admin/v1/tenants", body=b'{"name": "leaving", "bytes": 1}')
    check_equal(json.loads(made.body)["ignoredFields"], ["bytes"], "the ignored fields")
    check_equal(api("DestroyTenant", "leaving", dryRun=True)["buckets"], [], "the plan of a deletion")
    api("DestroyTenant", "leaving")
    api("CreateAdminKey", name="billing", permissions=["usage"], expires=in_days(1))
    check_equal([each["name"] for each in api("ListAdminKeys")["items"]], ["billing"], "the admin keys")
    api("RevokeAdminKey", "billing")


def buckets(api, tenant):
    key = api("CreateKey", "acme", root=True, accessKey="given-key", secretKey="given-secret")
    s3 = S3("127.0.0.1", tenant.server.port, Credentials(key["accessKey"], key["secretKey"]))
    filters = {"node": "n1", "api": "s3", "operation": "PutObject", "tenant": "acme", "bucket": "brief", "prefix": "k",
               "user": "root", "source": "127.0.0.1", "statusMin": 200, "statusMax": 299, "slowerThanMicros": 1}  # fmt: skip
    api("CreateBucket", "acme", name="brief", versioning=True, objectLock=False)

    def traced():
        api("Trace", listener="test", **filters)
        check(s3.put("brief", "key", bytes(20_000), {"x-amz-meta-a": "b"}).ok, "the upload failed")
        return api("Trace", listener="test", **filters)["items"]

    wait_until(traced, 60, "the upload is traced")
    version = api("StatObject", "acme", "brief", key="key")["version"]
    check_equal(api("StatObject", "acme", "brief", key="key", version=version)["bytes"], 20_000, "the object's size")
    check_equal(api("LocateObject", "acme", "brief", key="key", version=version, offset=5)["items"][0]["offset"], 5, "a page")
    check_equal(api("GetBucket", "acme", "brief")["versioning"], "enabled", "the bucket's versioning")
    check("brief" in [each["name"] for each in api("ListBuckets", "acme")["items"]], "the bucket is not listed")
    check_equal(api("ListMoreBuckets", "acme", "ff")["items"], [], "the page after the last")
    s3.request("POST", "/brief/film", [("uploads", "")])
    (upload,) = api("ListUploads", "acme", "brief")["items"]
    check_equal(api("ListMoreUploads", "acme", "brief", upload["uploadId"] + "-" + b"film".hex())["items"], [], "the uploads after the last")
    api("AbortUpload", "acme", "brief", key="film", uploadId=upload["uploadId"])
    api("CreateBucket", "acme", name="empty")
    api("DeleteBucket", "acme", "empty")
    api("DeleteKey", "acme", "given-key")


def accounts(api, _tenant):
    policy = api("CreatePolicy", "acme", name="all", document=POLICY, description="Everything")
    api("CreateUser", "acme", name="bob", path="/staff/", boundary=policy["arn"])
    api("CreateGroup", "acme", name="team", displayName="Team")
    api("CreateRole", "acme", name="robot", trust=TRUST)
    api("AddToGroup", "acme", "bob", "team")
    holders = [{"user": "bob"}, {"group": "team"}, {"role": "robot"}]
    for holder in holders:
        api("AttachPolicy", "acme", "all", **holder)
        api("PutInlinePolicy", "acme", "own", document=POLICY, **holder)
    check(api("TestPolicies", "acme", user="bob", action="s3:GetObject", resource="arn:aws:s3:::a/b")["allowed"], "a policy test")
    check(api("TestPolicies", "acme", user="bob", action="iam:GetUser", resource="*", conditions=["aws:SourceIp=::1"])["reason"],
          "no reason for a denial")
    key = api("CreateKey", "acme", user="bob", policy=POLICY, description="laptop")["accessKey"]
    api("CreateKey", "acme", root=True)
    api("RevokeSessions", "acme", "robot")
    for name in ("ListUsers", "ListGroups", "ListRoles", "ListKeys", "ListPolicies"):
        check(api(name, "acme")["items"], f"{name} is empty")
    api("GetRole", "acme", "robot")
    api("GetPolicy", "acme", "all")
    for name in ("RotateKey", "DisableKey", "EnableKey", "DeleteKey"):
        api(name, "acme", key)
    for holder in holders:
        api("DetachPolicy", "acme", "all", **holder)
        api("DeleteInlinePolicy", "acme", "own", **holder)
    api("ChangeUser", "acme", "bob", displayName="Bob O'Brien")
    api("ChangeGroup", "acme", "team", displayName="销售部")
    api("CreateUser", "acme", name="leaver", displayName="张伟")
    api("HandOver", "acme", "leaver", to="bob", planId=api("HandOver", "acme", "leaver", to="bob", dryRun=True)["planId"])
    api("RemoveFromGroup", "acme", "bob", "team")
    api("RenameUser", "acme", api("RenameUser", "acme", "bob", name="robert")["name"], name="bob")
    for name in ("GetUser", "DisableUser", "EnableUser", "InviteUser", "ResetPassword", "CreateResetLink", "DeleteUser"):
        api(name, "acme", "bob")
    for name, entity in (("DeleteGroup", "team"), ("DeleteRole", "robot"), ("DeletePolicy", "all")):
        api(name, "acme", entity)


def directories(api, tenant):
    ldap = Slapd(tenant.server.directory / "slapd")
    ldap.add_users("lee")
    ldap.add_group("staff", user_dn("lee"))
    stored = api("SetLdap", "default", url=ldap.url, bindDn=SERVICE, password=SERVICE_PASSWORD, base=PEOPLE, userFilter="(uid=%s)",
                 groups=[group_dn("staff") + "=staff"], ca=ldap.ca.read_text(), intervalSeconds=600)
    check_equal((api("GetLdap", "default"), api("CheckLdap", "default", user="lee")["groups"]), (stored, ["staff"]), "the directory")
    tenant.api.log_in("lee", password_of("lee"), "laptop")
    check_equal(api("GetUser", "default", "lee")["source"], "ldap", "the user's source")
    api("BindUser", "default", "lee", source="ldap", name="lee", replace=False)
    ldap.delete(user_dn("lee"))
    api("SyncLdap", "default", dryRun=True, confirm=True)
    api("DeleteLdap", "default")


def alarms(api, tenant):
    mail, hook = MailServer(tenant.server.directory / "mail"), Webhook()
    api("SetMail", server=mail.url, to=[OPERATORS], user=ACCOUNT, password=SECRET, ca=mail.ca.read_text(), noTls=False,
        **{"from": SENDER})
    api("SetWebhook", target=hook.url, format="json", secret="token")
    api("SetHeartbeat", target=hook.url)
    api("SetAlarmDelay", seconds=600)
    check_equal(api("TestAlarms"), api("GetAlarms"), "the settings")
    for channel in ("mail", "webhook", "heartbeat"):
        api("RemoveAlarmChannel", channel)
    api("InviteUser", "default", "olga", email="olga@firm.test", language="en")
    api("SetContact", "default", "olga", email="o@firm.test", language="zh-CN")
    check_equal(api("SetOperator", "default", "olga", enabled=True)["operator"], True, "an operator")


def limits(api, tenant):
    amounts = {"bytes": 10**12, "softBytes": 10**11, "objects": 10**6, "softObjects": 10**5, "buckets": 90, "softBuckets": 80,
               "requestsPerSecond": 10**6, "bytesInPerSecond": 10**10, "bytesOutPerSecond": 10**11}  # fmt: skip
    (listed,) = api("SetLimits", "acme", **amounts, deduplicate=True, compress=True)["items"]
    check_equal({name: listed[name] for name in amounts}, amounts, "the limits that were set")
    api("SetLimits", "acme", **dict.fromkeys(amounts), deduplicate=None, compress=None)
    tenant.user("limited")
    succeeds(tenant.api.s3.create_bucket("limited"))
    api("SetLimits", "acme", user="limited", bytes=1000)
    api("SetLimits", "acme", bucket="limited", objects=5)
    check_equal([each["of"] for each in api("ListLimits", "acme")["items"]], ["user", "bucket"], "what has limits")
    check_equal(api("SetLimits", "acme", defaultFor="users", objects=10**6)["items"][-1]["of"], "new-users", "a default")


def disks(api, tenant):
    at = ("acme", api("CreateDisk", "acme", name="shared", historyDays=5, title="Équipe")["name"])
    disk = tenant.api.disk("shared")
    api("ChangeDisk", *at, historyDays=9, minHistoryDays=2, title="")
    api("ChangeDisk", *at, keepAllVersions=True)
    tenant.user("ann")
    tenant.set_password("ann", PASSWORD)
    api("CreateGroup", "acme", name="editors")
    device = tenant.api.log_in("ann", PASSWORD, "laptop", tenant="acme")
    DiskApi.of(tenant.server, device).disks()
    check_equal([each.get("homeOf") for each in api("ListDisks", "acme")["items"]], ["ann", None], "the disks")
    check_equal(api("ListDevices", "acme")["items"], api("ListUserDevices", "acme", "ann")["items"], "the devices")
    api("RevokeDevice", "acme", device.access_key)
    for member in ({"user": "ann"}, {"group": "editors"}):
        api("SetMember", *at, role="editor", **member)
        api("RemoveMember", *at, **member)
    api("SetMember", *at, user="ann", role="reader")
    api("RemoveMember", *at, id=api("ListMembers", *at)["items"][0]["id"])

    disk.fill({"inbox/": None, "a": b"1", "b": b"2"})
    for naming in ({"path": "inbox"}, {"node": disk.entry("inbox")["id"]}):
        api("SetMember", *at, user="ann", role="reader", path="inbox")
        check("shares" not in api("RemoveMember", *at, user="ann", **naming), "the share is still there")
    api("CreateLink", *at, path="a", access="download", accessCode="open sesame", expires=in_days(1), maxDownloads=3)
    link = api("CreateLink", *at, path="inbox", access="upload", maxFiles=2, maxBytes=1000)
    check_equal(len(api("ListLinks", *at)["items"]), 2, "the links")
    api("ListMoreLinks", *at, disk.must("GET", "links", limit=1)["next"])
    api("RevokeLink", *at, link["id"])
    changed = api("ChangeLinkRules", *at, creators="managers", codeRequired=True, maxDays=30, uploads=False)
    check_equal(api("GetLinkRules", *at), changed, "the link rules")
    for path in ("a", "b", "inbox"):
        disk.delete(path)
    api("ListMoreTrash", *at, disk.must("GET", "trash", limit=1)["next"])
    (item,) = [each for each in api("ListTrash", *at)["items"] if each["type"] == "folder"]
    api("RestoreFromTrash", *at, path=item["path"], deletion=item["deletion"])
    api("EmptyTrash", *at, path="a")
    api("EmptyTrash", *at, all=True)


def keys(api, tenant):
    key = api("CreateEncryptionKey", tenant="acme", name="payroll")["id"]
    for name in ("GetEncryptionKey", "RotateEncryptionKey", "DisableEncryptionKey", "EnableEncryptionKey"):
        api(name, key)
    check_equal(api("ScheduleKeyDeletion", key, days=7)["state"], "pending deletion", "a key that waits for its deletion")
    api("ListEncryptionKeys")
    api("CancelKeyDeletion", key)
    api("DestroyEncryptionKey", key)
    s3 = tenant.api.s3
    succeeds(s3.create_bucket("secrets"))
    succeeds(s3.put("secrets", "plan", b"x" * 100))
    target = {"tenant": "acme", "bucket": "secrets", "object": "plan"}
    check_equal(api.attempt("DestroyData", **target, dryRun="true")[0], 400, "a dry run that is not a boolean")
    check_equal(api.attempt("DestroyData", **target, dry_run=True)[0], 400, "a dry run that is misspelled")
    check_equal(api("DestroyData", tenant="acme", dryRun=True)["kind"], "DestructionPlan", "a dry run")
    succeeds(s3.get("secrets", "plan"))
    order = api("DestroyData", **target)["id"]
    api("GetDestruction", order)
    check(api("GetReceiptKey")["publicKey"] in api("GetReceipt", order)["receipt"], "the receipt names another key")
    api("RotateMasterKey")
    wait_until(lambda: not api("GetMasterKey")["changing"], 120, "the master key is rotated", step=0.1)


def restores(api, tenant, far):
    """Of the bucket "saved", which the backups "local" and "remote" have."""

    def ended(job):
        wait_until(lambda: api("GetRestore", job["name"])["state"] == "done", 90, f"{job['name']} is done", step=0.1)
        return job["name"]

    for backup in ("local", "remote"):
        wait_until(lambda backup=backup: "protectedUntil" in api("GetBackup", backup), 90, "the first pass is over", step=0.1)
    api("StartDrill", backup="local")
    saved = {"backup": "local", "tenant": "acme", "bucket": "saved", "prefix": "p", "reader": ""}
    folder = {"backup": "local", "tenant": "acme", "bucket": "saved", "prefix": "", "after": "a"}
    check(api("BrowseBackup", **folder, at=api("ListRestorePoints", "local")["items"][-1]["until"])["items"], "nothing is listed")
    api("ResumeRules", ended(api("StartRestore", **saved, to="saved-copy", confirmed=True)))
    succeeds(tenant.api.s3.put("saved", "plan-b", b"y"))
    at = api("ListRestores")["items"][-1]["at"]
    planned = ended(api("StartRestore", **saved, inPlace=True, at=at, atAsGiven="a moment ago", dryRun=True))
    check_equal([each["key"] for each in api("ListRestoreFindings", planned, 0)["items"]], ["plan-b"], "what would be deleted")
    make_certificate(tenant.server.directory, "repository")
    remote = {"endpoint": far.endpoint, "repositoryBucket": "repositories", "repositoryPrefix": "", "sessionToken": "",
              "region": "us-east-1", "accessKey": ROOT.access_key, "secretKey": ROOT.secret_key,
              "caCertificates": (tenant.server.directory / "chain.pem").read_text()}  # fmt: skip
    local = {"directory": str(tenant.server.directory / "local"), "passphrase": PASSWORD, "dryRun": True, "rehearsal": False}
    one_key = {"backup": "local", "bucket": "saved", "key": "plan", "to": "one-key", "dryRun": True}
    wishes = [{**saved, "inPlace": True, "at": at, "atAsGiven": "then", "dryRun": True, "confirmed": True}, local]
    for start, more in (("StartRestore", []), ("StartUndeletion", wishes)):
        for wish in (*more, one_key, {**remote, "passphrase": PASSWORD, "dryRun": True, "asOf": in_days(1)}):
            ended(api(start, **wish))
    wait_until(lambda: api.attempt("CancelRestore", api("StartRestore", **local)["name"])[0] == 200, 90, "one is cancelled")
    wait_until(lambda: all(job["state"] != "running" for job in api("ListRestores")["items"]), 90, "the drill is over", step=0.1)


def backups(api, tenant, far):
    succeeds(tenant.api.s3.create_bucket("saved"))
    succeeds(tenant.api.s3.put("saved", "plan", b"x"))
    wish = {"passphrase": PASSWORD, "tenant": "acme", "bucket": "saved", "keep": "7d", "node": "n1"}
    api("AddBackup", name="local", directory=str(tenant.server.directory / "local"), **wish)
    succeeds(far.s3().create_bucket("repositories"))
    api("AddRemote", name="far", url=far.endpoint, accessKey=ROOT.access_key, secretKey=ROOT.secret_key)
    api("AddBackup", name="remote", remote="far/repositories", lockSeconds=0, readDays=7, **wish)
    check_equal(api("CheckPlaces"), api("ListPlaces"), "the places")
    api("TakePlaceOver", name="backup/remote")
    restores(api, tenant, far)
    api("AddBackup", name="attached", remote="far/repositories", passphrase=PASSWORD, readOnly=True, asOf=in_days(1))
    check_equal(api("ReachBackup", "attached")["state"], "attached", "the state")
    check_equal(api("ChangeBackup", "remote", keep="8d", lockSeconds=0, readDays=9)["readDays"], 9, "the setting")
    api("ChangeBackup", "remote", remote="far/repositories")
    api("ChangeBackup", "local", directory=str(tenant.server.directory / "local"))
    api("SetBackupPassphrase", "remote", passphrase="another passphrase", keepOthers=True)
    for name in ("attached", "remote"):
        api("RemoveBackup", name)
    number = api("FlushBackup", "local")["number"]
    wait_until(lambda: api("GetBackup", "local")["flushesDone"] >= number, 90, "the backup is flushed", step=0.1)
    number = api("EjectBackup", "local")["number"]
    wait_until(lambda: api("GetBackup", "local").get("ejectionsDone") == number, 90, "the drive is ejected", step=0.1)
    check(api("ListRestorePoints", "local")["items"] and api("GetCluster")["backups"], "the backup is not shown")
    order = api("DestroyData", tenant="acme", bucket="saved", object="plan")["id"]
    wait_until(lambda: api("GetDestruction", order)["done"], 90, "the object is destroyed", step=0.1)
    api("PurgeBackup", "local", order=order)
    api("VerifyBackup", "local", readPercent=5, acceptLoss=False)
    api("PruneBackup", "local")
    wait_until(lambda: all(map(api("ListBackups")["items"][0].get, ("purges", "verify", "prune"))), 90, "all is done", step=0.1)
    api("RemoveBackup", "local")
    api("RemoveRemote", "far")


def tiers(api, server, far):
    succeeds(far.s3().create_bucket("blocks"))
    api("AddRemote", name="cold", url=far.endpoint, accessKey=ROOT.access_key, secretKey=ROOT.secret_key)
    api("SetTier", "GLACIER", remote="cold/blocks", remoteClass="STANDARD", keepDeletedSeconds=60)
    api("VerifyTier", "GLACIER", readPercent=5)
    wait_until(lambda: "finished" in api("GetTier", "GLACIER")["verification"], 60, "the verification ends", step=0.2)
    api("AcceptTier", "GLACIER")
    api("RecallTier", "GLACIER", tenant="default", bucket="original")
    for operation in ("ListTiers", "ListClasses", "GetCapacity"):
        api(operation)
    # A remote that refuses keeps the removed class listed.
    api("ChangeRemote", "cold", accessKey="wrong", secretKey="wrong", noCheck=True)
    admin(server, "class", "rm", "GLACIER", "--yes")
    api("AbandonTier", "GLACIER")


def records(api, _tenant):
    period = {"from": in_days(-1), "to": in_days(1), "by": "day", "bucket": "shared"}
    wait_until(lambda: api("GetUsage", **period)["items"], 90, "the usage is recorded", step=0.3)
    api("GetTenantUsage", "acme", **period)
    for operation, *segments in (["GetUsage"], ["GetTenantUsage", "acme"]):
        query = {"from": period["from"], "limit": 1}
        check(api(operation, *segments, **query, after=api(operation, *segments, **query)["next"])["items"], "no second page")
    check_equal(api("GetBill", "acme", month=in_days(0)[:7], csv=True)["currency"], "EUR", "the bill")
    check_equal([each["state"] for each in api("ListAuditLogs")["items"]], ["on"], "the audit logs")
    query = {"node": "n1", "since": in_days(-1), "until": in_days(1), "tenant": "acme", "cursor": ""}
    wait_until(lambda: api("ReadAuditLog", **query)["lines"], 30, "the audit log has records", step=0.2)


def imports(api, tenant):
    api("CreateTenant", name="importer")
    S3("127.0.0.1", tenant.server.port, ROOT).create_bucket("origin")
    api("AddRemote", name="origin", url=tenant.server.endpoint, accessKey=ROOT.access_key, secretKey=ROOT.secret_key)
    api("StartImport", remote="origin", tenant="importer", buckets=["origin"], followSeconds=60)
    for step, members in (("VerifyImport", {"read": True, "skipAttributes": True}), ("FinishImport", {"skipAttributes": True})):
        wait_until(lambda: not api("GetImport", "origin")["busy"], 60, "the pass ends", step=0.2)
        api(step, "origin", **members)
    check_equal(len(api("ListImports")["items"]), 1, "the imports")
    api("CancelImport", "origin")
    api("ImportAccount", tenant="importer", type="policy", name="all", document=POLICY)
    api("ImportAccount", tenant="importer", type="user", name="app", policies=["all"], groups=[], disabled=False)
    api("ImportAccount", tenant="importer", type="key", name="app", user="app", secretKey="app-secret", description="An application")


def when_idle(api):
    wait_until(lambda: not api("GetCluster")["jobs"], 120, "no job is open", step=0.1)


def jobs(api, _tenant):
    when_idle(api)
    check(api("SetRepair", paused=True, bytesPerSecond=10**9)["paused"], "background work is not paused")
    for start in ("StartScrub", "StartDeepScrub", "RemoveOrphans"):
        job = api(start)["name"]
        states = [api(name, job)["state"] for name in ("GetJob", "PauseJob", "ResumeJob", "CancelJob")]
        check_equal(states, ["paused", "paused", "paused", "cancelled"], f"the job of {start} while all work is paused")
    api("SetRepair", paused=False)
    for name in ("ListJobs", "GetScrub", "GetOrphans", "GetRepair", "GetLifecycle", "ListLostObjects"):
        api(name)
    api("ListMoreLostObjects", "00")


def layout(api, tenant):
    for name in ("ListDrives", "GetRing", "GetCapacity", "ListClasses", "GetUpgrade", "FinishUpgrade"):
        api(name)
    check(api("CheckCluster")["items"] and api("GetNodeSetup")["masterKeyOnDrives"], "the checklist")
    change = {"kind": "set-class", "class": "STANDARD_IA", "code": "2+1"}
    api("ApplyChange", change=change, planId=api("PlanChange", change=change)["id"])
    succeeds(tenant.server.s3().create_bucket("split"))
    at = {"bucket": "split", "key": "m"}
    group = api("StartSplit", **at, planId=api("PlanSplit", **at)["id"])["group"]
    wait_until(lambda: api("GetSplit", group)["state"] != "pending", 90, "the range is split", step=0.1)
    policy = api("SetRangePolicy", automatic=False, splitBytes=1 << 30, splitWritesPerSecond=100, splitAfterSeconds=60)
    check_equal(api("ListRanges")["policy"]["splitBytes"], policy["splitBytes"], "the size at which ranges split")
    check_equal(api("GetMove", group)["state"], "done", "the move of a group that never moved")
    check_equal(len(api("ListRanges")["items"]), 2, "the ranges")


def traffic(api, second):
    """The first node reports what only the second one has served, and says when it cannot."""
    s3 = S3("127.0.0.1", second.port, ROOT)
    succeeds(s3.create_bucket("traffic"))

    def recorded():
        s3.put("traffic", "object", bytes(20_000))
        s3.get("traffic", "missing")
        points = api("GetNodeTraffic", "n2", 600)["points"]
        return [point for point in points if point["clientErrorsPerSecond"] > 0 and point["bytesInPerSecond"] > 0]

    point = wait_until(recorded, 90, "the second node's traffic is recorded", step=0.2)[0]
    check(point["requestsPerSecond"] > point["clientErrorsPerSecond"], f"successful requests are missing: {point}")
    check(0 < point["medianSeconds"] <= point["p99Seconds"], f"the latencies: {point}")

    def rate_in(report):
        return sum(each["requestsPerSecond"] for each in report["points"] if each["time"] == point["time"])

    whole, first = api("GetTraffic", 600), api("GetNodeTraffic", "n1", 600)
    check(abs(rate_in(whole) - rate_in(first) - point["requestsPerSecond"]) < 1e-6, f"{whole} is not {first} and {point}")
    check_equal((whole["stepSeconds"], api("GetTraffic", 86400)["stepSeconds"]), (10, 720), "the steps")
    for seconds in (0, 9, 86401, -5, "soon", 10**30):
        check_equal(api.attempt("GetTraffic", seconds)[0], 400, f"the traffic of {seconds} seconds")
    check_equal(api.attempt("GetNodeTraffic", "n9", 600)[0], 404, "the traffic of an unknown node")
    check_equal(whole["silentNodes"], [], "the silent nodes")
    second.kill()
    check_equal(api("GetTraffic", 600)["silentNodes"], ["n2"], "the silent nodes after one has stopped")


def replication(api, server):
    make_certificate(server.directory, "remote")
    settings = {"url": server.endpoint, "region": "us-east-1", "tenant": "default", "accessKey": ROOT.access_key,
                "secretKey": ROOT.secret_key, "sessionToken": "", "noCheck": False, "tryBucket": "origin",
                "caText": (server.directory / "chain.pem").read_text()}  # fmt: skip
    api("AddRemote", name="itself", **settings)
    api("ChangeRemote", "itself", **settings)
    checked = api("CheckRemote", "itself", tryBucket="origin")
    check("cluster itself" in checked.pop("notes")[0], "the cluster does not recognize itself")
    check_equal(checked, api("GetRemote", "itself"), "the remote")
    check("itself" in [remote["name"] for remote in api("ListRemotes")["items"]], "the remote is not listed")
    for bucket in ("original", "replica"):
        versioned_bucket(server.s3(), bucket)
    check(put_rules(server.s3(), "original", rule("itself:replica")).ok, "the replication rule is refused")
    api("RetryReplication", "default", "original", destination="itself:replica", replicas=False)
    api("ResyncReplication", "default", "original", destination="itself:replica", replicas=True)
    api("CompareReplicas", "default", "original", destination="itself:replica", after="a")
    check_equal([len(api("ListReplication")["items"]), len(api("GetReplication", "default", "original")["items"])], [1, 1], "the rules")
    server.s3().request("DELETE", "/original", [("replication", "")])
    api("RemoveRemote", "itself")


def edges(api, server):
    settings = {"addresses": ["127.0.0.0/24"], "peers": ["127.0.0.2", "127.0.0.3"], "origin": server.endpoint,
                "url": "http://localhost", "cacheBytes": 1 << 30}
    api("AddEdge", name="paris", tenant="default", bucket="original", keepSeconds=60, **settings)
    check_equal(api("ChangeEdge", "paris", **settings), api("GetEdge", "paris"), "the edge's configuration")
    check_equal([edge["name"] for edge in api("ListEdges")["items"]], ["paris"], "the edges")
    api("RemoveEdge", "paris")


def grow(api, directory):
    for operation in ("GetClock", "AcceptClock", "StartCompaction", "GetCompaction"):
        api(operation)
    check(not api("AcknowledgeProblem", code="AUDIT_LOST")["ended"], "an alarm has ended that was never raised")
    api("InitCluster", listen=f"127.0.0.1:{free_port()}")
    grant = api("CreateJoinToken", validSeconds=600)
    joining = ["--cluster-listen", f"127.0.0.1:{free_port()}", "--join", grant["join"], "--token", grant["token"]]
    second = Server(directory / "second", drives=1, arguments=[*joining, "--roles", "gateway"]).start()
    check(api("CheckStop", nodes=["n1"])["reasons"], "the only node with data may stop")
    wait_until(lambda: api("CheckStop", nodes=["n2"])["ok"], 60, "the gateway may stop", 0.3)
    check(api("SetMaintenance", node="n2", seconds=600)["until"], "the window has no end")
    api("ListNodes")
    api("SetMaintenance", nodes=["n2"], seconds=0)
    api("GetRaft")
    api("TransferLeader", to="n1", group=0)
    api("RotateAuthority")
    traffic(api, second)


def body(directory):
    prices = directory / "prices.toml"
    prices.write_text(PRICES)
    with Server(directory / "first", drives=3, arguments=["--usage-prices", str(prices)]) as server, Server(directory / "far", 1) as far:
        api, tenant = DescribedAdmin(server), Tenant(server, "acme")
        for case in (description, tenants, buckets, accounts, limits, disks, keys):
            say(case.__name__)
            case(api, tenant)
        backups(api, tenant, far)
        for case in (jobs, layout, records, imports, alarms):
            say(case.__name__)
            case(api, tenant)
        replication(api, server)
        tiers(api, server, far)
        edges(api, server)
        directories(api, tenant)
        grow(api, directory)
        check_equal(sorted(api.described() - api.exercised), sorted(NEED_MORE), "what is described but was never used")


if __name__ == "__main__":
    run_test(body)
