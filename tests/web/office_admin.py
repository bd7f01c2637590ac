"""An administrator corrects an address and restores a folder for its user, who then downloads the sync client."""

import random

from browser import PASSWORD, run_script
from console_api import Console
from disaster import Repository
from disk_api import DiskApi
from mail import MailServer
from operator_cli import admin
from outcome import check, check_equal, run_test
from people import home
from server import Server

INSTALLER = "Gabion Sync 安装.exe"


def check_only_installers(server):
    root = Console.of_root(server)
    check_equal([each["name"] for each in root.must("GET", "installers")["items"]], [INSTALLER], "the installers")
    for name in ("notes.txt", ".partial.exe", "folder.deb", "..%2Foutside.exe", "%"):
        check_equal(root.send("GET", f"installers/{name}").status, 404, f"the status for {name}")
    check_equal(Console(server.admin_port).send("GET", "installers").status, 401, "the status without a session")


def body(directory):
    mail, installers = MailServer(directory / "mail"), directory / "installers"
    server = Server(directory / "server", drives=1)
    server.arguments += ["--web-url", server.endpoint, "--web-installers", str(installers)]
    with server:
        check_equal(Console.of_root(server).must("GET", "installers")["items"], [], "the installers of a missing directory")
        (installers / "folder.deb").mkdir(parents=True)
        for name in (INSTALLER, "notes.txt", ".partial.exe", "../outside.exe"):
            (installers / name).write_bytes(random.Random(1).randbytes(700_000))
        check_only_installers(server)

        mail.set_up(server, "1s")
        admin(server, "user", "invite", "ann", "--email", "ann@firm.test")
        token, code = mail.next().link.partition("/welcome/")[2].split("/")
        Console(server.admin_port).must("POST", "password-link/redeem", {"token": token, "password": PASSWORD, "mail_code": code})
        admin(server, "user", "invite", "dora", "--email", "dora@frim.test")
        mail.next()
        disk = home(DiskApi.of(server, DiskApi.of(server).log_in("ann", PASSWORD, "laptop")))
        disk.fill({"Offers/2026/Miller.txt": b"offer", "Offers/Prices.txt": b"prices", "Notes.txt": b"notes"})
        Repository(directory).add(server)
        run_script(server, "office_admin", password=PASSWORD, installer=str(installers / INSTALLER))
        invitation = mail.next()
        check(invitation.to == "dora@firm.test" and "/welcome/" in invitation.link, f"the second invitation: {invitation}")
        mail.check_empty("besides the invitation")


if __name__ == "__main__":
    run_test(body)
