"""`gabion admin doctor`: each finding appears, and disappears when its advice is followed. What cannot be checked is named, and
changes the exit code. tests/upgrade/cluster_upgrade.py has the nodes that run an older program."""

import json
import os
import re
import shutil
import tempfile
from pathlib import Path

from certificates import make_certificate
from mail import Webhook
from operator_cli import admin, founder, joiner
from outcome import at_end, check, check_equal, run_test, runs_on_temporary_storage, say, wait_until
from server import Server, binary
from shifted import shifted_environment

USAGE, UNCHECKED, UNAVAILABLE, WARNINGS = 2, 8, 9, 11
CHECKS = ["master-key", "backup", "alarms", "tls", "web-url", "devices", "mounts", "redundancy", "voters", "clocks",
          "open-files", "memory", "previews", "upgrade", "uploads", "health"]
SECONDS = 90
TEMPORARY = {"TEMPORARY_DRIVE", "TEMPORARY_BACKUP", "TEMPORARY_MASTER_KEY"} if runs_on_temporary_storage() else set()
FAILING = "redundancy,mounts" if TEMPORARY else "redundancy"


def doctor(server, *arguments, code=None):
    trust = ["--ca-file", str(server.directory / "chain.pem")] if server.admin_endpoint.startswith("https") else []
    return admin(server, *trust, "doctor", *arguments, code=code)


def expect(server, name, *codes):
    """Waits until the check has exactly these findings. Returns their texts."""
    say(f"{name}: {', '.join(codes) or 'ok'}")

    def found():
        checks = {each["name"]: each for each in json.loads(doctor(server, "--json").stdout or "{}").get("items", [])}
        return checks[name] if checks and {each["code"] for each in checks[name]["findings"]} - TEMPORARY == set(codes) else None

    result = wait_until(found, SECONDS, f"the findings of {name} are {codes}", step=0.3)
    passes = not result["findings"]
    check_equal((result["state"] == "ok", "summary" in result), (passes, passes), f"whether {name} passes")
    check(all(each["action"] for each in result["findings"]), f"a finding has no advice: {result}")
    return "\n".join(f"{each['message']}: {each['action']}" for each in result["findings"])


def on_another_device():
    path = Path(tempfile.mkdtemp(prefix="gabion-test-", dir="/dev/shm"))
    at_end.append(lambda: shutil.rmtree(path, ignore_errors=True))
    return path


def output(server):
    lines = [line.split("\t") for line in doctor(server).stdout.splitlines()]
    check_equal(({len(line) for line in lines}, list(dict.fromkeys(line[1] for line in lines))), ({5}, CHECKS), "piped lines")
    doctor(server, "--ignore", "tsl", code=USAGE)


def open_files(server):
    needed = re.search(r"at least (\d+)", expect(server, "open-files", "OPEN_FILE_LIMIT"))[1]
    server.command = ["prlimit", f"--nofile={needed}", binary()]
    server.restart()
    expect(server, "open-files")
    check_equal(server.metrics()['gabion_http_connections_max{port="s3"}'], 1000, "connections at the advised limit")


def mounts(server):
    for unfit in ("/dev/null", str(on_another_device())):  # it cannot be written, and it is in memory
        server.environment["XDG_STATE_HOME"] = unfit
        expect(server.restart(), "mounts", "MOUNTS_UNGUARDED")
    server.environment["XDG_STATE_HOME"] = str(server.directory / "state")
    if server.directory.stat().st_dev != Path("/").stat().st_dev or runs_on_temporary_storage():
        server.arguments += ["--cluster-create", "no"]
    expect(server.restart(), "mounts")


def master_key(server):
    s3 = server.s3()
    check(s3.create_bucket("data").ok and s3.put("data", "plan", b"x" * 20_000).ok, "the upload failed")
    expect(server, "master-key", "MASTER_KEY_ON_DRIVES")
    beside = server.directory / "key"
    admin(server, "cluster", "move-master-key", str(beside))
    server.environment["GABION_MASTER_KEY_FILE"] = str(beside)
    server.restart()
    expect(server, "master-key", "MASTER_KEY_ON_DRIVES", "MASTER_KEY_BESIDE_DRIVE")
    server.environment["GABION_MASTER_KEY_FILE"] = shutil.move(beside, on_another_device())
    (server.drives[0] / "master.key").unlink()
    server.restart()
    beside.write_text("5a" * 32)
    admin(server, "cluster", "rotate-master-key", "--wait", "--key-file", str(beside))
    expect(server, "master-key")
    check_equal(list(server.directory.rglob("master.key")), [], "copies of the key")
    check_equal(server.s3().get("data", "plan").body, b"x" * 20_000, "the object")


def backup(server):
    passphrase, target = server.directory / "passphrase", server.directory / "repository"
    passphrase.write_text("correct horse battery")
    expect(server, "backup", "NO_BACKUP")
    admin(server, "backup", "add", "part", f"{target}-part", "--bucket", "data", "--passphrase-file", str(passphrase))
    check("not the cluster" in expect(server, "backup", "NO_BACKUP"), "a backup of one bucket is not told apart")
    check(server.s3().put("data", "large", os.urandom(12 << 20)).ok, "the upload failed")
    admin(server, "repair", "set-rate", "512KiB")
    admin(server, "backup", "add", "main", str(target), "--passphrase-file", str(passphrase))
    expect(server, "backup", "BACKUP_NOT_READY")
    admin(server, "repair", "set-rate", "auto")
    admin(server, "backup", "now", "main", "--wait")
    expect(server, "backup")


