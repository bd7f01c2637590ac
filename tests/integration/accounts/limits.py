"""Quotas and rates as boto3 meets them: a quota is reached, raised, freed by deletions and holds after a restart; two users
of a tenant have their own; requests over a rate are told to slow down, and bandwidth makes clients wait. And a tenant that
takes all connections keeps nobody out. The buckets of one that is suspended answer nobody."""

import json
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, UNSIGNED, object_path
from server import Server
from tenancy import Admin

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

KIB, MIB = 1024, 1024 * 1024
CONNECTIONS = 40


def client(server, credentials):
    config = Config(s3={"addressing_style": "path"}, retries={"total_max_attempts": 1}, proxies={})
    return boto3.client("s3", endpoint_url=server.endpoint, aws_access_key_id=credentials.access_key,
                        aws_secret_access_key=credentials.secret_key, region_name="us-east-1", config=config)


def outcome(call, **arguments):
    """The code of the error, or its absence."""
    try:
        call(**arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "ok"


def put(s3, key, size, bucket="photos"):
    return outcome(s3.put_object, Bucket=bucket, Key=key, Body=b"x" * size)


def quota(server, admin, root):
    s3 = client(server, root)
    s3.create_bucket(Bucket="photos")
    check_equal(put(s3, "a", 600 * KIB), "ok", "before there is a quota")
    admin.run("quota", "set", "--tenant", "acme", "--bytes", "1MiB", "--soft-bytes", "500KiB", "--buckets", "1")
    check_equal(put(s3, "b", 500 * KIB), "QuotaExceeded", "more than is left")
    check_equal(put(s3, "b", 400 * KIB), "ok", "what is left")
    check_equal(put(s3, "a", 100 * KIB), "ok", "less in the place of more")
    check_equal(put(s3, "c", 500 * KIB), "ok", "in what that has freed")
    check_equal(put(s3, "d", 100 * KIB), "QuotaExceeded", "the quota is reached")
    check_equal(outcome(s3.copy_object, Bucket="photos", Key="e", CopySource="photos/b"), "QuotaExceeded", "copies count")
    check_equal(outcome(s3.create_bucket, Bucket="more"), "TooManyBuckets", "a second bucket")
    server.restart()
    s3 = client(server, root)
    check_equal(put(s3, "d", 100 * KIB), "QuotaExceeded", "the first request after a restart")
    item = json.loads(admin.run("--json", "quota", "ls", "--tenant", "acme"))["items"][0]
    check_equal((item["storedBytes"], item["storedObjects"]), (1000 * KIB, 3), "what is stored")
    check("soft quota reached" in admin.run("quota", "get", "--tenant", "acme"), "and that it is over the soft quota")
    s3.delete_object(Bucket="photos", Key="c")
    check_equal(put(s3, "d", 100 * KIB), "ok", "freed by a deletion")
    admin.run("quota", "set", "--tenant", "acme", "--bytes", "2MiB")
    check_equal(put(s3, "c", 900 * KIB), "ok", "raised")
    admin.run("quota", "rm", "--tenant", "acme")
    check_equal(put(s3, "f", 3 * MIB), "ok", "without a quota")
    say("the quota of a tenant")


def buckets(server, admin):
    def made_at_once(credentials, prefix):
        names = [f"{prefix}-{number}" for number in range(12)]
        together = threading.Barrier(len(names), timeout=30)

        def make(name):
            s3 = S3("127.0.0.1", server.port, credentials)
            s3.request("GET", "/")  # connects
            together.wait()
            return s3.create_bucket(name)

        with ThreadPoolExecutor(len(names)) as pool:
            answers = list(pool.map(make, names))
        check_equal({answer.error_code() for answer in answers if not answer.ok}, {"TooManyBuckets"}, "what the others are told")
        return [name for name, answer in zip(names, answers) if answer.ok]

    def quotas(verb, *arguments, code=0):
        return admin.run("quota", verb, "--tenant", "maker", *arguments, code=code)

    root = admin.key("tenant", "create", "maker")
    quotas("set", "--buckets", "2")
    check_equal(len(made_at_once(root, "root")), 2, "buckets of a tenant")
    admin.run("user", "create", "--tenant", "maker", "bob")
    admin.run("policy", "attach", "--tenant", "maker", "AmazonS3FullAccess", "--user", "bob")
    bob = admin.key("key", "create", "--tenant", "maker", "bob")
    quotas("set", "--buckets", "none", "--soft-buckets", "4")
    quotas("set", "--user", "bob", "--buckets", "3", "--soft-buckets", "1")
    quotas("set", "--bucket", "root-0", "--soft-buckets", "1", code=2)
    check("soft quota reached" not in quotas("ls"), "below the soft quotas")
    his = made_at_once(bob, "bob")
    check_equal(len(his), 3, "buckets of a user")
    items = json.loads(admin.run("--json", "quota", "ls", "--tenant", "maker"))["items"]
    check_equal([item["storedBuckets"] for item in items], [5, 3], "how many the tenant and the user have")
    check_equal(quotas("ls").count("soft quota reached"), 2, "both are over their soft quotas")
    client(server, root).delete_bucket(Bucket=his[0])
    check_equal(len(made_at_once(bob, "again")), 1, "whoever deleted one of his")
    say("quotas of buckets")


def renaming(server, admin):
    root = admin.key("tenant", "create", "keeper")
    s3 = client(server, root)
    s3.create_bucket(Bucket="photos")
    s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
    check_equal(put(s3, "a", 600 * KIB), "ok", "before there is a quota")
    admin.run("quota", "set", "--tenant", "keeper", "--bytes", "1MiB")
    renamed = S3("127.0.0.1", server.port, root).request("PUT", "/photos/b", [("renameObject", "")], {"x-amz-rename-source": "a"})
    check_equal(renamed.error_code(), "QuotaExceeded", "a renaming that leaves the old version behind")


def users(server, admin, root):
    people = {}
    for name in ("ann", "bob"):
        admin.run("user", "create", "--tenant", "acme", name)
        admin.run("policy", "attach", "--tenant", "acme", "AmazonS3FullAccess", "--user", name)
        people[name] = client(server, admin.key("key", "create", "--tenant", "acme", name))
    own = Admin(server, root)  # a tenant's root sets what is within it
    own.run("quota", "set", "--tenant", "acme", "--user", "bob", "--bytes", "100KiB")
    own.run("quota", "set", "--tenant", "acme", "--bytes", "1GiB", code=5)
    own.run("quota", "ls", code=3)
    own.run("tenant", "ls", code=3)
    check_equal(put(people["bob"], "bob/1", 80 * KIB), "ok", "within his quota")
    check_equal(put(people["bob"], "bob/2", 80 * KIB), "QuotaExceeded", "over it")
    check_equal(put(people["ann"], "ann/1", 300 * KIB), "ok", "another user has none")
    people["ann"].delete_object(Bucket="photos", Key="bob/1")
    check_equal(put(people["bob"], "bob/2", 80 * KIB), "ok", "whoever deleted what he had")
    say("quotas of users")


def rates(server, admin, root):
    s3 = client(server, root)
    admin.run("limit", "set", "--tenant", "acme", "--bucket", "photos", "--requests", "1")
    codes = [put(s3, "r", 1) for _ in range(40)]
    check("SlowDown" in codes and "ok" in codes, f"requests over the rate: {codes}")
    admin.run("limit", "rm", "--tenant", "acme", "--bucket", "photos")
    admin.run("limit", "get", "--tenant", "acme", "--bucket", "photos", code=4)
    check_equal({put(s3, "r", 1) for _ in range(40)}, {"ok"}, "without a rate")
    admin.run("limit", "set", "--tenant", "acme", "--in", "1MiB", "--out", "1MiB")
    began = time.monotonic()
    check_equal(put(s3, "slow", 3 * MIB), "ok", "a body over the bandwidth is no error")
    sent = time.monotonic()
    check_equal(len(s3.get_object(Bucket="photos", Key="slow")["Body"].read()), 3 * MIB, "nor is an answer")
    check(sent - began > 1.5 and time.monotonic() - sent > 1.5, "but both take their time")
    say("rates")


def website(server, admin, root):
    s3 = client(server, root)
    s3.create_bucket(Bucket="site")
    s3.put_bucket_website(Bucket="site", WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}})
    s3.put_object(Bucket="site", Key="index.html", Body=b"page", ACL="public-read")
    admin.run("limit", "set", "--tenant", "acme", "--bucket", "site", "--requests", "1")
    check_equal(server.s3().send("GET", "/", {"host": "site.web.test"}).status, 200, "a page counts as one request")
    say("the rate of a website")


