"""pgBackRest, unmodified, with its repository in a bucket: WAL archiving, full and incremental backups, expiry, and a restore
that PostgreSQL recovers from. pgBackRest speaks only TLS."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from client import Client
from outcome import at_end, check, check_equal, need, run_test, wait_until
from s3 import S3, unverified_tls
from score import passed
from server import ROOT, Server

# PostgreSQL refuses to run as root.
AS_USER = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"] if os.geteuid() == 0 else []
SETTINGS = """[global]
repo1-type=s3
repo1-path=/repo
repo1-s3-bucket=backups
repo1-s3-endpoint=localhost
repo1-storage-port={port}
repo1-storage-ca-file={work}/certificate.pem
repo1-s3-region=us-east-1
repo1-s3-uri-style=path
repo1-s3-key={key.access_key}
repo1-s3-key-secret={key.secret_key}
repo1-retention-full=1
repo1-bundle=y
compress-type=none
start-fast=y
log-level-file=off
lock-path={work}/lock
spool-path={work}/spool

[main]
pg1-path={work}/data
pg1-socket-path={work}
"""


class Database(Client):
    """It listens only on a socket in its own directory."""

    def __init__(self, server, work):
        super().__init__(server, work, {"PGBACKREST_CONFIG": str(work / "pgbackrest.conf"), "PGBACKREST_STANZA": "main",
                                        "PGDATA": str(work / "data"), "PGHOST": str(work)})
        programs = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"))
        check(programs, "PostgreSQL is not installed: run tools/setup full")
        self.environment["PATH"] += f":{programs[-1].parent}"

    def __call__(self, *command):
        return self.run(*AS_USER, *command).strip()

    def sql(self, statement):
        return self("psql", "--no-align", "--tuples-only", "--command", statement, "postgres")

    def start(self):
        options = f"-c listen_addresses= -k {self.directory} -c archive_mode=on -c archive_command='pgbackrest archive-push %p'"
        self("pg_ctl", "start", "--wait", "--log", "postgres.log", "--options", options)

    def stop(self):
        if (self.directory / "data/postmaster.pid").exists():
            self("pg_ctl", "stop", "--wait", "--mode", "fast")


def back_up_and_restore(database, s3):
    database("initdb", "--no-sync")
    database.start()
    database("pgbackrest", "stanza-create")
    database.sql("CREATE TABLE numbers AS SELECT generate_series(1, 100000) AS n")
    for kind in ("full", "full", "incr"):
        database("pgbackrest", "backup", f"--type={kind}")
    check_equal(sum(key.endswith("/backup.manifest") for key in s3.list("backups")), 2, "the backups after the first has expired")
    passed("files", "full and incremental backups, and expiry")
    database.sql("DELETE FROM numbers WHERE n > 1000")
    database("pgbackrest", "check")  # archives that change
    database.stop()
    shutil.rmtree(database.directory / "data")
    database("pgbackrest", "restore")
    database.start()
    wait_until(lambda: database.sql("SELECT pg_is_in_recovery()") == "f", 120, "the recovery ends", step=0.3)
    check_equal(database.sql("SELECT sum(n) FROM numbers"), "500500", "the restored table")
    passed("files", "restore with archived WAL")


def body(directory):
    work = Path(tempfile.mkdtemp(prefix="gabion-postgres-"))  # the test's own directory is closed to other users
    certificate, key = work / "certificate.pem", directory / "key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    with Server(directory / "server", arguments=["--tls-certificate", str(certificate), "--tls-key", str(key)]) as server:
        s3 = S3("127.0.0.1", server.port, ROOT, tls=unverified_tls())
        s3.create_bucket("backups")
        (work / "pgbackrest.conf").write_text(SETTINGS.format(port=server.port, work=work, key=ROOT))
        if AS_USER:
            shutil.chown(work, "postgres")
        database = Database(server, work)
        at_end.extend([database.stop, lambda: shutil.rmtree(work)])
        back_up_and_restore(database, s3)
        database.stop()


need("pgbackrest")
run_test(body)
