"""Who may do what on a disk: homes, roles, groups, policies that deny, devices and their sign-in."""

import base64
import hashlib
import json
import time
import urllib.parse

import swift_api
from console_api import Console
from disk_api import DiskApi, failure, parsed, put_operation
from disk_schema import CheckedApi
from disk_tenant import Tenant, allow, succeeds
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Credentials, sign, xml_text
from server import Server
from tenancy import Admin
from totp import one_time_code

PASSWORD = "Battery-staple-9"
DENIED = (403, "AccessDenied")
EXPIRE = (b"<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><NoncurrentVersionExpiration>"
          b"<NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>")


def with_md5(s3, method, path, name, body):
    return s3.request(method, path, [(name, "")], {"content-md5": base64.b64encode(hashlib.md5(body).digest()).decode()}, body)


def query_api(api, service, action, **fields):
    version = "2011-06-15" if service == "sts" else "2010-05-08"
    body = urllib.parse.urlencode({"Action": action, "Version": version, **fields}).encode()
    headers = {"host": f"127.0.0.1:{api.s3.port}", "content-type": "application/x-www-form-urlencoded"}
    sign(api.s3.credentials, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service=service)
    return api.s3.send("POST", "/", {**headers, "content-length": str(len(body))}, body)


class SessionS3(S3):
    """A client with the temporary credentials of an STS response."""

    def __init__(self, port, response):
        body = succeeds(response).body
        super().__init__("127.0.0.1", port, Credentials(xml_text(body, "AccessKeyId"), xml_text(body, "SecretAccessKey")))
        self.token = xml_text(body, "SessionToken")

    def head_of(self, method, path, query=(), headers=None, *rest):
        return super().head_of(method, path, query, {**(headers or {}), "x-amz-security-token": self.token}, *rest)


def person(tenant, name, *statements):
    """The clients of a new user's own key and of its first device."""
    own = tenant.user(name, *statements)
    tenant.set_password(name, PASSWORD)
    return own, device_of(tenant, name, "laptop")


def device_of(tenant, name, device, **fields):
    return CheckedApi.of(tenant.server, tenant.api.log_in(name, PASSWORD, device, tenant=tenant.name, **fields))


def try_login(tenant, user, /, **fields):
    body = {"tenant": tenant.name, "user": user, "password": PASSWORD, "device": "phone", **fields}
    return tenant.api.request("POST", "login", body, signed=False)


def console_sign_in(tenant, user, password):
    """The status of the console's response."""
    return Console(tenant.server.admin_port).sign_in(tenant=tenant.name, user=user, password=password).status


def roles_of(api):
    return {disk["name"]: disk["role"] for disk in api.disks()}


def rights(api, name):
    """What the caller can do on a disk that has the file `doc`, through S3 and through the disk API."""
    disk, s3 = api.disk(name), api.s3
    written = disk.call("POST", "operations", {"operations": [put_operation(b"x", path="by-api", if_revision="*")]})
    through = {
        "read": (s3.get(name, "doc").ok, disk.call("GET", "node", path="doc").ok),
        "list": (s3.request("GET", f"/{name}").ok, disk.call("GET", "children").ok),
        "write": (s3.put(name, "by-s3", b"x").ok, written.ok and "error" not in parsed(written)["results"][0]),
        "manage": (s3.request("GET", f"/{name}", [("lifecycle", "")]).ok, disk.call("GET", "members").ok),
    }
    for right, (by_s3, by_api) in through.items():
        check_equal(by_s3, by_api, f"S3 and the disk API agree on the right to {right}")
    return {right for right, (by_s3, _) in through.items() if by_s3}


READER, EDITOR, MANAGER = {"read", "list"}, {"read", "list", "write"}, {"read", "list", "write", "manage"}


def shared(tenant, name):
    disk = tenant.api.create(name)
    disk.put("doc", b"text")
    return disk


