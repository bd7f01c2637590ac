"""One node is down while another has lost a drive. Uploads, copies and plans must not make that worse."""

import os
import shutil

from health import codes, settled
from operator_cli import admin, wait_status
from outcome import check, check_equal, run_test, say
from trio import start_trio

REFUSED = 5


def main(directory):
    first, second, third = start_trio(directory, 3)
    admin(first, "disk", "create", "team")
    s3 = first.s3()
    files = {f"p{i}": os.urandom(400_000) for i in range(20)}
    check(all(s3.put("team", name, content).ok for name, content in files.items()), "cannot store the files")
    third.kill()
    shutil.rmtree(second.drives[2])
    wait_status(first, lambda status: {"DATA_UNAVAILABLE", "NODE_DOWN", "DRIVE_DOWN"} <= codes(status), "the outage is reported")
    answers = {name: s3.get("team", name) for name in files}
    unreadable = [name for name, answer in answers.items() if not answer.ok]
    check(unreadable, "the outage has not affected any file")
    check(b"are unavailable" in answers[unreadable[0]].body, f"the error: {answers[unreadable[0]].body}")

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
    wait_status(first, lambda _: all(s3.get("team", name).body == files[name] for name in files), "all files are back")
    second.drives[2].mkdir(exist_ok=True)
    admin(first, "drive", "replace", "n2/drive3", "--with", str(second.drives[2]), "--yes")
    wait_status(first, settled, "the cluster is well again", 150)


run_test(main)
