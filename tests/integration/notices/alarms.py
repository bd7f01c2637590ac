"""Alarms of one server: setting up mail and each form of webhook, a problem from its start to its end, and a mail server that is
away. alarms_outages.py has the drives, backups and nodes that fail."""

import base64
import hashlib
import hmac
import json
import re
import shutil
import time
import urllib.parse

from mail import ACCOUNT, OPERATORS, SECRET, SENDER, MailServer, Webhook
from operator_cli import admin, admin_json, problems, wait_code, wait_code_gone
from outcome import check, check_equal, run_test, say
from server import Server, free_port

DELAY = 1


def refuses(server, words, *arguments):
    done = admin(server, *arguments, code=None)
    check(done.returncode != 0 and words in done.stderr, f"{arguments} does not fail with {words!r}: {done.stderr}")


def doctor_warns(server):
    return "NO_ALARMS" in admin(server, "doctor", code=None).stdout


def mail_servers(server, directory):
    check(doctor_warns(server), "the doctor accepts that nobody is told")
    starttls, implicit, plain = (MailServer(directory / kind, kind) for kind in ("starttls", "implicit", "none"))
    addresses = ["--from", SENDER, "--to", OPERATORS]
    refuses(server, "certificate", *starttls.arguments()[:-2])
    refuses(server, "certificate", *starttls.arguments()[:-1], str(implicit.ca))
    refuses(server, "user or password", *[{ACCOUNT: "else"}.get(each, each) for each in starttls.arguments()])
    refuses(server, "--no-tls", "alarm", "mail", plain.url, *addresses)
    refuses(server, "needs smtp://", "alarm", "mail", starttls.url.replace("smtp", "smtps"), *addresses)
    refuses(server, "connect", "alarm", "mail", f"127.0.0.1:{free_port()}", *addresses)
    refuses(server, "one email address", "alarm", "mail", plain.url, "--from", "a@b\r\nBcc: c@d", "--to", OPERATORS)
    plain.unknown.add("gone@firm.test")
    refuses(server, "no such mailbox", "alarm", "mail", plain.url, "--no-tls", "--from", SENDER, "--to", "gone@firm.test")
    check("mail" not in admin_json(server, "alarm", "show") and doctor_warns(server), "settings that failed were stored")

    admin(server, "alarm", "mail", f" {plain.url.upper()}/", "--no-tls", "--from", f"Gabion <{SENDER}>", "--to", "a@b.test, C@D.test")
    check_equal(sorted(mail.to for mail in plain.take(2)), ["C@d.test", "a@b.test"], "the recipients")
    implicit.set_up(server, f"{DELAY}s")
    starttls.set_up(server, f"{DELAY}s")
    check(not doctor_warns(server), "the doctor overlooks the mail server")
    return starttls


def signed(key, text):
    return base64.b64encode(hmac.digest(key.encode(), text.encode(), hashlib.sha256)).decode()


def dingtalk(call):
    query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(call.target).query))
    stamp = query.get("timestamp", "0")
    if query.get("sign") != signed("SECx", f"{stamp}\nSECx") or abs(int(stamp) / 1000 - time.time()) > 3600:
        return 200, b'{"errcode":310000,"errmsg":"sign not match"}'
    return wecom(call)


def wecom(call):
    if "key=right" not in call.target or call.json["msgtype"] != "text" or len(call.json["text"]["content"].encode()) > 2048:
        return 200, b'{"errcode":93000,"errmsg":"invalid webhook url"}'
    return 200, b'{"errcode":0,"errmsg":"ok"}'


def feishu(call):
    stamp = call.json.get("timestamp", "0")
    if call.json.get("sign") != signed(f"{stamp}\nSECx", "") or abs(int(stamp) - time.time()) > 3600:
        return 200, b'{"code":19021,"msg":"sign match fail"}'
    return 200, b'{"code":0,"msg":"success"}'


def with_token(call):
    return (200, b"ok") if call.headers["authorization"] == "Bearer SECx" else (403, b"forbidden")


