"""The sync client beside rclone bisync and Syncthing, with a server of six drives on the same machine. Run by hand:

    GABION=build/dist/gabion GABION_TOOLS=build/dist PYTHONPATH=tests/support python3 tests/bench/sync/benchmark.py

Each measurement starts with new folders and a new disk, and checks that the second device ends with the same bytes. The exit
code is 1 if a target is missed. The default sizes need about 15 GB in the temporary directory.
"""

import argparse
import contextlib
import hashlib
import os
import random
import shutil
import statistics
import sys
from pathlib import Path

from contenders import PATIENCE, GabionSync, RcloneBisync, Syncthing, timed
from outcome import check, run_test, say, wait_until
from server import Server, pause

MIB = 1 << 20
FILES_PER_FOLDER = 100
CONTENDERS = {"gabion-sync": GabionSync, "rclone": RcloneBisync, "syncthing": Syncthing}
missed = []


def judge(is_met, target):
    say(f"  {'met' if is_met else 'MISSED'}: {target}")
    if not is_met:
        missed.append(target)


def write_files(folder, count, size):
    noise = random.Random(count)
    for number in range(count):
        leaf = number // FILES_PER_FOLDER
        parent = folder / f"{leaf // FILES_PER_FOLDER:03}" / f"{leaf % FILES_PER_FOLDER:02}"
        if number % FILES_PER_FOLDER == 0:
            parent.mkdir(parents=True)
        (parent / f"file-{number:07}.dat").write_bytes(noise.randbytes(size))


