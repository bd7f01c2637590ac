"""Drives written by an earlier release open with no flag, and answer as that release did: after the first start, after `upgrade
finish`, and after more writes and a restart. The AWS CLI reads their objects back. Their backups, replication and imports
continue. Arguments: archives; by default all."""

import sys

import continue_level_1
import continue_level_2
import continue_level_3
import continue_level_4
import continue_level_5
from answers import check_answers
from aws_download import check_download
from drive_set import SECONDS, DriveSet, recordings, shift_for, unpack
from load import PART
from outcome import check, check_equal, need, run_test, say, wait_until
from outside import Outside
from payload import stream
from receivers import Receivers
from record_level_5 import set_prices
from released import LEVEL
from s3 import Credentials


def check_recorded(drives, manifest, when):
    """The rotation of the master key that follows the upgrade ends the recorded sessions."""
    check_answers(drives, manifest, when, with_sessions=drives.level() == LEVEL)
    bob = Credentials(*manifest["keys"]["bob"])
    drives.admin("session", "assume-role", "arn:aws:iam::acme:role/auditor", "test", credentials=bob)


def finish_upgrade(drives, waits_for_rotation):
    """Without the wait, what follows meets the conversion and the rotation under way."""

    def is_rotated():
        key = drives.admin("cluster", "master-key")
        return key["name"] != old_key and not key["changing"]

    def mentions():
        return ["UPGRADE_UNFINISHED" in drives.run(command).stdout for command in ("status", "doctor")]

    wait_until(lambda: mentions() == [True, True], SECONDS, "the upgrade is mentioned", step=0.2)
    old_key = drives.admin("cluster", "master-key")["name"]
    drives.finish_upgrade()
    wait_until(lambda: mentions() == [False, False], SECONDS, "the upgrade is not mentioned after its end", step=0.2)
    if waits_for_rotation:
        wait_until(is_rotated, SECONDS, "the master key is rotated", step=0.5)


def wait_reencoded(drives, manifest):
    """0.1.0 stored every small object as copies."""

    def code():
        return drives.admin("object", "locate", "acme:plain", "kept/replicated")["items"][0]["code"]

    smallest = "2+1" if manifest["nodes"] == 1 else "2 copies"  # the class of three nodes is 1+1
    wait_until(lambda: code() == smallest, SECONDS, "small objects are re-encoded", step=0.2)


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
    if level >= 5:
        set_prices(drives, "USD")  # the closed bill keeps its own list
    drives.start()
    check_equal(drives.level(), LEVEL, f"{name}: the feature level of drives that were only opened")
    if level >= 2:
        continue_level_2.fetch_device_key(drives, manifest)
    if level >= 4:
        continue_level_4.before_take_over(drives)
    if level >= 3:
        continue_level_3.after_start(drives, manifest)
    if level >= 4:
        continue_level_4.after_take_over(receivers)
    if level >= 5:
        continue_level_5.after_start(drives, receivers)
    check_recorded(drives, manifest, f"{name}, opened")
    downloads = check_download(drives, manifest, name)
    if level:
        continue_level_1.before_finish(drives, manifest)
    finish_upgrade(drives, waits_for_rotation=level == LEVEL)
    written = continue_writing(drives, manifest)
    if level:
        written |= continue_level_1.after_finish(drives, manifest)
    else:
        wait_reencoded(drives, manifest)
    if level >= 2:
        written |= continue_level_2.after_finish(drives, manifest, outside)
    check_recorded(drives, manifest, f"{name}, upgraded")
    drives.kill() if "killed" in archive.name else drives.stop()
    drives.start()
    check_recorded(drives, manifest, f"{name}, upgraded and restarted")
    for (bucket, key), data in written.items():
        check_equal(drives.client(manifest["keys"]["acme"]).get(bucket, key).body, data, f"{name}: {bucket}/{key}")
    if level:
        continue_level_1.after_restart(drives, manifest, written)
    if level >= 2:
        continue_level_2.after_restart(drives, manifest, outside)
    if level >= 3:
        continue_level_3.after_restart(drives, manifest, outside)
    if level >= 4:
        continue_level_4.after_restart(drives, manifest, receivers)
    if level >= 5:
        continue_level_5.after_restart(drives, manifest)
    drives.admin("scrub", "start", "--deep", f"--wait={SECONDS}")
    check_equal(drives.admin("repair", "lost")["items"], [], f"{name}: lost objects")
    drives.stop()
    if receivers:
        receivers.mail.stop()
    if outside:
        outside.stop()
    if level >= 4:
        unpack(archive, directory / "sessions")
        continue_level_4.check_sessions(DriveSet(directory / "sessions", manifest["nodes"], drives.shift), manifest)
    answers = len(manifest["requests"]) + len(manifest["commands"])
    say(f"{name}: {answers} answers are unchanged, and the AWS CLI has read {downloads} objects back")


def body(directory):
    for number, archive in enumerate(recordings("*-node*.tar.xz", sys.argv[1:])):
        open_and_upgrade(archive, directory / str(number))


if __name__ == "__main__":
    need("aws")
    run_test(body)
