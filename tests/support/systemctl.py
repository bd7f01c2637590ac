"""A substitute for `systemctl` in a private mount namespace. It starts the installed gabion.service with the unit's user, variables,
limit of open files and read-only file system, and returns when the server reports that it is ready. The log is /run/gabion.log."""

import os
import re
import resource
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

UNIT, DROP_INS = Path("/usr/lib/systemd/system/gabion.service"), Path("/etc/systemd/system/gabion.service.d")
PID, LOG, NOTIFY = Path("/run/gabion.pid"), Path("/run/gabion.log"), "@gabion-test-notify"
# Arguments: the writable paths, and the command.
SANDBOX = """
    for path in $0; do mount --rbind $path $path; done
    for path in / /etc /usr /var /etc/gabion /run; do mount -o remount,bind,ro $path; done
    mount -t tmpfs tmpfs /tmp
    exec "$@"
"""


def values(name):
    text = "\n".join(path.read_text() for path in (UNIT, *sorted(DROP_INS.glob("*.conf"))))
    return [word for line in re.findall(rf"^{name}=(.*)", text, re.MULTILINE) for word in line.split()]


def paths(name):
    return [path.removeprefix("-") for path in values(name) if not path.startswith("-") or Path(path[1:]).exists()]


def is_active():
    try:
        return Path(f"/proc/{PID.read_text()}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def start():
    if is_active():
        return
    states = [f"/var/lib/{name}" for name in values("StateDirectory")]
    lines = values("Environment") + [line for path in paths("EnvironmentFile") for line in Path(path).read_text().splitlines()]
    environment = {"PATH": "/usr/sbin:/usr/bin", "NOTIFY_SOCKET": NOTIFY, "STATE_DIRECTORY": ":".join(states)}
    environment |= dict(line.split("=", 1) for line in lines)
    limit = min(int(values("LimitNOFILE")[0]), resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    rights = "+" + values("AmbientCapabilities")[0].removeprefix("CAP_").lower()
    command = ["unshare", "--mount", "--propagation", "slave", "sh", "-ec", SANDBOX, " ".join(states + paths("ReadWritePaths")),
               "setpriv", "--reuid", *values("User"), "--regid", *values("Group"), "--init-groups", "--inh-caps", rights,
               "--ambient-caps", rights, *values("ExecStart")]
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notices, LOG.open("a") as log:
        notices.bind("\0" + NOTIFY[1:])
        notices.settimeout(0.2)
        server = subprocess.Popen(command, env=environment, cwd="/", umask=int(values("UMask")[0], 8), stdin=subprocess.DEVNULL,
                                  stdout=log, stderr=log, start_new_session=True)
        PID.write_text(str(server.pid))
        while server.poll() is None:
            try:
                if b"READY=1" in notices.recv(4096):
                    return
            except TimeoutError:
                pass
    sys.exit(f"gabion.service ended with {server.returncode}:\n{LOG.read_text()[-1500:]}")


def stop():
    if is_active():
        os.kill(int(PID.read_text()), signal.SIGTERM)
    while is_active():
        time.sleep(0.05)


if __name__ == "__main__":
    for step in {"daemon-reload": [], "enable --now gabion": [start], "restart gabion": [stop, start]}[" ".join(sys.argv[1:])]:
        step()
