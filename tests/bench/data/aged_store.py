"""Whether the cost of any work grows with the store: one node with six drives, at a tenth of its size and at its full size.

    GABION=build/dist/gabion PYTHONPATH=tests/support python3 tests/bench/data/aged_store.py

Objects of 9 KiB, the smallest that are sharded, are uploaded in runs of consecutive names, and the runs in random order. One
object of 64 MiB comes with every 50,000. For every 20 that stay, one is overwritten and another deleted. One client reads
throughout. Each phase starts with no shards in the page cache, because only the smaller store would fit there.

The ratio is the cost at the full size over the cost at a tenth, for the same work. The default size needs about 40 GB.
"""

import argparse
import contextlib
import hashlib
import json
import os
import random
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from load import KIB, MIB
from markdown_table import say_table
from operator_cli import admin, admin_json
from outcome import check, check_equal, run_test, say, wait_until
from s3 import S3, Unknown
from server import ROOT, Server, binary
from steady_reader import SteadyReader

BUCKET, PREFIX = "aged", "object/"
SMALL, LARGE = 9 * KIB, 64 * MIB
RUN_MAX = 10_000  # objects that one process of the load generator uploads
SMALL_PER_LARGE = 50_000
AGED_SHARE = 20
CONNECTIONS = 128
KEYS_PER_DELETE = 1000
READS_PER_SECOND = 20
TIMEOUT_SECONDS = 3600
REPORT_SECONDS = 10  # `drive ls` shows what each drive last reported, which can be older than the end of a job
PHASES = ("put", "get", "restart", "scrub", "backup", "rebuild")  # a rebuild that is cut short must be the last


@dataclass
class Work:
    units: float = 1
    is_cut_short: bool = False


def key(number: int, prefix: str = PREFIX) -> str:
    """As `gabion bench` names its objects."""
    return f"{prefix}{number:010}"


