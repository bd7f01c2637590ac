"""Provokes the health codes that no other script does, follows the remedy of each, and sees it end. Arguments select cases."""

import itertools
import re
import shutil
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from backups import JOB_FAILED
from disaster import Repository, flush
from health import codes, wait_settled
from load import KIB, MIB, check_sweep, put_all
from operator_cli import admin, admin_json, audit_segments, wait_code, wait_code_gone, wait_status
from outcome import at_end, can_mount, check, run_test, say, wait_until
from payload import stream
from replication import add_remote, drain, must, put_rules, rule, standing, versioned_bucket
from scenario import BUCKET, filled
from server import ROOT, Server, free_port
from shifted import DAY, SharedShift, ShiftedClient

SIZES = (300, 200 * KIB)


def wait_well(server):
    wait_settled(server)


def on_clock(clock, directory, *arguments):
    server = Server(directory, drives=1, arguments=arguments, environment=clock.environment)
    server.admin_environment = clock.environment
    return server


def mount(point, size):
    point.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", point], check=True)
    at_end.append(lambda: subprocess.run(["umount", "--lazy", point], check=True))
    return point


def resize(point, size):
    subprocess.run(["mount", "-o", f"remount,size={size}", point], check=True)


def rebalance_stopped(directory):
    server, ledger = filled(directory / "server", drives=6, sizes=SIZES)
    admin(server, "repair", "pause")
    (directory / "added").mkdir()
    job = admin(server, "drive", "add", "n1", str(directory / "added"), "--yes").stdout.split()[-1]
    admin(server, "job", "pause", job)
    wait_code(server, "REBALANCE_STOPPED")
    admin(server, "job", "cancel", job)
    admin(server, "repair", "resume")
    wait_code(server, "REBALANCE_STOPPED")
    admin(server, "ring", "rebalance", "--yes", "--wait")
    wait_well(server)
    check_sweep(ledger, server.s3(), "the rebalance was repeated")
    server.stop()


def job_slow(directory):
    """The small objects are rebuilt first, so the warning needs an estimate that counts the bytes of the large ones."""
    server, ledger = filled(directory / "server", sizes=(9 * KIB,), count=200)
    put_all(ledger, server.s3(), BUCKET, (64 * MIB,), prefix="large", count=12)
    server.stop()
    shutil.rmtree(server.drives[5])
    server.drives[5].mkdir()
    server.arguments = ["--repair-rate", "1KiB"]
    admin(server.start(), "drive", "replace", "n1/drive6", "--with", str(server.drives[5]), "--yes")
    advice = next(problem["action"] for problem in wait_code(server, "JOB_SLOW")["problems"] if problem["code"] == "JOB_SLOW")
    admin(server, *advice.partition("gabion admin ")[2].split())
    wait_well(server)
    check_sweep(ledger, server.s3(), "the rebuild ran at full speed")
    server.stop()


def all_drives_exchanged(directory):
    """The remedy for drives on one device."""
    server, ledger = filled(directory / "server", drives=4, sizes=SIZES)  # no new drive gets a further copy
    old, new = server.drives, [directory / f"new{number}" for number in range(4)]
    for drive in new:
        drive.mkdir()
        admin(server, "drive", "add", "n1", str(drive), "--yes", "--wait")
    for drive in old:
        admin(server, "drive", "drain", f"n1/{drive.name}", "--yes", "--wait")
    for drive in old:
        admin(server, "drive", "remove", f"n1/{drive.name}", "--yes")
    wait_until(lambda: audit_segments(*old) <= audit_segments(*new), 90, "the audit log has moved")
    server.stop()
    for drive in old:
        shutil.rmtree(drive)
    server.drives = new
    wait_well(server.start())
    check_sweep(ledger, server.s3(), "the old drives are wiped")
    admin(server, "audit", "verify")
    server.stop()


