"""What a tenant stores several times is stored once, by boto3; another tenant's data is never compared with it, nor are a guest's."""

import io
import json

from outcome import check, check_equal, run_test, say
from payload import stream
from server import Server
from tenancy import Admin, client

import boto3
from boto3.s3.transfer import TransferConfig

MIB = 1024 * 1024
MONDAY = stream(1, 20 * MIB)
TUESDAY = MONDAY[:7 * MIB] + b"what was written since" + MONDAY[7 * MIB:]
WRITING = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"AWS": "other"},
                                                              "Action": "s3:PutObject", "Resource": "arn:aws:s3:::backups/*"}]})


def bytes_of(admin, tenant):
    """Stored, and saved."""
    own = json.loads(admin.run("--json", "dedup", "get", "--tenant", tenant))["items"][0]
    return own["storedBytes"], own["savedBytes"]


def upload(s3, bucket, key, data):
    s3.upload_fileobj(io.BytesIO(data), bucket, key, Config=TransferConfig(multipart_threshold=16 * MIB, multipart_chunksize=8 * MIB))


def same(s3, key, data):
    check(s3.get_object(Bucket="backups", Key=key)["Body"].read() == data, f"{key} comes back different")
    part = s3.get_object(Bucket="backups", Key=key, Range=f"bytes={6 * MIB}-{9 * MIB - 1}")["Body"].read()
    check(part == data[6 * MIB:9 * MIB], f"a range of {key} comes back different")


def body(directory):
    with Server(directory / "server", drives=3) as server:
        admin = Admin(server)
        roots = {name: admin.key("tenant", "create", name) for name in ("acme", "other")}
        clients = {name: boto3.client("s3", endpoint_url=server.endpoint, region_name=root.region, aws_access_key_id=root.access_key,
                                      aws_secret_access_key=root.secret_key) for name, root in roots.items()}
        acme, other = clients["acme"], clients["other"]
        for name, s3 in clients.items():
            admin.run("dedup", "set", "on", "--tenant", name)
            s3.create_bucket(Bucket="backups")
        upload(acme, "backups", "monday", MONDAY)
        check_equal(bytes_of(admin, "acme"), (len(MONDAY), 0), "after the first backup")
        acme.put_object(Bucket="backups", Key="tuesday", Body=TUESDAY)
        stored, saved = bytes_of(admin, "acme")
        check_equal(stored + saved, len(MONDAY) + len(TUESDAY), "all that is there")
        check(saved > 2 * MIB, f"the second backup saves {saved} bytes alone")
        say(f"two backups of 20 MiB take {stored / MIB:.1f} MiB")

        upload(other, "backups", "monday", MONDAY)
        check_equal(bytes_of(admin, "other"), (len(MONDAY), 0), "another tenant has it for itself")
        other.create_bucket(Bucket="second")
        upload(other, "second", "monday", MONDAY)
        check_equal(bytes_of(admin, "other"), (len(MONDAY), len(MONDAY)), "the buckets of a tenant share what they have")
        acme.put_bucket_policy(Bucket="backups", Policy=WRITING)
        guest = client(server, roots["other"])
        check(guest.put("acme%3Abackups", "guest", MONDAY).ok, "a guest may write")
        check_equal(bytes_of(admin, "acme"), (stored, saved), "and shares nothing with his host")
        admin.run("dedup", "set", "off", "--bucket", "plain", "--tenant", "acme")
        acme.create_bucket(Bucket="plain")
        acme.put_object(Bucket="plain", Key="monday", Body=MONDAY)
        check_equal(bytes_of(admin, "acme"), (stored, saved), "nor does a bucket that is to have its own")
        admin.run("dedup", "set", "maybe", code=2)

        acme.copy_object(Bucket="backups", Key="copy", CopySource="backups/tuesday")
        server.kill()
        server.start()
        for key, data in (("monday", MONDAY), ("tuesday", TUESDAY), ("copy", TUESDAY)):
            same(acme, key, data)
        acme.delete_object(Bucket="backups", Key="monday")
        acme.delete_object(Bucket="backups", Key="tuesday")
        same(acme, "copy", TUESDAY)
        same(other, "monday", MONDAY)
        acme.delete_object(Bucket="backups", Key="copy")
        check_equal(bytes_of(admin, "acme"), (0, 0), "nothing is left when the last one is gone")
        say("it is read and deleted as any other object")


if __name__ == "__main__":
    run_test(body)
