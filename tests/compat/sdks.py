"""SDKs of other languages, unmodified, in programs that use them with their defaults. What they need comes from the machine's own
registries into BUILD_DIR. Usage: sdks.py go|java|js|rust BUILD_DIR [CLIENT]"""

import os
import subprocess
import sys
from pathlib import Path

from client import Client, client_test, install_packages, need_version
from outcome import check
from score import passed_by

SOURCE = Path(__file__).parent


def build(*command, cwd):
    """Runs with the settings of whoever runs the tests, which know the way to the packages."""
    done = subprocess.run([str(word) for word in command], cwd=cwd, capture_output=True, text=True, timeout=1200, check=False,
                          stdin=subprocess.DEVNULL, env={**os.environ, "GOTOOLCHAIN": "local"})
    check(done.returncode == 0, f"{command[0]} ended with {done.returncode}: {done.stdout[-1500:]}{done.stderr[-1500:]}")


def go(directory, client):
    """aws-sdk-go-v2 and minio-go, in one program."""
    need_version("go", (1, 26), "version")
    build("go", "build", "-p", "2", "-ldflags=-s", "-o", directory / "compat", ".", cwd=SOURCE / "go")
    return [directory / "compat", client]


def java(directory):
    need_version("java", (17, 0))
    need_version("mvn", (3, 6))
    jars = directory / "jars"
    if not jars.exists() or jars.stat().st_mtime < (SOURCE / "java/pom.xml").stat().st_mtime:
        build("mvn", "-q", "-B", "dependency:copy-dependencies", f"-DoutputDirectory={jars}", cwd=SOURCE / "java")
        jars.touch()
    return ["java", "-cp", f"{jars}/*", SOURCE / "java/Compat.java"]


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
