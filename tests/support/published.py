"""Makes the same files readable in every way that the S3 port offers, for the tests of the sandbox on web.url."""

import json
import urllib.parse

from disk_api import DiskApi
from disk_tenant import allow, succeeds
from swift_api import Account, signature


def public_bucket(s3, bucket):
    succeeds(s3.create_bucket(bucket))
    policy = {"Version": "2012-10-17", "Statement": [allow("s3:GetObject", f"{bucket}/*", Principal="*")]}
    succeeds(s3.request("PUT", f"/{bucket}", query=[("policy", "")], body=json.dumps(policy).encode()))


def publish(server, files):
    """`files` maps names to a type and bytes. Returns the path of a link's page, and the target of each file by way and name.
    Only WebDAV needs credentials, which are the root's."""
    s3, swift, api = server.s3(), Account.of(server), DiskApi.of(server)
    public_bucket(s3, "console")
    swift.must("PUT", "site", {"X-Container-Read": ".r:*", "X-Container-Meta-Web-Index": "index"})
    swift.must("PUT", "private", {"X-Container-Meta-Temp-Url-Key": "key"})
    disk = api.create("disk")
    for name, (kind, content) in files.items():
        headers = {"content-type": kind, "content-disposition": "inline", "cache-control": "public, max-age=600"}
        for bucket, key in (("console", name), ("site", f"{name}/index"), ("private", name), ("disk", f"shared/{name}")):
            succeeds(s3.put(bucket, key, content, headers))
    link = urllib.parse.urlsplit(disk.must("POST", "links", {"path": "shared", "access": "download"})["url"]).path

    def temp_url(name):
        path, expires = f"{swift.path}/private/{name}", 4_000_000_000
        return f"{path}?temp_url_sig={signature('key', 'GET', expires, path)}&temp_url_expires={expires}&inline"

    ways = {
        "s3": lambda name: f"/console/{name}",
        "staticweb": lambda name: f"{swift.path}/site/{name}/",
        "tempurl": temp_url,
        "webdav": lambda name: f"/_dav/disk/shared/{name}",
        "link": lambda name: f"{link}/content?path={name}",
    }
    return link, {way: {name: target(name) for name in files} for way, target in ways.items()}
