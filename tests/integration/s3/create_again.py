"""Making one's own bucket again is an error, but with `--create-again yes`, and then it loses nothing."""

from outcome import check_equal, run_test
from s3 import S3
from server import ROOT, Server


def body(directory):
    for name, arguments, status in (("default", [], 409), ("yes", ["--create-again", "yes"], 200)):
        with Server(directory / name, drives=1, arguments=arguments) as server:
            s3 = S3("127.0.0.1", server.port, ROOT)
            s3.create_bucket("bucket")
            s3.put("bucket", "key", b"kept")
            check_equal(s3.create_bucket("bucket").status, status, f"{name}: the second time")
            check_equal(s3.get("bucket", "key").body, b"kept", f"{name}: what was in it")


run_test(body)
