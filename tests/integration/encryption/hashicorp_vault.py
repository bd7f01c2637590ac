"""The real HashiCorp Vault as the holder of the master key: a node is sealed as long as Vault is, or refuses it; Vault rotates its key, the
cluster its own, and the old version in Vault is then not needed any more: without it, older copies of the drives do not open,
and only then a receipt says so. Usage: hashicorp_vault.py BUILD_DIR, where Vault is
installed from conda-forge unless the machine has it."""

import json
import shutil
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

from master_key import check_data, fill, kept, wait_sealed
from conda import conda_prefix
from outcome import at_end, check, need, run_test, say, wait_until
from revoked_backups import backup_of, backups_now, check_serves, destroy, store
from s3 import unverified_tls
from server import ROOT, Server, clean_environment, free_port, pause
from vault import self_signed

VERSION = "2.0.1"
CONFIGURATION = """
disable_mlock = true
storage "file" {{ path = "{directory}/storage" }}
listener "tcp" {{
  address = "127.0.0.1:{port}"
  tls_cert_file = "{directory}/vault.pem"
  tls_key_file = "{directory}/vault.key"
}}
"""
POLICY = """
path "transit/encrypt/gabion" { capabilities = ["update"] }
path "transit/decrypt/gabion" { capabilities = ["update"] }
path "transit/keys/gabion" { capabilities = ["read"] }
"""
TRIMMING = "".join(f'path "transit/keys/gabion/{it}" {{ capabilities = ["update"] }}\n' for it in ("rotate", "config", "trim"))


def installed(directory):
    """Vault's program."""
    if (found := shutil.which("vault")) is not None:
        return found
    return conda_prefix(directory, f"vault={VERSION}") / "bin/vault"


class Vault:
    """A Vault of one node, with the transit engine and a role for Gabion, as in docs/operate/keys.md."""

    def __init__(self, program, directory):
        self.program, self.directory, self.port, self.process = program, directory, free_port(), None
        self.certificate, _ = self_signed(directory)
        (directory / "vault.hcl").write_text(CONFIGURATION.format(directory=directory, port=self.port))
        self.environment = {**clean_environment(directory), "VAULT_ADDR": self.address, "VAULT_CACERT": str(self.certificate)}
        at_end.append(self.stop)
        self.start()
        made = json.loads(self("operator", "init", "-key-shares=1", "-key-threshold=1", "-format=json"))
        self.share, self.environment["VAULT_TOKEN"] = made["unseal_keys_b64"][0], made["root_token"]

    @property
    def address(self):
        return f"https://127.0.0.1:{self.port}"

    def health(self):
        """A status that tells what Vault is up to, or None when it does not answer."""
        try:
            with urllib.request.urlopen(f"{self.address}/v1/sys/health", timeout=10, context=unverified_tls()) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code
        except OSError:
            return None

    def __call__(self, *arguments, given=None):
        done = subprocess.run([self.program, *arguments], env=self.environment, input=given, capture_output=True, text=True,
                              timeout=60, check=False)
        check(done.returncode == 0, f"vault {' '.join(arguments)} ended with {done.returncode}: {done.stderr}")
        return done.stdout

    def start(self):
        with open(self.directory / "vault.log", "ab") as log:
            self.process = subprocess.Popen([self.program, "server", f"-config={self.directory}/vault.hcl"], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL, env=self.environment)
        wait_until(self.health, 60, "Vault answers", step=0.1)

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
        self.process = None

    def unseal(self):
        self("operator", "unseal", self.share)
        wait_until(lambda: self.health() == 200, 60, "Vault is unsealed", step=0.1)

    def set_up(self):
        self("secrets", "enable", "transit")
        self("write", "-f", "transit/keys/gabion")
        self("policy", "write", "gabion", "-", given=POLICY)
        self("auth", "enable", "approle")
        self("write", "auth/approle/role/gabion", "token_policies=gabion", "token_ttl=5m")
        (self.directory / "role").write_text(self("read", "-field=role_id", "auth/approle/role/gabion/role-id"))
        self.new_secret()

    def new_secret(self):
        (self.directory / "secret").write_text(self("write", "-f", "-field=secret_id", "auth/approle/role/gabion/secret-id"))

    def revoke_secret(self):
        self("write", "auth/approle/role/gabion/secret-id/destroy", f"secret_id={(self.directory / 'secret').read_text()}")


