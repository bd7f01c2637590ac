"""Invitations, password resets, recovery codes, sessions and the approval of devices."""

import json
import secrets
import subprocess
from concurrent.futures import ThreadPoolExecutor

from console_api import Console
from disaster import Repository
from disk_api import failure, parsed
from operator_cli import admin
from outcome import at_end, check, check_equal, run_test, say, wait_until
from people import ACCEPTED, REJECTED, Office, home, works
from s3 import xml_text
from server import Server
from shifted import DAY, SharedShift
from sync_client import Computer
from totp import add_second_factor

PASSWORD, OTHER = "Correct-horse-1", "Battery-staple-2"
DENIED, INVALID = (403, "AccessDenied"), (400, "InvalidArgument")


def link(office, verb, name):
    address, _, token = office.command("user", verb, name).stdout.strip().partition("#/welcome/")
    check_equal(address, f"{office.server.admin_endpoint}/console/", "the link's address")
    return token


def is_open(office, token):
    return Console(office.server.admin_port).send("POST", "password-link", {"token": token}).ok


def redeem(office, token, password=PASSWORD):
    return failure(Console(office.server.admin_port).send("POST", "password-link/redeem", {"token": token, "password": password}))


def join(office, name):
    check_equal(redeem(office, link(office, "invite", name)), ACCEPTED, "an invitation")
    return office.browser(name, PASSWORD)


def set_policy(office, user, effect, action):
    policy = {"Version": "2012-10-17", "Statement": {"Effect": effect, "Action": action, "Resource": "*"}}
    office.admin("policy", "put-inline", effect, json.dumps(policy), "--user", user)


class Applicant:
    """A device that waits for its approval."""

    def __init__(self, office):
        self.office, self.body = office, {"secret": secrets.token_hex(32), "device": "laptop"}
        pending = parsed(self.poll())
        self.digest, self.code = pending["url"].split("/")[-2], pending["code"]

    def poll(self, **changed):
        return self.office.api.request("POST", "login", self.body | changed, signed=False)

    def approve(self, browser, **changed):
        return failure(browser.send("POST", "devices/approve", {"digest": self.digest, "code": self.code, "name": "mine"} | changed))


def invitations(office):
    replaced, token = link(office, "invite", "ann"), link(office, "invite", "ann")
    office.refuses("invite the user", "user", "reset", "ann")
    office.refuses("letters, digits", "user", "invite", "a b")
    for wrong in (replaced, token[:-1], "", office.name + "."):
        check_equal(redeem(office, wrong), DENIED, f"the token {wrong!r}")
    check_equal([redeem(office, token, weak) for weak in ("", "short")], [INVALID] * 2, "weak passwords")
    with ThreadPoolExecutor() as pool:
        check_equal(sorted(pool.map(lambda _: redeem(office, token), range(3))), [ACCEPTED, DENIED, DENIED], "three uses at once")
    browser = office.browser("ann", PASSWORD)
    home(office.with_key(browser.must("POST", "devices", {"name": "phone"}))).put("first", b"file")
    office.refuses("reset it", "user", "invite", "ann")

    token = link(office, "reset", "ann")
    check(browser.session(), "an unused link ends a session")
    check_equal(redeem(office, token, OTHER), ACCEPTED, "a reset")
    check_equal((browser.session(), office.attempt("ann", PASSWORD)), (None, REJECTED), "the old session and password")
    check_equal(len(office.browser("ann", OTHER).must("GET", "sessions")["sessions"]), 1, "the sessions after a reset")
    for steps in (["passwd"], ["disable", "enable"], ["delete", "create"]):
        token = link(office, "reset", "ann")
        for verb in steps:
            office.command("user", verb, "ann", *(["--yes"] if verb == "delete" else []))
        check_equal(redeem(office, token), DENIED, f"a link after {steps}")
    log = wait_until(lambda: "/redeem" in (text := admin(office.server, "audit", "export").stdout) and text, 30, "it is audited", step=0.3)
    check(replaced not in log + office.server.log_path.read_text(), "a token is in a log")


