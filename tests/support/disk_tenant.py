"""A tenant of a server with its users and their clients, for the tests of disks."""

import hashlib
import json
import urllib.parse

from disk_schema import CheckedApi
from outcome import check, say
from s3 import sign
from tenancy import Admin


def allow(actions, *resources, **more):
    """A policy statement. A resource is BUCKET or BUCKET/KEY."""
    return {"Effect": "Allow", "Action": actions, "Resource": [f"arn:aws:s3:::{each}" for each in resources], **more}


def succeeds(response):
    """Of S3, Swift or WebDAV."""
    check(response.ok and not response.error_code(), f"expected a success, got {response}")
    return response


class Tenant:
    def __init__(self, server, name):
        self.server, self.name = server, name
        self.root = Admin(server).key("tenant", "create", name)
        self.api = CheckedApi.of(server, self.root)

    def admin(self, *arguments):
        return Admin(self.server).run(*arguments, "--tenant", self.name)

    def user(self, name, *statements):
        """The client of a new user, whose policy has these statements."""
        self.admin("user", "create", name)
        if statements:
            policy = json.dumps({"Version": "2012-10-17", "Statement": statements})
            self.admin("policy", "put-inline", "test", policy, "--user", name)
        return CheckedApi.of(self.server, Admin(self.server).key("key", "create", "--tenant", self.name, name))

    def set_password(self, user, password):
        self.iam("CreateLoginProfile", UserName=user, Password=password)

    def iam(self, action, **fields):
        return self.query("iam", self.root, Action=action, Version="2010-05-08", **fields)

    def query(self, service, credentials, **fields):
        return succeeds(self.try_query(service, credentials, **fields))

    def try_query(self, service, credentials, **fields):
        body = urllib.parse.urlencode(fields).encode()
        headers = {"host": f"127.0.0.1:{self.server.port}", "content-type": "application/x-www-form-urlencoded"}
        sign(credentials, "POST", "/", [], headers, hashlib.sha256(body).hexdigest(), service=service)
        return self.api.s3.send("POST", "/", {**headers, "content-length": str(len(body))}, body)


def run_cases(tenant, cases):
    """Calls each case with the tenant and an empty disk of its own."""
    for case in cases:
        say(case.__name__)
        case(tenant, tenant.api.create(case.__name__.replace("_", "-")))
