"""The WebDAV requests that the tests of disks mix with those of other protocols. It never retries, as s3.S3."""

import base64
import urllib.parse
import xml.etree.ElementTree as ET

from outcome import check_equal


class Dav:
    def __init__(self, s3, disk):
        """Uses the connection and the credentials of `s3`."""
        self.s3, self.root = s3, f"/_dav/{disk}/"

    def request(self, method, path, headers=None, body=b""):
        key = self.s3.credentials
        basic = base64.b64encode(f"{key.access_key}:{key.secret_key}".encode()).decode()
        common = {"host": f"{self.s3.host}:{self.s3.port}", "authorization": f"Basic {basic}", "content-length": str(len(body))}
        return self.s3.send(method, self.root + urllib.parse.quote(path), {**common, **(headers or {})}, body)

    def transfer(self, method, source, target, overwrite=False):
        """COPY or MOVE."""
        destination = f"http://{self.s3.host}:{self.s3.port}{self.root}{urllib.parse.quote(target)}"
        return self.request(method, source, {"destination": destination, "overwrite": "T" if overwrite else "F"})

    def lock(self, path, scope="exclusive"):
        """The If header that names the new lock."""
        body = f'<lockinfo xmlns="DAV:"><lockscope><{scope}/></lockscope><locktype><write/></locktype></lockinfo>'
        response = self.request("LOCK", path, body=body.encode())
        check_equal(response.status, 200, f"LOCK of {path!r}")
        return f"({response.headers['lock-token']})"

    def walk(self, folder=""):
        """The size of every file below a folder, and None for every folder, by path."""
        response = self.request("PROPFIND", folder, {"depth": "1"})
        check_equal(response.status, 207, f"PROPFIND of {folder!r}")
        found = {}
        for item in ET.fromstring(response.body).iter("{DAV:}response"):
            path = urllib.parse.unquote(urllib.parse.urlsplit(item.findtext("{DAV:}href")).path).removeprefix(self.root)
            if item.find(".//{DAV:}collection") is None:
                found[path] = int(item.findtext(".//{DAV:}getcontentlength"))
            elif path != folder:
                found.update({path: None, **self.walk(path)})
        return found
