"""A podman of the test's own, with both images and Docker Compose. It needs root. The test runs again in new network, mount and
PID namespaces, which have no route out, and whose end also ends every container, mount and firewall rule.

The script's first argument is a folder in which the images and the tools are kept for later runs."""

import fcntl
import hashlib
import json
import os
import resource
import subprocess
import sys
import threading
import time
from pathlib import Path

from conda import conda_prefix
from outcome import check, need, run_test, wait_until
from roots import REPOSITORY, archive, output_of
from s3 import S3
from server import ROOT, binary

KEPT = Path(sys.argv[1]).resolve()
PLACE = "GABION_TEST_ENGINE"  # names the engine's folder in the second run
ROOT_VARIABLES = {"GABION_ROOT_ACCESS_KEY": ROOT.access_key, "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
# Without CAP_SYS_RESOURCE, no container can have more.
LIMITS = {"nofile": resource.getrlimit(resource.RLIMIT_NOFILE)[1], "nproc": 4096}
# The engine may not change the cgroups, and crun accepts only version 2 alone. It also gives /dev/null to a container's user.
ISOLATE = """
    ip link set lo up
    mkdir cgroup lib etc networks tmp
    mount --bind -o ro "$(findmnt --noheadings --types cgroup2 --output TARGET | head -n 1)" cgroup
    mount -t sysfs -o ro sysfs /sys
    mount --move cgroup /sys/fs/cgroup
    for folder in /run /dev/shm; do mount -t tmpfs tmpfs $folder; done
    mknod -m 666 /run/null c 1 3
    mount --bind /run/null /dev/null
    mount --bind lib /var/lib
    mount --bind etc /etc/containers
    echo nameserver 127.0.0.1 >resolv.conf
    mount --bind resolv.conf /etc/resolv.conf
"""


def write_settings(place):
    limits = json.dumps([f"{name}={value}:{value}" for name, value in LIMITS.items()])
    local = dict.fromkeys(("oci-archive", "docker-archive", "containers-storage"), {"": [{"type": "insecureAcceptAnything"}]})
    for name, text in {
        "containers.conf": f"""
            containers.cgroups = "disabled"
            containers.cgroupns = "private"
            containers.pids_limit = 0
            containers.log_driver = "k8s-file"
            containers.http_proxy = false
            containers.default_sysctls = []
            containers.default_ulimits = {limits}
            engine.runtime = "crun"
            engine.cgroup_manager = "cgroupfs"
            engine.events_logger = "file"
            engine.pull_policy = "never"
            engine.image_copy_tmp_dir = "{place}/tmp"
            engine.compat_api_enforce_docker_hub = false
            network.network_backend = "netavark"
            network.network_config_dir = "{place}/networks"
            """,
        "storage.conf": f'[storage]\ndriver = "overlay"\ngraphroot = "{place}/storage"\nrunroot = "/run/containers"\n',
        "registries.conf": "",
        "policy.json": json.dumps({"default": [{"type": "reject"}], "transports": local}),
    }.items():
        (place / "etc" / name).write_text(text)


class Engine:
    def __init__(self, place, tools):
        self.place, self.tools = place, tools
        self.environment = {"PATH": "/usr/sbin:/usr/bin", "HOME": str(place), "DOCKER_HOST": f"unix://{place}/socket",
                            "DISABLE_HC_SYSTEMD": "true", "LANG": "C.UTF-8", **ROOT_VARIABLES}
        output_of("sh", "-ec", ISOLATE, cwd=place, env=self.environment)
        write_settings(place)
        for file in KEPT.glob("images/*.oci.tar"):
            self.podman("load", "--input", file)
        subprocess.Popen(["podman", "system", "service", "--time=0", self.environment["DOCKER_HOST"]], env=self.environment)
        wait_until((place / "socket").exists, 60, "podman listens")
        threading.Thread(target=self._check_health, daemon=True).start()

    def _check_health(self):
        """In place of systemd's timers."""
        while True:
            for name in self.attempt("ps", "--quiet", "--filter=health=starting").stdout.split():
                self.attempt("healthcheck", "run", name)
            time.sleep(2)

    def attempt(self, *arguments):
        return subprocess.run(["podman", *arguments], env=self.environment, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=300, check=False)

    def podman(self, *arguments):
        return output_of("podman", *arguments, env=self.environment, timeout=300)

    def inspect(self, name):
        return json.loads(self.podman("container", "inspect", name))[0]

    def log(self, name):
        done = self.attempt("logs", name)
        return done.stdout + done.stderr

    def admin(self, name, *arguments):
        return self.podman("exec", name, "gabion", "admin", *arguments)

    def status(self, name, *options):
        """Empty if the node cannot report it now."""
        done = self.attempt("exec", name, "gabion", "admin", *options, "--json", "cluster", "status")
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def wait_ready(self, name):
        def is_ready():
            check(self.inspect(name)["State"]["Running"], f"{name} has ended: {self.log(name)[-2000:]}")
            return self.attempt("exec", name, "gabion-ready").returncode == 0

        wait_until(is_ready, 120, f"{name} is ready", step=0.5)

    def compose(self, file, *arguments):
        """This podman needs --timeout, or it kills at once."""
        services = json.loads(output_of(self.tools / "docker-compose", "--file", file, "config", "--format=json",
                                        env=self.environment))["services"]
        override = self.place / "override.json"
        override.write_text(json.dumps({"services": dict.fromkeys(services, {"pull_policy": "never", "ulimits": LIMITS})}))
        return output_of(self.tools / "docker-compose", "--file", file, "--file", override, *arguments, env=self.environment,
                         timeout=600)


def published(port, credentials=ROOT):
    return S3("127.0.0.1", port, credentials)


def make_images(directory):
    """Unless those that are kept were made from the same files."""
    sources = [Path(binary()), *sorted(REPOSITORY.glob("conf/container/*")), REPOSITORY / "tools/portable/make-images"]
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in sources if file.suffix != ".yaml")).hexdigest()
    KEPT.mkdir(parents=True, exist_ok=True)
    with (KEPT / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (stamp := KEPT / "images" / digest).exists():
            output_of("rm", "-rf", KEPT / "images")
            output_of(REPOSITORY / "tools/package", "image", "--archive", archive(directory), "--output", KEPT / "images")
            stamp.touch()


def run_engine_test(body):
    """Runs body(directory, engine)."""
    tools = conda_prefix(KEPT / "compose", "docker-compose=5.5.1") / "bin"

    def outside(directory):
        need("podman", "crun", "catatonit")
        make_images(directory)
        (directory / "engine").mkdir()
        namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "catatonit", "--"]
        done = subprocess.run([*namespaces, sys.executable, "-B", *sys.argv], env=os.environ | {PLACE: str(directory / "engine")},
                              check=False)
        check(done.returncode == 0, "the part with the engine failed")

    def inside(directory):
        directory.chmod(0o755)  # containers of other users mount its files
        body(directory, Engine(Path(os.environ[PLACE]), tools))

    run_test(inside if PLACE in os.environ else outside)
