"""A restore stays in force through what follows it: another recovery, a restore in place, or a folder that is added again.
Arguments: the cases to run; by default all."""

import shutil
import sys

from backed_up_site import AFTER, GOOD, LATER, change, files_of, left_out, run_sites
from disaster import flush, moment
from disk_api import DiskApi, failure
from operator_cli import admin, admin_json, problems
from outcome import check, check_equal, run_test, wait_until
from replication import must, put_document, versioned_bucket
from sync_mount import Mounted, need_mounts
from trio import Snapshot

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
    intact = {pack.name for pack in site.last_backup().path.glob("packs/*/*")}
    site.disk.put("same", b"newest")
    damaged = site.last_backup()
    for pack in damaged.path.glob("packs/*/*"):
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


def false_alarm(site):
    site.disk.fill({**GOOD, "gone/deep/file": b"gone", "moved/dropped": b"dropped", "both": b"1"})
    idle, busy, then = site.computer(), site.computer(), site.point()
    for path in ("gone", "moved/dropped"):
        site.disk.delete(path)
    site.disk.put("both", b"2")
    change(site, busy)
    backup = site.last_backup()
    site.recover(backup, "--at", then)
    new = site.computer()
    for computer in (idle, busy):
        computer.sync()
    work = {"more/work": b"more"}
    busy.write({**work, "both": b"3"})
    busy.sync()
    site.recover(backup)
    site.check_settled({**AFTER, "both": b"2"}, idle, new)
    check(not {"gone/", "moved/"} & set(site.disk.walk()), "a folder is back")
    busy.sync()
    copies = [path for path in site.disk.walk() if path.startswith("both (conflict")]
    check_equal(len(copies), 1, "the conflict copies of two independent edits")
    site.check_settled({**AFTER, **work, "both": b"2", copies[0]: b"3"}, busy, idle)


def fill_with_text_as_id(site):
    """Any 16 bytes are an id, so the client must read no meaning into them."""
    site.disk.do("mkdir", parent="root", name="docs", node=b" 000000000000099".hex())
    site.disk.fill(GOOD)


def check_only_prefix_left_out(site, laptop, folder):
    want = {path.replace("moved", folder): data for path, data in GOOD.items()}
    site.check_settled({**want, "new/deep/file": b"new", "same": b"lost"}, laptop)
    check_equal(left_out(laptop), {path: data for path, data in LATER.items() if "docs/" in path}, "what was set aside")


def prefix_after_a_recovery(site):
    fill_with_text_as_id(site)
    laptop, then, backup = site.computer(), site.point(), site.last_backup()
    site.disk.put("same", b"lost")
    change(site, laptop)
    site.recover(backup)
    site.attach(backup)
    site.restore(then, "--prefix", "docs/")
    check_only_prefix_left_out(site, laptop, "renamed")


def prefix_after_a_snapshot(site):
    fill_with_text_as_id(site)
    laptop, then = site.computer(), site.point()
    site.server.stop()
    snapshot = Snapshot(site.server.drives, site.fresh("snapshot"))
    site.server.start()
    site.disk.put("same", b"lost")
    change(site, laptop)
    site.server.kill()
    snapshot.put_back()
    site.server.start()
    site.restore(then, "--prefix", "docs/")
    check_only_prefix_left_out(site, laptop, "moved")


def restore_in_place_is_undone(site):
    site.disk.put("file", b"1")
    then, backup = site.point(), site.last_backup()
    site.disk.put("file", b"lost")
    laptop = site.computer()
    site.recover(backup)
    site.attach(backup)
    site.restore(then)
    site.restore("latest")
    site.check_settled({"file": b"lost"}, laptop)


def files_that_a_restore_in_place_deletes(site):
    site.disk.fill(GOOD)
    scanner, then = site.computer("--add-only"), site.point()
    scanner.write({"scans/1": b"scan", "sorted": b"deleted by a person"})
    scanner.sync()
    site.disk.delete("sorted")
    site.disk.put("note", b"evil")
    mover = site.computer()
    (mover.folder / "note").rename(mover.folder / "docs/note")
    site.restore(then)
    site.check_settled(GOOD, mover)
    check_equal(left_out(mover), {"docs/note": b"evil"}, "what was set aside")
    said = scanner.sync()
    check("scans/1" in said and "gabion-sync include" in said and "sorted" not in said, said)
    scanner.run("include", scanner.folder / "scans")
    scanner.sync()
    site.check_settled({**GOOD, "scans/1": b"scan"})


