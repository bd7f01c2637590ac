"""The first steps of an operator: a bucket with its key, plans and drive IDs, and errors whose remedy works."""

import json
import os
import shutil
import subprocess

from operator_cli import admin, admin_json, local_admin, on_terminal, wait_status
from outcome import can_mount, check, check_equal, run_test, say, wait_until
from s3 import Credentials
from server import Server
from tenancy import client

USAGE, DENIED, MISSING, REFUSED, CONFLICT = 2, 3, 4, 5, 6
NOBODY = 65534


def says(text, output):
    check(text in output, f"{text!r} is not in: {output}")


def bucket_with_key(server):
    made = admin_json(server, "bucket", "create", "photos", "--key")
    app = client(server, Credentials(made["accessKey"], made["secretKey"]))
    admin(server, "bucket", "create", "other")
    check(app.put("photos", "a", b"cat").ok and app.request("GET", "/photos").ok, "the key does not reach its bucket")
    for answer in (app.put("other", "a", b"x"), app.create_bucket("third"), app.request("DELETE", "/photos")):
        check_equal(answer.status, 403, "a request beyond the bucket's objects")

    keys = admin_json(server, "key", "ls")["items"]
    again = admin(server, "--json", "bucket", "create", "photos", "--key")
    check_equal(json.loads(again.stdout), {name: made[name] for name in made if name != "secretKey"}, "a second run")
    says("the bucket photos exists already\nits key exists already", again.stderr)
    check_equal(len(admin_json(server, "key", "ls")["items"]), len(keys), "the keys after a second run")
    check_equal(app.get("photos", "a").body, b"cat", "the object after a second run")
    says("secretKey", admin(server, *again.stderr.partition("run: gabion admin ")[2].split()).stdout)

    says("secretKey", admin(server, "bucket", "create", "other", "--key").stdout)
    says("without Object Lock", admin(server, "bucket", "create", "other", "--key", "--object-lock", code=CONFLICT).stderr)
    admin(server, "bucket", "create", "Not_A_Name", "--key", code=USAGE)
    admin(server, "tenant", "create", "acme")
    users = {admin_json(server, "bucket", "create", f"acme:{'x' * 62}{last}", "--key")["user"] for last in "ab"}
    check_equal(users, {each["name"] for each in admin_json(server, "user", "ls", "--tenant", "acme")["items"]}, "users of acme")
    check_equal(len(users), 2, "the users of two buckets with long names")

    admin(server, "user", "delete", made["user"], "--yes")
    admin(server, "user", "create", made["user"])
    refusal = admin(server, "bucket", "create", "photos", "--key", code=CONFLICT).stderr
    admin(server, *refusal.partition("after: gabion admin ")[2].split(), "--yes")
    says("secret key  ", on_terminal(server, "bucket", "create", "photos", "--key"))


def suggestions(server):
    admin(server, "user", "create", "ann")
    for typed in ("readwrite", "AmazonS3FullAcess"):
        says("did you mean 'AmazonS3FullAccess'", admin(server, "policy", "attach", typed, "--user", "ann", code=MISSING).stderr)
    wait_until(lambda: "photos" in admin(server, "audit", "export", "--since", "yesterday").stdout, 60,
               "the audit log has the bucket", step=0.2)
    check_equal(admin(server, "audit", "export", "--until", "Yesterday").stdout, "", "the records until yesterday")
    says("without a terminal", admin(server, "user", "delete", "ann", code=1).stderr)
    answered = on_terminal(server, "user", "delete", "ann", typed="n\n")
    check(answered.endswith("nothing was deleted\n"), f"after answering n: {answered}")
    says("must be one of json", admin(server, "alarm", "webhook", "http://127.0.0.1:1/", "--format", "fax", code=USAGE).stderr)
    names = [each["name"] for each in json.loads(admin(server, "--json", "doctor", code=None).stdout)["items"]]
    admin(server, "doctor", "--ignore", ",".join(names))


