"""The object operations of each protocol behind one interface, for the object layer's contract suite.

A protocol is a class made from a server, a tenant's name and credentials. Its operations return an s3.Response. `anonymous_get`
sends no credentials. The statuses with which it reports the layer's refusals are class attributes.
"""

from s3 import S3, object_path
from swift_api import Account


class S3Protocol:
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


class SwiftProtocol:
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


PROTOCOLS = [S3Protocol, SwiftProtocol]