def homes(tenant):
    ann, bea = tenant.user("Ann"), tenant.user("bea")
    check_equal(ann.disks(), [{"name": "home-ann", "role": "manager", "home": True}], "the disks of a new user")
    ann.disk("home-ann").put("doc", b"diary")
    check_equal(rights(ann, "home-ann"), MANAGER, "the owner's rights")
    check_equal((roles_of(bea), rights(bea, "home-ann")), ({"home-bea": "manager"}, set()), "another user")
    ann.disk("home-ann").share("reader", user="bea")
    check_equal([(disk["name"], disk["home"]) for disk in bea.disks()], [("home-ann", False), ("home-bea", True)],
                "a shared home")
    demoted = ann.disk("home-ann").call("PUT", "members", {"user": "ann", "role": "reader"})
    check_equal(failure(demoted), (400, "InvalidArgument"), "giving the owner a role")

    tenant.iam("UpdateUser", UserName="Ann", NewUserName="Anna")
    check_equal(roles_of(ann), {"home-ann": "manager"}, "a renamed user keeps the home")

    elsewhere = {"NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"}}
    tenant.user("cyd", {"Effect": "Deny", "Action": "s3:*", "Resource": "*", "Condition": elsewhere})
    tenant.set_password("cyd", PASSWORD)
    check_equal(console_sign_in(tenant, "cyd", "wrong"), 403, "a failed sign-in at the console")
    check("home-cyd" not in roles_of(tenant.api), "creates no home")
    check_equal(console_sign_in(tenant, "cyd", PASSWORD), 200, "a sign-in at the console")
    check("home-cyd" in roles_of(tenant.api), "creates the home")
    check_equal(console_sign_in(tenant, "cyd", PASSWORD), 200, "another sign-in")
    tenant.api.create("audited")

    def creations():
        records = [each for each in map(json.loads, Admin(tenant.server).run("audit", "export").splitlines())
                   if each.get("operation") == "CreateDisk"]
        return records if any(each.get("bucket") == "audited" for each in records) else None

    records = wait_until(creations, 30, "the creation of a disk is audited", step=0.2)
    creators = [each["principal"].rpartition("/")[2] for each in records if each.get("bucket") == "home-cyd"]
    check_equal(creators, ["cyd"], "the audit records of the home")
    succeeds(tenant.api.s3.request("DELETE", "/audited"))


def recreated_user(tenant):
    first, device = person(tenant, "dan")
    first.disk("home-dan").put("doc", b"secret")
    team = shared(tenant, "team")
    (member,) = team.share("editor", user="dan")
    tenant.admin("user", "delete", "dan", "--yes")
    check_equal(device.s3.get("home-dan", "doc").status, 403, "the device of a deleted user")

    second = tenant.user("dan")
    (home,) = second.disks()
    check(home["home"] and home["name"] != "home-dan", f"the successor gets a home of its own: {home}")
    check_equal((rights(second, "home-dan"), rights(second, "team")), (set(), set()), "the successor's rights")
    check_equal(tenant.api.disk("home-dan").read("doc"), b"secret", "the old home stays, for the tenant's root")
    check_equal(team.must("GET", "members")["members"],
                [{"id": member["id"], "kind": "user", "role": "editor", "display_name": "dan", "departed": True}],
                "a deleted member")
    check_equal(failure(team.call("DELETE", "members", user="dan")), (404, "NoSuchMember"), "the successor is no member")
    check_equal(team.must("DELETE", "members", id=member["id"])["members"], [], "removing it by id")


def roles(tenant):
    disk, eve = shared(tenant, "roles"), tenant.user("eve")
    as_typed = DiskApi(tenant.api.s3).disk("roles")  # the description has only the plain spellings
    check_equal(rights(eve, "roles"), set(), "without a role")
    for role, expected in (("manager", MANAGER), ("editor", EDITOR), ("reader", READER)):
        members = as_typed.share(f" {role.upper()} ", user=" Eve ")
        check_equal([(each["name"], each["kind"], each["role"]) for each in members], [("eve", "user", role)], "the members")
        check_equal((rights(eve, "roles"), roles_of(eve)["roles"]), (expected, role), f"the rights of a {role}")
    for name in ("eve", "nobody"):
        check_equal(failure(eve.disk("roles").call("PUT", "members", {"user": name, "role": "manager"})), DENIED,
                    "a reader shares")
    disk.must("DELETE", "members", user="eve")
    check_equal((rights(eve, "roles"), "roles" in roles_of(eve)), (set(), False), "after the removal")

    Tenant(tenant.server, "other").user("stranger")
    for body, expected in (
        ({"user": "stranger", "role": "reader"}, (404, "NoSuchMember")),
        ({"group": "eve", "role": "reader"}, (404, "NoSuchMember")),
        ({"user": "eve", "role": "owner"}, (400, "InvalidArgument")),
        ({"user": "eve", "group": "staff", "role": "reader"}, (400, "InvalidArgument")),
        ({"role": "reader"}, (400, "InvalidArgument")),
        ({"user": "eve", "role": "reader", "until": 1}, (400, "InvalidArgument")),
    ):
        check_equal(failure(disk.call("PUT", "members", body)), expected, f"sharing with {body}")
    check_equal(disk.must("GET", "members")["members"], [], "refused changes change nothing")