def suspension(server, admin, root):
    s3, other = client(server, root), server.s3()
    s3.create_bucket(Bucket="open")
    s3.put_object(Bucket="open", Key="page", Body=b"page", ACL="public-read")
    s3.put_bucket_website(Bucket="open", WebsiteConfiguration={"RedirectAllRequestsTo": {"HostName": "elsewhere.test"}})
    s3.put_bucket_cors(Bucket="open", CORSConfiguration={"CORSRules": [{"AllowedOrigins": ["*"], "AllowedMethods": ["GET"]}]})
    check(other.create_bucket("copies").ok, "a bucket of another tenant")

    def answers(bucket):
        path, host = f"/acme%3A{bucket}/page", {"host": f"127.0.0.1:{server.port}"}
        preflight = {**host, "origin": "http://a.test", "access-control-request-method": "GET"}
        return [answer.status for answer in (
            other.send("GET", path, host), other.request("GET", path), other.send("OPTIONS", path, preflight),
            other.request("PUT", "/copies/page", [], {"x-amz-copy-source": path}),
            other.send("GET", "/", {"host": f"{bucket}.web.test"}))]

    served = [200, 200, 200, 200, 301]
    check_equal(answers("open"), served, "an open bucket")
    absent = answers("absent")
    admin.run("tenant", "suspend", "acme")
    for bucket in ("open", "photos", "absent"):
        check_equal(answers(bucket), absent, f"bucket {bucket} of a suspended tenant")
    admin.run("tenant", "resume", "acme")
    check_equal(answers("open"), served, "after the suspension")
    say("suspension")


