"""fsx, pjdfstest, fio, git and SQLite on an on-demand folder, while its files are uploaded and evicted.

The first argument is a folder for the two crates. Further ones choose cases.
"""

import contextlib
import os
import re
import sqlite3
import subprocess
import sys
from pathlib import Path

from disk_tenant import Tenant
from outcome import check, check_equal, need, run_test, say
from server import Server
from sync_client import check_same_tree, run_scenes
from sync_mount import mounted, need_mounts

CRATES = Path(sys.argv[1])
FSX_SETTINGS = "flen = 3000000\n[opsize]\nmax = 300000\n[weights]\nclose_open = 3\ninvalidate = 3\nfsync = 0.2\nsendfile = 1\n"
PJDFSTEST_SETTINGS = """
[features]
rename_ctime = {}
utime_now = {}
utimensat = {}
posix_fallocate = {}
[settings]
naptime = 0.01
[dummy_auth]
entries = [["nobody", "nogroup"], ["daemon", "daemon"]]
"""


def run(*command, cwd, **options):
    done = subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **options)
    check(done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout[-3000:]}")
    return done.stdout


def crate(name, version):
    if not (CRATES / "bin" / name).exists():
        run("cargo", "install", "--debug", "--locked", "--root", CRATES, f"{name}@{version}", cwd="/")
    return CRATES / "bin" / name


def evict_all(laptop):
    """Every later read goes to the server."""
    laptop.sync_approving()
    laptop.stop()
    laptop.run("free", laptop.folder)
    check_equal(os.listdir(laptop.volume() / "files"), [], "the local files")
    laptop.mount()


def fsx(scene):
    laptop = mounted(scene, "--cache", "1MB")
    (laptop.home / "fsx.toml").write_text(FSX_SETTINGS)
    for seed in "123":
        run(crate("fsx", "0.3.2"), "-f", "fsx.toml", "-N", "1000", "-S", seed, "-P", ".", laptop.folder / "fsx", cwd=laptop.home)
        written = laptop.tree()
        evict_all(laptop)
        check_same_tree(laptop.tree(), written, "the file after its eviction")


def pjdfstest(scene):
    laptop = mounted(scene)
    (laptop.home / "pjdfstest.toml").write_text(PJDFSTEST_SETTINGS)
    output = subprocess.run([crate("pjdfstest", "0.2.2"), "-c", laptop.home / "pjdfstest.toml", "-p", laptop.folder],
                            capture_output=True, text=True, check=False).stdout
    check("Summary" in output, f"pjdfstest did not finish: {output[-2000:]}")
    results = dict(re.findall(r"^(\S+::\S+) +(ok|FAILED|skipped)$", output, re.MULTILINE))
    lines = Path(__file__).with_name("pjdfstest_exclusions.txt").read_text().splitlines()
    patterns = [line for line in lines if line and not line.startswith("#")]
    excluded = {name for name in results if any(re.fullmatch(pattern, name) for pattern in patterns)}
    passed, failed = ({name for name in results if results[name] == result} for result in ("ok", "FAILED"))
    say(f"  {len(passed)} passed, {len(failed)} failed, {len(results) - len(passed | failed)} skipped")
    check(passed and failed <= excluded, f"failures that are not excluded: {sorted(failed - excluded)}")
    check(not passed & excluded, f"exclusions that pass: {sorted(passed & excluded)}")


def fio(scene):
    laptop = mounted(scene, "--cache", "8MiB")
    jobs = [f"--directory={laptop.folder}", "--size=16m", "--verify=crc32c", "--verify_fatal=1", "--fallocate=none",
            "--name=sequential", "--rw=write", "--bs=1m", "--name=random", "--rw=randwrite", "--bs=16k",
            "--name=mapped", "--rw=randwrite", "--bs=64k", "--ioengine=mmap",
            "--name=direct", "--rw=randwrite", "--bs=256k", "--ioengine=libaio", "--iodepth=8", "--direct=1"]
    for _ in range(2):  # the second round writes to placeholders
        run("fio", *jobs, cwd=laptop.home)
        evict_all(laptop)
        run("fio", "--verify_only", *jobs, cwd=laptop.home)
        check(laptop.status()["received_bytes"] > 60 << 20, "the verification did not read from the server")


def git(scene):
    laptop = mounted(scene)

    def call(computer, *arguments):
        return run("git", "-c", "user.name=A", "-c", "user.email=a@example.com", *arguments, cwd=computer.folder,
                   env=computer.environment)
    call(laptop, "init")
    for step in range(3):
        laptop.write({f"src/{i}/file": os.urandom(3000) for i in range(step, 40, step + 1)})
        call(laptop, "add", ".")
        call(laptop, "commit", "-m", str(step))
        evict_all(laptop)
    call(laptop, "checkout", "HEAD~2")
    call(laptop, "gc")
    evict_all(laptop)
    for computer in (laptop, mounted(scene, name="desktop")):
        call(computer, "fsck", "--full")
        check_equal((call(computer, "status", "--porcelain"), call(computer, "rev-list", "--all", "--count")), ("", "3\n"), "git")


def sqlite(scene):
    laptop = mounted(scene)
    for journal in ("delete", "wal"):
        path = laptop.folder / f"{journal}.db"
        for step in range(3):
            with contextlib.closing(sqlite3.connect(path)) as database:
                database.executescript(f"PRAGMA journal_mode = {journal}; CREATE TABLE IF NOT EXISTS t(b PRIMARY KEY);")
                found = [database.execute(query).fetchone()[0] for query in ("PRAGMA integrity_check", "SELECT count(*) FROM t")]
                check_equal(found, ["ok", 300 * step], f"the database with the journal mode {journal}")
                with database:
                    database.executemany("INSERT INTO t VALUES (randomblob(2000))", [()] * 300)
                if step == 1:
                    database.executemany("INSERT INTO t VALUES (randomblob(2000))", [()] * 2000)  # spills, and is never committed
                    laptop.kill()
            if step == 1:
                laptop.mount()
            else:
                evict_all(laptop)


def body(directory):
    need_mounts()
    need("fio", "git")
    with Server(directory / "server", drives=1) as server:
        run_scenes(directory, Tenant(server, "acme"), [fsx, pjdfstest, fio, git, sqlite], sys.argv[2:])


if __name__ == "__main__":
    run_test(body)
