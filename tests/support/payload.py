"""Self-describing payloads: any byte a server returns can be attributed to the one operation that wrote it.

payload = header{run, op, seed, size, crc of the body, bucket, key, crc of the header} + body, where body is a stream
generated from the seed. A payload that is cut, mixed from two or belongs to another key is recognised without a copy.
"""

import hashlib
import random
import struct
import zlib
from dataclasses import dataclass

MAGIC = b"GBNp"
_FIXED = struct.Struct("<4sHQQQQIHH")  # magic, header length, run, op, seed, size, body crc, bucket length, key length


class Damaged(Exception):
    """These bytes are not one whole payload."""


@dataclass(frozen=True)
class Payload:
    run: int
    op: int
    seed: int
    size: int
    bucket: str
    key: str


def header_size(bucket, key):
    return _FIXED.size + len(bucket.encode()) + len(key.encode()) + 4


def stream(seed, length):
    """`length` bytes that depend on the seed alone."""
    return hashlib.shake_128(struct.pack("<Q", seed)).digest(length) if length else b""


def make(run, op, bucket, key, size, seed):
    """A payload of `size` bytes in all, or of the header's size if that is more."""
    names = bucket.encode() + key.encode()
    length = header_size(bucket, key)
    size = max(size, length)
    body = stream(seed, size - length)
    header = _FIXED.pack(MAGIC, length, run, op, seed, size, zlib.crc32(body), len(bucket.encode()),
                         len(key.encode())) + names
    return header + struct.pack("<I", zlib.crc32(header)) + body


def parse(data):
    """Who wrote these bytes; Damaged unless they are one payload, whole and unchanged."""
    if len(data) < _FIXED.size + 4:
        raise Damaged(f"truncated: {len(data)} bytes are too few for a header")
    magic, length, run, op, seed, size, crc, bucket_len, key_len = _FIXED.unpack_from(data)
    if magic != MAGIC:
        raise Damaged(f"foreign: starts with {data[:8]!r}")
    if length != _FIXED.size + bucket_len + key_len + 4 or length > len(data):
        raise Damaged("mixed: the header has an impossible length")
    if zlib.crc32(data[:length - 4]) != struct.unpack_from("<I", data, length - 4)[0]:
        raise Damaged("mixed: the header's checksum does not match")
    if len(data) != size:
        raise Damaged(f"truncated: {len(data)} of {size} bytes")
    body = data[length:]
    if zlib.crc32(body) != crc:
        raise Damaged("mixed: the body is not the one that the header describes")
    names = data[_FIXED.size:length - 4]
    return Payload(run, op, seed, size, names[:bucket_len].decode(), names[bucket_len:].decode())


def access_log(seed, length):
    """Lines as a web server writes them, with random clients, paths and sizes."""
    rng, lines, size, second = random.Random(seed), [], 0, 0
    agents = ("Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0", "curl/8.5.0",
              "Mozilla/5.0 (iPhone; CPU iPhone OS 17_5 like Mac OS X) AppleWebKit/605.1.15 Mobile/15E148")
    while size < length:
        bits = rng.getrandbits(96)
        second += bits & 1
        client = ".".join(str(bits >> shift & 255) for shift in (8, 16, 24, 32))
        folder = ("products", "images", "api/v2/orders", "search")[bits >> 1 & 3]
        lines.append(f'{client} - - [12/Mar/2026:{second // 3600 % 24:02}:{second // 60 % 60:02}:{second % 60:02} +0000] '
                     f'"GET /{folder}/{bits >> 40 & 0xFFFFF} HTTP/1.1" {404 if bits >> 3 & 31 == 0 else 200} '
                     f'{bits >> 60 & 0xFFFF} "-" "{agents[(bits >> 80) % 3]}"\n')
        size += len(lines[-1])
    return "".join(lines).encode()[:length]
