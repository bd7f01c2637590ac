"""Storage classes on six drives, with boto3 and a lifecycle clock whose days are two seconds long: an operator defines one, clients
store in it and copy into it, rules move what is old, large and in parts, and everything stays readable without a drive."""

import hashlib
import json
import os
import subprocess

from outcome import check, check_equal, run_test, say, wait_until
from server import ROOT, Server, binary, clean_environment

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

BUCKET = "archive"
ARGUMENTS = ["--lifecycle-day", "2", "--lifecycle-interval", "1", "--customer-keys-over-http", "yes"]
MIB = 1 << 20
PATIENCE = 60


def admin(server, *words, code=0):
    environment = {**clean_environment(server.directory), "GABION_ROOT_ACCESS_KEY": ROOT.access_key,
                   "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
    done = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, "--json", *words], env=environment,
                          capture_output=True, text=True, timeout=60, check=False)
    check_equal(done.returncode, code, f"gabion admin {' '.join(words)}: {done.stdout}{done.stderr}")
    return json.loads(done.stdout) if done.stdout else None


def classes(server):
    return {item["name"]: item for item in admin(server, "class", "ls")["items"]}


def connect(server):
    return boto3.client("s3", endpoint_url=f"http://127.0.0.1:{server.port}", aws_access_key_id=ROOT.access_key,
                        aws_secret_access_key=ROOT.secret_key, region_name=ROOT.region,
                        config=Config(s3={"addressing_style": "path"}, retries={"max_attempts": 8}))


def refused(call, **arguments):
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return None


def class_of(s3, key, **more):
    return s3.head_object(Bucket=BUCKET, Key=key, **more).get("StorageClass", "STANDARD")


def upload_in_parts(s3, key, parts):
    upload = s3.create_multipart_upload(Bucket=BUCKET, Key=key)["UploadId"]
    done = [{"PartNumber": number, "ETag": s3.upload_part(Bucket=BUCKET, Key=key, UploadId=upload, PartNumber=number,
                                                           Body=part)["ETag"]} for number, part in enumerate(parts, 1)]
    s3.complete_multipart_upload(Bucket=BUCKET, Key=key, UploadId=upload, MultipartUpload={"Parts": done})


def body(directory):
    with Server(directory / "server", drives=6, arguments=ARGUMENTS) as server:
        s3 = connect(server)
        s3.create_bucket(Bucket=BUCKET)
        transition = {"ID": "old", "Filter": {"Prefix": "old/"}, "Status": "Enabled",
                      "Transitions": [{"Days": 1, "StorageClass": "STANDARD_IA"}]}
        rules = {"Bucket": BUCKET, "LifecycleConfiguration": {"Rules": [transition]}}
        check_equal(refused(s3.put_object, Bucket=BUCKET, Key="a", Body=b"x", StorageClass="STANDARD_IA"), "InvalidStorageClass",
                    "an object in a class that there is not")
        check_equal(refused(s3.put_bucket_lifecycle_configuration, **rules), "InvalidStorageClass", "a rule to there")

        admin(server, "class", "set", "STANDARD_IA", "7+2", "--yes", code=5)  # nine drives
        plan = admin(server, "class", "set", "STANDARD_IA", "3+3", "--dry-run")
        admin(server, "class", "set", "STANDARD_IA", "3+3", "--plan-id", plan["id"])
        admin(server, "class", "set", "STANDARD_IA", "3+3", "--yes", code=1)
        check_equal(classes(server)["STANDARD_IA"]["code"], "3+3", "the new class")
        say("a class is defined")

        data = {"old/plain": os.urandom(3 * MIB), "old/customer": os.urandom(MIB), "old/parts": os.urandom(11 * MIB),
                "young": os.urandom(MIB)}
        extra = {"old/customer": {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": os.urandom(32)}}
        wait_until(lambda: refused(s3.put_object, Bucket=BUCKET, Key="direct", Body=data["young"], StorageClass="STANDARD_IA") is None,
                   PATIENCE, "the gateway knows the class")
        check_equal(class_of(s3, "direct"), "STANDARD_IA", "the class of what was put there")
        s3.put_object(Bucket=BUCKET, Key="young", Body=data["young"])
        s3.put_object(Bucket=BUCKET, Key="old/plain", Body=data["old/plain"], Metadata={"colour": "blue"})
        upload_in_parts(s3, "old/parts", [data["old/parts"][:6 * MIB], data["old/parts"][6 * MIB:]])
        s3.copy_object(Bucket=BUCKET, Key="copied", CopySource=f"{BUCKET}/young", StorageClass="REDUCED_REDUNDANCY")
        check_equal(class_of(s3, "copied"), "REDUCED_REDUNDANCY", "the class of the copy")
        s3.put_object(Bucket=BUCKET, Key="old/customer", Body=data["old/customer"], **extra["old/customer"])
        old = ["old/customer", "old/parts", "old/plain"]
        before = {name: s3.head_object(Bucket=BUCKET, Key=name, **extra.get(name, {})) for name in old}

        s3.put_bucket_lifecycle_configuration(**rules)
        check_equal(s3.get_bucket_lifecycle_configuration(Bucket=BUCKET)["Rules"], [transition], "the rule that was set")
        wait_until(lambda: all(class_of(s3, name, **extra.get(name, {})) == "STANDARD_IA" for name in old), PATIENCE, "the rule has moved what is old")
        for name in old:
            after = s3.head_object(Bucket=BUCKET, Key=name, **extra.get(name, {}))
            for field in ("ETag", "LastModified", "Metadata", "ContentLength"):
                check_equal(after[field], before[name][field], f"{field} of {name}")
        check_equal(class_of(s3, "young"), "STANDARD", "the class of what no rule is about")
        check_equal(s3.get_object(Bucket=BUCKET, Key="old/parts", PartNumber=2)["Body"].read(), data["old/parts"][6 * MIB:],
                    "the second part")
        stored = classes(server)
        check_equal(stored["STANDARD_IA"]["bytes"], sum(map(len, data.values())),
                    "bytes in the class")
        check_equal(admin(server, "lifecycle", "status")["items"][0]["bucket"], BUCKET, "the bucket with rules")
        say("old objects have moved")

        admin(server, "class", "rm", "STANDARD_IA", "--yes", code=5)
        admin(server, "class", "default", "STANDARD_IA")
        wait_until(lambda: s3.put_object(Bucket=BUCKET, Key="usual", Body=data["young"]) and
                   class_of(s3, "usual") == "STANDARD_IA", PATIENCE, "the tenant's own class holds")
        admin(server, "class", "default", "STANDARD")

        # STANDARD survives any two.
        server.stop()
        for drive in server.drives[4:]:
            drive.rename(directory / f"away-{drive.name}")
        server.start()
        s3 = connect(server)
        for name, content in (*data.items(), ("direct", data["young"]), ("usual", data["young"])):
            got = s3.get_object(Bucket=BUCKET, Key=name, **extra.get(name, {}))["Body"].read()
            check(hashlib.sha256(got).digest() == hashlib.sha256(content).digest(), f"{name} is what was stored")
        say("everything is readable without two drives")


run_test(body)
