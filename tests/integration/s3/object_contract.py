"""The rules of gateway/objects hold through every protocol in support/protocols.py. Each case gets a tenant of its own, configures
a rule through S3 or `gabion admin`, and then uses only the protocol under test."""

import base64
import hashlib
import json

from disk_api import DiskApi
from outcome import check, check_equal, run_test, say, wait_until
from protocols import PROTOCOLS
from server import Server
from shifted import content_md5
from tenancy import Admin, client

BUCKET = "contract"
CONTENT = b"known content " * 1000
LOCK = b"""<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode>
<Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"""
BLOCK = b"<PublicAccessBlockConfiguration><RestrictPublicBuckets>true</RestrictPublicBuckets></PublicAccessBlockConfiguration>"
NAMED_KEY = b"""<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm>
<KMSMasterKeyID>vault</KMSMasterKeyID></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"""


class Case:
    """A tenant with one bucket that has the object `old`. `s3` sets things up; `api` is the protocol under test."""

    def __init__(self, server, protocol, name):
        self.server, self.protocol, self.admin = server, protocol, Admin(server)
        self.tenant = f"{protocol.name}{'-disk' if protocol.on_disk else ''}-{name}".replace("_", "-")
        root = self.admin.key("tenant", "create", self.tenant)
        self.s3 = client(server, root)
        self.api = protocol(server, self.tenant, root)
        self.disk = DiskApi(self.s3).create(BUCKET) if protocol.on_disk else None
        if not self.disk:
            succeeds(self.s3.create_bucket(BUCKET))
        succeeds(self.s3.put(BUCKET, "old", CONTENT))

    def configure(self, resource, body, bucket=BUCKET):
        succeeds(self.s3.request("PUT", f"/{bucket}", [(resource, "")], content_md5(body), body))

    def set_policy(self, effect, action, resource="*", **more):
        statement = {"Effect": effect, "Principal": "*", "Action": action, "Resource": f"arn:aws:s3:::{BUCKET}/{resource}", **more}
        self.configure("policy", json.dumps({"Version": "2012-10-17", "Statement": [statement]}).encode())

    def check_public(self, key):
        response = self.api.anonymous_get(BUCKET, key)
        if self.protocol.serves_public:
            check_equal(succeeds(response).body, CONTENT, "a public object")
        else:
            fails(response, self.api.denied, "a request without credentials")

    def check_absent(self, key):
        check_equal(self.s3.head(BUCKET, key).status, 404, f"the refused object {key}")


def succeeds(response):
    check(response.ok and not response.error_code(), f"expected a success, got {response}")
    return response


def fails(response, statuses, what):
    check(response.status in statuses, f"{what}: expected one of {statuses}, got {response}")


def suspended_tenant(case):
    case.set_policy("Allow", "s3:GetObject")
    case.check_public("old")
    succeeds(case.api.get(BUCKET, "old"))
    case.admin.run("tenant", "suspend", case.tenant)
    fails(case.api.get(BUCKET, "old"), case.api.denied, "a read")
    fails(case.api.put(BUCKET, "new", CONTENT), case.api.denied, "a write")
    fails(case.api.anonymous_get(BUCKET, "old"), case.api.denied, "a public read")
    case.admin.run("tenant", "resume", case.tenant)
    succeeds(case.api.get(BUCKET, "old"))
    case.check_absent("new")


def quota(case):
    case.admin.run("quota", "set", "--tenant", case.tenant, "--bytes", str(2 * len(CONTENT) + 10))
    succeeds(case.api.put(BUCKET, "fits", CONTENT))
    fails(case.api.put(BUCKET, "over", CONTENT), case.api.over_quota, "a write")
    fails(case.api.copy(BUCKET, "over", "old"), case.api.over_quota, "a copy")
    case.check_absent("over")
    succeeds(case.api.delete(BUCKET, "fits"))
    if case.disk:
        fails(case.api.put(BUCKET, "over", CONTENT), case.api.over_quota, "a write before the trash is emptied")
        case.disk.must("DELETE", "trash", all="true")
    succeeds(case.api.put(BUCKET, "over", CONTENT))


def rate(case):
    case.admin.run("limit", "set", "--tenant", case.tenant, "--requests", "1")
    wait_until(lambda: case.api.get(BUCKET, "old").status in case.api.too_fast, 30, "requests over the rate are refused")


def default_retention(case):
    if case.disk:
        fails(case.s3.request("PUT", f"/{BUCKET}", [("object-lock", "")], content_md5(LOCK), LOCK), {409}, "locking a disk")
        return
    succeeds(case.s3.request("PUT", "/locked", headers={"x-amz-bucket-object-lock-enabled": "true"}))
    case.configure("object-lock", LOCK, "locked")
    succeeds(case.api.put("locked", "written", CONTENT))
    succeeds(case.api.copy("locked", "copied", "written"))
    for key in ("written", "copied"):
        headers = succeeds(case.s3.head("locked", key)).headers
        check_equal(headers.get("x-amz-object-lock-mode"), "COMPLIANCE", f"the lock of {key}")
        fails(case.api.delete("locked", key, headers["x-amz-version-id"]), case.api.denied, "deleting a locked version")
        check_equal(case.api.get("locked", key).body, CONTENT, "the locked version")


