"""The token of a share link reaches no log or trace, however its path is spelled and wherever it is sent."""

import json

import swift_api
from disk_api import DiskApi
from disk_tenant import succeeds
from link_visitor import new_link
from operator_cli import start_trace
from outcome import check, run_test, wait_until
from s3 import S3
from server import ROOT, Server
from tenancy import Admin

PREFIXES = ["//_s/", "///_s/", "/./_s/", "/x/../_s/", "/_S/", "/%5Fs/", "/%5f%73/", "/%255Fs/", "/_s%2F", "/_s//", "/_s\\",
            "/_s;a/", "/_s", "/%20/_s/", "/team/_s/", "/dav/_s/", "/dav/team/_s/", "/v1/_s/", "/v1/AUTH_default/_s/",
            "/_disk/v1/_s/", "/console/api/_s/", "/admin/v1/_s/", "/", "//", "/http://files.example.com/_s/"]
LOGGING = (b"<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix/></LoggingEnabled>"
           b"</BucketLoggingStatus>")
GRANT = {"Effect": "Allow", "Principal": {"Service": "logging.s3.amazonaws.com"}, "Action": "s3:PutObject",
         "Resource": "arn:aws:s3:::logs/*"}
LAST = "the-last-request"


def body(directory):
    with Server(directory, drives=1, arguments=["--log-level", "debug", "--access-logs-interval", "1"]) as server:
        s3, disk = server.s3(), DiskApi.of(server).create("team")
        succeeds(s3.create_bucket("logs"))
        succeeds(s3.request("PUT", "/logs", [("policy", "")], body=json.dumps({"Statement": [GRANT]}).encode()))
        succeeds(s3.request("PUT", "/team", [("logging", "")], body=LOGGING))
        url = new_link(server, disk, "").link["url"]
        token = url.rpartition("/")[2]
        escaped = "".join(f"%{ord(c):02X}" for c in token)
        trace = start_trace(server, "--json")

        for port in (server.port, server.admin_port):
            for target in [prefix + token + rest for prefix in PREFIXES for rest in ("", "/content?path=a")]:
                for method in ("GET", "DELETE"):
                    S3("127.0.0.1", port, None).send(method, target, {"host": "127.0.0.1"}, b"")
        swift_api.send(server, "GET", f"//_s/{escaped}")
        s3.request("GET", "/team/a", headers={"referer": url, "user-agent": f"Previewer ({url})"})
        s3.request("PUT", "/team/a", headers={"x-amz-copy-source": f"/_s/{token}"})
        s3.request("GET", f"/team/_s/{token}/x")
        S3("127.0.0.1", server.admin_port, ROOT).request("GET", f"/_s/{token}")
        for mistaken in (token, url):
            disk.call("DELETE", "links", id=mistaken)
            Admin(server).run("disk", "link", "revoke", "team", mistaken, code=2)
        s3.get("team", LAST)

        def complete(read):
            return wait_until(lambda: LAST in (text := read()) and text, 60, "a log has the last request", 0.3)

        traced = ""
        while LAST not in traced:
            traced += (line := trace.stdout.readline())
            check(line, "the trace ended early")
        trace.kill()
        logs = {"trace": traced, "audit log": complete(lambda: Admin(server).run("audit", "export")),
                "access log": complete(lambda: b"".join(s3.get("logs", key).body for key in s3.list("logs")).decode()),
                "server log": complete(server.log_path.read_text)}
        for name, text in logs.items():
            leaks = [line for line in text.splitlines() if token[4:16] in line or escaped[:18] in line]
            check(not leaks, f"the {name} has the token in {len(leaks)} lines, such as {leaks[:3]}")
            check("(token)" in text, f"the {name} has the requests without it")


if __name__ == "__main__":
    run_test(body)
