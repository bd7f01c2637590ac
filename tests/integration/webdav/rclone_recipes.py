"""Runs the commands of docs/guide/devices.md: two-way sync with rclone bisync, and rclone serve sftp."""

import re
import subprocess
from pathlib import Path

from browser import PASSWORD
from console_api import Console
from disk_tenant import Tenant
from outcome import at_end, check, check_equal, need, run_test, wait_until
from server import Server, free_port, port_answers

GUIDE = Path(__file__).resolve().parents[3] / "docs/guide/devices.md"


def environment(home):
    return {"HOME": str(home), "PATH": "/usr/bin:/bin", "LANG": "C.UTF-8"}


def shell(home, script):
    done = subprocess.run(["sh", "-ec", script], cwd=home, env=environment(home), capture_output=True, text=True, timeout=120)
    check(done.returncode == 0, f"{script}: {done.stderr}")


def two_way_sync(home, disk, first, again):
    disk.fill({name: b"old" for name in ("same", "mine", "theirs", "both", "gone here", "gone there")})
    for name in ("mine", "theirs", "both"):
        disk.put(name, b"older", if_revision="*", mtime_ns=10**18)
    shell(home, first)
    shell(home, "cd Team; printf new > mine; printf local > both; printf new > 报告; touch .DS_Store; rm 'gone here'")
    disk.put("theirs", b"new", if_revision="*")
    disk.put("both", b"remote", if_revision="*")
    disk.delete("gone there")
    shell(home, again)
    local = {path.name: path.read_bytes() for path in (home / "Team").iterdir() if path.name != ".DS_Store"}
    check_equal(disk.contents(), local, "the two sides")
    check_equal(sorted(local.pop(name) for name in list(local) if name.startswith("both")), [b"local", b"remote"], "a conflict")
    check_equal(local, {"same": b"old", "mine": b"new", "theirs": b"new", "报告": b"new"}, "the other files")
    check("gone here" in [entry["path"] for entry in disk.trash()], "a deleted file is not in the trash")


def sftp(home, disk, serve):
    port = free_port()
    shell(home, "ssh-keygen -q -t ed25519 -N '' -f scanner; head -c 3000000 /dev/urandom > scan.pdf")
    process = subprocess.Popen(["sh", "-c", "exec " + serve.replace(":2022", f":{port}")], cwd=home, env=environment(home))
    at_end.extend([process.kill, process.wait])
    wait_until(lambda: port_answers(port), 60, "rclone listens")
    (home / "batch").write_text("mkdir Scans\nput scan.pdf Scans/part\nrename Scans/part Scans/a.pdf\nget Scans/a.pdf back.pdf\n")
    options = "-F none -o IdentityAgent=none -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=known"
    shell(home, f"sftp -b batch -i scanner -P {port} {options} scanner@127.0.0.1; cmp scan.pdf back.pdf")
    check_equal(disk.read("Scans/a.pdf"), (home / "scan.pdf").read_bytes(), "the uploaded file")


def body(directory):
    need("rclone", "sftp", "ssh-keygen")
    configure, first, again, serve = re.findall(r"^```sh\n(.*?)^```", GUIDE.read_text(), re.M | re.S)
    with Server(directory / "server", drives=1) as server:
        tenant, console = Tenant(server, "acme"), Console(server.admin_port)
        tenant.user("ann")
        tenant.set_password("ann", PASSWORD)
        disk = tenant.api.create("team")
        disk.share("editor", user="ann")
        console.sign_in(tenant="acme", user="ann", password=PASSWORD)
        key = console.must("POST", "devices", {"name": "Mac"})
        values = {"https://files.example.com": server.endpoint, "USER": key["access_key"], "PASSWORD": key["secret_key"]}
        check(all(word in configure for word in values), "the guide has other placeholders")
        shell(directory, re.sub("|".join(values), lambda found: values[found[0]], configure))
        two_way_sync(directory, disk, first, again)
        sftp(directory, disk, serve)


run_test(body)
