"""The console in a real browser: a user gets a password from an operator, has to change it, sees his bucket and key, and signs out.
With GABION_SCREENSHOTS=DIRECTORY it leaves pictures of the pages there, in light and dark, for a desktop and a phone."""

import base64
import json
import os
import subprocess
from pathlib import Path

from chromium import chromium_command
from outcome import Failed, at_end, check, check_equal, need, run_test, say, wait_until
from server import ROOT, Server
from tenancy import Admin

USER = "bob"
NEW_PASSWORD = "Battery-staple-9"
SIZES = {"desktop": (1200, 800), "phone": (390, 800)}


class Browser:
    """Chromium, told what to do through a pair of pipes (--remote-debugging-pipe: JSON with a NUL behind each)."""

    def __init__(self, profile):
        to_browser, from_browser = os.pipe(), os.pipe()

        def take_pipes():
            # Where Chromium looks for them, whatever numbers they have here.
            os.dup2(os.dup(from_browser[1]), 103)
            os.dup2(to_browser[0], 3)
            os.dup2(103, 4)
        self.process = subprocess.Popen(
            chromium_command(profile, "--hide-scrollbars", "--remote-debugging-pipe", "about:blank"),
            preexec_fn=take_pipes, close_fds=False, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        at_end.append(self.process.kill)
        os.close(to_browser[0])
        os.close(from_browser[1])
        self.into, self.out = os.fdopen(to_browser[1], "wb", 0), os.fdopen(from_browser[0], "rb")
        self.count, self.session, self.rest = 0, None, b""
        page = next(target for target in self.call("Target.getTargets")["targetInfos"] if target["type"] == "page")
        self.session = self.call("Target.attachToTarget", targetId=page["targetId"], flatten=True)["sessionId"]
        self.call("Page.enable")

    def message(self):
        while b"\0" not in self.rest:
            piece = self.out.read1(65536)
            check(piece, "the browser ended")
            self.rest += piece
        text, self.rest = self.rest.split(b"\0", 1)
        return json.loads(text)

    def call(self, method, **parameters):
        self.count += 1
        asked = {"id": self.count, "method": method, "params": parameters}
        if self.session:
            asked["sessionId"] = self.session
        self.into.write(json.dumps(asked).encode() + b"\0")
        while True:
            answer = self.message()
            if answer.get("id") == self.count:
                check("error" not in answer, f"{method}: {answer.get('error')}")
                return answer["result"]

    def evaluate(self, expression):
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True)
        return answer["result"].get("value")

    def text(self):
        return self.evaluate("document.readyState == 'complete' && document.body ? document.body.innerText : ''") or ""

    def wait_for(self, text):
        try:
            wait_until(lambda: text in self.text(), 30, f"the page says {text!r}", 0.05)
        except Failed as failure:
            raise Failed(f"{failure}; it says {self.text()!r}") from None

    def fill(self, **fields):
        for name, value in fields.items():
            self.evaluate(f"document.querySelector('input[name={name}]').value = {json.dumps(value)}")
        self.evaluate("document.querySelector('main form button').click()")

    def take_pictures(self, name):
        directory = os.environ.get("GABION_SCREENSHOTS")
        if not directory:
            return
        for scheme in ("light", "dark"):
            self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
            for size, (width, height) in SIZES.items():
                self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=size == "phone")
                picture = self.call("Page.captureScreenshot", format="png", captureBeyondViewport=True)
                (Path(directory) / f"{name}-{size}-{scheme}.png").write_bytes(base64.b64decode(picture["data"]))


def body(directory):
    with Server(directory / "server", drives=1) as server:
        admin = Admin(server)
        admin.run("user", "create", USER)
        admin.run("policy", "attach", "--user", USER, "AdministratorAccess")
        key = admin.key("key", "create", USER)
        password = json.loads(admin.run("--json", "user", "passwd", USER))["password"]
        s3 = server.s3()
        for name, size in (("holiday-photos", 300_000), ("backups", 2_500_000), ("logs", 10)):
            check(s3.create_bucket(name).ok and s3.put(name, "object", b"x" * size).ok, f"there is something in {name}")

        browser = Browser(directory / "profile")
        browser.call("Page.navigate", url=f"{server.admin_endpoint}/console")
        browser.wait_for("Sign in")
        browser.take_pictures("sign-in")
        browser.fill(user=USER, password="wrong")
        browser.wait_for("Sign-in failed")
        browser.take_pictures("refused")
        browser.fill(user=USER, password=password)
        browser.wait_for("Please choose a new password")
        browser.take_pictures("password")
        browser.fill(old=password, new=NEW_PASSWORD, again=NEW_PASSWORD)
        browser.wait_for("Your access keys")
        page = browser.text()
        for expected in ("holiday-photos", "2.4 MiB", key.access_key, f"arn:aws:iam::default:user/{USER}"):
            check(expected in page, f"the overview says {expected!r}: {page}")
        check(ROOT.access_key not in page and key.secret_key not in page, "and nothing that it should not")
        check_equal(browser.evaluate("document.cookie"), "", "scripts cannot read the session")
        browser.take_pictures("overview")
        browser.evaluate("document.querySelector('header form button').click()")
        browser.wait_for("Sign in")
        say("a user got a password, changed it, saw what is his, and signed out")


if __name__ == "__main__":
    need("chromium")
    run_test(body)
