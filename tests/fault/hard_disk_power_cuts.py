"""Power cuts on slow drives: over prefilled zeros, after syncs that several blocks share, and among holes. The same rounds must
find a bug that is planted in each of these mechanisms. GABION_POWER_CUTS asks for more rounds."""

from concurrent.futures import ThreadPoolExecutor

from ledger import Ledger
from load import KIB, MIB, Load, perform, put_all, sweep
from lossy import LossyDisk, tool
from outcome import Failed, check, run_test, say, wait_until
from rounds import BUCKET, how_many
from server import Server


def cut_over_zeros(server, ledger, number):
    load = Load(server, ledger, BUCKET, workers=3, sizes=(200, 20 * KIB, 40 * KIB), multipart=False, seed=number).start()
    wait_until(lambda: server.metric_sum("gabion_drive_prefilled_bytes_total") or load.problems, 60, "zeros are written ahead")
    put_all(ledger, server.s3(), BUCKET, (200, 20 * KIB), prefix=f"small{number}", count=2)
    server.kill()
    load.stop()


def cut_after_shared_sync(server, ledger, number):
    put_all(ledger, server.s3(), BUCKET, (20 * KIB,), count=8)  # from which the drive learns that it is slow

    def was_shared():
        put_all(ledger, server.s3(), BUCKET, (8 * MIB + 20 * KIB,), prefix="long")
        return server.metric_sum("gabion_drive_deferred_batches_total")
    wait_until(was_shared, 120, "two blocks share a sync")
    server.kill()


def cut_among_holes(server, ledger, number):
    """The cut follows the first holes, before the index knows of them durably."""
    client, count = server.s3(), 12
    for i in range(count):
        for name, size in (("large", MIB), ("between", 20 * KIB)):
            check(perform(ledger, client, "put", BUCKET, f"{name}{number}/{i}", size).ok, "a PUT failed")
    for i in range(1, count):
        check(perform(ledger, client, "delete", BUCKET, f"large{number}/{i}").ok, "a DELETE failed")
    wait_until(lambda: server.metric_sum("gabion_drive_punched_bytes_total") > 4 * MIB, 60, "holes are punched")
    server.kill()


def problems_of(directory, cuts, bug=None):
    """One drive, so that no parity hides a loss."""
    with LossyDisk(directory) as disk:
        disk.command("slow sync 4")
        server = Server(directory / "server", disk.drives(1), ["--gc-grace", "1"], environment={"PLANTED_BUG": bug or ""},
                        command=bug and [tool("gabion-planted")])
        ledger = Ledger(directory / "ledger", run=14)
        try:
            check(server.start().s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
            server.restart()
            for number, cut in enumerate(cuts):
                cut(server, ledger, number)
                disk.command("crash drop" if number % 3 == 0 else f"crash torn {number}")
                try:
                    server.start()
                except Failed as refusal:
                    return [str(refusal)]
                if problems := sweep(ledger, server.s3()):
                    return problems
            return []
        finally:
            server.kill()


def body(directory):
    bugs = {"skip_overwrite_sync": cut_over_zeros, "skip_prefilled_sync": cut_over_zeros,
            "skip_deferred_sync": cut_after_shared_sync, "punch_too_far": cut_among_holes}
    rounds = [list(bugs.values())[number % len(bugs)] for number in range(how_many("GABION_POWER_CUTS", 7))]
    with ThreadPoolExecutor() as pool:
        planted = {bug: pool.submit(problems_of, directory / bug, [cut] * 2, bug) for bug, cut in bugs.items()}
        problems = problems_of(directory / "product", rounds)
    check(not problems, "; ".join(problems[:3]))
    for bug, found in planted.items():
        check(found.result(), f"the planted bug {bug} was not found")
        say(f"{bug} was found: {found.result()[0][-200:]}")


if __name__ == "__main__":
    run_test(body)
