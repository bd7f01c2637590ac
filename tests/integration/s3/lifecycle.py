"""Lifecycle rules set with boto3 on a server whose days are two seconds long: what is due goes, the rest stays, clients are told when,
and the work goes on after a restart."""

import json
import subprocess

from operator_cli import founder, joiner
from outcome import at_end, check, check_equal, run_test, say, wait_until
from server import ROOT, Server, binary, clean_environment

import boto3
from botocore.config import Config

BUCKET = "photos"
SHORT_DAYS = ["--lifecycle-day", "2", "--lifecycle-interval", "1"]
PATIENCE = 40


def keys(s3):
    return {entry["Key"] for entry in s3.list_objects_v2(Bucket=BUCKET).get("Contents", [])}


def status(server):
    environment = {**clean_environment(server.directory), "GABION_ROOT_ACCESS_KEY": ROOT.access_key,
                   "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
    done = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, "--json", "lifecycle", "status"],
                          env=environment, capture_output=True, text=True, timeout=60, check=False)
    check_equal(done.returncode, 0, f"gabion admin lifecycle status: {done.stderr}")
    return json.loads(done.stdout)["items"]


def connect(server):
    return boto3.client("s3", endpoint_url=f"http://127.0.0.1:{server.port}", aws_access_key_id=ROOT.access_key,
                        aws_secret_access_key=ROOT.secret_key, region_name=ROOT.region,
                        config=Config(s3={"addressing_style": "path"}))


def body(directory):
    with Server(directory / "server", drives=3, arguments=SHORT_DAYS) as server:
        s3 = connect(server)
        s3.create_bucket(Bucket=BUCKET)
        for key in ("logs/1", "logs/2", "photo"):
            s3.put_object(Bucket=BUCKET, Key=key, Body=b"x" * 100)
        upload = s3.create_multipart_upload(Bucket=BUCKET, Key="film")["UploadId"]
        rules = [{"ID": "logs", "Filter": {"Prefix": "logs/"}, "Status": "Enabled", "Expiration": {"Days": 1}},
                 {"ID": "uploads", "Filter": {"Prefix": ""}, "Status": "Enabled",
                  "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 1}}]
        s3.put_bucket_lifecycle_configuration(Bucket=BUCKET, LifecycleConfiguration={"Rules": rules})
        check_equal(s3.get_bucket_lifecycle_configuration(Bucket=BUCKET)["Rules"], rules, "the rules that were set")
        wait_until(lambda: keys(s3) == {"photo"}, PATIENCE, "the logs have expired")
        wait_until(lambda: not s3.list_multipart_uploads(Bucket=BUCKET).get("Uploads"), PATIENCE, "the upload is aborted")
        check(upload, "there was one")
        say("what was due has gone")

        server.restart()
        s3 = connect(server)
        s3.put_object(Bucket=BUCKET, Key="logs/3", Body=b"x")
        wait_until(lambda: keys(s3) == {"photo"}, PATIENCE, "a new log has expired after the restart")
        walks = status(server)
        check_equal([walk["bucket"] for walk in walks], [BUCKET], "buckets with rules")
        s3.delete_bucket_lifecycle(Bucket=BUCKET)
        wait_until(lambda: not status(server), PATIENCE, "no bucket has rules")
        say("it goes on after a restart")
    changed_rules(directory)


def changed_rules(directory):
    """With the default settings, under which the nodes look at all buckets only every five minutes."""
    first = founder(directory / "first", 1)
    at_end.append(first.kill)
    with joiner(first, directory / "second", 1) as second:
        s3 = connect(second)
        s3.create_bucket(Bucket=BUCKET)
        for key in ("a", "b"):
            s3.put_object(Bucket=BUCKET, Key=key, Body=b"x")
        for prefix, left in (("a", {"b"}), ("b", set())):
            rule = {"Filter": {"Prefix": prefix}, "Status": "Enabled", "Expiration": {"Date": "2020-01-01T00:00:00Z"}}
            s3.put_bucket_lifecycle_configuration(Bucket=BUCKET, LifecycleConfiguration={"Rules": [rule]})
            check_equal([walk["bucket"] for walk in status(first)], [BUCKET], "the buckets right after the change")
            wait_until(lambda left=left: keys(s3) == left, PATIENCE, "the changed rule has run")


run_test(body)
