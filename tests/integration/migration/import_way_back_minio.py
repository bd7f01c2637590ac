"""A bucket is replicated to the real MinIO that it is being imported from. Then MinIO loses replicas."""

import sys

from backups import JOB_FAILED
from minio_server import MINIO_ROOT, Minio, installed
from operator_cli import admin
from outcome import check, check_equal, run_test, wait_until
from replication import add_remote, check_same_histories, drain, histories, must, remove_versions, standing
from s3 import S3, Credentials
from server import Server, pause
from way_back import BUCKET, keep_a_way_back


def lost_history(server, old):
    """MinIO cannot store a version below a later one, so the resync names it, and its advice works."""
    for text in (b"one", b"two"):
        must(server.s3().put(BUCKET, "report", text))
    drain(server, BUCKET)
    remove_versions(old, BUCKET, "report", 0)
    said = admin(server, "replication", "resync", BUCKET, "--wait", code=JOB_FAILED).stderr
    check(f"report\t{histories(server.s3(), BUCKET)['report'][0][2]}" in said, said)
    check_equal(old.get(BUCKET, "report").body, b"two", "the current replica")
    remove_versions(old, BUCKET, "report", 0)
    drain(server, BUCKET, code=JOB_FAILED)
    admin(server, "replication", "resync", BUCKET, "--replicas", "--wait")
    check_same_histories(server.s3(), old, BUCKET, times=False)


def later_writes_during_an_outage(server, old, url):
    """More keys wait than are sent at once, and none may replace what a client has since written at MinIO."""
    keys = [f"outage/{number}" for number in range(50)]
    add_remote(server, "back", url, "--no-check", credentials=Credentials("wrong", "wrong secret"), verb="set")
    wait_until(lambda: server.s3().put(BUCKET, "probe", b"").ok and standing(server, BUCKET)["state"] == "waiting", 60, "the outage", step=0.5)
    for key in keys:
        must(server.s3().put(BUCKET, key, b"earlier"))
    pause(1.5)  # Last-Modified has whole seconds
    for key in keys:
        must(old.put(BUCKET, key, b"later"))
    add_remote(server, "back", url, credentials=MINIO_ROOT, verb="set")
    drain(server, BUCKET)
    check_equal({old.get(BUCKET, key).body for key in keys}, {b"later"}, "the objects at MinIO")


def body(directory):
    minio = Minio(installed(sys.argv[1]), directory / "minio").start()
    old = S3("127.0.0.1", minio.port, MINIO_ROOT)
    with Server(directory / "gabion", drives=1) as server:
        keep_a_way_back(server, old, minio.endpoint, MINIO_ROOT)
        lost_history(server, old)
        later_writes_during_an_outage(server, old, minio.endpoint.replace("127.0.0.1", "localhost"))


if __name__ == "__main__":
    run_test(body)
