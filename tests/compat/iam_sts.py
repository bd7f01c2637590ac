"""aws iam and aws sts, boto3's ways to assume a role, rclone with a session, and the npm package oidc-provider: unmodified.
Usage: iam_sts.py BUILD_DIR, where the package is installed."""

import base64
import json
import os
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

from client import Client, client_test, install_packages, write_file
from outcome import check, check_equal, need
from score import passed
from server import ROOT, binary
from totp import one_time_code

ALL = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}


def trust(principal, action="sts:AssumeRole", condition=None):
    return {"Version": "2012-10-17",
            "Statement": [{"Effect": "Allow", "Principal": principal, "Action": action, "Condition": condition or {}}]}


# This boto3 takes no endpoint for all its clients from outside, and the one that assumes the role is its own.
FIRST_BUCKET = """
import os, boto3, botocore.session
class Session(botocore.session.Session):
    def create_client(self, *arguments, **options):
        return super().create_client(*arguments, **{**options, "endpoint_url": os.environ["ENDPOINT"]})
print(boto3.Session(botocore_session=Session()).client("s3").list_buckets()["Buckets"][0]["Name"])
"""


def first_bucket(client):
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"):
        del client.environment[name]
    return client.run("/usr/bin/python3", "-c", FIRST_BUCKET).strip()


