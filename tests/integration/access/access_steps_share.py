"""The steps of access_model.py for a folder that is shared with the user, who reaches it under the name of the share."""

import json
from collections import namedtuple
from dataclasses import replace

from access_rights import USER
from access_store import DISKS, NAMES, SET_ASIDE, Place
from access_world import OWNER, NothingToDo, step

Grant = namedtuple("Grant", "disk node role")


def follow_grants(world):
    """In the model, a grant is an Allow for the present path of its folder. The model knows what was set aside by its former
    path, so the owner ends a grant that has such a name in its path."""
    found = {name: world.store.client.disk("GET", grant.disk, "node", node=grant.node) for name, grant in world.grants.items()}
    for name in [name for name, entry in found.items() if entry and SET_ASIDE.search(entry["path"])]:
        grant = world.grants.pop(name)
        world.owner.api.disk(grant.disk).must("DELETE", "members", user=USER, node=grant.node)
    folders = {name: (Place(grant.disk, found[name]["path"]), grant.role) for name, grant in world.grants.items() if found[name]}
    if folders != world.rights.folders:
        world.rights = replace(world.rights, folders=folders)


def shared_place(turn):
    """Mostly of a live share. The keys that climb would reach a file if a protocol resolved them."""
    name = turn.choose(turn.world.share_names, (0.9, turn.world.rights.folders.__contains__))
    return Place(name, turn.choose(["", "", "", "old/", "new/", "../hr/", "../"]) + turn.choose(NAMES))


@step("share", [OWNER])
def share_folder(turn):
    folder, role = turn.folder_above(turn.version(DISKS).address), turn.choose(["reader", "editor", "editor"])
    node = turn.node(folder)
    shares = turn.client.disk("PUT", folder.bucket, "members", {"user": USER, "role": role, "node": node})["shares"]
    name = next(share["name"] for share in shares if share["node"] == node)
    turn.world.grants[name] = Grant(folder.bucket, node, role)
    turn.world.share_names.append(name)
    return True


@step("share", [OWNER], 0.5)
def unshare_folder(turn):
    grant = turn.world.grants.pop(turn.choose(turn.world.grants))
    return turn.client.disk("DELETE", grant.disk, "members", user=USER, node=grant.node)


@step("share", [USER], 3)
def share_get(turn):
    name, (folder, _) = turn.choose(turn.world.rights.folders.items())
    version = turn.version([folder.bucket], where=lambda each: each.key.startswith(folder.key) and each.address == each.place)
    place = Place(name, version.key.removeprefix(folder.key))
    return turn.direct(turn.client.object("GET", place).ok, turn.world.rights.may_get(version))


@step("share", [USER], 2)
def share_guess(turn):
    place, version = shared_place(turn), turn.version(DISKS, current=False)
    turn.client.object("GET", place, {"versionId": version.id})
    turn.client.object("GET", version.address)
    turn.client.swift("GET", place)
    return turn.client.dav("GET", place).ok


@step("share", [USER])
def share_zip(turn):
    node = turn.node(turn.file_or_folder()) if turn.chance(0.5) else "root"
    return turn.client.api.disk(shared_place(turn).bucket).call("GET", "zip", node=node).ok


@step("share", [USER])
def share_list(turn):
    name, (folder, _) = turn.choose(turn.world.rights.folders.items())
    listed = turn.client.disk("GET", name, "nodes")
    inside = {entry["id"] for entry in turn.world.store.client.api.disk(folder.bucket).walk(folder.key).values()}
    if listed and {node["id"] for node in listed["nodes"]} != inside:
        turn.violations.append(("listing", f"{folder} is listed as {json.dumps(listed)}"))
    return listed


@step("share", [USER], 3)
def share_put(turn):
    return turn.client.upload(shared_place(turn), turn.new_content()).ok


@step("share", [USER], 2)
def share_copy(turn):
    source = shared_place(turn) if turn.chance(0.6) else turn.version(DISKS).address
    return turn.client.copy(*shared_place(turn), *source).ok


@step("share", [USER], 3)
def share_move(turn):
    target = shared_place(turn)
    return turn.client.operate(target.bucket, "move", node=turn.node(turn.file_or_folder()), if_revision="*", path=target.key)


@step("share", [USER], 2)
def share_delete(turn):
    node = turn.node(turn.file_or_folder())
    return turn.client.operate(shared_place(turn).bucket, "delete", node=node, if_revision="*", recursive=True)


@step("share", [USER])
def share_restore(turn):
    name = shared_place(turn).bucket
    trash = turn.client.disk("GET", name, "trash")
    if trash is None:
        raise NothingToDo
    return turn.client.operate(name, "restore", path=turn.choose(trash["entries"])["path"])
