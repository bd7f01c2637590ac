"""Runs the MinIO services of twenty public projects' Compose files under podman, with gabion-minio as the image.

The services are paraphrased: the credentials are the test's, the ports are published, and older mc commands have their current
names. Arguments: the folders for the engine's images, and for MinIO's programs."""

import json
import sys
from dataclasses import dataclass, field

from engine import published, run_engine_test
from minio_server import installed
from outcome import check, check_equal, say, wait_until
from s3 import Credentials, Unknown
from server import ROOT

PROGRAMS = installed(sys.argv[2])
CURRENT = {"MINIO_ROOT_USER": ROOT.access_key, "MINIO_ROOT_PASSWORD": ROOT.secret_key}
LEGACY = {"MINIO_ACCESS_KEY": ROOT.access_key, "MINIO_SECRET_KEY": ROOT.secret_key}
LIVE = "http://localhost:9000/minio/health/live"
CURL = f"curl -f {LIVE}"
OWN_ALIAS = f"/usr/bin/mc alias set own http://localhost:9000 {ROOT.access_key} {ROOT.secret_key}"
CONSOLE = "--console-address :9001"


@dataclass
class Project:
    name: str
    command: str = ""  # for the image's entry point
    script: str = ""  # for `sh -c`, which replaces that
    buckets: str = ""  # that the application expects; otherwise it creates one
    variables: dict = field(default_factory=lambda: CURRENT)
    health: str = ""
    setup: str = ""  # in a second container, with MinIO's client
    volume: str = "/data"
    port: int = 9000
    user: Credentials = ROOT
    objects: tuple = ()  # that the first bucket gets
    change: dict = field(default_factory=dict)  # of the fields above, which it needs besides the image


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
    Project("milvus-io/milvus", "minio server /minio_data", variables=LEGACY, health=CURL, volume="/minio_data"),
    Project("grafana/loki", script="mkdir -p /data/chunks /data/rules && minio server /data", buckets="chunks rules",
            variables=LEGACY | {"MINIO_PROMETHEUS_AUTH_TYPE": "public", "MINIO_UPDATE": "off"}, health=CURL),
    Project("laravel/sail", "minio server /data/minio --console-address :8900", health=CURL, volume="/data/minio"),
    Project("apache/iceberg-python", f"server /data {CONSOLE}", buckets="tables", variables=CURRENT | {"MINIO_DOMAIN": "minio"},
            setup="mc mb -p store/tables; mc anonymous set public store/tables; curl -f -H 'Host: tables.minio' minio:9000"),
    Project("langfuse/langfuse", script=f"mkdir -p /data/traces && minio server --address :9000 {CONSOLE} /data", buckets="traces",
            health="mc ready local"),
    Project("duckdb/duckdb", f"server /data {CONSOLE}", buckets="closed open", setup=DUCKDB_SETUP,
            variables=CURRENT | LEGACY | {"MINIO_REGION_NAME": "eu-west-1", "MINIO_DOMAIN": "store.test"},
            user=Credentials("tester", "tester-password", "eu-west-1")),
    Project("supabase/supabase", f"server {CONSOLE} /data", buckets="files", health="mc ready local",
            setup="mc mb --ignore-existing store/files"),
    Project("makeplane/plane", "server /export --console-address :9090", volume="/export"),
    Project("PostHog/posthog", buckets="blobs lake", port=19000,
            script="mkdir -p /data/blobs /data/lake && minio server --address :19000 --console-address :19001 /data"),
    # It makes folders in the volume of the running server.
    Project("ente-io/ente", "server /data --address :3200 --console-address :3201", buckets="cold hot", port=3200,
            change={"variables": CURRENT | {"MINIO_DEFAULT_BUCKETS": "hot,cold"}}),

    Project("infiniflow/ragflow", f"server {CONSOLE} /data", variables=CURRENT | {"TZ": "Asia/Shanghai"}, health=CURL),
    Project("Budibase/budibase", "server /data", variables=LEGACY | {"MINIO_BROWSER": "off"}, health=CURL),
    Project("lobehub/lobe-chat", buckets="chat", variables=CURRENT | {"MINIO_API_CORS_ALLOW_ORIGIN": "*"}, volume="/etc/minio/data",
            script=f"minio server /etc/minio/data --address :9000 {CONSOLE} & until curl -s {LIVE}; do sleep 1; done\n"
                   f"{OWN_ALIAS}; mc mb own/chat; wait"),
    Project("documenso/documenso", script=f"mkdir -p /data/papers && minio server /data {CONSOLE} --address :9002", buckets="papers",
            port=9002),
    Project("OpenCTI-Platform/docker", "server /data", health=CURL),
    Project("comet-ml/opik", script="mkdir -p /data && exec minio server --console-address :9090 /data", buckets="public",
            health=f"wget --spider -q {LIVE}", setup="mc mb --ignore-existing store/public; mc anonymous set download store/public/"),
    Project("coze-dev/coze-studio", buckets="app vectors", variables=CURRENT | {"MINIO_DEFAULT_BUCKETS": "app,vectors"},
            script=f"(until ({OWN_ALIAS}) do sleep 1; done; mc mb --ignore-existing own/app\n"
                   f"mc cp --recursive /opt/gabion/share/conf/prometheus/ own/app/seed/) & exec minio server /data {CONSOLE}",
            health=f"{OWN_ALIAS} && /usr/bin/mc ready own", objects=("seed/alerts.yml",)),
    Project("penpot/penpot", f"minio server /mnt/data {CONSOLE}", volume="/mnt/data"),
    # It calls the program of a fork by its name.
    Project("grafana/mimir", script="mkdir -p /data/blocks && silo server --quiet /data", buckets="blocks",
            change={"script": "mkdir -p /data/blocks && minio server --quiet /data"}),
    Project("AmruthPillai/Reactive-Resume", "server /data"),
]
ADDRESS_IN_FILE = Project("own/address-in-file", port=9100, health="gabion-ready", script=r"""
    printf 'export MINIO_ADDRESS=":9100"\r\n' >/env; MINIO_CONFIG_ENV_FILE=/env minio server /data""")


