"""Each image is unpacked, and its entry point runs as its user in a read-only root, with Gabion's and with MinIO's command line."""

import json
import shutil
import sys
from pathlib import Path

from disk_api import DiskApi
from outcome import check, check_equal, need, run_test, say
from pictures import HEIC, RED, pdf, png, shown
from roots import REPOSITORY, archive, entering, output_of, run_without_network
from server import ROOT, Server

MINIO_COMMAND = ["server", "/data", "--console-address", ":9001"]


class Container(Server):
    def __init__(self, directory, bundle, command):
        super().__init__(directory, drives=0)
        process = json.loads((bundle / "config.json").read_text())["process"]
        self.user, self.port, self.admin_port = process["user"]["uid"], 9000, 9001
        self.environment = dict(each.split("=", 1) for each in process["env"])
        if command:
            self.credentials_environment = {"MINIO_ROOT_USER": ROOT.access_key, "MINIO_ROOT_PASSWORD": ROOT.secret_key}
        output_of("cp", "-a", bundle / "rootfs/data", directory)  # as an engine makes a new volume
        inside = entering(bundle / "rootfs", f"{self.user}:{process['user']['gid']}", directory / "data", "/data", "ro")
        self.command = [*inside, process["args"][0], *(command or process["args"][1:])]

    def verb_and_ports(self):
        return []

    def execute(self, script):
        return output_of(shutil.which("nsenter"), f"--target={self.pid()}", "--mount", "--root", "--wd", f"--setuid={self.user}",
                         "/bin/sh", "-ec", script, env=self.environment | self.credentials_environment, timeout=120)


def run_images(directory):
    for name, user in (("gabion", 10001), ("gabion-minio", 0)):
        for command in ([], MINIO_COMMAND):
            say(f"{name} {command}")
            with Container(directory / f"{name}-{len(command)}", Path(sys.argv[2], name), command) as container:
                check_equal(container.user, user, "the user")
                container.execute("gabion-ready; mc ready local; curl -f http://127.0.0.1:9000/minio/health/live\n"
                                  "bash -c ':>/dev/tcp/127.0.0.1/9000'; gabion admin disk create photos; ! touch /tmp/file")
                for file, content in {"a.png": png(), "a.heic": HEIC, "a.pdf": pdf(RED)}.items():
                    check(container.s3().put("photos", file, content).ok, f"the upload of {file}")
                    check_equal(shown(DiskApi.of(container).call("GET", "photos/thumbnail", path=file)), (360, 360, RED), file)


def prepare(directory):
    need("umoci")
    made = output_of(REPOSITORY / "tools/package", "image", "--archive", archive(directory), "--output", directory)
    for file in map(Path, made.splitlines()):
        layout = file.with_suffix("")
        layout.mkdir()
        output_of("tar", "-xf", file, "-C", layout)
        [entry] = json.loads((layout / "manifest.json").read_text())
        check(all((layout / blob).is_file() for blob in [entry["Config"], *entry["Layers"]]), f"the manifest for Docker: {entry}")
        [tag] = entry["RepoTags"]
        output_of("umoci", "unpack", "--image", f"{layout}:{tag}", directory / tag.split(":")[0])
    run_without_network("run", directory)


run_test(run_images if sys.argv[1:] else prepare)