class Aws:
    """`aws iam ...` and `aws sts ...` with the credentials given."""

    def __init__(self, server, work, keys=None):
        environment = keys and {"AWS_ACCESS_KEY_ID": keys["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": keys["SecretAccessKey"],
                                **({"AWS_SESSION_TOKEN": keys["SessionToken"]} if "SessionToken" in keys else {})}
        self.server, self.client = server, Client(server, work, environment)

    def __call__(self, *arguments, code=0):
        done = self.client.run("aws", "--endpoint-url", self.server.endpoint, "--output", "json", *arguments, code=code)
        return json.loads(done) if done.strip().startswith(("{", "[")) else done


def users(aws, server, work):
    made = aws("iam", "create-user", "--user-name", "Bob", "--path", "/team/", "--tags", "Key=a,Value=b")["User"]
    check_equal(made["Arn"], "arn:aws:iam::default:user/team/Bob", "the ARN of a user")
    keys = aws("iam", "create-access-key", "--user-name", "Bob")["AccessKey"]
    check_equal(Aws(server, work, keys)("sts", "get-caller-identity")["UserId"], made["UserId"], "who a key belongs to")
    aws("iam", "create-group", "--group-name", "staff")
    aws("iam", "add-user-to-group", "--group-name", "staff", "--user-name", "Bob")
    check_equal(aws("iam", "get-group", "--group-name", "staff")["Users"][0]["Tags"], [{"Key": "a", "Value": "b"}], "tags")
    arn = aws("iam", "create-policy", "--policy-name", "all", "--policy-document", json.dumps(ALL))["Policy"]["Arn"]
    aws("iam", "attach-group-policy", "--group-name", "staff", "--policy-arn", arn)
    aws("iam", "put-user-policy", "--user-name", "Bob", "--policy-name", "own", "--policy-document", json.dumps(ALL))
    check_equal(aws("iam", "get-user-policy", "--user-name", "Bob", "--policy-name", "own")["PolicyDocument"], ALL, "a document")
    check_equal(aws("iam", "get-policy-version", "--policy-arn", arn, "--version-id", "v1")["PolicyVersion"]["Document"], ALL,
                "the document of a version")
    check_equal([u["UserName"] for u in Aws(server, work, keys)("iam", "list-users")["Users"]], ["Bob"], "users")
    check("AccessKeyLastUsed" in aws("iam", "get-access-key-last-used", "--access-key-id", keys["AccessKeyId"]), "last use")
    check(aws("iam", "get-account-summary")["SummaryMap"]["Users"] == 1, "the summary counts users")
    aws("iam", "get-user", "--user-name", "Eve", code=254)
    profile = aws("iam", "create-login-profile", "--user-name", "Bob", "--password", "Correct-horse-1")["LoginProfile"]
    check_equal(profile["PasswordResetRequired"], False, "a login profile")
    Aws(server, work, keys)("iam", "change-password", "--old-password", "Correct-horse-1", "--new-password", "Battery-staple-2")
    for case in ("users", "groups", "policies", "access keys", "passwords"):
        passed("identities", f"aws iam: {case}")
    return keys


def second_factor(aws, server, work, keys):
    serial = aws("iam", "create-virtual-mfa-device", "--virtual-mfa-device-name", "phone", "--outfile", work / "seed",
                 "--bootstrap-method", "Base32StringSeed")["VirtualMFADevice"]["SerialNumber"]
    text = (work / "seed").read_text().strip()
    seed = base64.b32decode(text + "=" * (-len(text) % 8))
    step = int(time.time()) // 30
    aws("iam", "enable-mfa-device", "--user-name", "Bob", "--serial-number", serial, "--authentication-code1",
        one_time_code(seed, step - 1), "--authentication-code2", one_time_code(seed, step))
    # The next code is good a little early, as clocks drift.
    session = Aws(server, work, keys)("sts", "get-session-token", "--serial-number", serial, "--token-code",
                                      one_time_code(seed, step + 1))["Credentials"]
    check_equal([u["UserName"] for u in Aws(server, work, session)("iam", "list-users")["Users"]], ["Bob"],
                "a session with a second factor may use IAM")
    passed("identities", "aws iam and sts: a virtual second factor")


def roles(aws, server, work, keys):
    role = aws("iam", "create-role", "--role-name", "backup", "--assume-role-policy-document",
               json.dumps(trust({"AWS": "arn:aws:iam::default:user/team/Bob"})))["Role"]
    check_equal(role["AssumeRolePolicyDocument"]["Statement"][0]["Action"], "sts:AssumeRole", "the policy of trust")
    aws("iam", "put-role-policy", "--role-name", "backup", "--policy-name", "all", "--policy-document", json.dumps(ALL))
    granted = Aws(server, work, keys)("sts", "assume-role", "--role-arn", role["Arn"], "--role-session-name", "night")
    check_equal(granted["AssumedRoleUser"]["Arn"], "arn:aws:sts::default:assumed-role/backup/night", "who has assumed a role")
    session = Aws(server, work, granted["Credentials"])
    source = write_file(work / "in.bin", 20_000_000, 1)
    session("s3", "mb", "s3://nightly")
    session("s3", "cp", source, "s3://nightly/in.bin", "--no-progress")
    url = session("s3", "presign", "s3://nightly/in.bin").strip()
    got = session.client.run("curl", "-sSf", "--noproxy", "*", url, text=False)
    check(got == source.read_bytes(), "a URL that a session has signed gives the object")
    wrong = {**granted["Credentials"], "SessionToken": granted["Credentials"]["SessionToken"][:-8] + "AAAAAAA="}
    Aws(server, work, wrong)("s3", "ls", code=254)
    passed("identities", "aws sts assume-role")
    passed("multipart", "with a session")
    passed("access", "URLs presigned with a session")
    return granted["Credentials"], role["Arn"]


def profiles(server, work, keys, role):
    """boto3 asks for the role's sessions by itself."""
    (work / "config").write_text(f"[profile lent]\nrole_arn = {role}\nsource_profile = bob\nregion = us-east-1\n"
                                 f"sts_regional_endpoints = regional\n")
    (work / "credentials").write_text(f"[bob]\naws_access_key_id = {keys['AccessKeyId']}\n"
                                      f"aws_secret_access_key = {keys['SecretAccessKey']}\n")
    client = Client(server, work, {"AWS_CONFIG_FILE": str(work / "config"), "AWS_PROFILE": "lent", "ENDPOINT": server.endpoint,
                                   "AWS_SHARED_CREDENTIALS_FILE": str(work / "credentials")})
    check_equal(first_bucket(client), "nightly", "a bucket, seen through a profile")
    passed("identities", "boto3: a profile that assumes a role")


def rclone(server, work, session):
    client = Client(server, work, {
        "RCLONE_CONFIG": str(work / "rclone.conf"), "RCLONE_CONFIG_G_TYPE": "s3", "RCLONE_CONFIG_G_PROVIDER": "Other",
        "RCLONE_CONFIG_G_ENDPOINT": server.endpoint, "RCLONE_CONFIG_G_ACCESS_KEY_ID": session["AccessKeyId"],
        "RCLONE_CONFIG_G_SECRET_ACCESS_KEY": session["SecretAccessKey"],
        "RCLONE_CONFIG_G_SESSION_TOKEN": session["SessionToken"]})
    (work / "rclone.conf").touch()
    client.run("rclone", "copyto", work / "in.bin", "g:nightly/rclone.bin")
    client.run("rclone", "check", "--download", "--include", "in.bin", work, "g:nightly")
    passed("identities", "rclone: with the credentials of a session")


class Provider:
    """The package oidc-provider, which logs in whoever it is told to."""

    def __init__(self, client):
        environment = {**client.environment, "PATH": os.environ["PATH"]}
        self.process = subprocess.Popen(["node", "provider.mjs"], cwd=BUILD, env=environment, stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.url = self.process.stdout.readline().strip()
        check(self.url.startswith("http://127.0.0.1:"), f"the identity provider says {self.url!r}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def token(self, name, client):
        with urllib.request.urlopen(f"{self.url}/login?as={name}&client={client}", timeout=30) as answer:
            return answer.read().decode()


def web_identities(aws, server, work):
    with Provider(aws.client) as provider:
        arn = aws("iam", "create-open-id-connect-provider", "--url", provider.url, "--client-id-list", "app", "curve",
                  "--thumbprint-list", "0" * 40)["OpenIDConnectProviderArn"]
        jo = {"StringEquals": {f"{arn.split('oidc-provider/')[1]}:sub": "jo"}}
        document = trust({"Federated": arn}, "sts:AssumeRoleWithWebIdentity", jo)
        role = aws("iam", "create-role", "--role-name", "web", "--assume-role-policy-document",
                   json.dumps(document))["Role"]["Arn"]
        aws("iam", "attach-role-policy", "--role-name", "web", "--policy-arn", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess")

        def assume(name, client, code=0):
            return aws("sts", "assume-role-with-web-identity", "--role-arn", role, "--role-session-name", "jo",
                       "--web-identity-token", provider.token(name, client), code=code)
        for client in ("app", "curve"):  # RS256 and ES256
            granted = assume("jo", client)
            check_equal((granted["SubjectFromWebIdentityToken"], granted["Audience"]), ("jo", client), "who is vouched for")
            check_equal(granted["AssumedRoleUser"]["Arn"], "arn:aws:sts::default:assumed-role/web/jo", "who he is here")
        assume("eve", "app", code=254)
        assume("jo", "other", code=254)

        # As in a container of a cluster that mounts tokens.
        (work / "token").write_text(provider.token("jo", "app"))
        client = Client(server, work, {"AWS_ROLE_ARN": role, "AWS_WEB_IDENTITY_TOKEN_FILE": str(work / "token"),
                                       "ENDPOINT": server.endpoint})
        check_equal(first_bucket(client), "nightly", "a bucket, seen with a mounted token")
        reader = Aws(server, work, granted["Credentials"])
        reader("s3", "cp", "s3://nightly/in.bin", work / "read.bin", "--no-progress")
        reader("s3", "cp", work / "seed", "s3://nightly/seed", "--no-progress", code=1)
    passed("identities", "oidc-provider: aws sts assume-role-with-web-identity")
    passed("identities", "oidc-provider: boto3 with a token file")


def shut_out(aws, server, work, keys):
    session = Aws(server, work, keys)("sts", "get-session-token")["Credentials"]
    Aws(server, work, session)("s3", "ls")
    aws.client.run(binary(), "admin", "--endpoint", server.admin_endpoint, "user", "disable", "--tenant", "default", "Bob")
    for stale in (session, keys):
        Aws(server, work, stale)("s3", "ls", code=254)
    passed("identities", "a disabled user has neither his key nor his session")


def body(server, work):
    aws = Aws(server, work)
    check_equal(aws("sts", "get-caller-identity")["Arn"], "arn:aws:iam::default:root", f"who {ROOT.access_key} is")
    keys = users(aws, server, work)
    second_factor(aws, server, work, keys)
    session, role = roles(aws, server, work, keys)
    profiles(server, work, keys, role)
    rclone(server, work, session)
    web_identities(aws, server, work)
    shut_out(aws, server, work, keys)


if __name__ == "__main__":
    need("aws", "rclone", "curl")
    BUILD = Path(sys.argv[1])
    install_packages(Path(__file__).with_name("openid"), BUILD, 18)
    client_test(body)
