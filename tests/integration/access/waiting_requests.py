"""A request that waits, for its body or for a change, has the rights of the moment at which it acts."""

import base64
import hashlib
import http.client
import json
import socket
import time
from types import SimpleNamespace

from disk_api import PREFIX, put_operation
from disk_tenant import Tenant, allow, succeeds
from outcome import check, check_equal, run_test, say
from s3 import S3, Credentials, Response, xml_text
from server import Server
from swift_api import Account, signature

RIGHTS_LIFETIME = 0.01  # seconds for which the server uses the rights that it has read


class Held:
    """A request that the server has admitted, and whose body it waits for."""

    def __init__(self, s3, method, target, headers, body):
        self.body = body
        self.socket = socket.create_connection((s3.host, s3.port), timeout=60)
        headers = {"host": f"{s3.host}:{s3.port}", **headers}
        if body:
            headers.update({"content-length": len(body), "expect": "100-continue"})
        lines = [f"{method} {target} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items()), "", ""]
        self.socket.sendall("\r\n".join(lines).encode())
        interim = b""
        while body and not interim.endswith(b"\r\n\r\n"):
            interim += self.socket.recv(1) or b"\r\n"
        check(not body or b" 100 " in interim, f"{method} {target} was not admitted: {interim}")

    @classmethod
    def signed(cls, s3, method, path, body=b"", query=(), headers=None):
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        return cls(s3, method, *s3.head_of(method, path, query, headers, hashlib.sha256(body).hexdigest()), body)

    def finish(self):
        with self.socket:
            self.socket.sendall(self.body)
            response = http.client.HTTPResponse(self.socket)
            response.begin()
            return Response(response.status, {}, response.read())


def is_refused(response):
    """A batch and a slow request report it in their body."""
    return response.status == 403 or b"AccessDenied" in response.body


def hold_requests(w):
    s3, name, key = w.api.s3, w.disk.name, w.api.s3.credentials
    api = f"{PREFIX}/{name}"
    swift = Account.of(w.tenant.server, key)
    basic = "Basic " + base64.b64encode(f"{key.access_key}:{key.secret_key}".encode()).decode()
    upload = [("uploadId", xml_text(succeeds(s3.request("POST", f"/{name}/parts", [("uploads", "")])).body, "UploadId"))]
    etag = succeeds(s3.request("PUT", f"/{name}/parts", [("partNumber", "1"), *upload], body=b"part")).headers["etag"]
    parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
    deletion = b"<Delete><Object><Key>doomed</Key></Object></Delete>"
    md5 = {"content-md5": base64.b64encode(hashlib.md5(deletion).digest()).decode()}
    tagging = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
    return {
        "S3's PUT": Held.signed(s3, "PUT", f"/{name}/s3", b"x" * 100_000),
        "Swift's PUT": Held(s3, "PUT", f"{swift.path}/{name}/swift", {"x-auth-token": swift.token}, b"x"),
        "WebDAV's PUT": Held(s3, "PUT", f"/_dav/{name}/dav", {"authorization": basic}, b"x"),
        "a part": Held.signed(s3, "PUT", f"/{name}/parts", b"x", [("partNumber", "2"), *upload]),
        "a completion": Held.signed(s3, "POST", f"/{name}/parts", parts.encode(), upload),
        "a deletion": Held.signed(s3, "POST", f"/{name}", deletion, [("delete", "")], md5),
        "tags": Held.signed(s3, "PUT", f"/{name}/kept", tagging, [("tagging", "")]),
        "a batch": Held.signed(s3, "POST", f"{api}/operations", {"operations": [put_operation(b"x", path="batch")]}),
        "a batch of reads": Held.signed(s3, "POST", f"{api}/contents", {"files": [{"path": "kept"}]}),
        "a rewind": Held.signed(s3, "POST", f"{api}/rewind", {"cursor": w.cursor}),
        "the retention": Held.signed(s3, "PUT", f"{api}/settings", {"history_days": 1}),
        "joining again": Held.signed(s3, "PUT", f"{api}/members", {"user": name, "role": "manager"}),
    }


def put_policy(w, *statements):
    w.tenant.admin("policy", "put-inline", "later", json.dumps({"Statement": statements}), "--user", w.disk.name)


def deny_all(w):
    return {**allow("s3:*", w.disk.name, f"{w.disk.name}/*"), "Effect": "Deny"}


def removed(w):
    w.disk.must("DELETE", "members", user=w.disk.name)


def disabled(w):
    w.tenant.admin("user", "disable", w.disk.name)


def key_disabled(w):
    w.tenant.admin("key", "disable", w.api.s3.credentials.access_key)


def user_denied(w):
    put_policy(w, deny_all(w))


def bucket_denies(w):
    statement = {**deny_all(w), "Principal": {"AWS": f"arn:aws:iam::acme:user/{w.disk.name}"}}
    succeeds(w.disk.s3.request("PUT", f"/{w.disk.name}", [("policy", "")], body=json.dumps({"Statement": statement}).encode()))


def scene(tenant, name):
    """A disk and its manager of the same name."""
    disk = tenant.api.create(name)
    api = tenant.user(name)
    disk.share("manager", user=name)
    disk.fill({"kept": b"kept", "doomed": b"doomed"})
    w = SimpleNamespace(tenant=tenant, disk=disk, api=api, cursor=disk.head())
    disk.put("later", b"later")
    return w


def revoked(tenant, revoke):
    w = scene(tenant, revoke.__name__.replace("_", "-"))
    before = w.disk.contents()
    poll = Held.signed(w.api.s3, "GET", f"{PREFIX}/{w.disk.name}/changes", query=[("cursor", w.disk.head()), ("wait", "50")])
    held = hold_requests(w)
    revoke(w)
    time.sleep(RIGHTS_LIFETIME)
    passed = [name for name, request in held.items() if not is_refused(request.finish())]
    check_equal((passed, w.disk.contents()), ([], before), "the requests that were not refused, and the disk")
    w.disk.put("a secret name", b"")
    check_equal(poll.finish().status, 403, "the long poll")


def unrelated_change(tenant):
    w = scene(tenant, "unrelated")
    held = hold_requests(w)
    put_policy(w, allow("s3:GetObject", "elsewhere/*"))
    w.disk.share("reader", user="removed")
    time.sleep(RIGHTS_LIFETIME)
    for name, request in held.items():
        response = request.finish()
        check(response.ok and not is_refused(response), f"{name} after a change that takes nothing away: {response}")


def session(tenant):
    w = scene(tenant, "session")
    issued = tenant.query("sts", w.api.s3.credentials, Action="GetSessionToken", Version="2011-06-15").body
    key = Credentials(xml_text(issued, "AccessKeyId"), xml_text(issued, "SecretAccessKey"))
    s3, token = S3(w.api.s3.host, w.api.s3.port, key), {"x-amz-security-token": xml_text(issued, "SessionToken")}
    first, second = (Held.signed(s3, "PUT", f"/session/{name}", b"x", headers=token) for name in ("first", "second"))
    time.sleep(RIGHTS_LIFETIME)
    succeeds(first.finish())
    key_disabled(w)
    check_equal(second.finish().status, 403, "an upload of a session whose key was disabled")


def public_bucket(tenant):
    s3 = tenant.api.s3
    succeeds(s3.create_bucket("inbox"))
    policy = {"Statement": {**allow("s3:PutObject", "inbox/*"), "Principal": "*"}}
    succeeds(s3.request("PUT", "/inbox", [("policy", "")], body=json.dumps(policy).encode()))
    held = Held(s3, "PUT", "/acme:inbox/late", {}, b"x")
    succeeds(s3.request("DELETE", "/inbox", [("policy", "")]))
    time.sleep(RIGHTS_LIFETIME)
    check_equal((held.finish().status, list(s3.list("inbox"))), (403, []), "an anonymous upload after the policy was deleted")


def temporary_urls(tenant):
    root = Account.of(tenant.server, tenant.api.s3.credentials)
    user = Account.of(tenant.server, tenant.user("signer", allow("s3:*", "drop", "drop/*")).s3.credentials)
    root.must("PUT", "drop")

    def set_key(key, slot=""):
        user.must("POST", "drop", {f"X-Container-Meta-Temp-Url-Key{slot}": key})

    def upload(name, meanwhile):
        set_key("first")
        path, expires = f"{root.path}/drop/{name}", 4_000_000_000
        query = f"temp_url_sig={signature('first', 'PUT', expires, path)}&temp_url_expires={expires}"
        held = Held(tenant.api.s3, "PUT", f"{path}?{query}", {}, b"x")
        meanwhile()
        time.sleep(RIGHTS_LIFETIME)
        return held.finish().status

    statuses = [upload("kept", lambda: set_key("second", "-2")), upload("replaced", lambda: set_key("another")),
                upload("disabled", lambda: tenant.admin("user", "disable", "signer"))]
    check_equal((statuses, root.names("drop")), ([201, 401, 401], ["kept"]), "uploads by temporary URLs, and what they stored")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        tenant = Tenant(server, "acme")
        for revoke in (removed, disabled, key_disabled, user_denied, bucket_denies):
            say(revoke.__name__)
            revoked(tenant, revoke)
        for case in (unrelated_change, session, public_bucket, temporary_urls):
            say(case.__name__)
            case(tenant)


run_test(body)
