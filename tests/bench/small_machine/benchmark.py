"""The memory of one node with four drives that serves a browser, a sync client and a backup at once. Run by hand:

    GABION=build/dist/gabion GABION_TOOLS=build/dist PYTHONPATH=tests/support python3 tests/bench/small_machine/benchmark.py

It adds up the resident memory of the server and its decoders, and the decoders' input, every 20 ms. It fails if the peak exceeds
--memory, or if a file differs after a restore. The kernel enforces no limit, so nothing is hidden by reclaiming pages.
"""

import argparse
import filecmp
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path

from browser import person, run_script
from disaster import Repository, flush, restore
from disk_tenant import Tenant, allow
from outcome import check, check_equal, run_test, say
from pictures import converted, noise
from server import Server
from sync_client import Computer

MIB = 1 << 20
DISK = "family"
parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--memory", type=int, default=512, help="MiB; the node's memory.total")
parser.add_argument("--documents", type=int, default=10_000, help="files of 1 to 32 KiB")
parser.add_argument("--photos", type=int, default=30, help="of 12 megapixels")
parser.add_argument("--videos", type=int, default=6, help="files of 200 MiB")
arguments = parser.parse_args()


def resident_bytes(pid):
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE")


def decoder_bytes(server):
    total = 0
    for children in Path(f"/proc/{server}/task").glob("*/children"):
        with suppress(FileNotFoundError, ProcessLookupError):
            for child in children.read_text().split():
                if not os.path.samefile(f"/proc/{child}/exe", f"/proc/{server}/exe"):  # until execve, it has the server's memory
                    total += resident_bytes(child) + os.stat(f"/proc/{child}/fd/0").st_size
    return total


@contextmanager
def measured(server, title, peaks):
    pid, samples, done, began = server.pid(), [], threading.Event(), time.monotonic()

    def sample():
        while not done.wait(0.02):
            samples.append((resident_bytes(pid), decoder_bytes(pid)))

    Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets the kernel's record of the peak
    with ThreadPoolExecutor(1) as pool:
        sampler = pool.submit(sample)
        try:
            yield
        finally:
            done.set()
        sampler.result()
    alone, decoders = server.memory()[1], max(sample[1] for sample in samples)
    peaks.append(max(alone, *map(sum, samples)))
    say(f"{title}: {peaks[-1] // MIB} MiB (server {alone // MIB}, decoders {decoders // MIB}), {time.monotonic() - began:.0f} s")


def write_photos(folder):
    folder.mkdir()
    photo = converted(noise(1008, 756), ".jpg[Q=85]", "resize", "4")
    for number in range(arguments.photos):
        (folder / f"{number}.jpg").write_bytes(photo + os.urandom(16))  # so that each is uploaded


def write_files(computer):
    for number in range(arguments.documents):
        computer.write({f"documents/{number % 100}/{number}.txt": os.urandom(1024 * (1 + number % 32))})
    for number in range(arguments.videos):
        computer.write({f"videos/{number}.bin": os.urandom(200 * MIB)})


def sync(computer):
    with open(computer.log_path, "ab") as log:
        computer.daemon = computer.spawn("run", "--once", stdout=log, stderr=log)
    check_equal(computer.daemon.wait(), 0, f"the exit code of gabion-sync, whose log is {computer.log_path}")


def check_copied(source, copy):
    files = [path.relative_to(source) for path in source.rglob("*") if path.is_file()]
    check_equal(filecmp.cmpfiles(source, copy, files, shallow=False)[1:], ([], []), f"what differs or is missing in {copy}")


def body(directory):
    laptop, desktop, peaks = Computer(directory / "laptop"), Computer(directory / "desktop"), []
    write_photos(directory / "photos")
    write_files(laptop)
    settings = {"GABION_MEMORY_TOTAL": f"{arguments.memory}MiB", "GABION_THREADS": "4", "GABION_BACKUP_INTERVAL": "2"}
    with Server(directory / "server", drives=4, environment=settings) as server:
        say(f"idle: {server.memory()[0] // MIB} MiB")
        tenant = Tenant(server, "home")
        tenant.api.create(DISK).mkdir("photos/")
        user = person(tenant, "ada", allow("s3:*", DISK, f"{DISK}/*"))
        laptop.add(f"{server.endpoint}/{DISK}", tenant.root)
        with measured(server, "browser, first sync and backup at once", peaks), ThreadPoolExecutor(1) as pool:
            Repository(directory).add(server)
            syncing = pool.submit(sync, laptop)
            run_script(server, "../bench/small_machine/browser", user=user, disk=DISK, photos=str(directory / "photos"))
            syncing.result()
            flush(server)
        made = server.metrics()['gabion_previews_total{result="made"}']
        check(made >= arguments.photos, f"the server made only {made:.0f} thumbnails")
        with measured(server, "restore", peaks):
            restore(server, "--tenant", tenant.name, "--bucket", DISK, "--to", "restored", "--at", "latest")
        with measured(server, "sync of the restored disk to another computer", peaks):
            desktop.add(f"{server.endpoint}/restored", tenant.root)
            sync(desktop)
        fields = Path(f"/proc/{server.pid()}/stat").read_text().rpartition(")")[2].split()
        say(f"the server's CPU time: {sum(map(int, fields[11:13])) / os.sysconf('SC_CLK_TCK'):.1f} s")
    for source in (laptop.folder / "documents", laptop.folder / "videos", directory / "photos"):
        check_copied(source, desktop.folder / source.name)
    check(max(peaks) <= arguments.memory * MIB, f"the peak of {max(peaks) // MIB} MiB exceeds {arguments.memory} MiB")


run_test(body)
