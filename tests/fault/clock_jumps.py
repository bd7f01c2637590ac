"""The wall clock jumps ahead. Nothing is deleted or unlocked by it until an operator accepts it."""

from datetime import datetime, timedelta, timezone

from health import codes, wait_settled
from operator_cli import admin, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from server import ROOT, Server, pause
from shifted import DAY, SharedShift, ShiftedClient, content_md5

RULES = (
    "<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter/><Expiration><Days>3</Days></Expiration></Rule>"
    "</LifecycleConfiguration>"
)


class Store:
    def __init__(self, directory):
        self.clock = SharedShift(directory / "shift")
        self.server = Server(directory / "server", drives=1, environment=self.clock.environment)
        self.server.arguments += ["--lifecycle-interval", "1"]
        self.server.admin_environment = self.clock.environment
        self.server.start()
        s3 = self.s3()
        check(s3.create_bucket("logs").ok and s3.put("logs", "today", b"text").ok, "cannot store an object")
        s3.put_document("/logs", "lifecycle", RULES)
        check(s3.request("PUT", "/vault", headers={"x-amz-bucket-object-lock-enabled": "true"}).ok, "cannot create the bucket")
        until = (datetime.now(timezone.utc) + timedelta(days=3)).strftime("%Y-%m-%dT%H:%M:%SZ")
        lock = {"x-amz-object-lock-mode": "COMPLIANCE", "x-amz-object-lock-retain-until-date": until}
        self.version = s3.put("vault", "deed", b"mine", lock | content_md5(b"mine")).headers["x-amz-version-id"]

    def s3(self):
        return ShiftedClient("127.0.0.1", self.server.port, ROOT, self.clock.seconds)

    def delete_locked(self):
        return self.s3().request("DELETE", "/vault/deed", query=[("versionId", self.version)]).status

    def check_guarded(self, when):
        say(when)
        wait_status(self.server, lambda status: "CLOCK_JUMPED" in codes(status), "the jump is reported")
        pause(3)  # three walks of the lifecycle rules
        check_equal((self.delete_locked(), self.s3().get("logs", "today").status), (403, 200), when)


def main(directory):
    store = Store(directory)
    admin(store.server, "clock", "accept", "--yes", code=1)
    for steps in range(1, 6):
        store.clock.set(steps * 23 * 3600)
        pause(0.5)
    store.check_guarded("five steps of 23 hours")
    store.clock.set(0)
    wait_settled(store.server)

    store.server.kill()
    store.clock.set(400 * DAY)
    store.server.start()
    store.check_guarded("a start 400 days ahead")
    store.server.restart()
    admin(store.server, "clock", "accept", code=1)
    store.check_guarded("a second start, and an acceptance that was not confirmed")

    del store.server.arguments[-2:]  # the acceptance itself starts the next walk
    admin(store.server.restart(), "clock", "accept", "--yes")
    wait_until(lambda: store.s3().get("logs", "today").status == 404, 30, "the object expires", 0.2)
    check_equal(store.delete_locked(), 204, "the deletion of a version whose lock has ended")
    wait_status(store.server.restart(), lambda status: "CLOCK_JUMPED" not in codes(status), "the acceptance survives a restart")
    store.server.stop()


run_test(main)