def administrators(office):
    helper, boss = join(office, "helper"), join(office, "boss")
    reset, disable = {"UserName": "boss", "Link": "true"}, {"UserName": "boss", "Status": "Inactive"}
    check_equal([helper.iam("UpdateLoginProfile", **reset).status, helper.iam("UpdateUser", **disable).status], [403, 403], "no rights")
    set_policy(office, "helper", "Allow", "iam:*")
    check(helper.iam("UpdateUser", **disable).ok and not boss.session(), "a disabled user has a session")
    office.iam("UpdateUser", UserName="boss", Status="Active")
    token = xml_text(helper.iam("UpdateLoginProfile", **reset).body, "LinkToken")
    check(is_open(office, token), "an administrator's link")
    set_policy(office, "helper", "Deny", "iam:UpdateLoginProfile")
    check_equal([helper.iam(f"{verb}LoginProfile", **reset).status for verb in ("Update", "Create")], [403, 409], "with a Deny")
    check_equal(redeem(office, token), DENIED, "the link of an administrator who has lost the right")
    set_policy(office, "helper", "Deny", "iam:CreateGroup")
    token = xml_text(helper.iam("UpdateLoginProfile", **reset).body, "LinkToken")
    office.admin("user", "disable", "helper")
    check_equal(redeem(office, token), DENIED, "the link of a disabled administrator")


def recovery_codes(office):
    browser = join(office, "ann")
    check_equal(failure(browser.send("POST", "recovery-codes", {})), INVALID, "codes without a second factor")
    device, _ = add_second_factor(browser, "ann", "first")
    replaced, codes = (browser.must("POST", "recovery-codes", {})["codes"] for _ in range(2))
    redeem(office, link(office, "reset", "ann"), OTHER)
    for password, code in ((OTHER, ""), (OTHER, replaced[0]), (PASSWORD, codes[0])):
        check_equal(office.attempt("ann", password, code), REJECTED, f"{password} with {code!r}")
    browser = office.browser("ann", OTHER, codes[0].upper().replace("-", " "))
    check_equal((office.attempt("ann", OTHER, codes[0]), browser.must("GET", "recovery-codes")), (REJECTED, {"unused": 9}), "a used code")
    browser.iam("DeactivateMFADevice", **device)
    add_second_factor(browser, "ann", "second")
    check_equal(office.attempt("ann", OTHER, codes[1]), REJECTED, "a code of a removed second factor")
    set_policy(office, "ann", "Deny", "iam:EnableMFADevice")
    check_equal(failure(browser.send("POST", "recovery-codes", {})), DENIED, "codes against a Deny")


def sessions(office):
    bob, first, second, third = join(office, "bob"), join(office, "ann"), *(office.browser("ann", PASSWORD) for _ in range(2))
    listed = first.must("GET", "sessions")["sessions"]
    check_equal([(each["address"], each["current"]) for each in listed], [("127.0.0.1", n == 0) for n in range(3)], "the list")
    check_equal(failure(bob.send("POST", "sessions/end", {"id": listed[1]["id"]})), INVALID, "another user's session")
    first.must("POST", "sessions/end", {"id": listed[1]["id"]})
    check_equal((second.session(), len(third.must("GET", "sessions")["sessions"])), (None, 2), "after one has ended")
    applicant = Applicant(office)
    check_equal(applicant.approve(third), ACCEPTED, "an approval")
    first.must("POST", "sessions/end-all", {})
    check_equal([bool(each.session()) for each in (first, third, bob)], [False, False, True], "after all have ended")
    check_equal(applicant.poll().status, 202, "the approval of an ended session")


