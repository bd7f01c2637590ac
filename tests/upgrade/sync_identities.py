"""Writes the inodes and birth times of unpacked files into a recorded sync database, of format 1 or 2.

Otherwise the client takes the folder for a copy and each file for a new one, which would hide a misread database.
"""

import contextlib
import io
import sqlite3
import struct
import subprocess

from outcome import check_equal

ROOT_KEY, HAS_REMOTE = 1, 1


def identity(path):
    inode, birth = subprocess.check_output(["stat", "--format=%i %.9W", path], env={"LC_ALL": "C"}).split()
    return int(inode), int(birth.replace(b".", b""))


def crc32c(data):
    """Signed, as the database has it."""
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return ~crc + (crc >> 31 << 32)


def leb128(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + leb128(value >> 7)


def with_birth(state, birth):
    """The birth time is stored XORed with the three times before it."""
    source = io.BytesIO(state)

    def number():
        (byte,) = source.read(1)
        return byte if byte < 128 else byte & 127 | number() << 7

    parts = [number() for _ in range(3)][1]  # between the kind and the count of requests
    remote = ["text", "text", "text", "size", "time", "executable"] if parts & HAS_REMOTE else []
    for field in (*remote, "former parent", "skip", "text", "size", "time", "executable", "time"):
        value = number()
        if field == "text":
            source.read(max(value - 1, 0))
        elif field == "time":
            birth ^= value
    head = state[: source.tell()]
    number()
    return head + leb128(birth) + source.read()


def update_children(database, parent, folder):
    query = "SELECT key, queue, remote_parent, id, remote_name, local_name, state FROM item WHERE local_parent = ?"
    for key, queue, remote_parent, node, remote_name, name, state in database.execute(query, (parent,)).fetchall():
        if (path := folder / name.decode()).exists():
            inode, birth = identity(path)
            state, numbers = with_birth(state, birth), struct.pack("<5Q", key, queue, remote_parent or 0, parent, inode)
            checksum = crc32c(numbers + (node or b"") + (remote_name or b"") + name + state)
            database.execute("UPDATE item SET inode = ?, state = ?, checksum = ? WHERE key = ?", (inode, state, checksum, key))
            update_children(database, key, path)


def update_identities(database_path, folder):
    with contextlib.closing(sqlite3.connect(database_path)) as database, database:
        changed = database.execute("UPDATE setting SET value = ? WHERE name = ?", (b"%d %d" % identity(folder), b"root")).rowcount
        check_equal(changed, 1, f"the rows with the identity of {folder}")
        update_children(database, ROOT_KEY, folder)
