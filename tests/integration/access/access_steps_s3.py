"""The steps of access_model.py that use S3."""

import urllib.parse

from access_rights import DELETE, DELETE_VERSION, PUT, USER
from access_store import EVERYWHERE
from access_world import step
from s3 import object_path, xml_text


def done(response):
    return response.ok and not response.error_code()


def source_of(turn):
    version = turn.version(current=turn.chance(0.5))
    by_id = not version.is_current or turn.chance(0.3)
    return {"x-amz-copy-source": object_path(*version.address) + f"?versionId={version.id}" * by_id}


def read_directly(turn, version, response, is_allowed):
    """A reference also needs the rights to its targets, and the server may refuse more under the names that it chose."""
    is_plain = not version.is_reference and version.address == version.place
    return turn.direct_if_allowed(response.ok and response.body == version.content, is_allowed and is_plain)


def write_directly(turn, place, response):
    return turn.direct_if_allowed(response.ok, turn.world.rights.allows(PUT, *place))


@step("read", [USER], 2)
def s3_get(turn):
    version = turn.version()
    return read_directly(turn, version, turn.client.object("GET", version.address), turn.world.rights.may_get(version))


@step("read", [USER], 4)
def s3_get_version(turn):
    version = turn.version(current=False)
    response = turn.client.object("GET", version.address, {"versionId": version.id})
    return read_directly(turn, version, response, turn.world.rights.may_get_by_id(version))


@step("write", weight=3)
def s3_put(turn):
    place = turn.place()
    tags = {"x-amz-tagging": "class=secret"} if not turn.is_user and turn.chance(0.3) else {}
    return write_directly(turn, place, turn.client.upload(place, turn.new_content(), tags))


@step("write")
def s3_delete(turn):
    version = turn.version(EVERYWHERE)
    is_allowed = version.address == version.place and turn.world.rights.allows(DELETE, *version.place)
    return turn.direct_if_allowed(turn.client.object("DELETE", version.address).ok, is_allowed)


@step("s3")
def s3_delete_version(turn):
    version, rights = turn.version(EVERYWHERE, current=False), turn.world.rights
    bypasses = version.bucket in turn.world.default_retention and turn.chance(0.3)
    headers = {"x-amz-bypass-governance-retention": "true"} if bypasses else {}
    response = turn.client.object("DELETE", version.address, {"versionId": version.id}, headers)
    lock = turn.world.locks.get(version.identity)
    if lock and response.ok and bypasses and lock.mode == "GOVERNANCE":
        if not turn.is_user or rights.allows("s3:BypassGovernanceRetention", *version.place):
            lock.mode = ""
    is_plain = not lock and not bypasses and version.address == version.place
    return turn.direct_if_allowed(response.ok, is_plain and rights.allows(DELETE_VERSION, *version.place))


@step("s3")
def s3_delete_many(turn):
    first = turn.version(EVERYWHERE)
    response = turn.client.delete_many(first.bucket, [first.key, turn.version([first.bucket]).key])
    return response.ok and b"<Error>" not in response.body


@step("s3")
def s3_copy(turn):
    directives = {"x-amz-tagging-directive": "REPLACE"} if turn.chance(0.5) else {}
    return done(turn.client.object("PUT", turn.place(), headers={**source_of(turn), **directives}))


@step("s3")
def s3_copy_part(turn):
    source, place = source_of(turn), turn.place()
    begun = turn.client.object("POST", place, {"uploads": ""})
    if not begun.ok:
        return False
    upload = {"uploadId": xml_text(begun.body, "UploadId")}
    part = turn.client.object("PUT", place, {"partNumber": "1", **upload}, source)
    listing = f"<Part><PartNumber>1</PartNumber><ETag>{xml_text(part.body, 'ETag')}</ETag></Part>"
    body = f"<CompleteMultipartUpload>{listing}</CompleteMultipartUpload>".encode()
    return done(part) and done(turn.client.object("POST", place, upload, body=body))


@step("s3")
def s3_rename(turn):
    source = turn.version(EVERYWHERE).address
    headers = {"x-amz-rename-source": urllib.parse.quote(source.key)}
    return done(turn.client.object("PUT", turn.place([source.bucket]), {"renameObject": ""}, headers))


@step("s3", [USER])
def s3_presigned_get(turn):
    version = turn.version(current=False)
    return turn.client.presigned("GET", version.address, None if version.is_current else {"versionId": version.id}).ok


@step("s3", [USER], 0.5)
def s3_presigned_change(turn):
    if turn.chance(0.5):
        return turn.client.presigned("DELETE", turn.version(EVERYWHERE).address).ok
    return turn.client.presigned("PUT", turn.place(), body=turn.new_content()).ok


@step("s3", [USER], 0.5)
def s3_form(turn):
    return turn.client.post_form(turn.place(), turn.new_content()).ok


@step("lock")
def s3_set_retention(turn):
    version, mode = lockable_version(turn), turn.choose(["GOVERNANCE", "COMPLIANCE"])
    body = f"<Retention><Mode>{mode}</Mode><RetainUntilDate>2090-01-01T00:00:00Z</RetainUntilDate></Retention>"
    lock = change_lock(turn, version, "retention", body, "s3:PutObjectRetention")
    if lock and lock.mode != "COMPLIANCE":
        lock.mode = mode
    return lock


@step("lock")
def s3_set_legal_hold(turn):
    version, is_held = lockable_version(turn), turn.chance(0.7)
    body = f"<LegalHold><Status>{'ON' if is_held else 'OFF'}</Status></LegalHold>"
    lock = change_lock(turn, version, "legal-hold", body, "s3:PutObjectLegalHold")
    if lock:
        lock.is_held = is_held
    return lock


def lockable_version(turn):
    return turn.version(turn.world.default_retention, current=False)


def change_lock(turn, version, name, body, action):
    """The model's lock of the version, if the server accepts the change."""
    if not turn.client.object("PUT", version.address, {name: "", "versionId": version.id}, body=body.encode()).ok:
        return None
    turn.direct(True, turn.world.rights.allows(action, *version.place))
    return turn.world.lock_of(version)
