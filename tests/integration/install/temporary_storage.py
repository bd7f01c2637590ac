"""The server does not silently keep data where it would vanish: in a service's private /tmp, in memory, or in the container image's
volume while the configuration names other drives."""

import os
import re
import subprocess
from pathlib import Path

from operator_cli import admin
from outcome import can_mount, check, check_equal, leave_out, run_test, wait_until
from server import Server, binary

USAGE = 2
KEY = "5a" * 32
CONTAINERFILE = Path(__file__).resolve().parents[3] / "conf/container/Containerfile"


class Confined(Server):
    """The shell commands `setup` run first, in the server's own mount namespace."""

    def __init__(self, directory, drives, setup, launcher="", **options):
        super().__init__(directory, drives, **options)
        self.command = ["unshare", "--mount", "sh", "-ec", f'cd "$0"; {setup}; exec {launcher} "$@"', str(directory), *self.command]

    def refuses(self, text):
        check_equal(self.start(wait=False).wait_exit(), 78, "the exit code")
        check(text in self.log_tail(1), self.log_tail())


def service(directory):
    private, erased = directory / "tmp", "systemd erases"
    setup = ("mkdir -p systemd-private-0-gabion.service/tmp tmp memory; mount --bind systemd-private-*/tmp tmp;"
             "mount -t tmpfs tmpfs memory; export SYSTEMD_EXEC_PID=$$")
    Confined(directory, [private], setup).refuses(erased)
    for variable, path in (("GABION_CLUSTER_MARKER", private / "marker"), ("GABION_AUDIT_DIRECTORY", private)):
        Confined(directory, 1, setup, environment={variable: str(path)}).refuses(erased)
    (directory / "link").symlink_to(private)
    (directory / "passphrase").write_text("long enough for a backup\n")
    key_file = {"GABION_MASTER_KEY_FILE": str(directory / "keyed/tmp/key")}
    with Confined(directory / "keyed", 1, f"{setup}; echo {KEY} >tmp/key", environment=key_file) as server:
        keeps_master_key(server)
    with Confined(directory, 1, setup) as server:
        add = ("backup", "add", "--passphrase-file", str(directory / "passphrase"))
        for target in ("tmp", "tmp/backup", "link/backup"):
            check(erased in admin(server, *add, "lost", str(directory / target), code=USAGE).stderr, target)
        check(erased in admin(server, "drive", "add", "n1", str(private), "--yes", code=None).stderr, "an added drive")
        check("in memory" in admin(server, *add, "memory", str(directory / "memory/backup")).stderr, "no warning of a tmpfs")
        admin(server, *add, "kept", str(directory / "tmp-beside"))
        check("TEMPORARY_BACKUP\tbackup memory " in admin(server, "doctor", code=None).stdout, "the doctor accepts a tmpfs")
    Confined(directory, [private], setup + "; SYSTEMD_EXEC_PID=1").start().stop()  # as a child of another service


def temporary_places(directory):
    """What the server says of each, and the commands that mount it at "place"."""
    yield "in memory", "mkdir -p place; mount -t tmpfs tmpfs place"
    overlay = ("mkdir -p place layers; mount -t tmpfs tmpfs layers; mkdir layers/1 layers/2 layers/3;"
               "mount -t overlay -o lowerdir=layers/1,upperdir=layers/2,workdir=layers/3 overlay place")
    if subprocess.run(["unshare", "--mount", "sh", "-ec", overlay], cwd=directory, check=False).returncode == 0:
        yield "on an overlay", overlay
    else:
        leave_out("mounts", "an overlay cannot be mounted")
    volume = "volumes/" + "3f" * 32 + "/_data"
    yield "in a volume without a name", f"mkdir -p place {volume}; mount --bind {volume} place"


def temporary_drive(directory, why, setup):
    with Confined(directory, [directory / "place"], setup) as server:
        server.wait_log("this drive is " + why)
        wait_until(lambda: "n1/place is " + why in admin(server, "status", code=None).stdout, 30, "the status has a notice")
        check("TEMPORARY_DRIVE" in admin(server, "doctor", code=None).stdout, f"the doctor accepts a drive {why}")


def added_drive(directory, why, setup):
    place = directory / "place"
    with Confined(directory, 3, setup + "; mkdir -p place/a place/b") as server:
        if why in server.log_path.read_text():  # the tests' own folder is of this kind
            admin(server, "drive", "add", "n1", str(place / "a"), "--yes")
            return
        for command in (("add", "n1"), ("replace", "n1/drive3", "--with")):
            done = admin(server, "drive", *command, str(place / "a"), "--yes", code=None)
            check(done.returncode != 0 and why in done.stderr, f"a drive {why}: {done}")
    server.arguments = ["--metadata-drives", str(place / "a"), "--metadata-drives", str(place / "b")]
    server.refuses(why)
    server.drives[2], server.arguments = place / "a", ["--replace", str(place / "a")]
    server.refuses(why)


def keeps_master_key(server):
    done = admin(server, "cluster", "rotate-master-key", code=None)
    check(done.returncode != 0 and "would be lost" in done.stderr, f"a rotation into a temporary file: {done}")


