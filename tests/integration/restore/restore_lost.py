"""The only drive's blocks are destroyed. A restore in place repairs every kind of object that the scrub lists."""

import os

from disaster import Repository, flush, restore
from outcome import check, check_equal, run_test, wait_until
from scrubbing import JOB_FAILED, PATIENCE, lost, put_every_kind, scrub
from server import Server
from tenancy import Admin


def body(directory):
    with Server(directory / "server", drives=1, arguments=["--customer-keys-over-http", "yes"]) as server:
        admin = Admin(server)
        count = put_every_kind(server, admin)
        server.s3().delete("plain", "was customer")
        Repository(directory).add(server)
        flush(server)
        for path in server.drives[0].rglob("*.seg"):
            with open(path, "r+b") as segment:
                for offset in range(8192, path.stat().st_size - 8, 20_000):
                    os.pwrite(segment.fileno(), b"damaged!", offset)
        check(scrub(admin, "--deep", code=JOB_FAILED)["lostObjects"] > 10, "the damage has hit few objects")
        for bucket in ("plain", "other", "acme:backups"):
            restore(server, "--bucket", bucket, "--in-place", "--at", "latest", "--yes")
        wait_until(lambda: not lost(admin), PATIENCE, "no object is listed as lost", step=0.5)
        check_equal(scrub(admin, "--deep")["verifiedObjects"], count, "the verified objects")


run_test(body)
