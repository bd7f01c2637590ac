"""The load by which tools/build-optimised profiles the server: small and large requests, with and without TLS, on one node and on
three. It uses only Python's standard library. A server writes its counts when it exits, so each one is stopped in order."""

import os
import subprocess

from cluster import Cluster
from nginx import make_certificate
from operator_cli import admin
from outcome import check, run_test, say
from server import ROOT, Server, binary
from swift_api import Account

# Counts, not times, so that every machine gets about the same profile: size, objects and connections.
MIX = [("1KiB", 12_000, 64), ("200", 500, 1), ("4KiB-128KiB", 2000, 32), ("1MiB", 60, 8), ("24MiB", 4, 4), ("24MiB", 1, 1)]
SINGLE_REQUESTS = 300


class Generator:
    def __init__(self, directory, endpoint, credentials=ROOT, **environment):
        self.endpoint = endpoint
        self.environment = environment | {
            "AWS_ACCESS_KEY_ID": credentials.access_key, "AWS_SECRET_ACCESS_KEY": credentials.secret_key,
            "LLVM_PROFILE_FILE": str(directory / "generator.profraw"),  # its counts stay out of the server's profile
        }

    def run(self, bucket, options):
        command = [binary(), "bench", "--endpoint", self.endpoint, "--bucket", bucket, *options.split()]
        done = subprocess.run(command, env=self.environment, capture_output=True, text=True, timeout=900, check=False)
        check(done.returncode == 0, f"gabion bench {options}: {done.stderr}{done.stdout}")

    def write_and_read(self, bucket, mix, signing=""):
        say(f"training: {bucket}")
        for size, objects, connections in mix:
            for operation in ("put", "get --no-prefill --verify", "get --no-prefill", "get --no-prefill"):
                self.run(bucket, f"--op {operation} --size {size} --objects {objects} --concurrency {connections} --once {signing}")


def other_operations(server, bucket):
    s3, swift = server.s3(), Account.of(server)
    keys = list(s3.list(bucket))
    for key in keys[-SINGLE_REQUESTS:]:
        for answer in (s3.head(bucket, key), s3.get(bucket, key, {"range": "bytes=10-99"}), s3.copy(bucket, "copy", bucket, key),
                       s3.delete(bucket, key)):
            check(answer.ok, f"{key}: {answer}")
        swift.must("PUT", f"{bucket}/swift", {}, os.urandom(1024))
        swift.must("GET", f"{bucket}/swift")
    for first in range(0, len(keys), 1000):
        check(s3.delete_many(bucket, keys[first:first + 1000]).ok, "objects are deleted")


def one_node(directory):
    with Server(directory) as server:
        generator = Generator(directory, server.endpoint)
        generator.write_and_read("plain", MIX)
        generator.run("plain", "--op list --no-prefill --objects 10000 --concurrency 4 --warmup 0 --duration 1")
        generator.run("plain", "--op multipart --size 24MiB --objects 2 --once")
        other_operations(server, "plain")
        for feature in ("dedup", "compression"):
            check(server.s3().create_bucket(feature).ok, "a bucket is created")
            admin(server, feature, "set", "on", "--bucket", feature)
            generator.write_and_read(feature, MIX[3:])


def with_tls(directory):
    directory.mkdir()
    chain, key = make_certificate(directory)
    with Server(directory, arguments=["--tls-certificate", str(chain), "--tls-key", str(key)]) as server:
        generator = Generator(directory, f"https://127.0.0.1:{server.port}", SSL_CERT_FILE=str(chain))
        generator.write_and_read("tls", MIX, "--unsigned-payload")


def three_nodes(directory):
    cluster = Cluster(directory, 3, 2).up()
    cluster.wait_jobs()
    s3 = cluster.s3("n2")
    Generator(directory, f"http://{s3.host}:{s3.port}", s3.credentials).write_and_read("cluster", MIX)
    for name in cluster.nodes:
        cluster.tool("kill", name, "--signal", "TERM")


def body(directory):
    for part in (one_node, with_tls, three_nodes):
        part(directory / part.__name__)


if __name__ == "__main__":
    run_test(body)
