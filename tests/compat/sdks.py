"""SDKs of other languages, unmodified, in programs that use them with their defaults. What they need comes from the machine's own
registries into BUILD_DIR. Usage: sdks.py go|java|js|rust BUILD_DIR [CLIENT]"""

import os
import sys
from pathlib import Path

from client import Client, client_test, install_packages
from toolchains import build, install_jars, need_version
from score import passed_by

SOURCE = Path(__file__).parent


def go(directory, client):
    """aws-sdk-go-v2 and minio-go, in one program."""
    need_version("go", (1, 26), "version")
    build("go", "build", "-p", "2", "-ldflags=-s", "-o", directory / "compat", ".", cwd=SOURCE / "go")
    return [directory / "compat", client]


def java(directory):
    return ["java", "-cp", install_jars(SOURCE / "java", directory), SOURCE / "java/Compat.java"]


def js(directory, client):
    """@aws-sdk/client-s3 and minio."""
    install_packages(SOURCE / "js", directory, 18)  # Debian 12's node; the SDK asks for a newer one and works with it nevertheless
    return ["node", directory / f"{client}.mjs"]


def rust(directory):
    need_version("cargo", (1, 94))
    build("cargo", "build", "--locked", "--target-dir", directory, cwd=SOURCE / "rust")
    return [directory / "debug/compat"]


if __name__ == "__main__":
    language, folder, *more = sys.argv[1:]
    Path(folder).mkdir(parents=True, exist_ok=True)
    program = {"go": go, "java": java, "js": js, "rust": rust}[language](Path(folder), *more)

    def body(server, work):
        client = Client(server, work, {"ENDPOINT": server.endpoint, "PATH": os.environ["PATH"]})
        passed_by(client.run(*program))
    client_test(body)
