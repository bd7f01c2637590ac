"""No command that destroys data or keys gets past Object Lock, and a refusal changes nothing."""

from disk_tenant import Tenant, succeeds
from operator_cli import admin
from outcome import check, check_equal, run_test, wait_until
from server import Server
from shifted import DAY, SharedShift

REFUSED = 5
CONTRACT = b"signed" * 5000


def create_locked_bucket(s3):
    succeeds(s3.request("PUT", "/records", headers={"x-amz-bucket-object-lock-enabled": "true"}))


def commands(server):
    s3 = Tenant(server, "acme").api.s3
    create_locked_bucket(s3)
    succeeds(s3.put("records", "contract", CONTRACT, {"x-amz-object-lock-legal-hold": "ON"}))
    succeeds(s3.create_bucket("scratch"))
    for command in ("destroy object --tenant acme records contract --confirm contract",
                    "destroy bucket --tenant acme records --confirm records",
                    "destroy tenant acme --confirm acme",
                    "tenant delete acme --with-data --confirm acme",
                    "kms destroy acme --confirm acme",
                    "kms delete acme --days 7"):
        refusal = admin(server, *command.split(), code=REFUSED).stderr
        check("object lock" in refusal.lower(), f"{command} does not name the lock: {refusal}")
        check_equal(s3.get("records", "contract").body, CONTRACT, f"the locked object after {command}")
        succeeds(s3.put("scratch", "note", CONTRACT))

    admin(server, "destroy", "bucket", "--tenant", "acme", "scratch", "--confirm", "scratch")
    check_equal((s3.get("scratch", "note").ok, s3.get("records", "contract").body), (False, CONTRACT), "after another bucket's end")


def lock_after_the_order(server, clock):
    s3 = Tenant(server, "late").api.s3
    succeeds(s3.create_bucket("data"))
    succeeds(s3.put("data", "contract", CONTRACT))
    admin(server, "kms", "delete", "late", "--days", "7")
    create_locked_bucket(s3)
    clock.set(8 * DAY)
    wait_until(lambda: admin(server, "clock", "accept", "--yes", code=None).returncode == 0, 30, "the later time is accepted", 0.2)
    server.wait_log("key destruction is postponed")
    clock.set(0)
    for verb in ("cancel-deletion", "enable"):
        admin(server, "kms", verb, "late")
    check_equal(s3.get("data", "contract").body, CONTRACT, "the object under the key whose time had come")


def body(directory):
    clock = SharedShift(directory / "shift")
    with Server(directory / "server", drives=1, environment=clock.environment) as server:
        server.admin_environment = clock.environment
        commands(server)
        lock_after_the_order(server, clock)


run_test(body)
