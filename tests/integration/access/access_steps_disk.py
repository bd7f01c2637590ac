"""The steps of access_model.py that use WebDAV, the disk API, share links and gabion-sync."""

import base64
import urllib.parse

from access_rights import USER
from access_steps_s3 import read_directly
from access_store import DISKS, KEYS, SET_ASIDE, Place, marks_in
from access_world import Link, step
from disk_api import copy_record, digest
from sync_client import Computer

SYNC_EXITS = (0, 1, 3, 4, 5, 9)  # all but those for a wrong command line


def disks_and_copies(turn):
    return [*DISKS, *(copy for copy, original in turn.world.store.originals.items() if original in DISKS)]


def destination(turn, source, among):
    return turn.folder(among) if source.key.endswith("/") else turn.place(among, prefers_free=turn.chance(0.7))


def path_of(place):
    return place.key.rstrip("/")


# WebDAV.


@step("read", [USER])
def dav_get(turn):
    version = turn.version(disks_and_copies(turn))
    return read_directly(turn, version, turn.client.dav("GET", version.address), turn.world.rights.may_get(version))


@step("dav")
def dav_put(turn):
    return turn.client.dav("PUT", turn.place(DISKS), body=turn.new_content()).ok


@step("folders", weight=2)
def dav_make_folder(turn):
    return turn.client.dav("MKCOL", turn.folder(DISKS)).ok


@step("folders")
def dav_delete(turn):
    return turn.client.dav("DELETE", turn.file_or_folder()).ok


def transfer(turn, method, source):
    target = destination(turn, source, DISKS)
    url = f"{turn.world.server.endpoint}/_dav/{target.bucket}/{target.key}"
    return turn.client.dav(method, source, {"destination": url, "overwrite": turn.choose("TTF")}).ok


@step("dav")
def dav_copy(turn):
    return transfer(turn, "COPY", turn.file_or_folder(disks_and_copies(turn)))


@step("dav")
def dav_move(turn):
    return transfer(turn, "MOVE", turn.file_or_folder())


# The disk API.


@step("read", [USER], 2)
def disk_contents(turn):
    version = turn.version(disks_and_copies(turn), current=False)
    revision = {"revision": version.id} if not version.is_current or turn.chance(0.5) else {}
    document = turn.client.disk("POST", version.bucket, "contents", {"files": [{"path": version.key, **revision}]})
    return document and "data" in document["results"][0]


@step("disk", [USER])
def disk_history(turn):
    """Reads each version that the history names."""
    address = turn.version(disks_and_copies(turn), current=False).address
    history = turn.client.disk("GET", address.bucket, "history", path=address.key) or {"versions": []}
    return any([turn.client.object("GET", address, {"versionId": each["revision"]}).ok for each in history["versions"][:3]])


@step("disk", [USER])
def disk_zip(turn):
    folder = turn.folder_above(turn.version(disks_and_copies(turn)).address)
    return turn.client.api.disk(folder.bucket).call("GET", "zip", path=turn.choose([folder.key, ""])).ok


@step("disk")
def disk_put(turn):
    place, data = turn.place(DISKS), base64.b64encode(turn.new_content()).decode()
    return turn.client.operate(place.bucket, "put", path=place.key, data=data, if_revision="*")


@step("folders", weight=2)
def disk_make_folder(turn):
    folder = turn.folder(DISKS)
    return turn.client.operate(folder.bucket, "mkdir", path=path_of(folder))


@step("folders", weight=2)
def disk_delete(turn):
    place = turn.file_or_folder()
    return turn.client.operate(place.bucket, "delete", node=turn.node(place), if_revision="*", recursive=True)


@step("disk", weight=2)
def disk_move(turn):
    source = turn.file_or_folder()
    target = destination(turn, source, [source.bucket])
    replace = {"replace": "*"} if not source.key.endswith("/") and turn.chance(0.7) else {}
    return turn.client.operate(source.bucket, "move", node=turn.node(source), if_revision="*", path=path_of(target), **replace)


@step("disk")
def disk_copy(turn):
    source = turn.file_or_folder(disks_and_copies(turn))
    target = destination(turn, source, DISKS)
    return turn.client.operate(target.bucket, "copy", node=turn.node(source), disk=source.bucket, path=path_of(target))


def trashed(turn):
    """An item of the trash. Its name is no secret, so the owner looks it up."""
    disk = turn.bucket(DISKS)
    paths = [entry["path"] for entry in turn.world.store.client.api.disk(disk).trash()]
    return Place(disk, turn.choose(sorted(paths, key=lambda path: SET_ASIDE.sub("", path))))


@step("folders")
def disk_restore(turn):
    item = trashed(turn)
    return turn.client.operate(item.bucket, "restore", path=item.key)


@step("disk", weight=0.5)
def disk_empty_trash(turn):
    item = trashed(turn)
    selection = turn.choose([{"path": item.key}] * 3 + [{"all": "true"}])
    return turn.client.disk("DELETE", item.bucket, "trash", **selection) is not None


@step("disk")
def disk_revert(turn):
    old = turn.version(DISKS, current=False, where=lambda version: not version.is_current)
    return turn.client.operate(old.bucket, "revert", node=turn.node(old.address), revision=old.id, if_revision="*")