def removed_and_added_again(site):
    site.disk.fill(GOOD)
    behind, ahead, sender, then = site.computer(), site.computer(), site.computer("--upload-only"), site.point()
    mount = site.computer("--on-demand", make=Mounted)
    sender.write({"sent": b"later"})
    change(site, ahead, sender, mount)
    mount.tree()
    mount.stop()
    site.recover(site.repository, "--at", then)
    sender.sync()
    disk = f"{site.server.endpoint}/team", site.tenant.root
    for computer in (behind, ahead, sender, mount):
        computer.run("remove", computer.folder)
    behind.add(*disk)
    for computer in (ahead, sender, mount):
        check("must not come back" in computer.add(*disk, code=2), "the refusal")
    site.check_settled(GOOD, behind)
    check_equal(files_of(ahead.tree()), AFTER, "the removed folder")
    (sender.folder / ".gabion/last-sync").unlink()
    sender.add(*disk)
    site.check_settled({**GOOD, "sent": b"later"}, sender)


def shared_again(site):
    site.disk.fill(GOOD)
    bob, then = site.tenant.user("bob"), site.point()

    def share():
        site.disk.share("editor", user="bob", path="docs")
        return next(disk["name"] for disk in DiskApi.of(site.server, bob.s3.credentials).disks() if "--" in disk["name"])

    laptop = site.computer(disk=share(), key=bob.s3.credentials)
    change(site, laptop)
    site.recover(site.repository, "--at", then)
    laptop.run("remove", laptop.folder)
    check("must not come back" in laptop.add(f"{site.server.endpoint}/{share()}", bob.s3.credentials, code=2), "the refusal")


def replace_by_copy(computer, copy=None):
    copy = copy or shutil.copytree(computer.folder, computer.home / "copy")
    shutil.rmtree(computer.folder)
    copy.rename(computer.folder)


def folders_without_merge_bases(site):
    site.disk.fill(GOOD)
    copied, put_back, ignoring, unmarked = (site.computer() for _ in range(4))
    sender = site.computer("--upload-only")
    sender.write({"sent": b"good"})
    sender.sync()
    good, then = {**GOOD, "sent": b"good"}, site.point()
    sender.write({"sent": b"later"})
    site.disk.put("note", b"later")
    for computer in (sender, copied, put_back, ignoring, unmarked):
        computer.sync()
    earlier = shutil.copytree(put_back.folder, put_back.home / "earlier")
    site.recover(site.repository, "--at", then)
    (ignoring.folder / ".gabion/ignore").write_text("note\nsent\n")
    for computer in (put_back, ignoring, sender):
        computer.sync()
    (ignoring.folder / ".gabion/ignore").write_text("")
    for computer, copy in ((copied, None), (sender, None), (put_back, earlier)):
        replace_by_copy(computer, copy)
    sender.says("gabion-sync include", "run", "--once")
    site.check_settled(good, copied, put_back, ignoring)
    for computer in (copied, put_back, ignoring):
        check_equal(left_out(computer), {"note": b"later", "sent": b"later"}, "what was set aside")
    (copied.folder / ".gabion/left-out/note").rename(copied.folder / "note")
    site.check_settled({**good, "note": b"later"}, copied)
    sender.run("include", sender.folder / "sent")
    sender.sync()
    check_equal(site.disk.read("sent"), b"later", "the included file")
    shutil.rmtree(unmarked.folder / ".gabion")
    check("must not come back" in unmarked.add(f"{site.server.endpoint}/team", site.tenant.root, code=2), "the refusal")


def copied_after_a_restore_in_place(site):
    site.disk.fill(GOOD)
    laptop, then = site.computer(), site.point()
    for path in ("same", "note"):
        site.disk.put(path, b"later")
    laptop.sync()
    site.restore(then)
    replace_by_copy(laptop)
    site.check_settled(GOOD, laptop)


def time_after_the_last_change(site):
    site.disk.fill(GOOD)
    flush(site.server)
    laptop, then, backup = site.computer(), moment(), site.last_backup()
    change(site, laptop)
    site.recover(backup, "--at", then)
    site.check_settled(GOOD, laptop)
    site.attach(backup)
    check("has no change after" in str(site.restore(then)["notes"]), "the note on the time is missing")
    admin(site.server, "backup", "restore", "main", "--tenant", "acme", "--bucket", "team", "--in-place",
          "--at", "2099-01-01", code=2)


def dry_run_knows_the_history(site):
    site.disk.put("file", b"good")
    then, backup = site.point(), site.last_backup()
    site.recover(backup)
    site.disk.put("file", b"evil")
    for pack in backup.path.glob("packs/*/*"):
        pack.unlink()
    site.attach(backup)
    site.restore(then, "--dry-run")
    site.restore(then)
    site.check_settled({"file": b"good"})


CASES = (bucket_with_many_settings, held_rules_are_backed_up, incomplete_disk_stays_closed, lifecycle_waits_for_closed_disk,
         false_alarm, prefix_after_a_recovery, prefix_after_a_snapshot, restore_in_place_is_undone,
         files_that_a_restore_in_place_deletes, removed_and_added_again, time_after_the_last_change, dry_run_knows_the_history,
         folders_without_merge_bases, copied_after_a_restore_in_place, shared_again)

need_mounts()
run_test(lambda directory: run_sites(directory, CASES, sys.argv[1:], ["--lifecycle-interval", "1"]))
