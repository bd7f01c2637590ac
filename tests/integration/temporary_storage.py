"""The server does not silently keep data where it would vanish: in a service's private /tmp, in memory, or in the container image's
volume while the configuration names other drives."""

import os
from pathlib import Path

from operator_cli import admin
from outcome import can_mount, check, check_equal, run_test, wait_until
from server import Server, binary

USAGE = 2
CONTAINERFILE = Path(__file__).resolve().parents[2] / "conf/container/Containerfile"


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
    with Confined(directory, 1, setup) as server:
        add = ("backup", "add", "--passphrase-file", str(directory / "passphrase"))
        for target in ("tmp", "tmp/backup", "link/backup"):
            check(erased in admin(server, *add, "lost", str(directory / target), code=USAGE).stderr, target)
        check(erased in admin(server, "drive", "add", "n1", str(private), "--yes", code=None).stderr, "an added drive")
        check("in memory" in admin(server, *add, "memory", str(directory / "memory/backup")).stderr, "no warning of a tmpfs")
        admin(server, *add, "kept", str(directory / "tmp-beside"))
        check("TEMPORARY_BACKUP\tbackup memory " in admin(server, "doctor", code=None).stdout, "the doctor accepts a tmpfs")
    Confined(directory, [private], setup + "; SYSTEMD_EXEC_PID=1").start().stop()  # as a child of another service


def drive_in_memory(directory):
    with Confined(directory, 2, "mount -t tmpfs tmpfs drive2") as server:
        server.wait_log("this drive is in memory")
        wait_until(lambda: "n1/drive2 is in memory" in admin(server, "status", code=None).stdout, 30, "the status has a notice")
        check("TEMPORARY_DRIVE" in admin(server, "doctor", code=None).stdout, "the doctor accepts a tmpfs")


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
    bitnami = container(None, f"mkdir -p root/bitnami/minio; mount --bind disk root/bitnami/minio; PATH={Path(binary()).parent}:$PATH")
    bitnami.command[-1] = "/usr/local/bin/minio"
    bitnami.verb_and_ports = lambda: ["server", *Server.verb_and_ports(bitnami)[1:]]
    bitnami.start().stop()
    check((directory / "disk/data/gabion.drive").exists(), "with flags, the entry point does not use Bitnami's volume")
    check_equal(os.listdir(directory / "volume"), [], "the image's own volume")
    with container('drives = ["/data/"]\n') as server:
        check(server.s3().create_bucket("kept").ok, "a write")
    with container(others) as server:
        server.wait_log("this node's data is in /data")
        check(server.s3().put("kept", "key", b"text").ok, "an existing container lost its bucket")


def body(directory):
    if can_mount(directory):
        service(directory / "service")
        drive_in_memory(directory / "memory")
        image(directory / "image")


run_test(body)
