"""Backup, replication and import against mocks of AWS S3, Backblaze B2, Cloudflare R2, Wasabi and Google Cloud Storage.

Each operation works, or is rejected at once, or ends with a non-zero exit code that names the cause. None may report a false
success or wait forever.
"""

import base64
import hashlib
import json
import os
from dataclasses import dataclass

import providers
from disaster import Repository
from meddler import Meddler
from operator_cli import admin
from outcome import Failed, check, check_equal, run_test, say
from providers import Provider, as_rule, error, once, query_of, rejects_parameters
from replication import MIB, add_remote, drain, histories, must, put_document, put_rules, rule, status_of, tags_of, versioned_bucket
from server import Server

INVALID, STILL_RUNNING, FAILED = 2, 7, 10
WAIT = "--wait=120"
ODD_KEY = "a b+c%20é"


@dataclass
class Rig:
    server: Server
    far: Server
    proxy: Meddler
    passphrase: str

    def far_bucket(self, provider, purpose, lock=False):
        bucket = f"{provider.name}-{purpose}"
        if provider.versioned:
            versioned_bucket(self.far.s3(), bucket, lock)
        else:
            must(self.far.s3().create_bucket(bucket))
        return bucket

    def add_backup(self, name, target, bucket, *options, code=0):
        arguments = ("--passphrase-file", self.passphrase, "--bucket", bucket, *options)
        return admin(self.server, "backup", "add", name, target, *arguments, code=code)


def check_named(done, text):
    said = done.stdout + done.stderr
    check(done.returncode not in (0, STILL_RUNNING) and text in said, f"exit code {done.returncode}, wanted '{text}' in: {said}")


def remote(rig, provider):
    bucket = rig.far_bucket(provider, "probe")
    done = add_remote(rig.server, provider.name, rig.proxy.url, "--tenant", "default", "--bucket", bucket)
    said = done.stdout + done.stderr
    check_equal("PutObjectTagging" in said, "tagged" in provider.rejected_keys, f"a warning about tags in {said!r}")
    check_equal("ListObjectVersions" in said, not provider.lists_versions, f"a warning about versions in {said!r}")
    check_equal(list(rig.far.s3().list(bucket)), [], "what the probe has left")


def backup(rig, provider):
    server, name, bucket = rig.server, provider.name, rig.far_bucket(provider, "backup")
    must(server.s3().create_bucket(bucket))
    must(server.s3().put(bucket, "secret", os.urandom(300_000)))
    rig.add_backup(name, f"{name}/{bucket}", bucket)
    admin(server, "backup", "now", name, WAIT)
    admin(server, "backup", "verify", name, "--read", "100%")

    def packs():
        return [key for key in histories(rig.far.s3(), bucket) if key.startswith("packs/")]

    check(packs(), "the backup has no pack")
    order = json.loads(admin(server, "destroy", "bucket", bucket, "--confirm", bucket).stdout)["id"]
    purge = admin(server, "backup", "purge", order, WAIT, code=None)
    if provider.versioned and not provider.lists_versions:
        check_named(purge, "old versions")
        suspended = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
        must(put_document(rig.far.s3(), f"/{bucket}", "versioning", suspended))
        check_named(admin(server, "backup", "purge", order, WAIT, code=None), "old versions")
    else:
        check_equal((purge.returncode, packs()), (0, []), f"the exit code and the packs after a purge ({purge.stderr})")
    admin(server, "backup", "rm", name, "--yes")


def locked_backup(rig, provider):
    server, name, bucket = rig.server, f"{provider.name}-locked", rig.far_bucket(provider, "locked", lock=True)
    must(server.s3().create_bucket(bucket))
    must(server.s3().put(bucket, "kept", os.urandom(300_000)))
    added = rig.add_backup(name, f"{provider.name}/{bucket}", bucket, "--lock", "30d", code=0 if provider.locks else INVALID)
    if not provider.locks:
        check_named(added, "the target fails")
        return
    admin(server, "backup", "now", name, WAIT)
    admin(server, "backup", "rm", name, "--yes")
    packs = list(rig.far.s3().list(bucket, "packs/"))
    modes = {rig.far.s3().head(bucket, key).headers.get("x-amz-object-lock-mode") for key in packs}
    check_equal(modes, {"COMPLIANCE"}, "the lock modes of the packs")


