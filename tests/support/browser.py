"""Runs a Playwright script of tests/web against a server that the caller has set up."""

import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from outcome import check, need
from server import ROOT, binary
from tenancy import Admin

TESTS = Path(__file__).resolve().parent.parent / "web"
PASSWORD = "correct horse battery 7"


def install_playwright():
    """From the lock file, if that has changed. Tests that start together wait for each other."""
    lock, installed = TESTS / "package-lock.json", TESTS / "node_modules" / "installed-lock.json"
    with open(TESTS / "package.json", "rb") as guard:
        fcntl.flock(guard, fcntl.LOCK_EX)
        if installed.exists() and installed.read_bytes() == lock.read_bytes():
            return
        done = subprocess.run(["npm", "ci", "--ignore-scripts"], cwd=TESTS, capture_output=True, text=True, timeout=240,
                              check=False)
        check(done.returncode == 0, f"npm ci: {done.stderr[-2000:]}")
        shutil.copyfile(lock, installed)


def key_of(credentials):
    """How a script signs in with an access key, or signs its own requests."""
    return {"access_key": credentials.access_key, "secret_key": credentials.secret_key}


def person(tenant, name, *statements):
    """Creates a user of a disk_tenant.Tenant, with a password and a key. A script passes the result to open() or client()."""
    tenant.user(name, *statements)
    tenant.set_password(name, PASSWORD)
    key = Admin(tenant.server).key("key", "create", "--tenant", tenant.name, name)
    return {"tenant": tenant.name, "user": name, "password": PASSWORD, **key_of(key)}


def chosen_group():
    """The group of a browser script's cases that the command line names."""
    return sys.argv[1] if sys.argv[1:] else "basics"


def run_script(server, script, firefox=False, **given):
    """Runs tests/web/SCRIPT.mjs, which reads the keyword arguments and the server's addresses from `given`."""
    need("firefox-esr" if firefox else "chromium")
    check(shutil.which("node") and shutil.which("npm"), "Node.js is not installed: run tools/setup")
    install_playwright()
    failures = server.directory / "browser-failures.txt"
    failures.write_text("")
    given = {"console": server.admin_endpoint, "s3": server.endpoint, "root": key_of(ROOT), "gabion": binary(),
             "directory": str(server.directory), "chromium": shutil.which("chromium"),
             "firefox": firefox and shutil.which("firefox-esr"), "failures": str(failures), **given}
    process = subprocess.Popen(["node", str(TESTS / f"{script}.mjs")], env={**os.environ, "GABION_GIVEN": json.dumps(given)},
                               stdin=subprocess.DEVNULL)
    try:
        code = process.wait()
        check(code == 0, "; ".join(failures.read_text().splitlines()) or f"{script}.mjs ended with {code}")
    finally:
        process.send_signal(signal.SIGINT)  # Playwright then closes its browser
        process.wait()
