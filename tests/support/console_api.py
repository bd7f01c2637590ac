"""A client of the console's routes that keeps a session as the web application does."""

import json
import urllib.parse

from outcome import check
from s3 import S3
from server import ROOT


class Console:
    def __init__(self, port, connection=None, host="127.0.0.1"):
        """`connection` is an S3 client, used only for sending."""
        self.connection = connection or S3("127.0.0.1", port, None)
        self.host = f"{host}:{port}"
        self.cookie, self.key = "", "none"

    @classmethod
    def of_root(cls, server):
        console = cls(server.admin_port)
        console.must("POST", "session", {"access_key": ROOT.access_key, "secret_key": ROOT.secret_key})
        return console

    def send(self, method, route, body=b"", headers=None):
        """`route` follows /console/api/. A dictionary is sent as JSON. A header whose value is None is left out."""
        body = json.dumps(body).encode() if isinstance(body, dict) else body
        sent = {"host": self.host, "cookie": self.cookie, "x-gabion-console": self.key, "content-length": str(len(body)),
                **(headers or {})}
        response = self.connection.send(method, f"/console/api/{route}", {k: v for k, v in sent.items() if v is not None}, body)
        if "set-cookie" in response.headers:
            self.cookie = response.headers["set-cookie"].partition(";")[0]
            self.key = json.loads(response.body).get("key", "none")
        return response

    def must(self, method, route, body=b"", headers=None):
        response = self.send(method, route, body, headers)
        check(response.ok, f"{method} {route}: {response}")
        return json.loads(response.body)

    def sign_in(self, **credentials):
        return self.send("POST", "session", credentials)

    def session(self):
        return self.must("GET", "session")["session"]

    def iam(self, action, **fields):
        form = urllib.parse.urlencode({"Action": action, **fields}).encode()
        return self.send("POST", "iam", form, {"content-type": "application/x-www-form-urlencoded"})

    def presign(self, action, bucket, key="", **more):
        return self.must("POST", "presign", {"requests": [{"action": action, "bucket": bucket, "key": key, **more}]})["urls"][0]
