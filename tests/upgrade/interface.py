"""Observes what programs and operators rely on in the programs under test. Each observation is one line of text, for example:

command admin node drain
flag admin node drain --wait
variable admin --endpoint GABION_ADMIN_ENDPOINT
setting log.level GABION_LOG_LEVEL --log-level
route GET /admin/v1/nodes
json node ls .items[].name string
metric gabion_sealed gauge
label gabion_http_connections port
api GET /_disk/v1/*/children response .entries[].size integer
command gabion-sync add
"""

import functools
import hashlib
import json
import re
import subprocess
import uuid

from outcome import check
from s3 import S3
from server import ROOT, binary, clean_environment

TYPES = {str: "string", bool: "boolean", int: "number", float: "number", list: "array", dict: "object"}


def output_of(program, *arguments):
    done = subprocess.run([program, *arguments], env=clean_environment("."), capture_output=True, text=True, check=False)
    check(done.returncode == 0, f"{program} {' '.join(arguments)} ended with {done.returncode}: {done.stderr}")
    return done.stdout


def commands(program, prefix=(), path=()):
    """Commands, their flags and the flags' variables, from --help. Their names begin with the prefix."""
    text, name = output_of(program, *path, "--help"), " ".join((*prefix, *path)) or "gabion"
    yield f"command {name}"
    if "\n  --help-all " in text:
        text = output_of(program, *path, "--help-all")
    text = re.sub(r"\nCommands .*:\n", "", re.sub(r"^Commands .*:$", "Subcommands:", text, count=1, flags=re.M))  # groups by task
    options, _, rest = text.replace("SUBCOMMANDS:\n", "Subcommands:\n").partition("Subcommands:\n")
    for option in re.split(r"^ {2,10}(?=-)", options, flags=re.M)[1:]:
        flags = re.findall(r"-[-\w]+", re.split(r"(?<!,)(?<!\s)\s", option)[0])
        yield from (f"flag {name} {flag}" for flag in flags)
        yield from (f"variable {name} {flags[-1]} {variable}" for variable in re.findall(r"\(Env:(\w+)\)", option))
    for subcommand in re.findall(r"^  ([a-z][-\w]*)", rest.split("\n\n")[0], flags=re.M):
        yield from commands(program, prefix, (*path, subcommand))


def settings():
    """Keys of the configuration file, with their variables and flags."""
    table = names = ""
    for line in output_of(binary(), "config", "sample").splitlines():
        if found := re.fullmatch(r"\[(\w+)\]", line):
            table = found[1] + "."
        elif found := re.fullmatch(r"# .*\((GABION_[^()]*)\)", line):
            names = found[1].replace(",", "")
        elif found := re.match(r"#(\w+) = ", line):
            yield f"setting {table}{found[1]} {names}"


def fields(source, value, path=""):
    """The fields of a JSON document, each once without and, unless it is null, once with its type."""
    if path:
        yield f"json {source} {path}"
        if value is not None:
            yield f"json {source} {path} {TYPES[type(value)]}"
    if isinstance(value, dict):
        for name, item in value.items():
            yield from fields(source, item, f"{path}.{name}")
    elif isinstance(value, list):
        for item in value:
            yield from fields(source, item, f"{path}[]")


def schema_fields(description, schema, path="", within=()):
    """Each field that a JSON schema allows, with each of its types and listed values."""
    if (reference := schema.get("$ref")) and reference not in within:
        yield from schema_fields(description, resolved(description, schema), path, (*within, reference))
    for part in (*schema.get("allOf", ()), *schema.get("anyOf", ()), *schema.get("oneOf", ())):
        yield from schema_fields(description, part, path, within)
    kinds = schema.get("type", [])
    values = [*schema.get("enum", ()), *([schema["const"]] if "const" in schema else ())]
    if path:
        yield from (f"{path} {kind}" for kind in ([kinds] if isinstance(kinds, str) else kinds) if kind != "null")
        yield from (f"{path} {json.dumps(value)}" for value in values)
    for name, member in schema.get("properties", {}).items():
        yield from schema_fields(description, member, f"{path}.{name}", within)
    if "items" in schema:
        yield from schema_fields(description, schema["items"], f"{path}[]", within)


def resolved(description, item):
    return functools.reduce(dict.get, item["$ref"].split("/")[1:], description) if "$ref" in item else item


def operations(description):
    """The method, the path with * for each parameter, and the object of each operation in an OpenAPI description."""
    for path, item in description["paths"].items():
        yield from ((method.upper(), re.sub(r"\{\w+\}", "*", path), item[method]) for method in item if method != "parameters")


def api(description):
    """Operations with their parameters and fields. integration.admin_openapi and .disk_openapi prove the descriptions true."""
    for method, path, operation in operations(description):
        name = f"api {method} {path}"
        yield name
        parameters = [resolved(description, each) for each in operation.get("parameters", ())]
        yield from (f"{name} parameter {each['name']}" for each in parameters if each["in"] != "path")
        bodies = [("response", each) for status, each in operation["responses"].items() if status.startswith("2")]
        for part, body in (("request", operation.get("requestBody", {})), *bodies):
            schema = resolved(description, body).get("content", {}).get("application/json", {}).get("schema", {})
            yield from (f"{name} {part} {field}" for field in schema_fields(description, schema))


def metrics(text):
    yield from (f"metric {name} {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, flags=re.M))
    for name, labels in re.findall(r"^(\w+)\{(.*)\} ", text, flags=re.M):
        yield from (f"label {name} {label}" for label in re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels))


def routes(server, candidates):
    """Those of the candidates, pairs of method and path, that exist. May change the cluster in any way."""
    client = S3("127.0.0.1", server.admin_port, ROOT)

    def answer(method, path):
        body = b"" if method == "GET" else b"{}"
        found = client.request(method, path, [("nonce", uuid.uuid4().hex)], None, body, hashlib.sha256(body).hexdigest())
        return found.status, found.body.decode()

    for method, pattern in sorted(candidates):
        path = pattern.replace("*", "absent")
        if not path.startswith("/admin/"):
            if server.admin(path)[0] == 200:
                yield f"route {method} {pattern}"
            continue
        # No route takes PATCH, so a route that is missing answers as it does.
        (status, text), (refusal, reason) = answer(method, path), answer("PATCH", path)
        check(status != 403, f"{method} {path} was denied: {text}")
        if (status, text) != (refusal, reason.replace("PATCH", method)):
            yield f"route {method} {pattern}"
        if method == "GET" and "*" not in pattern and status == 200 and not pattern.endswith("openapi.json"):
            yield from fields(f"GET {pattern}", json.loads(text))
