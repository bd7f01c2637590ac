"""`gabion server`: MinIO's defaults, variables and folders, what it rejects, and that its advice works."""

import http.server
import queue
import re
import shlex
import subprocess
import threading

from as_minio import AsMinio
from nginx import make_certificate
from console_api import Console
from outcome import check, check_equal, run_test, wait_until
from s3 import S3, Credentials, unverified_tls, xml_text
from server import ROOT, Server, binary, clean_environment, free_port, port_answers, run_admin
from swift_api import Account

EXIT_CONFIG = 78
PUBLIC = {"x-amz-acl": "public-read"}


def anonymous(s3, method, path, **headers):
    return s3.send(method, path, {"host": "localhost", "content-length": "0"} | headers)


def allows_origin(s3, path, origin):
    asked = {"origin": origin, "access-control-request-method": "PUT", "access-control-request-headers": "x-amz-meta-a"}
    return anonymous(s3, "OPTIONS", path, **asked).headers.get("access-control-allow-origin") == origin


def buckets(s3):
    return re.findall("<Name>(.*?)<", s3.request("GET", "/").body.decode())


def refusal(server):
    check_equal(server.start(wait=False).wait_exit(), EXIT_CONFIG, server.log_tail())
    return server.log_tail()


def check_defaults(server, like_minio):
    s3, console = server.s3(), S3("127.0.0.1", server.admin_port, ROOT)
    s3.request("PUT", "/box", headers=PUBLIC)
    s3.put("box", "/a", b"a", PUBLIC)
    seen = {
        "slash": list(s3.list("box")) == ["a"],
        "slash in Swift": Account.of(server).request("PUT", "box//swift", body=b"").status in (400, 412),
        "object ACL": anonymous(s3, "GET", "/box//a").status == 403,
        "bucket ACL": anonymous(s3, "GET", "/box").status == 403,
        "later ACL": s3.request("PUT", "/box//a", [("acl", "")], PUBLIC).status == 501,
        "metrics": [anonymous(console, "GET", "/metrics", **{name: "192.0.2.1"}).status
                    for name in ("x-other", "x-real-ip", "x-forwarded-for")] == [200, 403, 403],
        "CORS": allows_origin(s3, "/box/a", "http://app.test"),
        "CORS of an error": "access-control-allow-origin" in s3.get("none", "a", {"origin": "http://app.test"}).headers,
        "region": S3(s3.host, s3.port, Credentials(ROOT.access_key, ROOT.secret_key, "auto")).get("box", "/a").ok,
    }
    check_equal([name for name, value in seen.items() if value != like_minio], [], "defaults that differ")
    check(s3.copy("box", "/b", "box", "/a").ok and s3.multipart("box", "//c", [b"c"]).ok, "a copy and an upload with slashes")
    check(s3.request("PUT", "/box//d", [("renameObject", "")], {"x-amz-rename-source": "/b"}).ok, "a rename with slashes")
    s3.delete_many("box", ["/a", "/swift", "//c", "/d"])
    s3.delete("box", "/")
    check_equal(s3.list("box"), {}, "the objects are deleted, and the bucket is not")
    rule = b"<CORSRule><AllowedOrigin>http://own.test</AllowedOrigin><AllowedMethod>PUT</AllowedMethod></CORSRule>"
    s3.request("PUT", "/box", [("cors", "")], body=b"<CORSConfiguration>%s</CORSConfiguration>" % rule)
    check(not allows_origin(s3, "/box/a", "http://app.test"), "a bucket's rules replace the server's")


class Webhook(http.server.BaseHTTPRequestHandler):
    tokens = queue.Queue()

    def do_POST(self):
        self.rfile.read(int(self.headers["content-length"]))
        self.tokens.put(self.headers["authorization"])
        self.send_response_only(204)
        self.end_headers()


