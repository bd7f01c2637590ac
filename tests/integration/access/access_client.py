"""One caller of access_model.py in all protocols. It records its requests, and every byte that it receives."""

import base64
import hashlib
import hmac
import io
import json
import urllib.parse
import zipfile
from datetime import datetime, timezone

from disk_api import DiskApi
from disk_dav import Dav
from s3 import S3, UNSIGNED, NotSent, Response, Unknown, canonical_query, object_path, signing_key
from swift_api import Account

NOT_SHOWN = ("x-amz-date", "x-amz-content-sha256", "x-amz-checksum-sha256", "x-auth-token")
CUT_OFF = 0  # the status of a response that the server aborted, as it does at a segment that the caller may not read


def form(fields, name, data):
    """The headers and the body of an HTML form with one file."""
    parts = [f'name="{field}"\r\n\r\n{value}' for field, value in fields.items()]
    parts.append(f'name="file"; filename="{name}"\r\n\r\n{data.decode()}')
    body = "".join(f"--edge\r\nContent-Disposition: form-data; {part}\r\n" for part in parts) + "--edge--\r\n"
    return {"content-type": "multipart/form-data; boundary=edge"}, body.encode()


def decoded(body):
    """The files in a zip or in a response of the disk API's `contents`."""
    if body.startswith(b"PK") and zipfile.is_zipfile(io.BytesIO(body)):
        with zipfile.ZipFile(io.BytesIO(body)) as archive:
            return [archive.read(name) for name in archive.namelist()]
    if body.lstrip().startswith(b'{"results"'):
        return [base64.b64decode(result.get("data", "")) for result in json.loads(body)["results"]]
    return []


class Client(S3):
    def __init__(self, server, credentials):
        super().__init__("127.0.0.1", server.port, credentials, timeout=60)
        self.account = Account.of(server, credentials)
        self.api = DiskApi(self)
        self.forget()

    def forget(self):
        self.requests, self.received, self.statuses, self.has_written = [], [], [], False

    def send(self, method, target, headers, body=b""):
        try:
            response = super().send(method, target, headers, body)
        except NotSent:
            raise
        except Unknown as error:
            if not hasattr(error.__cause__, "partial"):
                raise
            response = Response(CUT_OFF, {}, error.__cause__.partial)
        telling = {name: value for name, value in headers.items() if name.startswith(("x-", "dest")) and name not in NOT_SHOWN}
        self.requests.append(f"{method} {target[:200]} {telling or ''} {body[:200] or ''}"
                             f" -> {response.status} {response.body[:200]}")
        self.received += [response.body, *decoded(response.body)]
        self.statuses.append(response.status)
        self.has_written |= method not in ("GET", "HEAD")
        return response

    def anonymous(self, method, path, query=None, headers=None, body=b""):
        target = path + (f"?{canonical_query(query.items())}" if query else "")
        common = {"host": f"{self.host}:{self.port}", "content-length": str(len(body))}
        return self.send(method, target, {**common, **(headers or {})}, body)

    # S3.

    def object(self, method, place, query=None, headers=None, body=b""):
        digest = {"content-md5": base64.b64encode(hashlib.md5(body).digest()).decode()} if body else {}
        path = object_path(*place) if place.key else f"/{place.bucket}"
        return self.request(method, path, (query or {}).items(), {**digest, **(headers or {})}, body)

    def upload(self, place, content, headers=None):
        """With the checksum that gives a file a digest, so that instant uploads find it."""
        checksum = base64.b64encode(hashlib.sha256(content).digest()).decode()
        return self.object("PUT", place, headers={"x-amz-checksum-sha256": checksum, **(headers or {})}, body=content)

    def signing_fields(self):
        stamp = datetime.now(timezone.utc).strftime("%Y%m%dT%H%M%SZ")
        credential = f"{self.credentials.access_key}/{stamp[:8]}/{self.credentials.region}/s3/aws4_request"
        return {"X-Amz-Algorithm": "AWS4-HMAC-SHA256", "X-Amz-Credential": credential, "X-Amz-Date": stamp}

    def signature(self, fields, text):
        return hmac.new(signing_key(self.credentials, fields["X-Amz-Date"][:8]), text.encode(), "sha256").hexdigest()

    def presigned(self, method, place, query=None, body=b""):
        path = object_path(*place)
        query = {**(query or {}), **self.signing_fields(), "X-Amz-Expires": "600", "X-Amz-SignedHeaders": "host"}
        host = f"host:{self.host}:{self.port}"
        canonical = "\n".join([method, path, canonical_query(query.items()), host, "", "host", UNSIGNED])
        scope = query["X-Amz-Credential"].partition("/")[2]
        text = "\n".join([query["X-Amz-Algorithm"], query["X-Amz-Date"], scope, hashlib.sha256(canonical.encode()).hexdigest()])
        return self.anonymous(method, path, {**query, "X-Amz-Signature": self.signature(query, text)}, body=body)

    def post_form(self, place, data):
        fields = {"key": place.key, **self.signing_fields()}
        conditions = [{"bucket": place.bucket}, *({name: value} for name, value in fields.items())]
        policy = base64.b64encode(json.dumps({"expiration": "2090-01-01T00:00:00Z", "conditions": conditions}).encode()).decode()
        fields.update({"policy": policy, "X-Amz-Signature": self.signature(fields, policy)})
        return self.anonymous("POST", f"/{place.bucket}", None, *form(fields, "file", data))

    # Swift.

    def swift_path(self, place):
        """A place without a key is a container, and one without a bucket the account."""
        return "/".join(part for part in (self.account.path, *place) if part)

    def swift(self, method, place, headers=None, body=b"", query=None):
        headers = {"x-auth-token": self.account.token, **(headers or {})}
        return self.anonymous(method, urllib.parse.quote(self.swift_path(place)), query, headers, body)

    # WebDAV and the disk API.

    def dav(self, method, place, headers=None, body=b""):
        return Dav(self, place.bucket).request(method, place.key, headers, body)

    def disk(self, method, disk, route, body=None, **query):
        """The response's document, or None if the request failed."""
        response = self.api.disk(disk).call(method, route, body, **query)
        document = json.loads(response.body) if response.ok else None
        return None if document is None or "error" in document else document

    def operate(self, disk, op, /, **fields):
        """Whether the operation succeeded."""
        document = self.disk("POST", disk, "operations", {"operations": [{"op": op, **fields}]})
        return document is not None and "error" not in document["results"][0]
