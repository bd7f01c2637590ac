"""A new secret ends every session that was obtained with the old one: of root, of a user and of a service account."""

import json

import boto3
from botocore.config import Config
from minio_admin import MinioAdmin, policy_of
from outcome import check, check_equal, run_test, wait_until
from s3 import S3, Credentials
from server import ROOT, Server

READS = json.dumps(policy_of({"Effect": "Allow", "Action": ["s3:GetObject", "sts:AssumeRole"], "Resource": "*"}))
ROLE = "arn:aws:iam::default:role/reader"
OLD, NEW = "old-secret-0001", "new-secret-0002"


def service(server, name, key, token=None):
    return boto3.client(name, endpoint_url=server.endpoint, region_name="us-east-1", config=Config(proxies={}),
                        aws_access_key_id=key.access_key, aws_secret_access_key=key.secret_key, aws_session_token=token)


def session_in(answer):
    given = answer["Credentials"]
    return Credentials(given["AccessKeyId"], given["SecretAccessKey"]), given["SessionToken"]


def sessions_of(server, key):
    sts = service(server, "sts", key)
    role = session_in(sts.assume_role(RoleArn=ROLE, RoleSessionName="first"))
    own = session_in(sts.get_session_token())
    return {"own": own, "role": role,
            "without a role": session_in(sts.assume_role(RoleArn="arn:xxx:xxx:xxx:xxxx", RoleSessionName="minio")),
            "federated": session_in(sts.get_federation_token(Name="guest", Policy=READS)),
            "role after own": session_in(service(server, "sts", *own).assume_role(RoleArn=ROLE, RoleSessionName="second")),
            "role after role": session_in(service(server, "sts", *role).assume_role(RoleArn=ROLE, RoleSessionName="third"))}


def readers(server, sessions):
    return [kind for kind, (key, token) in sessions.items()
            if S3("127.0.0.1", server.port, key).get("payroll", "list", {"x-amz-security-token": token}).ok]


def body(directory):
    with Server(directory / "server", drives=1) as server:
        check(server.s3().create_bucket("payroll").ok and server.s3().put("payroll", "list", b"private").ok, "the upload failed")
        iam, minio = service(server, "iam", ROOT), MinioAdmin(server, ROOT)
        trust = policy_of({"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::default:root"}, "Action": "sts:AssumeRole"})
        iam.create_role(RoleName="reader", AssumeRolePolicyDocument=json.dumps(trust))
        iam.put_role_policy(RoleName="reader", PolicyName="reads", PolicyDocument=READS)
        for name in ("ann", "bob"):
            minio.add_user(Credentials(name, OLD))
            iam.attach_user_policy(UserName=name, PolicyArn="arn:aws:iam::aws:policy/AdministratorAccess")
        minio.must("PUT", "add-service-account", {"accessKey": "bobs-program", "secretKey": OLD, "targetUser": "bob"})
        sessions = {name: sessions_of(server, Credentials(name, OLD)) for name in ("ann", "bob", "bobs-program")}
        sessions["root"] = sessions_of(server, ROOT)

        def new_root_secret():
            server.credentials_environment["GABION_ROOT_SECRET_KEY"] = NEW
            server.restart()

        minio.add_user(Credentials("bob", OLD))  # a set-up script that runs again ends nothing
        for name, change in (("ann", lambda: minio.add_user(Credentials("ann", NEW))),
                             ("bobs-program", lambda: minio.must("POST", "update-service-account", {"newSecretKey": NEW},
                                                                 accessKey="bobs-program")),
                             ("root", new_root_secret)):
            ended = sessions.pop(name)
            check_equal(readers(server, ended), list(ended), f"the sessions of {name} before the change")
            change()
            wait_until(lambda: not readers(server, ended), 10, f"the sessions of {name} have ended")
        check_equal(readers(server, sessions["bob"]), list(sessions["bob"]), "the sessions of a key that kept its secret")
        renewed = sessions_of(server, Credentials("ann", NEW))
        check_equal(readers(server, renewed), list(renewed), "the sessions of the new secret")


run_test(body)
