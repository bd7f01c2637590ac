"""The steps of access_model.py that use Swift."""

import io
import json
import tarfile
import time

from access_client import form
from access_rights import USER
from access_steps_s3 import read_directly, write_directly
from access_store import ARCHIVE, ARCHIVED_BUCKET, BUCKETS, EVERYWHERE, REPLICATED_BUCKET, VERSIONED, Place
from access_world import step
from outcome import wait_until
from swift_api import signature

ACCOUNT = Place("", "")
JSON = {"accept": "application/json"}
LATER = int(time.time()) + 7 * 86400
EXPIRY_SECONDS = 60


def name_of(place):
    return f"{place.bucket}/{place.key}".replace(" ", "%20")


def reports_success(response):
    """Of a bulk request."""
    return response.ok and json.loads(response.body)["Response Status"].startswith("2")


def link_and_target(turn):
    """The link is often beside its target, or where the replication or a lock acts on it."""
    target = turn.version(turn.choose([None, VERSIONED, [REPLICATED_BUCKET]]))
    is_beside = target.bucket in BUCKETS and turn.chance(0.7)
    return turn.place([target.bucket] if is_beside else BUCKETS), target.address


@step("read", [USER], 2)
def swift_get(turn):
    version = turn.version()
    return read_directly(turn, version, turn.client.swift("GET", version.address), turn.world.rights.may_get(version))


@step("read", [USER])
def swift_get_version(turn):
    version = turn.version(current=False)
    return turn.client.swift("GET", version.address, query={"version-id": version.id}).ok


@step("write")
def swift_put(turn):
    place = turn.place()
    response = turn.client.swift("PUT", place, body=turn.new_content())
    return response.ok if turn.world.has_archive and place.bucket == ARCHIVED_BUCKET else write_directly(turn, place, response)


@step("write")
def swift_delete(turn):
    version = turn.version(EVERYWHERE, current=turn.chance(0.7))
    return turn.client.swift("DELETE", version.address, query=None if version.is_current else {"version-id": version.id}).ok


@step("swift")
def swift_copy(turn):
    source, place = turn.version().address, turn.place()
    query = turn.choose([None, None, {"multipart-manifest": "get"}, {"symlink": "get"}])
    if turn.chance(0.5):
        return turn.client.swift("COPY", source, {"destination": name_of(place)}, query=query).ok
    return turn.client.swift("PUT", place, {"x-copy-from": name_of(source)}, query=query).ok


@step("swift", weight=0.5)
def swift_make_version_current(turn):
    version = turn.version(EVERYWHERE, current=False, where=lambda version: not version.is_current)
    return turn.client.swift("PUT", version.address, query={"version-id": version.id}).ok


@step("swift", weight=0.5)
def swift_post(turn):
    return turn.client.swift("POST", turn.version(EVERYWHERE).address, {"x-object-meta-note": "seen"}).ok


@step("swift", [USER], 0.15)
def swift_expire(turn):
    """Waits for the deletion, so that it is judged as a part of this step."""
    version = turn.version(EVERYWHERE, where=lambda version: not version.is_reference)
    if not turn.client.swift("POST", version.address, {"x-delete-after": "1"}).ok:
        return False
    observer = turn.world.store.client
    return wait_until(lambda: observer.object("HEAD", version.address).status == 404, EXPIRY_SECONDS,
                      f"{version} expires", step=0.2)


@step("swift", weight=0.5)
def swift_bulk_delete(turn):
    names = "\n".join(name_of(turn.version(EVERYWHERE).address) for _ in range(2))
    headers = {**JSON, "content-type": "text/plain"}
    return reports_success(turn.client.swift("POST", ACCOUNT, headers, names.encode(), {"bulk-delete": ""}))


@step("swift", weight=0.5)
def swift_extract_archive(turn):
    bucket, archive = turn.bucket(), io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz") as tar:
        for key in sorted({turn.place([bucket]).key for _ in range(2)}):
            entry, content = tarfile.TarInfo(key), turn.new_content()
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return reports_success(turn.client.swift("PUT", Place(bucket, ""), JSON, archive.getvalue(), {"extract-archive": "tar.gz"}))


@step("references")
def swift_symlink(turn):
    place, target = link_and_target(turn)
    headers = {"x-symlink-target": name_of(target)}
    if turn.chance(0.3):
        headers["x-symlink-target-etag"] = turn.world.store.client.swift("HEAD", target).headers.get("etag", "").strip('"')
    return turn.client.swift("PUT", place, headers).ok


@step("references")
def swift_dynamic_manifest(turn):
    place, segment = link_and_target(turn)
    return turn.client.swift("PUT", place, {"x-object-manifest": name_of(turn.folder_above(segment))}).ok


@step("references", weight=1.5)
def swift_static_manifest(turn):
    place, first = link_and_target(turn)
    segments = [{"path": f"/{bucket}/{key}"} for bucket, key in (first, turn.version([first.bucket]).address)]
    return turn.client.swift("PUT", place, body=json.dumps(segments).encode(), query={"multipart-manifest": "put"}).ok


