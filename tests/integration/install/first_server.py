"""Runs the command blocks of "A production server from start to finish" twice, as printed, against the Debian package. It then
replaces a drive, moves the master key and restores a file. Namespaces provide the page's ports, host names and paths, and loop
devices its drives. Pebble stands in for Let's Encrypt, and tests/support/systemctl.py for systemd."""

import json
import os
import re
import ssl
import subprocess
import sys
from pathlib import Path

from certificates import make_certificate
from mail import SECRET, MailServer
from manual import Page, Terminal
from outcome import check, check_equal, need, run_test, say, skip, wait_until
from pebble import Pebble
from roots import REPOSITORY, output_of
from s3 import S3, Credentials
from server import binary

HOST, TRUSTED = "files.example.com", Path("/etc/ssl/test-authorities.pem")
MASTER_KEY, PASSPHRASE = Path("/etc/gabion/keys/master"), Path("/etc/gabion/backup-passphrase")
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/run", "CURL_CA_BUNDLE": str(TRUSTED)}
# Gabion would report its own folders as temporary if they were on the overlay.
MACHINE = """
    ip link set lo up
    for folder in etc usr var; do
      mkdir -p $folder/upper $folder/work
      mount -t overlay overlay -o lowerdir=/$folder,upperdir=$PWD/$folder/upper,workdir=$PWD/$folder/work /$folder
    done
    for folder in /etc/gabion /var/lib/gabion-node; do mkdir -p own$folder $folder; mount --bind own$folder $folder; done
    for folder in /dev/shm /run /mnt /sys/dev/block; do mount -t tmpfs tmpfs $folder; done
    mount --make-shared /mnt
    rm -f /etc/hosts
    echo '127.0.0.1 localhost files.example.com mail.example.com' >/etc/hosts
    echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/99-test
    printf '#!/bin/sh\\nexec "$@"\\n' >/usr/local/bin/sudo
    printf '#!/bin/sh\\nexec /usr/bin/python3 -B %s "$@"\\n' "$0/tests/support/systemctl.py" >/usr/local/bin/systemctl
    chmod +x /usr/local/bin/sudo /usr/local/bin/systemctl
"""


