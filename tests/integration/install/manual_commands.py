"""Runs the commands of the quickstart, the cluster set-up and the disaster recovery as the manual prints them. Namespaces provide
the manual's ports, addresses and paths, so it needs root."""

import os
import re
import shutil
import sys
from pathlib import Path

from outcome import check, check_equal, need, run_test, say, wait_until
from roots import REPOSITORY, output_of, run_without_network
from server import Server, binary, clean_environment

TRIAL = "http://127.0.0.1:9000"


def blocks(page, before):
    """The commands of each code block, up to a heading."""
    text = (REPOSITORY / "docs" / page).read_text()
    found = re.findall(r"^```(sh|console)\n(.*?)^```", text[:text.index(f"\n## {before}")], re.M | re.S)
    return [code if kind == "sh" else "\n".join(re.findall(r"^\$ (.*)", code, re.M)) for kind, code in found]


class Machine(Server):
    """Runs a command line in the background, with a /mnt of its own that has three drives and the shared /mnt/backup."""

    def __init__(self, home, name, line, usual_ports=True):
        super().__init__(home / name, drives=0)
        for folder in ("disk1", "disk2", "disk3"):
            (self.directory / folder).mkdir()
        (self.directory / "backup").symlink_to(home / "backup")
        self.credentials_environment = {}
        self.environment = clean_environment(home) | {"PATH": f"{home}/build/release:/usr/bin:/bin", "AWS_ENDPOINT_URL": TRIAL,
                                                      "AWS_EC2_METADATA_DISABLED": "true"}
        if usual_ports:
            self.port, self.admin_port = 9000, 9001
        else:
            self.environment |= {"GABION_LISTEN": f"127.0.0.1:{self.port}", "GABION_ADMIN_LISTEN": f"127.0.0.1:{self.admin_port}"}
        self.command = self.shell(f"exec {line}")

    def verb_and_ports(self):
        return []

    def shell(self, script):
        return ["unshare", "--mount", "bash", "-ec", f'mount --bind "$0" /mnt; cd; {script}', self.directory]

    def run(self, *scripts):
        return output_of(*self.shell("\n".join(scripts)), env=self.environment, timeout=300)

    def aws(self, arguments):
        return self.run("IFS=: read -r AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY </mnt/disk1/credentials",
                        f"export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY; aws --region us-east-1 --endpoint-url {TRIAL} {arguments}")


def quickstart(home):
    start, *others = blocks("guide/quickstart.md", "Next steps")
    (home / "Gabion").mkdir()
    (home / "Gabion/note").write_text("synced")
    with Machine(home, "trial", f"{start.strip()} --binary build/release/gabion") as trial:
        told = trial.run(*others, f"aws --endpoint-url {TRIAL} s3 cp s3://my-files/note -")
    check(re.search(r"\d README.md\n.*survives 2 drives.*synced$", told, re.S), f"the output: {told}")


def cluster(home):
    init, add, join, status = blocks("operate/cluster.md", "Plan for failures")
    for number in (1, 2):
        output_of("ip", "address", "add", f"192.0.2.{number}/32", "dev", "lo")
    with Machine(home, "first", "gabion serve /mnt/disk{1...3}") as first:
        token = re.search(r"--token (\S+)", first.run(init, add))[1]
        with Machine(home, "second", join.replace("TOKEN", token), usual_ports=False):
            wait_until(lambda: "\ndrivesUp\t6\n" in first.run(status), 120, "the node has joined", step=1)


def disaster_recovery(home):
    with Machine(home, "lost", "gabion serve /mnt/disk{1...3}") as lost:
        lost.aws("s3 mb s3://kept")
        lost.aws("s3 cp README.md s3://kept/")
        lost.run(re.search(r"```sh\n(.*?)```", (REPOSITORY / "docs/operate/backup.md").read_text(), re.S)[1])
    with Machine(home, "new", "gabion serve /mnt/disk{1...3}") as new:
        new.run(*blocks("operate/disaster-recovery.md", "Rehearse"))
        check_equal(new.aws("s3 cp s3://kept/README.md -"), (home / "README.md").read_text(), "the restored object")


def follow_the_manual(home):
    for folder in ("build", "backup"):
        (home / folder).mkdir()
    (home / "build/release").symlink_to(Path(os.path.abspath(binary())).parent)
    (home / "tools").symlink_to(REPOSITORY / "tools")
    shutil.copy(REPOSITORY / "README.md", home)
    for case in (quickstart, cluster, disaster_recovery):
        say(case.__name__)
        case(home)


def body(_directory):
    need("aws", "ip")
    run_without_network("follow")


run_test(follow_the_manual if sys.argv[1:] else body)
