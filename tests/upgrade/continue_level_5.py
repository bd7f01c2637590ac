"""Continues, with the program under test, what record_level_5.py left unfinished or changeable on a drive set."""

from continue_level_1 import content
from disk_tenant import succeeds
from drive_set import LEAVER, NOT_FOUND, REFUSED, SECONDS
from nextcloud_api import Upload
from outcome import check, check_equal, wait_until
from record_level_5 import BUCKET_BYTES, CHUNKED, CUSTOMER, DEFAULT_BYTES, FOLDERS, app_of
from s3 import Credentials


def after_start(drives, receivers):
    wait_until(lambda: drives.run("tenant", "show", LEAVER).returncode == NOT_FOUND, SECONDS, "the tenant is deleted", step=0.3)
    (mail,) = wait_until(lambda: receivers.mail_to("paul"), SECONDS, "the queued letter arrives", step=0.2)
    check("password" in mail.subject, f"the letter is not about the changed password: {mail}")


def use_limits(drives, manifest):
    quota, tenant = ("quota", "set", *CUSTOMER, "--bucket", "photos", "--bytes"), Credentials(*manifest["keys"]["customer"])
    codes = [drives.run(*quota, str(BUCKET_BYTES + change), credentials=tenant).returncode for change in (1, -1, 0)]
    check_equal(codes, [REFUSED, 0, 0], "the tenant raises the operator's quota, lowers it, and sets it back")
    drives.admin("tenant", "create", "newcomer")
    drives.admin("user", "create", *CUSTOMER, "newcomer")
    for scope in (("--tenant", "newcomer"), (*CUSTOMER, "--user", "newcomer")):
        check(str(DEFAULT_BYTES) in drives.run("--bytes", "quota", "get", *scope).stdout, f"{scope} lacks the default quota")


def use_tenants(drives, manifest):
    receipt = drives.admin("tenant", "delete", LEAVER, "--with-data", "--confirm", LEAVER)
    check_equal((receipt["tenant"], receipt["bytes"]), (LEAVER, len(b"last")), "the receipt of the recorded deletion")
    drives.admin("tenant", "resume", "debtor")
    client = drives.client(manifest["keys"]["debtor"])
    wait_until(lambda: client.put("unpaid", "new", b"new").ok, SECONDS, "the resumed tenant can write", step=0.1)


def complete_upload(drives, manifest):
    app, chunk = app_of(drives, manifest["live"]["app"]), content(manifest, "chunk")
    before = [app.entry(folder)["d:getetag"] for folder in FOLDERS]
    upload = Upload(app, "unfinished", {"destination": app.url(CHUNKED)})
    check_equal(upload.chunks(), {1: len(chunk)}, "the recorded chunks")
    succeeds(upload.put("2", b"end"))
    succeeds(upload.finish(CHUNKED))
    check_equal(app.request("GET", CHUNKED).body, chunk + b"end", "the file of the chunked upload")
    changed = [folder for folder, etag in zip(FOLDERS, before, strict=True) if app.entry(folder)["d:getetag"] != etag]
    check_equal(changed, ["Photos/", "Photos/2026/"], "the folders with a new ETag")


def after_restart(drives, manifest):
    """What changes the recorded answers, and so comes after their last comparison."""
    for step in (use_limits, use_tenants, complete_upload):
        step(drives, manifest)
    for remote in ("in-host", "own-domain"):
        drives.admin("remote", "check", remote, "--bucket", "hosted")
