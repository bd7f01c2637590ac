"""A small client of the disk API on top of s3.S3. It is one connection, belongs to one thread and never retries.

`call` and `request` return the response, whatever its status. The other methods fail the test unless they succeed, and return
the parsed JSON. Keyword arguments are query parameters; those that are None are left out.
"""

import base64
import hashlib
import json
import struct

from outcome import check, check_equal
from s3 import S3, Credentials
from server import ROOT

PREFIX = "/_disk/v1"
OPERATIONS_MAX = 1000


def parsed(response):
    """The JSON of a successful response. A slow call reports a failure in the body of a 200."""
    check(response.ok, f"expected a success, got {response}")
    document = json.loads(response.body)
    check("error" not in document, f"expected a success, got {document}")
    return document


def failure(response):
    """The status and the error code of a response; the code is empty for a success."""
    is_json = response.body.lstrip().startswith(b"{")
    return response.status, json.loads(response.body).get("error", {}).get("code", "") if is_json else response.error_code()


def digest(data):
    """The digest of a file of at most 64 MiB."""
    return hashlib.sha256(data).hexdigest()


def put_operation(data, **fields):
    return {"op": "put", "data": base64.b64encode(data).decode(), **fields}


def copy_record(offset, length):
    return b"C" + struct.pack(">QQ", offset, length)


def literal_record(data):
    return b"L" + struct.pack(">I", len(data)) + data


class DiskApi:
    """The routes that are about no disk. `s3` has the same credentials and connection."""

    def __init__(self, s3):
        self.s3 = s3

    @classmethod
    def of(cls, server, credentials=ROOT, timeout=60.0):
        return cls(S3("127.0.0.1", server.port, credentials, timeout))

    def request(self, method, route, body=None, query=(), signed=True):
        """`route` follows /_disk/v1/. A body that is not bytes is sent as JSON."""
        path, headers = f"{PREFIX}/{route}", {}
        pairs = [(name, str(value)) for name, value in dict(query).items() if value is not None]
        if body is not None and not isinstance(body, bytes):
            body, headers = json.dumps(body).encode(), {"content-type": "application/json"}
        if signed:
            return self.s3.request(method, path, pairs, headers, body or b"")
        target, _ = self.s3.head_of(method, path, pairs)
        headers.update({"host": f"{self.s3.host}:{self.s3.port}", "content-length": str(len(body or b""))})
        return self.s3.send(method, target, headers, body or b"")

    def call(self, method, route, body=None, **query):
        return self.request(method, route, body, query)

    def disks(self):
        return parsed(self.call("GET", "disks"))["disks"]

    def create(self, name, **fields):
        parsed(self.call("POST", "disks", {"name": name, **fields}))
        return self.disk(name)

    def disk(self, name):
        return Disk(self, name)

    def log_in(self, user, password, device, **fields):
        """The credentials of a new device."""
        body = {"user": user, "password": password, "device": device, **fields}
        key = parsed(self.request("POST", "login", body, signed=False))
        return Credentials(key["access_key"], key["secret_key"])


class Disk:
    def __init__(self, api, name):
        self.api, self.s3, self.name = api, api.s3, name

    def call(self, method, route, body=None, **query):
        return self.api.request(method, f"{self.name}/{route}", body, query)

    def must(self, method, route, body=None, **query):
        return parsed(self.call(method, route, body, **query))

    def pages(self, route, member, **query):
        """The list `member` over all pages."""
        items, page = [], None
        while True:
            document = self.must("GET", route, page=page, **query)
            items += document[member]
            page = document.get("next")
            if page is None:
                return items

    # Reading.

    def entry(self, path):
        return self.must("GET", "node", path=path)

    def read(self, path):
        response = self.s3.get(self.name, path)
        check_equal(response.status, 200, f"reading {path}")
        return response.body

    def children(self, path="", **query):
        return self.pages("children", "entries", path=path, **query)

    def walk(self, path=""):
        """Every entry below a folder, by path."""
        found = {}
        for entry in self.children(path):
            found[entry["path"]] = entry
            if entry["kind"] == "folder":
                found.update(self.walk(entry["path"]))
        return found

    def contents(self, path=""):
        """The bytes of every file below a folder, and None for every folder, by path."""
        return {name: None if name.endswith("/") else self.read(name) for name in self.walk(path)}

    def trash(self, **query):
        return self.pages("trash", "entries", **query)

    def history(self, path, **query):
        return self.pages("history", "versions", path=path, **query)

    def search(self, text, **query):
        return self.pages("search", "entries", q=text, **query)

    def head(self):
        """The cursor of the present."""
        return self.must("GET", "changes", cursor="now")["cursor"]

    def changes(self, cursor, **query):
        """All changes after a cursor, and the cursor after them."""
        changes = []
        while True:
            document = self.must("GET", "changes", cursor=cursor, **query)
            changes, cursor = changes + document["changes"], document["cursor"]
            if not document["more"]:
                return changes, cursor

    # Changing.

    def run(self, *operations):
        """The result of each operation, which may be an error."""
        return self.must("POST", "operations", {"operations": list(operations)})["results"]

    def attempt(self, op, **fields):
        """The error code of one operation; empty if it succeeded."""
        return self.run({"op": op, **fields})[0].get("error", {}).get("code", "")

    def do(self, op, **fields):
        """The result of one operation, which must succeed."""
        result = self.run({"op": op, **fields})[0]
        check("error" not in result, f"{op} {fields}: {result}")
        return result

    def put(self, path, data, **fields):
        """Creates or overwrites a small file."""
        return self.do(**put_operation(data, **{"path": path, "if_revision": "*", **fields}))

    def mkdir(self, path):
        return self.do("mkdir", path=path)

    def fill(self, contents):
        """Creates what contents() would return."""
        for path in sorted(path for path, data in contents.items() if data is None):
            self.mkdir(path)
        operations = [put_operation(data, path=path) for path, data in contents.items() if data is not None]
        for first in range(0, len(operations), OPERATIONS_MAX):
            errors = [result for result in self.run(*operations[first : first + OPERATIONS_MAX]) if "error" in result]
            check_equal(errors, [], "the errors of filling a disk")

    def move(self, source, target, **fields):
        entry = self.entry(source)
        return self.do("move", node=entry["id"], if_revision=entry["revision"], path=target, **fields)

    def delete(self, path):
        entry = self.entry(path)
        return self.do("delete", node=entry["id"], if_revision=entry["revision"], recursive=True)

    def share(self, role, **member):
        """`member` is user=NAME or group=NAME."""
        return self.must("PUT", "members", {"role": role, **member})["members"]
