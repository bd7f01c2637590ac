"""Swift tokens on a real server: restarts, revocation, the audit log, TLS and proxies, and paths that S3 buckets may own."""

import json
import subprocess

from outcome import check, check_equal, need, run_test, say, wait_until
from server import ROOT, Server, binary, clean_environment
from swift_api import Account, send, sign_in
from tenancy import Admin
from vault import self_signed


def tokens(server, admin):
    owner = admin.key("tenant", "create", "acme")
    admin.run("user", "create", "--tenant", "acme", "ann")
    key = admin.key("key", "create", "--tenant", "acme", "ann")
    response = sign_in(server, "acme:ann", key.secret_key)
    check_equal(response.headers.get("x-storage-url"), f"{server.endpoint}/v1/AUTH_acme", "the storage URL")
    ann, acme = Account(server, "/v1/AUTH_acme", response.headers["x-auth-token"]), Account.of(server, owner)
    acme.must("PUT", "photos")
    check_equal(ann.request("GET", "photos").status, 403, "a user without rights")
    admin.run("policy", "attach", "--tenant", "acme", "AmazonS3ReadOnlyAccess", "--user", "ann")
    check_equal([ann.request(method, "photos").status for method in ("GET", "DELETE")], [204, 403], "a token follows its policies")
    check_equal(Account(server, "/v1/AUTH_default", acme.token).request("GET").status, 403, "another account")
    server.restart()
    check_equal(ann.request("GET", "photos").status, 204, "a token after a restart")
    admin.run("key", "delete", "--tenant", "acme", key.access_key, "--yes")
    refused = ann.request("GET", "photos")
    check_equal((refused.status, refused.headers.get("www-authenticate")), (401, 'Swift realm="AUTH_acme"'), "a deleted key's token")
    admin.run("tenant", "suspend", "acme")
    check_equal(acme.request("GET").status, 403, "a token of a suspended tenant")
    check_equal(sign_in(server, "acme:root", owner.secret_key).status, 403, "signing in to a suspended tenant")

    def audited():
        log = admin.run("audit", "export")
        records = [json.loads(line) for line in log.splitlines()]
        return log if any(r.get("detail") == "user=acme:root" and r["status"] == 403 for r in records) else None

    log = wait_until(audited, 30, "the failed sign-in is audited", step=0.3)
    check(not any(secret in log for secret in (owner.secret_key, key.secret_key, ann.token)), "the audit log contains a secret")
    say("tokens")


def shared_paths(server):
    check("tempurl" in json.loads(send(server, "GET", "/info").body), "/info lists TempURL")
    check_equal(send(server, "GET", "/healthcheck").body, b"OK", "/healthcheck")
    check(b"allow-access-from" not in send(server, "GET", "/crossdomain.xml").body, "/crossdomain.xml allows a domain")
    s3 = server.s3()
    for bucket in ("auth", "info", "healthcheck"):
        check(s3.create_bucket(bucket).ok and s3.put(bucket, "v1.0", b"mine").ok, f"a bucket named {bucket}")
        check_equal((s3.get(bucket, "v1.0").body, list(s3.list(bucket))), (b"mine", ["v1.0"]), f"reading {bucket}")
        check_equal(send(server, "GET", f"/{bucket}").error_code(), "AccessDenied", f"an anonymous listing of {bucket}")
    account = Account.of(server)
    check_equal(send(server, "GET", "/info", {"X-Auth-Token": account.token}).status, 200, "/info with a token")
    hosted = send(server, "GET", "/v1/AUTH_default", {"Host": "auth.s3.test", "X-Auth-Token": account.token})
    check_equal(hosted.error_code(), "AccessDenied", "a key that starts with v1/ in a virtual-hosted bucket")
    say("shared paths")


def wrong_settings(directory):
    keystone = ["--keystone-url", "https://keystone.test"]
    for flags, cause in [(["--swift", "maybe"], "on or off"), (["--swift-url", "swift.test"], "is not an http"),
                         (["--swift-domain", "test", "--domain", "s3.test"], "overlaps"),
                         (["--swift-cname-lookup", "on"], "needs swift.domains"), (["--swift-cname-lookup", "dns.test"], "IPv4"),
                         (["--swift-service-user", "glance"], "is not TENANT:USER"),
                         (["--keystone-project", "p=acme"], "needs keystone.url"),
                         ([*keystone, "--keystone-project", "p"], "is not PROJECT_ID=TENANT"),
                         ([*keystone, "--keystone-project", "p=acme,p=beta"], "listed twice")]:
        done = subprocess.run([binary(), "config", "show", *flags], env=clean_environment(directory), capture_output=True, text=True,
                              timeout=60, check=False)
        check(done.returncode != 0 and cause in done.stdout + done.stderr, f"{flags} is not refused with '{cause}': {done.stderr}")


def body(directory):
    wrong_settings(directory)
    with Server(directory / "plain", drives=1, arguments=["--domain", "s3.test", "--trusted-proxies", "127.0.0.1"]) as server:
        tokens(server, Admin(server))
        shared_paths(server)
        forwarded = {"Host": "storage.test", "X-Forwarded-For": "192.0.2.7", "X-Forwarded-Proto": "https"}
        check_equal(sign_in(server, "default:root", ROOT.secret_key, forwarded).headers["x-storage-url"],
                    "https://storage.test/v1/AUTH_default", "the storage URL behind a proxy")
        server.arguments = ["--swift", "off"]
        server.restart()
        check_equal(sign_in(server, "default:root", ROOT.secret_key).error_code(), "AccessDenied", "signing in with Swift off")
        certificate, key = self_signed(directory)
        server.arguments = ["--tls-certificate", str(certificate), "--tls-key", str(key), "--swift-token-lifetime", "1"]
        server.scheme = "https"
        server.restart()
        check_equal(sign_in(server, "default:root", ROOT.secret_key).headers["x-storage-url"],
                    f"{server.endpoint}/v1/AUTH_default", "the storage URL with TLS")
        account = Account.of(server)
        wait_until(lambda: account.request("HEAD").status == 401, 30, "the token has expired", step=0.2)


if __name__ == "__main__":
    need("openssl")
    run_test(body)