def plans(server):
    extra, failed = server.directory / "extra", server.drives[-1]
    extra.mkdir()
    planned = admin(server, "drive", "add", "n1", str(extra), "--dry-run")
    check(planned.stdout.startswith(f"add drive {extra} to node n1"), planned.stdout)
    says("nothing was changed", planned.stderr)
    old = next(each["id"] for each in admin_json(server, "drive", "ls")["items"] if each["path"] == str(failed))
    server.stop()
    shutil.rmtree(failed)
    failed.mkdir()
    server.start()
    wait_status(server, lambda status: "DRIVE_DOWN" in json.dumps(status), "the drive is down")
    replaced = admin(server, "drive", "replace", old[:8], "--with", str(failed), "--yes", "--wait")
    says(f"replace drive n1/drive4 with the new drive at {failed}", replaced.stderr)
    says(f"drive remove {old[:8]}", admin(server, "drive", "remove", "n1/drive4", "--yes", code=REFUSED).stderr)
    says(old[:8], on_terminal(server, "drive", "ls"))
    wait_until(lambda: admin(server, "drive", "remove", old, "--dry-run", code=None).returncode == 0, 60, "the old drive is empty")
    says(f"remove the replaced drive {old[:8]}", admin(server, "drive", "remove", old[:8].upper(), "--yes").stderr)
    check(old not in admin(server, "drive", "ls").stdout, "the old drive is still there")


def one_drive(directory):
    server = Server(directory / "single", drives=1)
    never = local_admin(server, "status", GABION_DRIVES=server.drives[0])
    check(never.returncode == DENIED and "has never run" in never.stderr, f"before the first start: {never}")
    with server:
        check(server.s3().create_bucket("one").ok and server.s3().put("one", "a", b"x").ok, "the upload failed")
        wanted = ("1 bucket   about 1 object\n", "no object survives the loss of the only drive")
        wait_until(lambda: all(map(on_terminal(server, "status").__contains__, wanted)), 60, f"the status has {wanted}", step=0.3)


def permissions(directory):
    """The server's user is not root, and gets the paths as each message says."""
    server = Server(directory / "service", drives=1)
    closed, passphrase = server.directory / "closed", server.directory / "passphrase"
    passphrase.write_text("correct horse battery")
    user, group = (NOBODY, NOBODY) if os.geteuid() == 0 else (os.geteuid(), os.getegid())
    if user == NOBODY:
        directory.chmod(0o711)
        os.chown(server.drives[0], user, group)
        program = shutil.copy(server.command[0], server.directory)
        server.command = ["setpriv", f"--reuid={user}", f"--regid={group}", "--clear-groups", program]
    backup = ("backup", "add", "main", str(closed), "--passphrase-file", str(passphrase))
    commands = (("drive", "add", "n1", str(closed), "--yes"), ("drive", "replace", "n1/drive1", "--with", str(closed), "--yes"), backup)
    closed.mkdir(mode=0o555)
    with server:
        for command in commands:
            refusal = admin(server, *command, code=None).stderr
            check("The server runs as user" in refusal and f"chown -R {user}:{group}" in refusal, f"{command}: {refusal}")
        os.chown(closed, user, group)
        closed.chmod(0o755)
        if can_mount(directory):
            subprocess.run(["mount", "--bind", "-o", "ro", closed, closed], check=True)
            try:
                for command in commands:
                    says("ReadWritePaths=", admin(server, *command, code=None).stderr)
            finally:
                subprocess.run(["umount", "--lazy", closed], check=True)
        admin(server, *backup)


def body(directory):
    with Server(directory / "server", drives=4) as server:
        for case in (bucket_with_key, suggestions, plans):
            say(case.__name__)
            case(server)
    for case in (one_drive, permissions):
        say(case.__name__)
        case(directory)


if __name__ == "__main__":
    run_test(body)