class Store:
    def __init__(self, server: Server, objects: int) -> None:
        self.server = server
        self.run_length, self.sample = min(RUN_MAX, objects // 20), objects // 100
        self.small = 0
        self.runs: list[range] = []
        self.large: list[str] = []  # their prefixes
        self.figures: dict[str, list[tuple[str, float | None]]] = {}  # by row, the text and the cost at each size
        self.peak_memory = 0
        self.time_limit: float | None = None
        self.reader = SteadyReader(server.s3(), self.read_one, READS_PER_SECOND, connections=4)

    def objects(self) -> int:
        return self.small + len(self.large)

    def read_one(self, client: S3) -> None:
        if not self.runs:
            return
        name = key(random.choice(random.choice(self.runs)))
        answer = client.get(BUCKET, name)
        if answer.status == 503:
            raise Unknown(str(answer))
        # The load generator puts the key into the first bytes.
        check(answer.ok and len(answer.body) == SMALL and name.encode() in answer.body[:64]
              and hashlib.md5(answer.body).hexdigest() == answer.headers["etag"].strip('"'), f"{name} is wrong: {answer}")

    def bench(self, operation: str, prefix: str, numbers: range, *more: str, size: int = SMALL,
              connections: int = CONNECTIONS) -> int:
        """Returns the number of requests."""
        command = (f"bench --json --endpoint {self.server.endpoint} --bucket {BUCKET} --unsigned-payload --op {operation} "
                   f"--prefix {prefix} --first {numbers.start} --objects {len(numbers)} --size {size} "
                   f"--concurrency {connections}")
        done = subprocess.run([binary(), *command.split(), *more], capture_output=True, text=True, check=False,
                              env={"AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key})
        check(done.returncode == 0 and json.loads(done.stdout)["error_count"] == 0, f"{command}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout)["operations"][operation.upper()]["count"]

    def wait(self, condition: Callable[[], object], what: str, limit: float | None = None) -> bool:
        """False if the limit came first."""
        end = time.monotonic() + (limit or float("inf"))

        def outcome() -> str:
            self.reader.check()
            return "met" if condition() else "limit" if time.monotonic() > end else ""
        return wait_until(outcome, TIMEOUT_SECONDS, what, step=0.5) == "met"

    def cpu_seconds(self) -> float:
        return self.server.metric_sum("process_cpu_seconds_total")

    def note(self, row: str, text: str, cost: float | None) -> None:
        self.figures.setdefault(row, []).append((text, cost))
        say(f"{row}: {' and then '.join(text for text, _ in self.figures[row])}")

    def note_memory(self) -> None:
        self.peak_memory = max(self.peak_memory, self.server.memory()[1])

    def note_phase(self, title: str, unit: str, work: Work, began: float, cpu: float) -> None:
        ended = time.monotonic()
        seconds, cpu, p99 = ended - began, self.cpu_seconds() - cpu, self.reader.p99_ms(began, ended)
        self.reader.check()
        check(work.units, f"{title}: no progress in {seconds:.0f} s")
        taken = f"its first {seconds:.0f} s" if work.is_cut_short else f"{seconds:.1f} s"
        self.note(f"{title}: {unit}s a second", f"{work.units / seconds:,.0f} in {taken}", seconds / work.units)
        self.note(f"{title}: µs of CPU per {unit}", f"{cpu / work.units * 1e6:,.0f}", cpu / work.units)
        self.note(f"{title}: reader's p99 in ms", f"{p99:,.1f}" if p99 else "", p99)
        self.note_memory()

    def evict_shards(self) -> None:
        for path in [path for drive in self.server.drives for path in drive.glob("segments/*")]:
            with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    @contextlib.contextmanager
    def measured(self, title: str, unit: str = "object") -> Iterator[Work]:
        self.evict_shards()
        work, cpu, began = Work(), self.cpu_seconds(), time.monotonic()
        yield work
        self.note_phase(title, unit, work, began, cpu)

    def upload_run(self, run: range) -> list[str]:
        """Returns the keys of the objects to delete, which lie among the others, by name and on the drives."""
        extra_prefix, extra = f"{key(run.start)}-extra/", range(max(1, len(run) // AGED_SHARE))
        with ThreadPoolExecutor(1) as pool:
            beside = pool.submit(self.bench, "put", extra_prefix, extra, "--once", connections=CONNECTIONS // AGED_SHARE + 1)
            self.bench("put", PREFIX, run, "--once")
            beside.result()
        self.runs.append(run)
        if -run.start % SMALL_PER_LARGE < len(run):
            self.large.append(prefix := f"{key(run.start)}-large/")
            self.bench("put", prefix, range(1), "--once", size=LARGE, connections=1)
        self.reader.check()
        return [key(number, extra_prefix) for number in extra]

    def delete_and_collect(self, keys: list[str]) -> None:
        def delete(first: int) -> None:
            answer = self.server.s3().delete_many(BUCKET, keys[first:first + KEYS_PER_DELETE])
            check(answer.ok and b"<Error>" not in answer.body, f"DeleteObjects: {answer}")
        goal = self.server.metric_sum("gabion_gc_entries_total") + len(keys)
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(delete, range(0, len(keys), KEYS_PER_DELETE)))
        self.wait_collected(goal)

    def wait_collected(self, entries: float) -> None:
        self.wait(lambda: self.server.metric_sum("gabion_gc_entries_total") >= entries, "the garbage is collected")

    def grow(self, small: int) -> None:
        runs = [range(first, min(first + self.run_length, small)) for first in range(self.small, small, self.run_length)]
        random.Random(small).shuffle(runs)
        collected = self.server.metric_sum("gabion_gc_entries_total")
        with self.measured("Filling") as work, ThreadPoolExecutor(2) as pool:
            extra = [name for names in pool.map(self.upload_run, runs) for name in names]
            shares = [run[:max(1, len(run) // AGED_SHARE)] for run in runs]
            overwritten = sum(pool.map(lambda share: self.bench("put", PREFIX, share, "--once"), shares))
            work.units = small - self.small + len(extra) + overwritten
        self.small = small
        self.wait_collected(collected + overwritten)
        with self.measured("Deleting and garbage collection") as work:
            self.delete_and_collect(extra)
            work.units = len(extra)

    def put(self) -> None:
        numbers, prefix = range(self.sample), f"{key(self.small // 2)}-new/"
        with self.measured("PUT") as work:
            work.units = self.bench("put", prefix, numbers, "--once")
        self.delete_and_collect([key(number, prefix) for number in numbers])

    def get(self) -> None:
        with self.measured("GET") as work:
            work.units = self.bench("get", PREFIX, range(self.small), "--verify", "--no-prefill", "--warmup", "0",
                                    "--duration", "5", connections=32)

    def restart(self) -> None:
        self.evict_shards()
        with self.reader.outage():
            self.server.kill()
            began = time.monotonic()
            self.server.start(wait=False).wait_ready(TIMEOUT_SECONDS)
        seconds, cpu = time.monotonic() - began, self.cpu_seconds()
        self.note("Start after a kill: seconds", f"{seconds:.1f}", seconds)
        self.note("Start after a kill: seconds of CPU", f"{cpu:.1f}", cpu)
        self.wait(lambda: admin_json(self.server, "cluster", "status")["redundancy"]["known"], "the check is over")
        self.note_phase("Start and check after a kill", "object", Work(self.objects()), began, 0)

    def finish_job(self, kind: str, limit: float | None = None) -> dict:
        """The newest job of this kind, once it has ended or the limit has come."""
        def newest() -> dict:
            jobs = [job for job in admin_json(self.server, "job", "ls")["items"] if job["type"] == kind]
            return max(jobs, key=lambda job: job["started"])
        self.wait(lambda: newest()["state"] != "running", f"the {kind} has ended", limit)
        job = newest()
        check(job["state"] in ("done", "running") and not job.get("failedBlocks"), f"the {kind} has failed: {job}")
        return job

    def scrub(self) -> None:
        with self.measured("Scrub") as work:
            admin(self.server, "scrub", "start")
            findings = self.finish_job("scrub")["findings"]
            work.units = self.objects()
        check(not any(findings[name] for name in ("badShards", "unreadShards", "lostObjects", "failedListings")), str(findings))

    def backup(self) -> None:
        target, passphrase = self.server.directory / "repository", self.server.directory / "passphrase"
        target.mkdir()
        passphrase.write_text("the passphrase of a benchmark\n")
        before, name = self.server.metric_sum("gabion_backup_versions_total"), f"at-{self.small}"

        def is_complete() -> bool:
            status = admin_json(self.server, "backup", "status", name)
            check(not status.get("error") and not status["unreadableCount"], f"the backup has failed: {status}")
            return bool(status.get("protectedUntil")) and not status["bucketsScanning"]
        with self.measured("Backup") as work:
            admin(self.server, "backup", "add", name, str(target), "--passphrase-file", str(passphrase), "--bucket", BUCKET)
            work.is_cut_short = not self.wait(is_complete, "the backup is complete", self.time_limit)
            work.units = self.server.metric_sum("gabion_backup_versions_total") - before
        check(work.is_cut_short or work.units == self.objects(), f"the backup has {work.units} of {self.objects()} objects")
        admin(self.server, "backup", "rm", name, "--yes")
        self.wait(lambda: shutil.rmtree(target, ignore_errors=True) or not target.exists(), "the repository is removed")

    def rebuild(self) -> None:
        drive = next(drive for drive in reversed(self.server.drives) if not any(drive.rglob("master.key")))
        with self.reader.outage():
            self.server.stop()
            shutil.rmtree(drive)
            drive.mkdir()
            self.server.start(wait=False).wait_ready(TIMEOUT_SECONDS)
        with self.measured("Rebuild", "block") as work:
            admin(self.server, "drive", "replace", f"n1/{drive.name}", "--with", str(drive), "--yes")
            work.is_cut_short = self.finish_job("rebalance", self.time_limit)["state"] != "done"
            work.units = self.server.metric_sum("gabion_rebalance_rebuilt_blocks_total")
        if not work.is_cut_short:
            self.wait(lambda: len(set(self.shard_counts())) == 1, "the drives have reported their counts", REPORT_SECONDS)
            shards = self.shard_counts()
            check_equal(shards, [max(shards)] * len(self.server.drives), "the shards on each drive")

    def shard_counts(self) -> list[int]:
        return [each["shards"] for each in admin_json(self.server, "drive", "ls")["items"] if each["state"] == "up"]

    def measure(self, small: int, phases: list[str]) -> None:
        self.peak_memory = 0
        self.grow(small)
        self.note("Objects", f"{self.objects():,}", None)
        for phase in phases:
            getattr(self, phase)()
        for prefix in self.large:
            self.bench("get", prefix, range(1), "--once", "--verify", "--no-prefill", size=LARGE, connections=1)
        self.note("Peak memory in MiB", f"{self.peak_memory // MIB:,}", self.peak_memory)


def body(directory: Path) -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--objects", type=int, default=2_000_000, help="of 9 KiB that stay, at the full size")
    parser.add_argument("--folder", type=Path, default=directory, help="in which the store is made, and removed at the end")
    parser.add_argument("--phases", nargs="+", choices=PHASES, default=PHASES)
    parser.add_argument("--seconds", type=float, default=60, help="ends the backup and the rebuild at the full size; 0: never")
    options = parser.parse_args()
    if options.objects < 1000:
        parser.error("--objects must be at least 1000")
    phases = [phase for phase in PHASES if phase in options.phases]
    with (tempfile.TemporaryDirectory(prefix="gabion-aged-", dir=options.folder.resolve()) as home,
          Server(home, arguments=["--gc-grace", "1", "--scrub-interval", "0"]) as server):
        store = Store(server, options.objects)
        with store.reader:
            store.measure(options.objects // 10, phases)
            store.time_limit = options.seconds
            store.measure(options.objects, phases)
    rows = [[row, tenth, full, f"{cost / base:.2f}" if base and cost else ""]
            for row, ((tenth, base), (full, cost)) in store.figures.items()]
    rows.sort(key=lambda row: row[0] != "Objects")
    say_table(["Measurement", "A tenth", "Full size", "Ratio per unit of work"], rows)


if __name__ == "__main__":
    run_test(body)
