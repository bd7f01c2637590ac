"""Reads recorded objects back with the AWS CLI, and compares them with the digests that the release gave."""

import hashlib
import subprocess
from pathlib import Path

from outcome import check, check_equal
from server import ROOT, clean_environment

# Every storage form of a flat bucket, compressed objects, and a disk. Each bucket costs a second, and 0.1.0 has only the first.
BUCKETS = ("plain", "compressed", "team")


def recorded_digests(manifest, bucket):
    """By key, of the current versions that the tenant "acme" can read without a key of the customer's."""
    return {
        request["key"]: answer[".sha256"]
        for request, answer in ((entry["request"], entry["answer"]) for entry in manifest["requests"])
        if request.get("bucket") == bucket and request["key"] and request["who"] != "root" and answer[".status"] == 200
        and not request.get("query") and set(request.get("headers", ())) <= {"x-amz-checksum-mode"}
    }


def download(drives, keys, bucket, names):
    """Returns the digests of the files, by key."""
    folder = Path("downloads", bucket)
    environment = clean_environment(Path.cwd()) | drives.environment
    environment |= dict(zip(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"), keys, strict=True))
    environment |= {"AWS_DEFAULT_REGION": ROOT.region, "AWS_EC2_METADATA_DISABLED": "true"}
    command = ["aws", "--endpoint-url", drives.servers[-1].endpoint, "s3", "cp", "--recursive", f"s3://{bucket}", str(folder)]
    command += ["--no-progress", "--exclude=*", *(f"--include={name}" for name in names)]
    done = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    check_equal(done.returncode, 0, f"aws s3 cp from {bucket}: {done.stdout}{done.stderr}")
    files = [path for path in folder.rglob("*") if path.is_file()]
    return {str(path.relative_to(folder)): hashlib.sha256(path.read_bytes()).hexdigest() for path in files}


def check_download(drives, manifest, when):
    """Returns the number of objects."""
    count = 0
    for bucket in BUCKETS if manifest.get("level") else BUCKETS[:1]:
        recorded = recorded_digests(manifest, bucket)
        check(recorded, f"{when}: no object of {bucket} is recorded")
        found = download(drives, manifest["keys"]["acme"], bucket, recorded)
        wrong = sorted(key for key in recorded | found if found.get(key) != recorded.get(key))
        check_equal(wrong, [], f"{when}: the objects of {bucket} that the AWS CLI did not get as recorded")
        count += len(recorded)
    return count
