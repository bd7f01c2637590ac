"""Runs the runbook in docs/guide/replication.md on two sites, through a failover, a failback and the loss of the primary."""

import json
import re
import subprocess
from pathlib import Path

from outcome import check, check_equal, need, run_test, say
from replication import check_same_histories, histories, must
from server import ROOT, Server, binary, clean_environment

RUNBOOK = Path(__file__).resolve().parents[3] / "docs/guide/replication.md"


class Runbook:
    def __init__(self, primary, secondary):
        self.primary, self.secondary, self.keys = primary, secondary, {}
        chapter = RUNBOOK.read_text().split("\n## Fail over between two sites\n")[1]
        sections = re.split(r"^### (.*)\n", chapter, flags=re.MULTILINE)[1:]
        self.blocks = {(title, number): block for title, text in zip(sections[::2], sections[1::2])
                       for number, block in enumerate(re.findall(r"```sh\n(.*?)```", text, re.DOTALL))}  # fmt: skip
        self.unused = set(self.blocks)

    def run(self, title, number=0, only=None):
        """What the block printed last, at each site that it names."""
        say(title)
        block = self.blocks[title, number]
        self.unused.discard((title, number))
        named = {"# At both sites": [self.primary, self.secondary], "# At the primary": [self.primary], "# At the secondary": [self.secondary]}
        running = {site: self.start(site, block) for site in ([only] if only else named[block.splitlines()[0]])}
        printed = {site: process.communicate(timeout=240) for site, process in running.items()}
        for site, process in running.items():
            check_equal(process.returncode, 0, f"{title}: {printed[site][1]}")
        return {site: output.splitlines()[-1] for site, (output, _) in printed.items()}

    def start(self, site, block):
        other = self.secondary if site is self.primary else self.primary
        key = self.keys.get(other, {})
        (site.directory / "other.secret").write_text(key.get("secretKey", ""))
        environment = {**clean_environment(site.directory), "THIS_SITE": site.endpoint, "OTHER_SITE": other.endpoint,
                       "OTHER_KEY": key.get("accessKey", ""), "GABION_ADMIN_ENDPOINT": site.admin_endpoint,
                       "AWS_ACCESS_KEY_ID": ROOT.access_key, "AWS_SECRET_ACCESS_KEY": ROOT.secret_key, "AWS_DEFAULT_REGION": "us-east-1",
                       "AWS_ENDPOINT_URL": site.endpoint, "AWS_EC2_METADATA_DISABLED": "true", "AWS_PAGER": "", "BINARY": binary()}  # fmt: skip
        return subprocess.Popen(["bash", "-ec", 'gabion() { "$BINARY" "$@"; }\n' + block], env=environment, cwd=site.directory, text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)  # fmt: skip

    def make_keys(self, only=None):
        self.keys.update({site: json.loads(line) for site, line in self.run("Prepare", 0, only).items()})


def current(site):
    return {key: must(site.s3().get("photos", key)).body for key in site.s3().list("photos")}


def body(directory):
    need("aws", "bash")
    primary, secondary = (Server(directory / name, drives=1).start() for name in ("primary", "secondary"))
    runbook = Runbook(primary, secondary)
    runbook.make_keys()
    runbook.run("Prepare", 1)
    for key in ("kept", "changed", "deleted", "contested"):
        must(primary.s3().put("photos", key, b"first", {"x-amz-tagging": "a=b"}))
    runbook.run("Planned failover")
    check_same_histories(primary.s3(), secondary.s3(), "photos")

    # The primary fails with writes that it could not send.
    secondary.stop()
    for key in ("unsent", "contested"):
        must(primary.s3().put("photos", key, b"primary"))
    primary.kill()
    secondary.start()
    for key in ("changed", "contested"):
        must(secondary.s3().put("photos", key, b"secondary"))
    must(secondary.s3().delete("photos", "deleted"))
    check("current" not in runbook.run("The primary is down")[secondary], "the secondary claims to have sent everything")
    primary.start()
    runbook.run("Failback")
    wanted = {"kept": b"first", "changed": b"secondary", "contested": b"secondary", "unsent": b"primary"}
    check_equal((current(primary), current(secondary)), (wanted, wanted), "the objects after the failback")
    check_equal(len(histories(primary.s3(), "photos")["contested"]), 3, "the versions of the contested key at the primary")

    primary.kill()
    must(secondary.s3().put("photos", "kept", b"meanwhile"))
    runbook.primary = primary = Server(directory / "rebuilt", drives=1).start()
    runbook.make_keys(only=primary)
    runbook.run("The primary is lost")
    runbook.run("Prepare", 1, only=primary)
    must(primary.s3().put("photos", "kept", b"back"))
    runbook.run("Failback")
    check_same_histories(secondary.s3(), primary.s3(), "photos")
    check_equal(runbook.unused, set(), "blocks that were not run")


if __name__ == "__main__":
    run_test(body)
