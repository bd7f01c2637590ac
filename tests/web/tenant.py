"""The tenant's pages of the web application: buckets, users, groups, roles, policies, usage and the bill."""

import base64
import json
import re
import time

from browser import key_of, person, run_script
from disk_tenant import Tenant
from outcome import run_test
from server import Server
from totp import one_time_code

PRICES = """
currency = "EUR"
issuer = "Example <b>Hosting</b>"
[storage]
STANDARD = 0.02
[requests]
write = 5
"""


def give_second_factor(tenant, user):
    answer = tenant.iam("CreateVirtualMFADevice", VirtualMFADeviceName=user).body.decode()
    seed = base64.b32decode(base64.b64decode(re.search("<Base32StringSeed>(.*?)<", answer)[1]))
    step = int(time.time()) // 30
    tenant.iam("EnableMFADevice", UserName=user, SerialNumber=re.search("<SerialNumber>(.*?)<", answer)[1],
               AuthenticationCode1=one_time_code(seed, step), AuthenticationCode2=one_time_code(seed, step + 1))


def body(directory):
    prices = directory / "prices.toml"
    prices.write_text(PRICES)
    with Server(directory / "server", drives=1, arguments=["--usage-prices", str(prices)]) as server:
        tenant = Tenant(server, "acme")
        manager = person(tenant, "manager", {"Effect": "Allow", "Action": "*", "Resource": "*"})
        auditor = person(tenant, "auditor", {"Effect": "Allow", "Action": ["iam:List*", "iam:GetUser", "s3:ListAllMyBuckets"],
                                             "Resource": "*"})
        person(tenant, "leaver", {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"})
        give_second_factor(tenant, "leaver")
        tenant.iam("CreateGroup", GroupName="staff")
        tenant.iam("AddUserToGroup", GroupName="staff", UserName="leaver")
        tenant.iam("UpdateAccountPasswordPolicy", MinimumPasswordLength="10")
        trust = json.dumps({"Statement": {"Effect": "Allow", "Principal": {"AWS": "acme"}, "Action": "sts:AssumeRole"}})
        tenant.iam("CreateRole", RoleName="odd", Path="/ci/", AssumeRolePolicyDocument=trust, MaxSessionDuration="5000")
        run_script(server, "tenant", boss=key_of(tenant.root), manager=manager, auditor=auditor)


if __name__ == "__main__":
    run_test(body)
