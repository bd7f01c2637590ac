"""What policies, ACLs and versions cost a GET of 1 KiB. Run by hand:

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/s3/access.py

Buckets of one server are read in short turns and in a random order, as a machine is not the same for long; each is compared with the
plain one of its round. That is read by the tenant's root and has none of the three, so nothing is evaluated. A second plain one shows
what the method makes of no difference. Server and client have a core each."""

import argparse
import contextlib
import json
import os
import random
import statistics
import subprocess

from outcome import check, run_test, say
from server import ROOT, Server, binary
from tenancy import Admin

VERSIONS = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
BUCKETS = {"plain": (), "control": (), "acls": ("acl",), "versions": ("versions",), "policies": ("policy",),
           "all": ("acl", "versions", "policy")}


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
                           "--concurrency", "64", "--duration", "150ms", "--warmup", "30ms", "--json", "--metrics",
                           f"{server.admin_endpoint}/metrics", *more], env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0, done.stdout + done.stderr)
    return json.loads(done.stdout)["server"]["operations_per_cpu_second"]


def median_with_bounds(values):
    """And between which two of the values it lies with a confidence of 95%."""
    ordered = sorted(values)
    outside = max(0, int(len(ordered) / 2 - 0.98 * len(ordered) ** 0.5))
    return statistics.median(ordered), ordered[outside], ordered[-1 - outside]


def prepare(server):
    """How to read each bucket."""
    admin = Admin(server)
    admin.run("user", "create", "reader")
    admin.run("policy", "attach", "--user", "reader", "AmazonS3FullAccess")
    reader = admin.key("key", "create", "reader")
    for bucket, features in BUCKETS.items():
        make(server.s3(), bucket, features)
    return {bucket: (server, reader if "policy" in features else ROOT, bucket) for bucket, features in BUCKETS.items()}


def body(directory):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=100)
    parser.add_argument("--other", metavar="BINARY", help="another version, whose plain bucket is read as well")
    options = parser.parse_args()
    cores = sorted(os.sched_getaffinity(0))
    with contextlib.ExitStack() as servers:
        os.sched_setaffinity(0, cores[:1])
        cases = prepare(servers.enter_context(Server(directory / "server", arguments=["--threads", "1"])))
        if options.other:
            other = servers.enter_context(Server(directory / "other", arguments=["--threads", "1"], command=[options.other]))
            for bucket in list(BUCKETS)[1:]:  # so that it has as much to look through
                read(other, ROOT, bucket)
            cases["other"] = (other, ROOT, "plain")
        os.sched_setaffinity(0, cores[-1:])
        for server, _, bucket in cases.values():
            read(server, ROOT, bucket)
        rates = [{name: read(*cases[name], "--no-prefill") for name in random.sample(list(cases), len(cases))}
                 for _ in range(options.rounds)]
    for name in cases:
        cost, low, high = median_with_bounds(100 * (1 - rate[name] / rate["plain"]) for rate in rates)
        say(f"{name:9} {statistics.median(rate[name] for rate in rates):6.0f} /CPU-s, costs {cost:4.1f}% ({low:.1f} to {high:.1f})")


if __name__ == "__main__":
    run_test(body)
