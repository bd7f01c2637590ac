"""A client of the admin API that calls operations by their id, and holds every exchange against the served description."""

import copy
import itertools
import json
import re

from jsonschema import Draft202012Validator
from jsonschema.exceptions import best_match
from outcome import check, check_equal
from s3 import S3
from server import ROOT

WRONG_TYPE = [[]]  # for any member


def schema_in(item):
    return item["content"]["application/json"]["schema"]


def closed(components):
    """The description allows further members, for later versions. This server must not send any."""
    components = copy.deepcopy(components)
    for schema in components["schemas"].values():
        if "properties" in schema:
            schema["properties"] = {"apiVersion": {}, "kind": {}, **schema["properties"]}
            schema["additionalProperties"] = False
    return components


class DescribedAdmin:
    nonces = itertools.count()

    def __init__(self, server):
        self.http = S3("127.0.0.1", server.admin_port, ROOT, timeout=60)
        self.description = json.loads(self.http.request("GET", "/admin/v1/openapi.json").body)
        self.components = closed(self.description["components"])
        self.operations = {
            operation["operationId"]: (method.upper(), path, operation)
            for path, item in self.description["paths"].items()
            for method, operation in item.items()
        }
        self.exercised = set()  # by requests that succeeded; as in described()

    def described(self):
        """Pairs of each operation with "" and with each member of its body."""
        found = set()
        for name, (_, _, operation) in self.operations.items():
            found.add((name, ""))
            if "requestBody" in operation:
                body = self.components["schemas"][schema_in(operation["requestBody"])["$ref"].rpartition("/")[2]]
                found |= {(name, member) for member in body["properties"] if member not in ("apiVersion", "kind")}
        return found

    def violation(self, document, schema):
        error = best_match(Draft202012Validator({**schema, "components": self.components}).iter_errors(document))
        return "" if error is None else f"{error.message[:400]} at {list(error.absolute_path)}"

    def attempt(self, name, /, *segments, **body):
        """The status and the document of a success or failure."""
        method, path, operation = self.operations[name]
        values = iter(segments)
        path = re.sub(r"\{\w+\}", lambda _: str(next(values)), path)
        text = json.dumps(body).encode() if body else b""
        response = self.http.request(method, path, [("nonce", str(next(self.nonces)))], body=text)
        document = json.loads(response.body)
        expected = operation["responses"]["200"] if response.status == 200 else self.components["responses"]["Error"]
        problem = self.violation(document, schema_in(expected))
        check(not problem, f"the response of {name} is not as described: {problem}")
        if response.status == 200:
            check("requestBody" in operation or not body, f"{name} has no described body")
            problem = "requestBody" in operation and self.violation(body, schema_in(operation["requestBody"]))
            check(not problem, f"{name} accepted a body that is not as described: {problem}")
            self.exercised.update((name, member) for member in ["", *body])
        return response.status, document

    def __call__(self, name, /, *segments, **body):
        """Must succeed. Each member is first sent with a wrong type, which shows that the server reads it."""
        for member in body:
            if (name, member) not in self.exercised:
                status, document = self.attempt(name, *segments, **{**body, member: WRONG_TYPE})
                check_equal(status, 400, f"{name} with a wrong type of {member}: {document}")
        status, document = self.attempt(name, *segments, **body)
        check_equal(status, 200, f"{name}: {document}")
        return document