def alarms(server):
    expect(server, "alarms", "NO_ALARMS")
    admin(server, "alarm", "webhook", Webhook().url)
    expect(server, "alarms")


def health(server):
    admin(server, "repair", "pause")
    expect(server, "health", "REPAIR_PAUSED")
    admin(server, "repair", "resume")
    expect(server, "health")


def local_clock(server):
    server.environment.update(shifted_environment(-120))
    server.restart()
    check("behind that of this machine" in expect(server, "clocks", "CLOCKS_DIFFER"), "the direction is not named")
    del server.environment["CLOCK_SHIFT"]
    server.restart()
    expect(server, "clocks")


def tls(server):
    expect(server, "tls", "NO_TLS")
    doctor(server, code=WARNINGS)
    server.arguments += ["--trusted-proxies", "127.0.0.1"]
    server.restart()
    expect(server, "tls", "TLS_AT_PROXY")
    doctor(server, code=UNCHECKED)
    doctor(server, "--ignore", "tls", code=WARNINGS)
    check("ignored\ttls\tTLS_AT_PROXY" in doctor(server, "--ignore", f"tls,{FAILING}", code=0).stdout, "it is not named")
    make_certificate(server.directory, "node")
    server.arguments += ["--tls-certificate", str(server.directory / "chain.pem"), "--tls-key", str(server.directory / "key.pem")]
    server.restart()
    expect(server, "tls")
    doctor(server, "--ignore", FAILING, code=0)


def drives(server):
    expect(server, "devices")
    expect(server, "redundancy", "NO_REDUNDANCY")
    second = server.directory / "second"
    second.mkdir()
    admin(server, "drive", "add", "n1", str(second), "--yes", "--wait")
    expect(server, "redundancy")


def shared_device_removed(directory):
    with Server(directory, drives=[directory / "first", on_another_device()]) as server:
        (directory / "second").mkdir()
        admin(server, "drive", "add", "n1", str(directory / "second"), "--yes", "--wait")
        wait_until(lambda: "SHARED_DEVICE\tn1/first, n1/second" in doctor(server).stdout, SECONDS, "the shared device is named")
        admin(server, "drive", "drain", "n1/second", "--yes", "--wait")
        admin(server, "drive", "remove", "n1/second", "--yes")
        expect(server, "devices", "DEVICE_UNTRACED")  # a tmpfs is no disk


def cluster(directory):
    first = founder(directory / "n1", 1)
    second = joiner(first, directory / "n2", 1)
    second.environment.update(shifted_environment(120))
    second.start()
    expect(second, "voters", "METADATA_TWO_MEMBERS")
    check("n2 is" in expect(first, "clocks", "CLOCKS_DIFFER"), "two nodes, of which neither can be outvoted")
    third = joiner(first, directory / "n3", 1).start()
    expect(third, "voters")
    check("n2 is" in expect(third, "clocks", "CLOCK_WRONG"), "the node with the wrong clock is not named")
    check("n1, n2, n3" in expect(third, "master-key", "MASTER_KEY_ON_DRIVES"), "not every node was asked")

    second.stop()
    for name in ("master-key", "tls", "web-url", "clocks", "open-files"):
        check(f"unchecked\t{name}\tNODE_SILENT\tn2 " in doctor(first, code=UNCHECKED).stdout, f"{name} passes over n2")
    expect(first, "voters", "METADATA_DEGRADED")
    check("DEVICE_UNKNOWN\tno device is reported for n2/" in doctor(first).stdout, "the drive of n2 counts as checked")
    second.environment.clear()
    second.arguments += ["--web-url", "http://files.test"]
    second.start()
    check("but not on n1, n3" in expect(first, "web-url", "WEB_URL_DIFFERS"), "the nodes without web.url are not named")
    for node in (first, third):
        node.arguments += ["--web-url", "http://files.test/"]
        node.restart()
    expect(first, "web-url")
    expect(first, "clocks")
    expect(first, "voters")

    joiner(first, directory / "n4", 1, "--roles", "gateway").start().kill()
    expect(first, "health", "NODE_DOWN")
    admin(first, "node", "give-up", "n4", "--yes", "--wait")
    expect(first, "clocks", "NODE_SILENT")
    admin(first, "node", "remove", "n4", "--yes")
    expect(first, "clocks")

    second.stop()
    third.stop()
    alone = doctor(first, code=UNAVAILABLE)
    check("nothing was checked" in alone.stderr and not alone.stdout, f"without a quorum: {alone.stdout}{alone.stderr}")
    first.kill()


def body(directory):
    limited = ["prlimit", "--nofile=1024", binary()]
    with Server(directory / "single", drives=1, command=limited, arguments=["--connections", "1000"]) as server:
        for case in (output, open_files, mounts, master_key, backup, alarms, health, local_clock, tls):
            case(server)
    with Server(directory / "growing", drives=1) as server:
        drives(server)
    shared_device_removed(directory / "shared")
    cluster(directory)


if __name__ == "__main__":
    run_test(body)
