"""Responses in a form that can be recorded. A later release may add to them, but not change them."""

import hashlib
import time
import xml.etree.ElementTree as ET

from s3 import object_path

VOLATILE_HEADERS = {"date", "server", "connection", "x-amz-request-id", "x-amz-id-2"}


def leaves(value, path=""):
    """A JSON document as pairs of path and scalar."""
    if isinstance(value, dict):
        for name, item in value.items():
            yield from leaves(item, f"{path}.{name}")
    elif isinstance(value, list):
        yield f"{path}.length", len(value)
        for index, item in enumerate(value):
            yield from leaves(item, f"{path}[{index}]")
    else:
        yield path, value


def xml_document(element):
    children: dict = {}
    for child in element:
        children.setdefault(child.tag.rpartition("}")[2], []).append(xml_document(child))
    return children or element.text or ""


def s3_answer(client, request):
    """`request` has the bucket, and optionally method, key, query and headers."""
    path = object_path(request["bucket"], request.get("key", "")).rstrip("/") or "/"
    arguments = (request.get("method", "GET"), path, list(request.get("query", {}).items()), request.get("headers"))
    end = time.monotonic() + 60
    while (answer := client.request(*arguments)).status == 503 and time.monotonic() < end:
        time.sleep(0.1)  # a leader is being elected
    found: dict = {"status": answer.status}
    if not answer.ok:
        found["code"] = answer.error_code()
    elif answer.body.startswith(b"<?xml"):
        found["xml"] = xml_document(ET.fromstring(answer.body))
    else:
        found["headers"] = {name: value for name, value in answer.headers.items() if name not in VOLATILE_HEADERS}
        found["sha256"] = hashlib.sha256(answer.body).hexdigest()
    return dict(leaves(found))


def differences(recorded, found):
    return [f"{path} was {value!r}, is {found.get(path)!r}" for path, value in recorded.items() if found.get(path) != value]
