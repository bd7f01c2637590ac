"""The sign-in and the first requests of Nextcloud's apps, as their sources make them."""

import json
import re
import subprocess
import urllib.parse

from console_api import Console
from disk_tenant import Tenant, allow, succeeds
from nextcloud_api import ANDROID, DESKTOP, IOS, App
from operator_cli import joiner, wait_status
from outcome import at_end, check, check_equal, run_test, say, wait_until
from s3 import S3, Credentials
from server import ROOT, Server, binary, clean_environment, free_port
from shifted import SharedShift
from tenancy import Admin

PASSWORD = "correct horse battery 7"
OLD_DESKTOP = {"user-agent": "laptop (Desktop Client - Linux)"}
ALAMOFIRE = {"user-agent": "Nextcloud/7.0.0 (it.twsweb.Nextcloud; build:1; iOS 18.0.0) Alamofire/5.10.2"}
PROXIED = {"host": "files.example.com", "x-forwarded-proto": "https", "x-forwarded-for": "192.0.2.7"}


def anonymous(server, method, target, headers, body=b""):
    common = {"host": f"127.0.0.1:{server.port}", "content-length": str(len(body))}
    return S3("127.0.0.1", server.port, None).send(method, target, common | headers, body)


def body_of(response):
    check_equal((response.status, response.headers.get("content-type")), (200, "application/json; charset=utf-8"), f"{response}")
    return json.loads(response.body)


def browser_of(tenant, name, *statements):
    tenant.user(name, *statements)
    tenant.set_password(name, PASSWORD)
    browser = Console(tenant.server.admin_port)
    succeeds(browser.sign_in(tenant=tenant.name, user=name, password=PASSWORD))
    return browser


class Flow:
    def __init__(self, server, headers=DESKTOP, base="/_nc"):
        self.server, self.headers = server, headers
        self.begun = body_of(anonymous(server, "POST", f"{base}/index.php/login/v2", headers))
        self.token, self.request = self.begun["poll"]["token"], self.begun["login"].rpartition("/")[2]

    def poll(self, at=None):
        path, token = urllib.parse.urlsplit(self.begun["poll"]["endpoint"]).path, f"token={self.token}"
        if self.headers is IOS:
            return anonymous(at or self.server, "POST", f"{path}?{token}", IOS)
        form = {"content-type": "application/x-www-form-urlencoded"}
        return anonymous(at or self.server, "POST", path, self.headers | form, token.encode())

    def check_pending(self, why):
        response = self.poll()
        check_equal((response.status, response.body), (404, b""), f"a poll {why}; Android stops at any body")

    def describe(self, browser):
        return browser.send("GET", f"devices/app?request={self.request}")

    def approve(self, browser, name="mine"):
        return browser.send("POST", "devices/app", {"request": self.request, "name": name})

    def finish(self, browser):
        succeeds(self.approve(browser))
        return self.app(body_of(self.poll()))

    def app(self, grant, at=None):
        return App(S3("127.0.0.1", (at or self.server).port, None), grant["loginName"], self.headers, grant["appPassword"])


def user_of(app):
    response, ocs = app.ocs("GET", "cloud/user")
    check_equal((response.status, ocs["meta"]["statuscode"]), (200, 200), f"cloud/user: {response}")
    return ocs["data"]


def devices(browser):
    return [each["name"] for each in browser.must("GET", "disk/devices")["devices"]]


