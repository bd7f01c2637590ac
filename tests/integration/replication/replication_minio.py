"""Replication to a real MinIO: every kind of object, changes of attributes, and crashes of both sides without duplicates."""

import sys

from minio_server import MINIO_ROOT, Minio, installed
from operator_cli import admin
from outcome import check, run_test, say, wait_until
from replication import (add_remote, change_attributes, check_kinds, check_same_histories, drain, must, put_rules, rule, standing,
                         versioned_bucket, write_kinds)  # fmt: skip
from s3 import S3, Credentials
from server import Server

KEYS = ["a b+c&d=e?#%41", "ünï/ключ/鍵", "<x>\"'"]  # that MinIO can store
REGION = "eu-test-1"


def body(directory):
    minio = Minio(installed(sys.argv[1]), directory / "minio", {"MINIO_SITE_REGION": REGION}).start()
    target = S3("127.0.0.1", minio.port, Credentials(MINIO_ROOT.access_key, MINIO_ROOT.secret_key, REGION))
    with Server(directory / "gabion", drives=3) as server:
        for client in (server.s3(), target):
            versioned_bucket(client, "data", lock=True)
        add_remote(server, "minio", minio.endpoint, "--tenant", "default", credentials=MINIO_ROOT)
        write_kinds(server.s3(), "data", "before/", KEYS)
        must(put_rules(server.s3(), "data", rule("minio:data")))
        drain(server, "data")
        write_kinds(server.s3(), "data", "after/", KEYS)
        drain(server, "data")
        for prefix in ("before/", "after/"):
            check_kinds(server.s3(), target, "data", prefix)
        change_attributes(server, target, "data", "after/")

        say("crashes")
        minio.stop()
        target.close()
        source = server.s3()
        for number in range(900):
            key = f"many/{number % 50}"
            must(source.delete("data", key) if number // 50 % 3 == 2 else source.put("data", key, b"%d" % number))
        wait_until(lambda: standing(server, "data")["state"] == "waiting", 60, "the outage shows", step=0.2)
        before = server.metric_sum("gabion_replication_sent_objects_total")
        minio.start()
        wait_until(lambda: server.metric_sum("gabion_replication_sent_objects_total") > before + 200, 120, "versions are sent")
        server.kill()
        server.start()
        drain(server, "data")
        admin(server, "replication", "resync", "data", "--wait=120")
        check_same_histories(server.s3(), target, "data", times=False)

        say("a key that MinIO refuses")
        must(server.s3().put("data", "dots/../x", b"x"))
        drain(server, "data", code=10)
        check("XMinioInvalid" in admin(server, "replication", "failed").stdout, "MinIO's refusal is not shown")


if __name__ == "__main__":
    run_test(body)