@step("disk")
def disk_rewind(turn):
    folder = turn.folder(DISKS)
    body = {"cursor": turn.choose(turn.world.cursors[folder.bucket][-8:-1]), "path": turn.choose([path_of(folder), ""])}
    document = turn.client.disk("POST", folder.bucket, "rewind", body)
    return document and document["total"] > document["failed"]


@step("disk", [USER])
def disk_instant_upload(turn):
    """Listings show digests, so the user may know that of a file which it may not read."""
    content, place = turn.version(disks_and_copies(turn)).content, turn.place(DISKS, prefers_free=True)
    body = {"path": place.key, "size": len(content), "digest": digest(content)}
    return turn.client.disk("POST", place.bucket, "instant", body)


@step("disk", [USER])
def disk_delta_upload(turn):
    base = turn.version(DISKS, current=False)
    size, place = len(base.content), turn.place([base.bucket], prefers_free=turn.chance(0.5))
    query = {"base": turn.node(base.address), "base_revision": base.id, "size": size, "digest": digest(base.content),
             "path": place.key, "if_revision": turn.choose([None, "*"])}
    return turn.client.disk("PUT", base.bucket, "delta", copy_record(0, size), **query)


@step("sharing", [USER], 1.5)
def disk_feed(turn):
    """Reads the feed, and from then on keeps a request waiting for the next change."""
    world, disk = turn.world, turn.bucket(DISKS)
    document = turn.client.disk("GET", disk, "changes", cursor=world.cursors[disk][0])
    if document is None:
        return False
    if not world.rights.may_list(disk):
        turn.violations.append(("feed", f"received the changes of {disk}"))
    if disk not in world.polls:
        world.wait_for_change(disk)
    return True


# Share links. The user hands them to an anonymous visitor.


@step("sharing", [USER], 2)
def link_create(turn):
    access, place = turn.choose(["view", "download", "download", "upload"]), turn.version(disks_and_copies(turn)).address
    if access == "upload" or turn.chance(0.7):
        place = turn.choose([turn.folder_above(place), Place(place.bucket, "")])
    made = turn.client.disk("POST", place.bucket, "links", {"path": path_of(place), "access": access})
    if made:
        rights = turn.world.rights
        rests_on_role = place.bucket in DISKS and rights.has_only_role(place.bucket, KEYS)
        turn.world.links.append(Link(urllib.parse.urlsplit(made["url"]).path, place.bucket, made["node"], access, rests_on_role))
        if rests_on_role and rights.roles.get(place.bucket) == "reader":
            turn.violations.append(("link", "a reader made a link on a new disk"))
    return made


def link_for(turn, *accesses):
    return turn.choose(link for link in turn.world.links[-6:] if link.access in accesses)


def visit(turn, link, method, route, query=None, body=b""):
    is_done = turn.client.anonymous(method, f"{link.url}/{route}", query, body=body).ok
    if is_done and link.rests_on_role and link.has_lost_role:
        turn.violations.append(("link", "a link outlived its creator's membership"))
    return is_done


@step("sharing", [USER], 3)
def link_download(turn):
    link, query = link_for(turn, "view", "download"), {"inline": "true"}
    entry = turn.world.store.client.disk("GET", link.disk, "node", node=link.node)
    if entry and entry["kind"] == "folder":
        version = turn.version([link.disk], where=lambda version: version.key.startswith(entry["path"]))
        query["path"] = version.key.removeprefix(entry["path"])
    return visit(turn, link, "GET", "content", query)


@step("sharing", [USER])
def link_zip(turn):
    return visit(turn, link_for(turn, "download"), "GET", "zip")


@step("sharing", [USER])
def link_upload(turn):
    name = f"sent-{turn.rng.getrandbits(16)}.txt"
    return visit(turn, link_for(turn, "upload"), "PUT", "upload", {"name": name}, turn.new_content())


# gabion-sync.


def local_contents(computer):
    """With the client's trash and unfinished downloads."""
    return [path.read_bytes() for path in sorted(computer.folder.rglob("*")) if path.is_file()]


def edit_locally(turn, computer, disk):
    files = sorted(name for name, data in computer.tree().items() if data is not None)
    edit = turn.choose(["none", "write", "delete", "move"] if files else ["none", "write"])
    if edit == "write":
        computer.write({turn.place([disk]).key: turn.new_content()})
    elif edit == "delete":
        (computer.folder / turn.choose(files)).unlink()
    elif edit == "move":
        source, target = computer.folder / turn.choose(files), computer.folder / turn.place([disk]).key
        target.parent.mkdir(parents=True, exist_ok=True)
        source.replace(target)


@step("disk", [USER], 2)
def sync_folder(turn):
    """What the folder already has belongs to the user, who may upload it again."""
    world, disk = turn.world, turn.bucket(DISKS)
    if disk not in world.computers:
        world.computers[disk] = Computer(world.directory / disk)
    computer = world.computers[disk]
    if not (computer.folder / ".gabion").exists():
        computer.add(f"{world.server.endpoint}/{disk}", turn.client.credentials, code=SYNC_EXITS)
    if not (computer.folder / ".gabion").exists():
        return False
    edit_locally(turn, computer, disk)
    turn.own_marks |= marks_in(b" ".join(local_contents(computer)))
    output = computer.sync(code=SYNC_EXITS)
    turn.client.requests.append(f"gabion-sync run --once, of {disk} -> {output[:300]!r}")
    turn.client.received += local_contents(computer)
    turn.client.has_written = True
    return any(text in output for text in ("Up to date", "item is not synced.", "items are not synced."))