def approvals(office):
    browser, applicant, root = join(office, "ann"), Applicant(office), Console(office.server.admin_port)
    root.sign_in(access_key=office.root.access_key, secret_key=office.root.secret_key)
    for wrong in ({"code": Applicant(office).code}, {"code": ""}, {"digest": "12"}, {"name": "\n"}):
        check_equal(applicant.approve(browser, **wrong), INVALID, f"an approval with {wrong}")
    check_equal((applicant.approve(root), applicant.poll().status, applicant.poll(secret="12").status), (DENIED, 202, 400), "refusals")
    applicant.approve(browser, code=applicant.code.upper())
    check_equal(applicant.poll(secret=applicant.digest).status, 202, "the digest in place of the secret")
    key = parsed(applicant.poll())
    check_equal((key["device"], works(office.with_key(key)), applicant.poll().status), ("mine", True, 202), "the key, once")
    applicant.approve(browser)
    set_policy(office, "ann", "Deny", "iam:CreateAccessKey")
    attempts = [failure(applicant.poll()), applicant.approve(browser), failure(browser.send("POST", "devices", {"name": "a"}))]
    check_equal(attempts, [DENIED] * 3, "devices against a Deny")


def sync_client(office):
    browser, computer = join(office, "ann"), Computer(office.server.directory / "computer")
    opener, opened = computer.home / "xdg-open", computer.home / "opened"
    opener.write_text(f'#!/bin/sh\necho "$1" > {opened}\n')
    opener.chmod(0o755)
    login = computer.spawn("login", "--browser", office.server.endpoint, environment={"DISPLAY": "none", "PATH": f"{computer.home}:/usr/bin"},
                           stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    at_end.append(login.kill)
    _, url, code = (login.stderr.readline().split()[-1] for _ in range(3))
    wait_until(lambda: opened.exists() and opened.read_text() == url + "\n", 30, "the browser is opened")
    browser.must("POST", "devices/approve", {"digest": url.split("/")[-2], "code": code, "name": "laptop"})
    check(f"Logged in as {office.name}/ann" in login.communicate(timeout=60)[0], "the client is not signed in")
    computer.says("home-ann", "disks")


def restore(office):
    token, repository = link(office, "invite", "ann"), Repository(office.server.directory / "backup")
    repository.add(office.server, "--tenant", office.name)
    redeem(office, token)
    with Server(office.server.directory / "new", drives=1) as office.server:
        repository.restore(office.server, "--yes", "--wait")
        check_equal((office.states(), redeem(office, token)), ({"ann": "enabled"}, DENIED), "a used link after a restore")


def expiry(office, clock):
    applicant = Applicant(office)
    check_equal(applicant.approve(join(office, "ann")), ACCEPTED, "an approval")
    tokens = [link(office, "reset", "ann"), link(office, "invite", "bob")]
    for shift, expected in ((400, [True, True]), (2 * DAY, [False, True]), (8 * DAY, [False, False])):
        clock.set(shift)
        wait_until(lambda expected=expected: [is_open(office, token) for token in tokens] == expected, 30, f"the links after {shift} s")
        check_equal(applicant.poll().status, 202, "an expired approval")
    root = Console(office.server.admin_port)
    root.sign_in(access_key=office.root.access_key, secret_key=office.root.secret_key)
    token = xml_text(root.iam("UpdateLoginProfile", UserName="ann", Link="true").body, "LinkToken")
    check(is_open(office, token), "a link cannot be used while the clock is ahead")
    clock.set(400)
    wait_until(lambda: not is_open(office, token), 30, "a link from the future ends")


def body(directory):
    clock = SharedShift(directory / "shift")
    with Server(directory / "server", drives=1, environment=clock.environment) as server:
        for case in (invitations, administrators, recovery_codes, sessions, approvals, sync_client, restore):
            say(case.__name__)
            case(Office(server, case.__name__.replace("_", "-")))
        expiry(Office(server, "expiry"), clock)


if __name__ == "__main__":
    run_test(body)
