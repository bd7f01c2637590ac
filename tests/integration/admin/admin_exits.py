"""What scripts rely on in `gabion admin`: each exit code means what the help says, refusals say why on standard error and nothing on
standard output, and everything that lists or shows has a document of JSON."""

import json
import os
import re
import subprocess

from outcome import check, check_equal, run_test, say
from server import ROOT, Server, binary, free_port

DONE, UNCHANGED, USAGE, DENIED, MISSING, REFUSED, CONFLICT, RUNNING, UNAVAILABLE = 0, 1, 2, 3, 4, 5, 6, 7, 9
# In this order: what one makes the next one finds.
EXITS = [
    ("cluster status", DONE), ("ring rebalance --dry-run", DONE), ("ring rebalance", UNCHANGED), ("node", USAGE), ("nonsense", USAGE),
    ("node ls --nonsense", USAGE), ("node drain four", USAGE), ("repair set-rate much", USAGE), ("cluster init", USAGE),
    ("node drain n9 --dry-run", MISSING), ("job show J-9", MISSING), ("range split --bucket none --yes", MISSING),
    ("tenant show none", MISSING), ("key create none", MISSING), ("receipt show none", MISSING), ("node drain n1", REFUSED),
    ("cluster token", REFUSED), ("raft transfer --to n9", REFUSED), ("ring rebalance --plan-id old", CONFLICT),
    ("tenant create acme", DONE), ("tenant create acme", CONFLICT), ("tenant delete acme", UNCHANGED), ("tenant delete acme --yes", DONE),
    ("repair pause", DONE), ("scrub start", DONE), ("job watch J-1 --wait=1", RUNNING), ("repair resume", DONE),
    ("job watch J-1 --wait=60", DONE), ("job cancel J-1", CONFLICT), ("unseal --key-file /dev/null", UNCHANGED)]


class Admin:
    def __init__(self, server, endpoint=None, secret=ROOT.secret_key):
        self.endpoint = endpoint or server.admin_endpoint
        self.environment = {**os.environ, "GABION_ROOT_ACCESS_KEY": ROOT.access_key, "GABION_ROOT_SECRET_KEY": secret}

    def run(self, *words):
        return subprocess.run([binary(), "admin", "--endpoint", self.endpoint, *words], env=self.environment, capture_output=True,
                              stdin=subprocess.DEVNULL, text=True, timeout=120, check=False)

    def subcommands(self, *words):
        listed = "".join(re.findall(r"^(?:Subcommands|Commands .*):\n((?:.+\n)+)", self.run(*words, "--help").stdout, re.M))
        return re.findall(r"^  (\S+) ", listed, re.M)


def exits(admin):
    for command, code in EXITS:
        done = admin.run(*command.split())
        check_equal(done.returncode, code, f"gabion admin {command}: {done.stdout[-300:]}{done.stderr[-300:]}")
        if code not in (DONE, UNCHANGED, RUNNING):
            check(done.stdout == "" and done.stderr != "", f"gabion admin {command} does not say why where it should: {done.stdout}")


def documents(admin):
    """Of all that can be looked at without a name."""
    looked_at = [(noun, verb) for noun in admin.subcommands() for verb in admin.subcommands(noun) if verb in ("ls", "status")]
    for words in [*looked_at, ("ring", "show"), ("capacity",), ("usage",)]:
        done = admin.run("--json", *words)
        check_equal(done.returncode, DONE, f"gabion admin --json {' '.join(words)}: {done.stderr}")
        check(json.loads(done.stdout)["apiVersion"].startswith("gabion.admin/"), f"{words}: {done.stdout[:200]}")
    check(len(looked_at) > 15, f"only {looked_at} were found")
    say(f"{len(EXITS)} exit codes, {len(looked_at) + 3} documents")


def body(directory):
    with Server(directory / "server", drives=2) as server:
        admin = Admin(server)
        exits(admin)
        documents(admin)
        check_equal(Admin(server, secret="wrong").run("node", "ls").returncode, DENIED, "with a wrong key")
        nobody = Admin(server, endpoint=f"http://127.0.0.1:{free_port()}")
        check_equal(nobody.run("node", "ls").returncode, UNAVAILABLE, "without a node there")


if __name__ == "__main__":
    run_test(body)
