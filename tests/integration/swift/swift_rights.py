"""Swift's ACLs, TempURL keys, links and archives give nobody more than the policies do, and a lock never covers only a link."""

import base64
import hashlib
import json

from company import BUT_PAYROLL, EVERYTHING, Company, deny, policy
from disk_dav import Dav
from disk_tenant import allow, succeeds
from outcome import check, check_equal, run_test, say
from replication import put_document, versioned_bucket
from server import Server
from swift_api import Account, signature, temp_url
from tenancy import client

ACCOUNT_KEY, CONTAINER_KEY = "x-account-meta-temp-url-key", "x-container-meta-temp-url-key"
SEGMENTS = json.dumps([{"path": "/open/1"}, {"path": "/open/2"}])


def post_form(account, key, container, content, field="x_ignored"):
    fields = {field: "1", "max_file_size": 100000, "max_file_count": 1, "expires": 4_000_000_000}
    fields["signature"] = signature(key, f"{account.path}/{container}", "", 100000, 1, fields["expires"])
    parts = [(f'name="{name}"', value) for name, value in fields.items()] + [('name="file"; filename="sent"', content)]
    form = "".join(f"--b\r\nContent-Disposition: form-data; {head}\r\n\r\n{value}\r\n" for head, value in parts) + "--b--\r\n"
    return account.anonymous().request("POST", container, {"Content-Type": "multipart/form-data; boundary=b"}, form)


def restricted_users_grant_nothing(company):
    conditions = {"address": {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}},
                  "time": {"DateLessThan": {"aws:CurrentTime": "2100-01-01T00:00:00Z"}},
                  "mfa": {"BoolIfExists": {"aws:MultiFactorAuthPresent": "true"}}}
    users = {name: company.member(name, allow("s3:*", "*", Condition=each)) for name, each in conditions.items()}
    users["excluded"] = company.member("excluded", BUT_PAYROLL)
    users["prefix"] = company.member("prefix", EVERYTHING, deny("s3:*", "payroll/p*"))
    for name in ("bounded", "named", "remote", "full"):
        users[name] = company.member(name, EVERYTHING)
    company.iam("CreatePolicy", PolicyName="limit", PolicyDocument=policy(BUT_PAYROLL))
    company.iam("PutUserPermissionsBoundary", UserName="bounded", PermissionsBoundary=f"arn:aws:iam::{company.name}:policy/limit")
    users["narrowed"] = Account.of(company.server, company.narrowed("full", BUT_PAYROLL))
    elsewhere = {"NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"}}
    company.set_policy("payroll", deny("s3:*", "payroll/p*", Principal=company.principal("named")),
                       deny("s3:*", "payroll/*", Principal=company.principal("remote"), Condition=elsewhere),
                       deny("s3:*", "payroll/*", Principal="*", Condition=elsewhere))
    company.swift.must("POST", headers={ACCOUNT_KEY: "of root"})
    company.swift.must("POST", "payroll", {CONTAINER_KEY: "of root"})
    grants = [("", ACCOUNT_KEY + "-2", "mine"), ("", "X-Account-Access-Control", '{"read-write": ["other"]}'),
              ("payroll", CONTAINER_KEY + "-2", "mine"), ("payroll", "X-Container-Read", ".r:*"),
              ("payroll", "X-Container-Write", "other"), ("open", "X-Versions-Location", "payroll")]

    def attempts(user):
        seen = [header in user.must("HEAD", name).headers for name, header in (("", ACCOUNT_KEY), ("payroll", CONTAINER_KEY))]
        return seen, [user.request("POST", name, {header: value}).status for name, header, value in grants]

    full = users.pop("full")
    for name, user in users.items():
        check_equal(attempts(user), ([False] * 2, [403] * 6), f"the keys that {name} sees, and the grants")
    users["excluded"].must("POST", "open", {CONTAINER_KEY: "own", "X-Container-Read": ".r:*"})
    check_equal(users["excluded"].must("HEAD", "open").headers.get(CONTAINER_KEY), "own", "a user's own key")
    check_equal(temp_url(company.swift, "own", "GET", "open/1").body, b"11", "a URL within the user's rights")
    check_equal(attempts(full), ([True] * 2, [204] * 6), "an owner whom only a Deny for everybody binds")
    check_equal(attempts(company.swift), ([True] * 2, [204] * 6), "the root user")
    users["excluded"].must("POST", "payroll", {"X-Remove-Container-Read": "x"})
    check_equal(company.swift.anonymous().request("GET", "payroll/pay").status, 401, "a restricted user has removed an ACL")


