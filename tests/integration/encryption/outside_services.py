"""Services that refuse or fail, as mocks: a syslog server that wants a client certificate, webhooks with a size limit, a Vault that locks
roles, ends tokens and redirects, and Kubernetes as an identity provider. Also how soon a first inventory comes."""

import base64
import json
import socket
import ssl
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import boto3
from botocore.config import Config
from master_key import DATA, admin, check_data, fill, kept, wait_sealed
from outcome import check, check_equal, need, run_test, say, wait_until
from server import ROOT, Server, free_port, pause
from shifted import DAY, shifted_environment
from vault import KEY, ROLE_ID, SECRET_ID, TOKEN, Vault, self_signed

PATIENCE = 90


def certified(directory):
    directory.mkdir()
    return self_signed(directory)


class Syslog:
    """TLS 1.3, in which a client has finished its handshake before its certificate is judged. Without `tls`: plain TCP, and each
    connection is closed unread."""

    def __init__(self, tls=None):
        self.tls, self.refused, self.received = tls, 0, b""
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.url = f"{'tls' if tls else 'tcp'}://127.0.0.1:{self.socket.getsockname()[1]}"
        threading.Thread(target=self.run, daemon=True).start()

    def run(self):
        while True:
            with self.socket.accept()[0] as plain:
                try:
                    if self.tls is None:
                        raise OSError("not a permitted peer")
                    with self.tls.wrap_socket(plain, server_side=True) as secure, secure.makefile("rb") as stream:
                        self.received += stream.read()
                except OSError:
                    self.refused += 1


def syslog(directory):
    (theirs, their_key), (ours, our_key) = certified(directory / "syslog-server"), certified(directory / "syslog-client")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.minimum_version, tls.verify_mode = ssl.TLSVersion.TLSv1_3, ssl.CERT_REQUIRED
    tls.load_cert_chain(theirs, their_key)
    tls.load_verify_locations(ours)
    server, strict = Server(directory / "syslog", drives=1), Syslog(tls)
    for receiver in (Syslog(), strict):
        server.arguments = ["--audit-syslog", receiver.url, "--audit-ca-file", str(theirs)]
        with server:
            server.s3().get("nothing", "while-refused")
            wait_until(lambda: receiver.refused >= 2, PATIENCE, f"{receiver.url} is tried again")  # noqa: B023
            check(not list(server.drives[0].rglob("syslog.position")), f"records count as delivered to {receiver.url}")
    server.arguments += ["--audit-certificate", str(ours), "--audit-key", str(our_key)]
    with server:
        wait_until(lambda: strict.received.count(b"while-refused") >= 2, PATIENCE, "the refused records arrive")
        wait_until(lambda: list(server.drives[0].rglob("syslog.position")), PATIENCE, "they count as delivered")


class Webhook(ThreadingHTTPServer):
    """Refuses bodies over `limit`, and those that contain `poison`."""

    def __init__(self, limit):
        super().__init__(("127.0.0.1", 0), Take)
        self.limit, self.poison, self.bodies, self.statuses = limit, b"poison", [], set()
        self.url = f"http://127.0.0.1:{self.server_port}/"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def events(self, bucket):
        records = [record for body in self.bodies[:] for record in json.loads(body).get("Records", [])]
        return [(it["eventName"], it["s3"]["object"]["key"]) for it in records if it["s3"]["bucket"]["name"] == bucket]


class Take(BaseHTTPRequestHandler):
    def do_POST(self):  # noqa: N802
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status = 413 if len(body) > self.server.limit else 400 if self.server.poison in body else 204
        if status == 204:
            self.server.bodies.append(body)
        self.server.statuses.add(status)
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def subscribe(s3, bucket):
    wanted = ("<NotificationConfiguration><QueueConfiguration><Queue>arn:gabion:sqs::hook:webhook</Queue><Event>s3:ObjectCreated:*"
              "</Event><Event>s3:ObjectRemoved:*</Event></QueueConfiguration></NotificationConfiguration>")
    check(s3.create_bucket(bucket).ok, "a bucket")
    check(s3.request("PUT", f"/{bucket}", [("notification", "")], {"x-amz-skip-destination-validation": "true"}, wanted.encode()).ok,
          "a subscription")


