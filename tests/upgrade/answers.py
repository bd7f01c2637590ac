"""Responses in a form that can be recorded. A later release may add to them, but not change their meaning.

A request is a dictionary with `protocol`, `who` (a name in the manifest's keys; None is anonymous), an optional `method`, and:

s3        bucket, key?, query?, headers?
disk      route, query?
swift     name, query?, headers?
dav       disk, path, headers?, body?
link      url, route, query?, code?
console   route, cookie, key
admin     route
nextcloud app, path, headers?, body?
"""

import hashlib
import json
import re
import time
import urllib.parse
import xml.etree.ElementTree as ET

import swift_api
from console_api import Console
from disk_api import DiskApi, failure
from disk_dav import Dav
from drive_set import LEAVER
from nextcloud_api import App
from outcome import check
from s3 import S3, object_path
from shifted import ShiftedClient

# The headers that show something stored.
STORED_HEADERS = re.compile(
    r"content-(type|length|range)|etag|last-modified|cache-control|x-amz-(?!request-id|id-2).*|x-gabion-.*"
    r"|x-(object|container|symlink|static-large|delete-at|account-meta|account-access|versions|storage-policy).*"
)
GRANT = re.compile(r"(.*\.Grant)\[\d+\]")
# Sentences of a release that are no longer true, with their replacements.
CORRECTED = {
    "The creator lost the role that the link needs. A new membership does not bring the link back.":
        "The creator lost the role that the link needs. Only a return to a group of the LDAP directory brings the link back. "
        "Revoke it to prevent that.",
}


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


def send_s3(request, method, _server, client):
    path = object_path(request["bucket"], request.get("key", "")).rstrip("/") or "/"
    return client.request(method, path, list(request.get("query", {}).items()), request.get("headers"))


def send_disk(request, method, _server, client):
    return DiskApi(client).request(method, request["route"], query=request.get("query", {}))


def send_swift(request, method, server, client):
    token = None
    if client:
        response = swift_api.sign_in(server, client.credentials.access_key, client.credentials.secret_key)
        if not response.ok:
            return response
        token = response.headers["x-auth-token"]
    account = swift_api.Account(server, "/v1/AUTH_acme", token)
    return account.request(method, request["name"], request.get("headers"), query=request.get("query", ""))


def send_dav(request, method, _server, client):
    return Dav(client, request["disk"]).request(method, request["path"], request.get("headers"), request.get("body", "").encode())


def send_link(request, method, server, _client):
    headers = {}
    if "code" in request:
        response = swift_api.send(server, "POST", f"{request['url']}/unlock", body=json.dumps({"code": request["code"]}))
        if not response.ok:
            return response
        headers["X-Gabion-Link-Session"] = json.loads(response.body)["session"]
    query = urllib.parse.urlencode(request.get("query", {}))
    return swift_api.send(server, method, f"{request['url']}/{request['route']}?{query}", headers)


def send_console(request, method, server, _client):
    console = Console(server.admin_port)
    console.cookie, console.key = f"gabion_console_{server.admin_port}={request['cookie']}", request["key"]
    return console.send(method, request["route"])


def send_admin(request, method, server, client):
    admin = ShiftedClient("127.0.0.1", server.admin_port, client.credentials, client.shift)
    return admin.request(method, f"/admin/v1/{request['route']}")


def send_nextcloud(request, method, server, _client):
    app = App(S3("127.0.0.1", server.port, None), request["app"]["user"], password=request["app"]["password"])
    return app.request(method, request["path"], request.get("headers"), request.get("body", "").encode())


SENDERS = {"s3": send_s3, "disk": send_disk, "swift": send_swift, "dav": send_dav, "link": send_link, "console": send_console,
           "admin": send_admin, "nextcloud": send_nextcloud}


def answer_to(request, drives, keys, node=0):
    protocol = request.get("protocol", "s3")
    server, client = drives.servers[node % len(drives.servers)], request["who"] and drives.client(keys[request["who"]], node)
    end = time.monotonic() + 60
    while (response := SENDERS[protocol](request, request.get("method", "GET"), server, client)).status == 503:
        check(time.monotonic() < end, f"{request}: {response}")
        time.sleep(0.1)  # a leader is being elected
    found: dict = {"status": response.status}
    if not response.ok:
        found["code"] = failure(response)[1]
    elif response.body.startswith(b"<?xml"):
        found["xml"] = xml_document(ET.fromstring(response.body))
    elif protocol != "s3" and response.body and response.headers.get("content-type", "").startswith("application/json"):
        found["json"] = json.loads(response.body)
    else:
        found["headers"] = {name: value for name, value in response.headers.items() if STORED_HEADERS.fullmatch(name)}
        found["sha256"] = hashlib.sha256(response.body).hexdigest()
    return dict(leaves(found))


def meaning(answer):
    """Without what may change in any release: headers that show nothing stored, display names, and the order of grants."""
    kept, grants = {}, {}
    for path, value in answer.items():
        header = path.partition(".headers.")[2]
        if ".DisplayName" in path or (header and not STORED_HEADERS.fullmatch(header)):
            continue
        if grant := GRANT.match(path):
            grants.setdefault(grant[0], []).extend([] if path.endswith(".length") else [value])
        else:
            kept[path] = CORRECTED.get(value, value) if isinstance(value, str) else value
    return kept | {f"grant {sorted(values)}": "present" for values in grants.values()}


def differences(recorded, found):
    recorded, found = meaning(recorded), meaning(found)
    return [f"{path} was {value!r}, is {found.get(path)!r}" for path, value in recorded.items() if found.get(path) != value]


def check_answers(drives, manifest, when, with_sessions=True):
    """Repeats the recorded requests, each at another node, and the recorded commands."""
    problems = []
    for number, entry in enumerate(manifest["requests"]):
        request, recorded = entry["request"], entry["answer"]
        if "cookie" in request and not with_sessions:
            continue
        answer = answer_to(request, drives, manifest["keys"], node=number)
        if request.get("key") == "kept/retention":  # 0.1.0 reported this hold, which was never set, as OFF
            recorded.pop(".headers.x-amz-object-lock-legal-hold", None)
        if request.get("who") == "suspended":  # up to 0.5.0, its key was called unknown
            recorded[".code"] = "AccountProblem"
        if request.get("protocol") in ("dav", "link"):  # here the server chooses it
            recorded.pop(".headers.cache-control", None)
        problems += [f"{request}: {text}" for text in differences(recorded, answer)]
    for entry in manifest["commands"]:
        output = drives.admin(*entry["command"])
        if entry["command"] in (["kms", "ls"], ["tenant", "ls"]):  # its destroyed key stays, and a backup may have the tenant
            output["items"] = [item for item in output["items"] if item["name"] != LEAVER]
        answer = dict(leaves(output))
        if ".groupsMax" in entry["answer"]:  # a limit, which may rise
            answer[".groupsMax"] = min(answer[".groupsMax"], entry["answer"][".groupsMax"])
        problems += [f"{' '.join(entry['command'])}: {text}" for text in differences(entry["answer"], answer)]
    check(not problems, f"{when}: {len(problems)} differences:\n" + "\n".join(problems[:30]))
