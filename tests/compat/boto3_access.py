"""boto3 as two tenants and as nobody: ACLs, ownership controls and public access blocks let in exactly whom they say."""

import json
import subprocess

from client import client_test
from outcome import check, check_equal
from score import passed
from server import ROOT, binary

import boto3
from botocore import UNSIGNED
from botocore.config import Config
from botocore.exceptions import ClientError
from botocore.handlers import validate_bucket_name

BUCKET = "shared"             # of the default tenant, as its own people and strangers call it
THEIRS = "default:" + BUCKET  # as other tenants do


def client(server, access_key=None, secret_key=None):
    signing = {} if access_key else {"signature_version": UNSIGNED}
    out = boto3.client("s3", endpoint_url=server.endpoint, region_name=ROOT.region, aws_access_key_id=access_key,
                       aws_secret_access_key=secret_key, config=Config(s3={"addressing_style": "path"}, **signing))
    out.meta.events.unregister("before-parameter-build.s3", validate_bucket_name)  # it refuses names of other tenants' buckets
    return out


def make_tenant(server, name):
    environment = {"GABION_ROOT_ACCESS_KEY": ROOT.access_key, "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
    done = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, "--json", "tenant", "create", name],
                          env=environment, capture_output=True, text=True, timeout=60, check=True)
    made = json.loads(done.stdout)
    return client(server, made["accessKey"], made["secretKey"])


def outcome(call, **arguments):
    """"ok", or the code of the error."""
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "ok"


def default_settings(owner, other, nobody):
    owner.create_bucket(Bucket=BUCKET)
    owner.put_object(Bucket=BUCKET, Key="key", Body=b"text")
    check_equal(outcome(owner.put_object_acl, Bucket=BUCKET, Key="key", ACL="public-read"), "AccessControlListNotSupported",
                "an ACL in a new bucket")
    check_equal((outcome(other.get_object, Bucket=THEIRS, Key="key"), outcome(nobody.get_object, Bucket=BUCKET, Key="key")),
                ("AccessDenied", "AccessDenied"), "a private object")
    check_equal(outcome(owner.create_bucket, Bucket="open", ACL="public-read"), "InvalidBucketAclWithObjectOwnership",
                "a new bucket with an ACL")
    owner.create_bucket(Bucket="open", ACL="public-read", ObjectOwnership="ObjectWriter")
    check_equal(outcome(nobody.list_objects_v2, Bucket="open"), "ok", "a bucket that everybody may list")
    check_equal(outcome(nobody.put_object, Bucket="open", Key="x", Body=b""), "AccessDenied", "and not write")
    passed("access", "new buckets without ACLs")


def object_acls(owner, other, nobody):
    owner.put_bucket_ownership_controls(Bucket=BUCKET, OwnershipControls={"Rules": [{"ObjectOwnership": "ObjectWriter"}]})
    owner.put_object(Bucket=BUCKET, Key="open", Body=b"text", ACL="public-read")
    check_equal((nobody.get_object(Bucket=BUCKET, Key="open")["Body"].read(), outcome(nobody.get_object, Bucket=BUCKET, Key="key"),
                 outcome(nobody.get_object, Bucket=BUCKET, Key="missing"), outcome(nobody.list_objects, Bucket=BUCKET)),
                (b"text", "AccessDenied", "AccessDenied", "AccessDenied"), "what everybody may read")
    owner.put_object_acl(Bucket=BUCKET, Key="key", GrantRead='id="acme"')
    check_equal((outcome(other.get_object, Bucket=THEIRS, Key="key"), outcome(other.get_object_acl, Bucket=THEIRS, Key="key"),
                 outcome(nobody.get_object, Bucket=BUCKET, Key="key")), ("ok", "AccessDenied", "AccessDenied"),
                "a grant to a tenant")
    acl = owner.get_object_acl(Bucket=BUCKET, Key="key")
    check_equal([(grant["Grantee"]["Type"], grant["Grantee"]["ID"], grant["Permission"]) for grant in acl["Grants"]],
                [("CanonicalUser", "acme", "READ")], "the grants")
    group = {"Type": "Group", "URI": "http://acs.amazonaws.com/groups/global/AuthenticatedUsers"}
    grants = acl["Grants"] + [{"Grantee": group, "Permission": "READ_ACP"}]
    owner.put_object_acl(Bucket=BUCKET, Key="key", AccessControlPolicy={"Owner": acl["Owner"], "Grants": grants})
    check_equal((outcome(other.get_object_acl, Bucket=THEIRS, Key="key"), outcome(nobody.get_object_acl, Bucket=BUCKET, Key="key")),
                ("ok", "AccessDenied"), "a grant to all who have credentials")
    passed("access", "ACLs of objects: everybody, a tenant, a group")


