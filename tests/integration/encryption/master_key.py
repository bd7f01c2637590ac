"""The master key elsewhere than on the drives: wrapped by Vault, from which a node gets it as soon as it can, or given by hand; a
sealed node says so. Another takes its place while the node serves, and goes on after kill -9."""

import json
import os
import secrets
import subprocess
import time

from console_api import Console
from outcome import check, check_equal, need, run_test, say, wait_until
from payload import stream
from s3 import S3, Credentials
from server import ROOT, Server, binary, free_port
from stolen import Owner
from totp import add_second_factor, one_time_code
from vault import KEY, ROLE_ID, SECRET_ID, TOKEN, Vault

DATA = stream(1, 300_000)
PASSWORD = "Correct-horse-1"


def admin(server, *arguments, code=0, given=""):
    done = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, "--json", *arguments], check=False, input=given,
                          capture_output=True, text=True, timeout=60, env={**os.environ, "GABION_ROOT_ACCESS_KEY": ROOT.access_key,
                                                                           "GABION_ROOT_SECRET_KEY": ROOT.secret_key})
    check_equal(done.returncode, code, f"gabion admin {' '.join(arguments)}: {done.stdout}{done.stderr}")
    return json.loads(done.stdout) if done.stdout.startswith("{") else {}


def fill(server):
    check(server.s3().create_bucket("data").ok, "a bucket")
    check(server.s3().put("data", "key", DATA).ok, "an object")


def check_data(server, when, key="key"):
    check(server.s3().get("data", key).body == DATA, f"the object '{key}' is another one {when}")


def wait_sealed(server, reason):
    def sealed():
        check(server.process.poll() is None, f"the node ended:\n{server.log_tail()}")
        return server.admin_answers() and server.metrics().get("gabion_sealed") == 1
    wait_until(sealed, 30, "the node is sealed")
    refused = server.s3().get("data", "key")
    check_equal((refused.status, refused.error_code()), (503, "ServiceUnavailable"), "what clients hear")
    check(reason in refused.body.decode(), f"the reason is not in {refused.body}")
    check_equal([server.admin(path)[0] for path in ("/health/live", "/health/ready")], [200, 503], "health")


def kept(server, name):
    return [drive / name for drive in server.drives if (drive / name).exists()]


def by_vault(directory):
    (directory / "role").write_text(ROLE_ID + "\n")
    (directory / "secret").write_text(SECRET_ID + "\n")
    (directory / "token").write_text(TOKEN + "\n")
    server = Server(directory / "vault", drives=3)
    with Vault(free_port(), directory) as vault:
        with server:
            fill(server)
            check(kept(server, "master.key"), "the key of a node without Vault is on its drives")
            plain = Owner(server.drives).master_keys(server.drives[0])
        server.arguments += ["--master-key", "vault", "--vault-address", f"https://127.0.0.1:{vault.port}", "--vault-key", KEY,
                             "--vault-ca-file", str(vault.certificate),
                             "--vault-role-id-file", str(directory / "role"), "--vault-secret-id-file", str(directory / "secret")]
        with server:
            check_data(server, "once Vault wraps the key")
            check(not kept(server, "master.key") and len(kept(server, "master.key.vault")) >= 2, "the key is wrapped on the drives")
            check_equal(vault.wrapped, 1, "keys that Vault wrapped")
            server.kill()
            vault.away()
            server.start(wait=False)
            wait_sealed(server, "Vault")
            vault.back()
            server.wait_ready()
            check_data(server, "after Vault was away")
            acme = rotate(server)
            check(vault.wrapped > 1, "Vault did not wrap the other key")
            server.arguments += ["--vault-token-file", str(directory / "token")]
            server.restart()
            check_data(server, "by another master key from Vault")
            check_data(server, "by another master key from Vault", "invoice")
            check_equal(S3("127.0.0.1", server.port, acme).request("GET", "/").status, 200, "a key from before the change")
        for path in [*kept(server, "master.key.vault"), server.log_path]:
            check(plain not in path.read_text(), f"the key is in {path}")


def rotate(server):
    """kill -9 in the middle: the change is durable."""
    before = admin(server, "cluster", "master-key")["name"]
    made = admin(server, "tenant", "create", "acme")
    admin(server, "kms", "create", "invoices")
    put = server.s3().put("data", "invoice", DATA, {"x-amz-server-side-encryption": "aws:kms",
                                                    "x-amz-server-side-encryption-aws-kms-key-id": "alias/invoices"})
    check(put.ok, f"an object under a named key: {put}")
    admin(server, "user", "create", "ann")
    root = Console.of_root(server)
    check(root.iam("CreateLoginProfile", UserName="ann", Password=PASSWORD).ok, "a password")
    _, seed = add_second_factor(root, "ann")
    admin(server, "cluster", "rotate-master-key")
    admin(server, "cluster", "rotate-master-key", code=6)
    wait_until(lambda: admin(server, "cluster", "master-key")["step"] == "rewrap", 20, "keys are being wrapped anew", step=0.1)
    check_data(server, "while the master key is replaced")
    server.kill()
    server.start()
    wait_until(lambda: not admin(server, "cluster", "master-key")["changing"], 40, "the change is over", step=0.3)
    check(admin(server, "cluster", "master-key")["name"] != before, "the master key is the old one")
    check_data(server, "by another master key")
    code = one_time_code(seed, int(time.time()) // 30 + 1)
    check(Console(server.admin_port).sign_in(user="ann", password=PASSWORD, code=code).ok, "a second factor from before the change")
    return Credentials(made["accessKey"], made["secretKey"])


def by_hand(directory):
    key, wrong = secrets.token_hex(32), secrets.token_hex(32)
    server = Server(directory / "hand", drives=3, arguments=["--master-key", "sealed"])
    (directory / "key").write_text(key + "\n")
    server.start(wait=False)
    wait_sealed(server, "supplied manually")
    admin(server, "cluster", "status", code=9)
    admin(server, "unseal", "--key-file", str(directory / "key"))
    server.wait_ready()
    fill(server)
    admin(server, "unseal", code=1, given=key)
    server.kill()
    server.start(wait=False)
    wait_sealed(server, "supplied manually")
    admin(server, "unseal", code=5, given=wrong)
    admin(server, "unseal", code=2, given="not a key")
    admin(server, "unseal", given=key)
    server.wait_ready()
    check_data(server, "after it was unsealed")
    check(not kept(server, "master.key"), "the key is on the drives")
    check(key not in server.log_path.read_text(), "the key is in the log")
    server.stop()
    for path in (path for drive in server.drives for path in drive.rglob("*") if path.is_file()):
        data = path.read_bytes()
        check(key.encode() not in data and bytes.fromhex(key) not in data, f"the key is in {path}")


def body(directory):
    by_vault(directory)
    say("by Vault")
    by_hand(directory)
    say("by hand")


if __name__ == "__main__":
    need("openssl")
    run_test(body)
