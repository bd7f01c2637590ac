"""Every table of `gabion admin` fits 100 columns at a terminal, and --wide has all that a pipe gets. The commands come from the
completions, so a new list is tested too. tests/unit/admin/table_test.cc has tables of any shape."""

import re
import subprocess

from manual import Terminal
from operator_cli import admin, on_terminal
from outcome import check, check_equal, run_test, say
from server import ROOT, Server, binary, clean_environment

WIDTH, USAGE = 100, 2
BUCKET, DISK, USER, TENANT = ("b" * 63, "d" * 63, "u" * 64, "t" * 32)
HINT = "(--wide shows the whole table)"
OTHERS = ["capacity", "usage", "ring show", "repair lost", "dedup get", "compression get", "quota get", f"object locate {BUCKET}/a",
          f"disk share {DISK}", f"disk link ls {DISK}", f"disk trash ls {DISK}", "backup points main", "backup restore status",
          f"user handover {USER} --to ann --dry-run", "ring rebalance --partitions 16384 --dry-run"]  # fmt: skip


def fill(server):
    s3, text = server.s3(), "word " * 40 + "end"
    (server.directory / "secret").write_text(ROOT.secret_key)
    check(s3.create_bucket(BUCKET).ok and s3.put(BUCKET, "a", b"x" * 2_000_000).ok, "the upload failed")
    secret = str(server.directory / "secret")
    for command in (
        ("tenant", "create", TENANT), ("user", "create", USER), ("user", "create", "ann"), ("group", "create", "g" * 100),
        ("group", "add", "g" * 100, USER), ("policy", "attach", "AmazonS3FullAccess", "--user", USER),
        ("key", "create", USER, "--description", text), ("kms", "create", "k" * 60), ("disk", "create", DISK),
        ("disk", "share", DISK, "--user", USER, "--role", "editor"), ("quota", "set", "--bucket", BUCKET, "--bytes", "1TB"),
        ("limit", "set", "--user", USER, "--in", "1G"), ("edge", "add", "e" * 32, "--tenant", "default", "--origin", server.endpoint,
         "--address", "127.0.0.1"),
        ("remote", "add", "r" * 32, server.endpoint, "--access-key", ROOT.access_key, "--secret-key-file", secret),
        ("backup", "add", "main", str(server.directory / ("repository" * 9)), "--passphrase-file", secret),
        ("backup", "now", "main", "--wait"), ("scrub", "start", "--wait"),
        ("context", "add", "c" * 60, server.admin_endpoint),
    ):  # fmt: skip
        admin(server, *command)


def lists():
    script = subprocess.run([binary(), "completion", "bash"], capture_output=True, text=True, check=True).stdout
    return re.findall(r"^ +'gabion admin (.* (?:ls|status))'\)", script, re.M)


def table_in(text):
    """From its head to the end of the text; empty if there is no table."""
    found = re.search(r"^[A-Z]+( \w+)?  +([A-Z]{2}|now ).*", text, re.M | re.S)
    return found[0].partition(HINT)[0].splitlines() if found else []


def backup_listings(server):
    s3, names = server.s3(), ["c-late", "a-late"]
    check(all(s3.create_bucket(name).ok for name in names), "the buckets were not created")
    admin(server, "backup", "now", "main", "--wait")
    command = f"{binary()} backup ls --from {'repository' * 9} --passphrase-file secret"
    with Terminal(server.directory, clean_environment(server.directory)) as terminal:
        listed = [line.split("\t")[1] for line in terminal.run(command + " | cat").splitlines()]
        check(set(names) < set(listed) and listed == sorted(listed), f"the order of the buckets: {listed}")
        for more in ("", " --versions"):
            shown, piped = (terminal.run(f"{command} --bucket {BUCKET}{more}{end}") for end in ("", " | cat"))
            check("\t" not in shown and "\t" in piped and shown.split() == piped.split(), f"the objects: {shown!r}, {piped!r}")


def scrub_summary(server):
    job = next(line.split()[0] for line in admin(server, "job", "ls").stdout.splitlines() if "\tscrub\t" in line)
    check(", 0 problems found" in on_terminal(server, "job", "show", job), "a scrub speaks of failures")
    check(", 0 failed" in admin(server, "job", "show", job).stdout, "the text for scripts has changed")


def body(directory):
    fitted = set()
    with Server(directory / ("long-path-" * 8), drives=4) as server:
        fill(server)
        for command in lists() + OTHERS:
            piped = admin(server, *command.split(), code=None)
            check(piped.returncode != USAGE or command not in OTHERS, f"{command}: {piped.stderr}")
            shown = on_terminal(server, "--quiet", *command.split())
            rows = table_in(shown)[: piped.stdout.count("\n") + 1]
            check_equal([row for row in rows if len(row) > WIDTH and not row.startswith("warning")], [], f"wide lines of {command}")
            if HINT not in shown:
                continue
            say(command)
            fitted.add(command)
            wide = on_terminal(server, "--quiet", *command.split(), "--wide")
            names = [cell for cell in re.split("[\t\n]", piped.stdout) if len(cell) > 30]
            check(HINT not in wide + piped.stdout and all(name in wide for name in names), f"{command} --wide: {wide}")
        backup_listings(server)
        scrub_summary(server)
    check({"drive ls", "user ls", "key ls", "bucket ls", "quota ls", "backup ls", "usage"} <= fitted, f"only these were wide: {fitted}")


if __name__ == "__main__":
    run_test(body)
