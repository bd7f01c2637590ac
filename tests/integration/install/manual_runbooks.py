"""Runs the command blocks of the manual's runbooks as printed, at a terminal, and compares the output that the pages show.
Namespaces provide the pages' ports, addresses and paths, and loop devices their drives. Usage: manual_runbooks.py [CASE...]"""

import json
import os
import re
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from manual import Page, Terminal
from outcome import check, check_equal, need, run_test, say, skip, wait_until
from roots import output_of
from s3 import S3, Credentials
from server import ROOT, Server, binary, clean_environment

FILES = {f"2026/{name}.jpg": os.urandom(size) for name, size in (("beach", 3_400_000), ("cat", 2_100_000), ("icon", 900))}
LIFECYCLE = b"""<LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration><Days>999</Days></Expiration></Rule>
</LifecycleConfiguration>"""


def mount_drives(home, folder, *names):
    for name in names:
        image, point = home / f"{time.monotonic_ns()}.img", Path(folder, name)
        point.mkdir(parents=True, exist_ok=True)
        output_of("mkfs.ext4", "-q", "-m0", "-E", "lazy_itable_init,lazy_journal_init", image, "20G")
        done = subprocess.run(["mount", "-o", "loop,noinit_itable", image, point], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            skip("loop devices", done.stderr.strip())


def environment(home):
    return clean_environment(home) | {"PATH": f"{home}/bin:/usr/sbin:/usr/bin:/sbin:/bin", "AWS_EC2_METADATA_DISABLED": "true",
                                      "AWS_ENDPOINT_URL": "http://127.0.0.1:9000"}


class Node(Server):
    """Runs a command line. The first node has the usual ports and /mnt; each other one gets a /mnt of its own."""

    def __init__(self, home, name, line, is_first=True):
        super().__init__(home / name, drives=0)
        self.credentials_environment, self.environment = {}, environment(home)
        self.command = ["bash", "-c", f"exec {line}"]
        if is_first:
            self.port, self.admin_port = 9000, 9001
        else:
            mount_drives(home, self.directory / "mnt", "drive1", "drive2", "drive3")
            self.environment |= {"GABION_LISTEN": f"127.0.0.1:{self.port}", "GABION_ADMIN_LISTEN": f"127.0.0.1:{self.admin_port}"}
            self.command = ["unshare", "--mount", "bash", "-ec", f'mount --rbind "$0" /mnt; exec {line}', self.directory / "mnt"]

    def verb_and_ports(self):
        return []


def new_node(home, name, drives):
    mount_drives(home, "/mnt", *(f"drive{number + 1}" for number in range(drives)))
    return Node(home, name, f"gabion serve /mnt/drive{{1...{drives}}}")


def root_client():
    return S3("127.0.0.1", 9000, Credentials(*output_of(binary(), "credentials", env={}).strip().split(":")))


def store_photos():
    s3 = root_client()
    check(s3.create_bucket("photos").ok and all(s3.put("photos", *file).ok for file in FILES.items()), "an upload failed")
    check(s3.request("PUT", "/photos", [("lifecycle", "")], body=LIFECYCLE).ok, "the rule was rejected")


def check_photos(bucket="photos"):
    check_equal([key for key, data in FILES.items() if root_client().get(bucket, key).body != data], [], f"changes in {bucket}")


def admin(terminal, words):
    return json.loads(terminal.run(f"gabion admin --json {words} 2>/dev/null | cat"))


def create_tenant(terminal, bucket):
    key = admin(terminal, "tenant create acme")
    s3 = S3("127.0.0.1", 9000, Credentials(key["accessKey"], key["secretKey"]))
    check(s3.create_bucket(bucket).ok and all(s3.put(bucket, *file).ok for file in FILES.items()), "an upload failed")


def wait_healthy(terminal):
    def is_settled():
        jobs = [job for job in admin(terminal, "job ls")["items"] if job["state"] not in ("done", "cancelled")]
        return not jobs and re.search("HEALTH_OK.*every object survives", terminal.run("gabion admin status"), re.S)

    wait_until(is_settled, 180, "the cluster is healthy and has no jobs", step=1)


def restore_point(terminal):
    """A time that includes all changes so far. The backup dates a change of the accounts by when it has saved it."""
    terminal.run("gabion admin backup now main --wait")
    moment = terminal.run("sleep 1; date --utc +%FT%TZ")
    terminal.run("gabion admin backup now main --wait")
    return moment


def backup_and_restore(home, terminal):
    backup, restore, recovery = (Page(f"operate/{name}.md", terminal) for name in ("backup", "restore", "disaster-recovery"))
    mount_drives(home, "/mnt", "backup")
    with new_node(home, "lost", 4):
        store_photos()
        backup.follow("Add a backup")
        backup.follow("Retention")
        then = {"yesterday": restore_point(terminal)}
        check(all(root_client().put("photos", f"2026/{name}.jpg", b"later").ok for name in ("cat", "dog")), "an upload failed")
        terminal.run("gabion admin backup now main --wait")
        for section in ("Choose a time", "Into a new bucket", "Restore yesterday's file", "In place", "Turn the rules back on",
                        "Follow a restore"):
            restore.follow(section, values=then)
        check_photos()
        check_photos("photos-earlier")
        terminal.run("gabion admin backup now main --wait")
        restore.follow("Read a backup without a cluster")
        check_equal((home / "restored/2026/cat.jpg").read_bytes(), FILES["2026/cat.jpg"], "the extracted file")
        backup.follow("Verify and repair")

        create_tenant(terminal, "plans")
        then = {"'2h ago'": restore_point(terminal)}
        terminal.run("gabion admin destroy tenant acme --confirm acme && gabion admin backup now main --wait")
        restore.follow("Destroyed data", 1, then)
        terminal.run("gabion admin tenant delete acme --with-data --confirm acme && gabion admin backup now main --wait")
        restore.follow("Destroyed data", 1, then)

        backup.follow("Change the passphrase")
        (home / "new-passphrase").rename(home / "passphrase")
        backup.follow("Rotate backup drives", 1)
        terminal.run("cp -a /mnt/backup/gabion copy")
        backup.follow("Rotate backup drives")
    mount_drives(home, "/mnt", "backup")
    terminal.run("cp -a copy /mnt/backup/gabion && cp -a copy /mnt/backup/former-cluster")
    with new_node(home, "recovered", 4):
        for section in [step.section for step in recovery.steps if step.section[0].isdigit()]:
            recovery.follow(section, 1)
        check_photos()
    with new_node(home, "rehearsal", 1):
        recovery.follow("Rehearse")
        check_photos()
    with new_node(home, "other", 1):
        restore.follow("From another repository")
        check("plans" in terminal.run("gabion admin bucket ls --tenant acme"), "the tenant's bucket is missing")
    backup.finish("Remotes")
    restore.finish()
    recovery.finish("Replication")


def drives(home, terminal):
    def ids(state):
        return [each["id"] for each in admin(terminal, "drive ls")["items"] if each["state"] == state]

    page, section = Page("operate/drives.md", terminal), "Replace a failed drive"
    with new_node(home, "node", 4) as node:
        store_photos()
        output_of("find", "/mnt/drive3", "-mindepth", "1", "-delete")
        wait_until(lambda: ids("down"), 90, "the emptied drive is down", step=1)
        page.follow(section, 1)
        open_files = f"ls -l /proc/{node.pid()}/fd || true"
        wait_until(lambda: "/mnt/drive3" not in terminal.run(open_files), 60, "the node has closed its files", step=1)
        output_of("truncate", "--size=20G", home / "new.img")
        page.follow(section, 3, {"/dev/sdX": "new.img", "gabion:gabion": "root:root"})
        page.follow(section, 2, {r"(?<=remove )\w+": ids("out")[0][:4]})
        wait_healthy(terminal)
        page.follow(section)
        mount_drives(home, "/mnt", "drive5", "big")
        for section in ("Add a drive", "Remove a drive", "Move to a bigger drive", "Drives of different sizes"):
            page.follow(section)
            wait_healthy(terminal)
        check_photos()
    page.finish()


def classes_and_repair(home, terminal):
    classes, repair = Page("operate/storage-classes.md", terminal), Page("operate/repair.md", terminal)
    with new_node(home, "node", 6):
        create_tenant(terminal, "photos")
        wait_healthy(terminal)
        for section in ("The default class", "Define a class", "Compression and deduplication", "Reclaim space"):
            classes.follow(section, values={"images": "photos"})
        repair.follow("Run a scrub")
        for number in (1, 2, 3):
            with next(Path(f"/mnt/drive{number}/segments").iterdir()).open("r+b") as segment:
                segment.seek(100_000)
                segment.write(bytes(100))
        terminal.run("gabion admin scrub start --wait || [ $? = 10 ]")
        repair.follow("Lost objects")
    classes.finish("Cold data on another S3 server", "Bring objects back", "When the remote fails")
    repair.finish()


def cluster(home, terminal):
    def add_node(number, printed):
        line = join.replace("TOKEN", re.search(r"--token (\S+)", printed)[1]).replace("192.0.2.2", f"192.0.2.{number}")
        return running.enter_context(Node(home, f"n{number}", line, is_first=False))

    page, failures = Page("operate/cluster.md", terminal), Page("operate/recover-from-failures.md", terminal)
    for number in range(1, 6):
        output_of("ip", "address", "add", f"192.0.2.{number}/32", "dev", "lo")
    with ExitStack() as running:
        running.enter_context(new_node(home, "n1", 3))
        store_photos()
        page.follow("Open the cluster port")
        printed, join = page.follow("Add a node", 1), page.take("Add a node")[0].command
        nodes = {2: add_node(2, printed)} | {number: add_node(number, terminal.run("gabion admin node add")) for number in (3, 4)}
        wait_healthy(terminal)
        page.follow("Check the result")
        page.follow("Stop a node for maintenance", 2)
        nodes[2].restart()
        page.follow("Stop a node for maintenance")
        wait_healthy(terminal)
        page.follow("Node certificates")
        page.follow("Remove a node")
        nodes[4].kill()
        lost = add_node(5, terminal.run("gabion admin node add"))
        wait_healthy(terminal)
        lost.kill()
        wait_until(lambda: "NODE_DOWN" in terminal.run("gabion admin status"), 60, "the node is down", step=1)
        failures.follow("A node is permanently lost")
        wait_healthy(terminal)
        check_photos()
    survivor = " ".join(str(drive) for drive in sorted(nodes[3].directory.glob("mnt/drive*")))
    failures.follow("Continue from the last metadata node", values={"--config /etc/gabion/gabion.toml": survivor})
    failures.finish("Addresses have changed")
    page.finish("Clocks", "Try a cluster on one machine")


def keys_and_targets(home, terminal):
    production, keys, deletion, places = (Page(f"operate/{name}.md", terminal)
                                          for name in ("production", "keys", "secure-deletion", "places"))
    mount_drives(home, "/mnt", "backup")
    node = new_node(home, "node", 4)
    node.environment["GABION_CLUSTER_MACHINE_ID"] = "the first machine"
    with node:
        wait_healthy(terminal)
        production.follow("The checklist", values={"$": " || [[ $? =~ ^(8|11)$ ]]"})
        keys.follow("Save the recovery code", values={"--confirm": "--confirm <<<" + terminal.run("gabion recovery-code | cat")})
        keys.follow("Rotate the master key")
        create_tenant(terminal, "photos")
        deletion.follow("Destroy a bucket, an object or a tenant")
        terminal.run("gabion admin backup add main /mnt/backup/gabion --passphrase-file passphrase --generate")
        terminal.run("gabion admin backup now main --wait")
        node.environment["GABION_CLUSTER_MACHINE_ID"] = "another machine"
        node.restart()
        wait_until(lambda: "PLACE_HELD" in terminal.run("gabion admin status"), 60, "the backup is held", step=1)
        places.follow("Take over a target")
        places.follow("Unsafe targets")
        wait_healthy(terminal)
    production.finish()
    keys.finish("Move the master key off the drives")  # first_server.py runs these against the package
    deletion.finish("Receipts", "Destroy the data in backups too", "Trim the Vault key")
    places.finish()


def buckets(home, terminal):
    page = Page("guide/buckets.md", terminal)
    (home / "cat.jpg").write_bytes(FILES["2026/cat.jpg"])
    (home / "index.html").write_text("<h1>Hello</h1>\n")
    node = new_node(home, "node", 4)
    node.environment |= {"GABION_WEBSITE_DOMAINS": "web.example.com", "GABION_ROOT_ACCESS_KEY": ROOT.access_key,
                         "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
    values = {r"(?<=_ID=)\.\.\.": ROOT.access_key, r"(?<=_KEY=)\.\.\.": ROOT.secret_key}
    with node:
        terminal.run(f"export GABION_ROOT_ACCESS_KEY={ROOT.access_key} GABION_ROOT_SECRET_KEY={ROOT.secret_key}")
        while page.steps:
            page.follow(page.steps[0].section, 1, values)
    page.finish()


CASES = {case.__name__: case for case in (backup_and_restore, drives, classes_and_repair, cluster, keys_and_targets, buckets)}


def on_machine(home, case):
    output_of("bash", "-ec", "ip link set lo up; mount -t tmpfs tmpfs /dev/shm; mount -t tmpfs tmpfs /mnt")
    (home / "bin").mkdir(parents=True)
    (home / "bin/gabion").symlink_to(os.path.abspath(binary()))
    (home / "bin/sudo").write_text('#!/bin/sh\nexec "$@"\n')
    (home / "bin/sudo").chmod(0o755)
    with Terminal(home, environment(home)) as terminal:
        case(home, terminal)


def body(directory):
    need("aws", "curl", "ip", "mkfs.ext4")
    if os.geteuid() != 0:
        skip("network namespaces", "this is not root")
    for name in sys.argv[1:] or CASES:
        say(name)
        # When the first process of the namespaces ends, so do all others, and the loop devices are detached.
        inside = subprocess.run(["unshare", "--net", "--mount", "--pid", "--kill-child", "--mount-proc", sys.executable, "-B",
                                 __file__, "--inside", directory / name, name], check=False)
        check_equal(inside.returncode, 0, f"the exit code of the case {name}")


if __name__ == "__main__":
    if sys.argv[1:2] == ["--inside"]:
        on_machine(Path(sys.argv[2]), CASES[sys.argv[3]])
    else:
        run_test(body)