def drive_out(directory):
    """A drive that is back is taken back. Otherwise it is replaced or removed."""
    server, ledger = filled(directory / "server", drives=7, sizes=SIZES, arguments=["--out-after", "1s"])

    def lose(drive):
        server.stop()
        drive.rename(drive.with_suffix(".away"))
        drive.mkdir()
        wait_code(server.start(), "DRIVE_OUT")
        wait_status(server, lambda status: not status["jobs"], "its shards are rebuilt")

    last = server.drives[6]
    lose(last)
    server.stop()
    last.with_suffix(".away").replace(last)
    wait_well(server.start())
    lose(last)
    admin(server, "drive", "replace", "n1/drive7", "--with", str(last), "--yes")
    wait_well(server)
    shutil.rmtree(last.with_suffix(".away"))
    lose(last)
    advice = next(problem["action"] for problem in wait_code(server, "DRIVE_OUT")["problems"] if problem["code"] == "DRIVE_OUT")
    admin(server, "drive", "remove", re.search(r"drive remove (\S+);", advice)[1], "--yes")
    wait_well(server)
    check_sweep(ledger, server.s3(), "drives were out three times")
    server.stop()


def repair_waiting(directory):
    server, ledger = filled(directory / "server", sizes=SIZES)
    admin(server, "repair", "pause")
    for segment in (server.drives[5] / "segments").iterdir():
        segment.unlink()
    wait_code(server, "REPAIR_WAITING")
    wait_code(server.restart(), "REPAIR_WAITING")
    check(server.metric_sum("gabion_repair_shards_total") == 0, "a start has ignored the pause")
    admin(server, "repair", "resume")
    wait_well(server)
    check_sweep(ledger, server.s3(), "the repair has run")
    server.stop()


def redundancy_unknown(directory):
    """Status counts a store of up to 1,000 manifests itself."""
    with Server(directory, drives=3) as server:
        must(server.s3().create_bucket(BUCKET))

        def put(first):
            s3 = server.s3()
            for number in range(first, 1100, 10):
                must(s3.put(BUCKET, str(number), stream(number, 9 * KIB)))

        with ThreadPoolExecutor(10) as pool:
            list(pool.map(put, range(10)))
        parities = itertools.cycle(["1+1", "1+2"])

        def status_after_change():  # the count takes up to a second, so one status may miss it
            admin(server, "class", "set", "STANDARD_IA", next(parities), "--yes")
            status = admin_json(server, "cluster", "status")
            return status if "REDUNDANCY_UNKNOWN" in codes(status) else None

        status = wait_until(status_after_change, 90, "health reports REDUNDANCY_UNKNOWN", 0.3)
        check(not status["redundancy"]["known"], f"the redundancy counts as known: {status['redundancy']}")
        wait_well(server)


def drive_nearly_full(directory):
    if not can_mount(directory):
        return
    small = mount(directory / "small", "200m")
    drives = [*(directory / f"drive{number}" for number in range(1, 6)), small / "drive6"]
    with Server(directory / "server", drives=drives, arguments=["--gc-grace", "1s"]) as server:
        s3 = server.s3()
        must(s3.create_bucket(BUCKET))
        for number in range(24):
            must(s3.put(BUCKET, str(number), stream(number, 8 * MIB)))
        resize(small, "53m")  # the shards take 48 MiB
        wait_code(server, "DRIVE_NEARLY_FULL")
        for number in range(12):
            must(s3.delete(BUCKET, str(number)))
        wait_code_gone(server, "DRIVE_NEARLY_FULL")


