"""The bulk of the aged store: objects written by `gabion bench`, and an independent implementation of their content
(tools/bench/payload.h), so that Python can compare every byte of any of them."""

import functools
import struct
from dataclasses import dataclass

MAGIC = b"GBNLOAD1"
HEADER = struct.Struct("<8sQQ")  # magic, size, seed; the key follows
POOL_SEED, POOL_BYTES, PIECE_BYTES = 0x676162696F6E, 16 << 20, 256 << 10
MASK = (1 << 64) - 1


@dataclass
class KeySet:
    """Keys `prefix` + a number below `written`. Those from `live` on have been deleted."""

    tenant: str
    prefix: str
    least: int
    most: int
    written: int
    live: int

    def key(self, number):
        return f"{self.prefix}{number:010}"

    def expected(self, key, body):
        """What the object must be. Its size and seed are random, so they are taken from the header of `body`."""
        _, size, seed = HEADER.unpack(body[: HEADER.size].ljust(HEADER.size, b"\0"))
        size = min(max(size, self.least), self.most)
        header = HEADER.pack(MAGIC, size, seed) + key.encode()
        start = splitmix(seed) % (POOL_BYTES - PIECE_BYTES)
        return header + pool()[start : start + size - len(header)]


def splitmix(value):
    value = (value + 0x9E3779B97F4A7C15) & MASK
    value = (value ^ value >> 30) * 0xBF58476D1CE4E5B9 & MASK
    value = (value ^ value >> 27) * 0x94D049BB133111EB & MASK
    return value ^ value >> 31


@functools.cache
def pool():
    """The output of std::mt19937_64. Each half of its state is one integer of 156 words, which is 20 times faster than a list."""
    words = [POOL_SEED]
    for i in range(1, 312):
        words.append((6364136223846793005 * (words[-1] ^ words[-1] >> 62) + i) & MASK)
    ones = sum(1 << 64 * i for i in range(156))
    upper, lower = ones * 0xFFFFFFFF80000000, ones * 0x7FFFFFFF
    kept = {bits: ones * (MASK >> bits) for bits in (1, 43)}
    tempering = [ones * mask for mask in (0x555555555, 0x71D67FFFEDA60000, 0xFFF7EEE000000000)]

    def twisted(half, following):
        mixed = half & upper | (half >> 64 | (following & MASK) << 64 * 155) & lower
        return mixed >> 1 & kept[1] ^ (mixed & ones) * 0xB5026F5AA96619E9

    def tempered(half):
        half ^= half >> 29 & tempering[0]
        half ^= half << 17 & tempering[1]
        half ^= half << 37 & tempering[2]
        return (half ^ half >> 43 & kept[43]).to_bytes(156 * 8, "little")

    first, second = (int.from_bytes(struct.pack("<156Q", *words[at : at + 156]), "little") for at in (0, 156))
    out = bytearray()
    while len(out) < POOL_BYTES:
        first = second ^ twisted(first, second)
        second = first ^ twisted(second, first)
        out += tempered(first) + tempered(second)
    return bytes(out[:POOL_BYTES])