def shell(script):
    return subprocess.run(["bash", "-ec", script], cwd="/", env=ENVIRONMENT, stdin=subprocess.DEVNULL, text=True, timeout=300,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


def gabion(arguments):
    return output_of("bash", "-c", f"gabion {arguments}", env=ENVIRONMENT, timeout=300)


def mount_drive(image, point):
    Path(point).mkdir(exist_ok=True)
    output_of("mkfs.ext4", "-q", image, "4G")
    mounted = subprocess.run(["mount", "-o", "loop", image, point], capture_output=True, text=True, check=False)
    if mounted.returncode != 0:
        skip("loop devices", mounted.stderr.strip())
    # The doctor cannot trace a loop device to a disk, so sysfs describes it as one.
    number = Path(point).stat().st_dev
    disk = Path(f"/run/sd{os.minor(number)}")
    disk.mkdir(exist_ok=True)
    output_of("ln", "-sfn", disk, f"/sys/dev/block/{os.major(number)}:{os.minor(number)}")


def prepare_machine(directory):
    output_of("bash", "-ec", MACHINE, REPOSITORY, cwd=directory)
    for name in ("drive1", "drive2", "drive3", "drive4", "backup"):
        mount_drive(directory / f"{name}.img", f"/mnt/{name}")
    output_of("systemd-sysusers", REPOSITORY / "conf/debian/gabion.sysusers")
    output_of("chown", "gabion:", "/var/lib/gabion-node")  # as the package does with a folder that it creates


def start_mail_server(directory):
    mail = MailServer(directory)
    mail.stop()
    make_certificate(directory, "mail", "DNS:mail.example.com")
    mail.options["tls_context"].load_cert_chain(mail.ca, directory / "key.pem")
    mail.port = 587
    mail.start()
    return mail


def redirect_to(pebble, mail):
    """Variables of the service override the page's ACME directory, and fit the connections to the test's limit of open files."""
    TRUSTED.write_text(pebble.ca.read_text() + pebble.root() + mail.ca.read_text())
    drop_in = Path("/etc/systemd/system/gabion.service.d/test.conf")
    drop_in.parent.mkdir(parents=True)
    drop_in.write_text(f"[Service]\nEnvironment=GABION_ACME_DIRECTORY={pebble.url} SSL_CERT_FILE={TRUSTED} GABION_CONNECTIONS=1000\n")


def follow_page(directory, is_repeated):
    """The page shows the output of the first run."""
    with Terminal(directory, ENVIRONMENT, SECRET) as terminal:
        page = Page("operate/first-server.md", terminal)
        printed = [page.follow(step.section, 1) for step in list(page.steps)]
    if not is_repeated:
        page.finish()
    return "\n".join(printed)


def move_master_key(directory):
    """A second run changes nothing, and exits with 1."""
    with Terminal(directory, ENVIRONMENT) as terminal:
        for values in ({}, {"$": " || [ $? = 1 ]"}):
            Page("operate/keys.md", terminal).follow("Move the master key off the drives", values=values)
    gabion("admin cluster rotate-master-key --wait")


def findings():
    report = json.loads(shell("gabion admin doctor --json 2>/dev/null").stdout)
    return [each for each in report["items"] if each["state"] != "ok"]


def replace_drive(directory):
    def drives(state):
        return [each for each in json.loads(gabion("admin --json drive ls"))["items"] if each["state"] == state]

    output_of("find", "/mnt/drive2", "-mindepth", "1", "-delete")
    wait_until(lambda: drives("down"), 90, "the emptied drive is down", step=0.5)
    output_of("umount", "--lazy", "/mnt/drive2")
    mount_drive(directory / "new.img", "/mnt/drive2")
    output_of("chown", "gabion:gabion", "/mnt/drive2")
    gabion("admin drive replace n1/drive2 --with /mnt/drive2 --wait --yes")
    gabion(f"admin drive remove {drives('out')[0]['id']} --yes")


def on_machine(directory):
    output_of(REPOSITORY / "tools/package", "--binary", binary(), "--output", directory)
    prepare_machine(directory)
    mail = start_mail_server(directory / "mail")
    with Pebble(directory, http_port=80) as pebble:
        redirect_to(pebble, mail)
        printed = follow_page(directory, is_repeated=False)
        check("Test" in mail.next().subject, "no test message has arrived")
        saved = PASSPHRASE.read_text()
        check(saved.strip() in printed, "the page does not show the passphrase")
        key = Credentials(*(re.search(rf"(?m)^{name} key +(\S+)$", printed)[1] for name in ("access", "secret")))
        s3 = S3(HOST, 443, key, tls=ssl.create_default_context(cafile=TRUSTED))
        files = {f"2027/{size}.jpg": os.urandom(size) for size in (100, 100_000, 10_000_000)}
        check(all(s3.put("photos", name, data).ok for name, data in files.items()), "an upload failed")

        follow_page(directory, is_repeated=True)
        replace_drive(directory)
        gabion("admin backup now main --wait")
        moment = json.loads(gabion("admin --json backup status main"))["protectedUntil"]
        check(s3.delete("photos", "2027/100000.jpg").ok, "the deletion failed")
        gabion(f"admin backup restore main --bucket photos --key 2027/100000.jpg --at {moment} --in-place --wait --yes")

        root = gabion("credentials")
        move_master_key(directory)
        check_equal(shell("systemctl restart gabion").stdout, "", "the restart")
        s3.close()
        check_equal([name for name, data in files.items() if s3.get("photos", name).body != data], [], "files that differ")
        check_equal((PASSPHRASE.read_text(), gabion("credentials")), (saved, root), "the secrets")
        check_equal([path.stat().st_mode & 0o777 for path in (MASTER_KEY, PASSPHRASE)], [0o600, 0o600], "the modes of the secrets")
        check_equal(list(Path("/mnt").glob("*/master.key")), [], "keys on the drives")
        check("photos" in gabion(f"backup ls --from /mnt/backup/gabion --passphrase-file {PASSPHRASE}"), "the backup lacks the bucket")
        wait_until(lambda: not findings(), 60, "the doctor is clean", step=1)


def body(directory):
    need("apt", "ip", "mkfs.ext4", "pebble", "setpriv", "systemd-sysusers")
    if os.geteuid() != 0:
        skip("network namespaces", "this is not root")
    # When the first process of the namespaces ends, so do all others, and the loop devices are detached.
    inside = subprocess.run(["unshare", "--net", "--mount", "--pid", "--kill-child", "--mount-proc", sys.executable, "-B",
                             __file__, directory], check=False)
    check_equal(inside.returncode, 0, "the exit code of the part in the namespaces")


def in_namespaces(directory):
    try:
        on_machine(directory)
    except Exception:
        say(output_of("sh", "-c", "tail -n 30 /run/gabion.log || true"))
        raise


if __name__ == "__main__":
    if len(sys.argv) > 1:
        in_namespaces(Path(sys.argv[1]))
    else:
        run_test(body)
