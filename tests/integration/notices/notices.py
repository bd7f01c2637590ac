"""Mail to users: invitations, confirmed addresses, shares, uploads, quotas and forgotten passwords."""

import base64
import json
import time

from console_api import Console
from disk_api import DiskApi, failure
from link_visitor import new_link
from mail import OPERATORS, MailServer
from minio_admin import MinioAdmin
from operator_cli import admin, problems, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from people import ACCEPTED, Office, home
from pictures import png
from s3 import S3, Credentials
from server import ROOT, Server
from totp import one_time_code

PASSWORD, NEW_PASSWORD = "Correct horse 1", "Battery staple 2"
WEB = "http://files.test"
HOSTILE = "Q3 <b>=?UTF-8?Q?x?= 报价\u202e"
DELAY = 1


class Site:
    def __init__(self, server, mail):
        self.server, self.mail, self.office = server, mail, Office(server, "acme")
        self.consoles, self.clients, self.askers, self.requests = {}, {}, 0, 0

    def join(self, name, *more):
        printed = self.office.command("user", "invite", name, "--email", f"{name}@firm.test", *more).stdout.strip()
        invitation = self.mail.next()
        token, code = invitation.link.removeprefix(f"{WEB}/console/#/welcome/").split("/")
        check(printed.endswith(token) and invitation.to == f"{name}@firm.test", f"the invitation: {invitation}")
        Console(self.server.admin_port).must("POST", "password-link/redeem", {"token": token, "password": PASSWORD, "mail_code": code})
        self.consoles[name] = self.office.browser(name, PASSWORD)
        key = self.office.json("key", "create", name)
        self.clients[name] = DiskApi.of(self.server, Credentials(key["accessKey"], key["secretKey"]))
        return invitation

    def forget(self, user, host="127.0.0.1", is_same_asker=False):
        """Each request has another address, and each asker another /64."""
        self.askers += not is_same_asker
        self.requests += 1
        connection = S3("127.0.0.1", self.server.admin_port, None)
        headers = {"x-forwarded-for": f"2001:db8:0:{self.askers}::{self.requests}", "x-forwarded-proto": "https"}
        return Console(self.server.admin_port, connection, host).send("POST", "forgot-password", {"tenant": "acme", "user": user}, headers)

    def check_told(self, address, what):
        told = self.mail.next()
        check(told.to == address and f"Your {what} at" in told.subject and "was changed" in told.text, f"the {what}: {told}")

    def check_silence(self, when):
        time.sleep(4 * DELAY)
        self.mail.check_empty(when)


def invitations(site):
    root = Console(site.server.admin_port)
    root.must("POST", "session", {"access_key": site.office.root.access_key, "secret_key": site.office.root.secret_key})
    root.must("PUT", "organization", {"name": 'Acme, "Ltd" <x@y>', "logo": "data:image/png;base64," + base64.b64encode(png()).decode()})
    invitation = site.join("ann", "--display-name", "Ann <i>Lee</i>")
    (sender,) = invitation.message["from"].addresses
    check_equal((sender.display_name, sender.addr_spec), ('Acme, "Ltd" <x@y>', "gabion@firm.test"), "the sender")
    check_equal([part.get_content() for part in invitation.message.walk() if part.get_content_maintype() == "image"], [png()], "the logo")
    check("邀请" in site.join("wei", "--language", "zh").subject, "the language")
    site.join("bob")
    check_equal(site.office.json("user", "show", "bob")["emailConfirmed"], True, "the state of the address")


def shares(site):
    disk = home(site.clients["ann"])
    for folder in (HOSTILE, "Second", "Brief"):
        disk.mkdir(folder)
    disk.share("reader", user="wei", path=HOSTILE)
    told = site.mail.next()
    shown = HOSTILE.replace("\u202e", "\ufffd")
    check_equal((told.to, told.subject), ("wei@firm.test", f"Ann <i>Lee</i> 与你共享了“{shown}”"), "the notice")
    check("<b>" not in told.message.get_body(("html",)).get_content(), "a name has become markup")
    check(told.link.startswith(f"{WEB}/console/#/shared/"), f"the link: {told}")

    site.office.command("group", "create", "staff")
    for name in ("ann", "bob", "wei"):
        site.office.command("group", "add", "staff", name)
    site.consoles["wei"].must("POST", "contact", {"shares": False})
    disk.share("editor", user="wei", path=HOSTILE)
    site.mail.stop()
    disk.share("reader", group="staff", path="Second")
    disk.share("reader", user="bob", path="Brief")
    check("bob@firm.test" in problems(wait_code(site.server, "MAIL_FAILING"))["MAIL_FAILING"], "health does not say what waits")
    disk.must("DELETE", "members", user="bob", path="Brief")
    site.server.restart()
    for client in (*(each.s3 for each in site.clients.values()), *(each.connection for each in site.consoles.values()), site.office.api.s3):
        client.close()
    site.mail.start()
    told = site.mail.next()
    check(told.to == "bob@firm.test" and "Second" in told.subject and "Brief" not in told.text, f"what Bob may see by now: {told}")
    site.check_silence("for a new role, the sharer, and a user who wants none")