def digest_of(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").digest()


def digests(folder):
    return {path.relative_to(folder): digest_of(path) for path in folder.rglob("*.dat") if ".gabion" not in path.parts}


@contextlib.contextmanager
def contender(directory, server, name, measurement, fill):
    work = directory / f"{measurement}-{name}"
    (work / "here").mkdir(parents=True)
    fill(work / "here")
    os.sync()
    program = CONTENDERS[name](work, work / "here", server)
    yield program
    program.stop()
    shutil.rmtree(work)


def check_same(program):
    check(digests(program.here.folder) == digests(program.there.folder), "the two devices have different files")


def deliver(program, name):
    """Waits until the second device has a file whose size has changed."""
    size, copy = (program.here.folder / name).stat().st_size, program.there.folder / name

    def has_arrived():
        with contextlib.suppress(FileNotFoundError):
            return copy.stat().st_size == size

    program.catch_up()
    wait_until(has_arrived, PATIENCE, f"{name} has arrived", step=0.005)


def first_sync(directory, server, options):
    def fill(here):
        write_files(here, options.files, options.file_bytes)

    say(f"First sync of {options.files:,} files of {options.file_bytes:,} bytes")
    seconds = {}
    for name in options.programs:
        with contender(directory, server, name, "first", fill) as program:
            seconds[name] = phases = program.first_sync()
            check_same(program)
        say(f"  {name}: {sum(phases):.1f} s" + (f" (upload {phases[0]:.1f} s, download {phases[1]:.1f} s)" if phases[1:] else ""))
    ours = seconds.get("gabion-sync")
    if ours and "rclone" in seconds:
        ratio, of_upload = sum(seconds["rclone"]) / sum(ours), seconds["rclone"][0] / ours[0]
        judge(ratio >= 5, f"at least 5 times as fast as rclone: {ratio:.1f} times, and the upload alone {of_upload:.1f} times")
    if ours and "syncthing" in seconds:
        ratio = sum(seconds["syncthing"]) / sum(ours)
        judge(ratio > 1, f"faster than Syncthing: {ratio:.1f} times")


def one_change(directory, server, options):
    say(f"One change among 1,000 files until it is on the other device, {options.changes} times")
    for name in options.programs:
        with contender(directory, server, name, "change", lambda here: write_files(here, 1000, options.file_bytes)) as program:
            program.first_sync()
            seconds = []
            for number in range(options.changes):
                pause(2 + random.random())
                path = f"000/00/file-{number % FILES_PER_FOLDER:07}.dat"
                with open(program.here.folder / path, "ab") as file:
                    file.write(b"one more line\n")
                seconds.append(timed(lambda: deliver(program, path)))
            check_same(program)
        say(f"  {name}: median {statistics.median(seconds):.2f} s, of " + ", ".join(f"{each:.2f}" for each in seconds))
        if name == "gabion-sync":
            judge(max(seconds) <= 2, "a change arrives within 2 s")


def inserted_byte(directory, server, options):
    def write_large(path, inserted):
        noise = random.Random(1)
        with open(path, "wb") as file:
            for number in range(options.large_mib):
                file.write((inserted if number == options.large_mib // 3 else b"") + noise.randbytes(MIB))

    def fill(here):
        write_large(here / "large.dat", b"")
        write_files(here, 2, 10)  # rclone refuses a run in which every file has changed

    say(f"One byte inserted into {options.large_mib:,} MiB")
    for name in options.programs:
        with contender(directory, server, name, "insert", fill) as program:
            first = sum(program.first_sync())
            write_large(program.here.home / "saved", b"!")
            before = program.bytes_sent(), program.bytes_received()
            (program.here.home / "saved").rename(program.here.folder / "large.dat")
            seconds = timed(lambda: deliver(program, "large.dat"))
            sent, received = (program.bytes_sent() - before[0]) / MIB, (program.bytes_received() - before[1]) / MIB
            check_same(program)
        say(f"  {name}: sends {sent:,.1f} MiB and receives {received:,.1f} MiB; the change arrives after {seconds:.1f} s; "
            f"the first sync took {first:.1f} s")
        if name == "gabion-sync":
            judge(sent < 8, "under 8 MiB are uploaded")
            judge(received < 8, "under 8 MiB are downloaded")


def peak_megabytes(process):
    (line,) = (line for line in Path(f"/proc/{process.pid}/status").read_text().splitlines() if line.startswith("VmHWM"))
    return int(line.split()[1]) * 1024 / 1e6


def cpu_seconds(process):
    user, system = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def many_files(directory, server, options):
    say(f"gabion-sync with {options.many_files:,} files of 100 bytes")
    with contender(directory, server, "gabion-sync", "many", lambda here: write_files(here, options.many_files, 100)) as program:
        device = program.here
        seconds = timed(lambda: program.start_until_idle(device, step=1))
        first_peak = peak_megabytes(device.daemon)
        say(f"  first upload: {seconds:.1f} s, at most {first_peak:.0f} MB")
        device.stop()
        start = timed(lambda: program.start_until_idle(device))
        before = cpu_seconds(device.daemon)
        pause(options.idle_seconds)
        share = 100 * (cpu_seconds(device.daemon) - before) / options.idle_seconds
        peak = peak_megabytes(device.daemon)
        say(f"  next start: idle after {start:.1f} s, at most {peak:.0f} MB, then {share:.2f}% of a core")
    judge(max(first_peak, peak) < 250, "under 250 MB of memory")
    judge(share < 1, "under 1% of a core when idle")
    judge(start <= 15, "idle within 15 s of a start")


MEASUREMENTS = {"first": first_sync, "change": one_change, "insert": inserted_byte, "many": many_files}


def positive(text):
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=MEASUREMENTS, default=list(MEASUREMENTS), help="the measurements to run")
    parser.add_argument("--programs", nargs="+", choices=CONTENDERS, default=list(CONTENDERS), help="the programs to compare")
    for flag, default, meaning in (
        ("--files", 100_000, "of the first sync"),
        ("--file-bytes", 1024, "the size of each"),
        ("--changes", 9, "whose latency is measured"),
        ("--large-mib", 1024, "the size of the file that gets one more byte"),
        ("--many-files", 1_000_000, "for memory, idle load and start"),
        ("--idle-seconds", 120, "over which the idle load is measured"),
    ):
        parser.add_argument(flag, type=positive, default=default, help=f"{meaning} (default: {default})")
    return parser.parse_args()


def main():
    options = parse_options()

    def body(directory):
        with Server(directory / "server") as server:
            for name in options.only:
                MEASUREMENTS[name](directory, server, options)
        if missed:
            sys.exit(f"{len(missed)} of the targets are missed")

    run_test(body)


if __name__ == "__main__":
    main()
