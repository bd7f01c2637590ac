"""Behind an nginx that caches, compresses and decompresses all that it may, nobody gets another's answers, and Gabion's own
clients work. They trust its certificate through SSL_CERT_FILE."""

import gzip
import os

from disk_tenant import Tenant
from import_rig import Target
from nginx import TEMPORARY_PATHS, make_certificate, start_nginx
from operator_cli import admin
from outcome import check, check_equal, need, run_test
from replication import add_remote, drain, put_rules, rule, versioned_bucket
from s3 import S3, unverified_tls
from server import ROOT, Server, free_port
from sync_client import Computer, check_same_tree

PACKED = gzip.compress(b"text\n" * 9000)
OBJECTS = {"plain.txt": b"text\n" * 9000, "packed.txt": PACKED, "empty": b""}


def start_proxy(directory, server):
    chain, key = make_certificate(directory)
    port = free_port()
    start_nginx(directory / "nginx", f"""
        events {{}}
        http {{
            access_log off; {TEMPORARY_PATHS} proxy_cache_path cache keys_zone=all:1m;
            server {{
                listen 127.0.0.1:{port} ssl; ssl_certificate {chain}; ssl_certificate_key {key}; client_max_body_size 0;
                location / {{
                    proxy_pass http://127.0.0.1:{server.port}; proxy_set_header Host $http_host;
                    proxy_cache all; proxy_cache_valid 200 206 404 1h;
                    gzip on; gzip_types *; gunzip on;
                }}
            }}
        }}""", port)
    return port, chain


def check_privacy(server, client):
    direct = server.s3()
    for path in ("/site/plain.txt", "/site", "/"):
        check(client.request("GET", path).ok, f"the owner's GET of {path}")
        check_equal(client.send("GET", path, {"host": "x"}).status, 403, f"a stranger's GET of {path}")
    check_equal(client.get("site", "late").status, 404, "a missing object")
    direct.put("site", "late", b"new")
    check_equal(client.get("site", "late").body, b"new", "an object that was missing")
    direct.delete("site", "late")


def check_import(directory, port, chain):
    with Server(directory / "importer", drives=1, environment={"SSL_CERT_FILE": str(chain)}) as server:
        target = Target(server)
        target.add_remote("old", f"https://127.0.0.1:{port}", ROOT)
        target.start("old", "--wait")
        target.run("verify", "--read", "--wait")
        copies = {key: target.s3.get_object(Bucket="site", Key=key) for key in [*OBJECTS, "parts"]}
        check_equal(copies["packed.txt"]["ContentEncoding"], "gzip", "the encoding of the copy")
        check(all(copies[key]["Body"].read() == content for key, content in OBJECTS.items()), "the copies")


def check_replication(directory, server, port, chain):
    versioned_bucket(server.s3(), "copy")
    with Server(directory / "sender", drives=1, environment={"SSL_CERT_FILE": str(chain)}) as sender:
        add_remote(sender, "far", f"https://127.0.0.1:{port}", "--tenant", "default")
        versioned_bucket(sender.s3(), "own")
        sender.s3().put("own", "earlier.txt", PACKED, {"content-encoding": "gzip"})
        put_rules(sender.s3(), "own", rule("far:copy"))
        sender.s3().put("own", "later.txt", b"text")
        admin(sender, "replication", "resync", "own", "--wait")
        drain(sender, "own")
    check_equal([server.s3().get("copy", key).body for key in ("earlier.txt", "later.txt")], [PACKED, b"text"], "the replicas")


def check_sync(directory, server, port, chain):
    tenant = Tenant(server, "acme")
    key = tenant.root
    tenant.api.create("team")
    owner = S3("127.0.0.1", server.port, key)
    owner.put("team", "packed.txt", PACKED, {"content-encoding": "gzip"})
    first, second = Computer(directory / "first"), Computer(directory / "second")
    first.add(f"https://127.0.0.1:{port}/team", key, code=tuple(range(1, 128)))
    large = os.urandom(12_000_000)
    for computer in (first, second):
        computer.environment["SSL_CERT_FILE"] = str(chain)
        computer.add(f"https://127.0.0.1:{port}/team", key)
    for content in (large, large[:6_000_000] + b"more" + large[6_000_000:]):
        files = {"talk.pptx": content, "notes.txt": b"%d\n" % len(content) * 9000}
        first.write(files)
        first.sync()
        second.sync()
        check_same_tree(second.tree(), files | {"packed.txt": PACKED}, "the second computer")


def body(directory):
    need("nginx", "openssl")
    with Server(directory / "server", drives=1) as server:
        port, chain = start_proxy(directory, server)
        direct = server.s3()
        direct.create_bucket("site")
        for key, content in OBJECTS.items():
            direct.put("site", key, content, {"content-encoding": "gzip"} if content is PACKED else {})
        direct.multipart("site", "parts", [bytes(5 << 20), b"end"])
        check_privacy(server, S3("127.0.0.1", port, ROOT, tls=unverified_tls()))
        check_import(directory, port, chain)
        check_replication(directory, server, port, chain)
        check_sync(directory, server, port, chain)


run_test(body)
