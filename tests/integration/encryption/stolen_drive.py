"""No byte of any drive shows a name, a secret or a key, wherever the master key is kept. Drives that left at different times do not
combine, and a bad sector in any small file loses nothing."""

import os
import secrets
import shutil
import subprocess

from health import wait_settled
from operator_cli import admin, founder, joiner, local_admin, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Credentials
from server import ROOT, Server
from stolen import BUCKET, CONTENT, KEY, PLAINTEXT_FIELD, SHARE_FIELD, key_forms, key_slots, on_node, plant, revealed


def keys_of(server):
    node, master = on_node(server, "recovery-code"), on_node(server, "recovery-code", "--for-peer")
    return key_forms(f"node key of {server.directory.name}", node) | key_forms("master key", master)


def copy_of(drive, to):
    subprocess.run(["cp", "-a", "--sparse=always", drive, to], check=True)
    return to


def check_refuses(server, text):
    server.start(wait=False)
    check_equal(server.wait_exit(), 78, "the exit code")
    check(text in server.log_tail(2), f"the refusal is: {server.log_tail(2)}")


def in_a_cluster(directory):
    """The second node gets its metadata from the first, and is killed so that its log is searched too."""
    first = founder(directory / "n1", 4)
    planted = plant(first.s3(), lambda *words: admin(first, *words))
    first.restart()
    second = joiner(first, directory / "n2", 3).start()
    status = wait_status(first, lambda status: status["metadataMembersUp"] and "exposure" in status, "the exposure is known")
    check("one device has all" in status["exposure"], f"folders on one device claim: {status['exposure']}")
    wait_settled(first, healthy=False)
    check(second.s3().put(BUCKET, KEY + ".copy", CONTENT).ok, "cannot upload through the second node")
    planted |= keys_of(first) | keys_of(second) | {"root secret": ROOT.secret_key.encode()}
    second.kill()
    first.kill()
    check_equal(revealed(first.drives + second.drives, planted), {}, "what the drives show")

    say("a node that has lost two of three drives and its system disk recovers through its peer")
    for lost in (*second.drives[1:], *second.directory.rglob("host-key-*")):
        shutil.rmtree(lost) if lost.is_dir() else lost.unlink()
    check_refuses(second, "1 of the 2 shares")
    second.environment["GABION_RECOVERY_CODE"] = on_node(first, "recovery-code", "--for-peer")
    first.start(wait=False)
    second.start()
    check_equal(second.s3().get(BUCKET, KEY).body, CONTENT, "the object")


def after_two_replacements(directory):
    with Server(directory / "server", drives=4) as server:
        gone = []
        for number in (0, 1):
            old, new = server.drives[number], directory / f"new{number}"
            server.stop()
            gone.append(copy_of(old, directory / f"gone{number}"))
            together = copy_of(server.drives[2], directory / f"together{number}")
            server.start()
            new.mkdir()
            admin(server, "drive", "replace", f"n1/{old.name}", "--with", str(new), "--yes", "--wait")
            server.drives[number] = new
            server.restart()
    for key in server.directory.rglob("host-key-*"):
        key.unlink()
    for path in (directory / "new0", directory / "new1"):  # the copies name them as added drives
        shutil.rmtree(path)
    on_node(Server(directory / "thief", drives=[gone[1], together]), "recovery-code")
    check_refuses(Server(directory / "thief", drives=gone), "1 of the 2 shares")


def after_retirement(directory):
    """The drives work until they are replaced, and stay attached."""
    for count in (1, 4):
        with Server(directory / f"server{count}", drives=count) as server:
            retired = server.drives[:2]
            for old in retired:
                (new := old.with_suffix(".new")).mkdir()
                admin(server, "drive", "replace", f"n1/{old.name}", "--with", str(new), "--yes", "--wait")
                wait_until(lambda old=old: not {SHARE_FIELD, PLAINTEXT_FIELD} & set(key_slots(old)), 60, "its slots are erased")
        for path in (*server.directory.glob("*.new"), *server.directory.glob(".local")):
            shutil.rmtree(path)
        on_node(Server(directory / "thief", drives=retired), "recovery-code", code=1)


def with_bad_sectors(directory):
    server = Server(directory, drives=1)
    server.credentials_environment = {}
    with server:
        root = Credentials(*on_node(server, "credentials").split(":"))
        client = S3("127.0.0.1", server.port, root)
        check(client.create_bucket(BUCKET).ok and client.put(BUCKET, KEY, CONTENT).ok, "cannot upload")
        check("no other device" in local_admin(server, "cluster", "status").stdout, "one volume claims protection")
    small = sorted(path for path in server.drives[0].iterdir() if path.is_file())
    check({"credentials", "gabion.drive", "master.key", "membership", "node.key"} <= {path.name for path in small}, f"{small}")
    for path in small:
        for sector in range(0, path.stat().st_size, 4096):
            with open(path, "r+b") as file:
                file.seek(sector)
                file.write(os.urandom(min(4096, path.stat().st_size - sector)))
            with server:
                client = S3("127.0.0.1", server.port, root)
                check_equal(client.get(BUCKET, KEY).body, CONTENT, f"the object after a bad sector at {sector} of {path.name}")


def with_guarded_key(directory, sealed):
    """The root credentials are generated, so they are on the drives too."""
    key = secrets.token_hex(32)
    server = Server(directory, drives=1, arguments=["--master-key", "sealed"] if sealed else [])
    server.credentials_environment = {}
    file = directory / "key"
    file.write_text(key)
    if not sealed:
        server.environment["GABION_MASTER_KEY_FILE"] = str(file)

    def start(first_try=None):
        server.start(wait=False)
        if sealed:
            wait_until(lambda: server.admin_answers() and server.metrics().get("gabion_sealed") == 1, 30, "the node is sealed")
            if first_try:
                wait_until(lambda: local_admin(server, "unseal", "--key-file", first_try).returncode == 5, 30, "a wrong key is refused")
            wait_until(lambda: local_admin(server, "unseal", "--key-file", str(file)).returncode == 0, 30, "the node is unsealed")
        server.wait_ready()
        wait_until(lambda: local_admin(server, "cluster", "status").returncode == 0, 30, "the admin tool finds the credentials")

    start()
    root = Credentials(*on_node(server, "credentials").split(":"))
    client = S3("127.0.0.1", server.port, root)
    planted = plant(client, lambda *words: check_equal(local_admin(server, *words).returncode, 0, f"the exit code of {words}"))
    server.stop()
    planted |= key_forms("master key", key) | {"root secret": root.secret_key.encode()}
    check_equal(revealed(server.drives, planted), {}, "what the drive shows")
    check("only the master key" in on_node(server, "credentials", code=1), "the drive opens without the master key")
    (directory / "wrong").write_text(secrets.token_hex(32))
    start(first_try=str(directory / "wrong"))
    check_equal(S3("127.0.0.1", server.port, root).get(BUCKET, KEY).body, CONTENT, "the object")
    server.stop()


def body(directory):
    in_a_cluster(directory / "cluster")
    after_two_replacements(directory / "replacements")
    after_retirement(directory / "retirement")
    with_bad_sectors(directory / "sectors")
    with_guarded_key(directory / "file", sealed=False)
    with_guarded_key(directory / "sealed", sealed=True)


run_test(body)