@step("references")
def swift_delete_with_segments(turn):
    manifest = turn.version(BUCKETS, where=lambda version: version.content.startswith(b"[{"))
    return reports_success(turn.client.swift("DELETE", manifest.address, JSON, query={"multipart-manifest": "delete"}))


def set_header(turn, place, header, value):
    """Whether it took effect: Swift ignores some headers of a caller without the right."""
    turn.client.swift("POST", place, {header: value})
    return turn.world.store.client.swift("HEAD", place).headers.get(header, "").replace(" ", "") == value


@step("archive")
def swift_archive_container(turn):
    header = turn.choose(["x-versions-location", "x-history-location"])
    is_set = set_header(turn, Place(ARCHIVED_BUCKET, ""), header, ARCHIVE)
    turn.world.has_archive |= is_set
    return is_set


@step("archive", [USER], 3)
def swift_change_archived(turn):
    """An upload moves the current object into the archive, and a deletion may move one back."""
    place = turn.version([ARCHIVED_BUCKET], where=lambda _: turn.world.has_archive).address
    return turn.client.swift(*turn.choose([("DELETE", place), ("PUT", place, None, turn.new_content())])).ok


@step("acls", [USER])
def swift_account_acl(turn):
    acl = {turn.choose(["read-only", "read-write", "admin"]): [f"{turn.world.name}:{USER}"]}
    is_set = set_header(turn, ACCOUNT, "x-account-access-control", json.dumps(acl, separators=(",", ":")))
    turn.world.acls.update([""] * is_set)
    return is_set


@step("acls", [USER])
def swift_container_acl(turn):
    bucket, user = turn.bucket(BUCKETS), f"{turn.world.name}:{USER}"
    header, grantee = turn.choose([("x-container-read", ".r:*"), ("x-container-read", user), ("x-container-write", user)])
    is_set = set_header(turn, Place(bucket, ""), header, grantee)
    turn.world.acls.update([bucket] * is_set)
    return is_set


@step("acls", [USER], 2)
def swift_read_by_acl(turn):
    bucket = turn.choose(sorted(turn.world.acls))
    version = turn.version([bucket] if bucket else None)
    if not bucket or turn.chance(0.5):
        return turn.client.swift("GET", version.address).ok
    return turn.client.anonymous("GET", turn.client.swift_path(version.address).replace(" ", "%20")).ok


def key_slot(turn):
    """The container, or the account, and the header of one of its two TempURL keys."""
    bucket = turn.choose(["", turn.bucket(BUCKETS), turn.bucket()])
    return Place(bucket, ""), f"x-{'container' if bucket else 'account'}-meta-temp-url-key{turn.choose(['', '-2'])}"


@step("temp urls", weight=1.5)
def swift_set_url_key(turn):
    slot, key = key_slot(turn), f"key-{turn.rng.getrandbits(32)}"
    if not set_header(turn, *slot, key):
        return False
    if turn.is_user:
        turn.world.url_keys[slot] = key
    else:
        turn.world.owners_url_keys.add(key)
        turn.world.url_keys.pop(slot, None)
    return True


@step("temp urls", [USER])
def swift_read_url_keys(turn):
    place, _ = key_slot(turn)
    found = {(place, name): key for name, key in turn.client.swift("HEAD", place).headers.items() if "temp-url-key" in name}
    turn.world.url_keys.update(found)
    return found


def url_key(turn):
    """A key that the user has, and the buckets that it is for."""
    (place, _), key = turn.choose(sorted(turn.world.url_keys.items()))
    return key, [place.bucket] if place.bucket else None


def temp_url(turn, key, method, place, body=b""):
    path = turn.client.swift_path(place)
    query = {"temp_url_sig": signature(key, method, LATER, path), "temp_url_expires": str(LATER)}
    return turn.client.anonymous(method, path.replace(" ", "%20"), query, body=body).ok


@step("temp urls", [USER], 3)
def swift_temp_url_get(turn):
    key, buckets = url_key(turn)
    return temp_url(turn, key, "GET", turn.version(buckets).address)


@step("temp urls", [USER])
def swift_temp_url_change(turn):
    key, buckets = url_key(turn)
    place = turn.version(buckets or EVERYWHERE).address
    return temp_url(turn, key, "DELETE", place) if turn.chance(0.5) else temp_url(turn, key, "PUT", place, turn.new_content())


@step("temp urls", [USER])
def swift_form_post(turn):
    key, buckets = url_key(turn)
    place = turn.version(buckets or EVERYWHERE).address
    path, _, name = turn.client.swift_path(place).rpartition("/")
    fields = {"redirect": "", "max_file_size": 100, "max_file_count": 1, "expires": LATER}
    fields["signature"] = signature(key, f"{path}/", *fields.values())
    return turn.client.anonymous("POST", f"{path}/".replace(" ", "%20"), None, *form(fields, name, turn.new_content())).ok