def urls_follow_their_creator(company):
    ann = company.member("ann", EVERYTHING)
    ann.must("POST", headers={ACCOUNT_KEY: "wide"})
    ann.must("POST", "payroll", {CONTAINER_KEY: "narrow"})
    company.swift.must("PUT", "open/link", {"X-Symlink-Target": "payroll/pay"}, b"")

    def statuses():
        urls = [("wide", "payroll/pay"), ("narrow", "payroll/pay"), ("wide", "open/link")]
        return [temp_url(ann, key, "GET", name).status for key, name in urls] + [post_form(ann, "narrow", "payroll", "x").status]

    allowed, refused = [200, 200, 200, 201], [401] * 4
    check_equal(statuses(), allowed, "URLs and a form")
    for principal in (company.principal("ann"), {"AWS": f"arn:aws:sts::{company.name}:federated-user/tempurl"}):
        company.set_policy("payroll", deny("s3:*", "payroll/*", Principal=principal))
        check_equal(statuses(), refused, f"after a bucket's Deny for {principal}")
    succeeds(company.s3.request("DELETE", "/payroll", [("policy", "")]))
    company.admin("policy", "put-inline", "test", policy(EVERYTHING, deny("s3:*", "payroll/*")), "--user", "ann")
    check_equal(statuses(), refused, "after a Deny in the user's policy")
    check_equal(temp_url(ann, "wide", "GET", "open/1").body, b"11", "a URL that the Deny does not concern")
    company.admin("policy", "put-inline", "test", policy(EVERYTHING), "--user", "ann")
    company.admin("user", "disable", "ann")
    check_equal(statuses(), refused, "of a disabled user")
    company.admin("user", "enable", "ann")
    company.server.restart()
    check_equal(statuses(), allowed, "of a user who is enabled again, after a restart")
    company.admin("user", "delete", "ann", "--yes")
    company.member("ann", EVERYTHING)
    check_equal(statuses(), refused, "of a new user with the same name")
    company.swift.must("POST", headers={ACCOUNT_KEY: "new"})
    check_equal(temp_url(ann, "new", "GET", "payroll/pay").status, 200, "with a new key")

    key = company.narrowed("ann", allow("s3:*", "open", "open/*"))
    Account.of(company.server, key).must("POST", "open", {CONTAINER_KEY: "narrowed"})
    check_equal(temp_url(ann, "narrowed", "GET", "open/1").status, 200, "a key that was set with a narrowed access key")
    company.admin("key", "delete", key.access_key, "--yes")
    check_equal(temp_url(ann, "narrowed", "GET", "open/1").status, 401, "after that access key is deleted")


def quotas_hold(company):
    ann = company.member("ann", EVERYTHING)
    company.admin("quota", "set", "--user", "ann", "--bytes", "1000")
    company.swift.must("POST", headers={ACCOUNT_KEY + "-2": "of root"})
    ann.must("POST", headers={ACCOUNT_KEY: "own"})
    check_equal([name for name in ann.must("HEAD").headers if "temp-url" in name], [ACCOUNT_KEY], "the keys that a user with a quota sees")
    check_equal([temp_url(ann, "own", "PUT", "open/big", b"x" * 2000).status, post_form(ann, "own", "open", "x" * 2000).status],
                [413, 413], "a URL and a form beyond the user's quota")
    company.swift.must("PUT", "archive")
    company.swift.must("POST", "open", {"X-Versions-Location": "archive"})
    ann.must("PUT", "open/draft", body=b"x" * 400)
    ann.must("PUT", "open/draft", body=b"y" * 400)
    check_equal(ann.request("PUT", "open/more", body=b"z" * 400).status, 413, "an archived object counts for its writer")