def body(directory):
    (directory / "vault").mkdir()
    vault = Vault(installed(BUILD), directory / "vault")
    vault.unseal()
    vault.set_up()
    server = Server(directory / "server", drives=3, arguments=[
        "--master-key", "vault", "--vault-address", vault.address, "--vault-key", "gabion", "--vault-ca-file", str(vault.certificate),
        "--vault-role-id-file", str(vault.directory / "role"), "--vault-secret-id-file", str(vault.directory / "secret")])
    with server:
        fill(server)
        check(not kept(server, "master.key") and kept(server, "master.key.vault"), "only the wrapped key is on the drives")

        vault.stop()
        check_data(server, "while Vault is down")
        server.kill()
        server.start(wait=False)
        wait_sealed(server, "Vault")
        vault.start()
        wait_until(lambda: b"Vault is sealed" in server.s3().get("data", "key").body, 30, "the node tells that Vault is sealed")
        vault.unseal()
        server.wait_ready()
        check_data(server, "after Vault was down, and sealed")
        say("a node is sealed as long as Vault is")

        store(server.s3(), "plans")
        backup = backup_of(server)
        receipt = destroy(server, "bucket", "--backups", "--trim-vault", "plans", code=10)  # which the policy does not allow
        check(list(receipt["backups"]["vaultVersionsUpTo"].values()) == [1], f"the receipt {receipt}")
        check_serves(backup, ROOT)

        vault("write", "-f", "transit/keys/gabion/rotate")
        server.restart()
        check_data(server, "after Vault rotated its key")
        vault("write", "transit/keys/gabion/config", "min_decryption_version=2", "min_encryption_version=2")
        server.restart()
        check_data(server, "after Vault barred the version that wrapped the key before the last start")
        check(backups_now(server, receipt)["state"] == "keyInVault", "a version that is merely barred counts as gone")
        vault("policy", "write", "gabion", "-", given=POLICY + TRIMMING)
        store(server.s3(), "drafts")
        destroy(server, "bucket", "--backups", "--trim-vault", "drafts")
        check(all(path.read_text().startswith("vault:v3:") for path in kept(server, "master.key.vault")), "the new version wraps")
        check(backups_now(server, receipt)["state"] == "unreadable", "the receipt does not know that the version is gone")
        backup.start(wait=False)
        wait_sealed(backup, "too old")
        backup.kill()
        server.restart()
        check_data(server, "without the old version of Vault's key")
        say("both rotated")

        vault.revoke_secret()
        server.kill()
        server.start(wait=False)
        wait_sealed(server, "invalid role or secret ID")
        pause(30)  # in which a node that tried every five seconds would lock the role
        check(json.loads(vault("read", "-format=json", "sys/locked-users"))["data"]["total"] == 0, "the role is locked")
        vault.new_secret()
        server.wait_ready()
        check_data(server, "with another secret id")
        say("a revoked secret id seals the node at its next start")

        token = vault.directory / "token"
        token.write_text(vault("token", "create", "-policy=gabion", "-period=10s", "-field=token"))
        server.arguments += ["--vault-token-file", str(token)]
        server.restart()
        pause(15)
        server.restart()
        check_data(server, "after more than the token's period")
        token.write_text(vault("token", "create", "-policy=gabion", "-ttl=8s", "-renewable=false", "-field=token"))
        wait_until(lambda: server.metric_sum("gabion_vault_failing") == 1, 60, "the end of a token shows")
        token.write_text(vault.environment["VAULT_TOKEN"])
        wait_until(lambda: server.metric_sum("gabion_vault_failing") + server.metric_sum("gabion_vault_token_expires_seconds") == 0,
                   60, "a token that never expires is tried")
        say("tokens are renewed, or their end is told")


if __name__ == "__main__":
    need("openssl")
    BUILD = Path(sys.argv[1])
    run_test(body)
