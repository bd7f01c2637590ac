"""A small Swift client over http.client, so that tests see each status, header and byte themselves."""

import hmac
import http.client
import urllib.parse

from outcome import check, check_equal
from s3 import Response, unverified_tls
from server import ROOT


def send(server, method, target, headers=None, body=None):
    """One request on a new connection. A body that is an iterator is sent in chunks."""
    url = urllib.parse.urlsplit(server.endpoint)
    if url.scheme == "https":
        connection = http.client.HTTPSConnection(url.netloc, timeout=120, context=unverified_tls())
    else:
        connection = http.client.HTTPConnection(url.netloc, timeout=120)
    try:
        connection.request(method, target, body, headers or {})
        response = connection.getresponse()
        return Response(response.status, {name.lower(): value for name, value in response.getheaders()}, response.read())
    finally:
        connection.close()


def sign_in(server, user, secret, headers=None):
    return send(server, "GET", "/auth/v1.0", {"X-Auth-User": user, "X-Auth-Key": secret, **(headers or {})})


def signature(key, *lines, digest="sha256"):
    return hmac.new(key.encode(), "\n".join(map(str, lines)).encode(), digest).hexdigest()


class Account:
    """Requests below a storage path, with a token or without."""

    def __init__(self, server, path, token=None):
        self.server, self.path, self.token = server, path, token

    @classmethod
    def of(cls, server, credentials=ROOT):
        response = sign_in(server, credentials.access_key, credentials.secret_key)
        check_equal(response.status, 200, "signing in")
        return cls(server, urllib.parse.urlsplit(response.headers["x-storage-url"]).path, response.headers["x-auth-token"])

    def anonymous(self):
        return Account(self.server, self.path)

    def request(self, method, name="", headers=None, body=None, query=""):
        target = self.path + (f"/{urllib.parse.quote(name)}" if name else "") + (f"?{query}" if query else "")
        return send(self.server, method, target, {**({"X-Auth-Token": self.token} if self.token else {}), **(headers or {})}, body)

    def must(self, method, name="", headers=None, body=None, query=""):
        response = self.request(method, name, headers, body, query)
        check(response.ok, f"{method} {name}: {response}")
        return response

    def names(self, container=""):
        return self.must("GET", container).body.decode().splitlines()


def temp_url(account, key, method, name, body=None):
    """A request without a token, signed with a TempURL key."""
    expires = 4_000_000_000
    query = f"temp_url_sig={signature(key, method, expires, f'{account.path}/{name}')}&temp_url_expires={expires}"
    return account.anonymous().request(method, name, body=body, query=query)
