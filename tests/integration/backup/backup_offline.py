"""`gabion backup ls | get | verify` on a recorded repository of format 1, from a directory and from a bucket. Every release must
pass this with the recorded files unchanged. Keys that are no paths stay inside the output folder, and damage is named."""

import json
import os
import shutil
import subprocess
from pathlib import Path

from outcome import check, check_equal, run_test
from s3 import S3
from server import ROOT, Server, binary, clean_environment

RECORDED = Path(__file__).parent / "recorded_backup" / "format-1"
EARLY = "2026-01-01 00:30"


def leaf(manifest, length):
    """As leaf_bytes() of tests/sim/backup_repository/rig.cc."""
    data, state = b"", manifest
    while len(data) < length:
        state = (state * 6364136223846793005 + 1442695040888963407) % 2**64
        data += (state ^ state >> 32 if manifest % 2 else 0x0a67666564636261 + manifest % 20).to_bytes(8, "little")
    return data[:length]


class Tool:
    def __init__(self, directory, source, environment=None):
        self.source, self.passphrase = str(source), directory / "passphrase"
        self.environment = {**clean_environment(directory), **(environment or {})}
        self.passphrase.write_text("correct horse\n")

    def run(self, *arguments, code=0, says=""):
        command = [binary(), "backup", *map(str, arguments), "--from", self.source, "--passphrase-file", self.passphrase]
        done = subprocess.run(command, env=self.environment, stdin=subprocess.DEVNULL, capture_output=True, timeout=120)
        self.errors = done.stderr.decode()
        check_equal(done.returncode, code, f"the exit code of {arguments}, which said {self.errors!r}")
        check(says in self.errors, f"{arguments} said {self.errors!r}, not {says!r}")
        return done.stdout

    def lines(self, *arguments, code=0):
        return [json.loads(line) for line in self.run(*arguments, "--json", code=code).splitlines()]

    def keys(self, *arguments):
        return [line["key"] for line in self.lines("ls", *arguments)]


