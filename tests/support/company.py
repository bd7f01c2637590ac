"""A tenant with open and confidential objects, and the policies that tests of rights give its users."""

import json

from disk_tenant import Tenant, allow, succeeds
from swift_api import Account
from tenancy import Admin

EVERYTHING = allow("s3:*", "*")
BUT_PAYROLL = {"Effect": "Allow", "Action": "s3:*", "NotResource": "arn:aws:s3:::payroll/*"}


def deny(actions, *resources, **more):
    return {**allow(actions, *resources, **more), "Effect": "Deny"}


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


class Company(Tenant):
    """A tenant with the objects open/1, open/2 and payroll/pay."""

    def __init__(self, server, name):
        super().__init__(server, name)
        self.swift, self.s3 = Account.of(server, self.root), self.api.s3
        for path, content in {"open": b"", "payroll": b"", "open/1": b"11", "open/2": b"22", "payroll/pay": b"salaries"}.items():
            self.swift.must("PUT", path, body=content)

    def member(self, name, *statements):
        return Account.of(self.server, self.user(name, *statements).s3.credentials)

    def narrowed(self, user, *statements):
        return Admin(self.server).key("key", "create", "--tenant", self.name, user, "--policy", policy(*statements))

    def principal(self, user):
        return {"AWS": f"arn:aws:iam::{self.name}:user/{user}"}

    def set_policy(self, bucket, *statements):
        succeeds(self.s3.request("PUT", f"/{bucket}", [("policy", "")], body=policy(*statements).encode()))
