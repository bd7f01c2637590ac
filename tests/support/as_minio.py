"""Gabion on loopback, started with MinIO's command line and variables."""

from server import ROOT, Server


class AsMinio(Server):
    def __init__(self, directory, drives=1, **more):
        super().__init__(directory, drives, **more)
        self.credentials_environment = {"MINIO_ROOT_USER": ROOT.access_key, "MINIO_ROOT_PASSWORD": ROOT.secret_key}

    def verb_and_ports(self):
        return ["server", "--address", f"localhost:{self.port}", f"--console-address=127.0.0.1:{self.admin_port}"]
