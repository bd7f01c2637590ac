"""MinIO's admin API over Gabion's accounts: what the commands do to real requests, bad input, memory, and the audit log.
compat/minio_parity.py runs MinIO's own clients, and access_minio.py checks who may run each command."""

import base64
import hmac
import json
import time
from concurrent.futures import ThreadPoolExecutor

from console_api import Console
from disk_tenant import Tenant, allow
from minio_admin import ATTACH, CHUNK, HEAD, PREFIX, TAG, MinioAdmin, policy_of, seal
from minio_rights import USER, check_rights
from operator_cli import admin
from outcome import check, check_equal, run_test, say, wait_until
from s3 import UNSIGNED, Credentials, xml_text
from server import ROOT, Server
from tenancy import client
from totp import add_second_factor

APP, JOB = Credentials("app", "hush-of-app"), Credentials("job", "hush-of-job")
READS = policy_of({"Sid": "Read the box", **allow(["s3:GetObject"], "box/*")})
NEW_JOB = {"targetUser": "app", "accessKey": "job", "secretKey": JOB.secret_key, "policy": READS}
ARGON_BYTES = 64 << 20


def rights(server, credentials):
    s3 = client(server, credentials)
    return "r" * s3.get("box", "key").ok + "w" * s3.put("box", "new", b"").ok


def refused(answer, status, word):
    check(answer.status == status and word in answer.body.decode(), f"expected {status} with {word!r}: {answer}")


def memory_is_bounded(server, mc):
    body, before = seal(ROOT.secret_key, b'{"secretKey": "hush-of-app"}'), server.memory()[1]
    stranger = MinioAdmin(server, Credentials(ROOT.access_key, "a wrong secret"))
    refused(stranger.call("PUT", "add-user", body, accessKey="app"), 403, "SignatureDoesNotMatch")
    refused(mc.request("PUT", PREFIX + "add-user", body=body, payload_hash=UNSIGNED), 403, "hash")
    refused(mc.request("PUT", PREFIX + "add-user", body=body, payload_hash="0" * 64), 400, "Mismatch")
    refused(mc.send("GET", PREFIX + "list-users", {"host": "localhost"}), 403, "signature")
    check(server.memory()[1] - before < ARGON_BYTES * 0.75, "Argon2 ran for a request that was not authenticated")
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda _: MinioAdmin(server, ROOT).must("PUT", "add-user", body, accessKey="app"), range(8)))
    grown = server.memory()[1] - before
    check(grown < 2 * ARGON_BYTES, f"eight requests at once took {grown} bytes")
    check(server.memory()[0] - before < ARGON_BYTES / 2, "the memory was not given back")


def set_up_twice(server, mc):
    for _ in range(2):
        mc.add_user(APP)
        mc.must("PUT", "add-canned-policy", READS, name="reads")
        mc.must("POST", ATTACH, {"user": "app", "policies": ["reads"]})
        mc.must("PUT", "update-group-members", {"group": "writers", "members": ["app"]})
        mc.set_policies("writers", "writeonly", is_group="true")
        mc.must("PUT", "add-service-account", NEW_JOB)
        check_equal((rights(server, APP), rights(server, JOB)), ("rw", "r"), "the rights")
    check_equal(mc.must("GET", "info-canned-policy", name="reads"), READS, "the policy as it was written")
    for status, expected in (("disabled", ""), ("enabled", "rw")):
        mc.must("PUT", "set-group-status", group="writers", status=status)
        server.restart()
        mc.close()
        check_equal(rights(server, APP), expected, f"the rights with the group {status}")
    for status, expected in (("disabled", ""), ("enabled", "r")):
        mc.must("PUT", "set-user-status", accessKey="app", status=status)
        check_equal(rights(server, JOB), expected, f"the service account of a user that is {status}")