def writers(owner, other):
    owner.put_bucket_acl(Bucket=BUCKET, GrantFullControl='id="default"', GrantWrite='id="acme"')
    other.put_object(Bucket=THEIRS, Key="mine", Body=b"mine")
    check_equal((outcome(owner.get_object, Bucket=BUCKET, Key="mine"), outcome(other.get_object, Bucket=THEIRS, Key="mine")),
                ("AccessDenied", "ok"), "an object is its writer's")
    other.put_object(Bucket=THEIRS, Key="given", Body=b"given", ACL="bucket-owner-full-control")
    check_equal(owner.get_object(Bucket=BUCKET, Key="given")["Body"].read(), b"given", "unless he shares it")
    owners = {entry["Key"]: entry["Owner"]["ID"] for entry in owner.list_objects(Bucket=BUCKET)["Contents"]}
    check_equal((owners["mine"], owners["key"]), ("acme", "default"), "owners in a listing")
    owner.put_bucket_acl(Bucket=BUCKET, ACL="private")
    check_equal(outcome(other.put_object, Bucket=THEIRS, Key="more", Body=b""), "AccessDenied", "without the grant")
    owner.put_bucket_ownership_controls(Bucket=BUCKET, OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]})
    check_equal((outcome(owner.get_object, Bucket=BUCKET, Key="mine"), outcome(other.get_object, Bucket=THEIRS, Key="mine")),
                ("ok", "AccessDenied"), "without ACLs everything is the bucket owner's")
    passed("access", "objects of another tenant")


def public_access(server, owner, nobody):
    policy = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
                                                                 "Resource": f"arn:aws:s3:::{BUCKET}/*"}]})
    owner.put_bucket_policy(Bucket=BUCKET, Policy=policy)
    check_equal(outcome(nobody.get_object, Bucket=BUCKET, Key="key"), "ok", "a public policy")
    block = {"BlockPublicAcls": True, "IgnorePublicAcls": True, "BlockPublicPolicy": True, "RestrictPublicBuckets": True}
    owner.put_public_access_block(Bucket=BUCKET, PublicAccessBlockConfiguration=block)
    server.restart()
    shown = owner.get_public_access_block(Bucket=BUCKET)["PublicAccessBlockConfiguration"]
    check_equal(shown, block, "the block after a restart")
    check_equal((outcome(nobody.get_object, Bucket=BUCKET, Key="key"), outcome(owner.get_object, Bucket=BUCKET, Key="key"),
                 outcome(owner.put_bucket_policy, Bucket=BUCKET, Policy=policy)), ("AccessDenied", "ok", "AccessDenied"),
                "a public bucket that is blocked")
    owner.delete_public_access_block(Bucket=BUCKET)
    check_equal(outcome(nobody.get_object, Bucket=BUCKET, Key="key"), "ok", "without the block")
    wrong = outcome(owner.get_object, Bucket=BUCKET, Key="key", ExpectedBucketOwner="acme")
    check(wrong == "AccessDenied", f"a bucket of another owner than expected: {wrong}")
    passed("access", "public policies, and blocks of public access")


def body(server, _):
    owner, nobody = client(server, ROOT.access_key, ROOT.secret_key), client(server)
    other = make_tenant(server, "acme")
    default_settings(owner, other, nobody)
    object_acls(owner, other, nobody)
    writers(owner, other)
    public_access(server, owner, nobody)


client_test(body, arguments=["--object-ownership", "BucketOwnerEnforced"])
