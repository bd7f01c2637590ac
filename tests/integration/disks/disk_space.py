"""What takes a disk's quota, and what gives way when it is full."""

import base64
import os
from urllib.parse import quote

from disk_api import digest, failure, parsed, put_operation
from disk_tenant import Tenant, run_cases, succeeds
from link_visitor import new_link
from outcome import check, check_equal, run_test, wait_until
from s3 import xml_text
from server import Server

SIZE = 100_000


def limit(tenant, disk, files, *subject):
    tenant.admin("quota", "set", *(subject or ("--bucket", disk.name)), "--bytes", str(int(files * SIZE)))
    too_large = put_operation(bytes(10 * SIZE), path="too-large", if_revision="*")

    def is_refused():
        if disk.attempt(**too_large) == "QuotaExceeded":
            return True
        disk.delete("too-large")
        tenant.api.disk(disk.name).must("DELETE", "trash", path="too-large")
        return False
    wait_until(is_refused, 30, "the quota holds")


def save(disk, path, text):
    return disk.attempt(**put_operation(text.ljust(SIZE), path=path, if_revision="*"))


def texts(disk, path):
    """Of all versions, the oldest first."""
    versions = [each for each in reversed(disk.history(path)) if not each.get("deleted")]
    return [succeeds(disk.s3.request("GET", f"/{disk.name}/{path}", [("versionId", each["revision"])])).body.strip()
            for each in versions]


def attributes_cost_nothing(tenant, disk):
    data = os.urandom(SIZE)
    disk.put("a", data)
    before, cursor = disk.entry("a"), disk.head()
    limit(tenant, disk, 2.5)
    disk.put("a", data, mtime_ns=1)
    check_equal(save(disk, "b", b"fills the quota"), "", "room after the same bytes were saved again")
    disk.must("POST", "instant", {"path": "a", "size": SIZE, "digest": digest(data), "if_revision": "*", "mode": 0o755})
    headers = {"x-amz-copy-source": f"/{disk.name}/a", "x-amz-metadata-directive": "REPLACE", "x-gabion-mtime": "7"}
    succeeds(disk.s3.put(disk.name, "a", b"", headers))
    after = disk.entry("a")
    check_equal((after["content"], after["mtime_ns"], after["mode"]), (before["content"], 7, 0o755), "the file")
    check_equal((len(disk.history("a")), disk.read("a")), (1, data), "its versions")

    disk.put("a", b"edited")
    tenant.admin("quota", "set", "--bucket", disk.name, "--bytes", "1GiB")
    wait_until(lambda: save(disk, "c", b"room") == "", 30, "the quota is raised")
    check_equal(disk.must("POST", "rewind", {"cursor": cursor})["failed"], 0, "the failures of a rewind")
    check_equal(disk.read("a"), data, "the file after a rewind past the changes of its attributes")


def a_thief_cannot_erase_history(tenant, disk):
    thief = tenant.user("thief").disk(disk.name)
    disk.share("editor", user="thief")
    for path in ("thesis", "deleted"):
        check_equal(save(disk, path, b"precious"), "", "the first save")
    thief.delete("deleted")
    limit(tenant, disk, 5.5)
    check_equal([save(thief, "thesis", b"junk %d" % i) for i in range(8)], [""] * 8, "saves beyond the quota")
    check("QuotaExceeded" in [save(thief, f"filler{i}", b"junk") for i in range(6)], "the disk never fills")
    check_equal(texts(disk, "thesis"), [b"precious", b"junk 7"], "what is left of the history")
    check_equal(texts(disk, "deleted"), [b"precious"], "the trash")
    check_equal([each.get("author") for each in disk.history("thesis")], ["thief", None], "the authors")
    check_equal(failure(thief.call("PUT", "settings", {"min_history_days": 0}))[0], 403, "an editor lowers the minimum")
    check_equal(failure(thief.call("DELETE", "history", all="true"))[0], 403, "an editor erases versions")

    disk.must("PUT", "settings", {"min_history_days": 0})
    check_equal(disk.attempt(**put_operation(bytes(9 * SIZE), path="huge")), "QuotaExceeded", "a file that can never fit")
    check_equal(len(disk.history("thesis")), 2, "the versions after that")
    check_equal(save(thief, "more", b"fits"), "", "a save without a minimum")
    check_equal((texts(disk, "thesis"), texts(disk, "deleted")), ([b"junk 7"], [b"precious"]), "what has stayed")


def a_user_makes_room_with_own_versions(tenant, disk):
    ann = tenant.user("ann").disk(disk.name)
    disk.share("editor", user="ann")
    disk.must("PUT", "settings", {"min_history_days": 0})
    for text in (b"old", b"new"):
        save(disk, "of-root", text)
    limit(tenant, ann, 2.5, "--user", "ann")
    check_equal([save(ann, "of-ann", b"%d" % i) for i in range(4)], [""] * 4, "saves beyond the user's quota")
    check_equal((texts(disk, "of-root"), texts(disk, "of-ann")), ([b"old", b"new"], [b"2", b"3"]), "the versions")