def tree(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def reads_everything(tool, out):
    buckets = tool.lines("ls")
    check_equal([(b["bucket"], b["kind"], b["state"]) for b in buckets],
                [("photos", "bucket", "ok"), ("team", "disk", "ok")], "the buckets")
    check_equal(buckets[0]["points"], [{"from": "2026-01-01T00:00:00.000Z", "to": "2026-01-02T00:00:00.000Z"}], "the points")
    check_equal(tool.keys("--bucket", buckets[1]["id"]), ["final/", "final/run.sh"], "the disk after its folder was renamed")
    check_equal(tool.keys("--bucket", "team", "--at", EARLY), ["drafts/", "drafts/run.sh"], "the disk before")
    tool.run("get", "--bucket", "photos", "--at", EARLY, "--output", out)
    check_equal(tree(out), {"cat.jpg": leaf(1, 4000), "notes/a.txt": leaf(2, 700), "empty": b"", "gone": leaf(3, 10)}, "get")
    summary = {"buckets": 2, "versions": 18, "readVersions": 18, "readBytes": 4805, "damaged": 0}
    check_equal(tool.lines("verify"), [summary], "verify")


def selects(tool, out):
    versions = tool.lines("ls", "--bucket", "photos", "--prefix", "notes/", "--versions")
    check_equal([(v["version"], v["state"]) for v in versions], [(2, "noncurrent"), (5, "current")], "the versions")
    one = ("get", "--bucket", "photos", "--key")
    check_equal(tool.run(*one, "notes/a.txt", "-o", "-"), leaf(5, 20), "the current version")
    check_equal(tool.run(*one, "notes/a.txt", "--version", 2, "-o", "-"), leaf(2, 700), "an older version")
    tool.run(*one, "odd/../../escape", "-o", out / "named")
    tool.run(*one, "notes/a.txt", "-o", out)
    tool.run(*one, "cat.jpg", "-o", out / "named", code=1, says="is not replaced")
    check_equal(tree(out), {"named": leaf(7, 5), "a.txt": leaf(5, 20)}, "single files")
    tool.run(*one, "gone", "-o", "-", code=2, says="was deleted at 2026-01-01T01:00")
    tool.run(*one, "notes", "-o", "-", code=2, says="has no notes")
    tool.run(*one, "cat.jpg", "-o", "/dev/full", code=2, says="No space left")
    tool.run("ls", "--bucket", "photos", "--at", "2025-12-31", code=2, says="its earliest point is 2026-01-01T00:00")
    tool.run("ls", "--bucket", "photos", "--at", "2026-02-01", says="the last point is 2026-01-02")
    tool.run("ls", "--bucket", "fotos", code=2, says="has no bucket fotos")
    tool.run("verify", "--read", "half", code=2, says="from 0% to 100%")
    check_equal(tool.lines("verify", "--bucket", "team", "--read", "0%")[0]["readVersions"], 0, "contents read for 0%")
    tool.run("get", "--bucket", "team", "--output", out)
    status = (out / "final" / "run.sh").stat()
    check_equal((status.st_mode & 0o7777, status.st_mtime_ns), (0o700, 1_500_000_000_123_456_789), "mode (no setuid) and time")


def odd_keys_stay_inside(tool, directory):
    out, outside = directory / "deep" / "out", directory / "outside"
    (out / "odd").mkdir(parents=True)
    outside.mkdir()
    (out / "odd" / "link").symlink_to(outside)
    tool.run("get", "--bucket", "photos", "--output", out, code=1, says="odd/sse-c is not written: it is encrypted")
    for key in ("/absolute", "odd/../../escape", "odd//twice", "odd/file/below", "odd/link/inside", "odd/" + "n" * 300):
        check(f"{key} is not written" in tool.errors, f"{key} is not named in {tool.errors!r}")
    written = ("cat.jpg", "notes/a.txt", "odd/\x1b[2J\nline", "odd/file")
    check_equal(sorted(tree(directory)), [f"deep/out/{key}" for key in written], "the files")
    check(b"\x1b" not in tool.run("ls", "--bucket", "photos"), "ls prints a control character")


def opening(directory):
    tool = Tool(directory, RECORDED)
    for saved in (b"correct horse", b"\xef\xbb\xbfcorrect horse\r\n", "correct horse\r\n".encode("utf-16")):
        tool.passphrase.write_bytes(saved)
        tool.run("ls")
    tool.passphrase.write_text("Correct horse")
    tool.run("ls", code=2, says="wrong passphrase")
    for source, says in ((directory, "not a backup repository"), (directory / "nowhere", "No such file"),
                         ("ftp://127.0.0.1/x", "not supported"), ("http://127.0.0.1", "names no bucket"),
                         ("http://127.0.0.1/b", "AWS_ACCESS_KEY_ID"), ("s3://b", "AWS_ENDPOINT_URL")):
        Tool(directory, source).run("ls", code=2, says=says)


def damage(directory):
    copy = shutil.copytree(RECORDED, directory / "damaged")
    tool = Tool(directory, copy)
    for pack in (copy / "packs").glob("*-2/*"):
        pack.unlink()
    first = max((copy / "packs").glob("*-1/*"), key=os.path.getsize)
    first.write_bytes(bytes([first.read_bytes()[0] ^ 1]) + first.read_bytes()[1:])
    found = tool.lines("verify", code=1)
    check_equal([(line["bucket"], line["key"]) for line in found[:-1]],
                [("photos", "cat.jpg"), ("team", "final/run.sh")], "the damaged objects")
    tool.run("get", "--bucket", "photos", "--at", EARLY, "--output", directory / "rest", code=1, says="cat.jpg is not written")
    check_equal(sorted(tree(directory / "rest")), ["empty", "gone", "notes/a.txt"], "what is left")


def from_a_bucket(directory):
    with Server(directory / "server", drives=1) as server:
        s3 = S3("127.0.0.1", server.port, ROOT)
        check(s3.create_bucket("vault").ok, "the bucket")
        for name, content in tree(RECORDED).items():
            check(s3.put("vault", f"site a/{name}", content).ok, name)
        endpoint = f"http://127.0.0.1:{server.port}"
        variables = {"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key, "AWS_ENDPOINT_URL": endpoint}
        reads_everything(Tool(directory, f"{endpoint}/vault/site%20a/", variables), directory / "by-url")
        Tool(directory, "s3://vault/site a", variables).run("verify")
        Tool(directory, "s3://vault/other", variables).run("ls", code=2, says="the location is empty")
        Tool(directory, "s3://nothing", variables).run("ls", code=2, says="NoSuchBucket")
        wrong = {**variables, "AWS_SECRET_ACCESS_KEY": "wrong"}
        Tool(directory, "s3://vault", wrong).run("ls", code=2, says="SignatureDoesNotMatch")
        for name in tree(RECORDED):
            if name.startswith("packs/"):
                check(s3.put("vault", f"site a/{name}", b"x").ok, name)
        tool = Tool(directory, "s3://vault/site a", variables)
        tool.run("get", "--bucket", "photos", "--key", "notes/a.txt", "-o", "-", code=1, says="cut short")


def main(directory):
    tool = Tool(directory, RECORDED)
    reads_everything(tool, directory / "all")
    selects(tool, directory / "some")
    odd_keys_stay_inside(tool, directory / "odd")
    opening(directory)
    damage(directory)
    from_a_bucket(directory)


if __name__ == "__main__":
    run_test(main)
