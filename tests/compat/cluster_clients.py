"""boto3, the AWS CLI, rclone and restic, with their defaults, work on a cluster of six nodes whose leaders are killed and whose nodes are
restarted: none of them ever fails, as their own retries hide whatever happens. A client without retries sees errors that say "try
again", for five seconds at most. Everything that was acknowledged is there in the end."""

import hashlib
import itertools
import threading
import time

from balancer import Balancer
from client import MIB, Client, check_same_tree, write_file, write_tree
from cluster import Cluster
from outcome import check, check_equal, need, run_test, say
from payload import stream
from server import pause

import boto3
from boto3.s3.transfer import TransferConfig
from botocore.config import Config
from botocore.exceptions import ClientError, HTTPClientError

GAP_SECONDS = 5
BUCKETS = ("boto3", "aws", "rclone", "restic", "watched")


class Users:
    """One thread for each client, which does its work again and again until stop()."""

    def __init__(self, *works):
        self.stopped, self.problems, self.rounds = threading.Event(), [], {}
        self.threads = [threading.Thread(target=self._run, args=(work,), daemon=True) for work in works]
        for thread in self.threads:
            thread.start()

    def _run(self, work):
        try:
            for number in itertools.count():
                if self.stopped.is_set():
                    return
                work(number)
                self.rounds[work.__qualname__.split(".")[0]] = number + 1
        except Exception as error:  # whatever it is, the client has failed
            self.problems.append(f"{work.__qualname__.split('.')[0]}: {type(error).__name__}: {error}")

    def stop(self):
        self.stopped.set()
        for thread in self.threads:
            thread.join(240)
            check(not thread.is_alive(), "a client hangs")
        check(not self.problems, "; ".join(self.problems))


class Boto3:
    def __init__(self, s3, directory):
        self.s3, self.directory, self.digests = s3, directory, {}

    def work(self, number):
        key, data = f"key{number % 30}", stream(number, (300, 20_000, 200_000, 1 * MIB)[number % 4])
        self.s3.put_object(Bucket="boto3", Key=key, Body=data)
        self.digests[key] = hashlib.sha256(data).digest()
        self.check(f"key{number * 7 % 30}")
        if number % 10 == 0:
            data = write_file(self.directory / "boto3.bin", 11 * MIB, number)
            self.s3.upload_file(str(data), "boto3", "large", Config=TransferConfig(multipart_chunksize=5 * MIB))
            self.digests["large"] = hashlib.sha256(data.read_bytes()).digest()

    def check(self, key):
        if key in self.digests:
            data = self.s3.get_object(Bucket="boto3", Key=key)["Body"].read()
            check(hashlib.sha256(data).digest() == self.digests[key], f"{key} has other bytes")

    def check_all(self):
        for key in self.digests:
            self.check(key)


class Watcher:
    """Does not try again, and notes for how long it could do nothing."""

    def __init__(self, s3):
        self.s3, self.success, self.gap, self.refusals = s3, time.monotonic(), 0.0, 0

    def work(self, number):
        try:
            self.s3.put_object(Bucket="watched", Key=f"key{number % 10}", Body=b"%d" % number)
            self.gap, self.success = max(self.gap, time.monotonic() - self.success), time.monotonic()
        except ClientError as error:
            status = error.response["ResponseMetadata"]["HTTPStatusCode"]
            check(status in (500, 503), f"an error that says nothing of trying again: {error}")
            self.refusals += 1
        except HTTPClientError:  # the connection was refused or broke off
            self.refusals += 1
        pause(0.05)


class Aws:
    def __init__(self, client):
        self.client = client

    def run(self, *arguments):
        return self.client.run("/usr/bin/aws", "--endpoint-url", self.client.server.endpoint, "s3", *arguments)

    def work(self, number):
        file = write_file(self.client.directory / f"aws/{number}", (1000, 9 * MIB)[number % 2], number)
        self.run("cp", "--quiet", file, f"s3://aws/{number}")

    def check_all(self):
        self.run("sync", "--quiet", "s3://aws", "aws.back")
        check_same_tree(self.client.directory / "aws.back", self.client.directory / "aws", "what aws copied")


class Rclone:
    def __init__(self, client):
        self.client, self.tree = client, client.directory / "rclone"
        write_tree(self.tree, large=9 * MIB)

    def run(self, *arguments):
        self.client.run("rclone", "--s3-provider", "Other", "--s3-env-auth", "--s3-endpoint", self.client.server.endpoint, *arguments)

    def work(self, number):
        write_file(self.tree / f"changed/{number % 5}", 300_000, number)
        self.run("sync", self.tree, ":s3:rclone/tree")

    def check_all(self):
        self.run("check", "--download", self.tree, ":s3:rclone/tree")


class Restic:
    def __init__(self, client):
        self.client, self.tree, self.backups = client, client.directory / "restic", 0
        write_tree(self.tree, large=9 * MIB)
        self.run("init")

    def run(self, *arguments):
        return self.client.run("restic", "-r", f"s3:{self.client.server.endpoint}/restic", *arguments)

    def work(self, number):
        write_file(self.tree / f"changed/{number % 5}", 300_000, number)
        self.run("backup", self.tree)
        self.backups += 1

    def check_all(self):
        self.run("check", "--read-data")
        check_equal(self.run("snapshots", "--json").count('"short_id"'), self.backups, "snapshots")
        self.run("restore", "latest", "--target", "restored")
        check_same_tree(self.client.directory / f"restored/{self.tree}", self.tree, "what restic has kept")


def body(directory):
    with Cluster(directory / "cluster", nodes=6) as cluster:
        work = directory / "work"
        work.mkdir()
        keys = cluster.credentials()
        front = Balancer(node["endpoint"] for node in cluster.nodes.values())
        client = Client(front, work, {"AWS_ACCESS_KEY_ID": keys.access_key, "AWS_SECRET_ACCESS_KEY": keys.secret_key,
                                      "RESTIC_PASSWORD": "test", "RCLONE_CONFIG": str(work / "rclone.conf"),
                                      "RESTIC_CACHE_DIR": str(work / "cache")})
        make = dict(endpoint_url=front.endpoint, region_name="us-east-1", aws_access_key_id=keys.access_key,
                    aws_secret_access_key=keys.secret_key)
        s3 = boto3.client("s3", **make)
        for bucket in BUCKETS:
            s3.create_bucket(Bucket=bucket)
        users = [Boto3(s3, work), Aws(client), Rclone(client), Restic(client)]
        watcher = Watcher(boto3.client("s3", **make, config=Config(retries={"max_attempts": 0}, read_timeout=12)))
        load = Users(*(user.work for user in [*users, watcher]))
        for name in list(cluster.nodes)[:4]:
            victim = cluster.leader()
            cluster.kill(victim)
            pause(3)
            cluster.start(victim)
            cluster.wait_up()
            cluster.kill(name, signal="TERM")
            cluster.start(name)
            cluster.wait_up()
        load.stop()
        say(f"four leaders killed and four nodes restarted: rounds of work {load.rounds}; without retries {watcher.refusals} errors, and "
            f"{watcher.gap:.1f} s without a success")
        check(len(load.rounds) == 5, "not every client got something done")
        check(watcher.gap <= GAP_SECONDS, f"nothing succeeded for {watcher.gap:.1f} s")
        for user in users:
            user.check_all()


if __name__ == "__main__":
    need("aws", "rclone", "restic")
    run_test(body)
