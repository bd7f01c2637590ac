"""Large uploads keep their digests when their hashing moves between threads, and their shards, which drives write from where they
are in memory, are found again from the segments alone."""

import hashlib
import hmac
import os
import shutil
import socket
from concurrent.futures import ThreadPoolExecutor

from load import KIB, MIB
from outcome import check, check_equal, run_test
from s3 import EMPTY_SHA256, UNSIGNED, signing_key
from server import ROOT, Server

BUCKET = "large"
SIZE = 9 * MIB + 12345  # more than a block, and than twice what waits to be hashed


def begin_upload(server, key, length, payload_hash, headers=None):
    """The connection, and the signed headers that were sent on it."""
    target, signed = server.s3().head_of("PUT", f"/{BUCKET}/{key}", headers=headers, payload_hash=payload_hash)
    lines = [f"PUT {target} HTTP/1.1", f"content-length: {length}", *(f"{name}: {value}" for name, value in signed.items())]
    connection = socket.create_connection(("127.0.0.1", server.port), timeout=60)
    connection.sendall(("\r\n".join(lines) + "\r\n\r\n").encode())
    return connection, signed


def check_stored(connection, content, what):
    with connection, connection.makefile("rb") as answer:
        head = b"".join(iter(answer.readline, b"\r\n")).decode()
    check(head.startswith("HTTP/1.1 200") and hashlib.md5(content).hexdigest() in head, f"{what}: {head}")


def upload_in_signed_chunks(server, key, content):
    chunks = [content[at:at + 64 * KIB] for at in range(0, len(content), 64 * KIB)] + [b""]
    length = sum(len(f"{len(chunk):x};chunk-signature=") + 64 + 4 + len(chunk) for chunk in chunks)
    connection, signed = begin_upload(server, key, length, "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
                                      {"x-amz-decoded-content-length": str(len(content))})
    stamp, signature = signed["x-amz-date"], signed["authorization"][-64:]
    for chunk in chunks:
        text = "\n".join(["AWS4-HMAC-SHA256-PAYLOAD", stamp, f"{stamp[:8]}/{ROOT.region}/s3/aws4_request", signature,
                          EMPTY_SHA256, hashlib.sha256(chunk).hexdigest()])
        signature = hmac.new(signing_key(ROOT, stamp[:8]), text.encode(), hashlib.sha256).hexdigest()
        connection.sendall(f"{len(chunk):x};chunk-signature={signature}\r\n".encode() + chunk + b"\r\n")
    check_stored(connection, content, "signed chunks")


def upload_among_others(server, key, content):
    """It is alone, then one of more uploads than there are hashing threads, then alone again. The others are abandoned."""
    connection, _ = begin_upload(server, key, len(content), hashlib.sha256(content).hexdigest())
    connection.sendall(content[:12 * MIB])
    others = [begin_upload(server, "abandoned", len(content), UNSIGNED)[0] for _ in range(min(os.cpu_count(), 8))]
    for other in others:
        other.sendall(content[:12 * MIB])
    connection.sendall(content[12 * MIB:24 * MIB])
    for other in others:
        other.close()
    connection.sendall(content[24 * MIB:])
    check_stored(connection, content, "among others")


def body(directory):
    server = Server(directory / "server").start()
    client = server.s3()
    check(client.create_bucket(BUCKET).ok, "the bucket cannot be made")
    objects = {key: os.urandom(SIZE) for key in ("signed", "unsigned", "chunks")}
    for key, payload_hash in (("signed", None), ("unsigned", UNSIGNED)):
        answer = client.request("PUT", f"/{BUCKET}/{key}", body=objects[key], payload_hash=payload_hash)
        check_equal(answer.headers.get("etag"), f'"{hashlib.md5(objects[key]).hexdigest()}"', f"the ETag of {key}")
    upload_in_signed_chunks(server, "chunks", objects["chunks"])
    objects["among"] = os.urandom(36 * MIB + 1)
    upload_among_others(server, "among", objects["among"])
    answer = client.request("PUT", f"/{BUCKET}/wrong", body=objects["signed"][:-1] + bytes([objects["signed"][-1] ^ 1]),
                            payload_hash=hashlib.sha256(objects["signed"]).hexdigest())
    check_equal(answer.error_code(), "XAmzContentSHA256Mismatch", "a body whose last byte is wrong")

    # These share the appends of the drives.
    together = {f"together-{i}": os.urandom(MIB + 1000 * i if i % 4 else 200 * KIB) for i in range(24)}
    with ThreadPoolExecutor(12) as pool:
        check(all(pool.map(lambda key: server.s3().put(BUCKET, key, together[key]).ok, together)), "concurrent PUTs failed")

    server.kill()
    for drive in server.drives:
        shutil.rmtree(drive / "index")
    server.start()
    client = server.s3()
    for key, content in {**objects, **together}.items():
        check(client.get(BUCKET, key).body == content, f"{key} differs after the indexes were rebuilt")
    check_equal(client.head(BUCKET, "abandoned").status, 404, "an abandoned upload")
    check_equal(server.metric_sum("gabion_data_bad_shards_total"), 0, "shards that were missing or bad")
    server.stop()


if __name__ == "__main__":
    run_test(body)
