"""A read-only tenant downloads and deletes, but does not store, and a suspended one does neither. Its users are told why, in
every protocol. Strangers, and callers with a wrong secret, get the same answers as without the state."""

import base64
import hashlib
import hmac
import json
import urllib.parse
from dataclasses import replace
from datetime import datetime, timezone

from console_api import Console
from disk_api import DiskApi, failure, put_operation
from disk_dav import Dav
from disk_tenant import allow, succeeds
from link_visitor import new_link
from outcome import check, check_equal, run_test, say
from people import Office
from replication import put_document
from s3 import Credentials, sign, signing_key, xml_text
from server import Server
from swift_api import Account, sign_in, temp_url
from tenancy import Admin, client

PRICES = 'currency = "EUR"\nissuer = "Example"\n[storage]\nSTANDARD = 0.01\n'
PASSWORD, URL_KEY = "Correct horse 1", "url-key"
DATA = b"contents"
READ_ONLY, SUSPENDED = b"account is read-only", b"account is suspended"


def form_upload(s3, bucket):
    stamp = datetime.now(timezone.utc).strftime("%Y%m%dT%H%M%SZ")
    fields = {"key": "form", "x-amz-algorithm": "AWS4-HMAC-SHA256", "x-amz-date": stamp,
              "x-amz-credential": f"{s3.credentials.access_key}/{stamp[:8]}/us-east-1/s3/aws4_request"}
    conditions = [{"bucket": bucket}, *({name: value} for name, value in fields.items())]
    policy = base64.b64encode(json.dumps({"expiration": "2090-01-01T00:00:00Z", "conditions": conditions}).encode())
    signature = hmac.new(signing_key(s3.credentials, stamp[:8]), policy, "sha256").hexdigest()
    fields |= {"policy": policy.decode(), "x-amz-signature": signature}
    parts = [*(f'name="{name}"\r\n\r\n{value}' for name, value in fields.items()), 'name="file"; filename="f"\r\n\r\ndata']
    body = ("".join(f"--edge\r\nContent-Disposition: form-data; {part}\r\n" for part in parts) + "--edge--\r\n").encode()
    headers = {"host": f"{s3.host}:{s3.port}", "content-type": "multipart/form-data; boundary=edge"}
    return s3.send("POST", f"/{bucket}", {**headers, "content-length": str(len(body))}, body)


def query(s3, service, **fields):
    body = urllib.parse.urlencode(fields).encode()
    headers = {"host": f"{s3.host}:{s3.port}", "content-type": "application/x-www-form-urlencoded"}
    sign(s3.credentials, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service=service)
    return s3.send("POST", "/", {**headers, "content-length": str(len(body))}, body)


