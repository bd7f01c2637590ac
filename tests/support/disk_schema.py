"""A client of the disk API that holds every exchange against gateway/disk/openapi.json, and notes what it has exercised."""

import functools
import json
from pathlib import Path

from disk_api import PREFIX, DiskApi
from jsonschema import Draft202012Validator
from jsonschema.exceptions import best_match
from outcome import check, check_equal

DESCRIPTION = json.loads((Path(__file__).resolve().parents[2] / "gateway/disk/openapi.json").read_text())
JSON = "application/json"
exercised = set()  # by requests that succeeded; as in described()


def resolved(item):
    """What a $ref points to, or the item itself."""
    if "$ref" not in item:
        return item
    return functools.reduce(dict.__getitem__, item["$ref"].split("/")[1:], DESCRIPTION)


def operations():
    """The operation objects by method and path template."""
    paths = DESCRIPTION["paths"].items()
    return {(method.upper(), path): item[method] for path, item in paths for method in item if method != "parameters"}


def parameters(operation):
    return [resolved(parameter) for parameter in operation.get("parameters", [])]


def body_schema(operation):
    return operation.get("requestBody", {}).get("content", {}).get(JSON, {}).get("schema")


def described():
    """Pairs of an operation and each of its query parameters and body members, also for the operations of a batch."""
    found = set()
    for operation in operations().values():
        names = ["", *(parameter["name"] for parameter in parameters(operation))]
        names += resolved(body_schema(operation) or {}).get("properties", {})
        found |= {(operation["operationId"], name) for name in names}
    for kind in DESCRIPTION["components"]["schemas"]["Operation"]["oneOf"]:
        members = resolved(kind)["properties"]
        found |= {(members["op"]["const"], name) for name in members}
    return found


def violation(document, schema):
    """Why the document does not meet the schema; empty if it does."""
    error = best_match(Draft202012Validator({**schema, "components": DESCRIPTION["components"]}).iter_errors(document))
    return "" if error is None else f"{error.message[:400]} at {list(error.absolute_path)}"


def check_response(operation, response):
    name, responses = operation.get("operationId", "an unknown route"), operation.get("responses", {})
    check(str(response.status) in responses or response.status >= 400, f"{name} has an undescribed status: {response}")
    content = resolved(responses.get(str(response.status), {"$ref": "#/components/responses/Error"}))["content"]
    media_type = response.headers.get("content-type", "").partition(";")[0]
    check_equal([media_type], list(content), f"the content type of {name}: {response}")
    if media_type == JSON:
        problem = violation(json.loads(response.body), content[JSON]["schema"])
        check(not problem, f"the response of {name} is not as described: {problem}")


def check_accepted(operation, body, query, response):
    """A request that the server accepted must be a described one."""
    name = operation["operationId"]
    used = {key for key, value in dict(query).items() if value is not None}
    check(used <= {each["name"] for each in parameters(operation)}, f"{name} accepted the parameters {used}")
    if isinstance(body, dict):
        problem = violation(body, body_schema(operation))
        check(not problem, f"{name} accepted a body that is not as described: {problem}")
        used |= set(body)
        for each, result in zip(body.get("operations", []), json.loads(response.body).get("results", [])):
            if "error" not in result:
                exercised.update((each["op"], member) for member in each)
    exercised.update((name, member) for member in ["", *used])


class CheckedApi(DiskApi):
    def request(self, method, route, body=None, query=(), signed=True):
        response = super().request(method, route, body, query, signed)
        _, slash, name = route.partition("/")
        operation = operations().get((method, f"{PREFIX}/{{disk}}/{name}" if slash else f"{PREFIX}/{route}"), {})
        check_response(operation, response)
        if response.ok:
            check_accepted(operation, body, query, response)
        return response
