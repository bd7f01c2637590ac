"""A seed that follows the product's sources. The same code always meets the same test, and a few changes cover other choices."""

import functools
import hashlib
from pathlib import Path

CHECKOUT = Path(__file__).resolve().parents[2]
PRODUCT = ("chunkserver", "client", "common", "erasure", "gateway", "maintenance", "metadata", "ring", "server", "tools")


@functools.cache
def source_seed(checkout=CHECKOUT):
    digest = hashlib.sha256()
    for path in sorted(path for folder in PRODUCT for path in (checkout / folder).rglob("*")):
        if path.suffix in (".cc", ".h", ".proto"):
            digest.update(path.read_bytes())
    return int.from_bytes(digest.digest()[:4], "big")