def uploads(site):
    disk = home(site.clients["ann"])
    disk.mkdir("Inbox")
    visitor = new_link(site.server, disk, "Inbox", "upload")
    admin(site.server, "alarm", "delay", "5s")
    for number in range(25):
        check(visitor.upload(f"scan {number}.pdf", b"x").ok, "the upload failed")
    told = site.mail.next()
    admin(site.server, "alarm", "delay", f"{DELAY}s")
    check_equal((told.to, told.subject), ("ann@firm.test", "25 files arrived through your upload link"), "the notice")
    check("My files/Inbox/scan 0.pdf" in told.text and "and 5 more" in told.text, f"the list: {told}")


def quotas(site):
    site.office.command("quota", "set", "--user", "bob", "--bytes", "100000")
    site.office.command("quota", "set", "--bucket", "team", "--bytes", "100000")
    team = site.office.api.create("team")
    team.put("large", bytes(50_000))
    team.must("PUT", "members", {"user": "wei", "role": "manager"})
    home(site.clients["bob"]).put("large", bytes(95_000))
    told = site.mail.next()
    check(told.to == "bob@firm.test" and "nearly full" in told.subject, f"a user's quota: {told}")
    team.put("larger", bytes(45_000))
    told = site.mail.next()
    check(told.to == "wei@firm.test" and "team" in told.text, f"a disk's quota: {told}")
    home(site.clients["bob"]).put("more", bytes(1000))
    site.check_silence("about a quota that was reported")

    site.office.command("quota", "set", "--user", "wei", "--bytes", "100000")
    own = home(site.clients["wei"])

    def is_refused():
        return own.s3.request("POST", f"/{own.name}/film", [("uploads", "")], headers={"x-gabion-size": "200000"}).status == 403
    wait_until(is_refused, 30, "the quota holds")
    told = site.mail.next()
    check(told.to == "wei@firm.test" and told.subject == "配额不足，上传被拒绝", f"a refusal: {told}")
    check(is_refused(), "the same upload is refused again")
    site.check_silence("about a refusal that was reported")


def addresses(site):
    bob = site.consoles["bob"]
    check_equal(bob.send("POST", "contact", {"address": "thief@else.test"}).status, 403, "a new address without the password")
    site.mail.unknown.add("bbo@firm.test")
    bob.must("POST", "contact", {"address": "bbo@firm.test", "password": PASSWORD})
    site.check_told("bob@firm.test", "email address")
    check("no such mailbox" in problems(wait_code(site.server, "MAIL_REFUSED"))["MAIL_REFUSED"], "health does not name the cause")
    site.office.command("user", "set", "bob", "--email", "robert@firm.test")
    code = site.mail.next().link.rpartition("/")[2]
    wait_code_gone(site.server, "MAIL_REFUSED")
    for console in (Console(site.server.admin_port), site.consoles["ann"]):
        check(not console.send("POST", "contact/confirm", {"code": code}).ok, "somebody else has confirmed the address")


def refused_invitation(site):
    site.office.command("user", "invite", "ivy", "--email", "bbo@firm.test")
    told = site.mail.next()
    check(told.to == OPERATORS and "MAIL_REFUSED" in told.text and "user invite" in told.text, f"the alarm: {told}")
    check_equal(told.link, f"{WEB}/console/", "the alarm's link")
    ended = site.mail.next()
    check("Resolved" in ended.subject and "has not arrived" in " ".join(ended.text.split()), f"the end of the alarm: {ended}")


