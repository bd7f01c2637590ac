"""Power cuts during the first start, a rotation of the master key, and the adding, replacing and removing of a drive. See
key_cuts.py. The arguments name the changes."""

import os
import secrets
import sys

from key_cuts import KeyCuts
from operator_cli import admin, admin_json
from outcome import check, run_test, wait_until
from server import Server

CONTENT = os.urandom(300_000)
SECONDS = 120
REFUSED = 5


def sweep_filled(directory, name, change, drives=3, spare=None, prepare=lambda: None, **options):
    """With the code 2+1."""
    with Server(directory / "server", drives=drives, arguments=["--standard", "2+1"], **options) as server:
        check(server.s3().create_bucket("data").ok and server.s3().put("data", "object", CONTENT).ok, "cannot upload")

    def start():
        prepare()
        server.start()

    def readable():
        return server.s3().get("data", "object").body == CONTENT

    KeyCuts(directory, server, spare).sweep(name, start, lambda: change(server), lambda _: 1, readable)


def first_start(directory):
    """A new cluster needs all its drives until it has served."""
    server = Server(directory / "server", drives=4)

    def losses(left):
        return 2 if all((drive / "complete").exists() for drive in left.iterdir()) else 0

    def start():
        server.start(wait=False)

    KeyCuts(directory, server).sweep("first start", start, server.wait_ready, losses, lambda: server.s3().create_bucket("new").ok)


def rotate(server):
    admin(server, "cluster", "rotate-master-key")
    wait_until(lambda: not admin_json(server, "cluster", "master-key")["changing"], SECONDS, "the rotation ends", step=0.3)


def rotation(directory):
    sweep_filled(directory, "a rotation", rotate)


def file_rotation(directory):
    file, key = directory / "master-key", secrets.token_hex(32)
    directory.mkdir()
    file.write_text(key)
    environment = {"GABION_MASTER_KEY_FILE": str(file)}
    sweep_filled(directory, "a rotation in a file", rotate, prepare=lambda: file.write_text(key), environment=environment)


def change_drives(server, *words):
    admin(server, "drive", *words, "--yes")
    wait_until(lambda: not server.open_jobs(), SECONDS, "the job ends", step=0.3)


def addition(directory):
    new = directory / "server/new"
    sweep_filled(directory, "adding a drive", lambda server: change_drives(server, "add", "n1", str(new)), spare=new)


def replacement(directory):
    new = directory / "server/new"
    words = ("replace", "n1/drive1", "--with", str(new))
    sweep_filled(directory, "replacing a drive", lambda server: change_drives(server, *words), spare=new)


def removal(directory):
    def remove(server):
        change_drives(server, "drain", "n1/drive1")
        wait_until(lambda: admin(server, "drive", "remove", "n1/drive1", "--yes", code=None).returncode != REFUSED, SECONDS, "removed", step=0.3)

    sweep_filled(directory, "removing a drive", remove, drives=4)


def body(directory):
    changes = {change.__name__: change for change in (first_start, rotation, file_rotation, addition, replacement, removal)}
    for name in sys.argv[1:] or changes:
        changes[name](directory / name)


run_test(body)