class Customer(Office):
    """A tenant with everything by which its users and strangers reach it."""

    def __init__(self, server, name):
        super().__init__(server, name)
        self.s3, self.swift, self.disk = self.api.s3, Account.of(server, self.root), self.api.create("team")
        self.dav, self.stranger = Dav(self.s3, "team"), client(server, Admin(server).key("tenant", "create", f"{name}-partner"))
        succeeds(self.s3.create_bucket("photos"))
        everybody = allow(["s3:GetObject", "s3:PutObject"], "photos/*", Principal="*")
        succeeds(put_document(self.s3, "/photos", "policy", json.dumps({"Statement": everybody})))
        self.swift.must("POST", headers={"X-Account-Meta-Temp-Url-Key": URL_KEY})
        for bucket in ("photos", "team"):
            for key in ("kept", "one", "two"):
                succeeds(self.s3.put(bucket, key, DATA))
        self.disk.mkdir("inbox")
        self.download, self.upload = new_link(server, self.disk, "kept"), new_link(server, self.disk, "inbox", "upload")
        self.pending = [("uploadId", xml_text(self.s3.request("POST", "/photos/film", [("uploads", "")]).body, "UploadId"))]
        part = succeeds(self.s3.request("PUT", "/photos/film", [("partNumber", "1"), *self.pending], body=DATA))
        self.part = f"<Part><PartNumber>1</PartNumber><ETag>{part.headers['etag']}</ETag></Part>"
        self.ann = self.user("ann", allow("s3:*", "*")).s3
        self.set_password("ann", PASSWORD)
        issued = succeeds(query(self.ann, "sts", Action="GetSessionToken")).body
        self.session = client(server, Credentials(xml_text(issued, "AccessKeyId"), xml_text(issued, "SecretAccessKey")))
        self.token = {"x-amz-security-token": xml_text(issued, "SessionToken")}

    def change(self, verb):
        return json.loads(Admin(self.server).run("--json", "tenant", verb, self.name))["state"]

    def log_in(self, password):
        form = {"tenant": self.name, "user": "ann", "password": password, "device": "laptop"}
        return self.api.request("POST", "login", form, signed=False)

    def users_store(self):
        s3, source = self.s3, {"x-amz-copy-source": "/photos/kept"}
        parts = f"<CompleteMultipartUpload>{self.part}</CompleteMultipartUpload>"
        return {
            "PUT": s3.put("photos", "new", DATA),
            "an empty PUT": s3.put("photos", "empty", b""),
            "a session's PUT": self.session.put("photos", "new", DATA, self.token),
            "a copy": s3.copy("photos", "copy", "photos", "kept"),
            "an append": s3.put("photos", "kept", DATA, {"x-amz-write-offset-bytes": str(len(DATA))}),
            "a form": form_upload(s3, "photos"),
            "a new upload": s3.request("POST", "/photos/other", [("uploads", "")]),
            "a part": s3.request("PUT", "/photos/film", [("partNumber", "2"), *self.pending], body=DATA),
            "a copied part": s3.request("PUT", "/photos/film", [("partNumber", "3"), *self.pending], source),
            "a completion": s3.request("POST", "/photos/film", self.pending, body=parts.encode()),
            "a bucket": s3.create_bucket("more"),
            "Swift's PUT": self.swift.request("PUT", "photos/new", body=DATA),
            "a container": self.swift.request("PUT", "container"),
            "WebDAV's PUT": self.dav.request("PUT", "new", body=DATA),
            "a disk": self.api.call("POST", "disks", {"name": "another"}),
            "a file": self.disk.call("POST", "operations", {"operations": [put_operation(DATA, path="file")]}),
        }

    def users_read(self):
        return {"S3": self.s3.get("photos", "kept"), "a session": self.session.get("photos", "kept", self.token),
                "Swift": self.swift.request("GET", "photos/kept"), "WebDAV": self.dav.request("GET", "kept"),
                "the disk API": self.disk.call("GET", "children"), "IAM": query(self.s3, "iam", Action="ListUsers"),
                "STS": query(self.ann, "sts", Action="GetSessionToken"), "a new device": self.log_in(PASSWORD),
                "Swift's sign-in": sign_in(self.server, self.root.access_key, self.root.secret_key)}

    def strangers(self, method):
        key, body = ("kept", b"") if method == "GET" else ("foreign", DATA)
        path = f"/{self.name}%3Aphotos/{key}"
        return {"another tenant": self.stranger.request(method, path, body=body),
                "anonymous": self.stranger.send(method, path, {"host": "127.0.0.1", "content-length": str(len(body))}, body),
                "a temporary URL": temp_url(self.swift, URL_KEY, method, f"photos/{key}", body),
                "a link": self.download.get("content") if method == "GET" else self.upload.upload(key, body)}

    def wrong_secrets(self):
        s3, server = client(self.server, replace(self.root, secret_key="wrong")), self.server
        answers = [s3.get("photos", "kept"), form_upload(s3, "photos"), DiskApi(s3).call("GET", "disks"),
                   Dav(s3, "team").request("GET", "kept"), query(s3, "iam", Action="ListUsers"), self.log_in("wrong"),
                   sign_in(server, self.root.access_key, "wrong"),
                   s3.request("GET", f"/_account/admin/v1/tenants/{self.name}/limits"),
                   Console(server.admin_port).sign_in(tenant=self.name, user="ann", password="wrong"),
                   Console(server.admin_port).sign_in(access_key=self.root.access_key, secret_key="wrong")]
        check(not any(answer.ok or READ_ONLY in answer.body or SUSPENDED in answer.body for answer in answers), f"{answers}")
        return [failure(answer) for answer in answers]


def all_succeed(answers):
    for what, answer in answers.items():
        check(answer.ok and b'"error"' not in answer.body, f"{what} gets {answer}")


def all_are_told(answers, text):
    """The operations of a batch have their errors in a response with 200."""
    for what, answer in answers.items():
        check(text in answer.body and (answer.status == 403 or what == "a file"), f"{what} gets {answer}")


