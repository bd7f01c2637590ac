"""The object operations of each protocol behind one interface, for the object layer's contract suite.

A protocol is a class made from a server, a tenant's name and credentials. Its operations return an s3.Response. `anonymous_get`
sends no credentials. The statuses with which it reports the layer's refusals are class attributes.
"""

import json

from disk_api import DiskApi, put_operation
from disk_dav import Dav
from s3 import S3, Response, object_path
from swift_api import Account


class Protocol:
    on_disk = False  # its buckets are disks
    serves_public = True  # a bucket policy can admit `anonymous_get`
    is_json = False  # `put` is an operation in a batch, and `get` first reads the file's description


class S3Protocol(Protocol):
    name = "s3"  # the type of its audit records
    denied, over_quota, too_fast = {403}, {403}, {503}

    def __init__(self, server, tenant, credentials):
        self.tenant = tenant
        self.client = S3("127.0.0.1", server.port, credentials)

    def put(self, bucket, key, data):
        return self.client.put(bucket, key, data)

    def get(self, bucket, key):
        return self.client.get(bucket, key)

    def copy(self, bucket, key, source_key):
        return self.client.copy(bucket, key, bucket, source_key)

    def delete(self, bucket, key, version=None):
        return self.client.request("DELETE", object_path(bucket, key), query=[("versionId", version)] if version else ())

    def list(self, bucket):
        return self.client.request("GET", f"/{bucket}")

    def anonymous_get(self, bucket, key):
        return self.client.send("GET", f"/{self.tenant}:{bucket}/{key}", {"host": "127.0.0.1"})


class SwiftProtocol(Protocol):
    name = "swift"
    denied, over_quota, too_fast = {401, 403}, {413}, {498}

    def __init__(self, server, tenant, credentials):
        self.account = Account.of(server, credentials)

    def put(self, bucket, key, data):
        return self.account.request("PUT", f"{bucket}/{key}", body=data)

    def get(self, bucket, key):
        return self.account.request("GET", f"{bucket}/{key}")

    def copy(self, bucket, key, source_key):
        return self.account.request("COPY", f"{bucket}/{source_key}", {"Destination": f"{bucket}/{key}"})

    def delete(self, bucket, key, version=None):
        return self.account.request("DELETE", f"{bucket}/{key}", query=f"version-id={version}" if version else "")

    def list(self, bucket):
        return self.account.request("GET", bucket)

    def anonymous_get(self, bucket, key):
        return self.account.anonymous().request("GET", f"{bucket}/{key}")


class S3OnDiskProtocol(S3Protocol):
    on_disk = True


class WebDavProtocol(Protocol):
    name = "webdav"
    on_disk, serves_public = True, False
    denied, over_quota, too_fast = {401, 403}, {507}, {503}

    def __init__(self, server, tenant, credentials):
        self.client = S3("127.0.0.1", server.port, credentials)

    def put(self, bucket, key, data):
        return Dav(self.client, bucket).request("PUT", key, body=data)

    def get(self, bucket, key):
        return Dav(self.client, bucket).request("GET", key)

    def copy(self, bucket, key, source_key):
        return Dav(self.client, bucket).transfer("COPY", source_key, key)

    def delete(self, bucket, key):
        return Dav(self.client, bucket).request("DELETE", key)

    def list(self, bucket):
        return Dav(self.client, bucket).request("PROPFIND", "", {"depth": "1"})

    def anonymous_get(self, bucket, key):
        return self.client.send("GET", f"/_dav/{bucket}/{key}", {"host": "127.0.0.1"})


class DiskApiProtocol(Protocol):
    """Each change is a batch of one operation, and has that operation's status. Its clients download through S3."""

    name = "disk"
    on_disk, serves_public, is_json = True, False, True
    denied, over_quota, too_fast = {403}, {403}, {503}

    def __init__(self, server, tenant, credentials):
        self.api = DiskApi.of(server, credentials)

    def run(self, bucket, operation):
        response = self.api.disk(bucket).call("POST", "operations", {"operations": [operation]})
        error = json.loads(response.body)["results"][0].get("error") if response.ok else None
        return Response(error["status"], response.headers, response.body) if error else response

    def run_on(self, bucket, key, **operation):
        found = self.api.disk(bucket).call("GET", "node", path=key)
        return self.run(bucket, {"node": json.loads(found.body)["id"], **operation}) if found.ok else found

    def put(self, bucket, key, data):
        return self.run(bucket, put_operation(data, path=key))

    def get(self, bucket, key):
        found = self.api.disk(bucket).call("GET", "node", path=key)
        return self.api.s3.get(bucket, key) if found.ok else found

    def copy(self, bucket, key, source_key):
        return self.run_on(bucket, source_key, op="copy", path=key)

    def delete(self, bucket, key):
        return self.run_on(bucket, key, op="delete", if_revision="*")

    def list(self, bucket):
        return self.api.disk(bucket).call("GET", "children")

    def anonymous_get(self, bucket, key):
        return self.api.request("GET", f"{bucket}/node", query={"path": key}, signed=False)


PROTOCOLS = [S3Protocol, SwiftProtocol, S3OnDiskProtocol, WebDavProtocol, DiskApiProtocol]
