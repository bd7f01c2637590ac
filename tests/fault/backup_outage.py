"""A backup's target is away for longer than the cluster keeps changes. The cluster frees what it held, and the backup scans again,
reads only what is new, and reports the gap. The daily prune then runs by itself."""

import json

from disaster import Repository
from disk_tenant import succeeds
from operator_cli import problems
from outcome import check, check_equal, run_test, wait_until
from payload import stream
from server import ROOT, Server
from shifted import DAY, ShiftedClient, shifted_environment

LATER = 9 * DAY


def body(directory):
    repository = Repository(directory)
    with Server(directory / "server", drives=3, arguments=["--gc-grace", "1s"]) as server:
        s3 = server.s3()
        succeeds(s3.create_bucket("data"))
        succeeds(s3.put("data", "old", stream(1, 300_000)))
        repository.add(server)
        away = repository.path.rename(directory / "away")
        succeeds(s3.put("data", "new", stream(2, 400_000)))
        succeeds(s3.put("data", "new", b"12345"))
        server.stop()
        server.environment.update(shifted_environment(LATER))
        server.start()
        client = ShiftedClient("127.0.0.1", server.admin_port, ROOT, LATER)

        def ask(path, method="GET"):
            return json.loads(succeeds(client.request(method, f"/admin/v1/{path}")).body)

        ask("clock/accept", "POST")
        wait_until(lambda: server.metric_sum("gabion_gc_entries_total") > 0, 120, "the held version is freed", step=0.2)
        wait_until(lambda: server.metric_sum("gabion_backup_lag_seconds") >= LATER, 30, "the metrics show the lag", step=0.2)
        away.rename(repository.path)
        number = ask("backups/main/now", "POST")["number"]
        wait_until(lambda: ask("backups/main")["flushesDone"] >= number, 120, "the backup has caught up", step=0.2)
        check("BACKUP_GAP" in problems(ask("cluster")), "the gap is not reported")
        check_equal(server.metric_sum("gabion_backup_bytes_total"), 5, "the bytes that the second scan has read")
        pruned = wait_until(lambda: ask("backups/main").get("prune"), 120, "the daily prune has run", step=0.2)
        check("error" not in pruned, f"the prune has failed: {pruned}")
        check_equal(len(ask("backups/main/points")["items"]), 2, "the ranges before and after the gap")

        server.stop()
        server.environment.update(shifted_environment(LATER + 8 * DAY))
        server.start()
        client.close()
        client.shift = LATER + 8 * DAY
        ask("clock/accept", "POST")
        wait_until(lambda: "BACKUP_GAP" not in problems(ask("cluster")), 60, "the gap is no longer reported after a week", step=0.2)


if __name__ == "__main__":
    run_test(body)
