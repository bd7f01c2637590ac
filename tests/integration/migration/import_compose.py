"""The Compose file and the commands of docs/guide/moving-from-minio.md move a real MinIO's volume into Gabion, under podman.

Usage: import_compose.py ENGINE_DIRECTORY MINIO_DIRECTORY
"""

import os
import re
import shlex
import sys
from pathlib import Path

from engine import published, run_engine_test
from minio_server import OFFLINE_SETTINGS, installed
from outcome import check, check_equal, say, wait_until
from replication import must, versioned_bucket
from roots import REPOSITORY, output_of
from s3 import Credentials, Unknown

PROGRAMS = installed(sys.argv[2])
PAGE = (REPOSITORY / "docs/guide/moving-from-minio.md").read_text()
RECIPE = PAGE.partition("\n## One machine with Compose\n")[2].partition("\n## ")[0]
ADMIN, APP = Credentials("admin", "change-this"), Credentials("app", "app-secret")
PICTURE = os.urandom(204_800)
BEFORE = f"""
services:
  minio:
    image: minio/minio
    command: server /data
    environment: {{MINIO_ROOT_USER: {ADMIN.access_key}, MINIO_ROOT_PASSWORD: {ADMIN.secret_key}}}
    ports: ["127.0.0.1:9000:9000"]
    volumes: ["minio-data:/data"]
volumes:
  minio-data:
"""


def make_minio_image(engine):
    """MinIO's own image cannot be pulled here, so its two programs replace those of Gabion's."""
    settings = [f"--env={name}={value}" for name, value in {**OFFLINE_SETTINGS, "MC_UPDATE": "off"}.items()]
    engine.podman("create", "--name=template", *settings, "gabion-minio", "server")
    for name in ("minio", "mc"):
        engine.podman("cp", PROGRAMS / name, "template:/usr/local/bin/")
    engine.podman("commit", "template", "minio/minio")


def start(engine, file, text):
    def is_serving():
        try:
            return published(9000, ADMIN).request("GET", "/").ok
        except Unknown:
            return False

    file.write_text(text)
    engine.compose(file, "up", "--detach")
    wait_until(is_serving, 120, "the server answers", step=0.5)


def fill(engine, file):
    s3 = published(9000, ADMIN)
    versioned_bucket(s3, "photos")
    for content in (b"draft", PICTURE):
        must(s3.put("photos", "cat.jpg", content))
    engine.compose(file, "exec", "minio", "sh", "-ec", f"""
        mc alias set own http://127.0.0.1:9000 {ADMIN.access_key} {ADMIN.secret_key}
        mc admin user add own {APP.access_key} {APP.secret_key}
        mc admin policy attach own readwrite --user {APP.access_key}""")


def commands():
    """Those after the Compose file, each with the output that the page shows. The image is built already."""
    for kind, code in re.findall(r"^```(sh|console)\n(.*?)^```", RECIPE.partition("```yaml")[2], re.M | re.S):
        lines = code.replace("\\\n", "").splitlines()
        if kind == "sh":
            yield from ((shlex.split(line), []) for line in lines)
        else:
            yield shlex.split(lines[0].removeprefix("$ ")), [line for line in lines[1:] if line != "..."]


def without_ages(text):
    return re.sub(r"\d+s ago", "a moment ago", text)


def body(directory, engine):
    make_minio_image(engine)
    (directory / "project").mkdir()
    os.chdir(directory / "project")
    file = Path("compose.yaml").resolve()
    start(engine, file, BEFORE)
    fill(engine, file)
    engine.compose(file, "down", "--timeout=10")

    during = re.search(r"```yaml\n(.*?)```", RECIPE, re.S)[1]
    file.write_text(during)
    for words, shown in commands():
        say(shlex.join(words))
        output = engine.compose(file, *words[2:]) if words[:2] == ["docker", "compose"] else output_of(*words)
        for line in shown:
            check(without_ages(line) in without_ages(output), f"the page shows '{line}', but the output is: {output}")
    check_equal(os.listdir(), [file.name], "the files that are left")

    after, removed = re.subn(r"  old-minio:\n(    .*\n)+", "", during)
    check_equal(removed, 1, "the service to delete")
    start(engine, file, after)
    engine.compose(file, "exec", "minio", "gabion", "admin", "health")
    app = published(9000, APP)
    check_equal(app.get("photos", "cat.jpg").body, PICTURE, "the object, with an imported key")
    check_equal(app.request("GET", "/photos", [("versions", "")]).body.count(b"<Version>"), 2, "its versions")
    must(app.put("photos", "later", b"in Gabion"))

    say("the way back")
    engine.compose(file, "down", "--timeout=10")
    start(engine, file, BEFORE)
    app = published(9000, APP)
    check_equal((app.get("photos", "cat.jpg").body, app.head("photos", "later").status), (PICTURE, 404), "MinIO's data")
    engine.compose(file, "down", "--timeout=10")


run_engine_test(body)
