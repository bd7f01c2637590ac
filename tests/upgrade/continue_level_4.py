"""Continues, with the program under test, what record_level_4.py left unfinished or changeable on a drive set."""

import json
import re

from answers import send_console
from console_api import Console
from continue_level_2 import disk_of
from disk_api import parsed
from disk_tenant import succeeds
from drive_set import REFUSED, SECONDS
from link_visitor import Visitor
from mail import OPERATORS
from outcome import check, check_equal, wait_until
from record_level_1 import PASSWORD, WAIT
from record_level_2 import signed_in
from record_level_4 import ALARM_TOKEN, IN_PARTS, QUOTA, ROTATED, STUDIO
from s3 import Credentials
from shifted import DAY


def before_take_over(drives):
    """A take-over changes the repository's token, which the backup takes for another drive."""
    check_equal(drives.admin("backup", "status", ROTATED)["state"], "ejected", "the state of the ejected backup")


def after_take_over(receivers):
    """Before `upgrade finish`."""

    def has_queued_alarm():
        by_mail = any(mail.to == OPERATORS and "REPAIR_PAUSED" in mail.text for mail in receivers.mail.received)
        return by_mail and any(b"REPAIR_PAUSED" in call.body for call in receivers.calls("/alarms"))

    wait_until(has_queued_alarm, SECONDS, "the queued alarm arrives by mail and at the webhook", step=0.2)
    tokens = {call.headers["authorization"] for call in receivers.calls("/alarms")}
    check_equal(tokens, {f"Bearer {ALARM_TOKEN}"}, "the token at the webhook")
    wait_until(lambda: receivers.calls("/heartbeat"), SECONDS, "the heartbeat arrives", step=0.2)
    wait_until(lambda: receivers.mail_to("late") and receivers.mail_to("wei"), SECONDS, "the queued notices arrive", step=0.2)


def use_accounts(drives, manifest, receivers):
    token, code = receivers.mail_to("late")[0].link.split("/")[-2:]
    console = Console(drives.servers[-1].admin_port)
    console.must("POST", "password-link/redeem", {"token": token, "password": PASSWORD, "mail_code": code})
    signed_in(drives, "ida", tenant="studio").must("POST", "contact/confirm", manifest["live"]["address"])
    for user in ("late", "ida"):
        check(drives.admin("user", "show", *STUDIO, user)["emailConfirmed"], f"the address of {user} is not confirmed")
    for tenant, stays in (("studio", True), ("strict", False)):
        cookie = succeeds(console.sign_in(tenant=tenant, user="ida", password=PASSWORD, stay=True)).headers["set-cookie"]
        check_equal(f"Max-Age={30 * DAY}" in cookie, stays, f"whether a user of {tenant} stays signed in")
    operates = [signed_in(drives, user, tenant="default").send("GET", "admin/cluster").ok for user in ("otto", "nora")]
    check_equal(operates, [True, False], "whether an operator and another user see the cluster")
    subjects = [mail.subject for mail in receivers.mail_to("wei")]
    check(all("共享" in subject for subject in subjects), f"Wei must get only the notice of the share, in Chinese: {subjects}")


def complete_upload(drives, manifest):
    ticket = manifest["live"]["ticket"]
    parsed(Visitor(drives.servers[-1], ticket).request("POST", "parts", json.dumps([ticket["etag"]]), upload=ticket["upload"]))
    contents = disk_of(drives, manifest, "studio", "reception").contents()
    files = {re.sub(r" \(\w+\)", "", path): data for path, data in contents.items() if data is not None}
    check_equal(files, {"inbox/Vera/Trip/film": IN_PARTS}, "the visitor's upload, without the tag in its folder's name")


def continue_ejected_backup(drives, manifest):
    disk_of(drives, manifest, "studio", "renamed").put("new", b"new")
    drives.admin("backup", "now", ROTATED, WAIT)
    drives.admin("backup", "restore", ROTATED, *STUDIO, "--bucket", "renamed", "--to", "returned", "--at", "latest", WAIT)
    contents = disk_of(drives, manifest, "studio", "returned").contents()
    check_equal(contents, {"final": b"good", "new": b"new"}, "the files from the repository that was ejected")


def bind_quota(drives, manifest):
    """A limit without a stored ceiling binds the tenant once the operator has set it again."""
    quota, tenant = ("quota", "set", *STUDIO, "--user", "wei", "--bytes"), Credentials(*manifest["keys"]["studio"])
    drives.admin(*quota, str(2 * QUOTA), credentials=tenant)
    drives.admin(*quota, str(QUOTA))
    check_equal(drives.run(*quota, str(2 * QUOTA), credentials=tenant).returncode, REFUSED, "the tenant raises the quota again")


def after_restart(drives, manifest, receivers):
    """What changes the recorded answers, and so comes after their last comparison."""
    use_accounts(drives, manifest, receivers)
    complete_upload(drives, manifest)
    continue_ejected_backup(drives, manifest)
    if manifest["level"] == 4:
        bind_quota(drives, manifest)


def check_sessions(drives, manifest):
    """Starts the stopped nodes two days later, and stops them."""
    drives.set_shift(drives.shift + 2 * DAY)
    drives.start()
    sessions, server = manifest["live"]["sessions"], drives.servers[0]
    valid = {name: send_console({"route": "sessions", **each}, "GET", server, None).ok for name, each in sessions.items()}
    check_equal(valid, {"shortened": False, "long": True}, "which sessions last for two days")
    drives.stop()
