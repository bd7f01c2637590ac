"""Drives that stop answering instead of failing: first one with data alone, then one that the metadata is on as well. Reads and writes
go on, the drives are given up after a while and shown as down, and the server still ends when it is told to. Once they answer
again, a restart finds everything."""

import signal

from ledger import Ledger
from load import Load, check_sweep
from lossy import LossyDisk
from outcome import check, check_equal, run_test, say, wait_until
from scenario import BUCKET
from server import Server, pause

TIMEOUT_SECONDS = 3


class Hanging:
    """A file system of its own whose process can be stopped: whoever touches it then waits."""

    def __init__(self, directory):
        directory.mkdir()
        self.disk = LossyDisk(directory)
        self.drive = self.disk.drives(1)[0]

    def hang(self):
        self.disk.process.send_signal(signal.SIGSTOP)

    def answer(self):
        self.disk.process.send_signal(signal.SIGCONT)

    def close(self):
        self.answer()
        self.disk.close()


def stand_still(server, slow):
    """The server is stopped in the middle of calls to a drive, for longer than it has patience: that is no fault of the drive."""
    slow.hang()
    pause(0.3)
    server.signal(signal.SIGSTOP)
    pause(TIMEOUT_SECONDS + 1)
    server.signal(signal.SIGCONT)
    pause(0.3)
    slow.answer()
    pause(TIMEOUT_SECONDS)
    check_equal(server.metric_sum("gabion_drive_up"), 6, "drives in use after the server stood still")


def body(directory):
    metadata, data = Hanging(directory / "a"), Hanging(directory / "b")
    plain = [directory / f"plain{n}" for n in range(4)]
    server = Server(directory / "server", drives=[metadata.drive, *plain, data.drive],
                    arguments=["--drive-timeout", str(TIMEOUT_SECONDS)]).start()
    try:
        ledger = Ledger(directory / "ledger", run=8)
        check(server.s3().create_bucket(BUCKET).ok, "the bucket cannot be made")
        load = Load(server, ledger, BUCKET, workers=4).start()
        pause(1)
        stand_still(server, data)
        for count, (what, hanging) in enumerate((("data", data), ("metadata", metadata)), 1):
            hanging.hang()
            wait_until(lambda n=count: server.metric_sum("gabion_drive_up") == 6 - n, 10 * TIMEOUT_SECONDS,
                       f"the drive with {what} is given up", step=0.2)
            acknowledged = ledger.acks
            wait_until(lambda a=acknowledged: ledger.acks > a + 30, 20, f"writes go on without the drive with {what}")
            say(f"the drive with {what} hangs, and the others go on")
        load.stop()
        check_sweep(ledger, server.s3(), "with two drives that hang")
        server.signal(signal.SIGTERM)
        wait_until(lambda: not server.admin_answers(), 20, "the server stops serving")
        for hanging in (data, metadata):
            hanging.answer()  # the kernel lets no process end before
        check_equal(server.wait_exit(), 0, "the exit code")
        server.start()
        check_sweep(ledger, server.s3(), "with all drives back")
        server.stop()
    finally:
        for hanging in (data, metadata):
            hanging.answer()
        server.kill()
        for hanging in (data, metadata):
            hanging.close()


if __name__ == "__main__":
    run_test(body)