def archives_keep_a_deny(company):
    company.swift.must("PUT", "archive")
    company.swift.must("POST", "payroll", {"X-Versions-Location": "archive"})
    blind = company.member("blind", EVERYTHING, deny("s3:GetObject", "payroll/*"))
    check_equal(blind.request("PUT", "payroll/pay", body=b"x").status, 403, "a write that would put a denied object within reach")
    check_equal(company.swift.names("archive"), [], "the archive")
    writer = company.member("writer", allow(["s3:PutObject", "s3:DeleteObject"], "payroll/*"))
    writer.must("PUT", "payroll/pay", body=b"newer")
    for name, denial in (("kept-out", deny("s3:*", "archive/*")), ("deleter", deny("s3:PutObject", "payroll/*"))):
        check_equal(company.member(name, EVERYTHING, denial).request("DELETE", "payroll/pay").status, 403, f"a deletion by {name}")
    writer.must("DELETE", "payroll/pay")
    check_equal(company.swift.must("GET", "payroll/pay").body, b"salaries", "a writer needs no rights in the archive")


def links_and_copies_keep_a_deny(company):
    root = company.swift
    root.must("PUT", "open/symlink", {"X-Symlink-Target": "payroll/pay"}, b"")
    root.must("PUT", "open/dynamic", {"X-Object-Manifest": "payroll/p"}, b"")
    root.must("PUT", "open/static", body='[{"path": "/payroll/pay"}]', query="multipart-manifest=put")
    root.must("PUT", "open/nested", body='[{"path": "/open/static"}]', query="multipart-manifest=put")
    root.must("POST", "open", {"X-Container-Read": ".r:*", "X-Container-Meta-Web-Index": "symlink"})
    s3 = company.user("dev", EVERYTHING, deny("s3:*", "payroll/*")).s3
    dev = Account.of(company.server, s3.credentials)
    upload = succeeds(s3.request("POST", "/open/parts", [("uploads", "")])).body.split(b"UploadId>")[1][:-2].decode()
    for name in ("open/symlink", "open/dynamic", "open/static", "open/nested", "payroll/pay"):
        check_equal(root.must("GET", name).body, b"salaries", name)
        bucket, key = name.split("/")
        answers = [dev.request("GET", name), dev.anonymous().request("GET", name), s3.get(bucket, key),
                   dev.request("COPY", name, {"Destination": "open/copy"}), s3.copy("open", "copy", bucket, key),
                   s3.request("PUT", "/open/parts", [("partNumber", "1"), ("uploadId", upload)], {"x-amz-copy-source": name})]
        check(not any(each.ok and not each.error_code() for each in answers), f"reading {name}: {[each.status for each in answers]}")
    check(b"salaries" not in dev.anonymous().request("GET", "open/").body, "the index page of a site is a denied object")
    check_equal(s3.request("PUT", "/payroll/moved", [("renameObject", "")], {"x-amz-rename-source": "pay"}).status, 403, "a rename")
    dev.request("DELETE", "open/static", query="multipart-manifest=delete")
    dev.request("POST", body="payroll/pay\n", query="bulk-delete")
    check_equal(dev.request("POST", "payroll/pay", {"X-Delete-After": "1"}).status, 403, "an expiry")
    check_equal(root.must("GET", "payroll/pay").body, b"salaries", "a denied object after indirect deletions")


