"""lintian finds no error and no warning in the three packages."""

import os
from pathlib import Path

from install import REPOSITORY, run
from outcome import check_equal, need, run_test


def body(directory):
    need("lintian")
    names = ("gabion", "gabion-sync", "gabion-sync-tray")
    packages = run(
        REPOSITORY / "tools/package", "--binary", Path(os.environ["GABION_TOOLS"], "gabion"), "--output", directory, *names
    )
    check_equal(len(packages.splitlines()), len(names), "the number of packages")
    run("lintian", "--allow-root", "--fail-on", "error,warning", *packages.splitlines())


if __name__ == "__main__":
    run_test(body)
