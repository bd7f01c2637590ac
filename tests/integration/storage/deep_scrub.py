"""A deep scrub passes every kind of intact object, and reports none under a disabled or destroyed key. With three of six drives
away a scrub fails, names the drives and lists the unreadable objects. The list empties as objects are
deleted, replaced or readable again."""

from disk_api import DiskApi
from health import codes, wait_settled
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from scrubbing import JOB_FAILED, KIB, PATIENCE, ask, lost, put_every_kind, scrub
from server import Server
from tenancy import Admin, client



def intact_objects_pass(directory):
    with Server(directory, drives=3, arguments=["--customer-keys-over-http", "yes"]) as server:
        admin = Admin(server)
        count = put_every_kind(server, admin)
        admin.run("kms", "disable", "default")
        findings = scrub(admin, "--deep")
        check_equal((findings["verifiedObjects"], findings["lostObjects"]), (count, 0), "verified and lost objects")
        check(findings["decryptedObjects"] >= 1, "the SSE-C object was not decrypted")
        check_equal(lost(admin), [("default", "plain", "was customer", "null", "suspect")], "the list")
        admin.run("kms", "destroy", "acme", "--confirm", "acme")
        findings = scrub(admin, "--deep")
        check_equal((findings["destroyedObjects"], findings["lostObjects"]), (2, 0), "objects under destroyed keys, and lost ones")
        check_equal(ask(admin, "cluster", "status")["problems"], [], "problems")
    say(f"{count} objects of every kind are verified")


def unreadable_objects_are_listed(directory):
    with Server(directory, drives=6) as server:
        admin = Admin(server)
        acme = client(server, admin.key("tenant", "create", "acme"))
        wait_until(lambda: acme.create_bucket("photos").ok, PATIENCE, "acme can make a bucket")
        for key in ("deleted", "replaced"):
            check(acme.put("photos", key, stream(1, 200 * KIB)).ok, f"put of {key}")
        check(acme.put("photos", "inline", b"small").ok, "put")
        check(acme.create_bucket("history").ok, "create")
        enable = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        check(acme.request("PUT", "/history", query=[("versioning", "")], body=enable).ok, "versioning")
        version = wait_until(lambda: acme.put("history", "old", stream(2, 200 * KIB)).headers.get("x-amz-version-id"), 20, "a version")
        check(acme.delete("history", "old").ok, "delete")
        DiskApi(acme).create("team")
        on_disk = acme.put("team", "a/file", stream(3, 200 * KIB)).headers["x-amz-version-id"]
        server.stop()
        for drive in server.drives[3:]:
            drive.rename(drive.with_suffix(".away"))
            drive.mkdir()
        server.start(wait=False)  # too few drives to become ready
        wait_until(lambda: sum('"serving"' in line for line in server.log_lines()) == 2, PATIENCE, "the server has started again")
        acme.close()

        findings = scrub(admin, code=JOB_FAILED)
        check_equal(sorted(findings["unreadDrives"]), ["n1/drive4", "n1/drive5", "n1/drive6"], "the unread drives")
        check_equal((findings["unreadShards"], findings["lostObjects"]), (12, 4), "unread shards and lost objects")
        old = ("acme", "history", "old", version, "unavailable")
        expected = [old] + [("acme", "photos", key, "null", "unavailable") for key in ("deleted", "replaced")]
        check_equal(lost(admin), expected + [("acme", "team", "a/file", on_disk, "unavailable")], "the list")
        check("\t".join(old) in admin.run("repair", "lost"), "the piped list")
        status = ask(admin, "cluster", "status")
        check(status["health"] == "error" and {"OBJECTS_LOST", "DATA_UNAVAILABLE"} <= codes(status), f"problems: {codes(status)}")
        check("JOB_FAILED_BLOCKS" in codes(status), f"the failed scrub is not reported: {codes(status)}")

        check(acme.delete("photos", "deleted").ok and acme.put("photos", "replaced", b"small").ok, "delete and replace")
        team = DiskApi(acme).disk("team")
        team.move("a/file", "a/renamed")
        team.move("a/", "b/")
        moved = ("acme", "team", "b/renamed", team.entry("b/renamed")["revision"], "unavailable")
        wait_until(lambda: lost(admin) == [old, moved], PATIENCE, "deleted and replaced objects leave the list, and a moved one stays",
                   step=0.3)
        server.stop()
        for drive in server.drives[3:]:
            drive.rmdir()
            drive.with_suffix(".away").rename(drive)
        server.start()
        wait_until(lambda: not lost(admin), PATIENCE, "the readable object leaves the list", step=0.3)
        scrub(admin)
        wait_settled(server)
    say("unreadable objects are listed until they are not")


def body(directory):
    intact_objects_pass(directory / "intact")
    unreadable_objects_are_listed(directory / "unreadable")


if __name__ == "__main__":
    run_test(body)