def policies(server, mc):
    for number in range(7):  # more versions, and a larger policy, than IAM allows
        statements = [allow(["s3:GetObject"], f"box-{number}-{each}/*") for each in range(200)]
        mc.must("PUT", "add-canned-policy", policy_of(*statements, *READS["Statement"]), name="reads")
    check_equal(rights(server, APP), "rw", "the rights with a large policy")
    for statement, word in (({**allow(["s3:*"], "*"), "Conditions": {}}, "Conditions"), ({"Effect": "Deny"}, "action"),
                            ({"Effect": "Deny", "Action": "s3:*"}, "resource"), (allow(["iam:*"], "*"), "iam:*"),
                            (allow(["s3:DeleteObjects"], "*"), "DeleteObjects"), (allow(["admin:DeleteUsers"]), "DeleteUsers")):
        refused(mc.call("PUT", "add-canned-policy", policy_of(statement), name="reads"), 400, word)
    refused(mc.call("DELETE", "remove-canned-policy", name="reads"), 400, "InUse")
    refused(mc.call("POST", ATTACH, {"user": "app", "policies": ["consoleAdmin", "missing"]}), 404, "NoSuchPolicy")
    as_app = MinioAdmin(server, APP)
    refused(as_app.call("GET", "groups"), 403, "iam:ListGroups")
    mc.must("PUT", "add-canned-policy", policy_of({"Effect": "Deny", "Action": "admin:Delete*"}), name="keeps")
    mc.set_policies("app", "consoleAdmin", "keeps")
    as_app.add_user(Credentials("helper", "hush-of-helper"), "readonly")
    refused(as_app.call("DELETE", "remove-user", accessKey="helper"), 403, "iam:DeleteUser")
    refused(as_app.call("PUT", "add-service-account", {"targetUser": ROOT.access_key}), 404, "NoSuchUser")
    commands = {"CreateUser": ("PUT", "add-user", {"secretKey": "hush-of-none"}),
                "*ServiceAccount*": ("PUT", "add-service-account", {"targetUser": "helper"}),
                "DeleteUser": ("DELETE", "remove-user")}
    for action in commands:
        mc.must("PUT", "add-canned-policy", policy_of({"Effect": "Allow", "Action": f"admin:{action}"}), name="one")
        mc.set_policies("app", "one")
        done = [name for name, command in commands.items() if as_app.call(*command, accessKey="helper").ok]
        check_equal(done, [action], f"the commands that admin:{action} allows")
    mc.set_policies("app", "consoleAdmin")
    refused(as_app.call("DELETE", "remove-user", accessKey="app"), 400, "itself")
    admin(server, "policy", "create", "spaced", json.dumps(READS), "--tenant", "default")


def service_accounts(server, mc):
    def edit(**members):
        mc.must("POST", "update-service-account", members, accessKey="job")

    for other in ({"secretKey": "hush-of-another"}, {"policy": None}, {"targetUser": ""}, {"accessKey": "app"}):
        refused(mc.call("PUT", "add-service-account", {**NEW_JOB, **other}), 400, "taken")
    edit(newExpiration=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 6)))
    edit(newPolicy=policy_of(allow(["s3:PutObject"], "box/*")), newName="nightly")
    wait_until(lambda: not rights(server, JOB), 60, "the key has expired", step=0.5)
    refused(MinioAdmin(server, JOB).call("GET", "groups"), 403, "AccessDenied")
    edit(newExpiration="1970-01-01T00:00:00Z", newSecretKey="hush-renewed")
    renewed = Credentials("job", "hush-renewed")
    check_equal((rights(server, JOB), rights(server, renewed)), ("", "w"), "the old and the new secret")
    edit(newPolicy=policy_of({"Effect": "Allow", "Action": "kms:*"}))
    check_equal(rights(server, renewed), "", "a policy that has no action of Gabion")
    for empty, expected in ((policy_of(), ""), ({}, "rw")):
        edit(newPolicy=empty)
        check_equal(rights(server, renewed), expected, f"the rights after the policy {empty}")
    check_equal(mc.must("GET", "info-access-key", accessKey="job")["name"], "nightly", "the name")
    refused(mc.call("DELETE", "delete-service-account", accessKey="app"), 404, "not found")


