"""The scripts that use Nextcloud's desktop client, with Debian 13's. Argument: the folder that keeps minimal systems."""

import os
import shlex
import subprocess
import sys
from pathlib import Path

from outcome import check_equal, run_test, say
from roots import debian, entering, output_of, root_function

SCRIPTS = (["nextcloud_mounts.py"], ["nextcloud_restores.py"], ["nextcloud_month.py", "1", "2"])


def body(directory):
    root, work, client = directory / "root", directory / "work", directory / "nextcloudcmd"
    debian("13", root, sys.argv[1])
    root_function("inside", root, "apt-get update -qq; apt-get install -y -qq --no-install-recommends nextcloud-desktop-cmd")
    work.mkdir()
    # The scripts' folders have the same paths in the root as outside it.
    client.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, entering(root, "0:0", work, work)))} /usr/bin/nextcloudcmd "$@"\n')
    client.chmod(0o755)
    say(output_of(client, "--version").splitlines()[0])
    environment = os.environ | {"GABION_NEXTCLOUDCMD": str(client), "TMPDIR": str(work)}
    for script, *arguments in SCRIPTS:
        done = subprocess.run([sys.executable, "-B", Path(__file__).with_name(script), *arguments], env=environment, check=False)
        check_equal(done.returncode, 0, f"the exit code of {script}")


run_test(body)