def before_sign_in(tenant):
    status = body_of(anonymous(tenant.server, "GET", "/_nc/status.php", ANDROID))
    check_equal((status["installed"], status["maintenance"], status["productname"]), (True, False, "Gabion"), "the status")
    check(re.fullmatch(r"\d+(\.\d+){3}", status["version"]), f"the version in {status}")
    probe = anonymous(tenant.server, "GET", "/_nc/index.php/204", ANDROID)
    check_equal((probe.status, probe.body), (204, b""), "Android's test for a captive portal")
    check_equal(anonymous(tenant.server, "GET", "/_nc", DESKTOP).status, 404, "after a 401, the desktop would ask for a password")
    check_equal(anonymous(tenant.server, "POST", "/_nc/index.php/core/wipe/check", ANDROID).status, 404, "the wipe check")
    for version, code, query, headers in (1, 100, "", {"accept": "application/json"}), (2, 200, "?format=json", {}):
        ocs = body_of(anonymous(tenant.server, "GET", f"/_nc/ocs/v{version}.php/cloud/capabilities{query}", IOS | headers))["ocs"]
        check_equal(ocs["meta"], {"status": "ok", "statuscode": code, "message": "OK"}, "the envelope")
    data = ocs["data"]
    check_equal(data["version"]["string"], status["versionstring"], "the version in the capabilities")
    needed = {"version/major": int, "version/minor": int, "version/micro": int, "version/edition": str,
              "capabilities/core/pollinterval": int, "capabilities/files/bigfilechunking": bool, "capabilities/dav/chunking": str,
              "capabilities/files_sharing/api_enabled": bool, "capabilities/files_sharing/resharing": bool}
    for path, kind in needed.items():
        value = data
        for name in path.split("/"):
            value = value[name]
        check_equal(type(value), kind, f"the type of {path}")
    check_equal(data["capabilities"]["checksums"]["preferredUploadType"], "SHA256", "the checksum")


def each_app(tenant):
    server, browser = tenant.server, browser_of(tenant, "ann+x@example.com")
    apps = [(DESKTOP, "Nextcloud (Linux)"), (OLD_DESKTOP, OLD_DESKTOP["user-agent"]), (ANDROID, "Nextcloud (Android)"),
            (IOS, "Nextcloud (iOS)")]
    ids = set()
    for headers, name in apps:
        flow = Flow(server, headers)
        check(flow.begun["login"].startswith(f"{server.admin_endpoint}/console/#/app/"), f"the link in {flow.begun}")
        flow.check_pending("before the approval")
        check_equal(json.loads(flow.describe(browser).body),
                    {"app": name, "address": "127.0.0.1", "browser_address": "127.0.0.1"}, "who is asking")
        check_equal(flow.approve(Console(server.admin_port)).status, 401, "an approval without a session")
        succeeds(flow.approve(browser, name))
        Flow(server, headers).check_pending("with another token")
        grant = body_of(flow.poll())
        flow.check_pending("with a used token")
        check_equal(grant["server"], f"{server.endpoint}/_nc", "the address that the app keeps")
        app = flow.app(grant)
        user = user_of(app)
        check_equal((user["id"], user["display-name"], user["quota"]["quota"]), (app.user, "ann+x@example.com", -3), "the user")
        check_equal(app.ocs("GET", f"cloud/users/{app.user}")[1]["data"], user, "the user by id")
        check_equal(app.request("PUT", f"{len(name)}-{name[-4:-1]}", body=b"x").status, 201, "an upload")
        ids.add(app.user)
    check_equal(len(app.list()), 1 + len(apps), "the entries of the root")
    check_equal(sorted(devices(browser)), sorted(name for _, name in apps), "the user's devices")
    check(len(ids) == 1 and app.user.isalnum(), f"the ids of one user: {ids}")
    namesake = Flow(server).finish(browser_of(Tenant(server, "other"), "ann+x@example.com"))
    check(namesake.user not in ids, "a namesake in another tenant has the same id")
    check_equal(namesake.ocs("GET", f"cloud/users/{app.user}")[0].status, 404, "another user's account")
    tenant.iam("UpdateUser", UserName="ann+x@example.com", NewUserName="ann")
    check_equal([user_of(app)[name] for name in ("id", "display-name")], [app.user, "ann"], "the user after a rename")


def quota(tenant):
    app = Flow(tenant.server).finish(browser_of(tenant, "quinn"))
    tenant.admin("quota", "set", "--user", "quinn", "--bytes", "1000")
    succeeds(app.request("PUT", "file", body=bytes(250)))
    wanted = {"used": 250, "free": 750, "total": 1000, "quota": 1000, "relative": 25}
    wait_until(lambda: user_of(app)["quota"] == wanted, 60, f"the quota is {wanted}", step=0.3)


