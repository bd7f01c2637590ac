"""Policies whose meaning in MinIO is not AWS's, with the requests that each allows there. compat/minio_parity.py checks the table
against MinIO, and integration/migration/minio_admin_api.py against Gabion."""

import json

from minio_admin import MinioAdmin, policy_of
from outcome import check_equal
from replication import must, put_document, versioned_bucket
from s3 import S3, Credentials

USER = Credentials("probe", "probe-secret")
REQUESTS = {"get", "get-version", "copy", "put-tagged", "list", "list-versions", "delete-version", "delete"}
READS = {"get", "get-version"}
LISTS = {"list", "list-versions"}


def rule(effect, actions, resources="rights/*", **condition):
    return {"Effect": effect, "Action": [f"s3:{each}" for each in actions.split()],
            "Resource": [f"arn:aws:s3:::{each}" for each in resources.split()], **({"Condition": condition} if condition else {})}


ALL = rule("Allow", "*", "rights rights/*")
# In a user's policy and in a bucket's.
CASES = [
    ([rule("Allow", "GetObject"), rule("Allow", "ListBucket", "rights")], READS | LISTS),
    ([rule("Allow", "PutObject")], {"put-tagged"}),
    ([rule("Allow", "GetObject PutObject")], READS | {"put-tagged", "copy"}),
    ([rule("Allow", "DeleteObjectVersion")], set()),
    ([ALL, rule("Deny", "DeleteObject")], REQUESTS - {"delete", "delete-version"}),
    ([ALL, rule("Deny", "GetObject")], REQUESTS - READS - {"copy"}),
    ([ALL, rule("Deny", "DeleteObject", StringEquals={"s3:versionid": ""})], REQUESTS - {"delete"}),
    ([ALL, rule("Deny", "DeleteObject", StringNotEquals={"s3:versionid": ""})], REQUESTS - {"delete-version"}),
    ([rule("Allow", "GetObject", StringLike={"aws:Referer": ["", "https://shop.test/*"]})], READS),
]
USER_CASES = [
    ([ALL, rule("Deny", "DeleteObjectVersion")], REQUESTS - {"delete-version"}),
    ([rule("Allow", "*", "rights/")], LISTS),
    ([ALL, rule("Deny", "*", "rights/")], REQUESTS - LISTS),
    ([ALL, rule("Deny", "*", "rights/**")], set()),
    ([ALL, rule("Deny", "*", "*ghts/*")], set()),
    ([ALL, rule("Deny", "*", StringLike={"aws:Referer": "*"})], set()),
]


def allowed(root, caller):
    """`caller` is None for an anonymous one."""
    tags = {"x-amz-tagging": "a=b"}
    version = [("versionId", must(root.put("rights", "key", b"x", tags)).headers["x-amz-version-id"])]
    for name, method, path, query, headers in (
        ("get", "GET", "/rights/key", [], {}),
        ("get-version", "GET", "/rights/key", version, {}),
        ("copy", "PUT", "/rights/copy", [], {"x-amz-copy-source": "/rights/key"}),
        ("put-tagged", "PUT", "/rights/new", [], tags),
        ("list", "GET", "/rights", [], {}),
        ("list-versions", "GET", "/rights", [("versions", "")], {}),
        ("delete-version", "DELETE", "/rights/key", version, {}),
        ("delete", "DELETE", "/rights/key", [], {}),
    ):
        s3 = S3(root.host, root.port, USER)
        target, signed = s3.head_of(method, path, query, headers)
        if s3.send(method, target, {**(signed if caller else headers), "host": signed["host"], "content-length": "0"}).ok:
            yield name
        s3.close()


def check_rights(server, credentials):
    admin, root = MinioAdmin(server, credentials), S3("127.0.0.1", server.port, credentials)
    versioned_bucket(root, "rights")
    top = rule("Allow", "ListBucket", "rights", StringEquals={"s3:prefix": "", "s3:delimiter": "/"})
    admin.must("PUT", "add-canned-policy", policy_of(top, rule("Allow", "GetObject", "rights/own/*")), name="probe")
    admin.add_user(USER, "probe")
    buckets = must(S3(root.host, root.port, USER).request("GET", "/")).body
    check_equal((buckets.count(b"<Name>"), b">rights<" in buckets), (1, True), "the buckets that the user sees")
    missing = [S3(root.host, root.port, USER).get("rights", key).status for key in ("own/none", "other/none")]
    check_equal(missing, [404, 403], "missing keys that the user may and may not read")
    for statements, expected in CASES + USER_CASES:
        admin.must("PUT", "add-canned-policy", policy_of(*statements), name="probe")
        check_equal(set(allowed(root, USER)), expected, f"what a user may do with {statements}")
    for statements, expected in CASES:
        must(put_document(root, "/rights", "policy", json.dumps(policy_of(*({**each, "Principal": "*"} for each in statements)))))
        check_equal(set(allowed(root, None)), expected, f"what a visitor may do with {statements}")
    check_visitors(root)


def check_visitors(root):
    def status(query="", **headers):
        sent = {name.replace("_", "-"): value for name, value in headers.items()}
        return root.clone().send("GET", f"/rights/key{query}", {"host": "localhost", **sent}).status

    def allow_if(**condition):
        statement = {**rule("Allow", "GetObject", **condition), "Principal": "*"}
        must(put_document(root, "/rights", "policy", json.dumps(policy_of(statement))))

    root.put("rights", "key", b"x")
    allow_if(StringNotEquals={"aws:username": ""})
    check_equal(status(), 403, "a visitor where a name is required")
    allow_if(IpAddress={"aws:SourceIp": "127.0.0.0/8"})
    check_equal([status(), status("?response-content-disposition=attachment")], [200, 200], "downloads from the internal network")
    for client, expected in (("127.0.0.9", 200), ("203.0.113.5", 403)):
        relayed = [status(x_forwarded_for=client), status(x_real_ip=client), status(forwarded=f"for={client}"),
                   status(x_forwarded_for=f"{client}, 127.0.0.7")]
        check_equal(relayed, [expected] * 4, f"a visitor at {client} behind a proxy")
