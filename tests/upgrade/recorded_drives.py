"""Drives written by an earlier release still open, and answer as that release did: before `upgrade finish`, after it, and after
more writes and a restart. Their backups, replication and imports continue. Arguments: archives; by default all."""

import contextlib
import sys
import urllib.parse

import continue_level_1
import continue_level_2
import continue_level_3
import continue_level_4
from answers import check_answers
from drive_set import SECONDS, DriveSet, recordings, shift_for, unpack
from load import PART
from outcome import check, check_equal, run_test, say, wait_until
from outside import Outside
from payload import stream
from receivers import Receivers
from s3 import S3, Credentials
from server import ROOT
from swift_api import Account, send


def check_recorded(drives, manifest, when):
    check_answers(drives, manifest, when)
    bob = Credentials(*manifest["keys"]["bob"])
    drives.admin("session", "assume-role", "arn:aws:iam::acme:role/auditor", "test", credentials=bob)


def check_no_disks(drives, root):
    """At level 0, which nodes of the previous release may share. They would take a disk for a flat bucket."""
    drives.admin("user", "create", "--tenant", "acme", "visitor")
    password = drives.admin("user", "passwd", "--tenant", "acme", "visitor")["password"]
    form = urllib.parse.urlencode({"tenant": "acme", "user": "visitor", "password": password}).encode()
    headers = {"host": "127.0.0.1", "content-type": "application/x-www-form-urlencoded", "content-length": str(len(form))}
    console = S3("127.0.0.1", drives.servers[0].admin_port, ROOT)
    check_equal(console.send("POST", "/console/sign-in", headers, form).status, 303, "a sign-in at the console")
    # This release refuses the command when it applies it, so only the Raft log shows that it was proposed.
    check(root.create_bucket("after-visitor").ok, "a bucket whose command follows in the log")
    names, found = (b"home-visitor", b"after-visitor"), set()
    for path in drives.files():
        with contextlib.suppress(FileNotFoundError):
            content = path.read_bytes()
            found.update(name for name in names if name in content)
    check_equal(found, {b"after-visitor"}, "the bucket names on the drives")
    check(root.request("DELETE", "/after-visitor").ok, "deleting that bucket")
    drives.admin("user", "delete", "--tenant", "acme", "visitor", "--yes")

    for method, path in (("GET", "/_disk/v1/disks"), ("PROPFIND", "/_dav/")):
        answer = root.request(method, path)
        check(not answer.ok and b"gabion admin upgrade finish" in answer.body, f"{method} {path}: {answer}")
    done = drives.run("disk", "create", "early")
    check(done.returncode == 6 and "gabion admin upgrade finish" in done.stderr, f"gabion admin disk create: {done}")


def check_no_newer_s3(root):
    """S3 features that store what the release cannot read."""
    check(root.create_bucket("early").ok, "a bucket")
    blocked = b"<ServerSideEncryptionConfiguration><Rule><BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType>"
    blocked += b"</BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>"
    for answer in (root.put("early", "key", b"x", {"x-amz-checksum-algorithm": "SHA512"}),
                   root.request("POST", "/early/key", [("uploads", "")], {"x-amz-checksum-algorithm": "XXHASH3"}),
                   root.request("POST", "/early/key", [("uploads", "")], {"if-none-match": "*"}),
                   root.request("PUT", "/early", [("encryption", "")], body=blocked),
                   root.request("GET", "/early", [("events", "s3:ObjectCreated:*")])):
        check(answer.status == 501 and b"gabion admin upgrade finish" in answer.body, f"before the upgrade is finished: {answer}")
    check(root.request("DELETE", "/early").ok, "the bucket is still empty")


def check_no_minio_forms(drives, manifest):
    """An older node would ignore a disabled group, or expire less than such a rule says."""
    client = drives.client(manifest["keys"]["acme"])
    rule = b"<Rule><Status>Disabled</Status><DelMarkerExpiration><Days>1</Days></DelMarkerExpiration></Rule>"
    rules = b"<LifecycleConfiguration>%s</LifecycleConfiguration>" % rule
    for answer in (client.request("PUT", "/minio/admin/v3/set-group-status", [("group", "any"), ("status", "disabled")]),
                   client.request("PUT", "/plain", [("lifecycle", "")], body=rules)):
        check(b"gabion admin upgrade finish" in answer.body, f"before the upgrade is finished: {answer}")


def check_level_0(drives, swift):
    """What level 1 adds is refused."""
    server, root = drives.servers[-1], drives.client((ROOT.access_key, ROOT.secret_key))
    check_equal(code_of_small_object(drives), "2 copies", "a small object as the release stored it")
    check(b"gabion admin upgrade finish" in swift.request("GET").body, "Swift's refusal must name the command that enables it")
    check(root.create_bucket("info").ok, "a bucket named like a path of Swift's")
    check_equal(send(server, "GET", "/info").error_code(), "AccessDenied", "S3's answer for that bucket")
    check(root.request("DELETE", "/info").ok, "deleting that bucket")
    check_no_disks(drives, root)
    check_no_newer_s3(root)
    done = drives.run("compression", "set", "on")
    check(done.returncode == 6 and "gabion admin upgrade finish" in done.stderr, f"gabion admin compression set: {done}")


