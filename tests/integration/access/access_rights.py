"""What the user of access_model.py may do directly. Written from the manual and from AWS's policy evaluation logic, not from the
server's code: an explicit Deny wins, and within a tenant an Allow of an identity policy, a role or the bucket policy suffices.
"""

import functools
import ipaddress
import re
from dataclasses import dataclass, field, replace

USER = "uma"
ARN = "arn:aws:s3:::"
TAG_KEY = "s3:ExistingObjectTag/class"
GET, GET_VERSION, PUT = "s3:GetObject", "s3:GetObjectVersion", "s3:PutObject"
DELETE, DELETE_VERSION = "s3:DeleteObject", "s3:DeleteObjectVersion"
LIST = ["s3:ListBucket", "s3:ListBucketVersions"]
# In a bucket these actions are independent, as on AWS. On a disk a Deny of the base action covers every version.
BASE_ACTIONS = {GET_VERSION: GET, DELETE_VERSION: DELETE}
ROLES = {"reader": [*LIST, GET, GET_VERSION]}
ROLES["editor"] = [*ROLES["reader"], PUT, DELETE]
ROLES["manager"] = [*ROLES["editor"], DELETE_VERSION]
FULL_ACCESS = {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["*"]}
# The same for every request of the test, with or without credentials.
CONTEXT = {"aws:SourceIp": "127.0.0.1", "aws:SecureTransport": "false", "aws:username": USER}


@functools.cache
def matches(pattern, text):
    return re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), text) is not None


def holds(operator, wanted, value):
    """`value` is None if the request lacks the key. Then only a negated operator holds."""
    if "Not" in operator:
        return not holds(operator.replace("Not", ""), wanted, value)
    if operator == "IpAddress":
        return ipaddress.ip_address(value) in ipaddress.ip_network(wanted)
    return value == wanted  # StringEquals and Bool


def applies(statement, action, resource, context):
    def covers(element, text):
        if element in statement:
            return any(matches(pattern, text) for pattern in statement[element])
        return not any(matches(pattern, text) for pattern in statement[f"Not{element}"])

    return covers("Action", action) and covers("Resource", resource) and all(
        holds(operator, wanted, context.get(key))
        for operator, tests in statement.get("Condition", {}).items() for key, wanted in tests.items())


@dataclass
class Rights:
    """A value: a change of rights makes a new one."""

    disks: tuple
    has_full_access: bool = False  # the managed policy AmazonS3FullAccess
    identity: tuple = ()  # statements
    of_buckets: dict = field(default_factory=dict)  # the statements that name the user, by bucket
    roles: dict = field(default_factory=dict)  # by disk
    folders: dict = field(default_factory=dict)  # a place and a role, by the name of the share

    def __post_init__(self):
        self.effects = functools.cache(self.effects)

    def effects(self, action, bucket, key, is_tagged):
        statements = [*self.identity, *self.of_buckets.get(bucket, ())] + [FULL_ACCESS] * self.has_full_access
        if bucket in self.roles:
            statements.append({"Effect": "Allow", "Action": ROLES[self.roles[bucket]], "Resource": ["*"]})
        for folder, role in self.folders.values():
            statements.append({"Effect": "Allow", "Action": ROLES[role], "Resource": [f"{ARN}{folder.bucket}/{folder.key}*"]})
        resource = ARN + (bucket if key is None else f"{bucket}/{key}")
        context = {**CONTEXT, TAG_KEY: "secret" if is_tagged else None}
        return {statement["Effect"] for statement in statements if applies(statement, action, resource, context)}

    def allows(self, action, bucket, key=None, is_tagged=False):
        if bucket in self.disks and action in BASE_ACTIONS and self.denies(BASE_ACTIONS[action], bucket, key, is_tagged):
            return False
        return self.effects(action, bucket, key, is_tagged) == {"Allow"}

    def denies(self, action, bucket, key, is_tagged=False):
        """Explicitly."""
        return "Deny" in self.effects(action, bucket, key, is_tagged)

    def has_only_role(self, disk, keys):
        """Whether no policy allows anything of a role on this disk, whose files may have these keys."""
        by_policy = replace(self, roles={})
        return not any("Allow" in by_policy.effects(action, disk, key, False)
                       for action in ROLES["manager"] for key in [None, *keys])

    def may_list(self, bucket):
        return any(self.allows(action, bucket) for action in LIST)

    def may_get(self, version):
        """By its key alone."""
        return version.is_current and self.allows(GET, *version.place, version.is_tagged)

    def may_get_by_id(self, version):
        return self.allows(GET_VERSION, *version.place, version.is_tagged)

    def may_read(self, version):
        return self.may_get(version) or self.may_get_by_id(version)

    def describe(self):
        lines = ["AmazonS3FullAccess"] * self.has_full_access + [f"identity policy: {each}" for each in self.identity]
        lines += [f"policy of {bucket}: {each}" for bucket, statements in self.of_buckets.items() for each in statements]
        return [*lines, f"roles: {self.roles}", f"shared folders: {self.folders}"]
