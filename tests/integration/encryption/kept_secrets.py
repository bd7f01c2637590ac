"""The commands that move the master key and create a backup's passphrase destroy no secret, in whatever order and however often
they run."""

import os
import stat

from operator_cli import admin
from outcome import check, check_equal, run_test, runs_on_temporary_storage
from server import Server
from stolen import Owner

NO_CHANGE, REFUSED, CONFLICT, PARTIAL = 1, 5, 6, 8
CONTENT = os.urandom(50_000)


def mode_of(path):
    return stat.S_IMODE(path.stat().st_mode)


def move_master_key(server, etc):
    key, environment = etc / "keys/master", etc / "environment"

    def move(*flags, code=0, file=key):
        return admin(server, "cluster", "move-master-key", str(file), *flags, code=code).stderr

    def copies():
        return [drive for drive in server.drives if (drive / "master.key").exists()]

    original, on_drives = (server.drives[0] / "master.key").read_bytes(), copies()
    digits = Owner(server.drives).master_keys(server.drives[0])
    (etc / "foreign").write_text("5a" * 32)
    check("does not hold" in move(file=etc / "foreign", code=REFUSED), "another key is not named")
    check_equal((etc / "foreign").read_text(), "5a" * 32, "the file with another key")
    check("on the drive" in move(file=server.drives[0] / "key", code=REFUSED), "a file on a drive is not named")
    if not runs_on_temporary_storage():
        check("temporary" in move(file=f"/dev/shm/gabion-test-{os.getpid()}", code=REFUSED), "a file in memory is not named")

    check(f"set GABION_MASTER_KEY_FILE={key}" in move(), "the variable is not named")
    check_equal((key.read_text().split(), mode_of(key), mode_of(key.parent)), ([digits], 0o600, 0o700), "the file")
    environment.write_text("GABION_LOG_LEVEL=info")
    for _ in range(2):
        move("--config", str(etc / "gabion.toml"))
        check_equal(environment.read_text(), f"GABION_LOG_LEVEL=info\nGABION_MASTER_KEY_FILE={key}\n", "the variables")
    move("--finish", code=REFUSED)
    check_equal(copies(), on_drives, "the copies before the restart")

    server.environment["GABION_MASTER_KEY_FILE"] = str(key)
    server.restart()
    key.rename(etc / "aside")
    for flags in ((), ("--finish",)):
        move(*flags, code=REFUSED)
    check_equal((copies(), key.exists()), (on_drives, False), "the copies while the file is missing")
    (etc / "aside").rename(key)
    move("--finish")
    check_equal(copies(), [], "the copies after the move")

    admin(server, "cluster", "rotate-master-key", "--wait")
    rotated = key.read_text()
    for flags in ((), ("--finish",)):
        move(*flags, code=NO_CHANGE)
    check(str(key) in move(file=etc / "second", code=REFUSED), "the file in use is not named")
    (server.drives[0] / "master.key").write_bytes(original)
    check("another key" in move("--finish", code=PARTIAL) and copies(), "a key that the file lacks is deleted")
    check_equal(key.read_text(), rotated, "the key after all repetitions")
    check_equal(server.restart().s3().get("data", "plan").body, CONTENT, "the object")


def generate_passphrase(server, etc):
    passphrase, other = etc / "passphrase", etc / "other"

    def add(file, *flags, code=0):
        return admin(server, "backup", "add", "main", str(etc / "repository"), "--passphrase-file", str(file), *flags, code=code)

    add(passphrase, "--generate")
    first = passphrase.read_text()
    check(len(first) > 40 and mode_of(passphrase) == 0o600, "the passphrase is short, or others can read it")
    add(passphrase, "--generate")
    add(passphrase, "--keep", "3d", code=CONFLICT)
    add(other, "--generate", code=CONFLICT)
    check(not other.exists(), "a passphrase was generated that opens nothing")

    admin(server, "backup", "passphrase", "main", "--passphrase-file", str(other), "--generate")
    add(other)
    check("wrong passphrase" in add(passphrase, code=CONFLICT).stderr, "a replaced passphrase is not named as wrong")
    check(passphrase.read_text() == first != other.read_text(), "a file was overwritten, or two passphrases are the same")


def body(directory):
    etc = directory / "etc"
    etc.mkdir()
    with Server(directory / "server", drives=3) as server:
        check(server.s3().create_bucket("data").ok and server.s3().put("data", "plan", CONTENT).ok, "the upload failed")
        move_master_key(server, etc)
        generate_passphrase(server, etc)


run_test(body)
