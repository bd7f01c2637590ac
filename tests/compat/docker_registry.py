"""The Docker registry (CNCF Distribution), unmodified, with its S3 driver: an image is pushed in chunks, pulled through
redirects to presigned URLs, deleted and collected."""

import hashlib
import json
import subprocess
import urllib.request

from client import MIB, Client, client_test
from outcome import at_end, check, check_equal, need, wait_until
from payload import stream
from score import passed
from server import ROOT, free_port, port_answers

MANIFEST = "application/vnd.docker.distribution.manifest.v2+json"
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def send(method, url, data=None, kind="application/octet-stream"):
    request = urllib.request.Request(url, data, {"Content-Type": kind, "Accept": MANIFEST}, method=method)
    with OPENER.open(request, timeout=120) as got:
        return got, got.read()


def push_blob(repository, kind, content):
    """In chunks, so that the registry resumes its multipart upload, also below the smallest size of a part."""
    digest = "sha256:" + hashlib.sha256(content).hexdigest()
    location = send("POST", f"{repository}/blobs/uploads/", b"")[0].headers["Location"]
    for chunk in (content[:MIB], content[MIB:12 * MIB], content[12 * MIB:]):
        if chunk:
            location = send("PATCH", location, chunk)[0].headers["Location"]
    send("PUT", f"{location}&digest={digest}", b"")
    return {"mediaType": f"application/vnd.docker.{kind}", "size": len(content), "digest": digest}


def body(server, work):
    s3, client, port = server.s3(), Client(server, work), free_port()
    s3.create_bucket("registry")
    driver = {"regionendpoint": server.endpoint, "region": ROOT.region, "bucket": "registry", "secure": False,
              "accesskey": ROOT.access_key, "secretkey": ROOT.secret_key}
    settings = {"version": "0.1", "http": {"addr": f"127.0.0.1:{port}"}, "log": {"level": "error"},
                "storage": {"s3": driver, "delete": {"enabled": True}}}
    (work / "config.yml").write_text(json.dumps(settings))
    registry = subprocess.Popen(["docker-registry", "serve", work / "config.yml"], env=client.environment,
                                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    at_end.extend([registry.kill, registry.wait])
    wait_until(lambda: port_answers(port), 60, "the registry listens")

    repository, layer = f"http://127.0.0.1:{port}/v2/team/app", stream(1, 40 * MIB)
    manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": push_blob(repository, "container.image.v1+json", b"{}"),
                "layers": [push_blob(repository, "image.rootfs.diff.tar.gzip", layer)]}
    pushed = send("PUT", f"{repository}/manifests/1.0", json.dumps(manifest).encode(), MANIFEST)[0]
    passed("multipart", "a layer is pushed in chunks")

    check_equal(json.loads(send("GET", f"{repository}/manifests/1.0")[1]), manifest, "the manifest")
    pulled, content = send("GET", f"{repository}/blobs/{manifest['layers'][0]['digest']}")
    check(pulled.url.startswith(server.endpoint) and content == layer, "the layer comes unchanged from a presigned URL")
    passed("objects", "a pull is redirected")
    check_equal(json.loads(send("GET", f"{repository}/tags/list")[1])["tags"], ["1.0"], "the tags")

    send("DELETE", f"{repository}/manifests/{pushed.headers['Docker-Content-Digest']}")
    registry.kill()
    client.run("docker-registry", "garbage-collect", work / "config.yml")
    check_equal(s3.list("registry", "docker/registry/v2/blobs/"), {}, "the blobs after garbage collection")
    passed("listings", "tags, and garbage collection")


need("docker-registry")
client_test(body)
