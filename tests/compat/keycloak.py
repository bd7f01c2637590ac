"""Signing in through Keycloak, from its makers' package at Maven Central, which is kept in the folder that is the argument."""

import html
import json
import os
import re
import signal
import subprocess
import sys
import urllib.parse
from http.client import HTTPConnection
from pathlib import Path

from console_api import Console
from outcome import at_end, check, check_equal, run_test, wait_until
from server import Server, free_port
from toolchains import build, need_version

VERSION, PASSWORD = "26.4.7", "Correct-horse-7"


def install(cache):
    need_version("mvn", (3, 6))
    program = cache / f"keycloak-{VERSION}/bin/kc.sh"
    if not (cache / "built").exists():
        cache.mkdir(parents=True, exist_ok=True)
        build("mvn", "-q", "-B", "dependency:copy", f"-Dartifact=org.keycloak:keycloak-quarkus-dist:{VERSION}:tar.gz",
              "-DoutputDirectory=.", cwd=cache)
        build("tar", "xf", f"keycloak-quarkus-dist-{VERSION}.tar.gz", cwd=cache)
        build(program, "build", "--db=dev-file", cwd=cache)
        (cache / "built").touch()
    return program


class Keycloak:
    def __init__(self, program, directory):
        self.port, log = free_port(), directory / "keycloak.log"
        with log.open("w") as output:
            process = subprocess.Popen(
                ["env", "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1", program, "start", "--optimized", "--http-enabled=true",
                 "--http-host=127.0.0.1", f"--http-port={self.port}", "--hostname-strict=false", "--cache=local",
                 f"--db-url=jdbc:h2:file:{directory}/keycloak;NON_KEYWORDS=VALUE", "--bootstrap-admin-username=admin",
                 f"--bootstrap-admin-password={PASSWORD}"], stdout=output, stderr=output, start_new_session=True)
        at_end.extend([lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL), process.wait])  # Java is a child
        wait_until(lambda: "Listening on" in log.read_text() or process.poll() is not None, 600, "Keycloak listens", step=1)
        check(process.poll() is None, log.read_text())

    def send(self, method, url, body=None, **headers):
        connection = HTTPConnection("127.0.0.1", self.port, timeout=180)
        headers["Content-Type"] = "application/json" if "Authorization" in headers else "application/x-www-form-urlencoded"
        connection.request(method, url.removeprefix(f"http://127.0.0.1:{self.port}"), body, headers)
        response = connection.getresponse()
        text = response.read().decode()
        check(response.status < 400, f"{url}: {response.status} {text[-500:]}")
        return response.headers, text

    def admin(self, method, path, **document):
        """Returns the id of what it creates."""
        form = f"grant_type=password&client_id=admin-cli&username=admin&password={PASSWORD}"
        token = json.loads(self.send("POST", "/realms/master/protocol/openid-connect/token", form)[1])["access_token"]
        headers, _ = self.send(method, "/admin/realms" + path, json.dumps(document), Authorization=f"Bearer {token}")
        return headers.get("Location", "").rpartition("/")[2]

    def sign_in(self, server, name):
        console, flow = Console(server.admin_port), {"openid_secret": "5" * 64}
        headers, page = self.send("GET", console.must("POST", "openid", flow)["url"])
        cookies = "; ".join(each.partition(";")[0] for each in headers.get_all("Set-Cookie"))
        action = html.unescape(re.search('action="(.*?)"', page)[1])
        headers, _ = self.send("POST", action, f"username={name}&password={PASSWORD}", Cookie=cookies)
        console.sign_in(openid_code=urllib.parse.parse_qs(urllib.parse.urlsplit(headers["Location"]).query)["code"][0], **flow)
        return console


def body(directory):
    keycloak = Keycloak(install(Path(sys.argv[1])), directory)
    (directory / "secret").write_text(PASSWORD)
    arguments = [f"--openid-issuer=http://127.0.0.1:{keycloak.port}/realms/acme", "--openid-client-id=gabion",
                 f"--openid-client-secret-file={directory / 'secret'}", "--openid-create-users=@example.com", "--openid-check-interval=1s"]
    with Server(directory / "server", drives=1, arguments=arguments) as server:
        client = {"clientId": "gabion", "secret": PASSWORD, "redirectUris": [f"{server.admin_endpoint}/console/"]}
        keycloak.admin("POST", "", realm="acme", enabled=True, clients=[client])
        user = "/acme/users/" + keycloak.admin("POST", "/acme/users", username="pat", email="o'brien@example.com", firstName="Pat",
                                               lastName="O'Brien", enabled=True, credentials=[{"type": "password", "value": PASSWORD}])
        check_equal(keycloak.sign_in(server, "pat").session(), None, "an address that is not verified")
        keycloak.admin("PUT", user, emailVerified=True)
        browser = keycloak.sign_in(server, "pat")
        check_equal([browser.session()[field] for field in ("user", "display_name")], ["o_brien@example.com", "Pat O'Brien"], "names")
        keycloak.admin("PUT", user, enabled=False)
        wait_until(lambda: browser.session() is None, 90, "a disabled person's session ends", step=0.5)
        keycloak.admin("PUT", user, enabled=True)
        wait_until(browser.session, 90, "the person returns", step=0.5)


if __name__ == "__main__":
    run_test(body)
