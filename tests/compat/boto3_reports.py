"""boto3, unmodified: access logs and inventories, set as AWS's guides say and read as tools for AWS read them. Days are short."""

import csv
import gzip
import io
import json
import re

from client import client_test
from outcome import check, check_equal, wait_until
from score import passed
from server import ROOT

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

PATIENCE = 90
POLICY = {"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": {"Service": service}, "Action": "s3:PutObject", "Resource": "arn:aws:s3:::reports/*",
     "Condition": {"ArnLike": {"aws:SourceArn": "arn:aws:s3:::data"}, "StringEquals": {"aws:SourceAccount": "default"}}}
    for service in ("logging.s3.amazonaws.com", "s3.amazonaws.com")]}
# The fields of AWS's documentation, as log analysers take a line apart.
LINE = re.compile(r'(\S+) (\S+) \[(.*?)\] (\S+) (\S+) (\S+) (\S+) (\S+) ("[^"]*"|-) (-|[0-9]*) (\S+) (\S+) (\S+) (\S+) (\S+) '
                  r'("[^"]*"|-) ("[^"]*"|-) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+) (\S+)$')


def keys(s3, prefix):
    return [entry["Key"] for entry in s3.list_objects_v2(Bucket="reports", Prefix=prefix).get("Contents", [])]


def read(s3, key):
    return s3.get_object(Bucket="reports", Key=key)["Body"].read()


def access_log(s3, server):
    wanted = {"LoggingEnabled": {"TargetBucket": "reports", "TargetPrefix": "log/"}}
    s3.put_bucket_logging(Bucket="data", BucketLoggingStatus=wanted)
    check_equal(s3.get_bucket_logging(Bucket="data")["LoggingEnabled"], wanted["LoggingEnabled"], "where the bucket is logged to")
    s3.put_object(Bucket="data", Key="a b", Body=b"12345")
    s3.delete_objects(Bucket="data", Delete={"Objects": [{"Key": "x"}, {"Key": "y"}]})
    # What was written down outlives the server.
    server.stop()
    server.start()

    def operations():
        found = {}
        for key in keys(s3, "log/"):
            check(re.match(r"log/\d{4}-\d\d-\d\d-\d\d-\d\d-\d\d-[0-9A-F]{16}$", key), f"the name of a log: {key}")
            for line in read(s3, key).decode().splitlines():
                fields = LINE.match(line)
                check(fields, f"a line that AWS would not write: {line}")
                found[fields[7], fields[8]] = fields
        return found

    # The two requests may be in different log objects.
    for operation in (("REST.PUT.OBJECT", "a%20b"), ("BATCH.DELETE.OBJECT", "x"), ("BATCH.DELETE.OBJECT", "y"),
                      ("REST.POST.MULTI_OBJECT_DELETE", "-")):
        wait_until(lambda wanted=operation: wanted in operations(), PATIENCE, f"{operation} is logged", step=0.2)
    found = operations()
    put = found["REST.PUT.OBJECT", "a%20b"]
    check_equal((put[1], put[2], put[5], put[10], put[13], put[20]), ("default", "data", "default", "200", "5", "SigV4"), "the line")
    passed("settings", "an access log, over a restart")


def inventory(s3):
    for name in ("b", "ü/c"):
        s3.put_object(Bucket="data", Key=name, Body=b"1")
    wanted = {"Id": "daily", "IsEnabled": True, "IncludedObjectVersions": "Current", "Schedule": {"Frequency": "Daily"},
              "OptionalFields": ["Size", "ETag", "StorageClass", "EncryptionStatus", "ChecksumAlgorithm"],
              "Destination": {"S3BucketDestination": {"Bucket": "arn:aws:s3:::reports", "Format": "CSV", "Prefix": "lists"}}}
    s3.put_bucket_inventory_configuration(Bucket="data", Id="daily", InventoryConfiguration=wanted)
    got = s3.get_bucket_inventory_configuration(Bucket="data", Id="daily")["InventoryConfiguration"]
    check_equal(got, wanted, "the inventory")
    listed = s3.list_bucket_inventory_configurations(Bucket="data")["InventoryConfigurationList"]
    check_equal(listed, [wanted], "the list of inventories")

    def manifests():
        return [key for key in keys(s3, "lists/data/daily/") if key.endswith("manifest.checksum")]

    wait_until(manifests, PATIENCE, "an inventory is written")
    manifest = json.loads(read(s3, manifests()[0].replace("checksum", "json")))
    names = manifest["fileSchema"].split(", ")
    rows = [dict(zip(names, row)) for file in manifest["files"]
            for row in csv.reader(io.StringIO(gzip.decompress(read(s3, file["key"])).decode()))]
    check_equal([row["Key"] for row in rows], ["a%20b", "b", "%C3%BC/c"], "what is listed")
    check_equal(rows[0], {"Bucket": "data", "Key": "a%20b", "Size": "5", "ETag": "827ccb0eea8a706c4c34a16891f84e7b",
                          "StorageClass": "STANDARD", "EncryptionStatus": "SSE-S3", "ChecksumAlgorithm": rows[0]["ChecksumAlgorithm"]},
                "a row")
    s3.delete_bucket_inventory_configuration(Bucket="data", Id="daily")
    passed("settings", "an inventory")


def body(server, _):
    s3 = boto3.client("s3", endpoint_url=f"http://127.0.0.1:{server.port}", aws_access_key_id=ROOT.access_key,
                      aws_secret_access_key=ROOT.secret_key, region_name=ROOT.region,
                      config=Config(s3={"addressing_style": "path"}))
    for bucket in ("data", "reports"):
        s3.create_bucket(Bucket=bucket)
    try:
        s3.put_bucket_logging(Bucket="data", BucketLoggingStatus={"LoggingEnabled": {"TargetBucket": "nowhere", "TargetPrefix": ""}})
        check(False, "a log needs a bucket that takes it")
    except ClientError as error:
        check_equal(error.response["Error"]["Code"], "InvalidTargetBucketForLogging", "a bucket that does not exist")
    s3.put_bucket_policy(Bucket="reports", Policy=json.dumps(POLICY))
    access_log(s3, server)
    inventory(s3)


client_test(body, arguments=["--access-logs-interval", "2", "--lifecycle-day", "4"])
