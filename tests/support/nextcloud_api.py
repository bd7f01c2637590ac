"""The requests of Nextcloud's apps. It never retries, as s3.S3."""

import base64
import json
import urllib.parse
import xml.etree.ElementTree as ET

from outcome import check_equal

SPACES = {"d": "DAV:", "oc": "http://owncloud.org/ns", "nc": "http://nextcloud.org/ns"}
# What the desktop app asks for in a sync.
SYNC_PROPERTIES = ("d:resourcetype", "d:getlastmodified", "d:getcontentlength", "d:getetag", "oc:size", "oc:id", "oc:fileid",
                   "oc:permissions", "oc:checksums", "oc:data-fingerprint")
DESKTOP = {"user-agent": "Mozilla/5.0 (Linux) mirall/3.7.3 (Nextcloud, debian-6.1 ClientArchitecture: x86_64)"}
ANDROID = {"user-agent": "Mozilla/5.0 (Android) Nextcloud-android/3.33.0"}
IOS = {"user-agent": "Mozilla/5.0 (iOS) Nextcloud-iOS/7.0.0", "ocs-apirequest": "true"}


def app_password(credentials):
    return f"gabion-app-{credentials.access_key}-{credentials.secret_key}"


def propfind_body(names):
    spaces = " ".join(f'xmlns:{prefix}="{space}"' for prefix, space in SPACES.items())
    return f"<d:propfind {spaces}><d:prop>{''.join(f'<{name}/>' for name in names)}</d:prop></d:propfind>".encode()


def entries(response, base):
    """The found properties of a 207, as {path below `base`: {"oc:id": text}}. The path of a folder ends with a slash."""
    check_equal(response.status, 207, f"the status of {response}")
    prefixes = {f"{{{space}": prefix for prefix, space in SPACES.items()}
    found = {}
    for item in ET.fromstring(response.body).iterfind("d:response", SPACES):
        path = urllib.parse.unquote(item.findtext("d:href", namespaces=SPACES)).removeprefix(base)
        check_equal(path in found, False, f"whether {path!r} is listed twice")
        names = ((*each.tag.split("}"), each) for each in item.find("d:propstat/d:prop", SPACES))
        found[path] = {f"{prefixes[space]}:{name}": "".join(each.itertext()) for space, name, each in names}
    return found


class App:
    def __init__(self, s3, user, headers=DESKTOP, password=None):
        """Uses the connection of `s3`, and its credentials unless there is a password."""
        self.s3, self.user, self.headers = s3, user, headers
        self.password = password or app_password(s3.credentials)
        self.files = f"/_nc/remote.php/dav/files/{user}/"

    def send(self, method, target, headers=None, body=b""):
        """`target` is percent-encoded, and begins with /_nc."""
        basic = base64.b64encode(f"{self.user}:{self.password}".encode()).decode()
        common = {"host": f"{self.s3.host}:{self.s3.port}", "authorization": f"Basic {basic}", "content-length": str(len(body))}
        return self.s3.send(method, target, {**common, **self.headers, **(headers or {})}, body)

    def url(self, path):
        return self.files + urllib.parse.quote(path)

    def request(self, method, path, headers=None, body=b""):
        return self.send(method, self.url(path), headers, body)

    def move(self, source, target, headers=None):
        return self.request("MOVE", source, {"destination": self.url(target), **(headers or {})})

    def propfind(self, path="", depth=1, names=SYNC_PROPERTIES):
        return self.request("PROPFIND", path, {"depth": str(depth)}, propfind_body(names))

    def list(self, path="", depth=1, names=SYNC_PROPERTIES):
        return entries(self.propfind(path, depth, names), self.files)

    def entry(self, path, names=SYNC_PROPERTIES):
        (properties,) = self.list(path, 0, names).values()
        return properties

    def ocs(self, method, route, body=b"", headers=None):
        """The response, and its `ocs` member. `route` may have a query."""
        response = self.send(method, f"/_nc/ocs/v2.php/{route}",
                             {"ocs-apirequest": "true", "accept": "application/json", **(headers or {})}, body)
        return response, json.loads(response.body)["ocs"]


class Upload:
    """A chunked upload. `headers` go with each request that changes it."""

    def __init__(self, app, name, headers=None):
        self.app, self.headers = app, headers or {}
        self.url = f"/_nc/remote.php/dav/uploads/{app.user}/{name}"

    def begin(self, headers=None):
        return self.app.send("MKCOL", self.url, {**self.headers, **(headers or {})})

    def put(self, name, data):
        return self.app.send("PUT", f"{self.url}/{name}", self.headers, data)

    def propfind(self):
        return self.app.send("PROPFIND", self.url, {"depth": "1"}, propfind_body(("d:resourcetype", "d:getcontentlength")))

    def chunks(self):
        """The size of each chunk, by its number."""
        listed = entries(self.propfind(), self.url + "/")
        return {int(name): int(found["d:getcontentlength"]) for name, found in listed.items() if name}

    def finish(self, path, headers=None):
        return self.app.send("MOVE", f"{self.url}/.file", {**self.headers, "destination": self.app.url(path), **(headers or {})})
