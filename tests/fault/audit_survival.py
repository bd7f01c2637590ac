"""The audit log keeps every acknowledged change through kills and lost drives, reports a gap, and is not readable on a drive."""

import json
import re
import shutil
import tempfile
from pathlib import Path

from health import codes, wait_settled
from operator_cli import admin, audit_segments, wait_code, wait_code_gone
from outcome import at_end, check, check_equal, run_test, wait_until
from replication import must, put_document
from server import Server
from trio import Snapshot

BUCKET = "confidential"
LOGGING = ("<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix/></LoggingEnabled>"
           "</BucketLoggingStatus>")


def records(server, *selection):
    return [json.loads(line) for line in admin(server, "audit", "export", *selection).stdout.splitlines()]


def upload(server, keys, count=20):
    s3 = server.s3()
    for _ in range(count):
        keys.append(f"dismissal-{len(keys)}")
        must(s3.put(BUCKET, keys[-1], b"x"))


def check_whole(server, keys, when):
    found = [record["key"] for record in records(server) if record.get("operation") == "PutObject" and record["bucket"] == BUCKET]
    check_equal(found, keys, f"the recorded uploads {when}")
    admin(server, "audit", "verify")
    check_equal(server.metric_sum("gabion_audit_lost_total"), 0, f"the gaps {when}")


def wait_copies(server):
    def has_three_of_each():
        held = [audit_segments(drive) for drive in server.drives]
        return any(held) and all(sum(name in names for names in held) >= 3 for name in set().union(*held))

    wait_until(has_three_of_each, 90, "each segment is on three drives", step=0.2)


def kills(server, keys):
    s3 = server.s3()
    must(s3.create_bucket("logs"))
    statement = {"Effect": "Allow", "Principal": {"Service": "logging.s3.amazonaws.com"}, "Action": "s3:PutObject",
                 "Resource": "arn:aws:s3:::logs/*"}
    must(put_document(s3, "/logs", "policy", json.dumps({"Statement": statement})))
    must(put_document(s3, f"/{BUCKET}", "logging", LOGGING))
    for _ in range(3):
        upload(server, keys)
        server.kill()
        server.start()
    check_whole(server, keys, "after kills")


def check_access_logs(server, keys):
    """A line is queued after its response, so the last one before each kill may be missing."""
    s3 = server.s3()

    def has_all():
        names = re.findall("<Key>(.*?)</Key>", s3.request("GET", "/logs").body.decode())
        text = b"".join(s3.get("logs", name).body for name in names).decode()
        return all(f" {key} " in text for number, key in enumerate(keys[:60], 1) if number % 20)

    wait_until(has_all, 120, "the access logs have the uploads from before the kills", step=0.5)


def replace_each_drive(server, keys):
    for drive in server.drives:
        wait_copies(server)
        upload(server, keys)
        server.kill()
        shutil.rmtree(drive)
        drive.mkdir()
        server.arguments += ["--replace", str(drive)]
        server.start()
        del server.arguments[-2:]
        wait_settled(server)
    check_whole(server, keys, "after each drive was replaced")


def lose_two_drives(server, keys):
    wait_copies(server)
    server.stop()
    fullest = sorted(server.drives, key=lambda drive: len(audit_segments(drive)))[2:]
    away = {drive: drive.rename(drive.with_suffix(".away")) for drive in fullest}
    check_whole(server.start(), keys, "without two drives")
    server.stop()
    for drive, path in away.items():
        path.rename(drive)
    check_whole(server.start(), keys, "after they have returned")


def check_gap(server, cause):
    check(cause in admin(server, "audit", "verify", code=1).stdout, f"verify does not say {cause!r}")
    check(any(cause in record.get("detail", "") for record in records(server, "--tenant", "other")), "a tenant's export hides it")
    wait_code(server, "AUDIT_LOST")
    wait_until(lambda: admin(server, "health", "acknowledge", "AUDIT_LOST", code=None).returncode == 0, 60, "it is acknowledged")
    wait_code_gone(server, "AUDIT_LOST")
    check_equal(server.restart().metric_sum("gabion_audit_lost_total"), 0, "the gaps at the next start")
    check("AUDIT_LOST" not in codes(wait_settled(server, healthy=False)), "the alarm has returned")


def gaps(server):
    server.kill_with_shared_memory()
    check_gap(server.start(), "lost power")
    server.stop()
    newest = max(audit_segments(*server.drives))
    for drive in server.drives:
        for path in (drive / "audit").glob(f"{newest}-*"):
            path.unlink()
    check_gap(server.start(), "had disappeared")


def rollback(server, directory):
    server.stop()
    server.keeps_marker = True
    snapshot = Snapshot(server.drives, directory)
    upload(server.start(), [])
    server.stop()
    snapshot.put_back()
    server.start()
    wait_until(lambda: "was rolled back" in admin(server, "audit", "verify", code=None).stdout, 60, "verify reports it", step=0.5)


def text_of(folder):
    return b"".join(path.read_bytes() for path in (folder / "audit").iterdir())


def own_directory(directory):
    """Programs can read the log there, unless it is on a drive."""
    server = Server(directory / "server", drives=1)
    server.start().stop()
    for folder, is_readable in ((server.drives[0] / "logs", False), (elsewhere(), True)):
        folder.mkdir(exist_ok=True)
        server.arguments = ["--audit-directory", str(folder)]
        with server:
            server.s3().get(BUCKET, "key")
            check("had disappeared" in admin(server, "audit", "verify", code=1).stdout, "the earlier log is not missed")
        check_equal(BUCKET.encode() in text_of(folder), is_readable, f"whether {folder} is readable")


def elsewhere():
    path = Path(tempfile.mkdtemp(prefix="gabion-test-", dir="/dev/shm"))
    at_end.append(lambda: shutil.rmtree(path))
    return path


def body(directory):
    keys: list[str] = []
    with Server(directory / "four", drives=4, arguments=["--access-logs-interval", "1"]) as server:
        must(server.s3().create_bucket(BUCKET))
        kills(server, keys)
        replace_each_drive(server, keys)
        lose_two_drives(server, keys)
        check_access_logs(server, keys)
        gaps(server)
        rollback(server, directory / "snapshot")
    check(not any(BUCKET.encode() in text_of(drive) for drive in server.drives), "a drive shows a name")
    own_directory(directory)


run_test(body)
