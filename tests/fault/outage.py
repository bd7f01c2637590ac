"""One node is down while another has lost a drive. Uploads, copies and plans must not make that worse."""

import os
import shutil

from health import codes, wait_settled
from operator_cli import admin, admin_json, wait_code, wait_status
from outcome import check, check_equal, run_test, say
from s3 import Unknown
from server import Server
from trio import start_trio

REFUSED = 5


def content_of(s3, name):
    """None if the file cannot be read. When only a later piece is missing, the server has sent 200 and cuts the connection."""
    try:
        answer = s3.get("team", name)
    except Unknown:
        return None
    return answer.body if answer.ok else None


def half_drained_drive(directory):
    with Server(directory, drives=7) as server:
        s3 = server.s3()
        check(s3.create_bucket("team").ok and all(s3.put("team", str(n), bytes(50_000)).ok for n in range(30)), "cannot store")
        admin(server, "repair", "pause")
        admin(server, "drive", "drain", "n1/drive7", "--yes")
        server.stop()
        for drive in server.drives[4:]:
            shutil.rmtree(drive)
            drive.mkdir()
        wait_code(server.start(), "DATA_UNAVAILABLE")
        done = admin(server, "drive", "replace", "n1/drive7", "--with", str(server.drives[6]), "--yes", code=REFUSED)
        check("be lost" in done.stderr, f"refused for another reason: {done.stderr}")


def bad_shards_beside_an_absent_drive(directory):
    with Server(directory, drives=7, arguments=["--standard", "4+2"]) as server:
        check(server.s3().create_bucket("team").ok and server.s3().put("team", "key", bytes(400_000)).ok, "cannot store")
        server.stop()
        holders = [drive for drive in server.drives if any(path.stat().st_size > 50_000 for path in drive.glob("segments/*"))]
        for drive in holders[3:5]:
            with max((drive / "segments").iterdir(), key=lambda path: path.stat().st_size).open("r+b") as segment:
                os.pwrite(segment.fileno(), bytes(100), 20_000)
        absent = holders[5]
        absent.rename(directory / "away")
        absent.mkdir()
        admin(server.start(), "repair", "pause")
        server.restart()
        check_equal(content_of(server.s3(), "key"), None, "an object with three shards")
        wait_code(server, "REPAIR_WAITING")
        refusal = admin(server, "drive", "replace", f"n1/{absent.name}", "--with", str(absent), "--yes", code=REFUSED).stderr
        check("would be lost" in refusal, refusal)
        server.arguments += ["--out-after", "1"]
        wait_code(server.restart(), "DRIVE_OUT")
        admin(server.restart(), "repair", "resume")
        wait_code(server, "OBJECTS_LOST")
        check_equal([item["state"] for item in admin_json(server, "repair", "lost")["items"]], ["unavailable"], "the object")


def main(directory):
    half_drained_drive(directory / "half-drained")
    bad_shards_beside_an_absent_drive(directory / "single")
    first, second, third = start_trio(directory, 3)
    admin(first, "disk", "create", "team")
    s3 = first.s3()
    files = {f"p{i}": os.urandom(400_000) for i in range(20)}
    check(all(s3.put("team", name, content).ok for name, content in files.items()), "cannot store the files")
    third.kill()
    shutil.rmtree(second.drives[2])
    wait_status(first, lambda status: {"DATA_UNAVAILABLE", "NODE_DOWN", "DRIVE_DOWN"} <= codes(status), "the outage is reported")
    unreadable = [name for name in files if content_of(s3, name) is None]
    check(unreadable, "the outage has not affected any file")
    single_bytes = (s3.get("team", unreadable[0], headers={"range": f"bytes={at}-{at}"}) for at in [*range(0, 400_000, 4096), 399_999])
    error = next((answer.body for answer in single_bytes if not answer.ok), b"")
    check(b"are unavailable" in error, f"the error for a missing piece: {error}")

    say("uploads and copies")
    for name in unreadable:
        check(s3.put("team", name + "-again", files[name]).ok, f"cannot upload {name} again")
        check(s3.get("team", name + "-again").body == files[name], f"the second upload of {name} cannot be read")
    check_equal(s3.copy("team", "copy", "team", unreadable[0]).status, 503, "a copy of an unreadable file")

    say("plans")
    refusal = admin(first, "node", "give-up", "n3", "--yes", code=REFUSED).stderr
    check("would be lost" in refusal and "--accept-data-loss" in refusal, refusal)
    check(int(refusal.partition(" objects")[0].split()[-1]) >= len(unreadable), f"{len(unreadable)} files need n3: {refusal}")
    check("would be lost" in admin(first, "node", "give-up", "n3", "--yes", "--accept-data-loss").stderr, "the plan hides the loss")
    wait_status(first, lambda status: "NODE_OUT" in codes(status), "the node that is out is reported")

    say("the remedies")
    third.start()
    wait_status(first, lambda _: all(content_of(s3, name) == files[name] for name in files), "all files are back")
    second.drives[2].mkdir(exist_ok=True)
    admin(first, "drive", "replace", "n2/drive3", "--with", str(second.drives[2]), "--yes")
    wait_settled(first)


run_test(main)