def other_addresses(tenant):
    server, browser = tenant.server, browser_of(tenant, "otto")
    for base in "", "/console":
        for headers in DESKTOP, ANDROID, ALAMOFIRE:
            check(body_of(anonymous(server, "GET", f"{base}/status.php", headers))["installed"], "the status")
        challenge = anonymous(server, "HEAD", f"{base}/remote.php/dav", ANDROID)
        check(challenge.status == 401 and challenge.headers["www-authenticate"].startswith("Basic"), f"the probe: {challenge}")
        flow = Flow(server, OLD_DESKTOP, base)
        succeeds(flow.approve(browser))
        check_equal(body_of(flow.poll())["server"], f"{server.endpoint}/_nc", "the address that the app keeps")
    s3 = server.s3()
    succeeds(s3.request("PUT", "/status.php"))
    check(b"ListBucketResult" in s3.request("GET", "/status.php", headers=DESKTOP).body, "a signed request lists the bucket")
    check_equal(anonymous(server, "GET", "/status.php", {"user-agent": "curl/8"}).error_code(), "AccessDenied", "another client")


def behind_a_proxy(tenant):
    server, browser = tenant.server, browser_of(tenant, "pia")
    flow = Flow(server, ANDROID | PROXIED)
    check_equal(flow.begun["poll"]["endpoint"], "https://files.example.com/_nc/index.php/login/v2/poll", "the address to poll")
    asking = json.loads(flow.describe(browser).body)
    check_equal((asking["address"], asking["browser_address"]), ("192.0.2.7", "127.0.0.1"), "the addresses")
    succeeds(flow.approve(browser))
    plain = flow.headers = ANDROID | PROXIED | {"x-forwarded-proto": "http"}
    check_equal((anonymous(server, "POST", "/_nc/index.php/login/v2", plain).status, flow.poll().status), (403, 403), "no TLS")
    flow.headers = ANDROID | PROXIED
    check_equal(body_of(flow.poll())["server"], "https://files.example.com/_nc", "the address that the app keeps")


