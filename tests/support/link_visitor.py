"""The visitors of share links."""

import http.client
import json
import socket
import urllib.parse

from disk_api import parsed
from outcome import check_equal
from s3 import Response


class Visitor:
    """Somebody with a link's URL and no credentials. `address` is the loopback address that its requests come from."""

    def __init__(self, server, link, address="127.0.0.1"):
        self.server, self.link, self.address = server, link, address
        self.base = urllib.parse.urlsplit(link["url"]).path
        self.headers = {}

    def connect(self):
        return http.client.HTTPConnection("127.0.0.1", self.server.port, timeout=60, source_address=(self.address, 0))

    def target(self, route, query):
        return self.base + (route and "/" + route) + ("?" + urllib.parse.urlencode(query) if query else "")

    def request(self, method, route="", body=None, headers=None, **query):
        connection = self.connect()
        connection.request(method, self.target(route, query), body, {**self.headers, **(headers or {})})
        answer = connection.getresponse()
        response = Response(answer.status, {name.lower(): value for name, value in answer.getheaders()}, answer.read())
        connection.close()
        return response

    def get(self, route="", headers=None, **query):
        return self.request("GET", route, None, headers, **query)

    def stream(self, route, **query):
        """A response whose body the server cannot send far ahead of the reader."""
        connection = self.connect()
        connection.connect()
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 << 10)
        connection.request("GET", self.target(route, query), None, self.headers)
        return connection.getresponse()

    def try_code(self, code):
        return self.request("POST", "unlock", json.dumps({"code": code}))

    def unlock(self, code=""):
        self.headers["X-Gabion-Link-Session"] = parsed(self.try_code(code))["session"]
        return self

    def upload(self, name, data):
        return self.request("PUT", "upload", data, name=name)

    def names(self, **query):
        return [entry["path"] for entry in parsed(self.get("list", **query))["entries"]]


def new_link(server, disk, path, access="download", **fields):
    """A visitor of a link that `disk`'s client makes."""
    response = disk.call("POST", "links", {"path": path, "access": access, **fields})
    check_equal(response.status, 201, f"creating a link to {path}: {response}")
    return Visitor(server, parsed(response))


def death_of(disk, visitor):
    """Why the list of links calls it dead, or None. Visits must agree."""
    (listed,) = [link for link in disk.pages("links", "links") if link["id"] == visitor.link["id"]]
    works = listed.get("dead") in (None, "used_up")
    check_equal(visitor.get("info").status != 404, works, f"whether a visit finds the link {listed}")
    check_equal("reason" in listed, "dead" in listed, f"whether {listed} has a reason")
    return listed.get("dead")


def is_cut_short(stream):
    try:
        stream.read()
    except (http.client.IncompleteRead, ConnectionResetError):
        return True
    return False