def a_manager_frees_each_part(tenant, disk):
    check_equal(disk.must("GET", "settings"), {"history_days": 30, "min_history_days": 7}, "the settings of a new disk")
    tenant.admin("disk", "set", disk.name, "--keep-all-versions")
    for path in ("a", "a", "a", "ab", "ab", "gone", "gone"):
        save(disk, path, base64.b64encode(os.urandom(6)))
    disk.delete("gone")
    limit(tenant, disk, 7.5)

    def space():
        return [disk.must("GET", "space")[part]["bytes"] // SIZE for part in ("files", "versions", "trash")]
    check_equal((save(disk, "a", b"more"), space()), ("QuotaExceeded", [2, 3, 2]), "files, versions and trash without a minimum")
    check_equal((disk.must("DELETE", "history", path="a")["erased"], space()), (2, [2, 1, 2]), "after erasing a file's versions")
    check_equal((disk.must("DELETE", "history", all="true")["erased"], space()), (1, [2, 0, 2]), "after erasing all versions")
    disk.must("DELETE", "trash", all="true")
    check_equal((save(disk, "a", b"more"), space()), ("", [2, 1, 0]), "after emptying the trash")
    tenant.admin("disk", "set", disk.name, "--min-history-days", "3")
    check_equal(disk.must("GET", "settings"), {"history_days": 30, "min_history_days": 3}, "the settings")


def unfinished_uploads(tenant, disk):
    una = tenant.user("una").disk(disk.name)
    disk.share("editor", user="una")
    disk.fill({"Inbox/a": b""})
    limit(tenant, una, 5, "--user", "una")
    visitor = new_link(tenant.server, una, "Inbox", "upload")

    def begin(size):
        return una.s3.request("POST", f"/{disk.name}/own", [("uploads", "")], headers={"x-gabion-size": str(size)})

    def listed(**query):
        return disk.must("GET", "space", **query)["uploads"]
    check_equal([begin(size).error_code() for size in (6 * SIZE, "much")], ["QuotaExceeded", "InvalidArgument"], "a size")
    check_equal(failure(visitor.request("POST", "uploads", name="film", size=6 * SIZE))[1], "QuotaExceeded", "a visitor's size")
    check_equal(listed()["count"], 0, "the uploads after the refusals")
    ticket = parsed(visitor.request("POST", "uploads", name="film", size=3 * SIZE))["upload"]
    parsed(visitor.request("PUT", "parts", bytes(3 * SIZE), upload=ticket, number=1))
    own = [("uploadId", xml_text(succeeds(begin(2 * SIZE)).body, "UploadId")), ("partNumber", "1")]
    succeeds(una.s3.request("PUT", f"/{disk.name}/own", own, body=bytes(2 * SIZE)))

    uploads = listed()
    check_equal([(each["bytes"] // SIZE, each.get("visitor"), each.get("author")) for each in uploads["largest"]],
                [(3, True, None), (2, None, "una")], "the unfinished uploads")
    check_equal((uploads["bytes"], listed(path="Inbox")["bytes"]), (5 * SIZE, 3 * SIZE), "their size, and that in a folder")
    reader = tenant.user("rita").disk(disk.name)
    disk.share("reader", user="rita")
    check_equal(reader.must("GET", "space")["uploads"]["largest"], [], "what a reader sees of them")
    check_equal(save(una, "file", b"text"), "QuotaExceeded", "a save while they fill the quota")
    abandoned = uploads["largest"][0]
    succeeds(una.s3.request("DELETE", quote(f"/{disk.name}/{abandoned['path']}"), [("uploadId", abandoned["upload"])]))
    check_equal(save(una, "file", b"text"), "", "a save after the visitor's upload was discarded")


def an_announced_size_erases_nothing(tenant, disk):
    disk.must("PUT", "settings", {"min_history_days": 0})
    disk.fill({"Inbox/a": b""})
    for text in (b"1", b"2", b"3"):
        save(disk, "thesis", text)
    limit(tenant, disk, 3.5)
    visitor = new_link(tenant.server, disk, "Inbox", "upload")
    ticket = parsed(visitor.request("POST", "uploads", name="film", size=2 * SIZE))["upload"]
    succeeds(disk.s3.request("POST", f"/{disk.name}/own", [("uploads", "")], headers={"x-gabion-size": str(2 * SIZE)}))
    check_equal(failure(visitor.request("POST", "uploads", name="huge", size=3 * SIZE))[1], "QuotaExceeded", "too large a size")
    check_equal(texts(disk, "thesis"), [b"1", b"2", b"3"], "the versions before a byte is sent")
    parsed(visitor.request("PUT", "parts", bytes(2 * SIZE), upload=ticket, number=1))
    check_equal(texts(disk, "thesis"), [b"3"], "the versions after the bytes have come")


def versions_are_thinned(tenant, disk):
    kept = tenant.api.create("not-thinned", history_days=10_000)
    kept.must("PUT", "settings", {"min_history_days": None})
    disk.must("PUT", "settings", {"history_days": 10_000, "min_history_days": 1})
    for each in (kept, disk):
        for path in ("file", "gone"):
            each.run(*(put_operation(b"%d" % i, path=path, if_revision="*") for i in range(20)))
        last = each.read("gone")
        each.delete("gone")
    wait_until(lambda: len(disk.history("file")) < 15 and len(disk.history("gone")) < 15, 60, "versions are thinned", step=0.3)
    disk.do("restore", path="gone")
    check_equal((disk.read("gone"), len(kept.history("file"))), (last, 20), "the deleted file, and a disk without a minimum")


def body(directory):
    with Server(directory / "server", drives=1) as server:
        run_cases(Tenant(server, "acme"), [attributes_cost_nothing, a_thief_cannot_erase_history,
                                           a_user_makes_room_with_own_versions, a_manager_frees_each_part, unfinished_uploads,
                                           an_announced_size_erases_nothing])
    with Server(directory / "ageing", drives=1, arguments=["--lifecycle-day", "1", "--lifecycle-interval", "1"]) as server:
        run_cases(Tenant(server, "acme"), [versions_are_thinned])


if __name__ == "__main__":
    run_test(body)