def enable_second_factor(office, user):
    made = office.json("mfa", "create", user)
    seed, step = base64.b32decode(made["seed"]), int(time.time()) // 30
    office.command("mfa", "enable", made["serialNumber"], user, one_time_code(seed, step - 1), one_time_code(seed, step))
    return one_time_code(seed, step + 1)


def forgotten_passwords(site):
    code = enable_second_factor(site.office, "ann")
    deny = {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": "iam:ChangePassword", "Resource": "*"}]}
    site.office.command("policy", "put-inline", "fixed", json.dumps(deny), "--user", "wei")
    answers = [site.forget(name, "evil.test") for name in ("nobody", "root", "bob", "wei", " Ann@firm.test ")]
    check_equal({(each.status, each.body) for each in answers}, {(200, b"{}")}, "the answers")
    told = site.mail.next()
    check(told.to == "ann@firm.test" and told.link.startswith(f"{WEB}/console/#/welcome/"), f"the reset: {told}")
    statuses = [site.forget("ann", is_same_asker=True).status for _ in range(5)]
    check_equal(statuses, [200] * 4 + [403], "repeated requests from one network")
    site.check_silence("for an unconfirmed address, a Deny, and repeated requests")
    reset = {"token": told.link.rpartition("/")[2], "password": NEW_PASSWORD}
    Console(site.server.admin_port).must("POST", "password-link/redeem", reset)
    site.check_told("ann@firm.test", "password")
    check(site.office.attempt("ann", NEW_PASSWORD) != ACCEPTED, "the reset has replaced the second factor")
    check_equal(site.office.attempt("ann", NEW_PASSWORD, code), ACCEPTED, "the sign-in")
    check_equal(failure(Console(site.server.admin_port).send("POST", "password-link/redeem", reset))[0], 403, "a second use")
    check(site.office.json("user", "show", "ann")["emailConfirmed"], "her own reset has cost her the address")

    say("an intruder may have set the address")
    reset["token"] = site.office.command("user", "reset", "ann").stdout.strip().rpartition("/")[2]
    Console(site.server.admin_port).must("POST", "password-link/redeem", reset)
    subjects = sorted(each.subject for each in site.mail.take(2))
    check(subjects[0].startswith("Confirm") and "Your password at" in subjects[1], f"the confirmation and the notice: {subjects}")
    check(not site.office.json("user", "show", "ann")["emailConfirmed"], "the address can undo an administrator's reset")


def changes(site):
    site.join("cleo")
    site.consoles["cleo"].must("POST", "password", {"old_password": PASSWORD, "new_password": NEW_PASSWORD})
    site.check_told("cleo@firm.test", "password")
    root = Console(site.server.admin_port)
    root.must("POST", "session", {"access_key": site.office.root.access_key, "secret_key": site.office.root.secret_key})
    for password in (PASSWORD, NEW_PASSWORD):  # the first ends the confirmation of the address
        check(root.iam("UpdateLoginProfile", UserName="cleo", Password=password).ok, "the administrator's change failed")
        site.check_told("cleo@firm.test", "password")
    site.office.command("user", "set", "cleo", "--email", "")
    site.check_told("cleo@firm.test", "email address")

    minio = MinioAdmin(site.server, ROOT)
    minio.add_user(Credentials("dora", PASSWORD))
    admin(site.server, "user", "set", "dora", "--email", "dora@firm.test")
    check("confirm" in site.mail.next().subject.lower(), "the first address is not confirmed")
    minio.add_user(Credentials("dora", NEW_PASSWORD))
    site.check_told("dora@firm.test", "password")
    minio.add_user(Credentials("dora", NEW_PASSWORD))
    admin(site.server, "cluster", "rotate-master-key", "--wait")
    site.check_silence("for a secret that is set to what it was, and a new master key")


def body(directory):
    mail = MailServer(directory / "mail")
    with Server(directory / "server", drives=1, arguments=["--trusted-proxies", "127.0.0.1"]) as server:
        mail.set_up(server, f"{DELAY}s")
        check("web.url" in admin(server, "user", "invite", "early", "--email", "a@b.test").stderr, "why nothing is mailed")
        server.arguments += ["--web-url", WEB]
        site = Site(server.restart(), mail)
        for case in (invitations, shares, uploads, quotas, addresses, forgotten_passwords, changes, refused_invitation):
            say(case.__name__)
            case(site)


if __name__ == "__main__":
    run_test(body)
