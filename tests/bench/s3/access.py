"""What policies, ACLs and versions cost a GET of 1 KiB. Run by hand:

    GABION=build/release/gabion PYTHONPATH=tests/support:tests/integration python3 tests/bench/s3/access.py

Buckets of one server are read in turns, as a machine is not the same for long; each is compared with the plain one of its round. That
is read by the tenant's root and has none of the three, so nothing is evaluated."""

import argparse
import json
import os
import statistics
import subprocess

from accounts import Admin
from outcome import check, run_test, say
from server import ROOT, Server, binary

VERSIONS = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
BUCKETS = {"plain": (), "acls": ("acl",), "versions": ("versions",), "policies": ("policy",), "all": ("acl", "versions", "policy")}


def policy(bucket):
    keys, reader = f"arn:aws:s3:::{bucket}/", {"AWS": "arn:aws:iam::default:user/reader"}
    return json.dumps({"Version": "2012-10-17", "Statement": [
        {"Effect": "Allow", "Principal": reader, "Action": "s3:GetObject", "Resource": keys + "bench/*"},
        {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": keys + "public/*"},
        {"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": keys + "*",
         "Condition": {"NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"}}}]}).encode()


def make(s3, bucket, features):
    headers = {"x-amz-acl": "authenticated-read"} if "acl" in features else {"x-amz-object-ownership": "BucketOwnerEnforced"}
    answers = [s3.request("PUT", f"/{bucket}", headers=headers)]
    if "versions" in features:
        answers.append(s3.request("PUT", f"/{bucket}", [("versioning", "")], body=VERSIONS))
    if "policy" in features:
        answers.append(s3.request("PUT", f"/{bucket}", [("policy", "")], body=policy(bucket)))
    check(all(answer.ok for answer in answers), f"{bucket}: {answers}")


def read(server, credentials, bucket, *more):
    """GETs per CPU-second of the server."""
    environment = {**os.environ, "AWS_ACCESS_KEY_ID": credentials.access_key, "AWS_SECRET_ACCESS_KEY": credentials.secret_key}
    done = subprocess.run([binary(), "bench", "--op", "get", "--endpoint", server.endpoint, "--bucket", bucket, "--size", "1KiB",
                           "--concurrency", "64", "--duration", "1s", "--warmup", "0s", "--json", "--metrics",
                           f"{server.admin_endpoint}/metrics", *more], env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
    return json.loads(done.stdout)["server"]["operations_per_cpu_second"]


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=15)
    rounds = parser.parse_args().rounds
    with Server(directory / "server") as server:
        admin = Admin(server)
        admin.run("user", "create", "reader")
        admin.run("policy", "attach", "--user", "reader", "AmazonS3FullAccess")
        reader = admin.key("key", "create", "reader")
        for bucket, features in BUCKETS.items():
            make(server.s3(), bucket, features)
            read(server, ROOT, bucket)
        rates = [{bucket: read(server, reader if "policy" in features else ROOT, bucket, "--no-prefill")
                  for bucket, features in BUCKETS.items()} for _ in range(rounds)]
        for bucket in BUCKETS:
            low, median, high = statistics.quantiles(100 * (1 - rate[bucket] / rate["plain"]) for rate in rates)
            say(f"{bucket:9} {statistics.median(rate[bucket] for rate in rates):6.0f} /CPU-s, "
                f"costs {median:4.1f}% (quartiles {low:.1f}, {high:.1f})")


if __name__ == "__main__":
    run_test(body)