def slow_upload(s3, number):
    target, headers = s3.head_of("PUT", object_path("flood", str(number)), payload_hash=UNSIGNED)
    head = f"PUT {target} HTTP/1.1\r\n" + "".join(f"{k}: {v}\r\n" for k, v in headers.items()) + "content-length: 100000\r\n\r\n"
    connection = socket.create_connection((s3.host, s3.port), 20)
    connection.sendall(head.encode() + b"x")
    return connection


def connections(server, admin):
    """A tenant takes all there are, several times over; another does not notice."""
    flood = S3("127.0.0.1", server.port, admin.key("tenant", "create", "flood"))
    quiet = S3("127.0.0.1", server.port, admin.key("tenant", "create", "quiet"))
    check(flood.create_bucket("flood").ok and quiet.create_bucket("quiet").ok, "both have a bucket")
    uploads = []
    for number in range(3 * CONNECTIONS):
        uploads.append(slow_upload(flood, number))
        if number % 10 == 0:
            check_equal(quiet.clone().put("quiet", "key", b"x").status, 200, f"the quiet tenant, after {number} slow uploads")
    told = uploads[0].recv(10_000)
    check(told.startswith(b"HTTP/1.1 503 ") and b"SlowDown" in told, f"the first of the flood had to go: {told}")
    for upload in uploads:
        upload.close()
    wait_until(lambda: quiet.clone().get("quiet", "key").status == 200, 10, "all is well afterwards")
    say("connections")


def body(directory):
    with Server(directory / "server", drives=1, arguments=["--website-domain", "acme:web.test"]) as server:
        admin = Admin(server)
        root = admin.key("tenant", "create", "acme")
        quota(server, admin, root)
        buckets(server, admin)
        renaming(server, admin)
        users(server, admin, root)
        rates(server, admin, root)
        website(server, admin, root)
        suspension(server, admin, root)
    with Server(directory / "small", drives=1, arguments=["--connections", str(CONNECTIONS)]) as server:
        connections(server, Admin(server))


if __name__ == "__main__":
    run_test(body)
