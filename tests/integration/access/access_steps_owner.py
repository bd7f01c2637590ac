"""The steps of access_model.py that only the owner takes: random policies and members, Object Lock, and restores."""

from dataclasses import replace

from access_rights import ARN, DELETE, DELETE_VERSION, FULL_ACCESS, GET, GET_VERSION, LIST, PUT, ROLES, TAG_KEY, USER, Rights
from access_store import DISKS, NAMES, VERSIONED, Place
from access_world import OWNER, NothingToDo, step
from operator_cli import admin

READS = [[GET], [GET], [GET_VERSION], [GET, GET_VERSION], ["s3:GetObject*"]]
WRITES = [[PUT], [DELETE], [DELETE_VERSION], ["s3:DeleteObject*"], [PUT, DELETE]]
GRANTS = [["s3:*"], ["s3:*"], [*LIST, "s3:GetObject*"], [*LIST, GET, PUT], [*LIST, GET, PUT, DELETE], [PUT]]
CONDITIONS = [
    {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}},
    {"NotIpAddress": {"aws:SourceIp": "192.0.2.0/24"}},
    {"Bool": {"aws:SecureTransport": "false"}},
    {"StringEquals": {"aws:username": USER}},
    {"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}},
    {"Bool": {"aws:SecureTransport": "true"}},
    {"StringNotEquals": {"aws:username": USER}},
]
COPIES_MAX = 2  # in a round, as each costs as much as a hundred other steps


def resources(turn, bucket):
    """A whole bucket, a folder of it, or the files of one name."""
    folder = turn.folder([bucket]).key
    keys = turn.choose([["", "/*"], ["/hr/*"], [f"/{folder}*"], [f"/{folder}*"], [f"/*/{turn.choose(NAMES)}"]])
    return [ARN + bucket + key for key in keys]


def sometimes_conditional(turn, statement):
    return {**statement, "Condition": turn.choose(CONDITIONS)} if turn.chance(0.25) else statement


def allow(turn, bucket):
    covered = sorted({ARN + bucket, *resources(turn, bucket)})
    actions = turn.choose(GRANTS)
    return sometimes_conditional(turn, {"Effect": "Allow", "Action": actions, "Resource": covered})


def deny(turn, bucket):
    if turn.chance(0.1):
        condition = {"StringEquals": {TAG_KEY: "secret"}}
        return {"Effect": "Deny", "Action": [GET, GET_VERSION], "Resource": [f"{ARN}{bucket}/*"], "Condition": condition}
    actions = turn.choose([["s3:*"], turn.choose(READS), turn.choose(READS + WRITES)])
    return sometimes_conditional(turn, {"Effect": "Deny", "Action": actions, "Resource": resources(turn, bucket)})


def with_statement(turn, rights, make):
    """Adds a statement to the identity policy or to a bucket policy."""
    bucket = turn.bucket()
    statement = make(turn, bucket)
    if turn.chance(0.5):
        return replace(rights, identity=(*rights.identity, statement))
    return replace(rights, of_buckets={**rights.of_buckets, bucket: (*rights.of_buckets.get(bucket, ()), statement)})


def random_rights(turn):
    shape = turn.choose(["managed", "managed", "everything", "all but some resources", "all but some resources",
                         "all but some actions", "little", "little"])
    identity = {
        "everything": [FULL_ACCESS],
        "all but some resources": [{"Effect": "Allow", "Action": ["s3:*"], "NotResource": resources(turn, turn.bucket())}],
        "all but some actions": [{"Effect": "Allow", "NotAction": ["iam:*", *turn.choose(READS + WRITES)], "Resource": ["*"]}],
    }.get(shape, [])
    roles = {disk: turn.choose(ROLES) for disk in DISKS if turn.chance(0.8 if shape == "little" else 0.3)}
    rights = Rights(DISKS, shape == "managed", tuple(identity), roles=roles)
    for make in [allow] * turn.choose([2, 4] if shape == "little" else [0, 0, 1]) + [deny] * turn.choose([0, 1, 1, 2, 3]):
        rights = with_statement(turn, rights, make)
    return rights


def change_to(turn, rights):
    turn.world.set_rights(rights)
    turn.client.requests = rights.describe()
    return True


@step("rights", [OWNER], 0.6)
def replace_rights(turn):
    return change_to(turn, random_rights(turn))


@step("rights", [OWNER], 0.6)
def add_deny(turn):
    return change_to(turn, with_statement(turn, turn.world.rights, deny))


@step("rights", [OWNER], 0.3)
def add_allow(turn):
    return change_to(turn, with_statement(turn, turn.world.rights, allow))


@step("sharing", [OWNER], 0.7)
def add_member(turn):
    rights = turn.world.rights
    return change_to(turn, replace(rights, roles={**rights.roles, turn.bucket(DISKS): turn.choose(ROLES)}))


@step("sharing", [OWNER], 0.7)
def remove_member(turn):
    rights, left = turn.world.rights, turn.bucket(list(turn.world.rights.roles))
    return change_to(turn, replace(rights, roles={disk: role for disk, role in rights.roles.items() if disk != left}))


@step("lock", [OWNER])
def set_default_retention(turn):
    """This also turns Object Lock on in a bucket that has had none."""
    bucket, mode = turn.bucket(VERSIONED), turn.choose(["COMPLIANCE", "GOVERNANCE", ""])
    rule = f"<Rule><DefaultRetention><Mode>{mode}</Mode><Days>30</Days></DefaultRetention></Rule>" if mode else ""
    body = f"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>{rule}</ObjectLockConfiguration>"
    if not turn.client.object("PUT", Place(bucket, ""), {"object-lock": ""}, body=body.encode()).ok:
        return False
    turn.world.default_retention[bucket] = mode
    return True


@step("restore", [OWNER])
def back_up(turn):
    if turn.world.is_backed_up:
        raise NothingToDo
    admin(turn.world.server, "backup", "now", "main", "--wait")
    turn.world.is_backed_up = True
    return True


@step("restore", [OWNER])
def restore_copy(turn):
    """Of the last backup, which may have other members and policies than the original has."""
    world, bucket = turn.world, turn.bucket()
    if not world.is_backed_up or len(world.store.originals) == COPIES_MAX:
        raise NothingToDo
    copy = f"{bucket}-copy{len(world.store.originals)}"
    admin(world.server, "backup", "restore", "main", "--tenant", world.name, "--bucket", bucket, "--at", "latest",
          "--to", copy, "--wait")
    world.store.add_copy(copy, bucket)
    turn.client.requests.append(f"gabion admin backup restore --bucket {bucket} --to {copy}")
    turn.client.has_written = True
    return True
