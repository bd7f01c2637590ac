"""An import follows an old server while the bucket is replicated back to it."""

import random

from operator_cli import admin, admin_json
from outcome import check, check_equal, say, wait_until
from replication import (add_remote, check_same_histories, drain, histories, must, put_rules, rule, set_tags, tags_of,
                         versioned_bucket)  # fmt: skip

BUCKET = "live"


def passes(server):
    return admin_json(server, "import", "status", "old")["passes"]


def settle(server):
    """A whole pass of the import follows all replication, and replication follows that pass."""
    drain(server, BUCKET)
    before = passes(server)
    wait_until(lambda: passes(server) >= before + 2, 120, "the import has made a pass", step=0.2)
    drain(server, BUCKET)


def check_ledger(sides, ledger):
    """Each write is exactly one version at each server. None stands for a deletion."""
    for side in sides:
        counts = {key: len(versions) for key, versions in histories(side, BUCKET).items() if key in ledger}
        check_equal(counts, {key: len(writes) for key, writes in ledger.items()}, "the numbers of versions")
        for key, writes in ledger.items():
            answer = side.get(BUCKET, key)
            check_equal(answer.body if answer.ok else None, writes[-1], f"the content of {key}")


def keep_a_way_back(server, old, url, credentials):
    here, rng, ledger = server.s3(), random.Random(1), {}

    def write(side, key):
        deletes = key in ledger and ledger[key][-1] is not None and rng.random() < 0.25
        content = None if deletes else b"%d" % rng.randrange(3)  # contents repeat, as ETags must not decide alone
        must(side.delete(BUCKET, key) if deletes else side.put(BUCKET, key, content))
        ledger.setdefault(key, []).append(content)

    versioned_bucket(old, BUCKET)
    for number in range(20):
        write(old, f"k{number % 10}")
    purged = must(old.put(BUCKET, "purged", b"x")).headers["x-amz-version-id"]
    must(old.put(BUCKET, "tagged", b"x"))
    add_remote(server, "old", url, credentials=credentials)
    add_remote(server, "back", url, "--tenant", "default", credentials=credentials)
    admin(server, "import", "start", "old", "--tenant", "default", "--bucket", BUCKET, "--follow", "--interval", "1s")
    wait_until(lambda: passes(server) != 0, 120, "the first pass", step=0.2)
    must(old.request("DELETE", f"/{BUCKET}/purged", [("versionId", purged)]))
    must(put_rules(here, BUCKET, rule(f"back:{BUCKET}")))

    for turn in range(3):
        say(f"40 writes, with each key at the other server than before: {turn}")
        for number in range(40):
            write((old, here)[(number + turn) % 2], f"k{number % 10}")
        if turn == 1:
            server.kill()
            here = server.start().s3()
        settle(server)
        check_ledger((here, old), ledger)
    check_equal(old.head(BUCKET, "purged").status, 404, "a version that was deleted at the old server after its import")

    say("a copy of a replica is a new write, although it has the stamp")
    must(here.multipart(BUCKET, "doc", [b"first"]))
    must(here.put(BUCKET, "doc", b"second"))
    must(here.put(BUCKET, "late", b"x"))
    set_tags(here, BUCKET, "tagged", {"set": "here"})
    drain(server, BUCKET)
    first = histories(old, BUCKET)["doc"][0][2]
    for key in ("doc", "renamed"):
        must(old.request("PUT", f"/{BUCKET}/{key}", headers={"x-amz-copy-source": f"/{BUCKET}/doc?versionId={first}"}))
    ledger |= {"doc": [b"first", b"second", b"first"], "renamed": [b"first"], "tagged": [b"x"]}
    settle(server)
    check_equal(tags_of(old, BUCKET, "tagged"), {"set": "here"}, "the tags of an imported version's original")

    set_tags(old, BUCKET, "late", {"set": "there"})
    check("late" in admin(server, "import", "verify", "--wait", code=10).stdout, "a replica's new tags are not named")
    set_tags(here, BUCKET, "late", {"set": "there"})

    say("the switch, and a resync through another address")
    admin(server, "import", "finish", "--wait", "--yes", "--accept-notes")
    check("purged" not in here.list(BUCKET), "the deletion was not imported")
    add_remote(server, "back", url.replace("127.0.0.1", "localhost"), credentials=credentials, verb="set")
    admin(server, "replication", "resync", BUCKET, "--wait=120")
    check_ledger((here, old), ledger)
    check_same_histories(here, old, BUCKET, times=False)
