"""Nextcloud's desktop app signs in through its own window, and syncs. A script takes the place of the browser."""

import subprocess

from console_api import Console
from desktop import Desktop, end_group
from disk_tenant import Tenant, succeeds
from outcome import at_end, check_equal, need, run_test, wait_until
from server import Server, clean_environment

PASSWORD = "correct horse battery 7"
WIZARD = "Add Nextcloud account"
SECONDS = 120


def start_app(desktop, home):
    """Returns the file to which the app writes the links that it opens."""
    opener, links = home / "bin" / "xdg-open", home / "links"
    opener.parent.mkdir(parents=True)
    opener.write_text(f'#!/bin/sh\necho "$1" >> "{links}"\n')
    opener.chmod(0o755)
    links.touch()
    environment = clean_environment(home) | desktop.environment
    environment["PATH"] = f"{opener.parent}:{environment['PATH']}"
    for name in "CONFIG_HOME", "DATA_HOME", "CACHE_HOME", "RUNTIME_DIR":
        (home / name).mkdir(mode=0o700)
        environment[f"XDG_{name}"] = str(home / name)
    (home / "CONFIG_HOME" / "Nextcloud").mkdir()
    (home / "CONFIG_HOME" / "Nextcloud" / "nextcloud.cfg").write_text("[General]\nskipUpdateCheck=true\n")
    with open(home / "output", "wb") as output:
        process = subprocess.Popen(["nextcloud", "--logfile", str(home / "log"), "--logflush"], env=environment,
                                   stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
    at_end.append(lambda: end_group(process))
    return links


def body(directory):
    need("nextcloud")
    server = Server(directory / "server", drives=1)
    server.arguments += ["--web-url", server.endpoint]
    with server:
        tenant = Tenant(server, "acme")
        api = tenant.user("ann")
        tenant.set_password("ann", PASSWORD)
        (disk,) = [api.disk(each["name"]) for each in api.disks()]
        succeeds(api.s3.put(disk.name, "from the server.txt", b"down"))
        desktop, home = Desktop(directory / "desktop"), directory / "home"
        links = start_app(desktop, home)

        desktop.focus(WIZARD)
        desktop.press("Return")
        desktop.xdotool("type", "--delay", "1", f"{server.endpoint}/console/")  # as people will paste it
        desktop.press("Return")
        link = wait_until(lambda: links.read_text().endswith("\n") and links.read_text().strip(), SECONDS, "a link is opened")
        browser = Console(server.port)
        succeeds(browser.sign_in(tenant="acme", user="ann", password=PASSWORD))
        request = link.partition("#/app/")[2]
        asking = browser.must("GET", f"devices/app?request={request}")
        browser.must("POST", "devices/app", {"request": request, "name": asking["app"]})
        wait_until(lambda: browser.must("GET", "disk/devices")["devices"], SECONDS, "the app has its password", step=0.3)

        folder = home / "Nextcloud"

        def connect():
            if desktop.find_window(WIZARD):
                desktop.press("Return")
            return (folder / "from the server.txt").exists()

        wait_until(connect, SECONDS, "the file is downloaded", step=1)
        check_equal((folder / "from the server.txt").read_bytes(), b"down", "the download")
        (folder / "from the app.txt").write_bytes(b"up")
        wait_until(lambda: api.s3.get(disk.name, "from the app.txt").body == b"up", SECONDS, "the file is uploaded", step=0.3)


if __name__ == "__main__":
    run_test(body)
