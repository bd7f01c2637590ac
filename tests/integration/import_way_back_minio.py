"""A bucket is replicated to the real MinIO that it is being imported from. Then MinIO loses replicas."""

import sys

from backups import JOB_FAILED
from minio_server import MINIO_ROOT, Minio, installed
from operator_cli import admin
from outcome import check, check_equal, run_test
from replication import check_same_histories, drain, histories, must, remove_versions
from s3 import S3
from server import Server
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


def body(directory):
    minio = Minio(installed(sys.argv[1]), directory / "minio").start()
    old = S3("127.0.0.1", minio.port, MINIO_ROOT)
    with Server(directory / "gabion", drives=1) as server:
        keep_a_way_back(server, old, minio.endpoint, MINIO_ROOT)
        lost_history(server, old)


if __name__ == "__main__":
    run_test(body)