def audit_log(directory):
    if not can_mount(directory):
        return
    logs = mount(directory / "logs", "128m")
    with Server(directory / "server", drives=1, arguments=["--audit-directory", str(logs)]) as server:
        s3 = server.s3()
        must(s3.create_bucket(BUCKET))
        with open(logs / "filler", "wb", buffering=0) as filler:
            while filler.write(bytes(MIB + 1)) > MIB:
                pass
        keys = [f"{number}/" + "x" * 980 for number in range(1000)]  # one record each

        def loses_records():
            must(s3.delete_many(BUCKET, keys))
            return server.metric_sum("gabion_audit_lost_total") > 0

        wait_until(loses_records, 90, "more records wait than fit in memory")
        wait_code(server, "AUDIT_FAILING")
        wait_code(server, "AUDIT_LOST")
        (logs / "filler").unlink()
        wait_code_gone(server, "AUDIT_FAILING")
        check("AUDIT_LOST" in codes(wait_settled(server.restart(), healthy=False)), "a restart has ended the alarm")
        admin(server, "health", "acknowledge", "AUDIT_LOST")
        wait_code_gone(server, "AUDIT_LOST")
        check("only AUDIT_LOST" in admin(server, "health", "acknowledge", "NODE_DOWN", code=None).stderr, "any code is taken")


def backup_and_authority(directory):
    clock, repository = SharedShift(directory / "shift"), Repository(directory)
    with on_clock(clock, directory / "server", "--cluster-listen", f"127.0.0.1:{free_port()}") as server:
        s3 = server.s3()
        must(s3.create_bucket(BUCKET))
        must(s3.put(BUCKET, "old", stream(1, 200 * KIB)))
        repository.add(server)

        pack = max((path for path in repository.path.rglob("*") if path.is_file()), key=lambda path: path.stat().st_size)
        intact = pack.read_bytes()
        pack.write_bytes(bytes(len(intact)))
        admin(server, "backup", "drill", "main", "--wait", code=JOB_FAILED)
        wait_code(server, "BACKUP_DRILL_FAILED")
        pack.write_bytes(intact)
        admin(server, "backup", "drill", "main", "--wait")
        wait_well(server)

        admin(server, "repair", "set-rate", "64KiB")
        must(s3.put(BUCKET, "large", stream(2, 24 * MIB)))
        clock.set(3600)
        wait_code(server, "BACKUP_LAGGING")
        admin(server, "repair", "set-rate", "auto")
        flush(server)
        wait_well(server)

        clock.set(20 * DAY)  # no drill is due by a time that is not accepted yet
        wait_code(server, "BACKUP_UNTESTED")
        admin(server, "backup", "drill", "main", "--wait")
        wait_code_gone(server, "BACKUP_UNTESTED")

        clock.set(7 * 365 * DAY)
        wait_code(server, "CLOCK_JUMPED")
        admin(server, "clock", "accept", "--yes")
        wait_code(server, "AUTHORITY_EXPIRES")
        admin(server, "cluster", "rotate-authority", "--wait")
        wait_code_gone(server, "AUTHORITY_EXPIRES")
        check(ShiftedClient("127.0.0.1", server.port, ROOT, clock.seconds).get(BUCKET, "old").ok, "the object cannot be read")


def replication_lag(directory):
    clock = SharedShift(directory / "shift")
    with on_clock(clock, directory / "source") as source, on_clock(clock, directory / "target") as target:
        for server in (source, target):
            versioned_bucket(server.s3(), BUCKET)
        add_remote(source, "target", target.endpoint, "--tenant", "default")
        must(put_rules(source.s3(), BUCKET, rule(f"target:{BUCKET}")))
        drain(source, BUCKET)
        target.signal(signal.SIGSTOP)
        must(source.s3().put(BUCKET, "key", stream(1, 200 * KIB)))
        wait_until(lambda: standing(source, BUCKET)["pendingBytes"], 60, "the version is pending", 0.2)
        clock.set(20 * 60)
        wait_code(source, "REPLICATION_LAG")
        target.signal(signal.SIGCONT)
        drain(source, BUCKET)
        wait_well(source)


def main(directory):
    cases = (drive_out, repair_waiting, redundancy_unknown, drive_nearly_full, audit_log, backup_and_authority, replication_lag,
             rebalance_stopped, job_slow, all_drives_exchanged)  # fmt: skip
    by_name = {case.__name__: case for case in cases}
    for name in sys.argv[1:] or by_name:
        say(name)
        (directory / name).mkdir()
        by_name[name](directory / name)


run_test(main)
