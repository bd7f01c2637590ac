"""A real MinIO on loopback, and its client `mc`, both from conda-forge."""

import subprocess
import urllib.request
from pathlib import Path

from conda import conda_prefix
from outcome import at_end, check, wait_until
from s3 import Credentials
from server import clean_environment, free_port

PACKAGES = ("minio-server=2025.01.20.14.49.07", "minio-client=2025.08.13.08.35.41")
MINIO_ROOT = Credentials("minio-root", "minio-root-secret")
OFFLINE_SETTINGS = {
    "MINIO_UPDATE": "off",
    "MINIO_BROWSER": "off",
    "MINIO_CALLHOME_ENABLE": "off",
    "MINIO_CI_CD": "1",  # accepts a drive on the root file system
}


def installed(prefix):
    """The directory with `minio` and `mc`. They are installed below `prefix`, which later runs reuse."""
    return conda_prefix(prefix, *PACKAGES) / "bin"


def mc_settings(directory):
    """Variables that keep mc off the internet: a configuration without its aliases for public hosts, and no update check."""
    folder = Path(directory) / "mc-config"
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "config.json").write_text('{"version": "10", "aliases": {}}')
    return {"MC_CONFIG_DIR": str(folder), "MC_UPDATE": "off"}


class Minio:
    """One server on one drive. `mc()` knows it as "minio"."""

    def __init__(self, programs, directory, environment=None):
        self.programs, self.directory, self.port, self.process = Path(programs), Path(directory), free_port(), None
        (self.directory / "drive").mkdir(parents=True, exist_ok=True)
        self.environment = {
            **clean_environment(self.directory),
            "MINIO_ROOT_USER": MINIO_ROOT.access_key,
            "MINIO_ROOT_PASSWORD": MINIO_ROOT.secret_key,
            **OFFLINE_SETTINGS,
            **mc_settings(self.directory),
            "MC_HOST_minio": f"http://{MINIO_ROOT.access_key}:{MINIO_ROOT.secret_key}@127.0.0.1:{self.port}",
            **(environment or {}),
        }
        at_end.append(self.stop)

    @property
    def endpoint(self):
        return f"http://127.0.0.1:{self.port}"

    def ready(self):
        check(self.process.poll() is None, f"MinIO ended: {(self.directory / 'minio.log').read_text()[-500:]}")
        try:
            with urllib.request.urlopen(f"{self.endpoint}/minio/health/cluster", timeout=5) as answer:
                return answer.status == 200
        except OSError:
            return False

    def start(self, program=None, arguments=()):
        """`program` takes MinIO's place, with the same command line and variables."""
        command = [program or self.programs / "minio", "server", "--quiet", "--address", f"127.0.0.1:{self.port}", *arguments,
                   self.directory / "drive"]
        with open(self.directory / "minio.log", "ab") as log:
            self.process = subprocess.Popen(command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(self.ready, 120, "MinIO is ready", step=0.1)
        return self

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def mc(self, *arguments):
        """Its standard output. It runs in the server's directory."""
        command = [self.programs / "mc", *map(str, arguments)]
        done = subprocess.run(
            command, env=self.environment, cwd=self.directory, check=False, capture_output=True, text=True, timeout=120
        )
        check(done.returncode == 0, f"mc {' '.join(command[1:])} failed: {done.stdout}{done.stderr}")
        return done.stdout
