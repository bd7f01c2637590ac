"""Running out of file descriptors fails no drive. Connections are capped below the open file limit on every port; if descriptors run
out all the same, disk operations wait, liveness fails while that lasts, and the node recovers without a restart. Liveness also
fails once all drives are lost."""

import resource
import shutil
import socket
import sys

from load import KIB, check_sweep, put_all
from outcome import check, check_equal, run_test, say, skip, wait_until
from s3 import S3
from scenario import BUCKET, filled
from server import ROOT, binary, free_port, pause

LIMIT = 1024
FLOOD = 1100  # idle connections on each port
DRIVE_TIMEOUT = 5
SIZES = (300, 200 * KIB)
WITH_LIMIT = f"""import os, resource, sys
resource.setrlimit(resource.RLIMIT_NOFILE, ({LIMIT}, {LIMIT}))
os.execv(sys.argv[1], sys.argv[1:])"""


def check_healthy(server, ledger, when):
    put_all(ledger, server.s3(), BUCKET, SIZES, prefix=when.replace(" ", "-"))
    check_sweep(ledger, server.s3(), when)
    check_equal(server.metric_sum("gabion_drive_up"), len(server.drives), f"drives in use {when}")
    errors = [record for record in server.log_records() if record["level"] == "error"]
    check_equal(errors, [], f"errors in the log {when}")


def flood(server, ledger, cluster_port):
    ports = (server.port, server.admin_port, cluster_port)
    idle = [socket.create_connection(("127.0.0.1", port), 30) for port in ports for _ in range(FLOOD)]
    pause(3)  # the drives are examined every two seconds
    check_healthy(server, ledger, "during the flood")
    check_equal(server.metrics()["gabion_shortage_retries"], 0, "disk operations that found no descriptor")
    for connection in idle:
        connection.close()


def exhaust(server, ledger):
    """Lowers the limit of the running server, as when the whole system runs out of descriptors."""
    probes = [server.s3(), S3("127.0.0.1", server.admin_port, ROOT)]  # connected now, because nothing is accepted later

    def liveness():
        return [probe.send("GET", "/health/live", {"host": "x"}).status for probe in probes]

    check_equal(liveness(), [200, 200], "liveness before the shortage")
    resource.prlimit(server.pid(), resource.RLIMIT_NOFILE, (3, LIMIT))
    wait_until(lambda: liveness() == [503, 503], 60, "liveness fails during a lasting shortage", step=0.2)
    pause(1.5)  # long enough for the waiting drives to be taken for hung
    resource.prlimit(server.pid(), resource.RLIMIT_NOFILE, (LIMIT, LIMIT))
    wait_until(lambda: liveness() == [200, 200], 30, "liveness returns")
    check_healthy(server, ledger, "after the shortage")


def lose_all_drives(server):
    for drive in server.drives:
        check_equal(server.admin("/health/live")[0], 200, "liveness while a drive is left")
        shutil.move(drive / "gabion.drive", drive / "moved")
    wait_until(lambda: server.admin("/health/live")[0] == 503, 60, "liveness fails without drives", step=0.2)
    check(b"restart needed" in server.admin("/health/live")[2], "the answer says what to do")
    say("a node without drives is not live")


def body(directory):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard < 3 * FLOOD + 100:
        skip("descriptors", f"only {hard} are allowed")
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    cluster_port = free_port()
    arguments = ["--threads", "2", "--drive-timeout", str(DRIVE_TIMEOUT), "--cluster-listen", f"127.0.0.1:{cluster_port}"]
    command = [sys.executable, "-c", WITH_LIMIT, binary()]
    server, ledger = filled(directory / "server", count=1, sizes=SIZES, arguments=arguments, command=command)
    flood(server, ledger, cluster_port)
    exhaust(server, ledger)
    server.restart()
    check_sweep(ledger, server.s3(), "after a restart")
    lose_all_drives(server)
    server.kill()


if __name__ == "__main__":
    run_test(body)