def creation_and_settings(tenant):
    check_equal(failure(tenant.user("fay").call("POST", "disks", {"name": "fays"})), DENIED, "creating without s3:CreateBucket")
    gus = tenant.user("gus", allow("s3:CreateBucket", "*"))
    disk = gus.create("project", history_days=90)
    check_equal((roles_of(gus)["project"], disk.must("GET", "settings")["history_days"]), ("manager", 90), "the creator's disk")
    for body in ({"history_days": 0}, {"history_days": 36501}, {"history_days": "7"}, {}):
        check_equal(failure(disk.call("PUT", "settings", body)), (400, "InvalidArgument"), f"the settings {body}")
    disk.must("PUT", "settings", {"history_days": 7})
    rules = succeeds(gus.s3.request("GET", "/project", [("lifecycle", "")])).body
    check_equal(xml_text(rules, "NoncurrentDays"), "7", "the retention is a lifecycle rule")
    check_equal(failure(gus.call("POST", "disks", {"name": "My Disk"})), (400, "InvalidBucketName"), "a bad name")
    check_equal(gus.call("POST", "disks", {"name": "project"}).status, 409, "a name that is taken")


def groups(tenant):
    disk, (own, device) = shared(tenant, "groups"), person(tenant, "hal")
    session = CheckedApi(SessionS3(tenant.server.port, query_api(own, "sts", "GetSessionToken")))
    tenant.admin("group", "create", "staff")
    tenant.admin("group", "add", "staff", "hal")
    check_equal([(each["name"], each["kind"]) for each in disk.share("editor", group="staff")], [("staff", "group")],
                "the members")
    disk.share("reader", user="hal")
    check_equal([rights(each, "groups") for each in (own, device, session)], [EDITOR] * 3, "the highest role counts")
    tenant.admin("group", "remove", "staff", "hal")
    check_equal([rights(each, "groups") for each in (own, device, session)], [READER] * 3, "at once after leaving the group")
    tenant.admin("group", "delete", "staff", "--yes")
    tenant.admin("group", "create", "staff")
    tenant.admin("group", "add", "staff", "hal")
    check_equal(rights(own, "groups"), READER, "a recreated group is no member")


def denials(tenant):
    disk = shared(tenant, "denials")
    ida = tenant.user("ida", {**allow("s3:PutObject", "denials/*"), "Effect": "Deny"})
    disk.share("manager", user="ida")
    check_equal(rights(ida, "denials"), MANAGER - {"write"}, "a Deny in the user's policy")
    narrow = json.dumps({"Statement": [allow(["s3:GetObject", "s3:ListBucket"], "*")]})
    key = Admin(tenant.server).key("key", "create", "--tenant", tenant.name, "ida", "--policy", narrow)
    check_equal(rights(CheckedApi.of(tenant.server, key), "denials"), READER, "a narrowed key")
    check_equal(failure(CheckedApi.of(tenant.server, key).call("GET", "devices")), DENIED, "it does not see devices")
    deny = {**allow("s3:GetObject*", "denials/doc"), "Effect": "Deny",
            "Principal": {"AWS": f"arn:aws:iam::{tenant.name}:user/ida"}}
    succeeds(tenant.api.s3.request("PUT", "/denials", [("policy", "")], body=json.dumps({"Statement": [deny]}).encode()))
    check_equal(ida.s3.get("denials", "doc").status, 403, "a Deny in the bucket's policy")


def try_to_erase(api, name, old):
    """Every request that would erase history, or prepare for that. `old` is a version of the file `doc`."""
    disk, s3 = api.disk(name), api.s3
    batch = f"<Delete><Object><Key>doc</Key><VersionId>{old}</VersionId></Object></Delete>".encode()
    policy = json.dumps({"Statement": [{**allow("s3:*", f"{name}/*"), "Principal": "*"}]}).encode()
    suspend = b"<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
    check_equal(xml_text(with_md5(s3, "POST", f"/{name}", "delete", batch).body, "Code"), "AccessDenied", "DeleteObjects")
    for what, response in {
        "deleting a version": s3.request("DELETE", f"/{name}/doc", [("versionId", old)]),
        "a lifecycle rule": with_md5(s3, "PUT", f"/{name}", "lifecycle", EXPIRE),
        "a bucket policy": with_md5(s3, "PUT", f"/{name}", "policy", policy),
        "suspending versioning": with_md5(s3, "PUT", f"/{name}", "versioning", suspend),
        "deleting the disk": s3.request("DELETE", f"/{name}"),
        "emptying the trash": disk.call("DELETE", "trash", all="true"),
        "erasing one item": disk.call("DELETE", "trash", path="gone"),
        "the retention": disk.call("PUT", "settings", {"history_days": 1}),
        "the members": disk.call("PUT", "members", {"user": "jon", "role": "manager"}),
    }.items():
        check_equal(failure(response)[1], "AccessDenied", what)


