"""A clock that is behind shortens no retention, and one that is in doubt does not keep deleted data from being freed."""

from datetime import datetime, timedelta, timezone
from email.utils import parsedate_to_datetime

from operator_cli import admin, admin_json, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from server import ROOT, Server, pause
from shifted import DAY, SharedShift, ShiftedClient, content_md5

RULE = (
    "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode>"
    "<Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"
)
SLACK = timedelta(minutes=10)


def main(directory):
    clock = SharedShift(directory / "shift")
    server = Server(directory / "server", drives=1, arguments=["--gc-grace", "1"], environment=clock.environment)
    server.admin_environment = clock.environment
    server.start()

    def s3():
        return ShiftedClient("127.0.0.1", server.port, ROOT, clock.seconds)

    def put_locked():
        return s3().put("vault", "deed", b"mine", content_md5(b"mine")).status

    def check_retained():
        check_equal(put_locked(), 200, "a locked upload")
        until = datetime.fromisoformat(s3().head("vault", "deed").headers["x-amz-object-lock-retain-until-date"])
        check(abs(until - datetime.now(timezone.utc) - timedelta(days=1)) < SLACK, f"it is retained until {until}")

    check(s3().request("PUT", "/vault", headers={"x-amz-bucket-object-lock-enabled": "true"}).ok, "cannot create the bucket")
    s3().put_document("/vault", "object-lock", RULE)
    check(s3().create_bucket("plain").ok, "cannot create the bucket")

    say("20 hours behind")
    clock.set(-20 * 3600)
    check_retained()
    server.restart()
    check_retained()

    say("60 days behind")
    clock.set(-60 * DAY)
    wait_code(server.restart(), "CLOCK_JUMPED")
    pause(2)  # for the schedule of jobs
    check(s3().put("plain", "note", b"text").ok, "an ordinary upload is rejected")
    check_equal((put_locked(), s3().copy("vault", "copy", "plain", "note").status), (503, 503), "a locked upload and a copy")
    modified = parsedate_to_datetime(s3().head("plain", "note").headers["last-modified"])
    check(abs(modified - datetime.now(timezone.utc)) < SLACK, f"lifecycle rules would count from {modified}")
    clock.set(0)
    wait_code_gone(server, "CLOCK_JUMPED")
    check_retained()
    check_equal(admin_json(server, "job", "ls")["items"], [], "jobs that the wrong clock has started")

    for days in (7, -7):
        say(f"garbage collection, {days:+} days")
        clock.set(days * DAY)
        before = server.metric_sum("gabion_gc_entries_total")
        check(s3().put("plain", "large", bytes(200_000)).ok and s3().delete("plain", "large").ok, "cannot write and delete")
        wait_until(lambda: server.metric_sum("gabion_gc_entries_total") > before, 60, "the blocks are erased", 0.3)
    admin(server, "clock", "accept", "--yes")
    check_equal(put_locked(), 200, "a locked upload once the earlier time is accepted")
    server.stop()


run_test(main)
