"""Postfix takes the mail, with a password although it also offers Kerberos and DIGEST-MD5. It defers and refuses single messages,
replies slowly, and allows three connections. It listens on loopback, and delivers only to a folder.

Its Debian package conflicts with OpenSMTPD's, so it is unpacked and not installed. Needs root, to start its daemons."""

import base64
import mailbox
import os
import pwd
import shutil
import socketserver
import subprocess
import tempfile
import threading
from pathlib import Path

from certificates import make_certificate
from mail import OPERATORS, SECRET, SENDER
from operator_cli import admin, problems, wait_code, wait_code_gone
from outcome import at_end, check, check_equal, need, run_test, say, skip, wait_until
from server import Server, free_port, port_answers

USER = "gabion@firm.test"  # libcurl chooses Kerberos only for a name with a domain

MAIN = """
compatibility_level = 3.6
myhostname = mail.test
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mail_owner = daemon
setgid_group = mail
queue_directory = {home}/queue
data_directory = {home}/data
daemon_directory = {home}/usr/lib/postfix/sbin
meta_directory = {home}
shlib_directory = no
import_environment = MAIL_CONFIG LD_LIBRARY_PATH
maillog_file = /dev/stdout
max_use = 1
mydestination =
alias_maps =
default_transport = error
relay_transport = error
virtual_mailbox_domains = firm.test
virtual_mailbox_base = {home}/mail
virtual_mailbox_maps = static:all/
virtual_uid_maps = static:{reader}
virtual_gid_maps = static:{reader}
smtpd_peername_lookup = no
smtpd_tls_security_level = encrypt
smtpd_tls_cert_file = {home}/chain.pem
smtpd_tls_key_file = {home}/key.pem
smtpd_sasl_auth_enable = yes
smtpd_sasl_type = dovecot
smtpd_sasl_path = inet:127.0.0.1:{accounts}
smtpd_relay_restrictions = reject_unauth_destination
smtpd_recipient_restrictions = check_recipient_access texthash:{home}/access, permit_sasl_authenticated, reject
smtpd_client_connection_count_limit = 3
smtpd_client_event_limit_exceptions =
header_checks = regexp:{{ {{/^Subject: .*New warning.*paused/ REJECT taken for spam}} }}
"""
DAEMONS = {"cleanup": "cleanup", "qmgr": "qmgr", "rewrite": "trivial-rewrite", "bounce": "bounce", "defer": "bounce",
           "trace": "bounce", "tlsmgr": "tlsmgr", "anvil": "anvil", "proxymap": "proxymap", "error": "error", "virtual": "virtual"}


class Accounts(socketserver.StreamRequestHandler):
    """Dovecot's protocol for authentication. As with hashed passwords and no Kerberos ticket, only two mechanisms can succeed."""

    offered, tried = [], []

    def say(self, *fields):
        self.wfile.write("\t".join(fields).encode() + b"\n")

    def ask(self, number, prompt):
        self.say("CONT", number, base64.b64encode(prompt).decode())
        return base64.b64decode(self.rfile.readline().split(b"\t")[2]).decode()

    def handle(self):
        self.say("VERSION", "1", "2")
        for mechanism in self.offered:
            self.say("MECH", mechanism)
        self.say("SPID", "1")
        self.say("DONE")
        for line in self.rfile:
            verb, number, *rest = line.decode().split()
            if verb != "AUTH":
                continue
            self.tried.append(rest[0])
            given = []
            if rest[0] == "PLAIN":
                given = self.ask(number, b"").split("\0")[1:]
            elif rest[0] == "LOGIN":
                given = [self.ask(number, prompt) for prompt in (b"Username:", b"Password:")]
            self.say("OK" if given == [USER, SECRET] else "FAIL", number, f"user={USER}")