def upgrade_from_level_0(drives, manifest):
    swift = Account.of(drives.servers[-1], Credentials(*manifest["keys"]["acme"]))
    check_level_0(drives, swift)
    drives.finish_upgrade()
    wait_until(lambda: swift.request("HEAD").ok, SECONDS, "Swift is offered without a restart", step=0.2)
    written = continue_writing(drives, manifest)
    smallest = "2+1" if manifest["nodes"] == 1 else "2 copies"  # the class of three nodes is 1+1
    wait_until(lambda: code_of_small_object(drives) == smallest, SECONDS, "small objects are re-encoded", step=0.2)
    return written


def upgrade_from_level_1(drives, manifest):
    continue_level_1.before_finish(drives, manifest)
    drives.finish_upgrade()
    return continue_writing(drives, manifest) | continue_level_1.after_finish(drives, manifest)


def code_of_small_object(drives):
    return drives.admin("object", "locate", "acme:plain", "kept/replicated")["items"][0]["code"]


def continue_writing(drives, manifest):
    """Changes what the release left under live/. Returns what must be readable from now on, by bucket and key."""
    client, live = drives.client(manifest["keys"]["acme"]), manifest["live"]
    old = {name: stream(item["seed"], item["size"]) * item.get("times", 1) for name, item in live.items() if "seed" in item}
    new, written = stream(1, PART), {}

    def done(answer):
        check(answer.ok and not answer.error_code(), f"a write after the upgrade: {answer}")
        return answer

    upload = [("uploadId", live["upload"]["id"])]
    etags = [done(client.request("PUT", "/plain/live/open", [("partNumber", "1"), *upload], body=new)).headers["etag"]]
    etags.append(live["upload"]["etag"])
    parts = "".join(f"<Part><PartNumber>{n}</PartNumber><ETag>{etag}</ETag></Part>" for n, etag in enumerate(etags, 1))
    completion = f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode()
    done(client.request("POST", "/plain/live/open", upload, body=completion))
    written["plain", "live/open"] = new + old["upload"]

    done(client.put("plain", "live/appended", new[:500], {"x-amz-write-offset-bytes": str(len(old["appended"]))}))
    written["plain", "live/appended"] = old["appended"] + new[:500]

    done(client.put("dedup", "live/triplet", old["twin"]))
    done(client.delete("dedup", "live/twin"))
    written["dedup", "live/triplet"] = old["twin"]

    version = done(client.put("versions", "live/file", new[:100])).headers["x-amz-version-id"]
    done(client.request("DELETE", "/versions/live/file", [("versionId", version)]))
    written["versions", "live/file"] = old["version"]

    done(client.copy("plain", "live/copy", "versions", "live/file"))
    written["plain", "live/copy"] = old["version"]
    for size in (100, 20_000, 300_000):
        done(client.put("plain", f"live/{size}", new[:size]))
        written["plain", f"live/{size}"] = new[:size]
    return written


def open_and_upgrade(archive, directory):
    manifest = unpack(archive, directory)
    name, level = f"{archive.parent.name}/{archive.name}", manifest.get("level", 0)
    drives = DriveSet(directory, manifest["nodes"], shift_for(manifest))
    outside = Outside(drives) if level >= 2 else None
    receivers = Receivers(drives) if level >= 4 else None
    if receivers:
        receivers.mail.start()
    drives.start()
    if level >= 2:
        continue_level_2.fetch_device_key(drives, manifest)
    if level >= 4:
        continue_level_4.before_take_over(drives)
    if level >= 3:
        continue_level_3.after_start(drives, manifest)
    if level >= 4:
        continue_level_4.after_take_over(receivers)
    check_recorded(drives, manifest, f"{name}, opened")
    check_equal(drives.admin("upgrade", "status")["level"], level, "the feature level of drives that were only opened")
    if level < 3:
        check_no_minio_forms(drives, manifest)
    written = upgrade_from_level_1(drives, manifest) if level else upgrade_from_level_0(drives, manifest)
    if level >= 2:
        written |= continue_level_2.after_finish(drives, manifest, outside)
    check_recorded(drives, manifest, f"{name}, upgraded")
    drives.kill() if "killed" in archive.name else drives.stop()
    drives.start()
    check_recorded(drives, manifest, f"{name}, upgraded and restarted")
    for (bucket, key), data in written.items():
        check_equal(drives.client(manifest["keys"]["acme"]).get(bucket, key).body, data, f"{name}: {bucket}/{key}")
    if level:
        continue_level_1.check_backup(drives, manifest, written)
    if level >= 2:
        continue_level_2.after_restart(drives, manifest, outside)
    if level >= 3:
        continue_level_3.after_restart(drives, manifest, outside)
    if level >= 4:
        continue_level_4.after_restart(drives, manifest, receivers)
    drives.admin("scrub", "start", "--deep", f"--wait={SECONDS}")
    check_equal(drives.admin("repair", "lost")["items"], [], f"{name}: lost objects")
    drives.stop()
    if level >= 4:
        continue_level_4.check_sessions(drives, manifest)
        receivers.mail.stop()
    if outside:
        outside.stop()
    say(f"{name}: {len(manifest['requests']) + len(manifest['commands'])} answers are unchanged")


def body(directory):
    for number, archive in enumerate(recordings("*-node*.tar.xz", sys.argv[1:])):
        open_and_upgrade(archive, directory / str(number))


if __name__ == "__main__":
    run_test(body)
