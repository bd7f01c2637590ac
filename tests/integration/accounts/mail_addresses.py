"""Users sign in with a confirmed mail address, and administrators see and correct it."""

import re

from console_api import Console
from disk_api import failure
from mail import MailServer
from outcome import check, check_equal, run_test, say
from people import ACCEPTED, REJECTED, Office, works
from server import Server

PASSWORD = "Correct horse 1"
ADMINISTRATOR = "arn:aws:iam::aws:policy/AdministratorAccess"


def accept(office, invitation):
    token, code = invitation.link.partition("/welcome/")[2].split("/")
    form = {"token": token, "password": PASSWORD, "mail_code": code}
    return Console(office.server.admin_port).send("POST", "password-link/redeem", form)


def join(office, mail, name, address):
    office.command("user", "invite", name, "--email", address)
    check(accept(office, mail.next()).ok, f"{name} cannot accept the invitation")


def address_of(console, user):
    answer = console.iam("GetUser", UserName=user)
    check(answer.ok, f"GetUser: {answer}")
    return re.findall(r"<Email(?:Confirmed)?>([^<]*)", answer.body.decode())


def signing_in(office, mail):
    join(office, mail, "ann", "Ann.OBrien@firm.test")
    for typed in ("Ann.OBrien@firm.test", " ann.obrien@FIRM.test "):
        check_equal(office.browser(typed, PASSWORD).session()["user"], "ann", f"who signs in as {typed!r}")
    check(works(office.device("ann.obrien@firm.test", PASSWORD)), "a device cannot sign in with the address")
    check_equal(office.attempt("ann.obrien@firm.test", "Wrong horse 1"), REJECTED, "a wrong password")
    check_equal(Office(office.server, "other").attempt("ann.obrien@firm.test", PASSWORD), REJECTED, "another tenant")


def namesakes(office, mail):
    for name in ("bob", "rob"):
        join(office, mail, name, "desk@firm.test")
    check_equal(office.attempt("desk@firm.test", PASSWORD), REJECTED, "an address of two users")
    office.command("user", "disable", "bob")
    check_equal(office.browser("desk@firm.test", PASSWORD).session()["user"], "rob", "the user who is left")
    office.user("desk@firm.test")
    office.set_password("desk@firm.test", PASSWORD)
    check_equal(office.browser("desk@firm.test", PASSWORD).session()["user"], "desk@firm.test", "a name comes first")


def guessing(office, mail):
    join(office, mail, "cleo", "cleo@firm.test")
    for number in range(5):
        typed = ("cleo", "cleo@firm.test")[number % 2]
        check_equal(office.attempt(typed, f"Guess number {number}"), REJECTED, "a guess")
    for typed in ("cleo", "CLEO@firm.test"):
        check_equal(office.attempt(typed, PASSWORD), (403, "SlowDown"), f"{typed} after five guesses under both names")


def correcting(office, mail):
    join(office, mail, "olga", "olga@firm.test")
    office.iam("AttachUserPolicy", UserName="olga", PolicyArn=ADMINISTRATOR)
    olga, ann = office.browser("olga", PASSWORD), office.browser("ann", PASSWORD)
    office.command("user", "invite", "dora", "--email", "dora@frim.test")
    astray = mail.next()
    check_equal(address_of(olga, "dora"), ["dora@frim.test", "false"], "the mistyped address")
    for action, fields in (("GetUser", {}), ("UpdateLoginProfile", {"Email": "ann@firm.test"})):
        check_equal(ann.iam(action, UserName="dora", **fields).status, 403, f"{action} by a colleague")
    for fields in ({"Email": "dora"}, {"Email": "dora@firm.test", "Password": PASSWORD}):
        check_equal(olga.iam("UpdateLoginProfile", UserName="dora", **fields).status, 400, f"the status for {fields}")
    check(olga.iam("UpdateLoginProfile", UserName="dora", Email="dora@firm.test").ok, "the correction failed")
    check_equal(failure(accept(office, astray)), (403, "AccessDenied"), "the link that a stranger has")
    check(olga.iam("CreateLoginProfile", UserName="dora", Link="true").ok, "the new invitation failed")
    invitation = mail.next()
    check(invitation.to == "dora@firm.test" and accept(office, invitation).ok, f"the new invitation: {invitation}")
    check_equal(address_of(olga, "dora"), ["dora@firm.test", "true"], "the address after the invitation")

    say("a new address signs in only once its user has confirmed it")
    check(olga.iam("UpdateLoginProfile", UserName="dora", Email="lee@firm.test").ok, "the change failed")
    told = {each.to: each for each in mail.take(2)}
    check_equal(sorted(told), ["dora@firm.test", "lee@firm.test"], "who is told")
    for typed in told:
        check_equal(office.attempt(typed, PASSWORD), REJECTED, f"{typed} before the confirmation")
    office.browser("dora", PASSWORD).must("POST", "contact/confirm", {"code": told["lee@firm.test"].link.rpartition("/")[2]})
    check_equal(office.attempt("lee@firm.test", PASSWORD), ACCEPTED, "the confirmed address")
    check(olga.iam("UpdateLoginProfile", UserName="dora", Email="").ok, "the removal failed")
    check_equal(address_of(olga, "dora"), [], "the removed address")


def body(directory):
    mail = MailServer(directory / "mail")
    with Server(directory / "server", drives=1, arguments=["--web-url", "http://files.test"]) as server:
        mail.set_up(server, "1s")
        office = Office(server, "acme")
        for case in (signing_in, namesakes, guessing, correcting):
            say(case.__name__)
            case(office, mail)


if __name__ == "__main__":
    run_test(body)