def webhooks(directory):
    hook, siem = Webhook(10_000), Webhook(5000)
    siem.poison = b"nothing has this"
    with Server(directory / "webhooks", drives=1, arguments=["--events-webhook", f"hook={hook.url}",
                                                             "--audit-webhook", siem.url]) as server:
        s3, keys = server.s3(), [f"key-{n:02}" for n in range(60)]
        for bucket in ("first", "second"):
            subscribe(s3, bucket)
        s3.put("first", "poison", b"1")
        for key in keys:
            s3.put("second", key, b"1")
        s3.delete_many("second", keys)
        expected = [(name, key) for name in ("ObjectCreated:Put", "ObjectRemoved:Delete") for key in keys]
        wait_until(lambda: len(hook.events("second")) >= len(expected), PATIENCE, "the other bucket's events arrive")
        check_equal(hook.events("second"), expected, "the events, in small messages")
        check_equal(hook.statuses, {204, 400, 413}, "what the webhook answered")
        wait_until(lambda: server.metric_sum("gabion_events_failing") == 1, PATIENCE, "the refusal shows")

        wait_until(lambda: b"key-59" in b"".join(siem.bodies), PATIENCE, "the audit records arrive")
        numbers = [json.loads(line)["seq"] for line in b"".join(siem.bodies).splitlines()]
        check_equal(numbers, list(range(numbers[0], numbers[0] + len(numbers))), "the audit records, in small messages")

        s3.delete("first", "poison")
        check(s3.request("DELETE", "/first").ok, "the bucket is deleted")
        server.kill()
        hook.poison = siem.poison
        server.start()
        wait_until(lambda: len(hook.events("first")) >= 2, PATIENCE, "the deleted bucket's events arrive")
        check_equal(hook.events("first"), [("ObjectCreated:Put", "poison"), ("ObjectRemoved:Delete", "poison")], "its events")


def vault_arguments(vault, address):
    return ["--master-key", "vault", "--vault-address", address, "--vault-key", KEY, "--vault-ca-file", str(vault.certificate)]


def vault_role(directory):
    """Behind a proxy with a path, through a standby, with a client certificate and a mount of its own."""
    ours, our_key = certified(directory / "role")
    role, secret = directory / "role/role", directory / "role/secret"
    role.write_text(ROLE_ID)
    secret.write_bytes(f"{SECRET_ID}\r\n".encode("utf-16"))
    (directory / "role-vault").mkdir()
    with Vault(free_port(), directory / "role-vault", client_ca=ours) as vault, Server(directory / "by-role", drives=1) as server:
        vault.approle = "machines/approle"
        fill(server)
        server.stop()
        server.arguments += [*vault_arguments(vault, f"https://127.0.0.1:{vault.port}/standby/"), "--vault-role-id-file", str(role),
                             "--vault-secret-id-file", str(secret), "--vault-approle-mount", vault.approle,
                             "--vault-client-certificate", str(ours), "--vault-client-key", str(our_key)]
        vault.decrypts = False
        server.start(wait=False)
        check(server.wait_exit() != 0 and "does not decrypt" in server.log_tail(), f"a start without decryption: {server.log_tail()}")
        check(kept(server, "master.key") and not kept(server, "master.key.vault"), "the plain key stays")
        vault.decrypts, vault.logins = True, 0
        server.start()
        check_equal(vault.logins, 1, "logins for one start")
        check(vault.redirects > 0, "the address's path was dropped")

        vault.version = 2
        server.restart()
        check(all(path.read_text().startswith("vault:v2:") for path in kept(server, "master.key.vault")), "the newest version wraps")

        server.kill()
        secret.write_text("destroyed")
        server.start(wait=False)
        wait_sealed(server, "lock the role")
        pause(6)  # a sealed node tries every five seconds
        check_equal(vault.failed_logins, 1, "failed logins")
        for shift in (0, 400 * DAY, -400 * DAY):
            server.kill()
            server.environment = shifted_environment(shift)
            server.start(wait=False)
            wait_sealed(server, "after 20 minutes")
        check_equal(vault.failed_logins, 1, "failed logins after restarts, also with a wrong clock")
        server.kill()
        server.environment = {}
        for path in kept(server, "vault.pause"):
            path.unlink()
        server.start(wait=False)
        wait_sealed(server, "lock the role")
        check_equal(vault.failed_logins, 2, "failed logins after the pause was deleted")
        secret.write_text(SECRET_ID)
        server.wait_ready()
        check_data(server, "with another secret ID")
        check(not kept(server, "vault.pause"), "the pause outlasts a login")

        # A node whose key Vault has not wrapped yet exits, and its service manager starts it again.
        server.stop()
        secret.write_text("mistyped")
        new = Server(directory / "new-by-role", drives=1, arguments=server.arguments)
        for _ in range(2):
            new.start(wait=False)
            check(new.wait_exit() != 0 and "lock the role" in new.log_tail(3), f"a first start with a wrong secret ID: {new.log_tail()}")
        secret.write_text(SECRET_ID)
        with new:
            check(new.s3().create_bucket("first").ok, "the first start with the right secret ID")
        check_equal(vault.failed_logins, 3, "failed logins after the first starts")


def vault_token(directory):
    (directory / "token-vault").mkdir()
    token = directory / "token-vault/token"
    token.write_text(TOKEN)
    with Vault(free_port(), directory / "token-vault") as vault:
        vault.period = 3
        arguments = [*vault_arguments(vault, f"https://127.0.0.1:{vault.port}"), "--vault-token-file", str(token)]
        with Server(directory / "by-token", drives=1, arguments=arguments) as server:
            def warned():
                return "VAULT_FAILING" in json.dumps(admin(server, "cluster", "status"))
            wait_until(lambda: vault.renewals >= 3, PATIENCE, "the token is renewed again and again")
            check(server.metric_sum("gabion_vault_token_expires_seconds") > 0 and not warned(), "a token that is renewed")
            vault.tokens = {"another"}
            wait_until(lambda: server.metric_sum("gabion_vault_failing") == 1 and warned(), PATIENCE, "the revocation shows", step=0.3)
            token.write_text("another")
            wait_until(lambda: server.metric_sum("gabion_vault_failing") == 0 and not warned(), PATIENCE, "the other token is tried")


