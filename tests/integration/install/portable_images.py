"""Both images under podman: any user without capabilities, secrets, ACME, and the habits of MinIO's image."""

import json
import os
import ssl
import subprocess

from disk_api import DiskApi
from engine import ROOT_VARIABLES, published, run_engine_test
from nginx import make_certificate
from outcome import check, check_equal, need, say, wait_until
from pictures import HEIC, RED, pdf, png, shown
from server import ROOT, port_answers

MINIO_COMMAND = ["server", "/data", "--console-address", ":9001"]
MINIO_VARIABLES = {"MINIO_ROOT_USER": ROOT.access_key, "MINIO_ROOT_PASSWORD": ROOT.secret_key}
HARDENED = ["--cap-drop=ALL", "--security-opt=no-new-privileges", "--read-only", "--read-only-tmpfs=false"]
BRIDGE = "10.88.0.1"  # the host's address in podman's default network


def start(engine, *arguments, variables=ROOT_VARIABLES):
    """Replaces the previous container."""
    engine.podman("rm", "--force", "--ignore", "--time=60", "store")
    engine.podman("run", "--detach", "--name=store", "--publish=127.0.0.1:9010:9000", *HARDENED,
                  *(f"--env={name}={value}" for name, value in variables.items()), *arguments)


def check_users(engine):
    for image, user, command in (("gabion", None, []), ("gabion", "0", []), ("gabion", "1234:1234", MINIO_COMMAND),
                                 ("gabion-minio", None, MINIO_COMMAND), ("gabion-minio", "1000", [])):
        say(f"{image} as {user} {command}")
        is_minio = command or image == "gabion-minio"
        start(engine, *([f"--user={user}"] if user else []), image, *command, variables=MINIO_VARIABLES if is_minio else ROOT_VARIABLES)
        engine.wait_ready("store")
        engine.podman("exec", "store", "sh", "-ec", "mc ready local; wget -q --spider http://localhost:9000/minio/health/live\n"
                      ":>/dev/tcp/127.0.0.1/9000; gabion admin disk create photos; ! touch /tmp/file")
        for file, content in {"a.png": png(), "a.heic": HEIC, "a.pdf": pdf(RED)}.items():
            check(published(9010).put("photos", file, content).ok, f"the upload of {file}")
            check_equal(shown(DiskApi(published(9010)).call("GET", "photos/thumbnail", path=file)), (360, 360, RED), file)
    # Docker gives a new volume this mode and the image's owner, whereas podman may give it to the container's user.
    check_equal(engine.podman("run", "--rm", "--image-volume=ignore", "--entrypoint=stat", "gabion", "-c%a", "/data"), "777\n", "/data")


def check_foreign_folder(engine, folder):
    folder.mkdir()
    for command in ([], MINIO_COMMAND, ["server", "/data/below"]):
        start(engine, "--user=1234:99", f"--volume={folder}:/data", "gabion", *command)
        engine.podman("wait", "store")
        check("chown -R 1234:99" in engine.log("store"), f"the advice for {command}: {engine.log('store')}")
    os.chown(folder, 1234, 99)
    start(engine, "--user=1234:99", f"--volume={folder}:/data", "gabion")
    engine.wait_ready("store")


def check_minio_habits(engine, secrets):
    secrets.mkdir()
    (secrets / "access_key").write_text(ROOT.access_key + "\n")
    (secrets / "secret_key").write_text(ROOT.secret_key + "\n")
    script = "mkdir -p /data/app && /usr/bin/docker-entrypoint.sh minio --certs-dir /absent --address :9100 server /data --quiet"
    start(engine, f"--volume={secrets}:/run/secrets:ro", "--publish=127.0.0.1:9011:9100", "--entrypoint=sh", "gabion-minio", "-c", script,
          variables={})
    engine.wait_ready("store")
    check(published(9011).put("app", "key", b"").ok, "the credentials of the default secret files")
    engine.podman("stop", "--time=60", "store")
    check_equal(engine.inspect("store")["State"]["ExitCode"], 0, "the exit code of a server that a shell has started")


def check_key_as_secret(engine, directory):
    secret, new = directory / "master", directory / "new"
    for file in (secret, new):
        file.write_text(os.urandom(32).hex())
    arguments = ("--volume=keyed:/data", f"--volume={secret}:/run/secrets/master:ro", f"--volume={new}:/new:ro",
                 "--env=GABION_MASTER_KEY_FILE=/run/secrets/master", "gabion")
    start(engine, *arguments)
    engine.wait_ready("store")
    check(published(9010).create_bucket("kept").ok and published(9010).put("kept", "key", b"content").ok, "the upload")
    refused = engine.attempt("exec", "store", "gabion", "admin", "cluster", "rotate-master-key", "--wait")
    check(refused.returncode != 0 and "--key-file" in refused.stderr, f"a generated key: {refused}")
    engine.admin("store", "cluster", "rotate-master-key", "--key-file", "/new", "--wait")
    wait_until(lambda: "MASTER_KEY_MISSING" in str(engine.status("store")), 30, "health asks for the new key", step=1)
    secret.write_text(new.read_text())
    start(engine, *arguments)
    engine.wait_ready("store")
    check_equal(published(9010).get("kept", "key").body, b"content", "the object under the new key")
    check("MASTER_KEY" not in str(engine.status("store")["problems"]), "health with the new key")


def is_issued():
    return b"Pebble" in ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate(("127.0.0.1", 9010)))


def check_acme(engine, directory):
    chain, key = make_certificate(directory, f"IP:{BRIDGE}")
    (directory / "pebble.json").write_text(json.dumps({"pebble": {
        "listenAddress": "0.0.0.0:14000", "certificate": str(chain), "privateKey": str(key), "httpPort": 80, "tlsPort": 443}}))
    pebble = subprocess.Popen(["pebble", "-config", directory / "pebble.json", "-dnsserver", "127.0.0.1:8053"],
                              env={"PATH": "/usr/bin", "PEBBLE_VA_NOSLEEP": "1"}, stdout=subprocess.DEVNULL)
    subprocess.Popen(["pebble-challtestsrv", "-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01="], stdout=subprocess.DEVNULL)
    wait_until(lambda: port_answers(14000) and port_answers(8055), 30, "pebble listens")
    arguments = ("--user=1234", "--volume=certified:/data", f"--volume={chain}:/ca.pem:ro", "--publish=127.0.0.1:80:8080", "gabion",
                 "serve", f"--acme-directory=https://{BRIDGE}:14000/dir", "--acme-names=s3.gabion.test", "--acme-terms-agreed=yes",
                 "--acme-ca-file=/ca.pem", "--redirect-listen=0.0.0.0:8080")
    start(engine, *arguments)
    engine.wait_ready("store")
    wait_until(lambda: is_issued(), 60, "the certificate is issued", step=1)
    pebble.kill()
    start(engine, *arguments)
    engine.wait_ready("store")
    check(is_issued(), "a new container has the certificate")


def body(directory, engine):
    need("pebble", "pebble-challtestsrv")
    check_users(engine)
    check_foreign_folder(engine, directory / "foreign")
    check_minio_habits(engine, directory / "secrets")
    check_key_as_secret(engine, directory)
    check_acme(engine, directory)


run_engine_test(body)