def links_cannot_be_locked(company):
    swift, s3 = company.swift, company.s3
    versioned_bucket(s3, "vault", lock=True)
    links = {"static": ({}, SEGMENTS, "multipart-manifest=put"), "dynamic": ({"X-Object-Manifest": "open/1"}, b"", ""),
             "symlink": ({"X-Symlink-Target": "open/1"}, b"", "")}
    locks = {"legal-hold": "<LegalHold><Status>ON</Status></LegalHold>",
             "retention": "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>2090-01-01T00:00:00Z</RetainUntilDate></Retention>"}
    versions = {name: swift.must("PUT", f"vault/{name}", *how).headers["x-object-version-id"] for name, how in links.items()}
    for name, version in versions.items():
        statuses = [put_document(s3, f"/vault/{name}", kind, xml, each).status for kind, xml in locks.items() for each in (None, version)]
        check_equal(statuses, [400] * 4, f"locking the {name} link")
    swift.must("PUT", "vault/plain", body=b"plain")
    check_equal(swift.request("POST", "vault/plain", links["dynamic"][0]).status, 400, "making a link of a version that can be locked")
    for kind, xml in locks.items():
        succeeds(put_document(s3, "/vault/plain", kind, xml))
        check_equal(put_document(s3, "/vault/missing", kind, xml).error_code(), "NoSuchKey", f"the {kind} of a missing key")

    rule = "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>30</Days></DefaultRetention></Rule>"
    succeeds(put_document(s3, "/vault", "object-lock", f"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>{rule}</ObjectLockConfiguration>"))
    for name, how in links.items():
        as_stored = "symlink=get" if name == "symlink" else "multipart-manifest=get"
        answers = [swift.request("PUT", "vault/new", *how), swift.request("PUT", f"vault/{name}", body=b"", query=f"version-id={versions[name]}"),
                   swift.request("COPY", f"vault/{name}", {"Destination": "vault/new"}, query=as_stored)]
        check_equal([(each.status, b"Object lock" in each.body) for each in answers], [(400, True)] * 3, f"a new {name} link")
    swift.must("COPY", "vault/static", {"Destination": "vault/static"})
    for segment in "12":
        swift.must("DELETE", f"open/{segment}")
    copy = s3.get("vault", "static")
    check_equal((copy.body, copy.headers["x-amz-object-lock-mode"]), (b"1122", "COMPLIANCE"), "the copy of a large object")


def protection_headers_are_not_ignored(company):
    key = b"k" * 32
    customer = {"x-amz-server-side-encryption-customer-algorithm": "AES256",
                "x-amz-server-side-encryption-customer-key": base64.b64encode(key).decode(),
                "x-amz-server-side-encryption-customer-key-md5": base64.b64encode(hashlib.md5(key).digest()).decode()}
    swift, s3 = company.swift, client(company.server, company.root)
    disk = company.api.create("disk")
    swift.must("POST", headers={ACCOUNT_KEY: "key"})
    archive = b"a".ljust(100, b"\0") + b"0000644\0" + b"0000000\0" * 2 + b"00000000000\0" * 2 + b" " * 8 + b"0"
    archive = (archive[:148] + b"%06o\0 " % sum(archive) + archive[156:]).ljust(3 * 512, b"\0")
    for headers in (customer, {"x-amz-server-side-encryption": "aws:kms"}, {"x-amz-object-lock-legal-hold": "ON"}):
        answers = [swift.request("PUT", "open/new", headers, b"text"), swift.request("POST", "open/1", headers),
                   swift.request("COPY", "open/1", {"Destination": "open/new", **headers}),
                   Dav(s3, disk.name).request("PUT", "new", headers, b"text"),
                   s3.request("POST", "/_disk/v1/disks", headers=headers, body=b'{"name": "new"}'),
                   post_form(swift, "key", "open", "text", field=next(iter(headers)))]
        check_equal([(each.status, b"S3" in each.body) for each in answers], [(400, True)] * 6, f"writes with {list(headers)}")
        swift.request("PUT", "open", headers, archive, "extract-archive=tar")
    check_equal(swift.request("PUT", "vault", {"x-amz-bucket-object-lock-enabled": "true"}).status, 400, "a container with a lock")
    check_equal(swift.names("open"), ["1", "2"], "the objects")
    swift.must("PUT", "open", body=archive, query="extract-archive=tar")
    check_equal(swift.names("open"), ["1", "2", "a"], "the objects after the same archive without those headers")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        for case in (restricted_users_grant_nothing, urls_follow_their_creator, quotas_hold, archives_keep_a_deny,
                     links_and_copies_keep_a_deny, links_cannot_be_locked, protection_headers_are_not_ignored):
            say(case.__name__)
            case(Company(server, case.__name__.replace("_", "-")))


if __name__ == "__main__":
    run_test(body)
