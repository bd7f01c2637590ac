"""`gabion admin` and `gabion serve` as people use them: credentials that are found, guessed and mistyped words, values and
files as they are typed and saved, errors with their real cause, and users' text that stays text."""

import json
import os
import shutil
import subprocess
import urllib.parse
import xml.dom.minidom

from operator_cli import admin, admin_json, on_terminal, wait_status
from outcome import check, check_equal, run_test, say, wait_until
from s3 import Credentials, sign
from server import ROOT, Server, binary, clean_environment
from tenancy import Admin, let_in

USAGE, DENIED, MISSING, CONFLICT, WARN, CONFIG = 2, 3, 4, 6, 11, 78
NOBODY = 65534
HOSTILE = "a\x1b[2J\x9b\x7f\r\nforged\tline"
POLICY = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}


def gabion(home, *words, code=0, stdin="", user=None, **variables):
    """All that it printed, with no credentials but those in `variables`."""
    environment = clean_environment(home) | {name: str(value) for name, value in variables.items()}
    with open(binary(), "rb") as program:  # another user may be unable to reach it by its path
        done = subprocess.run([f"/proc/self/fd/{program.fileno()}", *map(str, words)], env=environment, input=stdin, user=user,
                              capture_output=True, text=True, timeout=60, check=False, pass_fds=[program.fileno()])  # fmt: skip
    check_equal(done.returncode, code, f"gabion {' '.join(map(str, words))}: {done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def says(text, output):
    check(text in output, f"{text!r} is not in: {output}")


def own_credentials(directory):
    server = Server(directory / "generated", drives=1)
    server.credentials_environment = {}
    status = ("admin", "--endpoint", f"127.0.0.1:{server.admin_port}", "status")
    with server:
        says("health\tok", gabion(directory, *status))
        config = directory / "node.toml"
        config.write_text(f'drives = ["{server.drives[0]}"]\nadmin.listen = "0.0.0.0:{server.admin_port}"\n')
        says("buckets\t0\nobjects\t0", gabion(directory, "admin", "--config", config, "status"))
        (directory / "environment").write_text("# keys\r\nGABION_ROOT_ACCESS_KEY=other\r\nGABION_ROOT_SECRET_KEY='wrong-key'\r\n")
        says("the local server's files", gabion(directory, "admin", "status", code=DENIED, GABION_CONFIG=config))
    says("no credentials", gabion(directory, *status, code=DENIED))


def credential_files(directory):
    access, secret, master = (directory / name for name in ("access", "secret", "master"))
    access.write_text(f"\ufeff{ROOT.access_key} \r\n")
    secret.write_text(f"{ROOT.secret_key}\r\n", encoding="utf-16")
    master.write_text(f" {'AB' * 32}\r\n", encoding="utf-16")
    files = {"GABION_ROOT_ACCESS_KEY_FILE": str(access), "GABION_ROOT_SECRET_KEY_FILE": str(secret)}
    server = Server(
        directory / "files", drives=1, environment={"GABION_MASTER_KEY_FILE": str(master), "GABION_LOG_LEVLE": "warn"}
    )
    server.credentials_environment = files
    status = ("admin", "--endpoint", server.admin_endpoint, "status")
    with server:
        check(let_in(server, ROOT), "the server read other keys than the files have")
        gabion(directory, *status, **files)
        gabion(directory, *status)
        server.wait_log("GABION_LOG_LEVLE is ignored; did you mean GABION_LOG_LEVEL?")
    secret.write_text("one line\nand another\n")
    says(f"{secret} has more than one line", gabion(directory, *status, code=DENIED, **files))
    says(f"{secret} has more than one line", gabion(directory, "serve", server.drives[0], code=CONFIG, **files))


def real_causes(directory):
    user = NOBODY if os.geteuid() == 0 else None
    closed = directory / "closed"
    closed.mkdir(mode=0)
    ports = ("--listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0")
    for words, code, variables, remedy in (
        (("serve", *ports, closed), CONFIG, {}, "chown"),
        (("config", "show", "--config", closed / "gabion.toml"), CONFIG, {}, "sudo"),
        (("admin", "status"), DENIED, {"GABION_ROOT_ACCESS_KEY_FILE": closed / "key"}, None),
        (("admin", "status"), DENIED, {"GABION_DRIVES": closed}, "sudo"),
        (("admin", "status"), DENIED, {"GABION_CONFIG": closed / "gabion.toml"}, "sudo"),
    ):
        output = gabion(directory, *words, code=code, user=user, **variables)
        check("Permission denied" in output and "create it" not in output, f"{words}: {output}")
        check_equal([each for each in ("chown", "sudo") if each in output], [remedy] if remedy else [], f"the remedy in {output}")
    closed.chmod(0o700)


def contexts(server):
    home = server.directory / "home"
    gabion(home, "admin", "context", "add", "prod", server.admin_endpoint, "--access-key", ROOT.access_key, stdin=ROOT.secret_key)
    wrong = {"AWS_ACCESS_KEY_ID": "other", "AWS_SECRET_ACCESS_KEY": "wrong"}
    gabion(home, "admin", "context", "create", "test", "--endpoint", server.admin_endpoint, **wrong)
    check_equal((home / ".config/gabion/contexts.json").stat().st_mode & 0o777, 0o600, "the mode of the contexts")
    gabion(home, "admin", "--context", "prod", "status", GABION_ROOT_ACCESS_KEY="other", GABION_ROOT_SECRET_KEY="wrong")
    says("the context test", gabion(home, "admin", "status", code=DENIED, GABION_ADMIN_CONTEXT="test"))
    says("did you mean 'prod'", gabion(home, "admin", "context", "use", "prdo", code=MISSING))
    gabion(home, "admin", "context", "use", "prod")
    gabion(home, "admin", "status", **wrong)
    listed = gabion(home, "admin", "--json", "context", "list")
    check_equal(
        {each["name"]: each["current"] for each in json.loads(listed)["items"]}, {"prod": True, "test": False}, "contexts"
    )
    check(ROOT.secret_key not in listed, "a secret is listed")
    gabion(home, "admin", "context", "delete", "prod")
    says("no credentials", gabion(home, "admin", "--endpoint", server.admin_endpoint, "status", code=DENIED))


def words(server):
    wait_until(lambda: admin_json(server, "node", "ls")["items"][0]["capacityBytes"], 60, "the drives have reported")
    check_equal(admin(server, "node", "list").stdout, admin(server, "node", "ls").stdout, "node list")
    admin(server, "user", "--tenant", "default", "add", "list")
    says("list", admin(server, "user", "get", "list").stdout)
    admin(server, "user", "rm", "list", "--yes")
    admin(server, "disk", "device", "list")
    says("Usage: gabion admin node ls", admin(server, "help", "node", "list").stdout)
    for typed, hint in (
        ("ndoe ls", "'ndoe'; did you mean 'node'?"),
        ("node lisst", "'lisst'; did you mean 'list'?"),
        ("node banana", "the commands are: ls, add"),
        ("user create --tennant acme", "'--tennant'; did you mean '--tenant'?"),
        ("group rm team", "use 'remove' or 'delete'"),
    ):
        says(hint, admin(server, *typed.split(), code=USAGE).stderr.splitlines()[0])
    says("did you mean 'admin status'?", gabion(server.directory, "status", code=64))
    says("did you mean GABION_ADMIN_ENDPOINT?", gabion(server.directory, "admin", "context", "ls", GABION_ENDPOINT="x"))


def values(server):
    quota = admin_json(server, "quota", "set", "--bytes", "1.5TB", "--objects", "1M")["items"][0]
    check_equal((quota["bytes"], quota["objects"]), (1_500_000_000_000, 1_000_000), "the quota")
    check_equal(admin_json(server, "limit", "set", "--in", "4Gi/s")["items"][0]["bytesInPerSecond"], 4 << 30, "the limit")
    check_equal(admin_json(server, "disk", "create", "team", "--history-days", "2w")["historyDays"], 14, "the history")
    admin(server, "dedup", "set", "TRUE")
    admin(server, "class", "set", "standard_ia", "2+1", "--dry-run")
    admin(server, "audit", "export", "--node", "N1")
    admin(server, "scrub", "start", "--wait=1h30m")
    says("'6M' is not a time", admin(server, "cluster", "token", "--valid", "6M", code=USAGE).stderr)
    policy = server.directory / "policy.json"
    policy.write_text(json.dumps(POLICY, indent="\t"), encoding="utf-16", newline="\r\n")
    admin(server, "policy", "create", "saved", str(policy))
    shown = dict(line.split("\t") for line in admin(server, "policy", "show", "saved").stdout.splitlines())
    check_equal(json.loads(shown["document"]), POLICY, "a policy that Notepad saved")


def given_key(server):
    given, secret = Credentials("from-minio", "minio secret/+1"), server.directory / "given"
    secret.write_text(f"\ufeff{given.secret_key}\r\n")
    create = ("key", "create", "--root", "--access-key", given.access_key, "--secret-key-file", str(secret))
    check(given.secret_key not in admin(server, *create).stdout, "the given secret is printed")
    check(let_in(server, given), "the given key does not work")
    admin(server, "tenant", "create", "other")
    admin(server, *create, "--tenant", "other", code=CONFLICT)
    check(given.secret_key not in admin(server, "audit", "export").stdout + server.log_tail(1000), "the given secret is recorded")


def hostile_text(server):
    client = server.s3()
    form = [("Action", "CreatePolicy"), ("Version", "2010-05-08"), ("PolicyName", "hostile"), ("Description", HOSTILE),
            ("PolicyDocument", json.dumps(POLICY))]  # fmt: skip
    headers = client.head_of("GET", "/")[1]
    sign(ROOT, "GET", "/", form, headers, headers["x-amz-content-sha256"], service="iam")
    answers = [client.send("GET", "/?" + urllib.parse.urlencode(form, quote_via=urllib.parse.quote), headers)]
    check(answers[0].ok and client.create_bucket("text").ok, f"CreatePolicy: {answers[0]}")
    key = HOSTILE + "\uffff"
    check(client.put("text", key, b"x", {"x-amz-tagging": "a=b"}).ok, "an object with control characters in its key")
    answers += [client.request("GET", "/text", query=query) for query in ([], [("versions", "")], [("max-keys", "\x01")])]
    answers += [client.get("text", "\x01missing"), client.send("GET", "/text/%ff%01", {"host": "x"})]
    for answer in answers:
        xml.dom.minidom.parseString(answer.body)
    says(urllib.parse.quote(key), client.request("GET", "/text", query=[("encoding-type", "url")]).body.decode())
    Admin(server).key("key", "create", "--root", "--description", HOSTILE)
    for command in (("policy", "show", "hostile"), ("key", "ls"), ("object", "stat", "text", key), ("--json", "key", "ls"),
                    ("object", "stat", "text", "\x1b[2J"), ("\x1b[2J",)):  # fmt: skip
        piped = admin(server, *command, code=None)
        for output in (on_terminal(server, *command), piped.stdout + piped.stderr):
            check(
                "[2J" in output and not set(output) & set("\x1b\x9b\x7f\r") and "\nforged" not in output, f"{command}: {output!r}"
            )
    says(HOSTILE, [each.get("description") for each in admin_json(server, "key", "ls")["items"]])
    admin(server, "tenant", "create", HOSTILE, code=USAGE)
    check(not set(server.log_path.read_bytes().decode()) & set("\x1b\x9b\x7f\r"), "the log has control characters")


def health(server):
    check_equal(admin(server, "cluster", "health").stdout, "health\tok\n", "a healthy cluster")
    server.stop()
    shutil.rmtree(server.drives[-1])
    server.start()
    wait_status(server, lambda status: "DRIVE_DOWN" in json.dumps(status), "the drive is down")
    says("problem\twarn\tDRIVE_DOWN", admin(server, "cluster", "health", code=WARN).stdout)
    says("problem\twarn\tDRIVE_DOWN", admin(server, "status").stdout)
    check_equal(json.loads(admin(server, "--json", "health", code=WARN).stdout)["health"], "warn", "the health as JSON")


def body(directory):
    for case in (own_credentials, credential_files, real_causes):
        say(case.__name__)
        case(directory)
    with Server(directory / "a,b", drives=4) as server:
        for case in (contexts, words, values, given_key, hostile_text, health):
            say(case.__name__)
            case(server)


if __name__ == "__main__":
    run_test(body)
