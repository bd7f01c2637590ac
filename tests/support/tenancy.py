"""`gabion admin` and S3 clients of one server, with the credentials of any tenant or user."""

import json
import subprocess

from outcome import check_equal
from s3 import S3, Credentials
from server import ROOT, binary, clean_environment


class Admin:
    def __init__(self, server, credentials=ROOT, token=""):
        self.server, self.credentials, self.token = server, credentials, token

    def run(self, *arguments, code=0, seconds=60):
        environment = {**clean_environment(self.server.directory), "GABION_ROOT_ACCESS_KEY": self.credentials.access_key,
                       "GABION_ROOT_SECRET_KEY": self.credentials.secret_key, "AWS_SESSION_TOKEN": self.token}
        done = subprocess.run([binary(), "admin", "--endpoint", self.server.admin_endpoint, *arguments], env=environment,
                              capture_output=True, text=True, timeout=seconds, check=False, stdin=subprocess.DEVNULL)
        check_equal(done.returncode, code, f"gabion admin {' '.join(arguments)}: {done.stdout}{done.stderr}")
        return done.stdout

    def key(self, *arguments):
        made = json.loads(self.run("--json", *arguments))
        return Credentials(made["accessKey"], made["secretKey"])


def client(server, credentials):
    return S3("127.0.0.1", server.port, credentials)


def let_in(server, credentials):
    return client(server, credentials).request("GET", "/").status == 200


def genuine(server, admin, text):
    public = admin.run("receipt", "key").strip()
    path = server.directory / "receipt.json"
    path.write_text(text)
    admin.run("receipt", "verify", str(path), "--key", public)
    path.write_text(text.replace('"by":"', '"by":"not '))
    admin.run("receipt", "verify", str(path), "--key", public, code=1)
    return json.loads(text)
