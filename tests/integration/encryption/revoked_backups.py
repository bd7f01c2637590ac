"""`destroy --backups`: a copy of all drives, which served the data before, opens no more with the key file of now, and the
receipt says so; the cluster keeps its other data. Where a copy does still open, the receipt claims nothing."""

import json
import secrets
import shutil
from concurrent.futures import ThreadPoolExecutor

from outcome import check, check_equal, run_test, say
from payload import stream
from server import ROOT, Server
from stolen import Owner
from tenancy import Admin, client, genuine, let_in

DATA = stream(1, 300_000)


def key_in_file(directory, key):
    directory.mkdir(exist_ok=True)
    (directory / "master").write_text(key)
    return {"GABION_MASTER_KEY_FILE": str(directory / "master")}


def store(s3, bucket):
    check(s3.create_bucket(bucket).ok and all(s3.put(bucket, name, DATA).ok for name in ("one", "two")), f"the bucket {bucket}")


def backup_of(server):
    """A server on a copy of the drives, which has its master key from where the original has it."""
    server.stop()
    drives = [shutil.copytree(drive, server.directory / "backup" / drive.name) for drive in server.drives]
    server.start()
    return Server(server.directory / "backup", drives=drives, environment=server.environment, arguments=server.arguments)


def check_serves(backup, credentials):
    with backup:
        check(client(backup, credentials).get("plans", "one").body == DATA, "the copy of the drives does not serve the data")


def receipt_of(server, *command, code=0):
    admin = Admin(server)
    return genuine(server, admin, admin.run(*command, "--confirm", command[-1], code=code, seconds=120))


def destroy(server, *what, code=0):
    return receipt_of(server, "destroy", *what, code=code)


def backups_now(server, receipt):
    return json.loads(Admin(server).run("receipt", "show", receipt["id"]))["backups"]


def a_tenant(server, _):
    return destroy(server, "tenant", "--backups", "acme")


def a_deleted_tenant(server, _):
    return receipt_of(server, "tenant", "delete", "--with-data", "--backups", "acme")


def a_key(server, _):
    return receipt_of(server, "kms", "destroy", "--backups", "acme")


def a_bucket(server, _):
    return destroy(server, "bucket", "--backups", "--tenant", "acme", "plans")


def an_object(server, acme):
    receipt = destroy(server, "object", "--backups", "--tenant", "acme", "plans", "one")
    check_equal(client(server, acme).get("plans", "one").status, 404, "the object")
    check(client(server, acme).get("plans", "two").body == DATA, "the other object of the bucket")
    return receipt


def revoked(directory, destruction):
    with Server(directory, drives=3, environment=key_in_file(directory, secrets.token_hex(32))) as server:
        acme = Admin(server).key("tenant", "create", "acme")
        store(client(server, acme), "plans")
        store(server.s3(), "earlier")
        store(server.s3(), "photos")
        backup = backup_of(server)
        earlier = destroy(server, "bucket", "earlier")
        check_equal(earlier["backups"]["state"], "keyInUse", "without --backups")
        check_serves(backup, acme)
        receipt = destruction(server, acme)
        check(receipt["backups"]["unreadableSince"] > receipt["unreadableSince"], f"the receipt {receipt}")
        backup.start(wait=False)
        check(backup.wait_exit() != 0 and "the master key is not the one" in backup.log_tail(), "the copy is opened")
        check(server.s3().get("photos", "one").body == DATA, "other data")
        server.restart()
        check(server.s3().get("photos", "one").body == DATA, "other data after a restart")
        check_equal(backups_now(server, receipt), receipt["backups"], "the receipt after a restart")
        check_equal(backups_now(server, earlier)["state"], "unreadable", "the earlier receipt")
    say(destruction.__name__)


def key_on_drives(directory):
    with Server(directory, drives=3) as server:
        admin = Admin(server)
        store(server.s3(), "plans")
        admin.run("destroy", "bucket", "plans", "--backups", "--confirm", "plans", code=5)
        admin.run("kms", "destroy", "default", "--backups", "--confirm", "default", code=5)
        acme = admin.key("tenant", "create", "acme")
        admin.run("tenant", "delete", "acme", "--with-data", "--backups", "--confirm", "acme", code=5)
        check(let_in(server, acme), "the tenant is suspended by a command that was refused")
        check(server.s3().get("plans", "one").body == DATA, "what was refused is destroyed")
        receipt = destroy(server, "bucket", "plans")
        server.stop()
        server.environment = key_in_file(directory, Owner(server.drives).master_keys(server.drives[0]))
        for path in list(directory.glob("drive*/master.key")):
            path.unlink()
        server.start()
        admin.run("destroy", "tenant", "default", "--backups", "--dry-run", code=5)
        admin.run("cluster", "rotate-master-key", "--wait")
        check_equal(backups_now(server, receipt), {"state": "keyOnDrives"}, "copies that have the key in them")
        admin.run("destroy", "tenant", "default", "--backups", "--dry-run")
    say("a key on the drives")


def key_with_operators(directory):
    with Server(directory, drives=3, environment={"GABION_MASTER_KEY": secrets.token_hex(32)}) as server:
        store(server.s3(), "plans")
        backup = backup_of(server)
        receipt = destroy(server, "bucket", "--backups", "plans", code=10)
        (directory / "next").write_text(secrets.token_hex(32))
        Admin(server).run("cluster", "rotate-master-key", "--wait", "--key-file", str(directory / "next"))
        check_serves(backup, ROOT)
        backups = backups_now(server, receipt)
        check_equal(backups["masterKeysToDiscard"], [receipt["backups"]["masterKey"]], "what operators still have")
        check("unreadableSince" not in backups, f"the receipt claims too much: {backups}")
        Admin(server).run("tenant", "create", "acme")
        receipt_of(server, "tenant", "delete", "--with-data", "--backups", "acme", code=10)
        check("acme" not in Admin(server).run("tenant", "ls"), "the tenant waits for what operators have to do")
    say("a key that operators have")


def body(directory):
    destructions = (a_tenant, a_deleted_tenant, a_key, a_bucket, an_object)
    with ThreadPoolExecutor(7) as pool:  # each of them mostly waits
        cases = [pool.submit(revoked, directory / each.__name__, each) for each in destructions]
        cases += [pool.submit(each, directory / each.__name__) for each in (key_on_drives, key_with_operators)]
        for case in cases:
            case.result()


if __name__ == "__main__":
    run_test(body)