def check_variables(directory):
    hook = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook)
    threading.Thread(target=hook.serve_forever, daemon=True).start()
    server = AsMinio(directory, drives=0)
    (directory / "password").write_text(ROOT.secret_key + "\n")
    (directory / "env").write_text(f'export MINIO_ROOT_USER="{ROOT.access_key}"\nMINIO_VOLUMES={directory}/new/d{{1...2}}\n')
    server.credentials_environment = {"MINIO_CONFIG_ENV_FILE": directory / "env", "MINIO_ROOT_PASSWORD_FILE": directory / "password"}
    server.environment = {
        "MINIO_DOMAIN": "s3.test",
        "MINIO_SERVER_URL": "http://minio:9000",
        "MINIO_REGION": "eu-west-3",
        "MINIO_API_CORS_ALLOW_ORIGIN": "http://one.test,https://*.two.test",
        "MINIO_DEFAULT_BUCKETS": "closed, down:download;drop:upload,open:public",
        "MINIO_NOTIFY_WEBHOOK_ENABLE_APP": "on",
        "MINIO_NOTIFY_WEBHOOK_ENDPOINT_APP": f"http://127.0.0.1:{hook.server_port}/",
        "MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_APP": "hook-secret",
        "MINIO_PROMETHEUS_AUTH_TYPE": "public",
        "MINIO_SUBNET_API_KEY": "other-secret",
        "MINIO_API_ROOT_ACCESS": "on",
    }
    with server:
        s3 = server.s3()
        access = {name: [anonymous(s3, "GET", f"/{name}").ok, anonymous(s3, "PUT", f"/{name}/a").ok] for name in buckets(s3)}
        check_equal(access, {"closed": [0, 0], "down": [1, 0], "drop": [0, 1], "open": [1, 1]}, "the default buckets")
        check("s3_guess" in Console(server.admin_port).must("GET", "session")["server"], "browsers are sent to a service's name")
        check(anonymous(s3, "GET", "/a", host="open.s3.test").ok, "the domain")
        check(anonymous(s3, "GET", "/minio/v2/metrics/cluster").ok, "public metrics")
        check_equal(xml_text(s3.request("GET", "/open", [("location", "")]).body, "LocationConstraint"), "eu-west-3", "the region")
        origins = ("http://one.test", "https://a.two.test", "http://three.test")
        check_equal([allows_origin(s3, "/open/a", origin) for origin in origins], [True, True, False], "the origins")
        target = b"<Queue>arn:minio:sqs::APP:webhook</Queue><Event>s3:ObjectCreated:*</Event>"
        document = b"<NotificationConfiguration><QueueConfiguration>%s</QueueConfiguration></NotificationConfiguration>" % target
        check(s3.request("PUT", "/open", [("notification", "")], body=document).ok, "the subscription")
        s3.put("open", "b", b"")
        check_equal(Webhook.tokens.get(timeout=60), "Bearer hook-secret", "the webhook's token")
        log = server.log_path.read_text()
        check_equal(re.findall(r"(MINIO_\w+) is ignored", log), ["MINIO_API_ROOT_ACCESS", "MINIO_SUBNET_API_KEY"], "warnings")
        check("-secret" not in log, "no secret is logged")
        status = subprocess.run([binary(), "admin", "--endpoint", server.admin_endpoint, "tenant", "ls"], check=False,
                                env=clean_environment(directory) | server.credentials_environment, capture_output=True)
        check_equal(status.returncode, 0, f"gabion admin with MinIO's variables: {status.stderr}")
        s3.request("DELETE", "/open", [("policy", "")])
        check_equal(anonymous(server.restart().s3(), "GET", "/open/a").status, 403, "a bucket that was closed stays closed")


def check_refused_variables(directory):
    for name, value in {"KMS_SECRET_KEY": "key:AAAA", "API_ROOT_ACCESS": "off", "AUDIT_WEBHOOK_ENABLE_A": "on", "SCHEME": "https",
                        "IDENTITY_LDAP_SERVER_ADDR": "127.0.0.1:1", "POLICY_PLUGIN_URL": "http://127.0.0.1:1",
                        "STORAGE_CLASS_STANDARD": "EC:4", "NOTIFY_WEBHOOK_ENABLE": "on", "ROOT_PASSWORD": "",
                        "DISTRIBUTED_MODE_ENABLED": "yes"}.items():
        server = AsMinio(directory / name, environment={f"MINIO_{name}": value})
        check(f"MINIO_{name}" in refusal(server) and not any(server.drives[0].iterdir()), server.log_tail())
    (directory / "env").write_text(f"GABION_REGION=eu-west-3\nMINIO_DATA_DIR='{directory}/my data'\n")
    server = AsMinio(directory / "file", drives=0, environment={"MINIO_CONFIG_ENV_FILE": directory / "env"})
    check("set GABION_REGION in the environment" in refusal(server), server.log_tail())
    server.environment["GABION_REGION"] = "eu-west-3"
    server.start().stop()
    check((directory / "my data/gabion.drive").exists(), "MINIO_DATA_DIR is not the drive")
    server = AsMinio(directory / "no-password", arguments=["-S", directory / "absent"])
    server.credentials_environment = {}
    with server:
        answer = S3("127.0.0.1", server.port, Credentials("minioadmin", "minioadmin")).request("GET", "/")
        check(answer.status == 403 and "MINIO_ROOT_PASSWORD" in server.log_tail(), "there is no default password")
        check(b"MINIO_ROOT_PASSWORD" in answer.body, f"the client is not told why: {answer}")