def customer_key(case):
    key = bytes(range(32))
    prefix = "x-amz-server-side-encryption-customer-"
    headers = {
        prefix + "algorithm": "AES256",
        prefix + "key": base64.b64encode(key).decode(),
        prefix + "key-md5": base64.b64encode(hashlib.md5(key).digest()).decode(),
    }
    if case.disk:
        fails(case.s3.put(BUCKET, "secret", CONTENT, headers), {409}, "a customer key on a disk")
        case.check_absent("secret")
        return
    succeeds(case.s3.put(BUCKET, "secret", CONTENT, headers))
    fails(case.api.get(BUCKET, "secret"), {400}, "a read without the key")
    fails(case.api.copy(BUCKET, "copied", "secret"), {400}, "a copy without the key")
    case.check_absent("copied")


def default_key(case):
    case.admin.run("kms", "create", "vault", "--tenant", case.tenant)
    case.configure("encryption", NAMED_KEY)
    succeeds(case.api.put(BUCKET, "written", CONTENT))
    succeeds(case.api.copy(BUCKET, "copied", "old"))
    case.admin.run("kms", "disable", f"{case.tenant}/vault")
    for key in ("written", "copied"):
        wait_until(lambda key=key: case.api.get(BUCKET, key).status == 400, 30, f"{key} is unreadable under its disabled key")
    succeeds(case.api.get(BUCKET, "old"))


def deny_policy(case):
    case.set_policy("Deny", ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], "old*")
    fails(case.api.get(BUCKET, "old"), case.api.denied, "a read")
    fails(case.api.put(BUCKET, "older", CONTENT), case.api.denied, "a write")
    fails(case.api.copy(BUCKET, "copied", "old"), case.api.denied, "a copy from it")
    fails(case.api.delete(BUCKET, "old"), case.api.denied, "a deletion")
    succeeds(case.api.put(BUCKET, "other", CONTENT))
    check_equal(set(case.s3.list(BUCKET)), {"old", "other"}, "the keys")
    case.set_policy("Deny", "s3:PutObject", Condition={"StringNotEquals": {"s3:x-amz-server-side-encryption": "aws:kms"}})
    fails(case.api.put(BUCKET, "plain", CONTENT), case.api.denied, "a write that does not meet a condition")


def user_policy(case):
    case.admin.run("user", "create", "--tenant", case.tenant, "reader")
    case.admin.run("policy", "attach", "--tenant", case.tenant, "AmazonS3ReadOnlyAccess", "--user", "reader")
    reader = case.protocol(case.server, case.tenant, case.admin.key("key", "create", "--tenant", case.tenant, "reader"))
    succeeds(reader.get(BUCKET, "old"))
    succeeds(reader.list(BUCKET))
    fails(reader.put(BUCKET, "new", CONTENT), case.api.denied, "a write")
    fails(reader.delete(BUCKET, "old"), case.api.denied, "a deletion")


def public_access_block(case):
    case.set_policy("Allow", "s3:GetObject")
    case.check_public("old")
    case.configure("publicAccessBlock", BLOCK)
    fails(case.api.anonymous_get(BUCKET, "old"), case.api.denied, "a public read")


def audit_record(case):
    succeeds(case.api.put(BUCKET, "audited", CONTENT))
    succeeds(case.api.get(BUCKET, "audited"))

    def records():
        lines = case.admin.run("audit", "export", "--tenant", case.tenant).splitlines()
        found = [record for record in map(json.loads, lines) if record.get("key") == "audited"]
        return found if len(found) >= 2 else None

    written, read = wait_until(records, 30, "both requests are in the audit log", step=0.2)[:2]
    for record in (written, read):
        expected = (case.protocol.name, BUCKET, f"arn:aws:iam::{case.tenant}:root")
        check_equal((record["type"], record["bucket"], record["principal"]), expected, "the record")
    if not case.protocol.is_json:  # the bytes of a batch are in its own record
        check_equal((written["bytesIn"], read["bytesOut"]), (len(CONTENT), len(CONTENT)), "its sizes")


def meter(case):
    succeeds(case.api.put(BUCKET, "metered", CONTENT))
    succeeds(case.api.get(BUCKET, "metered"))
    # With the creation of the bucket and of `old`.
    expected = {"writes": 3, "reads": 1, "bytesIn": 2 * len(CONTENT), "bytesOut": len(CONTENT)}
    slack = {}  # how much more each may be
    if case.protocol.is_json:
        expected.update(writes=4, reads=2)
        slack = {"bytesIn": len(CONTENT) // 2, "bytesOut": 1000}
    elif case.disk:
        slack = {"bytesIn": 100, "bytesOut": 100}  # the JSON of its creation

    def counted():
        items = json.loads(case.admin.run("--json", "usage", case.tenant, "--bucket", BUCKET))["items"]
        return items and all(0 <= items[0][name] - expected[name] <= slack.get(name, 0) for name in expected)

    wait_until(counted, 60, f"the meter has {expected}", step=0.3)


CASES = [
    suspended_tenant,
    quota,
    rate,
    default_retention,
    customer_key,
    default_key,
    deny_policy,
    user_policy,
    public_access_block,
    audit_record,
    meter,
]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for protocol in PROTOCOLS:
            for case in CASES:
                say(f"{protocol.__name__}: {case.__name__}")
                case(Case(server, protocol, case.__name__))


if __name__ == "__main__":
    run_test(body)
