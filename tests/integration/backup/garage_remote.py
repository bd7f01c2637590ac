"""A real Garage as the place of a backup, the target of replication and the source of an import. The argument is where it is
installed."""

import os
import sys
from pathlib import Path

from backups import check_saved
from disaster import Repository, flush
from operator_cli import admin
from outcome import at_end, check, run_test
from peer_servers import KINDS, install
from replication import MIB, add_remote, drain, must, put_rules, rule, versioned_bucket
from server import Server

CONTENT = os.urandom(MIB)


def body(directory):
    garage = KINDS["garage", 1](install("garage", Path(sys.argv[1])), directory / "garage")
    at_end.append(garage.stop)
    garage.start()
    far = garage.s3()
    for bucket in ("backups", "replica", "source"):
        must(far.create_bucket(bucket))
    must(far.put("source", "key", CONTENT))
    with Server(directory / "server", 1) as server:
        s3 = server.s3()
        add_remote(server, "far", f"http://{garage.host}:{garage.port}", "--tenant", "default", credentials=garage.credentials)

        admin(server, "import", "start", "far", "--tenant", "default", "--bucket", "source", "--wait")
        check(must(s3.get("source", "key")).body == CONTENT, "the imported object has other bytes")

        versioned_bucket(s3, "docs")
        must(put_rules(s3, "docs", rule("far:replica")))
        must(s3.put("docs", "key", CONTENT))
        drain(server, "docs")
        check(must(far.get("replica", "key")).body == CONTENT, "the replica has other bytes")

        admin(server, "backup", "add", "main", "far/backups", "--passphrase-file", str(Repository(directory).passphrase))
        flush(server)
        check_saved(server, "source", "on Garage")


run_test(body)