class Postfix:
    def __init__(self):
        self.home = home = Path(tempfile.mkdtemp(prefix="gabion-postfix-", dir="/var/tmp"))  # its users must reach it
        at_end.append(lambda: shutil.rmtree(home, ignore_errors=True))
        subprocess.run(["apt-get", "download", "-qq", "postfix"], cwd=home, check=True)
        subprocess.run(["dpkg", "--extract", next(home.glob("postfix*.deb")), home], check=True)
        home.chmod(0o755)
        for name in ("data", *(f"queue/{each}" for each in "pid private public incoming active deferred bounce defer trace".split())):
            (home / name).mkdir(parents=True)
            shutil.chown(home / name, "daemon")
        reader = pwd.getpwnam("nobody").pw_uid
        (home / "mail").mkdir()
        shutil.chown(home / "mail", reader)
        make_certificate(home, "mail")
        (home / "password").write_text(SECRET)
        self.set_access("")
        accounts = socketserver.ThreadingTCPServer(("127.0.0.1", free_port()), Accounts)
        accounts.daemon_threads = True
        threading.Thread(target=accounts.serve_forever, daemon=True).start()
        self.port = free_port()
        (home / "main.cf").write_text(MAIN.format(home=home, reader=reader, accounts=accounts.server_address[1]))
        services = [f"127.0.0.1:{self.port} inet n - n - - smtpd", "postlog unix-dgram n - n - 1 postlogd"]
        for name, program in DAEMONS.items():
            private, unprivileged = "n" if name in ("cleanup", "qmgr") else "-", "n" if name == "virtual" else "-"
            limit = {"qmgr": 1, "tlsmgr": 1, "anvil": 1}.get(name, 0 if program in ("cleanup", "bounce") else "-")
            services.append(f"{name} unix {private} {unprivileged} n {1 if name == 'qmgr' else '-'} {limit} {program}")
        (home / "master.cf").write_text("\n".join(services) + "\n")
        # It ends its whole process group, so it needs one of its own.
        master = subprocess.Popen([home / "usr/lib/postfix/sbin/master", "-c", home, "-d"], stdin=subprocess.DEVNULL,
                                  env={"LD_LIBRARY_PATH": f"{home}/usr/lib/postfix"}, start_new_session=True)
        at_end.append(master.terminate)
        wait_until(lambda: port_answers(self.port), 30, "Postfix listens")

    def set_access(self, text):
        (self.home / "access.new").write_text(text + "\n")
        (self.home / "access.new").rename(self.home / "access")

    def set_up(self, server, *recipients, code=0):
        return admin(server, "alarm", "mail", f"smtp://127.0.0.1:{self.port}", "--from", SENDER, "--to", ",".join(recipients),
                     "--user", USER, "--password-file", str(self.home / "password"), "--mail-ca-file", str(self.home / "chain.pem"),
                     code=code)

    def recipients(self, subject):
        if not (self.home / "mail/all/new").exists():
            return []
        return sorted(each["delivered-to"] for each in mailbox.Maildir(self.home / "mail/all") if subject in each["subject"])

    def wait_mail(self, subject, *recipients):
        wait_until(lambda: self.recipients(subject) == sorted(recipients), 90, f"'{subject}' reaches {recipients}", step=0.2)


def mechanisms(server, postfix):
    for Accounts.offered, wanted in ((["GSSAPI", "DIGEST-MD5", "CRAM-MD5", "PLAIN", "LOGIN"], "PLAIN"),
                                     (["GSSAPI", "NTLM", "LOGIN"], "LOGIN"), (["GSSAPI", "CRAM-MD5"], "CRAM-MD5")):
        Accounts.tried.clear()
        postfix.set_up(server, OPERATORS, code=5 if wanted == "CRAM-MD5" else 0)
        check_equal(Accounts.tried, [wanted], f"the mechanisms tried of {Accounts.offered}")
    Accounts.offered = ["GSSAPI", "DIGEST-MD5", "PLAIN"]
    said = postfix.set_up(server, OPERATORS, "it@else.test", code=5).stderr
    check("refuses it@else.test" in said and "Relay access denied" in said, f"the refusal is not quoted: {said}")


def alarms(server, postfix):
    operators = [f"operator{number}@firm.test" for number in range(10)]
    postfix.set_up(server, *operators)
    admin(server, "repair", "pause")
    wait_until(lambda: problems(wait_code(server, "MAIL_FAILING"))["MAIL_FAILING"].count("taken for spam") == len(operators), 90,
               "each alarm is refused", step=0.3)
    admin(server, "repair", "resume")
    postfix.wait_mail("Resolved", *operators)
    wait_code_gone(server, "MAIL_FAILING")


def invitations(server, postfix):
    postfix.set_access("ann@firm.test 451 4.3.0 lookup failure\nivy@firm.test 550 5.1.1 no such mailbox")
    for name in ("ann", "ivy", "bob"):
        admin(server, "user", "invite", name, "--email", f"{name}@firm.test")
    check("no such mailbox" in problems(wait_code(server, "MAIL_REFUSED"))["MAIL_REFUSED"], "health does not name the refusal")
    postfix.wait_mail("invitation", "bob@firm.test")
    wait_code_gone(server, "MAIL_REFUSED")
    check("451" in problems(wait_code(server, "MAIL_FAILING"))["MAIL_FAILING"], "health does not name the temporary error")
    postfix.set_access("")
    postfix.wait_mail("invitation", "ann@firm.test", "bob@firm.test")


def slow_reply(server, postfix):
    postfix.set_access("sam@firm.test sleep 50")
    admin(server, "user", "invite", "sam", "--email", "sam@firm.test")
    postfix.wait_mail("invitation", "ann@firm.test", "bob@firm.test", "sam@firm.test")


def body(directory):
    need("apt-get", "dpkg", "openssl")
    if os.geteuid() != 0:
        skip("mounts", "Postfix runs only as root")
    Accounts.offered = ["PLAIN"]
    postfix = Postfix()
    with Server(directory / "server", drives=1, arguments=["--web-url", "http://files.test"]) as server:
        admin(server, "alarm", "delay", "1s")
        for case in (mechanisms, alarms, invitations, slow_reply):
            say(case.__name__)
            case(server, postfix)


if __name__ == "__main__":
    run_test(body)
