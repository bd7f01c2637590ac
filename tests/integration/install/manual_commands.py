"""Runs the commands of the quickstart as the manual prints them, and compares the output that it shows. Namespaces provide the
manual's ports, so it needs root. manual_runbooks.py does the same for other pages."""

import os
import shutil
import sys
from pathlib import Path

from manual import Page, Terminal
from outcome import check_equal, need, run_test
from roots import REPOSITORY, run_without_network
from server import Server, binary, clean_environment

TRIAL = "http://127.0.0.1:9000"


class Trial(Server):
    def __init__(self, home, line, environment):
        super().__init__(home, drives=0, environment=environment, command=["bash", "-ec", f"cd; exec {line}"])
        self.credentials_environment = {}
        self.port, self.admin_port = 9000, 9001

    def verb_and_ports(self):
        return []


def follow_the_manual(home):
    for folder in ("build", "Gabion"):
        (home / folder).mkdir()
    (home / "build/release").symlink_to(Path(os.path.abspath(binary())).parent)
    (home / "tools").symlink_to(REPOSITORY / "tools")
    (home / "Gabion/note").write_text("synced")
    shutil.copy(REPOSITORY / "README.md", home)
    environment = clean_environment(home) | {"PATH": "/usr/bin:/bin", "AWS_ENDPOINT_URL": TRIAL,
                                             "AWS_EC2_METADATA_DISABLED": "true"}
    with Terminal(home, environment) as terminal:
        page = Page("guide/quickstart.md", terminal)
        with Trial(home, f"{page.take('Start the server')[0].command} --binary build/release/gabion", environment):
            while page.steps:
                page.follow(page.steps[0].section)
            check_equal(terminal.run(f"aws --endpoint-url {TRIAL} s3 cp s3://my-files/note -"), "synced", "the synced file")
        page.finish()


def body(_directory):
    need("aws", "ip")
    run_without_network("follow")


run_test(follow_the_manual if sys.argv[1:] else body)