def replication(rig, provider):
    here, there, bucket = rig.server.s3(), rig.far.s3(), rig.far_bucket(provider, "replica")
    versioned_bucket(here, bucket)
    must(put_rules(here, bucket, rule(f"{provider.name}:{bucket}")))
    checksum = base64.b64encode(hashlib.sha256(b"text").digest()).decode()
    objects = {ODD_KEY: {}, "tagged": {"x-amz-tagging": "k=v"}, "checksum": {"x-amz-checksum-sha256": checksum}}
    for key, headers in objects.items():
        must(here.put(bucket, key, b"text", headers))
    uploads = {"parts": [5 * MIB, 10]}
    if "uneven" in provider.rejected_keys:
        uploads["uneven"] = [5 * MIB, 5 * MIB + 1, 10]
    for key, sizes in uploads.items():
        must(here.multipart(bucket, key, [os.urandom(size) for size in sizes]))
    drain(rig.server, bucket, code=FAILED if provider.rejected_keys else 0)
    for key in (*objects, *uploads):
        rejected = key in provider.rejected_keys
        check_equal(status_of(here, bucket, key), "FAILED" if rejected else "COMPLETED", f"the status of {key}")
        if not rejected:
            check(must(there.get(bucket, key)).body == here.get(bucket, key).body, f"the replica of {key} differs")
            check_equal(tags_of(there, bucket, key), tags_of(here, bucket, key), f"the tags of {key}")


def fill_source(rig, provider):
    there, bucket = rig.far.s3(), rig.far_bucket(provider, "source")
    for key, content in ((ODD_KEY, b"old"), (ODD_KEY, b"new"), ("empty", b"")):
        must(there.put(bucket, key, content))
    must(there.multipart(bucket, "one-part", [b"part"]))
    return bucket


def start_import(rig, provider, bucket):
    return admin(rig.server, "import", "start", provider.name, "--tenant", "default", "--bucket", bucket, WAIT, code=None)


def check_imported(rig, bucket):
    theirs, ours = ({key: [version[0] for version in versions] for key, versions in histories(each.s3(), bucket).items()}
                    for each in (rig.far, rig.server))  # fmt: skip
    check_equal(ours, theirs, "the ETags of the imported versions")


def importing(rig, provider):
    bucket = fill_source(rig, provider)
    started = start_import(rig, provider, bucket)
    try:
        if provider.versioned and not provider.lists_versions:
            check_named(started, "versions")
            return
        check_equal(started.returncode, 0, f"the exit code of the import ({started.stdout}{started.stderr})")
        check_imported(rig, bucket)
        admin(rig.server, "import", "verify", provider.name, "--read", WAIT)
    finally:
        admin(rig.server, "import", "cancel", provider.name)


def unusable_remote(rig, provider):
    bucket = rig.far_bucket(provider, "probe")
    check_named(add_remote(rig.server, provider.name, rig.proxy.url, "--bucket", bucket, code=None), "the target fails")


def import_works_or_fails(rig, provider):
    add_remote(rig.server, provider.name, rig.proxy.url)
    bucket = fill_source(rig, provider)
    started = start_import(rig, provider, bucket)
    admin(rig.server, "import", "cancel", provider.name)
    if started.returncode == 0:
        check_imported(rig, bucket)
    else:
        check_named(started, "From a mock")


def plans():
    for provider in (providers.aws(), providers.b2(), providers.r2(), providers.wasabi(), providers.gcs(versioned=False)):
        yield provider, (remote, backup, locked_backup, replication, importing)
    yield providers.gcs(versioned=True), (remote, backup, importing)
    yield Provider("throttled", as_rule(providers.every_tenth(*providers.THROTTLED))), (remote, replication, importing)
    yield Provider("aws-no-list-right", as_rule(providers.missing_key_is_denied)), (unusable_remote,)
    redirect = error(301, "PermanentRedirect", "<Endpoint>elsewhere.invalid</Endpoint>")
    yield Provider("aws-wrong-endpoint", as_rule(lambda exchange: redirect if exchange.target != "/" else None)), (unusable_remote,)
    limited = once(providers.WASABI_RATE_LIMIT, lambda exchange: "versioning" in query_of(exchange))
    yield Provider("wasabi-rate-limit", as_rule(limited)), (import_works_or_fails,)
    no_settings = rejects_parameters(error(403, "AccessDenied"), "versioning", "lifecycle")
    yield Provider("r2-object-token", as_rule(no_settings), versioned=False), (import_works_or_fails,)
    no_checksums = providers.rejects_headers(providers.INVALID_ARGUMENT, "x-amz-checksum-")
    yield Provider("b2-no-checksums", as_rule(no_checksums)), (import_works_or_fails,)


def main(directory):
    failures = []
    with Server(directory / "far", drives=1) as far, Server(directory / "near", drives=1) as server, Meddler(far.port) as proxy:
        rig = Rig(server, far, proxy, str(Repository(directory).passphrase))
        for provider, cases in plans():
            proxy.rule = provider.rule
            for case in cases:
                say(f"{provider.name}: {case.__name__}")
                try:
                    case(rig, provider)
                except Failed as failure:  # one provider's failure must not hide those of the others
                    say(f"  {failure}")
                    failures.append(f"{provider.name}: {case.__name__}")
    check(not failures, ", ".join(failures))


run_test(main)
