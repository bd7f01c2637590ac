"""A recovery brings back a bucket's settings. Held lifecycle rules and incomplete disks stay so through the next recovery.
Arguments: the cases to run; by default all."""

import sys

from backed_up_site import GOOD, run_sites
from disk_api import failure
from operator_cli import admin, admin_json, problems
from outcome import check, check_equal, run_test, wait_until
from replication import must, put_document, versioned_bucket

EXPIRY = ("<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Date>2020-01-01T00:00:00Z</Date>"
          "</Expiration></Rule></LifecycleConfiguration>")
SETTINGS = {
    "ownershipControls": "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>",
    "policy": '{"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::full/x"}]}',
    "publicAccessBlock": "<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls>"
                         "</PublicAccessBlockConfiguration>",
    "cors": "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule>"
            "</CORSConfiguration>",
    "tagging": "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>",
    "website": "<WebsiteConfiguration><IndexDocument><Suffix>index</Suffix></IndexDocument></WebsiteConfiguration>",
    "requestPayment": "<RequestPaymentConfiguration><Payer>Requester</Payer></RequestPaymentConfiguration>",
    "encryption": "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms"
                  "</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>",
    "object-lock": "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                   "<Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>",
}


def setting(site, bucket, name):
    return site.disk.s3.request("GET", f"/{bucket}", [(name, "")])


def bucket_with_many_settings(site):
    versioned_bucket(site.disk.s3, "full", lock=True)
    for name, text in SETTINGS.items():
        must(put_document(site.disk.s3, "/full", name, text))
    before = {name: must(setting(site, "full", name)).body for name in SETTINGS}
    site.recover(site.last_backup())
    check_equal({name: setting(site, "full", name).body for name in SETTINGS}, before, "the settings")


def held_rules_are_backed_up(site):
    rules = must(setting(site, "team", "lifecycle")).body
    site.recover(site.last_backup())
    site.add_backup()
    site.recover(site.repository)
    check_equal(setting(site, "team", "lifecycle").status, 404, "the rules before they are enabled")
    admin(site.server, "backup", "restore", "enable-rules")
    check_equal(setting(site, "team", "lifecycle").body, rules, "the rules")


def recover_without_one_file(site):
    site.disk.fill(GOOD)
    intact = {pack.name for pack in site.last_backup().path.glob("packs/*-*/*")}
    site.disk.put("same", b"newest")
    damaged = site.last_backup()
    for pack in damaged.path.glob("packs/*-*/*"):
        if pack.name not in intact:
            pack.unlink()
    site.recover(damaged, code=10)


def incomplete_disk_stays_closed(site):
    first = site.repository
    recover_without_one_file(site)
    site.add_backup()
    site.replace_server()
    check("had not brought everything back" in site.repository.restore(site.server, "--dry-run", code=10).stdout, "the dry run")
    site.repository.restore(site.server, "--yes", "--wait", code=10)
    check_equal(failure(site.disk.call("GET", "nodes")), (503, "RestoreInProgress"), "the disk")
    check("RESTORE_INCOMPLETE" in problems(admin_json(site.server, "cluster", "status")), "health is silent")
    site.attach(first)
    site.restore("latest")
    site.check_settled({**GOOD, "same": b"newest"}, site.computer())


def lifecycle_waits_for_closed_disk(site):
    recover_without_one_file(site)
    s3 = site.disk.s3
    must(s3.create_bucket("witness"))
    for bucket in ("team", "witness"):
        must(put_document(s3, f"/{bucket}", "lifecycle", EXPIRY))
    for _ in range(2):
        must(s3.put("witness", "key", b"x"))
        wait_until(lambda: s3.head("witness", "key").status == 404, 60, "the rules have run")
    must(s3.head("team", "docs/edited"))
    admin(site.server, "health", "acknowledge", "RESTORE_INCOMPLETE")
    wait_until(lambda: s3.head("team", "docs/edited").status == 404, 60, "the rule applies to the open disk")


CASES = (bucket_with_many_settings, held_rules_are_backed_up, incomplete_disk_stays_closed, lifecycle_waits_for_closed_disk)

run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:], ["--lifecycle-interval", "1"]))
