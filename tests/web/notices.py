"""Alarms, invitations by mail, a forgotten password and the operator's banner, in the browser alone."""

import threading

from browser import run_script
from mail import ACCOUNT, SECRET, MailServer, Webhook
from outcome import run_test
from server import Server


def body(directory):
    mail, hook, inbox = MailServer(directory / "mail"), Webhook(), directory / "inbox"
    inbox.mkdir()

    def hand_over():
        for number in range(5):
            message = mail.take(seconds=600)[0]
            (directory / "next").write_text(repr(message))
            (directory / "next").rename(inbox / str(number))

    threading.Thread(target=hand_over, daemon=True).start()
    server = Server(directory / "server", drives=1)
    server.arguments += ["--web-url", server.endpoint]
    with server:
        settings = {"Mail server": f"127.0.0.1:{mail.port}", "User name": ACCOUNT, "Password": SECRET,
                    "Private CA, in PEM (optional)": mail.ca.read_text()}
        run_script(server, "notices", mail=settings, hook=hook.url, inbox=str(inbox))


if __name__ == "__main__":
    run_test(body)
