"""A node of one drive gets three more. Status reports the old data as underprotected, also after a restart, until it has been
re-encoded. The same follows an operator's class change. In the end every object is readable without two drives, the first included."""

import json
import shutil

from health import codes, summary, survives, wait_settled
from load import KIB, MIB, check_sweep
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from scenario import BUCKET, filled
from tenancy import Admin

SIZES = (300, 30 * KIB, 400 * KIB)  # inline, small shards, large shards
COUNT = 3
PARTS = [stream(1, 5 * MIB), stream(2, 200 * KIB)]
IN_BLOCKS = COUNT * (30 + 400) * KIB + sum(map(len, PARTS))
RARELY_READ = stream(3, 300 * KIB)
PATIENCE = 120


def status(admin):
    return json.loads(admin.run("--json", "cluster", "status"))


def check_underprotected(admin, size, when):
    now = status(admin)
    check("DATA_UNDERPROTECTED" in codes(now), f"{when}: status does not warn: {now['problems']}")
    check_equal(now["redundancy"]["underprotectedBytes"], size, f"{when}: bytes at risk")
    check_equal(survives(now), (0, 0), f"{when}: what every object survives")


def grow(server, admin):
    admin.run("repair", "pause")
    for number in (2, 3, 4):
        drive = server.directory / f"drive{number}"
        drive.mkdir()
        admin.run("drive", "add", "n1", str(drive), "--yes")
        # The start of that job changes the cluster, which would make the next plan stale.
        wait_until(lambda: any(job["type"] == "reencode" for job in status(admin)["jobs"]), PATIENCE, "a job re-encodes", step=0.2)
        server.drives.append(drive)
    check_underprotected(admin, IN_BLOCKS, "with four drives")
    check("problem\twarn\tDATA_UNDERPROTECTED\t" in admin.run("cluster", "status"), "piped status does not name the problem")
    server.restart()
    check_underprotected(admin, IN_BLOCKS, "after a restart")
    admin.run("repair", "resume")
    wait_settled(server)
    check_equal(summary(status(admin)), "every object survives 2 drives, but not the loss of a node", "the summary")


def change_class(server, admin):
    admin.run("class", "set", "STANDARD_IA", "2+0", "--yes")
    client = server.s3()
    wait_until(lambda: client.put(BUCKET, "rare", RARELY_READ, {"x-amz-storage-class": "STANDARD_IA"}).ok, PATIENCE, "the class exists")
    check_equal(survives(status(admin)), (0, 0), "what every object survives with a class of 2+0")
    admin.run("repair", "pause")
    admin.run("class", "set", "STANDARD_IA", "2+2", "--yes")
    check_underprotected(admin, len(RARELY_READ), "after the class change")
    admin.run("repair", "resume")
    wait_settled(server)
    check_equal(survives(status(admin)), (0, 2), "what every object survives")


def body(directory):
    server, ledger = filled(directory / "server", drives=1, count=COUNT, sizes=SIZES)
    admin = Admin(server)
    check(server.s3().multipart(BUCKET, "parts", PARTS).ok, "the multipart upload")
    grow(server, admin)
    say("1+0 became 2+2")
    change_class(server, admin)
    server.stop()
    for drive in server.drives[:2]:
        shutil.rmtree(drive)
        drive.mkdir()
    server.start()
    client = server.s3()
    for key, content in (("parts", b"".join(PARTS)), ("rare", RARELY_READ)):
        check(client.get(BUCKET, key).body == content, f"{key} is not readable without two drives")
        check(client.delete(BUCKET, key).ok, f"{key} cannot be deleted")
    check_sweep(ledger, client, "without two drives")
    server.stop()


if __name__ == "__main__":
    run_test(body)
