"""Drives written by an earlier release still open, and answer as that release did: before `upgrade finish`, after it, and after
more writes and a restart. Arguments: archives; by default all that are recorded."""

import contextlib
import sys
import time
import urllib.parse
from pathlib import Path

from answers import differences, leaves, s3_answer
from drive_set import SECONDS, DriveSet, exclusive, unpack
from load import PART
from outcome import check, check_equal, run_test, say, wait_until
from payload import stream
from s3 import S3, Credentials
from server import ROOT
from swift_api import Account, send


def check_recorded(drives, manifest, when):
    problems = []
    for number, entry in enumerate(manifest["requests"]):
        request = entry["request"]
        answer = s3_answer(drives.client(manifest["keys"][request["who"]], node=number), request)
        if request.get("key") == "kept/retention":  # 0.1.0 reported this hold, which was never set, as OFF
            entry["answer"].pop(".headers.x-amz-object-lock-legal-hold", None)
        problems += [f"{request}: {text}" for text in differences(entry["answer"], answer)]
    for entry in manifest["commands"]:
        answer = dict(leaves(drives.admin(*entry["command"])))
        if ".groupsMax" in entry["answer"]:  # a limit, which may rise
            answer[".groupsMax"] = min(answer[".groupsMax"], entry["answer"][".groupsMax"])
        problems += [f"{' '.join(entry['command'])}: {text}" for text in differences(entry["answer"], answer)]
    check(not problems, f"{when}: {len(problems)} differences:\n" + "\n".join(problems[:10]))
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
                   root.request("PUT", "/early", [("encryption", "")], body=blocked),
                   root.request("GET", "/early", [("events", "s3:ObjectCreated:*")])):
        check(answer.status == 501 and b"gabion admin upgrade finish" in answer.body, f"before the upgrade is finished: {answer}")
    check(root.request("DELETE", "/early").ok, "the bucket is still empty")


def finish_upgrade(drives, manifest):
    status = drives.admin("upgrade", "status")
    check_equal(status["level"], manifest.get("level", 0), "the feature level of drives that were only opened")
    if status["level"] == status["newestLevel"]:
        return
    server, root = drives.servers[-1], drives.client((ROOT.access_key, ROOT.secret_key))
    swift = Account.of(server, Credentials(*manifest["keys"]["acme"]))
    check(b"gabion admin upgrade finish" in swift.request("GET").body, "Swift's refusal must name the command that enables it")
    check(root.create_bucket("info").ok, "a bucket named like a path of Swift's")
    check_equal(send(server, "GET", "/info").error_code(), "AccessDenied", "S3's answer for that bucket")
    check(root.request("DELETE", "/info").ok, "deleting that bucket")
    check_no_disks(drives, root)
    check_no_newer_s3(root)
    done = drives.run("compression", "set", "on")
    check(done.returncode == 6 and "gabion admin upgrade finish" in done.stderr, f"gabion admin compression set: {done}")
    wait_until(lambda: drives.admin("upgrade", "status")["canFinish"], SECONDS, "the upgrade can be finished", step=0.2)
    drives.admin("upgrade", "finish", "--yes")
    check_equal(drives.admin("upgrade", "status")["level"], status["newestLevel"], "the feature level after upgrade finish")
    wait_until(lambda: swift.request("HEAD").ok, SECONDS, "Swift is offered without a restart", step=0.2)


def code_of_small_object(drives):
    return drives.admin("object", "locate", "acme:plain", "kept/replicated")["items"][0]["code"]


def continue_writing(drives, manifest):
    """Changes what the release left under live/. Returns what must be readable from now on, by bucket and key."""
    client, live = drives.client(manifest["keys"]["acme"]), manifest["live"]
    old = {name: stream(item["seed"], item["size"]) for name, item in live.items()}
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
    drives = DriveSet(directory, manifest["nodes"], shift=manifest["time"] + 60 - int(time.time()))
    drives.start()
    check_recorded(drives, manifest, f"{archive.name}, opened")
    check_equal(code_of_small_object(drives), "2 copies", "a small object as the release stored it")
    finish_upgrade(drives, manifest)
    written = continue_writing(drives, manifest)
    smallest = "2+1" if manifest["nodes"] == 1 else "2 copies"  # the class of three nodes is 1+1
    wait_until(lambda: code_of_small_object(drives) == smallest, SECONDS, "small objects are re-encoded", step=0.2)
    check_recorded(drives, manifest, f"{archive.name}, upgraded")
    drives.kill() if "killed" in archive.name else drives.stop()
    drives.start()
    check_recorded(drives, manifest, f"{archive.name}, upgraded and restarted")
    for (bucket, key), data in written.items():
        check_equal(drives.client(manifest["keys"]["acme"]).get(bucket, key).body, data, f"{archive.name}: {bucket}/{key}")
    drives.admin("scrub", "start", "--deep", f"--wait={SECONDS}")
    check_equal(drives.admin("repair", "lost")["items"], [], f"{archive.name}: lost objects")
    drives.stop()
    say(f"{archive.parent.name}/{archive.name}: {len(manifest['requests']) + len(manifest['commands'])} answers are unchanged")


def body(directory):
    archives = [Path(name).resolve() for name in sys.argv[1:]] or sorted(Path(__file__).resolve().parent.glob("*/*.tar.xz"))
    check(archives, "no drive sets are recorded")
    with exclusive():
        for number, archive in enumerate(archives):
            open_and_upgrade(archive, directory / str(number))


if __name__ == "__main__":
    run_test(body)
