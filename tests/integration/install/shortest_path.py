"""The commands of docs/operate/tls.md lead from the quickstart to a colleague who signs in and stores a file.
They run in network and mount namespaces of their own, so the host name and port 443 are those of the manual."""

import os
import re
import ssl
import subprocess
import sys
from pathlib import Path

from console_api import Console
from disk_tenant import succeeds
from faults import can_partition
from nginx import make_certificate
from outcome import at_end, check, check_equal, need, run_test, wait_until
from s3 import S3
from server import binary, clean_environment, free_port

SOURCE = Path(__file__).resolve().parents[3]
HOST, ADDRESS = "files.example.com", "192.0.2.1"  # not loopback, so that the colleague counts as remote
PASSWORD = "correct horse battery 7"
AS_A_USER = ["setpriv", "--bounding-set=-net_bind_service", "--inh-caps=-net_bind_service"]


def commands_of_manual(admin_port):
    """With the built program, and an admin port that no server of this machine has."""
    page = (SOURCE / "docs/operate/tls.md").read_text()
    section = page.partition("\n## Open a trial to colleagues")[2].partition("\n## ")[0]
    text = "".join(re.findall(r"```sh\n(.*?)```", section, re.DOTALL))
    text = text.replace("build/release/gabion", binary()).replace(":9001", f":{admin_port}").replace("sudo ", "")
    return text.replace("tools/quickstart", f"{SOURCE}/tools/quickstart --binary {binary()}").splitlines()


def start(command, environment):
    log = Path("output")
    with open(log, "wb") as output:
        process = subprocess.Popen([*AS_A_USER, *command.split()], env=environment, stdout=output, stderr=output)
    at_end.extend([process.terminate, process.wait])
    wait_until(lambda: "admin_port" in log.read_text() or process.poll() is not None, 60, "the server has started")
    check(process.poll() is None, log.read_text())
    return log.read_text()


def join(link, chain):
    address, _, token = link.partition("#/welcome/")
    check_equal(address, f"https://{HOST}/console/", "the invitation")
    connection = S3(HOST, 443, None, tls=ssl.create_default_context(cafile=chain))
    check(b'id="app"' in connection.send("GET", "/console/", {"host": HOST}).body, "the application is not served")
    ann = Console(443, connection)
    ann.host = HOST
    ann.must("POST", "password-link/redeem", {"token": token, "password": PASSWORD})
    succeeds(ann.sign_in(user="ann", password=PASSWORD))
    (home,) = ann.must("GET", "disk/disks")["disks"]
    upload, download = (ann.presign(verb, home["name"], "a").removeprefix(f"https://{HOST}") for verb in ("upload", "download"))
    succeeds(connection.send("PUT", upload, {"host": HOST, "content-length": "5"}, b"hello"))
    check_equal(connection.send("GET", download, {"host": HOST}).body, b"hello", "the colleague's file")


def follow_manual(directory):
    check(not subprocess.check_output(["ip", "link", "show", "up"]), "not a new namespace")
    os.chdir(directory)
    Path("hosts").write_text(f"{ADDRESS} {HOST}\n")
    for command in ("ip link set lo up", f"ip address add {ADDRESS}/32 dev lo", "mount --bind hosts /etc/hosts"):
        subprocess.run(command.split(), check=True)
    chain, _ = make_certificate(directory, f"DNS:{HOST}")
    admin_port = int(sys.argv[1])
    environment = {**clean_environment(directory), "GABION_ADMIN_LISTEN": f"127.0.0.1:{admin_port}"}
    allow_port, serve, invite = commands_of_manual(admin_port)
    subprocess.run(allow_port.split(), env=environment, check=True)
    check(invite.removesuffix("ann") + "NAME" in start(serve, environment), "the banner does not show the manual's next command")
    join(subprocess.check_output(invite.split(), env=environment, text=True, timeout=60).strip(), chain)


def in_namespaces(_directory):
    need("unshare", "setpriv", "sysctl", "openssl")
    if can_partition():
        command = ["unshare", "--net", "--mount", sys.executable, __file__, str(free_port())]
        check_equal(subprocess.run(command, check=False).returncode, 0, "the exit code")


if __name__ == "__main__":
    run_test(follow_manual if sys.argv[1:] else in_namespaces)
