"""Replays how the Compose files of ten public projects start MinIO, check its health and set it up.

The commands run through the image's scripts, in private network and mount namespaces. They are paraphrased: $D is the volume,
the credentials are the test's, and older mc commands have their current names. Argument: the folder for MinIO's programs.
"""

import os
import re
import signal
import subprocess
import sys
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from minio_server import installed
from outcome import check, check_equal, need, run_test, skip, wait_until
from s3 import S3, Credentials
from server import ROOT, binary, clean_environment, port_answers

IMAGE = Path(__file__).resolve().parents[2] / "conf/container"
PROGRAMS = installed(sys.argv[1])
CURRENT = {"MINIO_ROOT_USER": ROOT.access_key, "MINIO_ROOT_PASSWORD": ROOT.secret_key}
LEGACY = {"MINIO_ACCESS_KEY": ROOT.access_key, "MINIO_SECRET_KEY": ROOT.secret_key}
CURL = "curl -f http://localhost:9000/minio/health/live"
OUTSIDE = "192.0.2.1"  # the container's address in the namespace


@dataclass
class Project:
    name: str
    start: str  # the first `minio` is the entry point, unless the project replaces that with a shell
    buckets: str = ""  # that the application expects; otherwise it creates one
    variables: dict = field(default_factory=lambda: CURRENT)
    health: str = "gabion-ready"
    setup: str = ":"
    ports: tuple = (9000, 9001)
    user: Credentials = ROOT
    change: dict = field(default_factory=dict)  # variables that it needs besides the image


DUCKDB_SETUP = """
for user in tester second; do
    mc admin user add store $user $user-password
    mc admin user list store
    mc admin user info store $user
    mc admin policy attach store readwrite --user $user
done
for bucket in closed open; do mc rb --force store/$bucket || true; mc mb store/$bucket; mc anonymous get store/$bucket; done
mc anonymous set download store/open
echo 1,2 > table.csv
mc cp table.csv store/closed/signed/
curl -f "$(mc share download store/closed/signed/table.csv | sed -n 's/^Share: //p')"
"""
PROJECTS = [
    Project("milvus-io/milvus", "minio minio server $D", variables=LEGACY, health=CURL),
    Project("grafana/loki", "mkdir -p $D/chunks $D/rules; minio server $D", "chunks rules",
            LEGACY | {"MINIO_PROMETHEUS_AUTH_TYPE": "public", "MINIO_UPDATE": "off"}, CURL),
    Project("laravel/sail", "minio minio server $D/minio --console-address :8900", health=CURL, ports=(9000, 8900)),
    Project("apache/iceberg-python", "minio server $D --console-address :9001", "tables", CURRENT | {"MINIO_DOMAIN": "minio"},
            setup="mc mb -p store/tables; mc anonymous set public store/tables; curl -f -H 'Host: tables.minio' localhost:9000"),
    Project("langfuse/langfuse", "mkdir -p $D/traces; minio server --address :9000 --console-address :9001 $D", "traces",
            health="mc ready local"),
    Project("duckdb/duckdb", "minio server $D --console-address :9001", "closed open",
            CURRENT | LEGACY | {"MINIO_REGION_NAME": "eu-west-1", "MINIO_DOMAIN": "store.test"}, setup=DUCKDB_SETUP,
            user=Credentials("tester", "tester-password", "eu-west-1")),
    Project("supabase/supabase", "minio server --console-address :9001 $D", "files", health="mc ready local",
            setup="mc mb --ignore-existing store/files"),
    Project("makeplane/plane", "minio server $D --console-address :9090", ports=(9000, 9090)),
    Project("PostHog/posthog", "mkdir -p $D/blobs $D/lake; minio server --address :19000 --console-address :19001 $D",
            "blobs lake", ports=(19000, 19001)),
    # It makes folders in the volume of the running server.
    Project("ente-io/ente", "minio server $D --address :3200 --console-address :3201", "cold hot", ports=(3200, 3201),
            setup="cd $D; mc mb -p hot cold", change={"MINIO_DEFAULT_BUCKETS": "hot,cold"}),
]
ADDRESS_IN_FILE = Project("address-in-file", r"""printf 'export MINIO_ADDRESS=":9100"\r\n' >~/env
                                                 MINIO_CONFIG_ENV_FILE=~/env minio server $D""", ports=(9100, 9001))


def shell(script, environment):
    return subprocess.run(["sh", "-ec", script], env=environment, cwd=environment["HOME"], check=False, capture_output=True,
                          text=True, timeout=120)


@contextmanager
def container(project, environment):
    process = subprocess.Popen(["sh", "-ec", project.start], env=environment, start_new_session=True, stderr=subprocess.PIPE)
    try:
        wait_until(lambda: process.poll() is not None or port_answers(project.ports[1]), 60, f"{project.name} listens")
        check(process.poll() is None, f"{project.name} has ended")
        wait_until(lambda: shell(f"{project.health}; gabion-ready", environment).returncode == 0, 60, f"{project.name} is healthy")
        yield
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGTERM)
        sys.stderr.write(process.communicate(timeout=60)[1].decode())
    check(shell("gabion-ready", environment).returncode != 0, "a stopped server is not healthy")


def replay(project, directory):
    (directory / "volume").mkdir(parents=True)
    common = clean_environment(directory) | {"D": str(directory / "volume")}
    built_in = dict(word.split("=") for word in re.search("^ENV (.*)", (IMAGE / "Containerfile").read_text(), re.M)[1].split())
    server = common | built_in | project.variables | project.change
    server["PATH"] = f"{IMAGE}:{Path(binary()).parent}:{common['PATH']}"
    alias = f"mc alias set store http://{OUTSIDE}:{project.ports[0]} {ROOT.access_key} {ROOT.secret_key}; mc ready store"
    for start in ("first", "second"):
        with container(project, server):
            done = shell(f"{alias}\n{project.setup}", common | {"PATH": f"{PROGRAMS}:{common['PATH']}"})
            check_equal(done.returncode, 0, f"{project.name}, {start} set-up: {done.stdout}{done.stderr}")
            s3 = S3(OUTSIDE, project.ports[0], project.user)
            if not project.buckets:
                check_equal(s3.create_bucket("own").status, 200 if start == "first" else 409, f"{project.name}: its bucket")
            for bucket in (project.buckets or "own").split():
                s3.put(bucket, start, b"data")
                check_equal(s3.get(bucket, start).body, b"data", f"{project.name}: an object in {bucket}")
            console = S3(OUTSIDE, project.ports[1], ROOT)
            check_equal([console.send("GET", path, {"host": OUTSIDE}).ok for path in ("/console/", "/metrics")],
                        [True, "MINIO_PROMETHEUS_AUTH_TYPE" in project.variables], f"{project.name}: the console's port")


def body(directory):
    network = f"ip link set lo up; ip address add {OUTSIDE}/32 dev lo; mount -t tmpfs tmpfs /dev/shm"
    subprocess.run(["sh", "-ec", network], check=True)
    for project in [*PROJECTS, ADDRESS_IN_FILE]:
        replay(project, directory / project.name)


def enter_namespaces():
    need("unshare", "ip", "curl")
    unshare = ["unshare", "--net", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    tried = subprocess.run([*unshare, "true"], capture_output=True, text=True, check=False)
    if tried.returncode != 0:
        skip("network namespaces", tried.stderr.strip())
    os.execvp("unshare", [*unshare, sys.executable, "-B", *sys.argv, "--inside"])


if sys.argv[-1] != "--inside":
    enter_namespaces()
run_test(body)