def temporary_files(directory, why, setup):
    files = {"GABION_MASTER_KEY_FILE": "place/key", "GABION_CLUSTER_MARKER": "place/marker", "GABION_AUDIT_DIRECTORY": "place"}
    environment = {name: str(directory / path) for name, path in files.items()}
    with Confined(directory, 1, f"{setup}; echo {KEY} >place/key", environment=environment) as server:
        keeps_master_key(server)
        report = admin(server, "doctor", code=None).stdout
        check("MOUNTS_UNGUARDED" in report and re.search(f"key file of n1 is (only )?{why}", report), report)
        server.wait_log("audit.directory is " + why)


def mounted_key_file(directory):
    on_host, supplied = directory / "key", directory / "next"
    server = Confined(directory, 1, "touch mounted; mount --bind key mounted", environment={"GABION_MASTER_KEY_FILE": "mounted"})
    on_host.write_text(KEY)
    supplied.write_text("6b" * 32)
    with server:
        check(server.s3().create_bucket("kept").ok, "a write")
        on_host.unlink()
        server.wait_log("no longer in its file")
        admin(server, "cluster", "rotate-master-key", "--wait", "--key-file", str(supplied))
        supplied.rename(on_host)
        check(server.restart().s3().put("kept", "key", b"text").ok, "the supplied key does not open the store")


def inside_a_drive(directory):
    Server(directory, 1).start().stop()
    Confined(directory, [directory / "drive1/sub"], "true").refuses("inside the drive")
    (directory / "passphrase").write_text("long enough for a backup\n")
    with Confined(directory, 1, "mkdir mounted; mount --bind drive1/sub mounted; ln -s drive1 linked") as server:
        for target in ("mounted", "linked/new"):
            add = ("backup", "add", "--passphrase-file", str(directory / "passphrase"), "lost", str(directory / target))
            check("inside the drive" in admin(server, *add, code=USAGE).stderr, target)
    with Server(directory / "broken", 3) as server:
        server.stop()
        server.drives[2].rename(directory / "away")
        server.drives[2].symlink_to(server.drives[2])
        admin(server.start(), *add[:-2], "kept", str(directory / "outside"))


def image(directory):
    line = next(line for line in CONTAINERFILE.read_text().splitlines() if line.startswith("ENV "))
    variables = dict(pair.split("=") for pair in line.split()[1:])
    tops = " ".join(top.name for top in Path("/").iterdir() if top.is_dir() and top.name not in ("data", "etc", "bitnami"))
    setup = ("mkdir -p root volume disk; mount --make-unbindable -t tmpfs tmpfs root; mkdir root/data; mount --bind volume root/data;"
             f"for top in {tops}; do mkdir root/$top; mount --rbind /$top root/$top; done;"
             f"mkdir -p root/etc/gabion; mount --bind {CONTAINERFILE.parent} root/usr/local/bin; mount -t tmpfs tmpfs root/dev/shm")

    def container(config, more="true"):
        return Confined(directory, 0, f"{setup}; {more}", "unshare --root root", config=config, environment=variables)

    others = f'drives = ["{directory}/disk"]\n'
    container(others).refuses("overrides `drives`")
    container(None, "touch root/etc/gabion/gabion.toml").refuses("is not read")
    container(None, "echo GABION_DRIVES=/mnt >root/etc/gabion/environment").refuses("is not read")

    def as_minio(volume, point, more="true"):
        server = container(None, f"{more}; mkdir -p {volume} root/{point}; mount --bind {volume} root/{point};"
                                 f"PATH={Path(binary()).parent}:$PATH")
        server.command[-1] = "/usr/local/bin/minio"
        server.verb_and_ports = lambda: ["server", *Server.verb_and_ports(server)[1:]]
        return server

    for volume, point, drive in (("a", "bitnami", "a/minio/data"), ("b", "bitnami/minio", "b/data"), ("c", "bitnami/minio/data", "c")):
        as_minio(volume, point).start().stop()
        check((directory / drive / "gabion.drive").exists(), f"the entry point does not use a volume at /{point}")
    as_minio("c", "bitnami/minio/data", "export MINIO_VOLUMES=/data").refuses("the configured drives are new")
    as_minio("named", "data", "mkdir -p root/bitnami/minio/certs").start().stop()
    check((directory / "named/gabion.drive").exists(), "the entry point prefers a folder that is no volume")
    for point in ("data/photos", "data/photos/2024"):
        as_minio("photos", point, "mount -t tmpfs tmpfs root/data").refuses("would stay empty")
    check_equal(os.listdir(directory / "volume"), [], "the image's own volume")
    with container('drives = ["/data/"]\n') as server:
        check(server.s3().create_bucket("kept").ok, "a write")
    container(None, f"export GABION_DRIVES={directory}/disk").refuses("the configured drives are new")
    with container(others) as server:
        server.wait_log("this node's data is in /data")
        check(server.s3().put("kept", "key", b"text").ok, "an existing container lost its bucket")


def body(directory):
    if can_mount(directory):
        service(directory / "service")
        for number, (why, setup) in enumerate(temporary_places(directory)):
            temporary_drive(directory / f"drive{number}", why, setup)
            added_drive(directory / f"added{number}", why, setup)
            temporary_files(directory / f"files{number}", why, setup)
        mounted_key_file(directory / "key")
        inside_a_drive(directory / "inside")
        image(directory / "image")


run_test(body)
