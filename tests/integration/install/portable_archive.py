"""The portable archive serves S3, reaches a remote by its name over TLS, reads a directory, backs up and syncs a folder, as an
ordinary user in four systems. Each has its CA certificates where another distribution keeps them."""

import json
import os
import shutil
import socket
import sys
import threading
from pathlib import Path

from disk_api import DiskApi
from nginx import make_certificate
from outcome import check, check_equal, run_test, say
from pictures import png
from roots import archive, debian, entering, output_of, run_without_network, unpack
from server import ROOT, Server, clean_environment
from slapd import Slapd

CA_FILES = {"empty": "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "musl": "etc/ssl/cert.pem",
            "12": "etc/ssl/ca-bundle.pem", "13": "etc/ssl/certs/ca-certificates.crt"}
# Fedora's line names modules that the archive lacks.
NAME_SERVICES = "passwd: compat\nhosts: files myhostname mdns4_minimal [NOTFOUND=return] resolve [!UNAVAIL=return] dns\n"
PLACE = "home/Zoë/my tools: new"
CONTENT = os.urandom(3 << 20)


def answer_names(server):
    """A name server that gives 127.0.0.1 for every name."""
    while True:
        query, peer = server.recvfrom(512)
        question = query[12:query.index(0, 12) + 5]
        record = bytes.fromhex("c00c 0001 0001 0000003c 0004 7f000001") if question[-3] == 1 else b""
        server.sendto(query[:2] + bytes([0x81, 0x80, 0, 1, 0, bool(record), 0, 0, 0, 0]) + question + record, peer)


def use(root, work, remote, ldap):
    server = Server(work, drives=3)
    files = {"secret": ROOT.secret_key.encode(), "ldap": ldap.password_file.read_bytes(), "one/folder/file": CONTENT,
             "one/folder/größe.skip": b"", "one/folder/.gabionignore": "größe.skip\r\n".encode("utf-16")}
    for computer in ("one", "two"):
        (work / computer / "folder").mkdir(parents=True)
    for name, content in files.items():
        (work / name).write_bytes(content)
    output_of("chown", "-R", "1000:1000", work)
    inside = entering(root, "1000:1000", work, work)
    server.command = [*inside, "gabion"]
    url = f"https://remote.test:{remote.port}"

    def run(*command, home=work):
        keys = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key, "AWS_ENDPOINT_URL": url}
        return output_of(*inside, *command, env=clean_environment(home) | server.credentials_environment | keys, timeout=300)

    def admin(*arguments):
        return run("gabion", "admin", "--endpoint", server.admin_endpoint, *arguments)

    with server:
        check_equal(Path(f"/proc/{server.pid()}/comm").read_text(), "gabion\n", "the name of the process")
        s3 = server.s3()
        check(s3.create_bucket("box").ok and s3.put("box", "key", CONTENT).ok and s3.get("box", "key").body == CONTENT, "S3")
        admin("remote", "add", "far", url, "--access-key", ROOT.access_key, "--secret-key-file", work / "secret")
        admin("ldap", "set", *ldap.settings(url=f"ldaps://127.0.0.1:{ldap.tls_port}", password_file=work / "ldap"))
        admin("ldap", "sync")
        passphrase = ("--passphrase-file", work / "secret")
        admin("backup", "add", "main", work / "repository", *passphrase)
        admin("backup", "now", "main", "--wait")
        run("gabion", "backup", "get", "--from", work / "repository", *passphrase, "--bucket", "box", "--output", work / "back")
        check([each.read_bytes() for each in (work / "back").rglob("key")] == [CONTENT], "the object from the backup")
        for home in (work / "one", work / "two"):
            run("gabion-sync", "add", "--create", home / "folder", f"{url}/disk-{root.name}", home=home)
            run("gabion-sync", "run", "--once", home=home)
        check((work / "two/folder/file").read_bytes() == CONTENT and not list(work.glob("two/folder/*.skip")), "the synced folder")
        admin("disk", "create", "photos")
        s3.put("photos", "a.png", png())
        refusal = DiskApi.of(server).call("GET", "photos/thumbnail", path="a.png")
        check(b"PreviewsUnavailable" in refusal.body, f"a thumbnail without vips: {refusal}")
        server.wait_log("vips is missing")
        mapped = Path(f"/proc/{server.pid()}/maps").read_text().splitlines()
        check_equal([line for line in mapped if ".so." in line and PLACE not in line], [], "libraries from outside the archive")


def use_all(directory):
    resolver = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    resolver.bind(("127.0.0.1", 53))
    threading.Thread(target=answer_names, args=[resolver], daemon=True).start()
    chain, key = make_certificate(directory, "DNS:remote.test")
    ldap = Slapd(directory / "ldap")
    ldap.add_users("ann")
    with Server(directory / "remote", drives=1, arguments=["--tls-certificate", chain, "--tls-key", key]) as remote:
        for name, ca_file in CA_FILES.items():
            say(f"in the root {name}")
            root = Path(sys.argv[2], name)
            (root / ca_file).parent.mkdir(parents=True, exist_ok=True)
            (root / ca_file).write_text(chain.read_text() + ldap.ca.read_text())
            (root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
            use(root, directory / name, remote, ldap)


def prepare(directory):
    file = archive(directory)
    check(file.stat().st_size < 50_000_000, f"the archive has {file.stat().st_size} bytes")
    for release in ("12", "13"):
        debian(release, directory / release, sys.argv[1])
    (directory / "12/etc/nsswitch.conf").write_text(NAME_SERVICES)
    output_of("apt-get", "download", "musl", "busybox-static", cwd=directory)
    for package in directory.glob("*.deb"):
        output_of("dpkg-deb", "-x", package, directory / "musl")
    for name in CA_FILES:
        unpack(file, directory / name / PLACE)
        (directory / name / "usr/bin").mkdir(parents=True, exist_ok=True)
        for program in ("gabion", "gabion-sync"):
            (directory / name / "usr/bin" / program).symlink_to(f"/{PLACE}/bin/{program}")
    top = directory / "empty" / PLACE
    listed = {each["SPDXID"].removeprefix("SPDXRef-") for each in json.loads((top / "share/gabion.spdx.json").read_text())["packages"]}
    check({"libc6", "librocksdb-dev", "librdkafka1", "preact"} <= listed <= set(os.listdir(top / "share/licenses")), f"licences: {listed}")
    copied = output_of("sh", "-c", '! "$0" --version 2>&1', shutil.copy(top / "bin/gabion", directory / "empty/home"))
    check("instead of copying" in copied, f"a copied launcher says: {copied}")
    run_without_network("use", directory)


run_test(use_all if sys.argv[1] == "use" else prepare)