def try_to_erase_through_swift(server, credentials, name, old):
    account = swift_api.Account.of(server, credentials)
    check_equal(account.request("DELETE", f"{name}/doc", query=f"version-id={old}").status, 403, "Swift deletes a version")
    check(not account.request("POST", name, {"X-Versions-Enabled": "false"}).ok, "Swift turns versions off")
    account.must("PUT", f"{name}/expiring", {"X-Delete-After": "1"}, b"brief")


def stolen_device(tenant):
    own, device = person(tenant, "jon", {"Effect": "Allow", "Action": "*", "Resource": "*"})
    _, editor = person(tenant, "kim")
    home = own.disk("home-jon")
    home.share("editor", user="kim")
    old = home.put("doc", b"first")["revision"]
    home.put("doc", b"second")
    home.put("gone", b"deleted")
    home.delete("gone")
    session = CheckedApi(SessionS3(tenant.server.port, query_api(device, "sts", "GetSessionToken")))
    for thief in (device, editor, session):
        check_equal(rights(thief, "home-jon"), EDITOR, "a device is at most an editor")
        try_to_erase(thief, "home-jon", old)
    try_to_erase_through_swift(tenant.server, device.s3.credentials, "home-jon", old)

    # Overwriting, replacing by a move and deleting all leave the history.
    stolen = device.disk("home-jon")
    stolen.put("doc", b"encrypted")
    stolen.put("other", b"noise")
    stolen.move("other", "doc", replace="*")
    stolen.delete("doc")
    check_equal(succeeds(own.s3.request("GET", "/home-jon/doc", [("versionId", old)])).body, b"first", "the first version")
    check({5, 6} <= {each.get("size") for each in home.history("doc")}, "both versions are in the history")
    home.do("restore", path="gone")
    check_equal(home.read("gone"), b"deleted", "the trash is intact")

    trust = json.dumps({"Statement": [{"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "sts:AssumeRole"}]})
    tenant.admin("role", "create", "open", trust)
    for service, action, fields in (
        ("iam", "CreateAccessKey", {}),
        ("iam", "UpdateLoginProfile", {"UserName": "jon", "Password": PASSWORD + "x"}),
        ("iam", "ChangePassword", {"OldPassword": PASSWORD, "NewPassword": PASSWORD + "x"}),
        ("iam", "DeleteAccessKey", {"AccessKeyId": own.s3.credentials.access_key}),
        ("sts", "AssumeRole", {"RoleArn": f"arn:aws:iam::{tenant.name}:role/open", "RoleSessionName": "thief"}),
        ("sts", "GetFederationToken", {"Name": "thief"}),
    ):
        check_equal(failure(query_api(device, service, action, **fields)), DENIED, action)
    succeeds(own.s3.create_bucket("flat"))
    succeeds(own.s3.put("flat", "only-copy", b"x"))
    for thief in (device, session):
        check_equal([failure(thief.s3.delete("flat", "only-copy")), failure(thief.s3.get("flat", "only-copy"))], [DENIED] * 2,
                    "a flat bucket")
        check_equal(failure(thief.s3.copy("home-jon", "copied", "flat", "only-copy")), DENIED, "a copy from a flat bucket")
        check_equal(failure(thief.s3.create_bucket("another")), DENIED, "a new bucket")
    succeeds(own.s3.request("DELETE", "/home-jon/doc", [("versionId", old)]))  # the user's own key can


def devices(tenant):
    own, laptop = person(tenant, "lee")
    phone = device_of(tenant, " LEE ", " Lee's 📱 ")
    ids = [each.s3.credentials.access_key for each in (laptop, phone)]
    succeeds(laptop.s3.multipart("home-lee", "large", [b"part"]))
    for api in (own, laptop):
        listed = parsed(api.call("GET", "devices"))["devices"]
        check_equal([(each["id"], each["name"]) for each in listed], list(zip(ids, ("laptop", "Lee's 📱"))), "the devices")
        check_equal(["last_used" in each for each in listed], [True, False], "which were used")
    check_equal(failure(laptop.call("DELETE", "devices", id=ids[1])), DENIED, "a device revokes another")
    check_equal(failure(tenant.user("max").call("DELETE", "devices", id=ids[1])), (404, "NoSuchDevice"),
                "another user revokes it")
    check_equal(failure(own.call("DELETE", "devices", id=own.s3.credentials.access_key)), (404, "NoSuchDevice"), "a plain key")
    parsed(own.call("DELETE", "devices", id=ids[1]))
    parsed(laptop.call("DELETE", "devices", id=ids[0]))
    check_equal([failure(each.call("GET", "disks")) for each in (laptop, phone)], [(403, "InvalidAccessKeyId")] * 2,
                "revoked devices")


def sign_in(tenant):
    for name in ("ned", "off", "guessed"):
        tenant.user(name)
        tenant.set_password(name, PASSWORD)
    tenant.admin("user", "disable", "off")
    refusals = [try_login(tenant, "ned", password="wrong"), try_login(tenant, "nobody"), try_login(tenant, "off"),
                try_login(tenant, "ned", tenant="nowhere"), try_login(tenant, "ned", code="123456")]
    check_equal({(each.status, each.body) for each in refusals}, {(403, refusals[0].body)}, "all refusals look the same")
    for name in ("", "a\x1b[2J", "x" * 129):
        check_equal(try_login(tenant, "ned", device=name).status, 400, f"the device name {name!r}")

    body = json.dumps({"tenant": tenant.name, "user": "ned", "password": PASSWORD, "device": "remote"}).encode()
    for scheme, expected in (("http", (403, "TlsRequired")), ("https", (200, ""))):
        forwarded = {"X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": scheme}
        check_equal(failure(swift_api.send(tenant.server, "POST", "/_disk/v1/login", forwarded, body)), expected,
                    f"{scheme} to a proxy")

    made = tenant.iam("CreateVirtualMFADevice", VirtualMFADeviceName="token").body
    seed, step = base64.b32decode(base64.b64decode(xml_text(made, "Base32StringSeed"))), int(time.time()) // 30
    codes = [one_time_code(seed, step + offset) for offset in (-1, 0, 1)]
    tenant.iam("EnableMFADevice", UserName="ned", SerialNumber=xml_text(made, "SerialNumber"), AuthenticationCode1=codes[0],
               AuthenticationCode2=codes[1])
    check_equal(try_login(tenant, "ned").body, refusals[0].body, "without the second factor")
    parsed(try_login(tenant, "ned", code=f"{codes[2][:3]} {codes[2][3:]}"))
    check_equal(try_login(tenant, "ned", code=codes[2]).body, refusals[0].body, "a code counts once")

    for _ in range(3):
        check_equal(console_sign_in(tenant, "guessed", "wrong"), 403, "a guess at the console")
    check_equal([try_login(tenant, "guessed", password="wrong").status for _ in range(2)], [403, 403], "guesses here")
    check_equal(failure(try_login(tenant, "guessed")), (503, "SlowDown"), "both count against one limit")

    tenant.user("new")
    temporary = json.loads(tenant.admin("--json", "user", "passwd", "new"))["password"]
    check_equal(failure(try_login(tenant, "new", password=temporary)), (403, "PasswordChangeRequired"), "a temporary password")
    tenant.user("keyless", {"Effect": "Deny", "Action": "iam:CreateAccessKey", "Resource": "*"})
    tenant.set_password("keyless", PASSWORD)
    check_equal(failure(try_login(tenant, "keyless")), DENIED, "a user who is denied new keys")
    owners = [each["user"] for each in json.loads(tenant.admin("--json", "disk", "device", "ls"))["items"]]
    check_equal([owners.count(name) for name in ("ned", "off", "guessed", "new", "keyless")], [2, 0, 0, 0, 0],
                "refusals leave no key")


def expiry(tenant):
    """The file that stolen_device() let expire through Swift can be restored. This is last, since expiry takes some seconds."""
    home = tenant.api.disk("home-jon")
    wait_until(lambda: "expiring" in {each["path"] for each in home.trash()}, 60, "an expired file is in the trash", step=0.2)
    home.do("restore", path="expiring")
    check_equal(home.read("expiring"), b"brief", "the restored file")


def body(directory):
    with Server(directory / "server", drives=1, arguments=["--trusted-proxies", "127.0.0.1"]) as server:
        tenant = Tenant(server, "acme")
        for case in (stolen_device, homes, recreated_user, roles, creation_and_settings, groups, denials, devices, sign_in,
                     expiry):
            say(case.__name__)
            case(tenant)


if __name__ == "__main__":
    run_test(body)