def changed_links(tenant):
    flow, browser = Flow(tenant.server), browser_of(tenant, "cleo")
    whole = flow.request
    flipped = [f"{whole[:at]}{int(whole[at], 16) ^ 1:x}{whole[at + 1:]}" for at in (0, len(whole) // 2, len(whole) - 1)]
    for flow.request in "", "zz", whole[:-2], *flipped:
        check_equal((flow.describe(browser).status, flow.approve(browser).status), (400, 400), f"the link {flow.request!r}")
    flow.check_pending("after approvals of changed links")
    flow.token = ""
    check_equal(flow.poll().status, 400, "a poll without a token")


def rights(tenant):
    server, browser = tenant.server, browser_of(tenant, "rita", {"Effect": "Allow", "Action": "*", "Resource": "*"})
    succeeds(tenant.api.s3.request("PUT", "/plain"))
    app, other = Flow(server).finish(browser), Flow(server, IOS).finish(browser)
    key = Credentials(*app.password.split("-")[2:])
    s3 = S3("127.0.0.1", server.port, key)
    check_equal((s3.request("GET", "/").status, s3.put("plain", "file", b"x").status), (200, 403), "the key on S3")
    Admin(server, key).run("user", "ls", code=3)
    check_equal(App(app.s3, "rita", password=PASSWORD).propfind().status, 401, "the user's own password")
    check_equal(App(tenant.api.s3, "root").ocs("DELETE", "core/apppassword")[0].status, 403, "revoking an ordinary access key")
    check_equal(app.ocs("DELETE", "core/apppassword")[0].status, 200, "signing out")
    check_equal((app.propfind().status, other.propfind().status, len(devices(browser))), (401, 207, 1), "after signing out")
    browser.must("DELETE", f"disk/devices?id={other.password.split('-')[2]}")
    check_equal(other.ocs("GET", "cloud/user")[0].status, 401, "a revoked device")
    denied = browser_of(tenant, "dora", allow("s3:ListBucket", "plain"),
                        {"Effect": "Deny", "Action": "iam:CreateAccessKey", "Resource": "*"})
    check_equal(Flow(server).approve(denied).status, 403, "the approval of a user who may have no keys")
    flow = Flow(server)
    succeeds(flow.approve(browser))
    tenant.admin("user", "disable", "rita")
    flow.check_pending("after the user was disabled")


def secrets_stay_out_of_logs(tenant):
    server, path = tenant.server, tenant.server.directory / "trace"
    environment = clean_environment(server.directory) | {"GABION_ROOT_ACCESS_KEY": ROOT.access_key,
                                                         "GABION_ROOT_SECRET_KEY": ROOT.secret_key}
    with path.open("w") as out:
        trace = subprocess.Popen([binary(), "admin", "--endpoint", server.admin_endpoint, "--json", "trace"], env=environment,
                                 stdin=subprocess.DEVNULL, stdout=out, stderr=out)
    at_end.extend([trace.kill, trace.wait])
    flow = Flow(server, IOS)
    wait_until(lambda: flow.poll().status == 404 and "PollSignIn" in path.read_text(), 60, "a poll is traced", step=0.3)
    app = flow.finish(browser_of(tenant, "lena"))
    check_equal(app.request("PUT", "the-last-request", body=b"x").status, 201, "an upload")
    records = {"trace": path.read_text, "log": server.log_path.read_text,
               "audit log": lambda: Admin(server).run("audit", "export")}
    for name, read in records.items():
        text = wait_until(lambda: "the-last-request" in (seen := read()) and seen, 60, f"the {name} is complete", step=0.3)
        check(flow.token not in text and app.password[-40:] not in text, f"the {name} has a secret")
    check(any("PollSignIn" in line and "user/lena" in line and app.password.split("-")[2] in line for line in text.splitlines()),
          "the audit log does not name the new device and its user")
    trace.kill()


def across_nodes(tenant):
    first, browser = tenant.server, browser_of(tenant, "nina")
    with joiner(first, first.directory.parent / "second", 1) as second:
        wait_status(first, lambda status: status["nodesUp"] == 2, "the second node is up")
        for _ in range(5):  # nodes read the accounts four times a second
            flow = Flow(second)
            succeeds(flow.approve(browser))
            app = flow.app(body_of(flow.poll(first)), second)
            check_equal(user_of(app)["id"], app.user, "the user, at once on the other node")
            flow.check_pending("on the other node with a used token")


def expiry(directory):
    clock = SharedShift(directory / "shift")
    with Server(directory / "shifted", drives=1, environment=clock.environment) as server:
        browser = browser_of(Tenant(server, "acme"), "ann")
        approved, waiting = Flow(server), Flow(server)
        succeeds(approved.approve(browser))
        clock.set(5 * 60 + 1)
        approved.check_pending("five minutes after the approval")
        succeeds(waiting.describe(browser))
        clock.set(20 * 60 + 1)
        check_equal((waiting.describe(browser).status, waiting.approve(browser).status), (400, 400), "a link after 20 minutes")
        check_equal(Flow(server).finish(browser).propfind().status, 207, "a new sign-in")


def body(directory):
    arguments = ["--cluster-listen", f"127.0.0.1:{free_port()}", "--trusted-proxies", "127.0.0.1", "--log-level", "debug"]
    with Server(directory / "first", drives=1, arguments=arguments) as server:
        tenant = Tenant(server, "acme")
        for case in (before_sign_in, each_app, quota, other_addresses, behind_a_proxy, changed_links, rights,
                     secrets_stay_out_of_logs, across_nodes):
            say(case.__name__)
            case(tenant)
    say("expiry")
    expiry(directory)


if __name__ == "__main__":
    run_test(body)
