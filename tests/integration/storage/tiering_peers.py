"""A remote class on a real MinIO and a real Garage, used with the AWS CLI. The argument is where they are installed."""

import os
import subprocess
import sys
from pathlib import Path

from peer_servers import KINDS, install
from operator_cli import admin
from outcome import at_end, check, check_equal, need, run_test, say, wait_until
from replication import MIB, histories, must, set_versioning
from server import ROOT, Server, clean_environment
from tiers import COLD, PATIENCE, QUICK, blocks, check_reads, define, retire, set_rule, wait_remote


def aws(server, *words):
    environment = clean_environment(server.directory) | {
        "AWS_ENDPOINT_URL": server.endpoint,
        "AWS_EC2_METADATA_DISABLED": "true",
        "AWS_ACCESS_KEY_ID": ROOT.access_key,
        "AWS_SECRET_ACCESS_KEY": ROOT.secret_key,
        "AWS_DEFAULT_REGION": ROOT.region,
    }
    return subprocess.run(["aws", "--endpoint-url", server.endpoint, *words], env=environment, capture_output=True, timeout=120, check=False)


def restore_with_cli(server, content):
    copy = ("s3", "cp", "s3://data/small", str(server.directory / "copy"))
    check(b"restore" in aws(server, *copy).stderr, "the CLI copies an archived object")
    name = ("--bucket", "data", "--key", "small")
    check_equal(aws(server, "s3api", "restore-object", *name, "--restore-request", "Days=999,GlacierJobParameters={Tier=Bulk}").returncode, 0, "restore-object")
    wait_until(lambda: aws(server, *copy).returncode == 0, PATIENCE, "the CLI copies the restored object")
    check((server.directory / "copy").read_bytes() == content, "the copy has other bytes")


def use(server, peer, keeps_versions):
    must(peer.s3().create_bucket("cold"))
    if keeps_versions:
        must(set_versioning(peer.s3(), "cold"))
    define(server, f"http://{peer.host}:{peer.port}", peer.credentials)
    s3, contents = server.s3(), {"large": os.urandom(20 * MIB), "small": os.urandom(MIB)}
    must(s3.create_bucket("data"))
    for key, content in contents.items():
        must(s3.put("data", key, content))
    set_rule(s3, "data")
    wait_remote(server, 21 * MIB)
    check_reads(s3, "data", contents)
    admin(server, "class", "verify", COLD, "--read", "100%")
    restore_with_cli(server, contents["small"])
    # A second listing may show the erased block again, between the removal of its delete marker and that of its version.
    left = wait_until(lambda: len(keys := blocks(peer.s3())) == 3 and keys, PATIENCE, "the restored block is erased")
    must(peer.s3().delete("cold", left[0]))
    check("large" in admin(server, "class", "verify", COLD, code=10).stdout, "the damaged object is not named")
    must(server.s3().delete("data", "large"))
    admin(server, "class", "recall", COLD)
    retire(server, peer.s3())
    if keeps_versions:
        check_equal(histories(peer.s3(), "cold"), {}, "the versions at the remote")


def body(directory):
    need("aws")
    for name in ("minio", "garage"):
        say(name)
        peer = KINDS[name, 1](install(name, Path(sys.argv[1])), directory / name)
        at_end.append(peer.stop)
        peer.start()
        with Server(directory / f"to-{name}", 3, QUICK) as server:
            use(server, peer, name == "minio")


run_test(body)