def compose_file(project):
    server = {"image": "gabion-minio", "environment": project.variables, "volumes": [f"data:{project.volume}"],
              "ports": [f"127.0.0.1:9500:{project.port}"], "stop_grace_period": "5s"}
    server |= {"entrypoint": ["sh", "-c", project.script]} if project.script else {"command": project.command}
    if project.health:
        server["healthcheck"] = {"test": ["CMD-SHELL", project.health], "retries": 30}
    alias = f"mc alias set store http://minio:{project.port} {ROOT.access_key} {ROOT.secret_key}"
    client = {"image": "gabion-minio", "profiles": ["setup"], "volumes": [f"{PROGRAMS}/mc:/usr/local/bin/mc:ro"],
              "environment": {"MC_UPDATE": "off"}, "entrypoint": ["sh", "-ec", f"until {alias}; do sleep 1; done\n{project.setup}"]}
    return json.dumps({"name": "project", "services": {"minio": server, "setup": client}, "volumes": {"data": {}}}).replace("$", "$$")


def succeeds(request):
    try:
        return request().ok
    except Unknown:
        return False


def run_project(engine, project, file):
    say(project.name)
    vars(project).update(project.change)
    file.write_text(compose_file(project))
    s3 = published(9500, project.user)
    for start in ("first", "second"):
        engine.compose(file, "up", "--detach", "--wait", "minio")
        if project.setup:
            engine.compose(file, "up", "--exit-code-from=setup", "setup")
        if not project.buckets and start == "first":
            wait_until(lambda: succeeds(lambda: s3.create_bucket("own")), 60, f"{project.name} creates its bucket", step=0.5)
        for bucket in (project.buckets or "own").split():
            wait_until(lambda: succeeds(lambda: s3.put(bucket, start, b"data")), 60, f"{project.name} writes to {bucket}", step=0.5)
            check_equal(s3.get(bucket, start).body, b"data", f"{project.name}: an object in {bucket}")
        for key in project.objects:
            wait_until(lambda: s3.head(project.buckets.split()[0], key).ok, 60, f"{project.name} has {key}", step=0.5)
        check(project.setup == DUCKDB_SETUP or s3.head(bucket, "first").ok, f"{project.name} keeps its data")
        engine.compose(file, "--profile=setup", "down", "--timeout=5", *(["--volumes"] if start == "second" else []))


def body(directory, engine):
    for project in [*PROJECTS, ADDRESS_IN_FILE]:
        run_project(engine, project, directory / "compose.json")


run_engine_test(body)
