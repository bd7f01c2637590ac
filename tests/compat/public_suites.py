"""The accounts that public test suites expect, made by the very commands of docs/reference/s3.md, as boto3 sees them; and what
RenameObject and appends do for clients."""

import base64
import hmac
import json
import re
import shlex
import subprocess
from pathlib import Path

from client import client_test
from outcome import check, check_equal
from s3 import S3, Credentials
from score import passed
from server import ROOT, binary
from swift_api import send

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from botocore.handlers import validate_bucket_name

DOCUMENT = Path(__file__).resolve().parents[2] / "docs" / "reference" / "s3.md"


def documented_commands():
    section = DOCUMENT.read_text().partition("\n## Running public test suites\n")[2].partition("\n## ")[0]
    commands = re.findall(r"^    gabion (admin .*)$", section, re.MULTILINE)
    check(len(commands) >= 4, f"the section has the commands: {commands}")
    return commands


def make_accounts(server):
    """Credentials by what made them."""
    environment = {"GABION_ROOT_ACCESS_KEY": ROOT.access_key, "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
    made = {"main": ROOT}
    for command in documented_commands():
        words = shlex.split(command)
        done = subprocess.run([binary(), words[0], "--endpoint", server.admin_endpoint, "--json", *words[1:]], env=environment,
                              capture_output=True, text=True, timeout=60, check=False)
        check(done.returncode == 0, f"{command}: {done.stderr}")
        answer = json.loads(done.stdout)
        if "secretKey" in answer:
            name = answer["user"] if answer["tenant"] == "default" else answer["tenant"]
            made[name] = Credentials(answer["accessKey"], answer["secretKey"])
    return made


def client(server, credentials):
    out = boto3.client("s3", endpoint_url=server.endpoint, region_name=credentials.region,
                       aws_access_key_id=credentials.access_key, aws_secret_access_key=credentials.secret_key,
                       config=Config(s3={"addressing_style": "path"}))
    out.meta.events.unregister("before-parameter-build.s3", validate_bucket_name)  # it refuses names of other tenants' buckets
    return out


def outcome(call, **arguments):
    """"ok", or the code of the error."""
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "ok"


def names(main, alt, apart, iam):
    main.create_bucket(Bucket="photos")
    check_equal(outcome(alt.create_bucket, Bucket="photos"), "BucketAlreadyExists", "a name that the other account has")
    check_equal(outcome(main.create_bucket, Bucket="photos"), "BucketAlreadyOwnedByYou", "a name of one's own")
    alt.create_bucket(Bucket="albums")
    apart.create_bucket(Bucket="photos")
    listed = {who: [b["Name"] for b in account.list_buckets()["Buckets"]]
              for who, account in {"main": main, "alt": alt, "apart": apart}.items()}
    check_equal(listed, {"main": ["photos"], "alt": ["albums"], "apart": ["photos"]}, "the buckets of each")
    main.put_object(Bucket="photos", Key="key", Body=b"text")
    check_equal((outcome(alt.get_object, Bucket="photos", Key="key"), outcome(alt.list_objects_v2, Bucket="nowhere"),
                 outcome(apart.list_objects_v2, Bucket="default:nowhere"), outcome(iam.list_buckets)),
                ("AccessDenied", "NoSuchBucket", "AccessDenied", "AccessDenied"), "what others learn")
    passed("access", "names of buckets")


def grants(main, alt):
    main.put_object_acl(Bucket="photos", Key="key", GrantRead='emailAddress="alt@example.com"')
    check_equal(alt.get_object(Bucket="photos", Key="key")["Body"].read(), b"text", "a grant by email")
    grantee = main.get_object_acl(Bucket="photos", Key="key")["Grants"][0]["Grantee"]
    check_equal((grantee["ID"], grantee["DisplayName"]), ("alt", "alt"), "the grantee")
    policy = {"Statement": {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::alt:root"}, "Action": "s3:ListBucket",
                            "Resource": "arn:aws:s3:::photos"}}
    main.put_bucket_policy(Bucket="photos", Policy=json.dumps(policy))
    check_equal([item["Key"] for item in alt.list_objects_v2(Bucket="photos")["Contents"]], ["key"], "a policy for the account")
    passed("access", "grants to the second account")


def named_differences(server, main):
    """What the reference says of single tests of ceph/s3-tests."""

    def post(bucket, **fields):
        parts = [*fields.items(), ("file", "x")]
        body = "".join(f'--b\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n' for name, value in parts)
        return send(server, "POST", f"/{bucket}", {"Content-Type": "multipart/form-data; boundary=b"}, f"{body}--b--\r\n").status

    main.create_bucket(Bucket="enforced", ObjectOwnership="BucketOwnerEnforced")
    check_equal([outcome(main.put_object, Bucket="enforced", Key="key", ACL=acl) for acl in ("private", "public-read")],
                ["ok", "AccessControlListNotSupported"], "ACLs where they are disabled")
    main.create_bucket(Bucket="open", ACL="public-read-write")
    tagged = {"key": "a", "acl": "public-read", "tagging": "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>"}
    check_equal(post("open", **tagged), 204, "an anonymous form with tags")
    check_equal(main.get_object_tagging(Bucket="open", Key="a")["TagSet"], [{"Key": "k", "Value": "v"}], "its tags")
    for bucket, effect, action in (("open", "Deny", "s3:PutObjectTagging"), ("enforced", "Allow", "s3:PutObject")):
        statement = {"Effect": effect, "Principal": "*", "Action": action, "Resource": f"arn:aws:s3:::{bucket}/*"}
        main.put_bucket_policy(Bucket=bucket, Policy=json.dumps({"Statement": statement}))
        check_equal([post(bucket, key="b"), post(bucket, key="b", tagging=tagged["tagging"])], [204, 403], f"with {statement}")
    policy = base64.b64encode(b'{"expiration": "2099-01-01 12:00:00.5+00:00", "conditions": [{"bucket": "photos"}, {"key": "c"}]}')
    signature = base64.b64encode(hmac.digest(ROOT.secret_key.encode(), policy, "sha1")).decode()
    check_equal(post("photos", key="c", AWSAccessKeyId=ROOT.access_key, policy=policy.decode(), signature=signature), 204,
                "an expiration with a space")
    passed("access", "the named differences from ceph/s3-tests")


def renames_and_appends(server, main):
    """This boto3 may be older than both."""
    raw = S3("127.0.0.1", server.port, ROOT)

    def send(key, headers, body=b"", query=()):
        answer = raw.request("PUT", f"/photos/{key}", query=query, headers=headers, body=body)
        return answer.status, answer.error_code()

    for size in (10, 6 * 1024 * 1024):  # inline, and in blocks
        data = bytes(i % 251 for i in range(size))
        check_equal([send("log", {"x-amz-write-offset-bytes": str(at)}, data) for at in (0, size, size)],
                    [(200, ""), (200, ""), (400, "InvalidWriteOffset")], "appends")
        check(main.get_object(Bucket="photos", Key="log")["Body"].read() == data * 2, "the bytes of both, in order")
        check(main.get_object(Bucket="photos", Key="log", Range=f"bytes={size - 3}-{size + 2}")["Body"].read() ==
              data[-3:] + data[:3], "a range over the seam")
        check_equal(send("new%20name", {"x-amz-rename-source": "log"}, query=[("renameObject", "")]), (200, ""), "a renaming")
        check_equal(outcome(main.get_object, Bucket="photos", Key="log"), "NoSuchKey", "the old name")
        check(main.get_object(Bucket="photos", Key="new name")["Body"].read() == data * 2, "the new name")
    passed("objects", "appends and new names")


def body(server, _):
    accounts = make_accounts(server)
    main, alt, apart, iam = (client(server, accounts[name]) for name in ("main", "alt", "apart", "iam-user"))
    names(main, alt, apart, iam)
    grants(main, alt)
    named_differences(server, main)
    renames_and_appends(server, main)


client_test(body)