def none_is_told(answers):
    for what, answer in answers.items():
        check(answer.status in (401, 403, 404) and not any(word in answer.body for word in (b"read-only", b"suspended")),
              f"{what} gets {answer}")


def read_only(customer):
    wrong, stored = customer.wrong_secrets(), customer.s3.list("photos")
    check_equal(customer.change("restrict"), "read-only", "the state")
    customer.server.restart()
    for connection in (customer.s3, customer.ann, customer.session, customer.stranger):
        connection.close()
    all_are_told(customer.users_store(), READ_ONLY)
    check_equal(failure(customer.s3.put("photos", "new", DATA)), (403, "AccountReadOnly"), "S3's error")
    check_equal(customer.s3.create_bucket("photos").error_code(), "BucketAlreadyOwnedByYou", "creating a bucket that exists")
    none_is_told(customer.strangers("PUT"))
    check_equal(customer.s3.list("photos"), stored, "the objects after the refusals")
    all_succeed(customer.users_read() | customer.strangers("GET"))
    all_succeed({"S3": customer.s3.delete("photos", "one"), "Swift": customer.swift.request("DELETE", "photos/two"),
                 "WebDAV": customer.dav.request("DELETE", "one"), "the trash": customer.disk.call("DELETE", "trash", all="true")})
    check_equal(customer.browser("ann", PASSWORD).session()["tenant_state"], "read-only", "the state in the console")
    check_equal(customer.wrong_secrets(), wrong, "the answers to a wrong secret")


def suspended(customer):
    wrong, earlier = customer.wrong_secrets(), customer.browser("ann", PASSWORD)
    check_equal(customer.change("suspend"), "suspended", "the state")
    all_are_told(customer.users_store() | customer.users_read(), SUSPENDED)
    check_equal(failure(customer.s3.get("photos", "kept")), (403, "AccountProblem"), "S3's error")
    none_is_told(customer.strangers("GET"))
    none_is_told(customer.strangers("PUT"))
    check_equal(customer.wrong_secrets(), wrong, "the answers to a wrong secret")

    root = Console(customer.server.admin_port)
    root.must("POST", "session", {"access_key": customer.root.access_key, "secret_key": customer.root.secret_key})
    month, own = {"month": datetime.now(timezone.utc).strftime("%Y-%m")}, f"tenants/{customer.name}"
    for console in (earlier, customer.browser("ann", PASSWORD), root):
        check_equal(console.session()["tenant_state"], "suspended", "the state in the console")
        wanted = {"requests": [{"action": "get", "bucket": "photos", "key": "kept"}]}
        all_are_told({"IAM": console.iam("ListUsers"), "a URL": console.send("POST", "presign", wanted),
                      "a limit": console.send("POST", f"admin/{own}/limits", {"user": "ann", "bytes": 1})}, SUSPENDED)
    all_are_told({"a user's bill": earlier.send("POST", f"admin/{own}/bill", month)}, SUSPENDED)
    all_succeed({"the console": root.send("POST", f"admin/{own}/bill", month),
                 "the S3 port": customer.s3.request("POST", f"/_account/admin/v1/{own}/bill", body=json.dumps(month).encode())})
    Admin(customer.server, customer.root).run("bill", customer.name, "--month", month["month"])
    Admin(customer.server, customer.root).run("bill", f"{customer.name}-partner", "--month", month["month"], code=3)
    for noun, name in (("bucket", "photos"), ("disk", "team")):
        check(name in [each["name"] for each in customer.json(noun, "ls")["items"]], f"the operator does not see the {noun}")
    customer.refuses("suspended", "bucket", "create", "more")


def active(customer):
    check_equal(customer.change("resume"), "active", "the state")
    for answers in (customer.users_read(), customer.users_store(), customer.strangers("GET"), customer.strangers("PUT")):
        all_succeed(answers)


def body(directory):
    (directory / "prices.toml").write_text(PRICES)
    with Server(directory / "server", drives=1, arguments=["--usage-prices", str(directory / "prices.toml")]) as server:
        for name, state in (("late", read_only), ("later", suspended)):
            say(state.__name__)
            customer = Customer(server, name)
            state(customer)
            active(customer)
        for verb in ("restrict", "suspend"):
            Admin(server).run("tenant", verb, "default", code=2)


run_test(body)