def check_folders(directory):
    server = AsMinio(directory, drives=3, environment={"MINIO_ROOT_PASSWORD": "short"})
    for name in ("plain", "nested/prefix", "tracked", "metadata", "complete", "lost+found"):
        (server.drives[0] / name).mkdir(parents=True)
    for name in (".gitkeep", "tracked/.gitkeep", "plain/file"):
        (server.drives[0] / name).touch()
    check("at least 8" in refusal(server), server.log_tail())
    server.environment = {}
    check("plain is not an empty folder" in refusal(server), server.log_tail())
    (server.drives[0] / "plain/file").unlink()
    with server:
        check_equal(buckets(server.s3()), ["complete", "metadata", "nested", "plain", "tracked"], "buckets from folders")
        server.s3().request("DELETE", "/plain")
    server.drives[2].rename(directory / "unmounted")
    with server:
        check("plain" not in buckets(server.s3()), "a deleted bucket stays deleted")
        check(not server.drives[2].exists(), "a drive that is gone is not created again")


def check_certificates(directory):
    server, certs = AsMinio(directory), directory / ".minio/certs"
    (certs / "CAs").mkdir(parents=True)
    chain, key = make_certificate(directory)
    chain.rename(certs / "public.crt")
    check(server.start(wait=False).wait_exit() != 0 and "private.key" in server.log_tail(), "half a pair in the default folder")
    key.rename(certs / "private.key")
    moved = certs.rename(directory / "certs")
    for server.arguments in (["--certs-dir", moved], ["--compat", "--config-dir", directory]):
        server.start(wait=False)
        wait_until(lambda: port_answers(server.admin_port), 60, "the ports are open")
        check(S3("127.0.0.1", server.port, ROOT, tls=unverified_tls()).request("GET", "/").ok, "S3 with TLS")
        server.stop()


def follow(server, advice, words):
    """Runs the admin commands in a message, and returns the output of the last."""
    for command in re.findall("gabion admin (.*)", advice):
        done = run_admin(server, *(words.get(word, word) for word in shlex.split(command)))
        check_equal(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def check_advice(directory, source):
    old = AsMinio(directory / "old", arguments=[directory / "missing"])
    (old.drives[0] / ".minio.sys").mkdir()
    to_import = refusal(old)
    check(len(list(old.drives[0].iterdir())) == 1 and not (directory / "missing").exists(), "nothing is changed")
    to_join = refusal(AsMinio(directory / "urls", drives=0, arguments=["http://127.0.0.{1...4}/data{1...2}"]))
    source.s3().put("box", "kept", b"data")
    source.s3().request("PUT", "/box", [("acl", "")], {"x-amz-acl": "private"})
    (directory / "secret").write_text(ROOT.secret_key)
    words = {"MINIO_URL": source.endpoint, "MINIO_USER": ROOT.access_key, "secret.txt": directory / "secret"}
    words["ALIAS-iam-info.zip"] = export = directory / "export"
    export.mkdir()
    for name in ("users", "policies", "groups", "svcaccts", "user_mappings", "group_mappings"):
        (export / f"{name}.json").write_text("{}")
    words |= {f"{node}_NODE:9002": f"127.0.0.1:{free_port()}" for node in ("FIRST", "NEW")}
    with AsMinio(directory / "first") as first:
        follow(first, to_import, words)
        words["TOKEN"] = re.search(r"--token (\S+)", follow(first, to_join, words))[1]
        arguments = [words.get(word, word) for word in re.search("server (--join.*) FOLDERS", to_join)[1].split()]
        with AsMinio(directory / "second", arguments=arguments) as second:
            wait_until(lambda: second.s3().get("box", "kept").body == b"data", 60, "the new node serves the imported object")


def body(directory):
    of_image = {"MINIO_CONFIG_ENV_FILE": "config.env", "MINIO_KMS_SECRET_KEY_FILE": "kms_master_key",
                "MINIO_ROOT_USER_FILE": "access_key"}
    with AsMinio(directory / "server", environment=of_image) as server:
        check_defaults(server, like_minio=True)
    with Server(directory / "serve", drives=1, environment={"MINIO_ROOT_USER": "admin"}) as server:
        check_defaults(server, like_minio=False)
        check("MINIO_ROOT_USER is ignored" in server.log_path.read_text(), "serve names MinIO's variables")
        check_advice(directory / "advice", server)
    for part in (check_variables, check_refused_variables, check_folders, check_certificates):
        part(directory / part.__name__)


run_test(body)