def base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Kubernetes(BaseHTTPRequestHandler):
    """Like the API server, it has each document in one media type only."""

    def do_GET(self):  # noqa: N802
        kind, document = self.server.documents[self.path]
        text = json.dumps(document).encode()
        self.send_response(200 if kind in self.headers.get("Accept", "") else 406)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


def kubernetes(directory):
    """A pod reads a bucket whose policy names its role by account number, in two statements with one Sid."""
    def openssl(*arguments, given=None):
        return subprocess.run(["openssl", *arguments], input=given, check=True, capture_output=True).stdout
    key = directory / "service-accounts.key"
    openssl("genrsa", "-out", key, "2048")
    modulus = bytes.fromhex(openssl("rsa", "-in", key, "-noout", "-modulus").decode().split("=")[1])
    api = ThreadingHTTPServer(("127.0.0.1", 0), Kubernetes)
    issuer = f"http://127.0.0.1:{api.server_port}"
    api.documents = {
        "/.well-known/openid-configuration": ("application/json", {"issuer": issuer, "jwks_uri": f"{issuer}/openid/v1/jwks"}),
        "/openid/v1/jwks": ("application/jwk-set+json", {"keys": [{"kty": "RSA", "n": base64url(modulus), "e": "AQAB"}]})}
    threading.Thread(target=api.serve_forever, daemon=True).start()
    claims = {"iss": issuer, "sub": "system:serviceaccount:shop:web", "aud": ["gabion"], "exp": int(time.time()) + 3600}
    signed = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
    token = signed + "." + base64url(openssl("dgst", "-sha256", "-sign", key, given=signed.encode()))

    with Server(directory / "kubernetes", drives=1) as server:
        def client(service, keys=(ROOT.access_key, ROOT.secret_key), application=None):
            return boto3.Session(*keys, region_name=ROOT.region).client(service, endpoint_url=server.endpoint,
                                                                        config=Config(user_agent_extra=application))
        iam, s3 = client("iam", application="account-numbers"), client("s3")
        provider = iam.create_open_id_connect_provider(Url=issuer, ClientIDList=["gabion"],
                                                       ThumbprintList=["0" * 40])["OpenIDConnectProviderArn"]
        role = iam.create_role(RoleName="web", AssumeRolePolicyDocument=json.dumps({"Statement": {
            "Effect": "Allow", "Principal": {"Federated": provider}, "Action": "sts:AssumeRoleWithWebIdentity",
            "Condition": {"StringEquals": {provider.split("/")[1] + ":sub": claims["sub"]}}}}))["Role"]["Arn"]
        number = role.split(":")[4]
        check(number.isdigit() and len(number) == 12, f"the account of {role}")
        fill(server)
        statements = [{"Sid": "Pods", "Effect": "Allow", "Principal": {"AWS": role}, "Action": "s3:GetObject",
                       "Resource": f"arn:aws:s3:::data/{name}"} for name in ("other", "key")]
        s3.put_bucket_policy(Bucket="data", Policy=json.dumps({"Statement": statements}), ExpectedBucketOwner=number)
        lent = client("sts").assume_role_with_web_identity(RoleArn=role, RoleSessionName="pod", WebIdentityToken=token)["Credentials"]
        pod = client("s3", (lent["AccessKeyId"], lent["SecretAccessKey"], lent["SessionToken"]))
        check(pod.get_object(Bucket="data", Key="key")["Body"].read() == DATA, "what the pod reads")


def inventory(directory):
    """With days of the usual length, which the other tests of inventories shorten."""
    with Server(directory / "inventory", drives=1) as server:
        fill(server)
        s3 = boto3.Session(ROOT.access_key, ROOT.secret_key, region_name=ROOT.region).client("s3", endpoint_url=server.endpoint)
        s3.put_bucket_policy(Bucket="data", Policy=json.dumps({"Statement": {
            "Effect": "Allow", "Principal": {"Service": "s3.amazonaws.com"}, "Action": "s3:PutObject", "Resource": "arn:aws:s3:::data/*"}}))
        s3.put_bucket_inventory_configuration(Bucket="data", Id="all", InventoryConfiguration={
            "Id": "all", "IsEnabled": True, "IncludedObjectVersions": "Current", "Schedule": {"Frequency": "Daily"},
            "Destination": {"S3BucketDestination": {"Bucket": "arn:aws:s3:::data", "Format": "CSV", "Prefix": "lists"}}})
        wait_until(lambda: s3.list_objects_v2(Bucket="data", Prefix="lists/")["KeyCount"], PATIENCE, "the first list", step=0.5)


def body(directory):
    parts = (syslog, webhooks, vault_role, vault_token, kubernetes, inventory)
    with ThreadPoolExecutor(len(parts)) as pool:
        for part, done in [(part, pool.submit(part, directory)) for part in parts]:
            done.result()
            say(part.__name__)


if __name__ == "__main__":
    need("openssl")
    run_test(body)
