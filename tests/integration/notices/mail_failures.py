"""A mail server that refuses or defers single messages, a heartbeat that its service ignores, and a flood of invitations."""

import time

from console_api import Console
from mail import OPERATORS, SENDER, MailServer, Webhook
from operator_cli import admin, problems, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say, wait_until
from server import Server

BURST = 300


def refused_alarm(server, mail):
    refused = []

    def spam_filter(message):
        if "New warning REPAIR_PAUSED" not in message.text:
            return None
        refused.append(message)
        return "554 5.7.1 taken for spam"

    mail.on_mail = spam_filter
    admin(server, "repair", "pause")
    check("taken for spam" in problems(wait_code(server, "MAIL_FAILING"))["MAIL_FAILING"], "health does not name the cause")
    admin(server, "repair", "resume")
    check("Resolved" in mail.next().subject, "the alarm after the refused one")
    wait_code_gone(server, "MAIL_FAILING")
    check_equal(len(refused), 1, "the attempts of the refused alarm")
    mail.on_mail = lambda _: None


def missing_mailbox(server, mail):
    mail.unknown.add(OPERATORS)
    admin(server, "repair", "pause")
    check("no such mailbox" in problems(wait_code(server, "MAIL_FAILING"))["MAIL_FAILING"], "health does not name the cause")
    mail.unknown.clear()
    admin(server, "alarm", "test")
    check("Test" in mail.next().subject and "REPAIR_PAUSED" in mail.next().text, "a test does not release the refused alarm")
    wait_code_gone(server, "MAIL_FAILING")
    admin(server, "repair", "resume")
    mail.next()


def deferred_invitation(server, mail):
    attempts = []

    def defer(address):
        if address != "ann@firm.test":
            return None
        attempts.append(address)
        return "451 4.3.0 lookup failure"

    mail.on_recipient = defer
    for name in ("ann", "bob"):
        admin(server, "user", "invite", name, "--email", f"{name}@firm.test")
    check_equal(mail.next().to, "bob@firm.test", "the invitation after the deferred one")
    check("451" in problems(wait_code(server, "MAIL_FAILING"))["MAIL_FAILING"], "health does not name the cause")
    wait_until(lambda: len(attempts) > 7, 90, "it is tried for longer than a refusal is kept")
    mail.on_recipient = lambda _: None
    check_equal(mail.next().to, "ann@firm.test", "the deferred invitation")
    wait_code_gone(server, "MAIL_FAILING")


def ignored_heartbeat(server, mail):
    service = Webhook()
    for answer in (b"OK (not found)", b"OK (rate limited)", b'{"ok":false,"msg":"Monitor not found or not active."}'):
        service.answer = lambda _, text=answer: (200, text)
        check(answer.decode() in admin(server, "alarm", "heartbeat", service.url, code=5).stderr, f"{answer} is not quoted")
    service.answer = lambda _: (200, b'{"ok":true}')
    admin(server, "alarm", "heartbeat", service.url)
    service.answer = lambda _: (200, b"OK (not found)")
    check("HEARTBEAT_FAILING" in mail.next().text, "a deleted check is no alarm")
    service.answer = lambda _: (200, b"OK")
    check("Resolved" in mail.next().subject, "the end of the alarm")


def many_invitations(server, mail):
    """More than the burst. None fails, and another tenant does not wait for the rest."""
    root, count = Console.of_root(server), BURST + 100
    for number in range(count):
        name = f"user{number}"
        for action, more in (("CreateUser", {}), ("CreateLoginProfile", {"Link": "true", "Email": f"{name}@firm.test"})):
            answer = root.iam(action, UserName=name, **more)
            check(answer.ok, f"{action} {name}: {answer}")
    mail.take(BURST, seconds=600)
    admin(server, "tenant", "create", "other")
    admin(server, "user", "invite", "olga", "--email", "olga@firm.test", "--tenant", "other")
    wait_until(lambda: any(each.to == "olga@firm.test" for each in mail.received), 60, "another tenant's invitation arrives")
    time.sleep(3)
    check(sum(each.to.startswith("user") for each in mail.received) < count, "the invitations are not paced")


def body(directory):
    mail = MailServer(directory / "mail", "none")
    with Server(directory / "server", drives=1, arguments=["--web-url", "http://files.test"]) as server:
        admin(server, "alarm", "delay", "1s")
        admin(server, "alarm", "mail", mail.url, "--no-tls", "--from", SENDER, "--to", OPERATORS)
        mail.next()
        for case in (refused_alarm, missing_mailbox, deferred_invitation, ignored_heartbeat, many_invitations):
            say(case.__name__)
            case(server, mail)


if __name__ == "__main__":
    run_test(body)