def bad_input(server, mc):
    long = json.dumps({"secretKey": APP.secret_key}).encode().ljust(2 * CHUNK)
    sealed = seal(ROOT.secret_key, long, cipher=1)
    mc.must("PUT", "add-user", sealed, accessKey="app")
    for body in (b"", long, sealed[: HEAD + CHUNK + TAG], seal("another", long), [], {"secretKey": 7}, {"secretKey": "short"}):
        refused(mc.call("PUT", "add-user", body, accessKey="new"), 400, "InvalidArgument")
    for name in ("", "App", "job", ROOT.access_key):
        refused(mc.call("PUT", "add-user", {"secretKey": "hush-of-none"}, accessKey=name), 400, "InvalidArgument")
    refused(mc.call("DELETE", "remove-user", accessKey="App"), 404, "NoSuchUser")
    check_equal(list(mc.must("GET", "list-users")), ["app"], "the users after these refusals")


def other_callers(server, mc):
    tenant = Tenant(server, "acme")
    theirs = MinioAdmin(server, tenant.root)
    check_equal(theirs.must("GET", "groups"), [], "the groups of another tenant")
    refused(theirs.call("DELETE", "delete-service-account", accessKey="job"), 404, "not found")
    refused(theirs.call("PUT", "add-user", {"secretKey": "hush-of-none"}, accessKey="app"), 403, "create-access-key")
    refused(theirs.call("GET", "info"), 403, "default tenant")
    for bucket in ("box", "default:box"):
        refused(theirs.call("PUT", "set-bucket-quota", {"quota": 1}, bucket=bucket), 404, "NoSuchBucket")
    lent = tenant.query("sts", ROOT, Action="AssumeRole", Version="2011-06-15", Policy=json.dumps(READS)).body
    key, secret, token = (xml_text(lent, name) for name in ("AccessKeyId", "SecretAccessKey", "SessionToken"))
    refused(MinioAdmin(server, Credentials(key, secret), token).call("GET", "groups"), 403, "session")


def denials(server, mc):
    """A command needs the right to each thing that it does."""
    keeper = Credentials("keeper", "hush-of-keeper")
    mc.add_user(keeper, "consoleAdmin")
    as_keeper = MinioAdmin(server, keeper)

    def set_own(effect, action):
        admin(server, "policy", "put-inline", "limit", json.dumps(policy_of({"Effect": effect, "Action": action, "Resource": "*"})),
              "--user", "keeper")

    admin(server, "user", "create", "leaver")
    admin(server, "policy", "put-inline", "own", json.dumps(READS), "--user", "leaver")
    add_second_factor(Console.of_root(server), "leaver")
    for action in ("iam:DeleteUserPolicy", "iam:DeactivateMFADevice"):
        set_own("Deny", action)
        refused(as_keeper.call("DELETE", "remove-user", accessKey="leaver"), 403, action)
    set_own("Deny", "iam:CreateGroup")
    as_keeper.must("DELETE", "remove-user", accessKey="leaver")
    refused(as_keeper.call("GET", "datausageinfo"), 403, "gabion:ViewUsage")
    set_own("Allow", "gabion:ViewUsage")
    check_equal(list(as_keeper.must("GET", "datausageinfo")["bucketsUsageInfo"]), ["box"], "the buckets of the usage")
    mc.must("DELETE", "remove-user", accessKey="keeper")


def quota_and_info(server, mc):
    for size, is_stored in ((1000, False), (0, True)):
        mc.must("PUT", "set-bucket-quota", {"quota": size, "quotatype": "hard"}, bucket="box")
        check_equal(mc.must("GET", "get-bucket-quota", bucket="box")["quota"], size, "the quota")
        check_equal(server.s3().put("box", "large", bytes(5000)).ok, is_stored, f"an upload with the quota {size}")
    info = mc.must("GET", "info")
    check_equal((info["usage"], info["objects"], info["backend"]["onlineDisks"]), ({"size": 5001}, {"count": 3}, 1), "the info")