def slack(call):
    return (200, b"ok") if "key=right" in call.target and call.json["text"] else (404, b"no_service")


def webhooks(server, directory):
    hook, secret = Webhook(), directory / "secret"
    secret.write_text("SECx\n")
    for form, hook.answer, refusal in (("dingtalk", dingtalk, "310000"), ("wecom", wecom, "93000"), ("feishu", feishu, "19021"),
                                       ("slack", slack, "no_service"), ("ntfy", with_token, "403"), ("json", with_token, "403")):
        say(form)
        refuses(server, refusal, "alarm", "webhook", f"{hook.url}/hook?key=wrong", "--format", form)
        more = [] if form in ("slack", "wecom") else ["--secret-file", str(secret)]
        admin(server, "alarm", "webhook", f"{hook.url}/hook?key=right", "--format", form, *more)
        check(b"alarms of this cluster arrive here" in hook.next().body, f"the test of {form}")
    return hook


def one_problem(server, mail, hook):
    admin(server, "repair", "pause")
    began, call = mail.next(), hook.next().json
    check("New warning" in began.subject and "paused" in began.subject, f"the subject: {began}")
    check("gabion admin repair resume" in began.text and "safe for now" in began.text, f"the advice and the risk: {began}")
    check_equal(began.link, f"{server.admin_endpoint}/console/#/cluster", "the link to the console")
    check_equal((call["severity"], call["dataAtRisk"], [(each["code"], each["state"]) for each in call["problems"]]),
                ("warning", False, [("REPAIR_PAUSED", "began")]), "the JSON")
    server.restart()
    time.sleep(3 * DELAY)
    mail.check_empty("after a restart")

    mail.stop()
    admin(server, "repair", "resume")
    check_equal(hook.next().json["problems"][0]["state"], "ended", "the webhook, which does not wait for the mail server")
    check(OPERATORS in problems(wait_code(server, "MAIL_FAILING"))["MAIL_FAILING"], "health does not name the address")
    check_equal(hook.next().json["problems"][0]["code"], "MAIL_FAILING", "what the other channel is told")
    server.restart()
    mail.start()
    check("Resolved" in mail.next().subject, "the message that has waited")
    wait_code_gone(server, "MAIL_FAILING")
    check_equal(hook.next().json["severity"], "ok", "the end of the failure")
    mail.check_empty("about the mail server itself")


def secrets_and_clones(server, directory, mail, hook):
    beats = Webhook()
    admin(server, "alarm", "heartbeat", f"{beats.url}/ping/key=right")
    beats.take(3)
    admin(server, "cluster", "rotate-master-key", "--wait")
    shown = json.dumps(admin_json(server, "alarm", "show"))
    server.stop()
    for data in (shown.encode(), *(path.read_bytes() for path in server.directory.rglob("*") if path.is_file())):
        check(not re.search(b"key=right|SECx|" + re.escape(SECRET.encode()), data), "a secret is shown or stored in the clear")

    copies = [shutil.copytree(drive, directory / "copies" / drive.name) for drive in server.drives]
    beats.taken = len(beats.received)
    with Server(directory / "clone", copies) as clone:
        admin(clone, "repair", "pause")
        check("take-over alarms" in json.dumps(wait_code(clone, "PLACE_HELD")), "health does not say that it is silent")
        refuses(clone, "take-over alarms", "alarm", "test")
        time.sleep(3 * DELAY)
        for inbox in (mail, hook, beats):
            inbox.check_empty("from a clone")
        admin(clone, "place", "take-over", "alarms", "--yes")
        check("REPAIR_PAUSED" in mail.next().text, "the first alarm after the handover")
        for channel in ("mail", "webhook", "heartbeat"):
            admin(clone, "alarm", "rm", channel)
        check(doctor_warns(clone), "the doctor overlooks the removal")
    server.start()


def body(directory):
    with Server(directory / "server", drives=2) as server:
        mail = mail_servers(server, directory)
        hook = webhooks(server, directory)
        one_problem(server, mail, hook)
        secrets_and_clones(server, directory, mail, hook)


if __name__ == "__main__":
    run_test(body)