def metrics(server, mc):
    def scrape(signer, expires=4_000_000_000):
        def encoded(text):
            return base64.urlsafe_b64encode(text).rstrip(b"=")

        claims = {"iss": "prometheus", "sub": signer.access_key, "exp": expires}
        text = encoded(b'{"alg":"HS512"}') + b"." + encoded(json.dumps(claims).encode())
        token = text + b"." + encoded(hmac.digest(signer.secret_key.encode(), text, "sha512"))
        return mc.send("GET", "/minio/v2/metrics/cluster", {"host": "localhost", "authorization": b"Bearer " + token})

    check(b"gabion_" in scrape(ROOT).body, "the root's token gives metrics")
    for answer in (scrape(APP), scrape(ROOT, 5), scrape(Credentials(ROOT.access_key, "wrong")), scrape(Credentials("x", "none"))):
        refused(answer, 403, "prometheus generate")
    server.arguments += ["--s3-metrics", "public"]
    server.restart()
    mc.close()
    check(mc.send("GET", "/minio/metrics/v3", {"host": "localhost"}).ok, "public metrics need no token")


def policy_rules(server, mc):
    server.arguments += ["--policy-rules", "minio"]
    check_rights(server.restart(), ROOT)
    user = client(server, USER)
    for headers, is_served in (({}, True), ({"x-forwarded-for": "203.0.113.5"}, False)):
        answer = user.send("GET", "/v1/AUTH_default/rights/key", {"host": "localhost", **headers})
        check_equal(answer.ok, is_served, f"a visitor through Swift with {headers}")
    check_equal(user.request("GET", "/").status, 403, "the buckets of a user that can use none")
    denial = {**allow(["s3:ListAllMyBuckets", "s3:PutObjectTagging"], "*"), "Effect": "Deny"}
    mc.must("PUT", "add-canned-policy", policy_of(allow(["s3:*"], "box/*"), denial), name="probe")
    for answer in (user.request("GET", "/"), user.put("box", "tagged", b"", {"x-amz-tagging": "a=b"})):
        check_equal(answer.status, 403, "what a Deny names")


def advice(server, mc):
    for command in ("heal/", "trace", "tier", "idp/ldap/x", "service", "update", "kms/status", "healthinfo", "log", "pools/list",
                    "set-remote-target", "site-replication/add", "rebalance/start", "import-iam", "export-iam", "accountinfo"):
        answer = mc.call("POST", command)
        refused(answer, 501, "`gabion admin ")
        for named in json.loads(answer.body)["Message"].split("`")[1::2]:
            check(f"Usage: {named}" in admin(server, *named.split()[2:], "--help").stdout, f"there is no {named}")


def audit(server, _):
    lines = admin(server, "audit", "export").stdout.splitlines()
    for words in (("AddUser", "helper", "user/app"), ("RemoveUser", "AccessDenied"), ("AttachPolicies", "reads"),
                  ("AddUser", "SignatureDoesNotMatch"), ("SetBucketQuota", "1000")):
        check(any(all(word in line for word in words) for line in lines), f"no audit record has {words}")
    check(not any("hush" in line for line in lines + server.log_lines()), "a secret was recorded")


def another_root(server, mc):
    own = Credentials("of-root", "hush-of-root")
    mc.must("PUT", "add-service-account", {"accessKey": own.access_key, "secretKey": own.secret_key})
    for variable, expected in (("GABION_ROOT_SECRET_KEY", "rw"), ("GABION_ROOT_ACCESS_KEY", "")):
        server.credentials_environment[variable] = "another-root"
        check_equal(rights(server.restart(), own), expected, f"the rights after a change of {variable}")
    successor = MinioAdmin(server, Credentials("another-root", "another-root"))
    successor.must("POST", "update-service-account", {"newStatus": "on"}, accessKey=own.access_key)
    check_equal(rights(server, own), "rw", "the rights once the key is enabled")


def body(directory):
    with Server(directory, drives=1) as server:
        server.s3().create_bucket("box")
        server.s3().put("box", "key", b"x")
        for case in (memory_is_bounded, set_up_twice, policies, service_accounts, bad_input, other_callers, denials,
                     quota_and_info, metrics, policy_rules, advice, audit, another_root):
            say(case.__name__)
            case(server, MinioAdmin(server, ROOT))


run_test(body)
